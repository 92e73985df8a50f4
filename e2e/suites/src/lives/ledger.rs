//! The writes that a data service has acknowledged and must still have.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeBounds,
};

use jiff::Timestamp;

/// Each write is a number, with the time of its acknowledgement.
#[derive(Clone, Debug, Default)]
pub struct Ledger(BTreeMap<u64, Timestamp>);

impl Ledger {
    pub fn acknowledge(&mut self, numbers: impl IntoIterator<Item = u64>, time: Timestamp) {
        self.0
            .extend(numbers.into_iter().map(|number| (number, time)));
    }

    /// Allows the loss of the writes from this time, as the promise of an engine does.
    pub fn release(&mut self, times: impl RangeBounds<Timestamp>) {
        self.0.retain(|_, time| !times.contains(time));
    }

    /// The writes that were acknowledged before this time.
    #[must_use]
    pub fn before(&self, time: Timestamp) -> Self {
        let mut earlier = self.clone();
        earlier.release(time..);
        earlier
    }

    pub fn numbers(&self) -> impl Iterator<Item = u64> {
        self.0.keys().copied()
    }

    /// Removes and returns the writes that are not `stored`, so that a loss is reported only once.
    pub fn take_lost(&mut self, stored: &BTreeSet<u64>) -> Vec<(u64, Timestamp)> {
        let lost = self.0.extract_if(.., |number, _| !stored.contains(number));
        lost.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_write_that_was_not_released_counts_as_lost_and_only_once() {
        let at = |second| Timestamp::from_second(second).unwrap();
        let mut ledger = Ledger::default();
        for second in 1..=4 {
            ledger.acknowledge([second.try_into().unwrap()], at(second));
        }
        ledger.release(at(2)..at(3));
        let stored = BTreeSet::from([1, 4]);
        assert_eq!(ledger.take_lost(&stored), [(3, at(3))]);
        assert_eq!(ledger.take_lost(&stored), []);
        assert!(ledger.before(at(4)).numbers().eq([1]));
    }
}
