//! One node of a database: PostgreSQL, and beside it what its configuration asks for.

mod archive;
mod joining;
mod kubernetes;
pub(crate) mod last_log;
mod monitor;
mod patroni;
mod pooler;
mod repair;
mod settings;
mod setup;

use std::{
    collections::BTreeSet,
    future::pending,
    net::IpAddr,
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

use anyhow::{Context as _, Result, anyhow, ensure};
use axum::{
    Json, Router,
    extract::State,
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use orlop_agent::files;
use orlop_contract::{
    backup::{STATUS_PATH, Space},
    postgres::{
        AUTH_DIR, BACKUP_PORT, DISCARD_PATH, FLUSH_PATH, NodeConfig, NodeStatus, Role,
        SUPERUSER_PASSWORD,
    },
};
use orlop_telemetry::Health;
use rustix::process::Signal;
use tokio::{
    process::{Child, Command},
    sync::watch,
    time::{Instant, sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::{
    metrics, pgbackrest, programs, sql,
    volume::{self, Control, Volume},
};

/// Checksums detect disk errors, and `pg_rewind` needs them. The locale is that of the templates. The
/// clients' database gets [its own](orlop_contract::postgres::Locale).
const INITDB_ARGS: &str = "--data-checksums --encoding=UTF8 --locale=C --locale-provider=builtin \
                           --builtin-locale=C.UTF-8 --username=postgres --auth=scram-sha-256";
const FIRST_STATEMENTS: &str = "/tmp/first.sql";
/// Pause between two attempts to start on a full volume.
const FULL_PAUSE: Duration = Duration::from_secs(5);
/// Time that a stopping server gets to archive its log.
const LAST_ARCHIVE_MAX: Duration = Duration::from_secs(10);
/// Longest checkpoint before a shutdown. The pod has two minutes to end.
const CHECKPOINT_MAX: Duration = Duration::from_secs(45);

/// What the tasks of a node share.
#[derive(Debug)]
struct Node {
    config: NodeConfig,
    volume: Volume,
    status: watch::Sender<NodeStatus>,
    health: Health,
    /// Last known address of the pod of the backup server.
    backup_address: watch::Sender<Option<IpAddr>>,
    /// Whether pushes go to that address.
    is_rerouted: AtomicBool,
    /// When the process that replays the log has last failed.
    replay_failed_at: watch::Sender<Option<Instant>>,
}

impl Node {
    fn role(&self) -> Role {
        self.status.borrow().state.role
    }

    /// Reports a parameter, an extension or a locale that does not apply.
    fn reject(&self, field: &str, sentence: String) {
        tracing::warn!(cause = sentence, "a setting is left out");
        self.status.send_modify(|status| {
            if !status.state.rejected.contains(&sentence) {
                status.state.rejected.push(sentence);
                status
                    .state
                    .rejected_field
                    .get_or_insert_with(|| field.to_owned());
            }
        });
    }
}

pub(crate) async fn run(config: NodeConfig, stop: CancellationToken) -> Result<()> {
    let node = Arc::new(Node {
        config,
        volume: Volume::of_pod().await?,
        status: watch::Sender::default(),
        health: Health::default(),
        backup_address: watch::Sender::default(),
        is_rerouted: AtomicBool::default(),
        replay_failed_at: watch::Sender::default(),
    });
    let routes = Router::new()
        .route(STATUS_PATH, get(status))
        .route(FLUSH_PATH, post(flush))
        .route(DISCARD_PATH, post(discard))
        .with_state(Arc::clone(&node));
    let metrics = metrics::OfNode(node.status.subscribe());
    let backup_server = node.config.backup_host.as_ref().map(|host| {
        pgbackrest::configure(
            pgbackrest::remote("repo1", host, BACKUP_PORT),
            &node.volume.data(),
        )?;
        Ok(pgbackrest::server())
    });
    let pooler = node.config.pool_size.map(pooler::command);
    tokio::select! {
        ended = run_server(&node, &stop) => ended,
        ended = orlop_agent::http::serve(crate::PROGRAM, routes, node.health.clone(), metrics) => ended,
        Err(error) = monitor::run(&node) => Err(error),
        Err(error) = joining::follow_record(&node) => Err(error),
        Err(error) = patroni::supervise(&node) => Err(error),
        Err(error) = keep_running(backup_server) => Err(error),
        Err(error) = keep_running(pooler) => Err(error),
        never = last_log::remember_server(&node) => match never {},
        never = archive::run(&node) => match never {},
    }
}

async fn keep_running(server: Option<Result<Command>>) -> Result<!> {
    match server {
        Some(command) => programs::keep_running(command?).await,
        None => pending().await,
    }
}

/// Runs PostgreSQL or Patroni until the stop signal.
///
/// On a full volume the agent stays and tries again. So it can report the cause, and the database
/// starts as soon as the volume has grown.
async fn run_server(node: &Node, stop: &CancellationToken) -> Result<()> {
    loop {
        let Err(error) = run_once(node, stop).await else {
            return Ok(());
        };
        if node.volume.usage()?.space() != Space::Full {
            return Err(error);
        }
        tracing::error!(error = format!("{error:#}"), "the volume is full");
        if stop.run_until_cancelled(sleep(FULL_PAUSE)).await.is_none() {
            return Ok(());
        }
    }
}

async fn run_once(node: &Node, stop: &CancellationToken) -> Result<()> {
    let Some(prepared) = stop.run_until_cancelled(prepare(node)).await else {
        return Ok(());
    };
    let (mut command, signal) = prepared?;
    let mut server = programs::spawn(&mut command)?;
    if let Some(log) = server.stderr.take() {
        tokio::spawn(patroni::copy_log(log, node.replay_failed_at.clone()));
    }
    let mut sent = BTreeSet::new();
    let ended = if let Some(status) = stop.run_until_cancelled(server.wait()).await {
        Err(anyhow!("the server has ended with {}", status?))
    } else {
        tokio::select! {
            ended = shut_down(node, &mut server, signal) => ended,
            never = last_log::send_overdue(node, &mut sent) => match never {},
        }
    };
    if let Err(error) = last_log::send_remaining(node, &mut sent).await {
        tracing::warn!(
            error = format!("{error:#}"),
            "failed to archive the last files of the log"
        );
    }
    ended
}

async fn shut_down(node: &Node, server: &mut Child, signal: Signal) -> Result<()> {
    if node.role() == Role::Primary {
        // The shutdown refuses clients while it writes the changed buffers. A checkpoint writes most of
        // them while the clients are still served.
        let (closed, saved) = tokio::join!(last_log::close_before_shutdown(node), checkpoint());
        if let Err(error) = closed.and(saved) {
            tracing::warn!(
                error = format!("{error:#}"),
                "failed to prepare the shutdown"
            );
        }
    }
    tokio::select! {
        stopped = programs::stop(server, signal) => stopped,
        Err(error) = abandon_archive(&node.volume) => Err(error),
    }
}

/// Ends a server that has written its data, and only waits for a store that does not answer. It
/// archives the rest of its log at its next start.
async fn abandon_archive(volume: &Volume) -> Result<!> {
    loop {
        sleep(LAST_ARCHIVE_MAX).await;
        let control = Control::read(&volume.data()).await?;
        if matches!(control.field("Database cluster state"), Ok("shut down")) {
            tracing::warn!("the store has not got the last files of the log");
            let mut stop = programs::command("pg_ctl");
            stop.args(["stop", "--mode=immediate", "--pgdata"]);
            // It fails if the server has ended meanwhile.
            programs::output(stop.arg(volume.data())).await?;
        }
    }
}

async fn checkpoint() -> Result<()> {
    let client = sql::local("postgres").await?;
    Ok(timeout(CHECKPOINT_MAX, client.batch_execute("checkpoint")).await??)
}

/// Prepares the volume. Returns the server's command and the signal that stops it.
async fn prepare(node: &Node) -> Result<(Command, Signal)> {
    let (config, data) = (&node.config, node.volume.data());
    let is_first = match &config.patroni {
        Some(cluster) => joining::join(node, cluster).await?,
        None => true,
    };
    if is_first && !node.volume.has_data() {
        create_database(&node.volume).await?;
    }
    if data.exists() {
        volume::prepare(&data)?;
    }
    settings::write(node).await?;
    if let Some(cluster) = &config.patroni {
        return Ok((patroni::command(config, cluster)?, Signal::TERM));
    }
    // A standby can lack the last transactions, so only Patroni may promote it.
    ensure!(
        !data.join("standby.signal").exists(),
        "the volume has the data of a standby: declare `standbys` again, so that the node with the \
         newest data becomes the primary"
    );
    // A fast shutdown. SIGTERM would wait until every client has disconnected.
    Ok((programs::postgres(&data, settings::FILE), Signal::INT))
}

async fn create_database(volume: &Volume) -> Result<()> {
    let directory = volume.unfinished();
    files::remove(&directory)?;
    let mut initdb = programs::command("initdb");
    initdb.args(INITDB_ARGS.split_whitespace());
    // Patroni starts with the value of the last run if that is higher than the configured one.
    initdb.arg("--set=max_connections=25");
    initdb.arg(format!("--pwfile={AUTH_DIR}/{SUPERUSER_PASSWORD}"));
    let created = programs::run(initdb.arg(&directory)).await;
    created.context("failed to create the database")?;
    files::write(FIRST_STATEMENTS, &sql::session_defaults("postgres"))?;
    let mut postgres = programs::command("postgres");
    postgres
        .args(["--single", "-c", "exit_on_error=on", "-D"])
        .arg(&directory)
        .arg("postgres");
    let prepared = programs::run(postgres.stdin(std::fs::File::open(FIRST_STATEMENTS)?)).await;
    prepared.context("failed to set up the superuser")?;
    volume.rename(&directory, &volume.data())
}

async fn status(State(node): State<Arc<Node>>) -> Json<NodeStatus> {
    Json(node.status.borrow().clone())
}

async fn flush() -> Response {
    match archive::heartbeat(true).await {
        Ok(time) => Json(time).into_response(),
        Err(error) => orlop_agent::http::failure(&error),
    }
}

/// Answers at once, because a large directory takes minutes. The status shows the result.
async fn discard(State(node): State<Arc<Node>>, Json(restore): Json<String>) -> Json<()> {
    tokio::task::spawn_blocking(move || match node.volume.discard(&restore) {
        Ok(()) => tracing::info!(restore, "deleted the replaced data"),
        Err(error) => tracing::error!(error = format!("{error:#}"), "failed to delete old data"),
    });
    Json(())
}
