//! A cache keeps its keys and recovers from the loss of its nodes.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use k8s_openapi::api::core::v1::Pod;
use kube::{ResourceExt as _, api::DeleteParams};
use orlop_suites::{
    Cache, ClusterClient, ProxyClient, TestNamespace, WAIT_MAX, database::is_ready, eventually,
    eventually_intact, figure, figure_seconds, fixture, in_namespace, process,
};
use serde_json::Value;
use tokio::{
    sync::watch,
    task::JoinHandle,
    time::{Instant, interval},
};

use crate::data_tier::DataTier;

/// With `appendfsync everysec` a write is on disk after one second.
const DURABLE_AFTER: Duration = Duration::from_secs(1);
/// Timeout of a client that continues with the next write.
const WRITE_TIMEOUT: Duration = Duration::from_millis(500);
/// Timeout of a client that needs the response.
const READ_TIMEOUT: Duration = Duration::from_secs(20);
/// Interval of the writes, which leaves the cores to the cluster.
const WRITE_EVERY: Duration = Duration::from_millis(5);
/// Writes before the nodes are killed.
const WRITES_MIN: usize = 500;

/// Name in the fixture.
const CACHE: &str = "cache";
const NODES: usize = 6;
/// A Deployment and a PodDisruptionBudget.
const OBJECTS_OF_PROXY: usize = 2;
/// Three Secrets, a ConfigMap, two Services, a PodDisruptionBudget, a StatefulSet for each node,
/// and the proxy.
const OBJECTS: usize = 7 + NODES + OBJECTS_OF_PROXY;

#[tokio::test]
async fn deleted_objects_of_a_cache_are_created_again_and_keys_are_kept() -> Result<()> {
    in_namespace("cache", async |namespace| {
        let tier = DataTier::start(namespace, fixture("cache")?).await?;
        let cache = Cache::of(namespace, CACHE);
        every_shard_is_in_two_zones(&tier).await?;

        let password = tier.secret("binding", "password").await?;
        let mut client = ClusterClient::connect(&cache, &password, READ_TIMEOUT).await?;
        for number in 0..100 {
            client.set(number).await?;
        }
        let through_proxy = ProxyClient::of(&cache).await?.fill("plain", 100).await?;
        tier.recreates_deleted_objects(OBJECTS).await?;

        tier.delete().await?;
        tier.create().await?;
        let after = tier.secret("binding", "password").await?;
        ensure!(after == password, "users have another password");
        let mut client = ClusterClient::connect(&cache, &password, READ_TIMEOUT).await?;
        for number in 0..100 {
            ensure!(client.has(number).await?, "key {number} is lost");
        }
        let proxy = ProxyClient::of(&cache).await?;
        proxy.ensure_kept(&through_proxy).await
    })
    .await
}

#[tokio::test]
async fn a_cache_recovers_with_its_keys_after_all_nodes_were_killed_and_deleted() -> Result<()> {
    in_namespace("cache-nodes", async |namespace| {
        let tier = DataTier::start(namespace, fixture("cache")?).await?;
        let cache = Cache::of(namespace, CACHE);
        let password = tier.secret("binding", "password").await?;

        let through_proxy = ProxyClient::of(&cache).await?.fill("plain", 100).await?;
        conflicts_are_explained(namespace, &cache).await?;
        let writer = Writer::start(&cache, &password);
        writer.has_written(WRITES_MIN).await?;
        let pods = namespace.api::<Pod>();
        let nodes = cache.node_pods().await?;
        ensure!(nodes.len() == NODES, "the cache has {} pods", nodes.len());
        let before = uids(&nodes);
        let killed = Instant::now();
        nodes.iter().try_for_each(process::kill)?;
        let at_once = DeleteParams::default().grace_period(0);
        try_join_all(before.keys().map(|name| pods.delete(name, &at_once))).await?;
        // The status still describes the killed nodes for a moment.
        eventually(WAIT_MAX, "all pods are new and ready", async || {
            let mut now = cache.node_pods().await?;
            now.retain(is_ready);
            let now = uids(&now);
            let new = now
                .iter()
                .filter(|(name, uid)| before.get(*name) != Some(uid));
            ensure!(new.count() == NODES, "{now:?}");
            Ok(())
        })
        .await?;
        tier.ready().await?;
        figure_seconds("cache.all-nodes-killed.ready", killed.elapsed());

        let acknowledged = writer.stop().await?;
        let mut client = ClusterClient::connect(&cache, &password, READ_TIMEOUT).await?;
        let (mut checked, mut lost) = (0, Vec::new());
        for (number, at) in acknowledged {
            if at + DURABLE_AFTER < killed {
                checked += 1;
                if !client.has(number).await? {
                    lost.push(number);
                }
            }
        }
        figure("cache.all-nodes-killed.writes", checked, "keys");
        let number = lost.len();
        ensure!(lost.is_empty(), "{number} of {checked} are lost: {lost:?}");

        // The proxy must find the new addresses of the nodes.
        let proxy = ProxyClient::of(&cache).await?;
        eventually_intact(WAIT_MAX, "the proxy returns all keys", async || {
            proxy.ensure_kept(&through_proxy).await
        })
        .await
    })
    .await
}

