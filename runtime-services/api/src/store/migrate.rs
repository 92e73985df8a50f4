//! Runs the steps that make the tables fit the declared types.
//!
//! Each step is its own transaction and is recorded in it, so that locks are short and an
//! interrupted migration continues where it ended. Indexes on existing tables are built
//! concurrently, which is not possible in a transaction. They are recorded first and checked at the
//! next start.

use std::{
    collections::BTreeSet,
    error::Error,
    iter,
    time::{Duration, Instant},
};

use deadpool_postgres::{Client, ClientWrapper, Transaction};
use orlop_contract::api::ApiConfig;
use thiserror::Error;
use tokio_postgres::{error::SqlState, types::Type};

use super::{
    Pool, StoreError, account_tokens, accounts, idempotency, pool::set_if_supported, revisions,
    standbys,
};
use crate::{
    cache, cdn, events,
    sql::{
        catalogue::{self, Catalogue},
        migration::{self, Migration, Occasion, Step},
        schema::Schema,
        text,
    },
};

/// Table with one row: the record of all tables.
const CATALOGUE: &str = "
create table if not exists orlop_catalogue (
    only_row boolean primary key default true check (only_row),
    recorded jsonb not null,
    migrated_at timestamptz not null
);
";

/// Maximum time of a statement that does not block writes. An index on a very large table takes
/// hours.
const BUILD_MILLIS: u128 = Duration::from_hours(4).as_millis();
/// Maximum time that a statement waits for a table. Other statements on the table wait behind it.
const TABLE_LOCK_MILLIS: u128 = Duration::from_secs(1).as_millis();
/// Longest wait for other transactions before the next attempt, because they may not use the table that it needs.
const TRANSACTIONS_WAIT_MAX: Duration = Duration::from_mins(1);
const TRANSACTIONS_PAUSE: Duration = Duration::from_millis(500);
/// Attempts to get the lock of the migration, and the pause between them. A process that needs no step
/// starts without the lock after these two seconds.
const LOCK_ATTEMPTS: u32 = 20;
const LOCK_PAUSE: Duration = Duration::from_millis(100);

