//! Request bodies: a new object with its parts, or changes of an object (RFC 7396).

use orlop_contract::{
    api::PARTS_MAX,
    types::{Column, EntityId, Kind, Model, System},
};
use serde_json::{Map, Value as Json};
use uuid::Uuid;

use super::{Fault, Rejection};
use crate::{access::Access, value::Value};

/// Object to create.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct NewObject {
    pub(crate) entity: EntityId,
    pub(crate) id: Uuid,
    /// `createdAt` and `updatedAt` of an import. Otherwise both are the present time.
    pub(crate) times: Vec<(System, Value)>,
    /// Value of each column, in the order of the entity.
    pub(crate) values: Vec<Value>,
    /// Parts, grouped by entity.
    pub(crate) parts: Vec<Vec<NewObject>>,
}

/// Position of a column in its entity, and the new value.
pub(crate) type Change = (usize, Value);

/// Parses the body of a POST.
///
/// # Errors
/// All members that are not allowed, or a field that the caller cannot set.
pub(crate) fn create(
    access: Access<'_>,
    entity: EntityId,
    json: &Json,
    new_id: &mut dyn FnMut() -> Uuid,
) -> Result<NewObject, Rejection> {
    let mut parser = Parser {
        access,
        new_id,
        faults: Vec::new(),
        forbidden: None,
        parts: 0,
    };
    let object = parser.object(entity, json, "", None);
    if let Some(forbidden) = parser.forbidden {
        return Err(forbidden);
    }
    match object {
        Some(object) if parser.faults.is_empty() => Ok(object),
        _ => Err(Rejection::Body(parser.faults)),
    }
}

/// Parses an object of an import, which can also have `id`, `createdAt` and `updatedAt`.
///
/// # Errors
/// As [`create`].
pub(crate) fn import(
    access: Access<'_>,
    entity: EntityId,
    mut json: Json,
) -> Result<NewObject, Rejection> {
    let mut take = |system: System| {
        let sent = json
            .as_object_mut()
            .and_then(|members| members.remove(system.name()));
        let value = sent
            .map(|sent| Value::from_json(&system.kind(), &sent))
            .transpose();
        value.map_err(|detail| Fault::pointer(format!("/{}", system.name()), detail))
    };
    let (mut id, created, updated) = (
        take(System::Id)?,
        take(System::CreatedAt)?,
        take(System::UpdatedAt)?,
    );
    let times = [
        (System::CreatedAt, created.clone()),
        (System::UpdatedAt, updated.or(created)),
    ];
    // The first id is that of the object, and the others are for its parts.
    let mut new_id = || match id.take() {
        Some(Value::Uuid(own)) => own,
        _ => Uuid::now_v7(),
    };
    Ok(NewObject {
        times: times
            .into_iter()
            .filter_map(|(system, time)| Some((system, time?)))
            .collect(),
        ..create(access, entity, &json, &mut new_id)?
    })
}

/// Parses the body of a PATCH.
///
/// # Errors
/// All members that are not allowed, or a field that the caller cannot set.
pub(crate) fn patch(
    access: Access<'_>,
    id: EntityId,
    json: &Json,
) -> Result<Vec<Change>, Rejection> {
    let model = access.model;
    let entity = model.entity(id);
    let Some(members) = json.as_object() else {
        let fault = Fault::pointer("", "must be an object");
        return Err(Rejection::Body(vec![fault]));
    };
    let mut changes = Vec::with_capacity(members.len());
    let mut faults = Vec::new();
    for (name, value) in members {
        let pointer = format!("/{}", escaped(name));
        let Some(at) = entity
            .columns
            .iter()
            .position(|column| column.name == *name)
        else {
            faults.push(Fault::pointer(pointer, not_writable(model, id, name)));
            continue;
        };
        if entity.parent.as_ref() == Some(name) {
            faults.push(Fault::pointer(pointer, "must not be changed"));
            continue;
        }
        let column = &entity.columns[at];
        match present(column, value).and_then(|value| access.stored(id, column, value)) {
            Ok(value) => {
                access.check_write(id, column)?;
                changes.push((at, value));
            }
            Err(detail) => faults.push(Fault::pointer(pointer, detail)),
        }
    }
    if faults.is_empty() {
        Ok(changes)
    } else {
        Err(Rejection::Body(faults))
    }
}

