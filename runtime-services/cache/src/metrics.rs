//! Metrics of the proxy. All series exist from the start.

use std::time::{Duration, Instant};

use orlop_contract::cache::Conflict;
use prometheus_client::{
    metrics::{TypedMetric, counter::Counter, family::Family, gauge::Gauge},
    registry::{Metric, Registry},
};

/// Time for which a conflict counts as recent. A job that runs every few minutes keeps it visible.
const CONFLICT_TIME: Duration = Duration::from_mins(10);

#[derive(Debug)]
pub(crate) struct Metrics {
    pub(crate) commands: Counter,
    pub(crate) retries: Counter,
    pub(crate) invalidations: Counter,
    pub(crate) evictions: Counter,
    pub(crate) reads: Reads,
    pub(crate) failures: Failures,
    pub(crate) disconnects: Disconnects,
    pub(crate) levels: Levels,
    /// In the order of [`Conflict::ALL`].
    conflicts: [Conflicts; Conflict::ALL.len()],
}

/// Commands of one kind that a cluster cannot execute.
#[derive(Debug)]
struct Conflicts {
    count: Counter,
    is_recent: Gauge,
    last: Option<Instant>,
}

/// Reads of keys that belong to a class.
#[derive(Debug)]
pub(crate) struct Reads {
    pub(crate) hit: Counter,
    pub(crate) stale: Counter,
    pub(crate) collapsed: Counter,
    pub(crate) miss: Counter,
    pub(crate) bypass: Counter,
}

/// Commands that the proxy has answered with an error of its own.
#[derive(Debug)]
pub(crate) struct Failures {
    pub(crate) not_executed: Counter,
    pub(crate) unknown_result: Counter,
    pub(crate) reply_too_large: Counter,
}

/// Clients that the proxy has disconnected.
#[derive(Debug)]
pub(crate) struct Disconnects {
    pub(crate) too_many: Counter,
    pub(crate) protocol: Counter,
    pub(crate) slow: Counter,
    pub(crate) memory: Counter,
    pub(crate) subscription_lost: Counter,
    pub(crate) server_lost: Counter,
}

#[derive(Debug)]
pub(crate) struct Levels {
    pub(crate) clients: Gauge,
    pub(crate) buffer_bytes: Gauge,
    pub(crate) links: Gauge,
    pub(crate) served_slots: Gauge,
    pub(crate) tracked_slots: Gauge,
    pub(crate) near_bytes: Gauge,
    pub(crate) near_keys: Gauge,
}

impl Metrics {
    pub(crate) fn register(registry: &mut Registry) -> Self {
        let registry = registry.sub_registry_with_prefix("orlop_cache");
        let mut counter = |name: &str, help: &str| {
            let counter = Counter::default();
            registry.register(name, help, counter.clone());
            counter
        };
        let commands = counter("commands", "Commands of clients");
        let retries = counter("retries", "Commands that were sent again");
        let invalidations = counter("near_invalidations", "Keys that servers have invalidated");
        let evictions = counter("near_evictions", "Keys that were removed to make room");
        let read = family(registry, "near_reads", "Reads of cacheable keys", "result");
        let help = "Commands that failed in the proxy";
        let failure = family(registry, "failures", help, "reason");
        let help = "Clients that the proxy has disconnected";
        let disconnect = family(registry, "disconnects", help, "reason");
        let help = "Commands that need a cache without shards";
        let conflict = family(registry, "conflicts", help, "reason");
        let help = "Whether a command has needed a cache without shards in the last ten minutes";
        let recent = family(registry, "recent_conflicts", help, "reason");
        Self {
            conflicts: Conflict::ALL.map(|it| Conflicts {
                count: conflict(it.as_str()),
                is_recent: recent(it.as_str()),
                last: None,
            }),
            commands,
            retries,
            invalidations,
            evictions,
            reads: Reads {
                hit: read("Hit"),
                stale: read("Stale"),
                collapsed: read("Collapsed"),
                miss: read("Miss"),
                bypass: read("Bypass"),
            },
            failures: Failures {
                not_executed: failure("NotExecuted"),
                unknown_result: failure("UnknownResult"),
                reply_too_large: failure("ReplyTooLarge"),
            },
            disconnects: Disconnects {
                too_many: disconnect("TooMany"),
                protocol: disconnect("Protocol"),
                slow: disconnect("Slow"),
                memory: disconnect("Memory"),
                subscription_lost: disconnect("SubscriptionLost"),
                server_lost: disconnect("ServerLost"),
            },
            levels: Levels::register(registry),
        }
    }

    pub(crate) fn note_conflict(&mut self, conflict: Conflict, now: Instant) {
        let conflicts = &mut self.conflicts[conflict as usize];
        conflicts.count.inc();
        conflicts.last = Some(now);
    }

    pub(crate) fn update_conflicts(&self, now: Instant) {
        for Conflicts {
            is_recent, last, ..
        } in &self.conflicts
        {
            is_recent.set(last.is_some_and(|last| now < last + CONFLICT_TIME).into());
        }
    }
}

impl Levels {
    fn register(registry: &mut Registry) -> Self {
        let mut gauge = |name: &str, help: &str| {
            let gauge = Gauge::default();
            registry.register(name, help, gauge.clone());
            gauge
        };
        Self {
            clients: gauge("clients", "Connections of clients"),
            buffer_bytes: gauge("buffer_bytes", "Requests and replies of all clients"),
            links: gauge("server_connections", "Connections to servers"),
            served_slots: gauge("served_slots", "Slots with a connected primary"),
            tracked_slots: gauge("tracked_slots", "Slots whose keys can be cached"),
            near_bytes: gauge("near_bytes", "Size of the near cache"),
            near_keys: gauge("near_keys", "Keys in the near cache"),
        }
    }
}

pub(crate) fn set(gauge: &Gauge, value: usize) {
    gauge.set(i64::try_from(value).unwrap_or(i64::MAX));
}

/// Registers series with one label. The result returns the series of a value of the label.
fn family<M>(
    registry: &mut Registry,
    name: &str,
    help: &str,
    label: &'static str,
) -> impl Fn(&'static str) -> M + use<M>
where
    M: Metric + TypedMetric + Clone + Default,
{
    let family = Family::<[(&'static str, &'static str); 1], M>::default();
    registry.register(name, help, family.clone());
    move |value| family.get_or_create(&[(label, value)]).clone()
}
