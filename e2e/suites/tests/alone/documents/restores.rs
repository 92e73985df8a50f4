//! A restore gives exactly the documents that the database had at its target, on all shards.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use kube::api::DeleteParams;
use orlop_crds::{
    DatabaseTier, Restore,
    database_tier::RestoreStep,
    restore::RestorePhase::{Failed, Refused, Succeeded},
};
use orlop_suites::{
    DocumentHistory, WAIT_MAX,
    database::{
        Database,
        bucket::{Bucket, KEY, PASSPHRASE},
    },
    eventually, figure, figure_seconds, in_namespace, observe_for, process, with,
};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{DATABASE, changes::CHANGED_WITHIN, shards::hashed};
use crate::databases::restores::{kill_at_each_step, seeded};

const MOMENTS: u32 = 5;

fn sharded(shards: u8) -> Value {
    json!({"shards": shards, "collections": [hashed("app", "accounts"), hashed("app", "transfers")]})
}

fn to(time: Timestamp) -> Value {
    json!({"to": {"time": time}, "confirmed": true})
}

#[tokio::test]
#[ignore = "kills the operator: cargo xtask soak documents"]
async fn five_random_moments_come_back_with_whole_transfers_between_shards() -> Result<()> {
    in_namespace("mongo-moments", async |namespace| {
        let app = DocumentHistory::application(&sharded(2), &json!({}))?;
        let history = DocumentHistory::start(namespace, &app).await?;
        let (database, mut random) = (Database::of(namespace, DATABASE), seeded()?);
        database.back_up("empty").await?;
        let choose = async {
            let mut moments = Vec::new();
            for number in 0..MOMENTS {
                // The later moments start from dumps that were made during transfers.
                if number == 2 {
                    database.back_up("busy").await?;
                }
                observe_for(Duration::from_millis(1000 + random() % 5000), "transfers").await;
                moments.push((random(), DocumentHistory::next_second().await?));
            }
            observe_for(Duration::from_secs(2), "transfers after the last moment").await;
            Ok(moments)
        };
        let mut moments = history.with_transfers(choose).await?;
        moments.sort();

        let (mut under_way, mut took) = (0, Vec::new());
        for (number, (_, time)) in moments.into_iter().enumerate() {
            let (name, began) = (format!("moment-{number}"), Instant::now());
            let restored = database.restore(&name, to(time), Succeeded);
            // Every kill costs the time until the Lease has expired.
            if number == 0 {
                try_join(restored, kill_at_each_step(&database, &name)).await?;
            } else {
                restored.await?;
            }
            took.push(began.elapsed());
            let found = history.has_transfers_of(time).await?;
            ensure!(found.shards == 2, "the transfers span no shards: {found:?}");
            under_way += found.under_way;
        }
        ensure!(under_way > 0, "no moment was within a transaction");
        took.sort();
        figure_seconds("documents.restore.two-shards", took[took.len() / 2]);
        figure("documents.restore.under-way", under_way, "transactions");
        has_no_old_data(&database).await?;
        database.reports_protection("Available", "").await
    })
    .await
}

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak documents"]
async fn a_backup_with_other_shards_than_the_database_comes_back_and_passes_its_drill() -> Result<()>
{
    let test = in_namespace("mongo-reshaped", async |namespace| {
        let database = Database::of(namespace, DATABASE);
        let app = DocumentHistory::application(&json!({}), &json!({}))?;
        let history = DocumentHistory::start(namespace, &app).await?;
        history.add_shapes("plain").await?;
        database.back_up("without-shards").await?;
        let without_shards = history.state().await?;

        let app = DocumentHistory::application(&sharded(2), &json!({}))?;
        namespace.start(&app).await?;
        database.has_nodes(4).await?;
        let history = DocumentHistory::start(namespace, &app).await?;
        database.back_up("two-shards").await?;
        let transfers = history.with_transfers(async {
            observe_for(Duration::from_secs(3), "transfers").await;
            Ok(())
        });
        transfers.await?;
        let (state, time) = (
            history.state().await?,
            DocumentHistory::next_second().await?,
        );
        database.back_up("with-transfers").await?;

        // The operator then removes the second shard again.
        namespace
            .apply(&DocumentHistory::application(&sharded(1), &json!({}))?)
            .await?;
        has_one_shard(&database).await?;
        database.restore("more-shards", to(time), Succeeded).await?;
        history.has_state(&state).await?;
        has_one_shard(&database).await?;
        history.has_state(&state).await?;

        let drill = |query: &str| {
            let drill = json!({"restoreDrill": {"schedule": "* * * * *", "query": query}});
            DocumentHistory::application(&sharded(1), &drill)
        };
        database.reports_protection("Available", "").await?;
        namespace
            .start(&drill(r#"{"count": "transfers", "query": {"_id": -1}}"#)?)
            .await?;
        database
            .reports_protection("RestoreFailed", "found nothing")
            .await?;
        namespace
            .start(&drill(
                r#"{"find": "transfers", "filter": {"_id": {"$gte": 0}}}"#,
            )?)
            .await?;
        database.reports_protection("Available", "").await?;

        namespace
            .start(&DocumentHistory::application(
                &json!({"shards": 1}),
                &json!({"keep": "48h"}),
            )?)
            .await?;
        let spec = json!({"to": {"backup": "without-shards"}});
        database.restore("fewer-shards", spec, Succeeded).await?;
        history.has_state(&without_shards).await
    });
    Box::pin(test).await
}

#[tokio::test]
#[ignore = "needs SeaweedFS: cargo xtask soak documents"]
async fn an_isolated_replica_set_comes_back_from_a_bucket_and_no_restore_loses_its_data()
-> Result<()> {
    let test = in_namespace("mongo-bucket", async |namespace| {
        let (bucket, database) = (
            Bucket::start(namespace).await?,
            Database::of(namespace, DATABASE),
        );
        let app = DocumentHistory::application(
            &json!({"members": 3}),
            &json!({"store": bucket.store("/first")}),
        )?;
        let history =
            DocumentHistory::start(namespace, &with(app, "/spec/isolated", json!(true))?).await?;
        database.reports_protection("Available", "").await?;
        let time = history
            .with_transfers(moment_after_a_failover(&database))
            .await?;
        let at_end = history.state().await?;

        let early = json!({"to": {"time": "2020-01-01T00:00:00Z"}});
        let result = database.restore("too-early", early, Refused).await?;
        ensure!(result.contains("the first reachable time"), "{result}");
        fail_while_loading(&database, &bucket, time).await?;
        history.has_state(&at_end).await?;

        let spec = json!({"to": {"time": time}});
        database.restore("back", spec.clone(), Succeeded).await?;
        history.has_transfers_of(time).await?;
        let restored = history.state().await?;
        // As Argo CD does with a Restore that stays in Git.
        namespace
            .api::<Restore>()
            .delete("back", &DeleteParams::default())
            .await?;
        let result = database.restore("back", spec, Succeeded).await?;
        ensure!(result.contains("has run"), "{result}");
        let undo = json!({"from": {"oldData": "back"}, "confirmed": true});
        database.restore("undo", undo, Succeeded).await?;
        history.has_state(&at_end).await?;
        has_no_old_data(&database).await?;
        database.reports_protection("Available", "").await?;

        bucket.give_keys(namespace, KEY, "wrong").await?;
        database
            .reports_protection("CredentialsRefused", "passphrase")
            .await?;
        in_namespace("mongo-bucket-only", async |empty| {
            bucket.give_keys(empty, KEY, PASSPHRASE).await?;
            let (copy, mut spec) = (Database::of(empty, DATABASE), to(time));
            spec["from"] = json!({"store": bucket.store("/first")});
            copy.request_restore("from-bucket", spec).await?;
            let app = DocumentHistory::application(
                &json!({}),
                &json!({"store": bucket.store("/second")}),
            )?;
            DocumentHistory::start(empty, &app)
                .await?
                .has_state(&restored)
                .await?;
            copy.reports_protection("Available", "").await
        })
        .await
    });
    Box::pin(test).await
}

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak documents"]
async fn a_database_that_is_deleted_during_a_restore_has_all_of_the_backup_or_of_its_old_data()
-> Result<()> {
    let test = in_namespace("mongo-interrupted", async |namespace| {
        let app = DocumentHistory::application(&json!({}), &json!({}))?;
        let history = DocumentHistory::start(namespace, &app).await?;
        let database = Database::of(namespace, DATABASE);
        history.add_shapes("early").await?;
        database.back_up("early").await?;
        let early = history.state().await?;
        history.add_shapes("late").await?;
        let late = history.state().await?;

        let spec = json!({"to": {"backup": "early"}});
        database.request_restore("given-up", spec.clone()).await?;
        delete_while_loading(&database, "given-up").await?;
        let restores = namespace.api::<Restore>();
        restores
            .delete("given-up", &DeleteParams::default())
            .await?;
        namespace.start(&app).await?;
        history.has_state(&late).await?;

        database.request_restore("resumed", spec.clone()).await?;
        delete_while_loading(&database, "resumed").await?;
        database.restore("resumed", spec, Succeeded).await?;
        history.has_state(&early).await?;

        // Nothing is left that a later deletion would take for an unfinished restore.
        history.add_shapes("last").await?;
        let last = history.state().await?;
        delete(&database).await?;
        database.has_nodes(1).await?;
        history.has_state(&last).await?;

        // The old data has outlived two deletions, and its undo outlives a third one.
        let undo = json!({"from": {"oldData": "resumed"}});
        database.request_restore("undo", undo.clone()).await?;
        database.reaches_step("undo", RestoreStep::Moving).await?;
        delete(&database).await?;
        database.restore("undo", undo, Succeeded).await?;
        history.has_state(&late).await
    });
    Box::pin(test).await
}

async fn delete_while_loading(database: &Database, restore: &str) -> Result<()> {
    database
        .reaches_step(restore, RestoreStep::Replacing)
        .await?;
    delete(database).await
}

/// Deletes the DatabaseTier, and waits until its application has created it again.
async fn delete(database: &Database) -> Result<()> {
    let tiers = database.namespace.api::<DatabaseTier>();
    let deleted = tiers.get(DATABASE).await?.metadata.uid;
    tiers.delete(DATABASE, &DeleteParams::default()).await?;
    eventually(WAIT_MAX, "a new DatabaseTier exists", async || {
        let present = tiers.get(DATABASE).await?.metadata.uid;
        ensure!(present != deleted, "the old one is still there");
        Ok(())
    })
    .await
}

/// Kills the primary, and returns a time at which its successor has worked for a while.
async fn moment_after_a_failover(database: &Database) -> Result<Timestamp> {
    let name = database
        .status()
        .await?
        .primary
        .context("there is no primary")?
        .pod;
    let primary = database.namespace.api::<Pod>().get(&name).await?;
    process::kill(&primary)?;
    database.namespace.replace_killed(&primary).await?;
    database.has_nodes(3).await?;
    let time = DocumentHistory::next_second().await?;
    observe_for(Duration::from_secs(2), "transfers after the moment").await;
    Ok(time)
}

/// Lets a Restore fail when an empty database has replaced the data, and waits until the data is back.
async fn fail_while_loading(database: &Database, bucket: &Bucket, time: Timestamp) -> Result<()> {
    database.request_restore("failing", to(time)).await?;
    eventually(WAIT_MAX, "the restore has begun", async || {
        database.status().await?.restore.context("it has no record")
    })
    .await?;
    bucket
        .give_keys(&database.namespace, "wrong", PASSPHRASE)
        .await?;
    let result = database.restore("failing", to(time), Failed).await?;
    ensure!(result.contains("403"), "{result}");
    database
        .reports_protection("CredentialsRefused", "the keys")
        .await?;
    bucket
        .give_keys(&database.namespace, KEY, PASSPHRASE)
        .await?;
    database.reports_protection("Available", "").await
}

/// Each collection without a key needs most of a minute to leave a shard.
async fn has_one_shard(database: &Database) -> Result<()> {
    eventually(CHANGED_WITHIN, "one shard is left", async || {
        let sharding = database.status().await?.sharding;
        ensure!(
            sharding.as_ref().is_some_and(|it| it.shards == 1),
            "{sharding:?}"
        );
        Ok(())
    })
    .await?;
    database.has_nodes(3).await
}

async fn has_no_old_data(database: &Database) -> Result<()> {
    eventually(WAIT_MAX, "the replaced data is deleted", async || {
        let old_data = database.status().await?.old_data;
        ensure!(old_data.is_empty(), "{old_data:?}");
        Ok(())
    })
    .await
}
