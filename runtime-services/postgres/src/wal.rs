//! Positions, files and records of PostgreSQL's write-ahead log.

use std::{fmt, str::FromStr};

use anyhow::{Context as _, Result};
use jiff::Timestamp;

/// Size of a file of the log, which `initdb` sets. It is 16 MiB, or 2 to the power of this.
const SEGMENT_BITS: u32 = 24;

/// Position in the log: `0/16B3748`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Position(pub(crate) u64);

impl Position {
    /// Number of the file with this position.
    pub(crate) const fn segment(self) -> u64 {
        self.0 >> SEGMENT_BITS
    }
}

impl FromStr for Position {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> Result<Self> {
        let half = |text| u32::from_str_radix(text, 16).ok().map(u64::from);
        let halves = text.split_once('/');
        let position = halves.and_then(|(high, low)| Some(half(high)? << 32 | half(low)?));
        let position = position.with_context(|| format!("'{text}' is no position in the log"))?;
        Ok(Self(position))
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:X}/{:X}", self.0 >> 32, self.0 & 0xFFFF_FFFF)
    }
}

/// A file of the log: `000000020000000100000003`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Segment {
    pub(crate) timeline: u32,
    pub(crate) number: u64,
}

impl Segment {
    pub(crate) fn parse(name: &str) -> Option<Self> {
        let part = |at: usize| u32::from_str_radix(name.get(at..at + 8)?, 16).ok();
        (name.len() == 24).then_some(Self {
            timeline: part(0)?,
            number: u64::from(part(8)?) << 8 | u64::from(part(16)?),
        })
    }

    pub(crate) const fn start(self) -> Position {
        Position(self.number << SEGMENT_BITS)
    }

    /// Name of pgBackRest's directory with this file.
    pub(crate) fn directory(self) -> String {
        format!("{:08X}{:08X}", self.timeline, self.number >> 8)
    }
}

impl fmt::Display for Segment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{:08X}", self.directory(), self.number & 0xFF)
    }
}

/// A record at which a restore can stop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Record {
    Commit(Timestamp),
    Point(String),
}

impl Record {
    /// Reads a line that `pg_waldump` has written in the time zone UTC.
    pub(crate) fn parse(line: &str) -> Option<(Position, Self)> {
        let (head, description) = line.split_once(", desc: ")?;
        let (verb, rest) = description.split_once(' ')?;
        let record = match verb {
            "COMMIT" => Self::Commit(format!("{}Z", rest.split_once(" UTC")?.0).parse().ok()?),
            "RESTORE_POINT" => Self::Point(rest.to_owned()),
            _ => return None,
        };
        let position = head.split_once("lsn: ")?.1.split_once(',')?.0;
        Some((position.parse().ok()?, record))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_position_is_in_the_file_that_postgres_names() {
        let position: Position = "1A/3000148".parse().unwrap();
        let segment = Segment::parse("000000020000001A00000003").unwrap();
        assert_eq!(position.segment(), segment.number);
        assert_eq!(segment.to_string(), "000000020000001A00000003");
        assert_eq!(segment.start().to_string(), "1A/3000000");
        assert_eq!(Segment::parse("000000020000001A00000003.partial"), None);
    }

    #[test]
    fn commits_and_restore_points_are_read_from_the_dump() {
        let record = |description: &str| {
            let head = "rmgr: XLOG  len (rec/tot): 34/34, tx: 7, lsn: 0/01573CD0, prev 0/01573C90";
            let (position, record) = Record::parse(&format!("{head}, desc: {description}"))?;
            assert_eq!(position.to_string(), "0/1573CD0");
            Some(record)
        };
        let time = "2026-12-28T12:00:00.123456Z".parse().unwrap();
        assert_eq!(
            record("COMMIT 2026-12-28 12:00:00.123456 UTC; inval msgs: catcache 55"),
            Some(Record::Commit(time))
        );
        assert_eq!(
            record("RESTORE_POINT before, desc: the import"),
            Some(Record::Point("before, desc: the import".to_owned()))
        );
        assert_eq!(record("ABORT 2026-12-28 12:00:00.123456 UTC"), None);
    }
}
