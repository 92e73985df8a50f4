//! Recorded writes and reads of counters.

use std::time::{Duration, Instant};

/// A value that a client has received. The time is the end of a write, or the start of a read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Event {
    pub(crate) key: usize,
    pub(crate) value: usize,
    pub(crate) time: Instant,
}

/// The longest time for which a returned value had been replaced at the start of its read. The
/// writes of each key have the values 1, 2, 3 and so on.
pub(crate) fn largest_age(writes: &[Event], reads: &[Event]) -> Duration {
    let mut acknowledged: Vec<Vec<Instant>> = Vec::new();
    for write in writes {
        acknowledged.resize(acknowledged.len().max(write.key + 1), Vec::new());
        acknowledged[write.key].push(write.time);
        assert_eq!(
            acknowledged[write.key].len(),
            write.value,
            "a write was lost or repeated"
        );
    }
    let ages = reads.iter().filter_map(|read| {
        let times = &acknowledged[read.key];
        assert!(read.value <= times.len(), "nobody has written {read:?}");
        Some(read.time.saturating_duration_since(*times.get(read.value)?))
    });
    ages.max().unwrap_or_default()
}
