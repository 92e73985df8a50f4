//! Restores the routing tables, in which the config servers record which shard has which data.
//!
//! The log is replayed into copies of them. So the balancer and the shards see the tables only when they
//! are complete, and without the traces of moves that were under way at the target.

use anyhow::{Result, ensure};
use bson::{Bson, Document, RawDocumentBuf, doc, rawdoc};
use serde::Deserialize;

use super::apply::Applier;
use crate::{
    cluster::ReplicaSet,
    node::{Node, despite},
};

/// In the order in which they are filled: MongoDB must not see a collection without its chunks.
pub(crate) const TABLES: [&str; 4] = ["tags", "chunks", "collections", "databases"];
const COPY: &str = "orlop_moving_";
/// A document of a table has some hundred bytes.
const INSERTS_AT_ONCE: usize = 1000;

/// Row of `listCollections`.
#[derive(Deserialize)]
struct Listed {
    name: String,
    options: Document,
    info: Document,
}

/// Name of the copy of a table, in the database `admin`.
pub(super) fn staged(table: &str) -> String {
    format!("orlop_restored_{table}")
}

/// A collection that moves to a shard is copied there under a temporary name. The shard refuses writes to
/// such a name unless it takes part in a move, so a restore uses another one.
pub(super) fn accepted_name(collection: &str) -> String {
    let names = [
        ("system.resharding.", ""),
        ("system.buckets.resharding.", "system.buckets."),
    ];
    let other = |(old, new)| Some(format!("{new}{COPY}{}", collection.strip_prefix(old)?));
    names
        .into_iter()
        .find_map(other)
        .unwrap_or_else(|| collection.to_owned())
}

/// Deletes what an earlier attempt has left, and creates the copies.
pub(super) async fn clear(config: &mut Node) -> Result<()> {
    for table in TABLES.into_iter().rev() {
        config
            .send(doc! {"delete": table, "deletes": [{"q": {}, "limit": 0}], "$db": "config"})
            .await?;
        despite(
            "NamespaceNotFound",
            config.send(doc! {"drop": staged(table)}).await,
        )?;
        config.send(doc! {"create": staged(table)}).await?;
    }
    Ok(())
}

/// Fills the tables from their copies.
pub(super) async fn install(config: &mut Node, shards: &mut [ReplicaSet]) -> Result<()> {
    // MongoDB creates its collection of sessions again. The others exist only while a collection is moved.
    let own =
        doc! {"_id": {"$not": {"$regex": r"^config\.|^[^.]+\.system\.(buckets\.)?resharding\."}}};
    let mut collections = read(config, "collections", own).await?;
    let mut chunks = Vec::new();
    for collection in &mut collections {
        let own = read(config, "chunks", doc! {"uuid": collection.get("uuid")}).await?;
        for shard in &mut *shards {
            prepare(shard, collection, &own).await?;
        }
        chunks.extend(own);
        collection.remove("reshardingFields");
        collection.remove("allowMigrations");
    }
    for shard in shards {
        drop_unfinished_copies(&mut shard.primary).await?;
    }
    let (tags, databases) = (
        read(config, "tags", doc! {}).await?,
        read(config, "databases", doc! {}).await?,
    );
    for (table, rows) in TABLES
        .into_iter()
        .zip([tags, chunks, collections, databases])
    {
        for rows in rows.chunks(INSERTS_AT_ONCE) {
            config
                .send(doc! {"insert": table, "documents": rows, "$db": "config"})
                .await?;
        }
        config.send(doc! {"drop": staged(table)}).await?;
    }
    Ok(())
}

/// Chunks come in the order of their ranges.
async fn read(config: &mut Node, table: &str, filter: Document) -> Result<Vec<Document>> {
    config
        .rows(doc! {"find": staged(table), "filter": filter, "sort": {"min": 1}, "$db": "admin"})
        .await
}

