//! The binary `orlop-operator`.

use std::process::ExitCode;

use anyhow::Context as _;
use clap::Parser as _;
use orlop_controller::{Args, Operator};
use orlop_telemetry::{logs, open_files, shutdown};

/// A pass allocates thousands of small blocks between those that the stores keep. After the burst of a restart,
/// the allocator of glibc needed several times the CPU of this one for that, and kept more memory.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[tokio::main]
async fn main() -> ExitCode {
    let args = Args::parse();
    if let Err(error) = logs::init(args.log_format, &args.log_filter) {
        eprintln!("{error:#}");
        return ExitCode::FAILURE;
    }
    match Box::pin(run(args)).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            tracing::error!(error = format!("{error:#}"), "stopped");
            ExitCode::FAILURE
        }
    }
}

async fn run(args: Args) -> anyhow::Result<()> {
    open_files::raise_limit();
    let stop = shutdown::on_signal().context("failed to install the signal handlers")?;
    let config = kube::Config::infer()
        .await
        .context("failed to find a cluster; set KUBECONFIG, or run the operator in a cluster")?;
    Operator::new(args, config).await?.run(stop).await
}
