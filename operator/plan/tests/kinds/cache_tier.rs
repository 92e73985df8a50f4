//! CacheTier: the order of its objects, its formation, its changes and its proxy.

mod proxy;
mod resizing;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use orlop_crds::{CacheTier, CacheTierStatus, Quantity, Reason, cache_tier::FormationPhase};
use orlop_plan::{
    Action, Answer, Entropy, Images, Kind, Object, ObjectName, Observed, Plan, Refusal, Settings,
    Snapshot, Snapshots, Write,
    cache::{
        CacheReading,
        action::Command,
        reading::{Node, NodeView, State},
    },
};
use serde_json::{Value, json};

use crate::pass::{plan, store};

const ZONES: [&str; 3] = ["north", "east", "south"];

/// A cache in a cluster that executes every write immediately.
struct Simulation {
    cache: CacheTier,
    observed: Observed,
    now: Timestamp,
    writes: u64,
    images: Images,
}

impl Simulation {
    fn new() -> Self {
        let cache = json!({
            "apiVersion": "orlop.dev/v1alpha1",
            "kind": "CacheTier",
            "metadata": {
                "name": "cache", "namespace": "test", "uid": "uid-1",
                "generation": 1, "resourceVersion": "1",
            },
            "spec": {"valkey": {"image": "valkey:9"}},
        });
        Self {
            cache: serde_json::from_value(cache).unwrap(),
            observed: Observed {
                entropy: Entropy::new([7; 32]),
                ..Observed::default()
            },
            now: "2026-11-22T12:00:00Z".parse().unwrap(),
            writes: 0,
            images: Images::default(),
        }
    }

    /// A cache that is ready.
    fn complete() -> Self {
        let mut simulation = Self::new();
        simulation.pass();
        simulation.run_pods();
        simulation.pass();
        simulation.run_pods();
        simulation.answers(complete());
        for _ in 0..3 {
            simulation.pass();
        }
        assert_eq!(simulation.ready(), Reason::Available.as_str());
        simulation
    }

    fn pass(&mut self) -> Plan<CacheTierStatus> {
        let settings = Settings {
            cluster_domain: "cluster.local".to_owned(),
            images: self.images.clone(),
        };
        let plan = plan(&self.cache, &self.observed, &settings, self.now);
        for write in plan.writes.clone() {
            self.write(write);
        }
        self.cache.status = Some(plan.status.clone());
        plan
    }

    fn write(&mut self, write: Write) {
        self.writes += 1;
        if let Write::Delete { name, .. } = &write {
            return self.observed.children.retain(|it| it.name() != *name);
        }
        let object = store(&mut self.observed.children, write, self.writes);
        if let Object::StatefulSet(set) = object {
            let status = json!({"replicas": 1, "readyReplicas": 1, "observedGeneration": 1});
            set.status = serde_json::from_value(status).unwrap();
        }
    }

    fn stateful_sets(&self) -> Vec<String> {
        let sets = self.observed.children.iter().map(Object::name);
        let mut names: Vec<_> = sets
            .filter(|name| name.kind == Kind::StatefulSet)
            .map(|name| name.name)
            .collect();
        names.sort();
        names
    }

    /// Creates a scheduled and ready pod for each StatefulSet.
    fn run_pods(&mut self) {
        let pod = |name: String| -> Pod {
            let condition = |kind: &str| json!({"type": kind, "status": "True"});
            serde_json::from_value(json!({
                "metadata": {"name": format!("{name}-0")},
                "status": {"conditions": [condition("PodScheduled"), condition("Ready")]},
            }))
            .unwrap()
        };
        self.observed.pods = self.stateful_sets().into_iter().map(pod).collect();
    }

    fn answers(&mut self, value: CacheReading) {
        let answer = Some(Answer {
            at: self.now,
            value,
        });
        self.observed.snapshots.valkey = Some(Snapshot {
            answer,
            failure: None,
        });
    }

    fn ready(&self) -> String {
        let status = self.cache.status.as_ref().unwrap();
        let ready = status.conditions.iter().find(|it| it.type_ == "Ready");
        ready.unwrap().reason.clone()
    }

    fn child(&self, kind: Kind, name: &str) -> Option<Value> {
        let mut children = self.observed.children.iter();
        let child = children.find(|object| object.name() == ObjectName::new(kind, name));
        child.map(|object| object.to_value().unwrap())
    }

    fn phase(&self) -> Option<FormationPhase> {
        let formation = self.cache.status.as_ref()?.formation.as_ref()?;
        Some(formation.phase)
    }
}

/// Answers of six new nodes.
fn blank() -> CacheReading {
    reading(|node| line(node, node, None))
}

