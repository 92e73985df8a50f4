//! MongoDB as the engine of a database: a replica set of 1, 3 or 5 members, or several as shards.
//!
//! Each node is a StatefulSet with one pod, in which only `mongod` or `mongos` runs. The members replace
//! a lost primary without the operator. The operator creates the replica sets and the user of the
//! clients, adds and removes members and shards, and restarts the pods in a safe order.

mod binding;
mod build;
pub(super) mod external;
mod group;
mod layout;
pub(crate) mod protocol;
mod sharding;
mod status;
mod steps;
mod validate;

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::api::apps::v1::StatefulSet;
use orlop_crds::{DatabaseTierStatus, Reason};
use serde_json::Value;

pub(crate) use self::binding::directory;
pub(super) use self::{
    binding::SCHEME,
    validate::{ValidatedMongoDb, validate},
};
use self::{
    group::{Group, Step},
    layout::Set,
    protocol::{MongoDbSource, MongoDbTask},
};
pub use self::{
    layout::{SEEDS_MAX, parts, pod_name},
    protocol::{
        Address, Cluster, Command, Failure, Members, Node, Part, Primary as PrimaryView, Reading,
        Role, Work,
    },
};
use super::keys::Keys;
pub use crate::kinds::tier::nodes::NODES_MAX;
use crate::{
    Action, Kind, Object, ObjectName, Observed, Password, Report, Writes,
    engine::{present_reason, soon},
    kinds::tier::{self, Credential, Credentials, Tier, nodes::Nodes, restarts},
    kube::{diagnosis, labels},
};

pub const PORT: u16 = 27017;
/// User of the clients, in the database `admin`.
pub const USER: &str = "app";
/// Database in the address. Clients may use others too.
pub const DATABASE: &str = "app";

/// Key of the password of the clients, in the binding and in the Secret with all credentials.
const PASSWORD: &str = "password";
const CREDENTIALS: [Credential; 1] = [Credential {
    key: PASSWORD,
    published: Some(PASSWORD),
}];

/// What all parts of the plan for a MongoDB read.
struct Pass<'a> {
    mongodb: &'a ValidatedMongoDb,
    /// The nodes of the first shard, with the image that all pods get.
    base: Nodes,
    sets: Vec<Set<'a>>,
    /// `None` without a recent one.
    reading: Option<&'a Reading>,
    credentials: Credentials,
    observed: &'a Observed,
    now: Timestamp,
}

/// Name of the Secret with the certificate of the nodes.
pub(super) fn keys_name(tier: &Tier) -> String {
    tier.object_name("mongo-keys")
}

impl ValidatedMongoDb {
    /// The claims to read. Those of the config servers keep their size.
    pub(super) fn claims(&self, observed: &Observed) -> Vec<ObjectName> {
        let shards =
            (0..self.shards.unwrap_or(1)).map(|it| layout::nodes(&self.nodes, Part::Shard(it)));
        shards.flat_map(|it| it.claims(observed)).collect()
    }

    /// Host names for a new certificate, unless one is stored. One wildcard covers all future nodes.
    pub(super) fn missing_certificate(&self, observed: &Observed) -> Option<Vec<String>> {
        let (tier, domain) = (&self.nodes.tier, &self.nodes.cluster_domain);
        let nodes = format!("*.{}", tier.object_name("nodes"));
        Keys::missing_certificate(tier, &keys_name(tier), &[nodes], domain, observed)
    }

    /// `None` until the certificate is stored: before that, each pass generates another one.
    pub(super) fn source(&self, observed: &Observed) -> Option<MongoDbSource> {
        let (authority, identity) = Keys::stored_identity(&keys_name(&self.nodes.tier), observed)?;
        let addresses = |part| {
            let nodes = layout::nodes(&self.nodes, part);
            (0..layout::existing(&nodes, observed)).map(move |index| {
                let pod = nodes.pod_name(index);
                Address {
                    part,
                    index,
                    ip: observed.pod(&pod).and_then(diagnosis::address),
                    pod,
                }
            })
        };
        let shards = self
            .shards
            .map(|_| layout::existing_shards(&self.nodes, observed));
        let sharding = self.recorded.sharding.as_ref();
        Some(MongoDbSource {
            nodes: parts(shards).into_iter().flat_map(addresses).collect(),
            authority,
            identity,
            collections: self
                .collections
                .iter()
                .map(|(name, _)| name.clone())
                .collect(),
            looks_for_clients: self.shards > Some(1)
                && sharding.is_some_and(|it| it.converted && it.shards < 2),
        })
    }
}

