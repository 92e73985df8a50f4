//! All ways to write.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use tokio_postgres::Client;

use super::{
    GHOST, Shop, TYPES,
    model::{View, World, text},
};
use crate::{
    test_server::database,
    user::{User, code},
};

/// Parents are before their parts.
const TABLES: [&str; 4] = ["user", "product", "order", "order_item"];

#[derive(Debug)]
struct Write {
    action: &'static str,
    /// Null for a new object.
    old: Value,
    body: Value,
}

/// Returns the statuses that have occurred.
pub(super) async fn check(shop: &Shop) -> BTreeSet<u16> {
    let database = database(&shop.postgres).await;
    let copy = TABLES.map(|it| format!("create temporary table old_{it} as table \"{it}\";"));
    database.batch_execute(&copy.concat()).await.unwrap();
    let mut statuses = BTreeSet::new();
    for (caller, claims) in shop.callers().iter().enumerate() {
        let (view, user) = (
            View {
                world: &shop.world,
                claims,
            },
            shop.user(claims),
        );
        for (kind, path, _) in TYPES {
            for (at, write) in writes(&shop.world, kind).iter().enumerate() {
                let expected = view.write(kind, write.action, &write.old, &write.body);
                // Each write is sent in all ways, by different callers.
                let status = match (caller + at) % 4 {
                    0 => rest(&user, view, (kind, path), write).await,
                    1 => graphql(&user, kind, write).await,
                    // A new part has a further condition, which an import does not.
                    2 if write.action == "Create" && kind != "OrderItem" => {
                        let answer = user
                            .post(&format!("{path}/import"), &json!({"items": [write.body]}))
                            .await;
                        answer.status.as_u16()
                    }
                    _ => transaction(&user, path, write).await,
                };
                // A row to which others refer cannot be deleted.
                let is_in_use = status == 409 && write.action == "Delete" && expected == 200;
                assert!(
                    status == expected || is_in_use,
                    "{status} instead of {expected}: {kind} {write:?} for {claims}"
                );
                assert_eq!(
                    undo(&database).await,
                    status == 200,
                    "{kind} {write:?} for {claims}"
                );
                statuses.insert(expected);
            }
        }
        upserts(&user, view, &database).await;
    }
    statuses
}

/// Each value of each column for a new object and for each row, and the deletion of each row.
fn writes(world: &World, kind: &str) -> Vec<Write> {
    let first = |kind: &str| &world.rows[kind][0]["id"];
    let required = match kind {
        "User" => json!({"email": "new"}),
        "Product" => json!({"name": "new"}),
        "OrderItem" => json!({"product": first("Product"), "order": first("Order")}),
        _ => json!({}),
    };
    let ghost = json!({"id": GHOST});
    let rows = || world.rows[kind].iter().chain([&ghost]);
    let write = |action, old: &Value, body| Write {
        action,
        old: old.clone(),
        body,
    };
    let mut all: Vec<_> = rows().map(|old| write("Delete", old, json!({}))).collect();
    all.push(write("Create", &Value::Null, required.clone()));
    for column in world.columns(kind) {
        let values = match (column["to"].as_str(), column["type"].as_str()) {
            (Some(to), _) => world.rows[to]
                .iter()
                .chain([&ghost])
                .map(|it| it["id"].clone())
                .collect(),
            (_, Some("Text")) => vec![json!("south")],
            (_, Some("Int")) => vec![json!(5)],
            (_, Some("Bool")) => vec![json!(false)],
            (_, Some("Enum")) => vec![column["values"][1].clone()],
            _ => Vec::new(),
        };
        let name = text(&column["name"]);
        for value in values {
            let mut body = required.clone();
            body[name] = value.clone();
            all.push(write("Create", &Value::Null, body));
            if column["isParent"] != true {
                all.extend(rows().map(|old| write("Update", old, json!({name: value}))));
            }
        }
    }
    all
}

