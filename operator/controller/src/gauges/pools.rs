//! The queue or topic of each WorkerPool, from the polls of the scaler.
//!
//! Prometheus cannot read Kafka or an external broker. Only the leader polls, so only it has these metrics.

use std::{fmt, sync::Arc};

use orlop_crds::WorkerPool;
use orlop_plan::{Snapshot, Snapshots};
use prometheus_client::{collector::Collector, encoding::DescriptorEncoder, metrics::MetricType};

use super::family;
use crate::{informers::Informers, protocols::Pollers};

#[derive(Debug)]
pub(crate) struct PoolGauges {
    pub(crate) informers: Arc<Informers>,
    pub(crate) pollers: Arc<Pollers>,
}

impl Collector for PoolGauges {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let (mut waiting, mut finished) = (Vec::new(), Vec::new());
        for digest in self.informers.store::<WorkerPool>().digests(None) {
            let snapshots = self.pollers.last(&digest.reader);
            let queue = digest.queue.as_deref().unwrap_or_default();
            let labels = |queue: &str| digest.labels([("queue", queue.to_owned())]);
            let gauge = |count: u64| i64::try_from(count).unwrap_or(i64::MAX);
            if let Some((count, total)) = counts(&snapshots, queue) {
                waiting.push((labels(queue), gauge(count)));
                finished.push((labels(queue), total));
            }
            // Caches and databases do not count finished jobs.
            let counted = current(snapshots.job_queues.as_ref())
                .into_iter()
                .flat_map(|reading| &reading.queues);
            let existing = counted.filter(|queue| queue.exists);
            waiting.extend(existing.map(|queue| (labels(&queue.name), gauge(queue.waiting))));
        }
        let help = "Jobs that wait in the queue, or the lag of the consumer group";
        family(&mut encoder, "orlop_pool_waiting_jobs", help, waiting)?;
        let (name, help) = ("orlop_pool_finished_jobs", "Acknowledged or committed jobs");
        let mut family = encoder.encode_descriptor(name, help, None, MetricType::Counter)?;
        for (labels, total) in finished {
            let mut metric = family.encode_family(&labels)?;
            metric.encode_counter::<Vec<(&str, &str)>, _, u64>(&total, None)?;
        }
        Ok(())
    }
}

/// The numbers of waiting and of finished jobs. `None` if the last poll has not found them.
fn counts(snapshots: &Snapshots, queue: &str) -> Option<(u64, u64)> {
    if let Some(reading) = current(snapshots.kafka.as_ref()) {
        let topic = reading.state.topics.get(queue)?;
        return topic.lag.zip(topic.finished);
    }
    let statistics = current(snapshots.rabbitmq.as_ref())?
        .queues
        .get(queue)?
        .statistics;
    // RabbitMQ reports a total once it is above zero.
    Some((
        statistics.ready?,
        statistics.acknowledged_total.unwrap_or(0),
    ))
}

fn current<T>(snapshot: Option<&Snapshot<T>>) -> Option<&T> {
    let answer = snapshot.filter(|it| it.failure.is_none())?.answer.as_ref();
    answer.map(|answer| &answer.value)
}
