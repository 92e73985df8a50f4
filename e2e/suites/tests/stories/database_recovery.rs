//! A database survives the loss of its primary, and goes back to an earlier time.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use kube::{ResourceExt as _, api::ListParams};
use orlop_crds::restore::RestorePhase;
use orlop_suites::{
    WAIT_MAX,
    database::{Database, Ledger},
    eventually, figure_seconds, fixture, in_namespace,
};
use serde_json::json;
use tokio::time::Instant;

#[tokio::test]
async fn a_database_gets_standbys_survives_a_killed_primary_and_is_restored_to_before_that()
-> Result<()> {
    in_namespace("recovery", async |namespace| {
        let mut manifest = fixture("database")?;
        namespace.start(&manifest).await?;
        let database = Database::of(namespace, "database");
        let ledger = Ledger::create(&database.connect("uri").await?).await?;
        // The address and the password from before the standbys.
        let access = database.access("uri").await?;

        manifest["spec"]["postgres"]["standbys"] = json!(2);
        manifest["spec"]["backup"] = json!({});
        namespace.apply(&manifest).await?;
        database.has_nodes(3).await?;
        database.reports_protection("Available", "").await?;
        database.has_quorum(2).await?;
        spreads_and_reads(&database).await?;

        let writer = ledger.writer(access.clone());
        let moment = ledger.next_moment().await?;
        figure_seconds("recovery.failover", database.kill_primary(&ledger).await?);
        drop(writer);
        let rows = ledger.verify(&access).await?;
        ensure!(
            rows.last() > Some(&moment.last),
            "no row is newer than the moment"
        );

        let too_early = json!({"to": {"time": "2020-01-01T00:00:00Z"}});
        let refusal = database
            .restore("too-early", too_early, RestorePhase::Refused)
            .await?;
        ensure!(refusal.contains("the store reaches from"), "{refusal}");

        let (began, spec) = (Instant::now(), json!({"to": {"time": moment.time}}));
        database
            .restore("earlier", spec, RestorePhase::Succeeded)
            .await?;
        figure_seconds("recovery.restore", began.elapsed());
        Ledger::verify_restored(&access, &rows, moment).await?;
        database.has_nodes(3).await?;
        database.has_quorum(2).await?;
        Ledger::verify_restored(&database.access("read-uri").await?, &rows, moment).await
    })
    .await
}

async fn spreads_and_reads(database: &Database) -> Result<()> {
    let nodes = ListParams::default().labels("orlop.dev/patroni");
    let zones = database.namespace.pod_zones(&nodes).await?;
    let distinct: BTreeSet<_> = zones.values().collect();
    ensure!(distinct.len() == 3, "the nodes are in {zones:?}");
    let primary = database.primary().await?.name_any();
    ensure!(primary == "database-0", "{primary} is the primary");
    eventually(WAIT_MAX, "a standby answers reads", async || {
        let client = database.connect("read-uri").await?;
        let row = client
            .query_one("select pg_is_in_recovery() from ledger limit 1", &[])
            .await?;
        ensure!(row.try_get::<_, bool>(0)?, "the primary answers");
        Ok(())
    })
    .await
}
