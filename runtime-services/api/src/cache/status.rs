//! Status of the cache: one row of the database, which each process knows for the time of a lease.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use futures::future;
use tokio::time::Instant;
use tokio_postgres::{Error, GenericClient, types::Type};

use super::{
    protocol::{Epoch, Layout, Status},
    script::Script,
};

/// Table with one row. The migration creates it.
pub const SCHEMA: &str = "
create table if not exists orlop_cache_trust (
    single boolean primary key check (single),
    epoch bigint not null,
    trusted boolean not null,
    layout bigint not null,
    hold_seconds integer not null,
    changed timestamptz not null
);
insert into orlop_cache_trust values (true, 0, false, 0, 0, now()) on conflict do nothing;
";

/// Time in which a process may read from the cache after it has asked for the status.
pub(super) const LEASE: Duration = Duration::from_secs(1);
/// Time after which the leases of all processes have ended. It is longer than a lease, because the
/// clocks of two machines can run at different rates.
pub(super) const LEASE_WAIT: Duration = Duration::from_millis(1500);
/// Time after which a process disables a cache with another layout. Usually the cache belongs to
/// another revision, and both use it in turns. Without this, it would stay unused if that revision
/// has ended and nothing is written.
const OTHER_LAYOUT: Duration = Duration::from_secs(10);

/// Lock that writes share and that is exclusive while the cache is enabled. It contains the schema,
/// because several APIs can use one database.
const LOCK_KEY: &str = "hashtextextended(current_schema() || '.orlop_cache_trust', 0)";
/// A restore brings back an old status, while the cache has newer rows. Such a status gets a layout
/// that no process has, so its epoch is not read and soon ends. A restore of files starts the server
/// after the status has changed. A loaded dump gives the table another OID, which is part of the
/// stored layout.
const READ: &str = "select epoch, trusted,
    case when changed >= pg_postmaster_start_time() then layout # tableoid::bigint else 0 end as layout,
    clock_timestamp() - changed >= hold_seconds * interval '1 second' as may_enable
    from orlop_cache_trust";
/// If the cache was enabled for less than ten seconds, it stays disabled for twice as long as the
/// last time, up to 30 s. Otherwise one process without a connection to the cache would delay
/// writes again and again.
const DISABLE: &str = "update orlop_cache_trust set trusted = false,
    hold_seconds = case when clock_timestamp() - changed < interval '10 seconds'
        then least(hold_seconds * 2 + 1, 30) else 1 end,
    changed = clock_timestamp()
    where trusted and epoch = $1";
const ENABLE: &str = "update orlop_cache_trust set trusted = true, epoch = $2,
    layout = $3 # tableoid::bigint, changed = clock_timestamp()
    where not trusted and epoch = $1";

/// Takes the shared lock until the end of the transaction, then reads the status. These are two
/// statements, because the second one must see what was committed while the first one waited.
pub(super) async fn read_locked(transaction: &impl GenericClient) -> Result<Status, Error> {
    let lock = format!("select pg_advisory_xact_lock_shared({LOCK_KEY})");
    let (_, (status, _)) =
        future::try_join(transaction.query_typed(&lock, &[]), read(transaction)).await?;
    Ok(status)
}

/// Returns the status and whether the cache may be enabled again.
pub(super) async fn read(client: &impl GenericClient) -> Result<(Status, bool), Error> {
    let rows = client.query_typed(READ, &[]).await?;
    // The migration inserts the row.
    let Some(row) = rows.first() else {
        let status = Status {
            epoch: Epoch::NONE,
            enabled: false,
            layout: Layout(0),
        };
        return Ok((status, false));
    };
    let status = Status {
        epoch: Epoch(row.try_get::<_, i64>("epoch")?.cast_unsigned()),
        enabled: row.try_get("trusted")?,
        layout: Layout(row.try_get::<_, i64>("layout")?.cast_unsigned()),
    };
    Ok((status, row.try_get("may_enable")?))
}

/// Disables the cache, unless the epoch has already ended.
pub(super) async fn disable(client: &impl GenericClient, epoch: Epoch) -> Result<(), Error> {
    let epoch = epoch.0.cast_signed();
    client.query_typed(DISABLE, &[(&epoch, Type::INT8)]).await?;
    Ok(())
}

/// Enables the cache in a new epoch, unless another process did. Waits up to half a second for all
/// writes in progress, and no write can begin during this time.
pub(super) async fn enable(
    client: &mut tokio_postgres::Client,
    (old, new): (Epoch, Epoch),
    layout: Layout,
) -> Result<bool, Error> {
    let transaction = client.transaction().await?;
    let lock =
        format!("set local lock_timeout = '500ms'; select pg_advisory_xact_lock({LOCK_KEY})");
    transaction.batch_execute(&lock).await?;
    let (old, new, layout) = (
        old.0.cast_signed(),
        new.0.cast_signed(),
        layout.0.cast_signed(),
    );
    let parameters: [&(dyn tokio_postgres::types::ToSql + Sync); 3] = [&old, &new, &layout];
    let changed = transaction.execute(ENABLE, &parameters).await?;
    transaction.commit().await?;
    Ok(changed > 0)
}

