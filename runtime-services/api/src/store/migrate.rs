//! Changes the tables to fit the declared types before the API serves requests.
//!
//! Each step is its own transaction and is recorded in it, so that locks are short and an
//! interrupted migration continues where it ended. Indexes on existing tables are built
//! concurrently, which is not possible in a transaction. They are recorded first and checked at the
//! next start.

use std::{collections::BTreeMap, error::Error, iter, time::Duration};

use deadpool_postgres::{Client, ClientWrapper, Pool, Transaction};
use orlop_contract::{api::ApiConfig, types::Model};
use thiserror::Error;
use tokio_postgres::{error::SqlState, types::Type};

use super::{StoreError, accounts, idempotency, pool::set_if_supported, standbys};
use crate::sql::{
    migration::{self, Existing, Step, Unsupported},
    schema::Schema,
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
/// Pause between two attempts, which doubles from the first value to the second.
const PAUSE: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(3));

#[derive(Debug, Error)]
pub(crate) enum MigrateError {
    #[error("the declared types need unsupported changes of tables: {}", join(.0))]
    Unsupported(Vec<Unsupported>),
    #[error("{0}")]
    Data(String),
    #[error("failed to change the tables with `{statement}`")]
    Statement {
        statement: String,
        source: Box<dyn Error + Send + Sync>,
    },
    #[error("another process is changing the tables")]
    Locked,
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
    fn is_transient(&self) -> bool {
        matches!(self, Self::Unavailable(_) | Self::Locked)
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

impl From<tokio_postgres::Error> for MigrateError {
    fn from(error: tokio_postgres::Error) -> Self {
        StoreError::from(error).into()
    }
}

/// Migrates, and repeats this while the database is not available or its tables are in use. The API
/// is not ready during this time.
///
/// # Errors
/// If the tables cannot be changed as declared.
pub(crate) async fn migrate(
    pool: &Pool,
    settings: &ApiConfig,
    model: &Model,
) -> Result<(), MigrateError> {
    let declared = Schema::of(model);
    let mut pause = PAUSE.0;
    loop {
        match try_migrate(pool, settings, &declared).await {
            Err(error) if error.is_transient() => {
                let error = &error as &dyn Error;
                tracing::warn!(error, "the tables are not ready; trying again");
            }
            result => return result,
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(PAUSE.1);
    }
}

async fn try_migrate(
    pool: &Pool,
    settings: &ApiConfig,
    declared: &Schema,
) -> Result<(), MigrateError> {
    let schema = &settings.schema;
    let lock = lock(pool, schema).await?;
    let mut session = open_session(pool).await?;
    create_internal_tables(&mut session, schema).await?;
    session.batch_execute(standbys::SCHEMA).await?;
    if settings.cdn.as_ref().is_some_and(|cdn| cdn.purge.is_some()) {
        session.batch_execute(crate::cdn::SCHEMA).await?;
    }
    if settings.auth.as_ref().is_some_and(|it| it.users.is_some()) {
        accounts::create_tables(&session).await?;
    }
    let recorded = recorded(&session).await?;
    let existing = existing(&session, schema).await?;
    let migration =
        migration::plan(&recorded, &existing, declared).map_err(MigrateError::Unsupported)?;
    for step in &migration.steps {
        // PostgreSQL releases the lock when its session ends.
        if lock.is_closed() {
            return Err(MigrateError::Locked);
        }
        run(&mut session, schema, step).await?;
    }
    for index in &migration.undeclared {
        tracing::warn!(
            index,
            "a unique index that no type declares still rejects duplicates"
        );
    }
    tracing::info!(steps = migration.steps.len(), "the tables are up to date");
    Ok(())
}

/// Allows one process at a time to migrate. The lock belongs to a session of its own, which holds
/// nothing else: a session that waits for a lock within a statement would block the concurrent
/// construction of indexes.
async fn lock(pool: &Pool, schema: &str) -> Result<ClientWrapper, MigrateError> {
    // Taken out of the pool, so that the session ends and releases the lock when it is dropped.
    let client = Client::take(pool.get().await.map_err(StoreError::from)?);
    set_if_supported(&client, "idle_session_timeout", "0").await?;
    let lock = "select pg_try_advisory_lock(hashtextextended('orlop_migration_steps ' || $1, 0))";
    let rows = client.query_typed(lock, &[(&schema, Type::TEXT)]).await?;
    let is_locked: Option<bool> = rows.first().map(|row| row.try_get(0)).transpose()?;
    if is_locked == Some(true) {
        Ok(client)
    } else {
        Err(MigrateError::Locked)
    }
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

async fn create_internal_tables(
    session: &mut ClientWrapper,
    schema: &str,
) -> Result<(), MigrateError> {
    // `create index if not exists` locks its table even if the index exists.
    let state = "select count(to_regclass(name)) = 4, exists(select from pg_attribute
            where attrelid = to_regclass('orlop_outbox') and attname = 'priority')
        from unnest(array[
        'orlop_catalogue', 'orlop_idempotency', 'orlop_cache_trust', 'orlop_outbox']) as name";
    let state = session.query_typed_one(state, &[]).await?;
    let (has_tables, has_priority): (bool, bool) = (state.try_get(0)?, state.try_get(1)?);
    if has_tables && has_priority {
        return Ok(());
    }
    let transaction = begin(session, schema).await?;
    if !has_tables {
        let tables = format!(
            "create schema if not exists \"{schema}\"; {CATALOGUE} {} {} {}",
            idempotency::SCHEMA,
            crate::cache::SCHEMA,
            crate::events::SCHEMA,
        );
        transaction.batch_execute(&tables).await?;
    }
    let priority = crate::events::ADD_PRIORITY;
    transaction.batch_execute(priority).await?;
    Ok(transaction.commit().await?)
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

async fn recorded(client: &tokio_postgres::Client) -> Result<Schema, MigrateError> {
    let select = "select recorded::text from orlop_catalogue";
    let rows = client.query_typed(select, &[]).await?;
    let Some(row) = rows.first() else {
        return Ok(Schema::default());
    };
    let text: &str = row.try_get(0)?;
    serde_json::from_str(text).map_err(|error| MigrateError::Prepare(Box::new(error)))
}

async fn existing(client: &tokio_postgres::Client, schema: &str) -> Result<Existing, MigrateError> {
    let indexes = "select relname, indisvalid from pg_index join pg_class on oid = indexrelid
        where relnamespace = to_regnamespace($1)";
    let references = "select conname, convalidated from pg_constraint
        where contype = 'f' and connamespace = to_regnamespace($1)";
    Ok(Existing {
        indexes: names(client, indexes, schema).await?,
        references: names(client, references, schema).await?,
    })
}

async fn names(
    client: &tokio_postgres::Client,
    select: &str,
    schema: &str,
) -> Result<BTreeMap<String, bool>, MigrateError> {
    let rows = client.query_typed(select, &[(&schema, Type::TEXT)]).await?;
    let names = rows
        .iter()
        .map(|row| Ok((row.try_get(0)?, row.try_get(1)?)));
    names.collect()
}

async fn run(session: &mut ClientWrapper, schema: &str, step: &Step) -> Result<(), MigrateError> {
    let statement = step.sql();
    tracing::info!(statement, "changing the tables");
    match step {
        Step::RequireNoNull { table, column } => {
            let rows = session.query_typed(&statement, &[]).await?;
            let has_null: Option<bool> = rows.first().map(|row| row.try_get(0)).transpose()?;
            if has_null == Some(true) {
                return Err(MigrateError::Data(format!(
                    "column `{column}` of table `{table}` is declared as required, but some rows have no value: set the values or make it optional"
                )));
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
        _ => {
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
    let result = execute(session, step, statement).await;
    if result.is_err() {
        session.batch_execute(&drop).await?;
    }
    result
}

async fn execute(
    client: &tokio_postgres::Client,
    step: &Step,
    statement: String,
) -> Result<(), MigrateError> {
    match client.batch_execute(&statement).await {
        Ok(()) => Ok(()),
        Err(error) => Err(failure(step, statement, error)),
    }
}

fn failure(step: &Step, statement: String, error: tokio_postgres::Error) -> MigrateError {
    match (step, error.code()) {
        (
            Step::AddIndex {
                table,
                index,
                definition,
                ..
            },
            Some(&SqlState::UNIQUE_VIOLATION),
        ) => MigrateError::Data(format!(
            "index `{index}` cannot be unique: rows of table `{table}` have the same {}; change them or declare the index as Plain",
            definition.columns.join(", ")
        )),
        (Step::AddIndex { table, index, .. }, Some(&SqlState::PROGRAM_LIMIT_EXCEEDED)) => {
            MigrateError::Data(format!(
                "index `{index}` cannot be built: rows of table `{table}` have texts that are longer than declared; shorten them or increase `maxLength`"
            ))
        }
        (Step::CreateTable { table, .. }, Some(&SqlState::DUPLICATE_TABLE)) => {
            MigrateError::Data(format!(
                "table `{table}` exists but was not created by this API: rename it or give the API another schema"
            ))
        }
        (_, _) => match StoreError::from(error) {
            StoreError::Internal(source) => MigrateError::Statement { statement, source },
            other => other.into(),
        },
    }
}

/// Adds the result of a step to the record. Reads the record first, because a process of the first
/// release may have changed it.
async fn record(transaction: &Transaction<'_>, step: &Step) -> Result<(), MigrateError> {
    let before = recorded(transaction.client()).await?;
    let mut after = before.clone();
    step.apply_to(&mut after);
    if after == before {
        return Ok(());
    }
    let after =
        serde_json::to_string(&after).map_err(|error| MigrateError::Prepare(Box::new(error)))?;
    let write =
        "insert into orlop_catalogue (recorded, migrated_at) values ($1::text::jsonb, now())
        on conflict (only_row) do update
        set recorded = excluded.recorded, migrated_at = excluded.migrated_at";
    transaction
        .query_typed(write, &[(&after, Type::TEXT)])
        .await?;
    Ok(())
}

fn join(changes: &[Unsupported]) -> String {
    let messages: Vec<_> = changes.iter().map(ToString::to_string).collect();
    messages.join("; ")
}
