//! Owners of fields, from `metadata.managedFields`.
//!
//! The API server removes a field when the tool that owns it applies a manifest without it. Fields that
//! only other tools own stay.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{FieldsV1, ManagedFieldsEntry};
use serde_json::{Map, Value};

use super::UPDATE_MANAGER;
use crate::manifest::LAST_APPLIED;

/// A field of the spec with the tool that owns it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Field {
    /// `spec.services[name=web].replicas`
    pub(crate) path: String,
    pub(crate) manager: String,
}

/// Moves the fields of `kubectl apply` to the server-side applies of `manager`. `None` if there are
/// none.
///
/// A tool that updates the annotation with the last applied file is `kubectl apply`. The rules are those
/// of the package `csaupgrade` in Kubernetes' client-go.
pub(super) fn take_over(
    entries: &[ManagedFieldsEntry],
    manager: &str,
) -> Option<Vec<ManagedFieldsEntry>> {
    let former = former_managers(entries);
    let is_former = |entry: &ManagedFieldsEntry| {
        is_update(entry) && former.contains(&entry.manager.as_deref().unwrap_or_default())
    };
    let (moved, mut kept): (Vec<_>, Vec<_>) = entries.iter().cloned().partition(is_former);
    let first = moved.first()?;
    let position = kept.iter().position(|entry| is_apply_of(entry, manager));
    let own = position.map(|position| kept.remove(position));
    let mut own = own.unwrap_or_else(|| ManagedFieldsEntry {
        manager: Some(manager.to_owned()),
        operation: Some("Apply".to_owned()),
        ..first.clone()
    });
    let mut fields = fields(&own).clone();
    for entry in moved.iter().filter(|it| it.api_version == own.api_version) {
        add(&mut fields, self::fields(entry));
    }
    own.fields_v1 = Some(FieldsV1(fields));
    kept.push(own);
    Some(kept)
}

/// Managers whose fields [`take_over`] moves.
pub(super) fn former_managers(entries: &[ManagedFieldsEntry]) -> Vec<&str> {
    let former = entries.iter().filter(|entry| {
        let is_own_update = entry.manager.as_deref() == Some(UPDATE_MANAGER);
        is_update(entry) && (owns_last_applied(entry) || is_own_update)
    });
    former.filter_map(|it| it.manager.as_deref()).collect()
}

/// Returns the trees of the fields of `manager` and of all other tools, after [`take_over`].
pub(super) fn own_and_other_fields(
    entries: &[ManagedFieldsEntry],
    manager: &str,
) -> (Value, Value) {
    let (mut own, mut others) = (Value::Object(Map::new()), Value::Object(Map::new()));
    for entry in take_over(entries, manager).as_deref().unwrap_or(entries) {
        let is_own = is_apply_of(entry, manager);
        add(if is_own { &mut own } else { &mut others }, fields(entry));
    }
    (own, others)
}

/// Returns the fields of the spec that `manager` does not apply, with their owners. A number of replicas
/// that an autoscaler or `kubectl scale` has set is not one of them: files omit it on purpose.
pub(super) fn remaining_fields(entries: &[ManagedFieldsEntry], manager: &str) -> Vec<Field> {
    let (own, others): (Vec<_>, Vec<_>) = entries
        .iter()
        .partition(|entry| is_apply_of(entry, manager));
    let mut applied = Value::Object(Map::new());
    for entry in own {
        add(&mut applied, fields(entry));
    }
    let mut remaining = Vec::new();
    for entry in others.into_iter().filter(|it| is_main_resource(it)) {
        let spec = fields(entry).get("f:spec");
        let owner = entry.manager.as_deref().unwrap_or("an unknown tool");
        if let Some(spec) = spec {
            missing(spec, applied.get("f:spec"), "spec", &mut |path| {
                remaining.push(Field {
                    path,
                    manager: owner.to_owned(),
                });
            });
        }
    }
    remaining
}

