//! Upserts, imports and transactions.

use orlop_contract::{
    api::{ApiConfig, WRITES_MAX},
    types::{Action, EntityId, Kind, Model},
};
use serde_json::{Value, json};

use super::{
    Operation, accounts, body, parameters, responses,
    schemas::{self, reference, unbounded},
};
use crate::{IMPORTED, upsert_indexes};

const JSON: &[&str] = &["application/json"];

pub(super) fn of_type(config: &ApiConfig, model: &Model, id: EntityId) -> Vec<Operation> {
    let name = &model.entity(id).name;
    let mut operations = Vec::new();
    let indexes = upsert_indexes(model, id);
    if !indexes.is_empty() {
        let index = json!({"name": "index", "in": "query", "required": true, "schema": {"type": "string", "enum": indexes},
            "description": "The unique index by which the object is found"});
        let mut responses = responses("200", "The changed object", Some(&reference(name)));
        responses["201"] =
            json!({"description": "Created", "content": responses["200"]["content"]});
        let upsert = json!({"operationId": format!("upsert{name}"), "parameters": [index],
            "requestBody": body(JSON, &without_parts(config, model, id)), "responses": responses});
        operations.push((Action::Create, "/upsert", "post", upsert));
    }
    if model.allows(id, Action::Import) {
        let mut object = new_object(config, model, id);
        for system in IMPORTED {
            object["properties"][system.name()] = unbounded(&system.kind());
        }
        let count = json!({"type": "object", "required": ["count"], "properties": {"count": {"type": "integer"}}});
        let import = json!({"operationId": format!("import{name}"), "requestBody": body(JSON, &list("items", &object, WRITES_MAX.into())),
            "responses": responses("200", "The number of new objects", Some(&count))});
        operations.push((Action::Import, "/import", "post", import));
    }
    operations
}

pub(super) fn transaction(config: &ApiConfig, model: &Model, writes_max: u32) -> Value {
    let mut writes = Vec::new();
    for (id, entity) in model.entities() {
        let (name, indexes) = (&entity.name, upsert_indexes(model, id));
        let (uuid, version) = (unbounded(&Kind::Uuid), json!({"type": "integer"}));
        let kinds = [
            (
                "create",
                model.allows(id, Action::Create),
                json!({"body": reference(&format!("New{name}"))}),
            ),
            (
                "update",
                model.allows(id, Action::Update),
                json!({"id": uuid, "version": version, "body": reference(&format!("{name}Changes"))}),
            ),
            (
                "upsert",
                !indexes.is_empty(),
                json!({"index": {"enum": indexes}, "body": without_parts(config, model, id)}),
            ),
            (
                "delete",
                model.allows(id, Action::Delete),
                json!({"id": uuid, "version": version}),
            ),
        ];
        for (action, _, mut properties) in
            kinds.into_iter().filter(|(_, is_allowed, _)| *is_allowed)
        {
            (properties["action"], properties["collection"]) =
                (json!({"const": action}), json!({"const": entity.path}));
            let required: Vec<_> = ["action", "collection", "id", "index", "body"]
                .into_iter()
                .filter(|member| properties.get(member).is_some())
                .collect();
            writes.push(json!({"type": "object", "required": required, "properties": properties, "additionalProperties": false}));
        }
    }
    let write = if writes.is_empty() {
        json!(false)
    } else {
        json!({"oneOf": writes})
    };
    let results = model
        .entities()
        .map(|(_, entity)| reference(&entity.name))
        .chain([unbounded(&Kind::Uuid)]);
    let mut operation = json!({
        "operationId": "transaction",
        "description": "All writes take effect, or none. A relation can have the value `$0` for the id that the first write creates.",
        "parameters": [parameters::idempotency_key()],
        "requestBody": body(JSON, &list("writes", &write, writes_max)),
        "responses": responses("200", "The object of each write, or the id of a deleted one", Some(&list("results", &json!({"anyOf": results.collect::<Value>()}), writes_max))),
    });
    if config.auth.is_some() {
        operation["security"] = json!([{"token": []}, {}]);
    }
    json!({"post": operation})
}

fn new_object(config: &ApiConfig, model: &Model, id: EntityId) -> Value {
    accounts::with_address_if_user(config, model, id, schemas::new_object(model, id, false))
}

/// An update cannot change parts, so an upsert has none.
fn without_parts(config: &ApiConfig, model: &Model, id: EntityId) -> Value {
    let mut object = new_object(config, model, id);
    if let Some(properties) = object["properties"].as_object_mut() {
        properties.retain(|name, _| model.entity(id).column(name).is_some());
    }
    object
}

/// An object whose only member is an array.
fn list(name: &str, item: &Value, max: u32) -> Value {
    json!({"type": "object", "required": [name], "additionalProperties": false,
        "properties": {name: {"type": "array", "maxItems": max, "items": item}}})
}
