//! Brokers in a forecast: nodes that join and leave, and what changes mean for clients.

use orlop_crds::{BrokerTier, broker_tier::Topic};
use orlop_plan::Object;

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
    let (Some(Object::BrokerTier(old)), Some(Object::BrokerTier(new))) = (before, after) else {
        return Vec::new();
    };
    let size = |it: &BrokerTier| Some(it.status.as_ref()?.effective.as_ref()?.nodes);
    let mut notes = Vec::new();
    if let Some((from, to)) = size(old).zip(size(new)) {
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
        let existing = old.spec.topics().iter().find(|it| it.name == topic.name);
        notes.extend(existing.into_iter().flat_map(|it| of_topic(it, topic)));
    }
    notes
}

fn of_topic(old: &Topic, new: &Topic) -> impl Iterator<Item = String> {
    let (name, retention) = (&new.name, new.retention());
    let is_shorter = retention.as_millis() < old.retention().as_millis();
    let notes = [
        (new.partitions() > old.partitions()).then(|| {
            format!("topic '{name}' gets more partitions, which moves keys and cannot be undone")
        }),
        is_shorter
            .then(|| format!("topic '{name}' deletes its records that are older than {retention}")),
    ];
    notes.into_iter().flatten()
}
