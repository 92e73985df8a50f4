//! Fields of GraphQL that other services answer.

use axum::response::{IntoResponse as _, Response};
use http::StatusCode;
use serde_json::{Value, json};

use crate::{
    support::{
        mock::{Mock, Received},
        postgres::Postgres,
    },
    test_server::{TestServer, execute, protected},
    user::{User, code},
};

/// Answers by the name of the field.
fn service(request: &Received, _: usize) -> Response {
    let body: Value = serde_json::from_slice(request.body()).unwrap();
    let each = |value: fn(&Value) -> Value| {
        body["objects"]
            .as_array()
            .unwrap()
            .iter()
            .map(value)
            .collect()
    };
    let values: Value = match body["field"].as_str().unwrap() {
        "reviews" => each(|it| json!([{"text": it["name"], "stars": 5, "undeclared": 1}, {}])),
        "score" => each(|it| {
            if it["name"] == "p1" {
                json!("high")
            } else {
                json!(0.5)
            }
        }),
        "short" => json!([]),
        _ => return (StatusCode::INTERNAL_SERVER_ERROR, "a detail of the service").into_response(),
    };
    json!({"values": values}).to_string().into_response()
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn services_answer_in_batches_and_fail_only_their_own_fields() {
    let (postgres, fast, slow) = (
        Postgres::start().await,
        Mock::start(service).await,
        Mock::start(service).await,
    );
    let remote = json!({"service": "fast", "path": "/fields", "timeout": "10s"});
    let members = json!([{"name": "text", "type": "Text"}, {"name": "stars", "type": "Int"}]);
    let fields = json!([
        {"of": "Product", "name": "reviews", "list": true, "fields": members, "send": ["name"], "remote": remote},
        {"of": "Product", "name": "score", "type": "Float", "send": ["name"], "remote": remote},
        {"of": "Product", "name": "short", "type": "Int", "remote": remote},
        {"of": "Product", "name": "broken", "type": "Json", "readRoles": ["admin"], "remote": remote},
        {"of": "Product", "name": "margin", "type": "Int", "send": ["cost"], "remote": remote},
        {"of": "Product", "name": "late", "type": "Int", "remote": {"service": "slow", "path": "/", "timeout": "100ms"}},
    ]);
    let services = json!({"fast": format!("http://{}", fast.address), "slow": format!("http://{}", slow.address)});
    let server = TestServer::ready(
        &postgres,
        None,
        protected(&json!({"graphql": {"fields": fields}, "services": services})),
    )
    .await;
    let rows = "insert into product (id, name) select gen_random_uuid(), 'p' || n from generate_series(1, 250) n";
    execute(&postgres, rows).await;
    let user = User::administrator(server.api).await;

    let page = |order: &str| {
        format!(
            "{order}: products(limit: 200, sort: {{name: {order}}}) {{ items {{ name reviews {{ t: text stars __typename }} }} }}"
        )
    };
    let data = user
        .data(&format!("{{ {} {} }}", page("ASC"), page("DESC")))
        .await;
    for product in ["ASC", "DESC"]
        .iter()
        .flat_map(|it| data[it]["items"].as_array().unwrap())
    {
        let reviews = json!([
            {"t": product["name"], "stars": 5, "__typename": "ProductReviews"},
            {"t": null, "stars": null, "__typename": "ProductReviews"},
        ]);
        assert_eq!(product["reviews"], reviews);
    }
    let received = fast.received();
    let bodies = received
        .iter()
        .map(|it| serde_json::from_slice::<Value>(it.body()).unwrap());
    let mut sizes: Vec<_> = bodies
        .map(|it| it["objects"].as_array().unwrap().len())
        .collect();
    sizes.sort_unstable();
    assert_eq!(sizes, [50, 200]);
    assert_eq!(
        received[0].headers()["authorization"],
        format!("Bearer {}", user.token.as_ref().unwrap())
    );
    assert!(received[0].headers().contains_key("traceparent"));

    let _stalled = slow.gate.write().await;
    let query =
        "{ products(limit: 2, sort: {name: ASC}) { items { score short broken late name } } }";
    let response = user.graphql(query, &Value::Null).await;
    let product = |name: &str, score: Option<f64>| json!({"name": name, "score": score, "short": null, "broken": null, "late": null});
    assert_eq!(
        response["data"]["products"]["items"],
        json!([product("p1", None), product("p10", Some(0.5))])
    );
    assert_eq!(response["errors"].as_array().unwrap().len(), 7);
    assert_eq!(
        (code(&response), &response["errors"][0]["path"]),
        ("SERVICE_FAILED", &json!(["products", "items", 0, "score"]))
    );
    assert!(!response.to_string().contains("a detail"));

    // A service could show what it was sent.
    for field in ["broken", "margin"] {
        let query = format!("{{ products {{ items {{ {field} }} }} }}");
        assert_eq!(
            code(
                &User::anonymous(server.api)
                    .graphql(&query, &Value::Null)
                    .await
            ),
            "TOKEN_MISSING"
        );
    }
}
