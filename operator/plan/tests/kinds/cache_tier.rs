//! CacheTier: the order of its objects, its formation, its changes and its proxy.

mod access;
mod proxy;
mod resizing;

use orlop_crds::{CacheTier, CacheTierStatus, Quantity, Reason, cache_tier::FormationPhase};
use orlop_plan::{
    Action, Kind, ObjectName, Plan, Refusal, Snapshots, Write,
    cache::{
        CacheReading,
        action::Command,
        reading::{Node, NodeView, State},
    },
};
use serde_json::json;

use crate::tier::{self, Tier, answer};

const ZONES: [&str; 3] = ["north", "east", "south"];

type Simulation = tier::Simulation<CacheTier>;

/// The tests set the answers of the nodes. `tests/cache` simulates how nodes execute commands.
impl Tier for CacheTier {
    const KIND: &'static str = "CacheTier";
    type Server = ();
}

impl Simulation {
    pub(crate) fn new() -> Self {
        Self::of("test", "cache", &json!({"valkey": {"image": "valkey:9"}}))
    }

    /// A cache that is ready.
    pub(crate) fn complete() -> Self {
        Self::new().formed()
    }

    /// Makes passes over a new cache until it is ready.
    pub(crate) fn formed(self) -> Self {
        let mut simulation = self;
        simulation.pass();
        simulation.run_pods();
        simulation.pass();
        simulation.run_pods();
        simulation.answers(complete());
        for _ in 0..3 {
            simulation.pass();
        }
        assert_eq!(simulation.ready().0, Reason::Available);
        simulation
    }

    fn answers(&mut self, reading: CacheReading) {
        self.observed.snapshots.valkey = Some(answer(reading, self.now));
    }

    fn phase(&self) -> Option<FormationPhase> {
        let formation = self.tier.status.as_ref()?.formation.as_ref()?;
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
    let (before, status) = (simulation.writes, simulation.tier.status.clone());
    let plan = simulation.pass();
    assert_eq!((plan.actions, simulation.writes), (Vec::new(), before));
    assert_eq!(simulation.tier.status, status);
}

#[test]
fn a_cache_that_has_lost_its_status_and_its_pods_keeps_all_nodes() {
    let mut simulation = Simulation::complete();
    let nodes = simulation.stateful_sets();
    simulation.tier.status = None;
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
    simulation.tier.spec.valkey.as_mut().unwrap().memory = Some(Quantity::new("64Mi"));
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

    simulation.tier.spec.valkey.as_mut().unwrap().memory = Some(Quantity::new("96Mi"));
    let mut reading = complete();
    reading.nodes.get_mut("cache-2-1-0").unwrap().state = State::Unreachable("refused".to_owned());
    simulation.answers(reading);
    assert!(updated(&simulation.pass()).is_empty());
}

#[test]
fn a_removed_option_also_restarts_one_node_at_a_time() {
    let mut simulation = Simulation::complete();
    let selector = serde_json::from_value(json!({"disk": "ssd"})).unwrap();
    simulation.tier.spec.pods.node_selector = selector;
    restart_all(&mut simulation);
    simulation.tier.spec.pods.node_selector.clear();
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
    assert_eq!(simulation.ready().0, Reason::QuotaExceeded);
    simulation.observed.refusals.clear();
    simulation.pass();
    assert_eq!(simulation.ready().0, Reason::Starting);
}

#[test]
fn names_that_are_too_long_for_the_nodes_are_invalid() {
    for (length, reason) in [(47, Reason::Starting), (48, Reason::InvalidSpec)] {
        let mut simulation = Simulation::new();
        simulation.tier.metadata.name = Some("r".repeat(length));
        simulation.pass();
        assert_eq!(simulation.ready().0, reason, "{length} characters");
    }
}

#[test]
fn passwords_are_only_in_secrets() {
    let simulation = Simulation::complete();
    let config = simulation.child(Kind::ConfigMap, "cache-config").unwrap();
    let auth = simulation.child(Kind::Secret, "cache-auth").unwrap();
    for key in auth["data"].as_object().unwrap().keys() {
        let password = simulation.secret("cache-auth", key);
        assert!(!config.to_string().contains(&password));
    }
}

#[test]
fn the_default_user_may_replay_every_write_but_cannot_log_in() {
    let users = Simulation::complete().secret("cache-access", "users.acl");
    assert_eq!(users.lines().next(), Some("user default off ~* &* +@all"));
}

#[test]
fn writes_that_fail_on_a_full_volume_or_for_lack_of_memory_are_reported() {
    for (has_full_volume, reason) in [(true, Reason::DiskFull), (false, Reason::MemoryFull)] {
        let mut simulation = Simulation::complete();
        let mut reading = complete();
        let State::Up(view) = &mut reading.nodes.get_mut("cache-0-0-0").unwrap().state else {
            panic!("the node answers");
        };
        (view.writes_fail, view.is_full) = (has_full_volume, !has_full_volume);
        simulation.answers(reading);
        simulation.pass();
        assert_eq!(simulation.ready().0, reason);
    }
}

#[test]
fn a_shard_is_not_lost_during_the_first_minute_of_its_pods() {
    let mut simulation = Simulation::complete();
    for pod in &mut simulation.observed.pods {
        pod.metadata.creation_timestamp = Some(simulation.now.into());
    }
    for reason in [Reason::Starting, Reason::ShardLost] {
        let mut reading = complete();
        reading.nodes.retain(|pod, _| !pod.starts_with("cache-0-"));
        simulation.answers(reading);
        assert_eq!(simulation.next_ready().0, reason);
        simulation.now += jiff::SignedDuration::from_mins(1);
    }
}

#[test]
fn a_new_pod_of_another_shard_does_not_hide_a_lost_shard() {
    let (mut simulation, mut reading) = (Simulation::complete(), complete());
    let new = simulation
        .observed
        .pods
        .iter_mut()
        .find(|pod| pod.metadata.name.as_deref() == Some("cache-1-1-0"));
    new.unwrap().metadata.creation_timestamp = Some(simulation.now.into());
    reading
        .nodes
        .retain(|pod, _| !pod.starts_with("cache-0-") && pod != "cache-1-1-0");
    simulation.answers(reading);
    assert_eq!(simulation.next_ready().0, Reason::ShardLost);
}

#[test]
fn more_memory_for_an_existing_volume_is_a_warning() {
    let mut simulation = Simulation::complete();
    simulation.tier.spec.valkey.as_mut().unwrap().memory = Some(Quantity::new("4Gi"));
    restart_all(&mut simulation);
    assert_eq!(simulation.ready().0, Reason::Available);
    let message = simulation.ready().1;
    assert!(message.contains("`storage` (1Gi)"), "{message}");
}
