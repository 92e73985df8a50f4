//! A cache changes its size and restarts while a plain client writes through its proxy.

use std::{collections::BTreeSet, net::IpAddr, time::Duration};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;
use orlop_contract::HEALTH_PORT;
use orlop_crds::{Quantity, cache_tier::CacheRole};
use orlop_suites::{
    Cache, ClusterClient, Metrics, ProxyClient, TestNamespace, WAIT_MAX, eventually,
    eventually_intact, fixture, get, in_namespace, wait_for_reason, with,
};
use redis::{AsyncCommands as _, aio::MultiplexedConnection};
use serde_json::{Value, json};

/// Name in the fixture.
const CACHE: &str = "cache";
/// Keys that are stored before the first change.
const KEYS: u64 = 1000;
/// Timeout of the client that bypasses the proxy.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A function that returns a field of `INFO` from the node of its key.
const LIBRARY: &str = r"#!lua name=suite
redis.register_function('node_info', function(keys, args)
  return string.match(redis.call('INFO'), '\n' .. args[1] .. ':(%w+)')
end)";
/// Calls of the function, with keys that reach each of five shards.
const CALLS: u32 = 60;

/// A key of the class with a near cache. Its slot is 3300, in shard 0.
const PRODUCT: &str = "product:{b}";
/// Reads that make it a hot key. The proxy counts a sample of the commands.
const HOT_READS: usize = 200;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cache_grows_and_shrinks_without_a_lost_or_failed_write() -> Result<()> {
    in_namespace("cache-shards", async |namespace| {
        let manifest = fixture("small-cache")?;
        let (cache, proxy) = start(namespace, &manifest).await?;
        let mut stored = vec![proxy.fill("before", KEYS).await?];
        let first_nodes = cache.node_uids().await?;

        for (name, shards) in [("cache.growth", 5), ("cache.shrinking", 3)] {
            let resized = with(manifest.clone(), "/spec/valkey/shards", json!(shards))?;
            let resize = async {
                namespace.apply(&resized).await?;
                wait_for_reason(namespace, &resized, "Progressing", &[], WAIT_MAX).await?;
                cache.reaches(shards, 0, WAIT_MAX).await
            };
            let written = proxy.loses_no_write_during(name, resize).await?;
            for keys in &stored {
                proxy.ensure_kept(keys).await.context(name)?;
            }
            stored.push(written);
            let nodes = info_of_shards(&proxy, "run_id").await.context(name)?;
            ensure!(
                nodes.len() == usize::try_from(shards)?,
                "{name}: the function has run on the nodes {nodes:?}, not on {shards} shards"
            );
        }

        let nodes = cache.node_uids().await?;
        ensure!(nodes == first_nodes, "{first_nodes:?} are now {nodes:?}");
        let claims = namespace.api::<PersistentVolumeClaim>();
        for removed in ["data-cache-3-0-0", "data-cache-4-0-0"] {
            let claim = claims.get_opt(removed).await?;
            let is_kept = claim.is_some_and(|it| it.metadata.deletion_timestamp.is_none());
            ensure!(is_kept, "the claim {removed} of a removed node is deleted");
        }
        no_proxy_has_crashed(&cache).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cache_gets_replicas_restarts_and_fails_over_without_a_failed_write() -> Result<()> {
    let test = in_namespace("cache-replicas", async |namespace| {
        let mut manifest = fixture("small-cache")?;
        // With three shards in three zones, each failover puts two primaries into one zone.
        manifest["spec"]["zoneMajority"] = json!("Allow");
        // No entry expires during the test, so only an invalidation replaces it.
        manifest["spec"]["classes"] =
            json!([{"name": "product", "prefix": "product:", "ttl": "1h", "nearCache": {}}]);
        let (cache, proxy) = start(namespace, &manifest).await?;
        let mut stored = vec![proxy.fill("before", KEYS).await?];
        let change = async |name: &str, manifest: &Value, replicas: i32| {
            let work = async {
                namespace.apply(manifest).await?;
                cache.reaches(3, replicas, WAIT_MAX).await
            };
            proxy.loses_no_write_during(name, work).await
        };

        manifest["spec"]["valkey"]["replicasPerShard"] = json!(1);
        stored.push(change("cache.more-replicas", &manifest, 1).await?);

        let old_nodes = cache.node_uids().await?;
        manifest["spec"]["valkey"]["memory"] = json!("24Mi");
        manifest["spec"]["valkey"]["storage"] = json!("96Mi");
        stored.push(change("cache.rolling-restart", &manifest, 1).await?);
        cache.ensure_restarted(&old_nodes).await?;
        let memory = info_of_shards(&proxy, "maxmemory").await?;
        let wanted = BTreeSet::from([(24 << 20).to_string()]);
        ensure!(memory == wanted, "the shards have {memory:?} bytes");
        claims_reach(namespace, &cache, 96 << 20).await?;

        let failover = fail_over(namespace, &cache);
        let written = proxy.loses_no_write_during("cache.failover", failover);
        stored.push(written.await?);
        commands_name_the_nodes(namespace, &cache).await?;
        the_near_cache_answers_and_is_invalidated(namespace, &cache, &proxy).await?;

        manifest["spec"]["valkey"]["replicasPerShard"] = json!(0);
        change("cache.fewer-replicas", &manifest, 0).await?;
        for keys in &stored {
            proxy.ensure_kept(keys).await.context("at the end")?;
        }
        no_proxy_has_crashed(&cache).await
    });
    Box::pin(test).await
}

/// Creates a cache of three shards without replicas, and loads [`LIBRARY`].
async fn start(namespace: &TestNamespace, manifest: &Value) -> Result<(Cache, ProxyClient)> {
    namespace.apply(manifest).await?;
    let cache = Cache::of(namespace, CACHE);
    cache.reaches(3, 0, WAIT_MAX).await?;
    let proxy = ProxyClient::of(&cache).await?;
    let mut load = redis::cmd("FUNCTION");
    let loaded = proxy.query::<()>(load.arg("LOAD").arg(LIBRARY)).await;
    loaded.context("failed to load the function")?;
    Ok((cache, proxy))
}

/// The different values of a field of `INFO`, as the function returns them from all shards.
async fn info_of_shards(proxy: &ProxyClient, field: &str) -> Result<BTreeSet<String>> {
    let mut values = BTreeSet::new();
    for number in 0..CALLS {
        let key = format!("call:{number}");
        let mut call = redis::cmd("FCALL");
        call.arg("node_info").arg(1).arg(&key).arg(field);
        let value = proxy.query(&call).await;
        values.insert(value.with_context(|| format!("the function fails for the key {key}"))?);
    }
    Ok(values)
}

async fn claims_reach(namespace: &TestNamespace, cache: &Cache, bytes: u64) -> Result<()> {
    let claims = namespace.api::<PersistentVolumeClaim>();
    for pod in cache.node_uids().await?.keys() {
        let name = format!("data-{pod}");
        let what = format!("the claim {name} has {bytes} bytes");
        eventually(WAIT_MAX, what, async || {
            let claim = claims.get(&name).await?;
            let capacity = claim.status.and_then(|it| it.capacity?.remove("storage"));
            let capacity = Quantity::new(capacity.context("it has no capacity")?.0);
            let requested = claim.spec.and_then(|spec| spec.resources?.requests);
            ensure!(
                capacity.units() == Some(bytes),
                "it has {capacity} and requests {requested:?}"
            );
            Ok(())
        })
        .await?;
    }
    Ok(())
}

/// Lets the nodes of shard 0 exchange their roles. All other primaries must stay.
async fn fail_over(namespace: &TestNamespace, cache: &Cache) -> Result<()> {
    let nodes = eventually(WAIT_MAX, "the cache is ready", async || {
        cache.ready_nodes().await
    });
    let nodes = nodes.await?.into_iter();
    let wanted = nodes.filter(|node| (node.role == Some(CacheRole::Primary)) != (node.shard == 0));
    let wanted: BTreeSet<_> = wanted.map(|node| node.name).collect();
    let command = ["failover", CACHE, "--shard", "0", "--timeout", "110s"];
    orlop_cache(namespace, &command).await?;
    let what = format!("the primaries are {wanted:?}");
    eventually(WAIT_MAX, what, async || {
        let nodes = cache.ready_nodes().await?.into_iter();
        let primaries = nodes.filter(|node| node.role == Some(CacheRole::Primary));
        let primaries: BTreeSet<_> = primaries.map(|node| node.name).collect();
        ensure!(primaries == wanted, "they are {primaries:?}");
        Ok(())
    })
    .await?;
    cache.reaches(3, 1, WAIT_MAX).await
}

async fn commands_name_the_nodes(namespace: &TestNamespace, cache: &Cache) -> Result<()> {
    let status = orlop_cache(namespace, &["status", CACHE]).await?;
    let is_listed = |line: &str| line.contains(CACHE) && line.contains("6/6");
    ensure!(status.lines().any(is_listed), "`status` prints {status}");
    let topology = orlop_cache(namespace, &["topology", CACHE]).await?;
    for node in cache.object().await?.status.iter().flat_map(|it| &it.nodes) {
        let name = &node.name;
        ensure!(
            topology.contains(name),
            "`topology` does not name {name}: {topology}"
        );
    }
    Ok(())
}

/// The key is in the shard whose primary has just changed.
async fn the_near_cache_answers_and_is_invalidated(
    namespace: &TestNamespace,
    cache: &Cache,
    proxy: &ProxyClient,
) -> Result<()> {
    let mut direct = ClusterClient::connect(cache, &cache.password().await?, TIMEOUT).await?;
    direct.set_text(PRODUCT, "first").await?;
    // One connection stays with one pod of the proxy.
    let mut connection = proxy.connect().await?;
    is_answered_from_memory(cache, &mut connection, "first").await?;
    eventually(WAIT_MAX, "`hot-keys` names the key", async || {
        for _ in 0..HOT_READS {
            let _: String = connection.get(PRODUCT).await?;
        }
        let keys = orlop_cache(namespace, &["hot-keys", CACHE]).await?;
        ensure!(keys.contains(PRODUCT), "it prints {keys}");
        Ok(())
    })
    .await?;

    direct.set_text(PRODUCT, "second").await?;
    is_answered_from_memory(cache, &mut connection, "second").await?;

    let () = connection.set(PRODUCT, "third").await?;
    let value: String = connection.get(PRODUCT).await?;
    ensure!(
        value == "third",
        "a client reads '{value}' after its own write"
    );
    Ok(())
}

/// Waits until a read of [`PRODUCT`] is a hit of the near cache and returns `wanted`.
async fn is_answered_from_memory(
    cache: &Cache,
    connection: &mut MultiplexedConnection,
    wanted: &str,
) -> Result<()> {
    let what = format!("the near cache answers with '{wanted}'");
    eventually_intact(WAIT_MAX, what, async || {
        let before = near_hits(cache).await?;
        let value: String = connection.get(PRODUCT).await?;
        ensure!(value == wanted, "the proxy returns '{value}'");
        let hits = near_hits(cache).await?;
        ensure!(hits > before, "the number of hits stays {hits}");
        Ok(())
    })
    .await
}

/// Sum of all pods of the proxy.
async fn near_hits(cache: &Cache) -> Result<f64> {
    let mut hits = 0.0;
    for pod in cache.proxy_pods().await? {
        let address = pod.status.and_then(|status| status.pod_ip);
        let address: IpAddr = address.context("a proxy has no address")?.parse()?;
        let metrics = Metrics::parse(get((address, HEALTH_PORT).into(), "/metrics").await?.body);
        hits += metrics.sum_with("orlop_cache_near_reads_total", "result", "Hit");
    }
    Ok(hits)
}

/// The load connects again after a closed connection, which would hide a crash.
async fn no_proxy_has_crashed(cache: &Cache) -> Result<()> {
    for pod in cache.proxy_pods().await? {
        let name = pod.name_any();
        let containers = pod.status.and_then(|status| status.container_statuses);
        for container in containers.into_iter().flatten() {
            let last = container.last_state;
            ensure!(container.restart_count == 0, "{name} has ended: {last:?}");
        }
    }
    Ok(())
}

/// Runs `orlop cache` and returns its output.
async fn orlop_cache(namespace: &TestNamespace, arguments: &[&str]) -> Result<String> {
    let arguments = [&["--namespace", namespace.name(), "cache"], arguments].concat();
    namespace.cluster.orlop_succeeds(&arguments).await
}
