//! Decides when a backup is due, and makes it.

use std::time::Duration;

use anyhow::{Error, Result, anyhow};
use jiff::{SignedDuration, Timestamp};
use orlop_agent::progress;
use orlop_contract::{
    backup::{Protected, STATUS_PATH, Schedule},
    postgres::{NodeFigures, NodeState, NodeStatus},
};
use tokio::time::{Instant, sleep};

use super::{
    catalog::{self, Catalog},
    repository,
};
use crate::{http, pgbackrest, programs};

/// Longest time between two full backups. The others store the changes since the last backup.
const FULL_EVERY_DAYS: u32 = 7;
/// A backup on a daily schedule does not start at the same second every day.
const TOLERANCE: SignedDuration = SignedDuration::from_hours(1);
/// A backup ends when the archive has its log. After a burst of writes that takes much longer than
/// pgBackRest's default of a minute, so [`archive_ends`] decides when waiting is in vain.
const ARCHIVE_TIMEOUT: &str = "--archive-timeout=3600";
const ARCHIVE_CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// Ages have whole seconds, and a node measures them at its own pace.
const AGE_TOLERANCE_SECS: u64 = 2;
const STANDSTILL_MAX: Duration = Duration::from_mins(1);

/// A backup is due by its schedule, and after each failover and restore: a failover can leave a gap
/// in the archive, which only a new backup closes.
pub(super) fn is_due(
    catalog: &Catalog,
    primary: &NodeState,
    schedule: &Schedule,
    now: Timestamp,
) -> bool {
    catalog.backups.last().is_none_or(|last| {
        let next = schedule.next_after(last.started_at);
        Some(last.timeline) != primary.timeline || next.is_some_and(|next| next <= now)
    })
}

/// A backup expires together with the full one that it depends on. So full ones are needed at least
/// as often as backups expire. Restored data has nothing in common with the last one.
fn needs_full(catalog: &Catalog, primary: &NodeState, keep_days: u32, now: Timestamp) -> bool {
    let age_max = SignedDuration::from_hours(24 * i64::from(keep_days.min(FULL_EVERY_DAYS)));
    let last = catalog.backups.iter().rfind(|backup| backup.is_full);
    last.is_none_or(|last| {
        now.duration_since(last.started_at) + TOLERANCE >= age_max
            || last.annotations.get(catalog::RESTORE) != primary.restores.last()
    })
}

/// Makes one backup. pgBackRest then removes those that have expired.
pub(super) async fn make(
    catalog: &Catalog,
    primary: &NodeState,
    protected: &Protected,
    request: Option<&String>,
) -> Result<()> {
    let is_full = needs_full(catalog, primary, protected.keep_days, Timestamp::now());
    let mut backup = pgbackrest::command("backup");
    backup.arg(if is_full {
        "--type=full"
    } else {
        "--type=incr"
    });
    let annotations = [
        (catalog::DATABASE, Some(&protected.database)),
        (catalog::REQUEST, request),
        (catalog::RESTORE, primary.restores.last()),
    ];
    for (name, value) in annotations {
        backup.args(value.map(|value| format!("--annotation={name}={value}")));
    }
    tokio::select! {
        ended = progress::of(programs::run(backup.arg(ARCHIVE_TIMEOUT)), repository::progress_of_backup) => ended?,
        error = archive_ends(&protected.primary_host, primary.timeline) => return Err(error),
    };
    tracing::info!(is_full, request, "made a backup");
    Ok(())
}

/// Returns when the log that a running backup needs cannot be expected any more.
async fn archive_ends(host: &str, timeline: Option<u32>) -> Error {
    let (mut last, mut moved_at) = (NodeFigures::default(), Instant::now());
    while moved_at.elapsed() < STANDSTILL_MAX {
        sleep(ARCHIVE_CHECK_INTERVAL).await;
        let status = http::ask_agent(host, STATUS_PATH, None::<&()>).await;
        // A primary that does not answer counts as standing still.
        let Ok(NodeStatus { state, figures }) = status else {
            continue;
        };
        if state.timeline.is_some() && state.timeline != timeline {
            return anyhow!("another node has become the primary");
        }
        if state.timeline.is_some() && has_moved(&last, &figures) {
            moved_at = Instant::now();
        }
        last = figures;
    }
    anyhow!("the primary has archived none of its waiting log for a minute")
}

/// Whether the archive has all files, or has got some between two checks. Otherwise the oldest waiting file
/// has aged by the time between them.
const fn has_moved(before: &NodeFigures, after: &NodeFigures) -> bool {
    after.archive_waiting_files == 0
        || after.archive_waiting_files < before.archive_waiting_files
        || after.archive_waiting_seconds
            < before.archive_waiting_seconds + ARCHIVE_CHECK_INTERVAL.as_secs() - AGE_TOLERANCE_SECS
}

#[cfg(test)]
mod tests {
    use super::{super::catalog::Backup, *};

    /// Whether a backup is due and whether it is a full one, some hours after a full one at 3:00.
    fn decision(hours: i64, timeline: u32, restores: &[&str]) -> (bool, bool) {
        let started_at: Timestamp = "2026-12-01T03:00:02Z".parse().unwrap();
        let catalog = Catalog {
            backups: vec![Backup {
                is_full: true,
                timeline: 1,
                started_at,
                ..Backup::default()
            }],
            ..Catalog::default()
        };
        let primary = NodeState {
            timeline: Some(timeline),
            restores: restores.iter().map(ToString::to_string).collect(),
            ..NodeState::default()
        };
        let now = started_at + SignedDuration::from_secs(hours * 3600 - 2);
        (
            is_due(&catalog, &primary, &"0 3 * * *".parse().unwrap(), now),
            needs_full(&catalog, &primary, 30, now),
        )
    }

    #[test]
    fn an_archive_that_falls_behind_still_moves_and_a_stopped_one_does_not() {
        let waiting = |files, seconds| NodeFigures {
            archive_waiting_files: files,
            archive_waiting_seconds: seconds,
            ..NodeFigures::default()
        };
        assert!(has_moved(&waiting(200, 90), &waiting(300, 95)));
        assert!(has_moved(&waiting(200, 90), &waiting(190, 100)));
        assert!(!has_moved(&waiting(200, 90), &waiting(300, 99)));
    }

    #[test]
    fn backups_follow_the_schedule_and_each_new_timeline() {
        assert_eq!(decision(23, 1, &[]), (false, false));
        assert_eq!(decision(24, 1, &[]), (true, false));
        assert_eq!(decision(7 * 24, 1, &[]), (true, true));
        assert_eq!(decision(1, 2, &[]), (true, false));
        assert_eq!(decision(1, 2, &["shop/db/noon"]), (true, true));
    }
}
