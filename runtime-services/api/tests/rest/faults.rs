use std::time::{Duration, Instant};

use serde_json::json;
use tokio::{io::AsyncWriteExt as _, net::TcpStream};

use crate::{
    support::{postgres::Postgres, until},
    test_server::{TestServer, config, count, database, types},
};

#[tokio::test]
#[ignore = "needs postgresql"]
async fn requests_fail_while_the_database_is_not_available_and_succeed_afterwards() {
    let mut postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let api = server.api;
    let product = json!({"sku": "s", "price": "1"});
    let created = api.post("/api/products", &product).await.expect(201);
    let path = created.header("location");

    postgres.crash();
    let crashed = Instant::now();
    until("requests no longer wait for a new primary", async || {
        let sent = Instant::now();
        let failed = api.get(path).await.expect(503);
        assert_eq!(failed.json()["detail"], "The database is not available.");
        sent.elapsed() < Duration::from_millis(150)
    })
    .await;
    assert!(crashed.elapsed() < Duration::from_secs(15));
    let started = Instant::now();
    for _ in 0..3 {
        let failed = api.get(path).await.expect(503);
        assert_eq!(failed.problem(), "unavailable");
        assert_eq!(failed.header("retry-after"), "1");
    }
    let failed = api
        .post("/api/products", &json!({"sku": "t", "price": "1"}))
        .await;
    failed.expect(503);
    assert!(
        started.elapsed() < Duration::from_secs(5),
        "no request waits for a timeout"
    );
    server.health.get("/readyz").await.expect(200);

    postgres.restart().await;
    let restarted = Instant::now();
    until("the product is read again", async || {
        api.get(path).await.status == 200
    })
    .await;
    assert!(
        restarted.elapsed() < Duration::from_secs(5),
        "{:?}",
        restarted.elapsed()
    );
    assert_eq!(api.get(path).await.expect(200).json(), created.json());
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_api_that_starts_before_its_database_becomes_ready_later() {
    let mut postgres = Postgres::start().await;
    postgres.crash();
    let server = TestServer::start(&postgres, config(types())).await;
    server.health.get("/readyz").await.expect(503);
    postgres.restart().await;
    server.until_ready().await;
    server.api.get("/api/products").await.expect(200);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn the_wait_for_a_locked_row_is_limited() {
    let postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let api = server.api;
    let product = json!({"sku": "s", "price": "1"});
    let created = api.post("/api/products", &product).await.expect(201);
    let mut holder = database(&postgres).await;
    let transaction = holder.transaction().await.unwrap();
    transaction
        .query("select * from product for update", &[])
        .await
        .unwrap();

    let path = created.header("location");
    let failed = api.patch(path, "*", &json!({"price": "2"})).await;
    assert_eq!(failed.expect(503).problem(), "unavailable");
    api.get(path).await.expect(200);
    transaction.rollback().await.unwrap();
    api.patch(path, "*", &json!({"price": "2"}))
        .await
        .expect(200);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_write_of_a_disconnected_client_takes_effect_completely_or_not_at_all() {
    let postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let api = server.api;
    let database = database(&postgres).await;
    let product = json!({"sku": "s", "price": "1"});
    let product = api.post("/api/products", &product).await.expect(201).json();
    for millis in 0..20 {
        let shipment = json!({"product": product["id"]});
        let sent = tokio::spawn(async move { api.post("/api/shipments", &shipment).await });
        // Each delay interrupts the request at another step.
        tokio::time::sleep(Duration::from_millis(millis)).await;
        sent.abort();
    }
    until("no write is in progress", async || {
        let active =
            "pg_stat_activity where application_name = 'orlop-api' and xact_start is not null";
        count(&database, active).await == 0
    })
    .await;
    // One statement, because an interrupted request may still commit.
    let counts = "select (select count(*) from shipment), (select count(*) from orlop_outbox)";
    let counts = database.query_one(counts, &[]).await.unwrap();
    let (shipments, events): (i64, i64) = (counts.get(0), counts.get(1));
    assert_eq!(shipments, events, "one event for each shipment");
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn too_many_requests_are_rejected() {
    let postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let api = server.api;
    // Requests without their body use up all slots.
    let headers = "POST /api/products HTTP/1.1\r\nhost: api\r\n\
                   content-type: application/json\r\ncontent-length: 9\r\n\r\n";
    let mut held = Vec::new();
    for _ in 0..256 {
        let mut stream = TcpStream::connect(api.0).await.unwrap();
        stream.write_all(headers.as_bytes()).await.unwrap();
        held.push(stream);
    }
    until("no slot is left", async || {
        let answer = api.get("/api/products").await;
        assert!(answer.status == 200 || answer.status == 503, "{answer:?}");
        answer.status == 503 && answer.header("retry-after") == "1"
    })
    .await;
    drop(held);
    until("requests are served again", async || {
        api.get("/api/products").await.status == 200
    })
    .await;
}
