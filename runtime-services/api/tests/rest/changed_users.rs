//! The rights of users where two features meet, for example a deletion and an import.

use serde_json::{Value, json};

use crate::{
    support::{postgres::Postgres, until},
    test_server::{TestServer, count, database, execute, protected},
    user::User,
};

const PASSWORD: &str = "a long password";

async fn start(postgres: &Postgres) -> (TestServer, User) {
    let all = json!({"name": "all", "roles": ["admin"], "allow": ["Read", "Write", "Import"]});
    let settings = protected(&json!({
        "auth": {"users": "User", "claims": ["zones"], "administratorSecretName": "administrator"},
        "limits": {"transactionWrites": 10},
        "types": [
            {"name": "Team", "fields": [{"name": "zone", "type": "Int", "default": "0"}], "access": [
                all,
                {"name": "zone", "roles": ["authenticated"], "allow": ["Read"], "where": [{"field": "zone", "claim": "zones"}]},
            ]},
            {
                "name": "User",
                "fields": [
                    {"name": "email", "type": "Text"},
                    {"name": "role", "type": "Enum", "values": ["customer", "admin"], "default": "customer", "writeRoles": ["admin"]},
                    {"name": "zones", "type": "Int", "list": true, "default": "[]", "writeRoles": ["admin"]},
                ],
                "relations": [{"name": "team", "to": "Team", "optional": true, "onDelete": "Delete"}],
                "indexes": [{"name": "email", "fields": ["email"], "kind": "Unique"}],
                "access": [all],
            },
            {
                "name": "Recipe",
                "fields": [{"name": "code", "type": "Text", "readRoles": ["admin"]}],
                "relations": [{"name": "author", "to": "User", "setFrom": {"claim": "sub"}}],
                "indexes": [{"name": "code", "fields": ["code"], "kind": "Unique"}],
                "access": [
                    {"name": "add", "roles": ["authenticated"], "allow": ["Read", "Create", "Import"]},
                    {"name": "own", "roles": ["authenticated"], "allow": ["Update"], "where": [{"field": "author", "claim": "sub"}]},
                ],
            },
            {"name": "Diary", "access": [all, {"name": "quote", "roles": ["authenticated"], "allow": ["Refer"]}]},
            {"name": "Page", "partOf": {"type": "Diary", "inverse": "pages"}},
            {
                "name": "Quote",
                "relations": [{"name": "diary", "to": "Diary", "optional": true}, {"name": "page", "to": "Page", "optional": true}],
                "access": [{"name": "add", "roles": ["authenticated"], "allow": ["Create"]}],
            },
            {"name": "Step", "partOf": {"type": "Recipe", "inverse": "steps"}},
        ],
    }));
    let server = TestServer::ready(postgres, None, settings).await;
    let owner = User::administrator(server.api).await;
    (server, owner)
}

/// Creates a user with a password, and returns the id and the tokens.
async fn appoint(owner: &User, fields: Value) -> (String, Value) {
    let id = owner.create("/users", &fields).await;
    let password = json!({"user": id, "password": PASSWORD});
    owner.post("/auth/password", &password).await.expect(204);
    (id, log_in(owner, &fields["email"], 200).await)
}

