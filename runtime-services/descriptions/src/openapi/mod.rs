//! The OpenAPI 3.1 document.

mod accounts;
mod batches;
mod decimal;
mod parameters;
mod schemas;

use std::{collections::BTreeMap, fmt};

use orlop_contract::{
    api::{ApiConfig, LIMIT_MAX, REST_DEPTH},
    types::{ANONYMOUS, Action, EntityId, Model},
};
use serde_json::{Map, Value, json};

use schemas::reference;

/// Builds the document as JSON.
#[must_use]
pub fn document(config: &ApiConfig, model: &Model) -> String {
    let (mut paths, mut schemas) = (Object::default(), Object::default());
    schemas.add("Problem", schemas::problem());
    for (id, entity) in model.entities() {
        let name = &entity.name;
        for (below, item) in items(config, model, id) {
            paths.add(&format!("/{}{below}", entity.path), item);
        }
        schemas.add(name, schemas::object(model, id));
        let bodies = [
            schemas::new_object(model, id, false),
            schemas::changes(entity),
        ];
        let [new, changes] =
            bodies.map(|body| accounts::with_address_if_user(config, model, id, body));
        schemas.add(&format!("New{name}"), new);
        schemas.add(&format!("{name}Changes"), changes);
        if entity.parent.is_some() {
            schemas.add(
                &format!("New{name}InWhole"),
                schemas::new_object(model, id, true),
            );
        }
    }
    if let Some(max) = config.limits.transaction_writes {
        paths.add("/transaction", batches::transaction(config, model, max));
    }
    let mut components = Object::default();
    components.add("schemas", schemas);
    if let Some(auth) = &config.auth {
        let token = json!({"type": "http", "scheme": "bearer", "bearerFormat": "JWT"});
        components.add("securitySchemes", json!({"token": token}));
        let users = auth.users_in(model).into_iter();
        for (path, item) in users.flat_map(|users| accounts::paths(auth, model, users)) {
            paths.add(&path, item);
        }
    }
    let url = if config.base_path.is_empty() {
        "/"
    } else {
        &config.base_path
    };
    let mut document = Object::default();
    document.add("openapi", json!("3.1.0"));
    document.add("info", json!({"title": config.name, "version": "1"}));
    document.add("servers", json!([{"url": url}]));
    document.add("paths", paths);
    document.add("components", components);
    document.to_string()
}

/// A JSON object whose members are text already. As a tree of values, the document of a large API
/// would need more memory than its pods have.
#[derive(Default)]
struct Object(BTreeMap<String, String>);

impl Object {
    fn add(&mut self, name: &str, json: impl fmt::Display) {
        self.0.insert(name.to_owned(), json.to_string());
    }
}

impl fmt::Display for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("{")?;
        for (at, (name, json)) in self.0.iter().enumerate() {
            write!(
                f,
                "{}{}:{json}",
                if at == 0 { "" } else { "," },
                json!(name)
            )?;
        }
        f.write_str("}")
    }
}

/// The allowed operations of a type, by their paths below its collection.
fn items(config: &ApiConfig, model: &Model, id: EntityId) -> BTreeMap<&'static str, Object> {
    let mut items: BTreeMap<_, Object> = BTreeMap::new();
    let all = reads(config, model, id)
        .into_iter()
        .chain(writes(&model.entity(id).name))
        .chain(batches::of_type(config, model, id));
    for (action, below, method, mut operation) in all.filter(|(it, ..)| model.allows(id, *it)) {
        if config.auth.is_some() {
            operation["security"] = security(model, id, action);
        }
        items.entry(below).or_default().add(method, operation);
    }
    items
}

/// The action, the path below the collection, the method and the description.
type Operation = (Action, &'static str, &'static str, Value);

fn reads(config: &ApiConfig, model: &Model, id: EntityId) -> [Operation; 4] {
    let entity = model.entity(id);
    let name = &entity.name;
    let page = json!({
        "type": "object",
        "required": ["items", "next"],
        "properties": {
            "items": {"type": "array", "maxItems": LIMIT_MAX, "items": reference(name)},
            "next": {"type": ["string", "null"], "description": "`after` of the next page, or null on the last page"},
        },
    });
    let count = json!({"type": "object", "required": ["count"], "properties": {"count": {"type": "integer", "minimum": 0}}});
    let depth = config
        .limits
        .depth
        .map_or(REST_DEPTH, |depth| depth as usize);
    let include = Vec::from_iter(parameters::include(model, id, depth));
    let filters = parameters::filters(entity);
    let of_list = [&parameters::page(entity)[..], &filters, &include].concat();
    // `by` and `sum` hide the filters of fields with these names.
    let others = filters
        .iter()
        .filter(|filter| filter["name"] != "by" && filter["name"] != "sum");
    let of_groups = parameters::grouping(entity)
        .into_iter()
        .chain(others.cloned())
        .collect();
    let of_object = [&[parameters::id()][..], &include].concat();
    [
        ("list", "", of_list, "A page", page),
        ("count", "/count", filters, "The number of objects", count),
        ("group", "/groups", of_groups, "Counts and sums", schemas::groups(entity)),
        ("get", "/{id}", of_object, "The object with its ETag", reference(name)),
    ]
    .map(|(verb, below, mut parameters, meaning, schema)| {
        parameters.push(parameters::if_none_match());
        let mut responses = responses("200", meaning, Some(&schema));
        responses["304"] = json!({"description": "The stored response is current"});
        let operation = json!({"operationId": format!("{verb}{name}"), "parameters": parameters, "responses": responses});
        (Action::Read, below, "get", operation)
    })
}

