//! Valkey over its own protocol: reads the state of all nodes, and sends commands to one node.

mod connection;
mod statistics;
mod transfer;

use std::time::Duration;

use anyhow::Context as _;
use futures::future::join_all;
use orlop_plan::{
    ReadFailure, ValkeyNode, ValkeySource, ValkeyTask,
    cache::{
        self, CacheReading,
        action::{Command, NodeRef},
        moves::MoveEntry,
        reading::{Node, NodeId, NodeView, ParseError, Replication, State},
    },
};
use redis::{RedisError, aio::MultiplexedConnection, pipe};
use thiserror::Error;
use tokio::time::timeout;

use self::connection::{connect, is_loading, is_refusal, message};
pub(super) use self::statistics::Nodes;
use super::Perform;
use crate::pollers::Poll;

/// Deadline of the calls to one node. It is longer than a loaded node needs, and shorter than the
/// timeout of the pollers. All nodes are read concurrently.
const NODE_DEADLINE: Duration = Duration::from_millis(1_500);

/// Reads in one poll before a node that answered counts as unreachable.
const READS_MAX: usize = 3;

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
    /// A Valkey cluster needs longer to detect a lost node.
    const INTERVAL: Duration = Duration::from_secs(1);
    /// Enough for [`READS_MAX`] reads that all reach [`NODE_DEADLINE`].
    const TIMEOUT: Duration = Duration::from_secs(5);

    async fn read(&self, last: Option<Self::Reading>) -> Result<Self::Reading, ReadFailure> {
        Ok(confirmed(last.as_ref(), || read(self)).await)
    }
}

/// Reads again if a node has stopped answering. An operator that gets no processor time for a second
/// misses the deadline of all nodes, and would report a healthy cache as lost.
async fn confirmed<F: Future<Output = CacheReading>>(
    last: Option<&CacheReading>,
    mut read: impl FnMut() -> F,
) -> CacheReading {
    let has_gone_silent = |(name, node): (&String, &Node)| {
        let before = last.and_then(|last| last.nodes.get(name));
        matches!(node.state, State::Unreachable(_))
            && before.is_some_and(|before| !matches!(before.state, State::Unreachable(_)))
    };
    let mut reading = read().await;
    for _ in 1..READS_MAX {
        if !reading.nodes.iter().any(has_gone_silent) {
            break;
        }
        reading = read().await;
    }
    reading
}

impl Perform for ValkeyTask {
    async fn perform(&self) -> anyhow::Result<()> {
        perform(self).await.context("failed to change a cache")
    }
}

/// Reads all nodes concurrently. The result contains the failures of single nodes.
async fn read(source: &ValkeySource) -> CacheReading {
    let nodes = source.nodes.iter().map(|node| async move {
        let state = match node.address {
            None => State::Absent,
            Some(_) => timeout(NODE_DEADLINE, ask(source, node))
                .await
                .unwrap_or_else(|_| State::Unreachable("no answer in time".to_owned())),
        };
        let reading = Node {
            address: node.address,
            zone: node.zone.clone(),
            state,
        };
        (node.name.clone(), reading)
    });
    CacheReading {
        nodes: join_all(nodes).await.into_iter().collect(),
    }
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
    let fresh = read(source).await;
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

async fn ask(source: &ValkeySource, node: &ValkeyNode) -> State {
    let Some(address) = node.address else {
        return State::Absent;
    };
    match view(source, address).await {
        Ok(Ok(view)) => State::Up(Box::new(view)),
        Ok(Err(error)) => State::Unreachable(error.to_string()),
        Err(error) if is_refusal(&error) => State::Refused,
        Err(error) if is_loading(&error) => State::Loading,
        Err(error) => State::Unreachable(message(&error)),
    }
}

async fn view(
    source: &ValkeySource,
    address: std::net::IpAddr,
) -> Result<Result<NodeView, ParseError>, RedisError> {
    let mut connection = connect(source, address).await?;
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
    Ok(view)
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
async fn connect_to(
    source: &ValkeySource,
    node: &NodeRef,
) -> Result<MultiplexedConnection, ValkeyError> {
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
