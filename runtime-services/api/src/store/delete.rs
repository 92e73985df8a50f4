//! Deletes an object, and follows `onDelete` of all that refers to it.
//!
//! `on delete cascade` in PostgreSQL would be less work, but the API would not learn which rows it
//! has reached. Each of them needs its events, its purge and the invalidation of its cached copy.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use deadpool_postgres::Transaction;
use orlop_contract::types::{EntityId, EventOn, OnDelete};
use uuid::Uuid;

use super::{
    Store, StoreError, accounts,
    executor::Executor,
    publish::publish,
    transaction::{Outcome, Progress},
    write::written,
};
use crate::{access::write::Target, sql::write};

/// Maximum number of objects that `onDelete` reaches in one request, beside their parts. They all stay
/// locked until the commit, and each needs memory and two commands of the cache.
const REACHED_MAX: usize = 20_000;

/// The locked rows that one deletion changes.
#[derive(Debug, Default)]
struct Reach<'a> {
    /// Each type once, in the order in which they were found.
    deleted: Vec<(EntityId, Vec<Uuid>)>,
    /// By the column that becomes null.
    cleared: BTreeMap<(EntityId, &'a str), Vec<Uuid>>,
}

impl Store {
    /// Deletes an object if the access rules and the precondition allow it.
    pub(super) async fn delete(
        &self,
        transaction: &Transaction<'_>,
        target: &Target,
        progress: &mut Progress,
    ) -> Result<Outcome, StoreError> {
        self.lock(transaction, target).await?;
        let reach = self
            .lock_reach(transaction, target, &mut progress.reached)
            .await?;
        self.change(transaction, &reach).await?;
        let cleared = reach.cleared.iter().map(|((entity, _), ids)| (entity, ids));
        let all = reach
            .deleted
            .iter()
            .map(|(entity, ids)| (entity, ids))
            .chain(cleared);
        let keys = all.flat_map(|(entity, ids)| ids.iter().filter_map(|id| self.key(*entity, *id)));
        progress
            .keys
            .get_or_insert_default()
            .extend(keys.map(|(key, _)| key));
        Ok(Outcome {
            json: format!("\"{}\"", target.id).into(),
            ..Outcome::default()
        })
    }

    /// Nothing can begin to refer to a locked row, so the result is complete.
    async fn lock_reach(
        &self,
        transaction: &Transaction<'_>,
        target: &Target,
        reached: &mut usize,
    ) -> Result<Reach<'_>, StoreError> {
        let first = (target.rows.entity(), target.id);
        let (mut reach, mut seen) = (Reach::default(), BTreeSet::from([first]));
        // The loop ends, also in a cycle of references, because each row is queued once.
        let mut queue = VecDeque::from([(first.0, vec![first.1])]);
        while let Some((entity, ids)) = queue.pop_front() {
            let references = self.model.references_to(entity);
            let references: Vec<_> = references
                .filter(|(_, column)| column.on_delete != OnDelete::Refuse)
                .collect();
            for (other, column) in references {
                let is_counted = self.model.entity(other).parent.as_ref() != Some(&column.name);
                let sql = write::lock_referring(
                    &self.model,
                    other,
                    &column.column,
                    &ids,
                    is_counted.then_some(REACHED_MAX + 1),
                );
                let rows = Executor::Transaction(transaction).rows(&sql).await?;
                let mut found = rows
                    .iter()
                    .map(|row| row.try_get(0))
                    .collect::<Result<Vec<Uuid>, _>>()?;
                let is_deleted = column.on_delete == OnDelete::Delete;
                found.retain(|id| !is_deleted || seen.insert((other, *id)));
                *reached += if is_counted { found.len() } else { 0 };
                if *reached > REACHED_MAX || is_counted && rows.len() > REACHED_MAX {
                    return Err(too_many());
                }
                if !is_deleted {
                    reach
                        .cleared
                        .entry((other, &column.column))
                        .or_default()
                        .extend(found);
                } else if !found.is_empty() {
                    queue.push_back((other, found));
                }
            }
            match reach.deleted.iter_mut().find(|(known, _)| *known == entity) {
                Some((_, known)) => known.extend(ids),
                None => reach.deleted.push((entity, ids)),
            }
        }
        reach.cleared.retain(|(entity, _), ids| {
            ids.retain(|id| !seen.contains(&(*entity, *id)));
            !ids.is_empty()
        });
        Ok(reach)
    }

    async fn change(
        &self,
        transaction: &Transaction<'_>,
        reach: &Reach<'_>,
    ) -> Result<(), StoreError> {
        for ((entity, column), ids) in &reach.cleared {
            let sql = write::clear(&self.model, *entity, column, ids);
            let cleared = self.write(transaction, &sql).await?;
            publish(
                transaction,
                self.model.entity(*entity),
                EventOn::Updated,
                &cleared,
            )
            .await?;
            self.purge(transaction, *entity, ids).await?;
        }
        let sql = write::delete(&self.model, &reach.deleted);
        let result = Executor::Transaction(transaction).rows(&sql).await;
        let mut by_type: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for row in result.map_err(|error| StoreError::of_deletion(error, &self.constraints))? {
            let position = row.try_get::<_, i32>(4)?.unsigned_abs() as usize;
            by_type.entry(position).or_default().push(written(&row)?);
        }
        // The events of parts come before those of their parents.
        for (entity, ids) in reach.deleted.iter().rev() {
            let deleted = by_type.remove(&entity.index()).unwrap_or_default();
            publish(
                transaction,
                self.model.entity(*entity),
                EventOn::Deleted,
                &deleted,
            )
            .await?;
            self.purge(transaction, *entity, ids).await?;
            if self.users == Some(*entity) {
                accounts::delete_credentials(transaction, ids).await?;
            }
        }
        Ok(())
    }
}

fn too_many() -> StoreError {
    StoreError::Conflict(format!(
        "more than {REACHED_MAX} objects would be deleted or changed with it: delete some of them first"
    ))
}
