//! All kinds of disruptions while jobs run.
//!
//! `cargo xtask soak jobs` sets larger numbers through environment variables:
//!
//! | variable | default | soak |
//! |---|---|---|
//! | `ORLOP_TEST_JOBS` | 2,000 | 100,000 |
//! | `ORLOP_TEST_WORKER_KILLS` | 2 | 100 |
//! | `ORLOP_TEST_BROKER_RESTARTS` | 1 | 20 |
//! | `ORLOP_TEST_ALARMS` | 1 | 10 |
//! | `ORLOP_TEST_HANDLER_ABSENCES` | 1 | 10 |
//!
//! It also sets shell commands that disrupt the broker itself. Without them a proxy simulates the
//! disruption, because other tests use the same broker.
//!
//! | variable | command |
//! |---|---|
//! | `ORLOP_TEST_RABBITMQ_RESTART` | restarts the broker and returns when it is ready |
//! | `ORLOP_TEST_RABBITMQ_RAISE_ALARM` | lowers the broker's memory limit below its use |
//! | `ORLOP_TEST_RABBITMQ_END_ALARM` | restores the limit |

use std::{
    env,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use axum::http::StatusCode;
use orlop_contract::worker::BrokerErrorKind;
use tokio::{process::Command, time::sleep};

use crate::{
    done_after_some_time,
    handler::{Handler, Job},
    ids,
    proxy::Proxy,
    queues::{self, Queues},
    reported, until,
    worker::{PREFETCH, Setup, Worker},
};

/// Every job with such a number fails once, so that the worker also publishes.
const FAILING_EVERY: usize = 50;

/// Duration of the jobs that are meant for later disruptions. A command needs seconds, in which the
/// worker would otherwise finish them.
const SLOW_JOB: Duration = Duration::from_millis(250);

#[derive(Clone, Copy, Debug)]
enum Disruption {
    HandlerAbsence,
    Alarm,
    BrokerRestart,
    WorkerKill,
}

fn number(variable: &str, default: usize) -> usize {
    env::var(variable).map_or(default, |number| number.parse().unwrap())
}

#[tokio::test]
#[ignore = "needs a RabbitMQ, see main.rs"]
async fn no_disruption_loses_or_repeats_finished_jobs() {
    let jobs = number("ORLOP_TEST_JOBS", 2_000);
    // Only a kill may repeat jobs, so kills come last.
    let disruptions: Vec<_> = [
        (Disruption::HandlerAbsence, "ORLOP_TEST_HANDLER_ABSENCES", 1),
        (Disruption::Alarm, "ORLOP_TEST_ALARMS", 1),
        (Disruption::BrokerRestart, "ORLOP_TEST_BROKER_RESTARTS", 1),
        (Disruption::WorkerKill, "ORLOP_TEST_WORKER_KILLS", 2),
    ]
    .into_iter()
    .flat_map(|(disruption, variable, default)| vec![disruption; number(variable, default)])
    .collect();

    let delays = [1, 2, 4].map(|factor| Duration::from_millis(100) * factor);
    let queues = Queues::declare("disruptions", &delays).await;
    queues.publish(jobs).await;
    let first_slow = Arc::new(AtomicUsize::new(0));
    let limit = Arc::clone(&first_slow);
    let mut handler = Handler::start(move |job| answer(job, limit.load(Ordering::SeqCst))).await;
    let proxy = Proxy::start(queues::broker()).await;
    let setup = Setup::new(&queues, &handler).broker(&proxy.url());
    let mut worker = setup.start();

    let mut kills = 0;
    for (index, disruption) in disruptions.iter().enumerate() {
        let done = handler.jobs_done();
        let share = (jobs - done) / (disruptions.len() - index + 1);
        let progress = done + share;
        // Jobs that have failed wait at the end of the queue.
        let failed = progress / (FAILING_EVERY - 1);
        first_slow.store(progress + failed + share / 2, Ordering::SeqCst);
        until("the worker makes progress", async || {
            handler.jobs_done() >= progress
        })
        .await;
        ensure_only_kills_repeat(&handler, kills);
        assert!(handler.jobs_done() < jobs, "no job is left to disrupt");
        match disruption {
            Disruption::HandlerAbsence => be_absent(&mut handler, &worker).await,
            Disruption::Alarm => raise_alarm(&proxy, &worker).await,
            Disruption::BrokerRestart => restart_broker(&proxy, &worker).await,
            Disruption::WorkerKill => {
                worker.kill().await;
                kills += 1;
                worker = setup.start();
            }
        }
    }
    first_slow.store(jobs, Ordering::SeqCst);
    until("all jobs are done", async || handler.jobs_done() == jobs).await;
    assert!(worker.terminate().await.success());
    assert_eq!(handler.done(), ids(jobs));
    let queues = queues.reconnect().await;
    assert_eq!((queues.waiting().await, queues.dead().await), (0, 0));
    ensure_only_kills_repeat(&handler, kills);
    println!("figure: disruptions.jobs {jobs} jobs");
    println!(
        "figure: disruptions.repeated {} jobs after {kills} kills",
        handler.repeated()
    );
}

async fn answer(job: Job, first_slow: usize) -> StatusCode {
    let number: usize = job.id.parse().unwrap();
    if job.attempt == 1 && number.is_multiple_of(FAILING_EVERY) {
        return StatusCode::INTERNAL_SERVER_ERROR;
    }
    if number >= first_slow {
        sleep(SLOW_JOB).await;
    }
    done_after_some_time(job).await
}

/// A killed worker has at most [`PREFETCH`] unacknowledged jobs.
fn ensure_only_kills_repeat(handler: &Handler, kills: usize) {
    let repeated = handler.repeated();
    assert!(
        repeated <= kills * usize::from(PREFETCH),
        "{repeated} jobs were done twice after {kills} kills"
    );
}

async fn be_absent(handler: &mut Handler, worker: &Worker) {
    handler.stop().await;
    until("the absence is reported", async || {
        let stats = worker.stats().await.unwrap();
        stats.handler_unavailable_millis.is_some()
    })
    .await;
    handler.restart().await;
}

async fn raise_alarm(proxy: &Proxy, worker: &Worker) {
    let is_real = run_command("ORLOP_TEST_RABBITMQ_RAISE_ALARM").await;
    proxy.set_alarm(!is_real);
    let error = reported(worker, BrokerErrorKind::PublishRefused).await;
    assert!(error.message.contains("memory"), "{error:?}");
    run_command("ORLOP_TEST_RABBITMQ_END_ALARM").await;
    proxy.set_alarm(false);
}

async fn restart_broker(proxy: &Proxy, worker: &Worker) {
    if !run_command("ORLOP_TEST_RABBITMQ_RESTART").await {
        proxy.cut();
        reported(worker, BrokerErrorKind::Unreachable).await;
        proxy.reopen();
    }
    until("the worker is ready", async || worker.is_ready().await).await;
}

/// Runs the shell command in a variable. Returns whether the variable is set.
async fn run_command(variable: &str) -> bool {
    let Ok(command) = env::var(variable) else {
        return false;
    };
    let status = Command::new("sh").args(["-c", &command]).status().await;
    assert!(status.unwrap().success(), "{command} failed");
    true
}
