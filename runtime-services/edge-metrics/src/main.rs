//! The program `orlop-edge-metrics`, which runs beside the edge's nginx.
//!
//! nginx has no counters for single causes. It writes a line for each request that it answered
//! itself because the service did not, and this program counts these lines.

mod errors;

use std::{net::SocketAddr, path::PathBuf, process::ExitCode};

use clap::Parser;
use orlop_telemetry::{Health, Server, build, logs, process, program};
use prometheus_client::registry::Registry;
use tokio_util::sync::CancellationToken;

use crate::errors::ErrorLog;

/// Counts the requests that the edge could not pass to a service.
#[derive(Parser)]
#[command(name = "orlop-edge-metrics", version)]
struct Args {
    /// Socket to which nginx writes the errors
    #[arg(long, default_value = "/tmp/errors.sock")]
    socket: PathBuf,
    /// Address on which the metrics are served
    #[arg(long, default_value_t = orlop_telemetry::any_address(9090))]
    http_address: SocketAddr,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let args = Args::parse();
    program::run(logs::Format::Json, "info", async |stop| {
        run(&args, stop).await
    })
    .await
}

async fn run(args: &Args, stop: CancellationToken) -> anyhow::Result<()> {
    let mut registry = Registry::default();
    build::register(
        &mut registry,
        "orlop-edge-metrics",
        env!("CARGO_PKG_VERSION"),
    );
    process::register(&mut registry);
    let errors = ErrorLog::bind(&args.socket, &mut registry)?;
    let health = Health::default();
    health.set_ready();
    let server = Server::bind(args.http_address, health, registry).await?;
    tokio::select! {
        ended = server.run(stop) => Ok(ended?),
        ended = errors.count() => ended,
    }
}
