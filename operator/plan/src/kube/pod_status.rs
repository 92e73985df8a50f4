//! What Kubernetes reports about a pod and its containers.

use std::net::IpAddr;

use jiff::Timestamp;
use k8s_openapi::api::{
    apps::v1::{Deployment, DeploymentCondition},
    core::v1::{ContainerStateTerminated, ContainerStatus, Pod},
};

/// The kubelet's reasons for a container that waits because its image cannot be pulled.
pub(crate) const PULL_FAILURES: [&str; 6] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
    "RegistryUnavailable",
    "ImageInspectError",
];

pub(crate) fn is_ready(pod: &Pod) -> bool {
    pod_condition(pod, "Ready").is_some_and(|(status, _, _)| status == "True")
}

/// When the pod last became ready or not ready. For a pod that was never ready, that is its start.
pub(crate) fn readiness_changed_at(pod: &Pod) -> Option<Timestamp> {
    let mut conditions = pod.status.as_ref()?.conditions.iter().flatten();
    let ready = conditions.find(|condition| condition.type_ == "Ready")?;
    Some(ready.last_transition_time.as_ref()?.0)
}

/// Whether one of the pods has started, or become ready or not ready, at this time or later.
pub(crate) fn readiness_changed_since(pods: &[Pod], time: Timestamp) -> bool {
    let mut changes = pods.iter().filter_map(readiness_changed_at);
    changes.any(|changed| changed >= time)
}

/// Whether the pod has a node.
pub(crate) fn is_scheduled(pod: &Pod) -> bool {
    pod_condition(pod, "PodScheduled").is_some_and(|(status, _, _)| status == "True")
}

/// Whether all containers of the pod have ended for good.
pub(crate) fn has_ended(pod: &Pod) -> bool {
    let phase = pod
        .status
        .as_ref()
        .and_then(|status| status.phase.as_deref());
    matches!(phase, Some("Succeeded" | "Failed"))
}

/// `None` for a pod that has ended. Another pod may have its address.
pub(crate) fn address(pod: &Pod) -> Option<IpAddr> {
    let address = pod.status.as_ref()?.pod_ip.as_ref();
    address.filter(|_| !has_ended(pod))?.parse().ok()
}

/// The last end of the pod's first container, which may run again.
pub(crate) fn last_end(pod: &Pod) -> Option<&ContainerStateTerminated> {
    last_termination(pod.status.as_ref()?.container_statuses.as_ref()?.first()?)
}

pub(crate) fn last_termination(status: &ContainerStatus) -> Option<&ContainerStateTerminated> {
    let mut newest_first = [&status.state, &status.last_state].into_iter().flatten();
    newest_first.find_map(|state| state.terminated.as_ref())
}

/// Start of a container that runs.
pub(crate) fn started_at(status: &ContainerStatus) -> Option<Timestamp> {
    let running = status.state.as_ref()?.running.as_ref()?;
    Some(running.started_at.as_ref()?.0)
}

/// Status, reason and message of a condition.
pub(crate) fn pod_condition<'a>(pod: &'a Pod, kind: &str) -> Option<(&'a str, &'a str, &'a str)> {
    let conditions = pod.status.as_ref()?.conditions.as_ref()?;
    let found = conditions
        .iter()
        .find(|condition| condition.type_ == kind)?;
    let reason = found.reason.as_deref().unwrap_or_default();
    Some((
        &found.status,
        reason,
        found.message.as_deref().unwrap_or_default(),
    ))
}

/// Reason and message of a container that does not run yet.
pub(crate) fn waiting(status: &ContainerStatus) -> Option<(&str, &str)> {
    let waiting = status.state.as_ref()?.waiting.as_ref()?;
    Some((
        waiting.reason.as_deref().unwrap_or_default(),
        waiting.message.as_deref().unwrap_or_default(),
    ))
}

pub(crate) fn containers(pod: &Pod) -> impl Iterator<Item = &ContainerStatus> {
    pod.status.iter().flat_map(|status| {
        let before = status.init_container_statuses.iter().flatten();
        before.chain(status.container_statuses.iter().flatten())
    })
}

pub(crate) fn deployment_condition<'a>(
    deployment: &'a Deployment,
    kind: &str,
) -> Option<&'a DeploymentCondition> {
    let conditions = deployment.status.as_ref()?.conditions.as_ref()?;
    conditions.iter().find(|condition| condition.type_ == kind)
}

/// Whether the image of one of the pod's containers cannot be pulled.
pub(crate) fn lacks_image(pod: &Pod) -> bool {
    let mut reasons = containers(pod).filter_map(waiting);
    reasons.any(|(reason, _)| PULL_FAILURES.contains(&reason))
}

/// The user in the kubelet's refusal: `container has runAsNonRoot and image has non-numeric user
/// (node), cannot verify user is non-root`.
pub(crate) fn refused_user(status: &ContainerStatus) -> Option<&str> {
    let (reason, message) = waiting(status)?;
    let (_, rest) = message.split_once("non-numeric user (")?;
    let (user, _) = rest.split_once(')')?;
    (reason == "CreateContainerConfigError").then_some(user)
}

/// Number of a user. Distributions and base images define some; other images create their user as
/// the first one, which gets 1000. `None` for root.
pub(crate) fn user_number(user: &str) -> Option<i64> {
    match user {
        "root" => None,
        "www-data" => Some(33),
        "nobody" => Some(65_534),
        "nonroot" => Some(65_532),
        _ => Some(1000),
    }
}
