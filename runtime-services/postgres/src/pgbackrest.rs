//! Configuration and commands of pgBackRest.
//!
//! Only the backup server knows the store and its keys. Nodes and Jobs reach the store through that
//! server, and the server reaches the primary through its Service. Both directions use mutual TLS.

use std::{fmt::Write as _, path::Path};

use anyhow::Result;
use orlop_agent::files;
use orlop_contract::{
    backup::{AUTHORITY, KEYS_DIR},
    postgres::{BACKUP_PORT, CERTIFICATE, COMMON_NAME, PRIVATE_KEY, SOCKET_DIR},
};
use tokio::process::Command;

use crate::programs;

pub(crate) const CONFIG_FILE: &str = "/tmp/pgbackrest.conf";
/// pgBackRest's name of the only database in a store.
pub(crate) const STANZA: &str = "db";

pub(crate) type Options = Vec<(String, String)>;

pub(crate) fn option(name: &str, value: &(impl ToString + ?Sized)) -> (String, String) {
    (name.to_owned(), value.to_string())
}

/// Writes the configuration. `data`: directory of the database on the host that has it.
pub(crate) fn configure(own: Options, data: &Path) -> Result<()> {
    let shared = [
        option("compress-type", "zst"),
        // A shutdown of PostgreSQL waits for the archive, so a lost peer must be noticed early.
        option("io-timeout", "20"),
        option("lock-path", "/tmp/pgbackrest"),
        option("spool-path", "/tmp/pgbackrest"),
        option("log-level-console", "off"),
        option("log-level-file", "off"),
        option("log-level-stderr", "warn"),
        option("log-timestamp", "n"),
        // With `*`, pgBackRest listens on IPv4 only.
        option(
            "tls-server-address",
            &orlop_telemetry::any_address(BACKUP_PORT).ip(),
        ),
        option("tls-server-port", &BACKUP_PORT),
        option("tls-server-auth", &format!("{COMMON_NAME}={STANZA}")),
    ];
    let database = [
        option("pg1-path", &data.display()),
        option("pg1-socket-path", SOCKET_DIR),
        option("pg1-user", "postgres"),
    ];
    let all = shared.into_iter().chain(certificates("tls-server"));
    let (database, global): (Options, Options) = all
        .chain(database)
        .chain(own)
        .partition(|(name, _)| name.starts_with("pg1-"));
    let mut text = String::new();
    for (section, options) in [("global", global), (STANZA, database)] {
        writeln!(text, "[{section}]")?;
        for (name, value) in options {
            writeln!(text, "{name}={value}")?;
        }
    }
    files::write(CONFIG_FILE, &text)
}

/// Options with which `side`, `repo1` or `pg1`, is reached at another host.
pub(crate) fn remote(side: &str, host: &str, port: u16) -> Options {
    let prefix = format!("{side}-host");
    let mut options = vec![
        option(&prefix, host),
        option(&format!("{prefix}-type"), "tls"),
        option(&format!("{prefix}-port"), &port),
    ];
    options.extend(certificates(&prefix));
    options
}

fn certificates(prefix: &str) -> [(String, String); 3] {
    [
        ("ca", AUTHORITY),
        ("cert", CERTIFICATE),
        ("key", PRIVATE_KEY),
    ]
    .map(|(part, file)| {
        (
            format!("{prefix}-{part}-file"),
            format!("{KEYS_DIR}/{file}"),
        )
    })
}

/// A command for the database in the store.
pub(crate) fn command(verb: &str) -> Command {
    let mut command = programs::command("pgbackrest");
    command.arg(format!("--stanza={STANZA}")).arg(verb);
    command
}

pub(crate) fn server() -> Command {
    let mut command = programs::command("pgbackrest");
    command.arg("server");
    command
}
