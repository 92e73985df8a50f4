//! `orlop db import`: loads a dump of another server, whose database and owners have other names.
//!
//! The makers' programs do the loading: `psql`, `pg_restore` and `mongorestore`. This module chooses their options
//! from the content of the dump, and sees to it that a failure leaves the database as it was.

mod dump;
mod mongodb;
mod postgres;
mod script;
mod statements;

use std::{io, path::PathBuf};

use anyhow::anyhow;

use self::dump::{Dump, Format};
use super::{Named, tunnel::Tunnel};
use crate::{Failure, args::Connection, cluster::Cluster, output, terminal::printable};

pub(super) const HELP: &str = "\
PostgreSQL needs psql, and pg_restore for the formats custom, tar and directory. It also takes the SQL of
pg_dump and pg_dumpall. A file may be compressed by gzip, zstd, xz or bzip2. Owners and privileges are
left out. MongoDB needs mongorestore, and takes an archive or a directory, also with --gzip.

Stop the programs that use the database first. After a failure, the database is as it was.";

#[derive(clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    named: Named,
    /// File or directory with the dump
    #[arg(short, long, value_name = "PATH")]
    file: PathBuf,
    /// Name of the database in a dump that has several
    #[arg(long, value_name = "DATABASE")]
    source: Option<String>,
    /// Delete all that the database has, if the import succeeds; default: it must be empty
    #[arg(long)]
    replace: bool,
}

pub(super) async fn run(
    args: &Args,
    cluster: &Cluster,
    connection: &Connection,
) -> Result<(), Failure> {
    let dump = Dump::examine(&args.file)?;
    let database = args.named.find(cluster).await?;
    let (title, name) = (database.title(), database.name().to_owned());
    let is_mongodb = matches!(dump.format, Format::MongoArchive | Format::MongoDirectory);
    if is_mongodb != database.spec.is_mongodb() {
        let program = if is_mongodb { "pg_dump" } else { "mongodump" };
        return Err(Failure::Unfit(format!(
            "{title} needs a dump of {program}, which {} is not",
            args.file.display()
        )));
    }
    let tunnel = Tunnel {
        database,
        is_read: false,
        cluster: Cluster::connect_for_sessions(connection).await?,
    };
    let import = async |login| {
        if is_mongodb {
            mongodb::import(&dump, args, &name, &login, cluster).await
        } else {
            postgres::import(dump, args, &login).await
        }
    };
    let summary = tunnel.open(0, import).await?;
    Ok(output::print(&format!(
        "{title} has imported {}\n",
        printable(&summary)
    ))?)
}

fn not_started(program: &str, error: io::Error) -> anyhow::Error {
    if error.kind() == io::ErrorKind::NotFound {
        return anyhow!("failed to find the program {program}, which this dump needs: install it");
    }
    anyhow!(error).context(format!("failed to start {program}"))
}
