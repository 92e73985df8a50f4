//! Claims to which several pods write at once, because a user has declared that their programs can.
//!
//! Most storage classes attach a volume to one node at a time. A second pod on another node would wait for ever.
//! So each pod of such a claim has an affinity to the others, and the first one chooses the node.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::{
    api::core::v1::{
        PersistentVolumeClaimVolumeSource, Pod, PodAffinity, PodAffinityTerm, PodTemplateSpec,
        Volume,
    },
    apimachinery::pkg::apis::meta::v1::LabelSelector,
};
use orlop_crds::pod as spec;

use super::exclusive::has_one_writer;
use crate::{
    Observed,
    kube::{labels, metadata::label, pod_status, stable::fingerprint},
};

/// Beginning of the names of a pod's shared volumes.
pub(super) const PREFIX: &str = "shared-";

pub(crate) fn claims(declared: &[spec::Volume]) -> BTreeSet<&str> {
    declared
        .iter()
        .filter_map(|volume| Some(volume.shared.as_ref()?.name.as_str()))
        .collect()
}

/// The claims that the Deployments of a program mount, for its status.
///
/// The pods of a deleted Deployment may work on until their time to stop ends, and the operator does not keep the
/// volumes of pods. So the `recorded` claims stay as long as there is such a pod.
pub(crate) fn mounted(recorded: Option<&[String]>, observed: &Observed) -> Vec<String> {
    let pods = observed
        .deployments()
        .filter_map(|deployment| deployment.spec.as_ref()?.template.spec.as_ref());
    let present = pods
        .flat_map(|pod| pod.volumes.iter().flatten())
        .filter(|volume| volume.name.starts_with(PREFIX))
        .filter_map(|volume| Some(&volume.persistent_volume_claim.as_ref()?.claim_name));
    let is_left = |pod: &Pod| {
        let revision = label(&pod.metadata, labels::REVISION);
        let mut deployments = observed.deployments();
        !pod_status::has_ended(pod)
            && deployments
                .all(|deployment| label(&deployment.metadata, labels::REVISION) != revision)
    };
    let earlier = recorded.filter(|claims| !claims.is_empty() && observed.pods.iter().any(is_left));
    let all: BTreeSet<_> = present.chain(earlier.unwrap_or_default()).collect();
    all.into_iter().cloned().collect()
}

/// One volume for all folders of a claim, because a pod that names a claim twice may never start.
pub(super) fn volumes(declared: &[spec::Volume]) -> impl Iterator<Item = Volume> {
    claims(declared).into_iter().map(|claim| Volume {
        name: volume_name(claim),
        persistent_volume_claim: Some(PersistentVolumeClaimVolumeSource {
            claim_name: claim.to_owned(),
            read_only: None,
        }),
        ..Volume::default()
    })
}

pub(super) fn volume_name(claim: &str) -> String {
    format!("{PREFIX}{}", fingerprint(&claim.into()))
}

/// The shared claim that keeps the pods of a program on one node, if it has one.
#[derive(Clone, Debug, Default)]
pub(crate) struct OneNode(pub(crate) Option<String>);

impl OneNode {
    /// A claim that does not exist yet counts as one for one node, which works with any access mode.
    pub(super) fn new(declared: &[spec::Volume], observed: &Observed) -> Self {
        let modes = |claim| {
            observed
                .claim(claim)?
                .spec
                .as_ref()?
                .access_modes
                .as_deref()
        };
        let found = claims(declared)
            .into_iter()
            .find(|claim| modes(claim).is_none_or(has_one_writer));
        Self(found.map(str::to_owned))
    }

    pub(crate) fn claim(&self) -> Option<&str> {
        self.0.as_deref()
    }

    pub(crate) fn keep_together(&self, template: &mut PodTemplateSpec) {
        let (Some(claim), Some(metadata), Some(pod)) =
            (&self.0, &mut template.metadata, &mut template.spec)
        else {
            return;
        };
        let label = BTreeMap::from([(labels::writer_of(claim), "true".to_owned())]);
        metadata
            .labels
            .get_or_insert_default()
            .extend(label.clone());
        pod.affinity.get_or_insert_default().pod_affinity = Some(PodAffinity {
            required_during_scheduling_ignored_during_execution: Some(vec![PodAffinityTerm {
                label_selector: Some(LabelSelector {
                    match_labels: Some(label),
                    ..LabelSelector::default()
                }),
                topology_key: labels::HOSTNAME.to_owned(),
                ..PodAffinityTerm::default()
            }]),
            ..PodAffinity::default()
        });
    }
}
