//! An API with users, access rules, rate limits and GraphQL, behind the edge.

use std::net::SocketAddr;

use anyhow::{Context as _, Result, ensure};
use http::Request;
use k8s_openapi::api::core::v1::Secret;
use kube::api::PostParams;
use orlop_suites::{Response, WAIT_MAX, eventually, fixture, get, in_namespace, send};
use serde_json::{Value, json};

#[tokio::test]
async fn users_see_only_their_own_rows_and_their_limit_holds_over_all_replicas() -> Result<()> {
    in_namespace("protected", async |namespace| {
        let administrator =
            json!({"email": "admin@notes.example", "password": "the first password"});
        let secret = json!({"metadata": {"name": "administrator"}, "stringData": administrator});
        let secret: Secret = serde_json::from_value(secret)?;
        namespace
            .api()
            .create(&PostParams::default(), &secret)
            .await?;
        namespace.start(&fixture("protected-api")?).await?;
        let edge = namespace.edge_address("notes").await?;
        // A node may learn the edge's address later than the application is ready.
        let administrator = eventually(WAIT_MAX, "the administrator logs in", async || {
            token(edge, "login", &administrator).await
        })
        .await?;

        let mut users = Vec::new();
        for name in ["a", "b"] {
            let user = json!({"email": format!("{name}@notes.example"), "password": "long enough"});
            let user = token(edge, "sign-up", &user).await?;
            post(edge, "notes", &user, &json!({"text": name})).await?;
            users.push(user);
        }
        let query = json!({"query": "{ notes(sort: {text: ASC}) { items { text } } }"});
        for (user, expected) in [
            (&users[1], json!([{"text": "b"}])),
            (&administrator, json!([{"text": "a"}, {"text": "b"}])),
        ] {
            let answer = post(edge, "graphql", user, &query).await?;
            ensure!(answer["data"]["notes"]["items"] == expected, "{answer}");
        }
        limits_hold(edge, &users[0]).await
    })
    .await
}

async fn limits_hold(edge: SocketAddr, user: &str) -> Result<()> {
    // The edge sends a request with `Upgrade` over a connection of its own, to any replica.
    let read = async || {
        let request = Request::get("/api/notes").header("authorization", format!("Bearer {user}"));
        send(
            edge,
            request.header("upgrade", "other").body(String::new())?,
        )
        .await
    };
    let mut served = 0;
    for _ in 0..20 {
        let response = eventually(
            WAIT_MAX,
            "the request is counted in the cache",
            async || {
                let response = read().await?;
                ensure!(
                    matches!(response.status.as_u16(), 200 | 429),
                    "{response:?}"
                );
                Ok(response)
            },
        )
        .await?;
        served += usize::from(response.status == 200);
    }
    // A count whose answer came too late has been used up without a response.
    ensure!((1..=6).contains(&served), "{served} requests were served");

    // Each of the two replicas of the edge allows one request.
    let mut statuses = Vec::new();
    for _ in 0..3 {
        statuses.push(get(edge, "/api/openapi.json").await?.status.as_u16());
    }
    ensure!(
        statuses[0] == 200 && statuses.contains(&429),
        "{statuses:?}"
    );
    Ok(())
}

async fn token(edge: SocketAddr, route: &str, user: &Value) -> Result<String> {
    let tokens = post(edge, &format!("auth/{route}"), "", user).await?;
    Ok(tokens["accessToken"]
        .as_str()
        .context("no token")?
        .to_owned())
}

async fn post(edge: SocketAddr, path: &str, token: &str, body: &Value) -> Result<Value> {
    let request = Request::post(format!("/api/{path}"))
        .header("authorization", format!("Bearer {token}"))
        .header("content-type", "application/json");
    let Response { status, body, .. } = send(edge, request.body(body.to_string())?).await?;
    ensure!(status.is_success(), "{path}: {status} {body}");
    Ok(serde_json::from_str(&body)?)
}
