//! Connections to PostgreSQL.

use std::time::Duration;

use anyhow::{Context as _, Result};
use orlop_contract::postgres::SOCKET_DIR;
use tokio::time::timeout;
use tokio_postgres::{Client, Config, NoTls};

/// A server that runs answers at once.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// PostgreSQL's defaults of the parameters that users set for their own sessions, and that would break those of
/// the agent, of Patroni and of pgBackRest. A backup is idle while it copies, for example, and a standby refuses
/// each serializable transaction.
const SESSION_DEFAULTS: [(&str, &str); 7] = [
    ("default_transaction_isolation", "read committed"),
    ("default_transaction_read_only", "off"),
    ("idle_in_transaction_session_timeout", "0"),
    ("idle_session_timeout", "0"),
    ("lock_timeout", "0"),
    ("statement_timeout", "0"),
    ("transaction_timeout", "0"),
];

/// Further overrides of what users can set for the server or for their database. The agent must not wait for a
/// standby, call a function of a user, or write a password into the log.
const OPTIONS: &str = "-c search_path=pg_catalog -c synchronous_commit=local \
    -c standard_conforming_strings=on -c statement_timeout=5min \
    -c log_statement=none -c log_min_duration_statement=-1 -c log_min_error_statement=panic";

/// Connects as the superuser through the Unix socket.
pub(crate) async fn local(database: &str) -> Result<Client> {
    let mut config = Config::new();
    config.host_path(SOCKET_DIR).user("postgres");
    let defaults =
        SESSION_DEFAULTS.map(|(name, value)| format!("-c {name}={} ", value.replace(' ', "\\ ")));
    connect(config.dbname(database).options(defaults.concat() + OPTIONS)).await
}

pub(crate) async fn connect(config: &mut Config) -> Result<Client> {
    let connecting = config.application_name("orlop-agent").connect(NoTls);
    let connected = timeout(CONNECT_TIMEOUT, connecting).await;
    let (client, connection) = connected.context("PostgreSQL does not answer")??;
    // The task ends with the client. An error reaches the statement that runs.
    tokio::spawn(connection);
    Ok(client)
}

/// The statements that give a role [`SESSION_DEFAULTS`]. They come before the settings of the server, and reach the
/// standbys with the data.
///
/// The superuser needs them before Patroni sees the data, because Patroni starts any node as a standby. It would
/// never promote one on which its queries fail.
pub(crate) fn session_defaults(role: &str) -> String {
    SESSION_DEFAULTS
        .map(|(name, value)| format!("alter role {role} set {name} = '{value}';\n"))
        .concat()
}

/// Text as a constant of SQL.
pub(crate) fn literal(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

/// Text as a name in SQL.
pub(crate) fn identifier(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "\"\""))
}

/// The server's own sentence about an error.
pub(crate) fn cause(error: &tokio_postgres::Error) -> String {
    let of_server = error.as_db_error().map(|error| error.message().to_owned());
    of_server.unwrap_or_else(|| error.to_string())
}
