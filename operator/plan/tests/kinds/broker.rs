//! BrokerTier: its objects, the commands for the broker, and its status.

mod cluster;
mod external;
mod kafka;

use std::{collections::BTreeSet, fs};

use jiff::{SignedDuration, Timestamp};
use orlop_crds::{BrokerTier, DeletionPolicy, Reason, broker_tier::RabbitMq};
use orlop_plan::{
    Action, Entropy, Kind, ObjectName, ReadFailure, Snapshots,
    broker::{
        self, BrokerReading,
        reading::{Alarm, Argument, Queue},
    },
};
use serde_json::{Value, json};

use crate::tier::{self, Tier, answer};

type Simulation = tier::Simulation<BrokerTier>;

impl Tier for BrokerTier {
    const KIND: &'static str = "BrokerTier";
    type Server = BrokerReading;

    fn execute(server: &mut BrokerReading, action: Action) {
        let Action::RabbitMq(task) = action else {
            panic!("{action:?} is no command for a broker");
        };
        assert_eq!(task.source.host, "hold.harbour.svc.cluster.local");
        execute(server, task.action);
    }

    fn poll(server: &BrokerReading, snapshots: &mut Snapshots, now: Timestamp) {
        snapshots.rabbitmq = Some(answer(server.clone(), now));
    }
}

impl Simulation {
    pub(crate) fn new() -> Self {
        let text = fs::read_to_string("tests/fixtures/broker.yaml").unwrap();
        let broker: Value = serde_saphyr::from_str(&text).unwrap();
        Self::of("harbour", "hold", &broker["spec"])
    }

    /// A broker that is ready.
    pub(crate) fn settled() -> Self {
        let mut simulation = Self::new();
        simulation.pass();
        simulation.run_pods();
        simulation.pass();
        simulation.pass();
        assert_eq!(simulation.ready().0, Reason::Available);
        simulation
    }

    /// The polls fail from now on.
    fn fails(&mut self, failure: ReadFailure) {
        let snapshot = self.observed.snapshots.rabbitmq.as_mut().unwrap();
        snapshot.failure = Some(failure);
        self.now += SignedDuration::from_secs(11);
    }
}

/// Executes a command on a broker.
pub(crate) fn execute(reading: &mut BrokerReading, action: broker::Action) {
    match action {
        broker::Action::PutVhost => {
            reading.vhosts.insert("orlop".to_owned());
            reading.has_quorum_default = true;
        }
        broker::Action::PutUser { name, user } => {
            reading.users.insert(name, user);
        }
        broker::Action::PutPermission { user, permission } => {
            reading.permissions.insert(user, permission);
        }
        broker::Action::PutPolicy { name, policy } => {
            reading.policies.insert(name, policy);
        }
        broker::Action::DeletePolicy { name } => {
            reading.policies.remove(&name);
        }
        broker::Action::DeclareQueue { name } => {
            reading.queues.insert(name, quorum());
        }
        broker::Action::AddMember(_) | broker::Action::RemoveMember(_) => {
            panic!("a broker with one node must not {action}")
        }
    }
}

fn rabbitmq(simulation: &mut Simulation) -> &mut RabbitMq {
    simulation.tier.spec.rabbitmq.as_mut().unwrap()
}

fn quorum() -> Queue {
    let kind = Argument::Text("quorum".to_owned());
    Queue {
        kind: "quorum".to_owned(),
        durable: true,
        arguments: [("x-queue-type".to_owned(), kind)].into(),
        ..Queue::default()
    }
}

#[test]
fn a_broker_that_uses_every_field_is_rendered() {
    insta::assert_snapshot!(Simulation::new().rendered());
}

#[test]
fn a_ready_broker_gets_no_further_writes_or_commands() {
    let mut simulation = Simulation::new();
    let first = simulation.pass();
    assert_eq!(first.actions, [], "the broker has no pod yet");
    assert_eq!(simulation.next_ready().0, Reason::Starting);
    simulation.run_pods();
    let second = simulation.pass();
    assert_eq!(second.writes, []);
    assert!(!second.actions.is_empty());
    simulation.pass();
    let rest = simulation.plan();
    assert_eq!((rest.writes, rest.actions), (Vec::new(), Vec::new()));
    assert_eq!(Some(rest.status), simulation.tier.status);
    assert_eq!(rest.wake_at, None);
    assert_eq!(simulation.plan().status.queues, ["letters", "parcels"]);
    let queues: BTreeSet<&str> = simulation
        .server
        .queues
        .keys()
        .map(String::as_str)
        .collect();
    assert!(
        queues.is_superset(
            &[
                "letters",
                "letters.dead",
                "letters.retry.3",
                "parcels.retry.4"
            ]
            .into()
        )
    );
}

