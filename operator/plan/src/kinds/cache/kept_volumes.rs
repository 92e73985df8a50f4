//! The volumes that a deleted cache has left.
//!
//! Any volume of a shard may have belonged to its primary. So a cache that is applied again with fewer replicas
//! first starts a node for each of them, and then shrinks as usual. Missing shards need no such search, because
//! the other nodes report their slots.
//!
//! The claim of a replica that was removed earlier also stays, with outdated data. It is marked at its removal,
//! and starts no node.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;

use super::{Shape, Size, validate::ValidatedCache};
use crate::{
    ObjectName, Observed, Write,
    tier::{Volumes, is_emptied, may_have_data, set_emptied},
};

/// The claims of the replicas that each shard could have in addition to the declared ones.
pub(super) fn claims_of_further_replicas(shape: &Shape) -> Vec<ObjectName> {
    let all = Size {
        shards: shape.size.shards,
        ..Size::MAX
    };
    all.positions()
        .filter(|(shard, index)| !shape.size.contains(*shard, *index))
        .map(|(shard, index)| Volumes::claim_of(&shape.pod(shard, index)))
        .collect()
}

/// The nodes that must run. Until a formation is recorded, they include those with a kept volume.
pub(super) fn running_size(cache: &ValidatedCache, observed: &Observed) -> Size {
    if cache.formation.is_some() {
        return cache.shape.running_size(cache.formation.as_ref());
    }
    let kept = observed
        .claims
        .iter()
        .filter(|claim| may_have_data(claim) && !is_emptied(claim));
    cache.shape.size_with(kept.filter_map(pod_of))
}

/// Marks the claims of the nodes that this pass removes, and takes the mark from those of nodes that have returned.
pub(super) fn marks(
    cache: &ValidatedCache,
    removes_nodes: bool,
    observed: &Observed,
) -> Vec<Write> {
    let size = running_size(cache, observed);
    let write = |claim| {
        let (shard, index) = cache.shape.position(pod_of(claim)?)?;
        match (size.contains(shard, index), is_emptied(claim)) {
            (true, true) => set_emptied(&cache.tier, claim, false),
            (false, false) if removes_nodes => set_emptied(&cache.tier, claim, true),
            _ => None,
        }
    };
    let claims = observed.claims.iter().filter(|claim| may_have_data(claim));
    claims.filter_map(write).collect()
}

fn pod_of(claim: &PersistentVolumeClaim) -> Option<&str> {
    claim.metadata.name.as_deref().map(Volumes::pod_of)
}
