//! Verification of a switch: the Service leads only to the new revision, and that revision answers.
//!
//! A connection that fails has two possible causes. The revision may not listen, or a NetworkPolicy
//! may keep the operator out. So the operator also connects directly to one pod of each revision.
//! The new revision is at fault only if the operator reaches the old pod and not the new one.

use std::{collections::BTreeSet, time::Duration};

use jiff::Timestamp;
use k8s_openapi::api::discovery::v1::{Endpoint, EndpointSlice};
use orlop_crds::release::ReleasePhase;

use super::{build, checks, validate::ValidatedService, without_port};
use crate::{
    Observed,
    kube::{labels, pod_status},
    program::revision::{Revision, pods_of},
    protocols::checks::{Address, CheckRequest, CheckTarget},
    release::{self, Verification},
};

// Names of the connections. They are not valid names for declared checks.
const SERVICE: &str = "Service";
const NEW_POD: &str = "NewPod";
const OLD_POD: &str = "OldPod";
/// New connections in a row that must be answered through the Service.
const SERVICE_CONNECTIONS: u32 = 3;
/// Short, because the old revision cannot drain before the verification has ended.
const INTERVAL: Duration = Duration::from_millis(250);

/// Connections that the operator makes in phase `Verifying`.
pub(super) fn requests(
    service: &ValidatedService,
    observed: &Observed,
    (old, new): (&Revision, &Revision),
    since: Timestamp,
) -> Vec<CheckRequest> {
    let through_service = checks::address(service, observed, &service.name);
    let connections = [
        (SERVICE, through_service, SERVICE_CONNECTIONS),
        (NEW_POD, pod_address(service, observed, new), 1),
        (OLD_POD, pod_address(service, observed, old), 1),
    ];
    let request = |(name, address, times): (&str, Option<Address>, u32)| {
        Some(CheckRequest {
            name: name.to_owned(),
            since,
            interval: INTERVAL,
            target: CheckTarget::Connect {
                address: address?,
                times,
            },
        })
    };
    connections.into_iter().filter_map(request).collect()
}

/// Address of one ready pod of a revision. It has no path, so the pod gets no request.
fn pod_address(
    service: &ValidatedService,
    observed: &Observed,
    revision: &Revision,
) -> Option<Address> {
    let deployment = observed.deployment(&build::revision_name(&service.name, revision))?;
    let template = deployment.spec.as_ref()?.template.spec.as_ref()?;
    let port = template.containers.first()?.ports.as_ref()?.first()?;
    let ready = pods_of(observed, revision).filter(|pod| pod_status::is_ready(pod));
    let pod = ready.min_by_key(|pod| &pod.metadata.name)?;
    Some(Address {
        ip: pod.status.as_ref()?.pod_ip.as_ref()?.parse().ok()?,
        port: port.container_port.try_into().ok()?,
        host: pod.metadata.name.clone()?,
        path: String::new(),
    })
}

/// `selected`: the revision that the Service selects.
pub(super) fn outcome(
    service: &ValidatedService,
    observed: &Observed,
    selected: Option<&Revision>,
) -> Verification {
    let Some((ReleasePhase::Verifying, _, new, since)) = release::under_way(&service.record) else {
        return Verification::Pending;
    };
    let deployment = observed.deployment(&build::revision_name(&service.name, &new));
    let spec = deployment.and_then(|deployment| deployment.spec.as_ref());
    if spec.is_some_and(|spec| without_port::applies_to(&spec.template)) {
        // Nothing could answer, and the revision was ready before the switch.
        return Verification::Answered;
    }
    if !selected.is_some_and(|revision| leads_only_to(service, observed, revision)) {
        return Verification::Failing;
    }
    let count = |name| checks::results(observed)?.of(name, since);
    let connects = |name| count(name).is_some_and(|count| count.why_unreachable().is_none());
    match count(SERVICE) {
        None => Verification::Pending,
        // An answer through the Service may have come from an old pod, before its endpoint was removed.
        Some(_) if connects(OLD_POD) && !connects(NEW_POD) => Verification::Failing,
        Some(count) if count.passed > 0 => Verification::Answered,
        Some(_) if connects(SERVICE) => Verification::Failing,
        Some(_) => Verification::Unreachable,
    }
}

/// Whether the Service has endpoints, and all of them are pods of the revision. kube-proxy forwards
/// requests to these endpoints.
fn leads_only_to(service: &ValidatedService, observed: &Observed, revision: &Revision) -> bool {
    let pods: BTreeSet<&str> = pods_of(observed, revision)
        .filter_map(|pod| pod.metadata.name.as_deref())
        .collect();
    let mut endpoints = observed
        .endpoint_slices
        .iter()
        .filter(|slice| is_of_service(slice, &service.name))
        .flat_map(|slice| slice.endpoints.iter().flatten())
        .filter(|endpoint| is_ready(endpoint))
        .peekable();
    endpoints.peek().is_some()
        && endpoints.all(|endpoint| {
            let target = endpoint.target_ref.as_ref();
            let name = target.and_then(|target| target.name.as_deref());
            name.is_some_and(|name| pods.contains(name))
        })
}

fn is_of_service(slice: &EndpointSlice, service: &str) -> bool {
    let labels = slice.metadata.labels.as_ref();
    let name = labels.and_then(|labels| labels.get(labels::SERVICE_NAME));
    name.map(String::as_str) == Some(service)
}

/// According to the API's documentation, an endpoint without this condition is ready.
fn is_ready(endpoint: &Endpoint) -> bool {
    let conditions = endpoint.conditions.as_ref();
    conditions.and_then(|conditions| conditions.ready) != Some(false)
}
