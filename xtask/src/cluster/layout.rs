//! Files and nodes of the local cluster.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, bail, ensure};

use crate::workspace;

pub(crate) const BRIDGE: &str = "orlop0";
/// Prefix of the names of network namespaces, links and cgroups.
pub(crate) const PREFIX: &str = "orlop-";
const ZONES: u8 = 3;

/// A node. Each node is a zone of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Node {
    /// Counted from 1.
    number: u8,
}

impl Node {
    /// All nodes that a cluster can have.
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        (1..=ZONES).map(|number| Self { number })
    }

    /// The node of a zone, counted from 1.
    pub(crate) fn in_zone(zone: u8) -> anyhow::Result<Self> {
        Self::all()
            .find(|node| node.number == zone)
            .with_context(|| format!("zone {zone} does not exist; there are {ZONES} zones"))
    }

    pub(super) fn number(self) -> u8 {
        self.number
    }

    pub(crate) fn name(self) -> String {
        format!("node-{}", self.number)
    }

    pub(crate) fn zone(self) -> String {
        format!("zone-{}", self.number)
    }

    pub(crate) fn netns(self) -> String {
        format!("{PREFIX}{}", self.name())
    }

    /// The host's end of the node's link.
    pub(crate) fn link(self) -> String {
        format!("{PREFIX}{}", self.zone())
    }

    /// The node's cgroup, relative to the root of each hierarchy.
    pub(crate) fn cgroup(self) -> String {
        format!("{PREFIX}{}", self.name())
    }
}

/// Paths of the cluster that belongs to one checkout.
#[derive(Clone, Debug)]
pub(crate) struct Layout {
    source: PathBuf,
    state: PathBuf,
}

impl Layout {
    pub(crate) fn of_this_checkout() -> Self {
        let source = workspace::root();
        let state = source.join("target/cluster");
        Self { source, state }
    }

    /// # Errors
    /// A cluster cannot run below the checkout's path, because of its length or its characters.
    pub(super) fn ensure_usable_path(&self) -> anyhow::Result<()> {
        /// unix(7): the path of a socket has at most 108 bytes, including a final zero.
        const LONGEST_SOCKET: usize = 107;
        /// These have a meaning in options of overlayfs, URLs of sockets, or quoted strings.
        const RESERVED: &str = r#",:#%?"'\"#;
        let path = self.source.to_string_lossy();
        let is_reserved = |it: &char| it.is_control() || RESERVED.contains(*it);
        if let Some(reserved) = path.chars().find(is_reserved) {
            bail!(
                "the path of the checkout contains {reserved:?}, which the local Kubernetes cannot \
                 use; move the checkout"
            );
        }
        for node in Node::all() {
            let socket = self.kubelet_dir(node).join("pod-resources/kubelet.sock");
            let excess = socket.as_os_str().len().saturating_sub(LONGEST_SOCKET);
            ensure!(
                excess == 0,
                "the path of the checkout is {excess} bytes too long for the socket {}; \
                 move the checkout",
                socket.display()
            );
        }
        Ok(())
    }

    #[cfg(test)]
    pub(crate) fn at(state: &Path) -> Self {
        Self {
            source: state.to_owned(),
            state: state.to_owned(),
        }
    }

    /// The checkout.
    pub(crate) fn source(&self) -> &Path {
        &self.source
    }

    /// The folder that contains the Go modules.
    pub(crate) fn modules(&self) -> PathBuf {
        self.source.join("e2e")
    }

    pub(crate) fn state(&self) -> &Path {
        &self.state
    }

    pub(crate) fn bin(&self) -> PathBuf {
        self.state.join("bin")
    }

    pub(crate) fn pki(&self) -> PathBuf {
        self.state.join("pki")
    }

    pub(crate) fn logs(&self) -> PathBuf {
        self.state.join("logs")
    }

    pub(crate) fn audit_log(&self) -> PathBuf {
        self.logs().join("audit.log")
    }

    /// Records of processes and sockets.
    pub(crate) fn run(&self) -> PathBuf {
        self.state.join("run")
    }

    pub(crate) fn config(&self) -> PathBuf {
        self.state.join("config")
    }

    pub(crate) fn etcd(&self) -> PathBuf {
        self.state.join("etcd")
    }

    pub(crate) fn images(&self) -> PathBuf {
        self.state.join("images")
    }

    /// The names of the imitated conditions, one in each line. The default cluster has no such file.
    pub(super) fn like(&self) -> PathBuf {
        self.state.join("like")
    }

    pub(super) fn registry(&self) -> PathBuf {
        self.state.join("registry")
    }

    pub(crate) fn nodes(&self) -> PathBuf {
        self.state.join("nodes")
    }

    pub(crate) fn node_dir(&self, node: Node) -> PathBuf {
        self.nodes().join(node.name())
    }

    /// Directly below the state directory, because the paths of its sockets must be short: see
    /// [`Self::ensure_usable_path`].
    pub(crate) fn kubelet_dir(&self, node: Node) -> PathBuf {
        self.state.join(format!("kubelet-{}", node.number))
    }

    /// containerd's data about running containers.
    pub(crate) fn containerd_state(&self, node: Node) -> PathBuf {
        self.node_dir(node).join("state")
    }

    pub(crate) fn containerd_socket(&self, node: Node) -> PathBuf {
        self.run().join(format!("{}.sock", node.name()))
    }

    /// The administrator's kubeconfig.
    pub(crate) fn kubeconfig(&self) -> PathBuf {
        self.state.join("kubeconfig")
    }

    /// kubectl in the cluster's version, with the administrator's kubeconfig.
    pub(crate) fn kubectl(&self) -> Command {
        let mut command = Command::new(self.bin().join("cluster"));
        command.arg("kubectl").env("KUBECONFIG", self.kubeconfig());
        command.envs(super::proxy_exceptions());
        command
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_refused_with_its_reserved_character_or_its_excess() {
        let check = |path: &str| Layout::at(Path::new(path)).ensure_usable_path();
        check("/home/my projects/büro (2)").unwrap();
        let refusal = |path: &str| check(path).unwrap_err().to_string();
        assert!(refusal("/jobs/os=linux,arch=x86").contains("contains ','"));
        assert!(refusal(&"/a".repeat(36)).contains("2 bytes too long"));
    }
}
