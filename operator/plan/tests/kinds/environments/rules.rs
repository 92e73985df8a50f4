//! The rules of an environment hold back changes, and stop nothing that runs.

use orlop_crds::Reason;
use orlop_plan::Kind;
use serde_json::{Value, json};

use super::World;

fn service(image: &str) -> Value {
    json!({"name": "web", "image": image, "port": 80})
}

#[test]
fn each_broken_rule_is_named_and_nothing_is_created() {
    let rules = json!({
        "minReplicas": 2, "minStandbys": 1, "minCacheReplicas": 2, "minBrokerNodes": 3, "backup": true,
        "registries": ["registry.example/shop"],
    });
    let good =
        json!({"name": "web", "image": "registry.example/shop/web:1", "port": 80, "replicas": 2});
    let with = |field: &str, value: Value| {
        let mut service = good.clone();
        service[field] = value;
        json!({"services": [service]})
    };
    for (spec, words) in [
        (
            with("replicas", json!(1)),
            "`replicas` of AppService/shop-web must be at least 2, but is 1",
        ),
        (
            with("image", json!("web:1")),
            "the image 'web:1' of AppService/shop-web must be from registry.example/shop",
        ),
        (
            with("sidecars", json!([{"name": "side", "image": "side:1"}])),
            "'side:1'",
        ),
        (
            with("release", json!({"migrate": {"image": "migrate:1"}})),
            "'migrate:1'",
        ),
        (
            json!({"jobs": [{"name": "report", "image": "report:1"}]}),
            "'report:1' of the job 'report'",
        ),
        (
            json!({"databases": [{"name": "db", "postgres": {}, "backup": {}}]}),
            "`standbys` of DatabaseTier/shop-db",
        ),
        (
            json!({"databases": [{"name": "db", "postgres": {"standbys": 1}}]}),
            "shop-db must have `backup`",
        ),
        (
            json!({"databases": [{"name": "db", "mongodb": {}}]}),
            "`members` of DatabaseTier/shop-db must be at least 2",
        ),
        (
            json!({"databases": [{"name": "db", "mongodb": {"members": 3}}]}),
            "shop-db must have `backup`",
        ),
        (
            json!({"volumes": [{"name": "uploads", "size": "1Gi"}]}),
            "the volume 'uploads' must have `backup`",
        ),
        (
            json!({"caches": [{"name": "c", "valkey": {}}]}),
            "`replicasPerShard` of CacheTier/shop-c",
        ),
        (
            json!({"brokers": [{"name": "bus", "kafka": {}}]}),
            "`nodes` of BrokerTier/shop-bus must be at least 3",
        ),
    ] {
        let mut world = World::with_environment(&json!({"rules": rules}));
        world.set_application(&spec);
        let message = world.message(Kind::AppPlatform, "shop");
        assert_eq!(
            world.reason(Kind::AppPlatform, "shop"),
            Reason::RuleBroken,
            "{message}"
        );
        assert!(
            message.contains("breaks a rule of Environment/live") && message.contains(words),
            "{message}"
        );
        assert!(world.get(Kind::AppPlatform, "shop")["status"]["components"].is_null());
    }

    let defaults = json!({"standbys": 1, "backupStore": {}});
    let mut world = World::with_environment(&json!({"rules": rules, "defaults": defaults}));
    let mut spec = with("podLabels", json!({"image": "any"}));
    spec["databases"] = json!([{"name": "db", "postgres": {}}, {"name": "rented", "external": {"secretName": "a"}}]);
    world.set_application(&spec);
    assert_eq!(world.names(Kind::DatabaseTier), ["shop-db", "shop-rented"]);
}

#[test]
fn an_application_that_is_older_than_a_rule_is_still_repaired_but_its_next_change_is_held_back() {
    let mut world = World::with_environment(&json!({}));
    world.set_application(&json!({"services": [service("web:1")]}));
    let deployments = world.names(Kind::Deployment);
    world.set_environment(&json!({"rules": {"registries": ["registry.example"]}}));
    assert_eq!(world.reason(Kind::AppPlatform, "shop"), Reason::Available);
    assert!(
        world
            .message(Kind::AppPlatform, "shop")
            .contains("it breaks a rule of Environment/live")
    );
    let state = &world.get(Kind::Environment, "live")["status"]["namespaces"][0];
    assert_eq!(state["applications"][0]["brokenRules"], 1);

    world.delete(Kind::AppService, "shop-web");
    world.settle();
    assert_eq!(world.names(Kind::Deployment), deployments);

    world.set_application(&json!({"services": [service("web:2")]}));
    assert_eq!(world.reason(Kind::AppPlatform, "shop"), Reason::RuleBroken);
    world.delete(Kind::Deployment, &deployments[0]);
    world.settle();
    assert_eq!(world.names(Kind::Deployment), deployments);
    assert_eq!(
        world.reason(Kind::AppService, "shop-web"),
        Reason::Available
    );

    world.set_application(&json!({"services": [service("registry.example/web:2")]}));
    assert_eq!(world.names(Kind::ControllerRevision).len(), 2);
    assert!(world.get(Kind::AppPlatform, "shop")["status"]["brokenRules"].is_null());
}

#[test]
fn an_object_does_not_escape_the_rules_by_claiming_to_be_a_component() {
    let mut world = World::with_environment(&json!({}));
    world.set_application(&json!({"services": [service("web:1")]}));
    world.set_environment(&json!({"rules": {"registries": ["registry.example"]}}));
    let metadata = json!({"name": "shop-own", "namespace": "coast", "labels": {"app.kubernetes.io/part-of": "shop"}});
    world.apply(&json!({"kind": "AppService", "metadata": metadata, "spec": {"image": "web:1", "port": 80}}));
    assert_eq!(
        world.reason(Kind::AppService, "shop-own"),
        Reason::RuleBroken
    );
    assert_eq!(world.names(Kind::Deployment).len(), 1);

    world.set_environment(&json!({}));
    assert_eq!(
        world.reason(Kind::AppService, "shop-own"),
        Reason::Available
    );
}
