//! Headers for a CDN, and the cache of the edge.

use std::time::Duration;

use axum::{body::Body, response::Response};
use futures::{StreamExt as _, future::join_all, stream};
use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
    time::timeout,
};

use crate::{
    application::{Api, Edge, with_api},
    client::{Answer, Client},
    support::{
        free_addresses,
        mock::{Mock, Received},
        postgres::Postgres,
        until,
    },
};

const NOT_SHARED: &str = "no-store, max-age=0";

/// Answers with the number of the request. The query sets `status`, `size`, `chunked`, `endless` and
/// headers.
fn service(request: &Received, number: usize) -> Response {
    let mut response = Response::builder();
    let mut body = Body::from(number.to_string());
    let query = request.uri().query().unwrap_or_default();
    for (name, value) in form_urlencoded::parse(query.as_bytes()) {
        match &*name {
            "status" => response = response.status(&*value),
            "size" => body = Body::from("a".repeat(value.parse().unwrap())),
            "chunked" => body = Body::from_stream(stream::iter([Ok::<_, !>("a")])),
            "endless" => {
                let first = stream::iter([Ok::<_, !>("data: first\n\n")]);
                body = Body::from_stream(first.chain(stream::pending()));
            }
            header => response = response.header(header, &*value),
        }
    }
    response.body(body).unwrap()
}

fn with_service(cdn: &Value) -> Value {
    let routes =
        json!([{"name": "all", "path": "/", "cdn": cdn}, {"name": "plain", "path": "/plain"}]);
    json!({"services": [{"name": "web", "image": "web", "port": 80, "routes": routes}]})
}

fn cached() -> Value {
    json!({"ttl": "1m", "edgeTtl": "1h"})
}

async fn start(spec: &Value) -> (Edge, Mock) {
    before_the_end_of_a_period().await;
    let web = Mock::start(service).await;
    (Edge::start(spec, &[("web", web.address)]).await, web)
}

/// With an `edgeTtl` of 1h, all responses expire every 10,000 s.
async fn before_the_end_of_a_period() {
    until("a new period begins", async || {
        Timestamp::now().as_second() % 10_000 < 9_970
    })
    .await;
}

async fn get(edge: Client, path: &str, headers: &[(&str, &str)]) -> Answer {
    edge.send("GET", path, headers, "").await
}

fn values(answer: &Answer, name: &str) -> String {
    let values = answer.headers.get_all(name).iter();
    let values: Vec<_> = values.map(|value| value.to_str().unwrap()).collect();
    values.join(", ")
}

