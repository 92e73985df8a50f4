//! Status of a MongoDB that Orlop runs, and the root cause if it is not ready.

use jiff::Timestamp;
use orlop_crds::{
    BindingReference, DatabaseTierStatus, Reason, RootCause,
    database_tier::{EffectiveDatabase, Primary},
};

use super::{
    PORT,
    group::{Group, Step},
    protocol::{Node, Role},
};
use crate::{
    Kind, ObjectName, Observed, ReadFailure, Readiness,
    engine::ANSWER_AGE_MAX,
    isolation::{
        Peer, Pods,
        flows::{self, flow},
    },
    kinds::tier::{
        Volumes,
        nodes::{Nodes, ready_since},
    },
    kube::diagnosis::{self, Cause},
};

/// State of a MongoDB in one pass.
pub(super) struct View<'a> {
    pub(super) nodes: &'a Nodes,
    /// Number of nodes that must run.
    pub(super) count: u8,
    /// `None` without a recent reading.
    pub(super) group: Option<Group<'a>>,
    pub(super) observed: &'a Observed,
    pub(super) now: Timestamp,
}

impl View<'_> {
    pub(super) fn status(
        &self,
        endpoint: Option<String>,
        recorded: Option<&DatabaseTierStatus>,
    ) -> DatabaseTierStatus {
        let (nodes, tier) = (self.nodes, &self.nodes.tier);
        let reached = nodes.volumes.reached(self.observed);
        let primary = self.group.and_then(Group::leader).map(|leader| Primary {
            pod: nodes.pod_name(leader.node),
            since: (leader.members > 1).then(|| leader.view.since.clone()),
        });
        let ready = nodes.ready(nodes.wanted, self.observed).count();
        let current =
            |group: Group<'_>| (0..nodes.wanted).filter(|it| group.is_current(*it)).count();
        let working = self.group.map_or(ready, current).min(ready);
        let pods = &Pods::of(Kind::DatabaseTier, &tier.name);
        DatabaseTierStatus {
            summary: Some(format!("{working}/{}", nodes.wanted)),
            endpoint,
            binding: Some(BindingReference::of(&tier.name)),
            effective: Some(EffectiveDatabase {
                image: nodes.image.clone(),
                version: None,
                storage: reached.size,
                storage_class_name: reached.class,
                deletion: tier.deletion,
            }),
            primary: primary.or_else(|| recorded?.primary.clone()),
            flows: vec![
                flow(Peer::Clients, pods, [PORT]),
                flows::among(pods),
                flow(Peer::Operator, pods, [PORT]),
            ],
            ..DatabaseTierStatus::default()
        }
    }

    /// `None` after a restart of the operator, until the nodes were polled. `is_restarting`: whether a
    /// pod has an older template than the spec asks for.
    pub(super) fn readiness(&self, step: Option<Step>, is_restarting: bool) -> Option<Readiness> {
        let nodes = self.nodes;
        let conflict = self.group.and_then(|group| self.conflict(group));
        if let Some(cause) = conflict.or_else(|| self.missing_pod()) {
            return Some(cause.into());
        }
        let Some(group) = self.group else {
            let has_more = self.count > nodes.wanted;
            let detail = "the nodes have not answered yet";
            return (is_restarting || has_more)
                .then(|| nodes.tier.cause(Reason::Progressing, detail).into());
        };
        let Some(leader) = group.leader() else {
            return Some(self.without_primary(group).into());
        };
        let (reason, detail) = match step {
            Some(Step::SetUser) => (Reason::Starting, "the user of the clients is being set"),
            Some(Step::HandOver) => (Reason::Progressing, "the primary hands over to a secondary"),
            _ if leader.members < nodes.wanted => (
                Reason::Progressing,
                "members are added, one at a time, and each copies the data",
            ),
            _ if !group.is_complete() => (
                Reason::Degraded,
                "a member does not answer, is behind, or copies the data",
            ),
            _ if self.observed.stateful_sets().count() > nodes.wanted.into() => {
                (Reason::Progressing, "members are removed, one at a time")
            }
            _ if is_restarting => (Reason::Progressing, "the members restart, one at a time"),
            _ => {
                let remarks =
                    nodes.weak_point(self.observed) + &nodes.volumes.remarks(self.observed);
                return Some(Readiness::available(format!(
                    "{0} of {0} members are ready{remarks}",
                    nodes.wanted
                )));
            }
        };
        Some(nodes.tier.cause(reason, detail).into())
    }

    /// A node whose data keeps it out of the replica set. Only a user may delete that data.
    fn conflict(&self, group: Group<'_>) -> Option<RootCause> {
        (0..self.count).find_map(|node| {
            let message = if group.is_foreign(node) {
                "its volume has the data of another replica set"
            } else if group.role(node) == Some(&Role::TooStale) && group.leader().is_some() {
                "it was away for so long that no member has the changes that it lacks"
            } else {
                return None;
            };
            let pod = self.nodes.pod_name(node);
            let claim = Volumes::claim_of(&pod).name;
            let set = ObjectName::new(Kind::StatefulSet, &self.nodes.set_name(node));
            let (reason, message) = (Reason::DataConflict, message.to_owned());
            Some(RootCause {
                fix: format!(
                    "if nobody needs its data, run `kubectl delete pvc/{claim} pod/{pod}`, and it copies \
                     the data of the others"
                ),
                ..Cause { reason, message }.at(&self.nodes.tier.component, &set)
            })
        })
    }

    /// Why a pod fails, or that not all are ready.
    fn missing_pod(&self) -> Option<RootCause> {
        let (nodes, observed, count) = (self.nodes, self.observed, self.count);
        let pods: Vec<_> = (0..count)
            .filter_map(|node| observed.pod(&nodes.pod_name(node)))
            .collect();
        let failure = diagnosis::diagnose(None, &pods, observed, self.now);
        if let Some(Cause { reason, message }) = failure.filter(|it| it.reason != Reason::Starting)
        {
            return Some(
                nodes
                    .volumes
                    .explain(nodes.tier.cause(reason, message), observed),
            );
        }
        let ready = nodes.ready(count, observed).count();
        let works = ready > usize::from(count / 2) || self.group.and_then(Group::leader).is_some();
        let reason = if works {
            Reason::Degraded
        } else {
            Reason::Starting
        };
        let detail = format!("{ready} of {count} members are ready");
        (ready < count.into()).then(|| nodes.tier.cause(reason, detail))
    }

    /// The cause while all pods are ready, and none is the primary.
    fn without_primary(&self, group: Group<'_>) -> RootCause {
        let tier = &self.nodes.tier;
        let is_new = |since| self.now.duration_since(since) <= ANSWER_AGE_MAX;
        let has_new_pod = self
            .observed
            .pods
            .iter()
            .filter_map(ready_since)
            .any(is_new);
        let failure = |node: &Node| match node {
            Node::Silent(failure) => Some(failure.clone()),
            Node::Empty | Node::Configured { .. } => None,
        };
        let failures: Option<Vec<_>> = group.reading.values().map(failure).collect();
        match failures.as_ref().and_then(|all| all.first()) {
            _ if has_new_pod => tier.cause(Reason::Starting, "the members elect a primary"),
            Some(failure @ ReadFailure::CredentialsRefused(_)) => {
                tier.cause(Reason::CredentialsRefused, format!("MongoDB {failure}"))
            }
            Some(failure) => tier.cause(Reason::Unreachable, format!("MongoDB {failure}")),
            None if (0..self.count).all(|node| group.role(node) == Some(&Role::Removed)) => RootCause {
                fix: "use the volumes under their earlier name and namespace, and copy the data with `mongodump`".to_owned(),
                ..tier.cause(Reason::DataConflict, "the volumes are from a replica set with other host names")
            },
            None => tier.cause(Reason::Starting, "the members elect a primary, which needs a majority of them"),
        }
    }
}
