//! A cache as the place of a job library's queues.

use orlop_crds::{
    CacheTier, CacheTierSpec,
    cache_tier::{CacheMode, EvictionPolicy},
};

use crate::Invalid;

/// Refuses a cache in which job libraries fail or lose jobs. `field` has its name.
pub(crate) fn check_for_jobs(
    field: &str,
    name: &str,
    cache: &CacheTierSpec,
) -> Result<(), Invalid> {
    let Some(valkey) = &cache.valkey else {
        return Ok(());
    };
    let message = match (valkey.mode(), valkey.eviction_policy()) {
        (CacheMode::Sharded, _) => format!(
            "must name a cache without shards, because job libraries change several keys at once: give '{name}' \
             `valkey.mode: Replicated` if it is new, or else add such a cache for the jobs"
        ),
        (
            _,
            EvictionPolicy::AllKeysLru | EvictionPolicy::AllKeysLfu | EvictionPolicy::AllKeysRandom,
        ) => format!(
            "must name a cache that keeps its jobs when it is full: give '{name}' `valkey.evictionPolicy: NoEviction`"
        ),
        _ => return Ok(()),
    };
    Err(Invalid::in_spec(field, &message))
}

/// Name of the pod that was last known as the primary of a cache without shards.
#[must_use]
pub fn primary_pod(cache: &CacheTier) -> String {
    let recorded = cache
        .status
        .as_ref()
        .and_then(|status| status.formation.as_ref()?.primaries.first());
    let name = cache.metadata.name.as_deref().unwrap_or_default();
    format!("{name}-0-{}-0", recorded.unwrap_or(&0))
}
