//! The parameters that must be equal on all nodes. Patroni takes them only from its shared settings, and puts
//! them on PostgreSQL's command line, where the agent's check does not see them.
//!
//! Patroni silently replaces a value that it finds too small by its own default. With one that is too large, no
//! node could start again. So both are named in the status, and the large one is left out.

use std::{collections::BTreeMap, ops::RangeInclusive};

/// The smallest values are those of `ConfigHandler.CMDLINE_OPTIONS` in Patroni 4. PostgreSQL allows 262,143
/// processes of all sorts together. `wal_keep_size` is in MB. The agent names a wrong value of the last two.
const SHARED: [(&str, Option<RangeInclusive<i64>>); 9] = [
    ("max_connections", Some(25..=100_000)),
    ("max_locks_per_transaction", Some(32..=1_000_000)),
    ("max_prepared_transactions", Some(0..=100_000)),
    ("max_replication_slots", Some(4..=10_000)),
    ("max_wal_senders", Some(3..=10_000)),
    ("max_worker_processes", Some(2..=10_000)),
    ("wal_keep_size", Some(16..=i32::MAX as i64)),
    ("track_commit_timestamp", None),
    ("wal_level", None),
];

type Parameters = BTreeMap<String, String>;

/// The declared values that Patroni gets. A small one stays among them: another default than Patroni's would
/// restart a database that already runs with it.
pub(super) fn for_patroni(declared: &Parameters) -> impl Iterator<Item = (&'static str, &String)> {
    SHARED.into_iter().filter_map(|(name, range)| {
        let value = declared.get(name)?;
        let is_too_large = range
            .zip(number(value))
            .is_some_and(|(range, number)| number > *range.end());
        (!is_too_large).then_some((name, value))
    })
}

/// The first parameter that does not take effect with standbys, as the agent would describe it.
pub(super) fn rejected(declared: &Parameters) -> Option<String> {
    SHARED.into_iter().find_map(|(name, range)| {
        let (range, number) = range.zip(number(declared.get(name)?))?;
        let (min, max) = (range.start(), range.end());
        (!range.contains(&number)).then(|| {
            format!("the parameter '{name}': with standbys it must be {min} to {max}, not {number}")
        })
    })
}

fn number(value: &str) -> Option<i64> {
    value.trim().trim_end_matches("MB").parse().ok()
}
