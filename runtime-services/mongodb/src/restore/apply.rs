//! Applies operations from the log to one replica set, in their order.
//!
//! A dump already has some of the changes that were made while it ran, and lacks the collections that were
//! dropped meanwhile. The entries of the log can be repeated, so after those of that time the data is exact.
//! Each later operation then finds what it found the first time.

use std::collections::HashMap;

use anyhow::{Context as _, Result};
use bson::{Document, RawArrayBuf, RawBsonRef, RawDocument, RawDocumentBuf, cstr, doc, rawdoc};
use orlop_contract::mongodb::CONFIG_SET;

use super::routing;
use crate::{
    cluster::ReplicaSet,
    node::{despite, documents},
};

/// A command may have 16 MiB. An operation that is larger than this is sent alone.
const BATCH_BYTES_MAX: usize = 1 << 20;

pub(super) struct Applier<'a> {
    set: &'a mut ReplicaSet,
    /// Inserts, updates and deletions that are not sent yet.
    batch: RawArrayBuf,
    /// While the operations are from the time of the dump: whether the collections asked for so far exist.
    existing: Option<HashMap<String, bool>>,
}

/// Name and first argument of the command in an entry. `None` for a change of a document.
pub(super) fn command(entry: &RawDocument) -> Result<Option<(&str, &str)>> {
    if entry.get_str("op")? != "c" {
        return Ok(None);
    }
    let first = entry.get_document("o")?.iter().next().transpose()?;
    Ok(first.map(|(name, value)| (name.as_str(), value.as_str().unwrap_or_default())))
}

impl<'a> Applier<'a> {
    pub(super) fn new(set: &'a mut ReplicaSet) -> Self {
        Self {
            set,
            batch: RawArrayBuf::new(),
            existing: None,
        }
    }

    /// Until [`Self::end_dump`], it leaves out indexes and the changes of missing collections.
    pub(super) fn during_dump(set: &'a mut ReplicaSet) -> Self {
        Self {
            existing: Some(HashMap::new()),
            ..Self::new(set)
        }
    }

    pub(super) fn end_dump(&mut self) {
        self.existing = None;
    }

    pub(super) async fn add(&mut self, operation: &RawDocument) -> Result<()> {
        let (namespace, command) = (operation.get_str("ns")?, command(operation)?);
        let (database, collection) = namespace.split_once('.').unwrap_or_default();
        let collection =
            &*routing::accepted_name(command.map_or(collection, |(_, collection)| collection));
        let namespace = &format!("{database}.{collection}");
        if self.set.name == CONFIG_SET {
            let is_table = database == "config" && routing::TABLES.contains(&collection);
            if is_table && command.is_none() {
                self.push(operation, &format!("admin.{}", routing::staged(collection)))
                    .await?;
            }
            return Ok(());
        }
        // Each database has its own users, and its own state of sessions and migrations.
        if database == "config" || database == "admin" && collection.starts_with("system.") {
            return Ok(());
        }
        if command.is_some() || collection == "system.views" {
            self.flush().await?;
        }
        if !self
            .prepare(operation, command.map(|it| it.0), (database, collection))
            .await?
        {
            return Ok(());
        }
        match command {
            Some((name, _)) => self.run(operation, name, (database, collection)).await,
            // A dump has no trace of this collection while it is empty.
            None if collection == "system.views" => {
                let create = doc! {"create": collection, "$db": database};
                despite("NamespaceExists", self.set.primary.send(create).await)?;
                self.push(operation, namespace).await
            }
            None => self.push(operation, namespace).await,
        }
    }

    pub(super) async fn flush(&mut self) -> Result<()> {
        if !self.batch.is_empty() {
            // The majority also keeps the secondaries from falling behind.
            let command = rawdoc! {
                "applyOps": std::mem::take(&mut self.batch),
                "bypassDocumentValidation": true,
                "writeConcern": {"w": "majority"},
                "$db": "admin",
            };
            self.set.primary.exchange(&command).await?;
        }
        Ok(())
    }