/// Checks that a shard has the collection if it has one of its chunks, and lets it delete the documents in
/// the other chunks.
///
/// A shard has such documents before and after a chunk moves. Routers hide them, but they would come back
/// to life when their chunk moves to this shard.
async fn prepare(shard: &mut ReplicaSet, collection: &Document, chunks: &[Document]) -> Result<()> {
    let (name, uuid) = (collection.get_str("_id")?, collection.get("uuid"));
    let (database, short) = name.split_once('.').unwrap_or_default();
    let list = doc! {"listCollections": 1, "filter": {"name": short}, "$db": database};
    let found = shard.primary.rows::<Listed>(list).await?.pop();
    let is_same = found.as_ref().is_some_and(|it| it.info.get("uuid") == uuid);
    let is_series =
        collection.contains_key("timeseriesFields") && !collection.contains_key("reshardingFields");
    if let Some(found) = found.filter(|_| is_series && !is_same) {
        copy_with_uuid(shard, (database, short), found.options, uuid).await?;
    } else if !is_same {
        ensure!(
            !chunks.iter().any(|it| is_on(it, &shard.name)),
            "the collection {name} was being moved, renamed or dropped at this time; choose a time some seconds earlier or later"
        );
        return Ok(());
    }
    for (min, max) in foreign_ranges(chunks, &shard.name) {
        let task = doc! {
            "_id": bson::Uuid::new(),
            "nss": name,
            "collectionUuid": uuid,
            "donorShardId": &shard.name,
            "range": {"min": min, "max": max},
            "whenToClean": "now",
            "keyPattern": collection.get("key"),
        };
        shard
            .primary
            .send(doc! {"insert": "rangeDeletions", "documents": [task], "$db": "config"})
            .await?;
    }
    Ok(())
}

/// `mongorestore` gives a time series a new UUID. Only a new collection can get the old one.
async fn copy_with_uuid(
    shard: &mut ReplicaSet,
    (database, name): (&str, &str),
    options: Document,
    uuid: Option<&Bson>,
) -> Result<()> {
    let copy = format!("system.buckets.{COPY}series");
    let (mut reader, mut applier) = (Node::open(&shard.primary.host).await?, Applier::new(shard));
    let command = |body: Document| {
        RawDocumentBuf::try_from(
            &doc! {"op": "c", "ns": format!("{database}.$cmd"), "ui": uuid, "o": body},
        )
    };
    let mut create = doc! {"create": &copy};
    create.extend(options);
    applier.add(&command(create)?).await?;
    let indexes: Vec<Document> = reader
        .rows(doc! {"listIndexes": name, "$db": database})
        .await?;
    let indexes: Vec<_> = indexes
        .into_iter()
        .filter(|it| !it.contains_key("clustered"))
        .collect();
    if !indexes.is_empty() {
        applier
            .add(&command(
                doc! {"commitIndexBuild": &copy, "indexes": indexes},
            )?)
            .await?;
    }
    let mut buckets = reader.cursor(doc! {"find": name, "$db": database});
    while let Some(batch) = buckets.batch().await? {
        for bucket in batch {
            applier
                .add(&rawdoc! {"op": "i", "ns": format!("{database}.{copy}"), "o": bucket})
                .await?;
        }
    }
    let [from, to] = [&copy, name].map(|it| format!("{database}.{it}"));
    applier.add(&command(doc! {"drop": name})?).await?;
    applier
        .add(&command(doc! {"renameCollection": from, "to": to})?)
        .await
}

fn is_on(chunk: &Document, shard: &str) -> bool {
    chunk.get("shard").and_then(Bson::as_str) == Some(shard)
}

/// The ranges of the sorted chunks that other shards have. Neighbours are joined.
fn foreign_ranges<'a>(
    chunks: &'a [Document],
    shard: &str,
) -> Vec<(Option<&'a Bson>, Option<&'a Bson>)> {
    let mut ranges: Vec<(_, _)> = Vec::new();
    for chunk in chunks.iter().filter(|it| !is_on(it, shard)) {
        match ranges.last_mut() {
            Some((_, max)) if *max == chunk.get("min") => *max = chunk.get("max"),
            _ => ranges.push((chunk.get("min"), chunk.get("max"))),
        }
    }
    ranges
}

/// Drops the copies of collections whose moves had not ended at the target.
async fn drop_unfinished_copies(primary: &mut Node) -> Result<()> {
    for database in primary.databases().await? {
        let filter = doc! {"name": {"$regex": format!(r"^(system\.buckets\.)?{COPY}")}};
        let list = doc! {"listCollections": 1, "filter": filter, "$db": &database};
        for copy in primary.rows::<Listed>(list).await? {
            primary
                .send(doc! {"drop": copy.name, "$db": &database})
                .await?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_range_that_a_shard_deletes_contains_one_of_its_chunks() {
        let owners = ["rs1", "rs2", "rs0", "rs1", "rs0", "rs0", "rs2"]
            .into_iter()
            .zip(0..);
        let chunk = |(shard, at): (&str, i32)| doc! {"shard": shard, "min": at, "max": at + 1};
        let chunks: Vec<_> = owners.map(chunk).collect();
        let number = |bound: Option<&Bson>| bound.unwrap().as_i32().unwrap();
        let ranges = foreign_ranges(&chunks, "rs0")
            .into_iter()
            .map(|(min, max)| number(min)..number(max));
        assert_eq!(ranges.collect::<Vec<_>>(), [0..2, 3..4, 6..7]);
    }
}
