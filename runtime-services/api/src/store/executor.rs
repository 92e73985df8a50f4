//! Runs statements on a connection or in a transaction.

use deadpool_postgres::{ClientWrapper, StatementCache, Transaction};
use orlop_telemetry::trace::{Context, Details, Kind};
use tokio::time::Instant;
use tokio_postgres::{
    Error, Row,
    error::SqlState,
    types::{ToSql, Type},
};

use crate::sql::Sql;

/// Statements that take longer are logged. Their text contains no values of clients.
const SLOW: std::time::Duration = std::time::Duration::from_secs(1);

/// Maximum number of prepared statements of a connection. Clients choose filters and sort fields,
/// so the number of different statements has no limit. Each needs some ten KiB in PostgreSQL.
const STATEMENTS_MAX: usize = 64;

#[derive(Clone, Copy)]
pub(super) enum Executor<'a> {
    Connection(&'a ClientWrapper),
    Transaction(&'a Transaction<'a>),
}

impl Executor<'_> {
    /// Runs one statement in the span of the request.
    pub(super) async fn rows(self, sql: &Sql) -> Result<Vec<Row>, Error> {
        let started = Instant::now();
        let span = Context::current().map(|request| request.child(Kind::Client));
        let result = if sql.is_prepared {
            self.prepared(sql).await
        } else {
            self.unprepared(sql).await
        };
        if let Some(span) = span {
            // The message of an error can quote values of clients.
            let code = |error: &Error| error.code().map_or("connection", SqlState::code).to_owned();
            let error = result.as_ref().err().map(code);
            let details = Details {
                sql: Some(&sql.text),
                error: error.as_deref(),
                ..Details::default()
            };
            let verb = sql.text.split_whitespace().next();
            span.end(verb.unwrap_or_default(), details);
        }
        let elapsed = started.elapsed();
        if elapsed > SLOW {
            tracing::warn!(?elapsed, sql = sql.text, "slow statement");
        } else {
            tracing::debug!(?elapsed, sql = sql.text, "statement");
        }
        result
    }

    async fn prepared(self, sql: &Sql) -> Result<Vec<Row>, Error> {
        let types: Vec<_> = sql
            .parameters
            .iter()
            .map(|(_, kind)| kind.clone())
            .collect();
        let values: Vec<_> = sql
            .parameters
            .iter()
            .map(|(value, _)| value as &(dyn ToSql + Sync))
            .collect();
        match self {
            Self::Connection(client) => {
                let statement = client.prepare_typed_cached(&sql.text, &types).await?;
                limit(&client.statement_cache);
                client.query(&statement, &values).await
            }
            Self::Transaction(transaction) => {
                let statement = transaction.prepare_typed_cached(&sql.text, &types).await?;
                limit(&transaction.statement_cache);
                transaction.query(&statement, &values).await
            }
        }
    }

    /// Needs one round trip and leaves no prepared statement.
    async fn unprepared(self, sql: &Sql) -> Result<Vec<Row>, Error> {
        let values: Vec<(&(dyn ToSql + Sync), Type)> = sql
            .parameters
            .iter()
            .map(|(value, kind)| (value as &(dyn ToSql + Sync), kind.clone()))
            .collect();
        match self {
            Self::Connection(client) => client.query_typed(&sql.text, &values).await,
            Self::Transaction(transaction) => transaction.query_typed(&sql.text, &values).await,
        }
    }
}

/// Removes all statements when there are too many. Those in use are prepared again.
fn limit(statements: &StatementCache) {
    if statements.size() > STATEMENTS_MAX {
        statements.clear();
    }
}
