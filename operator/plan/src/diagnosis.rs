//! Root cause of pods that do not run, from the cluster's own reports.
//!
//! Messages contain no pod names, counters, addresses or times. A lasting cause must have the same
//! text in every pass, or the status would be written again and again.

mod lost_machine;
mod placement;
mod probes;

use std::fmt;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{
    apps::v1::Deployment,
    core::v1::{ContainerStateTerminated, ContainerStatus, Pod},
};
use orlop_contract::api;
use orlop_crds::{Fix, Reason, RootCause};

pub(crate) use self::{
    lost_machine::on_lost_machine,
    placement::{has_volume_elsewhere, is_kept_apart, spread_excludes_volume},
};
use self::{
    placement::{unmounted, unschedulable},
    probes::{probe_failure, sidecar_probe},
};
use crate::{
    Observed,
    engine::remedy,
    kube::{
        labels::POD_SECURITY,
        pod_status::{self, deployment_condition, is_ready, last_termination, started_at, waiting},
        termination_message::last_line,
        text::shorten,
    },
    quota,
};

/// What is wrong. The message does not end with a full stop.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Cause {
    pub(crate) reason: Reason,
    pub(crate) message: String,
    /// `None` for the usual fix of the reason.
    pub(crate) fix: Option<Fix>,
}

impl Cause {
    pub(crate) const fn new(reason: Reason, message: String) -> Self {
        Self {
            reason,
            message,
            fix: None,
        }
    }

    /// A Job with a failed attempt that has attempts left. It can still succeed, but rarely does.
    pub(crate) fn retried(reason: Reason, failure: &str) -> Self {
        let fix =
            "read the log of the Job and correct the cause; a retry only helps if it is temporary";
        Self::new(reason, format!("{failure}; it is retried")).with_fix(Fix::outside(fix))
    }

    /// A ConfigMap or Secret with this name does not exist, or lacks a key.
    pub(crate) fn config_missing(name: &str, message: String) -> Self {
        let reason = Reason::ConfigMissing;
        Self::new(reason, message).with_fix(Fix::from(reason).with_value(name))
    }

    pub(crate) fn with_fix(self, fix: Fix) -> Self {
        Self {
            fix: Some(fix),
            ..self
        }
    }

    /// The same cause in a longer sentence.
    pub(crate) fn reworded(self, sentence: impl FnOnce(&str) -> String) -> Self {
        Self {
            message: sentence(&self.message),
            ..self
        }
    }

    /// The same cause in an init container or a sidecar, which have their own settings.
    fn of_container(self, name: &str) -> Self {
        let mut fix = self.fix.clone().unwrap_or_else(|| self.reason.into());
        fix.remedy.field = fix
            .remedy
            .field
            .map(|setting| remedy::of_container(name, &setting));
        let cause = self.reworded(|message| format!("container '{name}': {message}"));
        cause.with_fix(fix)
    }

    /// The root cause of a component, with the failing object.
    pub(crate) fn at(self, component: &str, object: &impl fmt::Display) -> RootCause {
        let cause = RootCause::new(self.reason, component, object, self.message);
        match self.fix {
            Some(fix) => cause.with_fix(fix),
            None => cause,
        }
    }
}

/// Longest quoted message of the cluster.
const QUOTED_CHARS_MAX: usize = 400;
/// Words of a kubelet that has not read a Secret or ConfigMap yet. It tries again.
const KUBELET_IS_BEHIND: &str = "cache: timed out";

/// The most severe cause that a Deployment, its pods and the events of their controllers show.
/// While the pods are only starting, it is `None` or has the reason `Starting`.
pub(crate) fn diagnose(
    deployment: Option<&Deployment>,
    pods: &[&Pod],
    observed: &Observed,
    now: Timestamp,
) -> Option<Cause> {
    let from_deployment = deployment.and_then(replica_failure);
    let refusals = observed.refusals.iter();
    let from_events = refusals.map(|refusal| not_created(&refusal.message));
    let from_pods = pods
        .iter()
        .filter_map(|pod| diagnose_pod(deployment, pod, observed, now));
    from_pods.chain(from_deployment).chain(from_events).min()
}

