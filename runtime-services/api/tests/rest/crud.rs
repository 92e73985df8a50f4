use serde_json::json;

use crate::{
    support::postgres::Postgres,
    test_server::{TestServer, count, database},
};

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_object_can_be_created_read_updated_and_deleted() {
    let postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let api = server.api;

    let body = json!({"sku": "s-1", "price": "19.90", "released": "2026-01-31T12:00:00+01:00"});
    let created = api.post("/api/products", &body).await.expect(201);
    let product = created.json();
    let path = created.header("location");
    assert_eq!(
        path,
        format!("/api/products/{}", product["id"].as_str().unwrap())
    );
    assert_eq!(product["version"], 1);
    assert_eq!(product["price"], "19.9");
    assert_eq!(product["stock"], 2);
    assert_eq!(product["note"], json!(null));
    assert_eq!(product["released"], "2026-01-31T11:00:00.000000Z");

    let read = api.get(path).await.expect(200);
    assert_eq!(read.json(), product);
    let tag = read.header("etag");
    assert_eq!(tag, created.header("etag"));
    let again = api.send("GET", path, &[("if-none-match", tag)], "").await;
    assert!(again.expect(304).body.is_empty());

    let changed = api
        .patch(path, tag, &json!({"note": "new"}))
        .await
        .expect(200);
    assert_eq!(changed.json()["note"], "new");
    assert_eq!(changed.json()["sku"], "s-1");
    assert_eq!(changed.json()["version"], 2);
    assert_ne!(changed.header("etag"), tag);
    assert_eq!(api.get(path).await.expect(200).json(), changed.json());

    let outdated = api.delete(path, tag).await.expect(412);
    assert_eq!(outdated.problem(), "changed");
    api.delete(path, changed.header("etag")).await.expect(204);
    assert_eq!(api.get(path).await.expect(404).problem(), "not-found");
    api.delete(path, "*").await.expect(404);
    api.patch(path, "*", &json!({"note": "late"}))
        .await
        .expect(404);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn parts_are_created_and_deleted_with_their_parent_and_publish_one_event() {
    let postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let api = server.api;
    let database = database(&postgres).await;
    let product = api
        .post("/api/products", &json!({"sku": "s", "price": "1"}))
        .await
        .expect(201);
    let warehouse = api
        .post("/api/warehouses", &json!({"number": 7}))
        .await
        .expect(201);
    let (product, warehouse) = (product.json()["id"].clone(), warehouse.json()["id"].clone());

    let invalid = json!({"product": product, "items": [{"quantity": 3, "warehouse": warehouse}, {"quantity": 4, "warehouse": product}]});
    let rejected = api.post("/api/shipments", &invalid).await.expect(422);
    assert_eq!(rejected.problem(), "dangling");
    assert_eq!(count(&database, "shipment").await, 0, "all or nothing");
    assert_eq!(
        count(&database, "orlop_outbox").await,
        0,
        "a rolled-back change publishes no event"
    );

    let shipment = json!({"product": product, "items": [{"quantity": 3, "warehouse": warehouse}, {"quantity": 4, "warehouse": warehouse}]});
    let created = api.post("/api/shipments", &shipment).await.expect(201);
    let items = created.json()["items"].clone();
    assert_eq!(items[0]["quantity"], 3);
    assert_eq!(items[1]["shipment"], created.json()["id"]);
    let event = database
        .query_one("select queue, subject, body from orlop_outbox", &[])
        .await
        .unwrap();
    let id = created.json()["id"].as_str().unwrap().to_owned();
    assert_eq!(event.get::<_, &str>(0), "shipments");
    assert_eq!(event.get::<_, &str>(1), format!("shipment:{id}"));
    let body: serde_json::Value = serde_json::from_str(event.get(2)).unwrap();
    assert_eq!(body["data"], json!({"id": id, "product": product}));

    let in_use = api
        .delete(&format!("/api/products/{}", product.as_str().unwrap()), "*")
        .await;
    assert_eq!(in_use.expect(409).problem(), "conflict");
    api.delete(created.header("location"), created.header("etag"))
        .await
        .expect(204);
    assert_eq!(count(&database, "shipment_item").await, 0);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn invalid_requests_get_the_right_status() {
    let postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let api = server.api;
    let json_type = ("content-type", "application/json");
    let product = api
        .post("/api/products", &json!({"sku": "s", "price": "1"}))
        .await
        .expect(201);
    let path = product.header("location");

    let invalid = api
        .post("/api/products", &json!({"sku": 1, "color": 2}))
        .await
        .expect(422);
    assert_eq!(invalid.problem(), "body");
    let pointers: Vec<_> = invalid.json()["errors"]
        .as_array()
        .unwrap()
        .iter()
        .map(|error| error["pointer"].as_str().unwrap().to_owned())
        .collect();
    assert_eq!(pointers, ["/sku", "/price", "/color"]);

    let duplicate = api
        .post("/api/products", &json!({"sku": "s", "price": "2"}))
        .await
        .expect(409);
    assert_eq!(
        duplicate.json()["detail"],
        "Another Product has the same sku."
    );
    assert_eq!(
        api.get("/api/secrets").await.expect(403).problem(),
        "forbidden"
    );
    assert_eq!(
        api.get("/api/shipments?include=secret")
            .await
            .expect(403)
            .problem(),
        "forbidden"
    );
    assert_eq!(
        api.get("/api/colors").await.expect(404).problem(),
        "not-found"
    );
    let method = api.send("PUT", path, &[], "").await.expect(405);
    assert_eq!(method.header("allow"), "GET, HEAD, PATCH, DELETE");
    api.delete("/api/warehouses", "*").await.expect(405);
    api.send("POST", "/api/products", &[], "{}")
        .await
        .expect(415);
    let compressed = [json_type, ("content-encoding", "gzip")];
    api.send("POST", "/api/products", &compressed, "{}")
        .await
        .expect(415);
    let long = format!("\"{}\"", "x".repeat(256 * 1024));
    api.send("POST", "/api/products", &[json_type], &long)
        .await
        .expect(413);
    let broken = api
        .send("POST", "/api/products", &[json_type], "{")
        .await
        .expect(400);
    assert_eq!(broken.problem(), "json");
    let unconditional = api
        .send("PATCH", path, &[json_type], "{}")
        .await
        .expect(428);
    assert_eq!(unconditional.problem(), "condition-missing");
    api.send("DELETE", path, &[], "").await.expect(428);
    assert_eq!(
        api.patch(path, "3", &json!({})).await.expect(400).problem(),
        "query"
    );
    assert_eq!(
        api.get("/api/products?limit=0").await.expect(400).problem(),
        "query"
    );
    let head = api.send("HEAD", path, &[], "").await.expect(200);
    assert!(head.body.is_empty());
    assert_eq!(head.header("etag"), product.header("etag"));
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn the_openapi_document_is_served_and_requests_are_counted_by_route() {
    let postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let document = server.api.get("/api/openapi.json").await.expect(200);
    assert_eq!(document.json()["openapi"], "3.1.0");
    server.api.get("/api/products").await.expect(200);
    let metrics = server.health.get("/metrics").await.expect(200);
    let metrics = String::from_utf8(metrics.body.to_vec()).unwrap();
    for line in [
        "http_requests_total{route=\"/api/products\",method=\"GET\",status=\"200\"} 1",
        "http_requests_total{route=\"/api/openapi.json\",method=\"GET\",status=\"200\"} 1",
        "http_request_duration_seconds_count{route=\"/api/products\",method=\"GET\"} 1",
        "database_connections_max 10",
    ] {
        assert!(metrics.contains(line), "{line} is missing in {metrics}");
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn events_and_problems_contain_the_trace_of_the_request() {
    let postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let api = server.api;
    let id = "4bf92f3577b34da6a3ce929d0e0e4736";
    let parent = format!("00-{id}-00f067aa0ba902b7-01");
    let headers = [("traceparent", parent.as_str())];
    let product = api
        .post("/api/products", &json!({"sku": "s", "price": "1"}))
        .await
        .expect(201);
    let shipment = json!({"product": product.json()["id"]});
    api.post_with("/api/shipments", &headers, &shipment)
        .await
        .expect(201);
    let database = database(&postgres).await;
    let event = database
        .query_one("select trace from orlop_outbox", &[])
        .await
        .unwrap();
    let trace: String = event.get(0);
    assert!(
        trace.starts_with(&format!("00-{id}-")) && trace.ends_with("-01"),
        "{trace}"
    );
    assert_ne!(trace, parent, "the event has a span of its own");
    let rejected = api
        .post_with("/api/shipments", &headers, &json!({}))
        .await
        .expect(422);
    assert_eq!(rejected.json()["traceId"], id);
    let of_edge = [("x-request-id", id)];
    let rejected = api.post_with("/api/shipments", &of_edge, &json!({})).await;
    assert_eq!(rejected.expect(422).json()["traceId"], id);
}

/// Proxies make the tag of a response weak when they compress or change it.
#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_tag_that_a_proxy_made_weak_is_accepted() {
    let postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let api = server.api;
    let product = json!({"sku": "s", "price": "1"});
    let created = api.post("/api/products", &product).await.expect(201);
    let path = created.header("location");
    let weak = format!("W/{}", created.header("etag"));
    let change = json!({"stock": 3});
    api.patch(path, &weak, &change).await.expect(200);
    let outdated = api.patch(path, &weak, &change).await.expect(412);
    assert_eq!(outdated.problem(), "changed");
}
