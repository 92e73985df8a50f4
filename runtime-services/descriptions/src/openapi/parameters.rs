//! Parameters in the query and in headers.

use orlop_contract::{
    api::{IN_MAX, INCLUDES_MAX, LIMIT_DEFAULT, LIMIT_MAX, SEARCH_CHARS_MAX, SORT_MAX},
    types::{Action, Entity, EntityId, Kind, Model, SEARCH},
};
use serde_json::{Value, json};

use super::schemas::unbounded;
use crate::{members, numbers, ordered};

/// Maximum number of listed values of `include`. Types with many relations have thousands, and then
/// the deepest levels are left out.
const PATHS_MAX: usize = 1000;

pub(super) fn id() -> Value {
    json!({"name": "id", "in": "path", "required": true, "schema": unbounded(&Kind::Uuid)})
}

pub(super) fn page(entity: &Entity) -> [Value; 3] {
    let limit =
        json!({"type": "integer", "minimum": 1, "maximum": LIMIT_MAX, "default": LIMIT_DEFAULT});
    let keys = ordered(entity).flat_map(|(name, _)| [name.to_owned(), format!("-{name}")]);
    let key = json!({"type": "string", "enum": keys.collect::<Vec<_>>()});
    [
        query("limit", "Number of objects", &limit),
        query(
            "after",
            "`next` of the previous page",
            &json!({"type": "string"}),
        ),
        list(
            "sort",
            "`-` before a field sorts it in descending order",
            &key,
            Some(SORT_MAX),
        ),
    ]
}

pub(super) fn filters(entity: &Entity) -> Vec<Value> {
    let mut all = Vec::new();
    if entity.search_index().is_some() {
        let text =
            json!({"type": "string", "maxLength": SEARCH_CHARS_MAX, "pattern": r"^[^\x00]*$"});
        all.push(query(SEARCH, "Words, or their beginnings", &text));
    }
    for (name, kind) in members(entity) {
        let mut value = unbounded(kind.item());
        if entity.column(name).is_some_and(|column| column.optional) {
            all.push(query(
                &format!("{name}.isNull"),
                "Whether it is null",
                &json!({"type": "boolean"}),
            ));
        }
        if let Kind::List(_) = kind {
            all.push(query(&format!("{name}.has"), "Contains", &value));
        }
        if !kind.is_ordered() {
            continue;
        }
        for (operator, meaning) in [
            ("", "Equal to"),
            (".ne", "Null, or not equal to"),
            (".lt", "Less than"),
            (".lte", "At most"),
            (".gt", "Greater than"),
            (".gte", "At least"),
        ] {
            all.push(query(&format!("{name}{operator}"), meaning, &value));
        }
        let mut meaning = "Equal to one of";
        if let Kind::Text { .. } = kind {
            value["pattern"] = r#"^([^\x00",][^\x00,]*|"([^\x00"]|"")*")?$"#.into();
            meaning = "Equal to one of. A value with a comma is written in double quotes, and a double quote in it twice";
        }
        all.push(list(&format!("{name}.in"), meaning, &value, Some(IN_MAX)));
    }
    all
}

/// `by`, and `sum` if the type has numbers.
pub(super) fn grouping(entity: &Entity) -> Vec<Value> {
    let names = |names: Vec<&str>| json!({"type": "string", "enum": names});
    let keys = names(ordered(entity).map(|(name, _)| name).collect());
    let sum = numbers(entity).next().map(|_| {
        list(
            "sum",
            "Fields that are added up",
            &names(numbers(entity).collect()),
            Some(IN_MAX),
        )
    });
    [list(
        "by",
        "Fields whose values make up a group",
        &keys,
        Some(SORT_MAX),
    )]
    .into_iter()
    .chain(sum)
    .collect()
}

/// `None` if the type has no relation that can be read.
pub(super) fn include(model: &Model, id: EntityId, depth: usize) -> Option<Value> {
    let (mut paths, mut levels) = (Vec::new(), 0);
    let mut last = vec![(String::new(), id)];
    while levels < depth {
        let next = last.iter().flat_map(|(path, id)| {
            let dot = if path.is_empty() { "" } else { "." };
            relations(model, *id).map(move |(name, to)| (format!("{path}{dot}{name}"), to))
        });
        let next: Vec<_> = next.collect();
        if next.is_empty() || (levels > 0 && paths.len() + next.len() > PATHS_MAX) {
            break;
        }
        paths.extend(next.iter().map(|(path, _)| path.clone()));
        (last, levels) = (next, levels + 1);
    }
    // A schema cannot count the relations that paths share, so it allows what always fits.
    let max = (paths.len() > INCLUDES_MAX).then(|| INCLUDES_MAX / levels);
    let path = json!({"type": "string", "enum": paths});
    (levels > 0).then(|| {
        list(
            "include",
            "Relations whose objects are included",
            &path,
            max,
        )
    })
}

fn relations(model: &Model, id: EntityId) -> impl Iterator<Item = (&str, EntityId)> {
    let references = model
        .entity(id)
        .columns
        .iter()
        .filter_map(|column| match column.kind {
            Kind::Reference { to, .. } => Some((column.name.as_str(), to)),
            _ => None,
        });
    let all = references.chain(model.inverses(id).map(|(other, _, name)| (name, other)));
    all.filter(|(_, to)| model.allows(*to, Action::Read))
}

pub(super) fn if_match() -> Value {
    let tag = r#"(W/)?"[ !#-+\x2d-~]*""#;
    let pattern = format!(r"^(\*|{tag}( *, *{tag}){{0,15}})$");
    header(
        "If-Match",
        true,
        "ETag of the object, or * for any version",
        Some(&pattern),
    )
}

pub(super) fn if_none_match() -> Value {
    header("If-None-Match", false, "ETag of the stored response", None)
}

pub(super) fn idempotency_key() -> Value {
    let key = r"[!#-+\x2d-:<-\x5b\x5d-~]{1,200}";
    let meaning = "Repeated requests with the same key create one object";
    header(
        "Idempotency-Key",
        false,
        meaning,
        Some(&format!("^({key}|\"{key}\")$")),
    )
}

fn header(name: &str, required: bool, description: &str, pattern: Option<&str>) -> Value {
    let mut schema = json!({"type": "string"});
    if let Some(pattern) = pattern {
        schema["pattern"] = pattern.into();
    }
    json!({"name": name, "in": "header", "required": required, "description": description, "schema": schema})
}

fn query(name: &str, description: &str, schema: &Value) -> Value {
    json!({"name": name, "in": "query", "description": description, "schema": schema})
}

/// Values with commas between them.
fn list(name: &str, description: &str, items: &Value, max: Option<usize>) -> Value {
    let mut schema = json!({"type": "array", "minItems": 1, "items": items});
    if let Some(max) = max {
        schema["maxItems"] = max.into();
    }
    let mut parameter = query(name, description, &schema);
    parameter["explode"] = false.into();
    parameter
}