/// Answers of six nodes in a cluster of three shards.
fn complete() -> CacheReading {
    with_primaries(0)
}

/// Answers of a complete cluster whose primaries have this index.
fn with_primaries(index: usize) -> CacheReading {
    reading(|node| {
        let lines: Vec<_> = (0..6).map(|other| line(node, other, Some(index))).collect();
        lines.join("\n")
    })
}

fn reading(nodes: impl Fn(usize) -> String) -> CacheReading {
    let node = |number: usize| {
        let (shard, index) = (number / 2, number % 2);
        let role = if nodes(number).contains("myself,slave") {
            "role:slave\r\nmaster_link_status:up"
        } else {
            "role:master"
        };
        let info = format!("redis_version:7.2.4\r\n{role}\r\n");
        let view = NodeView::parse(&nodes(number), "cluster_state:ok\r\n", &info, 0).unwrap();
        let node = Node {
            address: Some([192, 0, 2, u8::try_from(number).unwrap()].into()),
            zone: Some(ZONES[(shard + index) % 3].to_owned()),
            state: State::Up(Box::new(view)),
        };
        (format!("cache-{shard}-{index}-0"), node)
    };
    CacheReading {
        nodes: (0..6).map(node).collect(),
    }
}

/// The line about a node in the answer of another one.
fn line(of: usize, other: usize, primaries: Option<usize>) -> String {
    let (shard, index) = (other / 2, other % 2);
    let id = |number: usize| format!("{number:040x}");
    let myself = if of == other { "myself," } else { "" };
    let (role, primary, slots) = match primaries {
        None => ("master", "-".to_owned(), ""),
        Some(primary) if primary == index => (
            "master",
            "-".to_owned(),
            ["0-5460", "5461-10921", "10922-16383"][shard],
        ),
        Some(_) => ("slave", id(other ^ 1), ""),
    };
    let id = id(other);
    format!(
        "{id} 192.0.2.{other}:6379@16379 {myself}{role} {primary} 0 0 {shard} connected {slots}"
    )
}

#[test]
fn replicas_are_created_after_the_primaries_are_scheduled() {
    let mut simulation = Simulation::new();
    simulation.pass();
    assert_eq!(
        simulation.stateful_sets(),
        ["cache-0-0", "cache-1-0", "cache-2-0"]
    );
    simulation.pass();
    assert_eq!(simulation.stateful_sets().len(), 3);
    simulation.run_pods();
    simulation.pass();
    assert_eq!(simulation.stateful_sets().len(), 6);
}

#[test]
fn a_formation_is_recorded_before_its_first_command() {
    let mut simulation = Simulation::new();
    simulation.pass();
    simulation.run_pods();
    simulation.pass();
    simulation.run_pods();
    simulation.answers(blank());
    let decided = simulation.pass();
    assert_eq!(simulation.phase(), Some(FormationPhase::Forming));
    assert_eq!(decided.actions, []);
    let acting = simulation.pass();
    assert!(!acting.actions.is_empty());
    let is_for_valkey = |action: &Action| matches!(action, Action::Valkey(_));
    assert!(acting.actions.iter().all(is_for_valkey));
}

#[test]
fn a_formed_cache_gets_no_further_writes_or_commands() {
    let mut simulation = Simulation::complete();
    assert_eq!(simulation.phase(), Some(FormationPhase::Formed));
    let (before, status) = (simulation.writes, simulation.cache.status.clone());
    let plan = simulation.pass();
    assert_eq!((plan.actions, simulation.writes), (Vec::new(), before));
    assert_eq!(simulation.cache.status, status);
}

#[test]
fn a_cache_that_has_lost_its_status_and_its_pods_keeps_all_nodes() {
    let mut simulation = Simulation::complete();
    let nodes = simulation.stateful_sets();
    simulation.cache.status = None;
    simulation.observed.pods.clear();
    simulation.observed.snapshots = Snapshots::default();
    for _ in 0..3 {
        simulation.pass();
    }
    assert_eq!(simulation.stateful_sets(), nodes);
}

