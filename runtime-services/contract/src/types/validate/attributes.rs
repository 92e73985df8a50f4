//! Validates indexes, events and cache classes.

use std::collections::BTreeSet;

use super::Problems;
use crate::types::{
    Column, Event, Index, IndexKind, Kind, ModelEvent, ModelIndex, Publish, SEARCH, System,
    TypeCache, bound, name::snake,
};

/// Maximum length of an identifier in PostgreSQL, which truncates longer ones.
const IDENTIFIER_MAX: usize = 63;

pub(super) fn index(
    at: &str,
    table: &str,
    index: &Index,
    columns: &[Column],
    problems: &mut Problems,
) -> Option<ModelIndex> {
    let Index { name, fields, kind } = index;
    let at = format!("{at}.indexes[{name}]");
    check_name(&at, name, problems);
    let suffix = match kind {
        IndexKind::Plain | IndexKind::Search => "idx",
        IndexKind::Unique => "key",
    };
    let identifier = format!("{table}_{}_{suffix}", snake(name));
    if identifier.len() > IDENTIFIER_MAX {
        problems.add(
            &at,
            format!("the name in the database, `{identifier}`, must have at most {IDENTIFIER_MAX} characters"),
        );
    }
    if fields.is_empty() || fields.len() > 8 {
        problems.add(format!("{at}.fields"), "must have 1 to 8 fields");
    }
    let mut indexed = Vec::with_capacity(fields.len());
    for field in fields {
        let Some(column) = column_of(field, columns) else {
            problems.add(format!("{at}.fields"), unknown_field(field));
            return None;
        };
        if indexed.contains(&column) {
            problems.add(format!("{at}.fields"), format!("`{field}` is listed twice"));
        }
        indexed.push(column);
        let declared = columns.iter().find(|column| column.name == *field);
        if let Some(message) = unsuitable(declared.map(|column| &column.kind), index) {
            problems.add(format!("{at}.fields"), format!("`{field}` {message}"));
        }
    }
    Some(ModelIndex {
        name: name.clone(),
        identifier,
        columns: indexed,
        fields: fields.clone(),
        kind: *kind,
    })
}

/// Why an index cannot have a field of this kind. A system field has none.
fn unsuitable(kind: Option<&Kind>, index: &Index) -> Option<&'static str> {
    /// An entry of an index has about 2,700 bytes, and a character up to four.
    const ITEM_CHARS_MAX: usize = 600;
    let is_alone = index.kind == IndexKind::Plain && index.fields.len() == 1;
    match (kind, index.kind) {
        (Some(Kind::Text { .. }), _) => None,
        (_, IndexKind::Search) => Some("must be a Text to be searched"),
        (Some(Kind::Json { .. }), _) => Some("is a Json, which no index can have"),
        (Some(Kind::List(_)), _) if !is_alone => {
            Some("is a list, so it must be the only field of a Plain index")
        }
        (Some(Kind::List(item)), _) => {
            matches!(**item, Kind::Text { max_length } if max_length > ITEM_CHARS_MAX)
                .then_some("is a list, so it needs a `maxLength` of at most 600 for an index")
        }
        _ => None,
    }
}

/// A type has one filter `search`, so it needs that name and can have only one such index.
pub(super) fn check_search(
    at: &str,
    indexes: &[Index],
    columns: &[Column],
    problems: &mut Problems,
) {
    let count = indexes
        .iter()
        .filter(|index| index.kind == IndexKind::Search)
        .count();
    if count > 1 || count == 1 && columns.iter().any(|column| column.name == SEARCH) {
        problems.add(
            format!("{at}.indexes"),
            "must have at most one index of the kind `Search`, and none beside a field `search`",
        );
    }
}

pub(super) fn event(
    at: &str,
    event: &Event,
    columns: &[Column],
    problems: &mut Problems,
) -> ModelEvent {
    let Event {
        name,
        when,
        publish,
        payload,
    } = event;
    let at = format!("{at}.events[{name}]");
    check_name(&at, name, problems);
    check_publish(&format!("{at}.publish"), publish, problems);
    if payload.len() > 32 {
        problems.add(format!("{at}.payload"), "at most 32 fields are allowed");
    }
    for field in payload {
        if column_of(field, columns).is_none() {
            problems.add(format!("{at}.payload"), unknown_field(field));
        }
    }
    check_names_unique(
        &format!("{at}.payload"),
        payload.iter().map(String::as_str),
        problems,
    );
    ModelEvent {
        name: name.clone(),
        on: *when,
        queue: publish.destination().to_owned(),
        priority: publish.priority.and_then(|it| it.try_into().ok()),
        payload: if payload.is_empty() {
            vec![System::Id.name().to_owned()]
        } else {
            payload.clone()
        },
    }
}

pub(super) fn cache_class(at: &str, cache: &TypeCache, problems: &mut Problems) -> Option<String> {
    let TypeCache { class } = cache;
    if !bound::is_label(class, 20) {
        problems.add(format!("{at}.cache.class"), NOT_A_LABEL);
        return None;
    }
    Some(class.clone())
}

pub(super) fn check_names_unique<'a>(
    at: &str,
    names: impl Iterator<Item = &'a str>,
    problems: &mut Problems,
) {
    let mut seen = BTreeSet::new();
    for name in names {
        if !seen.insert(name) {
            problems.add(at, format!("`{name}` is listed twice"));
        }
    }
}

const NOT_A_LABEL: &str =
    "must be lower-case letters, digits and dashes, start with a letter and not end with a dash";

pub(super) fn check_name(at: &str, name: &str, problems: &mut Problems) {
    if !bound::is_name(name, 40) {
        problems.add(
            at,
            "the name must be at most 40 letters and digits and start with a lower-case letter",
        );
    }
}

fn column_of(field: &str, columns: &[Column]) -> Option<String> {
    if let Some(system) = System::by_name(field) {
        return Some(system.column().to_owned());
    }
    columns
        .iter()
        .find(|column| column.name == field)
        .map(|column| column.column.clone())
}

fn unknown_field(name: &str) -> String {
    format!("field or relation `{name}` is not declared")
}

fn check_publish(at: &str, publish: &Publish, problems: &mut Problems) {
    let Publish {
        broker,
        queue,
        topic,
        priority,
    } = publish;
    for (field, name, chars) in [("broker", broker, 52), ("queue", queue, 40)] {
        if name.as_ref().is_some_and(|it| !bound::is_label(it, chars)) {
            problems.add(format!("{at}.{field}"), NOT_A_LABEL);
        }
    }
    if topic
        .as_deref()
        .is_some_and(|it| !crate::kafka::is_name(it))
    {
        let message = "must have only letters, digits, dots, dashes and underscores";
        problems.add(format!("{at}.topic"), message);
    }
    if queue.is_some() == topic.is_some() {
        problems.add(at.to_owned(), "exactly one of `queue`, `topic` must be set");
    }
    let priorities = 0..=i32::from(crate::queue::PRIORITY_MAX);
    if priority.is_some() && topic.is_some() {
        let message = "must not be set with `topic`, because Kafka has no priorities";
        problems.add(format!("{at}.priority"), message);
    } else if priority.is_some_and(|it| !priorities.contains(&it)) {
        problems.add(format!("{at}.priority"), "must be from 0 to 31");
    }
}
