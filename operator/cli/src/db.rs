//! `orlop db`: shows databases, makes backups, restores them, imports dumps, moves the primary and connects clients.

mod connect;
mod import;
mod nodes;
pub(crate) mod old_data;
mod status;
mod switchover;
mod tunnel;

use std::process::ExitCode;

use orlop_crds::DatabaseTier;

pub(crate) use self::status::size;
use crate::{
    Failure,
    args::Connection,
    backups::{Sort, backup, restore},
    cluster::Cluster,
    target::Target,
};

pub(crate) const HELP: &str = "\
NAME is a DatabaseTier, an application, a component or APPLICATION/COMPONENT. It can be omitted if
the namespace has one database.";

pub(crate) type Database = Target<DatabaseTier>;

#[derive(clap::Subcommand)]
pub(crate) enum Verb {
    /// Show the nodes, the backups, and the times that a restore can reach
    Status(status::Args),
    /// Make a backup now, and wait for it
    Backup(backup::Args),
    /// Replace the data by an earlier state, and wait for it
    #[command(after_help = restore::HELP)]
    Restore(restore::Args),
    /// Load a dump of another PostgreSQL or MongoDB
    #[command(after_help = import::HELP)]
    Import(import::Args),
    /// Make a standby the primary, without a loss of writes
    Switchover(switchover::Args),
    /// Run psql, mongosh or another program with a connection to the database
    #[command(after_help = connect::HELP)]
    Connect(connect::Args),
}

#[derive(clap::Args)]
struct Named {
    /// Database; also an application, a component or APPLICATION/COMPONENT
    #[arg(value_name = "NAME")]
    database: Option<String>,
}

pub(crate) async fn run(verb: &Verb, connection: &Connection) -> Result<ExitCode, Failure> {
    let cluster = Cluster::connect(connection).await?;
    match verb {
        Verb::Connect(args) => return Box::pin(connect::run(args, &cluster, connection)).await,
        Verb::Import(args) => Box::pin(import::run(args, &cluster, connection)).await,
        Verb::Status(args) => status::run(args, &cluster).await,
        Verb::Backup(args) => backup::run(args, Sort::Database, &cluster).await,
        Verb::Restore(args) => restore::run(args, Sort::Database, &cluster).await,
        Verb::Switchover(args) => switchover::run(args, &cluster).await,
    }?;
    Ok(ExitCode::SUCCESS)
}

impl Named {
    async fn find(&self, cluster: &Cluster) -> Result<Database, Failure> {
        Database::find_own(self.database.as_deref(), cluster).await
    }
}

impl Database {
    /// Finds a database that Orlop runs.
    pub(crate) async fn find_own(name: Option<&str>, cluster: &Cluster) -> Result<Self, Failure> {
        let database = Self::find(name, cluster).await?;
        if database.spec.external.is_none() {
            return Ok(database);
        }
        Err(Failure::Unfit(format!(
            "{} is external, so Orlop does not run it: use the tools of its provider",
            database.title()
        )))
    }

    /// A verb of `orlop db` for this database, as messages suggest it.
    pub(crate) fn command(&self, verb: &str) -> String {
        let (name, namespace) = (self.name(), &self.report.namespace);
        format!("orlop db {verb} {name} -n {namespace}")
    }
}
