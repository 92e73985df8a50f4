//! The final state of a run, without the parts that depend on its history.

use std::{collections::BTreeMap, sync::Arc};

use orlop_crds::release::COMMAND;
use orlop_plan::{Kind, labels};
use serde_json::{Map, Value};

use crate::{
    api_server::{ApiServer, Body, Resource, Stored},
    kinds::{PRIMARY, Primary},
};

/// Times and generations in a status.
const TIMES: [&str; 7] = [
    "countedAt",
    "createdAt",
    "decidedAt",
    "endedAt",
    "inUseAt",
    "lastTransitionTime",
    "observedGeneration",
];

/// End of the name of the Secret that pods read after the loss of their credentials. It counts as the original.
pub(crate) const AUTH_COPY: &str = "-auth-copy";

/// Specs of all objects, and the status of Orlop's own kinds, by kind and name.
///
/// These parts are left out: UIDs, versions, times and generations; objects that Kubernetes'
/// controllers create; Jobs; stored revisions that are not active, and the position of a revision
/// in the history; random credentials, and those that deleted data services have left behind. That
/// all credentials match follows from the rule that a further pass writes nothing.
pub(crate) fn snapshot(api: &ApiServer) -> BTreeMap<String, Value> {
    let uids: BTreeMap<&str, String> = api
        .all()
        .map(|stored| {
            let body = &stored.body;
            (
                body.uid(),
                format!("uid of {:?} {}", body.resource(), body.name()),
            )
        })
        .collect();
    let reported = [
        Resource::EndpointSlice,
        Resource::Pod,
        Resource::Quota,
        Resource::Of(Kind::Job),
        Resource::Of(Kind::PersistentVolumeClaim),
    ];
    let is_left = |body: &Body| {
        let owner = body.label(labels::OWNER);
        body.secret().is_some() && owner.is_some_and(|owner| !uids.contains_key(owner))
    };
    let is_compared = |body: &&Body| {
        !reported.contains(&body.resource())
            && !is_inactive_revision(api, body)
            && !is_left(body)
            && !body.name().ends_with(AUTH_COPY)
    };
    let objects = api.all().map(|stored| &stored.body).filter(is_compared);
    objects
        .map(|body| {
            let mut value = value_of(body);
            normalise(&mut value);
            remove_equivalent_fields(&mut value);
            replace_uids(&mut value, &uids);
            (format!("{:?} {}", body.resource(), body.name()), value)
        })
        .collect()
}

/// Describes the first difference between two snapshots.
pub(crate) fn difference(
    actual: &BTreeMap<String, Value>,
    expected: &BTreeMap<String, Value>,
) -> Option<String> {
    let names = actual.keys().chain(expected.keys());
    names
        .filter(|name| actual.get(*name) != expected.get(*name))
        .map(|name| match (actual.get(name), expected.get(name)) {
            (Some(actual), Some(expected)) => {
                format!("{name}: {}", first_difference("", actual, expected))
            }
            (Some(_), None) => format!("{name} should not exist"),
            _ => format!("{name} is missing"),
        })
        .next()
}

fn first_difference(path: &str, actual: &Value, expected: &Value) -> String {
    if let (Value::Object(a), Value::Object(b)) = (actual, expected) {
        let mut keys = a.keys().chain(b.keys());
        if let Some(key) = keys.find(|key| a.get(*key) != b.get(*key)) {
            let path = format!("{path}.{key}");
            let none = Value::Null;
            return first_difference(
                &path,
                a.get(key).unwrap_or(&none),
                b.get(key).unwrap_or(&none),
            );
        }
    }
    format!("{path} is {actual}, should be {expected}")
}

/// Whether the object stores a revision that is not the active one of its owner.
fn is_inactive_revision(api: &ApiServer, body: &Body) -> bool {
    let is_active = |stored: &Arc<Stored>| {
        let record = stored.body.primary().and_then(Primary::release_record);
        let active = record.and_then(|record| record.active_revision.as_deref());
        active.is_some_and(|active| body.name() == format!("{}-{active}", stored.body.name()))
    };
    body.resource() == Resource::Of(Kind::ControllerRevision) && !api.all().any(is_active)
}

fn value_of(body: &Body) -> Value {
    match body {
        Body::Object(object) => object.to_value().unwrap(),
        Body::EndpointSlice(slice) => serde_json::to_value(slice).unwrap(),
        Body::Pod(pod) => serde_json::to_value(pod).unwrap(),
        Body::Quota(quota) => serde_json::to_value(quota).unwrap(),
    }
}

