//! The benchmark of a cache that changes its size under load: `cargo xtask bench reshard`.

use std::{io::Write as _, time::Duration};

use anyhow::{Context as _, Result, ensure};
use futures::{StreamExt as _, future::try_join};
use kube::runtime::{WatchStreamExt as _, watcher};
use orlop_crds::CacheTier;
use orlop_suites::{
    Cache, Keys, LocalOperator, ProxyClient, TestNamespace, WAIT_MAX, WriteRate, figure, fixture,
    in_namespace, observe_for, with,
};
use serde_json::json;
use tokio::{
    sync::{oneshot, watch},
    time::sleep,
};

const FIXTURE: &str = "busy-cache";
/// Name in the fixture.
const CACHE: &str = "cache";
/// Keys that are stored before the first change.
const KEYS: u64 = 100_000;
/// Each connection has 25 ms for a write, so it catches up soon after a stall.
const RATE: WriteRate = WriteRate {
    per_second: 2000,
    connections: 50,
};
/// Time for which the same load runs without a change. The limits are ratios to it, so that they do not
/// depend on the machine.
const BASELINE: Duration = Duration::from_secs(30);
/// Rate of the punctual writes during a change, in percent.
const RATE_PERCENT_MIN: u128 = 95;
/// No write may wait longer than a second. On a machine that stalls also without a change, the limit is
/// `WAIT_FACTOR_MAX` times the longest of those stalls.
const WRITE_WAIT_MAX: Duration = Duration::from_secs(1);
const WAIT_FACTOR_MAX: u32 = 100;
/// Limit of one change. The fixture has room for the writes of this time.
const CHANGED_WITHIN: Duration = Duration::from_mins(8);
const SIZES: [(&str, i32); 2] = [("growth", 6), ("shrinking", 3)];

