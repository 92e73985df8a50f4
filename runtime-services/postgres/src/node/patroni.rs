//! Patroni, which elects the primary through ConfigMaps. The operator creates them, with the
//! settings that all nodes share.

use std::{
    env,
    fs::{self, Permissions},
    future::pending,
    net::SocketAddr,
    os::unix::fs::PermissionsExt as _,
    process::Stdio,
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use axum::http::{Method, Request, header};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use bytes::Bytes;
use orlop_agent::files;
use orlop_contract::{
    backup::{AGENT_PASSWORD, KEYS_DIR},
    postgres::{
        CONFIG_DIR, DATA_DIR, NodeConfig, PATRONI_PORT, PORT, PRIMARY, Patroni,
        REPLICATION_PASSWORD, REPLICATION_USER, ROLE_LABEL, Role, SCOPE_LABEL, SOCKET_DIR, STANDBY,
    },
};
use orlop_http::Client;
use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt as _, BufReader},
    process::{ChildStderr, Command},
    sync::watch,
    time::{Instant, sleep},
};

use super::{Node, kubernetes::Api, settings};
use crate::{http, programs};

const CONFIG_FILE: &str = "/tmp/patroni.yml";
/// Runs `pg_basebackup` for Patroni. The primary gives up a silent standby after 10 s, so that commits do not
/// wait for it. A copy holds up no commit, and Patroni would begin it again after each stall of its disk. The
/// variable must not reach Patroni itself, from which the standby would inherit it.
const COPY_FILE: &str = "/tmp/copy-primary";
const COPY_SCRIPT: &str =
    "#!/bin/sh\nPGOPTIONS='-c wal_sender_timeout=5min' exec pg_basebackup \"$@\"\n";
/// User of Patroni's own HTTP interface.
const API_USER: &str = "orlop";
/// Time for which Patroni may hang before the container is restarted. Its lock lasts 20 s.
const HUNG_MAX: Duration = Duration::from_secs(40);
const SUPERVISION_INTERVAL: Duration = Duration::from_millis(500);
const LIVENESS_INTERVAL: Duration = Duration::from_secs(5);
/// Time between the restarts of two nodes for a lower limit.
const RESTART_DISTANCE: Duration = Duration::from_secs(15);

/// Writes the configuration of this node.
pub(super) fn command(config: &NodeConfig, cluster: &Patroni) -> Result<Command> {
    let address = env::var("POD_IP").context("failed to read POD_IP")?;
    let address = address.parse().context("failed to parse POD_IP")?;
    let at = |port| SocketAddr::new(address, port).to_string();
    let replication = json!({
        "username": REPLICATION_USER,
        "password": files::secret(KEYS_DIR, REPLICATION_PASSWORD)?,
        // The password and the channel binding of SCRAM prove who the primary is.
        "sslmode": "require",
    });
    let password = files::secret(KEYS_DIR, AGENT_PASSWORD)?;
    let settings = json!({
        "scope": cluster.scope,
        "name": config.name,
        "restapi": {
            "listen": format!("*:{PATRONI_PORT}"),
            "connect_address": at(PATRONI_PORT),
            "authentication": {"username": API_USER, "password": password},
        },
        "kubernetes": {
            "namespace": cluster.namespace,
            "labels": cluster.labels,
            "scope_label": SCOPE_LABEL,
            "role_label": ROLE_LABEL,
            "leader_label_value": PRIMARY,
            "follower_label_value": STANDBY,
        },
        "postgresql": {
            "listen": format!("*:{PORT}"),
            "connect_address": at(PORT),
            "data_dir": DATA_DIR,
            "custom_conf": settings::FILE,
            "pgpass": "/tmp/pgpass",
            "use_unix_socket": true,
            "use_unix_socket_repl": true,
            "parameters": {
                "hba_file": format!("{CONFIG_DIR}/pg_hba.conf"),
                "unix_socket_directories": SOCKET_DIR,
            },
            "authentication": {
                "superuser": {"username": "postgres"},
                "replication": replication,
                "rewind": replication,
            },
            "before_stop": config.backup_host.as_ref().map(|_| format!("{} close-log", crate::PROGRAM)),
            "bin_name": {"pg_basebackup": COPY_FILE},
            "basebackup": [{"checkpoint": "fast"}],
            "use_pg_rewind": true,
            "remove_data_directory_on_rewind_failure": true,
            "remove_data_directory_on_diverged_timelines": true,
        },
        // A switchover before the removal of nodes must end at one that stays.
        "tags": {"failover_priority": u8::MAX - config.index},
        "watchdog": {"mode": "off"},
    });
    files::write(CONFIG_FILE, &settings.to_string())?;
    files::write(COPY_FILE, COPY_SCRIPT)?;
    fs::set_permissions(COPY_FILE, Permissions::from_mode(0o700))
        .with_context(|| format!("failed to make {COPY_FILE} executable"))?;
    let mut command = programs::command("patroni");
    // The image has no compiled Python, and cannot be written.
    command.env("PYTHONPYCACHEPREFIX", "/tmp/python");
    command.arg(CONFIG_FILE).stderr(Stdio::piped());
    Ok(command)
}

