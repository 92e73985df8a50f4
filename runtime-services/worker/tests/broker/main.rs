//! The worker with a real RabbitMQ, a real HTTP handler and real signals.
//!
//! `ORLOP_TEST_AMQP_URL` names the broker. Its user must be allowed to declare queues.
//! ```text
//! ORLOP_TEST_AMQP_URL=amqp://app:app@127.0.0.1:5672/orlop \
//!   cargo test -p orlop-worker --test broker -- --ignored
//! ```

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod broker_errors;
mod disruptions;
mod failures;
mod handler;
mod jobs;
mod messages;
mod postponement;
mod priorities;
mod proxy;
mod queues;
#[path = "../../../api/tests/support/stalls.rs"]
mod stalls;
mod worker;

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use axum::http::StatusCode;
use orlop_contract::worker::{BrokerError, BrokerErrorKind};
use tokio::time::sleep;

use crate::{handler::Job, worker::Worker};

const JOBS: usize = 2_000;

/// Time limit of each wait. The longest is for a restart of the broker.
const DEADLINE: Duration = Duration::from_mins(3);

/// Polls until `condition` is true.
async fn until(description: &str, mut condition: impl AsyncFnMut() -> bool) {
    let began = Instant::now();
    while !condition().await {
        assert!(
            began.elapsed() < DEADLINE,
            "not within {DEADLINE:?}: {description}"
        );
        sleep(Duration::from_millis(20)).await;
    }
}

/// Waits until the worker reports this kind of broker error.
async fn reported(worker: &Worker, kind: BrokerErrorKind) -> BrokerError {
    let mut error = None;
    until(&format!("{kind:?} is reported"), async || {
        error = worker.stats().await.and_then(|stats| stats.last_error);
        error.as_ref().is_some_and(|error| error.kind == kind)
    })
    .await;
    error.unwrap()
}

fn ids(jobs: usize) -> BTreeSet<String> {
    (0..jobs).map(queues::id).collect()
}

/// Takes up to 20 ms, so that jobs finish in another order than they start.
async fn done_after_some_time(job: Job) -> StatusCode {
    let number: u64 = job.id.parse().unwrap();
    sleep(Duration::from_millis(number * 7 % 20)).await;
    StatusCode::NO_CONTENT
}
