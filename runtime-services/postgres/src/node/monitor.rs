//! Reads the state of the node, and decides whether its pod is ready.

use std::{collections::BTreeMap, sync::LazyLock, time::Duration};

use anyhow::{Result, ensure};
use orlop_contract::postgres::{NodeStatus, Role, USER};
use tokio::time::{Instant, sleep, timeout};
use tokio_postgres::{Client, types::Type};

use super::{
    Node, archive,
    repair::Repair,
    setup::{self, Passwords},
};
use crate::{copies, history::History, sql, wal::Position};

/// Pause between two readings. It is shorter while clients wait for a start or a promotion.
const INTERVAL: Duration = Duration::from_secs(1);
const INTERVAL_WHILE_DOWN: Duration = Duration::from_millis(250);
/// A server that takes longer for the query counts as down.
const QUERY_TIMEOUT: Duration = Duration::from_secs(10);
/// Time without changes from a running primary after which a standby answers no more reads. A
/// failover interrupts the changes for a few seconds.
const DETACHED_MAX: Duration = Duration::from_secs(15);
/// A standby that has started answers reads once it has at most this much of the log to apply.
const CAUGHT_UP_BYTES: i64 = 16 << 20;
/// Time that a client gets to create its database again after it has dropped it, as `rails db:reset` does, or to
/// open it again after it has closed it. The agent then does that itself.
const RESET_MAX: Duration = Duration::from_secs(20);

const COLUMNS: &str = "
    pg_is_in_recovery(),
    (select system_identifier from pg_control_system()),
    case when not pg_is_in_recovery() then left(pg_walfile_name(pg_current_wal_lsn()), 8) end,
    pg_last_wal_replay_lsn()::text,
    (select (latest_end_lsn - pg_last_wal_replay_lsn())::int8
        from pg_stat_wal_receiver where status = 'streaming'),
    case when not pg_is_in_recovery() then (
        select json_object_agg(application_name, greatest(pg_current_wal_lsn() - replay_lsn, 0))
        from pg_stat_replication where replay_lsn is not null)::text end,
    (select min(backup_streamed * 10 / nullif(backup_total, 0)) * 10 from pg_stat_progress_basebackup),
    (select rolpassword from pg_authid where rolname = $1)";
static QUERY: LazyLock<String> =
    LazyLock::new(|| format!("select {COLUMNS}, ({})", setup::find_open_database()));

/// One answer of PostgreSQL.
#[derive(Default)]
struct Reading {
    role: Role,
    system_id: Option<u64>,
    timeline: Option<u32>,
    /// Position up to which a standby has applied the log.
    applied: Option<Position>,
    is_caught_up: bool,
    lag_bytes: BTreeMap<String, u64>,
    copy_percent: Option<u8>,
    /// The salted hash of the clients' password.
    password_hash: Option<String>,
    /// Identifier of the clients' database, if it exists and admits them.
    database: Option<u32>,
}

#[derive(Default)]
struct Monitor {
    client: Option<Client>,
    /// `None` until this process has set up the database.
    set_up: Option<setup::Stored>,
    /// Since when the clients' database is closed, or is not the one that was set up.
    unusable: Option<Instant>,
    /// The timeline for which the volume records this node as the primary.
    recorded: Option<u32>,
    /// Whether the standby has caught up since it started or was last detached for too long.
    is_current: bool,
    /// Since when the standby gets no changes although a primary runs.
    detached: Option<Instant>,
    repair: Repair,
}

pub(super) async fn run(node: &Node) -> Result<!> {
    let mut monitor = Monitor::default();
    loop {
        let reading = match timeout(QUERY_TIMEOUT, monitor.read(node)).await {
            Ok(Ok(reading)) => reading,
            failed => {
                if let (Some(_), Ok(Err(error))) = (monitor.client.take(), failed) {
                    tracing::info!(error = format!("{error:#}"), "PostgreSQL has stopped");
                }
                Reading::default()
            }
        };
        monitor.record_writer(node, &reading);
        let is_ready = match reading.role {
            Role::Primary => monitor.set_up(node, &reading).await,
            _ => monitor.follow(node, &reading).await,
        };
        let role = reading.role;
        let left_behind = monitor
            .detached
            .map(|_| reading.applied.unwrap_or_default());
        publish(node, reading)?;
        if is_ready {
            node.health.set_ready();
        } else {
            node.health.set_unready();
        }
        if let Some(cluster) = &node.config.patroni
            && let Err(error) = monitor.repair.check(node, cluster, role, left_behind).await
        {
            tracing::warn!(error = format!("{error:#}"), "failed to check the data");
        }
        sleep(if role == Role::Down {
            INTERVAL_WHILE_DOWN
        } else {
            INTERVAL
        })
        .await;
    }
}

