//! All ways to read.

use serde_json::{Value, json};

use super::{
    GHOST, Shop, TYPES,
    model::{Relation, View, items, text},
};
use crate::user::{User, code};

/// One caller that reads one type.
struct Reader<'a> {
    view: View<'a>,
    user: &'a User,
    kind: &'a str,
    path: &'a str,
    list: &'a str,
    /// The readable rows.
    rows: Vec<Value>,
}

pub(super) async fn check(shop: &Shop, claims: &Value) {
    let (view, user) = (
        View {
            world: &shop.world,
            claims,
        },
        &shop.user(claims),
    );
    for (kind, path, list) in TYPES {
        let reader = Reader {
            view,
            user,
            kind,
            path,
            list,
            rows: view.rows(kind),
        };
        let can_read = view.has_rule(kind, "Read");
        reader
            .rest(
                "",
                can_read.then(|| json!({"items": reader.rows, "next": null})),
            )
            .await;
        reader.objects(can_read).await;
        if kind == "Product" {
            reader.searches().await;
        }
        for column in shop.world.columns(kind) {
            reader
                .column(&column, can_read && view.can_see(&column))
                .await;
            reader
                .summaries(&column, can_read && view.can_see(&column))
                .await;
        }
        for relation in shop.world.relations(kind) {
            reader
                .relation(&relation, can_read && view.can_follow(&relation))
                .await;
        }
    }
}

