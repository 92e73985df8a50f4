//! Brokers in a forecast: nodes that join and leave, and what changes mean for clients.

use std::collections::BTreeSet;

use orlop_crds::{BrokerTier, Duration, broker_tier::Topic};
use orlop_plan::Object;

use super::namespace::Namespace;

/// Lets the nodes of a RabbitMQ join or leave, so that the next pass writes the declared ones.
pub(super) fn resize(broker: &mut BrokerTier) {
    let status = broker.status.as_mut().filter(|it| it.effective.is_some());
    if let Some((status, rabbitmq)) = status.zip(broker.spec.rabbitmq.as_ref()) {
        status.members = Some(rabbitmq.nodes()).filter(|nodes| *nodes > 1);
        status.is_removing_member = false;
    }
}

/// Effects on the clients and on the messages of a broker, for a changed component.
pub(super) fn notes(
    before: Option<&Object>,
    after: Option<&Object>,
    restarts: bool,
) -> Vec<String> {
    let Some(Object::BrokerTier(new)) = after else {
        return Vec::new();
    };
    let old = match before {
        Some(Object::BrokerTier(old)) => Some(&**old),
        _ => None,
    };
    let size = |it: &BrokerTier| Some(it.status.as_ref()?.effective.as_ref()?.nodes);
    let mut notes = Vec::new();
    if let Some((from, to)) = old.and_then(size).zip(size(new)) {
        if from != to {
            notes.push(format!(
                "the cluster goes from {from} to {to} nodes, one at a time; the queues keep their messages"
            ));
        }
        if restarts {
            notes.push(match from.min(to) {
                1 => "the broker is interrupted while its only node restarts".to_owned(),
                _ => "the nodes restart one by one, which ends their connections".to_owned(),
            });
        }
    }
    for topic in new.spec.topics() {
        let mut earlier = old.into_iter().flat_map(|old| old.spec.topics());
        match earlier.find(|earlier| earlier.name == topic.name) {
            Some(earlier) => notes.extend(of_topic(Some(earlier), topic)),
            // A broker that is new and has nodes of its own has no topics yet.
            None if old.is_some() || new.spec.external.is_some() => {
                let changes = of_topic(None, topic);
                notes.extend(changes.map(|change| format!("if it exists already, {change}")));
            }
            None => (),
        }
    }
    notes
}

/// A warning for a pool that leaves the position of its consumer group behind: it gets another topic, or replaces
/// a pool with another group, as after a rename.
pub(super) fn new_group(pool: &Object, before: &Namespace, after: &Namespace) -> Option<String> {
    let earlier = match before.objects.get(&pool.name()) {
        Some(Object::WorkerPool(earlier)) => earlier.kafka_group(),
        _ => None,
    };
    let Object::WorkerPool(pool) = pool else {
        return None;
    };
    let (source, own) = pool.kafka_group()?;
    if earlier.is_some_and(|(old, _)| (&old.broker, &old.topic) != (&source.broker, &source.topic))
    {
        return Some(format!(
            "if its consumer group '{own}' has not read '{}' of '{}' before, it runs all jobs that this topic keeps",
            source.topic, source.broker
        ));
    }
    let groups = |namespace: &Namespace| -> BTreeSet<String> {
        let readers = namespace
            .objects
            .values()
            .filter_map(|object| match object {
                Object::WorkerPool(reader) => reader.kafka_group(),
                _ => None,
            });
        let of_topic = readers
            .filter(|(other, _)| other.broker == source.broker && other.topic == source.topic);
        of_topic.map(|(_, group)| group.to_owned()).collect()
    };
    let (before, after) = (groups(before), groups(after));
    let left: Vec<_> = before.difference(&after).map(String::as_str).collect();
    (!left.is_empty() && !before.contains(own)).then(|| {
        format!(
            "if its consumer group '{own}' is new, it starts at the oldest record of '{}' and runs all jobs \
             again; to continue instead, set `source.kafka.group` to {}",
            source.topic,
            left.join(" or ")
        )
    })
}

/// A topic keeps each setting that the spec does not have. So its present value is unknown unless the
/// `old` spec has it.
fn of_topic(old: Option<&Topic>, new: &Topic) -> impl Iterator<Item = String> + use<> {
    let name = &new.name;
    let is_shorter = |retention: &Duration| {
        let present = old.and_then(|old| old.retention);
        present.is_none_or(|present| retention.as_millis() < present.as_millis())
    };
    let partitions = new
        .partitions
        .filter(|_| new.partitions > old.and_then(|old| old.partitions));
    let notes = [
        partitions.map(|count| {
            format!("topic '{name}' gets more partitions if it has fewer than {count}, which moves keys and cannot be undone")
        }),
        new.retention.filter(is_shorter).map(|retention| {
            format!("topic '{name}' deletes its records that are older than {retention}")
        }),
    ];
    notes.into_iter().flatten()
}
