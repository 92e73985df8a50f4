//! The order in which shards are added and removed. Each replica set of this model has one member, and each
//! pod is ready at once.

use std::collections::{BTreeMap, BTreeSet};

use orlop_crds::{DatabaseTier, Reason};
use orlop_plan::{
    Action, Kind, Object,
    mongodb::{self, Cluster, Command, Failure, Node, Part, PrimaryView, Reading, Role},
};
use serde_json::{Value, json};

use super::model::Model;
use crate::{
    environments::World,
    tier::{Simulation, answer},
};

pub(super) struct Shards {
    pub(super) simulation: Simulation<DatabaseTier>,
    /// The replica sets that are initiated.
    pub(super) sets: BTreeMap<Part, PrimaryView>,
    pub(super) cluster: Cluster,
    has_direct_clients: bool,
}

impl Shards {
    /// A database that has run without shards.
    pub(super) fn plain() -> Self {
        let simulation = Model::settled(1).simulation;
        let reading = &simulation
            .observed
            .snapshots
            .mongodb
            .as_ref()
            .unwrap()
            .answer;
        let Node::Configured {
            role: Role::Primary(view),
            ..
        } = reading.as_ref().unwrap().value.sets[&Part::Shard(0)][&0].clone()
        else {
            panic!("there is no primary");
        };
        let sets = [(
            Part::Shard(0),
            PrimaryView {
                has_data: true,
                ..view
            },
        )]
        .into();
        Self {
            simulation,
            sets,
            cluster: Cluster::default(),
            has_direct_clients: false,
        }
    }

    pub(super) fn with(shards: u8) -> Self {
        let mut all = Self::plain();
        all.change(&json!({"shards": shards}));
        assert_eq!(all.simulation.ready().0, Reason::Available);
        all
    }

    /// Makes enough passes for any change, and returns the commands that had an effect.
    fn change(&mut self, mongodb: &Value) -> Vec<String> {
        self.simulation.tier.spec.mongodb = serde_json::from_value(mongodb.clone()).unwrap();
        let mut log = Vec::new();
        for _ in 0..16 {
            for action in self.simulation.pass().actions {
                let Action::MongoDb(task) = action else {
                    panic!("{action:?} is not for MongoDB")
                };
                log.extend(self.execute(task.part, task.command));
            }
            self.simulation.run_pods();
            for shard in 0..self.cluster.shards {
                assert!(
                    self.runs(Part::Shard(shard)),
                    "shard {shard} is deleted after {log:?}"
                );
            }
            self.poll();
        }
        log
    }

    fn runs(&self, part: Part) -> bool {
        let pod = mongodb::pod_name("hold", part, 0);
        let set = self
            .simulation
            .child(Kind::StatefulSet, pod.trim_end_matches("-0"));
        set.is_some_and(|it| it["spec"]["replicas"] == 1)
    }

    pub(super) fn execute(&mut self, part: Part, command: Command) -> Option<String> {
        let cluster = &mut self.cluster;
        if cluster.work.is_running || cluster.work.failure.is_some() {
            return None;
        }
        Some(match command {
            Command::Initiate { .. } => {
                self.sets.insert(
                    part,
                    PrimaryView {
                        is_committed: true,
                        ..PrimaryView::default()
                    },
                );
                format!("initiate {}", part.name())
            }
            Command::SetUser { fingerprint, .. } if part == Part::Routers => {
                cluster.credentials = Some(fingerprint);
                "set user".to_owned()
            }
            Command::SetUser { fingerprint, .. } => {
                self.sets.get_mut(&part)?.credentials = Some(fingerprint);
                "set user".to_owned()
            }
            Command::RaiseTerm { term } => {
                self.sets.get_mut(&part)?.term = term + 1;
                "raise term".to_owned()
            }
            Command::AddShard { shard, .. } => {
                assert!(shard == cluster.shards && (shard == 0 || !self.has_direct_clients));
                let view = self.sets.get_mut(&Part::Shard(shard))?;
                (view.was_shard, view.has_data, cluster.shards) = (true, true, shard + 1);
                format!("add {shard}")
            }
            Command::RemoveShard { shard } => {
                assert!(shard > 0 && shard + 1 == cluster.shards);
                cluster.shards -= u8::from(cluster.is_draining);
                cluster.is_draining = !cluster.is_draining;
                format!(
                    "{} {shard}",
                    if cluster.is_draining {
                        "drain"
                    } else {
                        "remove"
                    }
                )
            }
            Command::ShardCollection { name, key } => {
                cluster.keys.insert(name.clone(), key);
                format!("shard {name}")
            }
            other => panic!("{part:?} gets {other:?}"),
        })
    }

    pub(super) fn poll(&mut self) {
        let node = |part| match self.sets.get(&part) {
            Some(view) => Node::Configured {
                set_id: "1".to_owned(),
                members: 1,
                role: Role::Primary(view.clone()),
            },
            None => Node::Empty,
        };
        let running: BTreeSet<_> = mongodb::parts(Some(4))
            .into_iter()
            .filter(|it| self.runs(*it))
            .collect();
        let has_router = running.contains(&Part::Routers) && self.sets.contains_key(&Part::Config);
        let reading = Reading {
            sets: running
                .into_iter()
                .map(|part| (part, [(0, node(part))].into()))
                .collect(),
            cluster: has_router.then(|| self.cluster.clone()),
            has_direct_clients: self.has_direct_clients,
            ..Reading::default()
        };
        self.simulation.observed.snapshots.mongodb = Some(answer(reading, self.simulation.now));
    }

