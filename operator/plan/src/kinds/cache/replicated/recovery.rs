//! A cache in which no node that answers is the primary.
//!
//! If the primary may still run, only the Sentinels or the user replace it. If it has certainly ended,
//! the operator promotes the node with the newest data. It first makes the Sentinels stop watching, so
//! that they do not promote another node at the same time.

use std::cmp::Reverse;

use super::{
    Command, Pending, QUORUM, Role,
    group::{Group, LiveNode},
};
use crate::kinds::cache::{CacheCause, Promotion};

const FAILING_OVER: CacheCause = CacheCause::FailingOver { shard: 0 };

pub(super) fn recover(group: &Group<'_>) -> Pending {
    let absence = group.absence(group.size);
    let Some(best) = group.nodes.iter().max_by_key(|node| rank(group, node)) else {
        return absence.unwrap_or(CacheCause::Connecting).into();
    };
    if group.recorded.is_none()
        && absence.is_none()
        && !is_recent(best)
        && let Some(pending) = choose_among_copies(group)
    {
        return pending;
    }
    let promotion = promotion_of(best);
    let is_accepted = group.shape.promotion.as_ref() == Some(&promotion);
    let has_newest_data =
        is_recent(best) || group.was_primary(best.pod) && keys(best) > 0 || absence.is_none();
    if is_accepted || has_newest_data && !may_have_primary(group) {
        return promote(group, best, is_accepted);
    }
    let watchers = group.watches().filter(|watch| watch.replicas > 0).count();
    match absence {
        Some(cause @ CacheCause::ScriptRuns(_)) => cause.into(),
        _ if is_recent(best) && watchers >= QUORUM => FAILING_OVER.into(),
        Some(cause @ CacheCause::Loading(_)) => cause.into(),
        Some(cause) if group.recorded.is_none() && keys(best) == 0 => cause.into(),
        _ => CacheCause::PromotionNeeded {
            shard: 0,
            promotion,
        }
        .into(),
    }
}

/// A cache that starts from kept volumes has no record of its last primary, and Valkey does not say
/// how old the data on a volume is. A replica that was away may well have the most keys. So if the
/// copies differ, the user chooses the one that replaces the others. `None` if they do not. A volume
/// that is known to be outdated is no choice.
fn choose_among_copies(group: &Group<'_>) -> Option<Pending> {
    let current = group.nodes.iter().filter(|node| !is_outdated(group, node));
    let mut copies: Vec<_> = current.filter(|node| keys(node) > 0).collect();
    // A further volume may be that of a replica which was removed long ago, so an empty cache is a choice too.
    if !copies.iter().any(|node| group.is_wanted(node)) {
        copies.extend(group.nodes.iter().find(|node| group.is_wanted(node)));
    }
    // Most caches grow, so a user who takes the first command should get the fullest copy.
    copies.sort_by_key(|node| Reverse(keys(node)));
    let first = keys(copies.first()?);
    if copies.iter().all(|node| keys(node) == first) {
        return None;
    }
    let accepted = group.shape.promotion.as_ref();
    let chosen = copies
        .iter()
        .find(|node| accepted == Some(&promotion_of(node)));
    Some(if let Some(node) = chosen {
        promote(group, node, true)
    } else {
        let counts = copies.iter().map(|node| (promotion_of(node), keys(node)));
        CacheCause::CopiesDiffer(counts.collect()).into()
    })
}

fn promotion_of(node: &LiveNode<'_>) -> Promotion {
    Promotion {
        pod: node.pod.to_owned(),
        epoch: node.view.epoch,
    }
}

fn promote(group: &Group<'_>, node: &LiveNode<'_>, is_accepted: bool) -> Pending {
    let cause = if group.recorded.is_some() {
        FAILING_OVER
    } else {
        CacheCause::Connecting
    };
    let watching = group.sentinels.iter().filter_map(|it| it.watch_only(None));
    let mut actions: Vec<_> = watching.collect();
    if actions.is_empty() {
        if group.silent_sentinels() >= QUORUM && !is_accepted {
            return CacheCause::SentinelsMissing.into();
        }
        actions.push(node.gets(Command::Promote));
    }
    Pending::act(actions, cause)
}

/// Whether a node that does not answer may be the primary.
fn may_have_primary(group: &Group<'_>) -> bool {
    let is_followed = |node: &LiveNode<'_>| matches!(node.view.role, Role::Connected { to } if group.at(to).is_none());
    group.nodes.iter().any(is_followed)
        || group.silent_nodes().any(|(pod, address)| {
            group.recorded.is_none() || group.was_primary(pod) || group.votes(address) > 0
        })
}

/// The newest data comes last. A node that has restarted does not know the age of its data. Among
/// such nodes, the last primary is preferred unless it is empty, and then the one with the most keys.
fn rank(group: &Group<'_>, node: &LiveNode<'_>) -> impl Ord + use<> {
    let offset = match node.view.role {
        Role::Disconnected { offset, .. } => offset.filter(|_| node.view.is_eligible),
        Role::Primary | Role::Connected { .. } => None,
    };
    let was_primary = group.was_primary(node.pod);
    let index = Reverse(group.index(node.pod));
    (
        is_recent(node),
        offset,
        !is_outdated(group, node),
        was_primary && keys(node) > 0,
        keys(node),
        was_primary,
        index,
    )
}

fn is_outdated(group: &Group<'_>, node: &LiveNode<'_>) -> bool {
    group.shape.outdated_volumes.contains(node.pod)
}

/// Whether the node has had all data and has received writes until a moment ago.
fn is_recent(node: &LiveNode<'_>) -> bool {
    node.view.is_eligible && !matches!(node.view.role, Role::Disconnected { offset: None, .. })
}

fn keys(node: &LiveNode<'_>) -> u64 {
    match node.view.role {
        Role::Disconnected { keys, .. } => keys,
        Role::Primary | Role::Connected { .. } => 0,
    }
}
