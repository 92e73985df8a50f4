//! MongoDB as the engine of a database: a replica set of 1, 3 or 5 members.
//!
//! Each node is a StatefulSet with one pod, in which only `mongod` runs. The members replace a lost
//! primary without the operator. The operator creates the replica set and the user of the clients,
//! adds and removes members, and restarts them in a safe order.

mod binding;
mod build;
pub(super) mod external;
mod group;
pub(crate) mod protocol;
mod status;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use k8s_openapi::api::apps::v1::StatefulSet;
use orlop_crds::{
    DatabaseTier, DatabaseTierStatus, Reason,
    database_tier::{MongoDb, Primary},
};
use serde_json::Value;

pub(super) use self::binding::SCHEME;
pub(crate) use self::binding::directory;
pub use self::protocol::{Address, Command, Node, Primary as PrimaryView, Reading, Role};
use self::{
    group::{Goal, Group, Step},
    protocol::{MongoDbSource, MongoDbTask},
    status::View,
};
use super::keys::Keys;
use crate::{
    Action, Invalid, Kind, Object, ObjectName, Observed, Password, Report, Settings, Writes,
    engine::{present_reason, soon},
    kinds::tier::{
        self, Credential, Credentials, Storage, Tier,
        nodes::{self, NodeSettings, Nodes, Recorded},
        restarts,
    },
    kube::{diagnosis, labels},
};

pub use crate::kinds::tier::nodes::NODES_MAX;

pub const PORT: u16 = 27017;
/// Name of the replica set. Its certificate keeps it apart from all others.
pub const SET_NAME: &str = "rs0";
/// User of the clients, in the database `admin`.
pub const USER: &str = "app";
/// Database in the address. Clients may use others too.
pub const DATABASE: &str = "app";
/// Key of the password of the clients, in the binding and in the Secret with all credentials.
pub const PASSWORD: &str = "password";

const CREDENTIALS: [Credential; 1] = [Credential {
    key: PASSWORD,
    published: Some(PASSWORD),
}];
/// Node 1 of the database `reviews` is `reviews-mongo1`.
const WORD: &str = "mongo";
/// An idle `mongod` uses 210 MiB, and its smallest cache has 256 MiB.
const MEMORY_MIN: u64 = 512 << 20;

/// MongoDB that Orlop runs.
#[derive(Clone, Debug)]
pub(super) struct ValidatedMongoDb {
    pub(super) nodes: Nodes,
    /// Value of the annotation that asks for a switchover.
    switchover: Option<String>,
}

/// Name of the pod of a node.
#[must_use]
pub fn pod_name(database: &str, index: u8) -> String {
    format!("{}-0", nodes::set_name(database, WORD, index))
}

pub(super) fn validate(
    object: &DatabaseTier,
    declared: &MongoDb,
    tier: &Tier,
    settings: &Settings,
) -> Result<ValidatedMongoDb, Invalid> {
    let MongoDb {
        image,
        members: _,
        storage,
        storage_class_name,
        resources,
    } = declared;
    if object.spec.backup.is_some() {
        let message =
            "must not be set with `mongodb`, because Orlop makes backups only of PostgreSQL";
        return Err(Invalid::new("spec.backup", message));
    }
    let node_settings = NodeSettings {
        field: "spec.mongodb",
        word: WORD,
        image: (image.as_ref(), &settings.images.mongodb),
        count: ("members", declared.members(), &[1, 3, 5]),
        storage: (storage.as_ref(), MongoDb::DEFAULT_STORAGE),
        class: storage_class_name.as_ref(),
        resources: resources.as_ref(),
        default_memory: "1Gi",
    };
    let effective = object.status.as_ref().and_then(|it| it.effective.as_ref());
    let recorded = effective.map(|it| Recorded {
        image: &it.image,
        storage: Storage::new(&it.storage, it.storage_class_name.as_ref()),
        // MongoDB has the list of the members, and node 0 is always in it.
        members: 1,
    });
    let nodes = node_settings.validate(tier, recorded, &object.spec.pods, settings)?;
    let limit = resources
        .as_ref()
        .and_then(|it| it.limits.as_ref()?.memory.as_ref());
    if limit.is_some() && nodes.memory < MEMORY_MIN {
        let message =
            "must be at least 512Mi, because MongoDB needs that for itself and its smallest cache";
        return Err(Invalid::new(
            "spec.mongodb.resources.limits.memory",
            message,
        ));
    }
    let annotations = object.metadata.annotations.as_ref();
    let switchover = annotations.and_then(|it| it.get(Primary::SWITCHOVER_ANNOTATION));
    Ok(ValidatedMongoDb {
        nodes,
        switchover: switchover.cloned(),
    })
}