fn normalise(value: &mut Value) {
    // The number depends on the history, but whether it is the current one does not.
    let generation = value["metadata"]["generation"].clone();
    if let Some(migrated) = value.pointer_mut("/status/migratedGeneration") {
        *migrated = (*migrated == generation).into();
    }
    let kind = value["kind"].as_str().and_then(Kind::parse);
    let Value::Object(fields) = value else {
        return;
    };
    if let Some(Value::Object(meta)) = fields.get_mut("metadata") {
        for field in ["uid", "resourceVersion", "generation", "creationTimestamp"] {
            meta.remove(field);
        }
        if let Some(Value::Object(annotations)) = meta.get_mut("annotations") {
            annotations.retain(|key, _| !key.starts_with("orlop.dev/") && key != COMMAND);
        }
        meta.retain(|_, value| *value != Value::Object(Map::new()));
    }
    match kind {
        Some(kind) if PRIMARY.contains(&kind) => {
            if let Some(status) = fields.get_mut("status") {
                remove_times(status);
                remove_history(status);
            }
        }
        Some(Kind::Secret) => {
            let values = fields.get_mut("data").and_then(Value::as_object_mut);
            for value in values.into_iter().flat_map(Map::values_mut) {
                *value = Value::Null;
            }
        }
        Some(Kind::ControllerRevision) => {
            fields.remove("revision");
            // A ControllerRevision that is restored from a Deployment has no migration.
            if let Some(Value::Object(data)) = fields.get_mut("data") {
                data.remove("migration");
            }
        }
        _ => {
            fields.remove("status");
        }
    }
}

fn remove_history(status: &mut Value) {
    if let Value::Object(fields) = status {
        let history = ["command", "previousRevision", "unverifiedRevision"];
        fields.retain(|key, _| !history.contains(&key.as_str()));
    }
    // Until the next release, a remark says that a NetworkPolicy kept the operator out of the last one.
    let conditions = status.get_mut("conditions").and_then(Value::as_array_mut);
    for condition in conditions.into_iter().flatten() {
        let message = condition["message"].as_str().unwrap_or_default();
        if let Some((start, _)) = message.split_once("; the operator could not connect") {
            condition["message"] = start.to_owned().into();
        }
    }
    if let Some(Value::Object(scaling)) = status.get_mut("scaling") {
        // It describes the time of the last decision.
        scaling.remove("concurrency");
    }
}

/// Removes default values, which a ControllerRevision contains if it was restored from a
/// Deployment, the mark of replaced pods, which a revision keeps after a rollback, the fingerprint of
/// random credentials, and the owner in the labels of pods, which can be an earlier one.
fn remove_equivalent_fields(value: &mut Value) {
    match value {
        Value::String(text) if text.ends_with(AUTH_COPY) => {
            *text = text.replace(AUTH_COPY, "-auth");
        }
        Value::Array(items) => items.iter_mut().for_each(remove_equivalent_fields),
        Value::Object(fields) => {
            fields.remove("restartPolicy");
            if let Some(Value::Object(annotations)) = fields.get_mut("annotations") {
                annotations.remove(labels::FRESH_SINCE);
                annotations.remove(labels::CONFIG);
                if annotations.is_empty() {
                    fields.remove("annotations");
                }
            }
            let template = fields.get_mut("template");
            let pod_labels = template.and_then(|it| it.pointer_mut("/metadata/labels"));
            if let Some(Value::Object(pod_labels)) = pod_labels {
                pod_labels.remove(labels::OWNER);
            }
            fields.values_mut().for_each(remove_equivalent_fields);
        }
        _ => {}
    }
}

fn remove_times(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(remove_times),
        Value::Object(fields) => {
            fields.retain(|key, _| !TIMES.contains(&key.as_str()));
            fields.values_mut().for_each(remove_times);
        }
        _ => {}
    }
}

/// Replaces UIDs by names, since UIDs depend on the order of creation.
fn replace_uids(value: &mut Value, uids: &BTreeMap<&str, String>) {
    match value {
        Value::String(text) => {
            if let Some(name) = uids.get(text.as_str()) {
                text.clone_from(name);
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| replace_uids(item, uids)),
        Value::Object(fields) => fields
            .values_mut()
            .for_each(|field| replace_uids(field, uids)),
        _ => {}
    }
}
