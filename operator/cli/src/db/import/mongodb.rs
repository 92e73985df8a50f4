//! Imports into a MongoDB.
//!
//! No transaction of MongoDB can hold a whole dump. So the present collections get other names first. They are
//! dropped when `mongorestore` has succeeded, and otherwise replace what it has loaded.

use std::{
    collections::BTreeSet,
    ffi::OsString,
    io::{self, BufRead as _, BufReader, Read as _},
    path::Path,
    process::Stdio,
};

use anyhow::{Context as _, Result, anyhow, ensure};
use bson::{Document, doc};
use orlop_contract::{backup::AUTHORITY, mongodb::IDENTITY};
use orlop_mongodb_client::Connection;
use orlop_plan::mongodb::{self, DATABASE, USER};
use tokio::io::AsyncWriteExt as _;

use super::{
    Args,
    dump::{Dump, Format, MONGO_ARCHIVE},
    not_started,
};
use crate::{
    cluster::Cluster,
    db::tunnel::{HOST, Login},
    forward, signals,
};

/// Start of the names of the collections from before the import.
const ASIDE: &str = "orlop-replaced.";
/// The databases of the old server itself, with its users.
const OF_SERVER: [&str; 4] = ["", "admin", "config", "local"];
/// The collections are listed with one command and no further batch, so their number needs a limit.
const COLLECTIONS_MAX: u16 = 10_000;

/// Returns what was imported, as the end of a sentence.
pub(super) async fn import(
    dump: &Dump,
    args: &Args,
    tier: &str,
    login: &Login,
    cluster: &Cluster,
) -> Result<String> {
    let options = match dump.format {
        Format::MongoArchive => of_archive(dump, args)?,
        _ => of_directory(&dump.path, args)?,
    };
    let keys = mongodb::keys_name(tier);
    let (authority, identity) = (
        forward::secret(&keys, AUTHORITY, cluster).await?,
        forward::secret(&keys, IDENTITY, cluster).await?,
    );
    // A connection would not outlive a long import, or the failover that has ended it.
    let connect = async || {
        forward::step(
            "connect to MongoDB",
            Connection::open((HOST, login.port), &authority, &identity),
        )
        .await
        .map(Collections)
    };
    let mut collections = connect().await?;
    let before = collections.replaceable(args).await?;
    let interrupted = signals::interruption()?;
    let mut is_loading = false;
    let attempt = async {
        for name in &before {
            collections.rename(name, &format!("{ASIDE}{name}")).await?;
        }
        is_loading = true;
        load(&options, login).await
    };
    let loaded = tokio::select! {
        loaded = attempt => loaded,
        () = interrupted => Err(anyhow!("it was interrupted")),
    };
    let cleaning = async {
        let mut collections = connect().await?;
        let all = collections.names(doc! {}).await?.into_iter();
        let (aside, new): (Vec<_>, Vec<_>) = all.partition(|name| name.starts_with(ASIDE));
        if loaded.is_ok() {
            collections.drop(&aside).await?;
            return Ok(new.len());
        }
        // Before the load, a collection under its own name is an earlier one that was not renamed yet.
        if is_loading {
            collections.drop(&new).await?;
        }
        for name in &aside {
            collections.rename(name, &name[ASIDE.len()..]).await?;
        }
        anyhow::Ok(0)
    };
    let count = cleaning.await.with_context(|| {
        let result = if loaded.is_ok() { "complete" } else { "failed" };
        format!("failed to clean up after the {result} import; the earlier collections are called {ASIDE}NAME")
    })?;
    loaded.context("failed to import the dump, and the database is unchanged")?;
    Ok(format!("{count} collections"))
}

/// `mongorestore` shows its own progress.
async fn load(options: &[OsString], login: &Login) -> Result<()> {
    let mut command = login.command("mongorestore");
    // A database in the address would act as a filter. Documents may be older than their validator.
    command.arg(format!(
        "--uri=mongodb://{USER}@{HOST}:{}/?authSource=admin&directConnection=true",
        login.port
    ));
    command
        .args(["--stopOnError", "--bypassDocumentValidation"])
        .args(options);
    let mut child = command
        .stdin(Stdio::piped())
        .spawn()
        .map_err(|error| not_started("mongorestore", error))?;
    // Other users of this machine could read an argument.
    let password = format!("{}\n", login.password);
    child
        .stdin
        .take()
        .context("mongorestore has no input")?
        .write_all(password.as_bytes())
        .await?;
    ensure!(
        child.wait().await?.success(),
        "mongorestore has failed with the message above"
    );
    Ok(())
}

/// An archive begins with a header and one document for each collection. The number -1 ends them.
fn of_archive(dump: &Dump, args: &Args) -> Result<Vec<OsString>> {
    ensure!(
        matches!(dump.compression, None | Some("gzip")),
        "mongorestore only reads gzip: unpack the dump first"
    );
    let mut content = BufReader::new(dump.open()?);
    content.fill_buf()?;
    content.consume(MONGO_ARCHIVE.len());
    let mut databases = BTreeSet::new();
    loop {
        let mut length = [0; 4];
        content
            .read_exact(&mut length)
            .context("failed to read the archive")?;
        if i32::from_le_bytes(length) == -1 {
            break;
        }
        let collection = Document::from_reader(length.as_slice().chain(&mut content))
            .context("failed to read the archive")?;
        databases.extend(collection.get_str("db").map(str::to_owned));
    }
    let source = choose(databases, args)?;
    let mut archive = OsString::from("--archive=");
    archive.push(&dump.path);
    let names = [
        format!("--nsInclude={source}.*"),
        format!("--nsFrom={source}.*"),
        format!("--nsTo={DATABASE}.*"),
    ];
    let options = names.map(OsString::from).into_iter().chain([archive]);
    Ok(options
        .chain(dump.compression.map(|_| "--gzip".into()))
        .collect())
}