/// Name of the Secret with the certificate of the nodes.
pub(super) fn keys_name(tier: &Tier) -> String {
    tier.object_name("mongo-keys")
}

/// Host names for a new certificate, unless one is stored. One wildcard covers all future members.
pub(super) fn missing_certificate(nodes: &Nodes, observed: &Observed) -> Option<Vec<String>> {
    let (tier, domain) = (&nodes.tier, &nodes.cluster_domain);
    let members = format!("*.{}", tier.object_name("nodes"));
    Keys::missing_certificate(tier, &keys_name(tier), &[members], domain, observed)
}

/// `None` until the certificate is stored: before that, each pass generates another one.
pub(super) fn source(nodes: &Nodes, observed: &Observed) -> Option<MongoDbSource> {
    let (authority, identity) = Keys::stored_identity(&keys_name(&nodes.tier), observed)?;
    let address = |index| {
        let pod = nodes.pod_name(index);
        Address {
            index,
            ip: observed.pod(&pod).and_then(diagnosis::address),
            pod,
        }
    };
    Some(MongoDbSource {
        nodes: (0..existing(nodes, observed)).map(address).collect(),
        authority,
        identity,
    })
}

pub(super) fn plan(
    mongodb: &ValidatedMongoDb,
    recorded: Option<&DatabaseTierStatus>,
    observed: &Observed,
    now: Timestamp,
) -> Report<DatabaseTierStatus> {
    let (declared, tier) = (&mongodb.nodes, &mongodb.nodes.tier);
    let snapshot = observed.snapshots.mongodb.as_ref();
    let group = snapshot
        .and_then(|it| it.recent(now))
        .map(|reading| Group { reading });
    let (existing, has_run) = (
        existing(declared, observed),
        recorded.is_some_and(|it| it.primary.is_some()),
    );
    let count = group.map_or(existing, |it| it.nodes(declared.wanted, existing, has_run));
    let count = count.clamp(declared.wanted, NODES_MAX);

    let keys = Keys::with_identity(keys_name(tier), observed);
    let config = keys.fingerprint(&Value::Null);
    let sets = |nodes: &Nodes| build::stateful_sets(nodes, count, (&keys, &config), observed);
    let nodes = &declared.keep_rendering(observed, sets);
    let view = View {
        nodes,
        count,
        group,
        observed,
        now,
    };
    let credentials = Credentials::of(tier, &CREDENTIALS, observed);
    let entries = binding::of_own(nodes, credentials.get(PASSWORD), keys.authority());
    let endpoint = entries
        .get(binding::URI)
        .and_then(|it| binding::endpoint(it));
    let mut objects = vec![
        credentials.auth(tier, BTreeMap::new()).into(),
        keys.secret(tier).into(),
        tier::binding(tier, entries).into(),
        tier::headless(tier, build::ROLE, &build::PORTS).into(),
    ];
    objects.extend(sets(nodes).into_iter().map(Object::from));
    let answered = snapshot.and_then(|it| it.answer.as_ref());
    let were_ready = answered.is_some_and(|it| nodes.were_ready(count, it.at, observed));
    let (budget, keep) = budget(&view, were_ready);
    objects.extend(budget);
    let mut writes = Writes::new(objects, keep, recorded, observed);

    let restarts = restarts::of(&writes, observed);
    let outdated: BTreeSet<_> = (0..count)
        .filter(|it| restarts.outdated.contains(&nodes.pod_name(*it)))
        .collect();
    let goal = Goal {
        members: nodes.wanted,
        nodes: count,
        credentials: &credentials.fingerprint(),
        switchover: mongodb.switchover.as_deref(),
        outdated: &outdated,
        is_calm: were_ready && !restarts.is_running,
    };
    let step = group.and_then(|it| it.step(&goal));
    // With a new certificate, a restarted member could not reach the others.
    if count > 1 && observed.stateful_sets().all(|set| has_config(set, &config)) {
        let allowed = (0..count).find(|node| step == Some(Step::Restart(*node)));
        restarts::delay(
            &mut writes,
            allowed.map(|it| nodes.pod_name(it)).as_deref(),
            observed,
        );
    }
    let task = step.and_then(|step| task(&view, step, &credentials));
    // A refused write stops the commands of its pass, and an expansion may be refused for ever.
    if task.is_none() {
        writes.list.extend(nodes.volumes.writes(tier, observed));
    }
    let readiness = view.readiness(step, !outdated.is_empty() || restarts.is_running);
    // Failed probes are not watched, and an answer becomes newer than the start of a pod without a change.
    let is_settled =
        present_reason(readiness.as_ref(), recorded) == Some(Reason::Available) && were_ready;
    Report {
        actions: Vec::from_iter(task.map(|it| Action::MongoDb(Box::new(it)))),
        wake_at: (!is_settled).then(|| soon(now)),
        ..Report::new(view.status(endpoint, recorded), readiness, writes)
    }
}

