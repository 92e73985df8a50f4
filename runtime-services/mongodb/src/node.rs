//! One node of a MongoDB, with a deadline for each command.

use std::{path::Path, time::Duration};

use anyhow::{Context as _, Result};
use bson::{Document, RawDocument, RawDocumentBuf, doc};
use orlop_agent::files;
use orlop_contract::{
    backup::AUTHORITY,
    mongodb::{IDENTITY, MEMBER_KEYS_DIR},
};
use orlop_mongodb_client::{Connection, Error};
use serde::de::{DeserializeOwned, IgnoredAny};
use tokio::time::timeout;

use crate::position::Position;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The commands of the backup server read at most 16 MiB, or wait for a majority of the members.
const TIMEOUT: Duration = Duration::from_secs(30);
/// For a command that builds an index on a large collection, or reads the log of hours.
const LONG_TIMEOUT: Duration = Duration::from_hours(12);

#[derive(Debug)]
pub(crate) struct Node {
    /// With its port.
    pub(crate) host: String,
    connection: Connection,
    timeout: Duration,
}

/// The results of a query, which arrive in batches of at most 16 MiB.
#[derive(Debug)]
pub(crate) struct Cursor<'a> {
    node: &'a mut Node,
    /// The command for the next batch. `None` after the last one.
    next: Option<Document>,
}

impl Node {
    /// Reads the certificate each time, because the kubelet replaces the files when the Secret changes.
    pub(crate) async fn open(host: &str) -> Result<Self> {
        let read = |name| files::read(Path::new(MEMBER_KEYS_DIR).join(name));
        let (authority, identity) = (read(AUTHORITY)?, read(IDENTITY)?);
        let opened = timeout(
            CONNECT_TIMEOUT,
            Connection::open(host, &authority, &identity),
        )
        .await;
        let opened = opened.context("no answer in time").and_then(|it| Ok(it?));
        Ok(Self {
            connection: opened.with_context(|| format!("failed to connect to {}", pod(host)))?,
            host: host.to_owned(),
            timeout: TIMEOUT,
        })
    }

    pub(crate) const fn allow_long_commands(&mut self) {
        self.timeout = LONG_TIMEOUT;
    }

    /// Address of only this node, for MongoDB's tools.
    pub(crate) fn uri(&self) -> String {
        format!(
            "mongodb://{}/?directConnection=true&authMechanism=MONGODB-X509&authSource=$external\
             &tls=true&tlsCAFile={MEMBER_KEYS_DIR}/{AUTHORITY}\
             &tlsCertificateKeyFile={MEMBER_KEYS_DIR}/{IDENTITY}",
            self.host
        )
    }

    /// Runs a command that names its database in `$db`.
    pub(crate) async fn exchange(&mut self, command: &RawDocument) -> Result<RawDocumentBuf> {
        let answer = timeout(self.timeout, self.connection.exchange(command)).await;
        let answer = answer.context("no answer in time").and_then(|it| Ok(it?));
        answer.with_context(|| {
            let name = command.iter().flatten().next();
            let name = name.map_or("", |(name, _)| name.as_str());
            format!("failed to run {name} on {}", pod(&self.host))
        })
    }

    /// Runs a command, in the database `admin` unless it names another.
    pub(crate) async fn ask<T: DeserializeOwned>(&mut self, mut command: Document) -> Result<T> {
        if !command.contains_key("$db") {
            command.insert("$db", "admin");
        }
        let answer = self.exchange(&RawDocumentBuf::try_from(&command)?).await?;
        Ok(bson::deserialize_from_slice(answer.as_bytes())?)
    }

    pub(crate) async fn send(&mut self, command: Document) -> Result<()> {
        self.ask::<IgnoredAny>(command).await.map(drop)
    }

