//! State machine of a cache: from the state of its nodes to the next actions.
//!
//! It keeps no state of its own. The [`Formation`] is in the status, and the nodes keep their state
//! on their volumes. A step returns either a formation to record or actions. Right before an action
//! is done, the step is planned again from a new reading. The action is done only if it is still
//! planned, so all conditions for it are checked twice.

use super::{
    cause::CacheCause,
    cluster_view::{ClusterView, LiveNode, SlotOwner},
    failover,
    formation::decide,
    resizing,
    verification::verify,
};
use crate::protocols::valkey::{
    action::{Action, Command},
    reading::{CacheReading, Flag, Member, NodeId, Replication, State},
    shape::{Formation, Shape, Size, ZoneRule},
    slots::SlotRange,
};

/// Result of one step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step<A = Action> {
    /// The formation to record. If it differs from the recorded one, there are no actions.
    pub formation: Option<Formation>,
    pub actions: Vec<A>,
    /// The outdated pod that may be replaced now.
    pub restart: Option<String>,
    /// Whether the nodes beyond the recorded formation may be deleted now.
    pub may_remove: bool,
    /// Why the cache is not complete. `None` if it is.
    pub cause: Option<CacheCause>,
}

pub fn step(shape: &Shape, reading: &CacheReading, recorded: Option<&Formation>) -> Step {
    let Some(formation) = recorded else {
        return match begin(shape, reading) {
            Ok(formation) => Step::pending(Some(formation), CacheCause::Connecting.into()),
            Err(pending) => Step::pending(None, pending),
        };
    };
    let size = formation.size();
    let needed = size.union(resizing::needed_size(shape, reading));
    if formation.formed && needed != size {
        return Step::pending(
            Some(formation.resized(needed)),
            CacheCause::AddingNodes.into(),
        );
    }
    let cluster = match ClusterView::of(shape, size, reading) {
        Ok(cluster) => cluster,
        Err(cause) => return Step::pending(Some(formation.clone()), cause.into()),
    };
    let mut step = match advance(&cluster, formation) {
        Ok(()) => Step {
            formation: Some(Formation {
                formed: true,
                ..formation.clone()
            }),
            actions: Vec::new(),
            restart: None,
            may_remove: false,
            // The formation ends with its recorded size.
            cause: (size != shape.size).then_some(CacheCause::Converging),
        },
        Err(pending) => {
            let size = pending.size.unwrap_or(size);
            Step::pending(Some(formation.resized(size)), pending)
        }
    };
    let causes = step.cause.into_iter().chain(cluster.write_errors());
    step.cause = causes.min_by_key(|cause| cause.reason(formation.formed));
    step.may_remove = cluster.is_settled();
    step
}

impl Step {
    fn pending(formation: Option<Formation>, pending: Pending) -> Self {
        Self {
            formation,
            actions: pending.actions,
            restart: pending.restart,
            may_remove: false,
            cause: Some(*pending.cause),
        }
    }
}

/// Whether a planned action is still planned for a new reading.
pub fn is_still_due(
    action: &Action,
    shape: &Shape,
    fresh: &CacheReading,
    recorded: Option<&Formation>,
) -> bool {
    step(shape, fresh, recorded).actions.contains(action)
}

/// Most actions of one step. Each of them needs a new reading of all nodes.
const ACTIONS_MAX: usize = 32;

/// What is left to do before the cache is complete. Without actions, the cache waits.
pub(super) struct Pending {
    actions: Vec<Action>,
    restart: Option<String>,
    /// Another size to record.
    size: Option<Size>,
    cause: Box<CacheCause>,
}

impl Pending {
    pub(super) fn restart(pod: String, cause: CacheCause) -> Self {
        Self {
            restart: Some(pod),
            ..cause.into()
        }
    }

    pub(super) fn resize(size: Size, cause: CacheCause) -> Self {
        Self {
            size: Some(size),
            ..cause.into()
        }
    }
}

impl From<CacheCause> for Pending {
    fn from(cause: CacheCause) -> Self {
        Self {
            actions: Vec::new(),
            restart: None,
            size: None,
            cause: Box::new(cause),
        }
    }
}

/// Ends the step if there are actions.
pub(super) fn act(mut actions: Vec<Action>, cause: CacheCause) -> Result<(), Pending> {
    if actions.is_empty() {
        return Ok(());
    }
    actions.truncate(ACTIONS_MAX);
    Err(Pending {
        actions,
        ..cause.into()
    })
}

pub(super) fn command(node: &LiveNode<'_>, command: Command) -> Action {
    Action {
        node: node.reference(),
        command,
    }
}

/// Returns the formation to record. Nodes that were in one cluster are connected first, because
/// only together they know its state.
fn begin(shape: &Shape, reading: &CacheReading) -> Result<Formation, Pending> {
    let knows_slots = reading.nodes.values().any(|node| match &node.state {
        State::Up(view) => view.members.values().any(|member| !member.slots.is_empty()),
        _ => false,
    });
    // Without a record, any existing node may have data, also one that is no longer wanted.
    let existing = reading.nodes.keys().filter(|_| knows_slots);
    let size = shape.size_with(existing.map(String::as_str));
    let cluster = ClusterView::of(shape, size, reading)?;
    require_one_cluster(&cluster)?;
    connect(&cluster, LiveNode::shares_cluster)?;
    Ok(decide(&cluster)?)
}

