//! The program `orlop-postgres-agent`, the first program in the pods of a database.
//!
//! Patroni decides which node is the primary, and pgBackRest copies the files. The agent configures
//! and starts both, and does what they leave to an administrator. It needs no operator for that, so
//! failovers and backups continue while the operator is down.

mod account;
mod copies;
mod history;
mod http;
mod metrics;
mod node;
mod pgbackrest;
mod programs;
mod recovery;
mod sql;
mod store;
mod volume;
mod wal;

use std::{path::PathBuf, process::ExitCode};

use clap::Parser;
use orlop_agent::job::{config, report};
use orlop_contract::postgres::CONFIG;
use orlop_telemetry::{logs, program};

const PROGRAM: &str = "orlop-postgres-agent";

/// Runs one job in a pod of a database. Its configuration is in the variable ORLOP_POSTGRES.
#[derive(Parser)]
#[command(name = PROGRAM, version)]
enum Args {
    /// Runs PostgreSQL
    Node,
    /// Serves the store of the backups, and makes backups
    Store,
    /// Replaces the data of a node that has stopped
    Restore,
    /// Restores the newest state and runs a query
    Drill,
    /// Closes the present file of the log, as Patroni's `before_stop`
    CloseLog,
    /// Gets one file of the archive, as PostgreSQL's `restore_command`
    Fetch {
        #[command(flatten)]
        replay: recovery::Fetch,
        file: String,
        destination: PathBuf,
    },
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let args = Args::parse();
    if let Args::Fetch {
        replay,
        file,
        destination,
    } = &args
    {
        return replay.run(file, destination).await;
    }
    program::run(
        logs::Format::Json,
        "info,tokio_postgres=warn",
        async |stop| {
            account::prepare()?;
            match args {
                Args::Node => Box::pin(node::run(config(CONFIG)?, stop)).await,
                Args::Store => store::run(config(CONFIG)?, stop).await,
                Args::Restore => report(Box::pin(recovery::restore(&config(CONFIG)?)), stop).await,
                Args::Drill => report(Box::pin(recovery::drill(&config(CONFIG)?)), stop).await,
                Args::CloseLog => node::last_log::close_for_patroni().await,
                Args::Fetch { .. } => Ok(()),
            }
        },
    )
    .await
}
