//! Orlop replays MongoDB's log with its own code, so its result is compared with that of a real secondary.

use anyhow::{Result, ensure};
use futures::future::try_join;
use orlop_crds::restore::RestorePhase::Succeeded;
use orlop_suites::{DocumentHistory, database::Database, figure, in_namespace, with};
use serde_json::json;

use super::DATABASE;
use crate::databases::restores::seeded;

const ROUNDS: u32 = 3;
const OPERATIONS: u32 = 700;

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak documents"]
async fn a_restore_of_generated_operations_equals_a_secondary() -> Result<()> {
    in_namespace("mongo-replay", async |namespace| {
        let app = DocumentHistory::application(&json!({"members": 3}), &json!({}))?;
        let history = DocumentHistory::start(namespace, &app).await?;
        let (database, mut random) = (Database::of(namespace, DATABASE), seeded()?);
        database.reports_protection("Available", "").await?;
        let (mut moments, mut accepted) = (Vec::new(), 0);
        for round in 0..ROUNDS {
            // The dump has some of the operations beside it. Later ones are only in the log.
            let (name, beside) = (
                format!("round-{round}"),
                history.generate(random(), OPERATIONS, false),
            );
            accepted += try_join(beside, database.back_up(&name)).await?.0;
            accepted += history.generate(random(), OPERATIONS, true).await?;
            moments.push((
                history.state_of_secondaries().await?,
                DocumentHistory::next_second().await?,
            ));
        }
        ensure!(
            accepted > ROUNDS * OPERATIONS,
            "only {accepted} operations were accepted"
        );
        figure("documents.replay.operations", accepted, "operations");
        for (round, (state, time)) in moments.into_iter().enumerate() {
            let spec = json!({"to": {"time": time}, "confirmed": true});
            database
                .restore(&format!("round-{round}"), spec, Succeeded)
                .await?;
            history.has_state(&state).await?;
        }
        Ok(())
    })
    .await
}

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak documents"]
async fn the_last_writes_of_a_deleted_database_reach_the_store() -> Result<()> {
    in_namespace("mongo-deleted", async |namespace| {
        let app = DocumentHistory::application(&json!({"members": 3}), &json!({}))?;
        let app = with(app, "/spec/databases/0/deletion", json!("Delete"))?;
        let history = DocumentHistory::start(namespace, &app).await?;
        let database = Database::of(namespace, DATABASE);
        database.reports_protection("Available", "").await?;
        history.generate(seeded()?(), 100, true).await?;
        let state = history.state().await?;

        namespace
            .kubectl("delete appplatform app --cascade=orphan")
            .await?;
        database.delete_with_volumes("background").await?;
        // The client's pod has the password of the deleted database.
        namespace
            .kubectl("delete appservices --all --cascade=foreground")
            .await?;
        database.request_restore("back", json!({})).await?;
        DocumentHistory::start(namespace, &app)
            .await?
            .has_state(&state)
            .await
    })
    .await
}
