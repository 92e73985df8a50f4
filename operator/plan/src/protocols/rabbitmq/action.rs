//! Actions on a broker. Each action sets a desired state, so it can be repeated.
//!
//! No action removes a message. RabbitMQ cannot delete a quorum queue on the condition that it is
//! empty, and a message may arrive between a check and a deletion.

use std::fmt;

use super::reading::{Permission, Policy, User};

/// One change of a broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Creates the virtual host, or makes quorum queues its default.
    PutVhost,
    PutUser {
        name: String,
        user: User,
    },
    PutPermission {
        user: String,
        permission: Permission,
    },
    PutPolicy {
        name: String,
        policy: Policy,
    },
    DeletePolicy {
        name: String,
    },
    /// Declares a durable quorum queue. It has no further arguments, because the arguments of an
    /// existing queue cannot change.
    DeclareQueue {
        name: String,
    },
    /// Gives a quorum queue a member on a node. The member votes once it has all messages.
    AddMember(Member),
    /// RabbitMQ refuses to remove the last member of a queue.
    RemoveMember(Member),
}

/// The copy of a quorum queue on one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub vhost: String,
    pub queue: String,
    /// DNS name of the node.
    pub node: String,
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::PutVhost => f.write_str("create the virtual host"),
            Self::PutUser { name, .. } => write!(f, "set user '{name}'"),
            Self::PutPermission { user, .. } => write!(f, "set the permissions of user '{user}'"),
            Self::PutPolicy { name, .. } => write!(f, "set policy '{name}'"),
            Self::DeletePolicy { name } => write!(f, "delete policy '{name}'"),
            Self::DeclareQueue { name } => write!(f, "declare queue '{name}'"),
            Self::AddMember(Member { queue, node, .. }) => {
                write!(f, "add a member on {node} to queue '{queue}'")
            }
            Self::RemoveMember(Member { queue, node, .. }) => {
                write!(f, "remove the member on {node} from queue '{queue}'")
            }
        }
    }
}
