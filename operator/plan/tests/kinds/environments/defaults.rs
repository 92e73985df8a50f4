//! The defaults of an environment, and what a change of them does to running components.

use orlop_plan::Kind;
use serde_json::{Value, json};

use super::World;

fn application() -> Value {
    json!({
        "databases": [{"name": "db", "postgres": {}}],
        "caches": [{"name": "cache", "valkey": {}}],
        "brokers": [{"name": "mq", "rabbitmq": {}}, {"name": "bus", "kafka": {}}],
        "services": [{"name": "web", "image": "web:1", "port": 80}],
    })
}

fn high() -> Value {
    json!({"defaults": {
        "replicas": 3, "standbys": 2, "cacheReplicas": 2, "brokerNodes": 3, "storageClassName": "fast",
        "backupStore": {"s3": {"bucket": "first", "path": "/cluster/", "secretName": "keys"}},
    }})
}

/// The fields of the components that can have a default.
fn values(world: &World) -> Value {
    let spec = |kind, name: &str| world.get(kind, &format!("shop-{name}"))["spec"].take();
    let (db, cache) = (
        spec(Kind::DatabaseTier, "db"),
        spec(Kind::CacheTier, "cache"),
    );
    json!({
        "replicas": spec(Kind::AppService, "web")["replicas"],
        "standbys": db["postgres"]["standbys"],
        "bucket": db["backup"]["store"]["s3"]["bucket"],
        "cache": cache["valkey"]["replicasPerShard"],
        "rabbitmq": spec(Kind::BrokerTier, "mq")["rabbitmq"]["nodes"],
        "kafka": spec(Kind::BrokerTier, "bus")["kafka"]["nodes"],
        "classes": [db["postgres"]["storageClassName"], cache["valkey"]["storageClassName"]],
    })
}

fn source(world: &World, field: &str) -> Value {
    let effective = world.get(Kind::AppPlatform, "shop")["status"]["effective"].take();
    let mut all = effective.as_array().into_iter().flatten();
    all.find(|it| it["field"] == field)
        .map_or(Value::Null, |it| it["source"].clone())
}

#[test]
fn lower_other_and_removed_defaults_shrink_and_move_no_data() {
    let mut world = World::with_environment(&high());
    world.set_application(&application());
    let mut expected = json!({
        "replicas": 3, "standbys": 2, "bucket": "first", "cache": 2, "rabbitmq": 3, "kafka": 3,
        "classes": ["fast", "fast"],
    });
    assert_eq!(values(&world), expected);
    assert_eq!(source(&world, "postgres.standbys"), "Environment/live");
    let store = &world.get(Kind::DatabaseTier, "shop-db")["spec"]["backup"]["store"];
    assert_eq!(store["s3"]["path"], "/cluster/coast/shop-db");

    world.set_environment(&json!({"defaults": {
        "replicas": 2, "standbys": 0, "cacheReplicas": 1, "brokerNodes": 1, "storageClassName": "slow",
        "backupStore": {},
    }}));
    // Replicas of a service have no data.
    expected["replicas"] = 2.into();
    assert_eq!(values(&world), expected);
    assert_eq!(source(&world, "postgres.standbys"), "an earlier default");
    assert_eq!(source(&world, "replicas"), "Environment/live");

    world.delete(Kind::Environment, "live");
    world.settle();
    assert_eq!(values(&world), expected);
}

#[test]
fn running_components_get_copies_and_backups_but_keep_their_places() {
    let mut world = World::default();
    world.set_application(&application());
    world.set_environment(&high());
    let expected = json!({
        "replicas": 3, "standbys": 2, "bucket": "first", "cache": 2, "rabbitmq": 3, "kafka": null,
        "classes": [null, null],
    });
    assert_eq!(values(&world), expected);

    let (mut world, mut spec) = (World::default(), application());
    spec["databases"][0]["backup"] = json!({});
    world.set_application(&spec);
    world.set_environment(&high());
    assert_eq!(
        world.get(Kind::DatabaseTier, "shop-db")["spec"]["backup"],
        json!({})
    );
}

#[test]
fn a_declared_value_wins_also_if_it_is_lower_and_the_default_follows_its_removal() {
    let (mut world, mut spec) = (World::with_environment(&high()), application());
    world.set_application(&spec);
    spec["databases"][0]["postgres"]["standbys"] = 1.into();
    spec["services"][0]["replicas"] = 0.into();
    world.set_application(&spec);
    assert_eq!(
        [&values(&world)["standbys"], &values(&world)["replicas"]],
        [1, 0]
    );
    assert_eq!(source(&world, "postgres.standbys"), Value::Null);
    world.set_application(&application());
    assert_eq!(
        [&values(&world)["standbys"], &values(&world)["replicas"]],
        [2, 3]
    );
}

#[test]
fn a_component_that_could_not_run_with_a_default_does_not_get_it() {
    let mut world = World::with_environment(&high());
    let volume = json!({"name": "files", "path": "/files", "claim": {"size": "1Gi"}});
    let resources = json!({"requests": {"cpu": "10m"}});
    world.set_application(&json!({
        "databases": [
            {"name": "own", "postgres": {"image": "postgres:17", "storageClassName": "a"}},
            {"name": "rented", "external": {"secretName": "rented"}},
        ],
        "brokers": [{"name": "mq", "rabbitmq": {}, "external": {"secretName": "mq"}}],
        "services": [
            {"name": "writer", "image": "web:1", "port": 80, "volumes": [volume]},
            {"name": "scaled", "image": "web:1", "port": 80, "scale": {"max": 5}, "resources": resources},
        ],
    }));
    let status = &world.get(Kind::AppPlatform, "shop")["status"];
    assert_eq!(status["components"].as_array().unwrap().len(), 5);
    assert_eq!(status["effective"], Value::Null);
}
