//! Roles, the clients' database and its extensions. Every statement can be repeated.

use anyhow::{Context as _, Result};
use orlop_agent::files;
use orlop_contract::{
    backup::KEYS_DIR,
    postgres::{
        AUTH_DIR, DATABASE, Locale, Privilege, REPLICATION_PASSWORD, REPLICATION_USER, TEXT_SEARCH,
        USER, USER_PASSWORD,
    },
};
use tokio_postgres::{Client, SimpleQueryMessage};

use super::Node;
use crate::sql;

/// What `pg_rewind` calls on the primary (documentation of `pg_rewind`, "Notes").
const REWIND_FUNCTIONS: &str = "pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), \
    pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean)";

/// The slots of earlier standbys would keep the log on the volume.
const DROP_SLOTS: &str = "select pg_drop_replication_slot(slot_name) from pg_replication_slots \
    where slot_type = 'physical' and not active";

/// The passwords in the mounted Secrets. The kubelet replaces them when a Secret changes.
#[derive(PartialEq, Eq)]
pub(super) struct Passwords {
    user: String,
    replication: String,
}

impl Passwords {
    pub(super) fn read() -> Result<Self> {
        Ok(Self {
            user: files::secret(AUTH_DIR, USER_PASSWORD)?,
            replication: files::secret(KEYS_DIR, REPLICATION_PASSWORD)?,
        })
    }
}

/// What a finished setup has stored in the database.
pub(super) struct Stored {
    pub(super) passwords: Passwords,
    /// Identifier of the clients' database.
    pub(super) database: u32,
    /// The salted hash of the clients' password.
    hash: String,
}

impl Stored {
    /// PostgreSQL lets each role change its own password, for example in a migration that was written for another
    /// server. The database would then be ready and refuse its binding, so the password is set again.
    /// `found` is the hash that the database has now.
    pub(super) async fn keep_password(
        &mut self,
        client: &Client,
        found: Option<&str>,
    ) -> Result<()> {
        if found != Some(&self.hash) {
            self.hash = role(client, USER, "login", &self.passwords.user).await?;
            tracing::info!(
                "a client or another node had set the clients' password, so that of the binding was set again"
            );
        }
        Ok(())
    }
}

/// Runs on the primary. The clients' role owns their database, may name restore points, and has the declared
/// privileges.
pub(super) async fn run(node: &Node, client: &Client, passwords: Passwords) -> Result<Stored> {
    client
        .batch_execute(&sql::session_defaults("postgres"))
        .await?;
    let negation = |privilege| {
        if node.config.privileges.contains(&privilege) {
            ""
        } else {
            "no"
        }
    };
    let rights = format!(
        "login {}createdb {}createrole",
        negation(Privilege::CreateDatabases),
        negation(Privilege::CreateRoles)
    );
    let hash = role(client, USER, &rights, &passwords.user).await?;
    let database = database(node, client).await?;
    if node.config.patroni.is_some() {
        let password = &passwords.replication;
        role(client, REPLICATION_USER, "login replication", password).await?;
        client
            .batch_execute(&sql::session_defaults(REPLICATION_USER))
            .await?;
        let grant = format!("grant execute on function {REWIND_FUNCTIONS} to {REPLICATION_USER}");
        client.batch_execute(&grant).await?;
    } else {
        client.batch_execute(DROP_SLOTS).await?;
    }
    let client = sql::local(DATABASE).await?;
    let grant = format!("grant execute on function pg_create_restore_point(text) to {USER}");
    client.batch_execute(&grant).await?;
    client.batch_execute("set search_path = public").await?;
    for extension in &node.config.extensions {
        let name = sql::identifier(extension);
        let create = format!("create extension if not exists {name} cascade");
        match client.batch_execute(&create).await {
            Err(error) if !client.is_closed() => {
                node.reject(
                    "extensions",
                    format!("the extension '{extension}': {}", sql::cause(&error)),
                );
            }
            created => created?,
        }
    }
    Ok(Stored {
        passwords,
        database,
        hash,
    })
}

