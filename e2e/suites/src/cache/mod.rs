//! A CacheTier in the namespace of a test, and its clients.

mod cluster_client;
mod load;
mod proxy;

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::{
    apps::v1::{Deployment, StatefulSet},
    core::v1::{PersistentVolumeClaim, Pod, Secret},
};
use kube::{
    ResourceExt as _,
    api::{DeleteParams, ListParams},
};
use orlop_crds::{
    CacheTier,
    cache_tier::{CacheNode, CacheRole},
};

pub use self::{
    cluster_client::ClusterClient,
    load::{WriteRate, Writes},
    proxy::{Keys, ProxyClient},
};
use crate::{TestNamespace, WAIT_MAX, eventually, readiness};

/// User in the binding.
const USER: &str = "app";
const SLOTS: i32 = 16_384;

/// A CacheTier, also one that belongs to an application.
#[derive(Clone)]
pub struct Cache {
    namespace: TestNamespace,
    name: String,
}

impl Cache {
    #[must_use]
    pub fn of(namespace: &TestNamespace, name: &str) -> Self {
        Self {
            namespace: namespace.clone(),
            name: name.to_owned(),
        }
    }

    pub async fn object(&self) -> Result<CacheTier> {
        Ok(self.namespace.api().get(&self.name).await?)
    }

    /// Nodes in the status.
    ///
    /// # Errors
    /// When the cache is not ready for its current spec.
    pub async fn ready_nodes(&self) -> Result<Vec<CacheNode>> {
        ready_nodes(self.object().await?)
    }

    /// Waits until the cache is ready with this size. Then each shard must have one primary with an
    /// even share of the slots, and no other node may be left.
    pub async fn reaches(&self, shards: i32, replicas: i32, within: Duration) -> Result<()> {
        let size = format!("{shards} shards with {replicas} replicas each");
        let what = format!("{} is ready with {size}", self.name);
        let nodes = eventually(within, &what, async || {
            let cache = self.object().await?;
            let valkey = cache.spec.valkey.as_ref().context("it is external")?;
            let declared = (valkey.shards(), valkey.replicas_per_shard());
            ensure!(declared == (shards, replicas), "its spec has {declared:?}");
            ready_nodes(cache)
        })
        .await?;
        let positions = (0..shards).flat_map(|shard| (0..=replicas).map(move |it| (shard, it)));
        let wanted = positions.map(|(shard, index)| format!("{}-{shard}-{index}", self.name));
        let wanted: BTreeSet<_> = wanted.collect();
        ensure_complete(&nodes, &wanted, shards)
            .with_context(|| format!("{what}, but its status has {}", describe(&nodes)))?;

        let sets = self.namespace.api::<StatefulSet>();
        let what = format!("{} has only the nodes of {size}", self.name);
        eventually(WAIT_MAX, what, async || {
            let sets = sets.list(&self.of_nodes()).await?;
            let sets: BTreeSet<_> = sets.iter().map(StatefulSet::name_any).collect();
            ensure!(sets == wanted, "the StatefulSets are {sets:?}");
            let pods: Vec<_> = self.node_uids().await?.into_keys().collect();
            ensure!(pods.len() == wanted.len(), "the pods are {pods:?}");
            Ok(())
        })
        .await
    }

    /// The pod of the only primary, and its zone.
    pub async fn primary(&self) -> Result<(Pod, String)> {
        let nodes = self.object().await?.status.map_or_default(|it| it.nodes);
        let primary = nodes.iter().find(|it| it.role == Some(CacheRole::Primary));
        let primary = primary.with_context(|| format!("no primary in {}", describe(&nodes)))?;
        let pod = self
            .namespace
            .api()
            .get(&format!("{}-0", primary.name))
            .await?;
        Ok((pod, primary.zone.clone().unwrap_or_default()))
    }

    /// Waits until another process than this one is the primary, and the cache is ready.
    pub async fn replaces(&self, old: &Pod) -> Result<()> {
        let process = |pod: &Pod| {
            pod.status
                .as_ref()?
                .container_statuses
                .as_ref()?
                .first()?
                .container_id
                .clone()
        };
        eventually(
            WAIT_MAX,
            "the cache is ready with a new primary",
            async || {
                let (primary, _) = self.primary().await?;
                ensure!(process(&primary) != process(old), "it has the old one");
                // The status may be older than the pod, so the node is asked too.
                let address = primary.status.and_then(|it| it.pod_ip);
                let address: IpAddr = address.context("it has no address")?.parse()?;
                let node = ProxyClient::at((address, 6379).into(), &self.password().await?)?;
                let info: String = node.query(redis::cmd("INFO").arg("replication")).await?;
                ensure!(info.contains("role:master"), "the status is outdated");
                let pod = self.namespace.api::<Pod>().get(&old.name_any()).await?;
                let is_new = process(&pod).is_some_and(|it| Some(it) != process(old));
                ensure!(is_new, "the old one has not been started again");
                self.ready_nodes().await.map(drop)
            },
        )
        .await
    }

