//! Kafka as the broker for the events of an API.

use std::{
    fmt,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use futures::future::BoxFuture;
use orlop_api::events::{Broker, BrokerError, Connection, Message, Outcome, Receipt};
use orlop_contract::{
    kafka::{CONTENT_TYPE_HEADER, ID_HEADER},
    worker::BrokerErrorKind,
};
use rdkafka::{
    error::KafkaResult,
    message::{Header, OwnedHeaders},
    producer::{FutureRecord, Producer as _},
};

use crate::client::{self, Cluster, LastError, Producer};

/// The topics of a cluster.
#[derive(Debug)]
pub(crate) struct Topics(pub(crate) Cluster);

impl Broker for Topics {
    /// librdkafka opens its connections in the background, and opens them again after a failure.
    fn connect(&self) -> BoxFuture<'_, Result<Box<dyn Connection>, BrokerError>> {
        Box::pin(async {
            match self
                .0
                .producer("orlop-api")
                .create_with_context(LastError::default())
            {
                Ok(producer) => Ok(Box::new(Producing {
                    producer,
                    has_timed_out: Arc::default(),
                }) as Box<dyn Connection>),
                Err(error) => Err(BrokerError::Connect(error.into())),
            }
        })
    }
}

struct Producing {
    producer: Producer,
    /// The producer may have [forgotten all nodes](crate::replaceable), so the API must create a new one. It is not
    /// replaced here, because the API first waits for all open confirms, which keeps the order of the events.
    has_timed_out: Arc<AtomicBool>,
}

impl fmt::Debug for Producing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Producing").finish_non_exhaustive()
    }
}

impl Connection for Producing {
    fn is_connected(&self) -> bool {
        self.producer.client().fatal_error().is_none()
            && !self.has_timed_out.load(Ordering::Relaxed)
    }

    fn is_blocked(&self) -> bool {
        false
    }

    fn send(&self, message: Message) -> BoxFuture<'static, Receipt> {
        let (producer, has_timed_out) = (self.producer.clone(), Arc::clone(&self.has_timed_out));
        Box::pin(async move {
            let sent = send(&producer, &message).await;
            let outcome = match sent.map_err(|error| client::describe(&error)) {
                Ok(()) => Outcome::Confirmed,
                Err(error) if error.kind == BrokerErrorKind::QueueMissing => Outcome::Unroutable,
                Err(error) if error.kind == BrokerErrorKind::Unreachable => {
                    has_timed_out.store(true, Ordering::Relaxed);
                    Outcome::Unknown
                }
                Err(error) => {
                    let (topic, error) = (&message.queue, error.message);
                    tracing::warn!(topic, error, "Kafka has refused an event");
                    Outcome::Rejected
                }
            };
            Receipt {
                message,
                outcome,
                returned: None,
            }
        })
    }
}

/// The key is the id of the object, so that its events are in one partition and keep their order.
async fn send(producer: &Producer, message: &Message) -> KafkaResult<()> {
    let id = message.id.to_string();
    let headers = [
        (ID_HEADER, Some(id.as_str())),
        (CONTENT_TYPE_HEADER, Some("application/json")),
        ("traceparent", message.trace.as_deref()),
    ];
    let headers = headers.into_iter().filter(|(_, value)| value.is_some());
    let headers = headers.map(|(key, value)| Header { key, value });
    let subject = message.subject.as_str();
    let record = FutureRecord::to(&message.queue)
        .key(subject.split_once(':').map_or(subject, |(_table, id)| id))
        .payload(&message.body)
        .headers(headers.fold(OwnedHeaders::new(), OwnedHeaders::insert));
    let sent = producer.send(record, Duration::ZERO).await;
    sent.map(drop).map_err(|(error, _)| error)
}