/// Runs the stages in the safe order. A stage succeeds only if it has nothing left to do.
fn advance(cluster: &ClusterView<'_>, formation: &Formation) -> Result<(), Pending> {
    require_one_cluster(cluster)?;
    // Nodes that refuse the password are restarted first. Without them the state is incomplete.
    if let Some(cause @ CacheCause::PasswordRefused(_)) = cluster.absence() {
        let restarts = &cluster.shape.restarts;
        return Err(
            match restarts.outdated.first().filter(|_| !restarts.is_running) {
                Some(pod) => Pending::restart(pod.clone(), cause),
                None => cause.into(),
            },
        );
    }
    set_first_epochs(cluster, formation)?;
    connect(cluster, |_, _| true)?;
    assign_slots(cluster, formation)?;
    if formation.formed {
        resizing::retire_nodes(cluster)?;
        resizing::restore_leaders(cluster)?;
    }
    attach_replicas(cluster)?;
    remove_lost_nodes(cluster)?;
    verify(cluster)?;
    if let Some(cause) = cluster.write_errors().filter(|_| formation.formed) {
        return Err(cause.into());
    }
    if formation.formed {
        maintain(cluster)?;
    }
    Ok(())
}

/// Planned changes of a complete cache. Restarts come before moves, because they may bring more
/// memory, or the permissions for moves.
fn maintain(cluster: &ClusterView<'_>) -> Result<(), Pending> {
    resizing::finish_moves(cluster)?;
    failover::restart_nodes(cluster)?;
    resizing::move_slots(cluster)?;
    failover::leave_unwanted_nodes(cluster)?;
    failover::balance_zones(cluster)?;
    failover::follow_request(cluster)
}

/// Refuses to connect nodes of two clusters that both contain data, because one would lose it.
fn require_one_cluster(cluster: &ClusterView<'_>) -> Result<(), Pending> {
    let mut populated: Vec<_> = cluster
        .live
        .iter()
        .filter(|node| !node.is_blank())
        .collect();
    let Some(first) = populated.pop() else {
        return Ok(());
    };
    let mut joined = vec![first];
    while let Some(next) = populated
        .iter()
        .position(|node| joined.iter().any(|known| node.shares_cluster(known)))
    {
        joined.push(populated.swap_remove(next));
    }
    match populated.first() {
        None => Ok(()),
        Some(other) => Err(CacheCause::DifferentClusters {
            one: first.name.clone(),
            other: other.name.clone(),
        }
        .into()),
    }
}

/// Gives the first primaries different epochs, so that no two claims of a slot are equal. A node
/// accepts this command only before it knows other nodes.
fn set_first_epochs(cluster: &ClusterView<'_>, formation: &Formation) -> Result<(), Pending> {
    if formation.formed {
        return Ok(());
    }
    let is_alone = |node: &&LiveNode<'_>| {
        let myself = node.view.myself();
        node.view.members.len() == 1 && myself.is_some_and(|member| member.epoch == 0)
    };
    let actions = cluster
        .live
        .iter()
        .filter(|node| is_first_primary(node, formation))
        .filter(is_alone)
        .map(|node| command(node, Command::SetConfigEpoch(u64::from(node.shard) + 1)))
        .collect();
    act(actions, CacheCause::Connecting)
}

/// Connects all nodes that answer. First one node, if possible with data, is connected with all
/// others in both directions. Then each pair is connected that did not learn of each other by
/// gossip.
fn connect<'a>(
    cluster: &ClusterView<'a>,
    may_meet: fn(&LiveNode<'a>, &LiveNode<'a>) -> bool,
) -> Result<(), Pending> {
    let live = &cluster.live;
    let Some(seed) = live.iter().find(|node| !node.is_blank()).or(live.first()) else {
        return Ok(());
    };
    let is_missing = |one: &LiveNode<'a>, other: &LiveNode<'a>| {
        one.name != other.name && !one.knows(other) && may_meet(one, other)
    };
    let with_seed = live.iter().flat_map(|node| [(seed, node), (node, seed)]);
    let mut pairs: Vec<_> = with_seed
        .filter(|(one, other)| is_missing(one, other))
        .collect();
    if pairs.is_empty() {
        let all = live
            .iter()
            .flat_map(|one| live.iter().map(move |other| (one, other)));
        pairs = all.filter(|(one, other)| is_missing(one, other)).collect();
    }
    if pairs.is_empty() {
        return Ok(());
    }
    let actions = pairs
        .iter()
        .filter(|(one, other)| !one.is_meeting(other))
        .map(|(one, other)| command(one, Command::Meet(other.reference())))
        .collect();
    act(actions, CacheCause::Connecting)?;
    Err(CacheCause::Connecting.into())
}

