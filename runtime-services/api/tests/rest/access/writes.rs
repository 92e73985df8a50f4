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
                // Each write is sent in both ways, by different callers.
                let status = if (caller + at) % 2 == 0 {
                    rest(&user, view, (kind, path), write).await
                } else {
                    graphql(&user, kind, write).await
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