/// Pods that the Deployment's controller could not create.
fn replica_failure(deployment: &Deployment) -> Option<Cause> {
    let condition = deployment_condition(deployment, "ReplicaFailure")?;
    if condition.status != "True" {
        return None;
    }
    Some(not_created(
        condition.message.as_deref().unwrap_or("no message"),
    ))
}

/// Cause of a refused pod. The text before the API server's own sentence contains the pod's name.
fn not_created(text: &str) -> Cause {
    let detail = [" is forbidden: ", " failed error: "]
        .iter()
        .find_map(|before| text.split_once(before))
        .map_or(text, |(_, detail)| detail);
    if detail.starts_with("violates PodSecurity") && detail.contains("runAsUser=0") {
        return root_is_forbidden();
    }
    let reason = if text.contains("exceeded quota") || text.contains("failed quota") {
        Reason::QuotaExceeded
    } else if detail.starts_with("pvc ") && detail.ends_with(" is being deleted") {
        // A StatefulSet creates the claim and the pod again as soon as the old claim is gone.
        Reason::Starting
    } else {
        Reason::PodsForbidden
    };
    let of_class = || {
        Fix::change(
            "priorityClassName",
            "correct `priorityClassName`, or create that class",
        )
    };
    Cause {
        reason,
        message: format!("pods cannot be created: {}", quoted(detail)),
        fix: quota::fix(detail).or_else(|| detail.contains("no PriorityClass").then(of_class)),
    }
}

/// The answer of the API server lists fields of the pod, most of which the user has not written.
fn root_is_forbidden() -> Cause {
    let message = "pods cannot be created: the namespace has the Pod Security level 'restricted', which forbids `runAsUser: 0`";
    let fix = format!(
        "choose another user; or have an administrator set `podSecurity: Baseline` in the Environment, or without \
         one the label `{POD_SECURITY}=baseline` on the namespace"
    );
    Cause::new(Reason::PodsForbidden, message.to_owned()).with_fix(Fix::outside(fix))
}

fn diagnose_pod(
    deployment: Option<&Deployment>,
    pod: &Pod,
    observed: &Observed,
    now: Timestamp,
) -> Option<Cause> {
    if pod.metadata.deletion_timestamp.is_some() || is_ready(pod) {
        return None;
    }
    let status = pod.status.as_ref()?;
    let main = status.container_statuses.iter().flatten();
    let main = main.filter(|status| !status.ready).filter_map(|status| {
        diagnose_waiting(status)
            .or_else(|| {
                refused_types(status).filter(|_| !has_run_for(status, RECOVERED_AFTER, now))
            })
            .or_else(|| probe_failure(deployment, pod, status, observed, now))
            .or_else(|| crash_loop(status, now))
    });
    let further = status.init_container_statuses.iter().flatten();
    let further = further.filter(|status| !status.ready).filter_map(|status| {
        let cause = diagnose_waiting(status)
            .or_else(|| sidecar_probe(pod, status, now))
            .or_else(|| crash_loop(status, now))?;
        Some(cause.of_container(&status.name))
    });
    unschedulable(pod).or_else(|| main.chain(further).chain(unmounted(pod, observed)).min())
}

fn diagnose_waiting(status: &ContainerStatus) -> Option<Cause> {
    let (reason, message) = waiting(status)?;
    let cause = |reason, message| Some(Cause::new(reason, message));
    match reason {
        _ if pod_status::PULL_FAILURES.contains(&reason) => {
            let (reason, image) = (Reason::ImagePullFailed, &status.image);
            let cause = Cause::new(reason, format!("image '{image}' cannot be pulled"));
            Some(cause.with_fix(Fix::from(reason).with_value(image)))
        }
        // The container gets a numeric user.
        _ if pod_status::refused_user(status)
            .and_then(pod_status::user_number)
            .is_some() =>
        {
            None
        }
        "CreateContainerConfigError" if message.contains("runAsNonRoot") => {
            let cause = Cause::new(
                Reason::PodsForbidden,
                format!("image '{}' runs as root", status.image),
            );
            let fix =
                "set `runAsUser` to a user with which the image works, or to 0 if it needs root";
            Some(cause.with_fix(Fix::change("runAsUser", fix).with_value(&status.image)))
        }
        "CreateContainerConfigError" if message.contains(KUBELET_IS_BEHIND) => None,
        "CreateContainerConfigError" => {
            // The kubelet says `secret "tokens" not found`, or `couldn't find key web in Secret shop/tokens`.
            let name = message
                .split('"')
                .nth(1)
                .or(message.rsplit_once('/').map(|(_, name)| name));
            let message = quoted(message).replace('"', "'");
            Some(match name {
                Some(name) => Cause::config_missing(name, message),
                None => Cause::new(Reason::ConfigMissing, message),
            })
        }
        "CreateContainerError" | "RunContainerError" => cause(
            Reason::CrashLooping,
            format!("the container cannot start: {}", quoted(message)),
        ),
        _ => None,
    }
}

