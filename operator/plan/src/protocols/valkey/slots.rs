//! Hash slots. Each slot is a part of the keys and belongs to one primary.

use std::fmt;

pub use orlop_contract::cache::cluster_nodes::SLOTS;
use serde::{Deserialize, Serialize};

/// A range of slots, first and last included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SlotRange {
    first: u16,
    last: u16,
}

impl SlotRange {
    /// Returns `None` unless `first <= last < 16384`.
    #[must_use]
    pub const fn new(first: u16, last: u16) -> Option<Self> {
        if first <= last && last < SLOTS {
            Some(Self { first, last })
        } else {
            None
        }
    }

    /// Reads `first-last` or the number of one slot.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (first, last) = text.split_once('-').unwrap_or((text, text));
        Self::new(first.parse().ok()?, last.parse().ok()?)
    }

    /// Slots of one of `shards` shards. The sizes of two shards differ by at most one slot.
    #[must_use]
    pub fn of_shard(shard: u16, shards: u16) -> Self {
        let bound = |shard: u16| {
            let slot = u32::from(shard) * u32::from(SLOTS) / u32::from(shards.max(1));
            u16::try_from(slot).unwrap_or(SLOTS)
        };
        Self {
            first: bound(shard),
            last: bound(shard + 1).saturating_sub(1),
        }
    }

    #[must_use]
    pub const fn first(self) -> u16 {
        self.first
    }

    #[must_use]
    pub const fn last(self) -> u16 {
        self.last
    }

    pub(crate) fn len(self) -> u32 {
        u32::from(self.last) - u32::from(self.first) + 1
    }
}

impl fmt::Display for SlotRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.first, self.last)
    }
}

/// A set of slots.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slots(
    /// Sorted. Adjacent ranges are joined.
    Vec<SlotRange>,
);

impl Slots {
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Number of slots.
    #[must_use]
    pub fn len(&self) -> u32 {
        self.0.iter().map(|range| range.len()).sum()
    }

    #[must_use]
    pub fn contains(&self, wanted: SlotRange) -> bool {
        self.0
            .iter()
            .any(|range| range.first <= wanted.first && wanted.last <= range.last)
    }

    pub fn ranges(&self) -> impl Iterator<Item = SlotRange> {
        self.0.iter().copied()
    }

    /// All slots that are not in this set.
    pub(crate) fn others(&self) -> Self {
        let firsts = [0]
            .into_iter()
            .chain(self.ranges().map(|range| range.last + 1));
        let ends = self.ranges().map(|range| range.first).chain([SLOTS]);
        let gaps = firsts
            .zip(ends)
            .filter_map(|(first, end)| SlotRange::new(first, end.checked_sub(1)?));
        gaps.collect()
    }

    /// The end of the last range, with at most `count` slots.
    pub(crate) fn last(&self, count: u32) -> Option<SlotRange> {
        let range = self.0.last()?;
        let before = u16::try_from(count.min(range.len()).checked_sub(1)?).ok()?;
        SlotRange::new(range.last - before, range.last)
    }

    #[must_use]
    pub fn intersects(&self, other: SlotRange) -> bool {
        self.0
            .iter()
            .any(|range| range.first <= other.last && other.first <= range.last)
    }
}

impl FromIterator<SlotRange> for Slots {
    fn from_iter<I: IntoIterator<Item = SlotRange>>(ranges: I) -> Self {
        let mut ranges: Vec<_> = ranges.into_iter().collect();
        ranges.sort();
        let mut joined: Vec<SlotRange> = Vec::with_capacity(ranges.len());
        for range in ranges {
            match joined.last_mut() {
                Some(before) if range.first <= before.last + 1 => {
                    before.last = before.last.max(range.last);
                }
                _ => joined.push(range),
            }
        }
        Self(joined)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn range(first: u16, last: u16) -> SlotRange {
        SlotRange::new(first, last).unwrap()
    }

    #[test]
    fn all_slots_are_distributed_evenly_over_the_shards() {
        for shards in 1..=100 {
            let ranges: Vec<_> = (0..shards)
                .map(|shard| SlotRange::of_shard(shard, shards))
                .collect();
            let (least, most) = (
                ranges.iter().map(|range| range.len()).min().unwrap(),
                ranges.iter().map(|range| range.len()).max().unwrap(),
            );
            assert!(most - least <= 1, "{shards}");
            let all: Slots = ranges.into_iter().collect();
            assert_eq!(all, [range(0, SLOTS - 1)].into_iter().collect());
        }
    }

    #[test]
    fn adjacent_and_overlapping_ranges_are_joined() {
        let slots: Slots = [range(8, 9), range(0, 3), range(2, 5), range(6, 6)]
            .into_iter()
            .collect();
        assert_eq!(slots, [range(0, 6), range(8, 9)].into_iter().collect());
        assert_eq!(slots.len(), 9);
        assert!(slots.contains(range(1, 6)) && !slots.contains(range(6, 8)));
        assert!(slots.intersects(range(7, 8)) && !slots.intersects(range(7, 7)));
    }
}
