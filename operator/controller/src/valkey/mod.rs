//! Valkey over its own protocol: reads the state of all nodes, and sends commands to one node.

mod connection;

use std::time::Duration;

use futures::future::join_all;
use orlop_plan::{
    ValkeyNode, ValkeySource, ValkeyTask,
    cache::{
        self, CacheReading,
        reading::{Node, NodeId, NodeView, ParseError, State},
    },
};
use redis::{RedisError, pipe};
use thiserror::Error;
use tokio::time::timeout;

pub(crate) use self::connection::connect;
use self::connection::{is_loading, is_refusal, message};

/// Deadline of the calls to one node. It is longer than a loaded node needs, and shorter than the
/// timeout of the pollers. All nodes are read concurrently.
const NODE_DEADLINE: Duration = Duration::from_millis(1_500);

/// Error of a command.
#[derive(Debug, Error)]
pub(crate) enum ValkeyError {
    #[error("failed to reach {node}")]
    Connection {
        node: String,
        #[source]
        source: RedisError,
    },
    #[error("failed to get an answer of {node} within {} ms", NODE_DEADLINE.as_millis())]
    NoAnswer { node: String },
    #[error("another node has the address of {node}")]
    OtherNode { node: String },
    #[error("failed to send a command: {action}")]
    Refused {
        action: String,
        #[source]
        source: RedisError,
    },
}

/// Reads all nodes concurrently. The result contains the failures of single nodes.
pub(crate) async fn read(source: &ValkeySource) -> CacheReading {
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
pub(crate) async fn perform(task: &ValkeyTask) -> Result<(), ValkeyError> {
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
    let node = &action.node.name;
    timeout(NODE_DEADLINE, send(source, action))
        .await
        .unwrap_or_else(|_| Err(ValkeyError::NoAnswer { node: node.clone() }))?;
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
        .arg("persistence")
        .arg("replication")
        .cmd("DBSIZE")
        .query_async(&mut connection)
        .await?;
    Ok(NodeView::parse(&nodes, &cluster, &info, keys))
}

/// Sends the command after a check of the node's ID. Another node may have got the address since
/// the last read.
async fn send(source: &ValkeySource, action: &cache::Action) -> Result<(), ValkeyError> {
    let node = &action.node.name;
    let unreached = |source| ValkeyError::Connection {
        node: node.clone(),
        source,
    };
    let mut connection = connect(source, action.node.address)
        .await
        .map_err(unreached)?;
    let id: String = redis::cmd("CLUSTER")
        .arg("MYID")
        .query_async(&mut connection)
        .await
        .map_err(unreached)?;
    if NodeId::parse(&id).as_ref() != Some(&action.node.id) {
        return Err(ValkeyError::OtherNode { node: node.clone() });
    }
    let mut command = redis::Cmd::new();
    command.arg(action.command.words(source.port));
    command
        .query_async(&mut connection)
        .await
        .map_err(|source| ValkeyError::Refused {
            action: action.to_string(),
            source,
        })
}
