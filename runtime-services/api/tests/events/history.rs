//! Clients that create, increment and read counters, and their results.

use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
    time::Duration,
};

use rand::RngExt as _;
use serde_json::{Value, json};
use tokio::{task::JoinSet, time::sleep};
use tokio_util::sync::CancellationToken;

use crate::client::{Answer, Client};

/// Number of increments before a writer creates another counter.
const INCREMENTS: i64 = 20;
/// Number of the newest counters that readers choose from.
const NEWEST: usize = 6;

#[derive(Default)]
pub(crate) struct History {
    counters: Mutex<Vec<Arc<Counter>>>,
    /// Number of writes with a response.
    pub(crate) writes: AtomicU64,
    pub(crate) hits: AtomicU64,
    pub(crate) reads: AtomicU64,
}

pub(crate) struct Counter {
    pub(crate) id: String,
    /// Newest value whose write has a response.
    pub(crate) value: AtomicI64,
}

impl History {
    pub(crate) fn counters(&self) -> Vec<Arc<Counter>> {
        self.counters.lock().unwrap().clone()
    }

    /// Starts clients that run until `stop`. Requests without a response are not errors.
    pub(crate) fn start(
        self: &Arc<Self>,
        api: Client,
        (writers, readers): (usize, usize),
        stop: &CancellationToken,
    ) -> JoinSet<()> {
        let mut tasks = JoinSet::new();
        for _ in 0..writers {
            let (history, stop) = (Arc::clone(self), stop.clone());
            tasks.spawn(async move {
                while !stop.is_cancelled() {
                    history.create_and_increment(api, &stop).await;
                }
            });
        }
        for _ in 0..readers {
            let (history, stop) = (Arc::clone(self), stop.clone());
            tasks.spawn(async move {
                while !stop.is_cancelled() {
                    history.read(api).await;
                }
            });
        }
        tasks
    }

    async fn create_and_increment(&self, api: Client, stop: &CancellationToken) {
        let new = json!({"value": 0});
        let Some(created) = write(api, "POST", "/api/counters", &[], &new).await else {
            return sleep(Duration::from_millis(20)).await;
        };
        let created = created.expect(201);
        self.writes.fetch_add(1, Ordering::SeqCst);
        let counter = Arc::new(Counter {
            id: created.json()["id"].as_str().unwrap().to_owned(),
            value: AtomicI64::new(0),
        });
        self.counters.lock().unwrap().push(Arc::clone(&counter));
        let mut tag = created.header("etag").to_owned();
        let path = format!("/api/counters/{}", counter.id);
        for value in 1..=INCREMENTS {
            if stop.is_cancelled() {
                return;
            }
            // This write is rolled back, so it must publish nothing.
            let outdated = [("if-match", "\"counter-0\"")];
            let invalid = json!({"value": -1});
            if let Some(rejected) = write(api, "PATCH", &path, &outdated, &invalid).await {
                rejected.expect(412);
            }
            let current = [("if-match", tag.as_str())];
            let change = json!({"value": value});
            let Some(changed) = write(api, "PATCH", &path, &current, &change).await else {
                return;
            };
            let changed = changed.expect(200);
            counter.value.store(value, Ordering::SeqCst);
            self.writes.fetch_add(1, Ordering::SeqCst);
            tag = changed.header("etag").to_owned();
            // The row is cached between two writes.
            sleep(Duration::from_millis(10)).await;
        }
    }

    async fn read(&self, api: Client) {
        let counter = {
            let counters = self.counters.lock().unwrap();
            let newest = counters.len().saturating_sub(NEWEST)..counters.len();
            (!newest.is_empty()).then(|| Arc::clone(&counters[rand::rng().random_range(newest)]))
        };
        let Some(counter) = counter else {
            return sleep(Duration::from_millis(10)).await;
        };
        let written = counter.value.load(Ordering::SeqCst);
        let path = format!("/api/counters/{}", counter.id);
        let Ok(read) = api.try_send("GET", &path, &[], "").await else {
            return sleep(Duration::from_millis(10)).await;
        };
        if read.status.is_server_error() {
            return;
        }
        let status = read.header("cache-status").to_owned();
        let value = read.expect(200).json()["value"].as_i64().unwrap();
        assert!(
            value >= written,
            "'{status}' returned {value} after the write of {written}"
        );
        self.reads.fetch_add(1, Ordering::SeqCst);
        if status == "orlop; hit" {
            self.hits.fetch_add(1, Ordering::SeqCst);
        }
    }
}

/// Returns `None` if it is unknown whether the write took effect.
async fn write(
    api: Client,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: &Value,
) -> Option<Answer> {
    let media_type = if method == "POST" {
        "application/json"
    } else {
        "application/merge-patch+json"
    };
    let headers = [headers, &[("content-type", media_type)]].concat();
    let answer = api
        .try_send(method, path, &headers, &body.to_string())
        .await;
    answer
        .ok()
        .filter(|answer| !answer.status.is_server_error())
}
