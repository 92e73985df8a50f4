//! State machine of a cache without shards: one primary, its replicas, and three Sentinels.
//!
//! The Sentinels replace a primary that does not answer. The operator does the rest: it chooses the
//! first primary, attaches nodes that have started, tells the Sentinels the primary, and makes planned
//! handovers. As in [`machine`](super::machine), each action is planned again from a new reading right
//! before it is sent. See `docs/adr/0018`.

mod group;
mod recovery;

use self::group::{Group, LiveNode};
use super::{CacheCause, Formation, Shape, Step};
pub use crate::protocols::replicated::{
    QUORUM, SENTINELS,
    action::{Action, Command},
    reading::{NodeView, Reading, Role, SentinelView, Watch},
};

/// What is left to do before the cache is complete. Without actions, the cache waits.
struct Pending {
    actions: Vec<Action>,
    restart: Option<String>,
    cause: Box<CacheCause>,
}

/// The formation records the last known primary, which matters when all nodes have restarted.
#[must_use]
pub fn step(shape: &Shape, reading: &Reading, recorded: Option<&Formation>) -> Step<Action> {
    let group = Group::of(shape, reading, recorded);
    let (primary, pending) = match primary(&group) {
        Ok(primary) => (Some(primary), advance(&group, primary).err()),
        Err(pending) => (None, Some(pending)),
    };
    // Further nodes are not needed once the wanted ones have all data.
    let may_remove = primary.is_some_and(|primary| {
        let copies = group.successors(primary).filter(|it| group.is_wanted(it));
        group.is_wanted(primary) && copies.count() == usize::from(shape.size.replicas_per_shard)
    });
    let formation = primary.map(|primary| {
        let (index, size) = (
            group.index(primary.pod),
            if may_remove { shape.size } else { group.size },
        );
        Formation {
            primaries: vec![index],
            replicas_per_shard: size.replicas_per_shard.max(index),
            formed: pending.is_none() || recorded.is_some_and(|it| it.formed),
        }
    });
    let (actions, restart, cause) = match pending {
        Some(Pending {
            actions,
            restart,
            cause,
        }) => (actions, restart, Some(*cause)),
        None => (Vec::new(), None, None),
    };
    Step {
        formation: formation.or_else(|| recorded.cloned()),
        actions,
        restart,
        may_remove,
        cause,
    }
}

/// The node whose data counts, or what must happen before there is one.
fn primary<'g, 'a>(group: &'g Group<'a>) -> Result<&'g LiveNode<'a>, Pending> {
    // Nodes that refuse the password are restarted first. Without them the state is incomplete.
    if let Some(cause @ CacheCause::PasswordRefused(_)) = group.absence(group.size) {
        let restarts = &group.shape.restarts;
        // The last known primary comes last. Otherwise the Sentinels, which still have the old password, would promote
        // a replica unnoticed, and its writes would be replaced when the operator promotes the last known one again.
        let restart = restarts
            .outdated
            .iter()
            .min_by_key(|pod| group.was_primary(pod))
            .filter(|_| !restarts.is_running)
            .cloned();
        return Err(Pending {
            restart,
            ..cause.into()
        });
    }
    if let Some(node) = group.nodes.iter().find(|node| node.view.is_handing_over) {
        // It would wait for ever for a replica that is lost in the last step.
        let is_stuck = matches!(node.view.role, Role::Disconnected { from: Some(to), .. } if group.at(to).is_none());
        let abort = is_stuck.then(|| node.gets(Command::AbortHandOver));
        return Err(Pending::act(
            Vec::from_iter(abort),
            CacheCause::FailoverRequested { shard: 0 },
        ));
    }
    let primaries = group
        .nodes
        .iter()
        .filter(|it| it.view.role == Role::Primary);
    let rank = |node: &&LiveNode<'_>| {
        let is_followed = group.successors(node).next().is_some();
        (
            group.is_elected(node.address),
            is_followed,
            group.was_primary(node.pod),
        )
    };
    let Some(primary) = primaries.max_by_key(rank) else {
        return Err(recovery::recover(group));
    };
    // Sentinels with the same name for the primary agree within seconds after their failover.
    let disagree = |one: &Watch| {
        group
            .watches()
            .any(|it| it.name == one.name && it.primary != one.primary)
    };
    let is_in_failover = group.watches().any(|it| it.is_failing_over || disagree(it));
    if is_in_failover
        || group
            .silent_nodes()
            .any(|(_, address)| group.is_elected(address))
    {
        return Err(CacheCause::FailingOver { shard: 0 }.into());
    }
    Ok(primary)
}

/// Runs the stages in the safe order. A stage succeeds only if it has nothing left to do.
fn advance(group: &Group<'_>, primary: &LiveNode<'_>) -> Result<(), Pending> {
    if group.shape.stopping.contains(primary.pod) {
        hand_over(
            group,
            primary,
            |_| true,
            CacheCause::FailoverRequested { shard: 0 },
        )?;
    }
    // The Sentinels come first, so that they do not undo a change of the nodes.
    Pending::unless_done(watch(group, primary), CacheCause::Watching)?;
    Pending::unless_done(
        attach(group, primary),
        CacheCause::AttachingReplicas { shard: 0 },
    )?;
    verify(group, primary)?;
    if !group.is_wanted(primary) {
        hand_over(group, primary, |_| true, CacheCause::RemovingNodes)?;
    }
    restart(group, primary)?;
    let request = group.shape.failover.as_ref();
    let request = request.filter(|it| it.epoch == primary.view.epoch);
    let is_requested = |node: &LiveNode<'_>| request.is_some_and(|it| it.pod == node.pod);
    hand_over(
        group,
        primary,
        is_requested,
        CacheCause::FailoverRequested { shard: 0 },
    )
}

