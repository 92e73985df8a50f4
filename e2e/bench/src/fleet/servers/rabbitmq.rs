//! The management interface and the metrics of RabbitMQ. Each host name is a broker whose queues are empty.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use axum::{
    Json, Router,
    extract::{Path, State},
    http::{HeaderMap, HeaderValue, header::HOST},
    routing::{get, put},
};
use serde_json::{Value, json};
use tokio::sync::Mutex;

/// Each list of `/api/definitions`, by the paths to which its entries were put.
type Definitions = BTreeMap<String, BTreeMap<String, Value>>;
type Brokers = Arc<Mutex<HashMap<Option<HeaderValue>, Definitions>>>;

const COUNTS: [&str; 3] = ["messages_ready", "messages_unacked", "consumers"];

pub(super) fn routes() -> Router {
    Router::new()
        .route("/api/definitions", get(definitions))
        .route("/api/health/checks/alarms", get(async || "{}"))
        .route("/api/{list}/{*path}", put(declare))
        .route("/metrics/detailed", get(metrics))
        .with_state(Brokers::default())
}

async fn declare(
    State(brokers): State<Brokers>,
    Path((list, path)): Path<(String, String)>,
    headers: HeaderMap,
    Json(mut entry): Json<Value>,
) {
    let (vhost, name) = path.split_once('/').unwrap_or(("", &path));
    // Each list ignores the fields that only the others have.
    entry["metadata"] = json!({"default_queue_type": entry["default_queue_type"]});
    entry["type"] = entry["arguments"]["x-queue-type"].clone();
    (entry["vhost"], entry["name"], entry["user"]) = (json!(vhost), json!(name), json!(name));
    let mut brokers = brokers.lock().await;
    let broker = brokers.entry(headers.get(HOST).cloned()).or_default();
    broker.entry(list).or_default().insert(path, entry);
}

async fn definitions(State(brokers): State<Brokers>, headers: HeaderMap) -> Json<Value> {
    let mut answer = json!({"rabbitmq_version": "4.3.6"});
    let brokers = brokers.lock().await;
    for (list, entries) in brokers
        .get(&headers.get(HOST).cloned())
        .into_iter()
        .flatten()
    {
        answer[list] = entries.values().cloned().collect();
    }
    Json(answer)
}

async fn metrics(State(brokers): State<Brokers>, headers: HeaderMap) -> String {
    let brokers = brokers.lock().await;
    let broker = brokers.get(&headers.get(HOST).cloned());
    let queues = broker.and_then(|broker| broker.get("queues"));
    let lines = queues.into_iter().flatten().flat_map(|(_, queue)| {
        COUNTS.map(|count| {
            format!(
                "rabbitmq_detailed_queue_{count}{{queue={}}} 0\n",
                queue["name"]
            )
        })
    });
    lines.collect()
}
