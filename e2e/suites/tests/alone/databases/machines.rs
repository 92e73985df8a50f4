//! A database on machines that die or stall. Unlike a killed process, such a machine closes no
//! connection, and its kubelet reports nothing.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt as _;
use orlop_suites::{
    WAIT_MAX, ZoneFault,
    database::{connect, socket_of},
    eventually, in_namespace, observe_for,
    process::Paused,
    wait_for_reason,
};
use serde_json::json;

use super::{FILL, failovers::zone_of_primary, manifest, start};

const OUT_OF_SERVICE: &str = "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn a_standby_takes_over_although_it_lacks_the_log_of_an_open_import() -> Result<()> {
    /// More than the buffers of a connection hold, so that the standbys never get it.
    const IMPORT: &str =
        "begin; select pg_logical_emit_message(true, 'import', repeat('x', 40000000), true)";
    const POSITION: &str = "select (pg_current_wal_flush_lsn() - '0/0')::bigint";
    in_namespace("open-import", async |namespace| {
        let (database, ledger) = start(namespace, &manifest("database", 2, None)?).await?;
        database.has_quorum(2).await?;
        let access = database.access("uri").await?;
        let _writer = ledger.writer(access.clone());
        let (primary, importer) = (database.primary().await?, database.connect("uri").await?);

        let mut dead = None;
        let fault = async || {
            let _slow = Paused::all(&database.pods("standby").await?)?;
            importer.batch_execute(IMPORT).await?;
            let written: i64 = importer.query_one(POSITION, &[]).await?.get(0);
            // After 10 s the primary would go on without the standbys, and none could take over.
            let lock = namespace.api::<ConfigMap>();
            eventually(
                Duration::from_secs(6),
                "Patroni knows the log",
                async || {
                    let lock = lock.get("database-patroni-leader").await?;
                    let known = lock.annotations().get("optime").context("no position")?;
                    ensure!(known.parse::<i64>()? >= written, "it is at {known}");
                    Ok(())
                },
            )
            .await?;
            dead = Some(Paused::all(std::slice::from_ref(&primary))?);
            Ok(())
        };
        ledger.pause_around(fault).await?;
        ledger.verify(&access).await?;

        drop(dead);
        database.has_quorum(2).await?;
        ledger.verify(&access).await.map(drop)
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn the_copy_for_a_new_standby_outlasts_a_stall() -> Result<()> {
    /// One connection gets the files, and one the log that is written meanwhile.
    const COPIERS: &str = "select pid from pg_stat_replication where state in ('backup', 'streaming') \
        and application_name = 'pg_basebackup' order by pid";
    /// Longer than a standby that follows the primary may be silent.
    const STALL: Duration = Duration::from_secs(15);
    in_namespace("stalled-copy", async |namespace| {
        let mut manifest = manifest("database", 1, None)?;
        manifest["spec"]["postgres"]["storage"] = json!("4Gi");
        let (database, _) = start(namespace, &manifest).await?;
        let client = database.connect("uri").await?;
        for _ in 0..40 {
            client.batch_execute(FILL).await?;
        }
        let administrator = connect(&socket_of(&database.primary().await?)?).await?;
        administrator.batch_execute("set role none").await?;
        let copiers = async || {
            let rows = administrator.query(COPIERS, &[]).await?;
            anyhow::Ok(rows.iter().map(|row| row.get(0)).collect::<Vec<i32>>())
        };

        manifest["spec"]["postgres"]["standbys"] = json!(2);
        namespace.apply(&manifest).await?;
        let (before, stalled) = eventually(WAIT_MAX, "the copy runs", async || {
            let running = copiers().await?;
            ensure!(running.len() == 2, "its connections are {running:?}");
            let pod = namespace.api().get("database-pg2-0").await?;
            Ok((running, Paused::all(&[pod])?))
        })
        .await?;
        observe_for(STALL, "a stalled copy").await;
        let after = copiers().await?;
        drop(stalled);

        ensure!(after == before, "of {before:?}, only {after:?} are left");
        database.has_quorum(2).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "cuts a zone for two minutes: cargo xtask soak database"]
async fn a_pod_on_a_dead_machine_is_named_with_the_command_that_releases_it() -> Result<()> {
    in_namespace("dead-machine", async |namespace| {
        let manifest = manifest("database", 2, None)?;
        let (database, ledger) = start(namespace, &manifest).await?;
        let (access, cluster) = (database.access("uri").await?, &namespace.cluster);
        let _writer = ledger.writer(access.clone());
        let zone = zone_of_primary(&database, &ledger).await?;
        let pod = database.primary().await?;
        let node = pod.spec.as_ref().and_then(|spec| spec.node_name.as_ref());
        let node = node.context("the primary has no node")?;
        let taint = async |taint: &str| cluster.kubectl(&["taint", "node", node, taint]).await;

        cluster.zone(ZoneFault::Cut, zone).await?;
        let outage = async {
            // Kubernetes would evict the pod after five minutes.
            let evict = format!(
                "delete pod {} --grace-period 5 --wait=false",
                pod.name_any()
            );
            namespace.kubectl(&evict).await?;
            let command = format!("kubectl taint node {node} {OUT_OF_SERVICE}");
            wait_for_reason(namespace, &manifest, "Unreachable", &[&command], WAIT_MAX).await?;

            taint(OUT_OF_SERVICE).await?;
            // The volumes of this cluster are on their machines.
            let released =
                wait_for_reason(namespace, &manifest, "VolumePending", &[], WAIT_MAX).await;
            taint(&format!("{OUT_OF_SERVICE}-")).await?;
            released
        };
        let outage = Box::pin(outage).await;
        cluster.zone(ZoneFault::Heal, zone).await?;
        outage?;

        database.has_nodes(3).await?;
        ledger.verify(&access).await.map(drop)
    })
    .await
}
