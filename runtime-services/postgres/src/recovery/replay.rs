//! Runs PostgreSQL without clients until it has replayed the log and started a new timeline.

use std::{
    env,
    path::{Path, PathBuf},
    process::{ExitCode, Stdio},
    time::Duration,
};

use anyhow::{Context as _, Result, bail};
use jiff::Timestamp;
use orlop_agent::files;
use orlop_contract::{backup::Recovery, postgres::SOCKET_DIR};
use rustix::process::Signal;
use tokio::{
    io::{AsyncBufReadExt as _, BufReader},
    process::{Child, ChildStderr},
    time::sleep,
};
use tokio_postgres::Client;

use crate::{
    history::{self, History},
    pgbackrest, programs, sql, volume,
};

const CONFIG_FILE: &str = "/tmp/replay.conf";
const HBA_FILE: &str = "/tmp/replay-hba.conf";
const POLL_PAUSE: Duration = Duration::from_millis(200);
/// Exit codes of a `restore_command`. PostgreSQL takes each one up to 125 for the end of the archive.
const MISSING: u8 = 1;
const FAILED: u8 = 255;

/// A server that has reached its target.
pub(super) struct Replay {
    server: Child,
    client: Client,
    data: PathBuf,
}

impl Replay {
    /// `used`: a timeline that the result must exceed, beside those in the store.
    pub(super) async fn of_archive(data: &Path, recovery: &Recovery, used: u32) -> Result<Self> {
        let (target, value) = match (&recovery.time, &recovery.position) {
            (Some(time), _) => ("recovery_target_time", time.as_str()),
            (None, Some(position)) => ("recovery_target_lsn", position.as_str()),
            (None, None) => ("recovery_target", "immediate"),
        };
        // A store that was started after a failover may lack the history of the backup's timeline.
        let label = files::read(data.join("backup_label"))?;
        let timeline = if label.contains(&format!("START TIMELINE: {}\n", recovery.timeline)) {
            "current".to_owned()
        } else {
            recovery.timeline.to_string()
        };
        let fetch = Fetch {
            timeline: recovery.timeline,
            last_timeline: recovery.last_timeline.max(used),
            has_archive: true,
        };
        let target = format!("{target} = {}\n", sql::literal(value));
        Self::start(data, &fetch, &timeline, &target).await
    }

    /// Starts data that a restore has replaced, so that it gets a timeline after `used`.
    pub(super) async fn of_own_log(data: &Path, used: u32) -> Result<Self> {
        let fetch = Fetch {
            timeline: History::of_data(data)?.timeline,
            last_timeline: used,
            has_archive: false,
        };
        files::remove(&data.join("standby.signal"))?;
        Self::start(data, &fetch, "current", "").await
    }

    async fn start(data: &Path, fetch: &Fetch, timeline: &str, target: &str) -> Result<Self> {
        let command = fetch.command()?;
        // Without `hot_standby`, the limits need not be as high as those of the primary. With
        // `archive_mode` and without a command, new files wait until the node archives them. Replaced
        // data can have logical slots, which need their `wal_level`.
        let config = format!(
            "\
listen_addresses = ''
unix_socket_directories = '{SOCKET_DIR}'
hba_file = '{HBA_FILE}'
ident_file = '/dev/null'
hot_standby = off
shared_buffers = '32MB'
max_wal_size = '128MB'
min_wal_size = '32MB'
max_connections = 25
max_prepared_transactions = 400
wal_level = logical
archive_mode = on
timezone = 'UTC'
restore_command = '{command}'
recovery_target_action = promote
recovery_target_timeline = '{timeline}'
{target}"
        );
        files::write(CONFIG_FILE, &config)?;
        files::write(HBA_FILE, "local all all trust\n")?;
        volume::prepare(data)?;
        files::write(data.join("recovery.signal"), "")?;
        let mut postgres = programs::postgres(data, CONFIG_FILE);
        let mut server = programs::spawn(postgres.stderr(Stdio::piped()))?;
        let log = server.stderr.take().context("PostgreSQL has no log")?;
        let log = tokio::spawn(copy_log(log));
        loop {
            if let Some(status) = server.try_wait()? {
                let cause = log.await??.unwrap_or_else(|| status.to_string());
                bail!("failed to replay the log: {cause}");
            }
            // The server refuses connections until the replay has ended.
            if !data.join("recovery.signal").exists()
                && let Ok(client) = sql::local("postgres").await
            {
                let data = data.to_owned();
                return Ok(Self {
                    server,
                    client,
                    data,
                });
            }
            sleep(POLL_PAUSE).await;
        }
    }

