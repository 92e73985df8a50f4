//! The topics of a Kafka, through the agent of its broker.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context as _, bail};
use http::{
    Request,
    header::{AUTHORIZATION, CONTENT_TYPE},
};
use orlop_contract::{
    kafka::{AGENT_PORT, Purpose, State, StateRequest, Visit, Visited},
    queue::dead,
    worker::BrokerError,
};
use serde::{Serialize, de::DeserializeOwned};

use super::{broker::Broker, management::ExistingQueue, message::View};
use crate::{Failure, args::Messages, cluster::Cluster, forward};

/// Longest wait for a batch of records. A busy Kafka has 30 s for each of three attempts to copy a record, and
/// the agent goes on if this command ends. So a shorter wait would report too few moved messages.
const BATCH_TIMEOUT: Duration = Duration::from_mins(3);

/// The declared topics and those of their dead letters. The waiting jobs of a topic are the largest lag
/// of the pools that read it.
pub(super) async fn topics(
    broker: &Broker,
    cluster: &Cluster,
) -> anyhow::Result<Vec<ExistingQueue>> {
    let mut groups = broker.groups(cluster).await?;
    let names = broker.queues.iter().flat_map(|it| [it.clone(), dead(it)]);
    let all = state(broker, names.collect(), None, cluster).await?;
    let mut topics = Vec::new();
    for (name, topic) in all.topics {
        let mut ready = topic.records.filter(|_| !broker.queues.contains(&name));
        for group in groups.remove(&name).unwrap_or_default() {
            let of_group = state(broker, vec![name.clone()], Some(group), cluster).await?;
            ready = ready.max(of_group.topics.get(&name).and_then(|it| it.lag));
        }
        topics.push(ExistingQueue {
            name,
            ready,
            unacknowledged: None,
        });
    }
    Ok(topics)
}

/// Number of records that a topic keeps.
pub(super) async fn records(
    broker: &Broker,
    topic: &str,
    cluster: &Cluster,
) -> anyhow::Result<u32> {
    let state = state(broker, vec![topic.to_owned()], None, cluster).await?;
    let found = state
        .topics
        .get(topic)
        .with_context(|| format!("there is no topic '{topic}'"))?;
    let records = found
        .records
        .context("Kafka cannot count the records at the moment")?;
    Ok(u32::try_from(records).unwrap_or(u32::MAX))
}

/// The oldest records that match the filter.
pub(super) async fn peek(
    broker: &Broker,
    (topic, messages): (&str, &Messages),
    limit: u32,
    cluster: &Cluster,
) -> anyhow::Result<Vec<View>> {
    let filter = messages.filter.clone().unwrap_or_default();
    let visit = Visit {
        topic: topic.to_owned(),
        purpose: Purpose::Peek { filter },
        limit,
        ends: BTreeMap::new(),
    };
    let visited: Visited = call(broker, Visit::PATH, &visit, BATCH_TIMEOUT, cluster).await?;
    let views = visited.records.into_iter().map(View::try_from);
    Ok(views.collect::<Result<_, _>>()?)
}

/// What one command has done with the records of a topic.
#[derive(Default)]
pub(super) struct Removal {
    /// Records that have left the topic. Two commands at the same time never count the same one.
    pub(super) removed: u32,
    /// Records that stay, because they are too large to be requeued. Each command that meets one counts it.
    pub(super) too_large: u32,
}

/// Requeues or deletes the oldest records, at most those that exist at the beginning.
pub(super) async fn remove(
    broker: &Broker,
    (topic, messages): (&str, &Messages),
    (purpose, limit): (Purpose, u32),
    cluster: &Cluster,
) -> Result<Removal, Failure> {
    if messages.filter.is_some() {
        let message = "`--filter` cannot be used here, because Kafka removes only the oldest records of a topic: use `--limit`";
        return Err(Failure::Unfit(message.to_owned()));
    }
    let mut left = records(broker, topic, cluster).await?.min(limit);
    let (mut removal, mut ends) = (Removal::default(), BTreeMap::new());
    while left > 0 {
        let visit = Visit {
            topic: topic.to_owned(),
            purpose: purpose.clone(),
            limit: left,
            ends,
        };
        let visited = call::<Visited>(broker, Visit::PATH, &visit, BATCH_TIMEOUT, cluster).await;
        let visited = visited
            .with_context(|| format!("stopped after at least {} messages", removal.removed))?;
        if visited.count == 0 {
            break;
        }
        left = left.saturating_sub(visited.count);
        removal.removed += visited.count.saturating_sub(visited.too_large);
        removal.too_large += visited.too_large;
        ends = visited.ends;
    }
    Ok(removal)
}

async fn state(
    broker: &Broker,
    topics: Vec<String>,
    group: Option<String>,
    cluster: &Cluster,
) -> anyhow::Result<State> {
    call(
        broker,
        StateRequest::PATH,
        &StateRequest { topics, group },
        forward::STEP_TIMEOUT,
        cluster,
    )
    .await
}

async fn call<T: DeserializeOwned>(
    broker: &Broker,
    path: &str,
    body: &impl Serialize,
    timeout: Duration,
    cluster: &Cluster,
) -> anyhow::Result<T> {
    let request = Request::post(path)
        .header(
            AUTHORIZATION,
            format!("Bearer {}", broker.password(cluster).await?),
        )
        .header(CONTENT_TYPE, "application/json");
    let (body, stream) = (
        serde_json::to_vec(body)?,
        broker.forward(AGENT_PORT, cluster).await?,
    );
    let exchange = forward::exchange(request, body.into(), stream);
    let (status, answer) = forward::step_within(timeout, "ask Kafka", exchange).await?;
    if status.is_success() {
        return Ok(serde_json::from_slice(&answer)?);
    }
    match serde_json::from_slice::<BrokerError>(&answer) {
        Ok(error) => bail!("failed to ask Kafka: {}", error.message),
        Err(_) => bail!("failed to ask Kafka: its agent answered {status}"),
    }
}
