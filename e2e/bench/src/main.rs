//! Benchmarks that run Orlop and other tools side by side on one cluster.
//!
//! Each benchmark prints what it measures and writes it to a file ([`result::Benchmark`]). The verb
//! `cargo xtask bench` builds the other tools and starts this program.

mod edge;
mod failover;
mod queues;
mod release;
mod result;

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::{Parser, Subcommand};

#[derive(Parser)]
#[command(about = "Benchmarks of Orlop beside other tools")]
struct Cli {
    /// File for the results, as JSON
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
    /// Consumers beside KEDA, and after the loss of a node of their broker
    Queues(queues::Args),
    /// Releases under load: lost requests and times
    Release(release::Args),
}

#[tokio::main(worker_threads = 2)]
async fn main() -> Result<()> {
    let Cli { out, benchmark } = Cli::parse();
    let (name, rows) = match benchmark {
        Benchmark::Edge(args) => ("edge", edge::run(&args).await?),
        Benchmark::Failover(args) => ("failover", failover::run(&args).await?),
        Benchmark::Queues(args) => ("queues", queues::run(&args).await?),
        Benchmark::Release(args) => ("release", release::run(&args).await?),
    };
    let text = result::Benchmark::of(name, rows).to_json()?;
    if let Some(folder) = out.parent() {
        std::fs::create_dir_all(folder)?;
    }
    std::fs::write(&out, text).with_context(|| format!("failed to write {}", out.display()))
}
