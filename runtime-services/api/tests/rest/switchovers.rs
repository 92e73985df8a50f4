//! Requests while the primary changes.

use std::{
    cell::Cell,
    net::TcpListener,
    time::{Duration, Instant},
};

use futures::future::join_all;
use serde_json::{Value, json};
use tokio::task::JoinHandle;

use crate::{
    cached::cached,
    client::{Answer, Client},
    support::{postgres::Postgres, proxy::Proxy, redis::Redis, until},
    test_server::{TestServer, count, database, execute, until_replayed},
};

/// Number of clients. It is higher than the number of connections.
const CLIENTS: usize = 16;

/// A primary behind a Service, its standby, and an API that uses both.
struct Tier {
    old: Postgres,
    new: Postgres,
    service: Proxy,
    server: TestServer,
}

impl Tier {
    async fn start(redis: Option<&Redis>) -> Self {
        let old = Postgres::start().await;
        let new = old.standby().await;
        let service = Proxy::open(old.address()).await;
        let settings = cached();
        let url = Postgres::url_through(&service);
        let server = TestServer::start_with_standbys(&url, Some(&new.url()), redis, settings).await;
        server.until_ready().await;
        server.until_standby_answers().await;
        Self {
            old,
            new,
            service,
            server,
        }
    }

    async fn promote(&self) {
        execute(&self.new, "select pg_promote()").await;
        self.service.lead_to(self.new.address());
    }

    /// Lets each commit wait for a standby that does not exist, after it has written its WAL.
    async fn hold_commits(&mut self) {
        self.old.set("synchronous_standby_names = 'absent'").await;
        let old = database(&self.old).await;
        until("the standby streams", async || {
            count(&old, "pg_stat_replication where state = 'streaming'").await == 1
        })
        .await;
    }

    /// Creates a warehouse, which takes one statement, and returns when its commit waits for `event`.
    async fn write_until(&self, event: &str) -> JoinHandle<Answer> {
        self.post_until("/api/warehouses", json!({"number": 1}), event)
            .await
    }

    /// The same for any write without an idempotency key.
    async fn post_until(&self, path: &'static str, body: Value, event: &str) -> JoinHandle<Answer> {
        let api = self.server.api;
        let write = tokio::spawn(async move { api.post(path, &body).await });
        let old = database(&self.old).await;
        let waiting = format!("pg_stat_activity where query = 'COMMIT' and wait_event = '{event}'");
        until("the commit waits", async || {
            count(&old, &waiting).await == 1
        })
        .await;
        write
    }
}

async fn warehouses(postgres: &Postgres) -> i64 {
    count(&database(postgres).await, "warehouse").await
}

/// Uses all methods until `is_done`, and counts its rounds.
async fn run_client(api: Client, name: usize, rounds: &Cell<i64>, is_done: &Cell<bool>) {
    let product = json!({"sku": name.to_string(), "price": "1"});
    let created = api.post("/api/products", &product).await.expect(201);
    let (path, mut version) = (created.header("location"), 1);
    while !is_done.get() {
        let warehouse = json!({"number": version});
        api.post("/api/warehouses", &warehouse).await.expect(201);
        let short_lived = json!({"sku": format!("{name}-{version}"), "price": "1"});
        let deleted = api.post("/api/products", &short_lived).await.expect(201);
        let deleted = deleted.header("location");
        api.delete(deleted, "*").await.expect(204);
        api.get(deleted).await.expect(404);
        let change = json!({"stock": version});
        api.patch(path, "*", &change).await.expect(200);
        version += 1;
        assert_eq!(api.get(path).await.expect(200).json()["version"], version);
        rounds.set(rounds.get() + 1);
    }
}

