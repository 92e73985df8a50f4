//! PgBouncer beside PostgreSQL. The Service of the primary leads to the right one after a failover.

use anyhow::Result;
use orlop_agent::files;
use orlop_contract::{
    backup::{AUTHORITY, KEYS_DIR},
    postgres::{
        AUTH_DIR, CERTIFICATE, DATABASE, POOLER_PORT, PORT, PRIVATE_KEY, USER, USER_PASSWORD,
    },
};
use tokio::process::Command;

use crate::programs;

const CONFIG_FILE: &str = "/tmp/pgbouncer.ini";
const USERS_FILE: &str = "/tmp/pgbouncer.users";
/// An idle client needs about 2 KiB.
const CLIENTS_MAX: u32 = 10_000;

/// Writes the configuration for a pool of `size` connections.
pub(super) fn command(size: u16) -> Result<Command> {
    let password = files::secret(AUTH_DIR, USER_PASSWORD)?.replace('"', "\"\"");
    files::write(USERS_FILE, &format!("\"{USER}\" \"{password}\"\n"))?;
    // JDBC sends `extra_float_digits`. Most drivers use named prepared statements.
    let config = format!(
        "\
[databases]
{DATABASE} = host=127.0.0.1 port={PORT}

[pgbouncer]
listen_addr = *
listen_port = {POOLER_PORT}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = {USERS_FILE}
client_tls_sslmode = prefer
client_tls_ca_file = {KEYS_DIR}/{AUTHORITY}
client_tls_cert_file = {KEYS_DIR}/{CERTIFICATE}
client_tls_key_file = {KEYS_DIR}/{PRIVATE_KEY}
server_tls_sslmode = disable
server_login_retry = 1
pool_mode = transaction
default_pool_size = {size}
max_client_conn = {CLIENTS_MAX}
max_prepared_statements = 200
ignore_startup_parameters = extra_float_digits
log_connections = 0
log_disconnections = 0
log_stats = 0
"
    );
    files::write(CONFIG_FILE, &config)?;
    let mut command = programs::command("pgbouncer");
    command.arg(CONFIG_FILE);
    Ok(command)
}
