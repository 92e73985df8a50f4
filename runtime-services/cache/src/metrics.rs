//! Metrics of the proxy. All series exist from the start.

use prometheus_client::{
    metrics::{counter::Counter, family::Family, gauge::Gauge},
    registry::Registry,
};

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
        Self {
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
            },
            levels: Levels::register(registry),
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

/// Registers counters with one label. The result returns the counter of a value of the label.
fn family(
    registry: &mut Registry,
    name: &str,
    help: &str,
    label: &'static str,
) -> impl Fn(&'static str) -> Counter + use<> {
    let family = Family::<[(&'static str, &'static str); 1], Counter>::default();
    registry.register(name, help, family.clone());
    move |value| family.get_or_create(&[(label, value)]).clone()
}