/// Those of the [`remaining_fields`] that other tools have applied on the server. If such a tool applied
/// the same manifest, they would be removed.
pub(crate) fn applied_by_others(entries: &[ManagedFieldsEntry], manager: &str) -> Vec<Field> {
    let mut applies = entries.to_vec();
    applies.retain(|entry| !is_update(entry));
    remaining_fields(&applies, manager)
}

fn is_update(entry: &ManagedFieldsEntry) -> bool {
    entry.operation.as_deref() == Some("Update") && is_main_resource(entry)
}

fn is_apply_of(entry: &ManagedFieldsEntry, manager: &str) -> bool {
    entry.operation.as_deref() == Some("Apply")
        && is_main_resource(entry)
        && entry.manager.as_deref() == Some(manager)
}

fn is_main_resource(entry: &ManagedFieldsEntry) -> bool {
    entry.subresource.as_deref().unwrap_or_default().is_empty()
}

fn owns_last_applied(entry: &ManagedFieldsEntry) -> bool {
    let annotation = format!("f:{LAST_APPLIED}");
    fields(entry)["f:metadata"]["f:annotations"]
        .get(annotation)
        .is_some()
}

/// Tree of the fields: `{"f:spec": {"f:replicas": {}}}`. A field without children ends its branch.
fn fields(entry: &ManagedFieldsEntry) -> &Value {
    entry.fields_v1.as_ref().map_or(&Value::Null, |it| &it.0)
}

/// Adds the fields of another tree. `.` marks a field that is owned itself and has owned children.
fn add(fields: &mut Value, other: &Value) {
    let (Some(fields), Some(other)) = (fields.as_object_mut(), other.as_object()) else {
        return;
    };
    if fields.is_empty() != other.is_empty() {
        fields.insert(".".to_owned(), Value::Object(Map::new()));
    }
    for (name, children) in other {
        match fields.get_mut(name) {
            Some(known) => add(known, children),
            None => {
                fields.insert(name.clone(), children.clone());
            }
        }
    }
}

/// Reports each field of the tree that `applied` lacks, without its children.
fn missing(fields: &Value, applied: Option<&Value>, path: &str, report: &mut dyn FnMut(String)) {
    let children = fields.as_object().into_iter().flatten();
    for (name, children) in children.filter(|(name, _)| *name != ".") {
        let path = format!("{path}{}", segment(name));
        match applied.and_then(|applied| applied.get(name)) {
            Some(applied) => missing(children, Some(applied), &path, report),
            None => report(path),
        }
    }
}

