//! Responses to requests with an `Idempotency-Key`.
//!
//! A response is stored in the transaction of its request. So a repeated request gets the stored
//! response exactly if the first request took effect.

use std::time::Duration;

use bytes::Bytes;
use deadpool_postgres::Transaction;
use sha2::{Digest as _, Sha256};
use tokio_util::sync::CancellationToken;

use super::{Pool, StoreError, transaction::Outcome};
use crate::{access::Access, request::etag};

/// Table of the responses. The migration creates it.
pub(super) const SCHEMA: &str = "
create table if not exists orlop_idempotency (
    route text not null,
    key text not null,
    fingerprint text not null,
    location text not null,
    tag text not null,
    body text not null,
    answered_at timestamptz not null default now(),
    primary key (route, key)
);
create index if not exists orlop_idempotency_answered_at on orlop_idempotency (answered_at);
";

/// Interval between two deletions of old responses.
const DELETE_INTERVAL: Duration = Duration::from_mins(10);
/// Maximum number of responses in one deletion, so that it stays short.
const DELETED_MAX: i64 = 5_000;

/// Request with an `Idempotency-Key`.
#[derive(Clone, Debug)]
pub(crate) struct IdempotentRequest {
    route: String,
    key: String,
    /// Hash of the body, and of the fields that the response hides.
    fingerprint: String,
}

impl IdempotentRequest {
    /// Each user has keys of their own. A user who has lost the right to read a field does not get
    /// the stored response that contains it.
    pub(crate) fn new(collection: &str, key: String, body: &[u8], access: Access<'_>) -> Self {
        let user = access
            .caller
            .identity()
            .map(|it| Sha256::digest(&it.subject));
        let user = user.map_or_else(String::new, |hash| format!(" {}", hex::encode(hash)));
        let hidden = access.hidden_fields();
        Self {
            route: format!("POST {collection}{user}"),
            key,
            fingerprint: etag::fingerprint(&[body, hidden.as_bytes()].concat()),
        }
    }

    /// Locks the key until the end of the transaction, and returns the stored response if there is
    /// one.
    pub(super) async fn begin(
        &self,
        transaction: &Transaction<'_>,
    ) -> Result<Option<Outcome>, StoreError> {
        let name = format!("{} {}", self.route, self.key);
        let lock = "select pg_try_advisory_xact_lock(hashtextextended(current_schema() || $1, 0))";
        let row = transaction
            .query_one(&transaction.prepare_cached(lock).await?, &[&name])
            .await?;
        if !row.try_get::<_, bool>(0)? {
            return Err(StoreError::KeyInUse);
        }
        let find = "select fingerprint, nullif(location, ''), tag, body from orlop_idempotency \
                    where route = $1 and key = $2";
        let found = transaction
            .query_opt(
                &transaction.prepare_cached(find).await?,
                &[&self.route, &self.key],
            )
            .await?;
        let Some(row) = found else { return Ok(None) };
        if row.try_get::<_, &str>(0)? != self.fingerprint {
            return Err(StoreError::KeyReused);
        }
        Ok(Some(Outcome {
            location: row.try_get(1)?,
            tag: row.try_get(2)?,
            json: Bytes::from(row.try_get::<_, String>(3)?),
        }))
    }

    /// Stores the response in the transaction.
    pub(super) async fn store(
        &self,
        transaction: &Transaction<'_>,
        response: &Outcome,
    ) -> Result<(), StoreError> {
        let insert = "insert into orlop_idempotency (route, key, fingerprint, location, tag, body) \
                      values ($1, $2, $3, $4, $5, convert_from($6, 'UTF8'))";
        let statement = transaction.prepare_cached(insert).await?;
        let body: &[u8] = &response.json;
        transaction
            .execute(
                &statement,
                &[
                    &self.route,
                    &self.key,
                    &self.fingerprint,
                    &response.location.as_deref().unwrap_or_default(),
                    &response.tag,
                    &body,
                ],
            )
            .await?;
        Ok(())
    }
}

/// Deletes responses older than `hours`, until `stop`.
pub(crate) async fn delete_old(pool: Pool, hours: u16, stop: CancellationToken) {
    let mut ticks = tokio::time::interval(DELETE_INTERVAL);
    while stop.run_until_cancelled(ticks.tick()).await.is_some() {
        if let Err(error) = delete(&pool, hours).await {
            let error = &error as &dyn std::error::Error;
            tracing::warn!(
                error,
                "failed to delete old idempotency keys; trying again later"
            );
        }
    }
}

async fn delete(pool: &Pool, hours: u16) -> Result<(), StoreError> {
    let delete = "delete from orlop_idempotency where ctid = any(array(\
                  select ctid from orlop_idempotency \
                  where answered_at < now() - make_interval(hours => $1) limit $2))";
    let client = pool.get().await?;
    client
        .execute(delete, &[&i32::from(hours), &DELETED_MAX])
        .await?;
    Ok(())
}
