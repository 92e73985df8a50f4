use kube_cel::{CompiledSchema, ScopeContext, WarningKind, analyze_rule};
use serde_json::json;

use super::*;

fn service(spec: &Value) -> Value {
    json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppService",
        "metadata": {"name": "web"},
        "spec": spec,
    })
}

fn messages(manifest: &Value) -> Vec<String> {
    validate(manifest).iter().map(ToString::to_string).collect()
}

#[test]
fn a_message_names_the_field_the_allowed_and_the_found_value() {
    for (spec, message) in [
        (
            json!({"image": "web", "port": 70000}),
            "spec.port: must be at least 1 and at most 65535, but is 70000",
        ),
        (
            json!({"image": "web", "port": "80"}),
            "spec.port: must be a whole number, but is the string '80'",
        ),
        (
            json!({"port": 80}),
            "spec: exactly one of `image`, `api` must be set",
        ),
        (
            json!({"image": null, "port": 80}),
            "spec: exactly one of `image`, `api` must be set",
        ),
        (
            json!({"image": "web", "port": 80, "args": [null]}),
            "spec.args[0]: must not be null: remove it instead",
        ),
        (
            json!({"image": "web", "port": 80, "args": [1e3]}),
            "spec.args[0]: must be a string, but is a number",
        ),
        (
            json!({"image": "web", "port": 80, "relicas": 2}),
            "spec.relicas: is not a known field; did you mean 'replicas'?",
        ),
        (
            json!({"image": "a b", "port": 80}),
            "spec.image: must be an image reference such as registry.example/shop/web:1.4, without spaces, but is 'a b'",
        ),
        (
            json!({"image": "web", "port": 80, "env": [{"name": "A", "value": "b"}, {"name": "A", "value": "c"}]}),
            "spec.env[1]: must have a unique name, but 'A' is already used by spec.env[0]",
        ),
        (
            json!({"image": "web", "port": 80, "env": [{"name": "A"}]}),
            "spec.env[0]: exactly one of `value`, `secretKeyRef`, `configMapKeyRef`, `fieldRef`, `resourceFieldRef` must be set",
        ),
        (
            json!({"image": "web", "port": 80, "tolerations": [{"operator": "exists"}]}),
            "spec.tolerations[0].operator: must be one of Exists, Equal, but is 'exists'",
        ),
        (
            json!({"image": "web", "port": 80, "release": {"drain": "20"}}),
            "spec.release.drain: must be a duration: one to four numbers of up to five digits with unit h, m, s or ms, such as 1h30m or 500ms, but is '20'",
        ),
    ] {
        assert_eq!(messages(&service(&spec)), [message], "{spec}");
    }
}

#[test]
fn a_reference_without_target_is_reported() {
    let manifest = json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppPlatform",
        "metadata": {"name": "shop"},
        "spec": {"services": [
            {"name": "api", "image": "api", "port": 80},
            {"name": "web", "image": "web", "port": 80, "uses": [{"name": "apo"}]},
        ]},
    });
    assert_eq!(
        messages(&manifest),
        [
            "spec.services: `uses[].name` must be the name of a database, a cache, a broker, an API or another service of this application; there is no 'apo'"
        ]
    );
}

#[test]
fn an_unknown_kind_is_refused_with_the_known_kinds() {
    assert_eq!(
        messages(&json!({"apiVersion": "v1", "kind": "Pod"})),
        [
            "apiVersion: must be orlop.dev/v1alpha1, but is 'v1'",
            "kind: must be one of AppPlatform, AppService, Backup, BrokerTier, CacheTier, DatabaseTier, Environment, EnvironmentNamespace, Restore, WorkerPool, but is 'Pod'",
        ]
    );
    assert_eq!(messages(&json!([])), [": must be an object, but is a list"]);
}

#[test]
fn all_fields_of_a_spec_have_bounds_and_a_description() {
    for kind in kinds() {
        let Shape::Object(root) = &kind.schema.shape else {
            unreachable!("a root is an object");
        };
        unbounded(&root.fields["spec"], "spec");
    }
}

fn unbounded(schema: &Schema, field: &str) {
    assert!(
        !schema.description.is_empty() || field.ends_with(']') || field.ends_with('}'),
        "{field} is not described"
    );
    match &schema.shape {
        Shape::Object(object) => {
            for (name, schema) in &object.fields {
                unbounded(schema, &schema::join(field, name));
            }
        }
        Shape::Map {
            values,
            max_entries,
        } => {
            assert!(max_entries.is_some(), "{field} has no maxProperties");
            unbounded(values, &format!("{field}{{}}"));
        }
        Shape::List(list) => {
            assert!(list.max_items.is_some(), "{field} has no maxItems");
            unbounded(&list.items, &format!("{field}[]"));
        }
        Shape::Text(text) => bounded_text(text, field),
        Shape::Integer(Integer { min, max }) => {
            assert!(min.is_some() && max.is_some(), "{field} has no bounds");
        }
        Shape::IntOrString(either) => {
            assert!(either.min.is_some(), "{field} has no minimum");
            bounded_text(&either.text, field);
        }
        Shape::Boolean => {}
    }
}

fn bounded_text(text: &Text, field: &str) {
    assert!(
        text.max_length.is_some() || !text.values.is_empty(),
        "{field} has no maxLength"
    );
    if let Some(pattern) = &text.pattern {
        assert!(
            pattern_meaning(pattern.as_str()).is_some(),
            "{field}: the pattern {pattern} has no description"
        );
    }
}

#[test]
fn rules_compile_and_iterate_over_bounded_lists_only() {
    for kind in kinds() {
        // Only the spec and the root have rules. The operator writes the status.
        let root = kind.rules.compiled();
        analyse(root, "");
        analyse(&root.properties["spec"], "spec");
    }
}

