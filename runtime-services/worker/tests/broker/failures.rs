//! Jobs that fail, their retries and their dead letters.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{body::Body, http::StatusCode};
use futures::{StreamExt as _, stream};
use lapin::types::AMQPValue;
use orlop_contract::queue::{
    ATTEMPT_HEADER, DEAD_ERROR_HEADER, DEAD_QUEUE_HEADER, DEAD_REASON_HEADER, DeadReason,
};

use crate::{
    handler::Handler,
    ids,
    queues::{Queues, id, text},
    until,
    worker::{CONCURRENCY, PREFETCH, Setup, Worker},
};

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_failing_job_waits_in_each_retry_queue_and_becomes_a_dead_letter() {
    let delays = [Duration::from_millis(300), Duration::from_millis(600)];
    let queues = Queues::declare("failing", &delays).await;
    queues.publish(5).await;
    let handler = Handler::start(async |_| StatusCode::INTERNAL_SERVER_ERROR).await;
    let worker = Worker::start(&queues, &handler);
    // The worker counts a dead letter after the broker has confirmed it.
    until("all are dead letters", async || {
        queues.dead().await == 5 && worker.stats().await.unwrap().jobs.dead >= 5
    })
    .await;
    let stats = worker.stats().await.unwrap();
    assert_eq!((stats.jobs.retried, stats.jobs.dead), (10, 5));
    let failure = stats.handler_failure.unwrap();
    assert_eq!(
        failure.message,
        "handler answered 500 Internal Server Error"
    );
    assert_eq!(failure.in_a_row, 15);
    assert!(worker.terminate().await.success());
    for id in ids(5) {
        assert_eq!(handler.attempt_numbers(&id), [1, 2, 3]);
        for (pair, delay) in handler.attempts(&id).windows(2).zip(delays) {
            let waited = pair[1].at.duration_since(pair[0].at);
            assert!(waited >= delay, "waited {waited:?} of {delay:?}");
        }
    }
    let headers = queues.take_dead().await;
    assert_eq!(headers[ATTEMPT_HEADER], AMQPValue::LongLongInt(3));
    assert_eq!(
        headers[DEAD_REASON_HEADER],
        text(DeadReason::Attempts.as_str())
    );
    assert_eq!(headers[DEAD_QUEUE_HEADER], text(&queues.name));
    assert_eq!(
        headers[DEAD_ERROR_HEADER],
        text("handler answered 500 Internal Server Error")
    );
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_refused_job_is_a_dead_letter_after_one_attempt() {
    let queues = Queues::declare("refused", &[Duration::from_mins(10)]).await;
    queues.publish(1).await;
    let handler = Handler::start(async |_| StatusCode::UNPROCESSABLE_ENTITY).await;
    let worker = Worker::start(&queues, &handler);
    until("it is a dead letter", async || queues.dead().await == 1).await;
    assert!(worker.terminate().await.success());
    assert_eq!(handler.started(), 1);
    let headers = queues.take_dead().await;
    let reason = text(DeadReason::Refused.as_str());
    assert_eq!(headers[DEAD_REASON_HEADER], reason);
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_job_without_an_answer_in_time_is_tried_again() {
    let queues = Queues::declare("timeout", &[Duration::from_millis(100)]).await;
    queues.publish(1).await;
    let handler = Handler::start(async |job| {
        if job.attempt == 1 {
            std::future::pending::<()>().await;
        }
        StatusCode::OK
    })
    .await;
    let worker = Worker::start(&queues, &handler);
    until("the job is done", async || handler.count() == 1).await;
    let failure = worker.stats().await.unwrap().handler_failure.unwrap();
    assert_eq!(failure.message, "handler gave no answer within 4s");
    assert!(worker.terminate().await.success());
    assert_eq!((queues.waiting().await, queues.dead().await), (0, 0));
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_connection_that_breaks_after_the_request_uses_up_an_attempt_and_is_counted() {
    let queues = Queues::declare("interrupted", &[Duration::from_millis(100)]).await;
    queues.publish(1).await;
    let handler = Handler::start(async |job| {
        // A panic ends the server's task, which closes the connection.
        assert!(job.attempt > 1, "the connection breaks on purpose");
        StatusCode::OK
    })
    .await;
    let worker = Worker::start(&queues, &handler);
    until("the job is done", async || handler.count() == 1).await;
    assert_eq!(handler.attempt_numbers(&id(0)), [1, 2]);
    let unknown = worker.metric("orlop_worker_unknown_outcomes_total").await;
    assert_eq!(unknown.as_deref(), Some("1"));
    assert!(worker.terminate().await.success());
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_killed_worker_uses_up_no_attempt() {
    let jobs = usize::from(PREFETCH);
    let queues = Queues::declare("killed-attempts", &[Duration::from_millis(100)]).await;
    queues.publish(jobs).await;
    let (holding, _finish) = Handler::holding().await;
    let setup = Setup::new(&queues, &holding).handler_timeout(Duration::from_mins(1));
    let killed = setup.start();
    until("the worker has all jobs", async || {
        holding.started() == CONCURRENCY && queues.waiting().await == 0
    })
    .await;
    killed.kill().await;
    let seen = Arc::new(Mutex::new(BTreeSet::new()));
    let handler = Handler::start(move |job| {
        let is_first = seen.lock().unwrap().insert(job.id);
        std::future::ready(if is_first {
            StatusCode::INTERNAL_SERVER_ERROR
        } else {
            StatusCode::OK
        })
    })
    .await;
    let worker = Worker::start(&queues, &handler);
    until("all jobs have ended", async || {
        handler.count() + queues.dead().await == jobs
    })
    .await;
    assert!(worker.terminate().await.success());
    assert_eq!(handler.done_once(), ids(jobs));
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_successful_answer_whose_body_does_not_end_finishes_the_job() {
    let queues = Queues::declare("endless-body", &[]).await;
    queues.publish(1).await;
    let handler = Handler::start(async |_| {
        let beginning = stream::iter([Ok::<_, !>("o")]);
        Body::from_stream(beginning.chain(stream::pending()))
    })
    .await;
    let setup = Setup::new(&queues, &handler).handler_timeout(Duration::from_secs(2));
    let worker = setup.start();
    until("the job has ended", async || {
        let stats = worker.stats().await;
        stats.is_some_and(|stats| stats.jobs.done + stats.jobs.dead == 1)
    })
    .await;
    assert!(worker.terminate().await.success());
    assert_eq!((queues.waiting().await, queues.dead().await), (0, 0));
}
