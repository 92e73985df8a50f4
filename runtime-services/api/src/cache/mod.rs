//! Cache of rows that never returns a row older than a completed write.
//!
//! **Guarantee.** A read that starts after the response to a write of the same row returns this
//! write or a later one. This holds across processes. It also holds if the cache is not available,
//! restarts, fails over or loses its last writes (a second of them with `appendfsync everysec`),
//! and if a process ends between any two steps. If a process ends after its commit and before its
//! response, its row is not cached until the mark of the write expires.
//!
//! # Protocol
//!
//! One row of the database, `orlop_cache_trust`, holds the status: whether the cache is *enabled*,
//! and in which *epoch*. After a process has read the status, it may read from the cache for one
//! second, the time of a *lease*.
//!
//! - **Read.** Only with a lease. A key holds a row, or the token of a reader that loads the row,
//!   or the marks of writes. Only the script `entry.lua` changes it. If there is no row, the reader
//!   stores its token, loads the row from the database, and stores the row if its token is still
//!   there. The load must see all commits from before its start, also on a standby.
//! - **Write.** In the transaction, under a shared lock and before the commit: read the status and
//!   mark each key. No row is stored at a marked key. Commit. Remove the mark and the cached row.
//!   Send the response.
//! - **The cache does not confirm a mark.** The transaction disables the cache, so it is disabled
//!   exactly if the change is committed. **The cache does not confirm a removal.** A further
//!   statement disables the cache. In both cases the write waits until every lease has ended, then
//!   sends the response. While the cache is disabled, writes do not use it and do not wait.
//! - **The cache loses writes.** The epoch is part of the script, and servers neither persist nor
//!   replicate scripts (Redis 7, Valkey). A server that has restarted or was promoted answers
//!   NOSCRIPT. The process that gets this reply disables the cache.
//! - **Enabling.** A process that has seen the cache disabled for longer than a lease loads the
//!   script of a new, random epoch on every primary. Then it enables the cache under the exclusive
//!   lock.
//!
//! # Proof
//!
//! Let a read start after the response to write `w`, which created version `v`. Assume that it
//! returns an older version. Then it found a row that was stored in its epoch `e`, by a reader
//! whose load began before the commit of `w`.
//!
//! 1. `w` removed its mark in `e`. The server that confirmed this has known the script since `e`
//!    began, so it has lost nothing. The reader's token was older than the commit, and the mark or
//!    the removal replaced the token or the row. So the reader stored nothing that was still there
//!    after the removal.
//! 2. `w` removed its mark in another epoch `d`. If `d` came before `e`, the cache was enabled in
//!    `e` under the exclusive lock after the commit of `w`, so every load in `e` returns `w`. If
//!    `d` came after `e`, the cache was disabled for longer than a lease before `d` began, so no
//!    lease in `e` was left when the read started.
//! 3. `w` did not remove its mark. Then it waited until the leases of all processes had ended, from
//!    a moment at which the cache was disabled. The lease of the read is newer, and so is its
//!    epoch, and 2 applies.
//!
//! Assumptions: The rates of two clocks differ by less than a third (`LEASE_WAIT` and `LEASE`), and
//! no machine is suspended. No server is demoted and promoted again within 250 ms without a check.
//! No mark is evicted while the process of its write ends, which concerns only the last sentence of
//! the guarantee. No user runs `FLUSHALL`, loads these scripts or changes these keys.
//!
//! The test `cache_protocol` runs all orders of steps and faults in a small model, and detects each
//! deliberate error. Two alternatives do not work. A comparison of versions when a row is stored
//! does not help if the cache is not available during a write or loses it. An outbox of
//! invalidations leaves old rows until it is processed.
//!
//! **If the database is not available**, the last known rows are returned and marked as unverified.
//! No process that needs the same database can complete a write during this time.

mod address;
mod connection;
mod invalidation;
mod load;
mod metrics;
mod monitor;
pub mod protocol;
mod row;
pub mod script;
mod status;

use std::{sync::Arc, time::Duration};

use tokio_util::sync::CancellationToken;

