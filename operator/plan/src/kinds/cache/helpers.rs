//! The pods of a cache that hold no keys: the proxy and the Sentinels. Each of the two is a Deployment
//! `<cache>-<role>`, and its pods have the role as a label.

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::api::{
    apps::v1::{Deployment, DeploymentSpec},
    core::v1::{Pod, PodTemplateSpec},
    policy::v1::PodDisruptionBudget,
};
use orlop_crds::{Reason, RootCause};

use super::build::label_selector_of;
use crate::{
    Kind, ObjectName, Observed,
    diagnosis::{self, Cause},
    kube::{labels, metadata, pods},
    tier::Tier,
};

pub(super) fn selector(cache: &str, role: &str) -> BTreeMap<String, String> {
    let selector = [
        (labels::OWNER_KIND, "CacheTier"),
        (labels::OWNER_NAME, cache),
        (labels::ROLE, role),
    ];
    selector
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .into()
}

pub(super) fn deployment(
    tier: &Tier,
    (role, replicas): (&str, i32),
    template: PodTemplateSpec,
) -> Deployment {
    Deployment {
        metadata: tier.metadata(tier.object_name(role)),
        spec: Some(DeploymentSpec {
            replicas: Some(replicas),
            revision_history_limit: Some(2),
            selector: label_selector_of(selector(&tier.name, role)),
            strategy: Some(pods::surge_one()),
            template,
            ..DeploymentSpec::default()
        }),
        ..Deployment::default()
    }
}

pub(super) fn budget(tier: &Tier, role: &str) -> PodDisruptionBudget {
    PodDisruptionBudget {
        // A service can have the name of the Deployment, and its budget has the service's name.
        metadata: tier.metadata(format!("{}.{role}", tier.name)),
        spec: Some(pods::one_by_one(label_selector_of(selector(
            &tier.name, role,
        )))),
        ..PodDisruptionBudget::default()
    }
}

pub(super) fn pods<'a>(role: &'a str, observed: &'a Observed) -> impl Iterator<Item = &'a Pod> {
    let all = observed.pods.iter();
    all.filter(move |pod| metadata::label(&pod.metadata, labels::ROLE) == Some(role))
}

/// Whether exactly the wanted number of pods exists, and all are ready and of the newest template.
pub(super) fn is_complete(deployment: Option<&Deployment>, wanted: i32) -> bool {
    deployment.is_some_and(|deployment| {
        deployment.status.as_ref().is_some_and(|status| {
            let counts = [
                status.replicas,
                status.updated_replicas,
                status.ready_replicas,
            ];
            status.observed_generation >= deployment.metadata.generation
                && counts == [Some(wanted); 3]
        })
    })
}

/// Why the pods of a role are not complete. `None` if they are.
pub(super) fn cause(
    tier: &Tier,
    (role, wanted): (&str, i32),
    observed: &Observed,
    now: Timestamp,
) -> Option<RootCause> {
    let name = tier.object_name(role);
    let deployment = observed.deployment(&name);
    if is_complete(deployment, wanted) {
        return None;
    }
    let pods: Vec<_> = pods(role, observed).collect();
    let cause = diagnosis::diagnose(deployment, &pods, observed, now);
    let cause = cause.map_or_else(
        || {
            Cause::new(
                Reason::Progressing,
                format!("pods of the {role} are starting"),
            )
        },
        |cause| cause.reworded(|message| format!("the {role}: {message}")),
    );
    Some(cause.at(&tier.component, &ObjectName::new(Kind::Deployment, &name)))
}
