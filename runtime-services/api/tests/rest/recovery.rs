//! Forgotten passwords and the verification of addresses. No broker runs, so the mails stay in the outbox.

use std::time::{Duration, Instant};

use futures::future::join_all;
use orlop_contract::api::ApiConfig;
use serde_json::{Value, json};

use crate::{
    client::{Answer, Client},
    support::postgres::Postgres,
    test_server::{TestServer, count, database, execute, protected},
    user::User,
};

const ADDRESS: &str = "me@shop.example";
const PASSWORD: &str = "the old password";

/// The users have `emailVerified`, but no events.
fn with_mark() -> ApiConfig {
    let mut settings = protected(&json!({}));
    let verified = json!({"name": "emailVerified", "type": "Bool", "default": "false", "writeRoles": ["admin"]});
    settings.types[0]
        .fields
        .push(serde_json::from_value(verified).unwrap());
    settings
}

async fn start() -> (Postgres, TestServer) {
    let mut settings = with_mark();
    let event = |name: &str, when: &str| json!({"name": name, "when": when, "publish": {"queue": "mails"}, "payload": ["email"]});
    settings.types[0].events = serde_json::from_value(json!([
        event("reset", "PasswordForgotten"),
        event("verify", "AddressUnverified")
    ]))
    .unwrap();
    let postgres = Postgres::start().await;
    let server = TestServer::ready(&postgres, None, settings).await;
    (postgres, server)
}

/// Takes the tokens of the mails of one event to an address.
async fn mails(postgres: &Postgres, event: &str, address: &str) -> Vec<String> {
    let take = "with taken as (delete from orlop_outbox where body::jsonb->>'event' = $1 and body::jsonb#>>'{data,email}' = $2 returning *)
        select body::jsonb#>>'{data,token}' from taken order by position";
    let rows = database(postgres)
        .await
        .query(take, &[&event, &address])
        .await
        .unwrap();
    rows.iter().map(|row| row.get(0)).collect()
}

async fn with_password(api: Client, route: &str, address: &str, password: &str) -> Answer {
    api.post(
        &format!("/api/auth/{route}"),
        &json!({"email": address, "password": password}),
    )
    .await
}

/// Returns the user and its path.
async fn sign_up(api: Client, address: &str) -> (User, String) {
    let tokens = with_password(api, "sign-up", address, PASSWORD)
        .await
        .expect(201)
        .json();
    (
        User::of(api, &tokens),
        format!("/users/{}", tokens["user"].as_str().unwrap()),
    )
}

async fn forget(api: Client, address: &str) -> Answer {
    api.post("/api/auth/forgot-password", &json!({"email": address}))
        .await
        .expect(202)
}

async fn reset(api: Client, token: &str, password: &str) -> Answer {
    api.post(
        "/api/auth/reset-password",
        &json!({"token": token, "password": password}),
    )
    .await
}

