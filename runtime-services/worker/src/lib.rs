//! The worker runtime: takes jobs from a RabbitMQ queue and posts each job to a handler.
//!
//! ```text
//! queue Q --deliver--> Session --POST--> handler
//!   ^                    |
//!   |                    +-- done: acknowledged, in batches
//!   +-- Q.retry.n <------+-- failed or postponed: copy published with confirm, then acknowledged
//!   |                    +-- last attempt failed: the same with Q.dead
//!   +--------------------+-- not started, or handler unreachable: returned to the queue
//! ```
//!
//! A message is acknowledged only after its job is done or the broker has confirmed its copy. So
//! every job is done at least once. A worker does not repeat its own jobs after a lost connection.
//! A handler that must never do a job twice compares message ids.
//!
//! The Kafka runtime uses the parts that do not depend on RabbitMQ: [`Worker`] and [`Jobs`].

mod acks;
mod args;
mod backlog;
mod backoff;
mod broker;
mod config;
mod dispatcher;
mod drain;
mod handler;
mod history;
mod in_place;
mod intake;
mod job;
mod message;
mod publisher;
mod retry;
mod session;
mod stats;
mod throttle;

use std::{net::SocketAddr, sync::Arc, time::Duration};

use axum::{Json, Router, extract::State, routing::get};
use orlop_contract::worker::{STATS_PATH, WorkerStats};
use orlop_telemetry::{Health, Server, build, process};
use prometheus_client::registry::Registry;
use tokio_util::sync::CancellationToken;

pub use crate::{
    args::{Args, WorkerArgs},
    backoff::Backoff,
    config::{ConfigError, RabbitMq},
    handler::Job,
    in_place::Finished,
    stats::Stats,
};
use crate::{broker::SessionError, config::Settings, dispatcher::Dispatcher, session::Session};

/// A configured worker.
#[derive(Debug)]
pub struct Worker {
    jobs: Jobs,
    health: Health,
    registry: Registry,
    http_address: SocketAddr,
}

impl Worker {
    /// Reads and validates the configuration. Opens no connection.
    ///
    /// # Errors
    /// When the configuration is invalid.
    pub fn new(args: &WorkerArgs) -> Result<Self, ConfigError> {
        let settings = Settings::read(&args.config)?;
        let health = Health::default();
        let mut registry = Registry::default();
        build::register(&mut registry, "orlop-worker", env!("CARGO_PKG_VERSION"));
        process::register(&mut registry);
        let settings = Arc::new(settings);
        let stats = Arc::new(Stats::new(&mut registry, health.clone()));
        let dispatcher = Dispatcher::new(Arc::clone(&settings), Arc::clone(&stats));
        Ok(Self {
            jobs: Jobs {
                settings,
                dispatcher: Arc::new(dispatcher),
                stats,
            },
            health,
            registry,
            http_address: args.http_address,
        })
    }

    /// Serves health, metrics and statistics while `consume` takes jobs from a broker.
    ///
    /// # Errors
    /// When the HTTP server or `consume` fails. Errors of the broker appear in the statistics, and the worker
    /// connects again.
    pub async fn run(
        self,
        consume: impl AsyncFnOnce(Jobs) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let routes = Router::new()
            .route(STATS_PATH, get(stats))
            .with_state(Arc::clone(&self.jobs.stats));
        let server = Server::bind(self.http_address, self.health, self.registry)
            .await?
            .with_routes(routes);
        tokio::select! {
            // The server needs no graceful end, because its answers are not needed any more.
            ended = server.run(CancellationToken::new()) => ended?,
            ended = consume(self.jobs) => ended?,
        }
        Ok(())
    }
}

async fn stats(State(stats): State<Arc<Stats>>) -> Json<WorkerStats> {
    Json(stats.snapshot())
}

/// The handler of a worker's jobs, with its settings and statistics.
#[derive(Clone, Debug)]
pub struct Jobs {
    settings: Arc<Settings>,
    dispatcher: Arc<Dispatcher>,
    stats: Arc<Stats>,
}

impl Jobs {
    /// Names of the queue of the jobs and of the queue of their dead letters.
    pub fn queues(&self) -> (&str, &str) {
        let settings = &self.settings;
        (settings.queue.as_str(), settings.dead_queue.as_str())
    }

    /// Time for running jobs after SIGTERM.
    pub fn drain(&self) -> Duration {
        self.settings.drain
    }

    pub fn stats(&self) -> &Stats {
        &self.stats
    }

    /// Runs jobs of a RabbitMQ until `stop` is cancelled, and then drains. Opens one session after
    /// the other until one is drained.
    pub async fn consume(&self, broker: &RabbitMq, stop: CancellationToken) {
        let mut backoff = Backoff::default();
        let mut last_error = None;
        let mut is_isolating = false;
        loop {
            let opened = tokio::select! {
                opened = self.open(broker, &stop, is_isolating) => opened,
                () = stop.cancelled() => return,
            };
            let ended = match opened {
                Ok(session) => {
                    backoff.reset();
                    last_error = None;
                    self.run_session(session, &stop).await
                }
                Err(error) => Err(error),
            };
            let Err(error) = ended else { return };
            self.dispatcher.history.connection_lost();
            is_isolating = error.is_caused_by_message();
            let report = error.report();
            // Log each kind of error once. The statistics always contain the present one.
            if last_error.replace(report.kind) != Some(report.kind) {
                tracing::error!(
                    error = report.message,
                    "no jobs are taken, connecting again"
                );
            }
            self.stats.disconnected(Some(report));
            tokio::select! {
                () = tokio::time::sleep(backoff.next()) => (),
                () = stop.cancelled() => return,
            }
        }
    }

    async fn open(
        &self,
        broker: &RabbitMq,
        stop: &CancellationToken,
        is_isolating: bool,
    ) -> Result<Session, SessionError> {
        Session::open(
            broker,
            Arc::clone(&self.settings),
            Arc::clone(&self.dispatcher),
            Arc::clone(&self.stats),
            stop.clone(),
            is_isolating,
        )
        .await
    }

    async fn run_session(
        &self,
        session: Session,
        stop: &CancellationToken,
    ) -> Result<(), SessionError> {
        tracing::info!(queue = self.settings.queue.as_str(), "taking jobs");
        self.stats.connected();
        let ended = session.run(stop).await;
        self.stats.disconnected(None);
        ended
    }
}
