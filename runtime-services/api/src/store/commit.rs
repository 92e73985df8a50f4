//! Commits, and the outcome of a commit whose connection has ended.
//!
//! `pg_xact_status` returns the outcome for the id of a transaction. But a server that has lost the
//! WAL of a transaction gives its id to another one. So the answer counts only if it comes from the
//! same incarnation of the primary, or from a server whose recovery has passed the changes of the
//! transaction. The latter holds after each planned switchover.
//!
//! Assumption: a primary that has lost WAL in a failover does not fail too while a request waits.

use std::sync::atomic::{AtomicBool, Ordering};

use deadpool_postgres::{Client, Transaction};
use tokio::time::{Instant, sleep, timeout_at};
use tokio_postgres::{Row, types::Type};

use super::{
    StoreError,
    primary::{INCARNATION, PAUSE, Primary},
};

/// Write without an effect. A commit that was interrupted may not have reached the synchronous
/// standbys. A later commit waits until they have both.
const REPLICATE: &str = "update orlop_catalogue set only_row = true";

/// Commits the transactions of requests.
#[derive(Debug, Default)]
pub(super) struct Commits {
    /// Set if the database does not offer the functions for a [`Receipt`].
    lacks_receipts: AtomicBool,
}

/// Commit that was sent.
#[derive(Debug)]
#[must_use = "confirm the commit before the response"]
pub(super) enum Commit {
    Answered,
    Unanswered(Receipt),
}

/// Identity of a transaction, read after its last change.
#[derive(Debug)]
pub(super) struct Receipt {
    id: String,
    incarnation: String,
    position: String,
}

impl Commits {
    /// # Errors
    /// [`StoreError::Disconnected`] only if the commit was not sent.
    pub(super) async fn send(&self, transaction: Transaction<'_>) -> Result<Commit, StoreError> {
        let receipt = self.receipt(&transaction).await?;
        Commit::of(transaction.commit().await, receipt)
    }

    pub(super) fn have_receipts(&self) -> bool {
        !self.lacks_receipts.load(Ordering::Relaxed)
    }

    async fn receipt(&self, transaction: &Transaction<'_>) -> Result<Option<Receipt>, StoreError> {
        if !self.have_receipts() {
            return Ok(None);
        }
        match Receipt::read(transaction).await {
            // Some hosted databases do not offer the functions for positions in the WAL.
            Err(StoreError::Internal(cause)) => {
                self.lacks_receipts.store(true, Ordering::Relaxed);
                tracing::warn!(
                    error = &*cause as &dyn std::error::Error,
                    "failed to identify a transaction; a commit without an answer will be an error"
                );
                // The transaction is aborted, so the request can be repeated.
                Err(StoreError::Disconnected(cause))
            }
            result => result.map(Some),
        }
    }
}

impl Commit {
    /// `answer` is the result of the statement `COMMIT`.
    pub(super) fn of(
        answer: Result<(), tokio_postgres::Error>,
        receipt: Option<Receipt>,
    ) -> Result<Self, StoreError> {
        match (answer.map_err(StoreError::from), receipt) {
            (Ok(()), _) => Ok(Self::Answered),
            (Err(StoreError::Disconnected(error)), Some(receipt)) => {
                let error = &*error as &dyn std::error::Error;
                tracing::info!(error, "a commit has no answer; asking for its outcome");
                Ok(Self::Unanswered(receipt))
            }
            (Err(error), _) => Err(error.unrepeatable()),
        }
    }

    /// Returns a connection if the transaction is committed. `client` is the one of the commit.
    ///
    /// # Errors
    /// [`StoreError::Disconnected`] only if the transaction is aborted. After any other error, its
    /// outcome is unknown.
    pub(super) async fn confirm(
        self,
        client: Client,
        primary: &Primary,
        deadline: Instant,
    ) -> Result<Client, StoreError> {
        let Self::Unanswered(receipt) = self else {
            return Ok(client);
        };
        // Frees its place in the pool.
        drop(Client::take(client));
        loop {
            let status = primary.repeat(deadline, |client| receipt.status(client));
            let (status, client) = timeout_at(deadline, status)
                .await
                .map_err(|elapsed| StoreError::Unavailable(Box::new(elapsed)))?
                .map_err(StoreError::unrepeatable)?;
            match status.as_deref() {
                Some("committed") => return Ok(client),
                Some("aborted") => {
                    return Err(StoreError::Disconnected("the commit was aborted".into()));
                }
                Some(_) if Instant::now() + PAUSE < deadline => drop(client),
                _ => {
                    let cause = "the outcome of the commit is unknown";
                    return Err(StoreError::Unavailable(cause.into()));
                }
            }
            sleep(PAUSE).await;
        }
    }
}

impl Receipt {
    /// The three expressions for [`Self::of_last_columns`].
    pub(super) fn columns() -> String {
        format!("pg_current_xact_id()::text, {INCARNATION}, pg_current_wal_insert_lsn()::text")
    }

    pub(super) fn of_last_columns(row: &Row) -> Result<Self, StoreError> {
        let first = row.len().saturating_sub(3);
        Ok(Self {
            id: row.try_get(first)?,
            incarnation: row.try_get(first + 1)?,
            position: row.try_get(first + 2)?,
        })
    }

    async fn read(transaction: &Transaction<'_>) -> Result<Self, StoreError> {
        let select = format!("select {}", Self::columns());
        let statement = transaction.prepare_cached(&select).await?;
        Self::of_last_columns(&transaction.query_one(&statement, &[]).await?)
    }

    /// Result of `pg_xact_status`, or `None` if the id may belong to another transaction.
    async fn status(&self, client: Client) -> Result<(Option<String>, Client), StoreError> {
        let select = format!(
            "select pg_xact_status($1::xid8)
            where {INCARNATION} = $2 or pg_last_wal_replay_lsn() >= $3::pg_lsn"
        );
        let parameters =
            [&self.id, &self.incarnation, &self.position].map(|text| (text as _, Type::TEXT));
        let rows = client.query_typed(&select, &parameters).await?;
        let status: Option<String> = rows.first().map_or(Ok(None), |row| row.try_get(0))?;
        if status.as_deref() == Some("committed") {
            client.batch_execute(REPLICATE).await?;
        }
        Ok((status, client))
    }
}