async fn rest(user: &User, view: View<'_>, (kind, collection): (&str, &str), write: &Write) -> u16 {
    let answer = if let Some(id) = write.old["id"].as_str() {
        let (path, method) = (
            format!("{collection}/{id}"),
            if write.action == "Delete" {
                "DELETE"
            } else {
                "PATCH"
            },
        );
        let send = async |tag| {
            user.send(method, &path, &[("if-match", tag)], &write.body)
                .await
        };
        let (stale, answer) = (send("\"9-a\"").await, send("*").await);
        // Only who can change an object learns that it has another version.
        if matches!(answer.status.as_u16(), 401 | 403 | 404) {
            assert_eq!(stale.status, answer.status, "{write:?}");
        }
        answer
    } else {
        user.post(collection, &write.body).await
    };
    if !answer.status.is_success() {
        return answer.status.as_u16();
    }
    for column in view
        .world
        .columns(kind)
        .iter()
        .filter(|_| write.action != "Delete")
    {
        assert_eq!(
            answer.json().get(text(&column["name"])).is_some(),
            view.can_see(column)
        );
    }
    200
}

async fn transaction(user: &User, collection: &str, write: &Write) -> u16 {
    let mut item = json!({"action": write.action.to_lowercase(), "collection": &collection[1..]});
    if write.action != "Create" {
        item["id"] = write.old["id"].clone();
    }
    if write.action != "Delete" {
        item["body"] = write.body.clone();
    }
    user.post("/transaction", &json!({"writes": [item]}))
        .await
        .status
        .as_u16()
}

/// An upsert is an update of a readable row, and otherwise a creation. It needs a rule for both.
async fn upserts(user: &User, view: View<'_>, database: &Client) {
    for (kind, path, key, changed) in [
        ("User", "/users", "email", "team"),
        ("Product", "/products", "name", "cost"),
    ] {
        let new = json!({key: "new"});
        for (old, has_change) in view.world.rows[kind]
            .iter()
            .chain([&new])
            .flat_map(|old| [(old, false), (old, true)])
        {
            let mut body = json!({key: old[key]});
            if has_change {
                body[changed] = if kind == "User" {
                    json!("west")
                } else {
                    json!(9)
                };
            }
            let is_readable = view.rows(kind).iter().any(|row| row["id"] == old["id"]);
            let expected = match view.write(kind, "Create", &Value::Null, &body) {
                _ if !view.has_rule(kind, "Create") || !view.has_rule(kind, "Update") => {
                    view.refusal()
                }
                _ if is_readable => view.write(kind, "Update", old, &body),
                200 if *old == new => 201,
                200 => 409,
                refusal => refusal,
            };
            let status = user
                .post(&format!("{path}/upsert?index={key}"), &body)
                .await
                .status;
            assert_eq!(
                (status.as_u16(), undo(database).await),
                (expected, status.is_success()),
                "{body} for {}",
                view.claims
            );
        }
    }
}

async fn graphql(user: &User, kind: &str, write: &Write) -> u16 {
    let id = &write.old["id"];
    let mutation = match write.action {
        "Create" => {
            format!("mutation($body: New{kind}!) {{ create{kind}(input: $body) {{ id }} }}")
        }
        "Update" => format!(
            "mutation($body: {kind}Changes!) {{ update{kind}(id: {id}, changes: $body) {{ id }} }}"
        ),
        _ => format!("mutation {{ delete{kind}(id: {id}) }}"),
    };
    match code(&user.graphql(&mutation, &json!({"body": write.body})).await) {
        "" => 200,
        "TOKEN_MISSING" => 401,
        "FORBIDDEN" => 403,
        "NOT_FOUND" => 404,
        "CONFLICT" => 409,
        "DANGLING" => 422,
        other => panic!("{other}: {write:?}"),
    }
}

/// Restores all rows. Returns whether any had changed.
async fn undo(database: &Client) -> bool {
    let differences = TABLES.map(|it| {
        format!("exists (table \"{it}\" except table old_{it}) or exists (table old_{it} except table \"{it}\")")
    });
    let select = format!("select {}", differences.join(" or "));
    let has_changed = database.query_typed(&select, &[]).await.unwrap()[0].get(0);
    if has_changed {
        let delete = TABLES
            .iter()
            .rev()
            .map(|it| format!("delete from \"{it}\";"));
        let insert = TABLES.map(|it| format!("insert into \"{it}\" table old_{it};"));
        database
            .batch_execute(&delete.chain(insert).collect::<String>())
            .await
            .unwrap();
    }
    has_changed
}
