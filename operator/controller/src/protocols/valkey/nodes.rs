//! Reads all nodes of a cache in either mode.

use std::{collections::BTreeMap, net::IpAddr, time::Duration};

use futures::future::join_all;
use orlop_plan::{
    ValkeySource,
    cache::reading::{Node, ParseError, State},
};
use redis::RedisResult;
use tokio::time::timeout;

use super::connection::{Connection, connect, is_busy, is_loading, is_refusal, message};
use crate::kept_connections::KeptConnections;

/// Deadline of the calls to one node. It is longer than a loaded node needs, and shorter than the
/// timeout of the pollers. All nodes are read concurrently.
pub(crate) const NODE_DEADLINE: Duration = Duration::from_millis(1_500);

pub(crate) type Nodes<View> = BTreeMap<String, Node<View>>;
/// By address and port.
pub(crate) type Connections = KeptConnections<(IpAddr, u16), Connection>;

/// The answer of one node, with its connection for the next poll.
pub(crate) type Asked<View> = RedisResult<(Connection, State<View>)>;

/// Asks all nodes concurrently. The result contains the failures of single nodes.
pub(crate) async fn read<View, F: Future<Output = Asked<View>>>(
    source: &ValkeySource,
    kept: &Connections,
    ask: impl Fn(Connection) -> F,
) -> Nodes<View> {
    let ask = &ask;
    let nodes = source.nodes.iter().map(|node| async move {
        let answer = async {
            let Some(address) = node.address else {
                return Ok(State::Absent);
            };
            kept.ask((address, source.port), || connect(source, address), ask)
                .await
        };
        let state = match timeout(NODE_DEADLINE, answer).await {
            Ok(Ok(state)) => state,
            Ok(Err(error)) if is_refusal(&error) => State::Refused,
            Ok(Err(error)) if is_loading(&error) => State::Loading,
            Ok(Err(error)) if is_busy(&error) => State::Busy,
            Ok(Err(error)) => State::Unreachable(message(&error)),
            Err(_) => State::Unreachable("no answer in time".to_owned()),
        };
        let reading = Node {
            address: node.address,
            zone: node.zone.clone(),
            state,
        };
        (node.name.clone(), reading)
    });
    join_all(nodes).await.into_iter().collect()
}

pub(crate) fn state<View>(parsed: Result<View, ParseError>) -> State<View> {
    match parsed {
        Ok(view) => State::Up(Box::new(view)),
        Err(error) => State::Unreachable(error.to_string()),
    }
}

/// See [`Poll::has_gone_silent`](crate::pollers::Poll::has_gone_silent).
pub(crate) fn has_gone_silent<View>(last: Option<&Nodes<View>>, new: &Nodes<View>) -> bool {
    let is_silent = |node: &Node<View>| matches!(node.state, State::Unreachable(_));
    let was_silent = |name: &String| last.and_then(|last| last.get(name)).is_some_and(is_silent);
    new.iter()
        .any(|(name, node)| is_silent(node) && !was_silent(name))
}
