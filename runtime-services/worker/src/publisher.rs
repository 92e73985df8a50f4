//! Publishes copies of jobs to retry and dead-letter queues.

use futures::stream::BoxStream;
use lapin::{
    BasicProperties, Channel, Confirmation, Event,
    options::{BasicPublishOptions, ConfirmSelectOptions},
    types::ShortString,
};
use orlop_contract::worker::{BrokerError, BrokerErrorKind};
use thiserror::Error;
use tokio::sync::watch;

use crate::{
    broker::{BrokerConnection, SessionError},
    config::RabbitMq,
};

/// Channel with publisher confirms on a connection of its own. A broker with a memory or disk alarm
/// stops to read from connections that publish, and acknowledgements must still reach it.
pub(crate) struct Publisher {
    connection: BrokerConnection,
    channel: Channel,
    blocked: watch::Sender<bool>,
}

/// Part of a [`Publisher`] that each job uses.
#[derive(Clone, Debug)]
pub(crate) struct PublishHandle {
    channel: Channel,
    blocked: watch::Receiver<bool>,
}

/// Reason why the broker did not confirm a message.
#[derive(Debug, Error)]
pub(crate) enum PublishError {
    #[error(transparent)]
    Lost(SessionError),
    #[error("queue '{queue}' does not exist")]
    Unroutable { queue: String },
    #[error("queue '{queue}' is not available")]
    Rejected { queue: String },
    #[error("the broker does not confirm messages for queue '{queue}'")]
    Unconfirmed { queue: String },
}

impl PublishError {
    /// The error as the worker's statistics contain it.
    pub(crate) fn report(&self) -> BrokerError {
        BrokerError {
            kind: match self {
                Self::Lost(error) => error.kind(),
                Self::Unroutable { .. } => BrokerErrorKind::QueueMissing,
                Self::Rejected { .. } | Self::Unconfirmed { .. } => BrokerErrorKind::PublishRefused,
            },
            message: self.to_string(),
        }
    }
}

impl Publisher {
    pub(crate) async fn open(broker: &RabbitMq) -> Result<Self, SessionError> {
        let connection = BrokerConnection::open(broker, "orlop-worker publishes").await?;
        let channel = connection.open_channel().await?;
        channel
            .confirm_select(ConfirmSelectOptions::default())
            .await
            .map_err(SessionError::Lost)?;
        Ok(Self {
            connection,
            channel,
            blocked: watch::Sender::new(false),
        })
    }

    pub(crate) fn handle(&self) -> PublishHandle {
        PublishHandle {
            channel: self.channel.clone(),
            blocked: self.blocked.subscribe(),
        }
    }

    /// Notifications from the broker about the connection.
    pub(crate) fn events(&self) -> BoxStream<'static, Event> {
        self.connection.events()
    }

    /// Holds back new messages while the broker has an alarm.
    pub(crate) fn set_blocked(&self, blocked: bool) {
        self.blocked.send_replace(blocked);
    }

    pub(crate) async fn close(&self) -> Result<(), lapin::Error> {
        self.connection.close().await
    }
}

impl PublishHandle {
    pub(crate) fn is_blocked(&self) -> bool {
        *self.blocked.borrow()
    }

    /// Publishes a message and waits until the queue has written it to disk.
    pub(crate) async fn publish(
        &self,
        queue: &ShortString,
        body: &[u8],
        properties: BasicProperties,
    ) -> Result<(), PublishError> {
        let mut blocked = self.blocked.clone();
        while *blocked.borrow_and_update() {
            // The sender is gone only if the connection is closed, and then publishing fails.
            if blocked.changed().await.is_err() {
                break;
            }
        }
        let lost = |error| PublishError::Lost(SessionError::Lost(error));
        let name = || queue.as_str().to_owned();
        // Without `mandatory`, RabbitMQ confirms and discards a message for a missing queue.
        let options = BasicPublishOptions {
            mandatory: true,
            ..BasicPublishOptions::default()
        };
        let confirm = self
            .channel
            .basic_publish("".into(), queue.clone(), options, body, properties)
            .await
            .map_err(lost)?;
        match confirm.await.map_err(lost)? {
            Confirmation::Ack(None) => Ok(()),
            Confirmation::Ack(Some(_)) => Err(PublishError::Unroutable { queue: name() }),
            Confirmation::Nack(_) | Confirmation::NotRequested => {
                Err(PublishError::Rejected { queue: name() })
            }
        }
    }
}