#[derive(Debug, Error)]
pub(crate) enum MigrateError {
    /// Each cause names the table or the index, and the fix.
    #[error("the stored data does not allow the declared types: {}", .0.join("; "))]
    Refused(Vec<String>),
    #[error("failed to change the tables with `{statement}`")]
    Statement {
        statement: String,
        source: Box<dyn Error + Send + Sync>,
    },
    #[error("another process is changing the tables")]
    Locked,
    #[error("a dump is being loaded: the table `orlop_catalogue` has no primary key yet")]
    Loading,
    #[error("the tables need a change, which waits until pg_restore has ended")]
    Restoring,
    #[error("the table `{0}` needs a change, which waits for a long transaction such as pg_dump")]
    InUse(String),
    #[error("the database is not available")]
    Unavailable(#[source] Box<dyn Error + Send + Sync>),
    /// Permanent, because the URL is read only at the start.
    #[error("the database rejects the user, password or database name of DATABASE_URL")]
    Rejected(#[source] Box<dyn Error + Send + Sync>),
    #[error("failed to prepare the database")]
    Prepare(#[source] Box<dyn Error + Send + Sync>),
}

impl MigrateError {
    /// Whether another attempt may succeed.
    pub(super) fn is_transient(&self) -> bool {
        matches!(
            self,
            Self::Unavailable(_) | Self::Locked | Self::Loading | Self::Restoring | Self::InUse(_)
        )
    }
}

impl From<StoreError> for MigrateError {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Unavailable(source) if is_rejection(&*source) => Self::Rejected(source),
            StoreError::Unavailable(source) | StoreError::Disconnected(source) => {
                Self::Unavailable(source)
            }
            other => Self::Prepare(Box::new(other)),
        }
    }
}

/// Whether the database does not accept the credentials or does not exist (PostgreSQL, appendix A:
/// class 28, and 3D000).
fn is_rejection(error: &(dyn Error + 'static)) -> bool {
    let causes = iter::successors(Some(error), |error| (**error).source());
    let codes = causes.filter_map(|cause| cause.downcast_ref::<tokio_postgres::Error>()?.code());
    codes
        .map(SqlState::code)
        .any(|code| code.starts_with("28") || code == "3D000")
}

impl From<serde_json::Error> for MigrateError {
    fn from(error: serde_json::Error) -> Self {
        Self::Prepare(Box::new(error))
    }
}

impl From<tokio_postgres::Error> for MigrateError {
    fn from(error: tokio_postgres::Error) -> Self {
        StoreError::from(error).into()
    }
}

/// Makes one attempt.
///
/// # Errors
/// If the tables cannot be changed as declared, or not now.
pub(super) async fn migrate(
    pool: &Pool,
    settings: &ApiConfig,
    declared: &Schema,
    occasion: Occasion,
) -> Result<(), MigrateError> {
    let schema = &settings.schema;
    let lock = lock(pool, schema).await?;
    let mut session = open_session(pool).await?;
    let catalogue = read_catalogue(&session, schema).await?;
    let mut internal = missing_internal_tables(&catalogue, settings);
    internal.extend(
        catalogue
            .missing_locales(declared)
            .into_iter()
            .map(|locale| text::create_collation(locale)),
    );
    let may_change = || match &lock {
        _ if catalogue.has_restore => Err(MigrateError::Restoring),
        // PostgreSQL releases the lock when its session ends.
        Some(lock) if !lock.is_closed() => Ok(()),
        _ => Err(MigrateError::Locked),
    };
    if !internal.is_empty() {
        may_change()?;
        let transaction = begin(&mut session, schema).await?;
        transaction.batch_execute(&internal).await?;
        transaction.commit().await?;
    }
    let record = read_record(&session).await?;
    let Migration {
        mut needed,
        further,
    } = migration::plan(&catalogue, &record, declared, occasion).map_err(MigrateError::Refused)?;
    // Another revision may hold the lock for hours while it builds an index. This one starts meanwhile
    // if it needs no step.
    if may_change().is_ok() && occasion == Occasion::Start {
        needed.extend(further);
    }
    for step in &needed {
        may_change()?;
        let result = run(&mut session, schema, step).await;
        if let Err(error @ MigrateError::InUse(_)) = &result {
            // The wait keeps the lock of the migration. So the other pods do not delay the table with attempts of their own.
            tracing::warn!("{error}");
            wait_for_transactions(&session, schema).await?;
        }
        result?;
    }
    tracing::info!(steps = needed.len(), "the tables are up to date");
    Ok(())
}

/// Waits until the transactions that now use the tables have ended. Each attempt at a table delays its requests by
/// [`TABLE_LOCK_MILLIS`], so there should be few during a dump. Autovacuum is left out, because it ends only if somebody
/// asks for its table.
async fn wait_for_transactions(session: &ClientWrapper, schema: &str) -> Result<(), MigrateError> {
    let select = "select distinct virtualtransaction from pg_locks join pg_class on pg_class.oid = relation
        where granted and mode <> 'ShareUpdateExclusiveLock' and relnamespace = to_regnamespace(quote_ident($1))
            and database = (select oid from pg_database where datname = current_database())";
    let running = async || -> Result<BTreeSet<String>, tokio_postgres::Error> {
        let rows = session
            .query_typed(select, &[(&schema, Type::TEXT)])
            .await?;
        rows.iter().map(|row| row.try_get(0)).collect()
    };
    let (earlier, deadline) = (running().await?, Instant::now() + TRANSACTIONS_WAIT_MAX);
    while Instant::now() < deadline && !running().await?.is_disjoint(&earlier) {
        tokio::time::sleep(TRANSACTIONS_PAUSE).await;
    }
    Ok(())
}

/// Allows one process at a time to migrate. The lock belongs to a session of its own, which holds
/// nothing else: a session that waits for a lock within a statement would block the concurrent
/// construction of indexes. `None` if another process has the lock.
async fn lock(pool: &Pool, schema: &str) -> Result<Option<ClientWrapper>, MigrateError> {
    let client = session_for_lock(pool).await?;
    let lock = "select pg_try_advisory_lock(hashtextextended('orlop_migration_steps ' || $1, 0))";
    // Most holders only find that nothing is to do, which takes milliseconds.
    for _ in 0..LOCK_ATTEMPTS {
        if client
            .query_typed_one(lock, &[(&schema, Type::TEXT)])
            .await?
            .try_get(0)?
        {
            return Ok(Some(client));
        }
        tokio::time::sleep(LOCK_PAUSE).await;
    }
    Ok(None)
}

/// A session outside of the pool, which ends and releases its locks when it is dropped.
pub(super) async fn session_for_lock(pool: &Pool) -> Result<ClientWrapper, MigrateError> {
    let client = Client::take(pool.get().await.map_err(StoreError::from)?);
    set_if_supported(&client, "idle_session_timeout", "0").await?;
    Ok(client)
}

/// Opens the session of the statements. It does not return to the pool because its settings differ.
async fn open_session(pool: &Pool) -> Result<ClientWrapper, MigrateError> {
    let client = Client::take(pool.get().await.map_err(StoreError::from)?);
    client
        .batch_execute(&format!(
            "set statement_timeout = {BUILD_MILLIS}; set lock_timeout = {BUILD_MILLIS}; \
             set idle_in_transaction_session_timeout = 0"
        ))
        .await?;
    // Otherwise the server would continue to build an index for a process that has ended.
    set_if_supported(&client, "client_connection_check_interval", "1000").await?;
    Ok(client)
}

/// The statements that create those of the API's own tables that do not exist. `if not exists` alone
/// is not enough, because `create index` locks its table even if the index exists.
fn missing_internal_tables(catalogue: &Catalogue, settings: &ApiConfig) -> String {
    let has_purges = settings.cdn.as_ref().is_some_and(|cdn| cdn.purge.is_some());
    let has_users = settings
        .auth
        .as_ref()
        .is_some_and(|auth| auth.users.is_some());
    let tables = [
        ("orlop_catalogue", CATALOGUE, true),
        ("orlop_revisions", revisions::SCHEMA, true),
        ("orlop_idempotency", idempotency::SCHEMA, true),
        ("orlop_cache_trust", cache::SCHEMA, true),
        ("orlop_outbox", events::SCHEMA, true),
        ("orlop_primary", standbys::SCHEMA, true),
        ("orlop_purges", cdn::SCHEMA, has_purges),
        ("orlop_signing_keys", accounts::SCHEMA, has_users),
        ("orlop_account_tokens", account_tokens::SCHEMA, has_users),
    ];
    let missing = tables
        .into_iter()
        .filter(|(name, _, is_used)| *is_used && !catalogue.tables.contains_key(*name));
    let mut statements: Vec<_> = missing.map(|(_, statements, _)| statements).collect();
    let outbox = catalogue.tables.get("orlop_outbox");
    if outbox.is_some_and(|columns| !columns.contains_key("priority")) {
        statements.extend([events::ADD_PRIORITY, ";"]);
    }
    let create_schema = format!("create schema if not exists \"{}\";", settings.schema);
    if catalogue.tables.is_empty() {
        statements.insert(0, &create_schema);
    }
    statements.concat()
}

/// Begins a transaction that changes tables and the record.
///
/// The first release migrates in one transaction under this lock. The lock is not held while an
/// index is built, because a process of that release waits for it within a statement.
async fn begin<'a>(
    session: &'a mut ClientWrapper,
    schema: &str,
) -> Result<Transaction<'a>, MigrateError> {
    let transaction = session.transaction().await?;
    transaction
        .batch_execute(&format!("set local lock_timeout = {TABLE_LOCK_MILLIS}"))
        .await?;
    let lock = "select pg_advisory_xact_lock(hashtextextended('orlop_migration ' || $1, 0))";
    transaction
        .query_typed(lock, &[(&schema, Type::TEXT)])
        .await?;
    Ok(transaction)
}

