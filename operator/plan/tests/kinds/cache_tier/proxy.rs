//! The proxy of a cache.

use orlop_crds::{Reason, cache_tier::CacheProxy};
use orlop_plan::{Kind, cache::proxy_selector, labels};
use serde_json::{Value, json};

use super::{Simulation, updated};

fn target_port(simulation: &Simulation) -> Value {
    simulation.child(Kind::Service, "cache").unwrap()["spec"]["ports"][0]["targetPort"].clone()
}

fn with_image(mut simulation: Simulation) -> Simulation {
    "orlop-cache:1".clone_into(&mut simulation.images.cache);
    simulation
}

#[test]
fn the_address_of_a_new_cache_leads_to_its_proxy() {
    let mut simulation = with_image(Simulation::new());
    for _ in 0..2 {
        simulation.pass();
        assert_eq!(target_port(&simulation), "proxy");
    }
    let deployment = simulation.child(Kind::Deployment, "cache-proxy").unwrap();
    assert_eq!(deployment["spec"]["replicas"], 2);
    let budget = simulation
        .child(Kind::PodDisruptionBudget, "cache")
        .unwrap();
    assert_eq!(
        budget["spec"]["selector"]["matchExpressions"][0]["key"],
        labels::SHARD
    );
}

#[test]
fn an_existing_cache_gets_a_proxy_on_request_and_uses_it_when_it_is_ready() {
    let mut simulation = with_image(Simulation::complete());
    assert_eq!(simulation.pass().writes, []);

    simulation.tier.spec.proxy = Some(CacheProxy::default());
    assert!(updated(&simulation.pass()).is_empty());
    simulation.pass();
    assert_eq!(simulation.ready().0, Reason::Progressing);
    assert_eq!(target_port(&simulation), "valkey");

    let pod = json!({
        "metadata": {"name": "cache-proxy-a", "labels": proxy_selector("cache")},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    });
    simulation
        .observed
        .pods
        .push(serde_json::from_value(pod).unwrap());
    simulation.pass();
    assert_eq!(target_port(&simulation), "proxy");
    // Plain clients cannot use the nodes.
    simulation.observed.pods.pop();
    simulation.pass();
    assert_eq!(target_port(&simulation), "proxy");

    simulation.tier.spec.proxy = serde_json::from_value(json!({"replicas": 0})).unwrap();
    simulation.pass();
    assert_eq!(target_port(&simulation), "valkey");
    simulation.pass();
    assert_eq!(simulation.child(Kind::Deployment, "cache-proxy"), None);
}

#[test]
fn only_classes_that_ask_for_it_are_in_the_near_cache() {
    let mut simulation = with_image(Simulation::new());
    let classes = json!([
        {"name": "product", "prefix": "p:", "ttl": "5m", "nearCache": {"stale": "2s"}},
        {"name": "stock", "prefix": "p:stock:", "ttl": "1m"},
        {"name": "session", "prefix": "sess:", "ttl": "1h"},
    ]);
    simulation.tier.spec.classes = serde_json::from_value(classes).unwrap();
    simulation.pass();
    let deployment = simulation.child(Kind::Deployment, "cache-proxy").unwrap();
    let config = &deployment["spec"]["template"]["metadata"]["annotations"][labels::CACHE_CONFIG];
    let config: Value = serde_json::from_str(config.as_str().unwrap()).unwrap();
    let expected = json!([
        {"prefix": "p:", "ttlMillis": 300_000, "staleMillis": 2_000},
        {"prefix": "p:stock:", "ttlMillis": 0},
    ]);
    assert_eq!(config["nearCache"]["classes"], expected);
}