/// The disruption budget, or its name if the existing one must stay. After a restart of the operator it
/// stays until the first poll.
fn budget(view: &View<'_>, were_ready: bool) -> (Option<Object>, Option<ObjectName>) {
    let (nodes, name) = (view.nodes, &view.nodes.tier.name);
    let exists = view.observed.get(Kind::PodDisruptionBudget, name).is_some();
    if view.count == 1 {
        // A budget would keep its Kubernetes node from being drained.
        (None, None)
    } else if exists && view.observed.snapshots.mongodb.is_none() {
        (None, Some(ObjectName::new(Kind::PodDisruptionBudget, name)))
    } else {
        let is_complete = were_ready && view.group.is_some_and(Group::is_complete);
        (
            Some(nodes.budget(view.count, build::ROLE, is_complete).into()),
            None,
        )
    }
}

/// `None` for a step that is no command.
fn task(view: &View<'_>, step: Step, credentials: &Credentials) -> Option<MongoDbTask> {
    let hosts = |count: u8| (0..count).map(|node| member(view.nodes, node)).collect();
    let leader = view.group?.leader();
    let command = match step {
        Step::Initiate => Command::Initiate {
            hosts: hosts(view.nodes.wanted),
        },
        Step::SetUser => Command::SetUser {
            password: Password::new(credentials.get(PASSWORD).to_owned()),
            fingerprint: credentials.fingerprint(),
        },
        Step::Resize(members) => Command::Reconfigure {
            version: leader?.view.version,
            hosts: hosts(members),
        },
        Step::HandOver => Command::StepDown {
            term: leader?.view.term,
        },
        Step::Restart(_) => return None,
    };
    Some(MongoDbTask {
        source: source(view.nodes, view.observed)?,
        node: leader.map_or(0, |it| it.node),
        command,
    })
}

/// Host and port of a node, as the members and the clients know it.
fn member(nodes: &Nodes, index: u8) -> String {
    format!("{}:{PORT}", nodes.host(index))
}

/// Number of the nodes up to the last one with a StatefulSet.
fn existing(nodes: &Nodes, observed: &Observed) -> u8 {
    let last = (0..NODES_MAX).rfind(|it| observed.stateful_set(&nodes.set_name(*it)).is_some());
    last.map_or(0, |it| it + 1)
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
