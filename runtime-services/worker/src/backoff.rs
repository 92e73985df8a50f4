//! Waiting times between attempts to reach the broker or the handler.

use std::time::Duration;

const FIRST: Duration = Duration::from_millis(100);

/// Longest waiting time. A server that is back is found soon, and a hundred workers open no more
/// than a few dozen connections per second.
const MAX: Duration = Duration::from_secs(3);

/// Waiting times that double up to three seconds. Up to half of each is left out at random, so that
/// workers do not connect at the same time.
#[derive(Debug)]
pub struct Backoff {
    next: Duration,
}

impl Default for Backoff {
    fn default() -> Self {
        Self { next: FIRST }
    }
}

impl Backoff {
    #[expect(clippy::should_implement_trait, reason = "it never ends")]
    pub fn next(&mut self) -> Duration {
        let longest = self.next;
        self.next = (longest * 2).min(MAX);
        rand::random_range(longest / 2..=longest)
    }

    pub(crate) fn reset(&mut self) {
        *self = Self::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_times_grow_to_a_limit_and_restart_after_a_reset() {
        let mut backoff = Backoff::default();
        let waits: Vec<_> = (0..20).map(|_| backoff.next()).collect();
        assert!(waits[0] <= FIRST && waits[0] >= FIRST / 2);
        assert!(waits.iter().all(|wait| *wait <= MAX), "{waits:?}");
        assert!(waits[19] >= MAX / 2, "{waits:?}");
        backoff.reset();
        assert!(backoff.next() <= FIRST);
    }
}
