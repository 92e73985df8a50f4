//! A service of which only one pod may ever run, such as a scheduler that would otherwise send each task twice.
//!
//! A release stops the old revision first. But Kubernetes also replaces pods without the operator: after an
//! eviction, the next pod starts while the old one is still stopping. So the pods have an anti-affinity whose
//! topology is the whole cluster, and the scheduler places none until the last one is gone.

use jiff::Timestamp;
use k8s_openapi::{
    api::core::v1::{PodAffinityTerm, PodSpec, PodTemplateSpec},
    apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement},
};
use orlop_crds::Reason;

use super::{build, validate::ValidatedService};
use crate::{
    Observed,
    diagnosis::{self, Cause},
    kube::{labels, metadata::label},
    program::revision_template::Template,
};

/// A label that has the same value on all nodes on which an image can run.
const WHOLE_CLUSTER: &str = "kubernetes.io/os";

/// Keeps the pod from running beside one of any revision. Migrations and checks have no label of a revision.
pub(super) fn guard(service: &str, pod: &mut PodSpec) {
    let apart = pod
        .affinity
        .get_or_insert_default()
        .pod_anti_affinity
        .get_or_insert_default();
    let terms = &mut apart.required_during_scheduling_ignored_during_execution;
    terms.get_or_insert_default().push(PodAffinityTerm {
        label_selector: Some(LabelSelector {
            match_labels: Some(build::selector_of_owner(service)),
            match_expressions: Some(vec![LabelSelectorRequirement {
                key: labels::REVISION.to_owned(),
                operator: "Exists".to_owned(),
                values: None,
            }]),
        }),
        topology_key: WHOLE_CLUSTER.to_owned(),
        ..PodAffinityTerm::default()
    });
}

pub(super) fn is_guarded(template: &PodTemplateSpec) -> bool {
    let terms = || {
        let apart = template
            .spec
            .as_ref()?
            .affinity
            .as_ref()?
            .pod_anti_affinity
            .as_ref()?;
        apart
            .required_during_scheduling_ignored_during_execution
            .as_ref()
    };
    terms()
        .into_iter()
        .flatten()
        .any(|term| term.topology_key == WHOLE_CLUSTER)
}

/// Whether the declared revision, a running one, or the one of a hold must run alone.
pub(super) fn is_needed(service: &ValidatedService, observed: &Observed) -> bool {
    let mut running = observed
        .deployments()
        .filter_map(|deployment| deployment.spec.as_ref());
    service.spec.container.single_instance
        || running.any(|spec| is_guarded(&spec.template))
        || is_restored_by_hold(service, observed)
}

/// Whether a hold returns to a single instance. The spec may declare more replicas by now.
pub(super) fn is_restored_by_hold(service: &ValidatedService, observed: &Observed) -> bool {
    service.record.hold.as_ref().is_some_and(|hold| {
        Template::kept(
            &format!("{}-{}", service.name, hold.first_instead()),
            observed,
        )
        .is_some_and(|stored| is_guarded(&stored.pod))
    })
}

/// Why no pod starts, if the last one is still there.
pub(super) fn wait(
    service: &ValidatedService,
    observed: &Observed,
    now: Timestamp,
) -> Option<Cause> {
    let mut pods = observed
        .pods
        .iter()
        .filter(|pod| label(&pod.metadata, labels::REVISION).is_some());
    let stopping = pods.find(|pod| pod.metadata.deletion_timestamp.is_some());
    let stopping = stopping.filter(|_| is_needed(service, observed))?;
    let waits = || {
        Cause::new(
            Reason::Starting,
            "its new pod waits until the old one has ended".to_owned(),
        )
    };
    Some(diagnosis::on_lost_machine(stopping, now).unwrap_or_else(waits))
}
