//! What all parts of the plan for a database with nodes read.

use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Pod, PodSpec},
};
use orlop_contract::postgres::SCOPE_LABEL;
use orlop_crds::Restore;

use super::{Names, validate::ValidatedPostgres};
use crate::{
    Observed,
    kinds::database::{
        agent::Agent,
        backup::{Backups, restores},
    },
    kube::{metadata, pod_status},
    tier::Tier,
};

#[derive(Clone, Copy)]
pub(crate) struct Pass<'a> {
    pub(super) tier: &'a Tier,
    pub(super) postgres: &'a ValidatedPostgres,
    pub(super) observed: &'a Observed,
}

impl<'a> Pass<'a> {
    pub(crate) const fn new(
        tier: &'a Tier,
        postgres: &'a ValidatedPostgres,
        observed: &'a Observed,
    ) -> Self {
        Self {
            tier,
            postgres,
            observed,
        }
    }

    pub(super) fn names(self) -> Names<'a> {
        Names(&self.tier.name)
    }

    pub(super) fn backups(self) -> Option<Backups<'a>> {
        Some(Backups {
            agent: Agent::Postgres,
            tier: self.tier,
            declared: self.postgres.backup.as_ref()?,
            pods: &self.postgres.pods,
            name: &self.tier.name,
            storage: (self.postgres.volumes.size(), self.postgres.volumes.class()),
            shards: 1,
            recorded: (&self.postgres.recorded).into(),
            observed: self.observed,
        })
    }

    pub(super) fn host(self, service: &str) -> String {
        self.tier.host(service, &self.postgres.cluster_domain)
    }

    pub(super) fn stateful_set(self, node: u8) -> Option<&'a StatefulSet> {
        self.observed.stateful_set(&self.names().node(node))
    }

    /// The pod that the StatefulSet of a node creates. The watched pods lack their spec.
    pub(super) fn pod_spec(self, node: u8) -> Option<&'a PodSpec> {
        self.stateful_set(node)?
            .spec
            .as_ref()?
            .template
            .spec
            .as_ref()
    }

    pub(super) fn pod(self, node: u8) -> Option<&'a Pod> {
        self.observed.pod(&self.names().pod(node))
    }

    /// Whether the node serves clients, and is not about to stop.
    pub(super) fn is_ready(self, node: u8) -> bool {
        let pod = self.pod(node);
        pod.is_some_and(|pod| {
            pod_status::is_ready(pod) && pod.metadata.deletion_timestamp.is_none()
        })
    }

    /// Whether node 0 has a StatefulSet without Patroni.
    pub(super) fn is_plain(self) -> bool {
        self.stateful_set(0).is_some_and(|set| {
            let pod = set
                .spec
                .as_ref()
                .and_then(|spec| spec.template.metadata.as_ref());
            pod.is_none_or(|pod| metadata::label(pod, SCOPE_LABEL).is_none())
        })
    }

    /// The nodes of the spec, and a removed standby that has the data for the next undo.
    pub(super) fn wanted(self) -> impl Iterator<Item = u8> + Clone + use<> {
        let next = restores::next(self.postgres.recorded.restore.as_ref(), self.observed);
        (0..=self.postgres.standbys).chain(next.and_then(|(restore, _)| self.node_of_undo(restore)))
    }

    /// The node with the old data that this Restore brings back.
    pub(super) fn node_of_undo(self, restore: &Restore) -> Option<u8> {
        let name = restores::old_data_of(restore)?;
        let mut old_data = self.postgres.recorded.old_data.iter();
        Some(old_data.find(|data| data.restore == *name)?.node)
    }

    /// The nodes that have a StatefulSet.
    pub(super) fn existing(self) -> impl Iterator<Item = u8> + use<'a> {
        Names::indices().filter(move |node| self.stateful_set(*node).is_some())
    }

    /// The nodes that have a pod.
    pub(super) fn with_pods(self) -> impl Iterator<Item = u8> + use<'a> {
        Names::indices().filter(move |node| self.pod(*node).is_some())
    }
}
