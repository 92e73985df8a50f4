//! Status of a MongoDB that Orlop runs, and the root cause if it is not ready.

use orlop_crds::{
    BindingReference, CommonStatus as _, ConditionType, DatabaseTierStatus, Fix, Reason, RootCause,
    database_tier::{EffectiveDatabase, Primary},
};

use super::{
    PORT, Pass, backups,
    group::{Group, Step},
    layout::{self, Set},
    sharding,
};
use crate::{
    Kind, ObjectName, ReadFailure, Readiness,
    diagnosis::{self, Cause},
    isolation::{
        Peer, Pods,
        flows::{self, flow},
    },
    kube::pod_status,
    protocols::{
        ANSWER_AGE_MAX,
        mongodb::{Node, Part, Role},
    },
    tier::Volumes,
};

/// All fields but the endpoint.
pub(super) fn of(pass: &Pass<'_>) -> DatabaseTierStatus {
    let (base, tier) = (&pass.base, pass.tier());
    let reached = base.volumes.reached(pass.observed);
    let leader = pass.set(Part::Shard(0)).and_then(|it| it.group?.leader());
    let primary = leader.map(|leader| Primary {
        pod: base.pod_name(leader.node),
        since: (leader.members > 1).then(|| leader.view.since.clone()),
    });
    let working = |set: &Set<'_>| {
        let ready = set.nodes.ready(set.nodes.wanted, pass.observed).count();
        let current = |group: Group<'_>| {
            (0..set.nodes.wanted)
                .filter(|it| group.is_current(*it))
                .count()
        };
        set.group.map_or(ready, current).min(ready)
    };
    let working: usize = declared(pass).map(working).sum();
    let pods = &Pods::of(Kind::DatabaseTier, &tier.name);
    DatabaseTierStatus {
        summary: Some(format!("{working}/{}", wanted(pass))),
        binding: Some(BindingReference::of(&tier.name)),
        effective: Some(EffectiveDatabase {
            image: base.image.clone(),
            version: None,
            storage: reached.size,
            storage_class_name: reached.class,
            deletion: tier.deletion,
        }),
        primary: primary.or_else(|| pass.mongodb.recorded.primary.clone()),
        sharding: sharding::status(pass),
        flows: vec![
            flow(Peer::Clients, pods, [PORT]),
            flows::among(pods),
            flow(Peer::Operator, pods, [PORT]),
        ]
        .into_iter()
        .chain(backups::flows(pass.mongodb))
        .collect(),
        ..DatabaseTierStatus::default()
    }
}

/// `None` after a restart of the operator, until the nodes were polled. `of_shards`: why the shards are
/// not as declared. `is_restarting`: whether a pod has an older template than the spec asks for.
pub(super) fn readiness(
    pass: &Pass<'_>,
    steps: &[Option<Step>],
    of_shards: Option<RootCause>,
    is_restarting: bool,
) -> Option<Readiness> {
    let (tier, mongodb) = (pass.tier(), pass.mongodb);
    let views = || pass.sets.iter().map(|set| View { pass, set });
    let conflict = views().find_map(View::conflict);
    if let Some(cause) = conflict.or_else(|| {
        views()
            .filter_map(View::missing_pod)
            .min_by_key(|it| it.reason)
    }) {
        return Some(cause.into());
    }
    let has_more = pass.observed.stateful_sets().count() > wanted(pass);
    let progressing = |detail| tier.cause(Reason::Progressing, detail);
    let Some(reading) = pass.reading else {
        let ready = mongodb.recorded.condition(ConditionType::Ready);
        let is_changed = is_restarting
            || has_more
            || ready.is_none_or(|it| it.observed_generation != mongodb.generation);
        return is_changed.then(|| progressing("the nodes have not answered yet").into());
    };
    let of_sets = views()
        .zip(steps)
        .find_map(|(view, step)| view.of_members(*step));
    let silent = || tier.cause(Reason::Starting, "the routers do not answer yet");
    let cause = of_sets
        .or_else(|| (mongodb.shards.is_some() && reading.cluster.is_none()).then(silent))
        .or_else(|| is_restarting.then(|| progressing("the pods restart, one at a time")))
        .or(of_shards)
        .or_else(|| has_more.then(|| progressing("the pods of removed nodes are being deleted")));
    if let Some(cause) = cause {
        return Some(cause.into());
    }
    let mut weak_points = pass
        .sets
        .iter()
        .map(|set| set.nodes.weak_point(pass.observed));
    let remarks = weak_points.find(|it| !it.is_empty()).unwrap_or_default()
        + &pass.base.volumes.remarks(pass.observed);
    let shards = mongodb
        .shards
        .map_or_default(|it| format!(", shards: {it}"));
    Some(Readiness::available(format!(
        "{0} of {0} nodes are ready{shards}{remarks}",
        wanted(pass)
    )))
}

