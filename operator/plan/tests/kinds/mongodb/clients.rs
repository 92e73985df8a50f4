//! What the clients of a MongoDB get.

use orlop_crds::{DatabaseTier, Reason};
use orlop_plan::{Kind, Object};
use serde_json::{Value, json};

use super::model::Model;
use crate::{environments::World, tier::Simulation};

fn databases() -> Value {
    json!([{"name": "db", "postgres": {}}, {"name": "docs", "mongodb": {}}])
}

#[test]
fn the_address_names_three_members_and_the_mounted_certificate() {
    let simulation = Model::settled(5).simulation;
    let entry = |key| simulation.secret("hold-binding", key);
    let hosts = ["hold", "hold-mongo1", "hold-mongo2"];
    let hosts = hosts
        .map(|it| format!("{it}-0.hold-nodes.harbour.svc.cluster.local:27017"))
        .join(",");
    let plain = format!(
        "mongodb://app:{}@{hosts}/app?replicaSet=rs0&authSource=admin",
        entry("password")
    );
    assert_eq!(entry("plain-uri"), plain);
    assert_eq!(
        entry("uri"),
        plain + "&tls=true&tlsCAFile=/orlop/mongodb/hold/ca.crt"
    );
    assert!(entry("ca.crt").starts_with("authority"));
    let endpoint = simulation.tier.status.clone().unwrap().endpoint;
    assert_eq!(endpoint, Some(format!("mongodb://{hosts}/app")));
}

#[test]
fn a_program_with_both_engines_gets_the_usual_variable_of_each() {
    let mut world = World::with_environment(&json!({}));
    let uses = json!([{"name": "db"}, {"name": "docs"}]);
    let report = json!({"name": "report", "image": "report:1", "schedule": "@daily", "uses": uses});
    world.set_application(&json!({"databases": databases(), "jobs": [report]}));
    let job = world.get(Kind::CronJob, "shop-report")["spec"]["jobTemplate"].take();
    let container = &job["spec"]["template"]["spec"]["containers"][0];
    let source = |name: &str| {
        let mut variables = container["env"].as_array().unwrap().iter();
        variables.find(|it| it["name"] == name).unwrap()["valueFrom"]["secretKeyRef"]["name"]
            .clone()
    };
    assert_eq!(source("DATABASE_URL"), "shop-db-binding");
    for name in [
        "MONGODB_URI",
        "MONGODB_READ_URI",
        "DOCS_URL",
        "DOCS_READ_URL",
    ] {
        assert_eq!(source(name), "shop-docs-binding");
    }
    let mut mounts = container["volumeMounts"].as_array().unwrap().iter();
    assert!(mounts.any(|it| it["mountPath"] == "/orlop/mongodb/shop-docs" && it["name"] == "binding-docs"));
}

#[test]
fn an_api_that_names_a_mongodb_is_refused_with_the_reason() {
    let mut world = World::with_environment(&json!({}));
    let api = json!({"name": "api", "database": "docs", "types": [{"name": "Note"}]});
    world.set_application(&json!({"databases": databases(), "apis": [api]}));
    let message = world.message(Kind::AppPlatform, "shop");
    assert!(
        message.contains("must name a PostgreSQL and not a MongoDB"),
        "{message}"
    );
}

#[test]
fn a_default_number_of_standbys_becomes_members_and_never_falls() {
    let mut world =
        World::with_environment(&json!({"defaults": {"standbys": 1, "backupStore": {}}}));
    world.set_application(&json!({"databases": databases()}));
    world.set_environment(&json!({"defaults": {"standbys": 0}}));
    let spec = world.get(Kind::DatabaseTier, "shop-docs")["spec"].take();
    assert_eq!(
        spec,
        json!({"mongodb": {"members": 3}, "backup": {"store": {}}})
    );
}

#[test]
fn an_external_mongodb_needs_only_its_address() {
    let spec = json!({"external": {"secretName": "rented", "engine": "MongoDB"}});
    let mut simulation = Simulation::<DatabaseTier>::new(&spec);
    let mut pass = |uri: &str| {
        let secret = json!({"metadata": {"name": "rented"}, "data": {"uri": k8s_openapi::ByteString(uri.into())}});
        let Object::Secret(secret) = Object::from_value(Kind::Secret, secret).unwrap() else {
            unreachable!()
        };
        simulation.observed.secrets = vec![*secret];
        simulation.pass();
        let status = simulation.pass().status;
        (
            simulation.ready().0,
            simulation.secret("hold-binding", "read-uri"),
            status,
        )
    };
    let uri = "mongodb+srv://shop:secret@cluster.example/shop?w=majority";
    let (reason, read_uri, status) = pass(&format!("\u{feff}{uri}\r\n"));
    assert_eq!((reason, read_uri.as_str()), (Reason::Available, uri));
    assert_eq!(
        status.endpoint.unwrap(),
        "mongodb+srv://cluster.example/shop"
    );
    assert_eq!(status.flows[0].ports.as_deref(), Some("27017"));
    // A wrong Secret is named, and the clients keep their binding.
    let (reason, read_uri, _) = pass("postgresql://shop:secret@db.example/shop");
    assert_eq!((reason, read_uri.as_str()), (Reason::ConfigMissing, uri));
}
