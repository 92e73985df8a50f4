//! The volumes that a deleted cache or a removed node has left.
//!
//! Any volume of a shard may have belonged to its primary. So a cache that is applied again with fewer replicas
//! first starts a node for each of them, and then shrinks as usual. Missing shards need no such search, because
//! the other nodes report their slots. No node reads the files of the other mode, so the kept Secret records the mode.
//!
//! The claim of a replica that was removed earlier also stays, with outdated data. It is marked at its removal,
//! and starts no node. If its replica returns, the mark stays until the node has copied
//! the present keys, so that the old ones never replace them.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use orlop_crds::{Fix, Reason, RootCause, cache_tier::CacheMode};

use super::{Size, progress::Progress, validate::ValidatedCache};
use crate::{
    ObjectName, Observed, Write,
    kube::metadata::annotation,
    tier::{Volumes, is_emptied, may_have_data, set_emptied},
};

const MODE: &str = "orlop.dev/cache-mode";

/// The claims that a deleted cache could have left in addition to those of the declared nodes.
pub(super) fn further_claims(cache: &ValidatedCache) -> Vec<ObjectName> {
    let shape = &cache.shape;
    let all = Size {
        shards: shape.size.shards + u16::from(cache.is_replicated()),
        ..Size::MAX
    };
    all.positions()
        .filter(|(shard, index)| !shape.size.contains(*shard, *index))
        .map(|(shard, index)| Volumes::claim_of(&shape.pod(shard, index)))
        .collect()
}

/// Records the mode of the cache on the Secret with its credentials, because that stays as long as the volumes.
pub(super) fn with_mode(mut secret: Secret, cache: &ValidatedCache) -> Secret {
    let annotations = secret.metadata.annotations.get_or_insert_default();
    annotations.insert(MODE.to_owned(), mode(cache).to_owned());
    secret
}

fn mode(cache: &ValidatedCache) -> &'static str {
    cache.effective.mode.unwrap_or_default().as_str()
}

/// Why a new cache must not start: it would be ready without the keys that its volumes have in the other mode.
pub(super) fn other_mode(cache: &ValidatedCache, observed: &Observed) -> Option<RootCause> {
    let is_new = cache.formation.is_none() && observed.stateful_sets().next().is_none();
    let kept = with_data(cache, observed).filter(|_| is_new);
    let last_shard = kept.map(|(_, shard)| shard).max()?;
    let secret = observed.secret(&cache.tier.auth_secret());
    let recorded = secret.and_then(|secret| annotation(&secret.metadata, MODE));
    // The Secret may be lost, or from a version without this record.
    let earlier = recorded
        .or((last_shard > 0).then_some(CacheMode::Sharded.as_str()))
        .filter(|earlier| *earlier != mode(cache))?;
    let detail = format!(
        "the kept volumes are those of a cache with `mode: {earlier}`, and `mode: {}` would have none of their keys",
        mode(cache)
    );
    let fix = "the mode of an existing cache cannot change, so remove the cache, and add it again with its \
               earlier mode and size; to give its keys up, delete all its claims or choose another name";
    Some(
        cache
            .tier
            .cause(Reason::DataConflict, detail)
            .with_fix(Fix::outside(fix)),
    )
}

/// The nodes that must run. Until a formation is recorded, they include the replicas with a kept volume.
pub(super) fn running_size(cache: &ValidatedCache, observed: &Observed) -> Size {
    if cache.formation.is_some() {
        return cache.shape.running_size(cache.formation.as_ref());
    }
    let kept =
        with_data(cache, observed).filter(|(_, shard)| *shard == 0 || !cache.is_replicated());
    cache.shape.size_with(kept.map(|(pod, _)| pod))
}

/// The pods whose claims are marked.
pub(super) fn outdated(observed: &Observed) -> BTreeSet<String> {
    let claims = observed.claims.iter();
    let marked = claims.filter(|claim| may_have_data(claim) && is_emptied(claim));
    marked.filter_map(pod_of).map(str::to_owned).collect()
}

/// Marks the claims of the nodes that this pass removes, and takes the mark from those of nodes that have returned.
pub(super) fn marks(
    cache: &ValidatedCache,
    progress: Option<&Progress>,
    removes_nodes: bool,
    observed: &Observed,
) -> Vec<Write> {
    let size = running_size(cache, observed);
    let write = |claim| {
        let pod = pod_of(claim)?;
        let (shard, index) = cache.shape.position(pod)?;
        let node = progress.and_then(|progress| progress.nodes.get(pod));
        let is_current = node.is_some_and(|node| node.ready);
        match (size.contains(shard, index), is_emptied(claim)) {
            (true, true) if is_current => set_emptied(&cache.tier, claim, false),
            (false, false) if removes_nodes => set_emptied(&cache.tier, claim, true),
            _ => None,
        }
    };
    let claims = observed.claims.iter().filter(|claim| may_have_data(claim));
    claims.filter_map(write).collect()
}

/// Pod and shard of each claim that may have present keys.
fn with_data<'a>(
    cache: &'a ValidatedCache,
    observed: &'a Observed,
) -> impl Iterator<Item = (&'a str, u16)> {
    let claims = observed.claims.iter();
    let kept = claims.filter(|claim| may_have_data(claim) && !is_emptied(claim));
    kept.filter_map(pod_of)
        .filter_map(|pod| Some((pod, cache.shape.position(pod)?.0)))
}

fn pod_of(claim: &PersistentVolumeClaim) -> Option<&str> {
    claim.metadata.name.as_deref().map(Volumes::pod_of)
}