struct Parser<'a> {
    access: Access<'a>,
    new_id: &'a mut dyn FnMut() -> Uuid,
    faults: Vec<Fault>,
    forbidden: Option<Rejection>,
    parts: usize,
}

impl Parser<'_> {
    /// The recursion ends because no type of a model is a part of itself.
    fn object(
        &mut self,
        id: EntityId,
        json: &Json,
        at: &str,
        parent: Option<Uuid>,
    ) -> Option<NewObject> {
        let model = self.access.model;
        let entity = model.entity(id);
        let Some(members) = json.as_object() else {
            self.fault(at, "must be an object");
            return None;
        };
        let own_id = (self.new_id)();
        let mut values = Vec::with_capacity(entity.columns.len());
        for column in &entity.columns {
            let is_parent = entity.parent.as_ref() == Some(&column.name);
            let value = match parent {
                Some(parent) if is_parent => Value::Uuid(parent),
                _ => self.value(id, column, members, at),
            };
            values.push(value);
        }
        self.check_names(id, members, at, parent.is_some());
        let mut parts = Vec::new();
        for (part, _, name) in model.parts(id) {
            if let Some(items) = members.get(name) {
                let at = format!("{at}/{}", escaped(name));
                parts.push(self.items(part, items, &at, own_id));
            }
        }
        Some(NewObject {
            entity: id,
            id: own_id,
            times: Vec::new(),
            values,
            parts,
        })
    }

    fn value(
        &mut self,
        id: EntityId,
        column: &Column,
        members: &Map<String, Json>,
        at: &str,
    ) -> Value {
        let outcome = match members.get(&column.name) {
            Some(json) => present(column, json).and_then(|value| {
                if let Err(forbidden) = self.access.check_write(id, column) {
                    self.forbidden = Some(forbidden);
                }
                self.access.stored(id, column, value)
            }),
            None => self
                .access
                .claimed(column)
                .map_or_else(|| missing(column), Ok),
        };
        outcome.unwrap_or_else(|detail| {
            self.fault(&format!("{at}/{}", escaped(&column.name)), detail);
            Value::Null
        })
    }

    fn items(&mut self, part: EntityId, json: &Json, at: &str, parent: Uuid) -> Vec<NewObject> {
        let Some(items) = json.as_array() else {
            self.fault(at, "must be an array");
            return Vec::new();
        };
        self.parts += items.len();
        if self.parts > PARTS_MAX {
            self.fault(
                at,
                format!("at most {PARTS_MAX} parts are allowed in one request"),
            );
            return Vec::new();
        }
        items
            .iter()
            .enumerate()
            .filter_map(|(index, item)| {
                self.object(part, item, &format!("{at}/{index}"), Some(parent))
            })
            .collect()
    }

    fn check_names(
        &mut self,
        id: EntityId,
        members: &Map<String, Json>,
        at: &str,
        is_nested: bool,
    ) {
        let entity = self.access.model.entity(id);
        for name in members.keys() {
            let pointer = format!("{at}/{}", escaped(name));
            if is_nested && entity.parent.as_ref() == Some(name) {
                self.fault(&pointer, "is set by the server");
            } else if entity.column(name).is_none()
                && !self.access.model.parts(id).any(|(_, _, part)| part == name)
            {
                let detail = not_writable(self.access.model, id, name);
                self.fault(&pointer, detail);
            }
        }
    }

    fn fault(&mut self, pointer: &str, detail: impl Into<String>) {
        self.faults.push(Fault::pointer(pointer, detail));
    }
}

fn present(column: &Column, json: &Json) -> Result<Value, String> {
    if !json.is_null() {
        return Value::from_json(&column.kind, json);
    }
    if column.optional {
        Ok(Value::Null)
    } else {
        Err("must not be null".into())
    }
}

fn missing(column: &Column) -> Result<Value, String> {
    match &column.default {
        Some(default) => Ok(default.into()),
        None if column.optional => Ok(Value::Null),
        None => Err(match column.kind {
            _ if column.set_from.is_some() => "needs a token with a claim that fits".into(),
            Kind::Reference { .. } => "is required: the id of an existing object".into(),
            _ => "is required".into(),
        }),
    }
}

