//! Missing queues, refused credentials, rejected messages, alarms and cancelled consumers.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use axum::http::StatusCode;
use lapin::types::AMQPValue;
use orlop_contract::{queue, worker::BrokerErrorKind};
use tokio::time::sleep;

use crate::{
    handler::{Handler, Job},
    ids,
    proxy::Proxy,
    queues::{self, Queues, id, text},
    reported, until,
    worker::{Setup, Worker},
};

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_missing_queue_is_reported_until_it_exists() {
    let queues = Queues::named("missing").await;
    let handler = Handler::start(async |_| StatusCode::OK).await;
    let worker = Worker::start(&queues, &handler);
    reported(&worker, BrokerErrorKind::QueueMissing).await;
    assert!(!worker.is_ready().await);
    queues.create(&[]).await;
    until("the worker is ready", async || worker.is_ready().await).await;
    assert_eq!(worker.stats().await.unwrap().last_error, None);
    queues.publish(1).await;
    until("the job is done", async || handler.count() == 1).await;
    assert!(worker.terminate().await.success());
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn refused_credentials_are_reported_without_the_password() {
    let queues = Queues::declare("password", &[]).await;
    let handler = Handler::start(async |_| StatusCode::OK).await;
    let mut broker = queues::broker();
    broker.authority.userinfo.password = "wrong-secret".to_owned();
    let worker = Setup::new(&queues, &handler)
        .broker(&broker.to_string())
        .start();
    let error = reported(&worker, BrokerErrorKind::AccessRefused).await;
    assert!(!error.message.contains("wrong-secret"), "{error:?}");
    assert!(worker.terminate().await.success());
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_failed_job_is_kept_while_its_retry_queue_is_missing() {
    let delay = Duration::from_millis(100);
    let queues = Queues::declare("retry-queue-missing", &[delay]).await;
    let handler = Handler::start(async |job| match job.attempt {
        1 => StatusCode::INTERNAL_SERVER_ERROR,
        _ => StatusCode::OK,
    })
    .await;
    let worker = Worker::start(&queues, &handler);
    until("the worker is ready", async || worker.is_ready().await).await;
    queues.delete(&queue::retry(&queues.name, 1)).await;
    queues.publish(1).await;
    reported(&worker, BrokerErrorKind::QueueMissing).await;
    queues.create(&[delay]).await;
    until("the job is done", async || handler.count() == 1).await;
    assert_eq!(handler.attempt_numbers(&id(0)), [1, 2]);
    assert!(worker.terminate().await.success());
    assert_eq!((queues.waiting().await, queues.dead().await), (0, 0));
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_dead_letter_is_published_again_while_its_queue_rejects_it() {
    let queues = Queues::declare("rejected", &[]).await;
    let dead_queue = queues.dead_queue();
    queues.delete(&dead_queue).await;
    // A full queue rejects messages, as a quorum queue without a majority does.
    let for_one_message = [
        ("x-queue-type", text("classic")),
        ("x-max-length", AMQPValue::LongLongInt(1)),
        ("x-overflow", text("reject-publish")),
    ];
    queues.create_one(&dead_queue, &for_one_message).await;
    queues.publish(2).await;
    let handler = Handler::start(async |_| StatusCode::UNPROCESSABLE_ENTITY).await;
    let worker = Worker::start(&queues, &handler);
    let error = reported(&worker, BrokerErrorKind::PublishRefused).await;
    let expected = format!("queue '{dead_queue}' is not available");
    assert_eq!(error.message, expected);
    queues.take_dead().await;
    until_dead(&worker, 2).await;
    assert_eq!((queues.dead().await, handler.started()), (1, 2));
    assert!(worker.terminate().await.success());
}

/// The queue is deleted before the job is published. RabbitMQ confirms and discards a message that
/// reaches a queue during its deletion.
#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_dead_letter_is_published_again_while_its_queue_is_missing() {
    let queues = Queues::declare("dead-queue-missing", &[]).await;
    let dead_queue = queues.dead_queue();
    let handler = Handler::start(async |_| StatusCode::UNPROCESSABLE_ENTITY).await;
    let worker = Worker::start(&queues, &handler);
    until("the worker is ready", async || worker.is_ready().await).await;
    queues.delete(&dead_queue).await;
    queues.publish(1).await;
    let error = reported(&worker, BrokerErrorKind::QueueMissing).await;
    let expected = format!("queue '{dead_queue}' does not exist");
    assert_eq!(error.message, expected);
    queues.create_one(&dead_queue, &[]).await;
    until_dead(&worker, 1).await;
    until("there is a dead letter", async || queues.dead().await == 1).await;
    assert_eq!(handler.started(), 1);
    assert!(worker.terminate().await.success());
}

async fn until_dead(worker: &Worker, jobs: u64) {
    until("dead letters are counted, without an error", async || {
        let stats = worker.stats().await.unwrap();
        stats.last_error.is_none() && stats.jobs.dead == jobs
    })
    .await;
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn the_worker_takes_no_jobs_during_an_alarm_and_repeats_none_after_it() {
    let queues = Queues::declare("alarm", &[Duration::from_millis(100)]).await;
    let handler = Handler::start(async |job| match (job.id, job.attempt) {
        (failing, 1) if failing == id(0) => StatusCode::INTERNAL_SERVER_ERROR,
        _ => StatusCode::OK,
    })
    .await;
    let proxy = Proxy::start(queues::broker()).await;
    let worker = Setup::new(&queues, &handler).broker(&proxy.url()).start();
    until("the worker is ready", async || worker.is_ready().await).await;
    proxy.set_alarm(true);
    queues.publish(1).await;
    let error = reported(&worker, BrokerErrorKind::PublishRefused).await;
    assert!(error.message.contains("memory"), "{error:?}");
    queues.publish_numbers(1..21).await;
    until("the jobs are not taken", async || {
        queues.waiting().await == 20
    })
    .await;
    assert_eq!(handler.started(), 1);
    proxy.set_alarm(false);
    until("all jobs are done", async || handler.count() == 21).await;
    assert!(worker.terminate().await.success());
    assert_eq!(handler.done_once(), ids(21));
    assert_eq!(handler.started(), 22);
    assert_eq!((queues.waiting().await, queues.dead().await), (0, 0));
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_cancelled_consumer_interrupts_no_running_job() {
    /// Time after which the broker takes a message back and cancels the consumer.
    const CONSUMER_TIMEOUT: Duration = Duration::from_secs(8);
    /// Time between the start of both jobs.
    const OFFSET: Duration = Duration::from_secs(5);
    /// The second job runs while the consumer is cancelled, and ends before its own timeout.
    const SECOND_JOB: Duration = Duration::from_secs(5);
    let queues = Queues::declare("cancelled", &[]).await;
    queues.delete(&queues.name).await;
    let millis = i64::try_from(CONSUMER_TIMEOUT.as_millis()).unwrap();
    let timeout = ("x-consumer-timeout", AMQPValue::LongLongInt(millis));
    queues.create_one(&queues.name, &[timeout]).await;
    queues.publish(1).await;
    let is_repeated = Arc::new(AtomicBool::new(false));
    let handler = Handler::start(move |job: Job| {
        let duration = if job.id == id(1) {
            SECOND_JOB
        } else if is_repeated.swap(true, Ordering::SeqCst) {
            Duration::ZERO
        } else {
            OFFSET + SECOND_JOB
        };
        async move {
            sleep(duration).await;
            StatusCode::OK
        }
    })
    .await;
    let worker = Setup::new(&queues, &handler)
        .handler_timeout(Duration::from_mins(1))
        .start();
    until("the second job is due", async || {
        let first = handler.attempts(&id(0));
        first.first().is_some_and(|job| job.at.elapsed() >= OFFSET)
    })
    .await;
    queues.publish_numbers(1..2).await;
    until("both jobs are done", async || {
        let error = worker.stats().await.unwrap().last_error;
        assert_eq!(error, None, "a cancelled consumer is no missing queue");
        handler.done() == ids(2)
    })
    .await;
    assert_eq!(handler.attempts(&id(1)).len(), 1);
    until("the first job is repeated", async || {
        handler.attempts(&id(0)).len() == 2
    })
    .await;
    assert!(worker.terminate().await.success());
    assert_eq!(queues.waiting().await, 0);
}
