//! Sends the keys of the queue to the CDN.

use std::{sync::Arc, time::Duration};

use deadpool_postgres::PoolError;
use thiserror::Error;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::{Endpoint, Keys, Metrics, Queue, endpoint, queue};
use crate::store::Pool;

/// Interval for second purges, and for the keys of a process that has ended.
const POLL: Duration = Duration::from_secs(1);
/// Pause after a request that was not full. Writes in this time share the next request, because
/// CDNs limit the rate of purges.
const GATHER: Duration = Duration::from_millis(250);
/// Pause after a failure. It doubles from the first value to the second.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(250), Duration::from_secs(30));
/// Time after which the keys of a purger that has ended during a request are sent again.
const LEASE: Duration = endpoint::TIMEOUT.saturating_mul(2);
/// Time before the second purge, besides the duration of a request: for the 1.5 s in which a cache
/// that is being disabled has old rows, and for the way of a response to the CDN.
const SECOND_MARGIN: Duration = Duration::from_secs(5);
/// Largest number of due keys. More are replaced by the key of the whole API, so that the table
/// does not grow during an outage of the CDN, and one request is enough afterwards.
const WAITING_MAX: i64 = 10_000;

#[derive(Debug, Error)]
enum PurgeError {
    #[error("failed to connect to the database")]
    Connect(#[from] PoolError),
    #[error("failed to read or change the queue of purges")]
    Database(#[from] tokio_postgres::Error),
    #[error(transparent)]
    Send(#[from] crate::outbound::SendError),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Sent {
    Nothing,
    Some,
    /// As many keys as a request can have.
    Full,
}

#[derive(Debug)]
pub(crate) struct Purger {
    database: Pool,
    endpoint: Endpoint,
    queue: Queue,
    second_after: Duration,
    metrics: Metrics,
}

impl Purger {
    /// `request_max`: longest duration of a request to the API.
    pub(crate) fn new(
        database: Pool,
        endpoint: Endpoint,
        keys: Keys,
        request_max: Duration,
        metrics: Metrics,
    ) -> Self {
        let added = Arc::default();
        Self {
            database,
            endpoint,
            queue: Queue { keys, added },
            second_after: request_max + SECOND_MARGIN,
            metrics,
        }
    }

    pub(crate) fn queue(&self) -> Queue {
        self.queue.clone()
    }

    /// Purges until `stop`. The remaining keys are sent by another replica or after the next start.
    pub(crate) async fn run(self, stop: CancellationToken) {
        let mut backoff = BACKOFF.0;
        while !stop.is_cancelled() {
            let result = self.send().await;
            if let Err(PurgeError::Database(_)) = result {
                // The server may have become read-only.
                self.database.close_idle();
            }
            let pause = match &result {
                Ok(Sent::Nothing) => POLL,
                Ok(Sent::Some) => GATHER,
                Ok(Sent::Full) => Duration::ZERO,
                Err(_) => backoff,
            };
            match &result {
                Ok(_) => backoff = BACKOFF.0,
                Err(error) => {
                    self.metrics.failures.inc();
                    // Only the last cause tells a wrong name from a wrong certificate.
                    let causes = anyhow::Chain::new(error).map(ToString::to_string);
                    let error = causes.collect::<Vec<_>>().join(": ");
                    tracing::warn!(error, "failed to purge the CDN; the keys wait");
                    backoff = (backoff * 2).min(BACKOFF.1);
                }
            }
            tokio::select! {
                () = stop.cancelled() => {}
                () = sleep(pause) => {}
                () = self.queue.added.notified(), if matches!(result, Ok(Sent::Nothing)) => {}
            }
        }
    }

    /// Sends one request, if keys are due.
    async fn send(&self) -> Result<Sent, PurgeError> {
        let client = self.database.get().await?;
        let waiting = queue::count(&client, WAITING_MAX + 1).await?;
        self.metrics.waiting.set(waiting);
        if waiting == 0 {
            return Ok(Sent::Nothing);
        }
        if waiting > WAITING_MAX {
            tracing::warn!("too many keys wait for their purge; purging all responses instead");
            queue::replace(&client, self.queue.keys.of_api()).await?;
        }
        let keys_max = self.endpoint.keys_max();
        let batch = queue::take(&client, keys_max.into(), LEASE).await?;
        if batch.keys.is_empty() {
            return Ok(Sent::Nothing);
        }
        if let Err(error) = self.endpoint.purge(&batch.keys).await {
            batch.release(&client).await?;
            return Err(error.into());
        }
        batch.confirm(&client, self.second_after).await?;
        self.metrics.purged.inc_by(batch.keys.len() as u64);
        Ok(if batch.keys.len() < keys_max.into() {
            Sent::Some
        } else {
            Sent::Full
        })
    }
}