    #[track_caller]
    pub(super) fn reports(&self, reason: Reason, words: &str) {
        let ready = self.simulation.ready();
        assert!(ready.0 == reason && ready.1.contains(words), "{ready:?}");
    }
}

fn orders(shards: u8, field: &str) -> Value {
    json!({"shards": shards, "collections": [{"name": "orders", "key": [{"field": field, "hashed": true}]}]})
}

#[test]
fn a_replica_set_becomes_the_first_shard_and_the_second_waits_for_its_clients() {
    let mut all = Shards::plain();
    all.has_direct_clients = true;
    assert_eq!(
        all.change(&orders(2, "_id")),
        ["initiate rsconfig", "initiate rs1", "add 0", "set user"]
    );
    all.reports(Reason::Progressing, "until all clients use the routers");
    let uri = all.simulation.secret("hold-binding", "uri");
    assert!(
        uri.contains("@hold-mongos-0.") && !uri.contains("replicaSet"),
        "{uri}"
    );
    assert!(
        all.simulation
            .tier
            .status
            .clone()
            .unwrap()
            .sharding
            .unwrap()
            .converted
    );

    all.has_direct_clients = false;
    assert_eq!(all.change(&orders(2, "_id")), ["add 1", "shard app.orders"]);
    all.reports(Reason::Available, "4 of 4 nodes are ready, shards: 2");
    let plan = all.simulation.plan();
    assert_eq!(
        (plan.writes, plan.actions, plan.wake_at),
        (Vec::new(), Vec::new(), None)
    );
}

#[test]
fn a_shard_is_deleted_only_after_its_removal_and_its_old_volumes_are_not_added_again() {
    let mut all = Shards::with(3);
    assert_eq!(
        all.change(&json!({"shards": 1})),
        ["drain 2", "remove 2", "drain 1", "remove 1"]
    );
    assert_eq!(
        all.simulation.stateful_sets(),
        ["hold", "hold-mongos", "hold-rsconfig"]
    );
    assert_eq!(all.change(&json!({"shards": 2})), [""; 0]);
    all.reports(Reason::DataConflict, "pvc data-hold-rs1-0");
    all.sets.remove(&Part::Shard(1));
    assert_eq!(all.change(&json!({"shards": 2})), ["initiate rs1", "add 1"]);
}

#[test]
fn a_shard_stays_while_a_command_may_be_adding_it() {
    let mut all = Shards::with(2);
    (all.cluster.shards, all.cluster.work.is_running) = (1, true);
    all.poll();
    all.change(&json!({"shards": 1}));
    assert!(all.runs(Part::Shard(1)));
    all.reports(Reason::Progressing, "removed nodes");
}

#[test]
fn a_part_that_has_lost_all_volumes_does_not_start_empty() {
    for part in [Part::Config, Part::Shard(0), Part::Shard(1)] {
        let mut all = Shards::with(2);
        all.sets.remove(&part);
        assert_eq!(all.change(&json!({"shards": 2})), [""; 0]);
        all.reports(
            Reason::DataConflict,
            &format!("{}: all its volumes are empty", part.name()),
        );
    }
}

#[test]
fn the_volumes_of_a_shard_are_not_ready_without_routers() {
    let mut all = Shards::with(1);
    all.change(&json!({}));
    all.reports(Reason::InvalidSpec, "spec.mongodb.shards");
    // The object is deleted and created again.
    all.simulation.tier.status = None;
    all.change(&json!({}));
    all.reports(Reason::DataConflict, "set `mongodb.shards`");
}

#[test]
fn a_changed_key_and_a_refused_one_are_named() {
    let mut all = Shards::with(1);
    all.change(&orders(1, "_id"));
    assert_eq!(all.change(&orders(1, "customer")), [""; 0]);
    all.reports(Reason::InvalidSpec, "app.orders cannot be changed");

    let (name, key) = all.cluster.keys.pop_first().unwrap();
    let (command, message) = (
        Command::ShardCollection { name, key },
        "a unique index differs".to_owned(),
    );
    all.cluster.work.failure = Some(Failure {
        command,
        message,
        is_invalid: true,
    });
    all.change(&orders(1, "_id"));
    all.reports(Reason::InvalidSpec, "a unique index differs");
}

#[test]
fn only_the_clients_of_a_converted_database_are_released() {
    let mut world = World::with_environment(&json!({}));
    let service =
        |name: &str, uses: Value| json!({"name": name, "image": "web:1", "port": 80, "uses": uses});
    let spec = json!({
        "databases": [{"name": "docs", "mongodb": {"shards": 2}}],
        "services": [service("web", json!([{"name": "docs"}])), service("other", json!([]))],
    });
    world.set_application(&spec);
    let annotations =
        |world: &World, name| world.get(Kind::AppService, name)["spec"]["podAnnotations"].take();
    assert_eq!(annotations(&world, "shop-web"), Value::Null);
    if let Object::DatabaseTier(it) = world.object_mut(Kind::DatabaseTier, "shop-docs") {
        it.status
            .as_mut()
            .unwrap()
            .sharding
            .as_mut()
            .unwrap()
            .converted = true;
    }
    world.set_application(&spec);
    assert_eq!(
        annotations(&world, "shop-web"),
        json!({"mongodb.orlop.dev/routers": "shop-docs"})
    );
    assert_eq!(annotations(&world, "shop-other"), Value::Null);
}
