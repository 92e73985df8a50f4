//! A restore gives exactly the rows that the database had at its target.

use std::{collections::BTreeSet, time::Duration};

use anyhow::{Result, ensure};
use futures::future::try_join;
use jiff::Timestamp;
use kube::api::DeleteParams;
use orlop_crds::{DatabaseTier, database_tier::RestoreStep, restore::RestorePhase::Succeeded};
use orlop_suites::{
    Operator, WAIT_MAX,
    database::{
        Database, Ledger, Moment,
        bucket::{Bucket, KEY, PASSPHRASE},
    },
    eventually, figure_seconds, in_namespace, observe_for, soak_value,
};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{manifest, start};

/// Moments to which each database is restored.
const MOMENTS: &str = "ORLOP_RESTORES";
/// Seed of their distances and their order.
const SEED: &str = "ORLOP_SEED";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn random_moments_come_back_from_a_volume_while_the_operator_is_killed_at_each_step()
-> Result<()> {
    in_namespace("volume-restores", async |namespace| {
        let (database, ledger) =
            start(namespace, &manifest("database", 1, Some(json!({})))?).await?;
        let (moments, rows) = history(&database, &ledger).await?;
        let access = database.access("uri").await?;
        for (number, moment) in moments.iter().enumerate() {
            let name = format!("moment-{number}");
            let restored = database.restore(&name, to(*moment), Succeeded);
            // Every kill costs the time until the Lease has expired.
            if number < 2 {
                try_join(restored, kill_at_each_step(&database, &name)).await?;
            } else {
                restored.await?;
            }
            Ledger::verify_restored(&access, &rows, *moment).await?;
        }
        database.has_nodes(2).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs SeaweedFS: cargo xtask soak database"]
async fn random_moments_come_back_from_a_bucket_also_in_an_empty_namespace() -> Result<()> {
    in_namespace("bucket-restores", async |namespace| {
        let bucket = Bucket::start(namespace).await?;
        let backup = json!({"store": bucket.store("/first")});
        let (database, ledger) = start(namespace, &manifest("database", 0, Some(backup))?).await?;
        let (moments, rows) = history(&database, &ledger).await?;
        let (access, began) = (database.access("uri").await?, Instant::now());
        for (number, moment) in moments.iter().enumerate() {
            database
                .restore(&format!("moment-{number}"), to(*moment), Succeeded)
                .await?;
            Ledger::verify_restored(&access, &rows, *moment).await?;
        }
        figure_seconds(
            "restore.bucket",
            began.elapsed() / u32::try_from(moments.len())?,
        );
        namespace
            .api::<DatabaseTier>()
            .delete("database", &DeleteParams::default())
            .await?;

        in_namespace("bucket-only", async |empty| {
            bucket.give_keys(empty, KEY, PASSPHRASE).await?;
            let (copy, moment) = (Database::of(empty, "copy"), moments[0]);
            let mut spec = to(moment);
            spec["from"] = json!({"store": bucket.store("/first")});
            copy.request_restore("from-bucket", spec.clone()).await?;
            let backup = json!({"store": bucket.store("/second")});
            empty.apply(&manifest("copy", 1, Some(backup))?).await?;
            copy.restore("from-bucket", spec, Succeeded).await?;
            copy.has_nodes(2).await?;
            Ledger::verify_restored(&copy.access("uri").await?, &rows, moment).await?;
            copy.reports_protection("Available", "").await
        })
        .await
    })
    .await
}

fn to(moment: Moment) -> Value {
    json!({"to": {"time": moment.time}, "confirmed": true})
}

/// Random numbers. It prints their seed.
pub(crate) fn seeded() -> Result<impl FnMut() -> u64> {
    let mut state = soak_value(SEED, Timestamp::now().as_second().unsigned_abs())?;
    println!("{SEED}={state}");
    Ok(move || {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        state >> 33
    })
}

/// Writes for a while, with pauses. Returns moments of both phases in a random order, and all rows.
async fn history(database: &Database, ledger: &Ledger) -> Result<(Vec<Moment>, BTreeSet<i64>)> {
    database.reports_protection("Available", "").await?;
    let mut random = seeded()?;
    let (access, mut moments) = (database.access("uri").await?, Vec::new());
    for number in 0..soak_value(MOMENTS, 10)? {
        let writer = ledger.writer(access.clone());
        observe_for(Duration::from_millis(1000 + random() % 2000), "writes").await;
        let moment = if number % 2 == 0 {
            ledger.next_moment().await?
        } else {
            drop(writer);
            observe_for(
                Duration::from_millis(1000 + random() % 2000),
                "an idle database",
            )
            .await;
            ledger.idle_moment()
        };
        moments.push((random(), moment));
    }
    moments.sort_by_key(|(order, _)| *order);
    let moments = moments.into_iter().map(|(_, moment)| moment).collect();
    Ok((moments, ledger.verify(&access).await?))
}

/// Kills the operator when the Restore is created, and each time that it has recorded a step.
pub(crate) async fn kill_at_each_step(database: &Database, name: &str) -> Result<()> {
    let operator = Operator::of(&database.namespace.cluster);
    let mut last = None;
    while last != Some(RestoreStep::Ended) {
        operator.kill().await?;
        last = eventually(WAIT_MAX, "the next step is recorded", async || {
            let record = database
                .status()
                .await?
                .restore
                .filter(|it| it.name == name);
            let step = record.map(|record| record.step);
            ensure!(step != last, "it is still {last:?}");
            Ok(step)
        })
        .await?;
    }
    operator.kill().await
}
