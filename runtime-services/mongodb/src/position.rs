//! Positions in MongoDB's log of changes.

use std::{fmt, num::ParseIntError, str::FromStr};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// A value of the clock that all nodes of a database share: seconds since 1970 in the upper 32 bits, and a
/// counter in the lower ones. A change that depends on another one has a higher position, also on another
/// shard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Position(pub(crate) u64);

impl Position {
    /// The last position before the second of this time begins. The counter says nothing about fractions.
    pub(crate) fn before(time: Timestamp) -> Self {
        let seconds = time.as_second().clamp(0, u32::MAX.into()).unsigned_abs();
        Self(seconds << 32).previous()
    }

    /// The first second whose beginning comes after this position.
    pub(crate) fn end_of_second(self) -> Timestamp {
        Self(self.0.saturating_add(1 << 32)).second()
    }

    /// The beginning of its second.
    pub(crate) fn second(self) -> Timestamp {
        Timestamp::from_second((self.0 >> 32).cast_signed()).unwrap_or(Timestamp::MAX)
    }

    pub(crate) const fn previous(self) -> Self {
        Self(self.0.saturating_sub(1))
    }

    pub(crate) const fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }
}

impl From<bson::Timestamp> for Position {
    fn from(value: bson::Timestamp) -> Self {
        Self(u64::from(value.time) << 32 | u64::from(value.increment))
    }
}

impl From<Position> for bson::Timestamp {
    fn from(Position(value): Position) -> Self {
        let half = |bits: u64| u32::try_from(bits & u64::from(u32::MAX)).unwrap_or(u32::MAX);
        Self {
            time: half(value >> 32),
            increment: half(value),
        }
    }
}

impl From<Position> for bson::Bson {
    fn from(position: Position) -> Self {
        Self::Timestamp(position.into())
    }
}

/// As in the names of files, which then sort by time.
impl fmt::Display for Position {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:016x}", self.0)
    }
}

impl FromStr for Position {
    type Err = ParseIntError;

    fn from_str(text: &str) -> Result<Self, ParseIntError> {
        u64::from_str_radix(text, 16).map(Self)
    }
}
