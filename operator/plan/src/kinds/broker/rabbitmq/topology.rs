//! Desired users, policies and queues of a broker, and the actions that create them.
//!
//! Orlop configures each queue by a policy, and only one policy applies to a queue. So a policy for a
//! queue that somebody else has created would replace theirs, and could let its messages expire. Orlop
//! sets a policy before it creates a queue, and knows its own queues by that.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use orlop_contract::{
    queue::{self, Setting, VHOST},
    worker::PREFETCH_MAX,
};

use crate::protocols::rabbitmq::{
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
    policies: BTreeMap<String, (Purpose, Policy)>,
    /// In the order of their declaration. A queue comes after its dead-letter queue.
    queues: Vec<String>,
    /// Whether a policy stays if it keeps messages for longer than declared. Another application may have set it.
    keeps_longer_times: bool,
}

/// What a queue is for, and whether the spec has the settings of its policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    Jobs,
    Retries { is_declared: bool },
    DeadLetters { is_declared: bool },
}

/// A validated queue of the spec.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeclaredQueue {
    pub(crate) name: String,
    pub(crate) attempts: u32,
    pub(crate) backoff: Duration,
    pub(crate) max_backoff: Duration,
    /// Whether the spec has `retry`. Otherwise the three values above are the defaults.
    pub(crate) declares_retry: bool,
    pub(crate) keep_dead_letters: Setting<Duration>,
}

/// Differences between the desired topology and the state of the broker.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TopologyDiff {
    /// In the order in which they are done.
    pub(crate) actions: Vec<Action>,
    /// Queues whose name is used by a queue of another type or with other arguments. The value
    /// describes that queue.
    pub(crate) conflicts: BTreeMap<String, String>,
    /// Queues that Orlop has declared and that the spec does not have. On an external broker they include
    /// those of other applications.
    pub(crate) undeclared: BTreeSet<String>,
    /// Declared queues that Orlop has not created, and that get no policy from it.
    pub(crate) of_others: BTreeSet<String>,
    /// Queues on an external broker that keep the settings of an earlier spec, or of another application.
    pub(crate) with_other_settings: BTreeSet<String>,
    /// Whether something is missing that clients need. Policies and permissions are replaced while
    /// their queues are in use, for example after an upgrade of the operator.
    pub(crate) is_incomplete: bool,
}

impl TopologyDiff {
    /// Whether a declared queue exists as declared, with its retry queues and its dead-letter
    /// queue.
    pub(crate) fn is_declared(&self, name: &str) -> bool {
        let belongs = |queue: &str| declared_name(queue) == name;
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

/// Start of the patterns of policies on an external broker. That may be another BrokerTier, which must not take
/// a policy for unused while its queue is being created. The brackets change nothing about what matches.
const EXTERNAL_PATTERN_START: &str = "^(";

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

const TIME_TO_LIVE: &str = "message-ttl";
const QUEUE_TYPE: &str = "x-queue-type";
const QUORUM: &str = "quorum";

impl Topology {
    /// Orlop manages no users there.
    pub(crate) fn of_external_broker(queues: &[DeclaredQueue], keeps_longer_times: bool) -> Self {
        Self {
            keeps_longer_times,
            ..Self::new(BTreeMap::new(), BTreeMap::new(), queues)
        }
    }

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
            declares_retry,
            keep_dead_letters,
        } = declared;
        let dead = queue::dead(name);
        self.put(
            &dead,
            Purpose::DeadLetters {
                is_declared: keep_dead_letters.declared().is_some(),
            },
            [
                (TIME_TO_LIVE, milliseconds(keep_dead_letters.value())),
                ("delivery-limit", Argument::Number(UNLIMITED)),
            ],
        );
        self.put(
            name,
            Purpose::Jobs,
            dead_letters_to(&dead).into_iter().chain([
                ("delivery-limit", Argument::Number(DELIVERIES_MAX)),
                // A policy reaches existing queues too. Their consumers get the new value when
                // they connect again.
                ("consumer-timeout", milliseconds(CONSUMER_TIMEOUT)),
            ]),
        );
        let delays = queue::retry_delays(*attempts, *backoff, *max_backoff);
        for (place, delay) in delays.into_iter().enumerate() {
            let ttl = [(TIME_TO_LIVE, milliseconds(delay))];
            self.put(
                &queue::retry(name, place + 1),
                Purpose::Retries {
                    is_declared: *declares_retry,
                },
                dead_letters_to(name).into_iter().chain(ttl),
            );
        }
    }

    fn put<'a>(
        &mut self,
        queue: &str,
        purpose: Purpose,
        keys: impl IntoIterator<Item = (&'a str, Argument)>,
    ) {
        let name = queue.replace('.', "\\.");
        let policy = Policy {
            pattern: if self.has_own_broker() {
                format!("^{name}$")
            } else {
                format!("{EXTERNAL_PATTERN_START}{name})$")
            },
            apply_to: "quorum_queues".to_owned(),
            priority: PRIORITY,
            definition: keys
                .into_iter()
                .map(|(key, value)| (key.to_owned(), value))
                .collect(),
        };
        self.policies.insert(queue.to_owned(), (purpose, policy));
        self.queues.push(queue.to_owned());
    }

