//! The nodes that Orlop runs for a broker, whatever its engine.
//!
//! Each node is a StatefulSet with one pod. So a new node restarts no other one, and the operator
//! decides when each node restarts. Node 0 has the name of the broker, as in a broker with one node.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{Pod, Probe, TCPSocketAction},
        policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec},
    },
    apimachinery::pkg::{apis::meta::v1::LabelSelector, util::intstr::IntOrString},
};
use orlop_crds::{
    broker_tier::{EffectiveBroker, RabbitMq, Replication},
    pod::{PodOptions, Resources},
};

use crate::{
    ObjectName, Observed, Writes,
    engine::validation::NAME_CHARS_MAX,
    kinds::{
        service,
        tier::{self, DataNodes, Rendering, Tier, Volumes, names, restarts},
    },
    kube::{diagnosis, labels, pods},
};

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
pub(super) struct Nodes {
    pub(super) tier: Tier,
    pub(super) image: String,
    /// Image of the existing pods, if it is an older default.
    pub(super) existing_image: Option<String>,
    /// Image that this installation provides. It may be empty.
    pub(super) default_image: String,
    pub(super) rendering: Rendering,
    pub(super) wanted: u8,
    /// Number of nodes in the status. `None` in the first pass.
    pub(super) recorded_members: Option<u8>,
    pub(super) volumes: Volumes,
    /// Size of a node's volume in bytes, from which its limits follow.
    pub(super) disk: u64,
    pub(super) resources: Resources,
    /// Memory of a node in bytes.
    pub(super) memory: u64,
    pub(super) pods: PodOptions,
    pub(super) cluster_domain: String,
}

/// Name of the StatefulSet of a node.
fn set_name(broker: &str, index: u8) -> String {
    match index {
        0 => broker.to_owned(),
        _ => names::at_most(broker, NAME_CHARS_MAX, &format!("mq{index}")),
    }
}

/// DNS name of a node.
pub(super) fn host(broker: &str, index: u8, namespace: &str, cluster_domain: &str) -> String {
    let domain = service::host(&format!("{broker}-nodes"), namespace, cluster_domain);
    format!("{}-0.{domain}", set_name(broker, index))
}

impl Nodes {
    pub(super) fn set_name(&self, index: u8) -> String {
        set_name(&self.tier.name, index)
    }

    pub(super) fn pod_name(&self, index: u8) -> String {
        format!("{}-0", self.set_name(index))
    }

    pub(super) fn host(&self, index: u8) -> String {
        let tier = &self.tier;
        host(&tier.name, index, &tier.namespace, &self.cluster_domain)
    }

    /// The claims to read. A deleted broker or a removed node may have left some.
    pub(super) fn claims(&self, observed: &Observed) -> Vec<ObjectName> {
        let pods = |count: u8| (0..count).map(|index| self.pod_name(index));
        let all = |count| pods(count).map(|pod| Volumes::claim_of(&pod)).collect();
        match self.recorded_members {
            None => all(RabbitMq::NODES_MAX),
            Some(members)
                if members < self.wanted
                    && observed
                        .stateful_set(&self.set_name(self.wanted - 1))
                        .is_none() =>
            {
                all(self.wanted)
            }
            Some(_) => self.volumes.claims(pods(self.wanted), observed),
        }
    }

