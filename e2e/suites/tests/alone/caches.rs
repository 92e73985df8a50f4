//! Faults and changes of caches that are too long or too disruptive for a story.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::{ResourceExt as _, api::DeleteParams};
use orlop_suites::{
    Cache, ProxyClient, TestNamespace, WAIT_MAX, WriteRate, ZoneFault, eventually, figure, fixture,
    in_namespace, observe_for, process, readiness, wait_for_reason, with, without_operator,
};
use serde_json::{Value, json};

const RATE: WriteRate = WriteRate {
    per_second: 1000,
    connections: 10,
};
const KILLS: usize = 3;
/// A client that counts, and connects again after a disconnect. It gets a host and a password.
const COUNT: &str = r#"while :; do valkey-cli -h "$0" -a "$1" -r -1 -i 0.01 INCR inside; done"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "cuts a zone and stops the operator: cargo xtask soak cache-faults"]
async fn writes_go_on_after_each_fault_of_a_primary_without_shards() -> Result<()> {
    let test = in_namespace("cache-faults", async |namespace| {
        let manifest = with(
            fixture("replicated-cache")?,
            "/spec/proxy",
            json!({"replicas": 3}),
        )?;
        let (cache, proxy) = start(namespace, &manifest).await?;
        let before = proxy.fill("before", 1000).await?;
        for round in 0..KILLS {
            let (primary, _) = cache.primary().await?;
            let kill = async {
                observe_for(Duration::from_secs(1), "writes before the kill").await;
                process::kill(&primary)?;
                writes_go_on(&proxy).await
            };
            measure(&proxy, &format!("cache.killed-{round}"), kill).await?;
            cache.replaces(&primary).await?;
        }
        let (primary, _) = cache.primary().await?;
        without_operator(&namespace.cluster, async || {
            let lose = async {
                cache.empty(&primary).await?;
                writes_go_on(&proxy).await
            };
            measure(&proxy, "cache.emptied-without-operator", lose).await
        })
        .await?;
        cache.replaces(&primary).await?;
        Box::pin(cut_zone(namespace, &cache)).await?;

        let nodes = cache.node_pods().await?;
        let (primary, _) = cache.primary().await?;
        nodes.iter().try_for_each(process::kill)?;
        cache.replaces(&primary).await?;
        proxy.ensure_kept(&before).await
    });
    Box::pin(test).await
}

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak cache-faults"]
async fn a_cache_without_shards_changes_without_a_lost_or_failed_write() -> Result<()> {
    in_namespace("cache-sizes", async |namespace| {
        let mut manifest = fixture("replicated-cache")?;
        let (cache, proxy) = start(namespace, &manifest).await?;
        let changes = async {
            manifest = with(manifest.clone(), "/spec/valkey/replicasPerShard", json!(2))?;
            namespace.start(&manifest).await?;
            let old_nodes = cache.node_uids().await?;
            manifest = with(manifest.clone(), "/spec/valkey/memory", json!("40Mi"))?;
            namespace.start(&manifest).await?;
            cache.ensure_restarted(&old_nodes).await?;
            // The restart has moved the primary to a node that is now removed.
            manifest = with(manifest.clone(), "/spec/valkey/replicasPerShard", json!(0))?;
            namespace.apply(&manifest).await?;
            cache.reaches(1, 0, WAIT_MAX).await
        };
        proxy
            .loses_no_write_during("cache.replicated.changes", changes)
            .await
            .map(drop)
    })
    .await
}

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak cache-faults"]
async fn a_single_shard_recovers_from_an_endless_script_and_from_a_lost_primary() -> Result<()> {
    in_namespace("cache-single-shard", async |namespace| {
        let manifest = with(fixture("cache")?, "/spec/valkey/shards", json!(1))?;
        let manifest = with(manifest, "/spec/zoneMajority", json!("Allow"))?;
        let (cache, proxy) = start(namespace, &manifest).await?;
        let keys = proxy.fill("before", 100).await?;
        let mut endless = redis::cmd("EVAL");
        let endless = proxy.query::<()>(endless.arg("while true do end").arg(1).arg("c"));
        let kill = async {
            wait_for_reason(
                namespace,
                &manifest,
                "ShardLost",
                &["SCRIPT KILL"],
                WAIT_MAX,
            )
            .await?;
            proxy.query::<()>(redis::cmd("SCRIPT").arg("KILL")).await
        };
        let (ended, killed) = tokio::join!(endless, kill);
        killed?;
        ensure!(ended.is_err(), "the script has ended by itself");
        cache.reaches(1, 1, WAIT_MAX).await?;

        let paused = process::Paused::all(&[cache.primary().await?.0])?;
        let asked = wait_for_reason(
            namespace,
            &manifest,
            "ShardLost",
            &["promote-replica"],
            WAIT_MAX,
        )
        .await?;
        let annotation = asked
            .message
            .split('`')
            .find(|it| it.starts_with("orlop.dev/promote-replica"));
        let annotation = annotation.context("no annotation")?.replace(": ", "=");
        let annotate = [
            "annotate",
            "-n",
            namespace.name(),
            "cachetier/cache",
            &annotation,
        ];
        namespace.cluster.kubectl(&annotate).await?;
        writes_go_on(&proxy).await?;
        drop(paused);
        cache.reaches(1, 1, WAIT_MAX).await?;
        proxy.ensure_kept(&keys).await
    })
    .await
}

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak cache-faults"]
async fn shards_stay_if_their_small_or_lasting_keys_would_not_fit() -> Result<()> {
    for (policy, count, bytes, expiry) in [
        ("NoEviction", 594_000, 1, "EX 3600"),
        ("VolatileLru", 40_200, 1000, "KEEPTTL"),
    ] {
        in_namespace("cache-shrink", async |namespace| {
            let valkey = json!({"shards": 2, "replicasPerShard": 0, "memory": "32Mi", "evictionPolicy": policy});
            let manifest = with(fixture("cache")?, "/spec", json!({"valkey": valkey, "zoneMajority": "Allow"}))?;
            let (cache, proxy) = start(namespace, &manifest).await?;
            let (mut connection, value) = (proxy.connect().await?, "x".repeat(bytes));
            for batch in (0..count).collect::<Vec<u32>>().chunks(2000) {
                let mut writes = redis::pipe();
                for number in batch {
                    let options: Vec<_> = expiry.split(' ').collect();
                    writes.cmd("SET").arg(format!("rate:{number}")).arg(&value).arg(options);
                }
                writes.exec_async(&mut connection).await?;
            }
            let manifest = with(manifest, "/spec/valkey/shards", json!(1))?;
            namespace.apply(&manifest).await?;
            wait_for_reason(namespace, &manifest, "ResizeBlocked", &["would fill"], WAIT_MAX).await?;
            let nodes = cache.object().await?.status.context("no status")?.nodes;
            ensure!(nodes.iter().all(|it| it.slots == Some(8192)), "{nodes:?}");
            Ok(())
        })
        .await?;
    }
    Ok(())
}

