//! Clients that write numbered rows all the time, and the record of what the database has confirmed.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;
use tokio::{
    task::JoinHandle,
    time::{sleep, timeout},
};
use tokio_postgres::{Client, Config};

use super::connect;
use crate::{WAIT_MAX, eventually, eventually_intact};

const ROWS: usize = 100;
/// Pause after each attempt.
const PAUSE: Duration = Duration::from_millis(20);
/// Time after which a client gives its connection up.
const WRITE_TIMEOUT: Duration = Duration::from_secs(3);
const WRITE: &str = "insert into ledger values ($1) \
    returning left(pg_walfile_name(pg_current_wal_lsn()), 8), pg_postmaster_start_time()::text";

/// A confirmed write. The database runs on this machine, so it has the same clock.
#[derive(Clone, Debug)]
struct Entry {
    number: i64,
    began: Timestamp,
    confirmed: Timestamp,
    /// Each new primary starts a higher one.
    timeline: String,
    /// Start of the server process.
    server: String,
}

#[derive(Default)]
struct Record {
    attempts: i64,
    entries: Vec<Entry>,
}

/// The writes of all [`Writer`]s of one database.
#[derive(Clone, Default)]
pub struct Ledger(Arc<Mutex<Record>>);

/// A time between two writes of the only writer.
#[derive(Clone, Copy, Debug)]
pub struct Moment {
    pub time: Timestamp,
    /// Number of the last write before it.
    pub last: i64,
}

/// It writes until it is dropped.
pub struct Writer(JoinHandle<()>);

impl Drop for Writer {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Ledger {
    /// Creates the table with some rows.
    ///
    /// # Errors
    /// When a statement fails.
    pub async fn create(client: &Client) -> Result<Self> {
        client
            .batch_execute("create table ledger (number bigint primary key)")
            .await?;
        let ledger = Self::default();
        for _ in 0..ROWS {
            ledger.write(client).await?;
        }
        Ok(ledger)
    }

    /// Writes some more rows, and returns the moment after them.
    ///
    /// # Errors
    /// When a statement fails.
    pub async fn write_some(&self, config: &Config) -> Result<Moment> {
        let client = eventually(WAIT_MAX, "a client connects", async || {
            connect(config).await
        })
        .await?;
        for _ in 0..ROWS {
            self.write(&client).await?;
        }
        Ok(self.idle_moment())
    }

    fn record(&self) -> MutexGuard<'_, Record> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts a client that connects again after each failure.
    #[must_use]
    pub fn writer(&self, config: Config) -> Writer {
        let ledger = self.clone();
        Writer(tokio::spawn(async move {
            loop {
                // Failures are what the tests cause. They show as pauses between the entries.
                if let Ok(client) = connect(&config).await {
                    while ledger.write(&client).await.is_ok() {
                        sleep(PAUSE).await;
                    }
                }
                sleep(PAUSE).await;
            }
        }))
    }

    async fn write(&self, client: &Client) -> Result<()> {
        let number = {
            let mut record = self.record();
            record.attempts += 1;
            record.attempts
        };
        let began = Timestamp::now();
        let row = timeout(WRITE_TIMEOUT, client.query_one(WRITE, &[&number])).await??;
        self.record().entries.push(Entry {
            number,
            began,
            confirmed: Timestamp::now(),
            timeline: row.try_get(0)?,
            server: row.try_get(1)?,
        });
        Ok(())
    }

    /// The moment after the next confirmed write.
    ///
    /// # Errors
    /// When no write is confirmed in time.
    pub async fn next_moment(&self) -> Result<Moment> {
        let entry = self.first(Timestamp::now(), "").await?;
        Ok(Moment {
            time: entry.confirmed,
            last: entry.number,
        })
    }

    /// The present, while nobody writes.
    #[must_use]
    pub fn idle_moment(&self) -> Moment {
        Moment {
            time: Timestamp::now(),
            last: self.record().attempts,
        }
    }

