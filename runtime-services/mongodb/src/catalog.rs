//! What a store contains, which backup leads to a position, and what has expired.
//!
//! | file | content |
//! |---|---|
//! | `backups/LABEL` | a [`Backup`] as JSON; it is written last and deleted first |
//! | `dumps/LABEL.SET` | the archive of `mongodump` for a shard, or the routing tables of the config servers |
//! | `dumps/LABEL.SET.indexes` | the indexes of a shard at the end of its dump, as entries of the log |
//! | `log/LINE-FROM-TO-SETTLED` | a [`Slice`]: for each replica set `{set: NAME}`, then its entries, as BSON |

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};
use jiff::Timestamp;
use orlop_contract::backup::BackupInfo;
use serde::{Deserialize, Serialize};

use crate::{cluster::Mark, position::Position, store::Store};

const BACKUPS: &str = "backups";
const DUMPS: &str = "dumps";
const LOG: &str = "log";

#[derive(Clone, Debug, Default)]
pub(crate) struct Catalog {
    /// Oldest first.
    pub(crate) backups: Vec<Backup>,
    /// The slices of each [line](crate::cluster::Identity::line), oldest first.
    pub(crate) log: BTreeMap<String, Vec<Slice>>,
    /// Paths of all dumps, also those of failed attempts.
    dumps: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Backup {
    pub(crate) label: String,
    /// `<namespace>/<name>` of the DatabaseTier.
    pub(crate) database: String,
    /// Identifier of the request for it.
    pub(crate) request: Option<String>,
    pub(crate) origin: String,
    pub(crate) line: String,
    pub(crate) restores: Vec<Mark>,
    pub(crate) started_at: Timestamp,
    /// A restore reads the log from here, to find the transactions that were open during the dumps.
    pub(crate) start: Position,
    /// All dumps have the changes up to here, and that of the routing tables has no later ones.
    pub(crate) begun: Position,
    /// For each shard, a position after which its dump has no change.
    pub(crate) dumps: BTreeMap<String, Position>,
    /// The first position that all replica sets can reach. It is the last one of a second.
    pub(crate) end: Position,
    /// `None` for a database without shards.
    pub(crate) shards: Option<u8>,
    pub(crate) bytes: u64,
}

/// One file of the log, with the entries of all replica sets after `from` and up to `to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Slice {
    pub(crate) from: Position,
    pub(crate) to: Position,
    /// Each transaction that has begun to write its entries up to here has its result before `to`, on all
    /// shards. So this is the last position that a restore can reach with this file.
    pub(crate) settled: Position,
}

impl Backup {
    pub(crate) fn path(&self) -> String {
        format!("{BACKUPS}/{}", self.label)
    }

    pub(crate) fn dump_path(&self, set: &str) -> String {
        format!("{DUMPS}/{}.{set}", self.label)
    }

    pub(crate) fn indexes_path(&self, set: &str) -> String {
        self.dump_path(set) + ".indexes"
    }

    pub(crate) fn ended_at(&self) -> Timestamp {
        self.end.end_of_second()
    }

    pub(crate) fn info(&self) -> BackupInfo {
        BackupInfo {
            label: self.label.clone(),
            ended_at: self.ended_at(),
            bytes: self.bytes,
            request: self.request.clone(),
        }
    }
}

impl Slice {
    pub(crate) fn path(self, line: &str) -> String {
        format!("{LOG}/{line}-{}-{}-{}", self.from, self.to, self.settled)
    }

    fn parse(path: &str) -> Option<(&str, Self)> {
        let mut parts = path.strip_prefix(LOG)?.strip_prefix('/')?.split('-');
        let line = parts.next()?;
        let mut next = || parts.next()?.parse().ok();
        let (from, to, settled) = (next()?, next()?, next()?);
        Some((line, Self { from, to, settled }))
    }
}

impl Catalog {
    pub(crate) async fn read(store: &Store) -> Result<Self> {
        let (mut catalog, mut has_backups) = (Self::default(), false);
        for path in store.list().await? {
            match (Slice::parse(&path), path.split_once('/')) {
                (Some((line, slice)), _) => {
                    catalog.log.entry(line.to_owned()).or_default().push(slice);
                }
                (None, Some((DUMPS, _))) => catalog.dumps.push(path),
                (None, directory) => has_backups |= matches!(directory, Some((BACKUPS, _))),
            }
        }
        catalog.log.values_mut().for_each(|slices| slices.sort());
        if has_backups {
            let all = store.read(BACKUPS).await?;
            let backups = serde_json::Deserializer::from_slice(&all).into_iter();
            let backups: Result<_, _> = backups.collect();
            catalog.backups = backups.context("failed to parse the list of the backups")?;
            catalog.backups.sort_by_key(|backup| backup.end);
        }
        Ok(catalog)
    }

    /// The slices from the start of a backup up to the first gap. Two of them may overlap.
    pub(crate) fn slices_after(&self, backup: &Backup) -> impl Iterator<Item = Slice> {
        let mut reached = backup.start;
        let slices = self.log.get(&backup.line).into_iter().flatten().copied();
        slices.filter(move |slice| {
            let continues = slice.from <= reached && reached < slice.to;
            if continues {
                reached = slice.to;
            }
            continues
        })
    }