fn not_writable(model: &Model, id: EntityId, name: &str) -> String {
    if System::by_name(name).is_some() {
        return "is set by the server".into();
    }
    let referring = model.inverses(id).find(|(_, _, inverse)| *inverse == name);
    match referring {
        Some((other, column, _)) => {
            let other = &model.entity(other).name;
            format!("must be changed through `{}` of `{other}`", column.name)
        }
        None => format!("`{}` has no such field", model.entity(id).name),
    }
}

/// Escapes a name for a JSON Pointer (RFC 6901 section 3).
fn escaped(name: &str) -> String {
    name.replace('~', "~0").replace('/', "~1")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{access::Caller, fixture, request::Location};

    const ID: &str = "67e55044-10b1-426f-9247-bb680e5fe0c8";

    fn parsed(path: &str, json: &Json) -> Result<NewObject, Rejection> {
        let (policy, caller) = (fixture::policy(), Caller::default());
        let mut next = 0_u128;
        create(
            policy.of(&caller),
            policy.model.by_path(path).unwrap(),
            json,
            &mut || {
                next += 1;
                Uuid::from_u128(next)
            },
        )
    }

    fn faults(result: Result<NewObject, Rejection>) -> Vec<(String, String)> {
        let Err(Rejection::Body(faults)) = result else {
            panic!("the body is not rejected: {result:?}");
        };
        faults
            .into_iter()
            .map(|fault| match fault.location {
                Location::Pointer(pointer) => (pointer, fault.detail),
                other => panic!("{other:?} is not in the body"),
            })
            .collect()
    }

    #[test]
    fn missing_members_get_their_default_or_null() {
        let product = parsed("products", &json!({"sku": "s-1", "price": "12.50"})).unwrap();
        assert_eq!(product.values[0], Value::Text("s-1".into()));
        assert_eq!(product.values[2], Value::Int(2));
        assert_eq!(product.values[3], Value::Null);
        assert_eq!(product.values[5], Value::Bool(true));
    }

    #[test]
    fn parts_refer_to_their_parent() {
        let shipment = parsed(
            "shipments",
            &json!({"product": ID, "items": [
                {"quantity": 3, "warehouse": ID},
                {"quantity": 4, "warehouse": ID},
            ]}),
        )
        .unwrap();
        let items = &shipment.parts[0];
        assert_eq!(items.len(), 2);
        assert_eq!(*items[1].values.last().unwrap(), Value::Uuid(shipment.id));
        assert_ne!(items[0].id, items[1].id);
    }

    #[test]
    fn all_faults_are_reported_with_their_pointers() {
        let faults = faults(parsed(
            "shipments",
            &json!({"id": ID, "state": "lost", "a/b": 1, "items": [{"quantity": 0, "shipment": ID}]}),
        ));
        let faults: Vec<_> = faults
            .iter()
            .map(|(pointer, detail)| (pointer.as_str(), detail.as_str()))
            .collect();
        assert_eq!(
            faults,
            [
                ("/state", "must be one of planned, done"),
                ("/product", "is required: the id of an existing object"),
                ("/a~1b", "`Shipment` has no such field"),
                ("/id", "is set by the server"),
                (
                    "/items/0/quantity",
                    "must be a whole number from 1 to 9007199254740991"
                ),
                (
                    "/items/0/warehouse",
                    "is required: the id of an existing object"
                ),
                ("/items/0/shipment", "is set by the server"),
            ]
        );
    }

    #[test]
    fn too_many_parts_are_rejected() {
        let items = vec![json!({"quantity": 1, "warehouse": ID}); PARTS_MAX + 1];
        let faults = faults(parsed("shipments", &json!({"product": ID, "items": items})));
        assert_eq!(faults.len(), 1);
        assert_eq!(faults[0].0, "/items");
    }

    #[test]
    fn a_patch_contains_only_the_given_members() {
        let (policy, caller) = (fixture::policy(), Caller::default());
        let (model, access) = (&policy.model, policy.of(&caller));
        let product = model.by_path("products").unwrap();
        let mut changes = patch(access, product, &json!({"note": null, "stock": 5})).unwrap();
        changes.sort_by_key(|(at, _)| *at);
        assert_eq!(changes, [(2, Value::Int(5)), (3, Value::Null)]);
        assert!(patch(access, product, &json!({"sku": null})).is_err());
        assert!(patch(access, product, &json!([])).is_err());
        let item = model.by_path("shipment-items").unwrap();
        assert!(patch(access, item, &json!({"shipment": ID})).is_err());
    }
}
