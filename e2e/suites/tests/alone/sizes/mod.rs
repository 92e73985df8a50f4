//! A database with ten times the data needs about the same memory, and at most twenty times as long.
//!
//! Each engine runs twice, with a small and a large amount of rows. While a ledger writes, it gets new
//! members, loses its primary during an import, makes a backup, and is restored.

mod engines;

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Result, ensure};
use futures::future::try_join;
use k8s_openapi::api::core::v1::Pod;
use kube::{ResourceExt as _, api::ListParams};
use orlop_crds::CommonStatus as _;
use orlop_suites::{
    TestNamespace, database::Database, eventually, figure, figure_seconds, in_namespace, process,
    readiness, soak_value,
};
use tokio::{
    process::Command,
    time::{Instant, interval},
};

use self::engines::{Engine, MongoDb, Postgres};

/// Megabytes of the small run. The large one has [`FACTOR`] times as many.
const SMALL: &str = "ORLOP_SMALL_MEGABYTES";
const FACTOR: u32 = 10;
/// Each row has about 1,000 bytes.
const ROWS_IN_MEGABYTE: u32 = 1000;
const ROWS_AT_ONCE: u32 = 5000;
const STEP_MAX: Duration = Duration::from_hours(1);
/// A step that takes longer must have shown its progress. That of a restore includes restarts.
const SILENCE_MAX: Duration = Duration::from_secs(90);