/// The directory has the files of one database, or a directory for each.
fn of_directory(path: &Path, args: &Args) -> Result<Vec<OsString>> {
    let names = |directory: &Path| -> Result<BTreeSet<_>> {
        directory
            .read_dir()?
            .map(|entry| Ok(entry?.file_name().display().to_string()))
            .collect()
    };
    let mut databases = names(path)?;
    databases.retain(|name| path.join(name).is_dir());
    let directory = if databases.is_empty() {
        ensure!(
            args.source
                .as_ref()
                .is_none_or(|source| path.ends_with(source)),
            "{} has the files of one database, which do not name it: remove `--source`",
            path.display()
        );
        path.to_owned()
    } else {
        path.join(choose(databases, args)?)
    };
    let files = names(&directory)?;
    let has = |end| files.iter().any(|name| name.ends_with(end));
    ensure!(
        has(".bson") != has(".bson.gz"),
        "{} must have the files of one run of mongodump",
        directory.display()
    );
    // `mongorestore` would create an empty collection for a file of documents that is missing.
    for file in &files {
        let Some((name, ending)) = file.rsplit_once(".metadata.json") else {
            continue;
        };
        // A time series has the second name.
        let has_documents = ["", "system.buckets."]
            .iter()
            .any(|start| files.contains(&format!("{start}{name}.bson{ending}")));
        ensure!(
            has_documents || is_view(&directory.join(file))?,
            "the dump lacks the file {name}.bson{ending}"
        );
    }
    let options = [
        "--db".into(),
        DATABASE.into(),
        "--dir".into(),
        directory.into(),
    ];
    Ok(options
        .into_iter()
        .chain(has(".bson.gz").then(|| "--gzip".into()))
        .collect())
}

fn is_view(metadata: &Path) -> Result<bool> {
    Ok(io::read_to_string(Dump::examine(metadata)?.open()?)?.contains("\"viewOn\""))
}

/// For a name that the dump does not have, `mongorestore` would load nothing and succeed.
fn choose(mut databases: BTreeSet<String>, args: &Args) -> Result<String> {
    databases.retain(|name| !OF_SERVER.contains(&name.as_str()));
    ensure!(
        !databases.is_empty(),
        "the dump has no database of an application"
    );
    let chosen = match &args.source {
        Some(source) => databases.get(source),
        None => databases.first().filter(|_| databases.len() == 1),
    };
    chosen
        .cloned()
        .with_context(|| format!("`--source` must be one of {databases:?}"))
}

/// Those of the clients' database.
struct Collections(Connection);

impl Collections {
    async fn replaceable(&mut self, args: &Args) -> Result<Vec<String>> {
        let names = self.names(doc! {}).await?;
        ensure!(
            !names.iter().any(|name| name.starts_with(ASIDE)),
            "another import runs or was killed: rename or drop the collections {ASIDE}NAME, which have the data from before it"
        );
        ensure!(
            args.replace || names.is_empty(),
            "the database has collections: `--replace` deletes them if the import succeeds"
        );
        let fixed = self.names(doc! {"type": {"$ne": "collection"}}).await?;
        ensure!(
            fixed.is_empty(),
            "drop {fixed:?} first: views and time series cannot be set aside"
        );
        Ok(names)
    }

    async fn names(&mut self, filter: Document) -> Result<Vec<String>> {
        let cursor = doc! {"batchSize": i32::from(COLLECTIONS_MAX)};
        let list = doc! {"listCollections": 1, "nameOnly": true, "filter": filter, "cursor": cursor, "$db": DATABASE};
        let found: Vec<Document> = forward::step("list the collections", self.0.rows(list)).await?;
        ensure!(
            found.len() < COLLECTIONS_MAX.into(),
            "the database must have fewer than {COLLECTIONS_MAX} collections"
        );
        let names = found
            .iter()
            .flat_map(|collection| collection.get_str("name"));
        Ok(names
            .filter(|name| !name.starts_with("system."))
            .map(str::to_owned)
            .collect())
    }

    async fn drop(&mut self, names: &[String]) -> Result<()> {
        for name in names {
            self.send(doc! {"drop": name, "$db": DATABASE}).await?;
        }
        Ok(())
    }

    async fn rename(&mut self, from: &str, to: &str) -> Result<()> {
        self.send(doc! {"renameCollection": format!("{DATABASE}.{from}"), "to": format!("{DATABASE}.{to}"), "dropTarget": true}).await
    }

    async fn send(&mut self, command: Document) -> Result<()> {
        forward::step(&format!("run {command}"), self.0.send(command)).await
    }
}
