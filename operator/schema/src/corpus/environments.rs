//! Cases for environments and for `egress`.

use serde_json::{Value, json};

use super::{databases, objects::Relation, tiers::edit};

/// The seed of an Environment as that of an EnvironmentNamespace.
pub(super) fn of_namespace(mut seed: Value) -> Value {
    seed["kind"] = "EnvironmentNamespace".into();
    if let Some(spec) = seed["spec"].as_object_mut() {
        spec.retain(|name, _| !["namespaces", "podSecurity", "operator"].contains(&name.as_str()));
    }
    seed
}

pub(super) fn namespaces() -> Vec<Relation<'static>> {
    let names = |name, refused_at| edit(name, "/spec/namespaces", json!([name]), refused_at);
    vec![
        names("kube-system", Some("spec.namespaces")),
        names("kubeflow", None),
    ]
}

pub(super) fn settings() -> Vec<Relation<'static>> {
    let (pointer, field) = ("/spec/deployers/1", "spec.deployers[1]");
    let mut relations = databases::store("/spec/defaults/backupStore", "spec.defaults.backupStore");
    relations.extend([
        edit(
            "a group",
            pointer,
            json!({"kind": "Group", "name": "a:b"}),
            None,
        ),
        edit(
            "a group with a namespace",
            &format!("{pointer}/kind"),
            json!("Group"),
            Some(field),
        ),
        edit(
            "two nodes of brokers",
            "/spec/defaults/brokerNodes",
            json!(2),
            Some("spec.defaults.brokerNodes"),
        ),
        edit(
            "a quota without a resource",
            "/spec/quota",
            json!({"a b": 1}),
            Some("spec.quota"),
        ),
    ]);
    relations
}

/// For a seed with `spec.egress`.
pub(super) fn egress() -> Vec<Relation<'static>> {
    [
        (json!({"network": "Internet", "ports": [443]}), true),
        (json!({"network": "ApiServer"}), true),
        (json!({"network": "2001:db8::/32"}), true),
        (
            json!({"application": "billing", "namespace": "finance"}),
            true,
        ),
        (json!({}), false),
        (json!({"network": "Internet", "namespace": "vault"}), false),
        (json!({"network": "ApiServer", "ports": [443]}), false),
        (json!({"network": "Internet", "protocol": "UDP"}), false),
        (json!({"application": "billing", "ports": [80]}), false),
        (json!({"namespace": "finance", "component": "api"}), false),
        (
            json!({"application": "billing", "namespace": "finance", "component": "api"}),
            false,
        ),
    ]
    .into_iter()
    .map(|(entry, is_valid)| {
        let refused_at = (!is_valid).then_some("spec.egress[0]");
        edit(
            &format!("egress to {entry}"),
            "/spec/egress/0",
            entry,
            refused_at,
        )
    })
    .collect()
}
