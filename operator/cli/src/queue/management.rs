//! Reads the numbers of messages from the management interface of RabbitMQ.

use base64::{Engine as _, prelude::BASE64_STANDARD};
use http::{Request, header::AUTHORIZATION};
use orlop_contract::queue::{ADMIN_USER, MANAGEMENT_PORT, VHOST};
use serde::Deserialize;

use super::broker::Broker;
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