    /// Compares the topology with the state of the broker. Policies come before their queues,
    /// because a message gets its time to live when it enters the queue.
    pub(crate) fn diff(&self, reading: &BrokerReading) -> TopologyDiff {
        let mut actions = Vec::new();
        let is_own = self.has_own_broker();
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
        // On an external broker, a policy without a queue may be from another application, which is about
        // to create that queue.
        if is_own {
            actions.extend(self.unused_policies(reading));
        }
        let (mut conflicts, mut of_others) = (BTreeMap::new(), BTreeSet::new());
        for name in &self.queues {
            match reading.queues.get(name) {
                None if serves_refused_queue(name, reading) => (),
                None => actions.push(Action::DeclareQueue { name: name.clone() }),
                Some(queue) => {
                    conflicts.extend(conflict(queue).map(|found| (name.clone(), found)));
                }
            }
        }
        let mut with_other_settings = BTreeSet::new();
        for (name, (purpose, policy)) in &self.policies {
            if !reading.queues.contains_key(name) || self.sets_policy(name, *purpose, reading) {
                continue;
            }
            if let Some(live) = reading.policies.get(&policy_name(name)) {
                with_other_settings.extend((!is_same(live, policy)).then(|| name.clone()));
                continue;
            }
            if matches!(purpose, Purpose::Retries { .. }) {
                // Without the policy, its jobs would never return for their next attempt.
                let found = "a queue that Orlop has not created";
                conflicts
                    .entry(name.clone())
                    .or_insert_with(|| found.to_owned());
            }
            of_others.insert(name.clone());
        }
        let undeclared = reading
            .queues
            .keys()
            .filter(|name| !self.policies.contains_key(*name))
            .filter(|name| has_own_policy(name, reading));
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
            of_others,
            with_other_settings,
        }
    }

    fn has_own_broker(&self) -> bool {
        !self.users.is_empty()
    }

    /// Whether a queue gets Orlop's policy, or the present version of it.
    ///
    /// On an external broker, a queue with Orlop's policy may belong to another application, whose
    /// settings the defaults must not replace. Clients of Orlop's own broker cannot set policies, so
    /// there only the expiry of dead letters could do harm.
    fn sets_policy(&self, queue: &str, purpose: Purpose, reading: &BrokerReading) -> bool {
        let (is_own_broker, is_own_queue) = (self.has_own_broker(), has_own_policy(queue, reading));
        if !reading.queues.contains_key(queue) {
            return !serves_refused_queue(queue, reading);
        }
        let time = |policy: &Policy| match policy.definition.get(TIME_TO_LIVE) {
            Some(Argument::Number(millis)) => Some(*millis),
            _ => None,
        };
        let live = reading.policies.get(&policy_name(queue)).and_then(time);
        let declared = self
            .policies
            .get(queue)
            .and_then(|(_, policy)| time(policy));
        if self.keeps_longer_times && declared.is_some() && live > declared {
            return false;
        }
        match purpose {
            Purpose::Jobs => is_own_broker || is_own_queue,
            Purpose::Retries { is_declared } => is_own_broker || (is_own_queue && is_declared),
            Purpose::DeadLetters { is_declared } => is_declared || (is_own_broker && is_own_queue),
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
        self.policies
            .iter()
            .filter_map(|(queue, (purpose, policy))| {
                let name = policy_name(queue);
                let differs = !reading
                    .policies
                    .get(&name)
                    .is_some_and(|live| is_same(live, policy));
                (differs && self.sets_policy(queue, *purpose, reading)).then(|| Action::PutPolicy {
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
        let own = reading
            .policies
            .iter()
            .filter(|(_, policy)| !policy.pattern.starts_with(EXTERNAL_PATTERN_START));
        let unused = own.map(|(name, _)| name).filter(is_unused);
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

/// The declared queue to which this one belongs: `mail` for `mail.dead`, and for `mail` itself.
pub(crate) fn declared_name(queue: &str) -> &str {
    queue.split('.').next().unwrap_or(queue)
}

/// Whether the declared queue exists with properties that Orlop cannot use. It then needs no retries and no
/// dead letters.
fn serves_refused_queue(queue: &str, reading: &BrokerReading) -> bool {
    let declared = reading.queues.get(declared_name(queue));
    declared.and_then(conflict).is_some()
}

/// Earlier versions wrote no [brackets](EXTERNAL_PATTERN_START) on an external broker.
fn is_same(one: &Policy, other: &Policy) -> bool {
    let plain = |policy: &Policy| Policy {
        pattern: policy.pattern.replace(['(', ')'], ""),
        ..policy.clone()
    };
    plain(one) == plain(other)
}

fn has_own_policy(queue: &str, reading: &BrokerReading) -> bool {
    reading.policies.contains_key(&policy_name(queue))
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
mod tests;