impl Reader<'_> {
    /// `expected` is `None` if the request must be refused.
    async fn rest(&self, suffix: &str, expected: Option<Value>) {
        let (path, claims) = (format!("{}{suffix}", self.path), self.view.claims);
        let answer = self.user.get(&path).await;
        let Some(expected) = expected else {
            return assert_eq!(answer.status, self.view.refusal(), "{path} for {claims}");
        };
        assert_eq!(answer.json(), expected, "{path} for {claims}");
        assert_eq!(answer.header("vary"), "Authorization");
        assert_eq!(
            answer.header("cache-control").contains("private"),
            !claims.is_null()
        );
    }

    /// `rest` is what follows the name of the list.
    async fn graphql(&self, rest: &str, expected: Option<Value>) {
        let (query, claims) = (format!("{{ list: {}{rest} }}", self.list), self.view.claims);
        let response = self.user.graphql(&query, &Value::Null).await;
        if let Some(expected) = expected {
            return assert_eq!(
                response,
                json!({"data": {"list": expected}}),
                "{query} for {claims}"
            );
        }
        let refusal = if claims.is_null() {
            "TOKEN_MISSING"
        } else {
            "FORBIDDEN"
        };
        assert_eq!(
            (code(&response), response.get("data")),
            (refusal, None),
            "{query} for {claims}"
        );
    }

    /// A hidden object must look like a missing one, also to a conditional request.
    async fn objects(&self, can_read: bool) {
        let ids = self.view.world.rows[self.kind]
            .iter()
            .map(|row| text(&row["id"]));
        for id in ids.chain([GHOST]) {
            let row = self.rows.iter().find(|row| row["id"] == id);
            let path = format!("{}/{id}", self.path);
            let conditional = self
                .user
                .send("GET", &path, &[("if-none-match", "*")], &Value::Null)
                .await;
            let status = if !can_read {
                self.view.refusal()
            } else if row.is_some() {
                304
            } else {
                404
            };
            assert_eq!(
                conditional.status, status,
                "{path} for {}",
                self.view.claims
            );
            if row.is_some() {
                self.rest(&format!("/{id}"), row.cloned()).await;
            } else {
                assert_eq!(
                    [
                        conditional.header("etag"),
                        conditional.header("cache-status")
                    ],
                    [""; 2]
                );
            }
            if can_read {
                let one = self.list.trim_end_matches('s');
                let data = self
                    .user
                    .data(&format!("{{ one: {one}(id: \"{id}\") {{ id }} }}"))
                    .await;
                assert_eq!(data["one"], row.map_or(Value::Null, |_| json!({"id": id})));
            }
        }
    }

    /// Selects, filters, counts and sorts by a field.
    async fn column(&self, column: &Value, is_allowed: bool) {
        let name = text(&column["name"]);
        let field = if column.get("to").is_some() {
            format!("{name}Id")
        } else {
            name.to_owned()
        };
        let values: Value = self
            .rows
            .iter()
            .map(|row| json!({"value": row[name]}))
            .collect();
        self.graphql(
            &format!("{{ items {{ value: {field} }} }}"),
            is_allowed.then(|| json!({"items": values})),
        )
        .await;

        let mut values: Vec<_> = self.view.world.rows[self.kind]
            .iter()
            .map(|row| &row[name])
            .collect();
        values.dedup();
        for value in values.into_iter().filter(|value| !value.is_null()) {
            let plain = value
                .as_str()
                .map_or_else(|| value.to_string(), str::to_owned);
            let rows: Vec<_> = self.rows.iter().filter(|row| row[name] == *value).collect();
            let count = is_allowed.then(|| json!({"count": rows.len()}));
            self.rest(
                &format!("?{name}={plain}"),
                is_allowed.then(|| json!({"items": rows, "next": null})),
            )
            .await;
            self.rest(&format!("/count?{name}={plain}"), count.clone())
                .await;
            let literal = if column["type"] == "Enum" {
                plain
            } else {
                value.to_string()
            };
            self.graphql(
                &format!("(where: {{{field}: {{eq: {literal}}}}}) {{ count }}"),
                count,
            )
            .await;
        }

        let mut sorted = self.rows.clone();
        sorted.sort_by_key(|row| (row[name].is_null(), row[name].to_string()));
        let ids: Value = sorted.iter().map(|row| json!({"id": row["id"]})).collect();
        self.rest(
            &format!("?sort={name}"),
            is_allowed.then(|| json!({"items": sorted, "next": null})),
        )
        .await;
        // A cursor would show that a hidden row follows.
        let page = format!(
            "(sort: {{{field}: ASC}}, limit: {}) {{ items {{ id }} next }}",
            sorted.len().max(1)
        );
        self.graphql(
            &page,
            is_allowed.then(|| json!({"items": ids, "next": null})),
        )
        .await;
    }

    /// Groups by a field, adds it up, and counts its nulls.
    async fn summaries(&self, column: &Value, is_allowed: bool) {
        let name = text(&column["name"]);
        let field = format!(
            "{name}{}",
            if column.get("to").is_some() { "Id" } else { "" }
        );
        let mut values: Vec<_> = self.rows.iter().map(|row| &row[name]).collect();
        values.sort_by_key(|value| (value.is_null(), value.to_string()));
        let groups = values.chunk_by(|one, other| one == other);
        let of_rest: Value = groups
            .clone()
            .map(|group| json!({"key": {name: group[0]}, "count": group.len(), "sum": {}}))
            .collect();
        self.rest(
            &format!("/groups?by={name}"),
            is_allowed.then(|| json!({"items": of_rest})),
        )
        .await;
        let of_graphql: Value = groups
            .map(|group| json!({"key": {&field: group[0]}, "count": group.len()}))
            .collect();
        self.graphql(
            &format!("{{ groups {{ key {{ {field} }} count }} }}"),
            is_allowed.then(|| json!({"groups": of_graphql})),
        )
        .await;
        let nulls = values.iter().filter(|value| value.is_null()).count();
        self.rest(
            &format!("/count?{name}.isNull=true"),
            is_allowed.then(|| json!({"count": nulls})),
        )
        .await;
        if column["type"] == "Int" {
            let sum = json!({name: values.iter().filter_map(|value| value.as_i64()).sum::<i64>().to_string()});
            let all = json!({"items": [{"key": {}, "count": values.len(), "sum": sum}]});
            self.rest(&format!("/groups?sum={name}"), is_allowed.then_some(all))
                .await;
            self.graphql(
                &format!("{{ groups {{ sum {{ {name} }} }} }}"),
                is_allowed.then(|| json!({"groups": [{"sum": sum}]})),
            )
            .await;
        }
    }

    async fn searches(&self) {
        for name in self.view.world.rows[self.kind]
            .iter()
            .map(|row| text(&row["name"]))
        {
            let found =
                json!({"count": self.rows.iter().filter(|row| row["name"] == name).count()});
            self.rest(&format!("/count?search={name}"), Some(found.clone()))
                .await;
            self.graphql(
                &format!("(where: {{search: \"{name}\"}}) {{ count }}"),
                Some(found),
            )
            .await;
        }
    }

    /// Includes, selects, counts and filters by related rows.
    async fn relation(&self, relation: &Relation, is_allowed: bool) {
        let name = &relation.name;
        let (mut included, mut selected) = (self.rows.clone(), Vec::new());
        for row in &mut included {
            let related = json!(self.view.related(relation, row));
            let ids: Value = items(&related)
                .iter()
                .map(|it| json!({"id": it["id"]}))
                .collect();
            selected.push(json!({name: if relation.is_list { json!({"items": ids, "count": items(&ids).len()}) } else { ids[0].clone() }}));
            row[name] = if relation.is_list {
                related
            } else {
                related[0].clone()
            };
        }
        self.rest(
            &format!("?include={name}"),
            is_allowed.then(|| json!({"items": included, "next": null})),
        )
        .await;
        let below = if relation.is_list {
            "items { id } count"
        } else {
            "id"
        };
        self.graphql(
            &format!("{{ items {{ {name} {{ {below} }} }} }}"),
            is_allowed.then(|| json!({"items": selected})),
        )
        .await;

        for other in &self.view.world.rows[&relation.to] {
            let leads_there = |row: &&Value| {
                self.view
                    .related(relation, row)
                    .iter()
                    .any(|it| it["id"] == other["id"])
            };
            let count = self.rows.iter().filter(leads_there).count();
            let filter = format!(
                "(where: {{{name}: {{id: {{eq: {}}}}}}}) {{ count }}",
                other["id"]
            );
            self.graphql(&filter, is_allowed.then(|| json!({"count": count})))
                .await;
        }
    }
}
