//! Benchmarks that run Orlop and other tools side by side on one cluster.
//!
//! Each benchmark prints what it measures and writes it to a file ([`result::Row`]). The verb
//! `cargo xtask bench` builds the other tools and starts this program.

mod edge;
mod failover;
mod fleet;
mod queues;
mod release;
mod result;

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::{Parser, Subcommand};

#[derive(Parser)]
#[command(about = "Benchmarks of Orlop beside other tools")]
struct Cli {
    /// File for the results, with one line of JSON for each figure
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    #[command(subcommand)]
    benchmark: Benchmark,
}

#[derive(Subcommand)]
enum Benchmark {
    /// The edge beside a plain nginx, and releases under load
    Edge(edge::Args),
    /// Failovers of a database, beside Patroni and CloudNativePG
    Failover(failover::Args),
    /// One operator with a growing fleet of simulated applications
    Fleet(fleet::Args),
    /// Workers on Redis beside KEDA
    JobQueues(queues::Args),
    /// Consumers beside KEDA, and after the loss of a node of their broker
    Queues(queues::Args),
    /// Releases under load: lost requests and times
    Release(release::Args),
}

#[tokio::main(worker_threads = 2)]
async fn main() -> Result<()> {
    let Cli { out, benchmark } = Cli::parse();
    let rows = match benchmark {
        Benchmark::Edge(args) => edge::run(&args).await?,
        Benchmark::Failover(args) => failover::run(&args).await?,
        Benchmark::Fleet(args) => fleet::run(&args).await?,
        Benchmark::JobQueues(args) => queues::redis(&args).await?,
        Benchmark::Queues(args) => queues::brokers(&args).await?,
        Benchmark::Release(args) => release::run(&args).await?,
    };
    let lines = rows
        .iter()
        .map(|row| Ok(serde_json::to_string(row)? + "\n"));
    let text: String = lines.collect::<Result<_>>()?;
    std::fs::write(&out, text).with_context(|| format!("failed to write {}", out.display()))
}
