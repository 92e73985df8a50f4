//! Reads of one object or of a page of a list.

use bytes::Bytes;
use orlop_contract::types::EntityId;
use tokio::time::Instant;
use uuid::Uuid;

use super::{Row, Store, StoreError, json};
use crate::{
    cache::{self, Lookup},
    member::{self, Member},
    request::{include::Include, list::List},
    sql::select,
};

/// Page of a list.
#[derive(Debug)]
pub(crate) struct Page {
    /// JSON array of the objects.
    pub(crate) items: Vec<u8>,
    /// Cursor of the next page, if there is one.
    pub(crate) next: Option<String>,
}

impl Store {
    /// Reads one object. Without included objects it may come from the cache. In this case the
    /// second value says how the cache was used.
    pub(crate) async fn one(
        &self,
        entity: EntityId,
        id: Uuid,
        include: &Include,
    ) -> Result<(Row, Option<Lookup>), StoreError> {
        let deadline = self.servers.primary.deadline();
        let (row, lookup) = match self.key(entity, id) {
            Some((key, ttl)) if include.is_empty() => {
                let format = self.representation(entity).format;
                let load = async {
                    let row = self.load(entity, id, include, deadline).await?;
                    Ok::<_, StoreError>(row.map(|row| cache::Row {
                        version: row.version,
                        body: row.json,
                    }))
                };
                let (row, lookup) = self.cache.read(&key, ttl, format, load).await?;
                let row = row.map(|row| Row {
                    version: row.version,
                    json: row.body,
                });
                (row, Some(lookup))
            }
            _ => (self.load(entity, id, include, deadline).await?, None),
        };
        Ok((row.ok_or(StoreError::NotFound)?, lookup))
    }

    async fn load(
        &self,
        entity: EntityId,
        id: Uuid,
        include: &Include,
        deadline: Instant,
    ) -> Result<Option<Row>, StoreError> {
        let sql = select::one(&self.model, entity, id, include);
        // Keeps the future of a cache hit small.
        let rows = Box::pin(self.servers.read(&sql, deadline)).await?;
        rows.first().map(versioned).transpose()
    }

    pub(crate) async fn list(&self, entity: EntityId, list: &List) -> Result<Page, StoreError> {
        let sql = select::list(&self.model, entity, list);
        let deadline = self.servers.primary.deadline();
        let mut rows = self.servers.read(&sql, deadline).await?;
        let columns: Vec<Member> = member::all(self.model.entity(entity)).collect();
        // The statement reads one row more than the limit.
        let limit = usize::try_from(list.limit).unwrap_or(usize::MAX);
        let has_next = rows.len() > limit;
        rows.truncate(limit);
        let next = match rows.last() {
            Some(row) if has_next => Some(cursor(list, &columns, row)?),
            _ => None,
        };
        Ok(Page {
            items: json::array(&rows, &columns, &list.include)?,
            next,
        })
    }
}

/// Cursor after the last row of a page.
fn cursor(
    list: &List,
    columns: &[Member],
    row: &tokio_postgres::Row,
) -> Result<String, StoreError> {
    let mut values = Vec::with_capacity(list.sort.len());
    for key in &list.sort {
        let at = columns.iter().position(|column| *column == key.member);
        let at = at.ok_or_else(|| StoreError::Internal("a sort field has no column".into()))?;
        values.push(json::text(row, at, &key.member)?);
    }
    Ok(list.cursor(values).encode())
}

/// Converts a row with the columns version and JSON.
pub(super) fn versioned(row: &tokio_postgres::Row) -> Result<Row, StoreError> {
    let json: String = row.try_get(1)?;
    Ok(Row {
        version: row.try_get(0)?,
        json: Bytes::from(json),
    })
}
