//! Messages of other publishers than the API runtime.

use std::time::Duration;

use axum::http::StatusCode;
use lapin::{BasicProperties, types::FieldTable};

use crate::{
    handler::{Handler, Job},
    proxy::{NOT_UTF8, Proxy},
    queues::{Queues, broker, id, text},
    until,
    worker::{Setup, Worker},
};

/// RabbitMQ's default for the largest frame. The headers of a message must fit into one.
const FRAME_BYTES: usize = 128 * 1024;

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn the_handler_learns_the_compression_of_a_body_but_no_character_set() {
    let queues = Queues::declare("encoding", &[]).await;
    for (number, encoding) in ["GZIP", "utf-8"].into_iter().enumerate() {
        let properties = BasicProperties::default().with_content_encoding(encoding.into());
        queues.publish_with(number, properties).await.unwrap();
    }
    let handler = Handler::start(async |_| StatusCode::OK).await;
    let worker = Worker::start(&queues, &handler);
    until("both jobs are done", async || handler.count() == 2).await;
    assert!(worker.terminate().await.success());
    let encoding = |number| handler.attempts(&id(number)).remove(0).content_encoding;
    assert_eq!([encoding(0), encoding(1)], [Some("gzip".to_owned()), None]);
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn an_unreadable_message_makes_no_other_job_a_dead_letter() {
    const OTHERS: usize = 31;
    let queues = Queues::declare("unreadable", &[]).await;
    let properties = BasicProperties::default().with_app_id(NOT_UTF8.into());
    queues.publish_with(0, properties).await.unwrap();
    queues.publish_numbers(1..OTHERS + 1).await;
    let handler = Handler::start(async |_| StatusCode::OK).await;
    let proxy = Proxy::start(broker()).await;
    let worker = Setup::new(&queues, &handler).broker(&proxy.url()).start();
    until("the queue is empty", async || {
        queues.waiting().await == 0 && handler.count() + queues.dead().await >= OTHERS
    })
    .await;
    assert!(worker.terminate().await.success());
    assert_eq!(handler.done_once(), (1..=OTHERS).map(id).collect());
    assert_eq!(queues.dead().await, 0);
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_job_with_large_headers_gets_a_second_attempt() {
    let queues = Queues::declare("large-headers", &[Duration::from_millis(100)]).await;
    let properties = with_header(FRAME_BYTES - 4096);
    queues.publish_with(0, properties).await.unwrap();
    let handler = Handler::start(async |job: Job| match job.attempt {
        1 => StatusCode::INTERNAL_SERVER_ERROR,
        _ => StatusCode::OK,
    })
    .await;
    let worker = Worker::start(&queues, &handler);
    until("the job is done", async || handler.jobs_done() == 1).await;
    assert!(worker.terminate().await.success());
    // After a lost connection, the job would also come again, but at once.
    let attempts = handler.attempts(&id(0));
    assert_eq!(handler.attempt_numbers(&id(0)), [1, 2]);
    assert!(attempts[1].at - attempts[0].at >= queues.delays[0]);
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_failed_job_whose_copy_exceeds_a_frame_costs_no_other_job_its_deliveries() {
    const OTHERS: usize = 3;
    let queues = Queues::declare("full-frame", &[]).await;
    // The headers of a dead letter need more than the rest of the frame.
    let properties = with_header(FRAME_BYTES - 80);
    queues.publish_with(0, properties).await.unwrap();
    queues.publish_numbers(1..OTHERS + 1).await;
    let handler = Handler::start(async |job: Job| {
        if job.id == id(0) {
            StatusCode::INTERNAL_SERVER_ERROR
        } else {
            StatusCode::OK
        }
    })
    .await;
    // The other jobs wait in the worker when its connection ends.
    let worker = Setup::new(&queues, &handler).one_at_a_time().start();
    until(
        "the others are done, and the job has returned",
        async || handler.jobs_done() == OTHERS && handler.attempts(&id(0)).len() > 1,
    )
    .await;
    assert!(worker.terminate().await.success());
    assert_eq!(handler.done(), (1..=OTHERS).map(id).collect());
    assert_eq!(queues.dead().await, 0);
}

fn with_header(bytes: usize) -> BasicProperties {
    let mut headers = FieldTable::default();
    headers.insert("stack".into(), text(&"x".repeat(bytes)));
    BasicProperties::default().with_headers(headers)
}
