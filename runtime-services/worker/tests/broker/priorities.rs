//! Urgent jobs overtake a backlog.

use std::{sync::Arc, time::Duration};

use axum::http::StatusCode;
use lapin::BasicProperties;
use tokio::{sync::Semaphore, time::sleep};

use crate::{
    handler::{Handler, Job},
    queues::{Queues, id},
    until,
    worker::Setup,
};

const BACKLOG: usize = 10_000;
/// The worker waits for a tenth of it for the broker's next message.
const LONG_JOB: Duration = Duration::from_millis(2_500);

fn urgent() -> BasicProperties {
    BasicProperties::default().with_priority(9)
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn an_urgent_job_starts_as_soon_as_the_worker_is_free() {
    assert_eq!(jobs_before_the_urgent_one("urgent", 1).await, 1);
}

/// The worker gets the urgent job only after an acknowledgement. If a busy broker needs longer for that
/// than the worker waits, one prefetched job starts first.
#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn an_urgent_job_overtakes_the_prefetched_jobs() {
    let before = jobs_before_the_urgent_one("urgent-prefetch", 16).await;
    println!("figure: priorities.jobs-before-the-urgent-one {before} jobs");
    assert!(before <= 2, "{before} jobs have started before it");
}

/// Publishes an urgent job while the first job of a backlog runs.
async fn jobs_before_the_urgent_one(name: &str, prefetch: u16) -> usize {
    let queues = Queues::declare(name, &[]).await;
    queues.publish(BACKLOG).await;
    let finish = Arc::new(Semaphore::new(0));
    let finished = Arc::clone(&finish);
    let handler = Handler::start(move |_| {
        let finished = Arc::clone(&finished);
        async move {
            finished.acquire().await.unwrap().forget();
            sleep(LONG_JOB).await;
        }
    })
    .await;
    let setup = Setup::new(&queues, &handler)
        .one_at_a_time()
        .prefetch(prefetch);
    let worker = setup.handler_timeout(Duration::from_mins(1)).start();
    let is_full = async || queues.waiting().await == BACKLOG - usize::from(prefetch);
    until("the worker has all jobs that it may take", is_full).await;
    until("the first job starts", async || handler.started() == 1).await;

    queues.publish_with(BACKLOG, urgent()).await.unwrap();
    let mut before = 0;
    while handler.attempt_numbers(&id(BACKLOG)).is_empty() && before < 3 {
        before += 1;
        finish.add_permits(1);
        until("the next job starts", async || handler.started() > before).await;
        let is_refilled = async || queues.waiting().await <= BACKLOG - usize::from(prefetch);
        until("the worker has taken a further job", is_refilled).await;
    }
    worker.kill().await;
    before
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