fn analyse(schema: &CompiledSchema, field: &str) {
    assert!(
        schema.compilation_errors().is_empty(),
        "{field}: {:?}",
        schema.compilation_errors()
    );
    for rule in schema.validations.iter().flatten() {
        // The other warnings are inaccurate: they treat loop variables as unknown, and count nested
        // lists by the bound of the outermost one. e2e/cluster/rulecost checks scope and cost with
        // the code of the API server.
        let warnings: Vec<_> = analyze_rule(&rule.rule.rule, schema, ScopeContext::CrdValidation)
            .into_iter()
            .filter(|warning| warning.kind == WarningKind::MissingBounds)
            .collect();
        assert!(warnings.is_empty(), "{field}: {warnings:?}");
    }
    for (name, property) in &schema.properties {
        if name != "status" {
            analyse(property, &schema::join(field, name));
        }
    }
    for nested in schema.items.iter().chain(&schema.additional_properties) {
        analyse(nested, &format!("{field}[]"));
    }
}

#[test]
fn immutable_fields_cannot_change_and_count_as_their_default_if_missing() {
    for (kind, before, after, refused) in [
        (
            "CacheTier",
            json!({"valkey": {}}),
            json!({"valkey": {"shards": 4}}),
            false,
        ),
        (
            "CacheTier",
            json!({"valkey": {"replicasPerShard": 0}}),
            json!({"valkey": {}}),
            false,
        ),
        (
            "BrokerTier",
            json!({"rabbitmq": {"storage": "1024Mi"}}),
            json!({"rabbitmq": {}}),
            false,
        ),
        (
            "BrokerTier",
            json!({"rabbitmq": {"storage": "1Gi"}}),
            json!({"rabbitmq": {"storage": "2Gi"}}),
            false,
        ),
        (
            "DatabaseTier",
            json!({"postgres": {}}),
            json!({"postgres": {"version": "17"}}),
            false,
        ),
        (
            "DatabaseTier",
            json!({"postgres": {}}),
            json!({"postgres": {"storage": "2Gi"}}),
            false,
        ),
        (
            "DatabaseTier",
            json!({"postgres": {}}),
            json!({"external": {"secretName": "a"}}),
            true,
        ),
    ] {
        assert_change(kind, &before, &after, refused);
    }
}

#[test]
fn a_database_can_get_and_lose_standbys_and_backups() {
    let plain = json!({"postgres": {}});
    let protected = json!({"postgres": {"standbys": 2}, "backup": {}});
    assert_change("DatabaseTier", &plain, &protected, false);
    assert_change("DatabaseTier", &protected, &plain, false);
}

#[test]
fn a_mongodb_can_get_shards_but_keeps_them_and_its_engine() {
    let (plain, sharded) = (json!({"mongodb": {}}), json!({"mongodb": {"shards": 1}}));
    assert_change("DatabaseTier", &plain, &sharded, false);
    assert_change("DatabaseTier", &sharded, &plain, true);
    assert_change("DatabaseTier", &plain, &json!({"postgres": {}}), true);
}

#[test]
fn a_backup_keeps_its_database() {
    let spec = json!({"database": "a"});
    assert_change("Backup", &spec, &spec, false);
    assert_change("Backup", &spec, &json!({"database": "b"}), true);
}

#[test]
fn only_the_confirmation_of_a_restore_can_change() {
    let from = |bucket| json!({"store": {"s3": {"bucket": bucket, "secretName": "keys"}}});
    let smallest = json!({"database": "a"});
    let full = json!({"database": "a", "from": from("first"), "to": {"point": "noon"}});
    for before in [smallest, full] {
        for (field, value, refused) in [
            ("confirmed", json!(true), false),
            ("database", json!("b"), true),
            ("from", from("second"), true),
            ("to", json!({"point": "night"}), true),
            ("to", json!({"backup": "noon"}), true),
        ] {
            let mut after = before.clone();
            after[field] = value;
            assert_change("Restore", &before, &after, refused);
            assert_change("Restore", &after, &before, refused);
        }
    }
}

/// Checks whether a rule refuses the change of a spec.
fn assert_change(kind: &str, before: &Value, after: &Value, refused: bool) {
    let found = kinds().iter().find(|found| found.name == kind).unwrap();
    let manifest = |spec| json!({"metadata": {"name": "a"}, "spec": spec});
    let violations = found
        .rules
        .check_change(&manifest(after), &manifest(before));
    let change = format!("{kind}: from {before} to {after}: {violations:?}");
    let is_refused = violations.iter().any(|it| it.message.contains("cannot be"));
    assert_eq!(is_refused, refused, "{change}");
    assert_eq!(violations.is_empty(), !refused, "{change}");
}

#[test]
fn an_update_may_keep_names_that_clash_but_not_add_them() {
    let platform = kinds()
        .iter()
        .find(|kind| kind.name == "AppPlatform")
        .unwrap();
    let manifest = |second: &str| {
        json!({"metadata": {"name": "shop"}, "spec": {
            "release": {"promote": {"mode": "Manual"}},
            "services": [
                {"name": "web", "image": "web", "port": 80},
                {"name": second, "image": "web", "port": 80},
            ],
        }})
    };
    let (clash, none) = (manifest("web-preview"), manifest("preview"));
    let new = platform.rules.check(&clash);
    assert_eq!(new.len(), 1, "{new:?}");
    assert_eq!(new[0].kind, ViolationKind::NewObject);
    assert_eq!(platform.rules.check(&none), []);
    assert_eq!(platform.rules.check_change(&clash, &clash), []);
    assert_eq!(platform.rules.check_change(&clash, &none).len(), 1);
}
