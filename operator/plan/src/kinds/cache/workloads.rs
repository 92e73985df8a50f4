//! The StatefulSets of the nodes: which of them exist, and when they may change.

use std::collections::BTreeSet;

use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Pod, PodSpec},
};
use orlop_crds::CacheTierStatus;

use super::{
    shape::{Formation, Restarts, Shape},
    validate::ValidatedCache,
};
use crate::{Kind, Object, ObjectName, Observed, Write, Writes, engine::diff, kube::diagnosis};

/// Shard and index of the nodes to create. A replica must avoid the zone of the first node of its
/// shard, so it waits until the first nodes are scheduled.
pub(super) fn to_create(
    shape: &Shape,
    formation: Option<&Formation>,
    recorded: Option<&CacheTierStatus>,
    observed: &Observed,
) -> Vec<(u16, u16)> {
    let size = shape.running_size(formation);
    let is_scheduled =
        |shard| pod(observed, &shape.pod(shard, 0)).is_some_and(diagnosis::is_scheduled);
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
    let running = shape.running_size(cache.formation.as_ref()).positions();
    let existing = observed.stateful_sets().map(pod_name);
    let existing = existing.filter(|pod| shape.position(pod).is_some());
    running
        .map(|(shard, index)| shape.pod(shard, index))
        .chain(existing)
        .collect()
}

/// The StatefulSets that must not be deleted, even if they are not among the desired objects.
pub(super) fn to_keep(
    cache: &ValidatedCache,
    may_remove: bool,
    observed: &Observed,
) -> Vec<ObjectName> {
    let size = cache.shape.running_size(cache.formation.as_ref());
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

/// The restarts that the writes would cause, and those that run.
pub(super) fn restarts(writes: &Writes, observed: &Observed) -> Restarts {
    let outdated = writes
        .list
        .iter()
        .filter_map(|write| restarted_pod(write, observed));
    Restarts {
        outdated: outdated.collect(),
        is_running: observed.stateful_sets().any(is_replacing),
    }
}

/// Removes the writes that would restart a ready pod, except for the one of the pod `allowed`.
pub(super) fn delay_restarts(writes: &mut Writes, allowed: Option<&str>, observed: &Observed) {
    writes.list.retain(|write| {
        restarted_pod(write, observed).is_none_or(|name| {
            allowed == Some(&name) || !pod(observed, &name).is_some_and(diagnosis::is_ready)
        })
    });
}

pub(super) fn pod<'a>(observed: &'a Observed, name: &str) -> Option<&'a Pod> {
    let mut pods = observed.pods.iter();
    pods.find(|pod| pod.metadata.name.as_deref() == Some(name))
}

fn pod_name(set: &StatefulSet) -> String {
    format!("{}-0", set.metadata.name.as_deref().unwrap_or_default())
}

/// The pod that is replaced because of a write.
fn restarted_pod(write: &Write, observed: &Observed) -> Option<String> {
    let Write::Update {
        object: object @ Object::StatefulSet(desired),
        ..
    } = write
    else {
        return None;
    };
    let live = observed.get(Kind::StatefulSet, &object.name().name)?;
    let Object::StatefulSet(existing) = live else {
        return None;
    };
    // The write of a template that cannot be serialised reports the error.
    let has_fields = diff::keeps_pod_template(object.clone(), live).unwrap_or(false);
    (!has_fields || options(desired) != options(existing)).then(|| pod_name(desired))
}

/// Number of each kind of optional settings. The comparison of fields misses a removed one.
fn options(set: &StatefulSet) -> Option<[usize; 5]> {
    let PodSpec {
        node_selector,
        tolerations,
        image_pull_secrets,
        containers,
        ..
    } = set.spec.as_ref()?.template.spec.as_ref()?;
    let resources = containers.first()?.resources.as_ref();
    Some([
        node_selector.iter().flatten().count(),
        tolerations.iter().flatten().count(),
        image_pull_secrets.iter().flatten().count(),
        resources
            .iter()
            .flat_map(|it| &it.requests)
            .flatten()
            .count(),
        resources.iter().flat_map(|it| &it.limits).flatten().count(),
    ])
}

/// Whether the pod is not yet the ready pod of the newest template.
fn is_replacing(set: &StatefulSet) -> bool {
    set.status.as_ref().is_none_or(|status| {
        status.observed_generation < set.metadata.generation
            || status.current_revision != status.update_revision
            || status.ready_replicas != Some(1)
    })
}
