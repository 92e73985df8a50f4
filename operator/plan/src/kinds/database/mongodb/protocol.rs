//! How the operator reads the nodes of a MongoDB, and the commands that it sends to them.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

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
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Address {
    /// Number of the node, which is also its `_id` in the replica set.
    pub index: u8,
    pub pod: String,
    /// `None` while the node has no running pod.
    pub ip: Option<IpAddr>,
}

impl Source for MongoDbSource {
    type Reading = Reading;
}

/// The answers of one poll, by the number of the node. They contain no figure that changes at rest.
pub type Reading = BTreeMap<u8, Node>;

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
    /// It starts, copies the data, or takes back writes that no majority had.
    Joining,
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
}

/// A command for one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MongoDbTask {
    pub source: MongoDbSource,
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
    /// Creates the user of the clients, or sets its password.
    SetUser {
        password: Password,
        fingerprint: String,
    },
}
