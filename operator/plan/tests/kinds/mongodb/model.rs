//! A model of the pods of a MongoDB and of their replica set. It panics when the operator does something
//! that could lose a write or stop the database.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use orlop_crds::{DatabaseTier, Reason};
use orlop_plan::{
    Action, Certificate, Kind, Object, Password,
    mongodb::{self, Command, NODES_MAX, Node, Part, PrimaryView, Reading, Role},
};
use serde_json::{Value, json};

use crate::tier::{Simulation, answer, status_of_set};

const FIRST: Part = Part::Shard(0);
/// Length of one step of the model.
const TICK: SignedDuration = SignedDuration::from_secs(3);
/// Most steps until the database is ready. The longest change needs about 60.
const TICKS_MAX: usize = 200;

pub(super) struct Model {
    pub(super) simulation: Simulation<DatabaseTier>,
    /// The configuration on each volume that has one.
    pub(super) volumes: BTreeMap<u8, Config>,
    pods: BTreeMap<u8, Pod>,
    pub(super) primary: Option<u8>,
    term: i64,
    credentials: Option<String>,
    /// What the operator has done to the nodes, in its order.
    pub(super) log: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Config {
    pub(super) set_id: u8,
    pub(super) version: i64,
    pub(super) members: u8,
}

struct Pod {
    template: Value,
    /// Steps until it is ready, and then until it has the data of the others.
    down: u8,
    behind: u8,
    since: Timestamp,
}

/// How the operator fails in one step.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Fault {
    None,
    /// It ends between its writes and its commands, and forgets its last poll.
    Crash,
    /// It keeps its last poll.
    SlowPoll,
}

impl Model {
    pub(super) fn new(members: u8) -> Self {
        let mut simulation =
            Simulation::<DatabaseTier>::new(&json!({"mongodb": {"members": members}}));
        "mongo:8.0".clone_into(&mut simulation.images.mongodb);
        Self {
            simulation,
            volumes: BTreeMap::new(),
            pods: BTreeMap::new(),
            primary: None,
            term: 0,
            credentials: None,
            log: Vec::new(),
        }
    }

    pub(super) fn settled(members: u8) -> Self {
        let mut model = Self::new(members);
        model.settle();
        model
    }

    pub(super) fn set(&mut self, mongodb: &Value) {
        self.simulation.tier.spec.mongodb = serde_json::from_value(mongodb.clone()).unwrap();
    }

    /// Makes steps until the database is ready and at rest. Returns what the operator has done.
    pub(super) fn settle(&mut self) -> Vec<String> {
        for _ in 0..TICKS_MAX {
            self.tick(Fault::None);
            let plan = self.simulation.plan();
            if plan.writes.is_empty() && plan.actions.is_empty() && plan.wake_at.is_none() {
                assert_eq!(self.simulation.next_ready().0, Reason::Available);
                return std::mem::take(&mut self.log);
            }
        }
        panic!(
            "no rest: {:?} after {:?}",
            self.simulation.ready(),
            self.log
        );
    }

    /// Stops the process of a node for some steps.
    pub(super) fn kill(&mut self, node: u8, ticks: u8) {
        if let Some(pod) = self.pods.get_mut(&node) {
            (pod.down, pod.behind) = (ticks, 2);
        }
        self.primary = self.primary.filter(|it| *it != node);
        self.show_pods();
    }

    pub(super) fn tick(&mut self, fault: Fault) {
        let observed = &mut self.simulation.observed;
        let has_keys = observed
            .children
            .iter()
            .any(|it| it.name().name == "hold-mongo-keys");
        let text = |part: &str| format!("{part} of {}\n", self.simulation.now);
        observed.certificate = (!has_keys).then(|| Certificate {
            authority: text("authority"),
            certificate: text("certificate"),
            key: Password::new(text("key")),
        });
        let actions = self.simulation.pass().actions;
        self.simulation.observed.certificate = None;
        self.follow_stateful_sets(has_keys);
        let has_commands = !actions.is_empty();
        for action in actions.into_iter().filter(|_| fault != Fault::Crash) {
            let Action::MongoDb(task) = action else {
                panic!("{action:?} is not for MongoDB")
            };
            self.execute(task.node, task.command);
        }
        self.simulation.now += TICK;
        self.run();
        self.show_pods();
        let reading = (0..NODES_MAX)
            .filter_map(|node| Some((node, self.read(node)?)))
            .collect();
        let reading = Reading {
            sets: [(FIRST, reading)].into(),
            ..Reading::default()
        };
        let snapshot = &mut self.simulation.observed.snapshots.mongodb;
        match fault {
            Fault::Crash => *snapshot = None,
            // The controller polls again after its commands.
            Fault::SlowPoll if !has_commands => (),
            Fault::None | Fault::SlowPoll => *snapshot = Some(answer(reading, self.simulation.now)),
        }
    }

    /// The newest configuration of the replica set of the first volume.
    pub(super) fn config(&self) -> Option<Config> {
        let first = self.volumes.values().next()?;
        let own = self.volumes.values().filter(|it| it.set_id == first.set_id);
        own.max_by_key(|it| it.version).copied()
    }

    fn members(&self) -> u8 {
        self.config().map_or(0, |it| it.members)
    }

    fn is_up(&self, node: u8) -> bool {
        self.pods.get(&node).is_some_and(|it| it.down == 0)
    }

    fn is_current(&self, node: u8) -> bool {
        self.is_up(node)
            && self.pods[&node].behind == 0
            && self.volumes.get(&node) == self.config().as_ref()
            && node < self.members()
    }

