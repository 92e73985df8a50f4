//! A BrokerTier with Kafka: its objects, its topics and its restarts.

use jiff::Timestamp;
use orlop_contract::{
    kafka::{Declare, State, TopicState},
    queue::Setting,
};
use orlop_crds::Reason;
use orlop_plan::{Action, Images, KafkaReading, Kind, Object};
use serde_json::{Value, json};

use super::Simulation;
use crate::tier::answer;

fn kafka(nodes: u32, topic: &Value) -> Simulation {
    let spec = json!({"kafka": {"nodes": nodes, "topics": [topic]}});
    let mut simulation = Simulation::of("harbour", "hold", &spec);
    simulation.images = Images::of("registry.example", "1");
    simulation
}

/// Lets all pods run, and the agent answer with this state.
pub(super) fn run(simulation: &mut Simulation, state: &State) {
    simulation.run_pods();
    for object in &mut simulation.observed.children {
        if let Object::Deployment(agent) = object {
            agent.status = serde_json::from_value(json!({"readyReplicas": 1})).unwrap();
        }
    }
    let now: Timestamp = simulation.now;
    let reading = KafkaReading::after(None, state.clone(), now);
    simulation.observed.snapshots.kafka = Some(answer(reading, now));
}

fn declarations(simulation: &Simulation) -> Vec<Declare> {
    let declare = |action| match action {
        Action::Kafka(task) => task.declare,
        other => panic!("{other:?} is no command for Kafka"),
    };
    simulation.plan().actions.into_iter().map(declare).collect()
}

/// Three nodes with the topic `letters`.
fn settled() -> (Simulation, State) {
    let mut simulation = kafka(3, &json!({"name": "letters", "partitions": 6}));
    simulation.pass();
    let mut state = State {
        nodes: 3,
        ..State::default()
    };
    run(&mut simulation, &state);
    for declare in declarations(&simulation) {
        let topic = TopicState {
            partitions: declare.partitions.value(),
            retention_millis: Some(declare.retention_millis.value()),
            records: Some(0),
            ..TopicState::default()
        };
        state.topics.insert(declare.topic, topic);
    }
    run(&mut simulation, &state);
    simulation.pass();
    assert_eq!(simulation.ready().0, Reason::Available);
    (simulation, state)
}

#[test]
fn a_kafka_is_rendered() {
    insta::assert_snapshot!(kafka(1, &json!({"name": "letters"})).rendered());
}

#[test]
fn a_ready_kafka_gets_no_further_writes_or_commands() {
    let (mut simulation, state) = settled();
    assert!(state.topics.keys().eq(["letters", "letters.dead"]));
    for _restart_of_the_operator in 0..2 {
        let plan = simulation.plan();
        assert_eq!((plan.writes, plan.actions), (Vec::new(), Vec::new()));
        assert_eq!(Some(plan.status), simulation.tier.status);
        simulation.observed.snapshots.kafka = None;
    }
}

#[test]
fn topics_are_not_created_while_a_node_is_missing() {
    let (mut simulation, mut state) = settled();
    (state.nodes, state.topics) = (2, [].into());
    run(&mut simulation, &state);
    assert_eq!(declarations(&simulation), []);
    assert_eq!(simulation.next_ready().0, Reason::Degraded);
}

#[test]
fn partitions_are_added_and_never_removed() {
    let (mut simulation, _) = settled();
    let partitions = |it: &mut Simulation, count| {
        it.tier.spec.kafka.as_mut().unwrap().topics[0].partitions = Some(count);
    };
    partitions(&mut simulation, 8);
    assert_eq!(
        declarations(&simulation)[0].partitions,
        Setting::Declared(8)
    );
    partitions(&mut simulation, 2);
    assert_eq!(declarations(&simulation), []);
    let (reason, message) = simulation.next_ready();
    assert_eq!(reason, Reason::Available);
    assert!(message.contains("'letters' keeps 6"), "{message}");
}

