//! The primary, and the wait for it during a switchover.

use std::{
    error::Error,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use deadpool_postgres::Client;
use orlop_contract::api::ApiLimits;
use tokio::time::{Instant, sleep, timeout_at};

use super::{Pool, StoreError};

/// Longest wait for the primary. A switchover takes up to 6 s, and an attempt to connect to the old
/// primary can take 2 s more. During a longer outage, requests fail without a wait.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// Pause between two attempts of a request.
pub(super) const PAUSE: Duration = Duration::from_millis(200);

/// SQL expression that identifies a server from its start or recovery to its end. A server that is
/// promoted, restored or restarted after a crash gets a new value. It needs no privileges.
pub(super) const INCARNATION: &str =
    "concat(extract(epoch from pg_postmaster_start_time()), ' ', pg_last_wal_replay_lsn())";

/// Connections of the requests to the primary.
#[derive(Debug)]
pub(super) struct Primary {
    pool: Pool,
    wait: Duration,
    outage: Mutex<Option<Outage>>,
}

/// Period in which all attempts have failed.
#[derive(Clone, Copy, Debug)]
struct Outage {
    first_failure: Instant,
    last_failure: Instant,
}

impl Primary {
    pub(super) fn new(pool: Pool, limits: &ApiLimits) -> Self {
        let request = Duration::from_millis(limits.request_millis.into());
        Self {
            pool,
            // The last tenth is for the response, which may come from the cache.
            wait: WAIT_MAX.min(request * 9 / 10),
            outage: Mutex::default(),
        }
    }

    /// End of the wait for a request that begins now.
    pub(super) fn deadline(&self) -> Instant {
        Instant::now() + self.wait
    }

    /// Runs `attempt`, and repeats it on another connection while it fails with
    /// [`StoreError::Disconnected`]. No attempt begins after `deadline`, but one may end after it.
    pub(super) async fn repeat<T, F>(
        &self,
        deadline: Instant,
        mut attempt: impl FnMut(Client) -> F,
    ) -> Result<T, StoreError>
    where
        F: Future<Output = Result<T, StoreError>>,
    {
        // The first repetition needs no pause: often only the connection was lost.
        let mut pause = Duration::ZERO;
        loop {
            let result = match timeout_at(deadline, self.pool.get()).await {
                Ok(Ok(client)) => attempt(client).await.inspect_err(|error| {
                    // What has ended one connection usually affects all. A failed login says nothing about them.
                    if matches!(error, StoreError::Disconnected(_)) {
                        self.pool.close_idle();
                    }
                }),
                Ok(Err(error)) => Err(error.into()),
                Err(elapsed) => Err(StoreError::Disconnected(Box::new(elapsed))),
            };
            let error = match result {
                Err(error @ StoreError::Disconnected(_)) => error,
                Err(StoreError::Unavailable(_)) => return result,
                answered => {
                    *self.outage() = None;
                    return answered;
                }
            };
            if self.record_failure(&error) >= WAIT_MAX || Instant::now() + pause >= deadline {
                return Err(error);
            }
            sleep(pause).await;
            pause = PAUSE;
        }
    }

    /// Returns the duration of the outage.
    fn record_failure(&self, error: &(dyn Error + 'static)) -> Duration {
        let now = Instant::now();
        let mut outage = self.outage();
        // Without requests, the end of an outage is not seen.
        let current = outage.filter(|outage| now - outage.last_failure < WAIT_MAX);
        if current.is_none() {
            tracing::warn!(error, "failed to use the primary; requests wait for it");
        }
        let first_failure = current.map_or(now, |outage| outage.first_failure);
        *outage = Some(Outage {
            first_failure,
            last_failure: now,
        });
        now - first_failure
    }

    fn outage(&self) -> MutexGuard<'_, Option<Outage>> {
        self.outage.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{fixture, store::pool};

    #[tokio::test(start_paused = true)]
    async fn a_failure_after_a_time_without_requests_begins_a_new_outage() {
        let config = fixture::config();
        let pool = pool::primary("postgres://shop@db/shop", &config, 1).unwrap();
        let primary = Primary::new(pool, &config.limits);
        let error = StoreError::Disconnected("refused".into());
        for halves in 0..3 {
            assert_eq!(primary.record_failure(&error), WAIT_MAX / 2 * halves);
            tokio::time::advance(WAIT_MAX / 2).await;
        }
        tokio::time::advance(WAIT_MAX / 2).await;
        assert_eq!(primary.record_failure(&error), Duration::ZERO);
    }
}
