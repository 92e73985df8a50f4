//! The API's own users.

use std::collections::BTreeSet;

use futures::{StreamExt as _, future::join_all, stream};
use serde_json::{Value, json};

use crate::{
    client::{Answer, Client},
    support::{postgres::Postgres, until},
    test_server::{ADMINISTRATOR, TestServer, count, database, execute, protected},
    user::User,
};

const EMAIL: &str = "a@shop.example";
const PASSWORD: &str = "pässword 🔑";

async fn start(postgres: &Postgres) -> TestServer {
    TestServer::ready(postgres, None, protected(&json!({}))).await
}

async fn sign_up(api: Client) -> Value {
    let user = json!({"email": EMAIL, "password": PASSWORD});
    api.post("/api/auth/sign-up", &user)
        .await
        .expect(201)
        .json()
}

async fn log_in(api: Client, email: &str, password: &str) -> Answer {
    api.post(
        "/api/auth/login",
        &json!({"email": email, "password": password}),
    )
    .await
}

async fn refresh(api: Client, tokens: &Value) -> Answer {
    api.post(
        "/api/auth/refresh",
        &json!({"refreshToken": tokens["refreshToken"]}),
    )
    .await
}

/// Lets the time pass in which a refresh can be repeated.
async fn end_grace(postgres: &Postgres) {
    execute(
        postgres,
        "update orlop_sessions set rotated_at = rotated_at - interval '121 s'",
    )
    .await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_user_signs_up_and_gets_a_role_only_from_an_administrator() {
    let postgres = Postgres::start().await;
    let (first, second) = tokio::join!(start(&postgres), start(&postgres));
    let api = first.api;
    for (user, status) in [
        (
            json!({"email": EMAIL, "password": PASSWORD, "role": "admin"}),
            403,
        ),
        (
            json!({"email": EMAIL, "password": PASSWORD, "team": "a"}),
            403,
        ),
        (json!({"email": EMAIL, "password": "short"}), 422),
        (
            json!({"email": " ADMIN@shop.example", "password": PASSWORD}),
            409,
        ),
    ] {
        api.post("/api/auth/sign-up", &user).await.expect(status);
    }
    let tokens = sign_up(api).await;
    let (user, path) = (
        User::of(second.api, &tokens),
        format!("/users/{}", tokens["user"].as_str().unwrap()),
    );
    let own = user.get("/users").await.expect(200).json();
    assert_eq!(
        (
            own["items"].as_array().unwrap().len(),
            &own["items"][0]["role"]
        ),
        (1, &json!("customer"))
    );
    user.patch(&path, &json!({"role": "admin"}))
        .await
        .expect(403);
    user.post("/products", &json!({"name": "a"}))
        .await
        .expect(403);

    let administrator = User::administrator(api).await;
    administrator
        .patch(&path, &json!({"role": "staff", "team": "a"}))
        .await
        .expect(200);
    let staff = User::of(api, &refresh(second.api, &tokens).await.expect(200).json());
    staff
        .post("/products", &json!({"name": "a"}))
        .await
        .expect(201);

    log_in(api, "A@Shop.Example ", PASSWORD).await.expect(200);
    let [wrong, unknown] = [
        log_in(api, EMAIL, "another one").await,
        log_in(api, "b\0", PASSWORD).await,
    ];
    assert_eq!(
        wrong.expect(401).json()["detail"],
        unknown.expect(401).json()["detail"]
    );
    let hashes = "orlop_passwords where hash like '$argon2id$v=19$m=19456,t=2,p=1$%'";
    assert_eq!(count(&database(&postgres).await, hashes).await, 2);

    administrator
        .send("DELETE", &path, &[("if-match", "*")], &Value::Null)
        .await
        .expect(204);
    refresh(api, &tokens).await.expect(401);
    log_in(api, EMAIL, PASSWORD).await.expect(401);
    let _third = start(&postgres).await;
    let database = database(&postgres).await;
    until("the password of the deleted user is gone", async || {
        count(&database, hashes).await == 1
    })
    .await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_user_with_the_address_of_the_administrator_is_not_promoted() {
    let postgres = Postgres::start().await;
    let early = TestServer::ready(
        &postgres,
        None,
        protected(&json!({"auth": {"users": "User", "signUp": true}})),
    )
    .await;
    let user = json!({"email": ADMINISTRATOR.0, "password": PASSWORD});
    early.api.post("/api/auth/sign-up", &user).await.expect(201);
    let server = start(&postgres).await;
    log_in(server.api, ADMINISTRATOR.0, ADMINISTRATOR.1)
        .await
        .expect(401);
    assert_eq!(
        count(&database(&postgres).await, "\"user\" where role = 'admin'").await,
        0
    );

    let closed = TestServer::ready(
        &postgres,
        None,
        protected(&json!({"auth": {"users": "User"}})),
    )
    .await;
    closed
        .api
        .post("/api/auth/sign-up", &user)
        .await
        .expect(404);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql"]
async fn a_thousand_simultaneous_refreshes_sign_nobody_out() {
    let postgres = Postgres::start().await;
    let servers = [start(&postgres).await, start(&postgres).await];
    let mut tokens = sign_up(servers[0].api).await;
    // A replica takes 256 requests at once. Every other tab uses its new token right away.
    let tabs = stream::iter(0..1000).map(|tab: usize| {
        let (api, tokens) = (servers[tab % 2].api, &tokens);
        async move {
            let next = refresh(api, tokens).await.expect(200).json();
            if tab % 4 < 2 {
                next
            } else {
                refresh(api, &next).await.expect(200).json()
            }
        }
    });
    let mut answers: Vec<Value> = tabs.buffer_unordered(100).collect().await;
    let distinct: BTreeSet<_> = answers
        .iter()
        .map(|it| it["refreshToken"].to_string())
        .collect();
    assert_eq!(distinct.len(), 1);
    assert_ne!(answers[0]["refreshToken"], tokens["refreshToken"]);

    end_grace(&postgres).await;
    tokens = refresh(servers[1].api, &answers.remove(0))
        .await
        .expect(200)
        .json();
    User::of(servers[0].api, &tokens)
        .get("/users")
        .await
        .expect(200);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn each_old_refresh_token_ends_its_session_and_no_other() {
    let postgres = Postgres::start().await;
    let server = start(&postgres).await;
    let (api, bystander) = (server.api, sign_up(server.api).await);
    for reused in 0..4 {
        let mut family = vec![log_in(api, EMAIL, PASSWORD).await.expect(200).json()];
        for _ in 0..4 {
            family.push(
                refresh(api, family.last().unwrap())
                    .await
                    .expect(200)
                    .json(),
            );
            end_grace(&postgres).await;
        }
        assert_eq!(
            refresh(api, &family[reused]).await.expect(401).problem(),
            "session-ended"
        );
        refresh(api, family.last().unwrap()).await.expect(401);
    }
    assert_eq!(
        server
            .counter("orlop_api_reused_refresh_tokens_total")
            .await,
        4
    );

    // A token that the API has not issued cannot end the session that it names.
    let mut forged = bystander["refreshToken"].as_str().unwrap().to_owned();
    forged.replace_range(28..29, "B");
    refresh(api, &json!({"refreshToken": forged}))
        .await
        .expect(401);
    let next = refresh(api, &bystander).await.expect(200).json();
    api.post(
        "/api/auth/logout",
        &json!({"refreshToken": next["refreshToken"]}),
    )
    .await
    .expect(204);
    refresh(api, &next).await.expect(401);

    let idle = log_in(api, EMAIL, PASSWORD).await.expect(200).json();
    execute(&postgres, "update orlop_sessions set expires_at = now()").await;
    refresh(api, &idle).await.expect(401);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_new_password_ends_the_other_sessions() {
    let postgres = Postgres::start().await;
    let server = start(&postgres).await;
    let (api, here) = (server.api, sign_up(server.api).await);
    let elsewhere = log_in(api, EMAIL, PASSWORD).await.expect(200).json();
    let (user, path) = (User::of(api, &here), "/auth/password");
    let change = json!({"currentPassword": PASSWORD, "password": "the second one"});
    User::anonymous(api).post(path, &change).await.expect(401);
    user.post(
        path,
        &json!({"currentPassword": "a guess", "password": "the second one"}),
    )
    .await
    .expect(401);
    user.post(path, &change).await.expect(204);
    log_in(api, EMAIL, PASSWORD).await.expect(401);
    refresh(api, &elsewhere).await.expect(401);
    let here = refresh(api, &here).await.expect(200).json();

    let reset = json!({"user": here["user"], "password": "the third one"});
    user.post(path, &reset).await.expect(403);
    User::administrator(api)
        .await
        .post(path, &reset)
        .await
        .expect(204);
    refresh(api, &here).await.expect(401);
    log_in(api, EMAIL, "the third one").await.expect(200);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn the_cookie_is_hidden_from_scripts_and_useless_to_other_sites() {
    let postgres = Postgres::start().await;
    let server = start(&postgres).await;
    let (api, user) = (
        server.api,
        json!({"email": EMAIL, "password": PASSWORD, "cookie": true}),
    );
    let answer = api.post("/api/auth/sign-up", &user).await.expect(201);
    assert_eq!(
        (
            answer.json().get("refreshToken"),
            answer.header("cache-control")
        ),
        (None, "no-store")
    );
    let (cookie, attributes) = answer.header("set-cookie").split_once("; ").unwrap();
    assert_eq!(
        attributes,
        "Path=/api/auth; Max-Age=2592000; HttpOnly; Secure; SameSite=Strict"
    );
    let cookies = format!("name=é; {cookie}");
    let cookie = ("cookie", cookies.as_str());

    api.send("GET", "/api/users", &[cookie], "")
        .await
        .expect(401);
    for path in ["/api/auth/refresh", "/api/auth/logout"] {
        api.send("GET", path, &[cookie], "").await.expect(405);
        api.send(
            "POST",
            path,
            &[cookie, ("content-type", "text/plain")],
            "{}",
        )
        .await
        .expect(415);
        api.post_with(
            path,
            &[cookie, ("sec-fetch-site", "cross-site")],
            &json!({}),
        )
        .await
        .expect(403);
    }
    let headers = [cookie, ("authorization", "Bearer expired")];
    let next = api
        .post_with("/api/auth/refresh", &headers, &json!({}))
        .await
        .expect(200);
    assert_eq!(next.json().get("refreshToken"), None);
    assert_ne!(next.header("set-cookie"), answer.header("set-cookie"));
    let ended = api
        .post_with("/api/auth/logout", &[cookie], &json!({}))
        .await
        .expect(204);
    assert!(ended.header("set-cookie").contains("Max-Age=0"));
    api.post_with("/api/auth/refresh", &[cookie], &json!({}))
        .await
        .expect(401);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn guesses_are_throttled_over_all_replicas_without_locking_the_user_out() {
    let postgres = Postgres::start().await;
    let servers = [start(&postgres).await, start(&postgres).await];
    sign_up(servers[0].api).await;
    let from = async |replica: usize, client: &str, password: &str| {
        let (headers, login) = (
            [("x-forwarded-for", client)],
            json!({"email": EMAIL, "password": password}),
        );
        servers[replica % 2]
            .api
            .post_with("/api/auth/login", &headers, &login)
            .await
    };
    let guesses = join_all((0..120).map(|at| from(at, "192.0.2.1", "a guess"))).await;
    let checked = guesses.iter().filter(|it| it.status == 401).count();
    assert_eq!(
        (
            checked,
            guesses.iter().filter(|it| it.status == 429).count()
        ),
        (10, 110)
    );
    let refused = from(0, "198.51.100.1, 192.0.2.1", PASSWORD)
        .await
        .expect(429);
    assert!((800..=900).contains(&refused.header("retry-after").parse().unwrap()));
    for _ in 0..11 {
        from(0, "192.0.2.2", PASSWORD).await.expect(200);
    }
    execute(&postgres, "update orlop_login_failures set ends_at = now()").await;
    from(1, "192.0.2.1", PASSWORD).await.expect(200);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn simultaneous_logins_with_the_right_password_are_no_failures() {
    let postgres = Postgres::start().await;
    let servers = [start(&postgres).await, start(&postgres).await];
    sign_up(servers[0].api).await;
    for _ in 0..9 {
        log_in(servers[0].api, EMAIL, "a guess").await.expect(401);
    }
    let logins = (0..12).map(|at| log_in(servers[at % 2].api, EMAIL, PASSWORD));
    for answer in join_all(logins).await {
        answer.expect(200);
    }
    // They have neither added a failure nor removed one.
    log_in(servers[0].api, EMAIL, "a guess").await.expect(401);
    log_in(servers[1].api, EMAIL, PASSWORD).await.expect(429);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_signing_key_is_published_before_and_after_its_use() {
    let postgres = Postgres::start().await;
    let ids = async |server: &TestServer| -> Vec<Value> {
        let keys = server
            .api
            .get("/api/auth/jwks.json")
            .await
            .expect(200)
            .json();
        let keys = keys["keys"].as_array().unwrap();
        assert!(keys.iter().all(|key| key.get("d").is_none()));
        keys.iter().map(|key| key["kid"].clone()).collect()
    };
    let old = start(&postgres).await;
    let (before, tokens) = (ids(&old).await, sign_up(old.api).await);
    // A period passes.
    execute(&postgres, "update orlop_signing_keys set period = -period; update orlop_signing_keys set period = -period - 1").await;
    let new = start(&postgres).await;
    let after = ids(&new).await;
    assert_eq!((before.len(), &after[after.len() - 2]), (2, &before[1]));
    // A replica that has not read the keys again accepts the tokens of the new period.
    let next = refresh(new.api, &tokens).await.expect(200).json();
    User::of(old.api, &next).get("/users").await.expect(200);

    execute(&postgres, "delete from orlop_signing_keys").await;
    let fresh = start(&postgres).await;
    User::of(fresh.api, &next).get("/users").await.expect(401);
    let last = refresh(fresh.api, &next).await.expect(200).json();
    until("all replicas have the new keys", async || {
        User::of(old.api, &last).get("/users").await.status == 200
    })
    .await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_token_that_was_accepted_is_refused_after_its_end() {
    let postgres = Postgres::start().await;
    let auth = json!({"users": "User", "signUp": true, "accessTtl": "2s"});
    let server = TestServer::ready(&postgres, None, protected(&json!({"auth": auth}))).await;
    let (tokens, mut user) = (sign_up(server.api).await, User::anonymous(server.api));
    until("a token is accepted", async || {
        user = User::of(server.api, &refresh(server.api, &tokens).await.json());
        user.get("/users").await.status == 200
    })
    .await;
    let end = jiff::Timestamp::now().as_second() + 3;
    until("the token has expired", async || {
        jiff::Timestamp::now().as_second() >= end
    })
    .await;
    assert_eq!(
        user.get("/users").await.expect(401).json()["detail"],
        "The token has expired."
    );
}
