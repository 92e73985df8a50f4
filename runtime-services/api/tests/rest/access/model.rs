//! What the declarations allow, computed from their JSON with all rows in memory. It shares no code
//! with the API.

use std::collections::BTreeMap;

use serde_json::{Value, json};

/// A reference or its inverse.
#[derive(Debug)]
pub(super) struct Relation {
    pub(super) name: String,
    pub(super) to: String,
    /// The type that has the reference, and its declaration there.
    pub(super) column: Value,
    pub(super) is_list: bool,
}

#[derive(Clone, Debug)]
pub(super) struct World {
    pub(super) types: Vec<Value>,
    /// By type, in the order of their ids.
    pub(super) rows: BTreeMap<String, Vec<Value>>,
}

/// The world for a caller with these claims. They are null without a token.
#[derive(Clone, Copy, Debug)]
pub(super) struct View<'a> {
    pub(super) world: &'a World,
    pub(super) claims: &'a Value,
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

pub(super) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

impl World {
    fn declared(&self, kind: &str) -> &Value {
        self.types.iter().find(|it| it["name"] == kind).unwrap()
    }

    /// Fields and references, also that to the parent.
    pub(super) fn columns(&self, kind: &str) -> Vec<Value> {
        let declared = self.declared(kind);
        let parent = declared.get("partOf").map(|it| {
            json!({"name": text(&it["type"]).to_lowercase(), "to": it["type"], "inverse": it["inverse"], "isParent": true})
        });
        [
            items(&declared["fields"]),
            items(&declared["relations"]),
            parent.as_slice(),
        ]
        .concat()
    }

    pub(super) fn relations(&self, kind: &str) -> Vec<Relation> {
        let mut all = Vec::new();
        for other in self.rows.keys() {
            for column in self
                .columns(other)
                .iter()
                .filter(|it| it.get("to").is_some())
            {
                let relation = |name: &str, to: &str, is_list| Relation {
                    name: text(&column[name]).to_owned(),
                    to: to.to_owned(),
                    column: column.clone(),
                    is_list,
                };
                all.extend((other == kind).then(|| relation("name", text(&column["to"]), false)));
                all.extend((column["to"] == kind).then(|| relation("inverse", other, true)));
            }
        }
        all
    }

    fn target(&self, column: &Value, row: &Value) -> Option<&Value> {
        self.rows[text(&column["to"])]
            .iter()
            .find(|it| it["id"] == row[text(&column["name"])])
    }

    fn value(&self, kind: &str, row: &Value, path: &str) -> Value {
        let Some((first, rest)) = path.split_once('.') else {
            return row[path].clone();
        };
        let column = self
            .columns(kind)
            .into_iter()
            .find(|it| it["name"] == first)
            .unwrap();
        self.target(&column, row).map_or(Value::Null, |other| {
            self.value(text(&column["to"]), other, rest)
        })
    }
}

