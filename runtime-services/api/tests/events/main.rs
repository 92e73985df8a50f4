//! Events and cache of the program `orlop-api`, with kills and failures of the broker.
//!
//! `ORLOP_TEST_AMQP_URL` is the URL of the broker. Its user needs the permission to declare queues.
//! `ORLOP_TEST_KILLS` is the number of kills. Default: 8.
//! `ORLOP_TEST_OUTAGE_SECS` is the shortest time without a connection to the broker. Default: 2.
//! ```text
//! ORLOP_TEST_AMQP_URL=amqp://app:app@127.0.0.1:5672/orlop \
//!   cargo test -p orlop-api --test events -- --ignored
//! ```

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod broker;
#[path = "../rest/client.rs"]
#[allow(dead_code)]
mod client;
mod history;
mod program;
#[path = "../support/mod.rs"]
mod support;

use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use rand::RngExt as _;
use serde_json::json;
use tokio::{task::JoinSet, time::sleep};
use tokio_postgres::NoTls;
use tokio_util::sync::CancellationToken;

use crate::{
    broker::{Alarm, Job, Queue, set_alarm},
    history::History,
    program::{Program, SCHEMA},
    support::{postgres::Postgres, redis::Redis, until},
};

const WRITERS: usize = 4;
const READERS: usize = 2;
/// Duration of an alarm.
const ALARM: Duration = Duration::from_secs(8);

/// Id and value of a counter.
type Change = (String, i64);

fn number(variable: &str, default: u32) -> u32 {
    std::env::var(variable).map_or(default, |number| number.parse().unwrap())
}

async fn database(postgres: &Postgres) -> tokio_postgres::Client {
    let mut config: tokio_postgres::Config = postgres.url().parse().unwrap();
    config.options(format!("-c search_path={SCHEMA}"));
    let (client, connection) = config.connect(NoTls).await.unwrap();
    tokio::spawn(connection);
    client
}

/// Number of events in the outbox.
async fn waiting(database: &tokio_postgres::Client) -> i64 {
    let count = "select count(*) from orlop_outbox";
    database.query_one(count, &[]).await.unwrap().get(0)
}

/// Returns all committed changes. Each counter starts at zero and is incremented by one.
async fn committed(database: &tokio_postgres::Client) -> BTreeSet<Change> {
    let rows = database
        .query("select id::text, value from counter", &[])
        .await
        .unwrap();
    rows.iter()
        .flat_map(|row| {
            let (id, value): (String, i64) = (row.get(0), row.get(1));
            (0..=value).map(move |value| (id.clone(), value))
        })
        .collect()
}

fn change(job: &Job) -> Change {
    let data = &job.body["data"];
    (
        data["id"].as_str().unwrap().to_owned(),
        data["value"].as_i64().unwrap(),
    )
}

/// Compares the jobs with the committed changes, and returns the number of duplicates.
fn check(jobs: &[Job], committed: &BTreeSet<Change>) -> usize {
    let mut seen = HashSet::new();
    let first: Vec<&Job> = jobs
        .iter()
        .filter(|job| seen.insert(&job.message_id))
        .collect();
    let mut values: BTreeMap<String, i64> = BTreeMap::new();
    for job in &first {
        let (id, value) = change(job);
        let next = values.get(&id).map_or(0, |previous| previous + 1);
        assert_eq!(
            value, next,
            "the job is not in order, or an earlier one is missing or has another id: {job:?}"
        );
        values.insert(id, value);
        assert_eq!(job.content_type, "application/json");
        assert!(job.persistent);
        assert!(job.traceparent.is_some());
    }
    let published: BTreeSet<Change> = first.iter().map(|job| change(job)).collect();
    assert_eq!(
        published.len(),
        first.len(),
        "one change has several message ids"
    );
    let missing: Vec<_> = committed.difference(&published).collect();
    let unexpected: Vec<_> = published.difference(committed).collect();
    assert!(
        missing.is_empty() && unexpected.is_empty(),
        "missing {missing:?}, unexpected {unexpected:?}"
    );
    jobs.len() - first.len()
}

