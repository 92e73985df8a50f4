//! The program `orlop-volume-agent`, which makes and restores the backups of a shared volume.
//!
//! restic reads and writes the store. The programs of an application keep running during a backup and during a
//! restore, which unpacks the backup beside the present files and then exchanges the two. ADR 23 has the reasons.

mod owners;
mod restic;
mod restore;
mod server;
mod snapshot;
mod volume;

use std::process::ExitCode;

use clap::Parser;
use orlop_agent::job::{config, report};
use orlop_contract::volume::CONFIG;
use orlop_telemetry::{logs, program};
use rustix::{fs::Mode, process::umask};

const PROGRAM: &str = "orlop-volume-agent";

/// Runs one job for the backups of a shared volume. Its configuration is in the variable ORLOP_VOLUME.
#[derive(Parser)]
#[command(name = PROGRAM, version)]
enum Args {
    /// Makes backups, and reports what the store has
    Store,
    /// Replaces the files, or deletes replaced ones
    Restore,
    /// Reads all files of the newest backup
    Drill,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let args = Args::parse();
    // The next agent may have another user, but has the same group.
    umask(Mode::WOTH);
    program::run(logs::Format::Json, "info", async |stop| match args {
        Args::Store => stop
            .run_until_cancelled(Box::pin(server::run(config(CONFIG)?)))
            .await
            .unwrap_or(Ok(())),
        Args::Restore => report(Box::pin(restore::job(config(CONFIG)?)), stop).await,
        Args::Drill => report(Box::pin(restore::drill(config(CONFIG)?)), stop).await,
    })
    .await
}
