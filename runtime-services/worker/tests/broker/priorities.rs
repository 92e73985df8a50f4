//! Urgent jobs overtake a backlog.

use std::{sync::Arc, time::Duration};

use axum::http::StatusCode;
use lapin::BasicProperties;
use tokio::{sync::Semaphore, time::sleep};

use crate::{
    handler::{Handler, Job},
    queues::{Queues, id},
    until,
    worker::{PREFETCH, Setup},
};

const BACKLOG: usize = 10_000;
/// The worker waits for a tenth of it for the broker's next message, which is enough on a busy machine.
const LONG_JOB: Duration = Duration::from_millis(2_500);

fn urgent() -> BasicProperties {
    BasicProperties::default().with_priority(9)
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn an_urgent_job_starts_before_the_backlog_and_before_the_prefetched_jobs() {
    let queues = Queues::declare("urgent", &[]).await;
    queues.publish(BACKLOG).await;
    let finish = Arc::new(Semaphore::new(0));
    let finished = Arc::clone(&finish);
    let handler = Handler::start(move |_| {
        let finished = Arc::clone(&finished);
        async move {
            sleep(LONG_JOB).await;
            finished.acquire().await.unwrap().forget();
        }
    })
    .await;
    let setup = Setup::new(&queues, &handler).one_at_a_time();
    let worker = setup.handler_timeout(Duration::from_mins(1)).start();
    until("the worker has all jobs that it may take", async || {
        handler.started() == 1 && queues.waiting().await == BACKLOG - usize::from(PREFETCH)
    })
    .await;

    queues.publish_with(BACKLOG, urgent()).await.unwrap();
    finish.add_permits(1);
    until("the second job starts", async || handler.started() == 2).await;
    assert_eq!(handler.attempt_numbers(&id(BACKLOG)), [1]);
    worker.kill().await;
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn a_failed_job_keeps_its_priority() {
    let queues = Queues::declare("urgent-retry", &[Duration::from_millis(200)]).await;
    queues.publish(BACKLOG).await;
    queues.publish_with(BACKLOG, urgent()).await.unwrap();
    let handler = Handler::start(async |job: Job| {
        sleep(Duration::from_millis(20)).await;
        if job.id == id(BACKLOG) && job.attempt == 1 {
            StatusCode::INTERNAL_SERVER_ERROR
        } else {
            StatusCode::NO_CONTENT
        }
    })
    .await;
    let worker = Setup::new(&queues, &handler).one_at_a_time().start();
    until("the urgent job is done", async || {
        handler.done().contains(&id(BACKLOG))
    })
    .await;
    assert_eq!(handler.attempt_numbers(&id(BACKLOG)), [1, 2]);
    assert!(
        handler.count() < BACKLOG / 2,
        "it has waited for the backlog"
    );
    worker.kill().await;
}
