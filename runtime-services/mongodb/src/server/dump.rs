//! Dumps the replica sets, one after the other.
//!
//! Clients write during a dump, so it has no state of one moment. It gets one when a restore replays the log
//! of that time. `mongodump --oplog` would add the same log, but `mongorestore` cannot replay a change of a
//! view in it if the collections keep their UUIDs.

use std::{cell::Cell, collections::BTreeMap, process::Stdio};

use anyhow::{Result, bail, ensure};
use bson::{Document, doc, rawdoc};
use orlop_agent::progress;
use serde::Deserialize;
use tokio::process::Command;

use crate::{
    catalog::Backup,
    cluster::{Cluster, ReplicaSet},
    node::{Node, is_error},
    position::Position,
    programs::Program,
    restore::ROUTING_TABLES,
    store::{Store, Upload},
};

/// State of a secondary in `replSetGetStatus`.
const SECONDARY: i32 = 2;
/// Times that the indexes of a database are read again, because its collections have changed meanwhile.
const LISTINGS_MAX: u32 = 100;

#[derive(Deserialize)]
struct Status {
    members: Vec<Member>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Member {
    name: String,
    state: i32,
    optime_date: Option<bson::DateTime>,
}

/// Adds the dumps and their size to `backup`.
pub(super) async fn all(cluster: &mut Cluster, store: &Store, backup: &mut Backup) -> Result<()> {
    if let Some(config) = &mut cluster.config {
        let mut upload = store.upload(&backup.dump_path(&config.name), 0)?;
        let copied = routing_tables(&mut config.primary, backup.begun, &mut upload).await;
        upload.end(copied).await?;
    }
    for shard in &mut cluster.shards {
        let mut node = source(shard, backup.begun).await?;
        let bytes = node.data_bytes().await?;
        dump(
            &node,
            store.upload(&backup.dump_path(&shard.name), bytes)?,
            bytes,
        )
        .await?;

        // An election that takes back writes in the dump also closes this connection.
        let mut upload = store.upload(&backup.indexes_path(&shard.name), 0)?;
        let listed = indexes(&mut shard.primary, &mut upload).await;
        let end = upload.end(listed).await?;
        // This reads the log of the whole dump.
        shard.primary.allow_long_commands();
        let renamed = doc! {"ts": {"$gt": backup.begun, "$lte": end}, "op": "c", "o.renameCollection": {"$exists": true}};
        if let Some(name) = distinct(&mut shard.primary, "o.to", renamed).await?.first() {
            bail!(
                "the collection {name} was renamed or replaced during the dump, which may lack it"
            );
        }
        backup.dumps.insert(shard.name.clone(), end);
        backup.bytes += bytes;
    }
    Ok(())
}

/// The most current secondary, so that the dump does not slow the primary down. Without one, the primary.
/// It has all changes up to `after`.
async fn source(shard: &mut ReplicaSet, after: Position) -> Result<Node> {
    let Status { members } = shard.primary.ask(doc! {"replSetGetStatus": 1}).await?;
    let secondaries = members.iter().filter(|it| it.state == SECONDARY);
    let best = secondaries.max_by_key(|it| it.optime_date);
    let mut node = Node::open(best.map_or(&shard.primary.host, |it| &it.name)).await?;
    let waits = doc! {
        "find": "system.version",
        "readConcern": {"level": "majority", "afterClusterTime": after},
        "$readPreference": {"mode": "nearest"},
    };
    node.send(waits).await.map(|()| node)
}

/// `total`: about the size of the dump.
async fn dump(node: &Node, mut upload: Upload, total: u64) -> Result<()> {
    let mut command = Command::new("mongodump");
    command.args([
        "--archive",
        "--readPreference=nearest",
        "--numParallelCollections=2",
    ]);
    command.arg(format!("--uri={}", node.uri()));
    let mut mongodump = Program::start(&mut command, Stdio::null(), Stdio::piped())?;
    let bytes = Cell::new(0);
    let size = async || Ok(progress::copied(bytes.get(), Some(total)));
    let copied = progress::of(upload.copy(mongodump.output()?, &bytes), size).await;
    let copied = mongodump.end().await.and(copied);
    upload.end(copied).await
}

/// Writes all indexes as they were at one position after the dump, and returns that position. A restore
/// builds them there, because the documents may violate a unique index before.
async fn indexes(primary: &mut Node, upload: &mut Upload) -> Result<Position> {
    let (mut all, mut from) = (BTreeMap::new(), primary.advance(Position::default()).await?);
    let mut changed = primary.databases().await?;
    for _ in 0..LISTINGS_MAX {
        for database in changed {
            let listed = indexes_of(primary, &database).await?;
            all.insert(database, listed);
        }
        let to = primary.advance(from).await?;
        changed = changed_databases(primary, from, to).await?;
        if changed.is_empty() {
            for entry in all.values().flatten() {
                upload.write(&entry.to_vec()?).await?;
            }
            return Ok(to);
        }
        from = to;
    }
    bail!("collections or indexes are created or dropped without a pause, so they cannot be listed")
}

/// The finished indexes of each collection, as an entry of the log that builds them.
async fn indexes_of(primary: &mut Node, database: &str) -> Result<Vec<Document>> {
    let list = doc! {"listCollections": 1, "filter": {"type": "collection"}, "nameOnly": true, "$db": database};
    let mut entries = Vec::new();
    for collection in primary.rows::<Document>(list).await? {
        let name = collection.get_str("name")?;
        let own = name
            .strip_prefix("system.")
            .map(|it| it.strip_prefix("buckets.").ok_or(it));
        let is_copy = own.is_some_and(|it| it.unwrap_or_else(|it| it).starts_with("resharding."));
        ensure!(
            !is_copy,
            "a collection moves to another shard, and cannot be dumped meanwhile"
        );
        // Of MongoDB's own collections, only those of time series have indexes of clients.
        if matches!(own, Some(Err(_))) {
            continue;
        }
        let list = doc! {"listIndexes": name, "includeBuildUUIDs": true, "$db": database};
        let mut indexes: Vec<Document> = match primary.rows(list).await {
            Err(error) if is_error(&error, "NamespaceNotFound") => continue,
            listed => listed?,
        };
        let comes_with_collection = |it: &Document| {
            it.contains_key("clustered") || it.get_str("name").is_ok_and(|it| it == "_id_")
        };
        indexes.retain(|it| !it.contains_key("buildUUID") && !comes_with_collection(it));
        if !indexes.is_empty() {
            entries.push(doc! {"op": "c", "ns": format!("{database}.$cmd"), "o": {"commitIndexBuild": name, "indexes": indexes}});
        }
    }
    Ok(entries)
}

/// The databases in which a command has changed collections or indexes, also within a transaction.
async fn changed_databases(
    primary: &mut Node,
    from: Position,
    to: Position,
) -> Result<Vec<String>> {
    let commands = doc! {"ts": {"$gt": from, "$lte": to}, "op": "c"};
    let mut namespaces = distinct(primary, "ns", commands.clone()).await?;
    namespaces.extend(distinct(primary, "o.applyOps.ns", commands).await?);
    let databases = namespaces.iter().filter_map(|it| it.strip_suffix(".$cmd"));
    // Each transaction is a command in `admin`.
    let of_clients = databases.filter(|it| !["admin", "config"].contains(it));
    Ok(of_clients.map(str::to_owned).collect())
}

/// The values of one field in the entries of the log that match `filter`.
async fn distinct(primary: &mut Node, field: &str, filter: Document) -> Result<Vec<String>> {
    #[derive(Deserialize)]
    struct Distinct {
        values: Vec<String>,
    }
    let question = doc! {"distinct": "oplog.rs", "key": field, "query": filter, "$db": "local"};
    Ok(primary.ask::<Distinct>(question).await?.values)
}

/// Writes the documents that say which shard has which data, as they were at one position. They have the
/// form of inserts in the log. `mongorestore` would also replace the list of the shards with their old hosts.
async fn routing_tables(primary: &mut Node, at: Position, upload: &mut Upload) -> Result<()> {
    for table in ROUTING_TABLES {
        let snapshot = doc! {"level": "snapshot", "atClusterTime": at};
        let mut cursor =
            primary.cursor(doc! {"find": table, "readConcern": snapshot, "$db": "config"});
        while let Some(batch) = cursor.batch().await? {
            for row in batch {
                upload
                    .write(
                        rawdoc! {"op": "i", "ns": format!("config.{table}"), "o": row}.as_bytes(),
                    )
                    .await?;
            }
        }
    }
    Ok(())
}
