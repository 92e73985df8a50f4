//! A RabbitMQ with several nodes: its growth, its shrinking and its restarts, with random faults.
//!
//! The model checks each write and command: no queue loses its majority or its last complete copy, and
//! two empty nodes never start together.

use std::collections::{BTreeMap, BTreeSet};

use jiff::SignedDuration;
use orlop_crds::{CommonStatus as _, Reason};
use orlop_plan::{
    Action, Kind, Object, Write,
    broker::{
        self,
        reading::{Cluster, Placement, QueueKind},
    },
};
use serde_json::{Value, json};

use super::{Simulation, execute};
use crate::{pass::store, seed::Dice, tier::answer};

/// Most steps until a change is complete.
const STEPS_MAX: usize = 400;

/// The state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Node {
    Down,
    /// Its pod is ready, but it lacks messages.
    Copying,
    InSync,
}

struct World {
    simulation: Simulation,
    /// By the name of the StatefulSet.
    nodes: BTreeMap<String, Node>,
    cluster: Cluster,
    /// The StatefulSets whose pods were restarted, in this order.
    restarted: Vec<String>,
    dice: Dice,
    /// Chance in a thousand that the operator stops before a write. Nodes crash an eighth as often.
    faults: usize,
    /// Whether the Jobs that add or delete copies of streams fail, as they do while a copy is behind.
    are_streams_behind: bool,
}

fn host(set: &str) -> String {
    format!("{set}-0.hold-nodes.harbour.svc.cluster.local")
}

impl World {
    /// One node with its queues.
    fn new(seed: u64, faults: usize) -> Self {
        let mut simulation = Simulation::settled();
        "4.3.5".clone_into(&mut simulation.server.version);
        let placement = |queue: &String| Placement {
            vhost: "orlop".to_owned(),
            queue: queue.clone(),
            kind: QueueKind::Quorum,
            nodes: [host("hold")].into(),
        };
        Self {
            cluster: Cluster {
                members: [host("hold")].into(),
                placements: simulation.server.queues.keys().map(placement).collect(),
                ..Cluster::default()
            },
            simulation,
            nodes: [("hold".to_owned(), Node::InSync)].into(),
            restarted: Vec::new(),
            dice: Dice::new(seed),
            faults,
            are_streams_behind: false,
        }
    }

    /// Adds a queue `legacy` that a client has declared on one node.
    fn declare(&mut self, kind: QueueKind, node: &str) {
        self.cluster.placements.push(Placement {
            vhost: "orlop".to_owned(),
            queue: "legacy".to_owned(),
            kind,
            nodes: [host(node)].into(),
        });
        self.observe();
    }

    fn resize(&mut self, nodes: i32) -> &mut Self {
        super::rabbitmq(&mut self.simulation).nodes = Some(nodes);
        self
    }

    /// Steps until the broker is ready and nothing is left to do.
    fn settle(&mut self) {
        for _ in 0..STEPS_MAX {
            let is_idle = self.step();
            if is_idle && self.simulation.ready().0 == Reason::Available {
                return;
            }
        }
        panic!("the broker does not settle: {:?}", self.simulation.ready());
    }

    /// One pass of the operator, and three seconds of the nodes. Returns whether the pass did nothing.
    fn step(&mut self) -> bool {
        let plan = self.simulation.plan();
        let recorded = self.simulation.tier.status.as_ref().unwrap().pruning();
        let decided = plan.status.pruning().iter();
        for set in
            decided.filter(|object| object.kind == "StatefulSet" && !recorded.contains(object))
        {
            let is_member = self.cluster.members.contains(&host(&set.name));
            assert!(!is_member, "{} has not left", set.name);
        }
        let status = Some(plan.status);
        let is_idle = plan.writes.is_empty()
            && plan.actions.is_empty()
            && status == self.simulation.tier.status
            && self.simulation.observed.snapshots.rabbitmq.is_some();
        let mut is_killed = false;
        for write in plan.writes {
            is_killed |= self.dice.per_mille(self.faults);
            if !is_killed {
                self.write(write);
            }
        }
        for action in plan.actions.into_iter().filter(|_| !is_killed) {
            self.perform(action);
        }
        is_killed |= self.dice.per_mille(self.faults);
        if !is_killed {
            self.simulation.tier.status = status;
        }
        self.run_nodes();
        if is_killed {
            self.simulation.observed.snapshots.rabbitmq = None;
        }
        let has_job = self
            .simulation
            .observed
            .children
            .iter()
            .any(|child| child.kind() == Kind::Job);
        is_idle && !has_job && self.nodes.values().all(|it| *it == Node::InSync)
    }

