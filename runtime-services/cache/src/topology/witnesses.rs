//! Chooses the primary among servers that Sentinels watch.
//!
//! A primary that is cut off goes on accepting writes, and loses them when it returns as a replica. So
//! its own word is not enough. It needs *witnesses* that still answer the proxy: a quorum of the
//! Sentinels, or a replica that follows it. A proxy that is cut off together with the primary loses
//! its witnesses, and stops before the Sentinels promote a replica.

use std::net::SocketAddr;

use super::{Node, View};
use crate::id::{Id, IdMap};

/// The only node to which commands may be sent, if there is one.
pub(super) fn primary(nodes: &IdMap<Node>) -> Option<Id> {
    let view_at = |address: SocketAddr| {
        let (id, node) = nodes.iter().find(|(_, node)| node.address == address)?;
        Some((*id, node.view.as_ref()?))
    };
    let answering = nodes.values().filter(|node| !node.is_silent);
    let witnesses: Vec<&View> = answering.filter_map(|node| node.view.as_ref()).collect();
    let votes = || witnesses.iter().flat_map(|view| &view.votes);
    let elected = votes()
        .find(|(address, quorum)| votes().filter(|(other, _)| other == address).count() >= *quorum);
    if let Some((address, _)) = elected {
        let (id, view) = view_at(*address)?;
        // Otherwise it has handed over, and the Sentinels have not been told yet.
        if view.has_slots() {
            return Some(id);
        }
    }
    let followed = witnesses.iter().filter_map(|view| view_at(view.follows?));
    let mut primaries = followed.filter_map(|(id, view)| view.has_slots().then_some(id));
    let first = primaries.next()?;
    primaries.all(|other| other == first).then_some(first)
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;
    use crate::topology::Topology;

    /// Each word is a node, whose port is its position: `P` is a primary, `R1` a replica of node 1,
    /// `S1` a Sentinel that names node 1, and `-` a node without a connection. `?` marks silence.
    fn chosen(words: &str) -> Option<u16> {
        let address = |port: u16| SocketAddr::from(([127, 0, 0, 1], port));
        let mut topology = Topology::new(true);
        for (port, word) in (1..).zip(words.split(' ')) {
            let id = topology.node_at(address(port), Instant::now());
            let node = topology.nodes.get_mut(&id)?;
            let (kind, other) = word.trim_end_matches('?').split_at(1);
            let other = other.parse().ok().map(address);
            node.is_silent = word.ends_with('?');
            node.view = (kind != "-").then(|| View {
                slots: Vec::from_iter((kind == "P").then_some(0..=0)),
                follows: other.filter(|_| kind == "R"),
                votes: Vec::from_iter(other.filter(|_| kind == "S").map(|it| (it, 2))),
                ..View::default()
            });
        }
        primary(&topology.nodes).map(|id| topology.nodes[&id].address.port())
    }

    #[test]
    fn a_primary_is_used_only_with_witnesses() {
        for (situation, nodes, expected) in [
            ("all is well", "P R1 S1 S1 S1", Some(1)),
            ("the primary is slow", "P? R1 S1 S1 S1", Some(1)),
            ("the replica's zone is lost", "P R1? S1 S1? S1", Some(1)),
            ("all Sentinels are lost", "P R1 - - -", Some(1)),
            ("after a handover", "R2 P S1 S1 S1", Some(2)),
            ("the old primary has returned", "P P S1 S2 S2", Some(2)),
            ("cut off with the primary", "P R1? S1 S1? S1?", None),
            ("cut off from the new primary", "P R1 - S3 S3", None),
            ("two primaries without a quorum", "P R1 P R3 S1", None),
        ] {
            assert_eq!(chosen(nodes), expected, "{situation}");
        }
    }
}
