//! Cache with a real PostgreSQL and a real Redis. Whatever happens to the cache, no read that
//! starts after the end of a write returns an older version.
//!
//! ```text
//! cargo test -p orlop-api --test cache -- --ignored
//! ```

#![allow(clippy::unwrap_used, clippy::panic)]

mod history;
mod process;
#[path = "../support/mod.rs"]
mod support;

use std::{
    fs::OpenOptions,
    sync::Arc,
    time::{Duration, Instant},
};

use orlop_api::cache::{self, Address, Bypass, Lookup};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::{
    history::History,
    process::{FORMAT, Process, TTL, key, load_from, pool},
    support::{cluster::Cluster, postgres::Postgres, redis::Redis, stalls::Stalls, until},
};

const TABLE: &str = "create table item (id bigint primary key, version bigint not null);
    insert into item select id, 1 from generate_series(0, 3) as id";

async fn prepare(postgres: &Postgres) {
    let client = pool(postgres, 1).get().await.unwrap();
    client.batch_execute(cache::SCHEMA).await.unwrap();
    client.batch_execute(TABLE).await.unwrap();
}

/// Truncates the log, like a crash of the machine.
fn truncate(redis: &Redis, kept: u64) {
    let log = OpenOptions::new().write(true).open(redis.log()).unwrap();
    assert!(
        log.metadata().unwrap().len() > kept,
        "the log has not grown"
    );
    log.set_len(kept).unwrap();
}

