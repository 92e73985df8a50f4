//! Keeps the archive of the log complete and recent.
//!
//! PostgreSQL can stop a replay at a time only if a later commit follows. So the primary commits an
//! empty transaction every minute and closes the file of the log. Then every time up to that commit
//! can be reached, also in an idle database, and the store alone shows how far it reaches.

use std::{future::pending, process::Output, time::Duration};

use anyhow::Result;
use jiff::Timestamp;
use orlop_agent::files;
use orlop_contract::postgres::Role;
use tokio::time::{Instant, sleep};

use super::Node;
use crate::{
    history::{self, History},
    pgbackrest::{self, STANZA},
    programs, sql,
    wal::Segment,
};

/// With the time for the transfer, a change is in the store within a minute.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(50);
/// Interval in which a new primary tries to complete the archive.
const TICK: Duration = Duration::from_secs(2);
/// Age of a waiting file from which the archive counts as failing. After three failures PostgreSQL
/// pauses for a minute.
const LATE_AFTER: Duration = Duration::from_secs(90);
/// For each file that waits, this directory has one with the same name and the ending [`READY`].
const MARKS: &str = "pg_wal/archive_status";
const READY: &str = ".ready";
/// A promoted standby gives this ending to its last file of the old timeline. No recovery reads such a file.
pub(super) const PARTIAL: &str = ".partial";
/// Exit code of pgBackRest if the store has a file with the same name and other contents.
const DUPLICATE: u8 = 45;

/// The `archive_command`. A background process sends all waiting files, two at a time and over the same connections.
///
/// Two promotions from the same file of the log leave two [`PARTIAL`] files with one name. The store refuses the
/// second one. That must count as a success, or PostgreSQL would try it for ever and archive nothing else.
pub(super) fn command() -> String {
    format!(
        "pgbackrest --stanza={STANZA} --archive-async --process-max=2 archive-push %p; code=$?; \
         case %f:$code in *{PARTIAL}:{DUPLICATE}) exit 0;; esac; exit $code"
    )
}

/// Files of the log that are not archived yet.
#[derive(Default)]
pub(super) struct Waiting {
    pub(super) files: u64,
    /// Of the oldest one.
    pub(super) age: Duration,
}

impl Waiting {
    pub(super) fn is_late(&self) -> bool {
        self.age > LATE_AFTER
    }
}

pub(super) fn waiting(node: &Node) -> Result<Waiting> {
    let mut waiting = Waiting::default();
    for name in waiting_names(node)? {
        let mark = node.volume.data().join(MARKS).join(name + READY);
        // PostgreSQL may have archived the file since it was listed.
        let modified = mark.metadata().and_then(|it| it.modified());
        if let Ok(modified) = modified {
            waiting.files += 1;
            waiting.age = waiting.age.max(modified.elapsed().unwrap_or_default());
        }
    }
    Ok(waiting)
}

/// Oldest first.
pub(super) fn waiting_names(node: &Node) -> Result<Vec<String>> {
    if node.config.backup_host.is_none() {
        return Ok(Vec::new());
    }
    let marks = files::list(&node.volume.data().join(MARKS))?;
    Ok(marks
        .iter()
        .filter_map(|mark| Some(mark.strip_suffix(READY)?.to_owned()))
        .collect())
}

/// Archives one file of the log beside PostgreSQL.
pub(super) async fn push(node: &Node, name: &str) -> Result<Output> {
    let file = node.volume.data().join("pg_wal").join(name);
    programs::run(pgbackrest::command("archive-push").arg(file)).await
}

pub(super) async fn run(node: &Node) -> ! {
    if node.config.backup_host.is_none() {
        pending::<()>().await;
    }
    tokio::select! {
        never = beat(node) => never,
        never = complete_after_promotions(node) => never,
    }
}

async fn beat(node: &Node) -> ! {
    loop {
        sleep(HEARTBEAT_INTERVAL).await;
        if node.role() != Role::Primary {
            continue;
        }
        // While the archive fails, a new file every minute would fill the volume within hours.
        let may_switch = node.status.borrow().figures.archive_waiting_files == 0;
        if let Err(error) = heartbeat(may_switch).await {
            tracing::warn!(error = format!("{error:#}"), "failed to close the log file");
        }
    }
}

/// Commits an empty transaction. Returns a time shortly before the commit.
pub(super) async fn heartbeat(closes_file: bool) -> Result<Timestamp> {
    let client = sql::local("postgres").await?;
    let commit = "select now(), pg_current_xact_id()::text";
    let time = client.query_typed_one(commit, &[]).await?.try_get(0)?;
    if closes_file {
        client.batch_execute("select pg_switch_wal()").await?;
    }
    Ok(time)
}

async fn complete_after_promotions(node: &Node) -> ! {
    let (mut completed, mut not_before) = (None, Instant::now());
    loop {
        sleep(TICK).await;
        let timeline = node.status.borrow().state.timeline;
        // Two pushes at once fail, and PostgreSQL then pauses for a minute.
        let is_busy = node.status.borrow().figures.archive_waiting_files > 0;
        if is_busy || timeline.is_none() || timeline == completed || Instant::now() < not_before {
            continue;
        }
        match complete(node).await {
            Ok(()) => completed = timeline,
            Err(error) => {
                let error = format!("{error:#}");
                tracing::warn!(error, "failed to archive the log of the earlier primary");
                not_before = Instant::now() + 5 * TICK;
            }
        }
    }
}

/// Archives the files that this node got as a standby, and the history of its timeline. PostgreSQL
/// leaves them to the earlier primary, which may have failed before it archived them.
async fn complete(node: &Node) -> Result<()> {
    let data = node.volume.data();
    let (history, log) = (History::of_data(&data)?, data.join("pg_wal"));
    if history.timeline == 1 {
        return Ok(());
    }
    let names = files::list(&log)?;
    let segments = names.iter().rev().filter_map(|name| Segment::parse(name));
    let inherited = segments.filter(|segment| history.has_inherited(*segment));
    let names = inherited.map(|segment| segment.to_string());
    for name in [history::file_name(history.timeline)]
        .into_iter()
        .chain(names)
    {
        let pushed = push(node, &name).await?;
        // Files are archived in their order, so the store has all older ones too.
        if String::from_utf8_lossy(&pushed.stderr).contains("already exists") {
            break;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    #[test]
    fn only_a_second_partial_file_may_be_refused() {
        for (file, of_push, expected) in [
            ("34.partial", 45, 0),
            ("34.partial", 49, 49),
            ("34", 45, 45),
            ("34", 0, 0),
        ] {
            let command = super::command().replace("%f", file);
            let script = format!("pgbackrest() {{ return {of_push}; }}; {command}");
            let status = Command::new("sh").args(["-c", &script]).status().unwrap();
            assert_eq!(status.code(), Some(expected), "{file}");
        }
    }
}
