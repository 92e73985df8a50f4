//! Which revisions of an API run, and what none of them needs.
//!
//! A removed relation leaves a foreign key, and a removed unique index stays too. Both must hold while
//! an older revision still runs, and must not refuse writes after that. So each process announces the
//! tables of its revision, with a lock that PostgreSQL releases when the process is gone. A write that
//! fails at a constraint which nobody announces drops that constraint, and is repeated.
//!
//! Rows and columns are never dropped here. `orlop_unused()` lists them for the user.

use std::{
    sync::{Mutex, PoisonError},
    time::Duration,
};

use deadpool_postgres::Client;
use tokio::time::Instant;
use tokio_postgres::{Error, error::SqlState, types::Type};

use super::StoreError;
use crate::{request::etag, sql::schema::Schema};

pub(super) const SCHEMA: &str = include_str!("revisions.sql");

/// Time in which all processes announce themselves again after a failover. They try every 2 s.
const RETURN: Duration = Duration::from_secs(10);

/// All statements on a table wait behind one that drops its constraint. So it gives up soon if a long transaction
/// such as `pg_dump` is before it.
const SHORT_WAIT: &str = "set local lock_timeout = '300ms'; ";

/// The revision of this process.
#[derive(Debug)]
pub(crate) struct Revision {
    key: i64,
    /// The declared tables as JSON.
    declared: String,
    /// Time before which the lock of another revision may be missing although it runs.
    uncertain_until: Mutex<Instant>,
}

impl Revision {
    pub(super) fn new(schema: &str, declared: &Schema) -> serde_json::Result<Self> {
        let declared = serde_json::to_string(declared)?;
        Ok(Self {
            // All APIs of a database share the keys of locks.
            key: etag::hash(format!("{schema} {declared}").as_bytes()).cast_signed(),
            declared,
            uncertain_until: Mutex::new(Instant::now()),
        })
    }

    /// Marks the revision as running until the session ends. `is_return`: an earlier session was lost,
    /// so the other processes may have lost theirs too.
    pub(super) async fn lock(
        &self,
        session: &tokio_postgres::Client,
        is_return: bool,
    ) -> Result<(), Error> {
        if is_return {
            *self
                .uncertain_until
                .lock()
                .unwrap_or_else(PoisonError::into_inner) = Instant::now() + RETURN;
        }
        let lock = "select pg_advisory_lock_shared($1)";
        session
            .query_typed(lock, &[(&self.key, Type::INT8)])
            .await?;
        Ok(())
    }

    /// Stores the declared tables unless they are stored, and then forgets the revisions that have ended.
    pub(super) async fn announce(&self, session: &tokio_postgres::Client) -> Result<(), Error> {
        let find = "select from orlop_revisions where key = $1";
        if session
            .query_typed(find, &[(&self.key, Type::INT8)])
            .await?
            .is_empty()
        {
            let replace = "with ended as (delete from orlop_revisions where key not in (select key from orlop_running()))
                insert into orlop_revisions values ($1, $2::jsonb) on conflict do nothing";
            session
                .query_typed(
                    replace,
                    &[(&self.key, Type::INT8), (&self.declared, Type::TEXT)],
                )
                .await?;
        }
        Ok(())
    }

    /// Drops a foreign key or an index that has refused a write, unless a running revision declares it or
    /// the API has not created it. Returns whether it is gone.
    pub(super) async fn drop_unused(&self, client: Client, name: &str) -> Result<bool, StoreError> {
        let find = "select
            (select statement from orlop_unused() where name = $1 and kind in ('foreign key', 'index')
                and $2 in (select key from orlop_running()) limit 1),
            to_regclass(quote_ident($1)) is not null or exists (select from pg_constraint
                where conname = $1 and confrelid in (select oid from pg_class
                    where relnamespace = to_regnamespace(quote_ident(current_schema()))))";
        let found = client
            .query_typed_one(find, &[(&name, Type::TEXT), (&self.key, Type::INT8)])
            .await?;
        let (statement, exists): (Option<&str>, bool) = (found.try_get(0)?, found.try_get(1)?);
        let is_certain = *self
            .uncertain_until
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            <= Instant::now();
        let Some(statement) = statement.filter(|_| is_certain) else {
            // Another request may have dropped it.
            return Ok(!exists);
        };
        tracing::info!(
            statement,
            "dropping a constraint that no running revision declares"
        );
        // A concurrent drop would keep the connection while it waits, and leave an invalid index if it gives up.
        let statement = statement.replacen("drop index concurrently", "drop index", 1);
        match client
            .batch_execute(&format!("{SHORT_WAIT}{statement}"))
            .await
        {
            Err(error) if error.code() == Some(&SqlState::LOCK_NOT_AVAILABLE) => {
                Err(StoreError::ConstraintInUse(name.to_owned()))
            }
            result => Ok(result.map(|()| true)?),
        }
    }
}