    /// The last position that a restore of this backup can reach. `None` if its own log is missing.
    pub(crate) fn reach(&self, backup: &Backup) -> Option<Position> {
        let reach = self.slices_after(backup).map(|slice| slice.settled).max();
        reach.filter(|reach| *reach >= backup.end)
    }

    /// The newest backup with its reach.
    pub(crate) fn latest(&self) -> Option<(&Backup, Position)> {
        let mut backups = self.backups.iter().rev();
        backups.find_map(|backup| Some((backup, self.reach(backup)?)))
    }

    /// The newest backup from which the log leads to this position.
    pub(crate) fn leading_to(&self, target: Position) -> Option<&Backup> {
        let mut earlier = self.backups.iter().rev().filter(|it| it.end <= target);
        earlier.find(|backup| self.reach(backup) >= Some(target))
    }

    /// The files that no restore to a time since `oldest` needs. Those of backups come first and alone,
    /// so that an interrupted deletion leaves no backup without its data. `line`: the present one.
    pub(crate) fn expired(&self, oldest: Timestamp, line: &str) -> [Vec<String>; 2] {
        let first = self.backups.iter().rposition(|it| it.ended_at() <= oldest);
        let (old, kept) = self.backups.split_at(first.unwrap_or(0));
        let is_kept = |path: &&String| kept.iter().any(|it| path.starts_with(&it.dump_path("")));
        let mut data: Vec<_> = self
            .dumps
            .iter()
            .filter(|it| !is_kept(it))
            .cloned()
            .collect();
        for (name, slices) in &self.log {
            let starts = kept.iter().filter(|it| it.line == *name).map(|it| it.start);
            // The next backup and the next slice continue the newest slice of the present line.
            let next = slices.last().filter(|_| name == line).map(|it| it.settled);
            let needed = starts.chain(next).min();
            let old = slices
                .iter()
                .filter(|it| needed.is_none_or(|needed| it.to <= needed));
            data.extend(old.map(|slice| slice.path(name)));
        }
        [old.iter().map(Backup::path).collect(), data]
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// The last position before this hour.
    pub(crate) fn at(hour: i64) -> Position {
        Position::before(Timestamp::from_second(hour * 3600).unwrap())
    }

    /// Backups at 1:00 and 3:00 on the line `a`, whose log lacks the hour after 5:00. A restore has begun
    /// the line `b`, with a backup at 9:00 and a log up to 10:00.
    pub(crate) fn catalog() -> Catalog {
        let backup = |(hour, line): (i64, &str)| Backup {
            label: format!("at{hour}"),
            line: line.to_owned(),
            start: at(hour - 1).next(),
            end: at(hour),
            ..Backup::default()
        };
        let slice = |hour: i64| Slice {
            from: at(hour).next(),
            to: at(hour + 1).next(),
            settled: at(hour + 1),
        };
        let backups = Vec::from([(1, "a"), (3, "a"), (9, "b")].map(backup));
        let dumps = backups.iter().map(|it| it.dump_path("rs0"));
        Catalog {
            dumps: dumps.chain(["dumps/at3failed.rs0".to_owned()]).collect(),
            log: BTreeMap::from([
                ("a".to_owned(), [0, 1, 2, 3, 4, 6].map(slice).into()),
                ("b".to_owned(), [8, 9].map(slice).into()),
            ]),
            backups,
        }
    }

    #[test]
    fn a_backup_leads_only_along_its_line_and_up_to_the_first_gap() {
        let catalog = catalog();
        let found = (0..12).map(|hour| catalog.leading_to(at(hour)).map_or("-", |it| &it.label));
        assert_eq!(
            found.collect::<Vec<_>>().join(" "),
            "- at1 at1 at3 at3 at3 - - - at9 at9 -"
        );
    }

    #[test]
    fn a_slice_that_was_written_twice_is_no_gap() {
        let mut catalog = catalog();
        let slices = catalog.log.get_mut("b").unwrap();
        slices.push(Slice {
            to: at(12),
            settled: at(11),
            ..slices[1]
        });
        assert_eq!(catalog.latest().unwrap().1, at(11));
    }

    #[test]
    fn what_is_left_after_an_expiry_still_reaches_each_kept_time() {
        let before = catalog();
        for oldest in 0..12 {
            let [backups, data] = before.expired(at(oldest).end_of_second(), "b");
            let mut after = before.clone();
            after.backups.retain(|it| !backups.contains(&it.path()));
            for (line, slices) in &mut after.log {
                slices.retain(|it| !data.contains(&it.path(line)));
            }
            for hour in oldest..12 {
                let found = after.leading_to(at(hour));
                assert_eq!(found, before.leading_to(at(hour)), "{oldest} {hour}");
                assert!(found.is_none_or(|it| !data.contains(&it.dump_path("rs0"))));
            }
            assert!(data.contains(&"dumps/at3failed.rs0".to_owned()));
            let left = (after.backups.len(), after.log.values().flatten().count());
            let expected = match oldest {
                0..3 => (3, 8),
                3..9 => (2, 6),
                _ => (1, 2),
            };
            assert_eq!(left, expected, "{oldest}");
        }
    }

    #[test]
    fn the_name_of_a_slice_has_its_line_and_its_positions() {
        let slice = catalog().log["b"][0];
        assert_eq!(Slice::parse(&slice.path("b")), Some(("b", slice)));
        assert_eq!(Slice::parse(&format!("{}.partial", slice.path("b"))), None);
    }
}
