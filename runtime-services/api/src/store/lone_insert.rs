//! Creates an object in two round trips instead of four, if one statement is the whole write.
//!
//! `BEGIN` travels together with the insert, and the insert also returns the [`Receipt`]. Only `COMMIT`
//! waits, because without the receipt the outcome of an unanswered commit would stay unknown.
//!
//! A write of several statements waits for its `BEGIN`. If that failed, for example by a timeout,
//! PostgreSQL would commit the next statement at once, and a row would lack its event.

use deadpool_postgres::ClientWrapper;
use futures::FutureExt;

use super::{
    Batch, Row, Store, StoreError,
    commit::{Commit, Receipt},
    executor::Executor,
    json,
};
use crate::{
    request::write::{Creation, Write},
    sql::write,
};

/// Rolls the transaction back when it is dropped, so that no open one returns to the pool.
struct Uncommitted<'a>(Option<&'a ClientWrapper>);

impl Drop for Uncommitted<'_> {
    fn drop(&mut self) {
        // The first poll queues the statement before those of the next request.
        let rollback = self.0.map(|client| client.batch_execute("ROLLBACK"));
        drop(rollback.and_then(FutureExt::now_or_never));
    }
}

impl Store {
    /// The write of the batch, if it needs no other statement than an insert.
    pub(super) fn lone_insert<'a>(&self, batch: &'a Batch) -> Option<&'a Creation> {
        let [Write::Create(creation)] = batch.writes.as_slice() else {
            return None;
        };
        let Creation {
            object,
            checks,
            answer,
            is_import: _,
            password_hash,
        } = creation;
        let is_one_row = object.parts.is_empty() && answer.is_flat() && password_hash.is_none();
        let is_announced =
            self.purges.is_some() || !self.model.entity(object.entity).events.is_empty();
        let is_plain = checks.is_empty() && batch.request.is_none() && !batch.is_joined;
        (is_one_row && is_plain && !is_announced && self.commits.have_receipts())
            .then_some(creation)
    }

    /// Returns the new row and the result of its commit. After an error, no commit was sent.
    pub(super) async fn insert_alone(
        &self,
        client: &ClientWrapper,
        Creation { object, answer, .. }: &Creation,
    ) -> Result<(Row, Result<Commit, StoreError>), StoreError> {
        let sql = write::insert_one(&self.model, object, answer, &Receipt::columns());
        let mut uncommitted = Uncommitted(Some(client));
        // This macro polls in order, so `BEGIN` is sent first.
        let (begun, inserted) = futures::join!(
            client.batch_execute("BEGIN"),
            Executor::Connection(client).rows(&sql)
        );
        begun?;
        let rows = inserted.map_err(|error| StoreError::of_write(error, &self.constraints))?;
        let first = rows.first().ok_or(StoreError::NotFound)?;
        let row = json::object(first, answer)?;
        let receipt = Receipt::of_last_columns(first)?;
        uncommitted.0 = None;
        let commit = Commit::of(client.batch_execute("COMMIT").await, Some(receipt));
        Ok((row, commit))
    }
}
