//! A PostgreSQL that is deleted and applied again finishes its restore once, and can still undo it.

use anyhow::{Result, ensure};
use kube::{ResourceExt as _, api::DeleteParams};
use orlop_crds::{
    DatabaseTier,
    database_tier::RestoreStep::{Replacing, Starting},
    restore::RestorePhase::Succeeded,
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
async fn a_restore_and_its_undo_run_once_whenever_their_database_is_deleted() -> Result<()> {
    in_namespace("restore-interrupted", async |namespace| {
        let declared = manifest("database", 1, Some(json!({})))?;
        let (database, ledger) = start(namespace, &declared).await?;
        let access = database.access("uri").await?;
        namespace.start(&backup()).await?;
        let early = ledger.idle_moment();
        let late = ledger.write_some(&access).await?;
        let rows = ledger.verify(&access).await?;
        // A database without records would take node 0.
        database.has_quorum(1).await?;
        database.request_switchover().await?;
        eventually(WAIT_MAX, "node 1 is the primary", async || {
            let primary = database.primary().await?.name_any();
            ensure!(primary == "database-pg1-0", "{primary}");
            Ok(())
        })
        .await?;
        database.has_nodes(2).await?;

        let to_backup = || json!({"to": {"backup": "manual"}});
        let undo = |name| json!({"from": {"oldData": name}});
        for (name, spec, step, expected) in [
            ("first", to_backup(), Some(Starting), early),
            ("second", undo("first"), Some(Starting), late),
            ("third", undo("second"), None, early),
            ("fourth", undo("third"), Some(Replacing), late),
            ("fifth", to_backup(), Some(Replacing), early),
        ] {
            if let Some(step) = step {
                database.request_restore(name, spec.clone()).await?;
                database.reaches_step(name, step).await?;
            }
            delete(&database).await?;
            database.request_restore(name, spec.clone()).await?;
            namespace.apply(&declared).await?;
            database.restore(name, spec, Succeeded).await?;
            database.has_nodes(2).await?;
            // The new Service has another address.
            let access = database.access("uri").await?;
            Ledger::verify_restored(&access, &rows, expected).await?;
            let old_data = database.status().await?.old_data;
            let runs = old_data.iter().filter(|data| data.restore == name);
            ensure!(runs.count() == 1, "after '{name}': {old_data:?}");
        }
        Ok(())
    })
    .await
}

async fn delete(database: &Database) -> Result<()> {
    let tiers = database.namespace.api::<DatabaseTier>();
    tiers.delete("database", &DeleteParams::default()).await?;
    Ok(())
}
