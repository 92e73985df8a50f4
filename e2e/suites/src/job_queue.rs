//! The queue `jobs` of the fixtures `broker` and `worker-pool`, and a stream beside it.

use std::{collections::BTreeSet, net::SocketAddr, ops::Range, time::Duration};

use anyhow::{Context as _, Result, ensure};
use futures::{StreamExt as _, future::try_join_all};
use k8s_openapi::api::core::v1::{Pod, Secret};
use lapin::{
    BasicProperties, Channel, Confirmation, Connection, ConnectionProperties,
    options::{
        BasicAckOptions, BasicConsumeOptions, BasicPublishOptions, BasicQosOptions,
        ConfirmSelectOptions, QueueDeclareOptions, QueueDeleteOptions,
    },
    types::{AMQPValue, FieldTable},
    uri::AMQPUri,
};
use tokio::time::timeout;

use crate::{Metrics, TestNamespace, get};

const BROKER: &str = "broker";
const QUEUE: &str = "jobs";
const STREAM: &str = "history";
/// Longest wait for the next message of a stream.
const DELIVERED_WITHIN: Duration = Duration::from_secs(10);
const METRICS_PORT: u16 = 15692;
/// Delivery mode of messages that the broker writes to disk.
const PERSISTENT: u8 = 2;

/// Connection to the queue.
#[derive(Clone)]
pub struct JobQueue {
    uri: AMQPUri,
    metrics: SocketAddr,
}

impl JobQueue {
    /// Reads the broker's URL from its binding. The cluster IP replaces the host, because this
    /// machine does not resolve the cluster's names.
    ///
    /// # Errors
    /// When the broker has no binding.
    pub async fn of(namespace: &TestNamespace) -> Result<Self> {
        Self::of_broker(namespace, BROKER).await
    }

    /// The same for a broker with another name.
    ///
    /// # Errors
    /// When the broker has no binding.
    pub async fn of_broker(namespace: &TestNamespace, broker: &str) -> Result<Self> {
        let secrets = namespace.api::<Secret>();
        let binding = secrets.get(&format!("{broker}-binding")).await?;
        let data = binding.data.context("the binding is empty")?;
        let uri = data.get("uri").context("the binding has no uri")?;
        let uri = String::from_utf8(uri.0.clone())?;
        let mut uri: AMQPUri = uri.parse().map_err(anyhow::Error::msg)?;
        let address = namespace.service_ip(broker).await?;
        uri.authority.host = address.to_string();
        Ok(Self {
            uri,
            metrics: SocketAddr::new(address, METRICS_PORT),
        })
    }

    /// The queue through one node of a cluster, and with the metrics of that node.
    ///
    /// # Errors
    /// When the node has no address.
    pub fn on_node(mut self, node: &Pod) -> Result<Self> {
        let address = node.status.as_ref().and_then(|it| it.pod_ip.as_ref());
        let address = address.context("the node has no address")?;
        self.metrics.set_ip(address.parse()?);
        self.uri.authority.host.clone_from(address);
        Ok(self)
    }

    /// Publishes one job for each duration in milliseconds. Returns when the broker has confirmed
    /// them.
    ///
    /// # Errors
    /// When the broker does not confirm a job.
    pub async fn publish(&self, durations: impl IntoIterator<Item = usize>) -> Result<()> {
        let (_connection, channel) = self.connect().await?;
        publish(&channel, QUEUE, durations).await
    }

    /// Declares another quorum queue if necessary, and publishes one message to it. Returns the number of messages
    /// that it had before.
    ///
    /// # Errors
    /// When the broker does not confirm the message, as it does not if the queue has no majority.
    pub async fn add_to_queue(&self, name: &str) -> Result<u32> {
        let (_connection, channel) = self.connect().await?;
        let (options, kind) = (
            QueueDeclareOptions::durable(),
            argument("x-queue-type", "quorum"),
        );
        let queue = channel.queue_declare(name.into(), options, kind).await?;
        publish(&channel, name, [0]).await?;
        Ok(queue.message_count())
    }

    /// Declares a new stream beside the queue, and deletes it again.
    ///
    /// # Errors
    /// When the broker refuses one of the two, as it does if its coordinator of streams has no majority.
    pub async fn try_a_stream(&self) -> Result<()> {
        let (_connection, channel) = self.connect().await?;
        declare_stream(&channel, "scratch").await?;
        let options = QueueDeleteOptions::default();
        channel.queue_delete("scratch".into(), options).await?;
        Ok(())
    }

