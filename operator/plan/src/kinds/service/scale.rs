//! The number of replicas.
//!
//! With `replicas` the plan sets it. With `scale` a HorizontalPodAutoscaler sets it. The autoscaler
//! targets the revision that the Service selects.
//!
//! Server-side apply resets `spec.replicas` if the operator owns the field and leaves it out. So
//! the plan applies the observed number, together with the observed resource version. If the
//! autoscaler has changed the Deployment since, the write fails and the next pass uses the new
//! number.
//!
//! A new revision starts with as many replicas as the active one and follows its growth until the
//! switch. The old revision is not scaled down while it runs.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::apps::v1::Deployment;
use orlop_crds::{pod::ServiceTemplate, release::ReleasePhase};

use super::{single_instance, validate::ValidatedService};
use crate::{
    Observed,
    program::revision::Revision,
    release::{self, Decision, Observation},
};

/// Time until the CPU usage of new pods is known. metrics-server collects it once a minute by
/// default, and needs two samples.
const METRICS_DELAY: SignedDuration = SignedDuration::from_mins(2);

/// Replicas that serve all requests now. A new revision needs as many.
pub(super) fn needed(
    service: &ValidatedService,
    observation: &Observation,
    observed: &Observed,
) -> i32 {
    let template = &service.spec.template;
    if single_instance::is_restored_by_hold(service, observed) {
        return template.replicas.unwrap_or(1).min(1);
    }
    let Some(scale) = &template.scale else {
        let fixed = template.replicas;
        return fixed.unwrap_or(ServiceTemplate::DEFAULT_REPLICAS);
    };
    let serving = match release::under_way(&service.record) {
        Some((phase, from, ..)) if follows_old_revision(phase) => Some(from),
        Some((_, _, to, _)) => Some(to),
        None => release::active(&service.record),
    };
    let serving = serving.or_else(|| observation.selected.clone());
    let running = serving.and_then(|revision| replicas(observation, &revision));
    // If the Deployment was deleted, the autoscaler's status still has the last number.
    let last = || {
        Some(
            observed
                .autoscaler(&service.name)?
                .status
                .as_ref()?
                .desired_replicas,
        )
    };
    let needed = running.or_else(last).unwrap_or_default();
    needed.clamp(scale.min(), scale.max)
}

/// Replaces the replicas in the decision by the observed ones where the autoscaler sets them.
pub(super) fn keep_autoscaled(
    service: &ValidatedService,
    decision: &mut Decision,
    observation: &Observation,
    observed: &Observed,
) {
    let is_fixed = service.spec.template.scale.is_none();
    let autoscaled = autoscaled_revision(service, observed);
    let release = release::under_way(&decision.record);
    let new = release.and_then(|(phase, _, to, _)| follows_old_revision(phase).then_some(to));
    for (revision, desired) in &mut decision.run {
        // A revision that is scaled to zero is stopped in any case.
        let Some(current) = replicas(observation, revision).filter(|_| *desired > 0) else {
            continue;
        };
        if autoscaled.as_ref() == Some(revision) {
            *desired = current;
        } else if !is_fixed {
            let is_new = new.as_ref() == Some(revision);
            *desired = if is_new {
                current.max(*desired)
            } else {
                current
            };
        }
    }
}

/// Time since which the autoscaler has no CPU metrics.
pub(super) fn metrics_missing_since(
    service: &ValidatedService,
    observed: &Observed,
) -> Option<Timestamp> {
    let status = observed.autoscaler(&service.name)?.status.as_ref()?;
    let mut conditions = status.conditions.iter().flatten();
    let active = conditions.find(|condition| condition.type_ == "ScalingActive")?;
    // `ScalingDisabled` means that the Deployment has no replicas.
    let is_missing =
        active.status == "False" && active.reason.as_deref() != Some("ScalingDisabled");
    let since = active.last_transition_time.as_ref()?;
    is_missing.then_some(since.0)
}

/// Whether the service's own container requests CPU. Without a request, the autoscaler cannot
/// compute the utilisation.
pub(super) fn requests_cpu(deployment: &Deployment) -> bool {
    let pod = deployment
        .spec
        .as_ref()
        .and_then(|spec| spec.template.spec.as_ref());
    let container = pod.and_then(|pod| pod.containers.first());
    let resources = container.and_then(|container| container.resources.as_ref());
    resources.is_some_and(|resources| {
        // Kubernetes uses a limit without a request as the request.
        let amounts = [&resources.requests, &resources.limits];
        amounts
            .into_iter()
            .flatten()
            .any(|amounts| amounts.contains_key("cpu"))
    })
}

/// Time from which missing metrics are reported.
pub(super) fn metrics_deadline(missing_since: Timestamp) -> Timestamp {
    missing_since
        .checked_add(METRICS_DELAY)
        .unwrap_or(Timestamp::MAX)
}

/// Target of the existing autoscaler. After `scale` was removed from the spec, the autoscaler may
/// still change the Deployment until it is deleted.
fn autoscaled_revision(service: &ValidatedService, observed: &Observed) -> Option<Revision> {
    let spec = &observed.autoscaler(&service.name)?.spec;
    let suffix = spec.scale_target_ref.name.strip_prefix(&service.name)?;
    Revision::parse(suffix.strip_prefix('-')?)
}

/// Whether the old revision serves in this phase, so that the new one needs as many replicas.
fn follows_old_revision(phase: ReleasePhase) -> bool {
    phase.is_before_switch() || phase == ReleasePhase::Switching
}

/// Observed replicas of a revision. `None` if it is scaled to zero, since an autoscaler ignores
/// such a Deployment.
fn replicas(observation: &Observation, revision: &Revision) -> Option<i32> {
    let state = observation.revisions.get(revision)?;
    state.replicas.filter(|replicas| *replicas > 0)
}
