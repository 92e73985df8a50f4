//! The replica sets of one database, as MongoDB itself knows them.

use anyhow::{Context as _, Result, anyhow, ensure};
use bson::{Document, doc};
use orlop_contract::mongodb::RESTORES;
use serde::Deserialize;
use sha2::{Digest as _, Sha256};

use crate::node::Node;

#[derive(Debug)]
pub(crate) struct Cluster {
    /// In the order of their numbers. A database without shards has one.
    pub(crate) shards: Vec<ReplicaSet>,
    /// The config servers of a database with shards.
    pub(crate) config: Option<ReplicaSet>,
    pub(crate) identity: Identity,
    /// The documents that have said which replica sets belong to it.
    membership: Vec<Document>,
}

/// What distinguishes this data from that of other databases, and from its own earlier forms.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Identity {
    /// Random identity of the first replica set. Each restore creates a new one.
    pub(crate) origin: String,
    /// Changes with a restore, and when a shard is added or removed. A dump and a log fit together only if
    /// they have the same line.
    pub(crate) line: String,
    /// Keys of the Restores from which the data comes.
    pub(crate) restores: Vec<Mark>,
    /// Whether a shard is being removed.
    pub(crate) is_draining: bool,
}

/// Says that a Restore has run.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, Deserialize)]
pub(crate) struct Mark {
    #[serde(rename = "_id")]
    pub(crate) key: String,
    pub(crate) at: jiff::Timestamp,
}

impl Mark {
    /// Whether the Restore has replaced the data of the DatabaseTier with this `<namespace>/<name>`.
    pub(crate) fn is_of(&self, database: &str) -> bool {
        self.key.rsplit_once('/').is_some_and(|it| it.0 == database)
    }
}

#[derive(Debug)]
pub(crate) struct ReplicaSet {
    pub(crate) name: String,
    pub(crate) primary: Node,
}

/// Answer of `hello`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Hello {
    set_name: String,
    primary: Option<String>,
}

impl Cluster {
    /// `members` are hosts of the first replica set.
    pub(crate) async fn find(members: &[String]) -> Result<Self> {
        let mut first = ReplicaSet::find(members.iter().map(String::as_str)).await?;
        let mut membership = shard_identity(&mut first.primary).await?;
        let config = membership
            .first()
            .map(|it| it.get_str("configsvrConnectionString"));
        let (mut others, mut config) = match config.transpose()? {
            Some(address) => (Vec::new(), Some(ReplicaSet::at(address).await?)),
            None => (Vec::new(), None),
        };
        if let Some(config) = &mut config {
            membership = listed_shards(&mut config.primary).await?;
            for shard in membership.iter().skip(1) {
                others.push(ReplicaSet::at(shard.get_str("host")?).await?);
            }
            ensure!(
                !membership.is_empty(),
                "the first shard is still being added"
            );
        }
        let answer: Document = first.primary.ask(doc! {"replSetGetConfig": 1}).await?;
        let settings = answer.get_document("config")?.get_document("settings")?;
        let origin = settings.get_object_id("replicaSetId")?.to_hex();
        let is_draining = is_draining(&membership);
        membership = membership.iter().map(without_hosts).collect();
        let hash = Sha256::digest(doc! {"origin": &origin, "shards": &membership}.to_vec()?);
        let restores = first
            .primary
            .rows(doc! {"find": RESTORES, "$db": "config"})
            .await?;
        Ok(Self {
            shards: [first].into_iter().chain(others).collect(),
            config,
            identity: Identity {
                origin,
                line: hex::encode(&hash[..8]),
                restores,
                is_draining,
            },
            membership,
        })
    }

    /// Fails if a shard was added or removed since [`Self::find`], or if a connection is lost.
    pub(crate) async fn check(&mut self) -> Result<()> {
        let present = match (&mut self.config, self.shards.first_mut()) {
            (Some(config), _) => listed_shards(&mut config.primary).await?,
            (None, first) => shard_identity(&mut first.context("no shard")?.primary).await?,
        };
        let is_same = present
            .iter()
            .map(without_hosts)
            .eq(self.membership.iter().cloned());
        ensure!(is_same, "a shard was added or removed");
        self.identity.is_draining = is_draining(&present);
        Ok(())
    }

    /// `None` for a database without shards.
    pub(crate) fn shard_count(&self) -> Option<u8> {
        self.config
            .as_ref()
            .and_then(|_| self.shards.len().try_into().ok())
    }

    /// The shards, and then the config servers.
    pub(crate) fn sets(&mut self) -> impl Iterator<Item = &mut ReplicaSet> {
        self.shards.iter_mut().chain(&mut self.config)
    }
}

impl ReplicaSet {
    /// `address` has MongoDB's form: `rs1/host:port,host:port`.
    async fn at(address: &str) -> Result<Self> {
        let hosts = address.rsplit('/').next().unwrap_or_default();
        Self::find(hosts.split(',').collect::<Vec<_>>()).await
    }

    /// Fails with the error of the first host, which every replica set has.
    async fn find(hosts: impl IntoIterator<Item = &str>) -> Result<Self> {
        let mut first = None;
        for host in hosts.into_iter().collect::<Vec<_>>() {
            match Self::through(host).await {
                Ok(set) => return Ok(set),
                Err(error) => first = first.or(Some(error)),
            }
        }
        Err(first.unwrap_or_else(|| anyhow!("a replica set has no members")))
    }

    async fn through(host: &str) -> Result<Self> {
        let mut node = Node::open(host).await?;
        let Hello { set_name, primary } = node.ask(doc! {"hello": 1}).await?;
        let primary = primary.context("a replica set has no primary")?;
        Ok(Self {
            name: set_name,
            primary: if primary == host {
                node
            } else {
                Node::open(&primary).await?
            },
        })
    }
}

/// The document with which a replica set knows its config servers, if it is a shard.
async fn shard_identity(primary: &mut Node) -> Result<Vec<Document>> {
    let query = doc! {"find": "system.version", "filter": {"_id": "shardIdentity"}, "$db": "admin"};
    primary.rows(query).await
}

/// A shard may have data as soon as the primary of the config servers lists it.
async fn listed_shards(config: &mut Node) -> Result<Vec<Document>> {
    let order = doc! {"locale": "en", "numericOrdering": true};
    let query = doc! {"find": "shards", "sort": {"_id": 1}, "collation": order, "$db": "config"};
    config.rows(query).await
}

fn is_draining(shards: &[Document]) -> bool {
    shards
        .iter()
        .any(|it| it.get_bool("draining").is_ok_and(|it| it))
}

/// MongoDB sets a new `topologyTime` whenever a shard is added or removed. Members may change freely.
fn without_hosts(shard: &Document) -> Document {
    doc! {"_id": shard.get("_id"), "topologyTime": shard.get("topologyTime")}
}
