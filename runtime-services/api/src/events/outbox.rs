//! Database session of a relay. It holds the lock of the outbox, reads messages and deletes them.

use deadpool_postgres::{Client, ClientWrapper};
use thiserror::Error;
use tokio_postgres::{
    Error, Row,
    types::{ToSql, Type},
};

use super::broker::Message;
use crate::store::{Pool, pool};

/// Time after which the server ends the session of a process that is stuck, so that another relay
/// can take over. A relay uses its session every second.
const SESSION_TIMEOUT_MILLIS: &str = "15000";

const SELECT: &str = "select position, id, queue, subject, body, trace, priority from orlop_outbox
    where queue <> all($1) and subject <> all($2) order by position limit $3";
const DELETE: &str = "delete from orlop_outbox where position = any($1)";
/// The count stops at 10,001, so that a long outbox does not make it slow.
const MEASURE: &str = "select
    (select count(*) from (select from orlop_outbox limit 10001) as counted) as rows,
    coalesce((select extract(epoch from now() - created) from orlop_outbox
        order by position limit 1), 0)::float8 as oldest";

#[derive(Debug, Error)]
pub(super) enum OutboxError {
    #[error("failed to connect to the database")]
    Connect(#[from] deadpool_postgres::PoolError),
    #[error("failed to read or change the outbox")]
    Database(#[from] Error),
}

/// The rows that one relay publishes. By default these are all rows.
#[derive(Clone, Debug, Default)]
pub(super) struct Share {
    /// Number of its lock. A relay of the first release holds lock 0 during a transaction.
    pub(super) lock: u8,
    /// Queues or topics of the other relay. A name that is no longer declared is tried by both, and
    /// the broker that knows it takes the message.
    pub(super) skipped: Vec<String>,
}

#[derive(Debug)]
pub(super) struct Outbox {
    client: ClientWrapper,
    share: Share,
    is_locked: bool,
}

impl Outbox {
    /// Takes a connection out of the pool, so that the lock is released when this is dropped.
    pub(super) async fn open(database: &Pool, share: Share) -> Result<Self, OutboxError> {
        let client = Client::take(database.get().await?);
        pool::set_if_supported(&client, "idle_session_timeout", SESSION_TIMEOUT_MILLIS).await?;
        Ok(Self {
            client,
            share,
            is_locked: false,
        })
    }

    /// Returns false if another relay holds the lock.
    pub(super) async fn lock(&mut self) -> Result<bool, Error> {
        if !self.is_locked {
            let lock = format!("select pg_try_advisory_lock({})", self.lock_key());
            let rows = self.client.query_typed(&lock, &[]).await?;
            let is_locked: Option<bool> = rows.first().map(|row| row.try_get(0)).transpose()?;
            self.is_locked = is_locked == Some(true);
        }
        Ok(self.is_locked)
    }

    pub(super) async fn unlock(&mut self) -> Result<(), Error> {
        if self.is_locked {
            let unlock = format!("select pg_advisory_unlock({})", self.lock_key());
            self.client.query_typed(&unlock, &[]).await?;
            self.is_locked = false;
        }
        Ok(())
    }

    fn lock_key(&self) -> String {
        let number = self.share.lock;
        format!("hashtextextended(current_schema() || '.orlop_outbox', {number})")
    }

    pub(super) async fn is_empty(&self) -> Result<bool, Error> {
        let select = "select from orlop_outbox where queue <> all($1) limit 1";
        let rows = self
            .client
            .query_typed(select, &[(&self.share.skipped, Type::TEXT_ARRAY)])
            .await?;
        Ok(rows.is_empty())
    }

    /// Reads the oldest messages, except those of the given queues and subjects.
    pub(super) async fn select(
        &self,
        queues: &[&str],
        subjects: &[&str],
        limit: usize,
    ) -> Result<Vec<Message>, Error> {
        let limit = i64::try_from(limit).unwrap_or(i64::MAX);
        let skipped = self.share.skipped.iter().map(String::as_str);
        let queues: Vec<&str> = skipped.chain(queues.iter().copied()).collect();
        let parameters: [(&(dyn ToSql + Sync), Type); 3] = [
            (&queues, Type::TEXT_ARRAY),
            (&subjects, Type::TEXT_ARRAY),
            (&limit, Type::INT8),
        ];
        let rows = self.client.query_typed(SELECT, &parameters).await?;
        rows.iter().map(message).collect()
    }

    pub(super) async fn delete(&self, positions: &[i64]) -> Result<(), Error> {
        self.client
            .query_typed(DELETE, &[(&positions, Type::INT8_ARRAY)])
            .await?;
        Ok(())
    }

    /// Returns the number of messages, up to 10,001, and the age of the oldest one in seconds.
    pub(super) async fn measure(&self) -> Result<(i64, f64), Error> {
        let rows = self.client.query_typed(MEASURE, &[]).await?;
        match rows.first() {
            Some(row) => Ok((row.try_get("rows")?, row.try_get("oldest")?)),
            None => Ok((0, 0.0)),
        }
    }
}

fn message(row: &Row) -> Result<Message, Error> {
    let priority: Option<i16> = row.try_get("priority")?;
    Ok(Message {
        priority: priority.and_then(|it| it.try_into().ok()),
        position: row.try_get("position")?,
        id: row.try_get("id")?,
        queue: row.try_get("queue")?,
        subject: row.try_get("subject")?,
        body: row.try_get("body")?,
        trace: row.try_get("trace")?,
    })
}