    /// `query` names its database in `$db`.
    pub(crate) const fn cursor(&mut self, query: Document) -> Cursor<'_> {
        Cursor {
            node: self,
            next: Some(query),
        }
    }

    /// All results of a query that names its database in `$db`.
    pub(crate) async fn rows<T: DeserializeOwned>(&mut self, query: Document) -> Result<Vec<T>> {
        let (mut cursor, mut rows) = (self.cursor(query), Vec::new());
        while let Some(batch) = cursor.batch().await? {
            for row in batch {
                rows.push(bson::deserialize_from_slice(row.as_bytes())?);
            }
        }
        Ok(rows)
    }

    /// Size of the documents without compression.
    pub(crate) async fn data_bytes(&mut self) -> Result<u64> {
        #[derive(serde::Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Size {
            data_size: bson::Bson,
        }
        let mut bytes = 0;
        for name in self.databases().await? {
            let size: Size = self
                .ask(doc! {"dbStats": 1, "$readPreference": {"mode": "nearest"}, "$db": name})
                .await?;
            // MongoDB sends this whole number as a floating-point one.
            bytes += size
                .data_size
                .to_string()
                .parse::<u64>()
                .context("failed to read the size of a database")?;
        }
        Ok(bytes)
    }

    /// Names of the databases that a dump contains.
    pub(crate) async fn databases(&mut self) -> Result<Vec<String>> {
        let filter = doc! {"name": {"$nin": ["config", "local"]}};
        let list = doc! {"listDatabases": 1, "nameOnly": true, "filter": filter, "$readPreference": {"mode": "nearest"}};
        let answer: Document = self.ask(list).await?;
        let databases = answer
            .get_array("databases")?
            .iter()
            .filter_map(bson::Bson::as_document);
        databases
            .map(|it| Ok(it.get_str("name")?.to_owned()))
            .collect()
    }

    /// Writes an empty entry behind `after` into the log of this primary, and waits until a majority has
    /// it. So the log up to the returned position is complete, and no election can take it back.
    pub(crate) async fn advance(&mut self, after: Position) -> Result<Position> {
        // The clock of a member needs no signature.
        let hash = bson::Binary {
            subtype: bson::spec::BinarySubtype::Generic,
            bytes: vec![0; 20],
        };
        let note = doc! {
            "appendOplogNote": 1,
            "data": {"msg": "Orlop archives the log"},
            "writeConcern": {"w": "majority"},
            "$clusterTime": {"clusterTime": after, "signature": {"hash": hash, "keyId": 0_i64}},
        };
        let answer: Document = self.ask(note).await?;
        let reached = Position::from(answer.get_timestamp("operationTime")?);
        anyhow::ensure!(
            reached > after,
            "failed to advance the clock of {}",
            pod(&self.host)
        );
        Ok(reached)
    }
}

impl Cursor<'_> {
    pub(crate) async fn batch(&mut self) -> Result<Option<Vec<RawDocumentBuf>>> {
        let Some(command) = self.next.take() else {
            return Ok(None);
        };
        let answer = self
            .node
            .exchange(&RawDocumentBuf::try_from(&command)?)
            .await?;
        let cursor = answer.get_document("cursor")?;
        let (id, namespace) = (cursor.get_i64("id")?, cursor.get_str("ns")?);
        let (database, collection) = namespace.split_once('.').unwrap_or_default();
        self.next =
            (id != 0).then(|| doc! {"getMore": id, "collection": collection, "$db": database});
        let rows = cursor.get_array("firstBatch");
        documents(rows.or_else(|_| cursor.get_array("nextBatch"))?).map(Some)
    }
}

pub(crate) fn documents(array: &bson::RawArray) -> Result<Vec<RawDocumentBuf>> {
    let document = |value: bson::error::Result<bson::RawBsonRef<'_>>| {
        Ok(value?
            .as_document()
            .context("a result is no document")?
            .to_owned())
    };
    array.into_iter().map(document).collect()
}

pub(crate) fn is_error(error: &anyhow::Error, name: &str) -> bool {
    error.downcast_ref().is_some_and(|it: &Error| it.is(name))
}

/// Treats MongoDB's error of this name as success.
pub(crate) fn despite<T>(name: &str, result: Result<T>) -> Result<()> {
    match result {
        Err(error) if !is_error(&error, name) => Err(error),
        _ => Ok(()),
    }
}

fn pod(host: &str) -> &str {
    host.split('.').next().unwrap_or(host)
}