#[test]
fn an_existing_topic_keeps_each_setting_that_the_spec_does_not_have() {
    let mut simulation = kafka(1, &json!({"name": "ledger"}));
    simulation.pass();
    let for_ever = TopicState {
        partitions: 2,
        retention_millis: Some(-1),
        records: Some(100),
        ..TopicState::default()
    };
    let topics = ["ledger", "ledger.dead"].map(|name| (name.to_owned(), for_ever.clone()));
    let state = State {
        nodes: 1,
        under_replicated: 0,
        topics: topics.into(),
    };
    run(&mut simulation, &state);
    assert_eq!(declarations(&simulation), []);
    assert_eq!(simulation.next_ready().0, Reason::Available);

    for (topic, expected) in [
        (json!({"name": "ledger", "partitions": 3}), (Some(3), None)),
        (
            json!({"name": "ledger", "retention": "1h"}),
            (None, Some(3_600_000)),
        ),
    ] {
        simulation.tier.spec.kafka.as_mut().unwrap().topics[0] =
            serde_json::from_value(topic).unwrap();
        let [change] = &declarations(&simulation)[..] else {
            panic!("{:?}", declarations(&simulation));
        };
        let changed = (
            change.partitions.declared(),
            change.retention_millis.declared(),
        );
        assert_eq!(changed, expected);
    }
}

#[test]
fn one_node_restarts_and_only_while_all_replicas_are_in_sync() {
    let (mut simulation, mut state) = settled();
    simulation.tier.spec.kafka.as_mut().unwrap().image = Some("acme/kafka:5".to_owned());
    let restarts = |it: &Simulation| {
        let targets = it.plan().writes.into_iter().map(|write| write.target());
        let sets = targets.filter(|it| it.kind == Kind::StatefulSet);
        sets.map(|it| it.name).collect::<Vec<_>>()
    };
    assert_eq!(restarts(&simulation), ["hold-mq2"]);
    state.under_replicated = 1;
    run(&mut simulation, &state);
    assert_eq!(restarts(&simulation), [""; 0]);
    simulation.observed.snapshots.kafka = None;
    assert_eq!(restarts(&simulation), [""; 0]);
}

#[test]
fn the_engine_and_the_number_of_nodes_cannot_change() {
    for spec in [
        json!({"kafka": {"nodes": 1}}),
        json!({"rabbitmq": {"nodes": 3}}),
    ] {
        let (mut simulation, _) = settled();
        simulation.tier.spec = serde_json::from_value(spec).unwrap();
        assert_eq!(simulation.next_ready().0, Reason::InvalidSpec);
        assert_eq!(simulation.plan().writes, []);
    }
}

#[test]
fn all_nodes_restart_at_once_after_the_loss_of_their_secret() {
    let (mut simulation, _) = settled();
    let children = &mut simulation.observed.children;
    children.retain(|object| object.name().name != "hold-auth");
    simulation.observed.entropy = orlop_plan::Entropy::new([9; 32]);
    let targets = simulation
        .plan()
        .writes
        .into_iter()
        .map(|write| write.target());
    assert_eq!(
        targets
            .filter(|name| name.kind == Kind::StatefulSet)
            .count(),
        3
    );
}

#[test]
fn kept_volumes_start_only_with_the_number_of_nodes_that_they_had() {
    let claim =
        |pod| json!({"metadata": {"name": format!("data-{pod}")}, "status": {"phase": "Bound"}});
    let (one, three) = (&["hold-0"][..], &["hold-0", "hold-mq2-0"][..]);
    for (pods, nodes, started) in [(one, 3, 0), (one, 1, 1), (three, 1, 0), (three, 3, 3)] {
        let mut simulation = kafka(nodes, &json!({"name": "letters"}));
        simulation.claims = pods.iter().map(claim).collect();
        simulation.pass();
        simulation.pass();
        assert_eq!(simulation.stateful_sets().len(), started, "{pods:?}");
        assert_eq!(simulation.ready().0 == Reason::InvalidSpec, started == 0);
    }
}

#[test]
fn a_topic_with_one_copy_is_named_and_never_counts_as_replicated() {
    let (mut simulation, mut state) = settled();
    state.topics.get_mut("letters").unwrap().copies = Some(1);
    run(&mut simulation, &state);
    let replication = simulation.plan().status.replication;
    assert_eq!(
        replication,
        Some(orlop_crds::broker_tier::Replication::Incomplete)
    );
    let (reason, message) = simulation.next_ready();
    assert_eq!(reason, Reason::Available);
    assert!(message.contains("'letters' has 1 of 3 copies"), "{message}");
}
