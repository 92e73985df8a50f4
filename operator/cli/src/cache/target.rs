//! The cache that a verb shows or changes.

use orlop_crds::{
    CacheTier,
    cache_tier::{CacheNode, CacheProxy, CacheRole},
};

use crate::target::Target;

pub(super) type CacheTarget = Target<CacheTier>;

impl CacheTarget {
    pub(super) fn primaries(&self) -> impl Iterator<Item = &CacheNode> {
        let nodes = self.status.nodes.iter();
        nodes.filter(|node| node.role == Some(CacheRole::Primary))
    }

    /// Number of pods of the proxy. `None` until the operator has decided it.
    pub(super) fn proxy_replicas(&self) -> Option<i32> {
        if self.spec.external.is_some() {
            return Some(self.spec.proxy.as_ref().map_or(0, CacheProxy::replicas));
        }
        Some(self.status.effective.as_ref()?.proxy_replicas.unwrap_or(0))
    }

    /// The replicas of a shard that can take over.
    pub(super) fn ready_replicas(&self, shard: i32) -> impl Iterator<Item = &CacheNode> {
        self.status.nodes.iter().filter(move |node| {
            node.shard == shard && node.ready && node.role == Some(CacheRole::Replica)
        })
    }
}
