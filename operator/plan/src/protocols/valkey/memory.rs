//! How much of its `maxmemory` a node has filled with keys that it cannot evict, from its answer to `INFO`.

use super::reading::{field, keys, number};

pub(super) fn fill_percent(info: &str) -> Option<u32> {
    let policy = field(info, "maxmemory_policy")?;
    let (keys, expiring) = keys(info);
    // The `volatile` policies evict only keys with an expiry. The sizes of the others are unknown, so
    // all keys count unless nearly all can be evicted.
    let lasting = keys.saturating_sub(expiring);
    if policy.starts_with("allkeys") || policy.starts_with("volatile") && lasting <= keys / 100 {
        return None;
    }
    // `used_memory_dataset` lacks the tables of the keys, which are most of the memory of small ones.
    let beside = [
        "used_memory_startup",
        "mem_total_replication_buffers",
        "mem_aof_buffer",
        "mem_clients_normal",
    ];
    let beside: u64 = beside
        .iter()
        .filter_map(|name| number::<u64>(info, name))
        .sum();
    let used = number::<u64>(info, "used_memory")?.saturating_sub(beside);
    let steps = used
        .saturating_mul(50)
        .checked_div(number(info, "maxmemory")?)?;
    u32::try_from(steps.saturating_mul(2)).ok()
}

/// Whether a primary has reached `maxmemory`, and has no key that it may evict.
pub(crate) fn is_full(info: &str) -> bool {
    /// The buffers of clients count too, so a full node is now above and now below its limit.
    const FULL_PERCENT: u64 = 98;
    let policy = field(info, "maxmemory_policy").unwrap_or_default();
    let (_, expiring) = keys(info);
    let can_evict = policy.starts_with("allkeys") || policy.starts_with("volatile") && expiring > 0;
    let bytes = |name| number::<u64>(info, name).unwrap_or_default();
    let used = bytes("used_memory").saturating_sub(bytes("mem_not_counted_for_evict"));
    let percent = used.saturating_mul(100).checked_div(bytes("maxmemory"));
    field(info, "role") == Some("master") && !can_evict && percent >= Some(FULL_PERCENT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fill_counts_the_tables_of_keys_and_the_keys_that_cannot_be_evicted() {
        let fill = |policy: &str, expiring: u32| {
            fill_percent(&format!(
                "used_memory:800\r\nused_memory_startup:40\r\nused_memory_dataset:210\r\nmaxmemory:1000\r\n\
                 maxmemory_policy:{policy}\r\ndb0:keys=1000,expires={expiring},avg_ttl=0\r\n"
            ))
        };
        assert_eq!(fill("noeviction", 1000), Some(76));
        assert_eq!(fill("volatile-lru", 0), Some(76));
        assert_eq!(fill("volatile-lru", 995), None);
        assert_eq!(fill("allkeys-lru", 0), None);
    }

    #[test]
    fn a_primary_is_full_only_while_it_can_evict_no_key() {
        for (policy, expiring, used, expected) in [
            ("noeviction", 9, 1090, true),
            ("noeviction", 9, 1050, false),
            ("volatile-lru", 0, 2000, true),
            ("volatile-lru", 1, 1100, false),
            ("allkeys-lru", 0, 1100, false),
        ] {
            let info = format!(
                "role:master\r\nused_memory:{used}\r\nmem_not_counted_for_evict:100\r\nmaxmemory:1000\r\n\
                 maxmemory_policy:{policy}\r\ndb0:keys=9,expires={expiring},avg_ttl=0\r\n"
            );
            assert_eq!(is_full(&info), expected, "{info}");
        }
    }
}