#[test]
fn a_restart_of_the_operator_changes_nothing() {
    let mut simulation = Simulation::settled();
    simulation.observed.snapshots.rabbitmq = None;
    let plan = simulation.plan();
    assert_eq!(Some(plan.status), simulation.tier.status);
    assert_eq!((plan.writes, plan.actions), (Vec::new(), Vec::new()));
}

#[test]
fn deleted_definitions_are_restored() {
    let mut simulation = Simulation::settled();
    let whole = simulation.server.clone();
    simulation.server = BrokerReading::default();
    simulation.poll();
    assert_eq!(simulation.plan().status.queues, Vec::<String>::new());
    simulation.pass();
    assert_eq!(simulation.server, whole);
}

#[test]
fn objects_that_a_deleted_broker_left_are_adopted_without_a_restart() {
    let mut simulation = Simulation::settled();
    let template =
        |it: &Simulation| it.child(Kind::StatefulSet, "hold").unwrap()["spec"]["template"].take();
    let before = template(&simulation);
    for object in &mut simulation.observed.children {
        object.metadata_mut().owner_references = None;
    }
    simulation.tier.metadata.uid = Some("00000000-0000-4000-8000-000000000001".to_owned());
    simulation.tier.status = None;
    let adopted = simulation.pass();
    assert_eq!(adopted.writes.len(), 7, "{:?}", adopted.writes);
    assert_eq!(template(&simulation), before);
    simulation.run_pods();
    simulation.pass();
    assert_eq!(simulation.plan().writes, []);
    assert_eq!(simulation.next_ready().0, Reason::Available);
}

#[test]
fn users_keep_their_password_when_the_credentials_are_deleted_and_the_node_restarts() {
    let mut simulation = Simulation::settled();
    let (admin, app) = ("admin-password", "password");
    let before = (
        simulation.secret("hold-auth", admin),
        simulation.secret("hold-auth", app),
    );
    let lost = ObjectName::new(Kind::Secret, "hold-auth");
    simulation
        .observed
        .children
        .retain(|object| object.name() != lost);
    simulation.observed.entropy = Entropy::new([8; 32]);
    let plan = simulation.pass();
    let written: Vec<String> = plan
        .writes
        .iter()
        .map(|it| it.target().to_string())
        .collect();
    let expected = [
        "Secret/hold-auth-copy",
        "Secret/hold-auth",
        "Secret/hold-definitions",
        "StatefulSet/hold",
    ];
    assert_eq!(written, expected);
    assert_ne!(simulation.secret("hold-auth", admin), before.0);
    assert_eq!(simulation.secret("hold-auth", app), before.1);
    assert_eq!(simulation.ready().0, Reason::Starting);
}

#[test]
fn credentials_and_volumes_follow_the_deletion_policy() {
    for (deletion, is_owned, when_deleted) in [
        (DeletionPolicy::Keep, false, "Retain"),
        (DeletionPolicy::Delete, true, "Delete"),
    ] {
        let mut simulation = Simulation::new();
        simulation.tier.spec.deletion = Some(deletion);
        simulation.pass();
        let auth = simulation.child(Kind::Secret, "hold-auth").unwrap();
        assert_eq!(auth["metadata"].get("ownerReferences").is_some(), is_owned);
        let set = simulation.child(Kind::StatefulSet, "hold").unwrap();
        let policy = &set["spec"]["persistentVolumeClaimRetentionPolicy"];
        assert_eq!(policy["whenDeleted"], when_deleted);
    }
}

