//! Where the nodes of a cache run, and which loss the cache would not survive.
//!
//! In three zones, the scheduler must keep the nodes of a shard apart. With fewer zones such pods
//! would stay pending, so there it only prefers other zones and other nodes. A cache keeps this
//! choice, because its volumes cannot move to another zone.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{
    Affinity, Pod, PodAffinityTerm, PodAntiAffinity, TopologySpreadConstraint,
};
use orlop_crds::{
    Fix, Reason, RootCause,
    cache_tier::{CacheNode, CacheRole, ZoneMajority},
};

use super::{build::label_selector_of, sentinels, validate::ValidatedCache};
use crate::{
    Invalid, Observed, diagnosis,
    kube::{labels, metadata::label, pods},
    protocols::valkey::shape::ZoneRule,
};

/// Zones in which a majority of the primaries can survive the loss of each one.
const ZONES_FOR_MAJORITY: usize = 3;

/// The cache with the rule that its cluster allows.
pub(super) fn fitted(cache: &ValidatedCache, observed: &Observed) -> ValidatedCache {
    let mut cache = cache.clone();
    if !cache.is_replicated() && (only_prefers(observed) || lacks_zones(&cache, observed)) {
        cache.shape.zones = ZoneRule::Preferred;
        cache.effective.zone_majority = ZoneMajority::Allow;
    }
    cache
}

pub(super) fn refusal(cache: &ValidatedCache, observed: &Observed) -> Option<Invalid> {
    let is_refused = cache.declared_zone_majority == Some(ZoneMajority::Refuse)
        && !cache.is_replicated()
        && only_prefers(observed);
    let message = "must not be Refuse, because the cache was created in fewer than three zones, and \
                   its volumes cannot move; add a cache with another name instead";
    is_refused.then(|| Invalid::new("spec.zoneMajority", message))
}

/// Gives the cause the fix for a node that the rules about zones keep from running.
///
/// Each node of a shard needs a zone of its own, so a shard cannot have more nodes than the cluster has zones.
///
/// The first nodes of all shards must be in different zones. One that has lost its volume can get the new one in
/// the zone of another first node while that pod is away, and then only one of them can run.
pub(super) fn explain(
    cause: RootCause,
    cache: &ValidatedCache,
    pods: &[&Pod],
    observed: &Observed,
) -> RootCause {
    let replicas = usize::from(cache.shape.size.replicas_per_shard);
    let extent = observed.cluster.extent(&cache.pods);
    if cause.reason == Reason::Unschedulable
        && pods.iter().any(|pod| diagnosis::is_kept_apart(pod))
        && extent.is_some_and(|extent| extent.zones <= replicas)
    {
        return cause.with_fix(Fix::change(
            "replicasPerShard",
            "each node of a shard needs a zone of its own: lower `replicasPerShard`, or add nodes in a further zone",
        ));
    }
    let is_pending = matches!(cause.reason, Reason::Unschedulable | Reason::VolumePending);
    let has_rule = !cache.is_replicated() && cache.shape.zones == ZoneRule::MajoritySurvives;
    if !(is_pending
        && has_rule
        && pods
            .iter()
            .any(|pod| diagnosis::spread_excludes_volume(pod)))
    {
        return cause;
    }
    cause.with_fix(Fix::change(
        "spec.zoneMajority",
        "the zone of the volume has too many first nodes of shards: set `zoneMajority: Allow`",
    ))
}

/// Whether the existing nodes were created without a required zone.
fn only_prefers(observed: &Observed) -> bool {
    let sets = observed.stateful_sets().filter_map(|set| set.spec.as_ref());
    let mut pods = sets.filter_map(|set| set.template.spec.as_ref());
    // The affinity alone may have been removed by hand.
    pods.any(|pod| {
        let mut spread = pod.topology_spread_constraints.iter().flatten();
        let avoided = pod
            .affinity
            .as_ref()
            .and_then(|it| it.pod_anti_affinity.as_ref());
        avoided.is_none() && spread.any(|it| it.topology_key == labels::HOSTNAME)
    })
}

