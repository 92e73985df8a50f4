//! Purge requests after writes.

use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use axum::response::IntoResponse as _;
use http::StatusCode;
use serde_json::{Value, json};
use tokio_postgres::NoTls;

use crate::{
    application::{Api, with_api},
    client::Answer,
    support::{
        mock::{Mock, Received},
        postgres::Postgres,
        until,
    },
};

struct Setup {
    spec: Value,
    cdn: Mock,
    is_refusing: Arc<AtomicBool>,
    postgres: Postgres,
    database: tokio_postgres::Client,
}

impl Setup {
    async fn new(format: &str) -> Self {
        let is_refusing = Arc::<AtomicBool>::default();
        let refuses = Arc::clone(&is_refusing);
        let answer = move |_: &Received, _| {
            if refuses.load(Ordering::SeqCst) {
                return StatusCode::TOO_MANY_REQUESTS.into_response();
            }
            "{}".into_response()
        };
        let postgres = Postgres::start().await;
        let (database, connection) = tokio_postgres::connect(&postgres.url(), NoTls)
            .await
            .unwrap();
        tokio::spawn(connection);
        Self {
            spec: with_api(&json!({"ttl": "1h", "purge": {"format": format, "secretName": "cdn"}})),
            cdn: Mock::start(answer).await,
            is_refusing,
            postgres,
            database,
        }
    }

    async fn api(&self) -> Api {
        Api::start(&self.spec, &self.postgres, Some(self.cdn.address)).await
    }

    async fn count(&self, condition: &str) -> i64 {
        let count = format!("select count(*) from api.orlop_purges where {condition}");
        self.database.query_one(&count, &[]).await.unwrap().get(0)
    }

    /// Waits for the first purge of all keys, and returns the keys of the requests since `start`.
    async fn purged(&self, start: usize) -> BTreeSet<String> {
        until("the keys are purged", async || {
            self.count("not is_second").await == 0
        })
        .await;
        self.cdn.received()[start..].iter().flat_map(keys).collect()
    }

    /// Makes the second purges due, and waits for them.
    async fn finish(&self) {
        let update = "update api.orlop_purges set due = now() where is_second";
        self.database.batch_execute(update).await.unwrap();
        until("the queue is empty", async || self.count("true").await == 0).await;
    }
}

fn keys(request: &Received) -> Vec<String> {
    let body: Value = serde_json::from_slice(request.body()).unwrap();
    let is_fastly = request.headers().contains_key("fastly-key");
    let member = if is_fastly { "surrogate_keys" } else { "tags" };
    serde_json::from_value(body[member].clone()).unwrap()
}

fn is_purged(answer: &Answer, purged: &BTreeSet<String>) -> bool {
    let mut keys = answer.header("surrogate-key").split(' ');
    keys.any(|key| purged.contains(key))
}

