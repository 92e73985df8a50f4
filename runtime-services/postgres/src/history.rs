//! The history of a timeline, with the restores that have led to it.
//!
//! PostgreSQL starts a new timeline at each failover and each restore, and writes a file with the
//! positions at which its ancestors ended. That file does not say when this happened. So a restore
//! adds a comment with its name and its time, which PostgreSQL copies into all later files
//! (documentation, 25.3.6). The comments are part of the data and of the archive. They tell which
//! timeline was in use at a time, and which Restores must not run again.

use std::{fmt, fs, io::Write as _, path::Path};

use anyhow::{Context as _, Result};
use jiff::Timestamp;
use orlop_agent::files;
use orlop_contract::postgres::DataVersion;

use crate::wal::{Position, Segment};

const MARK: &str = "# orlop restore ";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct History {
    pub(crate) timeline: u32,
    /// Each ancestor with the position at which this history leaves it, oldest first.
    ancestors: Vec<(u32, Position)>,
    pub(crate) restores: Vec<Mark>,
}

/// The comment of one restore.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Mark {
    pub(crate) at: Timestamp,
    /// The timeline that it has started.
    pub(crate) timeline: u32,
    /// `<namespace>/<database>/<restore>`.
    pub(crate) key: String,
    /// `None` if the volume had no readable data, and in the comments of Orlop 0.2.0.
    pub(crate) replaced: Option<Replaced>,
}

/// The end of the data that a restore has moved aside. It has only its last ancestor, because PostgreSQL
/// reads only lines of up to 1,024 bytes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Replaced {
    pub(crate) system_id: u64,
    timeline: u32,
    end: Position,
    /// The timeline before, and its end. An undo on a standby stops the primary first, and the standby takes over.
    parent: Option<(u32, Position)>,
}

impl Replaced {
    pub(crate) fn of(version: &DataVersion) -> Self {
        Self {
            system_id: version.system_id,
            timeline: version.timeline,
            end: Position(version.end),
            parent: version
                .ancestors
                .last()
                .map(|(timeline, end)| (*timeline, Position(*end))),
        }
    }

    /// Each timeline with its end, the newest first.
    pub(crate) fn timelines(&self) -> impl Iterator<Item = (u32, Position)> {
        [(self.timeline, self.end)].into_iter().chain(self.parent)
    }

    fn parse<'a>(mut words: impl Iterator<Item = &'a str>) -> Option<Self> {
        Some(Self {
            system_id: words.next()?.parse().ok()?,
            timeline: words.next()?.parse().ok()?,
            end: words.next()?.parse().ok()?,
            parent: timeline_and_end(words),
        })
    }
}

fn timeline_and_end<'a>(mut words: impl Iterator<Item = &'a str>) -> Option<(u32, Position)> {
    Some((words.next()?.parse().ok()?, words.next()?.parse().ok()?))
}

impl History {
    pub(crate) fn parse(timeline: u32, text: &str) -> Self {
        let ancestor = |line: &str| timeline_and_end(line.split_whitespace());
        let mark = |line: &str| {
            let mut words = line.strip_prefix(MARK)?.split(' ');
            Some(Mark {
                key: words.next()?.to_owned(),
                timeline: words.next()?.parse().ok()?,
                at: words.next()?.parse().ok()?,
                replaced: Replaced::parse(words),
            })
        };
        let mut ancestors: Vec<(u32, Position)> = text.lines().filter_map(ancestor).collect();
        // A restore can stop before a failover. PostgreSQL then still lists the timelines that followed, with
        // their old ends, although the new one has branched off before them.
        let mut branch = Position(u64::MAX);
        for (_, end) in ancestors.iter_mut().rev() {
            branch = branch.min(*end);
            *end = branch;
        }
        Self {
            timeline,
            ancestors,
            restores: text.lines().filter_map(mark).collect(),
        }
    }

    /// The newest history in the directory of a database.
    pub(crate) fn of_data(data: &Path) -> Result<Self> {
        let timelines = files::list(&data.join("pg_wal"))?;
        let newest = timelines.iter().filter_map(|it| timeline_of(it)).max();
        Self::of_timeline(data, newest.unwrap_or(1))
    }

    /// The history of one timeline in the directory of a database. The first timeline has no file.
    pub(crate) fn of_timeline(data: &Path, timeline: u32) -> Result<Self> {
        let file = data.join("pg_wal").join(file_name(timeline));
        let text = (timeline > 1).then(|| files::read(file)).transpose()?;
        Ok(Self::parse(timeline, &text.unwrap_or_default()))
    }

    /// The position at which the timeline begins.
    pub(crate) fn start(&self) -> Position {
        self.ancestors.last().map_or_default(|(_, end)| *end)
    }

    /// Each ancestor of which this history has a part, with the position at which that part begins.
    pub(crate) fn starts_of_ancestors(&self) -> impl Iterator<Item = (u32, Position)> {
        let ends = self.ancestors.iter().map(|(_, end)| *end);
        let starts = [Position::default()].into_iter().chain(ends);
        let parts = self.ancestors.iter().zip(starts);
        parts.filter_map(|(&(timeline, end), start)| (start < end).then_some((timeline, start)))
    }