pub(super) async fn read_catalogue(
    client: &ClientWrapper,
    schema: &str,
) -> Result<Catalogue, MigrateError> {
    let select = client
        .prepare_typed_cached(catalogue::SELECT, &[Type::TEXT])
        .await?;
    let row = client.query_one(&select, &[&schema]).await?;
    Ok(serde_json::from_str(row.try_get(0)?)?)
}

pub(super) async fn read_record(client: &tokio_postgres::Client) -> Result<Schema, MigrateError> {
    let select = "select recorded::text from orlop_catalogue";
    match client.query_typed(select, &[]).await?.first() {
        Some(row) => Ok(serde_json::from_str(row.try_get(0)?)?),
        None => Ok(Schema::default()),
    }
}

async fn run(session: &mut ClientWrapper, schema: &str, step: &Step) -> Result<(), MigrateError> {
    let statement = step.sql();
    if !statement.is_empty() {
        tracing::info!(statement, "changing the tables");
    }
    match step {
        Step::RequireNoNull { table, column } => {
            let has_null: bool = session.query_typed_one(&statement, &[]).await?.try_get(0)?;
            if has_null {
                return Err(MigrateError::Refused(vec![format!(
                    "column `{column}` of table `{table}` is declared as required, but some rows have no value: set the values or make it optional"
                )]));
            }
        }
        Step::RequireDistinct { table, index, .. } => {
            if session.query_typed_one(&statement, &[]).await?.try_get(0)? {
                return Err(MigrateError::Refused(vec![format!(
                    "index `{index}` cannot be unique: rows of table `{table}` would have the same default; make the new field optional, without a default"
                )]));
            }
        }
        Step::ValidateReference { .. } => execute(session, step, statement).await?,
        Step::AddIndex {
            index,
            is_new: false,
            ..
        } => {
            let transaction = begin(session, schema).await?;
            record(&transaction, step).await?;
            transaction.commit().await?;
            build_index(session, step, index, statement).await?;
        }
        Step::AddIndex { .. } | Step::Change { .. } => {
            let transaction = begin(session, schema).await?;
            execute(transaction.client(), step, statement).await?;
            record(&transaction, step).await?;
            transaction.commit().await?;
        }
    }
    Ok(())
}

