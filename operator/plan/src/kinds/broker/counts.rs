//! Messages that no worker takes: dead letters, and jobs in queues that are no longer declared.
//!
//! The counts are in the status, and each change of the status is a write. So the counts change only
//! after some time, except when another queue has such messages.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use orlop_crds::{BrokerTierStatus, broker_tier::MessageCount};

use super::rabbitmq::topology::{DeclaredQueue, policy_name};
use crate::{
    kube::stable::whole_second,
    protocols::rabbitmq::reading::{BrokerReading, Queue},
};

/// Shortest time between two changes of the numbers.
const INTERVAL: SignedDuration = SignedDuration::from_secs(30);
/// Most queues in each list. The schema of the status has the same limit.
const QUEUES_MAX: usize = 64;

/// The counts in the status of a broker.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Counts {
    pub(super) dead_letters: Vec<MessageCount>,
    pub(super) undeclared_queues: Vec<MessageCount>,
    pub(super) counted_at: Option<Time>,
}

impl Counts {
    pub(super) fn recorded(status: Option<&BrokerTierStatus>) -> Self {
        let recorded = |status: &BrokerTierStatus| Self {
            dead_letters: status.dead_letters.clone(),
            undeclared_queues: status.undeclared_queues.clone(),
            counted_at: status.counted_at.clone(),
        };
        status.map_or_default(recorded)
    }

    /// The counts for the status, and the time at which newer numbers replace them.
    /// `counted` is `None` if the numbers are unknown.
    pub(super) fn next(self, counted: Option<Self>, now: Timestamp) -> (Self, Option<Timestamp>) {
        let Some(counted) = counted else {
            return (self, None);
        };
        let Some(counted_at) = &self.counted_at else {
            return (counted, None);
        };
        let is_same = self.dead_letters == counted.dead_letters
            && self.undeclared_queues == counted.undeclared_queues;
        let due = counted_at.0.checked_add(INTERVAL).unwrap_or(Timestamp::MAX);
        let known: Vec<_> = self.queues().collect();
        let has_new_queue = counted.queues().any(|queue| !known.contains(&queue));
        if is_same {
            (self, None)
        } else if has_new_queue || due <= now {
            (counted, None)
        } else {
            (self, Some(due))
        }
    }

    /// `None` if the broker does not report all numbers. An unknown number is not zero.
    pub(super) fn of_queues(
        declared: &[DeclaredQueue],
        reading: &BrokerReading,
        now: Timestamp,
    ) -> Option<Self> {
        let (mut dead_letters, mut undeclared) = (BTreeMap::new(), BTreeMap::new());
        for (name, queue) in &reading.queues {
            let (owner, part) = name.split_once('.').unwrap_or((name.as_str(), ""));
            let counts = if part == "dead" {
                &mut dead_letters
            } else if declared.iter().all(|declared| declared.name != owner) {
                &mut undeclared
            } else {
                continue;
            };
            // Orlop has declared each queue for which it has a policy.
            if reading.policies.contains_key(&policy_name(name)) {
                *counts.entry(owner).or_default() += messages(queue)?;
            }
        }
        Some(Self::new(dead_letters, undeclared, now))
    }

    /// Both maps have the names of the queues from which the messages come.
    pub(super) fn new(
        dead_letters: BTreeMap<&str, u64>,
        undeclared: BTreeMap<&str, u64>,
        now: Timestamp,
    ) -> Self {
        Self {
            dead_letters: list(dead_letters),
            undeclared_queues: list(undeclared),
            counted_at: Some(Time(whole_second(now))),
        }
    }

    fn queues(&self) -> impl Iterator<Item = (bool, &String)> {
        let dead = self.dead_letters.iter().map(|count| (true, &count.queue));
        let undeclared = self.undeclared_queues.iter();
        dead.chain(undeclared.map(|count| (false, &count.queue)))
    }
}

fn messages(queue: &Queue) -> Option<u64> {
    let statistics = &queue.statistics;
    Some(statistics.ready?.saturating_add(statistics.unacknowledged?))
}

/// Queues with messages. Beyond the limit, those with the fewest messages are omitted.
fn list(counts: BTreeMap<&str, u64>) -> Vec<MessageCount> {
    let mut counts: Vec<_> = counts.into_iter().filter(|(_, count)| *count > 0).collect();
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    counts.truncate(QUEUES_MAX);
    counts.sort_unstable();
    let count = |(queue, count): (&str, u64)| MessageCount {
        queue: queue.to_owned(),
        messages: i64::try_from(count).unwrap_or(i64::MAX),
    };
    counts.into_iter().map(count).collect()
}