/// Status as this process knows it.
#[derive(Debug)]
pub(super) struct LocalStatus {
    layout: Layout,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// Epoch in which this process may read, and the end of its lease.
    lease: Option<(Epoch, Instant)>,
    /// Disabled epoch, and when this process first saw that it is disabled.
    disabled: Option<(Epoch, Instant)>,
    /// Epoch with another layout, and when this process first saw it.
    other_layout: Option<(Epoch, Instant)>,
    /// Script of the newest epoch with this layout.
    script: Option<Arc<Script>>,
    /// Epoch in which cached rows may be old. This process does not read in it.
    distrusted: Option<Epoch>,
}

impl LocalStatus {
    pub(super) fn new(layout: Layout) -> Self {
        Self {
            layout,
            state: Mutex::default(),
        }
    }

    /// Stores a status that was read after `asked`. If the cache is disabled, returns since when
    /// this process knows it.
    pub(super) fn update(&self, status: Status, asked: Instant) -> Option<Instant> {
        let mut state = self.lock();
        if !status.enabled {
            state.lease = None;
            let since = first_seen(&mut state.disabled, status.epoch);
            return Some(since);
        }
        state.disabled = None;
        if status.layout != self.layout {
            let since = first_seen(&mut state.other_layout, status.epoch);
            if since.elapsed() >= OTHER_LAYOUT {
                state.distrusted = Some(status.epoch);
            }
        }
        if status.layout != self.layout || state.distrusted == Some(status.epoch) {
            state.lease = None;
            return None;
        }
        state.lease = Some((status.epoch, asked + LEASE));
        if state
            .script
            .as_ref()
            .is_none_or(|script| script.epoch != status.epoch)
        {
            state.script = Some(Arc::new(Script::new(status.epoch)));
        }
        None
    }

    /// Script with which this process may read now.
    pub(super) fn readable_script(&self) -> Option<Arc<Script>> {
        let state = self.lock();
        let (epoch, end) = state.lease?;
        (Instant::now() < end)
            .then(|| state.script.clone().filter(|script| script.epoch == epoch))?
    }

    /// Script of an epoch, or of the newest one.
    pub(super) fn script(&self, epoch: Option<Epoch>) -> Option<Arc<Script>> {
        let state = self.lock();
        state
            .script
            .clone()
            .filter(|script| epoch.is_none_or(|epoch| epoch == script.epoch))
    }

    /// Stops reading in an epoch, because a server may have lost writes or has not confirmed one.
    pub(super) fn distrust(&self, epoch: Epoch) {
        let mut state = self.lock();
        if state.lease.is_some_and(|(leased, _)| leased == epoch) {
            state.lease = None;
        }
        state.distrusted = Some(epoch);
    }

    pub(super) fn distrusted(&self) -> Option<Epoch> {
        self.lock().distrusted
    }

    pub(super) fn leased_epoch(&self) -> Option<Epoch> {
        self.lock().lease.map(|(epoch, _)| epoch)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns when the epoch was first seen, and remembers it.
fn first_seen(seen: &mut Option<(Epoch, Instant)>, epoch: Epoch) -> Instant {
    match *seen {
        Some((known, since)) if known == epoch => since,
        _ => {
            let now = Instant::now();
            *seen = Some((epoch, now));
            now
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LAYOUT: Layout = Layout(1);

    fn status(epoch: u64, enabled: bool) -> Status {
        Status {
            epoch: Epoch(epoch),
            enabled,
            layout: LAYOUT,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_lease_begins_when_the_status_is_requested() {
        let local = LocalStatus::new(LAYOUT);
        let asked = Instant::now();
        tokio::time::advance(LEASE / 2).await;
        local.update(status(1, true), asked);
        assert!(local.readable_script().is_some());
        tokio::time::advance(LEASE / 2).await;
        assert!(local.readable_script().is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn the_time_at_which_an_epoch_was_first_seen_as_disabled_is_kept() {
        let local = LocalStatus::new(LAYOUT);
        let first = local.update(status(1, false), Instant::now()).unwrap();
        tokio::time::advance(LEASE).await;
        assert_eq!(local.update(status(1, false), Instant::now()), Some(first));
        assert_ne!(local.update(status(2, false), Instant::now()), Some(first));
    }

    #[tokio::test(start_paused = true)]
    async fn a_distrusted_epoch_is_not_used_again() {
        let local = LocalStatus::new(LAYOUT);
        local.update(status(1, true), Instant::now());
        local.distrust(Epoch(1));
        local.update(status(1, true), Instant::now());
        assert!(local.readable_script().is_none());
        local.update(status(2, true), Instant::now());
        assert_eq!(local.readable_script().unwrap().epoch, Epoch(2));
    }

    #[tokio::test(start_paused = true)]
    async fn an_epoch_with_another_layout_is_not_used_and_ends_after_some_time() {
        let local = LocalStatus::new(Layout(2));
        local.update(status(1, true), Instant::now());
        assert!(local.readable_script().is_none());
        assert_eq!(local.distrusted(), None);
        tokio::time::advance(OTHER_LAYOUT).await;
        local.update(status(1, true), Instant::now());
        assert_eq!(local.distrusted(), Some(Epoch(1)));
    }
}
