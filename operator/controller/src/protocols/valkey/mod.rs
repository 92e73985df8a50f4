//! Valkey over its own protocol: reads the state of all nodes, and sends commands to one node.

pub(super) mod connection;
pub(super) mod nodes;
mod statistics;
mod transfer;

use std::time::Duration;

use anyhow::Context as _;
use orlop_plan::{
    ReadFailure, ValkeySource, ValkeyTask,
    cache::{
        self, CacheReading,
        action::{Command, NodeRef},
        moves::MoveEntry,
        reading::{NodeId, NodeView, Replication, State},
    },
};
use redis::{RedisError, pipe};
use thiserror::Error;
use tokio::time::timeout;

pub(super) use self::statistics::Nodes;
use self::{
    connection::{Connection, connect, is_refusal},
    nodes::{Asked, Connections, NODE_DEADLINE},
};
use super::Perform;
use crate::pollers::{Last, Poll, Repeat};

/// Error of a command.
#[derive(Debug, Error)]
enum ValkeyError {
    #[error("failed to reach {node}")]
    Connection {
        node: String,
        #[source]
        source: RedisError,
    },
    #[error("failed to get an answer of {node} within {} ms", deadline.as_millis())]
    NoAnswer { node: String, deadline: Duration },
    #[error("another node has the address of {node}")]
    OtherNode { node: String },
    #[error("failed to send a command: {action}")]
    Refused {
        action: String,
        #[source]
        source: RedisError,
    },
}

impl Poll for ValkeySource {
    type Kept = Connections;

    /// A Valkey cluster needs longer to detect a lost node.
    const INTERVAL: Duration = Duration::from_secs(1);
    const TIMEOUT: Duration = Duration::from_secs(5);
    const REPEAT: Repeat = Repeat::Twice;

    fn has_gone_silent(&self, last: Option<&CacheReading>, new: &CacheReading) -> bool {
        nodes::has_gone_silent(last.map(|last| &last.nodes), &new.nodes)
    }

    /// The cluster replaces a lost primary itself, and the proxies follow it.
    fn is_calm(reading: &CacheReading) -> bool {
        let mut nodes = reading.nodes.values();
        nodes.all(|node| matches!(&node.state, State::Up(view) if view.serves))
    }

    async fn read(
        &self,
        kept: &mut Self::Kept,
        _last: impl Last<Self::Reading>,
    ) -> Result<Self::Reading, ReadFailure> {
        Ok(read(self, kept).await)
    }
}

impl Perform for ValkeyTask {
    async fn perform(&self) -> anyhow::Result<()> {
        perform(self).await.context("failed to change a cache")
    }
}

async fn read(source: &ValkeySource, kept: &Connections) -> CacheReading {
    let nodes = nodes::read(source, kept, |connection| ask(source, connection)).await;
    CacheReading { nodes }
}

/// Reads the nodes again, and sends a command if it is still right. Otherwise it succeeds without a
/// command, and the next pass plans again.
///
/// # Errors
/// A node that does not answer, is another one, or refuses the command.
async fn perform(task: &ValkeyTask) -> Result<(), ValkeyError> {
    let ValkeyTask {
        source,
        shape,
        formation,
        action,
    } = task;
    let fresh = read(source, &Connections::default()).await;
    if !cache::is_still_due(action, shape, &fresh, formation.as_ref()) {
        tracing::debug!(%action, "the command is no longer due");
        return Ok(());
    }
    let deadline = match action.command {
        Command::MoveSlots(_) | Command::MoveKeys(_) => transfer::DEADLINE,
        _ => NODE_DEADLINE,
    };
    let node = action.node.name.clone();
    timeout(deadline, send(source, action))
        .await
        .unwrap_or(Err(ValkeyError::NoAnswer { node, deadline }))?;
    tracing::info!(%action, "sent a command");
    Ok(())
}

async fn ask(source: &ValkeySource, mut connection: Connection) -> Asked<NodeView> {
    let (nodes, cluster, info, keys): (String, String, String, u64) = pipe()
        .cmd("CLUSTER")
        .arg("NODES")
        .cmd("CLUSTER")
        .arg("INFO")
        .cmd("INFO")
        .arg("server")
        .arg("memory")
        .arg("persistence")
        .arg("replication")
        .arg("keyspace")
        .cmd("DBSIZE")
        .query_async(&mut connection)
        .await?;
    let mut view = NodeView::parse(&nodes, &cluster, &info, keys);
    if let Ok(view) = &mut view
        && source.has_move_log
        && view.moves_atomically()
        && view.replication == Replication::Primary
    {
        let mut command = redis::cmd("CLUSTER");
        let log = command.arg("GETSLOTMIGRATIONS");
        match log.query_async::<Vec<MoveEntry>>(&mut connection).await {
            Ok(log) => view.add_move_log(&log, &info),
            // The node has not restarted with the new permissions yet, so it moves nothing.
            Err(error) if is_refusal(&error) => {}
            Err(error) => return Err(error),
        }
    }
    Ok((connection, nodes::state(view)))
}

async fn send(source: &ValkeySource, action: &cache::Action) -> Result<(), ValkeyError> {
    let refused = |source| ValkeyError::Refused {
        action: action.to_string(),
        source,
    };
    let mut connection = connect_to(source, &action.node).await?;
    if let Command::MoveSlots(wanted) | Command::MoveKeys(wanted) = &action.command {
        let mut transfer = transfer::Connections {
            source: &mut connection,
            target: connect_to(source, &wanted.target).await?,
        };
        if wanted.is_first {
            transfer.copy_functions().await.map_err(refused)?;
        }
        if matches!(action.command, Command::MoveKeys(_)) {
            let moved = transfer.move_keys(source, &action.node.id, wanted);
            moved.await.map_err(refused)?;
        }
    }
    let Some(words) = action.command.words(source.port) else {
        return Ok(());
    };
    let mut command = redis::Cmd::new();
    command
        .arg(words)
        .exec_async(&mut connection)
        .await
        .map_err(refused)
}

/// Connects and checks the node's ID. Another node may have got the address since the last read.
async fn connect_to(source: &ValkeySource, node: &NodeRef) -> Result<Connection, ValkeyError> {
    let unreached = |source| ValkeyError::Connection {
        node: node.name.clone(),
        source,
    };
    let mut connection = connect(source, node.address).await.map_err(unreached)?;
    let id: String = redis::cmd("CLUSTER")
        .arg("MYID")
        .query_async(&mut connection)
        .await
        .map_err(unreached)?;
    if NodeId::parse(&id).as_ref() != Some(&node.id) {
        let node = node.name.clone();
        return Err(ValkeyError::OtherNode { node });
    }
    Ok(connection)
}

#[cfg(test)]
mod tests;