impl View<'_> {
    fn has(self, roles: &Value) -> bool {
        items(roles).iter().any(|role| {
            role == "anonymous"
                || (role == "authenticated" && !self.claims.is_null())
                || items(&self.claims["roles"]).contains(role)
        })
    }

    fn rules(self, kind: &str, action: &str) -> Vec<Value> {
        let declared = self.world.declared(kind);
        if let Some(parent) = declared.get("partOf") {
            return self.rules(text(&parent["type"]), action);
        }
        let is_allowed =
            |it: &Value| it == action || (it == "Write" && !["Read", "Refer"].contains(&action));
        let rules = items(&declared["access"]).iter();
        rules
            .filter(|it| self.has(&it["roles"]) && items(&it["allow"]).iter().any(is_allowed))
            .cloned()
            .collect()
    }

    pub(super) fn has_rule(self, kind: &str, action: &str) -> bool {
        !self.rules(kind, action).is_empty()
    }

    pub(super) fn can(self, kind: &str, action: &str, row: &Value) -> bool {
        if let Some(parent) = self
            .world
            .columns(kind)
            .iter()
            .find(|it| it["isParent"] == true)
        {
            let whole = self.world.target(parent, row);
            return whole.is_some_and(|whole| self.can(text(&parent["to"]), action, whole));
        }
        let holds = |condition: &Value| {
            let value = self.world.value(kind, row, text(&condition["field"]));
            let mut allowed = items(&condition["values"]).to_vec();
            if let Some(claim) = condition["claim"]
                .as_str()
                .and_then(|name| self.claims.get(name))
            {
                allowed = claim
                    .as_array()
                    .cloned()
                    .unwrap_or_else(|| vec![claim.clone()]);
            }
            allowed
                .iter()
                .any(|it| *it == value || *it == json!(value.to_string()))
                && !value.is_null()
        };
        self.rules(kind, action)
            .iter()
            .any(|rule| items(&rule["where"]).iter().all(holds))
    }

    pub(super) fn can_see(self, column: &Value) -> bool {
        column.get("readRoles").is_none_or(|roles| self.has(roles))
    }

    pub(super) fn can_follow(self, relation: &Relation) -> bool {
        self.can_see(&relation.column) && self.has_rule(&relation.to, "Read")
    }

    /// The readable rows, without their hidden fields.
    pub(super) fn rows(self, kind: &str) -> Vec<Value> {
        let rows = self.world.rows[kind]
            .iter()
            .filter(|row| self.can(kind, "Read", row));
        let mut rows: Vec<_> = rows.cloned().collect();
        for column in self
            .world
            .columns(kind)
            .iter()
            .filter(|it| !self.can_see(it))
        {
            for row in &mut rows {
                row.as_object_mut().unwrap().remove(text(&column["name"]));
            }
        }
        rows
    }

    /// The readable rows that a relation leads to.
    pub(super) fn related(self, relation: &Relation, row: &Value) -> Vec<Value> {
        let column = text(&relation.column["name"]);
        let (own, other) = if relation.is_list {
            ("id", column)
        } else {
            (column, "id")
        };
        self.rows(&relation.to)
            .into_iter()
            .filter(|it| it[other] == row[own])
            .collect()
    }

    /// Status of a request that no rule allows.
    pub(super) fn refusal(self) -> u16 {
        if self.claims.is_null() { 401 } else { 403 }
    }

    /// Status of a write with `body`, or 200. `old` is null for a new object.
    pub(super) fn write(self, kind: &str, action: &str, old: &Value, body: &Value) -> u16 {
        let columns = self.world.columns(kind);
        let sent: Vec<_> = columns
            .iter()
            .filter(|it| body.get(text(&it["name"])).is_some())
            .collect();
        let can_set = |it: &&Value| {
            it.get("writeRoles")
                .map_or(it.get("setFrom").is_none(), |roles| self.has(roles))
        };
        if !self.has_rule(kind, action) || !sent.iter().all(can_set) {
            return self.refusal();
        }
        if action != "Create" && !self.rows(kind).iter().any(|row| row["id"] == old["id"]) {
            return 404;
        }
        if action != "Create" && !self.can(kind, action, old) {
            return self.refusal();
        }
        let is_dangling = |it: &&Value| {
            let id = &body[text(&it["name"])];
            it.get("to").is_some_and(|to| {
                let allows = |action| {
                    self.world
                        .target(it, body)
                        .is_some_and(|row| self.can(text(to), action, row))
                };
                !(id.is_null() || allows("Read") || (it["isParent"] != true && allows("Refer")))
            })
        };
        if sent.iter().any(is_dangling) {
            return 422;
        }
        let mut new = json!({"id": old["id"]});
        for column in &columns {
            let name = text(&column["name"]);
            let claimed = column["setFrom"]["claim"]
                .as_str()
                .map(|claim| &self.claims[claim]);
            new[name] = body
                .get(name)
                .or(old.get(name))
                .or(claimed)
                .unwrap_or(&column["default"])
                .clone();
        }
        let is_allowed =
            self.can(kind, action, &new) && (action == "Create" || self.can(kind, "Read", &new));
        if is_allowed { 200 } else { self.refusal() }
    }
}
