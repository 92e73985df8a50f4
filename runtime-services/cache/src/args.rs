//! Command line arguments.

use std::{net::SocketAddr, path::PathBuf};

use clap::Parser;
use orlop_contract::{HEALTH_PORT, cache};
use orlop_telemetry::logs;

/// Presents a Valkey or Redis Cluster as one server, and answers frequent reads from memory.
#[derive(Clone, Debug, Parser)]
#[command(name = "orlop-cache", version)]
pub(crate) struct Args {
    /// Configuration, a JSON file
    #[arg(long, default_value = cache::CONFIG_PATH, env = "ORLOP_CACHE_CONFIG")]
    pub(crate) config: PathBuf,

    /// Address on which clients are served
    #[arg(long, env = "ORLOP_CACHE_ADDRESS", default_value_t = orlop_telemetry::any_address(cache::PORT))]
    pub(crate) address: SocketAddr,

    /// Address on which health and metrics are served
    #[arg(long, env = "ORLOP_HTTP_ADDRESS", default_value_t = orlop_telemetry::any_address(HEALTH_PORT))]
    pub(crate) http_address: SocketAddr,

    /// Format of the log
    #[arg(long, value_enum, default_value_t = logs::Format::Json)]
    pub(crate) log_format: logs::Format,

    /// Filter of the log, for example info,orlop_cache=debug
    #[arg(long, env = "ORLOP_LOG", default_value = "info")]
    pub(crate) log_filter: String,
}
