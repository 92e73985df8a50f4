//! Desired users, policies and queues of a broker, and the actions that create them.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use orlop_contract::{
    queue::{self, VHOST},
    worker::PREFETCH_MAX,
};

use super::{
    action::Action,
    reading::{Argument, BrokerReading, Permission, Policy, Queue, User},
};

/// Desired users, permissions, policies and queues.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Topology {
    /// Empty for an external broker, in which Orlop only declares queues and their policies.
    pub(crate) users: BTreeMap<String, User>,
    pub(crate) permissions: BTreeMap<String, Permission>,
    /// By the name of the queue that each policy configures.
    policies: BTreeMap<String, Policy>,
    /// In the order of their declaration. A queue comes after its dead-letter queue.
    queues: Vec<String>,
}

/// A validated queue of the spec.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeclaredQueue {
    pub(crate) name: String,
    pub(crate) attempts: u32,
    pub(crate) backoff: Duration,
    pub(crate) max_backoff: Duration,
    pub(crate) keep_dead_letters: Duration,
}

/// Differences between the desired topology and the state of the broker.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TopologyDiff {
    /// In the order in which they are done.
    pub(crate) actions: Vec<Action>,
    /// Queues whose name is used by a queue of another type or with other arguments. The value
    /// describes that queue.
    pub(crate) conflicts: BTreeMap<String, String>,
    /// Queues that Orlop has declared and that the spec no longer has.
    pub(crate) undeclared: BTreeSet<String>,
    /// Whether something is missing that clients need. Policies and permissions are replaced while
    /// their queues are in use, for example after an upgrade of the operator.
    pub(crate) is_incomplete: bool,
}

impl TopologyDiff {
    /// Whether a declared queue exists as declared, with its retry queues and its dead-letter
    /// queue.
    pub(crate) fn is_declared(&self, name: &str) -> bool {
        let belongs = |queue: &str| {
            queue
                .strip_prefix(name)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        let mut actions = self.actions.iter();
        let is_missing =
            actions.any(|it| matches!(it, Action::DeclareQueue { name } if belongs(name)));
        !is_missing && !self.conflicts.keys().any(|queue| belongs(queue))
    }
}

/// A user's policy for the same queue applies if its priority is higher.
const PRIORITY: i64 = 100;

/// Prefix of the names of Orlop's policies.
const PREFIX: &str = "orlop.";

/// Name of the policy for the queues that applications declare themselves.
const OWN_QUEUES: &str = "orlop-own-queues";

/// How often a message is delivered again after a consumer returned it or disconnected, before it
/// becomes a dead letter. This is RabbitMQ's default, set explicitly so that another default
/// changes nothing.
const DELIVERIES_MAX: i64 = 20;

/// No limit, because dead letters may be read and returned any number of times.
const UNLIMITED: i64 = -1;

/// Longest time for which a worker may hold a job. RabbitMQ delivers the job again after that time,
/// and it would run twice. A worker holds `prefetch` jobs at most and may run them one after
/// another, so this is the time for the largest `prefetch`, each with the largest `timeout` of a
/// handler.
///
/// RabbitMQ's default is 30 minutes. It detects consumers that hang; a worker that hangs is
/// restarted by its liveness probe.
const CONSUMER_TIMEOUT: Duration =
    Duration::from_mins(HANDLER_TIMEOUT_MAX_MINS * PREFETCH_MAX as u64);
/// Upper bound of `spec.handler.http.timeout` of a WorkerPool.
const HANDLER_TIMEOUT_MAX_MINS: u64 = 10;

const QUEUE_TYPE: &str = "x-queue-type";
const QUORUM: &str = "quorum";

impl Topology {
    pub(crate) fn new(
        users: BTreeMap<String, User>,
        permissions: BTreeMap<String, Permission>,
        declared: &[DeclaredQueue],
    ) -> Self {
        let mut topology = Self {
            users,
            permissions,
            ..Self::default()
        };
        for queue in declared {
            topology.add(queue);
        }
        topology
    }

    fn add(&mut self, declared: &DeclaredQueue) {
        let DeclaredQueue {
            name,
            attempts,
            backoff,
            max_backoff,
            keep_dead_letters,
        } = declared;
        let dead = queue::dead(name);
        self.put(
            &dead,
            [
                ("message-ttl", milliseconds(*keep_dead_letters)),
                ("delivery-limit", Argument::Number(UNLIMITED)),
            ],
        );
        self.put(
            name,
            dead_letters_to(&dead).into_iter().chain([
                ("delivery-limit", Argument::Number(DELIVERIES_MAX)),
                // A policy reaches existing queues too. Their consumers get the new value when
                // they connect again.
                ("consumer-timeout", milliseconds(CONSUMER_TIMEOUT)),
            ]),
        );
        let delays = queue::retry_delays(*attempts, *backoff, *max_backoff);
        for (place, delay) in delays.into_iter().enumerate() {
            let ttl = [("message-ttl", milliseconds(delay))];
            self.put(
                &queue::retry(name, place + 1),
                dead_letters_to(name).into_iter().chain(ttl),
            );
        }
    }

