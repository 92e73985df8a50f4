//! What one operator needs for a growing fleet of applications like the shop.
//!
//! The operator is real and optimised, and has the arguments and the rights that the chart gives it. The API
//! server and the controllers of its [control plane](control_plane) are real too. Nodes, pods and volumes are
//! simulated, and small [servers] answer for the data services. After each step of growth the benchmark
//! measures the operator at rest, with single changes, and after a restart.

mod control_plane;
mod servers;
mod shops;

use std::{path::PathBuf, time::Duration};

use anyhow::{Result, bail, ensure};
use futures::future::try_join_all;
use orlop_suites::{LocalOperator, eventually, observe_for};
use tokio::{signal::ctrl_c, time::Instant};

use self::{control_plane::ControlPlane, shops::Shops};
use crate::result::Row;

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Numbers of applications at which the operator is measured
    #[arg(long, value_delimiter = ',', default_value = "10,100,300,1000")]
    sizes: Vec<u32>,
    /// Folder with the programs of Kubernetes in `bin`, for all files of the cluster
    #[arg(long, value_name = "FOLDER")]
    cluster: PathBuf,
    /// Folder with the source of KWOK
    #[arg(long, value_name = "FOLDER")]
    kwok: PathBuf,
}

/// Changes whose median counts. Each has a shop of its own.
const CHANGES: u32 = 7;
/// Longer than the passes that follow the last change of an object.
const SETTLED: Duration = Duration::from_secs(45);
const REST: Duration = Duration::from_mins(1);
/// A scrape of a large fleet costs the operator much.
const SCRAPE_PAUSE: Duration = Duration::from_secs(5);
const RESTARTS_WITHIN: Duration = Duration::from_mins(20);
/// The application, three data services, the API, two services and the pool of workers.
const OBJECTS_OF_ONE: u32 = 8;
const PASSES: &str = "controller_runtime_reconcile_total";

pub(crate) async fn run(args: &Args) -> Result<Vec<Row>> {
    let mut steps = [0].iter().chain(&args.sizes).zip(&args.sizes);
    let grows = steps.all(|(before, size)| before + CHANGES <= *size);
    ensure!(grows, "each size must be at least {CHANGES} above the last");
    orlop_telemetry::open_files::raise_limit();
    tokio::select! {
        rows = Box::pin(measure(args)) => rows,
        ended = tokio::spawn(servers::run()) => ended?.and_then(|()| bail!("the servers have ended")),
        // The first process of a namespace gets only the signals that it handles.
        _ = ctrl_c() => bail!("the benchmark was interrupted"),
    }
}

async fn measure(args: &Args) -> Result<Vec<Row>> {
    let (mut plane, cluster) = ControlPlane::start(&args.cluster, &args.kwok).await?;
    let mut fleet = Fleet {
        operator: LocalOperator::start(&cluster).await?,
        shops: Shops::new(cluster.client())?,
        size: 0,
        rows: Vec::new(),
    };
    for size in &args.sizes {
        let measured = async {
            fleet.grows_to(*size).await?;
            fleet.rests().await?;
            fleet.changes().await?;
            fleet.restarts().await
        };
        let measured = Box::pin(measured).await;
        plane.ensure_runs().and(measured)?;
    }
    Ok(fleet.rows)
}

struct Fleet {
    operator: LocalOperator,
    shops: Shops,
    size: u32,
    rows: Vec<Row>,
}

impl Fleet {
    async fn grows_to(&mut self, size: u32) -> Result<()> {
        let began = Instant::now();
        self.shops.create(self.size..size).await?;
        eprintln!("{size} shops are ready after {:.0?}", began.elapsed());
        self.size = size;
        Ok(())
    }

