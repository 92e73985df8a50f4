//! Creates and updates objects within a transaction.

use std::collections::BTreeMap;

use bytes::Bytes;
use deadpool_postgres::Transaction;
use orlop_contract::types::{EntityId, EventOn};
use serde_json::{Map, Value as Json};
use tokio_postgres::types::Type;
use uuid::Uuid;

use super::{
    Row, Store, StoreError, accounts,
    executor::Executor,
    json,
    publish::publish,
    transaction::{Outcome, Progress},
};
use crate::{
    access::{Rows, write::Target},
    predicate::Predicate,
    request::{
        body::NewObject,
        write::{Creation, Update},
    },
    selection::Selection,
    sql::{Sql, select, write},
};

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
    pub(super) async fn create(
        &self,
        transaction: &Transaction<'_>,
        creation: &Creation,
        collection: &str,
    ) -> Result<Outcome, StoreError> {
        let Creation {
            object,
            checks,
            answer,
            is_import,
            password_hash,
        } = creation;
        self.check(transaction, checks, None).await?;
        let events: &[_] = if *is_import {
            &[]
        } else {
            &[EventOn::Created, EventOn::AddressUnverified]
        };
        let row = self.insert(transaction, object, answer, events).await?;
        if let Some(hash) = password_hash {
            accounts::add_password(
                transaction,
                self.model.entity(object.entity),
                object.id,
                hash,
            )
            .await?;
        }
        Ok(Outcome::created(collection, object.id, row))
    }

    /// Updates the object of `target` if the access rules and the precondition allow it.
    pub(super) async fn update(
        &self,
        transaction: &Transaction<'_>,
        target: &Target,
        update: &Update,
        progress: &mut Progress,
    ) -> Result<Outcome, StoreError> {
        let (
            entity,
            id,
            Update {
                changes, answer, ..
            },
        ) = (target.rows.entity(), target.id, update);
        if !target.checks.is_empty() || !target.rows.predicate().is_true() {
            self.lock(transaction, target).await?;
        }
        let unverified = self.with_new_address(transaction, target, changes).await?;
        let sql = write::update(
            &self.model,
            target,
            unverified.as_deref().unwrap_or(changes),
            flat(answer),
        );
        let written = self.write(transaction, &sql).await?;
        let Some(first) = written.first() else {
            self.lock(transaction, target).await?;
            return Err(StoreError::VersionChanged);
        };
        progress
            .keys
            .get_or_insert_default()
            .extend(self.key(entity, id).map(|(key, _)| key));
        let declared = self.model.entity(entity);
        publish(transaction, declared, EventOn::Updated, &written).await?;
        if unverified.is_some() {
            publish(transaction, declared, EventOn::AddressUnverified, &written).await?;
        }
        self.purge(transaction, entity, &[id]).await?;
        let row = self.answer(transaction, entity, first, answer).await?;
        Ok(Outcome {
            tag: row.tag(),
            json: row.json,
            ..Outcome::default()
        })
    }

    /// Locks the row with this key among those of the target, and returns the target with its id.
    ///
    /// A missing row cannot be locked. So upserts of one object take turns by a lock on its key:
    /// the second one updates what the first one has created.
    pub(super) async fn find_for_upsert(
        &self,
        transaction: &Transaction<'_>,
        target: &Target,
        key: &Predicate,
    ) -> Result<Option<Target>, StoreError> {
        let turn = "select pg_advisory_xact_lock(hashtextextended(current_schema() || $1, 0))";
        let name = format!("{} {key:?}", self.model.entity(target.rows.entity()).table);
        transaction
            .query_typed(turn, &[(&name, Type::TEXT)])
            .await?;
        let sql = select::locked(
            &self.model,
            &target.rows.clone().and(key.clone()),
            &Selection::positional(),
        );
        let found = Executor::Transaction(transaction).rows(&sql).await?;
        let id = found.first().map(|row| row.try_get(0)).transpose()?;
        Ok(id.map(|id| Target {
            id,
            ..target.clone()
        }))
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
        events: &[EventOn],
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
                for on in events {
                    publish(transaction, declared, *on, &written).await?;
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
        json::object(rows.first().ok_or(StoreError::NotFound)?, answer)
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
