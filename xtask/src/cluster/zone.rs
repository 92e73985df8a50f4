//! Failures of a zone, for tests.

use anyhow::ensure;

use super::layout::{Layout, Node};
use super::lifecycle;
use super::like::Like;
use super::network;

/// Disconnects the zone. Its processes keep running. The host then reaches Services through another zone.
pub(crate) fn cut(layout: &Layout, node: Node) -> anyhow::Result<()> {
    let like = cluster_with(layout, node)?;
    network::cut(&like, node)
}

/// Connects the zone again.
pub(crate) fn heal(layout: &Layout, node: Node) -> anyhow::Result<()> {
    let like = cluster_with(layout, node)?;
    network::heal(&like, node)
}

/// Disconnects the zone and kills all its processes, as a power failure does. `up` starts it again.
pub(crate) fn kill(layout: &Layout, node: Node) -> anyhow::Result<()> {
    let like = cluster_with(layout, node)?;
    network::cut(&like, node)?;
    lifecycle::kill_node(layout, node)
}

/// The conditions of the running cluster, which must have this node.
fn cluster_with(layout: &Layout, node: Node) -> anyhow::Result<Like> {
    ensure!(
        layout.kubeconfig().exists(),
        "the local Kubernetes does not run; start it with `cargo xtask up`"
    );
    let like = Like::of(layout)?;
    ensure!(
        like.nodes().any(|it| it == node),
        "{} does not exist; this cluster has one node",
        node.name()
    );
    Ok(like)
}
