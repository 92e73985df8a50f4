//! MongoDB as the engine of a database: a replica set of 1, 3 or 5 members, or several as shards.
//!
//! Each node is a StatefulSet with one pod, in which only `mongod` or `mongos` runs. The members replace
//! a lost primary without the operator. The operator creates the replica sets and the user of the
//! clients, adds and removes members and shards, and restarts the pods in a safe order. A backup
//! server beside the nodes makes the backups, also without the operator, which executes the Restores.

mod backups;
mod binding;
mod build;
pub(super) mod external;
mod files;
mod first_record;
mod group;
mod layout;
mod plan;
mod restoring;
mod sharding;
mod status;
mod steps;
mod validate;

use jiff::Timestamp;
pub use orlop_contract::mongodb::DATABASE;

pub use self::layout::{SEEDS_MAX, parts, pod_name};
pub(super) use self::{
    binding::SCHEME,
    plan::plan,
    validate::{ValidatedMongoDb, validate},
};
use self::{
    group::{Group, Step},
    layout::Set,
};
use super::{
    agent::Agent,
    backup::{Backups, server},
    keys::Keys,
    lasting_records,
};
pub use crate::protocols::mongodb::{
    Address, Cluster, Command, Failure, Members, Node, Part, Primary as PrimaryView, Reading, Role,
    Work,
};
pub use crate::tier::nodes::NODES_MAX;
use crate::{
    Action, Kind, Needs, Object, ObjectName, Observed, Password, Sources,
    kube::pod_status,
    protocols::mongodb::{MongoDbSource, MongoDbTask},
    tier::{Credential, Credentials, Tier, nodes::Nodes},
};

pub const PORT: u16 = 27017;
/// User of the clients, in the database `admin`.
pub const USER: &str = "app";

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
    keys: Keys,
    observed: &'a Observed,
    now: Timestamp,
}

/// Name of the Secret with the certificate of the nodes.
#[must_use]
pub fn keys_name(tier: &str) -> String {
    format!("{tier}-mongo-keys")
}

impl ValidatedMongoDb {
    /// The Secrets and the claims of the nodes and of the backups.
    pub(super) fn unwatched(&self, observed: &Observed) -> Vec<ObjectName> {
        let tier = &self.nodes.tier;
        // A Secret is deleted only if it is read, so that continues until a removed server is gone.
        let has_server = self.backup.is_some()
            || observed
                .deployment(&Agent::MongoDb.server(&tier.name))
                .is_some();
        let own = has_server.then(|| Agent::MongoDb.keys(&tier.name));
        let of_store = self.backup.iter().flat_map(|it| server::secrets(&it.store));
        let secrets = [keys_name(&tier.name)]
            .into_iter()
            .chain(own)
            .chain(of_store);
        [ObjectName::secrets(secrets), self.claims(observed)].concat()
    }

    /// The claims to read. Those of the config servers keep their size, so only a restore needs them.
    fn claims(&self, observed: &Observed) -> Vec<ObjectName> {
        let shards =
            (0..self.shards.unwrap_or(1)).map(|it| layout::nodes(&self.nodes, Part::Shard(it)));
        let mut claims: Vec<_> = match self.claims_of_restore(observed) {
            Some(claims) => claims
                .iter()
                .map(|it| ObjectName::new(Kind::PersistentVolumeClaim, it))
                .collect(),
            None => shards.clone().flat_map(|it| it.claims(observed)).collect(),
        };
        let pods = shards.flat_map(|shard| (0..NODES_MAX).map(move |index| shard.pod_name(index)));
        claims.extend(lasting_records::claims_to_read(
            pods,
            &self.recorded,
            observed,
        ));
        claims.extend(self.backups(observed).and_then(Backups::claim_name));
        claims
    }