/// The ways in which the owner can close the clients' database: a condition of [`find_database`], and the
/// statement that opens it again.
fn closings() -> [(&'static str, String); 3] {
    [
        (
            "not datallowconn",
            format!("alter database {DATABASE} allow_connections true"),
        ),
        (
            "datconnlimit = 0",
            format!("alter database {DATABASE} connection limit -1"),
        ),
        (
            "not has_database_privilege(pg_roles.oid, pg_database.oid, 'connect')",
            format!("grant connect on database {DATABASE} to {USER}"),
        ),
    ]
}

/// A query for the identifier of the clients' database. It has no row if the database or its owner is missing, or
/// if the condition is false.
fn find_database(condition: &str) -> String {
    format!(
        "select pg_database.oid from pg_database, pg_roles
        where datname = '{DATABASE}' and rolname = '{USER}' and {condition}"
    )
}

/// The same for a database that admits its clients.
pub(super) fn find_open_database() -> String {
    let is_closed = closings().map(|(condition, _)| condition).join(" or ");
    find_database(&format!("not ({is_closed})"))
}

/// Creates the clients' database with the declared locale, and returns its identifier. An existing one keeps its
/// own locale, and is opened if its owner has closed it: nobody could connect to take that back.
async fn database(node: &Node, client: &Client) -> Result<u32> {
    let declared = node.config.locale.as_ref();
    let find = format!(
        "select datctype, case when datlocprovider = 'i' then datlocale end, (
            select split_part(setting, '=', 2) from pg_db_role_setting, unnest(setconfig) as setting
            where setdatabase = pg_database.oid and setrole = 0 and starts_with(setting, '{TEXT_SEARCH}=')), oid
        from pg_database where datname = '{DATABASE}'"
    );
    let found = if let Some(existing) = client.query_typed(&find, &[]).await?.pop() {
        existing
    } else {
        let locale = declared.cloned().unwrap_or_default();
        client.batch_execute(&locale.create_database()).await?;
        client.query_typed_one(&find, &[]).await?
    };
    for (is_closed, statement) in closings() {
        let find = find_database(is_closed);
        if !client.query_typed(&find, &[]).await?.is_empty() {
            client.batch_execute(&statement).await?;
            tracing::warn!(statement, "opened the database, which a client had closed");
        }
    }
    let locale = Locale::of_database(found.try_get(0)?, found.try_get(1)?);
    if let Some(declared) = declared.filter(|declared| **declared != locale) {
        node.reject("locale", format!(
            "the locale '{declared}': the database was created with '{locale}', which cannot change"
        ));
    }
    // The language of searches is a setting of the database, so that it stays with the data. Such a
    // setting would hide one in `parameters`. A value that the owner has set is left alone.
    let change = match (
        found.try_get::<_, Option<String>>(2)?,
        node.config.parameters.contains_key(TEXT_SEARCH),
    ) {
        (None, false) => locale.set_text_search(),
        (present @ Some(_), true) if present == locale.text_search() => {
            Some(format!("alter database {DATABASE} reset {TEXT_SEARCH}"))
        }
        _ => None,
    };
    if let Some(statement) = change {
        client.batch_execute(&statement).await?;
    }
    Ok(found.try_get(3)?)
}

/// Creates or changes a role, and returns the hash of its password as the same transaction has read it.
async fn role(client: &Client, name: &str, rights: &str, password: &str) -> Result<String> {
    let find = format!("select rolpassword from pg_authid where rolname = '{name}'");
    let exists = !client.query_typed(&find, &[]).await?.is_empty();
    let verb = if exists { "alter" } else { "create" };
    let password = sql::literal(password);
    let statements = format!("{verb} role {name} {rights} password {password}; {find}");
    let answers = client.simple_query(&statements).await?;
    let hash = answers.iter().find_map(|answer| match answer {
        SimpleQueryMessage::Row(row) => row.get(0),
        _ => None,
    });
    Ok(hash
        .with_context(|| format!("the role '{name}' has no password"))?
        .to_owned())
}