/// Whether a cache that has not started yet could not start with the declared rule.
fn lacks_zones(cache: &ValidatedCache, observed: &Observed) -> bool {
    let needed = match cache.declared_zone_majority {
        Some(ZoneMajority::Refuse) => return false,
        Some(ZoneMajority::Allow) => usize::from(cache.shape.size.replicas_per_shard) + 1,
        None => ZONES_FOR_MAJORITY,
    };
    let has_started = cache.formation.as_ref().is_some_and(|it| it.formed);
    let extent = observed.cluster.extent(&cache.pods);
    !has_started && extent.is_some_and(|it| it.zones < needed.min(ZONES_FOR_MAJORITY))
}

/// What the scheduler must do and what it prefers for the pod of a node.
pub(super) fn scheduling(
    cache: &ValidatedCache,
    (shard, index): (u16, u16),
) -> (Option<Affinity>, Vec<TopologySpreadConstraint>) {
    let selector = |label: &str, value: u16| {
        let mut selector = cache.tier.selector();
        selector.insert(label.to_owned(), value.to_string());
        selector
    };
    let of_shard = selector(labels::SHARD, shard);
    // The first nodes of all shards become the primaries.
    let of_index = selector(labels::NODE_INDEX, index);
    let rule = cache.shape.zones;
    if cache.is_replicated() || (rule == ZoneRule::Preferred && index > 0) {
        return (None, pods::spread(&of_shard));
    }
    if rule == ZoneRule::Preferred {
        return (None, pods::spread(&of_index));
    }
    let affinity = Affinity {
        pod_anti_affinity: Some(PodAntiAffinity {
            required_during_scheduling_ignored_during_execution: Some(vec![PodAffinityTerm {
                label_selector: Some(label_selector_of(of_shard)),
                topology_key: labels::ZONE.to_owned(),
                ..PodAffinityTerm::default()
            }]),
            ..PodAntiAffinity::default()
        }),
        ..Affinity::default()
    };
    // For replicas it is a preference, because they must avoid the zone of their primary.
    let otherwise = if index == 0 && rule == ZoneRule::MajoritySurvives {
        "DoNotSchedule"
    } else {
        "ScheduleAnyway"
    };
    let spread = TopologySpreadConstraint {
        max_skew: 1,
        topology_key: labels::ZONE.to_owned(),
        when_unsatisfiable: otherwise.to_owned(),
        label_selector: Some(label_selector_of(of_index)),
        ..TopologySpreadConstraint::default()
    };
    (Some(affinity), vec![spread])
}

/// A remark if the loss of one node or zone would stop a cache with replicas: it has all nodes of a
/// shard, or half of those that elect a new primary. `pods` are those of `nodes`.
pub(super) fn remark(
    cache: &ValidatedCache,
    nodes: &[CacheNode],
    pods: &[&Pod],
    observed: &Observed,
) -> String {
    let size = cache.shape.size;
    // With `MajoritySurvives` the machine moves the primaries, and the status reports that.
    let is_assured = !cache.is_replicated() && cache.shape.zones == ZoneRule::MajoritySurvives;
    if is_assured || size.replicas_per_shard == 0 {
        return String::new();
    }
    let sentinels: Vec<_> = sentinels::pods(observed).collect();
    let voters: BTreeSet<_> = if cache.is_replicated() {
        sentinels
            .iter()
            .filter_map(|it| it.metadata.name.clone())
            .collect()
    } else {
        let primaries = nodes
            .iter()
            .filter(|it| it.role == Some(CacheRole::Primary));
        primaries.map(|it| format!("{}-0", it.name)).collect()
    };
    let stops = |lost: &[&Pod]| {
        let loses_shard = |shard: u16| {
            let shard = shard.to_string();
            let of_shard = lost
                .iter()
                .filter(|it| label(&it.metadata, labels::SHARD) == Some(&shard));
            of_shard.count() > usize::from(size.replicas_per_shard)
        };
        let names = lost.iter().filter_map(|it| it.metadata.name.as_ref());
        let lost_voters = names.filter(|name| voters.contains(*name)).count();
        (0..size.shards).any(loses_shard) || 2 * lost_voters >= voters.len().max(1)
    };
    observed
        .cluster
        .weak_point(&[pods, &sentinels].concat(), stops)
}