    /// Stops the server. Returns the time of the last transaction that it has replayed.
    pub(super) async fn finish(mut self) -> Result<Option<Timestamp>> {
        let query = "select pg_last_xact_replay_timestamp()";
        let reached = self.client.query_typed_one(query, &[]).await?.try_get(0)?;
        // A backup can be older than these settings.
        self.client
            .batch_execute(&sql::session_defaults("postgres"))
            .await?;
        programs::stop(&mut self.server, Signal::INT).await?;
        // Patroni would start with the limit of the last run, and need a restart to lower it.
        if files::list(&self.data.join("pg_twophase"))?.is_empty() {
            let mut postgres = programs::command("postgres");
            postgres.args(["--single", "-D"]).arg(&self.data);
            postgres.arg(format!("--config_file={CONFIG_FILE}"));
            programs::run(postgres.args(["--max_prepared_transactions=0", "postgres"])).await?;
        }
        Ok(reached)
    }
}

/// Copies PostgreSQL's log to that of the container. Returns the first error in it.
async fn copy_log(log: ChildStderr) -> Result<Option<String>> {
    let (mut lines, mut first) = (BufReader::new(log).split(b'\n'), None);
    while let Some(line) = lines.next_segment().await? {
        let line = String::from_utf8_lossy(&line);
        eprintln!("{line}");
        let cause = programs::cause(&line).filter(|it| !it.starts_with("the database system is"));
        first = first.or_else(|| cause.map(str::to_owned));
    }
    Ok(first)
}

/// PostgreSQL's `restore_command`.
#[derive(clap::Args)]
pub(crate) struct Fetch {
    /// Timeline along which the log is replayed
    #[arg(long)]
    timeline: u32,
    /// Highest timeline that the database has ever had
    #[arg(long)]
    last_timeline: u32,
    /// Whether the log comes from the archive
    #[arg(long)]
    has_archive: bool,
}

impl Fetch {
    fn command(&self) -> Result<String> {
        let program = env::current_exe().context("failed to find this program")?;
        let (timeline, last) = (self.timeline, self.last_timeline);
        let archive = if self.has_archive {
            "--has-archive"
        } else {
            ""
        };
        Ok(format!(
            "{} fetch --timeline={timeline} --last-timeline={last} {archive} %f %p",
            program.display()
        ))
    }

    pub(crate) async fn run(&self, file: &str, destination: &Path) -> ExitCode {
        match self.get(file, destination).await {
            Ok(true) => ExitCode::SUCCESS,
            Ok(false) => ExitCode::from(MISSING),
            Err(error) => {
                eprintln!("ERROR: failed to get {file}: {error:#}");
                ExitCode::from(FAILED)
            }
        }
    }

    /// Returns whether the file exists.
    async fn get(&self, file: &str, destination: &Path) -> Result<bool> {
        // PostgreSQL gives the new timeline the first number without a history. A number that the
        // replaced data has used must not come again: their logs would collide in the store.
        let is_used = |timeline| self.timeline < timeline && timeline <= self.last_timeline;
        if history::timeline_of(file).is_some_and(is_used) {
            return files::write(destination, "").map(|()| true);
        }
        if !self.has_archive {
            return Ok(false);
        }
        let mut get = pgbackrest::command("archive-get");
        let output = programs::output(get.arg(file).arg(destination)).await?;
        match output.status.code() {
            Some(0) => Ok(true),
            Some(code) if code == i32::from(MISSING) => Ok(false),
            _ => {
                let log = String::from_utf8_lossy(&output.stderr);
                bail!("{}", programs::cause(&log).unwrap_or(&log))
            }
        }
    }
}