    fn write(&mut self, write: Write) {
        let target = write.target();
        if target.kind == Kind::PersistentVolumeClaim {
            let Write::Update { object, .. } = write else {
                panic!("{write:?} does not change a claim");
            };
            let mut claims = self.simulation.claims.iter_mut();
            let claim = claims.find(|claim| claim["metadata"]["name"] == *target.name);
            claim.unwrap()["metadata"]["annotations"] =
                object.to_value().unwrap()["metadata"]["annotations"].take();
            return;
        }
        let before = self.simulation.child(target.kind, &target.name);
        self.simulation.writes += 1;
        let (name, children) = (&target.name, &mut self.simulation.observed.children);
        if let Write::Delete { .. } = write {
            children.retain(|it| it.name() != target);
            if target.kind == Kind::StatefulSet {
                // It may have restarted and joined again since the decision. Then it must start and leave once more.
                let mut queues = self.cluster.placements.iter();
                assert!(
                    !queues.any(|queue| queue.nodes.contains(&host(name))),
                    "{name} has queues"
                );
                self.nodes.remove(name);
            }
            return;
        }
        let after = store(children, write, self.simulation.writes)
            .to_value()
            .unwrap();
        let template = |set: &Value| set["spec"]["template"].clone();
        match before {
            _ if target.kind != Kind::StatefulSet => (),
            None => {
                let is_member = |it: &String| self.cluster.members.contains(&host(it));
                assert!(self.nodes.keys().all(is_member), "two empty nodes start");
                self.nodes.insert(name.clone(), Node::Down);
                self.use_claim(&after);
            }
            Some(before) if template(&before) != template(&after) => {
                let was = self.nodes.insert(name.clone(), Node::Down).unwrap();
                if was != Node::Down && self.nodes.len() > 1 {
                    self.assert_majorities();
                }
                self.restarted.push(name.clone());
            }
            Some(_) => (),
        }
    }

    /// A new StatefulSet creates its claim, unless that exists.
    fn use_claim(&mut self, set: &Value) {
        let name = format!("data-{}-0", set["metadata"]["name"].as_str().unwrap());
        let claims = &mut self.simulation.claims;
        if let Some(claim) = claims
            .iter()
            .find(|claim| claim["metadata"]["name"] == name)
        {
            let mark = &claim["metadata"]["annotations"][orlop_plan::labels::EMPTIED];
            assert!(
                mark.is_null() || mark == "false",
                "{name} has the mark {mark}"
            );
        } else {
            let mut claim = set["spec"]["volumeClaimTemplates"][0].clone();
            claim["metadata"]["name"] = json!(name);
            claims.push(claim);
        }
    }

    fn perform(&mut self, action: Action) {
        let Action::RabbitMq(task) = action else {
            panic!("{action:?} is no command for a broker");
        };
        let (member, is_added) = match task.action {
            broker::Action::AddMember(member) => (member, true),
            broker::Action::RemoveMember(member) => (member, false),
            other => return execute(&mut self.simulation.server, other),
        };
        let mut placements = self.cluster.placements.iter_mut();
        let nodes = &mut placements
            .find(|it| it.queue == member.queue)
            .unwrap()
            .nodes;
        if is_added {
            assert!(self.cluster.members.contains(&member.node));
            // The command is interrupted, now or earlier.
            let copy = (member.node.clone(), member.queue.clone());
            if self.dice.per_mille(self.faults / 4) || self.cluster.strays.contains_key(&copy) {
                self.cluster.strays.insert(copy, Cluster::STRAY_POLLS);
                return;
            }
            nodes.insert(member.node.clone());
            let mut states = self.nodes.iter_mut();
            let (_, state) = states.find(|(it, _)| host(it) == member.node).unwrap();
            *state = Node::Copying;
        } else {
            nodes.remove(&member.node);
            self.assert_majorities();
        }
    }

    fn hosts(&self, least: Node) -> BTreeSet<String> {
        let nodes = self.nodes.iter().filter(|(_, state)| **state >= least);
        nodes.map(|(name, _)| host(name)).collect()
    }

    fn assert_majorities(&self) {
        let placements = self.cluster.placements.iter();
        for Placement { queue, nodes, .. } in placements.filter(|queue| queue.is_quorum()) {
            let complete = nodes.intersection(&self.hosts(Node::InSync)).count();
            assert!(
                complete > nodes.len() / 2,
                "{queue} on {nodes:?}: {:?}",
                self.nodes
            );
        }
    }

    /// Nodes start, copy messages and crash. A Job cleans its node, changes its streams, or lets it leave the cluster.
    fn run_nodes(&mut self) {
        let leaving = self.run_job();
        for (name, state) in &mut self.nodes {
            let next = match *state {
                _ if self.dice.per_mille(self.faults / 8) => Node::Down,
                same if self.dice.per_mille(500) => same,
                Node::Down => Node::Copying,
                _ => Node::InSync,
            };
            // A node that has left joins again when its pod restarts.
            if (*state, next) == (Node::Down, Node::Copying) && leaving.as_ref() != Some(name) {
                self.cluster.members.insert(host(name));
            }
            *state = next;
        }
        self.simulation.now += SignedDuration::from_secs(3);
        self.observe();
    }

