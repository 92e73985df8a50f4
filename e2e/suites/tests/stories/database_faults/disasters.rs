//! The ways back that `docs/guides/databases.md` describes for lost pods, ConfigMaps and volumes.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use orlop_contract::postgres::{DATA_DIR, SOCKET_DIR, STANDBY};
use orlop_crds::{CommonStatus as _, ConditionType, restore::RestorePhase::Succeeded};
use orlop_suites::{
    TestNamespace, WAIT_MAX,
    database::{
        Database,
        small::{FILL, backup, manifest, start},
    },
    eventually, in_namespace, process, wait_for_reason, with,
};
use serde_json::json;

const NODES: &str = "--selector=orlop.dev/patroni";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn a_database_with_standbys_returns_after_the_loss_of_pods_config_maps_and_volumes()
-> Result<()> {
    in_namespace("disasters", async |namespace| {
        let manifest = manifest("database", 1, Some(json!({})))?;
        let (database, ledger) = start(namespace, &manifest).await?;
        let access = database.access("uri").await?;
        let is_whole = async || {
            database.has_quorum(1).await?;
            database.has_nodes(2).await?;
            ledger.write_some(&access).await?;
            ledger.verify(&access).await.map(drop)
        };
        delete(&database, &["configmap", NODES]).await?;
        is_whole().await?;
        delete(&database, &["pod", NODES, "--grace-period=1"]).await?;
        is_whole().await?;
        lose_volumes(&database, &[&database.primary().await?.name_any()]).await?;
        is_whole().await?;

        // The Backup waits until the archive has all earlier changes.
        namespace.start(&backup()).await?;
        lose_volumes(&database, &["database-0", "database-pg1-0"]).await?;
        wait_for_reason(namespace, &manifest, "DataConflict", &["Restore"], WAIT_MAX).await?;
        database.restore("newest", json!({}), Succeeded).await?;
        is_whole().await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn a_standby_keeps_its_data_at_the_first_restart_after_the_loss_of_the_config_maps()
-> Result<()> {
    in_namespace("new-record", async |namespace| {
        let (database, ledger) = start(namespace, &manifest("database", 1, None)?).await?;
        delete(&database, &["configmap", NODES]).await?;
        let standby = eventually(WAIT_MAX, "the standby has joined", async || {
            let standby = database.pods(STANDBY).await?.pop();
            let standby = standby.context("there is none")?.name_any();
            let log = namespace.kubectl(&format!("logs {standby}")).await?;
            ensure!(log.contains("joined Patroni's new ConfigMaps"), "not yet");
            Ok(standby)
        })
        .await?;
        let mark = async || {
            let pod = namespace.api::<Pod>().get(&standby).await?;
            anyhow::Ok(process::path(&pod, DATA_DIR)?.join("only-on-the-standby"))
        };
        std::fs::write(mark().await?, "")?;
        delete(&database, &["pod", &standby]).await?;
        eventually(WAIT_MAX, "the standby follows again", async || {
            let log = namespace.kubectl(&format!("logs {standby}")).await?;
            ensure!(log.contains("started streaming WAL"), "not yet");
            Ok(())
        })
        .await?;
        ensure!(mark().await?.try_exists()?, "it has a new copy");
        ledger
            .verify(&database.access("uri").await?)
            .await
            .map(drop)
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn a_single_node_that_has_lost_its_volume_keeps_its_backups_and_gets_them_back() -> Result<()>
{
    in_namespace("lost-volume", async |namespace| {
        let (database, ledger) =
            start(namespace, &manifest("database", 0, Some(json!({})))?).await?;
        namespace.start(&backup()).await?;
        lose_volumes(&database, &["database-0"]).await?;
        database
            .reports_protection("DataConflict", "earlier database")
            .await?;
        let status = database.status().await?;
        let ready = status.condition(ConditionType::Ready);
        ensure!(
            ready.is_some_and(|ready| ready.message.contains("all volumes were lost")),
            "{ready:?}"
        );
        database.restore("newest", json!({}), Succeeded).await?;
        ledger.verify(&database.access("uri").await?).await?;
        database.reports_protection("Available", "").await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn a_database_that_has_run_without_backups_is_protected_again_by_a_new_one() -> Result<()> {
    in_namespace("gap", async |namespace| {
        let protected = manifest("database", 0, Some(json!({})))?;
        let (database, ledger) = start(namespace, &protected).await?;
        database.reports_protection("Available", "").await?;
        namespace.start(&manifest("database", 0, None)?).await?;
        let client = database.connect("uri").await?;
        // PostgreSQL removes the log that nothing archives at the next checkpoint, so at its shutdown at the latest.
        client.batch_execute(&[FILL; 5].join(";")).await?;
        let access = database.access("uri").await?;
        ledger.write_some(&access).await?;

        namespace.start(&protected).await?;
        database.reports_protection("Available", "").await?;
        database.restore("newest", json!({}), Succeeded).await?;
        ledger.verify(&access).await.map(drop)
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn the_last_writes_of_a_deleted_database_reach_the_store() -> Result<()> {
    in_namespace("last-writes", async |namespace| {
        let deleted = |standbys| {
            with(
                manifest("database", standbys, Some(json!({})))?,
                "/spec/deletion",
                json!("Delete"),
            )
        };
        let (database, ledger) = start(namespace, &deleted(0)?).await?;
        // Argo CD deletes in the foreground.
        for (name, cascade, standbys) in [
            ("single", "background", 1),
            ("with-standby", "foreground", 0),
            ("stuck", "background", 0),
        ] {
            database.reports_protection("Available", "").await?;
            if name == "stuck" {
                stop_archiver(namespace).await?;
            }
            ledger.write_some(&database.access("uri").await?).await?;
            database.delete_with_volumes(cascade).await?;
            database.request_restore(name, json!({})).await?;
            namespace.start(&deleted(standbys)?).await?;
            ledger.verify(&database.access("uri").await?).await?;
        }
        Ok(())
    })
    .await
}

/// PostgreSQL then archives nothing, as when its last push has begun just after the Service of the server was deleted.
async fn stop_archiver(namespace: &TestNamespace) -> Result<()> {
    let query = "select pid from pg_stat_activity where backend_type = 'archiver'";
    let script = format!(r#"kill -STOP "$(psql -h {SOCKET_DIR} -U postgres -Atc "{query}")""#);
    let stop = ["sh", "-c", &script];
    namespace.exec("database-0", &stop).await.map(drop)
}

async fn lose_volumes(database: &Database, pods: &[&str]) -> Result<()> {
    let claims: Vec<_> = pods.iter().map(|pod| format!("pvc/data-{pod}")).collect();
    let claims: Vec<_> = claims.iter().map(String::as_str).collect();
    delete(database, &[&claims[..], &["--wait=false"]].concat()).await?;
    delete(database, &[&["pod", "--grace-period=1"], pods].concat()).await
}

async fn delete(database: &Database, arguments: &[&str]) -> Result<()> {
    let namespace = &database.namespace;
    let delete = ["delete", "--namespace", namespace.name()];
    namespace
        .cluster
        .kubectl(&[&delete, arguments].concat())
        .await
        .map(drop)
}
