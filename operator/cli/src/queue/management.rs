//! Reads the numbers of messages from a RabbitMQ.

use base64::{Engine as _, prelude::BASE64_STANDARD};
use http::{Request, header::AUTHORIZATION};
use orlop_contract::queue::{ADMIN_USER, ATTEMPTS_MAX, MANAGEMENT_PORT, VHOST, dead, retry};
use serde::Deserialize;

use super::{amqp::Session, broker::Broker};
use crate::{cluster::Cluster, forward};

/// A queue that exists on the broker.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(super) struct ExistingQueue {
    pub(super) name: String,
    /// Messages that wait for a consumer.
    #[serde(rename = "messages_ready")]
    pub(super) ready: Option<u64>,
    /// Messages that a consumer has and has not settled.
    #[serde(rename = "messages_unacknowledged")]
    pub(super) unacknowledged: Option<u64>,
}

pub(super) async fn queues(
    broker: &Broker,
    cluster: &Cluster,
) -> anyhow::Result<Vec<ExistingQueue>> {
    if broker.is_external {
        return declared_queues(broker, cluster).await;
    }
    let password = broker.password(cluster).await?;
    let stream = broker.forward(MANAGEMENT_PORT, cluster).await?;
    let credentials = BASE64_STANDARD.encode(format!("{ADMIN_USER}:{password}"));
    let request = Request::get(format!(
        "/api/queues/{VHOST}?disable_stats=true&enable_queue_totals=true"
    ))
    .header(AUTHORIZATION, format!("Basic {credentials}"));
    let answer = forward::http("list the queues", request, stream).await?;
    Ok(serde_json::from_slice(&answer)?)
}

/// Asks an external broker over AMQP, which tells only the waiting messages of a named queue.
async fn declared_queues(broker: &Broker, cluster: &Cluster) -> anyhow::Result<Vec<ExistingQueue>> {
    let mut session = Session::open(broker, cluster).await?;
    let mut queues = Vec::new();
    for declared in &broker.queues {
        let retries = (1..ATTEMPTS_MAX as usize).map(|number| retry(declared, number));
        for name in [declared.clone(), dead(declared)]
            .into_iter()
            .chain(retries)
        {
            let Some(ready) = session.waiting_if_exists(&name).await? else {
                break;
            };
            queues.push(ExistingQueue {
                name,
                ready: Some(ready.into()),
                unacknowledged: None,
            });
        }
    }
    session.close().await?;
    Ok(queues)
}
