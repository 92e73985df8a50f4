//! The one socket that all kubelets of a machine share.
//!
//! A kubelet waits for device plugins at a path that is not configurable. At its start it removes the
//! socket there and binds a new one. If another kubelet binds between these two steps, the first one ends
//! with "address already in use". So a kubelet starts only after the previous one has bound its socket.
//! That the last one keeps the path does no harm, because the cluster has no device plugins.

use std::fs;

use anyhow::Context as _;

use super::bootstrap::READY_LIMIT;
use super::layout::Layout;
use super::record;
use crate::command::wait_until;

pub(super) const PATH: &str = "/var/lib/kubelet/device-plugins/kubelet.sock";

/// Waits until the component with this name has bound the socket.
pub(super) fn wait_until_bound(layout: &Layout, kubelet: &str) -> anyhow::Result<()> {
    let record = record::read(&layout.run(), kubelet)?;
    let pid = record.context("the kubelet has no record")?.pid;
    wait_until(&format!("the start of {kubelet}"), READY_LIMIT, || {
        // This table has only the sockets of the node's network namespace. A socket stays in it
        // after another kubelet has removed its file.
        let sockets = fs::read_to_string(format!("/proc/{pid}/net/unix"))?;
        Ok(is_listed(&sockets))
    })
}

/// The path is the last field of a line, as `proc_net(5)` describes.
fn is_listed(sockets: &str) -> bool {
    let mut paths = sockets.lines().filter_map(|line| line.rsplit_once(' '));
    paths.any(|(_, path)| path == PATH)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_socket_of_the_kubelet_does_not_count() {
        let line = |path: &str| {
            format!("0000000000000000: 00000002 00000000 00010000 0001 01 4711 {path}\n")
        };
        let before = line("/state/kubelet-1/pod-resources/kubelet.sock");
        assert!(!is_listed(&before));
        assert!(is_listed(&(before + &line(PATH))));
    }
}