/// Makes each Sentinel watch the primary.
///
/// A Sentinel never forgets a node or another Sentinel, and each new pod has a new address. So they all
/// start again under a new name whenever a process is replaced. While a node or a Sentinel is silent,
/// they keep their name: they must correct it when it returns with an old primary.
fn watch(group: &Group<'_>, primary: &LiveNode<'_>) -> Vec<Action> {
    let is_all_known = group.silent_sentinels() == 0 && group.silent_nodes().next().is_none();
    let in_use = group.watches().find(|it| it.primary == primary.address);
    let name = in_use.filter(|_| !is_all_known).map_or_else(
        || {
            let replicas = group.successors(primary).map(|it| it.view.run_id.as_str());
            let sentinels = group.sentinels.iter().map(|it| it.view.run_id.as_str());
            Watch::name_for(
                [&*primary.view.run_id]
                    .into_iter()
                    .chain(replicas)
                    .chain(sentinels),
            )
        },
        |it| it.name.clone(),
    );
    let sentinels = group.sentinels.iter();
    sentinels
        .filter_map(|it| it.watch_only(Some((&name, primary.address))))
        .collect()
}

/// Makes all other nodes replicas of the primary, and eligible when they have its data.
fn attach(group: &Group<'_>, primary: &LiveNode<'_>) -> Vec<Action> {
    let others = group.nodes.iter().filter(|node| node.pod != primary.pod);
    let actions = others.filter_map(|node| match node.view.role {
        Role::Connected { to } if to == primary.address => {
            (!node.view.is_eligible).then(|| node.gets(Command::MakeEligible))
        }
        Role::Disconnected { from, .. } if from == Some(primary.address) => None,
        // It receives writes from a node that the operator does not reach, which may be the primary.
        Role::Connected { to } if group.at(to).is_none() && !group.is_elected(primary.address) => {
            None
        }
        _ => Some(node.gets(Command::Follow(primary.address))),
    });
    actions.collect()
}

/// Succeeds if each wanted node has all data, and the Sentinels could promote any of them.
fn verify(group: &Group<'_>, primary: &LiveNode<'_>) -> Result<(), CacheCause> {
    let failing = group.nodes.iter().filter(|node| node.view.writes_fail);
    let failing: Vec<_> = failing.map(|node| node.pod.to_owned()).collect();
    if !failing.is_empty() {
        return Err(CacheCause::WritesFail(failing));
    }
    if let Some(cause) = group.absence(group.shape.size) {
        return Err(cause);
    }
    let mut wanted = group.nodes.iter().filter(|node| group.is_wanted(node));
    if wanted
        .clone()
        .any(|node| group.shape.stopping.contains(node.pod))
    {
        return Err(CacheCause::Restarting);
    }
    let has_data = |node: &LiveNode<'_>| {
        node.pod == primary.pod || group.successors(primary).any(|it| it.pod == node.pod)
    };
    if !wanted.all(has_data) {
        return Err(CacheCause::AttachingReplicas { shard: 0 });
    }
    if group.sentinels.len() < usize::from(SENTINELS) {
        return Err(CacheCause::SentinelsMissing);
    }
    let replicas = group.successors(primary).count();
    let knows_all = |it: &Watch| it.replicas >= replicas && it.peers + 1 >= usize::from(SENTINELS);
    group
        .watches()
        .all(knows_all)
        .then_some(())
        .ok_or(CacheCause::Watching)
}

/// Restarts the nodes with an outdated pod one by one. The primary comes last, and hands over first.
fn restart(group: &Group<'_>, primary: &LiveNode<'_>) -> Result<(), Pending> {
    let restarts = &group.shape.restarts;
    if restarts.is_running {
        return Err(CacheCause::Restarting.into());
    }
    let Some(pod) = restarts
        .outdated
        .iter()
        .min_by_key(|pod| *pod == primary.pod)
    else {
        return Ok(());
    };
    if pod == primary.pod {
        hand_over(group, primary, |_| true, CacheCause::Restarting)?;
    }
    Err(Pending {
        restart: Some(pod.clone()),
        ..CacheCause::Restarting.into()
    })
}

/// Succeeds if no suitable replica can take over.
fn hand_over(
    group: &Group<'_>,
    primary: &LiveNode<'_>,
    is_suitable: impl Fn(&LiveNode<'_>) -> bool,
    cause: CacheCause,
) -> Result<(), Pending> {
    let mut successors = group.successors(primary);
    let successor = successors.find(|node| group.is_wanted(node) && is_suitable(node));
    let action = successor.map(|node| primary.gets(Command::HandOver(node.address)));
    Pending::unless_done(Vec::from_iter(action), cause)
}

impl Pending {
    fn act(actions: Vec<Action>, cause: CacheCause) -> Self {
        Self {
            actions,
            ..cause.into()
        }
    }

    fn unless_done(actions: Vec<Action>, cause: CacheCause) -> Result<(), Self> {
        if actions.is_empty() {
            Ok(())
        } else {
            Err(Self::act(actions, cause))
        }
    }
}

impl From<CacheCause> for Pending {
    fn from(cause: CacheCause) -> Self {
        Self {
            actions: Vec::new(),
            restart: None,
            cause: Box::new(cause),
        }
    }
}