/// Copies the log of Patroni and PostgreSQL to that of the container, without the line that Patroni
/// writes every two seconds. Only this log tells a failed replay from a start that fails for a parameter.
pub(super) async fn copy_log(log: ChildStderr, replay_failed_at: watch::Sender<Option<Instant>>) {
    let mut lines = BufReader::new(log).split(b'\n');
    while let Ok(Some(line)) = lines.next_segment().await {
        let line = String::from_utf8_lossy(&line);
        if line.contains(" LOG:  startup process (PID ") {
            replay_failed_at.send_replace(Some(Instant::now()));
        }
        if !line.contains(" INFO: no action. I am (") {
            eprintln!("{line}");
        }
    }
}

/// Asks Patroni to replace the data by a copy of the primary's. It refuses on the primary, without
/// one, and while it makes a copy or starts PostgreSQL.
pub(super) async fn copy_again() -> Result<()> {
    ask("/reinitialize", Some(json!({}))).await.map(drop)
}

/// With a body, the request is a command.
async fn ask(path: &str, body: Option<Value>) -> Result<Bytes> {
    let password = files::secret(KEYS_DIR, AGENT_PASSWORD)?;
    let credentials = BASE64_STANDARD.encode(format!("{API_USER}:{password}"));
    let method = body.as_ref().map_or(Method::GET, |_| Method::POST);
    let body = body.map_or_default(|body| body.to_string());
    let request = Request::builder()
        .method(method)
        .uri(format!("http://127.0.0.1:{PATRONI_PORT}{path}"))
        .header(header::AUTHORIZATION, format!("Basic {credentials}"))
        .body(body.into())?;
    http::send(&Client::plain(), request).await
}

/// Does what Patroni cannot do for itself.
///
/// # Errors
/// Patroni hangs. PostgreSQL must not run without it.
pub(super) async fn supervise(node: &Node) -> Result<!> {
    let Some(cluster) = &node.config.patroni else {
        return pending().await;
    };
    tokio::select! {
        ended = take_over_service(node, cluster) => ended,
        ended = check_liveness(node) => ended,
        never = apply_lower_limits(node) => match never {},
    }
}

/// Each node sets its own label. A primary in a lost zone cannot remove it, so the Service would send
/// half of the connections there until Kubernetes gives the node up.
async fn take_over_service(node: &Node, cluster: &Patroni) -> Result<!> {
    let (api, mut done) = (Api::new(cluster)?, None);
    loop {
        sleep(SUPERVISION_INTERVAL).await;
        let timeline = node.status.borrow().state.timeline;
        if timeline.is_none() || timeline == done {
            continue;
        }
        match api.unlabel_other_primaries(&node.config.name).await {
            Ok(()) => done = timeline,
            Err(error) => {
                let error = format!("{error:#}");
                tracing::warn!(error, "failed to remove the label of the earlier primary");
            }
        }
    }
}

/// A standby cannot run with lower limits than its primary, for example of `max_connections`. So a
/// restart of the standbys and a switchover do not lower them. The primary must restart first, and
/// then each standby.
async fn apply_lower_limits(node: &Node) -> ! {
    let mut since = None;
    loop {
        sleep(LIVENESS_INTERVAL).await;
        let turn = match node.role() {
            Role::Primary => Some(0),
            Role::Standby => Some(u32::from(node.config.index) + 1),
            Role::Detached | Role::Down => None,
        };
        let status = ask("/patroni", None).await;
        let is_due = status.is_ok_and(|status| has_higher_limit(&status));
        since = is_due.then(|| since.unwrap_or_else(Instant::now));
        if since
            .zip(turn)
            .is_some_and(|(since, turn)| since.elapsed() >= RESTART_DISTANCE * turn)
        {
            since = None;
            // Without a timeout of its own, a start that takes a moment would cause a failover.
            let restart = json!({"restart_pending": true, "timeout": 60});
            let error = ask("/restart", Some(restart)).await.err();
            let error = error.map(|error| format!("{error:#}"));
            tracing::info!(error, "asked Patroni to restart with lower limits");
        }
    }
}

/// Whether Patroni's status has a limit that waits for a restart to become lower.
fn has_higher_limit(status: &[u8]) -> bool {
    let status: Value = serde_json::from_slice(status).unwrap_or_default();
    let number = |value: &Value| value.as_u64().or_else(|| value.as_str()?.parse().ok());
    let mut changes = status["pending_restart_reason"]
        .as_object()
        .into_iter()
        .flatten();
    changes.any(|(name, change)| {
        let values = number(&change["old_value"]).zip(number(&change["new_value"]));
        name.starts_with("max_") && values.is_some_and(|(old, new)| old > new)
    })
}

async fn check_liveness(node: &Node) -> Result<!> {
    let mut alive_at = Instant::now();
    loop {
        sleep(LIVENESS_INTERVAL).await;
        // Patroni answers neither while it starts nor while it stops PostgreSQL.
        if node.role() == Role::Down || ask("/liveness", None).await.is_ok() {
            alive_at = Instant::now();
        }
        ensure!(alive_at.elapsed() < HUNG_MAX, "Patroni does not answer");
    }
}