#[test]
fn a_new_configuration_restarts_one_node_at_a_time_of_a_complete_cache() {
    let mut simulation = Simulation::complete();
    simulation.cache.spec.valkey.memory = Some(Quantity::new("64Mi"));
    for shard in 0..3 {
        assert_eq!(updated(&simulation.pass()), [format!("cache-{shard}-1")]);
    }
    let handover = simulation.pass();
    assert!(updated(&handover).is_empty());
    let [Action::Valkey(task)] = &handover.actions[..] else {
        panic!("{:?}", handover.actions);
    };
    assert_eq!(
        (&*task.action.node.name, &task.action.command),
        ("cache-0-1-0", &Command::Failover)
    );
    simulation.answers(with_primaries(1));
    for shard in 0..3 {
        assert_eq!(updated(&simulation.pass()), [format!("cache-{shard}-0")]);
    }
    assert!(updated(&simulation.pass()).is_empty());

    simulation.cache.spec.valkey.memory = Some(Quantity::new("96Mi"));
    let mut reading = complete();
    reading.nodes.get_mut("cache-2-1-0").unwrap().state = State::Unreachable("refused".to_owned());
    simulation.answers(reading);
    assert!(updated(&simulation.pass()).is_empty());
}

#[test]
fn a_removed_option_also_restarts_one_node_at_a_time() {
    let mut simulation = Simulation::complete();
    let selector = serde_json::from_value(json!({"disk": "ssd"})).unwrap();
    simulation.cache.spec.pods.node_selector = selector;
    restart_all(&mut simulation);
    simulation.cache.spec.pods.node_selector.clear();
    assert_eq!(updated(&simulation.pass()), ["cache-0-0"]);
}

/// Names of the written StatefulSets.
fn updated(plan: &Plan<CacheTierStatus>) -> Vec<String> {
    let targets = plan.writes.iter().map(Write::target);
    let sets = targets.filter(|target| target.kind == Kind::StatefulSet);
    sets.map(|target| target.name).collect()
}

/// Restarts the replicas, and the primaries after their failovers.
fn restart_all(simulation: &mut Simulation) {
    for primaries in [0, 1] {
        simulation.answers(with_primaries(primaries));
        for _ in 0..4 {
            simulation.pass();
        }
    }
}

#[test]
fn refused_pods_are_reported() {
    let mut simulation = Simulation::new();
    simulation.pass();
    simulation.observed.refusals = vec![Refusal {
        object: ObjectName::new(Kind::StatefulSet, "cache-0-0"),
        message: "create Pod cache-0-0-0 in StatefulSet cache-0-0 failed error: pods \
                  \"cache-0-0-0\" is forbidden: exceeded quota: pods, requested: pods=1"
            .to_owned(),
    }];
    simulation.pass();
    assert_eq!(simulation.ready(), Reason::QuotaExceeded.as_str());
    simulation.observed.refusals.clear();
    simulation.pass();
    assert_eq!(simulation.ready(), Reason::Starting.as_str());
}

#[test]
fn names_that_are_too_long_for_the_nodes_are_invalid() {
    for (length, reason) in [(47, Reason::Starting), (48, Reason::InvalidSpec)] {
        let mut simulation = Simulation::new();
        simulation.cache.metadata.name = Some("r".repeat(length));
        simulation.pass();
        assert_eq!(simulation.ready(), reason.as_str(), "{length} characters");
    }
}

#[test]
fn passwords_are_only_in_secrets() {
    let simulation = Simulation::complete();
    let find = |kind, name: &str| {
        let name = ObjectName::new(kind, name);
        let mut children = simulation.observed.children.iter();
        children.find(|object| object.name() == name).unwrap()
    };
    let Object::Secret(auth) = find(Kind::Secret, "cache-auth") else {
        panic!("not a Secret");
    };
    let Object::ConfigMap(config) = find(Kind::ConfigMap, "cache-config") else {
        panic!("not a ConfigMap");
    };
    let text = format!("{:?}", config.data);
    for value in auth.data.as_ref().unwrap().values() {
        assert!(!text.contains(std::str::from_utf8(&value.0).unwrap()));
    }
}

#[test]
fn writes_that_fail_on_a_full_volume_are_reported() {
    let mut simulation = Simulation::complete();
    let mut reading = complete();
    let State::Up(view) = &mut reading.nodes.get_mut("cache-0-0-0").unwrap().state else {
        panic!("the node answers");
    };
    view.writes_fail = true;
    simulation.answers(reading);
    simulation.pass();
    assert_eq!(simulation.ready(), Reason::DiskFull.as_str());
}

#[test]
fn more_memory_for_an_existing_volume_is_a_warning() {
    let mut simulation = Simulation::complete();
    simulation.cache.spec.valkey.memory = Some(Quantity::new("4Gi"));
    restart_all(&mut simulation);
    assert_eq!(simulation.ready(), Reason::Available.as_str());
    let status = simulation.cache.status.as_ref().unwrap();
    let ready = status.conditions.iter().find(|it| it.type_ == "Ready");
    let message = &ready.unwrap().message;
    assert!(message.contains("`storage` (1Gi)"), "{message}");
}
