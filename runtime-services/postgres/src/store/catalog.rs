//! What a store contains, and which timeline and which backup lead to a time.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use orlop_contract::backup::BackupInfo;

use crate::{
    history::{History, Mark},
    wal::Position,
};

/// Annotations of a backup: its DatabaseTier, the request for it, and the last restore before it.
pub(super) const DATABASE: &str = "database";
pub(super) const REQUEST: &str = "request";
pub(super) const RESTORE: &str = "restore";

#[derive(Clone, Debug, Default)]
pub(super) struct Catalog {
    /// Identifier of the database. `None` for a store that was never used.
    pub(super) system_id: Option<u64>,
    /// Directory with its log.
    pub(super) directory: String,
    /// Oldest first.
    pub(super) backups: Vec<Backup>,
    pub(super) histories: BTreeMap<u32, History>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Backup {
    pub(super) label: String,
    pub(super) is_full: bool,
    pub(super) timeline: u32,
    /// The part of the log without which its files are not consistent.
    pub(super) start: Position,
    pub(super) end: Position,
    pub(super) started_at: Timestamp,
    pub(super) ended_at: Timestamp,
    pub(super) bytes: u64,
    pub(super) annotations: BTreeMap<String, String>,
}

impl Backup {
    pub(super) fn info(&self) -> BackupInfo {
        BackupInfo {
            label: self.label.clone(),
            ended_at: self.ended_at,
            bytes: self.bytes,
            request: self.annotations.get(REQUEST).cloned(),
        }
    }
}

impl Catalog {
    /// `<namespace>/<name>` of the DatabaseTier that has made the backups.
    pub(super) fn owner(&self) -> Option<&str> {
        Some(self.backups.last()?.annotations.get(DATABASE)?)
    }

    /// The restores into that database, oldest first.
    pub(super) fn restores(&self) -> BTreeSet<&Mark> {
        let marks = self.histories.values().flat_map(|it| &it.restores);
        let is_own = |mark: &&Mark| self.owner().is_some_and(|owner| mark.is_of(owner));
        marks.filter(is_own).collect()
    }

    pub(super) fn last_timeline(&self) -> u32 {
        self.line_before(None).timeline
    }

    /// The history that leads to the present state.
    pub(super) fn present_line(&self) -> History {
        self.line_before(None)
    }

    /// The history that has the state of this time, and whether a restore has left it since.
    ///
    /// After a failover the new timeline continues the old one. After a restore it does not: it
    /// lacks what happened between the target and the restore itself.
    pub(super) fn line_at(&self, time: Timestamp) -> (History, bool) {
        let next = self.restores().into_iter().find(|mark| mark.at > time);
        (self.line_before(next), next.is_some())
    }

    /// The present history, then those that restores have left, newest first.
    pub(super) fn lines(&self) -> Vec<History> {
        let left = self.restores().into_iter().rev().map(Some);
        let all = [None].into_iter().chain(left);
        all.map(|restore| self.line_before(restore)).collect()
    }

    /// Each new timeline has a higher number than all before it.
    fn line_before(&self, restore: Option<&Mark>) -> History {
        let of_backups = self.backups.iter().map(|backup| backup.timeline);
        let timelines = self.histories.keys().copied().chain(of_backups);
        let earlier = timelines.filter(|it| restore.is_none_or(|mark| *it < mark.timeline));
        let timeline = earlier.max().unwrap_or(1);
        let history = self.histories.get(&timeline).cloned();
        history.unwrap_or_else(|| History::parse(timeline, ""))
    }

    /// The backups from which a replay along this history can start, oldest first.
    pub(super) fn backups_on<'a>(
        &'a self,
        line: &'a History,
    ) -> impl DoubleEndedIterator<Item = &'a Backup> {
        let backups = self.backups.iter();
        backups.filter(|backup| line.passes(backup.timeline, backup.end))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(hour: i64) -> Timestamp {
        Timestamp::from_second(hour * 3600).unwrap()
    }

    /// A failover at 2:00, a restore at 5:00 to the state of 1:30, and a failover at 7:00.
    fn catalog() -> Catalog {
        let restored = format!(
            "1\t0/2000000\tbefore\n# orlop restore shop/db/undo 3 {}\n\
             # orlop restore origin/db/other 2 {}\n",
            at(5),
            at(9)
        );
        let histories = [
            History::parse(2, "1\t0/3000000\tfailover\n"),
            History::parse(3, &restored),
            History::parse(4, &format!("{restored}3\t0/4000000\tfailover\n")),
        ];
        let backups = [
            (1, 1, "0/1000100"),
            (3, 2, "0/5000100"),
            (6, 3, "0/3000100"),
        ];
        let backups = backups.map(|(hour, timeline, end)| Backup {
            label: format!("at {hour}"),
            timeline,
            end: end.parse().unwrap(),
            ended_at: at(hour),
            annotations: [(DATABASE.to_owned(), "shop/db".to_owned())].into(),
            ..Backup::default()
        });
        Catalog {
            backups: backups.into(),
            histories: histories.map(|it| (it.timeline, it)).into(),
            ..Catalog::default()
        }
    }

    #[test]
    fn a_time_before_a_restore_is_on_the_timeline_that_the_restore_has_left() {
        let catalog = catalog();
        let found = [1, 4, 6, 8].map(|hour| {
            let (line, is_left) = catalog.line_at(at(hour));
            (line.timeline, is_left)
        });
        assert_eq!(found, [(2, true), (2, true), (4, false), (4, false)]);
    }

    #[test]
    fn a_backup_of_a_left_timeline_does_not_lead_to_the_present() {
        let catalog = catalog();
        let labels = |line: &History| -> Vec<_> {
            let backups = catalog.backups_on(line);
            backups.map(|backup| backup.label.clone()).collect()
        };
        let lines: Vec<_> = catalog.lines().iter().map(labels).collect();
        assert_eq!(lines, [["at 1", "at 6"], ["at 1", "at 3"]]);
    }
}
