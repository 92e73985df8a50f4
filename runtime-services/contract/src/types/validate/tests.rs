use super::*;
use crate::types::{Action, Kind};

fn types(json: serde_json::Value) -> Vec<Type> {
    serde_json::from_value(json).unwrap()
}

fn problems(json: serde_json::Value) -> Vec<String> {
    match validate(&types(json)) {
        Ok(_) => Vec::new(),
        Err(problems) => problems.iter().map(ToString::to_string).collect(),
    }
}

fn shop() -> serde_json::Value {
    serde_json::json!([
        {
            "name": "Product",
            "fields": [
                {"name": "articleNumber", "type": "Text", "maxLength": 40},
                {"name": "weight", "type": "Decimal", "min": "0", "column": "mass"},
            ],
            "indexes": [{"name": "article", "fields": ["articleNumber"], "kind": "Unique"}],
            "cache": {"class": "product"},
            "access": [{"name": "browse", "roles": ["anonymous"], "allow": ["Read"]}],
        },
        {
            "name": "Shipment",
            "fields": [{"name": "state", "type": "Enum", "values": ["planned", "done"], "default": "planned"}],
            "relations": [{"name": "product", "to": "Product", "inverse": "shipments"}],
            "indexes": [{"name": "recent", "fields": ["product", "createdAt"]}],
            "access": [{"name": "all", "roles": ["anonymous"], "allow": ["Read", "Write"]}],
            "events": [{"name": "placed", "when": "Created", "publish": {"queue": "shipments"}, "payload": ["id", "product"]}],
        },
        {
            "name": "ShipmentItem",
            "partOf": {"type": "Shipment", "inverse": "items"},
            "fields": [{"name": "quantity", "type": "Int", "min": "1"}],
        },
    ])
}

#[test]
fn names_in_the_database_are_derived_from_declared_names() {
    let model = validate(&types(shop())).unwrap();
    let items = model.entity(model.by_path("shipment-items").unwrap());
    assert_eq!(items.table, "shipment_item");
    let columns: Vec<_> = items
        .columns
        .iter()
        .map(|column| (column.name.as_str(), column.column.as_str()))
        .collect();
    assert_eq!(
        columns,
        [("quantity", "quantity"), ("shipment", "shipment_id")]
    );
    let products = model.entity(model.by_path("products").unwrap());
    assert_eq!(products.column("weight").unwrap().column, "mass");
    assert_eq!(products.indexes[0].identifier, "product_article_key");
}

#[test]
fn a_part_has_the_access_rules_of_its_parent() {
    let model = validate(&types(shop())).unwrap();
    let shipment = model.by_path("shipments").unwrap();
    let item = model.by_path("shipment-items").unwrap();
    let product = model.by_path("products").unwrap();
    let parts: Vec<_> = model
        .parts(shipment)
        .map(|(id, _, name)| (id, name))
        .collect();
    assert_eq!(parts, [(item, "items")]);
    assert!(model.allows(item, Action::Delete));
    assert!(model.allows(product, Action::Read));
    assert!(!model.allows(product, Action::Create));
    assert_eq!(
        model.parts(product).count(),
        0,
        "a shipment is not a part of its product"
    );
    assert_eq!(model.inverses(product).count(), 1);
}

#[test]
fn the_default_payload_of_an_event_is_the_id() {
    let mut declared = shop();
    declared[1]["events"][0]["payload"] = serde_json::json!([]);
    let model = validate(&types(declared)).unwrap();
    let shipment = model.entity(model.by_path("shipments").unwrap());
    assert_eq!(shipment.events[0].payload, ["id"]);
}

#[test]
fn the_default_limits_of_an_int_are_those_of_json() {
    let model = validate(&types(shop())).unwrap();
    let item = model.entity(model.by_path("shipment-items").unwrap());
    let Kind::Int { min, max } = item.column("quantity").unwrap().kind else {
        panic!("quantity is an Int");
    };
    assert_eq!((min, max), (1, 9_007_199_254_740_991));
}