async fn log_in(owner: &User, email: &Value, status: u16) -> Value {
    let login = json!({"email": email, "password": PASSWORD});
    let answer = owner.api.post("/api/auth/login", &login).await;
    answer.expect(status).json()
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_list_as_a_claim_and_the_role_of_another_revision_lock_nobody_out() {
    let postgres = Postgres::start().await;
    let (server, owner) = start(&postgres).await;
    let email = json!("ranger@shop.example");
    let (id, _) = appoint(&owner, json!({"email": email, "zones": [3, 1]})).await;
    let give_role = format!("update \"user\" set role = 'ranger' where id = '{id}'");
    execute(&postgres, &give_role).await;
    let ranger = User::of(server.api, &log_in(&owner, &email, 200).await);
    let change = json!({"currentPassword": PASSWORD, "password": PASSWORD});
    ranger.post("/auth/password", &change).await.expect(204);

    let fewer = json!({"zones": [3]});
    owner
        .patch(&format!("/users/{id}"), &fewer)
        .await
        .expect(200);
    ranger.post("/auth/password", &change).await.expect(401);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_dismissed_administrator_deletes_no_user_through_a_relation() {
    let postgres = Postgres::start().await;
    let (server, owner) = start(&postgres).await;
    let team = owner.create("/teams", &json!({})).await;
    let member = json!({"email": "member@shop.example", "team": team});
    let member = owner.create("/users", &member).await;
    let (id, tokens) = appoint(
        &owner,
        json!({"email": "leaver@shop.example", "role": "admin"}),
    )
    .await;
    let dismissal = json!({"role": "customer"});
    owner
        .patch(&format!("/users/{id}"), &dismissal)
        .await
        .expect(200);

    let (leaver, path) = (User::of(server.api, &tokens), format!("/teams/{team}"));
    let any = [("if-match", "*")];
    leaver
        .send("DELETE", &path, &any, &Value::Null)
        .await
        .expect(401);
    owner.get(&format!("/users/{member}")).await.expect(200);
    owner
        .send("DELETE", &path, &any, &Value::Null)
        .await
        .expect(204);
    owner.get(&format!("/users/{member}")).await.expect(404);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_user_who_is_imported_with_a_deleted_id_has_no_password_and_no_session() {
    let postgres = Postgres::start().await;
    let (server, owner) = start(&postgres).await;
    let email = json!("former@shop.example");
    let (id, tokens) = appoint(&owner, json!({"email": email})).await;
    let path = format!("/users/{id}");
    owner
        .send("DELETE", &path, &[("if-match", "*")], &Value::Null)
        .await
        .expect(204);
    let items = json!({"items": [{"id": id, "email": email}]});
    owner.post("/users/import", &items).await.expect(200);

    log_in(&owner, &email, 401).await;
    let refresh = json!({"refreshToken": tokens["refreshToken"]});
    server
        .api
        .post("/api/auth/refresh", &refresh)
        .await
        .expect(401);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_import_adds_no_part_to_a_foreign_object_and_an_upsert_finds_none_by_a_hidden_field() {
    let postgres = Postgres::start().await;
    let (server, owner) = start(&postgres).await;
    let (_, tokens) = appoint(&owner, json!({"email": "cook@shop.example"})).await;
    let cook = User::of(server.api, &tokens);
    let foreign = owner.create("/recipes", &json!({"code": "a"})).await;
    let own = cook.create("/recipes", &json!({"code": "b"})).await;
    for (recipe, status) in [(foreign, 403), (own, 200)] {
        let items = json!({"items": [{"recipe": recipe}]});
        cook.post("/steps/import", &items).await.expect(status);
    }
    let upsert = "/recipes/upsert?index=code";
    cook.post(upsert, &json!({"code": "b"})).await.expect(403);
    owner.post(upsert, &json!({"code": "a"})).await.expect(200);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_object_that_is_imported_again_with_other_content_has_another_tag() {
    let postgres = Postgres::start().await;
    let (_server, owner) = start(&postgres).await;
    let id = owner.create("/teams", &json!({"zone": 1})).await;
    let path = format!("/teams/{id}");
    let before = owner.get(&path).await.expect(200);
    let known = [("if-none-match", before.header("etag"))];
    owner
        .send("GET", &path, &known, &Value::Null)
        .await
        .expect(304);
    owner
        .send("DELETE", &path, &[("if-match", "*")], &Value::Null)
        .await
        .expect(204);
    owner
        .post("/teams/import", &json!({"items": [{"id": id, "zone": 2}]}))
        .await
        .expect(200);
    let after = owner.send("GET", &path, &known, &Value::Null).await;
    assert_eq!(after.expect(200).json()["zone"], 2);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn the_first_administrator_returns_after_a_restore_or_an_import_from_before_it() {
    let postgres = Postgres::start().await;
    let (server, _) = start(&postgres).await;
    let restore = "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'orlop-api'";
    let import = "alter table orlop_catalogue rename to old; create table orlop_catalogue (like old including all);
        insert into orlop_catalogue table old; drop table old; alter index orlop_catalogue_pkey1 rename to orlop_catalogue_pkey";
    let database = database(&postgres).await;
    for change in [import, restore] {
        execute(&postgres, &format!("delete from \"user\"; {change}")).await;
        until("there is an administrator", async || {
            count(&database, "\"user\" where role = 'admin'").await == 1
        })
        .await;
    }
    User::administrator(server.api)
        .await
        .get("/users")
        .await
        .expect(200);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn refer_opens_neither_the_object_nor_its_parts() {
    let postgres = Postgres::start().await;
    let (server, owner) = start(&postgres).await;
    let (_, tokens) = appoint(&owner, json!({"email": "guest@shop.example"})).await;
    let guest = User::of(server.api, &tokens);
    let diary = owner.create("/diaries", &json!({})).await;
    let page = owner.create("/pages", &json!({"diary": diary})).await;
    guest
        .post("/quotes", &json!({"diary": diary}))
        .await
        .expect(201);
    guest
        .post("/quotes", &json!({"page": page}))
        .await
        .expect(422);
    guest.get(&format!("/diaries/{diary}")).await.expect(403);
}
