//! A cache without shards, and the ways to it: TLS, and another CacheTier for which it is external.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::{ResourceExt as _, api::EvictParams};
use orlop_suites::{
    Cache, ProxyClient, TestNamespace, WAIT_MAX, WriteRate, eventually, fixture, in_namespace, with,
};
use serde_json::{Value, json};

#[tokio::test]
async fn a_cache_without_shards_hands_over_and_survives_an_empty_primary() -> Result<()> {
    in_namespace("cache-replicated", async |namespace| {
        let manifest = fixture("replicated-cache")?;
        namespace.start(&manifest).await?;
        let cache = Cache::of(namespace, "cache");
        let proxy = ProxyClient::of(&cache).await?;
        is_one_plain_server(&proxy).await?;
        let sharded = with(manifest, "/spec/valkey/mode", json!("Sharded"))?;
        let refusal = namespace
            .apply(&sharded)
            .await
            .err()
            .context("the mode was changed")?;
        ensure!(
            format!("{refusal:#}").contains("add a cache with another name"),
            "{refusal:#}"
        );

        let planned = async {
            let failover = ["cache", "failover", "cache", "-n", namespace.name()];
            namespace.cluster.orlop_succeeds(&failover).await?;
            cache.reaches(1, 1, WAIT_MAX).await?;
            let (primary, _) = cache.primary().await?;
            eventually(WAIT_MAX, "the budget allows an eviction", async || {
                let pods = namespace.api::<Pod>();
                Ok(pods
                    .evict(&primary.name_any(), &EvictParams::default())
                    .await?)
            })
            .await?;
            cache.replaces(&primary).await
        };
        let writes = proxy.write_during("cache.replicated.planned", WriteRate::LOW, planned);
        let writes = Box::pin(writes).await?;
        writes.ensure_none_failed()?;
        ensure!(writes.reconnects == 0, "the proxy has closed connections");
        let keys = writes.acknowledged;
        proxy.ensure_kept(&keys).await?;

        let (primary, _) = cache.primary().await?;
        cache.empty(&primary).await?;
        cache.replaces(&primary).await?;
        proxy.ensure_kept(&keys).await
    })
    .await
}

#[tokio::test]
async fn a_cache_with_tls_is_the_external_cache_of_a_proxy() -> Result<()> {
    in_namespace("cache-tls", async |namespace| {
        let host = format!("cache.{}.svc.cluster.local", namespace.name());
        let issued = rcgen::generate_simple_self_signed([host])?;
        let (chain, key) = (issued.cert.pem(), issued.signing_key.serialize_pem());
        store(
            namespace,
            "issued",
            json!({"tls.crt": chain, "tls.key": key, "ca.crt": chain}),
        )
        .await?;
        let own = with(
            fixture("replicated-cache")?,
            "/spec/valkey/replicasPerShard",
            json!(0),
        )?;
        let proxy = json!({"replicas": 1, "tls": {"secretName": "issued"}});
        namespace.start(&with(own, "/spec/proxy", proxy)?).await?;
        // A binding has the keys that `external` needs.
        namespace.start(&json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "CacheTier", "metadata": {"name": "outer"},
            "spec": {"external": {"secretName": "cache-binding"}, "proxy": {"replicas": 1}},
        })).await?;
        is_one_plain_server(&ProxyClient::of(&Cache::of(namespace, "outer")).await?).await?;

        let address = namespace.service_ip("cache").await?;
        let mut plain = tokio::net::TcpStream::connect((address, 6379)).await?;
        let mut reply = [0; 32];
        tokio::io::AsyncWriteExt::write_all(&mut plain, b"PING\r\n").await?;
        tokio::time::timeout(
            WAIT_MAX,
            tokio::io::AsyncReadExt::read_exact(&mut plain, &mut reply),
        )
        .await??;
        ensure!(
            reply.starts_with(b"-ERR this cache requires TLS"),
            "{reply:?}"
        );
        Ok(())
    })
    .await
}

/// A transaction over any keys in another database.
async fn is_one_plain_server(proxy: &ProxyClient) -> Result<()> {
    let mut connection = proxy.connect().await?;
    redis::cmd("SELECT")
        .arg(3)
        .exec_async(&mut connection)
        .await?;
    let mut transaction = redis::pipe();
    transaction
        .atomic()
        .cmd("FLUSHDB")
        .ignore()
        .set("a", 1)
        .ignore()
        .set("b", 2)
        .ignore();
    let (keys,): (Vec<String>,) = transaction
        .cmd("KEYS")
        .arg("*")
        .query_async(&mut connection)
        .await?;
    ensure!(keys.len() == 2, "{keys:?}");
    let in_database_0: Option<String> = proxy.query(redis::cmd("GET").arg("a")).await?;
    ensure!(in_database_0.is_none(), "database 0 has the key");
    Ok(())
}

async fn store(namespace: &TestNamespace, name: &str, entries: Value) -> Result<()> {
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": entries});
    namespace.apply(&secret).await.map(drop)
}
