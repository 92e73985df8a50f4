//! Counts of requests. A window begins with its first request.

use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use tokio::time::{Instant, sleep};

use crate::cache::{Address, Connection};

/// Counts a request, and returns the count and the rest of its window in milliseconds.
const COUNT: &str = "local count = redis.call('INCR', KEYS[1])
local rest = redis.call('PTTL', KEYS[1])
if rest < 0 then
  redis.call('PEXPIRE', KEYS[1], ARGV[1])
  rest = tonumber(ARGV[1])
end
return {count, rest}";
/// Time for which a request waits for the cache. After a few such waits, none is made until the
/// cache answers again.
const TIMEOUT: Duration = Duration::from_millis(500);
/// Interval of the checks of the connection.
const CHECK: Duration = Duration::from_millis(250);
/// Maximum number of counts in the memory of a replica, with about 150 bytes each.
const LOCAL_MAX: usize = 100_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Count {
    /// Requests in the window, with this one.
    pub(super) requests: u64,
    /// Time until the window ends.
    pub(super) rest: Duration,
}

/// Counts in the cache, which all replicas share.
#[derive(Debug)]
pub(super) struct Shared(Connection);

impl Shared {
    pub(super) fn new(address: Address) -> Self {
        Self(Connection::new(address))
    }

    /// Opens the connection, or checks it. The connection logs when it is lost and when it is back.
    pub(super) async fn check(&self) {
        drop(self.0.check().await);
    }

    /// It never returns.
    pub(super) async fn monitor(&self) {
        loop {
            sleep(CHECK).await;
            self.check().await;
        }
    }

    /// `None` if the cache does not answer, or refuses writes.
    pub(super) async fn count(&self, key: &str, window: Duration) -> Option<Count> {
        let mut command = redis::cmd("EVAL");
        command
            .arg(COUNT)
            .arg(1)
            .arg(key)
            .arg(window.as_secs() * 1000);
        let reply = self.0.call(command, TIMEOUT).await.ok()?;
        let (requests, rest) = redis::from_redis_value(reply).ok()?;
        let rest = Duration::from_millis(rest);
        Some(Count { requests, rest })
    }
}

/// Counts of this replica, with the ends of their windows.
#[derive(Debug, Default)]
pub(super) struct Local(Mutex<HashMap<String, (u64, Instant)>>);

impl Local {
    pub(super) fn count(&self, key: String, window: Duration) -> Count {
        let now = Instant::now();
        let mut counts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if counts.len() >= LOCAL_MAX {
            // Forgets single requests before it forgets the clients that a limit may stop.
            counts.retain(|_, (requests, end)| *end > now && *requests > 1);
            if counts.len() >= LOCAL_MAX / 2 {
                counts.clear();
            }
        }
        let (requests, end) = counts.entry(key).or_insert((0, now));
        if *end <= now {
            (*requests, *end) = (0, now + window);
        }
        *requests += 1;
        Count {
            requests: *requests,
            rest: *end - now,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_local_count_survives_many_other_clients_and_ends_with_its_window() {
        let (local, window) = (Local::default(), Duration::from_secs(10));
        local.count("a".into(), window);
        local.count("a".into(), window);
        for other in 0..=LOCAL_MAX {
            local.count(other.to_string(), window);
        }
        assert!(local.0.lock().unwrap().len() < LOCAL_MAX);
        assert_eq!(local.count("a".into(), window).requests, 3);
        tokio::time::advance(window).await;
        assert_eq!(
            local.count("a".into(), window),
            Count {
                requests: 1,
                rest: window
            }
        );
    }
}