    fn put<'a>(&mut self, queue: &str, keys: impl IntoIterator<Item = (&'a str, Argument)>) {
        let policy = Policy {
            pattern: format!("^{}$", queue.replace('.', "\\.")),
            apply_to: "quorum_queues".to_owned(),
            priority: PRIORITY,
            definition: keys
                .into_iter()
                .map(|(key, value)| (key.to_owned(), value))
                .collect(),
        };
        self.policies.insert(queue.to_owned(), policy);
        self.queues.push(queue.to_owned());
    }

    /// Compares the topology with the state of the broker. Policies come before their queues,
    /// because a message gets its time to live when it enters the queue.
    pub(crate) fn diff(&self, reading: &BrokerReading) -> TopologyDiff {
        let mut actions = Vec::new();
        let is_own = !self.users.is_empty();
        if is_own && !(reading.vhosts.contains(VHOST) && reading.has_quorum_default) {
            actions.push(Action::PutVhost);
        }
        actions.extend(self.missing_users(reading));
        let policy = of_own_queues();
        if is_own && reading.policies.get(OWN_QUEUES) != Some(&policy) {
            let name = OWN_QUEUES.to_owned();
            actions.push(Action::PutPolicy { name, policy });
        }
        actions.extend(self.missing_policies(reading));
        actions.extend(self.unused_policies(reading));
        let mut conflicts = BTreeMap::new();
        for name in &self.queues {
            match reading.queues.get(name) {
                None => actions.push(Action::DeclareQueue { name: name.clone() }),
                Some(queue) => {
                    conflicts.extend(conflict(queue).map(|found| (name.clone(), found)));
                }
            }
        }
        let undeclared = reading
            .queues
            .keys()
            .filter(|name| !self.policies.contains_key(*name))
            .filter(|name| reading.policies.contains_key(&policy_name(name)));
        let is_needed = |action: &Action| match action {
            Action::PutVhost => !reading.vhosts.contains(VHOST),
            Action::PutPermission { user, .. } => !reading.permissions.contains_key(user),
            Action::PutUser { .. } | Action::DeclareQueue { .. } => true,
            Action::PutPolicy { .. }
            | Action::DeletePolicy { .. }
            | Action::AddMember(_)
            | Action::RemoveMember(_) => false,
        };
        TopologyDiff {
            is_incomplete: actions.iter().any(is_needed),
            actions,
            conflicts,
            undeclared: undeclared.cloned().collect(),
        }
    }

    fn missing_users(&self, reading: &BrokerReading) -> impl Iterator<Item = Action> {
        let users = self
            .users
            .iter()
            .filter(|(name, user)| reading.users.get(*name) != Some(*user))
            .map(|(name, user)| Action::PutUser {
                name: name.clone(),
                user: user.clone(),
            });
        let permissions = self
            .permissions
            .iter()
            .filter(|(user, permission)| reading.permissions.get(*user) != Some(*permission))
            .map(|(user, permission)| Action::PutPermission {
                user: user.clone(),
                permission: permission.clone(),
            });
        users.chain(permissions)
    }

    fn missing_policies(&self, reading: &BrokerReading) -> impl Iterator<Item = Action> {
        self.policies.iter().filter_map(|(queue, policy)| {
            let name = policy_name(queue);
            (reading.policies.get(&name) != Some(policy)).then(|| Action::PutPolicy {
                name,
                policy: policy.clone(),
            })
        })
    }

    /// Orlop's policies for queues that are neither declared nor exist. While a queue exists it
    /// keeps its policy, so that its messages still expire or return.
    fn unused_policies(&self, reading: &BrokerReading) -> impl Iterator<Item = Action> {
        let is_unused = |name: &&String| {
            name.strip_prefix(PREFIX).is_some_and(|queue| {
                !self.policies.contains_key(queue) && !reading.queues.contains_key(queue)
            })
        };
        let unused = reading.policies.keys().filter(is_unused);
        unused.map(|name| Action::DeletePolicy { name: name.clone() })
    }
}

/// A queue that an application declares has no dead-letter queue. With RabbitMQ's delivery limit it would
/// drop a job after twenty stopped consumers. Every other policy has a higher priority.
fn of_own_queues() -> Policy {
    Policy {
        pattern: ".*".to_owned(),
        apply_to: "quorum_queues".to_owned(),
        priority: -1,
        definition: [("delivery-limit".to_owned(), Argument::Number(UNLIMITED))].into(),
    }
}

