//! Plans for brokers.

use super::*;

fn rabbitmq(nodes: i32, image: &str) -> Value {
    alone(
        "BrokerTier",
        &json!({"rabbitmq": {"nodes": nodes, "image": image}}),
    )
}

#[test]
fn a_rabbitmq_grows_and_shrinks_without_a_restart_and_keeps_its_volumes() {
    for (from, to) in [(1, 3), (5, 3), (3, 1)] {
        let document = plan(&running(&rabbitmq(from, "mq:1")), &rabbitmq(to, "mq:1"));
        let broker = component(&document, "alone");
        assert_eq!(broker.change, Change::Scaled);
        assert_eq!(broker.replicas, Some(Replicas { from, to }));
        assert_eq!(broker.data.destroyed, [""; 0]);
        assert!(broker.notes[0].contains(&format!("from {from} to {to} nodes")));
    }
}

#[test]
fn a_restart_interrupts_only_a_single_node() {
    for (nodes, note) in [(1, "is interrupted"), (3, "one by one")] {
        let document = plan(&running(&rabbitmq(nodes, "mq:1")), &rabbitmq(nodes, "mq:2"));
        let broker = component(&document, "alone");
        assert_eq!(broker.change, Change::Restarted);
        assert!(broker.notes[0].contains(note), "{:?}", broker.notes);
    }
}

#[test]
fn changes_of_a_kafka_that_cannot_be_undone_or_made_are_named() {
    let kafka = |nodes: i32, partitions: i32, retention: &str| {
        let topic = json!({"name": "orders", "partitions": partitions, "retention": retention});
        alone(
            "BrokerTier",
            &json!({"kafka": {"nodes": nodes, "topics": [topic]}}),
        )
    };
    let namespace = running(&kafka(1, 3, "72h"));
    let document = plan(&namespace, &kafka(1, 6, "1h"));
    let notes = &component(&document, "alone").notes;
    assert!(
        notes[0].contains("more partitions") && notes[1].contains("older than 1h"),
        "{notes:?}"
    );
    let document = plan(&namespace, &kafka(3, 3, "72h"));
    let warnings = &component(&document, "alone").warnings;
    assert!(warnings[0].contains("must stay 1"), "{warnings:?}");
}

#[test]
fn only_declared_settings_of_a_topic_that_may_exist_are_named() {
    let kafka = |topics| alone("BrokerTier", &json!({"kafka": {"topics": topics}}));
    let notes = |before, after| {
        let document = plan(&running(&kafka(before)), &kafka(after));
        component(&document, "alone").notes.clone()
    };
    let plain = || json!([{"name": "ledger"}]);
    let limited = || json!([{"name": "ledger", "retention": "720h"}]);
    let deletes = "topic 'ledger' deletes its records that are older than 720h";
    assert_eq!(notes(json!([]), plain()), [""; 0]);
    assert_eq!(notes(limited(), plain()), [""; 0]);
    assert_eq!(notes(plain(), limited()), [deletes]);
    assert_eq!(
        notes(json!([]), limited()),
        [format!("if it exists already, {deletes}")]
    );
}

#[test]
fn a_renamed_pool_is_warned_of_unless_it_keeps_its_consumer_group() {
    let application = |pool: &str, group: Option<&str>| {
        let source = json!({"kafka": {"broker": "log", "topic": "orders", "group": group}});
        let spec = json!({
            "brokers": [{"name": "log", "kafka": {"topics": [{"name": "orders"}]}}],
            "workers": [{"name": pool, "image": "consumer:1", "source": source}],
        });
        alone("AppPlatform", &spec)
    };
    let namespace = running(&application("old", None));
    for (group, count) in [(None, 1), (Some("alone-old"), 0)] {
        let document = plan(&namespace, &application("new", group));
        let warnings = &component(&document, "alone-new").warnings;
        assert_eq!(warnings.len(), count, "{warnings:?}");
        assert!(
            warnings
                .iter()
                .all(|warning| warning.ends_with("to alone-old"))
        );
    }
}

#[test]
fn a_pool_that_gets_another_topic_is_warned_of() {
    let application = |topic: &str| {
        let source = json!({"kafka": {"broker": "log", "topic": topic}});
        let spec = json!({
            "brokers": [{"name": "log", "kafka": {"topics": [{"name": "orders"}, {"name": "refunds"}]}}],
            "workers": [{"name": "pool", "image": "consumer:1", "source": source}],
        });
        alone("AppPlatform", &spec)
    };
    let document = plan(&running(&application("orders")), &application("refunds"));
    let warnings = &component(&document, "alone-pool").warnings;
    assert_eq!(warnings.len(), 1);
    assert!(
        warnings[0].contains("has not read 'refunds'"),
        "{warnings:?}"
    );
}
