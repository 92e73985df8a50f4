//! Reads from standbys.

use std::{
    net::TcpListener,
    time::{Duration, Instant},
};

use futures::future::join_all;
use serde_json::json;

use crate::{
    cached::{cached, until_hit},
    support::{postgres::Postgres, proxy::Proxy, redis::Redis, until},
    test_server::{TestServer, config, count, database, execute, types, until_replayed},
};

async fn open(primary: &str, standbys: &str) -> TestServer {
    let settings = config(types());
    let server = TestServer::start_with_standbys(primary, Some(standbys), None, settings).await;
    server.until_ready().await;
    server
}

async fn open_unprivileged(primary: &Postgres, standby: &Postgres) -> TestServer {
    let user = "create user shop; grant create on database postgres to shop";
    execute(primary, user).await;
    let url = |server: &Postgres| server.url().replace("//postgres@", "//shop@");
    open(&url(primary), &url(standby)).await
}

/// Creates an object through one replica and reads it through another one.
async fn write_and_read(writer: &TestServer, reader: &TestServer, number: u32) {
    let warehouse = json!({"number": number});
    let created = writer.api.post("/api/warehouses", &warehouse).await;
    let created = created.expect(201);
    let read = reader.api.get(created.header("location")).await.expect(200);
    assert_eq!(read.json(), created.json());
}

