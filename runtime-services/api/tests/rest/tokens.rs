//! Tokens of external issuers.

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use futures::future::join_all;
use ring::hmac;
use serde_json::json;

use crate::{
    issuer::{Issuer, jwk, sign, unsigned},
    support::{postgres::Postgres, until},
    test_server::{TestServer, protected},
    user::User,
};

async fn start(issuer: &Issuer) -> (Postgres, TestServer) {
    let postgres = Postgres::start().await;
    let server =
        TestServer::ready(&postgres, None, protected(&json!({"auth": issuer.auth()}))).await;
    (postgres, server)
}

async fn status(server: &TestServer, token: &str) -> u16 {
    User::with(server.api, token)
        .get("/users")
        .await
        .status
        .as_u16()
}

/// The access tokens of Amazon Cognito have `client_id` in place of `aud`, and its ID tokens have only `aud`.
#[tokio::test]
#[ignore = "needs postgresql"]
async fn the_audience_can_be_in_another_claim() {
    let (postgres, issuer) = (Postgres::start().await, Issuer::start().await);
    let mut auth = issuer.auth();
    auth["issuers"][0]["audienceClaim"] = json!("client_id");
    let server = TestServer::ready(&postgres, None, protected(&json!({"auth": auth}))).await;
    for (claims, expected) in [
        (json!({"aud": null, "client_id": "shop"}), 200),
        (
            json!({"aud": "https://other.example", "client_id": ["shop"]}),
            200,
        ),
        (json!({"aud": null, "client_id": "other"}), 401),
        (json!({"aud": "shop"}), 401),
        (json!({"aud": null, "client_id": "shop", "exp": 1}), 401),
    ] {
        assert_eq!(
            status(&server, &issuer.token(&claims)).await,
            expected,
            "{claims}"
        );
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn expired_unsigned_wrongly_signed_and_foreign_tokens_are_refused() {
    let issuer = Issuer::start().await;
    let (_postgres, server) = start(&issuer).await;
    let (valid, claims) = (issuer.token(&json!({})), issuer.claims(&json!({})));
    assert_eq!(status(&server, &valid).await, 200);

    let now = jiff::Timestamp::now().as_second();
    let mut refused = Vec::from(
        [
            json!({"exp": now - 60}),
            json!({"exp": null}),
            json!({"exp": "99999999999"}),
            json!({"nbf": now + 600}),
            json!({"aud": "other"}),
            json!({"aud": []}),
            json!({"aud": null}),
            json!({"iss": "https://other.example"}),
            json!({"iss": null}),
            json!({"sub": null}),
            json!({"sub": ""}),
        ]
        .map(|changes| issuer.token(&changes)),
    );
    let with_secret = |header| {
        let content = unsigned(&header, &claims);
        let tag = hmac::sign(
            &hmac::Key::new(hmac::HMAC_SHA256, &[0; 3]),
            content.as_bytes(),
        );
        format!("{content}.{}", URL_SAFE_NO_PAD.encode(tag))
    };
    let (header, promoted) = (
        json!({"alg": "EdDSA", "kid": "1"}),
        issuer.claims(&json!({"roles": ["admin"]})),
    );
    refused.extend([
        format!("{}.", unsigned(&json!({"alg": "none"}), &claims)),
        format!("{}.", unsigned(&header, &claims)),
        format!(
            "{}.{}",
            unsigned(&header, &promoted),
            valid.rsplit('.').next().unwrap()
        ),
        with_secret(json!({"alg": "HS256", "kid": "shared"})),
        sign(1, &json!({"alg": "ES256", "kid": "1"}), &claims),
        sign(
            1,
            &json!({"alg": "EdDSA", "kid": "1", "crit": ["x"], "x": 1}),
            &claims,
        ),
        sign(2, &header, &claims),
        sign(2, &json!({"alg": "EdDSA", "jwk": jwk(2)}), &claims),
        issuer.token_of(2, &json!({})),
        issuer.token(&json!({"padding": "a".repeat(20_000)})),
        "a.b.c".to_owned(),
    ]);
    for (at, token) in refused.iter().enumerate() {
        // Everybody can read products, but a client must learn that its token is refused.
        let answer = User::with(server.api, token).get("/products").await;
        assert_eq!((at, answer.status.as_u16()), (at, 401));
        assert_eq!(answer.problem(), "invalid-token");
        assert_eq!(
            answer.header("www-authenticate"),
            "Bearer error=\"invalid_token\""
        );
    }

    // The issuer's clock may be a little ahead, and some issuers name no key.
    assert_eq!(
        status(
            &server,
            &issuer.token(&json!({"nbf": now + 5, "aud": "shop"}))
        )
        .await,
        200
    );
    assert_eq!(
        status(&server, &sign(1, &json!({"alg": "EdDSA"}), &claims)).await,
        200
    );
    let of_proxy = [("authorization", "Basic YTpi")];
    server
        .api
        .send("GET", "/api/products", &of_proxy, "")
        .await
        .expect(200);
    let missing = server
        .api
        .send("GET", "/api/users", &of_proxy, "")
        .await
        .expect(401);
    assert_eq!(missing.problem(), "token-missing");
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn keys_follow_the_issuer_and_outlast_its_failures() {
    let issuer = Issuer::start().await;
    issuer.publish(None);
    let (_postgres, server) = start(&issuer).await;
    server.api.get("/api/products").await.expect(200);
    // Status 401 would sign the user out.
    assert_eq!(status(&server, &issuer.token(&json!({}))).await, 503);

    for key in [1, 2] {
        issuer.publish(Some(&[key]));
        let token = issuer.token_of(key, &json!({}));
        until("the new key is known", async || {
            status(&server, &token).await == 200
        })
        .await;
    }
    assert_eq!(
        status(&server, &issuer.token_of(1, &json!({"sub": "late"}))).await,
        401
    );

    issuer.publish(None);
    let unknown = issuer.token_of(3, &json!({}));
    until("a read of the keys fails", async || {
        status(&server, &unknown).await == 503
    })
    .await;
    assert_eq!(
        status(&server, &issuer.token_of(2, &json!({"sub": "new"}))).await,
        200
    );
    assert!(
        server
            .counter("orlop_api_issuer_failures_total{issuer=\"company\"}")
            .await
            >= 2
    );

    let (before, started) = (issuer.server.received().len(), std::time::Instant::now());
    let invented: Vec<_> = (100..200)
        .map(|key| issuer.token_of(key, &json!({})))
        .collect();
    join_all(invented.iter().map(|token| status(&server, token))).await;
    let reads = (issuer.server.received().len() - before) as u64;
    assert!(
        reads <= 1 + started.elapsed().as_secs(),
        "unknown keys caused {reads} reads"
    );
}