async fn finish(mut tasks: JoinSet<()>, stop: CancellationToken) {
    stop.cancel();
    while let Some(done) = tasks.join_next().await {
        done.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql, redis-server and a RabbitMQ, see above"]
async fn kills_lose_no_event_and_cause_no_old_read() {
    let kills = number("ORLOP_TEST_KILLS", 8);
    let (postgres, redis) = (Postgres::start().await, Redis::start().await);
    let (queue, proxy) = (Queue::declare("test-kills").await, broker::proxy().await);
    let environment = vec![
        ("AMQP_URL", broker::url_through(&proxy)),
        ("REDIS_URL", redis.url()),
    ];
    let mut program = Program::start(&postgres, (&queue.name, "test-none"), environment).await;
    let (history, stop) = (Arc::new(History::default()), CancellationToken::new());
    let tasks = history.start(program.api, (WRITERS, READERS), &stop);
    for _ in 0..kills {
        let before = history.writes.load(Ordering::SeqCst);
        until("writes have a response", async || {
            history.writes.load(Ordering::SeqCst) > before
        })
        .await;
        // The program is killed at a random moment.
        let moment = rand::rng().random_range(0..400);
        sleep(Duration::from_millis(moment)).await;
        program.restart().await;
    }
    let hits = history.hits.load(Ordering::SeqCst);
    until("rows are read from the cache again", async || {
        history.hits.load(Ordering::SeqCst) > hits + 20
    })
    .await;
    finish(tasks, stop).await;
    let database = database(&postgres).await;
    until("the outbox is empty", async || {
        waiting(&database).await == 0
    })
    .await;
    let (jobs, committed) = (queue.take().await, committed(&database).await);
    let duplicates = check(&jobs, &committed);
    println!(
        "{kills} kills: {} changes committed, {} with a response, {} jobs, {duplicates} duplicates; {} reads, {} hits",
        committed.len(),
        history.writes.load(Ordering::SeqCst),
        jobs.len() - duplicates,
        history.reads.load(Ordering::SeqCst),
        history.hits.load(Ordering::SeqCst),
    );
    for counter in history.counters() {
        let last = (counter.id.clone(), counter.value.load(Ordering::SeqCst));
        assert!(
            committed.contains(&last),
            "{last:?} had a response and is lost"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and a RabbitMQ, see above"]
async fn an_outage_of_the_broker_loses_no_event_and_keeps_their_order() {
    let postgres = Postgres::start().await;
    let (queue, proxy) = (Queue::declare("test-outage").await, broker::proxy().await);
    let environment = vec![("AMQP_URL", broker::url_through(&proxy))];
    let program = Program::start(&postgres, (&queue.name, "test-none"), environment).await;
    let (history, stop) = (Arc::new(History::default()), CancellationToken::new());
    let tasks = history.start(program.api, (WRITERS, 0), &stop);
    let database = database(&postgres).await;
    until("some events are published", async || {
        program.metric("orlop_api_events_published_total").await > 100.0
    })
    .await;
    proxy.set_open(false);
    let outage = f64::from(number("ORLOP_TEST_OUTAGE_SECS", 2));
    until("events wait, and their age is measured", async || {
        waiting(&database).await > 100
            && program.metric("orlop_api_outbox_oldest_age_seconds").await > outage
    })
    .await;
    proxy.set_open(true);
    let returned = std::time::Instant::now();
    finish(tasks, stop).await;
    until("the outbox is empty", async || {
        waiting(&database).await == 0
    })
    .await;
    let elapsed = returned.elapsed();
    let (jobs, committed) = (queue.take().await, committed(&database).await);
    let duplicates = check(&jobs, &committed);
    println!(
        "{} jobs, {duplicates} duplicates; all published after {elapsed:?}",
        jobs.len() - duplicates
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and a RabbitMQ, see above"]
async fn an_alarm_of_the_broker_causes_no_duplicates() {
    let postgres = Postgres::start().await;
    let (queue, proxy) = (Queue::declare("test-alarm").await, broker::proxy().await);
    let environment = vec![("AMQP_URL", broker::url_through(&proxy))];
    let program = Program::start(&postgres, (&queue.name, "test-none"), environment).await;
    let database = database(&postgres).await;
    let post = async || {
        let counter = json!({"value": 0});
        program
            .api
            .post("/api/counters", &counter)
            .await
            .expect(201);
    };
    post().await;
    until("the first event is published", async || {
        waiting(&database).await == 0
    })
    .await;
    set_alarm(&proxy, Alarm::Started);
    for _ in 0..5 {
        post().await;
    }
    sleep(ALARM / 2).await;
    set_alarm(&proxy, Alarm::Reported);
    for _ in 0..5 {
        post().await;
    }
    sleep(ALARM / 2).await;
    assert_eq!(waiting(&database).await, 10);
    set_alarm(&proxy, Alarm::Ended);
    until("the outbox is empty", async || {
        waiting(&database).await == 0
    })
    .await;
    let jobs = queue.take().await;
    assert_eq!(check(&jobs, &committed(&database).await), 0);
    assert_eq!(jobs.len(), 11);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and a RabbitMQ, see above"]
async fn a_missing_queue_delays_only_its_own_events() {
    let postgres = Postgres::start().await;
    let (missing, proxy) = (Queue::named("test-missing").await, broker::proxy().await);
    let queue = Queue::declare("test-existing").await;
    let environment = vec![("AMQP_URL", broker::url_through(&proxy))];
    let program = Program::start(&postgres, (&queue.name, &missing.name), environment).await;
    let database = database(&postgres).await;
    for _ in 0..100 {
        program
            .api
            .post("/api/tickets", &json!({"value": 1}))
            .await
            .expect(201);
    }
    program
        .api
        .post("/api/counters", &json!({"value": 0}))
        .await
        .expect(201);
    until("only events of the missing queue wait", async || {
        waiting(&database).await == 100
    })
    .await;
    assert_eq!(queue.take().await.len(), 1);
    missing.create().await;
    until("the outbox is empty", async || {
        waiting(&database).await == 0
    })
    .await;
    assert_eq!(missing.take().await.len(), 100);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and a RabbitMQ, see above"]
async fn the_outbox_of_a_released_version_keeps_its_events_and_gets_priorities() {
    let postgres = Postgres::start().await;
    let (queue, proxy) = (Queue::named("test-priority").await, broker::proxy().await);
    let environment = vec![("AMQP_URL", broker::url_through(&proxy))];
    let mut program = Program::start(&postgres, ("test-none", &queue.name), environment).await;
    let (api, database) = (program.api, database(&postgres).await);
    let post = async |value: i64| {
        api.post("/api/tickets", &json!({"value": value}))
            .await
            .expect(201);
    };
    post(1).await;
    program.kill();
    let as_released = "alter table orlop_outbox drop column priority";
    database.batch_execute(as_released).await.unwrap();
    program.restart().await;
    post(2).await;
    queue.create().await;
    until("the outbox is empty", async || {
        waiting(&database).await == 0
    })
    .await;
    let jobs = queue.take().await;
    let jobs: Vec<_> = jobs.iter().map(|it| (change(it).1, it.priority)).collect();
    assert_eq!(jobs, [(2, Some(9)), (1, None)]);
}
