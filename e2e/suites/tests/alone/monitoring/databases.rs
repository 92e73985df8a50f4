//! The alerts of standbys, backups and volumes.

use std::fs;

use anyhow::{Context as _, Result};
use orlop_suites::{
    database::{Database, Ledger, SmallVolume, connect, socket_of},
    fixture, in_namespace,
    process::Paused,
};
use serde_json::json;

use super::{LONG_RELEASE_SECS, faults, monitor};

/// Writes about 100 MB to the log.
const MUCH_LOG: &str = "select count(pg_logical_emit_message(false, 'test', repeat('x', 1000000))) \
    from generate_series(1, 100)";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Prometheus: cargo xtask soak monitoring"]
async fn alerts_fire_while_a_standby_or_the_backup_server_falls_behind() -> Result<()> {
    in_namespace("database-alerts", async |namespace| {
        let mut manifest = fixture("database")?;
        manifest["spec"]["postgres"]["standbys"] = json!(1);
        manifest["spec"]["postgres"]["storage"] = json!("2Gi");
        manifest["spec"]["postgres"]["parameters"] = json!({"max_standby_streaming_delay": "-1"});
        manifest["spec"]["backup"] = json!({});
        namespace.start(&manifest).await?;
        let database = Database::of(namespace, "database");
        database.reports_protection("Available", "").await?;
        let (_, prometheus) = monitor(namespace, LONG_RELEASE_SECS).await?;

        // A query on the standby keeps it from replaying the lock.
        let primary = database.connect("uri").await?;
        Ledger::create(&primary).await?;
        let standby = database.pods("standby").await?.pop();
        let standby = connect(&socket_of(&standby.context("there is no standby")?)?).await?;
        let lag = async {
            standby.batch_execute("begin; select from ledger").await?;
            primary
                .batch_execute("begin; lock table ledger; commit")
                .await?;
            Ok(primary.batch_execute(MUCH_LOG).await?)
        };
        let resume = async |()| Ok(standby.batch_execute("commit").await?);
        faults::REPLAY
            .check(namespace, &prometheus, lag, resume)
            .await?;

        for (role, fault) in [("standby", faults::STANDBY), ("backup", faults::STORE)] {
            let pause = async { Paused::all(&database.pods(role).await?) };
            let resume = async |paused| {
                drop(paused);
                Ok(())
            };
            fault.check(namespace, &prometheus, pause, resume).await?;
        }
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Prometheus: cargo xtask soak monitoring"]
async fn an_alert_fires_while_a_volume_is_nearly_full() -> Result<()> {
    in_namespace("volume-alert", async |namespace| {
        SmallVolume::with(namespace, async |volume| {
            let mut manifest = fixture("database")?;
            volume.give_to(&mut manifest);
            namespace.start(&manifest).await?;
            let (_, prometheus) = monitor(namespace, LONG_RELEASE_SECS).await?;
            // With the database, nine tenths are used.
            let fill = async {
                volume.resize(512)?;
                Ok(fs::write(volume.folder.join("filler"), vec![1; 410 << 20])?)
            };
            let grow = async |()| volume.resize(1024);
            faults::VOLUME
                .check(namespace, &prometheus, fill, grow)
                .await
        })
        .await
    })
    .await
}
