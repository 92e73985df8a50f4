//! What a store contains, and which timeline and which backup lead to a time.
//!
//! A Restore can bring the data of an unrelated database, and a second one can bring the old data back.
//! pgBackRest starts a new part of the store each time, with a log of its own. Each part is a [`Catalog`].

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

/// All parts of a store.
#[derive(Clone, Debug, Default)]
pub(super) struct Catalogs {
    /// The part to which the database writes.
    pub(super) present: Catalog,
    /// Newest first.
    earlier: Vec<Catalog>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Catalog {
    /// Identifier of the database. `None` for a store that was never used.
    pub(super) system_id: Option<u64>,
    /// Directory with its log.
    pub(super) directory: String,
    /// Oldest first.
    pub(super) backups: Vec<Backup>,
    pub(super) histories: BTreeMap<u32, History>,
    /// When a Restore has replaced this database by another one. `None` for the present part.
    pub(super) replaced_at: Option<Timestamp>,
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

impl Catalogs {
    /// `parts`: oldest first.
    pub(super) fn new(mut parts: Vec<Catalog>) -> Self {
        parts.reverse();
        for index in 1..parts.len() {
            let (later, part) = (&parts[..index], &parts[index]);
            parts[index].replaced_at = part.first_restore_in(later);
        }
        let mut parts = parts.into_iter();
        Self {
            present: parts.next().unwrap_or_default(),
            earlier: parts.collect(),
        }
    }

    /// Newest first.
    pub(super) fn parts(&self) -> impl DoubleEndedIterator<Item = &Catalog> {
        [&self.present].into_iter().chain(&self.earlier)
    }

    /// Oldest first.
    pub(super) fn backups(&self) -> impl Iterator<Item = &Backup> {
        self.parts().rev().flat_map(|part| &part.backups)
    }

    /// `<namespace>/<name>` of the DatabaseTier that has made the backups.
    pub(super) fn owner(&self) -> Option<&str> {
        self.parts().find_map(Catalog::owner)
    }

    /// When the Restore with this key has run.
    pub(super) fn time_of_restore(&self, key: &str) -> Option<Timestamp> {
        let mut marks = self.parts().flat_map(Catalog::marks);
        marks.find(|mark| mark.key == key).map(|mark| mark.at)
    }

    /// The part that was in use at this time.
    pub(super) fn at(&self, time: Timestamp) -> &Catalog {
        let mut oldest_first = self.parts().rev();
        let in_use = oldest_first.find(|part| part.replaced_at.is_some_and(|end| time < end));
        in_use.unwrap_or(&self.present)
    }

    pub(super) fn last_timeline(&self) -> u32 {
        let timelines = self.parts().map(|part| part.present_line().timeline);
        timelines.max().unwrap_or(1)
    }
}

impl Catalog {
    fn owner(&self) -> Option<&str> {
        Some(self.backups.last()?.annotations.get(DATABASE)?)
    }

    fn marks(&self) -> impl Iterator<Item = &Mark> {
        self.histories.values().flat_map(|it| &it.restores)
    }

    /// The restores into the database that has made the backups, oldest first.
    fn restores(&self) -> BTreeSet<&Mark> {
        let is_own = |mark: &&Mark| self.owner().is_some_and(|owner| mark.is_of(owner));
        self.marks().filter(is_own).collect()
    }

    /// The time of the first restore after this part's last backup that only the `later` parts know.
    fn first_restore_in(&self, later: &[Self]) -> Option<Timestamp> {
        let (owner, last, known) = (self.owner()?, self.backups.last()?, self.restores());
        let marks = later.iter().flat_map(Self::marks);
        let new = marks.filter(|mark| mark.is_of(owner) && !known.contains(mark));
        let times = new.map(|mark| mark.at);
        times.filter(|time| *time > last.started_at).min()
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
        let is_left = next.is_some() || self.replaced_at.is_some();
        (self.line_before(next), is_left)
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
        let foreign = self.last_foreign_timeline(line);
        self.backups.iter().filter(move |backup| {
            Some(backup.timeline) > foreign && line.passes(backup.timeline, backup.end)
        })
    }

    /// The newest ancestor of this history whose number another timeline has in the store.
    ///
    /// A database and its copy both continue with timeline 2. If the copy is restored into the database, its
    /// history names a timeline 2 that begins elsewhere than the stored one. No replay can cross it.
    fn last_foreign_timeline(&self, line: &History) -> Option<u32> {
        let is_foreign = |(timeline, start): &(u32, Position)| {
            let stored = self.histories.get(timeline);
            stored.is_some_and(|history| history.start() != *start)
        };
        let foreign = line.starts_of_ancestors().filter(is_foreign);
        foreign.map(|(timeline, _)| timeline).max()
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
    fn the_times_before_a_restore_from_another_database_stay_in_their_part_of_the_store() {
        let part = |directory: &str, hour, timeline, history: &str| Catalog {
            directory: directory.to_owned(),
            backups: vec![Backup {
                timeline,
                started_at: at(hour),
                annotations: [(DATABASE.to_owned(), "shop/db".to_owned())].into(),
                ..Backup::default()
            }],
            histories: [(timeline, History::parse(timeline, history))].into(),
            ..Catalog::default()
        };
        // The other database had a restore of its own at 2:00.
        let foreign = format!(
            "# orlop restore shop/other/own 2 {}\n# orlop restore shop/db/foreign 3 {}\n",
            at(2),
            at(4)
        );
        let undone = format!("{foreign}# orlop restore shop/db/undo 4 {}\n", at(7));
        let catalogs = Catalogs::new(vec![
            part("first", 1, 1, ""),
            part("foreign", 5, 3, &foreign),
            part("undone", 8, 4, &undone),
        ]);
        let found = [3, 4, 6, 7, 9].map(|hour| {
            let part = catalogs.at(at(hour));
            (&*part.directory, part.line_at(at(hour)).1)
        });
        let left = [("first", true), ("foreign", true), ("foreign", true)];
        assert_eq!(found[..3], left);
        assert_eq!(found[3..], [("undone", false); 2]);
        assert_eq!(catalogs.last_timeline(), 4);
        assert!(catalogs.backups().map(|it| it.timeline).eq([1, 3, 4]));
    }

    #[test]
    fn no_backup_leads_across_a_timeline_of_a_copy_that_has_the_number_of_a_stored_one() {
        let catalog = catalog();
        for (start_of_second, backups) in [("0/3000000", 2), ("0/2800000", 0)] {
            let text = format!("1\t{start_of_second}\tfirst\n2\t0/9000000\tsecond\n");
            let line = History::parse(5, &text);
            assert_eq!(catalog.backups_on(&line).count(), backups);
        }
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
