//! How the operator reads the nodes of a MongoDB, and the commands that it sends to them.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

use orlop_contract::mongodb::{CONFIG_SET, shard_name};
use orlop_crds::database_tier::KeyField;

use crate::{Password, ReadFailure, Source};

/// The nodes of one database.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct MongoDbSource {
    pub nodes: Vec<Address>,
    /// Certificate of the authority that has signed that of the nodes, as PEM.
    pub authority: String,
    /// Certificate and key of the nodes, as PEM. With them the operator counts as a member, and so
    /// needs no user. A node accepts the first user only from its own pod.
    pub identity: Password,
    /// Collections whose shard keys are read, each as `database.collection`.
    pub collections: Vec<String>,
    /// Whether to read [`Reading::has_direct_clients`].
    pub looks_for_clients: bool,
}

/// Nodes with the same task. A database without shards has only `Shard(0)`. They restart in this order,
/// which MongoDB requires for a new version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Part {
    /// The replica set that knows which shard has which data.
    Config,
    Shard(u8),
    Routers,
}

impl Part {
    /// Name of the replica set and of the shard, and label of the pods.
    #[must_use]
    pub fn name(self) -> String {
        match self {
            Self::Config => CONFIG_SET.to_owned(),
            Self::Shard(index) => shard_name(index),
            Self::Routers => "mongos".to_owned(),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Address {
    pub part: Part,
    /// Number of the node, which is also its `_id` in the replica set.
    pub index: u8,
    pub pod: String,
    /// `None` while the node has no running pod.
    pub ip: Option<IpAddr>,
}

impl Source for MongoDbSource {
    type Reading = Reading;
}

/// The answers of one poll. They contain no figure that changes at rest.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reading {
    pub sets: BTreeMap<Part, Members>,
    /// `None` if no router answers.
    pub cluster: Option<Cluster>,
    /// Whether a client is connected to the first shard, and not to a router.
    pub has_direct_clients: bool,
    /// Size in MiB of the log of changes, for each member that serves clients.
    pub log_sizes: BTreeMap<(Part, u8), u32>,
}

/// The nodes of one replica set that have a pod, by their numbers.
pub type Members = BTreeMap<u8, Node>;

/// What the config servers know.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cluster {
    /// Number of the first router that answers.
    pub router: u8,
    /// Number of shards, including one that is being removed.
    pub shards: u8,
    /// Whether the last shard is being removed. That cannot be taken back.
    pub is_draining: bool,
    /// Fingerprint of the password of the clients. `None` without their user.
    pub credentials: Option<String>,
    /// The keys of those of the asked collections that are sharded.
    pub keys: BTreeMap<String, Vec<KeyField>>,
    pub work: Work,
}

/// Commands for shards and collections can take hours, so they run beside the passes, one at a time.
/// This state is lost with the operator, which then sends the command again.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Work {
    pub is_running: bool,
    /// Chunks, collections and databases on the shard that is being removed.
    pub remaining: Option<i64>,
    /// Why the last command has failed.
    pub failure: Option<Failure>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    pub command: Command,
    pub message: String,
    /// Whether MongoDB has found the command itself wrong, so that waiting cannot help.
    pub is_invalid: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Node {
    Silent(ReadFailure),
    /// It has never been in a replica set.
    Empty,
    Configured {
        /// Random identity that a replica set gets when it is created.
        set_id: String,
        /// Number of members in the node's copy of the configuration.
        members: u8,
        role: Role,
    },
}

/// What a node says about itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Role {
    /// Its copy of the configuration does not list it.
    Removed,
    /// It starts, or takes back writes that no majority had.
    Joining,
    /// It has copied this part of the data, in steps of ten percent.
    Copying(u8),
    /// No other member still has the changes that it lacks.
    TooStale,
    Secondary,
    Primary(Primary),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Primary {
    /// Number of its election.
    pub term: i64,
    /// Time of its election.
    pub since: String,
    /// Version of the configuration.
    pub version: i64,
    /// Whether a majority has this version, and all members vote.
    pub is_committed: bool,
    /// The secondaries that it reaches, and that are only seconds behind.
    pub followers: BTreeSet<u8>,
    /// Fingerprint of the password of the clients. `None` without their user.
    pub credentials: Option<String>,
    /// Whether the replica set has ever been added as a shard.
    pub was_shard: bool,
    /// Keys of the Restores from which its data comes. Only the first shard has them.
    pub restores: BTreeSet<String>,
    /// Whether it has a database of clients.
    pub has_data: bool,
}

/// A command for one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MongoDbTask {
    pub source: MongoDbSource,
    pub part: Part,
    pub node: u8,
    pub command: Command,
}

/// Each command can be repeated. It is not sent if the node has another `version` or `term` by then.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Creates the replica set. MongoDB refuses if one of the nodes has been in one.
    Initiate { hosts: Vec<String> },
    /// Adds or removes the last member, so that these hosts are the members.
    Reconfigure { version: i64, hosts: Vec<String> },
    /// Hands over to a secondary that has all writes.
    StepDown { term: i64 },
    /// Makes the number of the next election higher than this one. The primary steps down.
    RaiseTerm { term: i64 },
    /// Creates the user of the clients, or sets its password.
    SetUser {
        password: Password,
        fingerprint: String,
    },
    /// Gives the log of changes of this member a larger size.
    ResizeLog { mebibytes: u32 },
    /// For a router. `host` are the members of the replica set, with commas between them.
    AddShard { shard: u8, host: String },
    /// For a router. Each repetition makes a step, and the last one removes the empty shard.
    RemoveShard { shard: u8 },
    /// For a router. It also creates the index of the key.
    ShardCollection { name: String, key: Vec<KeyField> },
}
