//! The definitions of a broker, from its path `/api/definitions`.

use std::collections::{BTreeMap, BTreeSet};

use orlop_plan::broker::{
    BrokerReading,
    reading::{Argument, Permission, Policy, Queue, QueueStatistics, User},
};
use serde::Deserialize;

/// The used fields of the answer.
#[derive(Debug, Deserialize)]
pub(super) struct Definitions {
    rabbitmq_version: String,
    #[serde(default)]
    vhosts: Vec<DefinedVhost>,
    #[serde(default)]
    users: Vec<DefinedUser>,
    #[serde(default)]
    permissions: Vec<DefinedPermission>,
    #[serde(default)]
    policies: Vec<DefinedPolicy>,
    #[serde(default)]
    queues: Vec<DefinedQueue>,
}

#[derive(Debug, Deserialize)]
struct DefinedVhost {
    name: String,
    #[serde(default)]
    metadata: VhostMetadata,
}

#[derive(Debug, Default, Deserialize)]
struct VhostMetadata {
    #[serde(default)]
    default_queue_type: String,
}

#[derive(Debug, Deserialize)]
struct DefinedUser {
    name: String,
    tags: Tags,
    /// Empty for users without a password.
    #[serde(default)]
    password_hash: String,
}

/// A list, or text with commas before version 3.9.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Tags {
    List(BTreeSet<String>),
    Text(String),
}

#[derive(Debug, Deserialize)]
struct DefinedPermission {
    user: String,
    vhost: String,
    #[serde(flatten)]
    permission: Permission,
}

#[derive(Debug, Deserialize)]
pub(super) struct DefinedPolicy {
    vhost: String,
    pub(super) name: String,
    #[serde(flatten)]
    pub(super) policy: Policy,
}

#[derive(Debug, Deserialize)]
pub(super) struct DefinedQueue {
    vhost: String,
    name: String,
    durable: bool,
    #[serde(rename = "type")]
    kind: String,
    #[serde(default)]
    arguments: BTreeMap<String, Argument>,
}

impl Definitions {
    /// State of the broker and of one virtual host, without alarms and statistics.
    pub(super) fn reading(self, vhost: &str) -> BrokerReading {
        let Self {
            rabbitmq_version,
            vhosts,
            users,
            permissions,
            policies,
            queues,
        } = self;
        let permissions = permissions.into_iter().filter(|it| it.vhost == vhost);
        let policies = policies.into_iter().filter(|it| it.vhost == vhost);
        let queues = queues.into_iter().filter(|it| it.vhost == vhost);
        BrokerReading {
            version: rabbitmq_version,
            has_quorum_default: vhosts
                .iter()
                .any(|it| it.name == vhost && it.metadata.default_queue_type == "quorum"),
            vhosts: vhosts.into_iter().map(|it| it.name).collect(),
            users: users.into_iter().map(user).collect(),
            permissions: permissions.map(|it| (it.user, it.permission)).collect(),
            policies: policies.map(|it| (it.name, it.policy)).collect(),
            queues: queues.map(queue).collect(),
            ..BrokerReading::default()
        }
    }
}

fn user(defined: DefinedUser) -> (String, User) {
    let tags = match defined.tags {
        Tags::List(tags) => tags,
        Tags::Text(text) => text
            .split(',')
            .filter(|tag| !tag.is_empty())
            .map(str::to_owned)
            .collect(),
    };
    let user = User {
        tags,
        password_hash: defined.password_hash,
    };
    (defined.name, user)
}

pub(super) fn queue(defined: DefinedQueue) -> (String, Queue) {
    let queue = Queue {
        kind: defined.kind,
        durable: defined.durable,
        arguments: defined.arguments,
        statistics: QueueStatistics::default(),
    };
    (defined.name, queue)
}