/// Assigns slots only in a cluster that has never been complete, only slots that no node owns by
/// any view, and only to a node without keys.
fn assign_slots(cluster: &ClusterView<'_>, formation: &Formation) -> Result<(), Pending> {
    if formation.formed {
        return Ok(());
    }
    if let Some(cause) = cluster.absence() {
        return Err(cause.into());
    }
    let mut actions = Vec::new();
    let mut cause = None;
    let known = cluster.known_slots();
    for shard in 0..cluster.size.shards {
        let slots = SlotRange::of_shard(shard, cluster.size.shards);
        match cluster.owner(shard) {
            // Their owner has lost its volume.
            SlotOwner::Unassigned if known.intersects(slots) => {}
            SlotOwner::One(_) => {}
            SlotOwner::Spreading(_) | SlotOwner::Disputed => cause = Some(CacheCause::Converging),
            SlotOwner::Split => return Err(CacheCause::SplitSlots { shard }.into()),
            SlotOwner::Unassigned => {
                let first_primary = cluster
                    .nodes_of(shard)
                    .find(|node| is_first_primary(node, formation));
                let Some(node) = first_primary else {
                    return Err(CacheCause::Converging.into());
                };
                if node.view.stray_keys > 0 {
                    return Err(node.unexpected_keys().into());
                }
                if node.has_slots() || node.view.replication != Replication::Primary {
                    return Err(CacheCause::Converging.into());
                }
                actions.push(command(
                    node,
                    Command::AddSlots([slots].into_iter().collect()),
                ));
            }
        }
    }
    act(actions, CacheCause::AssigningSlots)?;
    cause.map_or(Ok(()), |cause| Err(cause.into()))
}

/// Makes every node without slots a replica of its shard's primary.
fn attach_replicas(cluster: &ClusterView<'_>) -> Result<(), Pending> {
    let mut actions = Vec::new();
    let mut attached = 0;
    // A shard that has lost its data looks like a new one.
    let may_be_new = cluster.is_complete() && !cluster.has_lost_slots();
    for shard in 0..cluster.size.shards {
        let leader = cluster
            .leader(shard)
            .filter(|it| may_be_new || it.has_slots());
        let Some(primary) = leader else {
            continue;
        };
        for node in cluster.nodes_of(shard) {
            if node.view.id == primary.view.id || !needs_primary(cluster, node, primary) {
                continue;
            }
            let must_differ = cluster.shape.zones != ZoneRule::Preferred;
            if let Some(cause) = same_zone(node, primary).filter(|_| must_differ) {
                return Err(cause.into());
            }
            if node.view.stray_keys > 0 {
                return Err(node.unexpected_keys().into());
            }
            attached = shard;
            let id = primary.view.id.clone();
            actions.push(command(node, Command::Replicate(id)));
        }
    }
    act(actions, CacheCause::AttachingReplicas { shard: attached })
}

/// Whether a node needs a command to replicate its primary. A node with slots, and a replica whose
/// primary has just become a replica itself, find the new primary without one.
fn needs_primary(cluster: &ClusterView<'_>, node: &LiveNode<'_>, primary: &LiveNode<'_>) -> bool {
    let Some(myself) = node.view.myself() else {
        return false;
    };
    if !myself.slots.is_empty() {
        return false;
    }
    match &myself.primary {
        None => true,
        Some(followed) if *followed == primary.view.id => false,
        Some(followed) => cluster
            .by_id(followed)
            .is_none_or(|followed| followed.view.replication == Replication::Primary),
    }
}

/// Removes identities that no node of the cache has any more. They must have no slots and no
/// replicas, and no node may reach them.
fn remove_lost_nodes(cluster: &ClusterView<'_>) -> Result<(), Pending> {
    if !cluster.is_complete() {
        return Ok(());
    }
    let is_lost = |id: &NodeId| {
        cluster.by_id(id).is_none()
            && cluster.views_of(id).all(|member| {
                member.slots.is_empty() && is_unreachable(member) && !member.is(Flag::Handshake)
            })
            && !cluster.live.iter().any(|node| node.follows(id))
    };
    let actions = cluster
        .live
        .iter()
        .flat_map(|node| node.view.members.keys().map(move |id| (node, id)))
        .filter(|(_, id)| is_lost(id))
        .map(|(node, id)| command(node, Command::Forget(id.clone())))
        .collect();
    act(actions, CacheCause::RemovingLostNodes)
}

/// A node also reports a connection that it cannot open yet, so the flags are checked too.
fn is_unreachable(member: &Member) -> bool {
    !member.connected || member.is(Flag::Failed) || member.is(Flag::NoAddress)
}

/// Whether the formation chose this node as the first primary of its shard.
fn is_first_primary(node: &LiveNode<'_>, formation: &Formation) -> bool {
    formation.primaries.get(usize::from(node.shard)) == Some(&node.index)
}

fn same_zone(node: &LiveNode<'_>, primary: &LiveNode<'_>) -> Option<CacheCause> {
    let (one, other) = (node.zone?, primary.zone?);
    (one == other).then(|| CacheCause::SameZone {
        one: primary.name.clone(),
        other: node.name.clone(),
        zone: one.to_owned(),
    })
}