#[test]
fn passwords_are_only_in_secrets() {
    let simulation = Simulation::settled();
    let passwords = [
        simulation.secret("hold-auth", "password"),
        simulation.secret("hold-auth", "admin-password"),
        simulation.secret("hold-auth", "erlang-cookie"),
    ];
    let others = simulation
        .observed
        .children
        .iter()
        .filter(|it| it.kind() != Kind::Secret);
    let mut text: String = others
        .map(|it| it.to_value().unwrap().to_string())
        .collect();
    text.push_str(&serde_json::to_string(&simulation.plan().status).unwrap());
    let mut lost = simulation.clone();
    lost.server = BrokerReading::default();
    lost.poll();
    let actions = format!("{:?}", lost.plan().actions);
    assert!(actions.contains("PutUser"), "{actions}");
    text.push_str(&actions);
    assert!(passwords.iter().all(|password| !text.contains(password)));
    let definitions = simulation.secret("hold-definitions", "definitions.json");
    assert!(
        passwords
            .iter()
            .all(|password| !definitions.contains(password))
    );
}

#[test]
fn each_failure_has_its_own_reason() {
    let mut simulation = Simulation::settled();
    simulation.server.alarms = [Alarm::Disk, Alarm::Memory].into();
    simulation.poll();
    assert_eq!(simulation.next_ready().0, Reason::DiskFull);
    simulation.server.alarms = [Alarm::Memory].into();
    simulation.poll();
    assert_eq!(simulation.next_ready().0, Reason::MemoryFull);

    let mut simulation = Simulation::settled();
    simulation.fails(ReadFailure::CredentialsRefused("no".to_owned()));
    assert_eq!(simulation.next_ready().0, Reason::CredentialsRefused);
    assert!(
        simulation.next_ready().1.contains("Secret 'hold-auth'"),
        "{}",
        simulation.next_ready().1
    );

    let mut simulation = Simulation::settled();
    simulation.fails(ReadFailure::Unreachable("port 15672: refused".to_owned()));
    assert_eq!(simulation.next_ready().0, Reason::Unreachable);
    // The next answer causes a pass, so none is needed before the cause becomes a stall.
    let soon = simulation.now + SignedDuration::from_secs(15);
    assert!(simulation.plan().wake_at.is_none_or(|at| at > soon));

    let mut simulation = Simulation::settled();
    simulation.server.queues.get_mut("parcels").unwrap().kind = "classic".to_owned();
    simulation.poll();
    assert_eq!(simulation.next_ready().0, Reason::NameTaken);
    assert_eq!(simulation.plan().status.queues, ["letters"]);
    assert!(
        simulation
            .next_ready()
            .1
            .starts_with("hold/BrokerTier/hold: 'parcels' exists"),
        "{}",
        simulation.next_ready().1
    );

    let mut simulation = Simulation::settled();
    simulation.set_pods(&json!({"conditions": [{
        "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
        "message": "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.",
    }]}));
    assert_eq!(simulation.next_ready().0, Reason::VolumePending);
}

#[test]
fn a_short_silence_does_not_change_the_status() {
    let mut simulation = Simulation::settled();
    simulation.fails(ReadFailure::Unreachable(
        "no answer within 2500 ms".to_owned(),
    ));
    simulation.now -= SignedDuration::from_secs(8);
    let plan = simulation.plan();
    assert_eq!(Some(plan.status), simulation.tier.status);
    assert!(plan.wake_at.is_some(), "there is no pass after the silence");
}

#[test]
fn a_removed_queue_is_kept_and_reported() {
    let mut simulation = Simulation::settled();
    rabbitmq(&mut simulation)
        .queues
        .retain(|queue| queue.name != "parcels");
    simulation.pass();
    assert!(simulation.server.queues.contains_key("parcels"));
    assert!(simulation.server.policies.contains_key("orlop.parcels"));
    assert_eq!(simulation.next_ready().0, Reason::Available);
    assert!(
        simulation.next_ready().1.contains("kept: 'parcels'"),
        "{}",
        simulation.next_ready().1
    );
}

#[test]
fn validation_repeats_the_checks_of_the_schema() {
    let mut simulation = Simulation::new();
    rabbitmq(&mut simulation).nodes = Some(2);
    assert_eq!(simulation.next_ready().0, Reason::InvalidSpec);
    assert_eq!(simulation.plan().writes, []);
    let mut simulation = Simulation::new();
    rabbitmq(&mut simulation).queues[0].name = "letters.*".to_owned();
    assert_eq!(simulation.next_ready().0, Reason::InvalidSpec);
}
