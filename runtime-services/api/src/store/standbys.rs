//! Reads from standbys.
//!
//! **Guarantee.** A read returns each write that was committed before the read began, as a read
//! from the primary does. So clients see their own writes, and the cache and the CDN need no rules
//! for standbys.
//!
//! A read asks the primary for its position in the WAL. Then it uses a connection to the read
//! address only after the server of that connection has replayed this position.
//!
//! Positions of different timelines or databases cannot be compared. So the primary writes its
//! incarnation into the table `orlop_primary`, and a standby must have replayed this row too.
//! Numbers of timelines are no alternative: a standby shows its present one only to privileged
//! users, and two restores can choose the same number.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use deadpool_postgres::Client;
use tokio::{
    sync::Mutex,
    time::{Instant, sleep, timeout, timeout_at},
};
use tokio_postgres::Row;

use super::{Pool, executor::Executor, primary::INCARNATION, servers::Role};
use crate::sql::Sql;

/// Table with one row. The migration creates it.
pub(super) const SCHEMA: &str = "
create table if not exists orlop_primary (
    only_row boolean primary key default true check (only_row),
    incarnation text not null
);
insert into orlop_primary values (true, '') on conflict do nothing;
";

/// Time in which a read must have a connection to a current server. It usually takes two round
/// trips.
const CONNECT: Duration = Duration::from_millis(250);
/// The same time for a probe, which may open two connections and delays no request.
const PROBE: Duration = Duration::from_secs(2);
/// Interval of the probes while the standbys are not used.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);
/// Longest wait for the replay. A working standby needs a few milliseconds.
const REPLAY: Duration = Duration::from_millis(20);
/// Pause between two checks of the replay.
const REPLAY_PAUSE: Duration = Duration::from_millis(1);
/// Time for the statement of a read. If the standby is gone, the rest of the request is enough for
/// the primary.
const STATEMENT: Duration = Duration::from_secs(1);

/// Servers behind the read address.
#[derive(Debug)]
pub(super) struct Standbys {
    pool: Pool,
    /// One connection for the position, so that reads do not wait behind writes.
    primary: Pool,
    /// Newest position. It is locked during the query for the next one.
    position: Mutex<Option<Position>>,
    /// Set from a failure until a probe succeeds.
    is_suspended: AtomicBool,
}

/// End of the primary's flushed WAL.
#[derive(Clone, Debug)]
struct Position {
    /// Time before the query was sent.
    asked: Instant,
    incarnation: String,
    lsn: String,
}

impl Standbys {
    pub(super) fn new(pool: Pool, primary: Pool) -> Self {
        Self {
            pool,
            primary,
            position: Mutex::default(),
            is_suspended: AtomicBool::default(),
        }
    }

    /// Returns `None` if the primary must answer.
    pub(super) async fn read(&self, sql: &Sql) -> Option<(Vec<Row>, Role)> {
        if self.is_suspended.load(Ordering::Relaxed) {
            return None;
        }
        let connected = self.connect(Instant::now() + CONNECT).await;
        let (client, role) = connected.inspect_err(|error| self.suspend(error)).ok()?;
        let error = match timeout(STATEMENT, Executor::Connection(&client).rows(sql)).await {
            Ok(Ok(rows)) => return Some((rows, role)),
            Ok(Err(error)) => anyhow::Error::new(error),
            Err(elapsed) => anyhow::Error::new(elapsed),
        };
        // A slow statement or a conflict with the recovery says nothing about other reads.
        drop(Client::take(client));
        let error = format!("{error:#}");
        tracing::info!(error, "failed to read from a standby; asking the primary");
        None
    }

    /// Probes the read address while it is suspended, so that no request has to. Never returns.
    pub(super) async fn monitor(&self) {
        loop {
            sleep(PROBE_INTERVAL).await;
            if !self.is_suspended.load(Ordering::Relaxed) {
                continue;
            }
            match self.connect(Instant::now() + PROBE).await {
                Ok(_) => {
                    self.is_suspended.store(false, Ordering::Relaxed);
                    tracing::info!("reads use the standbys again");
                }
                Err(error) => self.suspend(&error),
            }
        }
    }

    fn suspend(&self, error: &anyhow::Error) {
        let error = format!("{error:#}");
        if self.is_suspended.swap(true, Ordering::Relaxed) {
            tracing::debug!(error, "the standbys are still not usable");
        } else {
            tracing::warn!(error, "failed to use the standbys; reads use the primary");
        }
    }

    /// Connection to a server that has all commits from before this call.
    async fn connect(&self, deadline: Instant) -> Result<(Client, Role)> {
        let position = within(deadline, self.position())
            .await
            .inspect_err(|_| self.primary.close_idle())
            .context("failed to get the position of the primary")?;
        let client = within(deadline, self.pool.get())
            .await
            .context("failed to connect to the read address")?;
        match within(deadline, position.wait_for_replay(&client)).await {
            Ok(role) => Ok((client, role)),
            Err(error) => {
                // A new connection may lead to another standby.
                drop(Client::take(client));
                Err(error.context("failed to wait for a standby"))
            }
        }
    }

    /// All calls that began before a query was sent share its result.
    async fn position(&self) -> Result<Position> {
        let began = Instant::now();
        let mut newest = self.position.lock().await;
        if let Some(position) = newest.as_ref().filter(|position| position.asked > began) {
            return Ok(position.clone());
        }
        let position = Position::read(&self.primary.get().await?).await?;
        Ok(newest.insert(position).clone())
    }
}

impl Position {
    async fn read(primary: &Client) -> Result<Self> {
        // The update changes the row once for each incarnation.
        let select = format!(
            "with recorded as (
                update orlop_primary set incarnation = {INCARNATION}
                where incarnation <> {INCARNATION}
            ) select {INCARNATION}, pg_current_wal_flush_lsn()::text,
                current_setting('synchronous_commit') <> 'off'"
        );
        let statement = primary.prepare_cached(&select).await?;
        let asked = Instant::now();
        let row = primary.query_one(&statement, &[]).await?;
        ensure!(
            row.try_get::<_, bool>(2)?,
            "`synchronous_commit` is off, so the flushed WAL may lack commits"
        );
        Ok(Self {
            asked,
            incarnation: row.try_get(0)?,
            lsn: row.try_get(1)?,
        })
    }

    /// The read must be a later statement, because a statement takes its snapshot when it begins.
    async fn wait_for_replay(&self, client: &Client) -> Result<Role> {
        let select = format!(
            "select pg_is_in_recovery(), case when pg_is_in_recovery()
                then incarnation = $1 and pg_last_wal_replay_lsn() >= $2::text::pg_lsn
                else {INCARNATION} = $1 end
            from orlop_primary"
        );
        let statement = client.prepare_cached(&select).await?;
        let deadline = Instant::now() + REPLAY;
        loop {
            let is_last = Instant::now() >= deadline;
            let row = client
                .query_one(&statement, &[&self.incarnation, &self.lsn])
                .await?;
            match (row.try_get(0)?, row.try_get(1)?) {
                (true, true) => return Ok(Role::Standby),
                (false, true) => return Ok(Role::Primary),
                _ => ensure!(!is_last, "the server lags or does not follow the primary"),
            }
            sleep(REPLAY_PAUSE).await;
        }
    }
}

async fn within<T, E: Into<anyhow::Error>>(
    deadline: Instant,
    step: impl Future<Output = Result<T, E>>,
) -> Result<T> {
    timeout_at(deadline, step).await?.map_err(Into::into)
}