    /// The nodes with their existing rendering and image, unless their pods restart anyway.
    pub(super) fn keep_rendering(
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
    pub(super) fn with_reached_disk(&self, observed: &Observed) -> Self {
        let reached = self.volumes.reached(observed).size.units();
        Self {
            disk: reached.unwrap_or(self.disk),
            ..self.clone()
        }
    }

    /// What the nodes of both engines share. The first port is the one for clients. `role` is the
    /// label that distinguishes the nodes from other pods of the broker.
    pub(super) fn base<'a>(
        &'a self,
        index: u8,
        ports: &[(&'static str, u16)],
        role: Option<&str>,
        observed: &Observed,
    ) -> DataNodes<'a> {
        // A TCP probe starts no further virtual machine, unlike the tools of both engines.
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
    pub(super) fn weak_point(&self, observed: &Observed) -> String {
        let pods = (0..self.wanted).filter_map(|index| observed.pod(&self.pod_name(index)));
        let pods: Vec<_> = pods.collect();
        let cluster = &observed.cluster;
        cluster.weak_point(&pods, |lost| pods.len() > 1 && 2 * lost.len() >= pods.len())
    }

    /// Lets the drain of a Kubernetes node stop one pod, and none while a node lacks messages.
    pub(super) fn budget(
        &self,
        members: u8,
        role: Option<&str>,
        replication: Replication,
    ) -> PodDisruptionBudget {
        let needed = match replication {
            Replication::Complete => members - 1,
            Replication::Incomplete => members,
        };
        PodDisruptionBudget {
            metadata: self.tier.metadata(self.tier.name.clone()),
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
    pub(super) fn ready<'a>(
        &'a self,
        count: u8,
        observed: &'a Observed,
    ) -> impl Iterator<Item = &'a Pod> {
        let pods = (0..count).filter_map(|index| observed.pod(&self.pod_name(index)));
        pods.filter(|pod| pod.metadata.deletion_timestamp.is_none() && diagnosis::is_ready(pod))
    }

    /// Whether the first `count` nodes are ready, and were so before an answer of this time.
    pub(super) fn were_ready(&self, count: u8, at: Timestamp, observed: &Observed) -> bool {
        let ready = self.ready(count, observed);
        let known = ready.filter(|pod| {
            ready_since(pod).is_none_or(|since| at.duration_since(since) >= ANSWER_AFTER_START)
        });
        known.count() == usize::from(count)
    }

    /// Keeps only those writes that restart no ready node, except for one if `may_stop_one`. Returns
    /// whether a node still has to restart or is restarting.
    pub(super) fn restart_one(
        &self,
        writes: &mut Writes,
        may_stop_one: bool,
        observed: &Observed,
    ) -> bool {
        let restarts = restarts::of(writes, observed);
        // A pod that is not ready gets its new template at once, and may be the one that stops.
        let is_calm = may_stop_one && !restarts.is_running;
        let is_alone = observed.stateful_sets().count() == 1;
        // Node 0 comes last. It has the most clients and leaders if the cluster has grown from it.
        let pods = (0..RabbitMq::NODES_MAX).rev().map(|it| self.pod_name(it));
        let mut outdated = pods.filter(|pod| restarts.outdated.contains(pod));
        let next = outdated.next().filter(|_| is_calm || is_alone);
        restarts::delay(writes, next.as_deref(), observed);
        let is_replacing = |set: &StatefulSet| {
            set.status.as_ref().is_none_or(|status| {
                status.observed_generation < set.metadata.generation
                    || status.updated_replicas.unwrap_or(0) == 0
            })
        };
        !restarts.outdated.is_empty() || observed.stateful_sets().any(is_replacing)
    }

    pub(super) fn effective(&self, observed: &Observed) -> EffectiveBroker {
        let reached = self.volumes.reached(observed);
        EffectiveBroker {
            image: self.image.clone(),
            nodes: self.wanted.into(),
            storage: reached.size,
            storage_class_name: reached.class,
            deletion: self.tier.deletion,
        }
    }
}

fn role_label(role: Option<&str>) -> Option<(String, String)> {
    role.map(|role| (labels::ROLE.to_owned(), role.to_owned()))
}

/// Time at which the pod last became ready or not ready.
pub(super) fn ready_since(pod: &Pod) -> Option<Timestamp> {
    let mut conditions = pod.status.as_ref()?.conditions.iter().flatten();
    let ready = conditions.find(|condition| condition.type_ == "Ready")?;
    Some(ready.last_transition_time.as_ref()?.0)
}
