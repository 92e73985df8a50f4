//! The table of keys that wait for their purge.
//!
//! A write only inserts rows, so writes of the same type do not wait for each other. A purger takes
//! rows by moving their `due` into the future, so it holds no lock while it waits for the CDN.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use orlop_contract::types::Entity;
use tokio::sync::Notify;
use tokio_postgres::{Client, Error, Transaction, types::Type};
use uuid::Uuid;

use super::Keys;

/// The migration creates the table if the API purges.
pub(crate) const SCHEMA: &str = "
create table if not exists orlop_purges (
    position bigint generated always as identity primary key,
    key text not null,
    due timestamptz not null default now(),
    is_second boolean not null default false
);
";

const INSERT: &str = "insert into orlop_purges (key) select unnest($1)";
const COUNT: &str =
    "select count(*) from (select from orlop_purges where due <= now() limit $1) as counted";
const REPLACE: &str = "with replaced as (
        delete from orlop_purges where position in (
            select position from orlop_purges where due <= now() for update skip locked)
    ) insert into orlop_purges (key) values ($1)";
const TAKE: &str = "update orlop_purges set due = now() + make_interval(secs => $2)
    where position in (
        select position from orlop_purges where due <= now() and key in (
            select key from orlop_purges where due <= now()
            group by key order by min(position) limit $1)
        for update skip locked)
    returning position, key";
/// All first purges of a key have one second purge.
const CONFIRM: &str = "with sent as (
        delete from orlop_purges where position = any($1) returning key, is_second
    ) insert into orlop_purges (key, due, is_second)
    select distinct key, now() + make_interval(secs => $2), true from sent where not is_second";
const RELEASE: &str = "update orlop_purges set due = now() where position = any($1)";

/// The side of the queue that writes use.
#[derive(Clone, Debug)]
pub(crate) struct Queue {
    pub(super) keys: Keys,
    pub(super) added: Arc<Notify>,
}

impl Queue {
    /// Adds the keys of changed objects and of their type. Call [`Self::wake`] after the commit.
    ///
    /// # Errors
    /// If the database fails.
    pub(crate) async fn add(
        &self,
        transaction: &Transaction<'_>,
        entity: &Entity,
        ids: &[Uuid],
    ) -> Result<(), Error> {
        let keys = self.keys.of_change(entity, ids);
        transaction
            .query_typed(INSERT, &[(&keys, Type::TEXT_ARRAY)])
            .await?;
        Ok(())
    }

    /// Wakes the purger of this process.
    pub(crate) fn wake(&self) {
        self.added.notify_one();
    }
}

/// Rows that a purger has taken.
#[derive(Debug, Default)]
pub(super) struct Batch {
    positions: Vec<i64>,
    pub(super) keys: BTreeSet<String>,
}

/// Number of rows that are due, up to `limit`.
pub(super) async fn count(client: &Client, limit: i64) -> Result<i64, Error> {
    let rows = client.query_typed(COUNT, &[(&limit, Type::INT8)]).await?;
    rows.first().map_or(Ok(0), |row| row.try_get(0))
}

/// Replaces all rows that are due by one key.
pub(super) async fn replace(client: &Client, key: &str) -> Result<(), Error> {
    client.query_typed(REPLACE, &[(&key, Type::TEXT)]).await?;
    Ok(())
}

/// Takes the due rows of the oldest keys. After `lease`, other purgers can take them.
pub(super) async fn take(client: &Client, keys_max: i64, lease: Duration) -> Result<Batch, Error> {
    let lease = lease.as_secs_f64();
    let rows = client
        .query_typed(TAKE, &[(&keys_max, Type::INT8), (&lease, Type::FLOAT8)])
        .await?;
    let mut batch = Batch::default();
    for row in rows {
        batch.positions.push(row.try_get("position")?);
        batch.keys.insert(row.try_get("key")?);
    }
    Ok(batch)
}

impl Batch {
    /// Removes the rows, and adds their second purge after `delay`.
    pub(super) async fn confirm(&self, client: &Client, delay: Duration) -> Result<(), Error> {
        let (positions, delay) = (&self.positions, delay.as_secs_f64());
        client
            .query_typed(
                CONFIRM,
                &[(positions, Type::INT8_ARRAY), (&delay, Type::FLOAT8)],
            )
            .await?;
        Ok(())
    }

    /// Makes the rows due again.
    pub(super) async fn release(&self, client: &Client) -> Result<(), Error> {
        client
            .query_typed(RELEASE, &[(&self.positions, Type::INT8_ARRAY)])
            .await?;
        Ok(())
    }
}
