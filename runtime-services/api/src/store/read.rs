//! Reads of one object, of a page of a list, and of several things at once.

use tokio::time::Instant;
use uuid::Uuid;

use super::{Row, Store, StoreError, json};
use crate::{
    access::Rows,
    cache::{self, Lookup},
    predicate::Predicate,
    request::list::List,
    selection::{Read, Selection},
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
    /// Reads one of the rows. It may come from the cache if the answer is the same for all who can
    /// read the type. In this case the second value says how the cache was used.
    pub(crate) async fn one(
        &self,
        rows: &Rows,
        id: Uuid,
        selection: &Selection,
    ) -> Result<(Row, Option<Lookup>), StoreError> {
        let (entity, deadline) = (rows.entity(), self.servers.primary.deadline());
        let is_shared = rows.predicate().is_true() && self.is_plain(entity, selection);
        let (row, lookup) = match self.key(entity, id) {
            Some((key, ttl)) if is_shared => {
                let format = self.representation(entity).format;
                let load = async {
                    let row = self.load(rows, id, selection, deadline).await?;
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
            _ => (self.load(rows, id, selection, deadline).await?, None),
        };
        Ok((row.ok_or(StoreError::NotFound)?, lookup))
    }

    async fn load(
        &self,
        rows: &Rows,
        id: Uuid,
        selection: &Selection,
        deadline: Instant,
    ) -> Result<Option<Row>, StoreError> {
        let sql = select::one(&self.model, &rows.clone().and(Predicate::id(id)), selection);
        // Keeps the future of a cache hit small.
        let rows = Box::pin(self.servers.read(&sql, deadline)).await?;
        rows.first()
            .map(|row| json::object(row, selection))
            .transpose()
    }

    pub(crate) async fn list(&self, list: &List) -> Result<Page, StoreError> {
        let sql = select::list(&self.model, list);
        let deadline = self.servers.primary.deadline();
        let mut rows = self.servers.read(&sql, deadline).await?;
        // The statement reads one row more than the limit.
        let limit = usize::try_from(list.page.limit).unwrap_or(usize::MAX);
        let has_next = rows.len() > limit;
        rows.truncate(limit);
        let next = match rows.last() {
            Some(row) if has_next => Some(cursor(list, row)?),
            _ => None,
        };
        Ok(Page {
            items: json::array(&rows, &list.selection)?,
            next,
        })
    }

    /// Runs the reads in one statement, and returns the JSON of each.
    pub(crate) async fn all(&self, reads: &[Read]) -> Result<Vec<String>, StoreError> {
        if reads.is_empty() {
            return Ok(Vec::new());
        }
        let sql = select::all(&self.model, reads);
        let rows = self
            .servers
            .read(&sql, self.servers.primary.deadline())
            .await?;
        let row = rows.first().ok_or(StoreError::NotFound)?;
        let texts = (0..reads.len()).map(|at| {
            let text: Option<String> = row.try_get(at)?;
            Ok(text.unwrap_or_else(|| "null".to_owned()))
        });
        texts.collect()
    }
}

/// Cursor after the last row of a page.
fn cursor(list: &List, row: &tokio_postgres::Row) -> Result<String, StoreError> {
    let mut further = list.selection.outputs.len() - 1;
    let values = list.page.sort.iter().map(|key| {
        let at = list.selection.position(&key.member).unwrap_or_else(|| {
            further += 1;
            further
        });
        json::value(row, at, &key.member)
    });
    Ok(list.page.cursor(&values.collect::<Result<Vec<_>, _>>()?))
}