#[tokio::test]
#[ignore = "needs postgresql and redis-server"]
async fn a_switchover_fails_no_request_and_applies_each_write_once() {
    let redis = Redis::start().await;
    let mut tier = Tier::start(Some(&redis)).await;
    let (api, health) = (tier.server.api, tier.server.health);
    let (rounds, is_done) = (Cell::new(0), Cell::new(false));
    let clients = join_all((0..CLIENTS).map(|name| run_client(api, name, &rounds, &is_done)));
    let switchover = async {
        until("the clients work", async || rounds.get() > 30).await;
        tier.old.shut_down().await;
        // The address closes connections, leads to a standby, and does not answer.
        let silent = TcpListener::bind("127.0.0.1:0").unwrap();
        let silent_address = silent.local_addr().unwrap().to_string();
        for address in [tier.old.address(), tier.new.address(), silent_address] {
            tier.service.lead_to(address);
            let since = Instant::now();
            until("the API stays ready in this phase", async || {
                health.get("/readyz").await.expect(200);
                since.elapsed() > Duration::from_millis(1700)
            })
            .await;
        }
        tier.promote().await;
        let before = rounds.get();
        until("the clients continue", async || rounds.get() > before + 50).await;
        is_done.set(true);
    };
    tokio::join!(clients, switchover);
    assert_eq!(warehouses(&tier.new).await, rounds.get());
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_commit_that_took_effect_without_an_answer_is_not_repeated() {
    let mut tier = Tier::start(None).await;
    tier.hold_commits().await;
    let write = tier.write_until("SyncRep").await;
    tier.old.shut_down().await;
    tier.promote().await;
    let created = write.await.unwrap().expect(201);
    let path = created.header("location");
    tier.server.api.get(path).await.expect(200);
    assert_eq!(warehouses(&tier.new).await, 1);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_unanswered_commit_of_several_statements_is_not_repeated() {
    let mut tier = Tier::start(None).await;
    tier.hold_commits().await;
    let (upsert, product) = (
        "/api/products/upsert?index=sku",
        json!({"sku": "a", "price": "1"}),
    );
    let write = tier.post_until(upsert, product, "SyncRep").await;
    tier.old.shut_down().await;
    tier.promote().await;
    // A second attempt would update the product, and answer with 200.
    assert_eq!(write.await.unwrap().expect(201).json()["version"], 1);
    assert_eq!(count(&database(&tier.new).await, "product").await, 1);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_commit_that_the_shutdown_aborted_is_repeated() {
    let mut tier = Tier::start(None).await;
    // Only the old primary has never replayed WAL.
    let block_commits = "create function wait() returns trigger language plpgsql as
            'begin perform pg_sleep(60) where pg_last_wal_replay_lsn() is null; return null; end';
        create constraint trigger wait after insert on warehouse initially deferred
            for each row execute function wait()";
    execute(&tier.old, block_commits).await;
    let write = tier.write_until("PgSleep").await;
    tier.old.shut_down().await;
    tier.promote().await;
    write.await.unwrap().expect(201);
    assert_eq!(warehouses(&tier.new).await, 1);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_commit_that_a_failover_lost_is_not_reported_as_a_success() {
    let mut tier = Tier::start(None).await;
    tier.hold_commits().await;
    execute(&tier.new, "select pg_promote()").await;
    let write = tier.write_until("SyncRep").await;
    // Another transaction commits with the id of the lost one.
    let new = database(&tier.new).await;
    for _ in 0..100 {
        count(&new, "pg_current_xact_id()").await;
    }
    tier.service.lead_to(tier.new.address());
    tier.old.crash();
    write.await.unwrap().expect(503);
    assert_eq!(warehouses(&tier.new).await, 0);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_interrupted_commit_is_reported_only_after_its_replication() {
    let mut tier = Tier::start(None).await;
    tier.hold_commits().await;
    let write = tier.write_until("SyncRep").await;
    let old = database(&tier.old).await;
    let terminate = "select pg_terminate_backend(pid) from pg_stat_activity where query = 'COMMIT' \
                     and wait_event = 'SyncRep'";
    old.batch_execute(terminate).await.unwrap();
    until("the API waits for the replication again", async || {
        let waiting = "pg_stat_activity where query ~ '^update' and wait_event = 'SyncRep'";
        count(&old, waiting).await == 1
    })
    .await;
    assert!(!write.is_finished());
    execute(&tier.old, "alter system reset synchronous_standby_names").await;
    execute(&tier.old, "select pg_reload_conf()").await;
    write.await.unwrap().expect(201);
    assert_eq!(warehouses(&tier.old).await, 1);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn connections_to_a_server_that_became_read_only_are_replaced() {
    let tier = Tier::start(None).await;
    let (api, warehouse) = (tier.server.api, json!({"number": 1}));
    api.post("/api/warehouses", &warehouse).await.expect(201);
    until_replayed(&tier.old, &tier.new).await;
    let read_only = "alter system set default_transaction_read_only = on";
    execute(&tier.old, read_only).await;
    execute(&tier.old, "select pg_reload_conf()").await;
    let old = database(&tier.old).await;
    until("the server is read-only", async || {
        let setting = "current_setting('transaction_read_only') as value where value = 'on'";
        count(&old, setting).await == 1
    })
    .await;
    tier.promote().await;
    api.post("/api/warehouses", &warehouse).await.expect(201);
    assert_eq!(warehouses(&tier.old).await, 1);
    assert_eq!(warehouses(&tier.new).await, 2);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn writes_succeed_if_the_database_hides_its_position() {
    let postgres = Postgres::start().await;
    let user = "create user shop; grant create on database postgres to shop;
        revoke execute on function pg_current_wal_insert_lsn from public";
    execute(&postgres, user).await;
    let url = postgres.url().replace("//postgres@", "//shop@");
    let server = TestServer::start_with(&url, None, cached()).await;
    server.until_ready().await;
    let (api, warehouse) = (server.api, json!({"number": 1}));
    api.post("/api/warehouses", &warehouse).await.expect(201);
    assert_eq!(warehouses(&postgres).await, 1);
}