    /// Time from a fault until a new primary has confirmed a write.
    ///
    /// # Errors
    /// When no new primary confirms one in time.
    pub async fn pause_around(&self, fault: impl AsyncFnOnce() -> Result<()>) -> Result<Duration> {
        let before = self.first(Timestamp::now(), "").await?;
        let began = Timestamp::now();
        fault().await?;
        let after = self.first(began, &before.server).await?;
        Ok(after.confirmed.duration_since(began).try_into()?)
    }

    /// The first entry after this time from another server than `old`.
    async fn first(&self, time: Timestamp, old: &str) -> Result<Entry> {
        eventually(WAIT_MAX, "a write is confirmed", async || {
            let record = self.record();
            let later = record
                .entries
                .iter()
                .rev()
                .take_while(|it| it.confirmed > time);
            let found = later.filter(|it| it.server != old).last();
            found.cloned().context("none yet")
        })
        .await
    }

    /// The longest time without a confirmed write since `time`.
    #[must_use]
    pub fn longest_pause(&self, time: Timestamp) -> Duration {
        let record = self.record();
        let pairs = record
            .entries
            .windows(2)
            .filter(|it| it[1].confirmed > time);
        let pauses = pairs.map(|it| it[1].confirmed.duration_since(it[0].confirmed));
        pauses.max().unwrap_or_default().unsigned_abs()
    }

    /// Checks that the database has each confirmed write, and that no primary has confirmed one after
    /// its successor had. Returns the numbers of its rows.
    ///
    /// # Errors
    /// When one of both does not hold.
    pub async fn verify(&self, config: &Config) -> Result<BTreeSet<i64>> {
        let entries = self.record().entries.clone();
        let mut newest = entries.first().context("nothing was written")?;
        for entry in &entries {
            let is_late = entry.timeline < newest.timeline && entry.began > newest.confirmed;
            ensure!(
                !is_late,
                "two primaries have confirmed writes: {newest:?}, {entry:?}"
            );
            if entry.timeline > newest.timeline {
                newest = entry;
            }
        }
        let rows = Self::rows(config).await?;
        let lost: Vec<_> = entries
            .iter()
            .filter(|it| !rows.contains(&it.number))
            .collect();
        ensure!(
            lost.is_empty(),
            "{} writes are lost, first {:?}",
            lost.len(),
            lost.first()
        );
        println!("all {} confirmed writes are there", entries.len());
        Ok(rows)
    }

    /// Number of confirmed writes that the database does not have.
    ///
    /// # Errors
    /// When it does not answer.
    pub async fn lost(&self, config: &Config) -> Result<usize> {
        let entries = self.record().entries.clone();
        let rows = Self::rows(config).await?;
        Ok(entries
            .iter()
            .filter(|it| !rows.contains(&it.number))
            .count())
    }

    /// Checks that the database has exactly those of `rows` that were written until the moment.
    ///
    /// # Errors
    /// When it has others.
    pub async fn verify_restored(
        config: &Config,
        rows: &BTreeSet<i64>,
        moment: Moment,
    ) -> Result<()> {
        let expected: BTreeSet<_> = rows.range(..=moment.last).copied().collect();
        let found = Self::rows(config).await?;
        let different: Vec<_> = found.symmetric_difference(&expected).take(10).collect();
        ensure!(
            different.is_empty(),
            "at {moment:?}, these rows differ: {different:?}"
        );
        Ok(())
    }

    async fn rows(config: &Config) -> Result<BTreeSet<i64>> {
        eventually_intact(WAIT_MAX, "the rows are read", async || {
            let client = connect(config).await?;
            let rows = client.query("select number from ledger", &[]).await?;
            Ok(rows
                .iter()
                .map(|row| row.try_get(0))
                .collect::<Result<_, _>>()?)
        })
        .await
    }
}