use crate::{request::etag, store::Pool};
use connection::CallError;
pub(crate) use connection::Connection;
use load::{Load, Loads};
use protocol::Layout;
use script::{Operation, Reply, Script, Token};
use status::LocalStatus;

pub use address::{Address, AddressError};
pub use invalidation::Invalidation;
pub use metrics::Metrics;
pub use row::{Bypass, Key, Lookup, Row};
pub use script::RowFormat;
pub use status::SCHEMA;

/// Time that a reader waits for the cache before it asks the database.
const READ: Duration = Duration::from_millis(50);

/// Cache of this process. Clones share it.
#[derive(Clone, Debug)]
pub struct Cache {
    shared: Arc<Shared>,
    read_timeout: Duration,
}

#[derive(Debug)]
struct Shared {
    connection: Option<Arc<Connection>>,
    layout: Layout,
    status: LocalStatus,
    loads: Loads,
    metrics: Metrics,
}

impl Cache {
    /// Without an address nothing is cached, but writes still invalidate the cache of other
    /// revisions.
    ///
    /// `prefixes` contains the cached tables and the prefixes of their keys, in a fixed order.
    pub fn new<'a>(
        address: Option<Address>,
        prefixes: impl IntoIterator<Item = (&'a str, &'a str)>,
        metrics: Metrics,
    ) -> Self {
        let layout = layout(address.is_some(), prefixes);
        let shared = Shared {
            connection: address.map(|address| Arc::new(Connection::new(address))),
            layout,
            status: LocalStatus::new(layout),
            loads: Loads::default(),
            metrics,
        };
        Self {
            shared: Arc::new(shared),
            read_timeout: READ,
        }
    }

    /// Sets the time that a reader waits for the cache. The default is 50 ms.
    #[must_use]
    pub fn with_read_timeout(self, read_timeout: Duration) -> Self {
        Self {
            read_timeout,
            ..self
        }
    }

    /// Checks the connection and the status until `stop`. It uses one database connection four
    /// times a second, which requests must not use up.
    pub async fn monitor(&self, database: Pool, stop: CancellationToken) {
        match &self.shared.connection {
            Some(connection) => {
                monitor::run(self.shared.clone(), connection.clone(), database, stop).await;
            }
            None => stop.cancelled().await,
        }
    }

    /// Returns a row from the cache or from `load`, which must see all commits from before it is
    /// first polled.
    ///
    /// # Errors
    /// The error of `load`, if the cache does not contain the row.
    pub async fn read<E>(
        &self,
        key: &Key,
        ttl: Duration,
        format: RowFormat,
        load: impl Future<Output = Result<Option<Row>, E>>,
    ) -> Result<(Option<Row>, Lookup), E> {
        let (row, lookup) = match self.find(key, format).await {
            Found::Row(row) => (Some(row), Lookup::Hit),
            Found::Nothing(script, pending) => match self.load(key, format, load).await? {
                Loaded::Current(row) => {
                    let storage = (ttl, format);
                    let stored = self
                        .store(&script, key, storage, pending, row.as_ref())
                        .await;
                    (row, Lookup::Miss { stored })
                }
                Loaded::Unverified(row) => (Some(row), Lookup::Unverified),
            },
            Found::Loading(token) => match self.shared.loads.wait(token).await {
                Some(row) => (row, Lookup::Collapsed),
                None => self.bypass(key, format, load, Bypass::Busy).await?,
            },
            Found::Unusable(reason) => self.bypass(key, format, load, reason).await?,
        };
        self.shared.metrics.read(lookup);
        Ok((row, lookup))
    }

    async fn bypass<E>(
        &self,
        key: &Key,
        format: RowFormat,
        load: impl Future<Output = Result<Option<Row>, E>>,
        reason: Bypass,
    ) -> Result<(Option<Row>, Lookup), E> {
        Ok(match self.load(key, format, load).await? {
            Loaded::Current(row) => (row, Lookup::Bypass(reason)),
            Loaded::Unverified(row) => (Some(row), Lookup::Unverified),
        })
    }

    async fn find(&self, key: &Key, format: RowFormat) -> Found {
        let Some(script) = self.shared.status.readable_script() else {
            return Found::Unusable(Bypass::Disabled);
        };
        let token = Token::random();
        let load = self.shared.loads.start(token);
        let operation = Operation::Read { token, format };
        match self.call(&script, key, &operation, self.read_timeout).await {
            Ok(Reply::Hit(row)) => match Row::decode(&row) {
                Some(row) => Found::Row(row),
                None => Found::Unusable(Bypass::Unreachable),
            },
            Ok(Reply::Load) => Found::Nothing(script, load),
            Ok(Reply::Loading(token)) => Found::Loading(token),
            Ok(Reply::Writing) => Found::Unusable(Bypass::Busy),
            Err(CallError::UnknownScript) => Found::Unusable(Bypass::Disabled),
            Ok(Reply::Stored | Reply::None) | Err(_) => Found::Unusable(Bypass::Unreachable),
        }
    }

    /// Loads the row from the database, or from the cache if that fails.
    async fn load<E>(
        &self,
        key: &Key,
        format: RowFormat,
        load: impl Future<Output = Result<Option<Row>, E>>,
    ) -> Result<Loaded, E> {
        let error = match load.await {
            Ok(row) => return Ok(Loaded::Current(row)),
            Err(error) => error,
        };
        let Some(script) = self.shared.status.script(None) else {
            return Err(error);
        };
        let peek = Operation::Peek { format };
        let Ok(Reply::Hit(row)) = self.call(&script, key, &peek, self.read_timeout).await else {
            return Err(error);
        };
        Row::decode(&row).map(Loaded::Unverified).ok_or(error)
    }

    /// Stores a loaded row. A missing row is not stored, because creations do not invalidate the
    /// cache.
    async fn store(
        &self,
        script: &Script,
        key: &Key,
        (ttl, format): (Duration, RowFormat),
        load: Load,
        row: Option<&Row>,
    ) -> bool {
        let token = load.token();
        load.finish(row.cloned());
        let Some(row) = row else {
            return false;
        };
        let operation = Operation::Store {
            token,
            ttl,
            format,
            row: &row.encode(),
        };
        matches!(
            self.call(script, key, &operation, self.read_timeout).await,
            Ok(Reply::Stored)
        )
    }

    async fn call(
        &self,
        script: &Script,
        key: &Key,
        operation: &Operation<'_>,
        deadline: Duration,
    ) -> Result<Reply, CallError> {
        let connection = self.shared.connection.as_ref();
        let connection = connection.ok_or(CallError::Suspended)?;
        let result = connection.call(script.call(key, operation), deadline).await;
        if let Err(CallError::UnknownScript) = result {
            self.shared.status.distrust(script.epoch);
        }
        if result.is_err() {
            self.shared.metrics.failed();
        }
        Reply::parse(result?).ok_or(CallError::InvalidReply)
    }

    fn is_usable(&self) -> bool {
        let connection = self.shared.connection.as_ref();
        connection.is_some_and(|connection| connection.is_usable())
    }
}

/// The database stores the hash, so it must not depend on the compiler.
fn layout<'a>(is_cached: bool, prefixes: impl IntoIterator<Item = (&'a str, &'a str)>) -> Layout {
    let prefixes = prefixes
        .into_iter()
        .map(|(table, prefix)| format!("{table} {prefix}\n"));
    let text: String = std::iter::once(format!("cached={is_cached}\n"))
        .chain(prefixes)
        .collect();
    Layout(etag::hash(text.as_bytes()))
}

enum Loaded {
    Current(Option<Row>),
    Unverified(Row),
}

/// Reply of the cache to a reader.
enum Found {
    Row(Row),
    /// This reader loads the row, and may store it.
    Nothing(Arc<Script>, Load),
    /// The reader with this token loads the row.
    Loading(Token),
    Unusable(Bypass),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_layout_is_the_same_for_every_compiler() {
        assert_eq!(
            layout(true, [("product", "product:")]),
            Layout(0xb6ad_a594_d421_1607)
        );
    }
}