    fn run_job(&mut self) -> Option<String> {
        let mut children = self.simulation.observed.children.iter_mut();
        let job = children.find_map(|it| match it {
            Object::Job(job) if job.status.is_none() => Some(job),
            _ => None,
        })?;
        let text = serde_json::to_string(job).unwrap();
        let is_for_streams = text.contains("_replica(");
        let fails = is_for_streams && self.are_streams_behind;
        let end = if fails { "Failed" } else { "Complete" };
        let status = json!({"conditions": [{"type": end, "status": "True"}]});
        job.status = serde_json::from_value(status).unwrap();
        let Some(name) = self.nodes.keys().rfind(|it| text.contains(&host(it))) else {
            panic!("the Job names no node: {text}");
        };
        if is_for_streams {
            let placements = self.cluster.placements.iter_mut();
            for stream in placements.filter(|queue| queue.kind == QueueKind::Stream && !fails) {
                if text.contains("add_replica") {
                    stream.nodes.insert(host(name));
                } else {
                    stream.nodes.remove(&host(name));
                    assert!(stream.nodes.contains(&host("hold")), "{stream:?} is lost");
                }
            }
            return None;
        }
        self.cluster
            .strays
            .retain(|(node, _), _| *node != host(name));
        if !text.contains("stop_app") {
            return None;
        }
        let has_queue = |it: &Placement| it.nodes.contains(&host(name));
        assert!(
            !self.cluster.placements.iter().any(has_queue),
            "{name} has queues"
        );
        self.cluster.members.remove(&host(name));
        Some(name.clone())
    }

    fn observe(&mut self) {
        let is_up = |name: &str| self.nodes[name] != Node::Down;
        let pod = |name: &String| {
            let status = if is_up(name) { "True" } else { "False" };
            let status = json!({"conditions": [{"type": "Ready", "status": status}]});
            let pod = json!({"metadata": {"name": format!("{name}-0")}, "status": status});
            serde_json::from_value(pod).unwrap()
        };
        let in_sync = &self.hosts(Node::InSync) & &self.cluster.members;
        let observed = &mut self.simulation.observed;
        observed.pods = self.nodes.keys().map(pod).collect();
        for object in &mut observed.children {
            if let Object::StatefulSet(set) = object {
                let is_ready = is_up(set.metadata.name.as_ref().unwrap());
                set.status = serde_json::from_value(crate::tier::status_of_set(is_ready)).unwrap();
            }
        }
        let mut reading = self.simulation.server.clone();
        let members = self.simulation.tier.status.as_ref().unwrap().members;
        reading.cluster = members.map(|_| Cluster {
            in_sync,
            ..self.cluster.clone()
        });
        observed.snapshots.rabbitmq = Some(answer(reading, self.simulation.now));
    }

    fn assert_size(&self, nodes: usize) {
        assert_eq!(self.nodes.len(), nodes);
        assert_eq!(self.cluster.members, self.hosts(Node::Down));
        for placement in &self.cluster.placements {
            assert_eq!(placement.nodes, self.cluster.members, "{}", placement.queue);
        }
        let budget = self.simulation.child(Kind::PodDisruptionBudget, "hold");
        let needed = budget.map(|it| it["spec"]["minAvailable"].clone());
        assert_eq!(needed, (nodes > 1).then(|| json!(nodes - 1)));
    }
}

#[test]
fn a_broker_grows_and_shrinks_without_a_restart_while_the_operator_and_nodes_crash() {
    for seed in 0..4 {
        println!("seed {seed}");
        let mut world = World::new(seed, 100);
        world.declare(QueueKind::Stream, "hold");
        for nodes in [3, 5, 3, 1] {
            world.resize(nodes).settle();
            world.assert_size(nodes.try_into().unwrap());
        }
        assert_eq!(world.restarted, [""; 0]);
    }
}

#[test]
fn a_broker_that_is_applied_again_starts_no_node_that_has_left() {
    let mut world = World::new(0, 100);
    for nodes in [5, 1, 3, 1] {
        world.resize(nodes).settle();
        let mut again = Simulation::of("harbour", "hold", &json!(world.simulation.tier.spec));
        again.claims.clone_from(&world.simulation.claims);
        again.pass();
        assert_eq!(again.stateful_sets(), world.simulation.stateful_sets());
    }
}

#[test]
fn nodes_that_have_formed_a_second_cluster_are_named() {
    let mut world = World::new(0, 0);
    world.resize(3).settle();
    world.cluster.members = [host("hold")].into();
    world.observe();
    world.simulation.pass();
    let (reason, message) = world.simulation.ready();
    assert_eq!(reason, Reason::DataConflict);
    assert!(
        message.contains("only hold-mq1-0 and hold-mq2-0"),
        "{message}"
    );
}