/// What one run has needed.
#[derive(Default)]
struct Costs {
    times: BTreeMap<&'static str, Duration>,
    /// The most anonymous memory of one pod, by its role.
    memory: BTreeMap<String, u64>,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes ten minutes or more: cargo xtask soak sizes"]
async fn postgres_grows_linearly() -> Result<()> {
    Box::pin(compare::<Postgres>()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes twenty minutes or more: cargo xtask soak sizes"]
async fn mongodb_grows_linearly() -> Result<()> {
    Box::pin(compare::<MongoDb>()).await
}

async fn compare<E: Engine>() -> Result<()> {
    let megabytes = soak_value(SMALL, 500)?;
    let small = run::<E>("small", megabytes).await?;
    let large = run::<E>("large", megabytes * FACTOR).await?;
    for ((step, small), large) in small.times.into_iter().zip(large.times.into_values()) {
        // The small data fits into the caches of the machine.
        ensure!(
            large <= 2 * FACTOR * small,
            "the {step} takes {large:?} instead of {small:?}"
        );
    }
    for (role, large) in large.memory {
        let small = small.memory.get(&role).copied().unwrap_or_default();
        ensure!(
            large <= small * 3 / 2 + (64 << 20),
            "the pod of a {role} needs {large} bytes instead of {small}"
        );
    }
    Ok(())
}

async fn run<E: Engine>(size: &str, megabytes: u32) -> Result<Costs> {
    let (mut costs, name) = (Costs::default(), format!("{}-{size}", E::NAME));
    in_namespace(&name, async |namespace| {
        tokio::select! {
            ended = live::<E>(namespace, megabytes, &mut costs.times) => ended,
            failed = watch_memory(namespace, &mut costs.memory) => failed,
        }
    })
    .await?;
    figure(&format!("sizes.{name}.data"), megabytes, "MB");
    for (step, time) in &costs.times {
        figure_seconds(&format!("sizes.{name}.{step}"), *time);
    }
    for (role, bytes) in &costs.memory {
        figure(&format!("sizes.{name}.{role}-memory"), bytes >> 20, "MiB");
    }
    Ok(costs)
}

async fn live<E: Engine>(
    namespace: &TestNamespace,
    megabytes: u32,
    times: &mut BTreeMap<&'static str, Duration>,
) -> Result<()> {
    // A restore keeps the replaced data, and the log of the import needs room too.
    let mut engine = E::start(namespace, &format!("{}M", 2200 + 5 * megabytes)).await?;
    let (database, rows) = (
        Database::of(namespace, E::DATABASE),
        megabytes * ROWS_IN_MEGABYTE,
    );
    let tenth = rows / 10;
    import(&engine, 0, 8 * tenth).await?;

    let began = Instant::now();
    namespace.apply(&engine.with_members()?).await?;
    let messages = await_ready(&database).await?;
    times.insert("standby", shown(began, &messages, "% of the data")?);

    import(&engine, 8 * tenth, 9 * tenth).await?;
    let ((), pause) = try_join(import(&engine, 9 * tenth, rows), engine.kill_primary()).await?;
    times.insert("failover", pause);
    await_ready(&database).await?;

    let began = Instant::now();
    let output = orlop(namespace, &format!("backup {} --name whole", E::DATABASE)).await?;
    times.insert("backup", shown(began, &output, "copied")?);
    engine.has_all_writes().await?;

    let began = Instant::now();
    let output = orlop(
        namespace,
        &format!("restore {} --backup whole --yes", E::DATABASE),
    )
    .await?;
    times.insert("restore", shown(began, &output, "copied")?);
    let found = eventually(STEP_MAX, "the rows are counted", async || {
        engine.count().await
    })
    .await?;
    ensure!(found == rows, "{found} of {rows} rows are restored");
    Ok(())
}

async fn import(engine: &impl Engine, from: u32, to: u32) -> Result<()> {
    for first in (from..to).step_by(ROWS_AT_ONCE.try_into()?) {
        let rows = first..to.min(first + ROWS_AT_ONCE);
        eventually(STEP_MAX, "the rows are imported", async || {
            engine.insert(rows.clone()).await
        })
        .await?;
    }
    Ok(())
}

/// Waits until a database with several members is ready. Returns what its status has said meanwhile.
async fn await_ready(database: &Database) -> Result<String> {
    let mut messages = String::new();
    eventually(STEP_MAX, "all members are ready", async || {
        let object = database
            .namespace
            .api::<orlop_crds::DatabaseTier>()
            .get(&database.name)
            .await?;
        let is_ready = readiness(&object)?.ready;
        let status = object.status.unwrap_or_default();
        messages.extend(status.cause().map(|cause| &*cause.detail));
        ensure!(
            is_ready && status.summary.as_deref() == Some("3/3"),
            "{:?}",
            status.cause()
        );
        Ok(())
    })
    .await?;
    Ok(messages)
}

/// The time since `began`, unless a long step has never said `words`.
fn shown(began: Instant, output: &str, words: &str) -> Result<Duration> {
    let took = began.elapsed();
    ensure!(
        took < SILENCE_MAX || output.contains(words),
        "no progress was shown in {took:?}: {output}"
    );
    Ok(took)
}

/// Runs a verb of `orlop db`, and returns all that it has printed.
async fn orlop(namespace: &TestNamespace, arguments: &str) -> Result<String> {
    let (line, mut shell) = (
        format!("orlop db {arguments} -n {} 2>&1", namespace.name()),
        Command::new("bash"),
    );
    shell
        .envs(namespace.cluster.command_lines()?)
        .args(["-c", &line]);
    let output = namespace.cluster.run(shell, &line, STEP_MAX).await?;
    println!("{output}");
    Ok(output)
}

/// Records the memory of the pods that run only Orlop's programs. Fails if any pod was killed for its memory.
async fn watch_memory(namespace: &TestNamespace, peaks: &mut BTreeMap<String, u64>) -> Result<()> {
    let mut each_second = interval(Duration::from_secs(1));
    loop {
        each_second.tick().await;
        for pod in namespace.api::<Pod>().list(&ListParams::default()).await? {
            let status = serde_json::to_string(&pod.status)?;
            ensure!(
                !status.contains("OOMKilled"),
                "{} has exceeded its limit",
                pod.name_any()
            );
            let role = pod
                .labels()
                .get("orlop.dev/role")
                .filter(|role| ["backup", "restore"].contains(&role.as_str()));
            // Processes start and end all the time, so single measurements fail.
            if let Some(role) = role
                && let Ok(bytes) = process::anonymous_memory(&pod)
            {
                let peak = peaks.entry(role.clone()).or_default();
                *peak = bytes.max(*peak);
            }
        }
    }
}
