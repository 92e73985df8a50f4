//! Background task that checks the cache and its status, and enables the cache again after a
//! failure.

use std::{sync::Arc, time::Duration};

use thiserror::Error;
use tokio::time::{Instant, MissedTickBehavior, interval, timeout};
use tokio_util::sync::CancellationToken;

use super::{
    Shared,
    connection::{CallError, Connection, Roles},
    protocol::{Epoch, Status},
    script::Script,
    status::{self, LEASE_WAIT},
};
use crate::store::Pool;

/// Interval of the checks. There are four in the time of a lease, so that one failure does not end
/// it.
const INTERVAL: Duration = Duration::from_millis(250);
/// Time for the database to return the status. A later answer would extend the lease only a little.
const READ_STATUS: Duration = Duration::from_millis(700);

#[derive(Debug, Error)]
enum MonitorError {
    #[error("failed to connect to the database")]
    Pool(#[from] deadpool_postgres::PoolError),
    #[error("failed to read or change the status of the cache")]
    Database(#[from] tokio_postgres::Error),
    #[error("the database did not return the status of the cache in time")]
    Timeout,
    #[error("failed to prepare the cache")]
    Cache(#[from] CallError),
}

/// Runs until `stop`.
pub(super) async fn run(
    shared: Arc<Shared>,
    connection: Arc<Connection>,
    database: Pool,
    stop: CancellationToken,
) {
    let mut ticks = interval(INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut is_failing = false;
    while stop.run_until_cancelled(ticks.tick()).await.is_some() {
        let result = check(&shared, &connection, &database).await;
        let is_enabled = shared.status.readable_script().is_some();
        shared.metrics.enabled.set(i64::from(is_enabled));
        if let Err(MonitorError::Database(_)) = result {
            // The server may have become read-only.
            database.close_idle();
        }
        match result {
            Ok(()) => is_failing = false,
            // Logged once for each outage.
            Err(error) if !is_failing => {
                is_failing = true;
                let error = &error as &dyn std::error::Error;
                tracing::warn!(error, "failed to check the cache; trying again");
            }
            Err(_) => {}
        }
    }
}

async fn check(
    shared: &Shared,
    connection: &Connection,
    database: &Pool,
) -> Result<(), MonitorError> {
    let asked = Instant::now();
    let status = timeout(READ_STATUS, read_status(database));
    let (status, roles) = futures::join!(status, connection.check());
    if let (Ok(Roles::NotAllPrimaries), Some(epoch)) = (&roles, shared.status.leased_epoch()) {
        shared.status.distrust(epoch);
    }
    let (status, may_enable) = status.map_err(|_| MonitorError::Timeout)??;
    let disabled_since = shared.status.update(status, asked);
    if status.enabled && shared.status.distrusted() == Some(status.epoch) {
        tracing::warn!("disabling the cache: its rows may be old or belong to another revision");
        status::disable(&**database.get().await?, status.epoch).await?;
        return Ok(());
    }
    let leases_ended = disabled_since.is_some_and(|since| since.elapsed() >= LEASE_WAIT)
        || status.epoch == Epoch::NONE;
    if !status.enabled && leases_ended && may_enable && roles.is_ok() {
        enable(shared, connection, database, status).await?;
    }
    Ok(())
}

async fn read_status(database: &Pool) -> Result<(Status, bool), MonitorError> {
    Ok(status::read(&**database.get().await?).await?)
}

/// Loads the script of a new epoch on all primaries, then enables the cache. A server that is a
/// replica must not know the script, because it may have missed writes when it becomes a primary.
async fn enable(
    shared: &Shared,
    connection: &Connection,
    database: &Pool,
    old: Status,
) -> Result<(), MonitorError> {
    // Zero is `Epoch::NONE`.
    let new = Epoch(rand::random::<u64>().max(1));
    if !connection.prepare(Script::new(new).load()).await? {
        return Ok(());
    }
    let mut client = database.get().await?;
    if status::enable(&mut client, (old.epoch, new), shared.layout).await? {
        tracing::info!(epoch = %new, "the cache is enabled");
    }
    Ok(())
}
