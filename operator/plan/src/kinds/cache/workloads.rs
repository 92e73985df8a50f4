//! The StatefulSets of the nodes: which of them exist, and when they may be deleted.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;
use orlop_crds::CacheTierStatus;

use super::{kept_volumes::running_size, validate::ValidatedCache};
use crate::{
    Kind, ObjectName, Observed,
    kube::pod_status,
    tier::{Volumes, restarts::pod_name},
};

/// Shard and index of the nodes to create. A replica must avoid the zone of the first node of its
/// shard, so it waits until the first nodes are scheduled.
pub(super) fn to_create(
    cache: &ValidatedCache,
    recorded: Option<&CacheTierStatus>,
    observed: &Observed,
) -> Vec<(u16, u16)> {
    let (shape, formation) = (&cache.shape, cache.formation.as_ref());
    let size = running_size(cache, observed);
    let is_scheduled = |shard| {
        observed
            .pod(&shape.pod(shard, 0))
            .is_some_and(pod_status::is_scheduled)
    };
    let are_scheduled = (0..size.shards).all(is_scheduled);
    let effective = recorded.and_then(|status| status.effective.as_ref());
    let established = effective.filter(|_| formation.is_some_and(|it| it.formed));
    let established = established.map_or(0, |effective| effective.shards);
    let may_start = |&(shard, index): &(u16, u16)| {
        index == 0
            || are_scheduled
            || i32::from(shard) < established
            || observed
                .get(Kind::StatefulSet, &shape.stateful_set(shard, index))
                .is_some()
    };
    size.positions().filter(may_start).collect()
}

/// Pods of all nodes that must run or that still have a StatefulSet.
pub(super) fn pods(cache: &ValidatedCache, observed: &Observed) -> BTreeSet<String> {
    let shape = &cache.shape;
    let running = running_size(cache, observed).positions();
    let existing = observed.stateful_sets().map(pod_name);
    let existing = existing.filter(|pod| shape.position(pod).is_some());
    running
        .map(|(shard, index)| shape.pod(shard, index))
        .chain(existing)
        .collect()
}

/// The claims to read. While a cache starts, shrinks or attaches a replica, that of each node is read, because it may
/// gain or lose the [mark of a removed node](super::kept_volumes::marks).
pub(super) fn claims(cache: &ValidatedCache, observed: &Observed) -> Vec<ObjectName> {
    let pods = pods(cache, observed);
    let mut claims = BTreeSet::new();
    let shrinks = pods.len() > cache.shape.size.positions().count();
    if cache.formation.is_none() || shrinks || cache.lacks_copies {
        claims.extend(pods.iter().map(|pod| Volumes::claim_of(pod)));
    }
    claims.extend(cache.volumes.claims(pods, observed));
    claims.into_iter().collect()
}

/// The StatefulSets that must not be deleted, even if they are not among the desired objects.
pub(super) fn to_keep(
    cache: &ValidatedCache,
    may_remove: bool,
    observed: &Observed,
) -> Vec<ObjectName> {
    let size = running_size(cache, observed);
    let is_kept = |set: &&StatefulSet| {
        let position = cache.shape.position(&pod_name(set));
        !may_remove || position.is_none_or(|(shard, index)| size.contains(shard, index))
    };
    let names = observed.stateful_sets().filter(is_kept);
    let names = names.filter_map(|set| set.metadata.name.as_deref());
    names
        .map(|name| ObjectName::new(Kind::StatefulSet, name))
        .collect()
}
