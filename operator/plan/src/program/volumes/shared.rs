//! Claims to which several pods write at once, because a user has declared that their programs can.
//!
//! Most storage classes attach a volume to one node at a time. A second pod on another node would wait for ever.
//! So each pod of such a claim has an affinity to the others, and the first one chooses the node.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::{
    api::core::v1::{
        PersistentVolumeClaimVolumeSource, PodAffinity, PodAffinityTerm, PodSpec, PodTemplateSpec,
        Volume,
    },
    apimachinery::pkg::apis::meta::v1::LabelSelector,
};
use orlop_crds::pod as spec;

use super::exclusive::has_one_writer;
use crate::{
    Observed,
    kube::{labels, stable::fingerprint},
};

/// Beginning of the names of a pod's shared volumes.
pub(super) const PREFIX: &str = "shared-";

pub(crate) fn claims(declared: &[spec::Volume]) -> BTreeSet<&str> {
    declared
        .iter()
        .filter_map(|volume| Some(volume.shared.as_ref()?.name.as_str()))
        .collect()
}

/// The claims of the shared volumes of a pod.
pub(crate) fn claims_of(pod: &PodSpec) -> impl Iterator<Item = &String> {
    let volumes = pod.volumes.iter().flatten();
    volumes
        .filter(|volume| volume.name.starts_with(PREFIX))
        .filter_map(|volume| Some(&volume.persistent_volume_claim.as_ref()?.claim_name))
}

/// The claims that the revisions of a program mount, for its status.
pub(crate) fn mounted(observed: &Observed) -> Vec<String> {
    let deployments = observed.deployments();
    let pods =
        deployments.filter_map(|deployment| deployment.spec.as_ref()?.template.spec.as_ref());
    let all: BTreeSet<_> = pods.flat_map(claims_of).collect();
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