/// Builds an index without blocking writes. PostgreSQL leaves an invalid index if this is
/// interrupted or fails, which slows down writes and may reject duplicates.
async fn build_index(
    session: &ClientWrapper,
    step: &Step,
    index: &str,
    statement: String,
) -> Result<(), MigrateError> {
    let drop = format!("drop index concurrently if exists \"{index}\"");
    session.batch_execute(&drop).await?;
    let Err(error) = session.batch_execute(&statement).await else {
        return Ok(());
    };
    session.batch_execute(&drop).await?;
    judge_failure(step, statement, error)
}

async fn execute(
    client: &tokio_postgres::Client,
    step: &Step,
    statement: String,
) -> Result<(), MigrateError> {
    let result = client.batch_execute(&statement).await;
    result.or_else(|error| judge_failure(step, statement, error))
}

/// Succeeds if the revision can serve without the step. Rows that a later revision has stored must not
/// prevent an undo.
fn judge_failure(
    step: &Step,
    statement: String,
    error: tokio_postgres::Error,
) -> Result<(), MigrateError> {
    let refused = |cause: String| Err(MigrateError::Refused(vec![cause]));
    match (step, error.code()) {
        (
            Step::AddIndex {
                table,
                index,
                definition,
                ..
            },
            Some(&SqlState::UNIQUE_VIOLATION),
        ) => refused(format!(
            "index `{index}` cannot be unique: rows of table `{table}` have the same {}; change them or declare the index as Plain",
            definition.columns.join(", ")
        )),
        (
            Step::AddIndex {
                table,
                index,
                definition,
                ..
            },
            Some(&SqlState::PROGRAM_LIMIT_EXCEEDED),
        ) => {
            if definition.unique {
                return refused(format!(
                    "index `{index}` cannot be built: rows of table `{table}` have texts that are longer than declared; shorten them or increase `maxLength`"
                ));
            }
            tracing::warn!(
                table,
                index,
                "serving without an index, because stored texts are longer than `maxLength`"
            );
            Ok(())
        }
        (Step::Change { table, .. }, Some(&SqlState::LOCK_NOT_AVAILABLE)) => {
            Err(MigrateError::InUse(table.clone()))
        }
        // The key still checks all writes.
        (Step::ValidateReference { table, name }, Some(&SqlState::FOREIGN_KEY_VIOLATION)) => {
            tracing::warn!(
                table,
                key = name,
                "some rows refer to objects that were deleted while no revision declared the relation"
            );
            Ok(())
        }
        _ => Err(match StoreError::from(error) {
            StoreError::Internal(source) => MigrateError::Statement { statement, source },
            other => other.into(),
        }),
    }
}

/// Adds the result of a step to the record. Reads the record first, because a process of the first
/// release may have changed it.
async fn record(transaction: &Transaction<'_>, step: &Step) -> Result<(), MigrateError> {
    let before = read_record(transaction.client()).await?;
    let mut after = before.clone();
    if let Some((table, recorded)) = step.recorded() {
        after.add(table, recorded);
    }
    if after == before {
        return Ok(());
    }
    let after = serde_json::to_string(&after)?;
    let write =
        "insert into orlop_catalogue (recorded, migrated_at) values ($1::text::jsonb, now())
        on conflict (only_row) do update
        set recorded = excluded.recorded, migrated_at = excluded.migrated_at";
    transaction
        .query_typed(write, &[(&after, Type::TEXT)])
        .await?;
    Ok(())
}
