//! Queue of a test on the broker in `ORLOP_TEST_AMQP_URL`, and a proxy to the broker.

use std::env;

use lapin::{
    Channel, Connection, ConnectionProperties,
    options::{BasicGetOptions, QueueDeclareOptions, QueueDeleteOptions},
    types::{AMQPValue, FieldTable},
    uri::{AMQPUri, AMQPUserInfo},
};

use crate::support::proxy::Proxy;

/// Frames of `connection.blocked`, with the reason "test", and of `connection.unblocked`.
const BLOCKED: &[u8] = b"\x01\0\0\0\0\0\x09\0\x0a\0\x3c\x04test\xce";
const UNBLOCKED: &[u8] = b"\x01\0\0\0\0\0\x04\0\x0a\0\x3d\xce";

fn url() -> AMQPUri {
    let url = env::var("ORLOP_TEST_AMQP_URL").expect("ORLOP_TEST_AMQP_URL names a RabbitMQ");
    url.parse().unwrap()
}

/// Queue that is deleted when the test starts again, so that it can be inspected after a failure.
pub(crate) struct Queue {
    pub(crate) name: String,
    channel: Channel,
    _connection: Connection,
}

#[derive(Debug)]
pub(crate) struct Job {
    pub(crate) message_id: String,
    pub(crate) content_type: String,
    pub(crate) persistent: bool,
    pub(crate) priority: Option<u8>,
    pub(crate) traceparent: Option<String>,
    pub(crate) body: serde_json::Value,
}

impl Queue {
    /// Name of a queue that does not exist yet.
    pub(crate) async fn named(name: &str) -> Self {
        let connection = Connection::connect_uri(url(), ConnectionProperties::default())
            .await
            .unwrap();
        let channel = connection.create_channel().await.unwrap();
        channel
            .queue_delete(name.into(), QueueDeleteOptions::default())
            .await
            .unwrap();
        Self {
            name: name.to_owned(),
            channel,
            _connection: connection,
        }
    }

    pub(crate) async fn declare(name: &str) -> Self {
        let queue = Self::named(name).await;
        queue.create().await;
        queue
    }

    /// Creates a quorum queue, like the operator.
    pub(crate) async fn create(&self) {
        let mut arguments = FieldTable::default();
        arguments.insert(
            "x-queue-type".into(),
            AMQPValue::LongString("quorum".into()),
        );
        self.channel
            .queue_declare(
                self.name.as_str().into(),
                QueueDeclareOptions::durable(),
                arguments,
            )
            .await
            .unwrap();
    }

    /// Removes and returns all jobs in their order.
    pub(crate) async fn take(&self) -> Vec<Job> {
        let mut jobs = Vec::new();
        let options = BasicGetOptions { no_ack: true };
        while let Some(message) = self
            .channel
            .basic_get(self.name.as_str().into(), options)
            .await
            .unwrap()
        {
            let properties = &message.properties;
            let headers = properties.headers().clone().unwrap_or_default();
            let traceparent = match headers.inner().get("traceparent") {
                Some(AMQPValue::LongString(trace)) => Some(trace.to_string()),
                _ => None,
            };
            let text = |value: &Option<lapin::types::ShortString>| {
                value.as_ref().map_or_default(ToString::to_string)
            };
            jobs.push(Job {
                message_id: text(properties.message_id()),
                content_type: text(properties.content_type()),
                persistent: *properties.delivery_mode() == Some(2),
                priority: *properties.priority(),
                traceparent,
                body: serde_json::from_slice(&message.data).unwrap(),
            });
        }
        jobs
    }
}

/// Opens a proxy to the broker.
pub(crate) async fn proxy() -> Proxy {
    let authority = url().authority;
    Proxy::open(format!("{}:{}", authority.host, authority.port)).await
}

/// URL of the broker through the proxy.
pub(crate) fn url_through(proxy: &Proxy) -> String {
    let AMQPUri {
        authority, vhost, ..
    } = url();
    let AMQPUserInfo { username, password } = authority.userinfo;
    let vhost = vhost.replace('/', "%2f");
    format!("amqp://{username}:{password}@{}/{vhost}", proxy.address)
}

/// State of the broker during an alarm.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Alarm {
    /// The broker reads no messages. It has not reported this yet.
    Started,
    /// The broker has sent `connection.blocked`.
    Reported,
    Ended,
}

pub(crate) fn set_alarm(proxy: &Proxy, alarm: Alarm) {
    match alarm {
        Alarm::Started => proxy.hold_requests(true, &[]),
        Alarm::Reported => proxy.hold_requests(true, BLOCKED),
        Alarm::Ended => proxy.hold_requests(false, UNBLOCKED),
    }
}
