//! Reads the numbers of messages from the management interface of RabbitMQ.

use anyhow::{anyhow, ensure};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use bytes::Bytes;
use http::{
    Request,
    header::{AUTHORIZATION, HOST},
};
use http_body_util::{BodyExt as _, Empty, Limited};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use orlop_contract::queue::{ADMIN_USER, MANAGEMENT_PORT, VHOST};
use serde::Deserialize;

use super::broker::Broker;
use crate::{cluster::Cluster, forward::step};

/// Largest answer. A thousand queues need about half a megabyte.
const ANSWER_MAX: usize = 8 << 20;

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
    let what = "connect to the management interface";
    let (mut sender, connection) = step(what, http1::handshake(TokioIo::new(stream))).await?;
    let connection = tokio::spawn(connection);
    let credentials = BASE64_STANDARD.encode(format!("{ADMIN_USER}:{password}"));
    let request = Request::get(format!(
        "/api/queues/{VHOST}?disable_stats=true&enable_queue_totals=true"
    ))
    .header(HOST, "localhost")
    .header(AUTHORIZATION, format!("Basic {credentials}"))
    .body(Empty::<Bytes>::new())?;
    let answer = step("list the queues", async {
        let (head, body) = sender.send_request(request).await?.into_parts();
        ensure!(
            head.status.is_success(),
            "the broker answered {}",
            head.status
        );
        let body = Limited::new(body, ANSWER_MAX).collect().await;
        Ok(body.map_err(|error| anyhow!(error))?.to_bytes())
    });
    let answer = answer.await;
    connection.abort();
    Ok(serde_json::from_slice(&answer?)?)
}
