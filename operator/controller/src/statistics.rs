//! Metrics of data services without an endpoint for Prometheus, such as PostgreSQL and Valkey. An
//! exporter in their pods would restart them.
//!
//! The leader reads them in the background, and only while its metrics are scraped. No decision
//! depends on them.

use std::{
    fmt,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use futures::{
    StreamExt as _,
    future::{BoxFuture, join_all},
    stream,
};
use prometheus_client::{
    collector::Collector,
    encoding::{DescriptorEncoder, NoLabelSet},
    metrics::MetricType,
};
use tokio::time::{Instant, MissedTickBehavior, interval, timeout};

use crate::{controller::Context, gauges::Labels, protocols};

/// Shorter than the usual intervals of Prometheus.
const INTERVAL: Duration = Duration::from_secs(10);
/// Time after a scrape for which the servers are read. Prometheus forgets a series after it.
const WANTED_FOR: Duration = Duration::from_mins(5);
/// For one server. A server that hangs delays the others by this time.
const TIMEOUT: Duration = Duration::from_secs(3);
/// Servers that are read at the same time.
const AT_ONCE: usize = 16;

/// All servers of one type.
pub(crate) trait Servers: fmt::Debug + Send + Sync {
    /// The word after `orlop_` in the names of the metrics, and the metrics.
    fn metrics(&self) -> (&'static str, &'static [Metric]);

    /// One read for each server.
    fn reads<'a>(&'a self, context: &'a Context) -> Reads<'a>;
}

/// Each read is made when its turn comes, because its future has several kilobytes.
pub(crate) type Reads<'a> = Box<dyn Iterator<Item = Read<'a>> + Send + 'a>;

/// The labels of a server, and a future with one value for each metric.
pub(crate) type Read<'a> = (Labels, BoxFuture<'a, anyhow::Result<Vec<f64>>>);

/// One metric of a type of server.
pub(crate) struct Metric {
    /// Without `_total`.
    name: &'static str,
    help: &'static str,
    is_counter: bool,
    /// Field of an answer, or expression of SQL.
    pub(crate) source: &'static str,
}

/// The result of reading one server.
#[derive(Debug)]
struct Reading {
    labels: Labels,
    /// One value for each metric. `None` if the server has not answered.
    values: Option<Vec<f64>>,
}

#[derive(Clone, Debug)]
pub(crate) struct Statistics {
    servers: Arc<[Box<dyn Servers>]>,
    state: Arc<Mutex<State>>,
}

#[derive(Debug, Default)]
struct State {
    scraped: Option<Instant>,
    /// The readings of each type of server, in the order of the types. Empty while nobody scrapes.
    readings: Vec<Vec<Reading>>,
}

impl Statistics {
    pub(crate) fn new() -> Self {
        Self {
            servers: protocols::servers().into(),
            state: Arc::default(),
        }
    }

    /// Reads the servers until the future is dropped.
    pub(crate) async fn run(&self, context: &Context) {
        let mut ticks = interval(INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            let scraped = self.state().scraped;
            let mut reads = Vec::new();
            if scraped.is_some_and(|it| it.elapsed() < WANTED_FOR) {
                for servers in self.servers.iter() {
                    reads.push(read_all(servers.reads(context)));
                }
            }
            let readings = join_all(reads).await;
            self.state().readings = readings;
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A panic cannot leave a partial change, so a poisoned lock is safe.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Runs the reads of servers with a time limit for each.
async fn read_all(reads: Reads<'_>) -> Vec<Reading> {
    let readings = stream::iter(reads.map(read_one)).buffer_unordered(AT_ONCE);
    readings.boxed().collect().await
}

async fn read_one((labels, read): Read<'_>) -> Reading {
    let values = timeout(TIMEOUT, read).await;
    let values = values.unwrap_or_else(|elapsed| Err(elapsed.into()));
    if let Err(error) = &values {
        let error = format!("{error:#}");
        tracing::debug!(error, ?labels, "failed to read statistics");
    }
    let values = values.ok();
    Reading { labels, values }
}

impl Collector for Statistics {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut state = self.state();
        state.scraped = Some(Instant::now());
        for (index, servers) in self.servers.iter().enumerate() {
            let (server, metrics) = servers.metrics();
            let readings = state.readings.get(index).map_or(&[][..], Vec::as_slice);
            encode(&mut encoder, server, metrics, readings)?;
        }
        Ok(())
    }
}

/// A server that has not answered only has the metric `up`.
fn encode(
    encoder: &mut DescriptorEncoder<'_>,
    server: &str,
    metrics: &[Metric],
    readings: &[Reading],
) -> fmt::Result {
    let answers = readings.iter();
    let answers = answers.map(|it| (it.labels.clone(), i64::from(it.values.is_some())));
    let name = format!("orlop_{server}_up");
    crate::gauges::family(encoder, &name, "1 if the server has answered", answers)?;
    for (index, metric) in metrics.iter().enumerate() {
        let name = format!("orlop_{server}_{}", metric.name);
        let kind = if metric.is_counter {
            MetricType::Counter
        } else {
            MetricType::Gauge
        };
        let mut family = encoder.encode_descriptor(&name, metric.help, None, kind)?;
        for Reading { labels, values } in readings {
            let Some(value) = values.as_ref().and_then(|values| values.get(index)) else {
                continue;
            };
            let mut sample = family.encode_family(labels)?;
            if metric.is_counter {
                sample.encode_counter::<NoLabelSet, _, f64>(value, None)?;
            } else {
                sample.encode_gauge(value)?;
            }
        }
    }
    Ok(())
}

pub(crate) const fn counter(
    name: &'static str,
    help: &'static str,
    source: &'static str,
) -> Metric {
    Metric {
        is_counter: true,
        ..gauge(name, help, source)
    }
}

pub(crate) const fn gauge(name: &'static str, help: &'static str, source: &'static str) -> Metric {
    Metric {
        name,
        help,
        is_counter: false,
        source,
    }
}

#[cfg(test)]
mod tests {
    use futures::{FutureExt as _, future};
    use prometheus_client::{encoding::text, registry::Registry};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_server_that_hangs_is_down_and_has_no_other_metric() {
        let labels = |name: &str| vec![("name", name.to_owned())];
        let statistics = Statistics::new();
        let (_, of_mongodb) = statistics.servers[0].metrics();
        let answer = future::ok(vec![7.0; of_mongodb.len()]).boxed();
        let reads = vec![
            (labels("hangs"), future::pending().boxed()),
            (labels("answers"), answer),
        ];
        let readings = read_all(Box::new(reads.into_iter())).await;
        statistics.state().readings = vec![readings];
        let mut registry = Registry::default();
        registry.register_collector(Box::new(statistics.clone()));
        let mut metrics = String::new();
        text::encode(&mut metrics, &registry).unwrap();
        for line in [
            r#"orlop_mongodb_up{name="hangs"} 0"#,
            r#"orlop_mongodb_up{name="answers"} 1"#,
            r#"orlop_mongodb_inserts_total{name="answers"} 7.0"#,
            r#"orlop_mongodb_cache_bytes{name="answers"} 7.0"#,
        ] {
            assert!(metrics.contains(line), "{line} is not in {metrics}");
        }
        assert_eq!(metrics.matches("hangs").count(), 1);
        assert!(statistics.state().scraped.is_some());
    }
}
