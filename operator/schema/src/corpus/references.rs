//! Fields that name a component of the same application. A case that changes such a field renames
//! the component too.

use serde_json::Value;

use super::location::Location;

/// Each such field with the lists that can contain the named component. `*` means every entry.
const REFERENCES: [(&str, &[&str]); 9] = [
    (
        "spec.services[].uses[].name",
        &["/spec/services", "/spec/databases"],
    ),
    ("spec.jobs[].uses[].name", &["/spec/services"]),
    ("spec.apis[].database", &["/spec/databases"]),
    ("spec.apis[].cache", &["/spec/caches"]),
    ("spec.workers[].source.rabbitmq.broker", &["/spec/brokers"]),
    ("spec.workers[].source.kafka.broker", &["/spec/brokers"]),
    ("spec.workers[].uses[].name", &["/spec/databases"]),
    (QUEUE, &["/spec/brokers/*/rabbitmq/queues"]),
    ("spec.workers[].handler.http.service", &["/spec/services"]),
];

/// The field that names a queue of a component.
const QUEUE: &str = "spec.workers[].source.rabbitmq.queue";

/// Lists whose length is limited by the number of other components, which is below `maxItems`.
const BOUNDED_BY_OTHERS: [&str; 3] = [
    "spec.services[].uses",
    "spec.jobs[].uses",
    "spec.workers[].uses",
];

/// Longest name of a component. A field that names a component allows longer names, because the same
/// field of the component's kind names an object.
const COMPONENT_CHARS_MAX: usize = 20;
/// Longest name of a declared queue. Only a queue of an own consumer can have a longer one.
const QUEUE_CHARS_MAX: usize = 40;

pub(super) fn is_bounded_by_others(schema_path: &str) -> bool {
    BOUNDED_BY_OTHERS.contains(&schema_path)
}

/// Whether the value names something that the seed cannot have: it is longer than the name of any
/// component or queue, or it is a source of another engine.
pub(super) fn is_beyond_components(location: &Location<'_>, value: &Value) -> bool {
    let path = location.schema_path();
    let is_reference = REFERENCES.iter().any(|(reference, _)| *reference == path);
    let chars_max = if path == QUEUE {
        QUEUE_CHARS_MAX
    } else {
        COMPONENT_CHARS_MAX
    };
    let is_too_long = value
        .as_str()
        .is_some_and(|text| text.chars().count() > chars_max);
    let is_source = matches!(&*path, "spec.source" | "spec.workers[].source");
    let is_of_other_engine = ["kafka", "redis", "postgres"]
        .iter()
        .any(|engine| value.get(engine).is_some());
    is_reference && is_too_long || is_source && is_of_other_engine
}

/// Returns the seed with another value at `location`. If it is a reference, renames its target too.
pub(super) fn rename_target(location: &Location<'_>, value: &Value) -> Value {
    let old = location.value().clone();
    let mut manifest = location.replaced(value.clone());
    let path = location.schema_path();
    let targets = REFERENCES
        .iter()
        .find(|(reference, _)| *reference == path)
        .map_or(&[][..], |(_, targets)| *targets);
    for target in targets {
        for list in lists(&mut manifest, target) {
            for entry in list.iter_mut().filter(|entry| entry["name"] == old) {
                entry["name"] = value.clone();
            }
        }
    }
    manifest
}

fn lists<'a>(manifest: &'a mut Value, pointer: &str) -> Vec<&'a mut Vec<Value>> {
    let Some((outer, inner)) = pointer.split_once("/*") else {
        let list = manifest.pointer_mut(pointer).and_then(Value::as_array_mut);
        return list.into_iter().collect();
    };
    let entries = manifest.pointer_mut(outer).and_then(Value::as_array_mut);
    entries
        .into_iter()
        .flatten()
        .filter_map(|entry| entry.pointer_mut(inner)?.as_array_mut())
        .collect()
}
