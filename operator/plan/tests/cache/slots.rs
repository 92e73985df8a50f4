//! Sets of slots, and the keys that stand for the data of a cache.

use orlop_plan::cache::slots::{SLOTS, SlotRange, Slots};

/// Number of keys. They are distributed evenly over the slots.
pub(crate) const KEYS: usize = 32;

/// Number of the newest write of each key. 0 if the key does not exist.
pub(crate) type Data = [u64; KEYS];

pub(crate) fn slot_of(key: usize) -> SlotRange {
    let slot = u16::try_from(key * usize::from(SLOTS) / KEYS).unwrap() + 100;
    SlotRange::new(slot, slot).unwrap()
}

pub(crate) fn keys_in(slots: &Slots) -> impl Iterator<Item = usize> {
    (0..KEYS).filter(|key| slots.contains(slot_of(*key)))
}

pub(crate) fn of_range(range: SlotRange) -> Slots {
    std::iter::once(range).collect()
}

pub(crate) fn overlap(one: &Slots, other: &Slots) -> bool {
    other.ranges().any(|range| one.intersects(range))
}

pub(crate) fn union(one: &Slots, other: &Slots) -> Slots {
    one.ranges().chain(other.ranges()).collect()
}

pub(crate) fn without(one: &Slots, other: &Slots) -> Slots {
    other.ranges().fold(one.clone(), |rest, cut| {
        let parts = rest.ranges().flat_map(|range| {
            let before = cut.first().checked_sub(1);
            let before =
                before.and_then(|end| SlotRange::new(range.first(), range.last().min(end)));
            [
                before,
                SlotRange::new(range.first().max(cut.last() + 1), range.last()),
            ]
        });
        parts.flatten().collect()
    })
}
