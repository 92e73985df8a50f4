//! Databases and clients of the released commits.

use orlop_contract::api::{ApiConfig, CacheClass};
use serde_json::json;

use crate::{
    cached::until_hit,
    migrations::long_text,
    support::{postgres::Postgres, redis::Redis},
    test_server::{TestServer, config, count, database, execute},
};

const PRODUCT: &str = "/api/products/01980000-0000-7000-8000-000000000001";

fn settings() -> ApiConfig {
    let mut settings = config(json!([{
        "name": "Product",
        "fields": [{"name": "name", "type": "Text"}],
        "indexes": [{"name": "name", "fields": ["name"], "kind": "Unique"}],
        "access": [{"name": "all", "roles": ["anonymous"], "allow": ["Read", "Write"]}],
        "cache": {"class": "product"},
        "events": [{"name": "created", "when": "Created", "publish": {"queue": "products"}}],
    }]));
    settings.cache_classes = vec![CacheClass {
        name: "product".into(),
        prefix: "product:".into(),
        ttl_seconds: 300,
    }];
    settings
}

async fn first_release() -> Postgres {
    let postgres = Postgres::start().await;
    let database = database(&postgres).await;
    database
        .batch_execute(include_str!("../fixtures/first-release.sql"))
        .await
        .unwrap();
    postgres
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn stored_responses_and_events_are_kept_and_nothing_runs_twice() {
    let postgres = first_release().await;
    let database = database(&postgres).await;
    let migrated_at = async || {
        let select = "select migrated_at::text from orlop_catalogue";
        let row = database.query_one(select, &[]).await.unwrap();
        row.get::<_, String>(0)
    };
    let server = TestServer::start(&postgres, settings()).await;
    server.until_ready().await;
    let first_start = migrated_at().await;
    let restarted = TestServer::start(&postgres, settings()).await;
    restarted.until_ready().await;
    assert_eq!(migrated_at().await, first_start);

    let key = [("idempotency-key", "order-1")];
    let repeated = server
        .api
        .post_with("/api/products", &key, &json!({"name": "rope"}))
        .await
        .expect(201);
    assert_eq!(repeated.header("location"), PRODUCT);
    assert_eq!(repeated.header("etag"), "\"1-0123456789abcdef\"");
    assert_eq!(repeated.json()["name"], "rope");
    assert_eq!(count(&database, "product").await, 1);
    assert_eq!(count(&database, "orlop_outbox").await, 1);
}

/// The first release indexed whole texts, so it could not store long ones.
#[tokio::test]
#[ignore = "needs postgresql"]
async fn long_texts_can_be_stored_and_stay_unique() {
    let postgres = first_release().await;
    let database = database(&postgres).await;
    let server = TestServer::start(&postgres, settings()).await;
    server.until_ready().await;
    let replaced = "pg_indexes where schemaname = 'shop' and indexname = 'product_name_key'";
    assert_eq!(
        count(&database, replaced).await,
        1,
        "the old revision may still use the index"
    );
    let api = server.api;
    let text = long_text(1000);
    for name in ["rope", &text] {
        let product = json!({"name": name});
        if name != "rope" {
            api.post("/api/products", &product).await.expect(201);
            assert_eq!(count(&database, replaced).await, 0);
        }
        let duplicate = api.post("/api/products", &product).await.expect(409);
        assert_eq!(
            duplicate.json()["detail"],
            "Another Product has the same name."
        );
    }
    let duplicate = api.post("/api/products", &json!({"name": "rope"})).await;
    duplicate.expect(409);
}

#[tokio::test]
#[ignore = "needs postgresql and redis-server"]
async fn the_cache_is_used_again_although_nothing_is_written() {
    let (postgres, redis) = (first_release().await, Redis::start().await);
    let server = TestServer::start_with(&postgres.url(), Some(&redis), settings()).await;
    server.until_ready().await;
    until_hit(server.api, PRODUCT).await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_api_without_auth_answers_as_the_released_ones_do() {
    let postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let (api, product) = (server.api, json!({"sku": "a", "price": "1"}));
    let created = api.post("/api/products", &product).await.expect(201);
    // Its clients may send a token that is meant for a proxy.
    let token = [("authorization", "Bearer of another system")];
    let read = api
        .send("GET", created.header("location"), &token, "")
        .await
        .expect(200);
    let headers = ["cache-control", "vary"].map(|name| read.header(name));
    assert_eq!(headers, ["no-cache", ""]);
    // All released commits return this tag.
    let (path, tag) = (created.header("location"), "\"1-a24175bbcc362900\"");
    let unchanged = api
        .send("GET", path, &[("if-none-match", tag)], "")
        .await
        .expect(304);
    assert_eq!(unchanged.header("etag"), tag);
    api.patch(path, tag, &json!({"price": "2"}))
        .await
        .expect(200);
    api.send("GET", path, &[("if-none-match", tag)], "")
        .await
        .expect(200);
    api.get("/api/secrets").await.expect(403);

    // Nobody reads this type, but its objects can be referred to.
    let secret = "01980000-0000-7000-8000-000000000002";
    execute(
        &postgres,
        &format!("insert into secret (id, text) values ('{secret}', '')"),
    )
    .await;
    let shipment = json!({"product": created.json()["id"], "secret": secret});
    api.post("/api/shipments", &shipment).await.expect(201);
}
