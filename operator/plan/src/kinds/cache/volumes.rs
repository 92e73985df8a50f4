//! Expansion of the volumes of the nodes.
//!
//! The claim template of a StatefulSet cannot be changed. So it keeps its size, and each claim gets
//! the larger one. Kubernetes expands the volume if the storage class allows it.

use k8s_openapi::{
    api::core::v1::{PersistentVolumeClaim, PersistentVolumeClaimSpec, VolumeResourceRequirements},
    apimachinery::pkg::{api::resource::Quantity, apis::meta::v1::ObjectMeta},
};
use orlop_crds::quantity::Amount;

use super::{validate::ValidatedCache, workloads};
use crate::{Kind, Object, ObjectName, Observed, Write};

const STORAGE: &str = "storage";

/// Size for the claim template of the StatefulSet `name`.
pub(super) fn template_size(cache: &ValidatedCache, name: &str, observed: &Observed) -> Quantity {
    let existing = || {
        let Object::StatefulSet(set) = observed.get(Kind::StatefulSet, name)? else {
            return None;
        };
        request(
            set.spec
                .as_ref()?
                .volume_claim_templates
                .as_ref()?
                .first()?,
        )
    };
    let wanted = Quantity(cache.effective.storage.to_string());
    // An equal size keeps its spelling, which is part of the fingerprint of the StatefulSet.
    let other = existing().filter(|size| Amount::parse(&size.0) != Amount::parse(&wanted.0));
    other.cloned().unwrap_or(wanted)
}

/// The claims to read. There are none unless `storage` was raised at some time.
pub(super) fn claims(cache: &ValidatedCache, observed: &Observed) -> Vec<ObjectName> {
    let specs = observed.stateful_sets().filter_map(|set| set.spec.as_ref());
    let mut templates = specs.flat_map(|spec| spec.volume_claim_templates.iter().flatten());
    if !templates.any(|template| is_too_small(cache, template)) {
        return Vec::new();
    }
    let claim = |pod| ObjectName::new(Kind::PersistentVolumeClaim, &format!("data-{pod}"));
    workloads::pods(cache, observed)
        .into_iter()
        .map(claim)
        .collect()
}

/// Writes for the claims that are too small. Only a bound claim can be expanded.
pub(super) fn expansions(cache: &ValidatedCache, observed: &Observed) -> Vec<Write> {
    let is_bound = |claim: &PersistentVolumeClaim| {
        claim.status.as_ref().and_then(|it| it.phase.as_deref()) == Some("Bound")
    };
    let size = Quantity(cache.effective.storage.to_string());
    let expand = |claim: &PersistentVolumeClaim| Write::Update {
        resource_version: claim.metadata.resource_version.clone().unwrap_or_default(),
        object: Object::from(PersistentVolumeClaim {
            metadata: ObjectMeta {
                name: claim.metadata.name.clone(),
                namespace: claim.metadata.namespace.clone(),
                labels: Some(cache.tier.selector()),
                ..ObjectMeta::default()
            },
            spec: Some(PersistentVolumeClaimSpec {
                resources: Some(VolumeResourceRequirements {
                    requests: Some([(STORAGE.to_owned(), size.clone())].into()),
                    limits: None,
                }),
                ..PersistentVolumeClaimSpec::default()
            }),
            status: None,
        }),
    };
    let claims = observed.claims.iter();
    claims
        .filter(|claim| is_bound(claim) && is_too_small(cache, claim))
        .map(expand)
        .collect()
}

/// Whether the API server has accepted the wanted size for all claims.
pub(super) fn are_expanded(cache: &ValidatedCache, observed: &Observed) -> bool {
    !observed
        .claims
        .iter()
        .any(|claim| is_too_small(cache, claim))
}

fn is_too_small(cache: &ValidatedCache, claim: &PersistentVolumeClaim) -> bool {
    let bytes = request(claim).and_then(|size| orlop_crds::Quantity::new(&size.0).units());
    bytes.is_some_and(|bytes| Some(bytes) < cache.effective.storage.units())
}

fn request(claim: &PersistentVolumeClaim) -> Option<&Quantity> {
    let resources = claim.spec.as_ref()?.resources.as_ref()?;
    resources.requests.as_ref()?.get(STORAGE)
}
