//! Runs the writes of one request in one transaction, which also contains their events and purges.
//!
//! The cache is invalidated between the commit and the response. The CDN is purged after the cache,
//! because it reads from it again.

use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use deadpool_postgres::{Client, Transaction};
use tokio::time::Instant;
use uuid::Uuid;

use super::{Row, Store, StoreError, commit::Commit, idempotency::IdempotentRequest};
use crate::{
    cache::{Invalidation, Key},
    request::write::Write,
};

/// Writes that take effect together or not at all.
#[derive(Debug)]
pub(crate) struct Batch {
    pub(crate) writes: Vec<Write>,
    /// Path of the collection, for the location of a new object.
    pub(crate) collection: String,
    /// Whether the result is one outcome with the JSON of all: `{"results": [...]}`.
    pub(crate) is_joined: bool,
    /// A request with a key takes effect once, however often it is sent. It must have one outcome.
    pub(crate) request: Option<IdempotentRequest>,
}

impl Batch {
    pub(crate) fn of(writes: Vec<Write>) -> Self {
        Self {
            writes,
            collection: String::new(),
            is_joined: false,
            request: None,
        }
    }
}

/// The result of a write.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Outcome {
    /// The path of a new object.
    pub(crate) location: Option<String>,
    pub(crate) tag: String,
    /// The selected values of the object, or the id of a deleted one.
    pub(crate) json: Bytes,
}

impl Outcome {
    pub(super) fn created(collection: &str, id: Uuid, row: Row) -> Self {
        Self {
            location: Some(format!("{collection}/{id}")),
            tag: row.tag(),
            json: row.json,
        }
    }
}

#[derive(Debug)]
pub(crate) struct Failure {
    /// Position of the write that has failed. `None` if it was the transaction as a whole.
    pub(crate) write: Option<usize>,
    pub(crate) error: StoreError,
}

/// What the writes of a transaction have done so far.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The cache keys of the changed rows. `None` while all rows are new, because the cache contains no
    /// missing rows. Without a key, another revision may still have cached a changed row.
    pub(super) keys: Option<Vec<Key>>,
    /// Number of objects that `onDelete` has reached.
    pub(super) reached: usize,
}

impl Store {
    /// Returns an outcome for each write, or one for all.
    pub(crate) async fn transact(&self, batch: &Batch) -> Result<Vec<Outcome>, Failure> {
        let current = AtomicUsize::new(usize::MAX);
        let result = self
            .repeat(|client, deadline| self.try_batch(client, deadline, batch, &current))
            .await;
        let write = Some(current.into_inner()).filter(|at| *at < batch.writes.len());
        result.map_err(|error| Failure { write, error })
    }

    /// Runs one write of the server itself.
    pub(crate) async fn write_alone(&self, write: Write) -> Result<(), StoreError> {
        let result = self.transact(&Batch::of(vec![write])).await;
        result.map(drop).map_err(|failure| failure.error)
    }

    /// `current` gets the position of the write that runs.
    async fn try_batch(
        &self,
        mut client: Client,
        deadline: Instant,
        batch: &Batch,
        current: &AtomicUsize,
    ) -> Result<Vec<Outcome>, StoreError> {
        if let Some(creation) = self.lone_insert(batch) {
            current.store(0, Ordering::Relaxed);
            match self.insert_alone(&client, creation).await {
                // The usual way finds out whether the database only lacks the functions for receipts.
                Err(StoreError::Internal(_)) => {}
                inserted => {
                    let (row, commit) = inserted?;
                    current.store(usize::MAX, Ordering::Relaxed);
                    self.finish(client, deadline, commit, None).await?;
                    return Ok(vec![Outcome::created(
                        &batch.collection,
                        creation.object.id,
                        row,
                    )]);
                }
            }
        }
        let transaction = client.transaction().await?;
        if let Some(request) = &batch.request
            && let Some(stored) = request.begin(&transaction).await?
        {
            return Ok(vec![stored]);
        }
        let (mut progress, mut outcomes) = (Progress::default(), Vec::new());
        for (at, write) in batch.writes.iter().enumerate() {
            current.store(at, Ordering::Relaxed);
            outcomes.push(
                self.apply(&transaction, write, &batch.collection, &mut progress)
                    .await?,
            );
        }
        current.store(usize::MAX, Ordering::Relaxed);
        if batch.is_joined {
            let results: Vec<_> = outcomes.iter().map(|outcome| &*outcome.json).collect();
            let json = [br#"{"results":["#, results.join(&b',').as_slice(), b"]}"]
                .concat()
                .into();
            outcomes = vec![Outcome {
                json,
                ..Outcome::default()
            }];
        }
        if let (Some(request), [outcome]) = (&batch.request, outcomes.as_slice()) {
            request.store(&transaction, outcome).await?;
        }
        let invalidation = match progress.keys {
            Some(keys) => Some(self.cache.invalidate(&transaction, keys).await?),
            None => None,
        };
        let commit = self.commits.send(transaction).await;
        self.finish(client, deadline, commit, invalidation).await?;
        Ok(outcomes)
    }

    async fn apply(
        &self,
        transaction: &Transaction<'_>,
        write: &Write,
        collection: &str,
        progress: &mut Progress,
    ) -> Result<Outcome, StoreError> {
        match write {
            Write::Create(creation) => self.create(transaction, creation, collection).await,
            Write::Update(update) => {
                self.update(transaction, &update.target, update, progress)
                    .await
            }
            Write::Upsert(upsert) => match self
                .find_for_upsert(transaction, &upsert.update.target, &upsert.key)
                .await?
            {
                Some(target) => {
                    self.update(transaction, &target, &upsert.update, progress)
                        .await
                }
                None => self.create(transaction, &upsert.creation, collection).await,
            },
            Write::Delete(target) => self.delete(transaction, target, progress).await,
        }
    }

    /// Does the steps between a commit and its response.
    pub(super) async fn finish(
        &self,
        client: Client,
        deadline: Instant,
        commit: Result<Commit, StoreError>,
        invalidation: Option<Invalidation>,
    ) -> Result<(), StoreError> {
        let primary = &self.servers.primary;
        let client = match async { commit?.confirm(client, primary, deadline).await }.await {
            Ok(client) => client,
            Err(error) => {
                // After other errors the write may still take effect, so its marks must stay.
                if let (StoreError::Disconnected(_), Some(invalidation)) = (&error, invalidation) {
                    invalidation.cancel().await;
                }
                return Err(error);
            }
        };
        for relay in &self.relays {
            relay.wake();
        }
        if let Some(invalidation) = invalidation {
            let completed = invalidation.complete(&client).await;
            completed.map_err(|error| StoreError::from(error).unrepeatable())?;
        }
        if let Some(purges) = &self.purges {
            purges.wake();
        }
        Ok(())
    }
}