async fn pause_replay(standby: &Postgres) {
    execute(standby, "select pg_wal_replay_pause()").await;
    let standby = database(standby).await;
    until("the replay is paused", async || {
        let paused = "pg_get_wal_replay_pause_state() as state where state = 'paused'";
        count(&standby, paused).await == 1
    })
    .await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_user_without_privileges_reads_the_writes_of_another_replica_from_a_standby() {
    let primary = Postgres::start().await;
    let standby = primary.standby().await;
    let reader = open_unprivileged(&primary, &standby).await;
    let writer = TestServer::open(&primary).await;
    until("a standby has answered 200 reads", async || {
        join_all((0..8).map(|number| write_and_read(&writer, &reader, number))).await;
        reader.reads("Standby").await >= 200
    })
    .await;
}

#[tokio::test]
#[ignore = "needs postgresql and redis-server"]
async fn old_rows_of_a_lagging_standby_reach_neither_clients_nor_the_cache() {
    let (primary, redis) = (Postgres::start().await, Redis::start().await);
    let standby = primary.standby().await;
    let (url, read_url) = (primary.url(), standby.url());
    let writer = TestServer::start_with(&url, Some(&redis), cached()).await;
    let reader = TestServer::start_with_standbys(&url, Some(&read_url), Some(&redis), cached());
    let reader = reader.await;
    writer.until_ready().await;
    reader.until_ready().await;
    let product = json!({"sku": "s", "price": "1"});
    let created = writer.api.post("/api/products", &product).await.expect(201);
    let path = created.header("location");
    until_hit(reader.api, path).await;
    reader.until_standby_answers().await;

    pause_replay(&standby).await;
    let from_standby = reader.reads("Standby").await;
    for stock in 1..=5 {
        let change = json!({"stock": stock});
        writer.api.patch(path, "*", &change).await.expect(200);
        assert_eq!(reader.api.get(path).await.json()["stock"], stock);
        until_hit(reader.api, path).await;
        assert_eq!(writer.api.get(path).await.json()["stock"], stock);
        let list = reader.api.get("/api/products").await.expect(200);
        assert_eq!(list.json()["items"][0]["stock"], stock);
    }
    assert_eq!(reader.reads("Standby").await, from_standby);
    assert!(reader.reads("Primary").await >= 10);

    execute(&standby, "select pg_wal_replay_resume()").await;
    reader.until_standby_answers().await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_read_address_that_fails_does_not_fail_or_slow_down_reads() {
    let primary = Postgres::start().await;
    let mut standby = primary.standby().await;
    let service = Proxy::open(standby.address()).await;
    let server = open(&primary.url(), &Postgres::url_through(&service)).await;
    server.until_standby_answers().await;

    // Old and new connections get no answer.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    service.lead_to(silent.local_addr().unwrap().to_string());
    service.freeze();
    let started = Instant::now();
    for _ in 0..40 {
        server.api.get("/api/warehouses").await.expect(200);
    }
    // If each read waited for the standby, they would take 10 s.
    assert!(started.elapsed() < Duration::from_secs(5));
    service.lead_to(standby.address());
    server.until_standby_answers().await;

    standby.crash();
    write_and_read(&server, &server, 1).await;
    standby.restart().await;
    server.until_standby_answers().await;
}

/// A read waits 250 ms for a connection, a probe 2 s, and the first login gets 2 s too.
#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_standby_is_used_although_nobody_waits_as_long_as_its_logins_take() {
    let primary = Postgres::start().await;
    let standby = primary.standby().await;
    let service = Proxy::open(standby.address()).await;
    service.delay_logins(Duration::from_millis(2100));
    let server = open(&primary.url(), &Postgres::url_through(&service)).await;
    server.until_standby_answers().await;
    assert!(server.reads("Standby").await > 0);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_server_on_another_timeline_is_not_used_although_its_position_is_higher() {
    let mut old = Postgres::start().await;
    let (stale, new) = (old.standby().await, old.standby().await);
    let service = Proxy::open(old.address()).await;
    let server = open(&Postgres::url_through(&service), &stale.url()).await;
    server.until_standby_answers().await;
    until_replayed(&old, &new).await;

    execute(&new, "select pg_promote()").await;
    let lost = "create table lost as select generate_series(1, 100000)";
    execute(&old, lost).await;
    until_replayed(&old, &stale).await;
    service.lead_to(new.address());
    old.crash();
    let from_standby = server.reads("Standby").await;
    write_and_read(&server, &server, 1).await;
    // A new process has no suspension from the crash.
    let fresh = open(&new.url(), &stale.url()).await;
    write_and_read(&server, &fresh, 2).await;
    until_replayed(&new, &stale).await;
    assert_eq!(server.reads("Standby").await, from_standby);
    assert_eq!(fresh.reads("Standby").await, 0);

    let follower = new.standby().await;
    let server = open(&new.url(), &follower.url()).await;
    server.until_standby_answers().await;
    execute(&follower, "select pg_promote()").await;
    execute(&follower, lost).await;
    write_and_read(&server, &server, 3).await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn the_primary_answers_a_read_that_conflicts_with_the_recovery() {
    let primary = Postgres::start().await;
    let standby = primary.standby().await;
    let server = open_unprivileged(&primary, &standby).await;
    // On the standby, each read of the table ends with the code of such a conflict.
    let conflict = "create function conflict() returns boolean language plpgsql as 'begin
            if pg_is_in_recovery() then raise serialization_failure; end if; return true; end';
        create policy conflict on warehouse using (conflict());
        alter table warehouse enable row level security, force row level security";
    execute(&primary, conflict).await;
    let watcher = database(&standby).await;
    until("the standby has failed reads", async || {
        write_and_read(&server, &server, 1).await;
        count(&watcher, "pg_stat_database where xact_rollback >= 3").await == 1
    })
    .await;
    assert_eq!(server.reads("Standby").await, 0);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn the_read_address_can_lead_to_the_primary() {
    let primary = Postgres::start().await;
    let service = Proxy::open(primary.address()).await;
    for read_url in [
        Postgres::url_through(&service),
        primary.url(),
        String::new(),
    ] {
        let server = open(&primary.url(), &read_url).await;
        write_and_read(&server, &server, 1).await;
        assert_eq!(server.reads("Primary").await, 1);
    }
}

/// The response to such a write can precede the flush of its WAL.
#[tokio::test]
#[ignore = "needs postgresql"]
async fn standbys_are_not_used_if_commits_are_asynchronous() {
    let primary = Postgres::start().await;
    let standby = primary.standby().await;
    let server = open(&primary.url(), &standby.url()).await;
    server.until_standby_answers().await;
    execute(&primary, "alter user postgres set synchronous_commit = off").await;
    let server = open(&primary.url(), &standby.url()).await;
    for number in 0..10 {
        write_and_read(&server, &server, number).await;
    }
    assert_eq!(server.reads("Standby").await, 0);
}