    /// Makes an operation from the time of the dump fit to what the dump has. Returns whether to apply it.
    async fn prepare(
        &mut self,
        operation: &RawDocument,
        command: Option<&str>,
        (database, collection): (&str, &str),
    ) -> Result<bool> {
        let Some(existing) = &mut self.existing else {
            return Ok(true);
        };
        if command.is_some() {
            existing.clear();
        }
        match command {
            Some("dropDatabase") => Ok(true),
            Some("createIndexes" | "commitIndexBuild" | "dropIndexes") => Ok(false),
            Some("collMod") if operation.get_document("o")?.get("index")?.is_some() => Ok(false),
            _ if collection == "system.views" => Ok(command.is_none()),
            // The log has all that the collection has got since.
            Some("create") => {
                let dropped = self.set.primary.send(doc! {"applyOps": [{"op": "c", "ns": format!("{database}.$cmd"), "o": {"drop": collection}}]});
                despite("NamespaceNotFound", dropped.await).map(|()| true)
            }
            _ => {
                let namespace = format!("{database}.{collection}");
                if let Some(exists) = existing.get(&namespace) {
                    return Ok(*exists);
                }
                let list = doc! {"listCollections": 1, "filter": {"name": collection}, "nameOnly": true, "$db": database};
                let exists = !self.set.primary.rows::<Document>(list).await?.is_empty();
                existing.extend(command.is_none().then_some((namespace, exists)));
                Ok(exists)
            }
        }
    }

    async fn push(&mut self, operation: &RawDocument, namespace: &str) -> Result<()> {
        let plain = only(operation, namespace, &["op", "o", "o2"])?;
        if self.batch.as_bytes().len() + plain.as_bytes().len() > BATCH_BYTES_MAX {
            self.flush().await?;
        }
        self.batch.push(plain);
        Ok(())
    }

    async fn run(
        &mut self,
        operation: &RawDocument,
        name: &str,
        (database, collection): (&str, &str),
    ) -> Result<()> {
        let body = operation.get_document("o")?;
        // `applyOps` builds no index.
        let indexes = match name {
            "startIndexBuild" | "abortIndexBuild" => return Ok(()),
            "commitIndexBuild" => documents(body.get_array("indexes")?)?,
            "createIndexes" => vec![body.to_owned()],
            _ => {
                self.batch.push(plain_command(operation, name, collection)?);
                let applied = self.flush().await;
                let applied =
                    applied.with_context(|| format!("failed to replay {name} in {database}"));
                // A dump has no empty `system.views` to drop.
                return if name == "drop" {
                    despite("NamespaceNotFound", applied)
                } else {
                    applied
                };
            }
        };
        let indexes: RawArrayBuf = indexes.iter().map(|it| index(it)).collect::<Result<_>>()?;
        let command = rawdoc! {"createIndexes": collection, "indexes": indexes, "$db": database};
        self.set.primary.exchange(&command).await.map(drop)
    }
}

/// An operation with these fields. The others refer to the sessions and the log of the original.
fn only(operation: &RawDocument, namespace: &str, fields: &[&str]) -> Result<RawDocumentBuf> {
    let mut plain = rawdoc! {"ns": namespace};
    for field in operation {
        let (name, value) = field?;
        if fields.contains(&name.as_str()) {
            plain.append(name, value);
        }
    }
    Ok(plain)
}

/// A command with `collection` as its first argument.
fn plain_command(operation: &RawDocument, name: &str, collection: &str) -> Result<RawDocumentBuf> {
    // A new collection gets its old UUID, by which the routing tables name it.
    let fields: &[_] = if name == "create" {
        &["op", "ui"]
    } else {
        &["op"]
    };
    let (mut command, mut body) = (
        only(operation, operation.get_str("ns")?, fields)?,
        RawDocumentBuf::new(),
    );
    for field in operation.get_document("o")? {
        let (key, value) = field?;
        match (
            value.as_str().filter(|_| body.is_empty()),
            collection.split_once('.'),
        ) {
            // This command names the database too.
            (Some(_), Some((database, own))) if name == "renameCollection" => {
                body.append(key, format!("{database}.{}", routing::accepted_name(own)));
            }
            (Some(_), _) => body.append(key, collection),
            (None, _) => body.append(key, value),
        }
    }
    command.append(cstr!("o"), body);
    Ok(command)
}

/// An index from the log, as `createIndexes` needs it.
fn index(logged: &RawDocument) -> Result<RawDocumentBuf> {
    let mut index = RawDocumentBuf::new();
    for field in logged {
        let (name, value): (_, RawBsonRef<'_>) = field?;
        if name.as_str() != "createIndexes" {
            index.append(name, value);
        }
    }
    // The log omits the simple collation, but the command would take the one of the collection.
    if logged.get("collation")?.is_none() {
        index.append(cstr!("collation"), rawdoc! {"locale": "simple"});
    }
    Ok(index)
}
