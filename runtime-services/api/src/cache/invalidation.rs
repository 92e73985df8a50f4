//! Invalidation of cached rows by a write.

use std::{sync::Arc, time::Duration};

use futures::future::join_all;
use tokio::time::{Instant, sleep_until};
use tokio_postgres::{Client, Error, Transaction};

use super::{
    Cache,
    connection::CallError,
    metrics::WriteResult,
    protocol::{self, AfterCommit, BeforeCommit, Completion, Epoch, WaitFrom},
    row::Key,
    script::{Operation, Reply, Script, Token},
    status::{self, LEASE_WAIT},
};

/// Time for the cache to confirm a command of a write. It is longer than for reads, because
/// afterwards the cache is disabled for all processes.
const CONFIRM: Duration = Duration::from_millis(250);

/// Invalidation that must be completed between the commit and the response. If it is dropped, its
/// rows cannot be cached for a minute.
#[derive(Debug)]
#[must_use = "complete the invalidation before the response"]
pub struct Invalidation {
    cache: Cache,
    token: Token,
    keys: Vec<Key>,
    after_commit: AfterCommit,
    /// Time at which this process first saw that the cache was disabled.
    disabled_since: Option<Instant>,
}

impl Cache {
    /// Begins to invalidate the keys of all rows that a transaction changes. New rows need no
    /// invalidation, because the cache contains no missing rows.
    ///
    /// Call it before the commit, also if this revision does not cache the rows: another
    /// revision may cache them. The transaction must be READ COMMITTED, and its commit must end
    /// within 30 s.
    ///
    /// # Errors
    /// If the database fails. A failure of the cache is not an error.
    pub async fn invalidate(
        &self,
        transaction: &Transaction<'_>,
        keys: Vec<Key>,
    ) -> Result<Invalidation, Error> {
        let asked = Instant::now();
        let status = status::read_locked(transaction).await?;
        let mut invalidation = Invalidation {
            cache: self.clone(),
            token: Token::random(),
            keys,
            after_commit: AfterCommit::Nothing,
            disabled_since: self.shared.status.update(status, asked),
        };
        let mut next = protocol::status_read(status, self.shared.layout, self.is_usable());
        loop {
            next = match next {
                BeforeCommit::Mark(epoch) => {
                    let token = invalidation.token;
                    let operation = Operation::Mark { token };
                    let confirmed = invalidation.call_all(epoch, &operation).await;
                    protocol::marked(epoch, confirmed)
                }
                BeforeCommit::Disable(epoch) => {
                    status::disable(transaction, epoch).await?;
                    protocol::disabled_in_transaction(epoch)
                }
                BeforeCommit::Commit(after_commit) => {
                    invalidation.after_commit = after_commit;
                    return Ok(invalidation);
                }
            };
        }
    }
}

impl Invalidation {
    /// Completes the invalidation after the commit. If the cache does not confirm it, this waits
    /// for up to 1.5 s.
    ///
    /// # Errors
    /// If neither the cache nor the database is available. The write is committed, but the response
    /// must not report success.
    pub async fn complete(self, client: &Client) -> Result<(), Error> {
        let mut next = match self.after_commit {
            AfterCommit::Nothing => return Ok(()),
            AfterCommit::Invalidate(epoch) => {
                let token = self.token;
                let operation = Operation::Invalidate { token };
                let confirmed = self.call_all(epoch, &operation).await;
                protocol::invalidated(epoch, confirmed)
            }
            AfterCommit::Wait(from) => Completion::Wait(from),
        };
        let mut result = WriteResult::Settled;
        loop {
            next = match next {
                Completion::Respond => break,
                Completion::Disable(epoch) => {
                    status::disable(client, epoch).await?;
                    let (now, _) = status::read(client).await?;
                    protocol::disabled_after_commit(epoch, now)
                }
                Completion::Wait(from) => {
                    result = WriteResult::Waited;
                    self.wait(from).await;
                    Completion::Respond
                }
            };
        }
        self.cache.shared.metrics.written(result);
        Ok(())
    }

    /// Allows the rows to be cached again after a rollback.
    pub async fn cancel(self) {
        if let AfterCommit::Invalidate(epoch) = self.after_commit {
            let token = self.token;
            // If the cache does not confirm it, the marks expire.
            self.call_all(epoch, &Operation::Invalidate { token }).await;
        }
    }

    async fn wait(&self, from: WaitFrom) {
        let (start, epoch) = match from {
            WaitFrom::FirstSeenDisabled(epoch) => (self.disabled_since, epoch),
            WaitFrom::Now(epoch) => (None, epoch),
        };
        self.cache.shared.status.distrust(epoch);
        sleep_until(start.unwrap_or_else(Instant::now) + LEASE_WAIT).await;
    }

    /// Returns whether the cache has confirmed the operation for every key.
    async fn call_all(&self, epoch: Epoch, operation: &Operation<'_>) -> bool {
        if self.keys.is_empty() {
            return true;
        }
        let known = self.cache.shared.status.script(Some(epoch));
        let script = known.unwrap_or_else(|| Arc::new(Script::new(epoch)));
        let calls = self
            .keys
            .iter()
            .map(|key| self.call(&script, key, operation));
        let confirmed = join_all(calls).await;
        confirmed.into_iter().all(|confirmed| confirmed)
    }

    async fn call(&self, script: &Script, key: &Key, operation: &Operation<'_>) -> bool {
        match self.cache.call(script, key, operation, CONFIRM).await {
            Ok(Reply::Stored | Reply::None) => true,
            Ok(reply) => {
                tracing::error!(?reply, "unexpected reply of the cache to a write");
                false
            }
            Err(CallError::Suspended) => false,
            Err(error) => {
                let error = &error as &dyn std::error::Error;
                tracing::debug!(error, "failed to invalidate a key");
                false
            }
        }
    }
}
