//! What the nodes of both engines of a broker share, beside [`Nodes`].

use k8s_openapi::api::apps::v1::StatefulSet;
use orlop_crds::broker_tier::EffectiveBroker;

use crate::{
    Observed, Writes,
    kube::labels,
    tier::{
        Credentials,
        nodes::{self, NODES_MAX, Nodes},
        restarts,
    },
};

/// Node 1 of the broker `jobs` is `jobs-mq1`.
pub(super) const WORD: &str = "mq";

/// DNS name of a node.
pub(super) fn host(broker: &str, index: u8, namespace: &str, cluster_domain: &str) -> String {
    let set = nodes::set_name(broker, WORD, index);
    nodes::host(broker, &set, namespace, cluster_domain)
}

/// Fingerprint of the credentials in the pod template of a node.
fn started_with(set: &StatefulSet) -> Option<&String> {
    let pod = set.spec.as_ref()?.template.metadata.as_ref()?;
    pod.annotations.as_ref()?.get(labels::CONFIG)
}

impl Nodes {
    /// Keeps only those writes that restart no ready node, except for one if `may_stop_one`. Returns
    /// whether a node still has to restart or is restarting.
    ///
    /// After the loss of their Secret, all nodes restart at once. One with new credentials could not join the
    /// others, so the next one would never get its turn.
    pub(super) fn restart_one(
        &self,
        writes: &mut Writes,
        may_stop_one: bool,
        credentials: &Credentials,
        observed: &Observed,
    ) -> bool {
        let restarts = restarts::of(writes, observed);
        // A pod that is not ready gets its new template at once, and may be the one that stops.
        let is_calm = may_stop_one && !restarts.is_running;
        let is_alone = observed.stateful_sets().count() == 1;
        // Node 0 comes last. It has the most clients and leaders if the cluster has grown from it.
        let pods = (0..NODES_MAX).rev().map(|it| self.pod_name(it));
        let mut outdated = pods.filter(|pod| restarts.outdated.contains(pod));
        let next = outdated.next().filter(|_| is_calm || is_alone);
        let fingerprint = credentials.fingerprint();
        let mut started_with = observed.stateful_sets().filter_map(started_with);
        if started_with.all(|earlier| *earlier == fingerprint) {
            restarts::delay(writes, next.as_deref(), observed);
        }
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
