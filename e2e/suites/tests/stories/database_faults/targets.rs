//! Each sort of target of a Restore, and the drill.

use anyhow::{Context as _, Result, ensure};
use kube::{ResourceExt as _, api::DeleteParams};
use orlop_crds::{
    DatabaseTier, Restore,
    restore::RestorePhase::{Refused, Succeeded},
};
use orlop_suites::{
    WAIT_MAX,
    database::{
        Database, Ledger,
        small::{backup, manifest, start},
    },
    eventually, in_namespace,
};
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn points_backups_and_replaced_data_come_back_and_no_restore_runs_twice() -> Result<()> {
    in_namespace("restore-targets", async |namespace| {
        let (database, ledger) =
            start(namespace, &manifest("database", 0, Some(json!({})))?).await?;
        let access = database.access("uri").await?;
        namespace.start(&backup()).await?;
        let at_backup = ledger.idle_moment();
        let at_point = ledger.write_some(&access).await?;
        let client = database.connect("uri").await?;
        client
            .batch_execute("select pg_create_restore_point('it''s $(HOME)')")
            .await?;
        let at_end = ledger.write_some(&access).await?;
        let rows = ledger.verify(&access).await?;
        let has = async |moment| Ledger::verify_restored(&access, &rows, moment).await;

        let point = json!({"to": {"point": "it's $(HOME)"}});
        database.restore("point", point.clone(), Succeeded).await?;
        has(at_point).await?;
        database
            .restore("undo", json!({"from": {"oldData": "point"}}), Succeeded)
            .await?;
        has(at_end).await?;
        // As Argo CD does with a Restore that stays in Git.
        let (restores, pod) = (namespace.api::<Restore>(), database.primary().await?.uid());
        restores.delete("point", &DeleteParams::default()).await?;
        let result = database.restore("point", point, Succeeded).await?;
        ensure!(result.contains("has run"), "{result}");
        ensure!(
            database.primary().await?.uid() == pod,
            "the database was stopped"
        );
        has(at_end).await?;
        database
            .restore("unknown", json!({"to": {"point": "never"}}), Refused)
            .await?;

        database
            .request_restore(
                "undo",
                json!({"from": {"oldData": "point"}, "confirmed": true}),
            )
            .await?;
        eventually(WAIT_MAX, "the replaced data is deleted", async || {
            let old_data = database.status().await?.old_data;
            ensure!(old_data.is_empty(), "{old_data:?}");
            Ok(())
        })
        .await?;

        namespace
            .api::<DatabaseTier>()
            .delete("database", &DeleteParams::default())
            .await?;
        let copy = Database::of(namespace, "copy");
        let spec = json!({"to": {"backup": "manual"}});
        copy.request_restore("after-deletion", spec.clone()).await?;
        namespace.apply(&manifest("copy", 0, None)?).await?;
        copy.restore("after-deletion", spec, Succeeded).await?;
        let access = copy.access("uri").await.context("the copy")?;
        Ledger::verify_restored(&access, &rows, at_backup).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn a_drill_reports_whether_the_restored_data_passes_its_query() -> Result<()> {
    in_namespace("drill", async |namespace| {
        let drill = json!({"schedule": "* * * * *", "query": "select count(*) > 100 from ledger"});
        let backup = json!({"restoreDrill": drill});
        let (database, ledger) = start(namespace, &manifest("database", 0, Some(backup))?).await?;
        database
            .reports_protection("RestoreFailed", "the query returns false")
            .await?;
        ledger.write_some(&database.access("uri").await?).await?;
        database.reports_protection("Available", "").await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn earlier_times_and_backups_stay_reachable_after_a_restore_from_an_unrelated_database()
-> Result<()> {
    in_namespace("unrelated", async |namespace| {
        namespace
            .apply(&manifest("other", 0, Some(json!({})))?)
            .await?;
        let (database, ledger) =
            start(namespace, &manifest("database", 0, Some(json!({})))?).await?;
        let access = database.access("uri").await?;
        database.back_up("own").await?;
        let at_backup = ledger.idle_moment();
        let at_time = ledger.write_some(&access).await?;
        ledger.write_some(&access).await?;
        let rows = ledger.verify(&access).await?;

        Database::of(namespace, "other")
            .reports_protection("Available", "")
            .await?;
        let foreign = json!({"from": {"database": "other"}});
        for (name, to, moment) in [
            ("time", json!({"time": at_time.time}), at_time),
            ("backup", json!({"backup": "own"}), at_backup),
        ] {
            database
                .restore(&format!("foreign-{name}"), foreign.clone(), Succeeded)
                .await?;
            // Now the store has received the other database.
            database.back_up(&format!("foreign-{name}")).await?;
            database.restore(name, json!({"to": to}), Succeeded).await?;
            Ledger::verify_restored(&access, &rows, moment).await?;
        }
        database.reports_protection("Available", "").await
    })
    .await
}