async fn create(api: &Api, variants: usize) -> String {
    let product = json!({"stock": 1, "variants": vec![json!({"stock": 1}); variants]});
    let created = api.client.post("/products", &product).await.expect(201);
    created.header("location").to_owned()
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_write_purges_every_response_that_it_changes_and_no_other_object() {
    let setup = Setup::new("Fastly").await;
    let api = setup.api().await;
    let (product, other) = (create(&api, 1).await, create(&api, 0).await);
    let whole = format!("{product}?include=variants");
    let variant = api.client.get(&whole).await.json()["variants"][0]["id"].clone();
    let variant = format!("/variants/{}", variant.as_str().unwrap());
    let paths = [
        &product,
        &other,
        &whole,
        &variant,
        "/products",
        "/variants?include=product",
    ];
    let change = json!({"stock": 2});
    for write in 0..4 {
        setup.purged(0).await;
        setup.finish().await;
        let start = setup.cdn.received().len();
        let mut before = Vec::new();
        for path in paths {
            before.push(api.client.get(path).await.expect(200));
        }
        match write {
            0 => drop(create(&api, 1).await),
            1 => drop(api.client.patch(&product, "*", &change).await.expect(200)),
            2 => drop(api.client.patch(&variant, "*", &change).await.expect(200)),
            _ => drop(api.client.delete(&product, "*").await.expect(204)),
        }
        let purged = setup.purged(start).await;
        let mut changed = 0;
        for (path, before) in paths.iter().zip(&before) {
            if api.client.get(path).await.body != before.body {
                assert!(is_purged(before, &purged), "{write} {path}: {purged:?}");
                changed += 1;
            }
        }
        assert!(changed >= 2, "{write}");
        assert!(!is_purged(&before[1], &purged), "{write}: {purged:?}");
    }
    let request = setup.cdn.received().pop().unwrap();
    assert_eq!(
        (request.method().as_str(), request.uri().path()),
        ("POST", "/purge")
    );
    assert_eq!(request.headers()["fastly-key"], "token");
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_key_is_purged_again_when_all_earlier_reads_have_ended() {
    let setup = Setup::new("Fastly").await;
    let api = setup.api().await;
    let product = create(&api, 0).await;
    let refused = api
        .client
        .patch(&product, "\"7-a\"", &json!({"stock": 2}))
        .await;
    refused.expect(412);
    setup.purged(0).await;
    assert_eq!(setup.count("due > now() + interval '5 s'").await, 1);
    setup.finish().await;
    let requests: Vec<_> = setup.cdn.received().iter().map(keys).collect();
    assert_eq!(requests, [["shop-api:product"], ["shop-api:product"]]);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn keys_survive_an_outage_and_a_restart_and_are_sent_in_batches() {
    let setup = Setup::new("Cloudflare").await;
    setup.is_refusing.store(true, Ordering::SeqCst);
    let api = setup.api().await;
    let product = create(&api, 70).await;
    api.client.delete(&product, "*").await.expect(204);
    until("the purge is repeated", async || {
        setup.cdn.received().len() >= 2
    })
    .await;
    let metrics = api.health.get("/metrics").await.body;
    let metrics = String::from_utf8_lossy(&metrics);
    let failures = metrics
        .lines()
        .find_map(|it| it.strip_prefix("orlop_api_purge_failures_total "));
    assert_ne!(failures.unwrap(), "0");
    api.stop().await;

    let start = setup.cdn.received().len();
    setup.is_refusing.store(false, Ordering::SeqCst);
    let _successor = setup.api().await;
    assert_eq!(setup.purged(start).await.len(), 70 + 3);
    let requests = &setup.cdn.received()[start..];
    let sizes: Vec<_> = requests.iter().map(|it| keys(it).len()).collect();
    assert_eq!(sizes, [30, 30, 13]);
    assert_eq!(requests[0].headers()["authorization"], "Bearer token");
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn writes_do_not_wait_for_the_cdn_and_another_replica_takes_over() {
    let setup = Setup::new("Fastly").await;
    let first = setup.api().await;
    let _silent = setup.cdn.gate.write().await;
    let product = create(&first, 0).await;
    until("a purge is in progress", async || {
        setup.cdn.received().len() == 1
    })
    .await;
    first.client.delete(&product, "*").await.expect(204);

    let end_leases = "update api.orlop_purges set due = now()";
    setup.database.batch_execute(end_leases).await.unwrap();
    let cdn = Mock::start(|_, _| "{}".into_response()).await;
    let _second = Api::start(&setup.spec, &setup.postgres, Some(cdn.address)).await;
    setup.purged(0).await;
    assert_eq!(keys(&cdn.received()[0]).len(), 2);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn too_many_waiting_keys_are_replaced_by_the_key_of_the_api() {
    let setup = Setup::new("Fastly").await;
    let api = setup.api().await;
    let list = api.client.get("/products").await.expect(200);
    let insert = "insert into api.orlop_purges (key) select generate_series(1, 10001)::text";
    setup.database.batch_execute(insert).await.unwrap();
    let purged = setup.purged(0).await;
    assert_eq!(purged, BTreeSet::from(["shop-api".to_owned()]));
    assert!(is_purged(&list, &purged));
}
