//! Pods that wait for a node, or for their volumes on it.
//!
//! The scheduler and the kubelet give their reasons only as sentences. Their words differ between the
//! versions of Kubernetes, and unknown ones lead to a fix without a field.

use k8s_openapi::api::core::v1::Pod;
use orlop_crds::{Fix, Reason};

use super::{Cause, KUBELET_IS_BEHIND, quoted};
use crate::{
    Observed,
    kube::{labels, metadata::label, pod_status::pod_condition},
};

/// A claim has no volume yet.
const UNBOUND: [&str; 2] = ["unbound immediate", "persistent volumes to bind"];
/// A claim or its volume is missing, or the volume is in a zone without nodes.
const OUT_OF_REACH: [&str; 5] = [
    "PersistentVolume",
    "persistentvolumeclaim",
    "non-existent pv",
    "volume node affinity",
    "available volume zone",
];
/// A volume exists, and the nodes are not in its zone.
const ELSEWHERE: [&str; 2] = ["PersistentVolume's node affinity", "volume node affinity"];
/// The setting behind each refusal. A node is named with its first refusal only, and the scheduler checks
/// resources last. So a node that lacks them is the closest to taking the pod.
const SETTINGS: [(&str, &str); 2] = [
    ("Insufficient ", "resources.requests"),
    ("node affinity/selector", "nodeSelector"),
];

pub(super) fn unschedulable(pod: &Pod) -> Option<Cause> {
    let (status, reason, message) = pod_condition(pod, "PodScheduled")?;
    if (status, reason) != ("False", "Unschedulable") {
        return None;
    }
    // The rest says that taking nodes or devices from other pods does not help either.
    let ends = [" no new claims to deallocate", " preemption:"];
    let end = ends.iter().filter_map(|words| message.find(words)).min();
    let detail = quoted(message[..end.unwrap_or(message.len())].trim_end_matches('.'));
    let says = |phrases: &[&str]| phrases.iter().any(|words| detail.contains(words));
    if says(&UNBOUND) || says(&OUT_OF_REACH) {
        let cause = Cause::new(
            Reason::VolumePending,
            format!("no node has the volume: {detail}"),
        );
        // A StatefulSet creates the claims of its pods again, but nothing does for a revision that has been undone.
        let is_program = label(&pod.metadata, labels::REVISION).is_some();
        return Some(if says(&UNBOUND) {
            cause
        } else if is_program && says(&["\" not found"]) {
            cause.with_fix(Fix::outside(
                "create that claim, or release a revision that does not mount it",
            ))
        } else {
            without_field(cause)
        });
    }
    let cause = Cause::new(Reason::Unschedulable, format!("no node fits: {detail}"));
    Some(match SETTINGS.iter().find(|(words, _)| says(&[words])) {
        Some((_, setting)) => cause.with_fix(Fix::change(*setting, Reason::Unschedulable.fix())),
        None => without_field(cause),
    })
}

/// Whether all volumes of a pod exist, and the scheduler refuses nodes because one of them is out of their reach.
pub(crate) fn has_volume_elsewhere(pod: &Pod) -> bool {
    scheduler_says(pod, &ELSEWHERE) && !scheduler_says(pod, &UNBOUND)
}

/// Whether some nodes lack the pod's volume, and a rule for spreading pods excludes others.
pub(crate) fn spread_excludes_volume(pod: &Pod) -> bool {
    scheduler_says(pod, &ELSEWHERE) && scheduler_says(pod, &["topology spread constraints"])
}

/// Whether some nodes have a pod beside which this one may not run.
pub(crate) fn is_kept_apart(pod: &Pod) -> bool {
    scheduler_says(pod, &["anti-affinity"])
}

fn scheduler_says(pod: &Pod, phrases: &[&str]) -> bool {
    pod_condition(pod, "PodScheduled")
        .is_some_and(|(_, _, message)| phrases.iter().any(|words| message.contains(words)))
}

pub(super) fn unmounted(pod: &Pod, observed: &Observed) -> Option<Cause> {
    let failures = observed.mount_failures.iter();
    let mut failures = failures.filter(|failure| !failure.message.contains(KUBELET_IS_BEHIND));
    let failure = failures.find(|failure| Some(&failure.pod) == pod.metadata.name.as_ref())?;
    let message = format!("a volume cannot be mounted: {}", quoted(&failure.message));
    // The kubelet says `MountVolume.SetUp failed for volume "keys" : secret "tokens" not found`.
    let missing = [": secret \"", ": configmap \""]
        .into_iter()
        .find_map(|start| {
            let (_, rest) = failure.message.split_once(start)?;
            rest.strip_suffix("\" not found")
        });
    Some(match missing {
        Some(name) => Cause::config_missing(name, message),
        None => Cause::new(Reason::VolumePending, message).with_fix(Fix::outside(
            "check the storage driver, and that no other machine still holds the volume",
        )),
    })
}

/// No change of the spec is known to help.
fn without_field(cause: Cause) -> Cause {
    let sentence = cause.reason.fix();
    cause.with_fix(Fix::outside(sentence))
}