/// Time after which an earlier exit of a container that runs again does not matter any more. The
/// kubelet resets the delay of restarts after it.
const RECOVERED_AFTER: SignedDuration = SignedDuration::from_mins(10);

/// Whether the container has been running for this time.
fn has_run_for(status: &ContainerStatus, time: SignedDuration, now: Timestamp) -> bool {
    started_at(status).is_some_and(|started| now.duration_since(started) >= time)
}

/// How a pod of a Job failed, as the end of a sentence about the Job. `None` if it did not fail.
pub(crate) fn failure(pod: &Pod) -> Option<String> {
    let status = pod.status.as_ref()?;
    if status.phase.as_deref() != Some("Failed") {
        return None;
    }
    let mut containers = status.container_statuses.iter().flatten();
    let main = containers.find_map(last_termination);
    let before = status.init_container_statuses.iter().flatten();
    // The main container has not started if an init container has failed.
    let failed = main.or_else(|| {
        let mut ended = before.filter_map(last_termination);
        ended.find(|ended| ended.exit_code != 0)
    });
    Some(match failed {
        Some(ended) if is_out_of_memory(ended) => {
            "was killed for using more memory than its limit".to_owned()
        }
        Some(ended) => format!(
            "ended with exit code {}{}",
            ended.exit_code,
            last_output(ended)
        ),
        // The kubelet ended the pod and gives the cause.
        None => match status.message.as_deref().or(status.reason.as_deref()) {
            Some(why) => format!("was ended: {}", quoted(why)),
            None => "was ended".to_owned(),
        },
    })
}

fn is_out_of_memory(ended: &ContainerStateTerminated) -> bool {
    ended.reason.as_deref() == Some("OOMKilled")
}

fn last_output(ended: &ContainerStateTerminated) -> String {
    let line = ended.message.as_deref().and_then(last_line);
    line.map_or_default(|line| format!(": {line}"))
}

/// An API that has ended because its types do not fit the tables. One exit is enough, because each start has the same
/// result.
pub(crate) fn refused_types(status: &ContainerStatus) -> Option<Cause> {
    let ended = last_termination(status).filter(|_| !status.ready)?;
    let message = ended.message.as_deref()?;
    let refusal: api::Refusal = serde_json::from_str(message).ok()?;
    let changes = refusal.refused_changes.iter().map(|change| quoted(change));
    let message = changes.collect::<Vec<_>>().join("; ");
    Some(Cause::new(Reason::TypesRefused, message))
}

fn crash_loop(status: &ContainerStatus, now: Timestamp) -> Option<Cause> {
    let ended = last_termination(status)?;
    if has_run_for(status, RECOVERED_AFTER, now) {
        return None;
    }
    if is_out_of_memory(ended) {
        return Some(Cause::new(
            Reason::OutOfMemory,
            "the container was killed for using more memory than its limit".to_owned(),
        ));
    }
    // A single exit may have an outside cause, such as a restarted node.
    let back_off = waiting(status).is_some_and(|(reason, _)| reason == "CrashLoopBackOff");
    let code = ended.exit_code;
    let output = last_output(ended);
    (back_off || status.restart_count > 0).then(|| {
        Cause::new(
            Reason::CrashLooping,
            format!("the container ends with exit code {code} after each start{output}"),
        )
    })
}

pub(crate) fn quoted(text: &str) -> String {
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    shorten(&line, QUOTED_CHARS_MAX)
}

#[cfg(test)]
mod tests;