    /// Kills a node and deletes its volume, so that it comes back empty.
    pub async fn empty(&self, node: &Pod) -> Result<()> {
        let (name, now) = (node.name_any(), DeleteParams::default());
        let claims = self.namespace.api::<PersistentVolumeClaim>();
        claims.delete(&format!("data-{name}"), &now).await?;
        crate::process::kill(node)?;
        self.namespace
            .api::<Pod>()
            .delete(&name, &now.grace_period(0))
            .await?;
        Ok(())
    }

    /// Pods of the nodes, without those of the proxy.
    pub async fn node_pods(&self) -> Result<Vec<Pod>> {
        Ok(self.namespace.api().list(&self.of_nodes()).await?.items)
    }

    /// UIDs of the nodes' pods by their names.
    pub async fn node_uids(&self) -> Result<BTreeMap<String, String>> {
        let pods = self.node_pods().await?.into_iter();
        let uids = pods.filter_map(|pod| Some((pod.name_any(), pod.uid()?)));
        Ok(uids.collect())
    }

    /// Checks that no pod is left of those that [`Self::node_uids`] has returned.
    pub async fn ensure_restarted(&self, before: &BTreeMap<String, String>) -> Result<()> {
        let mut old = self.node_uids().await?;
        old.retain(|name, uid| before.get(name) == Some(uid));
        ensure!(old.is_empty(), "{:?} were not replaced", old.keys());
        Ok(())
    }

    /// `None` for a cache without a proxy.
    pub async fn proxy_deployment(&self) -> Result<Option<Deployment>> {
        let name = format!("{}-proxy", self.name);
        Ok(self.namespace.api().get_opt(&name).await?)
    }

    /// Pods of the proxy that are not being deleted.
    pub async fn proxy_pods(&self) -> Result<Vec<Pod>> {
        let deployment = self.proxy_deployment().await?;
        let spec = deployment.and_then(|deployment| deployment.spec);
        let labels = spec.and_then(|spec| spec.selector.match_labels);
        let labels = labels.with_context(|| format!("{} has no proxy", self.name))?;
        let selector = ListParams::default().labels_from(&labels.into_iter().collect());
        let mut pods = self.namespace.api::<Pod>().list(&selector).await?.items;
        pods.retain(|pod| pod.metadata.deletion_timestamp.is_none());
        Ok(pods)
    }

    /// Password in the binding.
    pub async fn password(&self) -> Result<String> {
        let name = format!("{}-binding", self.name);
        let binding = self.namespace.api::<Secret>().get(&name).await?;
        let password = binding.data.and_then(|mut data| data.remove("password"));
        let password = password.context("the binding has no password")?;
        Ok(String::from_utf8(password.0)?)
    }

    fn of_nodes(&self) -> ListParams {
        ListParams::default().labels(&format!(
            "orlop.dev/owner-kind=CacheTier,orlop.dev/owner-name={},orlop.dev/shard",
            self.name
        ))
    }
}

fn ready_nodes(cache: CacheTier) -> Result<Vec<CacheNode>> {
    let readiness = readiness(&cache)?;
    let nodes = cache.status.map_or_default(|status| status.nodes);
    ensure!(readiness.ready, "{readiness}; {}", describe(&nodes));
    Ok(nodes)
}

fn ensure_complete(nodes: &[CacheNode], wanted: &BTreeSet<String>, shards: i32) -> Result<()> {
    let ready = nodes.iter().filter(|node| node.ready);
    let ready: BTreeSet<_> = ready.map(|node| node.name.clone()).collect();
    ensure!(
        ready == *wanted && nodes.len() == wanted.len(),
        "the nodes must be {wanted:?}, and all must be ready"
    );
    let mut sum = 0;
    for shard in 0..shards {
        let is_primary = |it: &&CacheNode| it.shard == shard && it.role == Some(CacheRole::Primary);
        let primaries: Vec<_> = nodes.iter().filter(is_primary).collect();
        ensure!(primaries.len() == 1, "shard {shard} must have one primary");
        // The primary of a cache without shards shows no slots.
        let slots = primaries[0]
            .slots
            .unwrap_or(if shards == 1 { SLOTS } else { 0 });
        let share = SLOTS / shards..=SLOTS / shards + 1;
        ensure!(
            share.contains(&slots),
            "shard {shard} must have {share:?} slots"
        );
        sum += slots;
    }
    ensure!(sum == SLOTS, "the shards must have {SLOTS} slots together");
    Ok(())
}

/// State of all nodes in one line.
fn describe(nodes: &[CacheNode]) -> String {
    let nodes = nodes.iter().map(|node| {
        let role = match node.role {
            Some(CacheRole::Primary) => format!("{} slots", node.slots.unwrap_or_default()),
            Some(CacheRole::Replica) => "replica".to_owned(),
            None => "no role".to_owned(),
        };
        let state = if node.ready { "" } else { ", not ready" };
        format!("{} ({role}{state})", node.name)
    });
    nodes.collect::<Vec<_>>().join(", ")
}
