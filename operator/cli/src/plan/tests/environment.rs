//! Plans in a namespace of an environment, and the flows of an application.

use super::*;
use crate::plan::{document::FlowChange, environment, text};

fn shop(uses: &str, is_isolated: bool) -> Value {
    let service = |name| json!({"name": name, "image": "web:1", "port": 3000});
    let mut web = service("web");
    web["uses"] = json!([{"name": uses}]);
    let spec = json!({
        "isolated": is_isolated, "databases": [{"name": "db", "postgres": {}}], "services": [web, service("inner")],
    });
    json!({"kind": "AppPlatform", "metadata": {"name": "shop"}, "spec": spec})
}

fn in_environment(settings: &Value) -> Namespace {
    let mut namespace = Namespace::new("coast");
    let metadata = json!({"name": "coast", "labels": {labels::OWNER_NAME: "live"}});
    add(
        &mut namespace,
        json!({"kind": "EnvironmentNamespace", "metadata": metadata, "spec": settings}),
    );
    namespace
}

/// The flows from `web`, each with its change and whether it is isolated.
fn of_web(before: &Value, after: &Value) -> Vec<(String, FlowChange, bool)> {
    let flows = environment::flows(&forecasts(&running(before), after)).into_iter();
    let flows = flows.filter(|it| it.flow.from == "AppService/shop-web");
    flows
        .map(|it| (it.flow.to, it.change, it.isolated))
        .collect()
}

#[test]
fn a_plan_lists_the_flows_that_isolation_would_allow_and_those_that_change() {
    let (db, inner) = (
        || "DatabaseTier/shop-db/nodes".to_owned(),
        "AppService/shop-inner".to_owned(),
    );
    let (open, isolated) = (shop("db", false), shop("db", true));
    assert_eq!(of_web(&open, &open), [(db(), FlowChange::Unchanged, false)]);
    assert_eq!(of_web(&open, &isolated), [(db(), FlowChange::Added, true)]);
    let expected = [
        (inner, FlowChange::Added, true),
        (db(), FlowChange::Removed, true),
    ];
    assert_eq!(of_web(&isolated, &shop("inner", true)), expected);
    assert_eq!(
        changes(&plan(&running(&open), &isolated)),
        [("shop", Change::Updated)]
    );
}

#[test]
fn a_plan_names_the_source_of_a_default_and_a_broken_rule() {
    let manifest = shop("db", false);
    let document = plan(
        &in_environment(&json!({"defaults": {"replicas": 3}})),
        &manifest,
    );
    assert_eq!(component(&document, "shop-web").replicas.unwrap().to, 3);
    let text = text::plain(&document);
    assert!(
        text.contains("default    replicas: 3, from Environment/live"),
        "{text}"
    );

    let document = plan(
        &in_environment(&json!({"rules": {"backup": true}})),
        &manifest,
    );
    assert_eq!(changes(&document), [("shop", Change::Created)]);
    let warnings = &component(&document, "shop").warnings;
    assert!(
        warnings[0].contains("DatabaseTier/shop-db must have `backup`"),
        "{warnings:?}"
    );
}
