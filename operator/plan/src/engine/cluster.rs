//! What a plan knows about the cluster as a whole: its nodes and the settings for it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use k8s_openapi::api::core::v1::Pod;
use orlop_contract::address::Range;
use orlop_crds::pod::PodOptions;

use crate::kube::{
    labels::{CONTROL_PLANE, ZONE},
    metadata,
};

/// The labels of each node, by the node's name.
pub type Nodes = BTreeMap<String, BTreeMap<String, String>>;

/// Properties that differ between clusters. The default changes no object.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cluster {
    /// `None` if the operator may not list nodes.
    pub nodes: Option<Arc<Nodes>>,
    /// Whether the first address of pods and Services is an IPv6 address.
    pub is_ipv6: bool,
    /// Whether admission gives each pod a user and a group, and refuses others, as OpenShift does.
    pub assigns_users: bool,
    /// Registries of Orlop's images, with their paths: `registry.example/team`.
    pub registries: BTreeSet<String>,
    /// Names of the Secrets with credentials for these registries.
    pub pull_secrets: Vec<String>,
    pub network: Network,
}

/// What NetworkPolicies need to know about the installation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Network {
    pub operator_namespace: String,
    /// Namespaces whose pods may read metrics.
    pub monitoring_namespaces: Vec<String>,
    /// Ports of the API server: that of its Service and its own.
    pub api_server_ports: Vec<u16>,
    /// Addresses of the API server. Empty means all.
    pub api_server_ranges: Vec<Range>,
    /// Image with the program `orlop-wait`. Without one, isolated pods start at once.
    pub wait_image: Option<String>,
}

/// Number of nodes that can run some pods, and of their zones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Extent {
    pub nodes: usize,
    pub zones: usize,
}

impl Cluster {
    /// The nodes that pods with these options can use. `None` if none is known. Nodes of the control
    /// plane usually have a taint, so they count only where there is no other node.
    #[must_use]
    pub fn extent(&self, options: &PodOptions) -> Option<Extent> {
        let is_selected = |labels: &&BTreeMap<String, String>| {
            let mut wanted = options.node_selector.iter();
            wanted.all(|(key, value)| labels.get(key) == Some(&value.0))
        };
        let selected = self.nodes.as_ref()?.values().filter(is_selected);
        let (control_plane, workers): (Vec<_>, Vec<_>) =
            selected.partition(|labels| labels.contains_key(CONTROL_PLANE));
        let mut candidates = [workers, control_plane].into_iter();
        let usable = candidates.find(|nodes| !nodes.is_empty())?;
        let zones: BTreeSet<_> = usable.iter().filter_map(|it| it.get(ZONE)).collect();
        Some(Extent {
            nodes: usable.len(),
            zones: zones.len(),
        })
    }

    /// The zone of a pod. Kubernetes copies it from the node to new pods since 1.35 (KEP-4742).
    pub(crate) fn zone_of<'a>(&'a self, pod: &'a Pod) -> Option<&'a str> {
        let of_node = || self.nodes.as_ref()?.get(node_of(pod)?)?.get(ZONE);
        metadata::label(&pod.metadata, ZONE).or_else(|| of_node().map(String::as_str))
    }

    /// A remark for the status of a data service with several copies, if the loss of one node or of
    /// one zone would stop it. `stops` gets the pods that would be lost.
    pub(crate) fn weak_point(&self, pods: &[&Pod], stops: impl Fn(&[&Pod]) -> bool) -> String {
        let mut by_node: BTreeMap<_, Vec<&Pod>> = BTreeMap::new();
        let mut by_zone = by_node.clone();
        for &pod in pods {
            by_node.entry(node_of(pod)).or_default().push(pod);
            by_zone.entry(self.zone_of(pod)).or_default().push(pod);
        }
        for (kind, places) in [("node", by_node), ("zone", by_zone)] {
            let mut places = places.iter();
            if let Some(name) = places.find_map(|(name, lost)| name.filter(|_| stops(lost))) {
                return format!("; it would not survive the loss of {kind} {name}");
            }
        }
        String::new()
    }

    /// A remark for the status of an application, if one failure would stop all its pods.
    pub(crate) fn remark(&self) -> &'static str {
        match self.extent(&PodOptions::default()) {
            Some(Extent { nodes: 1, .. }) => {
                "; the cluster has one node, so the application would not survive its loss"
            }
            Some(Extent { zones: 0 | 1, .. }) => {
                "; the nodes are not in several zones, so the application would not survive the loss of a zone"
            }
            _ => "",
        }
    }
}

fn node_of(pod: &Pod) -> Option<&str> {
    pod.spec.as_ref()?.node_name.as_deref()
}
