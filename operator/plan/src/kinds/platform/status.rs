//! Status of an application: each component, and the most severe cause.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use orlop_crds::{AppPlatformStatus, Reason, app_platform::ComponentStatus};

use super::{component, jobs::Jobs, validate::ValidatedPlatform};
use crate::{
    Kind, ObjectName, Observed, Readiness,
    diagnosis::{self, Cause},
    kinds::edge::{DesiredEdge, Waiting, rollout},
    names::{EDGE, host},
};

/// Objects that lack their declared state.
pub(super) struct Pending {
    /// This pass changes them.
    pub(super) written: BTreeSet<ObjectName>,
    /// They wait for another component, as the text says.
    pub(super) held: BTreeMap<ObjectName, String>,
}

pub(super) fn status(
    platform: &ValidatedPlatform,
    jobs: &Jobs<'_>,
    edge: Option<&DesiredEdge<'_>>,
    observed: &Observed,
    Pending { written, held }: &Pending,
    now: Timestamp,
) -> AppPlatformStatus {
    let children = platform.components().into_iter();
    let children = children.filter(|(_, kind)| kind.is_own());
    let children = children.map(|(component, kind)| {
        let name = ObjectName::new(kind, &platform.application.object_name(component));
        let child = observed.get(kind, &name.name);
        let held = held.get(&name).map(String::as_str);
        let applied = written
            .contains(&name)
            .then_some("its new spec is being applied");
        component::status(
            component,
            &name,
            child,
            held.or(applied.filter(|_| child.is_some())),
        )
    });
    let certificates = edge.map(|edge| edge.certificates.status());
    let edge = edge.map(|edge| edge_status(platform, edge, observed, written, now));
    let components: Vec<_> = children.chain(jobs.status(written)).chain(edge).collect();
    let ready = components.iter().filter(|component| component.ready);
    AppPlatformStatus {
        summary: Some(format!("{}/{}", ready.count(), components.len())),
        endpoint: platform.edge.as_ref().map(|_| edge_endpoint(platform)),
        components,
        certificates: certificates.unwrap_or_default(),
        ..AppPlatformStatus::default()
    }
}

/// State of the most severe component, with the number of further ones that are not ready. If all
/// are ready, their warnings.
pub(super) fn readiness(components: &[ComponentStatus]) -> Readiness {
    let count = components.len();
    let failing = components.iter().filter(|component| !component.ready);
    let failing = failing.count();
    let Some(worst) = worst(components) else {
        let readiness = Readiness::available(format!("{count} of {count} components are ready"));
        let mut warnings = components.iter().filter_map(|it| it.message.as_ref());
        let Some(first) = warnings.next() else {
            return readiness;
        };
        return match warnings.count() {
            0 => readiness.with_remark(&format!(", but {first}")),
            more => readiness.with_remark(&format!(", but {first} (+{more} more)")),
        };
    };
    let message = worst.message.clone().unwrap_or_default();
    let readiness = Readiness::reported(worst.reason, message, worst.cause.clone());
    match failing.saturating_sub(1) {
        0 => readiness,
        more => readiness.with_remark(&format!(" (+{more} more)")),
    }
}

/// End of the message of an application that is not ready: the old component that still works.
pub(super) fn remark(status: &AppPlatformStatus, edge: Option<&DesiredEdge<'_>>) -> String {
    let waiting = edge.and_then(|edge| edge.routes.waiting.as_ref());
    let retiring = worst(&status.components).and(status.retiring.first());
    match (waiting, retiring) {
        (Some(Waiting { old, new }), _) => format!("; '{old}' still gets the requests for '{new}'"),
        (None, Some(old)) => format!("; '{}' keeps running while it is needed", old.name),
        (None, None) => String::new(),
    }
}

fn worst(components: &[ComponentStatus]) -> Option<&ComponentStatus> {
    let failing = components.iter().filter(|component| !component.ready);
    failing.min_by_key(|component| component.reason)
}

/// Time after which the application is stalled. The most severe component decides that itself. The
/// edge has no conditions, so it gets the default.
pub(super) fn deadline(
    platform: &ValidatedPlatform,
    components: &[ComponentStatus],
    observed: &Observed,
) -> Option<SignedDuration> {
    let worst = worst(components)?;
    let child = observed.get(
        Kind::parse(&worst.kind)?,
        &platform.application.object_name(&worst.name),
    )?;
    Some(if child.status()?.is_stalled() {
        SignedDuration::ZERO
    } else {
        SignedDuration::MAX
    })
}

fn edge_status(
    platform: &ValidatedPlatform,
    edge: &DesiredEdge<'_>,
    observed: &Observed,
    pending: &BTreeSet<ObjectName>,
    now: Timestamp,
) -> ComponentStatus {
    let name = platform.application.edge_name();
    // The Deployment's status does not describe what this pass writes.
    let is_pending = pending.contains(&ObjectName::new(Kind::Deployment, &name))
        || pending.contains(&ObjectName::new(Kind::Ingress, &name))
        || pending.contains(&ObjectName::new(Kind::Service, &name));
    let object = ObjectName::new(Kind::Deployment, &name);
    let deployment = observed.deployment(&name);
    let status = deployment.and_then(|deployment| deployment.status.as_ref());
    let is_current = status.and_then(|status| status.observed_generation)
        >= deployment.and_then(|deployment| deployment.metadata.generation);
    let ready = status.and_then(|status| status.ready_replicas);
    let ready = ready.filter(|_| is_current).unwrap_or(0);
    let replicas = edge.declared.replicas();
    let cause = |reason, message| Some(Cause::new(reason, message));
    let of_pods = if !deployment.is_some_and(rollout::is_complete) {
        let pods: Vec<&Pod> = rollout::pods(observed).collect();
        let events = observed.events_of(&object);
        let progress = if ready < replicas {
            format!("{ready} of {replicas} replicas are ready")
        } else {
            "its pods are being replaced".to_owned()
        };
        diagnosis::diagnose(deployment, &pods, &events, now).or(cause(Reason::Starting, progress))
    } else if let Some(Waiting { old: _, new }) = &edge.routes.waiting {
        cause(
            Reason::Progressing,
            format!("a route moves to '{new}' when that is ready"),
        )
    } else if is_pending {
        cause(
            Reason::Progressing,
            "its new configuration is being applied".to_owned(),
        )
    } else {
        None
    };
    let cause = edge.certificates.problem().or(of_pods);
    let cause = cause.map(|cause| platform.with_complete_fix(cause.at(EDGE, &object)));
    let warning = || {
        let Cause {
            reason, message, ..
        } = edge.certificates.warning(now)?;
        Some(format!("{message}; {}", reason.fix()))
    };
    ComponentStatus {
        name: EDGE.to_owned(),
        kind: Kind::Deployment.as_str().to_owned(),
        ready: cause.is_none(),
        reason: cause.as_ref().map_or(Reason::Available, |it| it.reason),
        message: cause.as_ref().map(ToString::to_string).or_else(warning),
        cause,
        revision: None,
        replicas: Some(format!("{ready}/{replicas}")),
        endpoint: Some(edge_endpoint(platform)),
        runs: Vec::new(),
    }
}

fn edge_endpoint(platform: &ValidatedPlatform) -> String {
    let name = platform.application.edge_name();
    let host = host(
        &name,
        &platform.application.namespace,
        &platform.application.cluster_domain,
    );
    format!("http://{host}")
}
