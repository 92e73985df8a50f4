//! Statistics of queues, from the broker's endpoint for Prometheus.

use std::collections::BTreeMap;

use orlop_plan::broker::QueueStatistics;

/// Statistics by queue name.
pub(super) type Counts = BTreeMap<String, QueueStatistics>;

/// Requested metric families. Other families, such as memory, cost the broker more.
pub(super) const FAMILIES: [&str; 4] = [
    "queue_coarse_metrics",
    "queue_consumer_count",
    "queue_delivery_metrics",
    "queue_exchange_metrics",
];

/// Ignores unknown lines. A missing count stays `None`.
pub(super) fn parse(text: &str) -> Counts {
    let mut counts = Counts::new();
    for sample in text.lines().filter_map(Sample::parse) {
        let statistics = counts.entry(sample.queue.to_owned()).or_default();
        let Some(count) = field(statistics, sample.name) else {
            continue;
        };
        // A queue has one line for each exchange that has delivered messages to it.
        *count = Some(count.unwrap_or(0).saturating_add(sample.value));
    }
    counts
}

/// The family with the state of Raft, for each quorum queue that has a member on the node.
pub(super) const RAFT: &str = "ra_metrics";

/// By queue, the index of the last entry of its log that the node has applied.
pub(super) fn applied(text: &str) -> BTreeMap<String, u64> {
    let samples = text.lines().filter_map(Sample::parse);
    let applied = samples.filter(|sample| sample.name == "raft_last_applied");
    applied
        .map(|sample| (sample.queue.to_owned(), sample.value))
        .collect()
}

fn field<'a>(statistics: &'a mut QueueStatistics, name: &str) -> Option<&'a mut Option<u64>> {
    Some(match name {
        "queue_messages_ready" => &mut statistics.ready,
        "queue_messages_unacked" => &mut statistics.unacknowledged,
        "queue_consumers" => &mut statistics.consumers,
        "queue_messages_delivered_ack_total" => &mut statistics.delivered_total,
        "queue_messages_acked_total" => &mut statistics.acknowledged_total,
        "queue_messages_redelivered_total" => &mut statistics.redelivered_total,
        "queue_exchange_messages_published_total" => &mut statistics.published_total,
        _ => return None,
    })
}

/// One line: `rabbitmq_detailed_NAME{queue="QUEUE",...} VALUE`.
struct Sample<'a> {
    name: &'a str,
    queue: &'a str,
    value: u64,
}

impl<'a> Sample<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let (name, rest) = line.strip_prefix("rabbitmq_detailed_")?.split_once('{')?;
        let (labels, value) = rest.rsplit_once("} ")?;
        // A name with a quote or a backslash is not found. Neither a spec nor a pool can name it.
        let (_, rest) = labels.split_once("queue=\"")?;
        let (queue, _) = rest.split_once('"')?;
        Some(Self {
            name,
            queue,
            value: whole(value.trim())?,
        })
    }
}

/// Parses a whole number. Some versions append `.0`.
fn whole(text: &str) -> Option<u64> {
    text.strip_suffix(".0").unwrap_or(text).parse().ok()
}
