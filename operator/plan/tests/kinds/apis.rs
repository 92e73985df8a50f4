//! Sign-in, limits and GraphQL of an API, from the application to the pods.

use jiff::Timestamp;
use orlop_crds::{AppPlatform, AppService};
use orlop_plan::{Images, Object, Observed, Reconcile, Settings};
use serde_json::{Value, json};

use crate::pass::{plan, store};

fn settings() -> Settings {
    Settings {
        cluster_domain: "cluster.local".to_owned(),
        images: Images {
            edge: "edge:1".to_owned(),
            api: "api:1".to_owned(),
            ..Images::default()
        },
    }
}

/// An application whose API has these further members.
fn platform(members: &Value, edge: &Value) -> AppPlatform {
    let access = json!([{"name": "all", "roles": ["anonymous"], "allow": ["Read"]}]);
    let mut api = json!({
        "name": "api",
        "database": "db",
        "types": [{"name": "Product", "access": access}],
        "routes": [{"name": "all", "path": "/"}],
    });
    api.as_object_mut()
        .unwrap()
        .extend(members.as_object().unwrap().clone());
    let platform = json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppPlatform",
        "metadata": {"name": "shop", "namespace": "test", "uid": "1", "generation": 1},
        "spec": {
            "databases": [{"name": "db", "postgres": {}}],
            "services": [{"name": "reviews", "image": "reviews:1", "port": 80}],
            "apis": [api],
            "edge": edge,
        },
    });
    serde_json::from_value(platform).unwrap()
}

fn objects(platform: &AppPlatform) -> Vec<Object> {
    let mut objects = Vec::new();
    for write in plan(
        platform,
        &Observed::default(),
        &settings(),
        Timestamp::UNIX_EPOCH,
    )
    .writes
    {
        store(&mut objects, write, 1);
    }
    objects
}

fn api(platform: &AppPlatform) -> AppService {
    let apis = objects(platform)
        .into_iter()
        .find_map(|object| match object {
            Object::AppService(it) if it.spec.api.is_some() => Some(*it),
            _ => None,
        });
    apis.unwrap()
}

fn rates(per: &str) -> Value {
    let rate = json!({"name": "a", "requests": 1, "window": "1s", "per": per});
    json!({"limits": {"rates": [rate], "withoutCache": "Local"}})
}

#[test]
fn only_a_limit_for_each_client_changes_how_its_address_is_found() {
    let edge = json!({"serviceType": "LoadBalancer", "trustedProxies": ["192.0.2.0/24"]});
    let route = json!({"routes": [{"name": "all", "path": "/", "rateLimit": {"perMinute": 1}}]});
    for (members, policy, proxies) in [
        (json!({}), json!(null), json!(null)),
        (rates("Route"), json!(null), json!(null)),
        (rates("Client"), json!("Local"), json!(["192.0.2.0/24"])),
        (route, json!("Local"), json!(null)),
    ] {
        let platform = platform(&members, &edge);
        let service = objects(&platform)
            .into_iter()
            .find(|it| matches!(it, Object::Service(_)));
        assert_eq!(
            service.unwrap().to_value().unwrap()["spec"]["externalTrafficPolicy"],
            policy,
            "{members}"
        );
        assert_eq!(
            json!(api(&platform).spec)["api"]["limits"]["trustedProxies"],
            proxies,
            "{members}"
        );
    }
}

#[test]
fn a_remote_field_names_a_service_of_the_application() {
    let with = |service: &str| {
        let field = json!({"of": "Product", "name": "score", "type": "Int", "remote": {"service": service, "path": "/"}});
        platform(&json!({"graphql": {"fields": [field]}}), &json!({}))
    };
    let api = api(&with("reviews"));
    let valid = format!("{:?}", api.validate(&settings()).unwrap());
    assert!(
        valid.contains("http://shop-reviews.test.svc.cluster.local"),
        "{valid}"
    );
    let refused = format!("{:?}", with("db").validate(&settings()).unwrap_err());
    assert!(
        refused.contains("graphql.fields[].remote.service"),
        "{refused}"
    );
}

#[test]
fn rates_without_a_cache_are_refused_unless_each_replica_may_count_alone() {
    let mut members = rates("Client");
    let validated = |members: &Value| api(&platform(members, &json!({}))).validate(&settings());
    assert!(validated(&members).is_ok());
    members["limits"]["withoutCache"].take();
    let refused = format!("{:?}", validated(&members).unwrap_err());
    assert!(refused.contains("need a `cache`"), "{refused}");
}