async fn finish(mut tasks: JoinSet<()>, stop: CancellationToken) {
    stop.cancel();
    while let Some(done) = tasks.join_next().await {
        done.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn a_row_is_read_from_the_cache_until_it_is_written() {
    let (postgres, redis) = (Postgres::start().await, Redis::start().await);
    prepare(&postgres).await;
    let (one, other) = (
        Process::patient(&postgres, &redis),
        Process::patient(&postgres, &redis),
    );
    one.until_hit().await;
    other.until_hit().await;
    assert_eq!(
        one.read(1).await.unwrap(),
        (1, Lookup::Miss { stored: true })
    );
    assert_eq!(other.read(1).await.unwrap(), (1, Lookup::Hit));
    assert_eq!(other.write(1).await, Some(2));
    assert_eq!(
        one.read(1).await.unwrap(),
        (2, Lookup::Miss { stored: true })
    );
    assert_eq!(other.read(1).await.unwrap(), (2, Lookup::Hit));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn a_process_without_a_cache_invalidates_the_cache_of_others() {
    let (postgres, redis) = (Postgres::start().await, Redis::start().await);
    prepare(&postgres).await;
    let (cached, plain) = (
        Process::patient(&postgres, &redis),
        Process::start(&postgres, None),
    );
    cached.until_hit().await;
    assert_eq!(plain.write(0).await, Some(2));
    let (version, lookup) = cached.read(0).await.unwrap();
    assert_eq!(version, 2);
    assert_eq!(lookup, Lookup::Bypass(Bypass::Disabled));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn a_process_that_ends_after_its_commit_leaves_no_old_row() {
    let (postgres, redis) = (Postgres::start().await, Redis::start().await);
    prepare(&postgres).await;
    let process = Process::patient(&postgres, &redis);
    process.until_hit().await;
    let mut client = process.database.get().await.unwrap();
    let transaction = client.transaction().await.unwrap();
    let invalidation = process
        .cache
        .invalidate(&transaction, vec![key(0)])
        .await
        .unwrap();
    transaction
        .batch_execute("update item set version = 2 where id = 0")
        .await
        .unwrap();
    assert_eq!(
        process.read(0).await.unwrap(),
        (1, Lookup::Bypass(Bypass::Busy))
    );
    transaction.commit().await.unwrap();
    drop(invalidation);
    assert_eq!(
        process.read(0).await.unwrap(),
        (2, Lookup::Bypass(Bypass::Busy))
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn a_row_can_be_cached_after_a_rollback() {
    let (postgres, redis) = (Postgres::start().await, Redis::start().await);
    prepare(&postgres).await;
    let process = Process::patient(&postgres, &redis);
    process.until_hit().await;
    let mut client = process.database.get().await.unwrap();
    let transaction = client.transaction().await.unwrap();
    let invalidation = process
        .cache
        .invalidate(&transaction, vec![key(0)])
        .await
        .unwrap();
    transaction.rollback().await.unwrap();
    invalidation.cancel().await;
    assert_eq!(
        process.read(0).await.unwrap(),
        (1, Lookup::Miss { stored: true })
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn a_row_loaded_before_a_write_is_not_cached_after_it() {
    let (postgres, redis) = (Postgres::start().await, Redis::start().await);
    prepare(&postgres).await;
    let process = Process::patient(&postgres, &redis);
    process.until_hit().await;
    let slow = async {
        let client = process.database.get().await.unwrap();
        let old = load_from(Some(&client), 1).await;
        assert_eq!(process.write(1).await, Some(2));
        old
    };
    let (_, lookup) = process
        .cache
        .read(&key(1), TTL, FORMAT, slow)
        .await
        .unwrap();
    assert_eq!(lookup, Lookup::Miss { stored: false });
    assert_eq!(
        process.read(1).await.unwrap(),
        (2, Lookup::Miss { stored: true })
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn a_restart_that_loses_writes_returns_no_old_row() {
    let (postgres, mut redis) = (Postgres::start().await, Redis::start().await);
    prepare(&postgres).await;
    let process = Process::start(&postgres, Some(&redis));
    process.until_hit().await;
    let kept = redis.log().metadata().unwrap().len();
    assert_eq!(process.write(0).await, Some(2));
    redis.kill();
    truncate(&redis, kept);
    redis.restart().await;
    assert!(
        redis.holds(key(0).as_str()).await,
        "the removal of the key was not lost"
    );
    until("the row is read from the cache again", async || {
        let (version, lookup) = process.read(0).await.unwrap();
        assert_eq!(version, 2, "{lookup:?}");
        lookup == Lookup::Hit
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn two_processes_never_read_an_old_row() {
    let (postgres, redis) = (Postgres::start().await, Redis::start().await);
    prepare(&postgres).await;
    let processes = [
        Process::start(&postgres, Some(&redis)),
        Process::start(&postgres, Some(&redis)),
    ];
    processes[0].until_hit().await;
    let (history, stop) = (Arc::new(History::default()), CancellationToken::new());
    let tasks = history.start(&processes, &stop);
    history.continue_for(500, 2_000).await;
    finish(tasks, stop).await;
    history.print("steady");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn a_killed_cache_that_loses_writes_returns_no_old_row() {
    let (postgres, mut redis) = (Postgres::start().await, Redis::start().await);
    prepare(&postgres).await;
    let processes = [
        Process::start(&postgres, Some(&redis)),
        Process::start(&postgres, Some(&redis)),
    ];
    processes[0].until_hit().await;
    let (history, stop) = (Arc::new(History::default()), CancellationToken::new());
    let tasks = history.start(&processes, &stop);
    for _ in 0..3 {
        history.continue_for(100, 500).await;
        let kept = redis.log().metadata().unwrap().len();
        history.continue_for(50, 100).await;
        redis.kill();
        truncate(&redis, kept);
        history.continue_for(20, 0).await;
        redis.restart().await;
    }
    history.continue_for(100, 500).await;
    finish(tasks, stop).await;
    history.print("killed");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn a_promoted_replica_without_the_last_writes_returns_no_old_row() {
    let (postgres, mut cluster) = (Postgres::start().await, Cluster::start().await);
    prepare(&postgres).await;
    let address = || Address::parse(None, Some(&cluster.addresses())).unwrap();
    let processes = [
        Process::with(&postgres, address()),
        Process::with(&postgres, address()),
    ];
    processes[0].until_hit().await;
    let (history, stop) = (Arc::new(History::default()), CancellationToken::new());
    let tasks = history.start(&processes, &stop);
    history.continue_for(100, 500).await;

    let (primary, replica) = cluster.pair_of(key(0).as_str()).await;
    cluster.pause(replica, true);
    history.continue_for(20, 100).await;
    cluster.kill(primary);
    cluster.pause(replica, false);
    cluster.until_primary(replica).await;
    history.continue_for(100, 500).await;
    history.print("failed over");

    cluster.restart(primary).await;
    cluster.until_follows(primary).await;
    cluster.fail_over_to(primary).await;
    cluster.until_follows(replica).await;
    history.continue_for(100, 500).await;
    cluster.fail_over_to(replica).await;
    history.continue_for(100, 500).await;
    finish(tasks, stop).await;
    history.print("failed over three times");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn the_primary_is_found_among_nodes_without_shards_also_after_a_failover() {
    let (postgres, first, second) = (
        Postgres::start().await,
        Redis::start().await,
        Redis::start().await,
    );
    prepare(&postgres).await;
    first.follow(Some(&second)).await;
    let nodes = [&first, &second]
        .map(|it| it.url().replace("redis://", ""))
        .join(",");
    let address = || Address::parse(None, Some(&nodes)).unwrap();
    let processes = [
        Process::with(&postgres, address()),
        Process::with(&postgres, address()),
    ];
    processes[0].until_hit().await;
    let (history, stop) = (Arc::new(History::default()), CancellationToken::new());
    let tasks = history.start(&processes, &stop);
    history.continue_for(50, 200).await;
    first.follow(None).await;
    history.continue_for(20, 0).await;
    second.follow(Some(&first)).await;
    history.continue_for(50, 200).await;
    finish(tasks, stop).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn a_cache_that_does_not_answer_delays_reads_only_briefly() {
    let (postgres, redis) = (Postgres::start().await, Redis::start().await);
    prepare(&postgres).await;
    let processes = [
        Process::start(&postgres, Some(&redis)),
        Process::start(&postgres, Some(&redis)),
    ];
    processes[0].until_hit().await;
    let (history, stop) = (Arc::new(History::default()), CancellationToken::new());
    let tasks = history.start(&processes, &stop);
    let database = pool(&postgres, 1);
    let stalls = Stalls::watch_with(move || {
        let database = database.clone();
        async move {
            let client = database.get().await.unwrap();
            load_from(Some(&client), 0).await.unwrap();
        }
    });
    history.continue_for(50, 200).await;
    redis.pause(true);
    history.continue_for(50, 0).await;
    redis.pause(false);
    history.continue_for(50, 200).await;
    finish(tasks, stop).await;
    history.print("paused");
    let slowest = history.slowest_read(&stalls);
    assert!(slowest < Duration::from_millis(500), "{slowest:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn without_a_database_cached_rows_are_returned_as_unverified() {
    let (mut postgres, redis) = (Postgres::start().await, Redis::start().await);
    prepare(&postgres).await;
    let process = Process::start(&postgres, Some(&redis));
    process.until_hit().await;
    postgres.crash();
    until("a read is unverified", async || {
        matches!(process.read(0).await, Ok((1, Lookup::Unverified)))
    })
    .await;
    assert!(process.read(1).await.is_err(), "the row is not cached");
    let since = Instant::now();
    postgres.restart().await;
    process.until_hit().await;
    assert!(since.elapsed() < Duration::from_secs(30));
    assert_eq!(process.write(0).await, Some(2));
    assert_eq!(process.read(0).await.unwrap().0, 2);
}
