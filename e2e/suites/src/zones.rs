//! Zones in which pods run.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::{Node, Pod};
use kube::{Api, ResourceExt as _, api::ListParams};

use crate::TestNamespace;

/// Label of a node with its zone.
pub const ZONE: &str = "topology.kubernetes.io/zone";

impl TestNamespace {
    /// Zones of the pods in this namespace, by the pods' names.
    ///
    /// # Errors
    /// When a pod has no node.
    pub async fn pod_zones(&self, pods: &ListParams) -> Result<BTreeMap<String, String>> {
        let nodes = Api::<Node>::all(self.client());
        let nodes = nodes.list(&ListParams::default()).await?;
        let zones = nodes.iter().filter_map(|node| {
            let zone = node.labels().get(ZONE)?;
            Some((node.name_any(), zone.clone()))
        });
        let zones: BTreeMap<_, _> = zones.collect();
        let pods = self.api::<Pod>().list(pods).await?;
        pods.into_iter()
            .map(|pod| {
                let name = pod.name_any();
                let node = pod.spec.and_then(|spec| spec.node_name);
                let zone = node.and_then(|node| zones.get(&node).cloned());
                let zone = zone.with_context(|| format!("pod {name} is in no zone"))?;
                Ok((name, zone))
            })
            .collect()
    }
}