    pub(super) fn needs(&self, observed: &Observed) -> Needs {
        let (tier, domain) = (&self.nodes.tier, &self.nodes.cluster_domain);
        // One wildcard covers all future nodes.
        let nodes = format!("*.{}", tier.object_name("nodes"));
        let sources = Sources {
            mongodb: self.source(observed),
            agents: self.backup_source(),
            ..Sources::default()
        };
        Needs {
            certificate: Keys::missing_certificate(
                tier,
                &keys_name(&tier.name),
                &[nodes],
                domain,
                observed,
            ),
            ..sources.into()
        }
    }

    /// `None` until the certificate is stored: before that, each pass generates another one.
    fn source(&self, observed: &Observed) -> Option<MongoDbSource> {
        let (authority, identity) =
            Keys::stored_identity(&keys_name(&self.nodes.tier.name), observed)?;
        let addresses = |part| {
            let nodes = layout::nodes(&self.nodes, part);
            (0..layout::existing(&nodes, observed)).map(move |index| {
                let pod = nodes.pod_name(index);
                Address {
                    part,
                    index,
                    ip: observed.pod(&pod).and_then(pod_status::address),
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

impl<'a> Pass<'a> {
    fn new(
        mongodb: &'a ValidatedMongoDb,
        reading: Option<&'a Reading>,
        observed: &'a Observed,
        now: Timestamp,
    ) -> Self {
        let tier = &mongodb.nodes.tier;
        let keys = Keys::with_identity(keys_name(&tier.name), observed);
        let sets = |base: &Nodes| layout::sets(mongodb, base, reading, observed);
        let stateful_sets =
            |base: &Nodes| build::stateful_sets(&sets(base), &keys, mongodb.is_closed, observed);
        let base = if build::is_stopped_by_kernel(observed) {
            mongodb.nodes.clone()
        } else {
            mongodb.nodes.keep_rendering(observed, stateful_sets)
        };
        Self {
            mongodb,
            sets: sets(&base),
            base,
            reading,
            credentials: Credentials::of(tier, &CREDENTIALS, observed),
            keys,
            observed,
            now,
        }
    }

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

    fn have_primaries(&self) -> bool {
        let mut sets = self.sets.iter().filter(|it| it.part != Part::Routers);
        sets.all(|set| set.group.is_some_and(|it| it.leader().is_some()))
    }

    /// Drivers remember the highest election of a replica set, and a restore replaces that set. Those that
    /// connect to routers see no elections.
    fn least_term(&self) -> i64 {
        let recorded = &self.mongodb.recorded;
        let restore = recorded
            .restore
            .as_ref()
            .filter(|_| recorded.sharding.is_none());
        restore.and_then(|it| it.term).unwrap_or_default()
    }

    /// Whether clients can log in and reach their data.
    fn admits_clients(&self) -> bool {
        let first = self.set(Part::Shard(0)).and_then(|it| it.group?.leader());
        let credentials = match self.mongodb.shards {
            None => first.map(|it| &it.view.credentials),
            Some(_) => self
                .reading
                .and_then(|it| it.cluster.as_ref())
                .map(|it| &it.credentials),
        };
        let is_accepted = first.is_some_and(|it| it.view.term >= self.least_term());
        is_accepted
            && self.have_primaries()
            && credentials == Some(&Some(self.credentials.fingerprint()))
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

    /// The commands for the steps of the replica sets, one for a router, and those for the logs of members.
    fn actions(&self, steps: &[Option<Step>], for_router: Option<Command>) -> Vec<Action> {
        let of_sets = self.sets.iter().zip(steps);
        let of_sets = of_sets
            .filter_map(|(set, step)| Some((set.part, steps::command(self, set, (*step)?)?)));
        let router = self
            .reading
            .and_then(|it| it.cluster.as_ref())
            .map(|it| it.router);
        let commands = of_sets.chain(router.zip(for_router).map(|it| (Part::Routers, it)));
        let disk = self.base.with_reached_disk(self.observed).disk;
        let logs = self.reading.filter(|_| !self.mongodb.is_closed).into_iter();
        let commands = commands.chain(logs.flat_map(|reading| build::larger_logs(reading, disk)));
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
