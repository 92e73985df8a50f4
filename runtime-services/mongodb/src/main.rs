//! The program `orlop-mongodb-agent`, which makes and restores the backups of a MongoDB.
//!
//! A backup is one dump of each replica set, made by `mongodump`. The dumps are from different moments.
//! The server also archives the oplog of all replica sets, which is MongoDB's log of changes. A restore
//! loads the dumps with `mongorestore`, and replays that log up to one position of the clock that all
//! shards share. So a transaction over several shards is restored whole or not at all.
//!
//! `rclone` reads and writes the store, and encrypts it. ADR 21 has the reasons for this design.

mod catalog;
mod cluster;
mod documents;
mod drill;
mod node;
mod position;
mod programs;
mod restore;
mod server;
mod store;
mod volume;

use std::{path::Path, process::ExitCode};

use clap::Parser;
use orlop_agent::job::{config, report};
use orlop_contract::mongodb::{CONFIG, DATA_DIR};
use orlop_telemetry::{logs, program};

const PROGRAM: &str = "orlop-mongodb-agent";

/// Runs one job for the backups of a MongoDB. Its configuration is in the variable ORLOP_MONGODB.
#[derive(Parser)]
#[command(name = PROGRAM, version)]
enum Args {
    /// Archives the log, makes backups, and answers what they reach
    Store,
    /// Fills an empty database from the store
    Restore,
    /// Restores the newest state into the members in this pod, and runs a query
    Drill,
    /// Moves or deletes the files on the volume of a member
    Volume,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let args = Args::parse();
    program::run(logs::Format::Json, "info", async |stop| match args {
        Args::Store => Box::pin(server::run(config(CONFIG)?, stop.cancelled())).await,
        Args::Restore => report(Box::pin(restore::job(config(CONFIG)?)), stop).await,
        Args::Drill => report(Box::pin(drill::run(config(CONFIG)?)), stop).await,
        Args::Volume => {
            let task = config(CONFIG)?;
            report(async { volume::run(Path::new(DATA_DIR), &task) }, stop).await
        }
    })
    .await
}
