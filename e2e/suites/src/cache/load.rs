//! Writes through the proxy of a cache at a constant rate.
//!
//! Each write has a key of its own, so that each of them can be checked afterwards. Its wait counts
//! from the time at which it was due. So a stall is not hidden by a connection that is behind.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use redis::aio::MultiplexedConnection;
use tokio::{
    sync::watch,
    task::JoinSet,
    time::{Instant, MissedTickBehavior, interval_at},
};

use super::proxy::{Keys, ProxyClient, key, value};
use crate::{figure, figure_seconds};

/// Failures of one connection whose errors are kept.
const ERRORS_MAX: usize = 3;
/// Errors in a message. The runner shows the last 80 lines of a test.
const SHOWN_MAX: usize = 10;

#[derive(Clone, Copy, Debug)]
pub struct WriteRate {
    pub per_second: u32,
    /// Each connection waits for a reply before its next write.
    pub connections: u32,
}

/// Results of all writes of a load.
pub struct Writes {
    pub acknowledged: Keys,
    pub failed: usize,
    /// Idle connections that the proxy has closed.
    pub reconnects: usize,
    /// Writes that were acknowledged within [`Self::PUNCTUAL`]. The load catches up after a stall, so the
    /// number of all writes does not show one.
    pub punctual: usize,
    /// Longest time from the schedule of a write to its reply or error.
    pub longest_wait: Duration,
    pub took: Duration,
    /// The first errors of each connection, with their times since the start of the load.
    errors: Vec<(Duration, String)>,
}

impl WriteRate {
    /// Leaves the cores to other tests.
    pub const LOW: Self = Self {
        per_second: 40,
        connections: 4,
    };
}

impl ProxyClient {
    /// Writes keys that begin with `name` while `work` runs, and prints the figures.
    ///
    /// # Errors
    /// When `work` fails. Failed writes are in the result.
    pub async fn write_during(
        &self,
        name: &str,
        rate: WriteRate,
        work: impl Future<Output = Result<()>>,
    ) -> Result<Writes> {
        let mut connections = Vec::new();
        for _ in 0..rate.connections {
            let connection = self.connect().await;
            connections.push(connection.context("failed to connect to the proxy")?);
        }
        let (stop, stopped) = watch::channel(false);
        let (began, mut tasks) = (Instant::now(), JoinSet::new());
        for (index, connection) in (0..).zip(connections) {
            let sender = Writer {
                client: self.clone(),
                connection,
                writes: Writes::none(name),
            };
            tasks.spawn(sender.run(index, rate, began, stopped.clone()));
        }
        let done = Box::pin(work).await;
        stop.send_replace(true);
        let mut writes = Writes::none(name);
        writes.took = began.elapsed();
        for of_connection in tasks.join_all().await {
            writes.add(of_connection);
        }
        writes.print();
        done.with_context(|| format!("{name} has failed"))?;
        Ok(writes)
    }

    /// As [`Self::write_during`], and checks that no write has failed or is lost. It also checks
    /// them if `work` misses a deadline, because the runner would repeat the test and hide the loss.
    pub async fn loses_no_write_during(
        &self,
        name: &str,
        work: impl Future<Output = Result<()>>,
    ) -> Result<Keys> {
        let (work, mut done) = (Box::pin(work), Ok(()));
        let work = async {
            done = work.await.with_context(|| format!("{name} has failed"));
            Ok(())
        };
        let writes = self.write_during(name, WriteRate::LOW, work).await?;
        if let Err(error) = &done {
            println!("{error:#}");
        }
        self.ensure_kept(&writes.acknowledged).await?;
        writes.ensure_none_failed()?;
        done.map(|()| writes.acknowledged)
    }
}

impl Writes {
    /// A write that is answered later after its schedule has waited for more than a busy processor.
    pub const PUNCTUAL: Duration = Duration::from_millis(250);

    /// # Errors
    /// When a write has failed, or none was acknowledged.
    pub fn ensure_none_failed(&self) -> Result<()> {
        let Keys { name, numbers } = &self.acknowledged;
        let (failed, acknowledged) = (self.failed, numbers.len());
        ensure!(
            failed == 0 && acknowledged > 0,
            "{name}: {acknowledged} writes were acknowledged and {failed} have failed:{}",
            self.first_errors()
        );
        Ok(())
    }

