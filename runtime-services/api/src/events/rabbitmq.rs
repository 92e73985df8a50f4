//! RabbitMQ as the broker of events.

use std::fmt;

use futures::future::BoxFuture;
use lapin::{
    BasicProperties, Channel, Confirmation, ConnectionProperties,
    options::{BasicPublishOptions, ConfirmSelectOptions},
    tcp::OwnedTLSConfig,
    types::{AMQPValue, FieldTable, ShortString},
    uri::AMQPUri,
};

use super::broker::{Broker, BrokerError, Connection, Message, Outcome, Receipt};

/// Interval of heartbeats. A connection without an answer is lost after twice this time.
const HEARTBEAT_SECONDS: u16 = 10;
/// Delivery mode of messages that are stored on disk (AMQP 0-9-1, `delivery-mode`).
const PERSISTENT: u8 = 2;

pub struct RabbitMq {
    uri: AMQPUri,
    authority: Option<String>,
}

impl RabbitMq {
    /// `url` is `amqp://user:password@host:port/vhost`, or the same with `amqps`. `authority` has
    /// certificates in PEM that are trusted beside the public ones.
    ///
    /// # Errors
    /// If the URL is not valid.
    pub fn new(url: &str, authority: Option<String>) -> Result<Self, BrokerError> {
        let mut uri: AMQPUri = url.parse().map_err(BrokerError::Url)?;
        uri.query.heartbeat.get_or_insert(HEARTBEAT_SECONDS);
        Ok(Self { uri, authority })
    }

    async fn open(&self) -> lapin::Result<Confirming> {
        let name = "orlop-api publishes";
        let connection = lapin::Connection::connect_uri_with_config(
            self.uri.clone(),
            ConnectionProperties::default().with_connection_name(name.into()),
            OwnedTLSConfig {
                identity: None,
                cert_chain: self.authority.clone(),
            },
            lapin::runtime::default_runtime()?,
        )
        .await?;
        let channel = connection.create_channel().await?;
        channel
            .confirm_select(ConfirmSelectOptions::default())
            .await?;
        Ok(Confirming {
            connection,
            channel,
        })
    }
}

/// The URL contains a password.
impl fmt::Debug for RabbitMq {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RabbitMQ at {}", self.uri.authority.host)
    }
}

impl Broker for RabbitMq {
    fn connect(&self) -> BoxFuture<'_, Result<Box<dyn Connection>, BrokerError>> {
        Box::pin(async {
            match self.open().await {
                Ok(connection) => Ok(Box::new(connection) as Box<dyn Connection>),
                Err(error) => Err(BrokerError::Connect(error.into())),
            }
        })
    }
}

/// A channel with publisher confirms.
#[derive(Debug)]
struct Confirming {
    connection: lapin::Connection,
    channel: Channel,
}

impl Connection for Confirming {
    fn is_connected(&self) -> bool {
        self.connection.status().connected() && self.channel.status().connected()
    }

    fn is_blocked(&self) -> bool {
        self.connection.status().blocked()
    }

    fn send(&self, message: Message) -> BoxFuture<'static, Receipt> {
        let channel = self.channel.clone();
        Box::pin(async move {
            let (outcome, returned) = match send(&channel, &message).await {
                Ok(Confirmation::Ack(returned)) => (Outcome::Confirmed, returned),
                Ok(Confirmation::Nack(returned)) => (Outcome::Rejected, returned),
                Ok(Confirmation::NotRequested) | Err(_) => (Outcome::Unknown, None),
            };
            let returned = returned.and_then(|it| it.delivery.properties.message_id().clone());
            Receipt {
                message,
                outcome,
                returned: returned.map(|id| id.to_string()),
            }
        })
    }
}

async fn send(channel: &Channel, message: &Message) -> lapin::Result<Confirmation> {
    let mut properties = BasicProperties::default()
        .with_message_id(message.id.to_string().into())
        .with_delivery_mode(PERSISTENT)
        .with_content_type("application/json".into());
    if let Some(priority) = message.priority {
        properties = properties.with_priority(priority);
    }
    if let Some(trace) = &message.trace {
        let mut headers = FieldTable::default();
        headers.insert(
            "traceparent".into(),
            AMQPValue::LongString(trace.as_str().into()),
        );
        properties = properties.with_headers(headers);
    }
    let options = BasicPublishOptions {
        // Otherwise the broker confirms and discards a message for a queue that does not exist.
        mandatory: true,
        ..BasicPublishOptions::default()
    };
    let queue = ShortString::from(message.queue.as_str());
    let body = message.body.as_bytes();
    channel
        .basic_publish("".into(), queue, options, body, properties)
        .await?
        .await
}