fn writes(name: &str) -> [Operation; 3] {
    let target = [parameters::id(), parameters::if_match()];
    let create = json!({
        "operationId": format!("create{name}"),
        "parameters": [parameters::idempotency_key()],
        "requestBody": body(&["application/json"], &reference(&format!("New{name}"))),
        "responses": responses("201", "Created", Some(&reference(name))),
    });
    let media_types = ["application/merge-patch+json", "application/json"];
    let mut update = json!({
        "operationId": format!("update{name}"),
        "parameters": target,
        "requestBody": body(&media_types, &reference(&format!("{name}Changes"))),
        "responses": responses("200", "The changed object", Some(&reference(name))),
    });
    let mut delete = json!({
        "operationId": format!("delete{name}"),
        "parameters": target,
        "responses": responses("204", "Deleted", None),
    });
    for operation in [&mut update, &mut delete] {
        let responses = &mut operation["responses"];
        for (status, meaning) in [
            ("412", "The object has changed"),
            ("428", "If-Match is missing"),
        ] {
            responses[status] = responses["default"].clone();
            responses[status]["description"] = meaning.into();
        }
    }
    [
        (Action::Create, "", "post", create),
        (Action::Update, "/{id}", "patch", update),
        (Action::Delete, "/{id}", "delete", delete),
    ]
}

/// An empty entry makes the token optional.
fn security(model: &Model, id: EntityId, action: Action) -> Value {
    let rules = model
        .rules(id)
        .iter()
        .filter(|rule| rule.actions.contains(&action));
    if rules
        .flat_map(|rule| &rule.roles)
        .any(|role| role == ANONYMOUS)
    {
        return json!([{"token": []}, {}]);
    }
    json!([{"token": []}])
}

fn body(media_types: &[&str], schema: &Value) -> Value {
    let content = media_types
        .iter()
        .map(|it| ((*it).to_owned(), json!({"schema": schema})));
    json!({"required": true, "content": content.collect::<Map<_, _>>()})
}

fn responses(status: &str, description: &str, schema: Option<&Value>) -> Value {
    let mut success = json!({"description": description});
    if let Some(schema) = schema {
        success["content"] = json!({"application/json": {"schema": schema}});
    }
    json!({
        status: success,
        "default": {"description": "Error", "content":
            {"application/problem+json": {"schema": reference("Problem")}}},
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described() -> Value {
        let rule =
            |roles: &[&str], allow: &[&str]| json!([{"name": "a", "roles": roles, "allow": allow}]);
        let config: ApiConfig = serde_json::from_value(json!({
            "name": "shop",
            "schema": "shop",
            "auth": {"issuers": [{"name": "a", "url": "https://a.example", "audience": "shop"}]},
            "types": [
                {"name": "Secret"},
                {"name": "Page", "access": rule(&["anonymous"], &["Read"])},
                {
                    "name": "Order",
                    "relations": [{"name": "page", "to": "Page", "inverse": "orders"}, {"name": "secret", "to": "Secret"}],
                    "access": rule(&["staff"], &["Read", "Create"]),
                },
                {"name": "Item", "partOf": {"type": "Order", "inverse": "items"}},
            ],
        }))
        .unwrap();
        serde_json::from_str(&document(&config, &config.validate().unwrap())).unwrap()
    }

    #[test]
    fn every_reference_in_the_document_is_defined() {
        let document = described();
        for reference in document.to_string().split("#/components/schemas/").skip(1) {
            let name = reference.split('"').next().unwrap();
            assert!(
                document["components"]["schemas"].get(name).is_some(),
                "{name}"
            );
        }
    }

    #[test]
    fn the_document_has_what_a_rule_allows_and_says_whether_it_needs_a_token() {
        let paths = &described()["paths"];
        assert!(paths.get("/secrets").is_none());
        assert!(paths["/orders/{id}"].get("patch").is_none());
        assert_eq!(
            paths["/pages"]["get"]["security"],
            json!([{"token": []}, {}])
        );
        assert_eq!(paths["/items"]["post"]["security"], json!([{"token": []}]));
        let include = &paths["/pages/{id}"]["get"]["parameters"][1]["schema"]["items"]["enum"];
        let expected = [
            "orders",
            "orders.page",
            "orders.items",
            "orders.page.orders",
            "orders.items.order",
        ];
        assert_eq!(*include, json!(expected));
    }
}
