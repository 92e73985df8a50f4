//! The queue `jobs` of the fixtures `broker` and `worker-pool`.

use std::net::SocketAddr;

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use k8s_openapi::api::core::v1::{Pod, Secret};
use lapin::{
    BasicProperties, Confirmation, Connection, ConnectionProperties,
    options::{BasicPublishOptions, ConfirmSelectOptions, QueueDeclareOptions, QueueDeleteOptions},
    types::{AMQPValue, FieldTable},
    uri::AMQPUri,
};

use crate::{Metrics, TestNamespace, get};

const BROKER: &str = "broker";
const QUEUE: &str = "jobs";
const METRICS_PORT: u16 = 15692;
/// Delivery mode of messages that the broker writes to disk.
const PERSISTENT: u8 = 2;

/// Connection to the queue.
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

    /// Declares a stream beside the queue, and deletes it again.
    ///
    /// # Errors
    /// When the broker refuses one of the two, as it does if its coordinator of streams has no majority.
    pub async fn try_a_stream(&self) -> Result<()> {
        let connection =
            Connection::connect_uri(self.uri.clone(), ConnectionProperties::default()).await?;
        let channel = connection.create_channel().await?;
        let mut arguments = FieldTable::default();
        arguments.insert(
            "x-queue-type".into(),
            AMQPValue::LongString("stream".into()),
        );
        channel
            .queue_declare("history".into(), QueueDeclareOptions::durable(), arguments)
            .await?;
        channel
            .queue_delete("history".into(), QueueDeleteOptions::default())
            .await?;
        Ok(connection.close(200, "done".into()).await?)
    }

    /// The queue with the metrics of one node of a cluster.
    ///
    /// # Errors
    /// When the node has no address.
    pub fn on_node(mut self, node: &Pod) -> Result<Self> {
        let address = node.status.as_ref().and_then(|it| it.pod_ip.as_ref());
        self.metrics
            .set_ip(address.context("the node has no address")?.parse()?);
        Ok(self)
    }

    /// Publishes one job for each duration in milliseconds. Returns when the broker has confirmed
    /// them.
    ///
    /// # Errors
    /// When the broker does not confirm a job.
    pub async fn publish(&self, durations: impl IntoIterator<Item = usize>) -> Result<()> {
        let properties = ConnectionProperties::default();
        let connection = Connection::connect_uri(self.uri.clone(), properties).await?;
        let channel = connection.create_channel().await?;
        channel
            .confirm_select(ConfirmSelectOptions::default())
            .await?;
        let channel = &channel;
        let published = durations.into_iter().map(|millis| async move {
            let options = BasicPublishOptions {
                mandatory: true,
                ..BasicPublishOptions::default()
            };
            let properties = BasicProperties::default().with_delivery_mode(PERSISTENT);
            let millis = millis.to_string();
            let confirm = channel.basic_publish(
                "".into(),
                QUEUE.into(),
                options,
                millis.as_bytes(),
                properties,
            );
            let confirmation = confirm.await?.await?;
            ensure!(confirmation == Confirmation::Ack(None), "{confirmation:?}");
            Ok(())
        });
        try_join_all(published).await?;
        Ok(())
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
