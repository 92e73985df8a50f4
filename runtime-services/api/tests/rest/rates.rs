//! Limits on the rate and the size of requests.

use serde_json::{Value, json};

use crate::{
    issuer::Issuer,
    support::{postgres::Postgres, redis::Redis, until},
    test_server::{TestServer, protected},
    user::User,
};

#[tokio::test]
#[ignore = "needs postgresql and redis-server"]
async fn each_rate_counts_its_own_requests_and_says_what_is_left() {
    let (postgres, redis, issuer) = (
        Postgres::start().await,
        Redis::start().await,
        Issuer::start().await,
    );
    let rates = json!([
        {"name": "all", "requests": 5, "window": "1h", "per": "Route", "path": "/users", "methods": ["GET"]},
        {"name": "user", "requests": 2, "window": "10m", "per": "User", "path": "/users/"},
        {"name": "client", "requests": 1, "window": "1h", "path": "/products"},
        {"name": "short", "requests": 1, "window": "1s", "path": "/openapi.json"},
    ]);
    let settings = protected(&json!({"auth": issuer.auth(), "limits": {"rates": rates}}));
    let server = TestServer::ready(&postgres, Some(&redis), settings).await;
    let user = |name: &str| User::with(server.api, &issuer.token(&json!({"sub": name})));

    let first = user("a").get("/users").await.expect(200);
    let values = |name| {
        first
            .headers
            .get_all(name)
            .iter()
            .map(|it| it.to_str().unwrap())
            .collect::<Vec<_>>()
    };
    assert_eq!(
        values("ratelimit-policy"),
        ["\"user\";q=2;w=600", "\"all\";q=5;w=3600"]
    );
    assert_eq!(
        values("ratelimit"),
        ["\"user\";r=1;t=600", "\"all\";r=4;t=3600"]
    );
    user("a").get("/users/count").await.expect(200);
    for _ in 0..5 {
        let refused = user("a").get("/users").await.expect(429);
        assert_eq!(
            refused.header("ratelimit"),
            format!("\"user\";r=0;t={}", refused.header("retry-after"))
        );
    }
    // The refused requests have used nothing of what all share.
    for (name, status) in [("b", 200), ("b", 200), ("c", 200), ("c", 429)] {
        user(name).get("/users").await.expect(status);
    }
    user("d").post("/users", &json!({})).await.expect(403);
    assert_eq!(
        server
            .counter("orlop_api_limited_requests_total{limit=\"user\"}")
            .await,
        5
    );

    let forged = User::with(server.api, "not a token");
    for (client, status) in [
        ("192.0.2.1", 401),
        ("198.51.100.1, 192.0.2.1", 429),
        ("192.0.2.2", 401),
    ] {
        forged
            .send(
                "GET",
                "/products",
                &[("x-forwarded-for", client)],
                &Value::Null,
            )
            .await
            .expect(status);
    }
    for status in [429, 200] {
        until("a window is used up, or ends", async || {
            server.api.get("/api/openapi.json").await.status == status
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "needs postgresql and redis-server"]
async fn without_the_cache_a_replica_does_what_is_declared() {
    let (postgres, mut redis) = (Postgres::start().await, Redis::start().await);
    let mut servers = Vec::new();
    for behaviour in ["Local", "Allow", "Refuse"] {
        let rates = json!([{"name": "a", "requests": 2, "window": "1h", "path": "/products"}]);
        let settings = protected(&json!({"limits": {"rates": rates, "withoutCache": behaviour}}));
        servers.push(TestServer::ready(&postgres, Some(&redis), settings).await);
    }
    for (server, status) in servers.iter().zip([200, 200, 429]) {
        server.api.get("/api/products").await.expect(status);
    }
    redis.kill();
    for (server, statuses) in servers.iter().zip([[200, 200, 429], [200; 3], [503; 3]]) {
        for status in statuses {
            server.api.get("/api/products").await.expect(status);
        }
        server.api.get("/api/openapi.json").await.expect(200);
        assert_eq!(
            server.counter("orlop_api_rate_cache_failures_total").await,
            3
        );
    }
    redis.restart().await;
    until("the shared count applies again", async || {
        servers[1].api.get("/api/products").await.status == 429
    })
    .await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn declared_bounds_apply_to_rest_too() {
    let postgres = Postgres::start().await;
    let limits = json!({"depth": 1, "cost": 500, "bodyBytes": 1024});
    let server = TestServer::ready(&postgres, None, protected(&json!({"limits": limits}))).await;
    let user = User::administrator(server.api).await;
    user.get("/orders?include=items&limit=2").await.expect(200);
    assert_eq!(
        user.get("/orders?include=items&limit=3")
            .await
            .expect(400)
            .problem(),
        "too-complex"
    );
    user.get("/orders?include=items.product&limit=1")
        .await
        .expect(400);
    user.post("/graphql", &json!({"query": " ".repeat(1024)}))
        .await
        .expect(413);
}