async fn start(namespace: &TestNamespace, manifest: &Value) -> Result<(Cache, ProxyClient)> {
    namespace.start(manifest).await?;
    let cache = Cache::of(namespace, "cache");
    let proxy = ProxyClient::of(&cache).await?;
    Ok((cache, proxy))
}

async fn writes_go_on(proxy: &ProxyClient) -> Result<()> {
    let write = async || proxy.query::<()>(redis::cmd("INCR").arg("probe")).await;
    eventually(WAIT_MAX, "a write is acknowledged", write).await
}

/// Prints how many acknowledged writes a fault loses. Those of its last moment may be lost.
async fn measure(
    proxy: &ProxyClient,
    name: &str,
    fault: impl Future<Output = Result<()>>,
) -> Result<()> {
    let writes = proxy.write_during(name, RATE, fault).await?;
    let lost = proxy.lost(&writes.acknowledged).await?.len();
    figure(&format!("{name}.lost"), lost, "writes");
    ensure!(
        lost <= RATE.per_second as usize,
        "{name}: {lost} writes are lost"
    );
    Ok(())
}

/// Cuts off the primary together with a proxy and a client, which counts 100 times a second.
async fn cut_zone(namespace: &TestNamespace, cache: &Cache) -> Result<()> {
    // The cluster's own pods, such as DNS, may be in zone 1.
    if cache.primary().await?.1.ends_with('1') {
        let failover = ["cache", "failover", "cache", "-n", namespace.name()];
        namespace.cluster.orlop_succeeds(&failover).await?;
        cache.reaches(1, 1, WAIT_MAX).await?;
    }
    let (primary, zone) = cache.primary().await?;
    let node = |pod: &Pod| pod.spec.as_ref()?.node_name.clone();
    let (inside, outside): (Vec<_>, Vec<_>) = cache
        .proxy_pods()
        .await?
        .into_iter()
        .partition(|it| node(it) == node(&primary));
    let address = |pods: &[Pod]| {
        pods.first()
            .and_then(|it| it.status.as_ref()?.pod_ip.clone())
            .context("a zone has no proxy")
    };
    let password = cache.password().await?;
    let image = cache
        .object()
        .await?
        .status
        .and_then(|it| it.effective)
        .context("no status")?
        .image;
    namespace.apply(&json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "inside"},
        "spec": {
            "nodeName": node(&primary), "restartPolicy": "Never",
            "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [{
                "name": "client", "image": image,
                "command": ["sh", "-c", COUNT, address(&inside)?, password],
                "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
            }],
        },
    })).await?;
    let proxy = ProxyClient::at(
        (address(&outside)?.parse::<std::net::IpAddr>()?, 6379).into(),
        &password,
    )?;
    let count = async || {
        Ok::<_, anyhow::Error>(
            proxy
                .query::<Option<u64>>(redis::cmd("GET").arg("inside"))
                .await?
                .unwrap_or(0),
        )
    };
    eventually(WAIT_MAX, "the client counts", async || {
        ensure!(count().await? > 100);
        Ok(())
    })
    .await?;

    let number: u8 = zone.rsplit('-').next().unwrap_or_default().parse()?;
    let mut kept = 0;
    let cut = async {
        namespace.cluster.zone(ZoneFault::Cut, number).await?;
        let went_on = writes_go_on(&proxy).await;
        observe_for(Duration::from_secs(20), "a cut zone").await;
        let counted = count().await;
        namespace.cluster.zone(ZoneFault::Heal, number).await?;
        kept = counted?;
        went_on
    };
    measure(&proxy, "cache.cut-zone", cut).await?;
    eventually(
        WAIT_MAX,
        "the old primary is a replica, and the client goes on",
        async || {
            let readiness = readiness(&cache.object().await?)?;
            ensure!(readiness.ready && count().await? > kept, "{readiness}");
            ensure!(cache.primary().await?.0.name_any() != primary.name_any());
            Ok(())
        },
    )
    .await?;
    let pods = namespace.api::<Pod>();
    let log = pods
        .logs("inside", &kube::api::LogParams::default())
        .await?;
    pods.delete("inside", &DeleteParams::default().grace_period(0))
        .await?;
    // The new primary goes on from the last number that it has received.
    let numbers: Vec<u64> = log.lines().filter_map(|line| line.parse().ok()).collect();
    let lost = numbers
        .windows(2)
        .map(|pair| (pair[0] + 1).saturating_sub(pair[1]))
        .sum::<u64>();
    figure("cache.cut-zone.lost-inside", lost, "writes");
    ensure!(
        lost <= 500,
        "the primary has taken {lost} writes after the cut, which is more than 5 s"
    );
    Ok(())
}
