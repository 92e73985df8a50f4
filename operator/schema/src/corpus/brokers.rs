//! Cases for rules between the fields of a broker, and for the pools that read from one.

use serde_json::{Value, json};

use super::objects::Relation;

/// For a seed with a RabbitMQ at `pointer`. `fields` are the paths of the broker, and of `nodes` of
/// RabbitMQ and of Kafka.
pub(super) fn engines<'a>(pointer: &str, fields: [&'a str; 3]) -> Vec<Relation<'a>> {
    let [broker, rabbitmq_nodes, kafka_nodes] = fields.map(Some);
    let access = json!({"secretName": "access"});
    let (none, empty, nodes) = (Value::Null, json!({}), |count| json!({"nodes": count}));
    [
        ("no engine", [&none, &none, &none], broker),
        ("two engines", [&empty, &empty, &none], broker),
        ("an external RabbitMQ", [&empty, &none, &access], None),
        ("an external Kafka", [&none, &empty, &access], None),
        (
            "an external broker with nodes",
            [&nodes(1), &none, &access],
            broker,
        ),
        (
            "four nodes of RabbitMQ",
            [&nodes(4), &none, &none],
            rabbitmq_nodes,
        ),
        ("two nodes of Kafka", [&none, &nodes(2), &none], kafka_nodes),
    ]
    .map(|(what, values, refused_at)| {
        let pointers = ["rabbitmq", "kafka", "external"].map(|name| format!("{pointer}/{name}"));
        let edits = pointers.into_iter().zip(values.map(Value::clone));
        (what.to_owned(), edits.collect(), refused_at)
    })
    .into()
}

/// For a seed with an own consumer of a topic at `pointer`.
pub(super) fn own_consumer<'a>(pointer: &str, field: &'a str) -> Vec<Relation<'a>> {
    let handler = json!({"http": {"service": "mailer", "path": "/"}});
    [
        ("an own consumer without an image", "image", Value::Null),
        (
            "an own consumer with a prefetch count",
            "prefetch",
            json!(8),
        ),
        ("a handler beside a command", "handler", handler),
    ]
    .map(|(what, name, value)| {
        let edits = vec![(format!("{pointer}/{name}"), value)];
        (what.to_owned(), edits, Some(field))
    })
    .into()
}

/// For a seed with a pool that has a handler at `pointer`.
pub(super) fn handler<'a>(pointer: &str, field: &'a str) -> Vec<Relation<'a>> {
    let source = json!({"postgres": {"database": "db", "query": "select 1"}});
    let edits = vec![(format!("{pointer}/source"), source)];
    vec![(
        "a handler for jobs in a database".to_owned(),
        edits,
        Some(field),
    )]
}

/// For the application whose first pool is an own consumer of a topic.
pub(super) fn references() -> Vec<Relation<'static>> {
    [
        ("a topic of a RabbitMQ", "0/source/kafka/broker", "managed"),
        ("a queue of a Kafka", "1/source/rabbitmq/broker", "log"),
        (
            "a consumer uses no such component",
            "0/uses/0/name",
            "nobody",
        ),
    ]
    .map(|(what, field, name)| {
        let edits = vec![(format!("/spec/workers/{field}"), json!(name))];
        (what.to_owned(), edits, Some("spec.workers"))
    })
    .into()
}
