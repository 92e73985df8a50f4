//! The last access token of a user who has lost rights changes no user and no password.

use futures::future::join;
use orlop_contract::api::ApiConfig;
use serde_json::{Value, json};

use crate::{
    support::{postgres::Postgres, until},
    test_server::{TestServer, count, database, protected},
    user::{User, code},
};

const PASSWORD: &str = "a long password";

/// An API whose owner has appointed a second administrator.
struct Office {
    postgres: Postgres,
    server: TestServer,
    owner: User,
    owner_id: String,
    leaver: User,
    leaver_id: String,
}

/// The usual types, and `Grant` as a part of each user. `change` gets the rules of the users.
fn settings(change: fn(&mut Vec<Value>)) -> ApiConfig {
    let mut types = json!(protected(&json!({})).types);
    let all = types.as_array_mut().unwrap();
    let users = all.iter_mut().find(|declared| declared["name"] == "User");
    change(users.unwrap()["access"].as_array_mut().unwrap());
    all.push(json!({
        "name": "Grant", "partOf": {"type": "User", "inverse": "grants"},
        "fields": [{"name": "right", "type": "Text", "writeRoles": ["admin"], "default": "none"}],
    }));
    protected(&json!({"types": types}))
}

impl Office {
    async fn open() -> Self {
        Self::with(settings(|_| ())).await
    }

    async fn with(settings: ApiConfig) -> Self {
        let postgres = Postgres::start().await;
        let server = TestServer::ready(&postgres, None, settings).await;
        let owner = User::administrator(server.api).await;
        let users = owner.get("/users").await.expect(200).json();
        let email = "leaver@shop.example";
        let fields = json!({"email": email, "role": "admin", "team": "north"});
        let leaver_id = owner.create("/users", &fields).await;
        let password = json!({"user": leaver_id, "password": PASSWORD});
        owner.post("/auth/password", &password).await.expect(204);
        let login = json!({"email": email, "password": PASSWORD});
        let tokens = server.api.post("/api/auth/login", &login).await;
        Self {
            leaver: User::of(server.api, &tokens.expect(200).json()),
            owner_id: users["items"][0]["id"].as_str().unwrap().to_owned(),
            postgres,
            server,
            owner,
            leaver_id,
        }
    }

    async fn leaver_changes_nothing(&self) {
        let (leaver, database) = (&self.leaver, database(&self.postgres).await);
        let state = async || {
            let all = "select string_agg(row, '' order by row) from (
                select u::text as row from \"user\" u union all select p::text from orlop_passwords p) as rows";
            let row = database.query_one(all, &[]).await.unwrap();
            row.get::<_, String>(0)
        };
        let before = state().await;
        let [own, owner] = [&self.leaver_id, &self.owner_id].map(|id| format!("/users/{id}"));
        let accomplice = json!({"email": "accomplice@shop.example", "role": "admin"});
        let reset = json!({"user": self.owner_id, "password": "taken over"});
        let change = json!({"currentPassword": PASSWORD, "password": "taken over"});
        for (method, path, body) in [
            ("PATCH", own.as_str(), json!({"role": "admin"})),
            ("PATCH", &owner, json!({"email": "mine@shop.example"})),
            ("DELETE", &owner, Value::Null),
            ("POST", "/users", accomplice),
            (
                "POST",
                "/grants",
                json!({"user": self.owner_id, "right": "all"}),
            ),
            ("POST", "/auth/password", reset),
            ("POST", "/auth/password", change),
        ] {
            let answer = leaver.send(method, path, &[("if-match", "*")], &body).await;
            assert_eq!(answer.status, 401, "{method} {path} {body}");
        }
        let mutation = r#"mutation { createUser(input: {email: "other@shop.example"}) { id } }"#;
        let refused = leaver.graphql(mutation, &Value::Null).await;
        assert_eq!(code(&refused), "INVALID_TOKEN");
        assert_eq!(state().await, before);
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_token_changes_no_user_after_a_new_role_claim_or_password_or_a_deletion() {
    for (method, change) in [
        ("PATCH", json!({"role": "customer"})),
        ("PATCH", json!({"team": null})),
        ("POST", json!({"password": "known only to the owner"})),
        ("DELETE", Value::Null),
    ] {
        let office = Office::open().await;
        let (mut path, mut body) = (format!("/users/{}", office.leaver_id), change);
        let renamed = json!({"email": "renamed@shop.example"});
        office.leaver.patch(&path, &renamed).await.expect(200);
        if method == "POST" {
            (path, body["user"]) = ("/auth/password".to_owned(), json!(office.leaver_id));
        }
        let any_version = [("if-match", "*")];
        let dismissed = office.owner.send(method, &path, &any_version, &body).await;
        assert!(dismissed.status.is_success(), "{method} {body}");
        office.leaver_changes_nothing().await;
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_request_that_has_begun_before_a_dismissal_does_not_take_it_back() {
    let office = Office::open().await;
    let (owner, observer) = join(database(&office.postgres), database(&office.postgres)).await;
    let id = &office.leaver_id;
    let demote = format!("begin; update \"user\" set role = 'customer' where id = '{id}'");
    owner.batch_execute(&demote).await.unwrap();
    let commit = async {
        until("the request waits for the demotion", async || {
            count(&observer, "pg_locks where not granted").await > 0
        })
        .await;
        owner.batch_execute("commit").await.unwrap();
    };
    let accomplice = json!({"email": "accomplice@shop.example", "role": "admin"});
    let (answer, ()) = join(office.leaver.post("/users", &accomplice), commit).await;
    answer.expect(401);
    assert_eq!(count(&observer, "\"user\" where role = 'admin'").await, 1);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_administrator_sets_no_password_of_a_user_whom_no_rule_lets_them_change() {
    let office = Office::with(settings(|rules| {
        let north = [json!({"field": "team", "values": ["north"]})];
        *rules = vec![
            json!({"name": "see", "roles": ["admin"], "allow": ["Read", "Create"]}),
            json!({"name": "north", "roles": ["admin"], "allow": ["Update"], "where": north}),
        ];
    }))
    .await;
    let reset = json!({"user": office.owner_id, "password": "taken over"});
    office
        .leaver
        .post("/auth/password", &reset)
        .await
        .expect(403);
    // The owner's own password still works.
    User::administrator(office.server.api).await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_sign_up_sets_no_protected_field_of_a_part() {
    let office = Office::open().await;
    let sign_up = async |grant: Value| {
        let user = json!({"email": "new@shop.example", "password": PASSWORD, "grants": [grant]});
        office.server.api.post("/api/auth/sign-up", &user).await
    };
    assert!(
        sign_up(json!({"right": "all"}))
            .await
            .status
            .is_client_error()
    );
    sign_up(json!({})).await.expect(201);
    let grants = office.owner.get("/grants").await.expect(200).json();
    assert_eq!(grants["items"].as_array().unwrap().len(), 1);
    assert_eq!(grants["items"][0]["right"], "none");
}