impl Monitor {
    async fn read(&mut self, node: &Node) -> Result<Reading> {
        ensure!(node.volume.is_served(), "it accepts no connections");
        let client = match &self.client {
            Some(client) => client,
            None => self.client.insert(sql::local("postgres").await?),
        };
        let row = client
            .query_typed_one(&QUERY, &[(&USER, Type::NAME)])
            .await?;
        let behind: Option<i64> = row.try_get(4)?;
        let timeline: Option<&str> = row.try_get(2)?;
        let lags: Option<&str> = row.try_get(5)?;
        Ok(Reading {
            role: match (row.try_get(0)?, behind) {
                (false, _) => Role::Primary,
                (true, Some(_)) => Role::Standby,
                (true, None) => Role::Detached,
            },
            system_id: Some(row.try_get::<_, i64>(1)?.cast_unsigned()),
            timeline: timeline.map(|it| u32::from_str_radix(it, 16)).transpose()?,
            applied: row
                .try_get::<_, Option<&str>>(3)?
                .map(str::parse)
                .transpose()?,
            is_caught_up: behind.is_some_and(|bytes| bytes <= CAUGHT_UP_BYTES),
            lag_bytes: serde_json::from_str(lags.unwrap_or("{}"))?,
            copy_percent: row
                .try_get::<_, Option<i64>>(6)?
                .map(u8::try_from)
                .transpose()?,
            password_hash: row.try_get(7)?,
            database: row.try_get(8)?,
        })
    }

    /// Only a primary reports a timeline. A full volume must not end the agent, so a failure is only logged.
    fn record_writer(&mut self, node: &Node, reading: &Reading) {
        let new = reading
            .timeline
            .filter(|_| reading.timeline != self.recorded);
        if let Some((system_id, timeline)) = reading.system_id.zip(new) {
            self.recorded = new;
            if let Err(error) = node.volume.record_writer(system_id, timeline) {
                tracing::warn!(error = format!("{error:#}"), "failed to record the role");
            }
        }
    }

    /// Returns whether the primary is ready for clients.
    async fn set_up(&mut self, node: &Node, reading: &Reading) -> bool {
        self.detached = None;
        let is_unusable = self
            .set_up
            .as_ref()
            .is_some_and(|stored| Some(stored.database) != reading.database);
        self.unusable = is_unusable.then(|| self.unusable.unwrap_or_else(Instant::now));
        let is_due = self
            .unusable
            .is_some_and(|since| since.elapsed() > RESET_MAX);
        let attempt = async {
            let passwords = Passwords::read()?;
            match (&self.client, &mut self.set_up) {
                (None, _) => (),
                (Some(client), Some(stored)) if stored.passwords == passwords && !is_due => {
                    let found = reading.password_hash.as_deref();
                    stored.keep_password(client, found).await?;
                }
                (Some(client), set_up) => {
                    *set_up = Some(setup::run(node, client, passwords).await?);
                }
            }
            anyhow::Ok(())
        };
        if let Err(error) = attempt.await {
            let error = format!("{error:#}");
            tracing::error!(error, "failed to set up the roles and the database");
        }
        // A promoted standby has got all that from the earlier primary.
        self.set_up.is_some() || self.is_current
    }

    /// Returns whether the standby may answer reads.
    async fn follow(&mut self, node: &Node, reading: &Reading) -> bool {
        let is_down = reading.role == Role::Down;
        self.is_current = !is_down && (self.is_current || reading.is_caught_up);
        let cluster = node.config.patroni.as_ref();
        let is_left_behind = match cluster.filter(|_| reading.role == Role::Detached) {
            Some(cluster) => copies::primary_answers(cluster).await,
            None => false,
        };
        self.detached = is_left_behind.then(|| self.detached.unwrap_or_else(Instant::now));
        if self
            .detached
            .is_some_and(|since| since.elapsed() > DETACHED_MAX)
        {
            self.is_current = false;
        }
        self.is_current
    }
}

fn publish(node: &Node, reading: Reading) -> Result<()> {
    let usage = node.volume.usage()?;
    let old_data = node.volume.old_data()?;
    let data = node.volume.data();
    // Patroni can replace the directory of any other node at any time.
    let (restores, waiting) = if reading.role == Role::Primary {
        (History::of_data(&data)?.restores, archive::waiting(node)?)
    } else {
        Default::default()
    };
    node.status.send_modify(|NodeStatus { state, figures }| {
        state.role = reading.role;
        state.space = usage.space();
        state.is_empty = !node.volume.has_data();
        state.copy_percent = reading.copy_percent;
        state.has_archive = node.config.backup_host.is_some();
        state.is_archive_late = waiting.is_late();
        state.old_data = old_data;
        state.system_id = reading.system_id;
        state.timeline = reading.timeline;
        state.restores = restores.into_iter().map(|mark| mark.key).collect();
        figures.volume_bytes = usage.size;
        figures.volume_free_bytes = usage.free;
        figures.lag_bytes = reading.lag_bytes;
        figures.archive_waiting_files = waiting.files;
        figures.archive_waiting_seconds = waiting.age.as_secs();
    });
    Ok(())
}
