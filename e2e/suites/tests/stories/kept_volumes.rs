//! A database starts from its claims and Secrets alone, as after a move to another cluster. Node 0 has
//! been away before, so only the volume of node 1 has all confirmed rows.

use std::{
    fs,
    os::unix::fs::{MetadataExt as _, chown},
    path::Path,
};

use anyhow::{Context as _, Result, ensure};
use kube::ResourceExt as _;
use orlop_crds::{CommonStatus as _, ConditionType, restore::RestorePhase};
use orlop_suites::{
    TestNamespace, WAIT_MAX,
    database::{Database, Ledger},
    eventually, fixture, in_namespace, wait_for_reason, with,
};
use serde_json::{Value, json};

#[tokio::test]
async fn the_newest_volume_leads_when_the_config_maps_are_lost() -> Result<()> {
    in_namespace("kept-volumes", async |namespace| {
        let (database, ledger) = leave_only_claims_and_secrets(namespace).await?;
        namespace.kubectl("delete quota no-pods").await?;
        namespace.start(&manifest()?).await?;
        ledger.verify(&database.access("uri").await?).await?;
        let old_data = database.status().await?.old_data;
        ensure!(
            old_data.is_empty(),
            "a contained copy was kept: {old_data:?}"
        );
        Ok(())
    })
    .await
}

#[tokio::test]
async fn rows_that_the_chosen_node_lacks_are_set_aside_and_can_be_brought_back() -> Result<()> {
    in_namespace("set-aside", async |namespace| {
        let (database, ledger) = leave_only_claims_and_secrets(namespace).await?;
        namespace.apply(&manifest()?).await?;
        let choose = "annotate configmap database-patroni-sync orlop.dev/first-node=";
        wait_for_reason(
            namespace,
            &manifest()?,
            "QuotaExceeded",
            &[choose],
            WAIT_MAX,
        )
        .await?;
        namespace.kubectl(&format!("{choose}database-0")).await?;
        namespace.kubectl("delete quota no-pods").await?;
        let aside = eventually(WAIT_MAX, "the status reports the data", async || {
            let mut status = database.status().await?;
            let ready = status.condition(ConditionType::Ready);
            ensure!(
                ready.is_some_and(|ready| ready.message.contains("set data aside")),
                "{ready:?}"
            );
            status.old_data.pop().context("it names no old data")
        })
        .await?;
        let access = database.access("uri").await?;
        database.connect("uri").await?;
        ensure!(ledger.lost(&access).await? > 0, "node 0 was not behind");

        let back = json!({"from": {"oldData": aside.restore}});
        database
            .restore("back", back, RestorePhase::Succeeded)
            .await?;
        database.has_nodes(2).await?;
        ledger.verify(&access).await.map(drop)
    })
    .await
}

/// Patroni demotes a primary that loses its rights before it is stopped, as in a deletion in the foreground.
#[tokio::test]
async fn a_primary_that_was_demoted_without_a_successor_still_leads() -> Result<()> {
    in_namespace("demoted", async |namespace| {
        let (database, ledger) = leave_only_claims_and_secrets(namespace).await?;
        let volume = "get pvc data-database-pg1-0 -o jsonpath={.spec.volumeName}";
        let volume = namespace.kubectl(volume).await?;
        let folder = format!("get pv {volume} -o jsonpath={{.spec.local.path}}");
        let data = Path::new(&namespace.kubectl(&folder).await?).join("pgdata");
        let (signal, owner) = (data.join("standby.signal"), data.metadata()?);
        fs::write(&signal, "")?;
        chown(&signal, Some(owner.uid()), Some(owner.gid()))?;

        namespace.kubectl("delete quota no-pods").await?;
        namespace.start(&manifest()?).await?;
        ledger
            .verify(&database.access("uri").await?)
            .await
            .map(drop)
    })
    .await
}

fn manifest() -> Result<Value> {
    with(fixture("database")?, "/spec/postgres/standbys", json!(1))
}

/// Afterwards the quota `no-pods` keeps all nodes from starting.
async fn leave_only_claims_and_secrets(namespace: &TestNamespace) -> Result<(Database, Ledger)> {
    namespace.start(&manifest()?).await?;
    let database = Database::of(namespace, "database");
    let ledger = Ledger::create(&database.connect("uri").await?).await?;
    database.request_switchover().await?;
    eventually(WAIT_MAX, "node 1 is the primary", async || {
        let primary = database.primary().await?.name_any();
        ensure!(primary == "database-pg1-0", "{primary} is");
        Ok(())
    })
    .await?;
    database.has_quorum(1).await?;
    namespace
        .kubectl("create quota no-pods --hard=pods=0")
        .await?;
    namespace
        .kubectl("wait quota/no-pods --for=jsonpath={.status.hard.pods}=0")
        .await?;
    namespace.kubectl("delete pod database-0").await?;
    ledger.write_some(&database.access("uri").await?).await?;
    namespace.kubectl("delete databasetier database").await?;
    namespace.no_pod_is_left().await?;
    namespace
        .kubectl("delete configmap --selector=orlop.dev/patroni")
        .await?;
    Ok((database, ledger))
}
