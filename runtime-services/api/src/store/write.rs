//! Creates and updates objects, and commits all writes.
//!
//! Each request is one transaction, which also contains its events and its purges. The cache is
//! invalidated between the commit and the response. The CDN is purged after the cache, because it
//! reads from it again.

use std::collections::BTreeMap;

use bytes::Bytes;
use deadpool_postgres::{Client, Transaction};
use orlop_contract::types::{EntityId, EventOn};
use serde_json::{Map, Value as Json};
use tokio::time::Instant;
use uuid::Uuid;

use super::{
    Row, Store, StoreError, accounts,
    commit::Commit,
    executor::Executor,
    idempotency::{Created, IdempotentRequest},
    publish::publish,
    read::versioned,
};
use crate::{
    access::{
        Rows,
        write::{Check, Target},
    },
    cache::Invalidation,
    predicate::Predicate,
    request::body::{Change, NewObject},
    selection::Selection,
    sql::{Sql, select, write},
};

/// New object with its parts.
#[derive(Debug)]
pub(crate) struct Creation {
    pub(crate) object: NewObject,
    pub(crate) checks: Vec<Check>,
    /// What the response contains.
    pub(crate) answer: Selection,
    /// Path of the object.
    pub(crate) location: String,
    /// A request with a key takes effect once, however often it is sent.
    pub(crate) request: Option<IdempotentRequest>,
    /// Set if the object is a user who signs up.
    pub(crate) password_hash: Option<String>,
}

impl Creation {
    pub(crate) fn new(object: NewObject, checks: Vec<Check>, answer: Selection) -> Self {
        Self {
            object,
            checks,
            answer,
            location: String::new(),
            request: None,
            password_hash: None,
        }
    }
}

/// Row that a statement has changed.
#[derive(Debug)]
pub(super) struct Written {
    pub(super) id: Uuid,
    /// JSON of all members. Empty if the type has no events.
    whole: String,
    /// Set if the statement has selected the answer.
    answer: Option<Row>,
}

impl Written {
    /// A row that has not changed, for an event about it.
    pub(super) fn unchanged(id: Uuid, whole: String) -> Self {
        Self {
            id,
            whole,
            answer: None,
        }
    }

    /// The type must have events.
    pub(super) fn members(&self) -> Result<Map<String, Json>, StoreError> {
        serde_json::from_str(&self.whole).map_err(|error| StoreError::Internal(Box::new(error)))
    }
}

impl Store {
    pub(crate) async fn create(&self, creation: &Creation) -> Result<Created, StoreError> {
        self.repeat(|client, deadline| self.try_create(client, deadline, creation))
            .await
    }

    async fn try_create(
        &self,
        mut client: Client,
        deadline: Instant,
        creation: &Creation,
    ) -> Result<Created, StoreError> {
        let Creation {
            object,
            checks,
            answer,
            location,
            request,
            password_hash,
        } = creation;
        let transaction = client.transaction().await?;
        if let Some(request) = request
            && let Some(response) = request.begin(&transaction).await?
        {
            return Ok(response);
        }
        self.check(&transaction, checks, None).await?;
        let row = self.insert(&transaction, object, answer).await?;
        if let Some(hash) = password_hash {
            accounts::add_password(
                &transaction,
                self.model.entity(object.entity),
                object.id,
                hash,
            )
            .await?;
        }
        let response = Created {
            location: location.clone(),
            tag: self.tag(object.entity, &answer.without_related(), &row),
            json: row.json,
        };
        if let Some(request) = request {
            request.store(&transaction, &response).await?;
        }
        // The cache contains no missing objects, so there is nothing to invalidate.
        let commit = self.commits.send(transaction).await;
        self.finish(client, deadline, commit, None).await?;
        Ok(response)
    }

    /// Updates an object if the access rules and the precondition allow it.
    pub(crate) async fn update(
        &self,
        target: &Target,
        changes: &[Change],
        answer: &Selection,
    ) -> Result<Row, StoreError> {
        self.repeat(|client, deadline| self.try_update(client, deadline, target, changes, answer))
            .await
    }