async fn conflicts_are_explained(namespace: &TestNamespace, cache: &Cache) -> Result<()> {
    let proxy = ProxyClient::of(cache).await?;
    for words in [&["RENAME", "a", "b"][..], &["SELECT", "1"]] {
        let reply = proxy.query::<()>(redis::Cmd::new().arg(words)).await;
        ensure!(reply.is_err(), "{words:?} was executed");
    }
    eventually(
        WAIT_MAX,
        "`orlop why` names the refused commands",
        async || {
            let why = namespace
                .cluster
                .orlop(&["why", CACHE, "-n", namespace.name()])
                .await?;
            let facts = ["CROSSSLOT", "another database", "mode: Replicated"];
            ensure!(facts.iter().all(|it| why.contains(it)), "{why}");
            Ok(())
        },
    )
    .await
}

/// Checks the zones in the cache's status: the primaries are in three zones, and no replica is in
/// the zone of its primary.
async fn every_shard_is_in_two_zones(tier: &DataTier<'_>) -> Result<()> {
    let cache = tier.object().await?;
    let nodes = cache.data.pointer("/status/nodes");
    let nodes = nodes.and_then(Value::as_array);
    let nodes = nodes.context("the status has no nodes")?;
    ensure!(nodes.len() == NODES, "{nodes:?}");
    let zones = |is_wanted: &dyn Fn(&Value) -> bool| -> BTreeSet<String> {
        let wanted = nodes.iter().filter(|node| is_wanted(node));
        wanted
            .filter_map(|node| Some(node["zone"].as_str()?.to_owned()))
            .collect()
    };
    let primaries = zones(&|node| node["role"] == "Primary");
    ensure!(primaries.len() == 3, "the primaries are in {primaries:?}");
    for shard in 0..3 {
        let of_shard = zones(&|node| node["shard"] == shard);
        ensure!(of_shard.len() == 2, "shard {shard} is in {of_shard:?}");
    }
    Ok(())
}

/// UIDs of pods by their names.
fn uids(pods: &[Pod]) -> BTreeMap<String, String> {
    let uids = pods
        .iter()
        .filter_map(|pod| Some((pod.name_any(), pod.uid()?)));
    uids.collect()
}

/// Writes one key after another, also while the cache does not respond.
struct Writer {
    stop: watch::Sender<bool>,
    written: watch::Receiver<usize>,
    task: JoinHandle<Vec<(u64, Instant)>>,
}

impl Writer {
    fn start(cache: &Cache, password: &str) -> Self {
        let (stop, stopped) = watch::channel(false);
        let (count, written) = watch::channel(0);
        let (cache, password) = (cache.clone(), password.to_owned());
        let task = tokio::spawn(async move {
            let mut acknowledged = Vec::new();
            let mut client = None;
            let mut ticks = interval(WRITE_EVERY);
            for number in 0.. {
                ticks.tick().await;
                if *stopped.borrow() {
                    break;
                }
                if client.is_none() {
                    let new = ClusterClient::connect(&cache, &password, WRITE_TIMEOUT);
                    client = new.await.ok();
                }
                let Some(open) = client.as_mut() else {
                    continue;
                };
                if open.set(number).await.is_ok() {
                    acknowledged.push((number, Instant::now()));
                    count.send_replace(acknowledged.len());
                } else {
                    // The nodes may have other addresses now.
                    client = None;
                }
            }
            acknowledged
        });
        Self {
            stop,
            written,
            task,
        }
    }

    async fn has_written(&self, writes: usize) -> Result<()> {
        let mut written = self.written.clone();
        let enough = written.wait_for(|written| *written >= writes);
        tokio::time::timeout(WAIT_MAX, enough)
            .await
            .with_context(|| format!("{writes} writes took too long"))??;
        Ok(())
    }

    /// Keys that the cache has acknowledged, with the times.
    async fn stop(self) -> Result<Vec<(u64, Instant)>> {
        self.stop.send_replace(true);
        Ok(self.task.await?)
    }
}