    /// Appends numbers to the stream `history`, and declares it if necessary.
    ///
    /// # Errors
    /// When the broker does not confirm one.
    pub async fn append_to_stream(&self, numbers: Range<usize>) -> Result<()> {
        let (_connection, channel) = self.connect().await?;
        declare_stream(&channel, STREAM).await?;
        publish(&channel, STREAM, numbers).await
    }

    /// Reads the stream `history` from its beginning until it has seen these numbers.
    ///
    /// # Errors
    /// When the node refuses the consumer, or a number does not arrive.
    pub async fn stream_has(&self, numbers: Range<usize>) -> Result<()> {
        let (_connection, channel) = self.connect().await?;
        channel.basic_qos(100, BasicQosOptions::default()).await?;
        let (options, from) = (
            BasicConsumeOptions::default(),
            argument("x-stream-offset", "first"),
        );
        let mut consumer = channel
            .basic_consume(STREAM.into(), "".into(), options, from)
            .await?;
        let mut missing: BTreeSet<_> = numbers.collect();
        while !missing.is_empty() {
            let next = timeout(DELIVERED_WITHIN, consumer.next()).await;
            let next =
                next.with_context(|| format!("the stream lacks {} numbers", missing.len()))?;
            let message = next.context("the consumer was cancelled")??;
            missing.remove(&str::from_utf8(&message.data)?.parse()?);
            message.ack(BasicAckOptions::default()).await?;
        }
        Ok(())
    }

    /// The channel ends when its connection is dropped.
    async fn connect(&self) -> Result<(Connection, Channel)> {
        let properties = ConnectionProperties::default();
        let connection = Connection::connect_uri(self.uri.clone(), properties).await?;
        let channel = connection.create_channel().await?;
        Ok((connection, channel))
    }

    /// Value of a counter or gauge of the broker, summed over all queues.
    ///
    /// # Errors
    /// When the broker does not respond.
    pub async fn count(&self, name: &str) -> Result<usize> {
        let path = "/metrics/detailed?vhost=orlop&family=queue_coarse_metrics\
                    &family=queue_delivery_metrics";
        let response = get(self.metrics, path).await?;
        let status = response.status;
        ensure!(status.is_success(), "the broker responds with {status}");
        let sum = Metrics::parse(response.body).sum(&format!("rabbitmq_detailed_queue_{name}"));
        // The sum of no values is -0.
        Ok(format!("{:.0}", sum.abs()).parse()?)
    }

    /// # Errors
    /// When a job was delivered more than once.
    pub async fn ensure_nothing_redelivered(&self) -> Result<()> {
        let redelivered = self.count("messages_redelivered_total").await?;
        ensure!(redelivered == 0, "{redelivered} jobs were delivered again");
        Ok(())
    }
}

/// Publishes each number as a message, and waits until the broker has confirmed all.
async fn publish(
    channel: &Channel,
    queue: &str,
    numbers: impl IntoIterator<Item = usize>,
) -> Result<()> {
    channel
        .confirm_select(ConfirmSelectOptions::default())
        .await?;
    let published = numbers.into_iter().map(|number| async move {
        let options = BasicPublishOptions {
            mandatory: true,
            ..BasicPublishOptions::default()
        };
        let properties = BasicProperties::default().with_delivery_mode(PERSISTENT);
        let body = number.to_string();
        let confirm = channel.basic_publish(
            "".into(),
            queue.into(),
            options,
            body.as_bytes(),
            properties,
        );
        let confirmation = confirm.await?.await?;
        ensure!(confirmation == Confirmation::Ack(None), "{confirmation:?}");
        Ok(())
    });
    try_join_all(published).await?;
    Ok(())
}

async fn declare_stream(channel: &Channel, name: &str) -> Result<()> {
    let (options, kind) = (
        QueueDeclareOptions::durable(),
        argument("x-queue-type", "stream"),
    );
    channel.queue_declare(name.into(), options, kind).await?;
    Ok(())
}

fn argument(name: &str, value: &str) -> FieldTable {
    let mut arguments = FieldTable::default();
    arguments.insert(name.into(), AMQPValue::LongString(value.into()));
    arguments
}
