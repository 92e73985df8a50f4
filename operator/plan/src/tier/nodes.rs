//! The nodes that Orlop runs for a data service that decides by majority: a broker or a MongoDB.
//!
//! Each node is a StatefulSet with one pod. So a new node restarts no other one, and the operator
//! decides when each node restarts. Node 0 has the name of the tier, as in a tier with one node.

mod settings;

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{PersistentVolumeClaim, Pod, Probe, TCPSocketAction},
        policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec},
    },
    apimachinery::pkg::{apis::meta::v1::LabelSelector, util::intstr::IntOrString},
};
use orlop_crds::pod::{PodOptions, Resources};

pub(crate) use self::settings::{NodeSettings, Recorded};
use super::{DataNodes, Rendering, Tier, Volumes};
use crate::{
    ObjectName, Observed,
    engine::validation::NAME_CHARS_MAX,
    kube::{labels, pod_status, pods},
    names, tier,
};

/// Most nodes of one data service.
pub const NODES_MAX: u8 = 5;
/// Termination grace period. A node closes its connections and writes its memory to the volume.
const GRACE_SECS: i64 = 60;
const STARTUP_PERIOD_SECS: i32 = 1;
const READINESS_PERIOD_SECS: i32 = 5;
/// Ten minutes. A node replays its logs at its start.
const STARTUP_FAILURES_MAX: i32 = 600;
/// An answer describes a node that has just started only if it is this much newer than the start. A poll
/// takes a moment, and the times of a pod have whole seconds.
const ANSWER_AFTER_START: SignedDuration = SignedDuration::from_secs(2);

/// The validated settings of the nodes.
#[derive(Clone, Debug)]
pub(crate) struct Nodes {
    pub(crate) tier: Tier,
    /// Name of the StatefulSet of node 0, and of the disruption budget. Usually that of the tier.
    pub(crate) name: String,
    /// Part of the names of the other StatefulSets, before the number of the node.
    pub(crate) word: &'static str,
    pub(crate) image: String,
    /// Image of the existing pods, if it is an older default.
    pub(crate) existing_image: Option<String>,
    /// Image that this installation provides. It may be empty.
    pub(crate) default_image: String,
    pub(crate) rendering: Rendering,
    pub(crate) wanted: u8,
    /// Number of nodes in the status. `None` in the first pass.
    pub(crate) recorded_members: Option<u8>,
    pub(crate) volumes: Volumes,
    /// Size of a node's volume in bytes, from which its limits follow.
    pub(crate) disk: u64,
    pub(crate) resources: Resources,
    /// Memory of a node in bytes.
    pub(crate) memory: u64,
    pub(crate) pods: PodOptions,
    pub(crate) cluster_domain: String,
}

/// Name of the StatefulSet of a node. `word` differs between the kinds.
pub(crate) fn set_name(tier: &str, word: &str, index: u8) -> String {
    match index {
        0 => tier.to_owned(),
        _ => names::at_most(tier, NAME_CHARS_MAX, &format!("{word}{index}")),
    }
}

/// DNS name of the node with this StatefulSet.
pub(crate) fn host(tier: &str, set: &str, namespace: &str, cluster_domain: &str) -> String {
    let domain = names::host(&format!("{tier}-nodes"), namespace, cluster_domain);
    format!("{set}-0.{domain}")
}

impl Nodes {
    pub(crate) fn set_name(&self, index: u8) -> String {
        set_name(&self.name, self.word, index)
    }

    pub(crate) fn pod_name(&self, index: u8) -> String {
        format!("{}-0", self.set_name(index))
    }

    pub(crate) fn host(&self, index: u8) -> String {
        let tier = &self.tier;
        host(
            &tier.name,
            &self.set_name(index),
            &tier.namespace,
            &self.cluster_domain,
        )
    }