    /// Starts, restarts and deletes pods. `is_orderly` is false for the restart with a new certificate.
    fn follow_stateful_sets(&mut self, is_orderly: bool) {
        for node in 0..NODES_MAX {
            let name = mongodb::pod_name("hold", FIRST, node);
            let set = self
                .simulation
                .child(Kind::StatefulSet, name.trim_end_matches("-0"));
            let Some(template) = set.map(|mut it| it["spec"]["template"].take()) else {
                let was_member = self.pods.remove(&node).is_some() && node < self.members();
                assert!(
                    !was_member,
                    "member {node} was deleted after {:?}",
                    self.log
                );
                continue;
            };
            if self
                .pods
                .get(&node)
                .is_some_and(|it| it.template == template)
            {
                continue;
            }
            if self.is_up(node) {
                let others_work = (0..self.members()).all(|it| it == node || self.is_current(it));
                let is_safe = others_work && (self.primary != Some(node) || self.members() == 1);
                assert!(
                    is_safe || !is_orderly || self.members() == 0,
                    "{node} restarts after {:?}",
                    self.log
                );
                self.log.push(format!("restart {node}"));
            }
            self.pods.insert(
                node,
                Pod {
                    template,
                    down: 0,
                    behind: 0,
                    since: self.simulation.now,
                },
            );
            self.kill(node, 2);
        }
    }

    fn execute(&mut self, node: u8, command: Command) {
        let (config, is_primary) = (self.config(), self.primary == Some(node));
        match command {
            Command::Initiate { hosts } if !self.volumes.contains_key(&node) => {
                assert_eq!(config, None, "a second replica set is created");
                let members = hosts.len().try_into().unwrap();
                self.volumes.insert(
                    node,
                    Config {
                        set_id: 1,
                        version: 1,
                        members,
                    },
                );
                self.log.push(format!("initiate {members}"));
            }
            Command::Reconfigure { version, hosts }
                if is_primary && config.unwrap().version == version =>
            {
                let members = u8::try_from(hosts.len()).unwrap();
                assert!(members.abs_diff(self.members()) == 1 && node < members);
                self.volumes.insert(
                    node,
                    Config {
                        version: version + 1,
                        members,
                        ..config.unwrap()
                    },
                );
                self.log.push(format!("resize {members}"));
            }
            Command::StepDown { term } if is_primary && term == self.term => {
                // MongoDB refuses without a secondary that has all writes.
                let successor = (0..self.members()).rfind(|it| *it != node && self.is_current(*it));
                if successor.is_some() {
                    (self.primary, self.term) = (successor, term + 1);
                    self.log.push(format!("step down {node}"));
                }
            }
            Command::SetUser { fingerprint, .. } if is_primary => {
                self.credentials = Some(fingerprint);
                self.log.push("set user".to_owned());
            }
            // The node is no longer in the state that the plan has seen.
            _ => (),
        }
    }

    /// Lets the pods start, spreads the configuration, and elects a primary.
    fn run(&mut self) {
        let config = self.config();
        for (node, pod) in &mut self.pods {
            if pod.down > 0 {
                (pod.down, pod.since) = (pod.down - 1, self.simulation.now);
                continue;
            }
            let stored = self.volumes.get(node);
            let learns =
                |new: &Config| stored.map_or(*node < new.members, |it| it.set_id == new.set_id);
            if let Some(config) = config.filter(learns) {
                pod.behind = if *node < config.members {
                    pod.behind.saturating_sub(1)
                } else {
                    2
                };
                self.volumes.insert(*node, config);
            }
        }
        let members = self.members();
        let voters = (0..members).filter(|it| self.is_up(*it)).count();
        if voters <= usize::from(members / 2) {
            self.primary = None;
        } else if self.primary.is_none() {
            self.primary = (0..members).find(|it| self.is_current(*it));
            self.term += 1;
        }
    }

    fn show_pods(&mut self) {
        let pod = |(node, pod): (&u8, &Pod)| {
            let status = if pod.down == 0 { "True" } else { "False" };
            let ready = json!({"type": "Ready", "status": status, "lastTransitionTime": pod.since});
            let status = json!({"podIP": format!("192.0.2.{node}"), "conditions": [ready]});
            let pod = json!({"metadata": {"name": mongodb::pod_name("hold", FIRST, *node)}, "status": status});
            serde_json::from_value(pod).unwrap()
        };
        self.simulation.observed.pods = self.pods.iter().map(pod).collect();
        let up = (0..NODES_MAX).filter(|it| self.is_up(*it));
        let up: Vec<_> = up.map(|it| mongodb::pod_name("hold", FIRST, it)).collect();
        for object in &mut self.simulation.observed.children {
            let is_ready = up.contains(&format!("{}-0", object.name().name));
            if let Object::StatefulSet(set) = object {
                set.status = serde_json::from_value(status_of_set(is_ready)).unwrap();
            }
        }
    }

    fn read(&self, node: u8) -> Option<Node> {
        let pod = self.pods.get(&node).filter(|it| it.down == 0)?;
        let Some(config) = self.volumes.get(&node) else {
            return Some(Node::Empty);
        };
        let role = if self.primary == Some(node) {
            Role::Primary(PrimaryView {
                term: self.term,
                since: format!("term {}", self.term),
                version: config.version,
                is_committed: true,
                followers: (0..config.members)
                    .filter(|it| *it != node && self.is_current(*it))
                    .collect(),
                credentials: self.credentials.clone(),
                ..PrimaryView::default()
            })
        } else if node >= config.members {
            Role::Removed
        } else if pod.behind > 0 {
            Role::Joining
        } else {
            Role::Secondary
        };
        Some(Node::Configured {
            set_id: config.set_id.to_string(),
            members: config.members,
            role,
        })
    }
}