/// Sentence about the messages that no worker takes. `None` if there are none.
pub(crate) fn warning(
    dead_letters: &[MessageCount],
    undeclared_queues: &[MessageCount],
) -> Option<String> {
    let undeclared = undeclared_queues.iter().map(|MessageCount { queue, messages }| {
        let wait = if *messages == 1 { "waits" } else { "wait" };
        format!(
            "{} {wait} in '{queue}', which is not declared any more: declare it again until it is empty",
            jobs(*messages)
        )
    });
    let dead = dead_letters.iter().map(|MessageCount { queue, messages }| {
        format!(
            "{} of '{queue}' failed in all attempts: `orlop queue requeue {queue}` tries again",
            jobs(*messages)
        )
    });
    let mut warnings = undeclared.chain(dead);
    let first = warnings.next()?;
    Some(match warnings.count() {
        0 => first,
        more => format!("{first} (+{more} more)"),
    })
}

fn jobs(count: i64) -> String {
    match count {
        1 => "1 job".to_owned(),
        _ => format!("{count} jobs"),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{
        super::reading::{Policy, QueueStatistics},
        *,
    };

    const SECOND: SignedDuration = SignedDuration::from_secs(1);

    /// A broker with these queues and their numbers of messages. Orlop has declared all but `other`.
    fn reading(queues: &[(&str, Option<u64>)]) -> BrokerReading {
        let mut reading = BrokerReading::default();
        for (name, ready) in queues {
            let statistics = QueueStatistics {
                ready: *ready,
                unacknowledged: Some(0),
                ..QueueStatistics::default()
            };
            let queue = Queue {
                statistics,
                ..Queue::default()
            };
            reading.queues.insert((*name).to_owned(), queue);
            let policy = Policy {
                pattern: String::new(),
                apply_to: String::new(),
                priority: 0,
                definition: BTreeMap::new(),
            };
            if *name != "other" {
                reading.policies.insert(policy_name(name), policy);
            }
        }
        reading
    }

    fn declared(name: &str) -> [DeclaredQueue; 1] {
        [DeclaredQueue {
            name: name.to_owned(),
            attempts: 3,
            backoff: Duration::from_secs(1),
            max_backoff: Duration::from_secs(1),
            declares_retry: true,
            keep_dead_letters: orlop_contract::queue::Setting::Declared(Duration::from_secs(1)),
        }]
    }

    fn after(counts: Counts, queues: &[(&str, Option<u64>)], now: Timestamp) -> Counts {
        let counted = Counts::of_queues(&declared("letters"), &reading(queues), now);
        counts.next(counted, now).0
    }

    fn text(counts: &Counts) -> Option<String> {
        warning(&counts.dead_letters, &counts.undeclared_queues)
    }

    #[test]
    fn jobs_that_no_worker_takes_are_counted_by_queue() {
        let queues = [
            ("emails", Some(4)),
            ("emails.retry.1", Some(1)),
            ("letters", Some(7)),
            ("letters.dead", Some(2)),
            ("letters.retry.3", Some(1)),
            ("other", Some(9)),
        ];
        let counts = after(Counts::default(), &queues, Timestamp::UNIX_EPOCH);
        let count = |queue: &str, messages| MessageCount {
            queue: queue.to_owned(),
            messages,
        };
        assert_eq!(counts.undeclared_queues, [count("emails", 5)]);
        assert_eq!(counts.dead_letters, [count("letters", 2)]);
        assert_eq!(
            text(&counts).unwrap(),
            "5 jobs wait in 'emails', which is not declared any more: declare it again until it is empty (+1 more)"
        );
    }

    #[test]
    fn an_unknown_number_changes_no_count() {
        let now = Timestamp::UNIX_EPOCH;
        let unknown = after(Counts::default(), &[("emails", None)], now);
        assert_eq!(unknown, Counts::default());
        let counted = after(Counts::default(), &[("emails", Some(1))], now);
        let later = after(counted.clone(), &[("emails", None)], now + INTERVAL);
        assert_eq!(later, counted);
    }

    #[test]
    fn numbers_change_after_the_interval_and_further_queues_appear_at_once() {
        let start = Timestamp::UNIX_EPOCH;
        let first = after(Counts::default(), &[("emails", Some(1))], start);
        let more = reading(&[("emails", Some(2))]);
        let (kept, due) = first.clone().next(
            Counts::of_queues(&declared("letters"), &more, start + SECOND),
            start + SECOND,
        );
        assert_eq!((kept, due), (first.clone(), Some(start + INTERVAL)));
        let changed = after(first.clone(), &[("emails", Some(2))], start + INTERVAL);
        assert_eq!(changed.undeclared_queues[0].messages, 2);

        let queues = [("emails", Some(1)), ("letters.dead", Some(1))];
        let failed = after(first.clone(), &queues, start + SECOND);
        assert_eq!(failed.dead_letters.len(), 1);
        let empty = after(first, &[("emails", Some(0))], start + INTERVAL);
        assert_eq!(text(&empty), None);
    }
}