    async fn try_update(
        &self,
        mut client: Client,
        deadline: Instant,
        target: &Target,
        changes: &[Change],
        answer: &Selection,
    ) -> Result<Row, StoreError> {
        let (entity, id) = (target.rows.entity(), target.id);
        let transaction = client.transaction().await?;
        if !target.checks.is_empty() || !target.rows.predicate().is_true() {
            self.lock(&transaction, target).await?;
        }
        let keys = self.key(entity, id).map(|(key, _)| key).into_iter();
        let invalidation = self.cache.invalidate(&transaction, keys.collect()).await?;
        let outcome = async {
            let unverified = self.with_new_address(&transaction, target, changes).await?;
            let sql = write::update(
                &self.model,
                target,
                unverified.as_deref().unwrap_or(changes),
                flat(answer),
            );
            let written = self.write(&transaction, &sql).await?;
            let Some(first) = written.first() else {
                self.lock(&transaction, target).await?;
                return Err(StoreError::VersionChanged);
            };
            let declared = self.model.entity(entity);
            publish(&transaction, declared, EventOn::Updated, &written).await?;
            if unverified.is_some() {
                publish(&transaction, declared, EventOn::AddressUnverified, &written).await?;
            }
            self.purge(&transaction, entity, &[id]).await?;
            self.answer(&transaction, entity, first, answer).await
        }
        .await;
        let row = match outcome {
            Ok(row) => row,
            Err(error) => return Err(roll_back(transaction, invalidation, error).await),
        };
        let commit = self.commits.send(transaction).await;
        self.finish(client, deadline, commit, Some(invalidation))
            .await?;
        Ok(row)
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

    /// Queues the keys of the changed objects and of all lists of their type.
    pub(super) async fn purge(
        &self,
        transaction: &Transaction<'_>,
        entity: EntityId,
        ids: &[Uuid],
    ) -> Result<(), StoreError> {
        if let Some(purges) = &self.purges {
            let declared = self.model.entity(entity);
            purges.add(transaction, declared, ids).await?;
        }
        Ok(())
    }

    async fn insert(
        &self,
        transaction: &Transaction<'_>,
        object: &NewObject,
        answer: &Selection,
    ) -> Result<Row, StoreError> {
        let mut created = None;
        // Parents before their parts, and all rows of one type in one statement.
        let mut level = vec![object];
        while !level.is_empty() {
            let mut by_entity: BTreeMap<EntityId, Vec<&NewObject>> = BTreeMap::new();
            for object in &level {
                by_entity.entry(object.entity).or_default().push(object);
            }
            for (entity, objects) in by_entity {
                let answer = flat(answer).filter(|_| created.is_none());
                let sql = write::insert(&self.model, entity, &objects, answer);
                let written = self.write(transaction, &sql).await?;
                let declared = self.model.entity(entity);
                for on in [EventOn::Created, EventOn::AddressUnverified] {
                    publish(transaction, declared, on, &written).await?;
                }
                // No response contains a new object yet.
                self.purge(transaction, entity, &[]).await?;
                created = created.or_else(|| written.into_iter().next());
            }
            level = level
                .iter()
                .flat_map(|object| object.parts.iter().flatten())
                .collect();
        }
        let created = created.ok_or(StoreError::NotFound)?;
        self.answer(transaction, object.entity, &created, answer)
            .await
    }

    /// Related rows need a statement after the write, because the write does not see its changes.
    async fn answer(
        &self,
        transaction: &Transaction<'_>,
        entity: EntityId,
        written: &Written,
        answer: &Selection,
    ) -> Result<Row, StoreError> {
        if let Some(row) = &written.answer {
            return Ok(row.clone());
        }
        let rows = Rows::unchecked(entity, Predicate::id(written.id));
        let sql = select::one(&self.model, &rows, answer);
        let rows = Executor::Transaction(transaction).rows(&sql).await?;
        versioned(rows.first().ok_or(StoreError::NotFound)?)
    }

    pub(super) async fn write(
        &self,
        transaction: &Transaction<'_>,
        sql: &Sql,
    ) -> Result<Vec<Written>, StoreError> {
        let result = Executor::Transaction(transaction).rows(sql).await;
        let rows = result.map_err(|error| StoreError::of_write(error, &self.constraints))?;
        rows.iter().map(written).collect()
    }
}

/// Rolls back, and allows the rows to be cached again. Returns the error for the client.
pub(super) async fn roll_back(
    transaction: Transaction<'_>,
    invalidation: Invalidation,
    error: StoreError,
) -> StoreError {
    let result = transaction.rollback().await;
    invalidation.cancel().await;
    match result {
        Ok(()) => error,
        Err(failure) => failure.into(),
    }
}

fn flat(answer: &Selection) -> Option<&Selection> {
    answer.is_flat().then_some(answer)
}

/// Converts a row that a statement of [`write`](mod@write) returns.
pub(super) fn written(row: &tokio_postgres::Row) -> Result<Written, StoreError> {
    let version = row.try_get(1)?;
    let (answer, whole): (Option<String>, Option<String>) = (row.try_get(2)?, row.try_get(3)?);
    Ok(Written {
        id: row.try_get(0)?,
        whole: whole.unwrap_or_default(),
        answer: answer.map(|json| Row {
            version,
            json: Bytes::from(json),
        }),
    })
}