/// Number of the nodes that the spec asks for.
fn wanted(pass: &Pass<'_>) -> usize {
    declared(pass)
        .map(|set| usize::from(set.nodes.wanted))
        .sum()
}

/// The parts without the shards that leave.
fn declared<'a>(pass: &'a Pass<'a>) -> impl Iterator<Item = &'a Set<'a>> {
    let parts = layout::parts(pass.mongodb.shards);
    pass.sets
        .iter()
        .filter(move |set| parts.contains(&set.part))
}

/// One part in one pass.
#[derive(Clone, Copy)]
struct View<'a> {
    pass: &'a Pass<'a>,
    set: &'a Set<'a>,
}

impl View<'_> {
    /// With shards, the detail starts with the name of the part.
    fn cause(self, reason: Reason, detail: &str) -> RootCause {
        self.blamed(Cause::new(reason, detail.to_owned()))
    }

    /// With shards, the sentence starts with the name of the part.
    fn blamed(self, cause: Cause) -> RootCause {
        let cause = match self.pass.mongodb.shards {
            Some(_) => cause.reworded(|message| format!("{}: {message}", self.set.part.name())),
            None => cause,
        };
        self.pass.tier().blamed(cause)
    }

    /// Volumes whose data keeps the part from working. Only a user may delete or replace them.
    fn conflict(self) -> Option<RootCause> {
        let (set, group) = (self.set, self.set.group?);
        let conflict = |detail, fix| Some(self.cause(Reason::DataConflict, detail).with_fix(fix));
        let first = self
            .pass
            .set(Part::Shard(0))
            .and_then(|it| it.group?.leader());
        let cluster = self.pass.reading.and_then(|it| it.cluster.as_ref());
        let has_existed = match set.part {
            Part::Shard(index) => cluster.is_some_and(|it| index < it.shards),
            Part::Config | Part::Routers => first.is_some_and(|it| it.view.was_shard),
        };
        if has_existed && group.are_empty(set.count) {
            return conflict(
                "all its volumes are empty, but the other parts of the database need their data",
                Fix::outside("bring back one of these volumes, or create a Restore"),
            );
        }
        if self.pass.lacks_routers(set) {
            return conflict(
                "the volumes are those of a shard, and may have only a part of the data",
                Fix::change("spec.mongodb.shards", "set `mongodb.shards`"),
            );
        }
        (0..set.count).find_map(|node| self.conflict_of_node(group, node))
    }

    fn conflict_of_node(self, group: Group<'_>, node: u8) -> Option<RootCause> {
        let message = if group.is_foreign(node) {
            "its volume has the data of another replica set"
        } else if group.role(node) == Some(&Role::TooStale) && group.leader().is_some() {
            "it was away for so long that no member has the changes that it lacks"
        } else {
            return None;
        };
        let nodes = &self.set.nodes;
        let pod = nodes.pod_name(node);
        let claim = Volumes::claim_of(&pod).name;
        let set = ObjectName::new(Kind::StatefulSet, &nodes.set_name(node));
        let (reason, message) = (Reason::DataConflict, message.to_owned());
        let command = format!("kubectl delete pvc/{claim} pod/{pod}");
        let sentence = format!(
            "if nobody needs its data, run `{command}`, and it copies the data of the others"
        );
        Some(
            Cause::new(reason, message)
                .at(&nodes.tier.component, &set)
                .with_fix(Fix::run([command], sentence)),
        )
    }

    /// Why a pod fails, or that not all are ready.
    fn missing_pod(self) -> Option<RootCause> {
        let (Set { nodes, count, .. }, observed) = (self.set, self.pass.observed);
        let diagnose = |node| {
            let events =
                observed.events_of(&ObjectName::new(Kind::StatefulSet, &nodes.set_name(node)));
            let pod = Vec::from_iter(observed.pod(&nodes.pod_name(node)));
            diagnosis::diagnose(None, &pod, &events, self.pass.now)
        };
        let failure = (0..*count).filter_map(diagnose).min();
        // The port of a node opens only after its recovery, and that of a router only with the config servers.
        let is_slow = |it: &Cause| matches!(it.reason, Reason::Starting | Reason::ProbeFailing);
        if let Some(cause) = failure.filter(|it| !is_slow(it)) {
            return Some(nodes.volumes.explain(self.blamed(cause), observed));
        }
        let ready = nodes.ready(*count, observed).count();
        let works = self
            .set
            .group
            .map_or(ready > usize::from(count / 2), |it| it.leader().is_some());
        let reason = if works {
            Reason::Degraded
        } else {
            Reason::Starting
        };
        (ready < usize::from(*count))
            .then(|| self.cause(reason, &format!("{ready} of {count} nodes are ready")))
    }

    /// Why a replica set with ready pods is not as declared.
    fn of_members(self, step: Option<Step>) -> Option<RootCause> {
        let group = self.set.group?;
        let Some(leader) = group.leader() else {
            return Some(self.without_primary(group));
        };
        let wanted = self.set.nodes.wanted;
        let copy = group
            .copy_percent()
            .map(|percent| format!("a member has copied {percent} % of the data"));
        let (reason, detail) = match step {
            Some(Step::SetUser) => (Reason::Starting, "the user of the clients is being set"),
            Some(Step::RaiseTerm) => (
                Reason::Starting,
                "the members elect a primary that all drivers accept",
            ),
            Some(Step::HandOver) => (Reason::Progressing, "the primary hands over to a secondary"),
            _ if leader.members < wanted => (
                Reason::Progressing,
                "members are added, one at a time, and each copies the data",
            ),
            _ if !group.is_complete() => (
                Reason::Degraded,
                "a member does not answer, is behind, or copies the data",
            ),
            _ if leader.members > wanted => {
                (Reason::Progressing, "members are removed, one at a time")
            }
            _ => return None,
        };
        Some(self.cause(reason, copy.as_deref().unwrap_or(detail)))
    }

    fn without_primary(self, group: Group<'_>) -> RootCause {
        let recently = self.pass.now - ANSWER_AGE_MAX;
        let has_new_pod = pod_status::readiness_changed_since(&self.pass.observed.pods, recently);
        let failure = |node: &Node| match node {
            Node::Silent(failure) => Some(failure.clone()),
            Node::Empty | Node::Configured { .. } => None,
        };
        let failures: Option<Vec<_>> = group.reading.values().map(failure).collect();
        let are_removed = (0..self.set.count).all(|node| group.role(node) == Some(&Role::Removed));
        match failures
            .as_ref()
            .and_then(|all| all.first())
            .filter(|_| !has_new_pod)
        {
            Some(failure @ ReadFailure::CredentialsRefused(_)) => {
                self.cause(Reason::CredentialsRefused, &format!("MongoDB {failure}"))
            }
            Some(failure) => self.cause(Reason::Unreachable, &format!("MongoDB {failure}")),
            None if are_removed && !has_new_pod => {
                let detail = "the volumes are from a replica set with other host names";
                let fix = "use the volumes under their earlier name and namespace, and copy the data with `mongodump`";
                self.cause(Reason::DataConflict, detail)
                    .with_fix(Fix::outside(fix))
            }
            None => self.cause(
                Reason::Starting,
                "the members elect a primary, which needs a majority of them",
            ),
        }
    }
}