/// Converts `f:replicas` to `.replicas`, and `k:{"name":"web"}` to `[name=web]`.
fn segment(name: &str) -> String {
    match name.split_once(':') {
        Some(("f", field)) => format!(".{field}"),
        Some(("k", keys)) => {
            let keys: Map<String, Value> = serde_json::from_str(keys).unwrap_or_default();
            let keys = keys.iter().map(|(key, value)| match value {
                Value::String(text) => format!("{key}={text}"),
                other => format!("{key}={other}"),
            });
            format!("[{}]", keys.collect::<Vec<_>>().join(","))
        }
        Some((_, value)) => format!("[{value}]"),
        None => format!(".{name}"),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn entry(manager: &str, operation: &str, fields: Value) -> ManagedFieldsEntry {
        ManagedFieldsEntry {
            api_version: Some("orlop.dev/v1alpha1".to_owned()),
            fields_type: Some("FieldsV1".to_owned()),
            fields_v1: Some(FieldsV1(fields)),
            manager: Some(manager.to_owned()),
            operation: Some(operation.to_owned()),
            ..ManagedFieldsEntry::default()
        }
    }

    /// Applied by this program: one service without `replicas`.
    fn own() -> ManagedFieldsEntry {
        let web = json!({".": {}, "f:name": {}, "f:image": {}});
        let fields = json!({"f:spec": {"f:services": {"k:{\"name\":\"web\"}": web}}});
        entry("orlop-cli", "Apply", fields)
    }

    /// Set by another tool before: `replicas`, and a second service.
    fn former_spec() -> Value {
        json!({"f:services": {
            ".": {},
            "k:{\"name\":\"web\"}": {".": {}, "f:name": {}, "f:replicas": {}},
            "k:{\"name\":\"former\"}": {".": {}, "f:name": {}, "f:image": {}},
        }})
    }

    fn by_kubectl_apply() -> ManagedFieldsEntry {
        let annotations = json!({".": {}, (format!("f:{LAST_APPLIED}")): {}});
        let fields = json!({"f:metadata": {"f:annotations": annotations}, "f:spec": former_spec()});
        entry("kubectl-client-side-apply", "Update", fields)
    }

    fn paths(managed: &[ManagedFieldsEntry]) -> Vec<(String, String)> {
        let remaining = remaining_fields(managed, "orlop-cli").into_iter();
        remaining.map(|field| (field.path, field.manager)).collect()
    }

    #[test]
    fn fields_of_kubectl_apply_are_taken_over() {
        let status = ManagedFieldsEntry {
            subresource: Some("status".to_owned()),
            ..entry("orlop-operator", "Update", json!({"f:status": {}}))
        };
        let managed = [own(), by_kubectl_apply(), status.clone()];
        let managed = take_over(&managed, "orlop-cli").unwrap();
        assert_eq!(managed.len(), 2);
        assert_eq!(managed[0], status);
        let services = &fields(&managed[1])["f:spec"]["f:services"];
        assert!(services["k:{\"name\":\"former\"}"]["f:image"].is_object());
        let web = &services["k:{\"name\":\"web\"}"];
        assert!(web["f:replicas"].is_object() && web["f:image"].is_object());
        assert_eq!(take_over(&managed, "orlop-cli"), None);
    }

    #[test]
    fn an_object_that_only_kubectl_has_applied_gets_an_owner() {
        let former = by_kubectl_apply();
        let fields_v1 = former.fields_v1.clone();
        let owned = ManagedFieldsEntry {
            fields_v1,
            ..entry("orlop-cli", "Apply", Value::Null)
        };
        assert_eq!(take_over(&[former], "orlop-cli"), Some(vec![owned]));
    }

    #[test]
    fn fields_of_other_tools_are_not_taken_over_but_reported() {
        let created = entry("kubectl-create", "Update", json!({"f:spec": former_spec()}));
        let managed = [own(), created];
        assert_eq!(take_over(&managed, "orlop-cli"), None);
        let expected = [
            "spec.services[name=former]",
            "spec.services[name=web].replicas",
        ];
        let expected = expected.map(|path| (path.to_owned(), "kubectl-create".to_owned()));
        assert_eq!(paths(&managed), expected);
    }

    #[test]
    fn only_fields_of_a_server_side_apply_can_be_removed_by_their_tool() {
        let other = |operation| entry("flux", operation, json!({"f:spec": former_spec()}));
        let count =
            |operation, manager| applied_by_others(&[own(), other(operation)], manager).len();
        assert_eq!(count("Apply", "orlop-cli"), 2);
        assert_eq!(count("Update", "orlop-cli"), 0);
        assert_eq!(applied_by_others(&[other("Apply")], "flux"), []);
    }

    #[test]
    fn an_object_of_one_tool_has_no_remaining_fields() {
        let labels = json!({"f:metadata": {"f:labels": {"f:team": {}}}});
        assert_eq!(
            paths(&[own(), entry("kubectl-label", "Update", labels)]),
            []
        );
    }

    #[test]
    fn a_field_and_its_children_can_both_be_owned() {
        let mut fields = json!({"f:a": {}, "f:b": {"f:c": {}}});
        add(
            &mut fields,
            &json!({"f:a": {"f:d": {}}, "f:b": {"f:c": {}}}),
        );
        assert_eq!(
            fields,
            json!({"f:a": {".": {}, "f:d": {}}, "f:b": {"f:c": {}}})
        );
    }
}
