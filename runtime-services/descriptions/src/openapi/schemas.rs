//! JSON schemas of objects and values.

use orlop_contract::{
    api::{GROUPS_MAX, LIMIT_MAX, PARTS_MAX},
    types::{Column, Entity, EntityId, Kind, LIST_MAX, Literal, Model, System},
};
use serde_json::{Map, Value, json};

use super::decimal;
use crate::{is_public, is_required, numbers, ordered, writable};

pub(super) fn reference(name: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{name}")})
}

/// An object as the API returns it.
pub(super) fn object(model: &Model, id: EntityId) -> Value {
    let system = System::ALL.map(|it| (it.name().to_owned(), unbounded(&it.kind())));
    let mut properties = Map::from_iter(system);
    let mut required = Vec::from(System::ALL.map(System::name));
    for column in &model.entity(id).columns {
        // Rows from before a bound was declared may be beyond it.
        let mut value = nullable(column, unbounded(&column.kind));
        if let Kind::Reference { to, .. } = column.kind {
            let mut forms = vec![value, reference(&model.entity(to).name)];
            if !is_public(model, to) {
                forms.push(json!({"type": "null"}));
            }
            value = json!({"anyOf": forms, "description": "Id of the object, or the object if it is included"});
        }
        properties.insert(column.name.clone(), value);
        if column.read_roles.is_empty() {
            required.push(&column.name);
        }
    }
    for (from, _, name) in model.inverses(id) {
        let items = reference(&model.entity(from).name);
        let list = json!({"type": "array", "maxItems": LIMIT_MAX, "items": items, "description": "Present if it is included"});
        properties.insert(name.to_owned(), list);
    }
    json!({"type": "object", "required": required, "properties": properties})
}

pub(super) fn new_object(model: &Model, id: EntityId, is_nested: bool) -> Value {
    new_object_with(model, id, writable(model.entity(id), !is_nested))
}

pub(super) fn new_object_with<'a>(
    model: &Model,
    id: EntityId,
    columns: impl Iterator<Item = &'a Column>,
) -> Value {
    let (mut properties, mut required) = (Map::new(), Vec::new());
    for column in columns {
        let mut value = nullable(column, bounded(&column.kind));
        if let Some(default) = &column.default {
            value["default"] = literal(default);
        }
        if is_required(column) {
            required.push(&column.name);
        }
        properties.insert(column.name.clone(), value);
    }
    for (part, _, name) in model.parts(id) {
        let items = reference(&format!("New{}InWhole", model.entity(part).name));
        let list = json!({"type": "array", "maxItems": PARTS_MAX, "items": items});
        properties.insert(name.to_owned(), list);
    }
    json!({"type": "object", "required": required, "properties": properties, "additionalProperties": false})
}

/// The answer with the groups of a type.
pub(super) fn groups(entity: &Entity) -> Value {
    let keys = ordered(entity).map(|(name, kind)| {
        (
            name.to_owned(),
            json!({"anyOf": [unbounded(&kind), {"type": "null"}]}),
        )
    });
    let sums = numbers(entity).map(|name| {
        (
            name.to_owned(),
            json!({"type": "string", "description": "An exact number"}),
        )
    });
    let group = json!({"type": "object", "required": ["key", "count", "sum"], "properties": {
        "key": {"type": "object", "properties": keys.collect::<Map<_, _>>()},
        "count": {"type": "integer", "minimum": 0},
        "sum": {"type": "object", "properties": sums.collect::<Map<_, _>>()},
    }});
    json!({"type": "object", "required": ["items"], "properties": {"items": {"type": "array", "maxItems": GROUPS_MAX, "items": group}}})
}

pub(super) fn changes(entity: &Entity) -> Value {
    let columns = writable(entity, false);
    let properties = columns.map(|it| (it.name.clone(), nullable(it, bounded(&it.kind))));
    json!({"type": "object", "properties": properties.collect::<Map<_, _>>(), "additionalProperties": false})
}

fn nullable(column: &Column, value: Value) -> Value {
    if column.optional {
        json!({"anyOf": [value, {"type": "null"}]})
    } else {
        value
    }
}

/// A value in a body.
fn bounded(kind: &Kind) -> Value {
    let mut schema = unbounded(kind);
    match kind {
        Kind::Text { max_length } => schema["maxLength"] = json!(max_length),
        Kind::Int { min, max } => (schema["minimum"], schema["maximum"]) = (json!(min), json!(max)),
        Kind::List(item) => {
            (schema["items"], schema["maxItems"]) = (bounded(item), json!(LIST_MAX));
        }
        Kind::Decimal { min, max } => schema = decimal::schema(min.as_ref(), max.as_ref()),
        _ => {}
    }
    schema
}

/// A value in a filter or in a response, where the declared bounds do not apply.
pub(super) fn unbounded(kind: &Kind) -> Value {
    match kind {
        Kind::Text { .. } => json!({"type": "string", "pattern": r"^[^\x00]*$"}),
        Kind::Int { .. } => json!({"type": "integer", "minimum": i64::MIN, "maximum": i64::MAX}),
        Kind::Decimal { .. } => decimal::schema(None, None),
        Kind::Bool => json!({"type": "boolean"}),
        Kind::Timestamp => json!({"type": "string", "format": "date-time"}),
        Kind::Date => json!({"type": "string", "format": "date"}),
        Kind::Json { .. } => json!({"not": {"type": "null"}}),
        Kind::List(item) => json!({"type": "array", "items": unbounded(item)}),
        Kind::Enum { values } => json!({"type": "string", "enum": values}),
        Kind::Uuid | Kind::Reference { .. } => json!({"type": "string", "format": "uuid"}),
    }
}

fn literal(default: &Literal) -> Value {
    match default {
        Literal::Text(text) => json!(text),
        Literal::Int(number) => json!(number),
        Literal::Decimal(number) => json!(number.to_string()),
        Literal::Bool(boolean) => json!(boolean),
        Literal::Json(text) if text == "{}" => json!({}),
        Literal::Json(_) | Literal::EmptyList => json!([]),
    }
}

pub(super) fn problem() -> Value {
    json!({
        "type": "object",
        "description": "RFC 9457",
        "required": ["type", "title", "status", "detail", "traceId"],
        "properties": {
            "type": {"type": "string", "format": "uri"},
            "title": {"type": "string"},
            "status": {"type": "integer"},
            "detail": {"type": "string"},
            "traceId": {"type": "string"},
            "errors": {"type": "array", "items": {
                "type": "object",
                "required": ["detail"],
                "properties": {
                    "pointer": {"type": "string", "description": "JSON Pointer into the body"},
                    "parameter": {"type": "string"},
                    "header": {"type": "string"},
                    "detail": {"type": "string"},
                },
            }},
        },
    })
}
