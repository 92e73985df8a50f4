//! Observed Deployments and pods of revisions, of any kind that has revisions.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use k8s_openapi::api::{apps::v1::Deployment, core::v1::Pod};
use orlop_crds::{PruneRecord, release::ReleaseRecord};

use super::RevisionState;
use crate::{
    Observed,
    kube::{labels, pod_status, pods},
    program::revision::{Revision, pods_of, revision_of},
};

/// Revisions that run, and those that can be started because their template is stored. A Deployment
/// whose deletion is recorded counts as stopped, even if its pods are ready: no release may switch
/// to it.
pub(crate) fn revision_states(
    owner: &str,
    observed: &Observed,
    pruning: &[PruneRecord],
) -> BTreeMap<Revision, RevisionState> {
    let is_deleted = |object: &Deployment| {
        let uid = object.metadata.uid.as_deref();
        object.metadata.deletion_timestamp.is_some()
            || pruning
                .iter()
                .any(|record| Some(record.uid.as_str()) == uid)
    };
    let stored = observed
        .controller_revisions()
        .filter_map(|object| revision_of(owner, &object.metadata))
        .map(|revision| (revision, RevisionState::default()));
    let running = observed
        .deployments()
        .filter(|object| !is_deleted(object))
        .filter_map(|object| {
            let revision = revision_of(owner, &object.metadata)?;
            let pods: Vec<_> = pods_of(observed, &revision).collect();
            let state = revision_state(object, &pods);
            Some((revision, state))
        });
    stored.chain(running).collect()
}

fn revision_state(deployment: &Deployment, pods: &[&Pod]) -> RevisionState {
    let status = deployment.status.as_ref();
    let replicas = deployment.spec.as_ref().and_then(|spec| spec.replicas);
    let ready = ready_replicas(deployment);
    let was_available = pod_status::deployment_condition(deployment, "Progressing")
        .is_some_and(|condition| condition.reason.as_deref() == Some("NewReplicaSetAvailable"));
    let replacement_mark = pod_replacement_mark(deployment).and_then(|mark| mark.parse().ok());
    RevisionState {
        replicas,
        // After a change of `replicas`, the status still counts pods that are about to stop.
        ready: replicas.map_or(ready, |replicas| ready.min(replicas)),
        pods: pods.len(),
        is_status_current: status.and_then(|status| status.observed_generation)
            >= deployment.metadata.generation,
        // Only pods of a revision that has served are replaced.
        never_available: !was_available && replacement_mark.is_none(),
        startup: pods
            .iter()
            .filter_map(|pod| startup(pod))
            .min()
            .unwrap_or_default(),
        replacement_mark,
    }
}

/// A pod without a probe is ready as soon as it runs, also if it crashes a second later. So it counts only when
/// it is available.
pub(crate) fn ready_replicas(deployment: &Deployment) -> i32 {
    let is_unprobed = deployment.spec.as_ref().is_some_and(|spec| {
        spec.min_ready_seconds.is_some() && !pods::has_readiness_probe(&spec.template)
    });
    let status = deployment.status.as_ref();
    let ready = status.and_then(|status| {
        if is_unprobed {
            status.available_replicas
        } else {
            status.ready_replicas
        }
    });
    ready.unwrap_or(0)
}

/// The annotation that distinguishes replaced pods from those before them.
pub(crate) fn pod_replacement_mark(deployment: &Deployment) -> Option<&str> {
    let template = deployment.spec.as_ref()?.template.metadata.as_ref()?;
    let annotations = template.annotations.as_ref()?;
    annotations.get(labels::FRESH_SINCE).map(String::as_str)
}

/// Time from a pod's creation until it was ready.
fn startup(pod: &Pod) -> Option<SignedDuration> {
    let created = pod.metadata.creation_timestamp.as_ref()?.0;
    let ready = pod_status::readiness_changed_at(pod).filter(|_| pod_status::is_ready(pod))?;
    Some(ready.duration_since(created))
}

/// Whether pods are stopping or are about to stop, so that they will soon free quota.
pub(super) fn are_pods_stopping(record: &ReleaseRecord, observed: &Observed) -> bool {
    let release = record.release.iter().flat_map(|it| [&it.from, &it.to]);
    let needed: Vec<_> = record.active_revision.iter().chain(release).collect();
    observed.pods.iter().any(|pod| {
        let labels = pod.metadata.labels.as_ref();
        let revision = labels.and_then(|labels| labels.get(labels::REVISION));
        pod.metadata.deletion_timestamp.is_some()
            || revision.is_none_or(|revision| !needed.contains(&revision))
    })
}
