//! Checks that concern several types.

use std::collections::{BTreeMap, BTreeSet};

use super::{Problems, attributes::check_names_unique};
use crate::types::{Kind, Model, Type};

pub(super) fn check(types: &[Type], model: &Model, problems: &mut Problems) {
    check_parents(model, problems);
    check_inverses(model, problems);
    check_names(model, problems);
    check_brokers(types, problems);
    for declared in types {
        check_names_unique(
            &format!("types[{}].events", declared.name),
            declared.events.iter().map(|event| event.name.as_str()),
            problems,
        );
    }
}

/// Checks that no type is a part of itself, directly or through other types.
fn check_parents(model: &Model, problems: &mut Problems) {
    for (id, entity) in model.entities() {
        let mut seen = BTreeSet::from([id]);
        let mut part = entity;
        while let Some(Kind::Reference { to, .. }) = part.parent_column().map(|column| &column.kind)
        {
            if !seen.insert(*to) {
                problems.add(
                    format!("types[{}].partOf", entity.name),
                    format!("`{}` must not be a part of itself", model.entity(*to).name),
                );
                break;
            }
            part = model.entity(*to);
        }
    }
}

/// Checks that the name of an inverse is unique on the other side.
fn check_inverses(model: &Model, problems: &mut Problems) {
    for (id, entity) in model.entities() {
        let mut names: BTreeSet<_> = entity
            .columns
            .iter()
            .map(|column| column.name.as_str())
            .collect();
        for (from, column, inverse) in model.inverses(id) {
            if !names.insert(inverse) {
                problems.add(
                    format!("types[{}].{}", model.entity(from).name, column.name),
                    format!(
                        "`{}` already has a field, relation or inverse `{inverse}`",
                        entity.name
                    ),
                );
            }
        }
    }
}

/// Checks that tables, paths and indexes have unique names.
fn check_names(model: &Model, problems: &mut Problems) {
    let mut paths = BTreeMap::new();
    let mut identifiers = BTreeSet::new();
    for (_, entity) in model.entities() {
        if let Some(other) = paths.insert(entity.path.as_str(), entity.name.as_str()) {
            problems.add(
                format!("types[{}].name", entity.name),
                format!("the path `/{}` is already used by `{other}`", entity.path),
            );
        }
        // Indexes and tables share one namespace.
        let own = entity.indexes.iter().map(|index| index.identifier.as_str());
        for identifier in own.chain([entity.table.as_str()]) {
            if !identifiers.insert(identifier) {
                problems.add(
                    format!("types[{}]", entity.name),
                    format!("the name `{identifier}` would be used twice in the database"),
                );
            }
        }
    }
}

/// Checks that all events use one broker, because an API publishes to one broker only.
fn check_brokers(types: &[Type], problems: &mut Problems) {
    let (mut first, mut first_has_topic) = (None, None);
    for declared in types {
        for event in &declared.events {
            let at = || format!("types[{}].events[{}].publish", declared.name, event.name);
            let has_topic = event.publish.topic.is_some();
            if *first_has_topic.get_or_insert(has_topic) != has_topic {
                let message = "must not mix `queue` and `topic` in the events of one API";
                problems.add(at(), message);
            }
            let Some(broker) = event.publish.broker.as_deref() else {
                continue;
            };
            if *first.get_or_insert(broker) != broker {
                problems.add(
                    format!("{}.broker", at()),
                    "must be the same broker for all events of one API",
                );
            }
        }
    }
}