#[test]
fn a_change_of_the_size_can_be_taken_back_at_any_step() {
    for steps in (1..40).step_by(5) {
        let mut world = World::new(steps, 0);
        world.resize(3).settle();
        for other in [1, 5] {
            world.resize(other);
            for _ in 0..steps {
                world.step();
            }
            world.resize(3).settle();
            world.assert_size(3);
        }
    }
}

#[test]
fn nodes_restart_one_at_a_time_and_the_first_node_last() {
    for seed in 0..4 {
        let mut world = World::new(seed, if seed > 0 { 100 } else { 0 });
        world.resize(3).settle();
        super::rabbitmq(&mut world.simulation).image = Some("acme/rabbit:5".to_owned());
        world.settle();
        // A node that has crashed gets the new template at once.
        if seed > 0 {
            world.restarted.sort_by(|a, b| b.cmp(a));
        }
        assert_eq!(
            world.restarted,
            ["hold-mq2", "hold-mq1", "hold"],
            "seed {seed}"
        );
    }
}

#[test]
fn no_node_may_be_evicted_while_another_one_copies_messages() {
    let mut world = World::new(0, 0);
    world.resize(3).settle();
    world.nodes.insert("hold-mq1".to_owned(), Node::Copying);
    world.observe();
    world.step();
    let budget = world.simulation.child(Kind::PodDisruptionBudget, "hold");
    assert_eq!(budget.unwrap()["spec"]["minAvailable"], 3);
    assert_eq!(world.simulation.ready().0, Reason::Degraded);
}

#[test]
fn a_classic_queue_is_named_and_keeps_its_node_from_being_removed() {
    for node in ["hold-mq2", "hold-mq1"] {
        let mut world = World::new(0, 0);
        world.resize(3).settle();
        world.declare(QueueKind::Classic, node);
        world.step();
        let (_, message) = world.simulation.ready();
        assert!(
            message.contains("loss of their node: 'legacy'"),
            "{message}"
        );
        world.resize(1).step();
        let (reason, message) = world.simulation.ready();
        assert_eq!(reason, Reason::ResizeBlocked);
        assert!(message.contains("'legacy' is a classic queue"), "{message}");
        world.cluster.placements.pop();
        world.settle();
        world.assert_size(1);
    }
}

#[test]
fn a_stream_that_cannot_be_copied_holds_up_only_a_shrink() {
    let mut world = World::new(0, 0);
    world.resize(3).settle();
    world.declare(QueueKind::Stream, "hold-mq2");
    world.are_streams_behind = true;
    super::rabbitmq(&mut world.simulation).image = Some("acme/rabbit:5".to_owned());
    for (nodes, expected) in [(3, Reason::Available), (1, Reason::Progressing)] {
        world.resize(nodes);
        for _ in 0..STEPS_MAX / 4 {
            world.step();
        }
        let (reason, message) = world.simulation.ready();
        assert_eq!(reason, expected, "{message}");
        assert!(message.contains("'legacy'"), "{message}");
        assert_eq!((world.restarted.len(), world.nodes.len()), (3, 3));
    }
    let (_, message) = world.simulation.ready();
    assert!(
        message.contains("logs --selector orlop.dev/task-of=hold`"),
        "{message}"
    );
    world.are_streams_behind = false;
    world.settle();
    world.assert_size(1);
}

#[test]
fn an_old_version_does_not_grow() {
    let mut world = World::new(0, 0);
    world.simulation.server.version = "4.1.7".to_owned();
    world.observe();
    world.resize(3).step();
    let (reason, message) = world.simulation.ready();
    assert_eq!(reason, Reason::ResizeBlocked);
    assert!(message.contains("one minor version at a time"), "{message}");
    assert_eq!(world.simulation.stateful_sets(), ["hold"]);
}

#[test]
fn a_removal_that_a_stream_or_a_classic_queue_holds_up_can_be_taken_back() {
    for kind in [QueueKind::Stream, QueueKind::Classic] {
        let mut world = World::new(0, 0);
        world.resize(3).settle();
        world.resize(1).step();
        world.declare(kind, "hold-mq2");
        world.are_streams_behind = true;
        for _ in 0..STEPS_MAX / 4 {
            world.step();
        }
        assert!(
            world
                .simulation
                .tier
                .status
                .as_ref()
                .unwrap()
                .is_removing_member
        );
        world.resize(3);
        for _ in 0..STEPS_MAX / 4 {
            world.step();
        }
        let (reason, message) = world.simulation.ready();
        assert_eq!(reason, Reason::Available, "{kind:?}: {message}");
    }
}
