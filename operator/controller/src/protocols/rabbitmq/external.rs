//! Reads a broker that Orlop does not run. Its user may see only one virtual host, and its endpoint for
//! Prometheus is usually not reachable. So everything comes from the management interface.

use orlop_plan::{
    RabbitMqSource, ReadFailure,
    broker::{BrokerReading, QueueStatistics},
};
use serde::Deserialize;

use super::{
    definitions::{self, DefinedPolicy, DefinedQueue},
    encoded, get, management,
};
use crate::http_client::{Connection, Connections};

/// With its metrics collector switched off, a broker has the lengths only with `enable_queue_totals`.
const QUERY: &str = "enable_queue_totals=true&columns=vhost,name,type,durable,arguments,consumers,\
    messages_ready,messages_unacknowledged,message_stats.ack";

#[derive(Deserialize)]
struct ListedQueue {
    #[serde(flatten)]
    defined: DefinedQueue,
    consumers: Option<u64>,
    messages_ready: Option<u64>,
    messages_unacknowledged: Option<u64>,
    message_stats: Option<Totals>,
}

#[derive(Deserialize)]
struct Totals {
    ack: Option<u64>,
}

pub(super) async fn read(
    source: &RabbitMqSource,
    kept: &Connections,
) -> Result<BrokerReading, ReadFailure> {
    let (key, open) = ((source.host.clone(), "queues"), || {
        management(source, &source.host)
    });
    kept.ask(key, open, |connection| ask(source, connection))
        .await
}

async fn ask(
    source: &RabbitMqSource,
    mut connection: Connection,
) -> Result<(Connection, BrokerReading), ReadFailure> {
    let root = source.external.as_ref().map_or("", |it| &it.path);
    let vhost = encoded(&source.vhost);
    let queues = format!("{root}/api/queues/{vhost}?{QUERY}");
    let queues: Vec<ListedQueue> = get(&mut connection, &queues).await.map_err(without_body)?;
    let policies = format!("{root}/api/policies/{vhost}");
    let policies: Vec<DefinedPolicy> = match get(&mut connection, &policies).await {
        // The password is right. A user without this right can still have its queues polled.
        Err(ReadFailure::CredentialsRefused(_)) => Vec::new(),
        policies => policies.map_err(without_body)?,
    };
    let queues = queues.into_iter().map(|listed| {
        let (name, mut queue) = definitions::queue(listed.defined);
        queue.statistics = QueueStatistics {
            ready: listed.messages_ready,
            unacknowledged: listed.messages_unacknowledged,
            consumers: listed.consumers,
            acknowledged_total: listed.message_stats.and_then(|totals| totals.ack),
            ..QueueStatistics::default()
        };
        (name, queue)
    });
    let reading = BrokerReading {
        policies: policies
            .into_iter()
            .map(|it| (it.name, it.policy))
            .collect(),
        queues: queues.collect(),
        ..BrokerReading::default()
    };
    Ok((connection, reading))
}

/// A user chooses the address and reads the status. The answer of a server that only the operator can
/// reach must not appear there.
fn without_body(failure: ReadFailure) -> ReadFailure {
    match failure {
        ReadFailure::Failed(text) => {
            let start = text.split_once(':').map_or(&*text, |(start, _)| start);
            ReadFailure::Failed(start.to_owned())
        }
        other => other,
    }
}