#[test]
fn all_problems_are_reported_with_their_paths() {
    let found = problems(serde_json::json!([
        {"name": "Product", "fields": [
            {"name": "id", "type": "Text"},
            {"name": "limit", "type": "Text"},
            {"name": "color", "type": "Text", "min": "1"},
            {"name": "size", "type": "Int", "min": "3", "max": "2"},
            {"name": "kind", "type": "Enum"},
            {"name": "width", "type": "Decimal", "min": "1", "default": "0.5"},
        ]},
        {"name": "Product", "relations": [{"name": "customer", "to": "Customer"}]},
        {"name": "OrlopProduct"},
    ]));
    assert_eq!(
        found,
        [
            "types[Product].name: is declared twice",
            "types[OrlopProduct].name: names that start with `Orlop` are reserved",
            "types[Product].fields[id]: the name is reserved for a field that every type has",
            "types[Product].fields[limit]: the name is reserved for a query parameter of lists",
            "types[Product].fields[color].min: is allowed only for an Int or a Decimal",
            "types[Product].fields[size]: `min` must not be greater than `max`",
            "types[Product].fields[kind].values: must have 1 to 64 values",
            "types[Product].fields[width].default: `0.5` is not a valid value of the field",
            "types[Product].relations[customer].to: type `Customer` is not declared",
        ]
    );
}

#[test]
fn a_type_that_is_a_part_of_its_own_part_is_rejected() {
    let found = problems(serde_json::json!([
        {"name": "Shelf", "partOf": {"type": "Board", "inverse": "shelves"}},
        {"name": "Board", "partOf": {"type": "Shelf", "inverse": "boards"}},
    ]));
    assert_eq!(
        found[0],
        "types[Shelf].partOf: `Shelf` must not be a part of itself"
    );
}

#[test]
fn two_fields_with_the_same_column_are_rejected() {
    let found = problems(serde_json::json!([{"name": "Product", "fields": [
        {"name": "color", "type": "Text"},
        {"name": "tint", "type": "Text", "column": "color"},
        {"name": "created", "type": "Text", "column": "created_at"},
        {"name": "color", "type": "Int", "column": "other"},
    ]}]));
    assert_eq!(found.len(), 3, "{found:?}");
    assert!(found[0].contains("`tint` uses column `color`"), "{found:?}");
}

#[test]
fn an_inverse_with_the_name_of_a_field_is_rejected() {
    let mut declared = shop();
    declared[0]["fields"]
        .as_array_mut()
        .unwrap()
        .push(serde_json::json!({"name": "shipments", "type": "Int"}));
    assert_eq!(
        problems(declared),
        ["types[Shipment].product: `Product` already has a field, relation or inverse `shipments`"]
    );
}

#[test]
fn access_rules_of_a_part_are_rejected() {
    let mut declared = shop();
    declared[2]["access"] =
        serde_json::json!([{"name": "browse", "roles": ["anonymous"], "allow": ["Read"]}]);
    assert_eq!(
        problems(declared),
        [
            "types[ShipmentItem].access: is not allowed for a part, which has the access rules of its parent"
        ]
    );
}

#[test]
fn events_for_two_brokers_are_rejected() {
    let mut declared = shop();
    declared[1]["events"] = serde_json::json!([
        {"name": "a", "when": "Created", "publish": {"broker": "mq", "queue": "shipments"}},
        {"name": "b", "when": "Deleted", "publish": {"broker": "bus", "queue": "shipments"}},
    ]);
    assert_eq!(
        problems(declared),
        [
            "types[Shipment].events[b].publish.broker: must be the same broker for all queues of one API"
        ]
    );
}

#[test]
fn events_can_go_to_queues_and_to_topics_with_other_names() {
    let with_topic = |topic: &str| {
        let mut declared = shop();
        declared[1]["events"] = serde_json::json!([
            {"name": "a", "when": "Created", "publish": {"broker": "mq", "queue": "shipments"}},
            {"name": "b", "when": "Created", "publish": {"broker": "log", "topic": topic}},
        ]);
        declared
    };
    assert!(validate(&types(with_topic("history"))).is_ok());
    assert_eq!(
        problems(with_topic("shipments")),
        [
            "types[Shipment].events[b].publish.topic: must not have the same name for a queue and a topic of one API"
        ]
    );
}