    /// The claim of a node, if it was read.
    pub(crate) fn claim<'a>(
        &self,
        index: u8,
        observed: &'a Observed,
    ) -> Option<&'a PersistentVolumeClaim> {
        observed.claim(&Volumes::claim_of(&self.pod_name(index)).name)
    }

    /// The claims to read. A deleted tier or a removed node may have left some.
    pub(crate) fn claims(&self, observed: &Observed) -> Vec<ObjectName> {
        let pods = |count: u8| (0..count).map(|index| self.pod_name(index));
        let all = |count| pods(count).map(|pod| Volumes::claim_of(&pod)).collect();
        match self.recorded_members {
            None => all(NODES_MAX),
            Some(members)
                if members < self.wanted
                    && observed
                        .stateful_set(&self.set_name(self.wanted - 1))
                        .is_none() =>
            {
                all(self.wanted)
            }
            Some(members) if members > self.wanted => all(members),
            Some(_) => self.volumes.claims(pods(self.wanted), observed),
        }
    }

    /// The nodes with their existing rendering and image, unless their pods restart anyway.
    pub(crate) fn keep_rendering(
        &self,
        observed: &Observed,
        stateful_sets: impl Fn(&Self) -> Vec<StatefulSet>,
    ) -> Self {
        let as_existing = |nodes: &Self, rendering| Self {
            rendering,
            image: nodes
                .existing_image
                .as_ref()
                .unwrap_or(&nodes.image)
                .clone(),
            ..nodes.clone()
        };
        tier::choose(self.clone(), observed, as_existing, stateful_sets)
    }

    /// The nodes with the size that their volumes have. Limits for a size that a volume never gets
    /// would block all publishers.
    pub(crate) fn with_reached_disk(&self, observed: &Observed) -> Self {
        let reached = self.volumes.reached(observed).size.units();
        Self {
            disk: reached.unwrap_or(self.disk),
            ..self.clone()
        }
    }

    /// What the nodes of all engines share. The first port is the one for clients. `role` is the
    /// label that distinguishes the nodes from other pods of the tier.
    pub(crate) fn base<'a>(
        &'a self,
        index: u8,
        ports: &[(&'static str, u16)],
        role: Option<&str>,
        observed: &Observed,
    ) -> DataNodes<'a> {
        // A TCP probe needs little memory, unlike the tools of the engines.
        let probe = |period_secs| Probe {
            tcp_socket: ports.first().map(|(name, _)| TCPSocketAction {
                port: IntOrString::String((*name).to_owned()),
                host: None,
            }),
            period_seconds: Some(period_secs),
            timeout_seconds: Some(2),
            ..Probe::default()
        };
        // The selector and the pod of a first node without a role are from the time before clusters.
        let is_first = index == 0 && role.is_none();
        let own = (!is_first).then(|| (labels::NODE_INDEX.to_owned(), index.to_string()));
        let name = self.set_name(index);
        DataNodes {
            extra_labels: own.into_iter().chain(role_label(role)).collect(),
            rendering: self.rendering,
            nodes: 1,
            service: self.tier.object_name("nodes"),
            pods: &self.pods,
            resources: Some(self.resources.clone()),
            image: self.image.clone(),
            command: None,
            args: None,
            env: Vec::new(),
            ports: ports
                .iter()
                .map(|(name, port)| (*name, (*port).into()))
                .collect(),
            data_path: "",
            storage: self.volumes.template(&name, observed),
            name,
            shared_memory: None,
            mounted: Vec::new(),
            scratch: Vec::new(),
            startup: Some(Probe {
                failure_threshold: Some(STARTUP_FAILURES_MAX),
                ..probe(STARTUP_PERIOD_SECS)
            }),
            readiness: Some(probe(READINESS_PERIOD_SECS)),
            // A TCP probe would not detect a node that accepts connections and does nothing else.
            liveness: None,
            grace_secs: GRACE_SECS,
            pauses_before_stop: false,
            affinity: None,
            spread: if is_first {
                Vec::new()
            } else {
                pods::spread(&self.selector(role))
            },
            config: String::new(),
        }
    }

    fn selector(&self, role: Option<&str>) -> BTreeMap<String, String> {
        let selector = self.tier.selector().into_iter();
        selector.chain(role_label(role)).collect()
    }

    /// A remark if one node of Kubernetes or one zone has most of several nodes.
    pub(crate) fn weak_point(&self, observed: &Observed) -> String {
        let pods = (0..self.wanted).filter_map(|index| observed.pod(&self.pod_name(index)));
        let pods: Vec<_> = pods.collect();
        let cluster = &observed.cluster;
        cluster.weak_point(&pods, |lost| pods.len() > 1 && 2 * lost.len() >= pods.len())
    }

    /// Lets the drain of a Kubernetes node stop one pod, but only if each node has all data.
    pub(crate) fn budget(
        &self,
        members: u8,
        role: Option<&str>,
        is_complete: bool,
    ) -> PodDisruptionBudget {
        let needed = members - u8::from(is_complete);
        PodDisruptionBudget {
            metadata: self.tier.metadata(self.name.clone()),
            spec: Some(PodDisruptionBudgetSpec {
                // `maxUnavailable` would count only the pods that exist.
                max_unavailable: None,
                min_available: Some(IntOrString::Int(needed.into())),
                ..pods::one_by_one(LabelSelector {
                    match_labels: Some(self.selector(role)),
                    ..LabelSelector::default()
                })
            }),
            status: None,
        }
    }

    /// The pods of the first `count` nodes that serve clients and are not about to stop.
    pub(crate) fn ready<'a>(
        &'a self,
        count: u8,
        observed: &'a Observed,
    ) -> impl Iterator<Item = &'a Pod> {
        let pods = (0..count).filter_map(|index| observed.pod(&self.pod_name(index)));
        pods.filter(|pod| pod.metadata.deletion_timestamp.is_none() && pod_status::is_ready(pod))
    }

    /// Whether the first `count` nodes are ready, and were so before an answer of this time.
    pub(crate) fn were_ready(&self, count: u8, at: Timestamp, observed: &Observed) -> bool {
        let ready = self.ready(count, observed);
        let known = ready.filter(|pod| {
            pod_status::readiness_changed_at(pod)
                .is_none_or(|since| at.duration_since(since) >= ANSWER_AFTER_START)
        });
        known.count() == usize::from(count)
    }
}

fn role_label(role: Option<&str>) -> Option<(String, String)> {
    role.map(|role| (labels::ROLE.to_owned(), role.to_owned()))
}