/// Times for which the operator leads without a change of the status before it is killed, in turn.
/// These kills interrupt actions. The last time lets each action end.
const RUN_TIMES: [Duration; 5] = [
    Duration::from_millis(300),
    Duration::from_millis(1100),
    Duration::from_millis(600),
    Duration::from_secs(3),
    Duration::from_secs(20),
];
/// A change records at least its start, moved slots and its end.
const KILLS_MIN: usize = 3;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "cargo xtask bench reshard"]
async fn no_write_is_lost_and_the_rate_holds_while_a_cache_is_resized_and_restarted() -> Result<()>
{
    in_namespace("reshard", async |namespace| {
        let mut bench = Bench::start(namespace, "reshard").await?;
        let cache = bench.cache.clone();
        for (name, shards) in SIZES {
            let work = resize(namespace, shards);
            bench.measure(&format!("reshard.{name}"), work).await?;
        }
        let restart = async {
            let old_nodes = cache.node_uids().await?;
            let manifest = with(fixture(FIXTURE)?, "/spec/valkey/memory", json!("160Mi"))?;
            namespace.apply(&manifest).await?;
            cache.reaches(3, 1, CHANGED_WITHIN).await?;
            cache.ensure_restarted(&old_nodes).await
        };
        bench.measure("reshard.rolling-restart", restart).await?;
        bench.finish("reshard").await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "cargo xtask bench reshard"]
async fn no_write_is_lost_and_the_rate_holds_while_the_operator_is_killed_at_each_step()
-> Result<()> {
    let test = in_namespace("reshard-kills", async |namespace| {
        let mut bench = Bench::start(namespace, "reshard.killed").await?;
        LocalOperator::replace(&namespace.cluster, async |operator| {
            for (name, shards) in SIZES {
                let name = format!("reshard.killed.{name}");
                let work = Box::pin(resize_with_kills(namespace, operator, &name, shards));
                bench.measure(&name, work).await?;
            }
            Ok(())
        })
        .await?;
        bench.finish("reshard.killed").await
    });
    Box::pin(test).await
}

/// A cache with keys. A missed goal does not end the run, so that all figures are printed.
struct Bench {
    cache: Cache,
    proxy: ProxyClient,
    stored: Vec<Keys>,
    case: &'static str,
    /// The load without a change.
    baseline: Option<Pace>,
    missed: Vec<String>,
}

#[derive(Clone, Copy)]
struct Pace {
    punctual_per_second: u128,
    longest_wait: Duration,
}

impl Bench {
    async fn start(namespace: &TestNamespace, case: &'static str) -> Result<Self> {
        namespace.apply(&fixture(FIXTURE)?).await?;
        let cache = Cache::of(namespace, CACHE);
        cache.reaches(3, 1, WAIT_MAX).await?;
        let proxy = ProxyClient::of(&cache).await?;
        let stored = vec![proxy.fill("before", KEYS).await?];
        let mut bench = Self {
            cache,
            proxy,
            stored,
            case,
            baseline: None,
            missed: Vec::new(),
        };
        let rest = async {
            observe_for(BASELINE, "the load without a change").await;
            Ok(())
        };
        bench.measure(&format!("{case}.no-change"), rest).await?;
        Ok(bench)
    }

    /// Runs a change under load, and compares the writes with the goals.
    async fn measure(&mut self, name: &str, work: impl Future<Output = Result<()>>) -> Result<()> {
        let writes = self.proxy.write_during(name, RATE, work).await?;
        let lost = self.proxy.lost(&writes.acknowledged).await?;
        figure(&format!("{name}.lost"), lost.len(), "writes");
        self.note(writes.acknowledged.ensure_none_is(&lost));
        self.note(writes.ensure_none_failed());
        let pace = Pace {
            punctual_per_second: writes.punctual as u128 * 1000 / writes.took.as_millis().max(1),
            longest_wait: writes.longest_wait,
        };
        let baseline = *self.baseline.get_or_insert(pace);
        let percent = 100 * pace.punctual_per_second / baseline.punctual_per_second.max(1);
        if percent < RATE_PERCENT_MIN {
            self.missed.push(format!(
                "{name}: the rate of punctual writes was {percent} % of that without a change"
            ));
        }
        let wait_max = WRITE_WAIT_MAX.max(baseline.longest_wait * WAIT_FACTOR_MAX);
        if pace.longest_wait > wait_max {
            let wait = pace.longest_wait;
            self.missed.push(format!(
                "{name}: a write has waited {wait:.1?}, and the limit is {wait_max:.1?}"
            ));
        }
        let step = name.rsplit('.').next().unwrap_or(name).replace('-', " ");
        record(
            self.case,
            &step,
            &[
                ("duration", writes.took.as_secs().into(), "s"),
                ("acknowledged writes", writes.per_second(), "/s"),
                ("punctual writes, against no change", percent, "%"),
                (
                    "longest wait of a write",
                    writes.longest_wait.as_millis(),
                    "ms",
                ),
                ("failed writes", writes.failed as u128, ""),
                ("lost writes", lost.len() as u128, ""),
            ],
        )?;
        self.stored.push(writes.acknowledged);
        Ok(())
    }

    /// Checks all keys again, because a change can also lose those of an earlier one.
    async fn finish(mut self, name: &str) -> Result<()> {
        let mut sum = 0;
        for keys in std::mem::take(&mut self.stored) {
            let lost = self.proxy.lost(&keys).await?;
            sum += lost.len();
            self.note(keys.ensure_none_is(&lost).context("at the end"));
        }
        figure(&format!("{name}.lost-at-the-end"), sum, "keys");
        let missed = self.missed.join("\n");
        ensure!(missed.is_empty(), "goals are missed:\n{missed}");
        Ok(())
    }

    fn note(&mut self, goal: Result<()>) {
        let missed = goal.err().map(|error| format!("{error:#}"));
        self.missed.extend(missed);
    }
}

/// Appends figures to the file from which `cargo xtask bench` makes its tables.
fn record(case: &str, step: &str, figures: &[(&str, u128, &str)]) -> Result<()> {
    let Some(path) = std::env::var_os("ORLOP_BENCH_ROWS") else {
        return Ok(());
    };
    let case = if case == "reshard" {
        "3 to 6 to 3 shards under load"
    } else {
        "with the operator killed at each step"
    };
    let mut file = std::fs::OpenOptions::new().append(true).open(path)?;
    for (metric, value, unit) in figures {
        let row =
            json!({"party": step, "case": case, "metric": metric, "value": value, "unit": unit});
        writeln!(file, "{row}")?;
    }
    Ok(())
}

async fn resize(namespace: &TestNamespace, shards: i32) -> Result<()> {
    let manifest = with(fixture(FIXTURE)?, "/spec/valkey/shards", json!(shards))?;
    namespace.apply(&manifest).await?;
    let cache = Cache::of(namespace, CACHE);
    cache.reaches(shards, 1, CHANGED_WITHIN).await
}

/// Kills the operator after each change of the cache's status, and between the changes.
async fn resize_with_kills(
    namespace: &TestNamespace,
    operator: &mut LocalOperator,
    name: &str,
    shards: i32,
) -> Result<()> {
    let mut steps = watch_status(namespace).await?;
    let (done, mut is_done) = oneshot::channel::<()>();
    let work = async {
        let resized = resize(namespace, shards).await;
        drop(done);
        resized
    };
    let kill = async {
        let (mut after_steps, mut between_steps) = (0, 0);
        loop {
            let run = async {
                operator.leads().await?;
                sleep(RUN_TIMES[between_steps % RUN_TIMES.len()]).await;
                anyhow::Ok(())
            };
            tokio::select! {
                _ = &mut is_done => return Ok((after_steps, between_steps)),
                step = steps.changed() => {
                    step.context("the watch has ended")?;
                    after_steps += 1;
                }
                ran = run => {
                    ran?;
                    between_steps += 1;
                }
            }
            operator.kill().await?;
        }
    };
    let ((), (after_steps, between_steps)) = try_join(work, kill).await?;
    figure(&format!("{name}.kills-after-steps"), after_steps, "kills");
    let between = format!("{name}.kills-between-steps");
    figure(&between, between_steps, "kills");
    ensure!(
        after_steps >= KILLS_MIN,
        "the operator was killed after only {after_steps} steps"
    );
    Ok(())
}

/// Signals each later change of the cache's status.
async fn watch_status(namespace: &TestNamespace) -> Result<watch::Receiver<()>> {
    let mut last = Cache::of(namespace, CACHE).object().await?.status;
    let (sender, receiver) = watch::channel(());
    let versions = watcher(namespace.api::<CacheTier>(), watcher::Config::default());
    let mut versions = versions.default_backoff().applied_objects().boxed();
    tokio::spawn(async move {
        while let Some(version) = versions.next().await {
            // The watcher tries again after an error.
            let Ok(version) = version else { continue };
            if version.status != last {
                last = version.status;
                if sender.send(()).is_err() {
                    return;
                }
            }
        }
    });
    Ok(receiver)
}
