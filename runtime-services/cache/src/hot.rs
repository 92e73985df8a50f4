//! The keys that commands name most often, estimated from a sample.
//!
//! The counters follow Misra and Gries: a key that finds no free counter lowers all others. So the
//! memory is bounded, and a frequent key is never lost among many rare ones.

use std::{
    cmp::Reverse,
    collections::HashMap,
    mem,
    time::{Duration, Instant},
};

use orlop_contract::cache::HOT_KEY_BYTES_MAX;

/// Mean number of commands for one sample. A power of two.
const SAMPLE_INTERVAL: u32 = 16;
/// Number of counters in a period. A count is too low by at most this part of all samples.
const COUNTERS_MAX: usize = 1024;
/// Number of keys of one command that are counted, so that a long command delays nobody.
const KEYS_PER_COMMAND_MAX: usize = 64;
/// The list covers the present period and the one before it.
const PERIOD: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(crate) struct HotKeys {
    present: HashMap<Box<[u8]>, u64>,
    previous: HashMap<Box<[u8]>, u64>,
    period_end: Instant,
    random: u32,
}

impl HotKeys {
    pub(crate) fn new(now: Instant) -> Self {
        Self {
            present: HashMap::new(),
            previous: HashMap::new(),
            period_end: now + PERIOD,
            random: 1,
        }
    }

    /// Whether the next command is a sample. A fixed interval would miss keys of regular pipelines.
    pub(crate) fn is_sample(&mut self) -> bool {
        // The xorshift generator of Marsaglia.
        self.random ^= self.random << 13;
        self.random ^= self.random >> 17;
        self.random ^= self.random << 5;
        self.random.is_multiple_of(SAMPLE_INTERVAL)
    }

    /// Counts the keys of a sample.
    pub(crate) fn count<'a>(&mut self, keys: impl Iterator<Item = &'a [u8]>) {
        for key in keys.take(KEYS_PER_COMMAND_MAX) {
            let key = &key[..key.len().min(HOT_KEY_BYTES_MAX)];
            if let Some(samples) = self.present.get_mut(key) {
                *samples += 1;
            } else if self.present.len() < COUNTERS_MAX {
                self.present.insert(key.into(), 1);
            } else {
                self.present.retain(|_, samples| {
                    *samples -= 1;
                    *samples > 0
                });
            }
        }
    }

    pub(crate) fn tick(&mut self, now: Instant) {
        if now >= self.period_end {
            self.previous = mem::take(&mut self.present);
            self.period_end = now + PERIOD;
        }
    }

    /// Keys with their estimated numbers of commands, in descending order.
    pub(crate) fn hottest(&self, count: usize) -> Vec<(&[u8], u64)> {
        let mut sums: HashMap<&[u8], u64> = HashMap::new();
        for (key, samples) in self.present.iter().chain(&self.previous) {
            *sums.entry(key).or_default() += samples * u64::from(SAMPLE_INTERVAL);
        }
        let mut keys: Vec<_> = sums.into_iter().collect();
        keys.sort_unstable_by_key(|(key, commands)| (Reverse(*commands), *key));
        keys.truncate(count);
        keys
    }
}

#[cfg(test)]
mod tests {
    use std::iter::once;

    use super::*;

    #[test]
    fn a_frequent_key_is_found_among_more_keys_than_counters() {
        let mut hot = HotKeys::new(Instant::now());
        for number in 0..160_000 {
            let key = match number % 16 {
                3 => "frequent".to_owned(),
                _ => format!("rare-{number}"),
            };
            if hot.is_sample() {
                hot.count(once(key.as_bytes()));
            }
            assert!(hot.present.len() <= COUNTERS_MAX);
        }
        let (key, commands) = hot.hottest(1)[0];
        assert_eq!(key, b"frequent");
        assert!((8500..11_500).contains(&commands), "{commands}");
    }

    #[test]
    fn a_long_key_is_shortened_and_forgotten_after_two_periods() {
        let start = Instant::now();
        let mut hot = HotKeys::new(start);
        hot.count(once(&[b'k'; 2 * HOT_KEY_BYTES_MAX][..]));
        hot.tick(start + PERIOD);
        assert_eq!(hot.hottest(9), [(&[b'k'; HOT_KEY_BYTES_MAX][..], 16)]);
        hot.tick(start + 2 * PERIOD);
        assert_eq!(hot.hottest(9), []);
    }
}
