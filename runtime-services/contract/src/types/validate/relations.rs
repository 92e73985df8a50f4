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

/// Checks that all queues are on one broker, and all topics on one. The outbox stores only the name of
/// a destination, so a queue and a topic must not share one.
fn check_brokers(types: &[Type], problems: &mut Problems) {
    let (mut brokers, mut sorts) = (BTreeMap::new(), BTreeMap::new());
    for declared in types {
        for event in &declared.events {
            let at = format!("types[{}].events[{}].publish", declared.name, event.name);
            let publish = &event.publish;
            let sort = publish.topic.as_ref().map_or("queue", |_| "topic");
            if *sorts.entry(publish.destination()).or_insert(sort) != sort {
                let message = "must not have the same name for a queue and a topic of one API";
                problems.add(format!("{at}.{sort}"), message);
            }
            if let Some(broker) = publish.broker.as_deref()
                && *brokers.entry(sort).or_insert(broker) != broker
            {
                let message = format!("must be the same broker for all {sort}s of one API");
                problems.add(format!("{at}.broker"), message);
            }
        }
    }
}
