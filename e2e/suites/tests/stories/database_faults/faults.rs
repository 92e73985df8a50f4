//! Faults of a database heal, or its status names their cause and their fix.

use std::{io, path::Path, time::Duration};

use anyhow::{Context as _, Result, ensure};
use orlop_contract::postgres::DATA_DIR;
use orlop_crds::restore::RestorePhase;
use orlop_suites::{
    TestNamespace, WAIT_MAX,
    database::{
        Database, Ledger, SmallVolume,
        bucket::{Bucket, KEY, PASSPHRASE},
        small::{FILL, manifest, start},
    },
    eventually, in_namespace, observe_for,
    process::{self, Paused},
    readiness, ready_object, wait_for_reason,
};
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs SeaweedFS: cargo xtask soak database"]
async fn wrong_keys_of_the_store_are_named_and_the_archive_catches_up() -> Result<()> {
    in_namespace("wrong-keys", async |namespace| {
        let bucket = Bucket::start(namespace).await?;
        let backup = json!({"store": bucket.store("/database")});
        let (database, ledger) = start(namespace, &manifest("database", 0, Some(backup))?).await?;
        database.reports_protection("Available", "").await?;
        let access = database.access("uri").await?;

        bucket.give_keys(namespace, "wrong", PASSPHRASE).await?;
        database
            .reports_protection("CredentialsRefused", "does not accept the keys")
            .await?;
        let moment = ledger.write_some(&access).await?;
        bucket.give_keys(namespace, KEY, "wrong").await?;
        database
            .reports_protection("CredentialsRefused", "passphrase")
            .await?;
        ledger.write_some(&access).await?;
        let rows = ledger.verify(&access).await?;

        bucket.give_keys(namespace, KEY, PASSPHRASE).await?;
        database.reports_protection("Available", "").await?;
        let spec = json!({"to": {"time": moment.time}});
        database
            .restore("into-the-outage", spec, RestorePhase::Succeeded)
            .await?;
        Ledger::verify_restored(&access, &rows, moment).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn a_standby_that_has_fallen_too_far_behind_gets_a_new_copy() -> Result<()> {
    in_namespace("late-standby", async |namespace| {
        let (database, ledger) = start(namespace, &manifest("database", 1, None)?).await?;
        database.has_quorum(1).await?;
        let paused = Paused::all(&database.pods("standby").await?)?;
        let client = database.connect("uri").await?;
        eventually(
            WAIT_MAX,
            "the primary gives up the log of the standby",
            async || {
                client
                    .batch_execute(&format!("{FILL}; truncate filler"))
                    .await?;
                let lost = "select from pg_replication_slots where wal_status = 'lost'";
                ensure!(!client.query(lost, &[]).await?.is_empty(), "it keeps it");
                Ok(())
            },
        )
        .await?;
        drop(paused);

        let access = database.access("uri").await?;
        let _writer = ledger.writer(access.clone());
        database.has_quorum(1).await?;
        database.kill_primary(&ledger).await?;
        ledger.verify(&access).await.map(drop)
    })
    .await
}

/// Patroni removes the data after a rewind has failed, also if the end of its own pod was the cause.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn a_standby_that_has_ended_during_the_removal_of_its_data_gets_a_new_copy() -> Result<()> {
    in_namespace("half-removed", async |namespace| {
        let (database, ledger) = start(namespace, &manifest("database", 1, None)?).await?;
        damage_standby(&database, |data| {
            std::fs::remove_file(data.join("PG_VERSION"))
        })
        .await?;

        database.has_quorum(1).await?;
        ledger
            .verify(&database.access("read-uri").await?)
            .await
            .map(drop)
    })
    .await
}

/// `pg_rewind` leaves such a label, and the primary may have reused the log that it names.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn a_standby_that_waits_for_a_lost_part_of_the_log_at_its_start_gets_a_new_copy() -> Result<()>
{
    const LABEL: &str = "START WAL LOCATION: 0/1000028 (file 000000010000000000000001)\n\
        CHECKPOINT LOCATION: 0/1000028\nBACKUP METHOD: pg_rewind\nBACKUP FROM: standby\n";
    standby_is_copied_again("rewound", "backup_label", LABEL).await
}

/// Writes a file into the data of a standby, with which it cannot start.
async fn standby_is_copied_again(name: &str, file: &str, content: &str) -> Result<()> {
    in_namespace(name, async |namespace| {
        let (database, ledger) = start(namespace, &manifest("database", 1, None)?).await?;
        damage_standby(&database, |data| std::fs::write(data.join(file), content)).await?;

        let access = database.access("read-uri").await?;
        observe_for(Duration::from_secs(150), "a standby that cannot start").await;
        let client = database.connect("uri").await?;
        let slots = "select from pg_replication_slots where active";
        ensure!(
            client.query(slots, &[]).await?.is_empty(),
            "the standby has started"
        );
        database.has_quorum(1).await?;
        ledger.verify(&access).await.map(drop)
    })
    .await
}

/// Changes the data directory of a standby that has caught up, and kills its pod, so that it starts from that data.
async fn damage_standby(
    database: &Database,
    damage: impl FnOnce(&Path) -> io::Result<()>,
) -> Result<()> {
    database.has_quorum(1).await?;
    let standby = database
        .pods("standby")
        .await?
        .pop()
        .context("no standby")?;
    damage(&process::path(&standby, DATA_DIR)?)?;
    process::kill(&standby)?;
    database.namespace.replace_killed(&standby).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn a_standby_whose_replay_fails_at_each_start_gets_a_new_copy() -> Result<()> {
    // PostgreSQL reads this file before its replay, and ends if it is damaged. Only a checkpoint writes it.
    standby_is_copied_again("damaged", "pg_logical/replorigin_checkpoint", "damaged").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "mounts a file system: cargo xtask soak database"]
async fn a_full_volume_is_named_and_the_database_returns_when_it_has_grown() -> Result<()> {
    in_namespace("full-volume", async |namespace| {
        SmallVolume::with(namespace, async |volume| {
            fills_and_grows(namespace, volume).await
        })
        .await
    })
    .await
}

async fn fills_and_grows(namespace: &TestNamespace, volume: SmallVolume<'_>) -> Result<()> {
    let mut manifest = manifest("database", 0, None)?;
    volume.give_to(&mut manifest);
    let (database, ledger) = start(namespace, &manifest).await?;
    let (access, client) = (
        database.access("uri").await?,
        database.connect("uri").await?,
    );
    let _writer = ledger.writer(access.clone());

    eventually(
        WAIT_MAX,
        "the volume is reported as nearly full",
        async || {
            let message = readiness(&ready_object(namespace, &manifest, WAIT_MAX).await?)?.message;
            if !message.contains("nearly full") {
                client.batch_execute(&FILL.replace("10000", "1000")).await?;
            }
            ensure!(message.contains("nearly full"), "{message}");
            Ok(())
        },
    )
    .await?;
    while client.batch_execute(FILL).await.is_ok() {}
    wait_for_reason(
        namespace,
        &manifest,
        "DiskFull",
        &["raise `postgres.storage`"],
        WAIT_MAX,
    )
    .await?;

    volume.resize(512)?;
    ready_object(namespace, &manifest, WAIT_MAX).await?;
    ledger.next_moment().await?;
    ledger.verify(&access).await.map(drop)
}