pub(super) fn plan(
    mongodb: &ValidatedMongoDb,
    observed: &Observed,
    now: Timestamp,
) -> Report<DatabaseTierStatus> {
    let (tier, recorded) = (&mongodb.nodes.tier, Some(&mongodb.recorded));
    let reading = observed
        .snapshots
        .mongodb
        .as_ref()
        .and_then(|it| it.recent(now));
    let keys = Keys::with_identity(keys_name(tier), observed);
    let config = keys.fingerprint(&Value::Null);
    let sets = |base: &Nodes| layout::sets(mongodb, base, reading, observed);
    let stateful_sets = |sets: &[Set<'_>]| build::stateful_sets(sets, (&keys, &config), observed);
    let base = mongodb
        .nodes
        .keep_rendering(observed, |base| stateful_sets(&sets(base)));
    let credentials = Credentials::of(tier, &CREDENTIALS, observed);
    let pass = &Pass {
        mongodb,
        sets: sets(&base),
        base,
        reading,
        credentials,
        observed,
        now,
    };

    let mut status = status::of(pass);
    let entry = pass.set(
        status
            .sharding
            .as_ref()
            .map_or(Part::Shard(0), |_| Part::Routers),
    );
    let entries =
        entry.map(|it| binding::of_own(it, pass.credentials.get(PASSWORD), keys.authority()));
    status.endpoint = entries
        .as_ref()
        .and_then(|it| binding::endpoint(it.get(binding::URI)?));
    let mut objects = vec![
        pass.credentials.auth(tier, BTreeMap::new()).into(),
        keys.secret(tier).into(),
    ];
    objects.extend(entries.map(|it| tier::binding(tier, it).into()));
    objects.push(tier::headless(tier, None, &build::PORTS).into());
    objects.extend(stateful_sets(&pass.sets).into_iter().map(Object::from));
    let keep = pass.add_budgets(&mut objects);
    let mut writes = Writes::new(objects, keep, recorded, observed);

    let restarts = restarts::of(&writes, observed);
    let steps = steps::of(pass, &restarts);
    // With a new certificate, a restarted node could not reach the others.
    if observed.stateful_sets().all(|set| has_config(set, &config)) {
        restarts::delay_unless(&mut writes, |pod| pass.may_restart(pod, &steps), observed);
    }
    let is_restarting = restarts.is_running || !restarts.outdated.is_empty();
    let were_ready = pass.sets.iter().all(|set| pass.were_ready(set));
    let cluster = reading.and_then(|it| it.cluster.as_ref());
    let todo = cluster.and_then(|it| sharding::todo(pass, it, were_ready && !is_restarting));
    let (of_shards, command) = todo.map_or((None, None), |it| (Some(it.cause), it.command));
    let actions = pass.actions(&steps, command);
    // A refused write stops the commands of its pass, and an expansion may be refused for ever.
    if actions.is_empty() {
        writes.list.extend(pass.base.volumes.writes(tier, observed));
    }
    let readiness = status::readiness(pass, &steps, of_shards, is_restarting);
    // Failed probes are not watched, and an answer becomes newer than the start of a pod without a change.
    let is_settled =
        were_ready && present_reason(readiness.as_ref(), recorded) == Some(Reason::Available);
    Report {
        actions,
        wake_at: (!is_settled).then(|| soon(now)),
        ..Report::new(status, readiness, writes)
    }
}

impl<'a> Pass<'a> {
    fn tier(&self) -> &Tier {
        &self.base.tier
    }

    fn set(&self, part: Part) -> Option<&Set<'a>> {
        self.sets.iter().find(|it| it.part == part)
    }

    /// Whether all pods of a part are ready, and were so before the last answer.
    fn were_ready(&self, set: &Set<'_>) -> bool {
        let answer = self
            .observed
            .snapshots
            .mongodb
            .as_ref()
            .and_then(|it| it.answer.as_ref());
        answer.is_some_and(|it| set.nodes.were_ready(set.count, it.at, self.observed))
    }

    /// Whether the spec has no shards, but the volumes are those of a shard, with a part of the data.
    fn lacks_routers(&self, set: &Set<'_>) -> bool {
        self.mongodb.shards.is_none()
            && set
                .group
                .and_then(Group::leader)
                .is_some_and(|it| it.view.was_shard)
    }

    fn set_user(&self) -> Command {
        Command::SetUser {
            password: Password::new(self.credentials.get(PASSWORD).to_owned()),
            fingerprint: self.credentials.fingerprint(),
        }
    }

    /// A single node has nothing to wait for.
    fn may_restart(&self, pod: &str, steps: &[Option<Step>]) -> bool {
        self.sets.iter().zip(steps).any(|(set, step)| match step {
            Some(Step::Restart(node)) => set.nodes.pod_name(*node) == pod,
            _ => set.count == 1 && set.nodes.pod_name(0) == pod,
        })
    }

    /// Adds a disruption budget for each part with several nodes. That of a single one would keep its
    /// Kubernetes node from being drained. Returns the names of the budgets that stay as they are, because
    /// the nodes were not polled yet.
    fn add_budgets(&self, objects: &mut Vec<Object>) -> Vec<ObjectName> {
        let mut kept = Vec::new();
        for set in self.sets.iter().filter(|it| it.count > 1) {
            let name = ObjectName::new(Kind::PodDisruptionBudget, &set.nodes.name);
            if self.observed.snapshots.mongodb.is_none()
                && self.observed.get(name.kind, &name.name).is_some()
            {
                kept.push(name);
            } else {
                let has_data =
                    set.part == Part::Routers || set.group.is_some_and(Group::is_complete);
                let is_complete = has_data && self.were_ready(set);
                objects.push(
                    set.nodes
                        .budget(set.count, Some(&set.part.name()), is_complete)
                        .into(),
                );
            }
        }
        kept
    }

    /// The commands for the steps of the replica sets, and one for a router.
    fn actions(&self, steps: &[Option<Step>], for_router: Option<Command>) -> Vec<Action> {
        let of_sets = self.sets.iter().zip(steps);
        let of_sets = of_sets
            .filter_map(|(set, step)| Some((set.part, steps::command(self, set, (*step)?)?)));
        let router = self
            .reading
            .and_then(|it| it.cluster.as_ref())
            .map(|it| it.router);
        let commands = of_sets.chain(router.zip(for_router).map(|it| (Part::Routers, it)));
        let action = |(part, (node, command))| {
            let source = self.mongodb.source(self.observed)?;
            Some(Action::MongoDb(Box::new(MongoDbTask {
                source,
                part,
                node,
                command,
            })))
        };
        commands.filter_map(action).collect()
    }
}

fn has_config(set: &StatefulSet, config: &str) -> bool {
    let annotations = set
        .spec
        .as_ref()
        .and_then(|it| it.template.metadata.as_ref()?.annotations.as_ref());
    annotations
        .and_then(|all| all.get(labels::CONFIG))
        .is_some_and(|it| it == config)
}