    /// Whether this file has changes that an earlier primary of this database has written, and may not have
    /// archived. The log before a restore does not count. It may be that of a copy of the database, whose
    /// timelines have the same numbers as others in this database's store.
    pub(crate) fn has_inherited(&self, file: Segment) -> bool {
        let restored = self.restores.iter().map(|mark| mark.timeline).max();
        (restored.unwrap_or(1)..self.timeline).contains(&file.timeline)
            && self.segment(file.number) == file
    }

    /// The state of a database that has followed this history up to `end`.
    pub(crate) fn version(&self, system_id: u64, end: Position, is_standby: bool) -> DataVersion {
        let ancestors = self.ancestors.iter();
        DataVersion {
            system_id,
            ancestors: ancestors
                .map(|(timeline, end)| (*timeline, end.0))
                .collect(),
            timeline: self.timeline,
            end: end.0,
            is_standby,
        }
    }

    /// Adds those of the marks to its file that it does not have.
    pub(crate) fn add(&self, data: &Path, marks: &[Mark]) -> Result<()> {
        let path = data.join("pg_wal").join(file_name(self.timeline));
        let append = || {
            let mut file = fs::OpenOptions::new().append(true).open(&path)?;
            for mark in marks.iter().filter(|mark| !self.restores.contains(mark)) {
                writeln!(file, "{mark}")?;
            }
            file.sync_all()
        };
        append().with_context(|| format!("failed to write {}", path.display()))
    }

    /// The file with this number that a replay along this history reads.
    pub(crate) fn segment(&self, number: u64) -> Segment {
        let mut ancestors = self.ancestors.iter();
        let ancestor = ancestors.find(|(_, end)| number < end.segment());
        Segment {
            timeline: ancestor.map_or(self.timeline, |(timeline, _)| *timeline),
            number,
        }
    }

    /// Whether a replay along this history passes this position of a timeline.
    pub(crate) fn passes(&self, timeline: u32, position: Position) -> bool {
        let mut ancestors = self.ancestors.iter();
        timeline == self.timeline || ancestors.any(|it| it.0 == timeline && position <= it.1)
    }
}

impl Mark {
    /// Whether the restore was into the DatabaseTier `<namespace>/<name>`. A copy of a database also
    /// has the marks of its origin.
    pub(crate) fn is_of(&self, database: &str) -> bool {
        is_key_of(&self.key, database)
    }
}

pub(crate) fn is_key_of(key: &str, database: &str) -> bool {
    key.rsplit_once('/').is_some_and(|(of, _)| of == database)
}

impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{MARK}{} {} {}", self.key, self.timeline, self.at)?;
        let Some(replaced) = &self.replaced else {
            return Ok(());
        };
        write!(f, " {}", replaced.system_id)?;
        replaced
            .timelines()
            .try_for_each(|(timeline, end)| write!(f, " {timeline} {end}"))
    }
}

pub(crate) fn file_name(timeline: u32) -> String {
    format!("{timeline:08X}.history")
}

/// `None` for the name of another file.
pub(crate) fn timeline_of(file: &str) -> Option<u32> {
    u32::from_str_radix(file.strip_suffix(".history")?, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replay_changes_to_the_next_timeline_in_the_file_of_the_switch() {
        let mark = "# orlop restore shop/db/noon 4 2026-12-28T12:00:00Z 7 2 0/6000000";
        let text = format!("1\t0/3000158\tno recovery target\n\n2\t0/5000000\tbefore 12\n{mark}\n");
        let history = History::parse(4, &text);
        let timelines = [2, 3, 4, 5].map(|number| history.segment(number).timeline);
        assert_eq!(timelines, [1, 2, 2, 4]);
        let passes = |timeline, at: &str| history.passes(timeline, at.parse().unwrap());
        assert!(passes(1, "0/3000158") && passes(4, "9/0"));
        assert!(!passes(1, "0/3000160") && !passes(3, "0/1"));
        assert_eq!(history.restores[0].to_string(), mark);
        assert!(history.restores[0].is_of("shop/db") && !history.restores[0].is_of("shop/d"));
    }

    #[test]
    fn a_primary_inherits_only_the_log_since_the_last_restore() {
        let text = "1\t0/2000000\ta\n2\t0/4000000\tb\n# orlop restore shop/db/noon 3 2026-12-28T12:00:00Z\n\
                    3\t0/6000000\tc\n";
        let history = History::parse(4, text);
        let inherited = (1..8).filter(|number| history.has_inherited(history.segment(*number)));
        assert_eq!(inherited.collect::<Vec<_>>(), [4, 5]);
    }

    #[test]
    fn a_restore_to_before_a_failover_leaves_all_that_followed() {
        let failovers = "1\t0/5000000\tfailover\n2\t0/8000000\tfailover\n";
        let restored = History::parse(4, &format!("{failovers}3\t0/3000100\tbefore 12\n"));
        let timelines = [2, 3, 4, 6, 9].map(|number| restored.segment(number).timeline);
        assert_eq!(timelines, [1, 4, 4, 4, 4]);
        let passes = |timeline, at: &str| restored.passes(timeline, at.parse().unwrap());
        assert!(passes(1, "0/3000100") && !passes(1, "0/4000000") && !passes(2, "0/6000000"));

        let left = History::parse(1, "").version(7, Position(0x400_0000), true);
        assert!(
            !restored
                .version(7, Position(0x900_0000), false)
                .contains(&left)
        );
    }
}