    /// Rate of the acknowledged writes.
    #[must_use]
    pub fn per_second(&self) -> u128 {
        self.acknowledged.numbers.len() as u128 * 1000 / self.took.as_millis().max(1)
    }

    fn none(name: &str) -> Self {
        Self {
            acknowledged: Keys {
                name: name.to_owned(),
                numbers: Vec::new(),
            },
            failed: 0,
            reconnects: 0,
            punctual: 0,
            longest_wait: Duration::ZERO,
            took: Duration::ZERO,
            errors: Vec::new(),
        }
    }

    fn add(&mut self, other: Self) {
        self.acknowledged.numbers.extend(other.acknowledged.numbers);
        self.failed += other.failed;
        self.reconnects += other.reconnects;
        self.punctual += other.punctual;
        self.longest_wait = self.longest_wait.max(other.longest_wait);
        self.errors.extend(other.errors);
        self.errors.sort();
    }

    fn print(&self) {
        let Keys { name, numbers } = &self.acknowledged;
        figure_seconds(&format!("{name}.took"), self.took);
        figure(&format!("{name}.acknowledged"), numbers.len(), "writes");
        figure(&format!("{name}.rate"), self.per_second(), "writes/s");
        figure(&format!("{name}.failed"), self.failed, "writes");
        let reconnects = format!("{name}.closed-while-idle");
        figure(&reconnects, self.reconnects, "connections");
        let wait = self.longest_wait.as_millis();
        figure(&format!("{name}.longest-wait"), wait, "ms");
        if self.failed > 0 {
            println!("{name}: the first errors:{}", self.first_errors());
        }
    }

    fn first_errors(&self) -> String {
        let errors = self.errors.iter().take(SHOWN_MAX);
        let errors = errors.map(|(at, error)| format!("\n  after {at:.1?}: {error}"));
        errors.collect::<Vec<_>>().concat()
    }
}

/// One connection of a load.
struct Writer {
    client: ProxyClient,
    connection: MultiplexedConnection,
    writes: Writes,
}

impl Writer {
    /// Makes the write `index` of the load, and then each one after `rate.connections` more.
    async fn run(
        mut self,
        index: u32,
        rate: WriteRate,
        began: Instant,
        mut stopped: watch::Receiver<bool>,
    ) -> Writes {
        let gap = Duration::from_secs(1) / rate.per_second;
        let mut ticks = interval_at(began + gap * index, gap * rate.connections);
        // Missed ticks are caught up on, so that the rate stays the same.
        ticks.set_missed_tick_behavior(MissedTickBehavior::Burst);
        let mut number = u64::from(index);
        loop {
            let due = tokio::select! {
                biased;
                _ = stopped.changed() => return self.writes,
                due = ticks.tick() => due,
            };
            let written = self.write(number).await;
            let (writes, wait) = (&mut self.writes, due.elapsed());
            writes.longest_wait = writes.longest_wait.max(wait);
            writes.punctual += usize::from(written.is_ok() && wait <= Writes::PUNCTUAL);
            match written {
                Ok(()) => writes.acknowledged.numbers.push(number),
                Err(error) => {
                    writes.failed += 1;
                    if writes.errors.len() < ERRORS_MAX {
                        let key = key(&writes.acknowledged.name, number);
                        writes
                            .errors
                            .push((due - began, format!("{key}: {error:#}")));
                    }
                }
            }
            number += u64::from(rate.connections);
        }
    }

    /// The proxy closes idle connections during its rollout. Only then is a write sent again.
    async fn write(&mut self, number: u64) -> Result<()> {
        let mut write = redis::cmd("SET");
        let key = key(&self.writes.acknowledged.name, number);
        write.arg(key).arg(value(number));
        match write.exec_async(&mut self.connection).await {
            Err(error) if error.is_connection_dropped() => (),
            written => return Ok(written?),
        }
        let connection = self.client.connect().await;
        self.connection = connection.context("failed to connect again")?;
        let is_new: bool = write.arg("NX").query_async(&mut self.connection).await?;
        ensure!(
            is_new,
            "the connection was closed between the execution of the write and its reply"
        );
        self.writes.reconnects += 1;
        Ok(())
    }
}
