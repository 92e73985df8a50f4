//! Command line arguments.

use std::{net::SocketAddr, path::PathBuf};

use clap::Parser;
use orlop_contract::{HEALTH_PORT, queue, worker};
use orlop_telemetry::logs;

/// Takes jobs from a queue and posts each job to a handler.
#[derive(Clone, Debug, Parser)]
#[command(name = "orlop-worker", version)]
pub struct Args {
    /// URL of the broker, amqp://user:password@host:port/vhost or the same with amqps
    // The help text must not show the value, because it contains a password.
    #[arg(long, env = worker::AMQP_URL_VARIABLE, hide_env_values = true)]
    pub amqp_url: String,

    /// Certificates in PEM that are trusted for amqps:// beside the public ones
    #[arg(long, env = queue::AUTHORITY_VARIABLE, hide_env_values = true)]
    pub amqp_ca: Option<String>,

    #[command(flatten)]
    pub worker: WorkerArgs,
}

/// The arguments that do not depend on the kind of broker.
#[derive(Clone, Debug, clap::Args)]
pub struct WorkerArgs {
    /// Configuration, a JSON file
    #[arg(long, default_value = worker::CONFIG_PATH, env = "ORLOP_WORKER_CONFIG")]
    pub config: PathBuf,

    /// Address on which health, metrics and statistics are served
    #[arg(long, env = "ORLOP_HTTP_ADDRESS", default_value_t = orlop_telemetry::any_address(HEALTH_PORT))]
    pub http_address: SocketAddr,

    /// Format of the log
    #[arg(long, value_enum, default_value_t = logs::Format::Json)]
    pub log_format: logs::Format,

    /// Filter of the log, for example info,orlop_worker=debug
    // lapin logs each error that it also returns.
    #[arg(long, env = "ORLOP_LOG", default_value = "info,lapin=off")]
    pub log_filter: String,
}