async fn lock_out(api: Client) {
    for _ in 0..10 {
        with_password(api, "login", ADDRESS, "a wrong guess")
            .await
            .expect(401);
    }
    with_password(api, "login", ADDRESS, PASSWORD)
        .await
        .expect(429);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn each_way_of_recovery_lets_a_locked_out_user_in_and_ends_the_old_sessions() {
    let (postgres, server) = start().await;
    let api = server.api;
    let (before, path) = sign_up(api, ADDRESS).await;
    lock_out(api).await;
    forget(api, " ME@shop.example").await;
    forget(api, ADDRESS).await;
    let tokens = mails(&postgres, "reset", ADDRESS).await;
    reset(api, &tokens[0], "short").await.expect(422);
    let answers = join_all([0, 0, 1].map(|at| reset(api, &tokens[at], "the new password"))).await;
    let (accepted, refused): (Vec<_>, Vec<_>) =
        answers.into_iter().partition(|answer| answer.status == 200);
    assert_eq!(
        refused
            .iter()
            .map(|answer| answer.status.as_u16())
            .collect::<Vec<_>>(),
        [422, 422]
    );
    let after = User::of(api, &accepted[0].json());
    assert_eq!(
        after.get(&path).await.expect(200).json()["emailVerified"],
        true
    );
    before
        .patch(&path, &json!({"email": "thief@shop.example"}))
        .await
        .expect(401);
    with_password(api, "login", ADDRESS, "the new password")
        .await
        .expect(200);

    lock_out(api).await;
    forget(api, ADDRESS).await;
    let by_administrator =
        json!({"user": accepted[0].json()["user"], "password": "the third password"});
    let administrator = User::administrator(api).await;
    administrator
        .post("/auth/password", &by_administrator)
        .await
        .expect(204);
    with_password(api, "login", ADDRESS, "the third password")
        .await
        .expect(200);
    reset(api, &mails(&postgres, "reset", ADDRESS).await[0], PASSWORD)
        .await
        .expect(422);

    // A user that an administrator has created has no password yet.
    administrator
        .create("/users", &json!({"email": "new@shop.example"}))
        .await;
    forget(api, "new@shop.example").await;
    reset(
        api,
        &mails(&postgres, "reset", "new@shop.example").await[0],
        PASSWORD,
    )
    .await
    .expect(200);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_forgotten_password_shows_no_account_and_floods_no_mailbox() {
    let (postgres, server) = start().await;
    let api = server.api;
    sign_up(api, ADDRESS).await;
    for address in [ADDRESS, "nobody@shop.example", "\0"] {
        let began = Instant::now();
        assert_eq!(forget(api, address).await.body, "");
        assert!(began.elapsed() >= Duration::from_millis(250), "{address}");
    }
    join_all([ADDRESS; 8].map(|address| forget(api, address))).await;
    assert_eq!(
        mails(&postgres, "reset", "nobody@shop.example").await,
        [""; 0]
    );
    let tokens = mails(&postgres, "reset", ADDRESS).await;
    assert_eq!(tokens.len(), 5);
    reset(api, &tokens[0], PASSWORD).await.expect(200);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_token_ends_with_its_time_its_address_and_its_user_and_has_one_purpose() {
    let (postgres, server) = start().await;
    let api = server.api;
    let (user, path) = sign_up(api, ADDRESS).await;
    let token = async |address: &str| {
        forget(api, address).await;
        mails(&postgres, "reset", address).await.remove(0)
    };
    reset(api, &mails(&postgres, "verify", ADDRESS).await[0], PASSWORD)
        .await
        .expect(422);
    let expired = token(ADDRESS).await;
    execute(
        &postgres,
        "update orlop_account_tokens set expires_at = expires_at - interval '1 hour'",
    )
    .await;
    reset(api, &expired, PASSWORD).await.expect(422);
    let former = token(ADDRESS).await;
    user.patch(&path, &json!({"email": "moved@shop.example"}))
        .await
        .expect(200);
    reset(api, &former, PASSWORD).await.expect(422);
    let of_deleted = token("moved@shop.example").await;
    User::administrator(api)
        .await
        .send("DELETE", &path, &[("if-match", "*")], &Value::Null)
        .await
        .expect(204);
    sign_up(api, "moved@shop.example").await;
    reset(api, &of_deleted, PASSWORD).await.expect(422);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn only_the_user_verifies_an_address_and_a_new_one_is_unverified() {
    let (postgres, server) = start().await;
    let api = server.api;
    let ((user, path), (other, _)) = (
        sign_up(api, ADDRESS).await,
        sign_up(api, "other@shop.example").await,
    );
    user.post("/auth/send-verification", &json!({}))
        .await
        .expect(202);
    let tokens = mails(&postgres, "verify", ADDRESS).await;
    let proof = json!({"token": tokens[0]});
    User::anonymous(api)
        .post("/auth/verify", &proof)
        .await
        .expect(401);
    other.post("/auth/verify", &proof).await.expect(422);
    user.patch(&path, &json!({"emailVerified": true}))
        .await
        .expect(403);
    user.post("/auth/verify", &proof).await.expect(204);
    user.post("/auth/verify", &json!({"token": tokens[1]}))
        .await
        .expect(422);
    user.post("/auth/send-verification", &json!({}))
        .await
        .expect(202);

    let verified_after = async |address: &str| {
        user.patch(&path, &json!({"email": address}))
            .await
            .expect(200)
            .json()["emailVerified"]
            .take()
    };
    assert_eq!(verified_after("Me@shop.example").await, true);
    assert_eq!(mails(&postgres, "verify", ADDRESS).await, [""; 0]);
    assert_eq!(verified_after("moved@shop.example").await, false);
    assert_eq!(
        mails(&postgres, "verify", "moved@shop.example").await.len(),
        1
    );
    let id = path.trim_start_matches("/users/");
    let trusted = format!(
        r#"mutation {{ updateUser(id: "{id}", changes: {{email: "known@shop.example", emailVerified: true}}) {{ emailVerified }} }}"#
    );
    assert_eq!(
        User::administrator(api).await.data(&trusted).await["updateUser"]["emailVerified"],
        true
    );
    assert_eq!(
        mails(&postgres, "verify", "known@shop.example").await,
        [""; 0]
    );
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_address_must_be_one_and_the_routes_exist_only_with_their_events() {
    let postgres = Postgres::start().await;
    let server = TestServer::ready(&postgres, None, protected(&json!({}))).await;
    let (user, path) = sign_up(server.api, "jörg+shop@bücher.example").await;
    for address in [
        "",
        " ",
        "me",
        "me@",
        "@shop.example",
        "a@b@c",
        "a@b, c@d",
        "a@b\r\nbcc:c",
        "Me <a@b>",
        "a\u{85}b@c",
        "a\u{2028}b@c",
    ] {
        let refused = with_password(server.api, "sign-up", address, PASSWORD)
            .await
            .expect(422);
        assert_eq!(
            refused.json()["errors"][0]["pointer"],
            "/email",
            "{address}"
        );
        user.patch(&path, &json!({"email": address}))
            .await
            .expect(422);
    }
    for route in [
        "forgot-password",
        "reset-password",
        "send-verification",
        "verify",
    ] {
        user.post(&format!("/auth/{route}"), &json!({}))
            .await
            .expect(404);
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_corrected_address_gets_its_token_and_that_works_once_also_for_a_verified_user() {
    let (postgres, server) = start().await;
    let (user, path) = sign_up(server.api, "typo@shop.example").await;
    for _ in 0..5 {
        user.post("/auth/send-verification", &json!({}))
            .await
            .expect(202);
    }
    user.patch(&path, &json!({"email": ADDRESS}))
        .await
        .expect(200);
    let proof = json!({"token": mails(&postgres, "verify", ADDRESS).await[0]});
    let administrator = User::administrator(server.api).await;
    administrator
        .patch(&path, &json!({"emailVerified": true}))
        .await
        .expect(200);
    user.post("/auth/verify", &proof).await.expect(204);
    user.post("/auth/verify", &proof).await.expect(422);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_address_that_a_revision_without_verification_has_changed_is_unverified() {
    let (postgres, server) = start().await;
    let (_, path) = sign_up(server.api, ADDRESS).await;
    let earlier = TestServer::ready(&postgres, None, protected(&json!({}))).await;
    let with_mark = TestServer::ready(&postgres, None, with_mark()).await;
    let marking = User::administrator(with_mark.api).await;
    let (verifying, undone) = (
        User::administrator(server.api).await,
        User::administrator(earlier.api).await,
    );
    for (caller, change, is_verified) in [
        (&verifying, json!({"emailVerified": true}), true),
        (
            &verifying,
            json!({"email": "known@shop.example", "emailVerified": true}),
            true,
        ),
        (
            &marking,
            json!({"email": "proved@shop.example", "emailVerified": true}),
            true,
        ),
        (&undone, json!({"team": "north"}), true),
        (&undone, json!({"email": "foreign@shop.example"}), false),
    ] {
        caller.patch(&path, &change).await.expect(200);
        assert_eq!(
            verifying.get(&path).await.json()["emailVerified"],
            is_verified,
            "{change}"
        );
    }

    let (database, unused) = (
        database(&postgres).await,
        "orlop_unused() where kind = 'trigger'",
    );
    assert_eq!(count(&database, unused).await, 0);
    server.end(&postgres, 2).await;
    with_mark.end(&postgres, 1).await;
    assert_eq!(count(&database, unused).await, 1);
    execute(&postgres, "alter table \"user\" drop column email_verified").await;
    undone
        .patch(&path, &json!({"email": ADDRESS}))
        .await
        .expect(200);
}
