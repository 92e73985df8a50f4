//! How the operator polls the agents in the pods of a database, and sends commands to them.
//!
//! The backup servers of a MongoDB and of a shared volume have the same interface as that of a PostgreSQL.

use std::{collections::BTreeMap, net::IpAddr};

use orlop_contract::{
    backup::{Answer, Search, StoreStatus},
    postgres::NodeState,
};

use crate::{Password, Source};

/// The agents that one object needs to hear from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct AgentsSource {
    /// Numbers and addresses of nodes.
    pub nodes: Vec<(u8, IpAddr)>,
    /// Host of a backup server.
    pub store: Option<String>,
    /// A question for that server, and the password of its agent.
    pub search: Option<(Search, Password)>,
    /// Hosts of the backup servers of an application's volumes.
    pub volumes: Vec<String>,
}

impl Source for AgentsSource {
    type Reading = AgentsReading;
}

/// The answers of one poll. An agent that does not answer is missing, and its pod shows why.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AgentsReading {
    pub nodes: BTreeMap<u8, NodeState>,
    pub store: Option<StoreStatus>,
    pub answer: Option<Answer>,
    /// By the host of the server.
    pub volumes: BTreeMap<String, StoreStatus>,
}

/// A command for one agent. It can be repeated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AgentTask {
    pub host: String,
    pub password: Password,
    /// The command's path at the agent.
    pub path: &'static str,
    pub argument: String,
}