/// What CDNs may do with the response.
fn control(answer: &Answer) -> String {
    let control = values(answer, "cdn-cache-control");
    assert_eq!(control, values(answer, "surrogate-control"));
    control
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn a_cdn_gets_the_times_and_keys_of_the_route_and_browsers_those_of_the_service() {
    let cdn = json!({"ttl": "5m", "staleWhileRevalidate": "30s", "staleIfError": "1h", "keys": ["a", "b"]});
    let (edge, web) = start(&with_service(&cdn)).await;
    let path =
        "/?cache-control=no-cache&cdn-cache-control=max-age=1&surrogate-key=c+d&cache-tag=c,d";
    let answer = edge.client.get(path).await.expect(200);
    let policy = "max-age=300, stale-while-revalidate=30, stale-if-error=3600";
    assert_eq!(control(&answer), policy);
    assert_eq!(values(&answer, "cache-control"), "no-cache");
    assert_eq!(values(&answer, "surrogate-key"), "a b c d");
    assert_eq!(values(&answer, "cache-tag"), "a,b,c,d");
    assert_eq!(values(&answer, "vary"), "Authorization, Cookie, Origin");
    edge.client.get(path).await.expect(200);
    assert_eq!(web.received().len(), 2, "the edge stores nothing");

    let unchanged = edge.client.get("/?status=304").await.expect(304);
    assert_eq!(control(&unchanged), policy);
    assert_eq!(values(&unchanged, "cache-tag"), "a,b");
    assert_eq!(control(&edge.client.get("/?status=404").await), NOT_SHARED);
    assert_eq!(control(&edge.client.get("/plain").await), "");
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn personal_requests_and_private_responses_are_never_shared() {
    let (edge, web) = start(&with_service(&cached())).await;
    for query in [
        "cache-control=private",
        "cache-control=max-age=5&cache-control=No-Store",
        "cdn-cache-control=no-store",
        "surrogate-control=no-store",
        "set-cookie=a=b",
        "vary=*",
        "status=500",
        "status=302",
    ] {
        let answer = edge.client.get(&format!("/?{query}")).await;
        assert_eq!(control(&answer), NOT_SHARED, "{query}");
        assert_ne!(
            edge.client.get(&format!("/?{query}")).await.body,
            answer.body
        );
    }
    assert_eq!(edge.stored(), 0);

    let public = edge.client.get("/").await.body;
    for (method, headers, body) in [
        ("GET", &[("authorization", "Bearer a")][..], ""),
        ("GET", &[("authorization", "0")], ""),
        ("GET", &[("cookie", "a=b")], ""),
        ("GET", &[("upgrade", "websocket")], ""),
        ("GET", &[], "a body"),
        ("POST", &[], ""),
    ] {
        let headers = [headers, &[("if-match", "*")]].concat();
        let answer = edge.client.send(method, "/", &headers, body).await;
        assert_eq!(control(&answer), NOT_SHARED, "{method} {headers:?}");
        assert_ne!(answer.body, public, "{method} {headers:?}");
        assert_eq!(web.received().pop().unwrap().headers()["if-match"], "*");
    }
    assert_eq!(edge.client.get("/").await.body, public);
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn simultaneous_readers_share_one_request() {
    let (edge, web) = start(&with_service(&cached())).await;
    let gate = web.gate.write().await;
    let readers = join_all((0..50).map(|_| edge.client.get("/")));
    let open = async {
        until("nginx has all requests", async || {
            edge.requests().await >= 50
        })
        .await;
        drop(gate);
    };
    let (answers, ()) = tokio::join!(readers, open);
    assert_eq!(web.received().len(), 1);
    assert!(answers.iter().all(|answer| answer.body == "1"));
    let is_hit = |answer: &&Answer| answer.header("cache-status") == "orlop-edge; hit";
    assert_eq!(answers.iter().filter(is_hit).count(), 49);
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn a_response_expires_after_the_edge_ttl_whatever_the_service_allows() {
    let (edge, _web) = start(&with_service(&json!({"ttl": "1h", "edgeTtl": "1s"}))).await;
    let path = "/?cache-control=max-age=3600&x-accel-expires=3600";
    until("an entry has expired", async || {
        edge.client.get(path).await.header("cache-status") == "orlop-edge; fwd=stale"
    })
    .await;
    until("the entry has ended with its period", async || {
        edge.client.get(path).await.header("cache-status") == "orlop-edge; fwd=miss"
    })
    .await;
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn hosts_origins_and_variants_have_their_own_responses() {
    let mut spec = with_service(&cached());
    spec["edge"] = json!({"trustedProxies": ["127.0.0.1"]});
    let (edge, web) = start(&spec).await;
    let variants: [(&str, &[(&str, &str)]); 7] = [
        ("/?vary=accept-language", &[]),
        ("/?vary=accept-language&a=b", &[]),
        ("/?vary=accept-language", &[("host", "other")]),
        ("/?vary=accept-language", &[("accept-language", "de")]),
        ("/?vary=accept-language", &[("origin", "https://a.example")]),
        ("/?vary=accept-language", &[("x-forwarded-host", "other")]),
        ("/?vary=accept-language", &[("x-forwarded-proto", "https")]),
    ];
    for _ in 0..2 {
        for (index, (path, headers)) in variants.into_iter().enumerate() {
            let answer = get(edge.client, path, headers).await.expect(200);
            assert_eq!(answer.body, (index + 1).to_string(), "{headers:?}");
        }
    }
    assert_eq!(web.received().len(), variants.len());
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn a_stored_response_gets_the_cors_headers_of_each_reader() {
    let mut spec = with_service(&cached());
    spec["edge"] = json!({"cors": {"origins": ["https://*.example"]}});
    let (edge, web) = start(&spec).await;
    edge.client.get("/").await.expect(200);
    for (origin, allowed) in [
        ("https://a.example", "https://a.example"),
        ("https://b.example", "https://b.example"),
        ("https://a.test", ""),
    ] {
        let answer = get(edge.client, "/", &[("origin", origin)]).await;
        assert_eq!(values(&answer, "access-control-allow-origin"), allowed);
        assert_eq!(values(&answer, "vary"), "Authorization, Cookie, Origin");
    }
    let preflight = [
        ("origin", "https://a.example"),
        ("access-control-request-method", "PUT"),
    ];
    let preflight = edge.client.send("OPTIONS", "/", &preflight, "").await;
    assert_eq!(control(&preflight.expect(204)), NOT_SHARED);
    assert_eq!(web.received().len(), 1);
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn a_preview_neither_reads_nor_fills_a_cache() {
    before_the_end_of_a_period().await;
    let old = Mock::start(|_, _| Response::new("old".into())).await;
    let new = Mock::start(|_, _| Response::new("new".into())).await;
    let header = json!({"header": {"name": "X-Preview", "value": "yes"}});
    for (preview, path, headers) in [
        (header, "/", &[("x-preview", "yes")][..]),
        (json!({"path": "/next"}), "/next/", &[]),
    ] {
        let mut spec = with_service(&cached());
        spec["release"] = json!({"preview": preview});
        let edge = Edge::start(&spec, &[("web", old.address), ("web-preview", new.address)]).await;
        for _ in 0..2 {
            let previewed = get(edge.client, path, headers).await;
            assert_eq!(
                (&*previewed.body, &*control(&previewed)),
                (&b"new"[..], NOT_SHARED)
            );
            let served = edge.client.get("/").await;
            assert_eq!(
                (&*served.body, &*control(&served)),
                (&b"old"[..], "max-age=60")
            );
            assert_eq!(values(&served, "vary").contains("X-Preview"), path == "/");
        }
    }
    assert_eq!((old.received().len(), new.received().len()), (2, 4));
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn the_sizes_of_a_stored_response_and_of_the_cache_are_limited() {
    let (edge, _web) = start(&with_service(&cached())).await;
    for (query, size, status) in [
        ("size=499999", 499_999, "orlop-edge; hit"),
        ("size=500000", 500_000, "orlop-edge; fwd=miss"),
        ("chunked", 1, "orlop-edge; fwd=miss"),
    ] {
        edge.client.get(&format!("/?{query}")).await.expect(200);
        let again = edge.client.get(&format!("/?{query}")).await;
        assert_eq!(
            (again.body.len(), again.header("cache-status")),
            (size, status)
        );
    }
    for page in 0..8 {
        let path = format!("/?size=499999&page={page}");
        edge.client.get(&path).await.expect(200);
    }
    until("nginx has removed responses", async || edge.stored() <= 4).await;
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn a_large_file_passes_the_cache_and_the_service_gets_the_ranges() {
    let (edge, web) = start(&with_service(&cached())).await;
    let whole = edge.client.get("/?size=20000000").await.expect(200);
    assert_eq!(whole.body.len(), 20_000_000);

    let path = "/?status=206&size=10&content-range=bytes+90-99/20000000";
    let range = [("range", "bytes=90-99"), ("if-range", "\"a\"")];
    let part = get(edge.client, path, &range).await.expect(206);
    assert_eq!(part.header("content-range"), "bytes 90-99/20000000");
    assert_eq!((part.body.len(), &*control(&part)), (10, "max-age=60"));
    let received = web.received().pop().unwrap();
    for (name, value) in range {
        assert_eq!(received.headers()[name], value);
    }
    assert_eq!(edge.stored(), 0);
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn a_stream_arrives_while_it_is_open_and_its_events_are_never_shared() {
    let (edge, _web) = start(&with_service(&cached())).await;
    for (media_type, is_event) in [("text/event-stream", true), ("application/x-ndjson", false)] {
        let mut stream = TcpStream::connect(edge.client.0).await.unwrap();
        let request = format!(
            "GET /?endless&content-type={media_type} HTTP/1.1\r\nhost: a\r\naccept: {media_type}\r\n\r\n"
        );
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut received = Vec::new();
        while !String::from_utf8_lossy(&received).contains("data: first") {
            let read = timeout(Duration::from_secs(15), stream.read_buf(&mut received));
            assert!(read.await.unwrap().unwrap() > 0, "the stream has ended");
        }
        let received = String::from_utf8_lossy(&received);
        assert_eq!(received.contains(NOT_SHARED), is_event, "{received}");
        // A request that does not use the cache cannot wait for its lock.
        assert_eq!(received.contains("Cache-Status"), !is_event, "{received}");
    }
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn a_route_with_purges_shares_only_responses_with_keys() {
    let cdn =
        json!({"ttl": "1m", "keys": ["a"], "purge": {"format": "Fastly", "secretName": "cdn"}});
    let api = Mock::start(service).await;
    let edge = Edge::start(&with_api(&cdn), &[("api", api.address)]).await;
    assert_eq!(control(&edge.client.get("/").await), NOT_SHARED);
    assert_eq!(
        control(&edge.client.get("/?surrogate-key=b").await),
        "max-age=60"
    );
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn an_error_of_the_edge_is_not_shared() {
    let [nobody] = free_addresses();
    let edge = Edge::start(&with_service(&cached()), &[("web", nobody)]).await;
    assert_eq!(control(&edge.client.get("/").await.expect(502)), NOT_SHARED);
}

#[tokio::test]
#[ignore = "needs postgresql and the image of the edge: ORLOP_TEST_EDGE"]
async fn the_edge_answers_for_the_api_with_its_tag_and_its_keys() {
    let (spec, postgres) = (with_api(&cached()), Postgres::start().await);
    let api = Api::start(&spec, &postgres, None).await;
    before_the_end_of_a_period().await;
    let edge = Edge::start(&spec, &[("api", api.client.0)]).await;
    let created = edge
        .client
        .post("/products", &json!({"stock": 1}))
        .await
        .expect(201);
    let (path, tag) = (created.header("location"), created.header("etag"));
    let id = path.rsplit('/').next().unwrap();
    let condition = [("if-none-match", tag)];
    get(edge.client, path, &condition).await.expect(304);
    edge.client
        .patch(path, "\"7-a\"", &json!({"stock": 2}))
        .await
        .expect(412);
    until("the edge has stored the object", async || {
        edge.client.get(path).await.header("cache-status") == "orlop-edge; hit"
    })
    .await;

    api.stop().await;
    for (headers, status) in [(&[][..], 200), (&condition, 304)] {
        let answer = get(edge.client, path, headers).await.expect(status);
        assert_eq!(answer.header("etag"), tag);
        assert_eq!(answer.header("cache-control"), "no-cache");
        assert_eq!(control(&answer), "max-age=60");
        let keys = format!("shop-api shop-api:product:{id}");
        assert_eq!(values(&answer, "surrogate-key"), keys);
        assert_eq!(values(&answer, "cache-tag"), keys.replace(' ', ","));
    }
}