/// Policy keys that move dead letters to `queue` at least once: a message stays until the other
/// queue has confirmed it. RabbitMQ requires `reject-publish` for this strategy.
fn dead_letters_to(queue: &str) -> [(&'static str, Argument); 4] {
    let text = |text: &str| Argument::Text(text.to_owned());
    [
        ("dead-letter-exchange", text("")),
        ("dead-letter-routing-key", text(queue)),
        ("dead-letter-strategy", text("at-least-once")),
        ("overflow", text("reject-publish")),
    ]
}

pub(crate) fn policy_name(queue: &str) -> String {
    format!("{PREFIX}{queue}")
}

fn milliseconds(duration: Duration) -> Argument {
    Argument::Number(i64::try_from(duration.as_millis()).unwrap_or(i64::MAX))
}

/// Describes an existing queue that Orlop would have declared differently. Arguments of a queue
/// take precedence over its policy.
fn conflict(queue: &Queue) -> Option<String> {
    if queue.kind != QUORUM {
        return Some(format!("a queue of type {}", queue.kind));
    }
    let mut further = queue.arguments.keys().filter(|key| *key != QUEUE_TYPE);
    let argument = further.next()?;
    Some(format!("a queue with the argument '{argument}'"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn topology(attempts: u32) -> Topology {
        let app = User {
            password_hash: "salted".to_owned(),
            ..User::default()
        };
        let rights = Permission {
            configure: "^$".to_owned(),
            write: "^amq\\.default$".to_owned(),
            read: ".*".to_owned(),
        };
        let jobs = DeclaredQueue {
            name: "jobs".to_owned(),
            attempts,
            backoff: Duration::from_secs(2),
            max_backoff: Duration::from_secs(5),
            keep_dead_letters: Duration::from_hours(1),
        };
        Topology::new(
            BTreeMap::from([("app".to_owned(), app)]),
            BTreeMap::from([("app".to_owned(), rights)]),
            &[jobs],
        )
    }

    /// Applies an action to the simulated state of the broker.
    fn perform(reading: &mut BrokerReading, action: Action) {
        match action {
            Action::PutVhost => {
                reading.vhosts.insert(VHOST.to_owned());
                reading.has_quorum_default = true;
            }
            Action::AddMember(_) | Action::RemoveMember(_) => panic!("{action:?}"),
            Action::PutUser { name, user } => {
                reading.users.insert(name, user);
            }
            Action::PutPermission { user, permission } => {
                assert!(reading.users.contains_key(&user) && reading.vhosts.contains(VHOST));
                reading.permissions.insert(user, permission);
            }
            Action::PutPolicy { name, policy } => {
                reading.policies.insert(name, policy);
            }
            Action::DeletePolicy { name } => {
                reading.policies.remove(&name);
            }
            Action::DeclareQueue { name } => {
                let policy = &reading.policies[&policy_name(&name)];
                if let Some(Argument::Text(next)) = policy.definition.get("dead-letter-routing-key")
                {
                    assert!(reading.queues.contains_key(next), "{name} before {next}");
                }
                reading.queues.insert(name, quorum());
            }
        }
    }

    fn quorum() -> Queue {
        let kind = Argument::Text(QUORUM.to_owned());
        Queue {
            kind: QUORUM.to_owned(),
            durable: true,
            arguments: BTreeMap::from([(QUEUE_TYPE.to_owned(), kind)]),
            ..Queue::default()
        }
    }

    fn apply_all(topology: &Topology, reading: &mut BrokerReading) {
        for action in topology.diff(reading).actions {
            perform(reading, action);
        }
    }

    fn number(reading: &BrokerReading, queue: &str, key: &str) -> Option<i64> {
        match reading.policies[&policy_name(queue)].definition.get(key)? {
            Argument::Number(number) => Some(*number),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn an_empty_broker_gets_all_queues_in_a_valid_order() {
        let (topology, mut reading) = (topology(5), BrokerReading::default());
        apply_all(&topology, &mut reading);
        let queues: Vec<&str> = reading.queues.keys().map(String::as_str).collect();
        let retries = ["jobs.retry.1", "jobs.retry.2", "jobs.retry.3"];
        assert_eq!(queues[..2], ["jobs", "jobs.dead"]);
        assert_eq!(queues[2..], retries);
        let waits = retries.map(|queue| number(&reading, queue, "message-ttl"));
        assert_eq!(waits, [Some(2_000), Some(4_000), Some(5_000)]);
        assert_eq!(
            number(&reading, "jobs.dead", "message-ttl"),
            Some(3_600_000)
        );
    }

    #[test]
    fn a_worker_may_hold_its_jobs_until_it_has_run_all_of_them() {
        let (topology, mut reading) = (topology(5), BrokerReading::default());
        apply_all(&topology, &mut reading);
        let timeout = number(&reading, "jobs", "consumer-timeout").unwrap();
        // `concurrency: 1, prefetch: 8, timeout: 5m`, and the largest values of a WorkerPool.
        for (prefetch, minutes) in [(8, 5), (1024, 10)] {
            assert!(timeout >= prefetch * minutes * 60_000, "{timeout} ms");
        }
    }

    #[test]
    fn a_complete_broker_needs_no_action() {
        let (topology, mut reading) = (topology(5), BrokerReading::default());
        assert!(!topology.diff(&reading).is_declared("jobs"));
        apply_all(&topology, &mut reading);
        let diff = topology.diff(&reading);
        assert_eq!(diff, TopologyDiff::default());
        assert!(diff.is_declared("jobs"));
    }

    #[test]
    fn deleted_queues_policies_and_users_are_created_again() {
        let (topology, mut whole) = (topology(3), BrokerReading::default());
        apply_all(&topology, &mut whole);
        let mut without = vec![whole.clone(); 5];
        without[0].queues.remove("jobs.dead");
        without[1].policies.remove("orlop.jobs");
        without[2].users.clear();
        without[3].permissions.clear();
        without[4].vhosts.clear();
        for mut reading in without {
            assert_eq!(topology.diff(&reading).actions.len(), 1);
            apply_all(&topology, &mut reading);
            assert_eq!(reading, whole);
        }
    }

    #[test]
    fn an_edited_policy_is_restored() {
        let (topology, mut reading) = (topology(3), BrokerReading::default());
        apply_all(&topology, &mut reading);
        let whole = reading.clone();
        reading
            .policies
            .get_mut("orlop.jobs")
            .unwrap()
            .definition
            .insert("max-length".to_owned(), Argument::Number(1));
        apply_all(&topology, &mut reading);
        assert_eq!(reading, whole);
    }

    #[test]
    fn a_broker_stays_complete_while_a_policy_of_an_existing_queue_changes() {
        let (topology, mut reading) = (topology(3), BrokerReading::default());
        apply_all(&topology, &mut reading);
        let policy = reading.policies.get_mut("orlop.jobs").unwrap();
        policy.definition.remove("consumer-timeout");
        let diff = topology.diff(&reading);
        assert_eq!(diff.actions.len(), 1);
        assert!(diff.is_declared("jobs") && !diff.is_incomplete);
    }

    #[test]
    fn a_queue_that_is_no_longer_declared_keeps_its_policy_until_it_is_deleted() {
        let mut reading = BrokerReading::default();
        apply_all(&topology(5), &mut reading);
        let fewer = topology(2);
        let diff = fewer.diff(&reading);
        assert_eq!(diff.actions, []);
        let undeclared: Vec<&str> = diff.undeclared.iter().map(String::as_str).collect();
        assert_eq!(undeclared, ["jobs.retry.2", "jobs.retry.3"]);

        reading.queues.remove("jobs.retry.3");
        let name = "orlop.jobs.retry.3".to_owned();
        assert_eq!(
            fewer.diff(&reading).actions,
            [Action::DeletePolicy { name }]
        );
    }

    #[test]
    fn a_users_policy_is_not_changed() {
        let (topology, mut reading) = (topology(1), BrokerReading::default());
        apply_all(&topology, &mut reading);
        let mut foreign = reading.policies["orlop.jobs"].clone();
        foreign.pattern = "^amq".to_owned();
        reading.policies.insert("audit".to_owned(), foreign);
        assert_eq!(topology.diff(&reading).actions, []);
    }

    #[test]
    fn a_queue_with_other_properties_is_reported_and_not_changed() {
        let topology = topology(1);
        let mut reading = BrokerReading::default();
        apply_all(&topology, &mut reading);
        let jobs = reading.queues.get_mut("jobs").unwrap();
        jobs.kind = "classic".to_owned();
        let diff = topology.diff(&reading);
        assert_eq!(diff.actions, []);
        assert_eq!(diff.conflicts["jobs"], "a queue of type classic");
        assert!(!diff.is_declared("jobs"));

        *reading.queues.get_mut("jobs").unwrap() = quorum();
        let dead = reading.queues.get_mut("jobs.dead").unwrap();
        let ttl = ("x-message-ttl".to_owned(), Argument::Number(5));
        dead.arguments.extend([ttl]);
        let diff = topology.diff(&reading);
        let found = &diff.conflicts["jobs.dead"];
        assert_eq!(found, "a queue with the argument 'x-message-ttl'");
    }
}