    async fn rests(&mut self) -> Result<()> {
        // The operator reads the statistics of data services only after a scrape.
        self.operator.metrics().await?;
        observe_for(SETTLED, "the passes after the last change").await;
        let (before, began) = (self.operator.metrics().await?, Instant::now());
        observe_for(REST, "an operator at rest").await;
        let (rested, memory) = (began.elapsed(), self.operator.memory()?);
        let began = Instant::now();
        let after = self.operator.metrics().await?;
        let scrape = began.elapsed();
        let rate = |name| after.rate(name, &before, rested);
        let case = "at rest";
        self.note(case, "heap and stacks", mebibytes(memory.anonymous)?, "MiB");
        let cpu = rate("process_cpu_seconds_total") * 1000.0;
        self.note(case, "CPU", cpu.round(), "millicores");
        let requests = rate("rest_client_requests_total");
        self.note(case, "requests to the API server", requests.round(), "/s");
        self.note(case, "passes", rate(PASSES).round(), "/s");
        let series = u32::try_from(after.series())?.into();
        self.note(case, "series of metrics", series, "");
        self.note(case, "time of a scrape", scrape.as_secs_f64(), "s");
        let answering = after.sum("orlop_postgres_up");
        ensure!(
            answering >= self.size.into(),
            "the statistics of {answering} databases are read"
        );
        Ok(())
    }

    async fn changes(&mut self) -> Result<()> {
        let (case, newest) = ("changes", self.size - CHANGES..self.size);
        let mut times = Vec::new();
        for number in newest.clone() {
            times.push(self.shops.change(number).await?);
        }
        times.sort();
        let median = times[times.len() / 2].as_secs_f64();
        self.note(case, "a new variable is released, median", median, "s");
        let times = try_join_all(newest.map(|number| self.shops.change_secret(number))).await?;
        let longest = times.into_iter().max().unwrap_or_default().as_secs_f64();
        self.note(case, "a changed Secret is noticed, longest", longest, "s");
        let peak = mebibytes(self.operator.memory()?.peak)?;
        self.note(case, "most memory since the last restart", peak, "MiB");
        Ok(())
    }

    async fn restarts(&mut self) -> Result<()> {
        // An old revision stays for a rollback, and its end would count as writes of the restart.
        eventually(RESTARTS_WITHIN, "all releases have ended", async || {
            observe_for(SCRAPE_PAUSE, "running releases").await;
            let running = self.operator.metrics().await?.sum("orlop_release_phase");
            ensure!(running < 1.0, "{running} releases run");
            Ok(())
        })
        .await?;
        observe_for(SCRAPE_PAUSE, "the passes after the last release").await;
        let (case, began) = ("a restart", Instant::now());
        self.operator.kill().await?;
        eventually(RESTARTS_WITHIN, "the operator leads", async || {
            self.operator.leads().await
        })
        .await?;
        self.note(case, "until it leads", began.elapsed().as_secs_f64(), "s");
        let objects = f64::from(self.size * OBJECTS_OF_ONE);
        let metrics = eventually(RESTARTS_WITHIN, "each object has had a pass", async || {
            // Shorter than `SCRAPE_PAUSE` in a small fleet, because this wait is measured.
            observe_for(
                Duration::from_millis((self.size * 5).into()),
                "further passes",
            )
            .await;
            let metrics = self.operator.metrics().await?;
            let (passes, waiting) = (metrics.sum(PASSES), metrics.sum("workqueue_depth"));
            let is_done = passes >= objects && waiting <= objects / 100.0;
            ensure!(
                is_done,
                "{passes} passes were made, and {waiting} objects wait"
            );
            Ok(metrics)
        })
        .await?;
        let seconds = began.elapsed().as_secs_f64();
        self.note(
            case,
            "until 99 % of the objects have had their passes",
            seconds,
            "s",
        );
        // The sum of no series is -0.
        self.note(case, "writes", metrics.sum("orlop_writes_total").abs(), "");
        let peak = mebibytes(self.operator.memory()?.peak)?;
        self.note(case, "most memory", peak, "MiB");
        Ok(())
    }

    fn note(&mut self, case: &str, metric: &str, value: f64, unit: &'static str) {
        eprintln!("{} shops, {case}: {metric}: {value:.2} {unit}", self.size);
        self.rows.push(Row {
            tool: format!("{} shops", self.size),
            case: case.to_owned(),
            metric: metric.to_owned(),
            value,
            unit,
        });
    }
}

fn mebibytes(bytes: u64) -> Result<f64> {
    Ok(u32::try_from(bytes >> 20)?.into())
}
