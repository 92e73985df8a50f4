//! The cache that a verb shows or changes.

use std::time::Duration;

use anyhow::{Context as _, anyhow};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use orlop_crds::{
    CacheTierStatus,
    cache_tier::{CacheNode, CacheRole, CacheTierSpec},
};
use orlop_plan::labels;

use crate::{
    Failure,
    cluster::{Cluster, FAILED_READS_MAX, is_permanent},
    object::{AnyObject, StoredObject},
    report::Report,
};

pub(super) const KIND: &str = "CacheTier";
/// Pause between two reads of a cache.
const REFRESH: Duration = Duration::from_millis(500);

/// A CacheTier, as the operator reported it last.
#[derive(Clone, Debug)]
pub(super) struct CacheTarget {
    pub(super) metadata: ObjectMeta,
    pub(super) spec: CacheTierSpec,
    pub(super) status: CacheTierStatus,
    pub(super) report: Report,
}

/// Finds one cache. Without a name, the namespace must have only one.
pub(super) async fn find(name: Option<&str>, cluster: &Cluster) -> Result<CacheTarget, Failure> {
    let mut found = matching(name, cluster).await?;
    if found.len() == 1 {
        return Ok(found.remove(0));
    }
    let names: Vec<_> = found.iter().map(CacheTarget::name).collect();
    let message = format!("there are several caches: name one of {}", names.join(", "));
    Err(Failure::Unfit(message))
}

/// Returns the cache with this name, or else those with this application or component, or else an
/// error.
pub(super) async fn matching(
    name: Option<&str>,
    cluster: &Cluster,
) -> anyhow::Result<Vec<CacheTarget>> {
    let objects = cluster.labelled(KIND, "").await?;
    let mut caches: Vec<_> = objects.iter().filter_map(CacheTarget::new).collect();
    if let Some(name) = name {
        if caches.iter().any(|cache| cache.name() == name) {
            caches.retain(|cache| cache.name() == name);
        } else {
            caches.retain(|cache| cache.is_component(name));
        }
    }
    if caches.is_empty() {
        let name = name.map(|name| format!(" '{name}'")).unwrap_or_default();
        let namespace = cluster.namespace();
        return Err(anyhow!(
            "there is no {KIND}{name} in the namespace {namespace}"
        ));
    }
    Ok(caches)
}

impl CacheTarget {
    fn new(object: &StoredObject) -> Option<Self> {
        let AnyObject::CacheTier(tier) = &object.object else {
            return None;
        };
        Some(Self {
            metadata: tier.metadata.clone(),
            spec: tier.spec.clone(),
            status: tier.status.clone().unwrap_or_default(),
            report: object.report(),
        })
    }

    fn is_component(&self, text: &str) -> bool {
        let labels = self.metadata.labels.as_ref();
        let component = labels.and_then(|labels| labels.get(labels::NAME));
        let names = self.report.application.as_ref().zip(component);
        names.is_some_and(|(application, component)| match text.split_once('/') {
            Some((first, second)) => first == application && second == component,
            None => text == application || text == component,
        })
    }

    pub(super) fn name(&self) -> &str {
        &self.report.name
    }

    pub(super) fn title(&self) -> String {
        format!("{KIND}/{}", self.name())
    }

    pub(super) fn primaries(&self) -> impl Iterator<Item = &CacheNode> {
        let nodes = self.status.nodes.iter();
        nodes.filter(|node| node.role == Some(CacheRole::Primary))
    }

    /// The replicas of a shard that can take over.
    pub(super) fn ready_replicas(&self, shard: i32) -> impl Iterator<Item = &CacheNode> {
        self.status.nodes.iter().filter(move |node| {
            node.shard == shard && node.ready && node.role == Some(CacheRole::Replica)
        })
    }

    /// Reads the cache again after a pause.
    pub(super) async fn next(&self, cluster: &Cluster) -> anyhow::Result<Self> {
        let mut failed_reads = 0;
        loop {
            tokio::time::sleep(REFRESH).await;
            failed_reads += 1;
            match cluster.get(KIND, self.name(), cluster.namespace()).await {
                Ok(object) => {
                    let cache = object.as_ref().and_then(Self::new);
                    return cache.with_context(|| format!("{} was deleted", self.title()));
                }
                Err(error) if failed_reads >= FAILED_READS_MAX || is_permanent(&error) => {
                    return Err(error);
                }
                Err(_) => (),
            }
        }
    }
}
