//! The cluster that a command uses.

use std::path::PathBuf;

/// One cluster. No command uses another one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    /// The local Kubernetes that `up` starts.
    Local { kubeconfig: PathBuf },
    /// A context of the user's own kubeconfig.
    Context { name: String, store: Store },
}

/// Where the nodes of a cluster get images.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Store {
    Registry(String),
    /// The nodes of the kind cluster with this name.
    Kind(String),
    /// Docker's own images.
    DockerDesktop,
}

impl Store {
    /// The store of a cluster that needs no registry. kind and Docker Desktop choose the names of their
    /// contexts.
    pub(crate) fn of_context(name: &str) -> Option<Self> {
        match name.strip_prefix("kind-") {
            Some(cluster) => Some(Self::Kind(cluster.to_owned())),
            None => (name == "docker-desktop").then_some(Self::DockerDesktop),
        }
    }
}
