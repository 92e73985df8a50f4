//! The backups in a store, which restic calls snapshots, and the choice among them.

use jiff::{SignedDuration, Timestamp};
use orlop_contract::backup::{BackupInfo, Target};
use serde::Deserialize;

/// Tags, each written as `NAME=VALUE`. This one has `<namespace>/<claim>` of the volume.
pub(crate) const OWNER: &str = "owner";
/// The entry in the history of the volume that shows that its files continue the backups of this store.
pub(crate) const LINEAGE: &str = "lineage";
/// Number of the entries in that history. A restore adds one, and so makes a backup due.
pub(crate) const EVENTS: &str = "events";
pub(crate) const REQUEST: &str = "request";
/// The user of all files, if they have one.
pub(crate) const USER: &str = "user";

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Snapshot {
    pub(crate) id: String,
    /// When the backup began.
    pub(crate) time: Timestamp,
    #[serde(default)]
    tags: Vec<String>,
    summary: Summary,
}

#[derive(Clone, Debug, Deserialize)]
struct Summary {
    backup_end: Timestamp,
    total_bytes_processed: u64,
}

impl Snapshot {
    pub(crate) fn tag(&self, name: &str) -> Option<&str> {
        self.tags
            .iter()
            .find_map(|tag| tag.strip_prefix(name)?.strip_prefix('='))
    }

    /// Its label ends with the short identifier that restic shows.
    pub(crate) fn info(&self) -> BackupInfo {
        let end = self.summary.backup_end;
        BackupInfo {
            label: format!("{}-{:.8}", self.time.strftime("%Y%m%d-%H%M%S"), self.id),
            ended_at: Timestamp::from_second(end.as_second()).unwrap_or(end),
            bytes: self.summary.total_bytes_processed,
            request: self.tag(REQUEST).map(str::to_owned),
        }
    }
}

/// The backup for a target, or why there is none. The oldest of `all` is the first.
pub(crate) fn find<'a>(all: &'a [Snapshot], target: &Target) -> Result<&'a Snapshot, String> {
    let (first, last) = all
        .first()
        .zip(all.last())
        .ok_or("the store has no backup")?;
    let found = all.iter().rfind(|snapshot| match target {
        Target::Latest => true,
        Target::Time(time) => snapshot.info().ended_at <= *time,
        Target::Backup(label) => snapshot.info().label == *label,
        Target::Point(_) => false,
    });
    found.ok_or_else(|| {
        format!(
            "the store has no such backup, but those from {} to {}",
            first.info().ended_at,
            last.info().ended_at
        )
    })
}

/// The backups that no time of the last days needs. The last one before these days has their first state.
pub(crate) fn expired(all: &[Snapshot], keep_days: u32, now: Timestamp) -> &[Snapshot] {
    let keep = SignedDuration::from_hours(24 * i64::from(keep_days));
    let old = all
        .iter()
        .take_while(|snapshot| now.duration_since(snapshot.summary.backup_end) > keep);
    &all[..old.count().saturating_sub(1)]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn day(number: i64) -> Timestamp {
        Timestamp::UNIX_EPOCH + SignedDuration::from_hours(24 * number)
    }

    #[test]
    fn expiry_changes_no_time_within_keep_and_leaves_the_newest_backup() {
        let all = [1, 2, 5, 9].map(|number| Snapshot {
            id: number.to_string(),
            time: day(number),
            tags: Vec::new(),
            summary: Summary {
                backup_end: day(number),
                total_bytes_processed: 0,
            },
        });
        let left = &all[expired(&all, 7, day(10)).len()..];
        let found = [1, 3, 5, 10].map(|number| {
            find(left, &Target::Time(day(number)))
                .ok()
                .map(|snapshot| snapshot.id.as_str())
        });
        assert_eq!(found, [None, Some("2"), Some("5"), Some("9")]);
        assert_eq!(expired(&all, 1, day(100)).len(), 3);
    }
}
