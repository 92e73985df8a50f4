//! Events: jobs that are published exactly if their change was committed.
//!
//! An event is a row of the table `orlop_outbox`, inserted in the transaction of the change. A
//! relay publishes the rows in their order and deletes each one when the broker has confirmed its
//! message. Every replica runs a relay, and a lock in the database lets one relay publish at a
//! time. A commit wakes the relay of its own process. A slow poll finds the events of a process
//! that ended before it woke its relay. (`NOTIFY` is not used, because it serialises the commits of
//! all transactions.)
//!
//! An API with queues and topics has one relay for each broker, so that an outage of Kafka delays no
//! job for RabbitMQ. Each of them has its own lock and skips the rows of the other one.
//!
//! # Guarantees
//!
//! - **No event is lost.** A row is deleted only after a durable queue has confirmed the message,
//!   which is persistent and mandatory. While the broker is not available, the rows stay in the
//!   outbox.
//! - **No event without a change.** A transaction that is rolled back leaves no row.
//! - **Events of one object stay in order.** A message is published after the confirm of the
//!   previous message of the same object to the same broker.
//! - **A message can be published twice, with the same message id.** This happens if a relay ends,
//!   or loses its connection to the broker or the database, between the publication and the
//!   deletion of the row. It concerns at most [`BATCH_MAX`] messages, and up to as many for each
//!   queue that has stopped confirming. The broker and the database commit separately, so no order
//!   of the two steps avoids it. Consumers recognise such messages by their `message-id`, which
//!   `orlop-worker` passes on as `Orlop-Message-Id`.
//!
//! While the broker reports an alarm (`connection.blocked`), the relay keeps its connection and
//! waits for the open confirms. It sends nothing new and publishes nothing again.
//!
//! Two alternatives cannot prevent duplicates. A queue cannot tell which messages it had, once they
//! are consumed. A second queue with copies of all messages may accept a message that the first
//! queue rejects, which would lose it.

mod broker;
mod metrics;
mod outbox;
mod publisher;
mod rabbitmq;
mod relay;

use serde_json::Value;
use tokio_postgres::{Error, Transaction, types::Type};
use uuid::Uuid;

pub use broker::{Broker, BrokerError, Brokers, Connection, Message, Outcome, Receipt};
pub use metrics::Metrics;
pub use publisher::BATCH_MAX;
pub use rabbitmq::RabbitMq;
pub use relay::{Relay, Waker};

/// Table of the events. The migration creates it.
pub const SCHEMA: &str = "
create table if not exists orlop_outbox (
    position bigint generated always as identity primary key,
    id uuid not null,
    queue text not null,
    subject text not null,
    body text not null,
    trace text,
    created timestamptz not null default now(),
    priority smallint
);
";

/// Completes a table of a released version. Its relays keep working, and ignore the column.
pub const ADD_PRIORITY: &str =
    "alter table orlop_outbox add column if not exists priority smallint";

const INSERT: &str = "insert into orlop_outbox (id, queue, subject, body, trace, priority)
    values ($1, $2, $3, $4, $5, $6)";

/// Event to publish.
#[derive(Clone, Debug, PartialEq)]
pub struct NewEvent {
    pub queue: String,
    /// Changed object as `<table>:<id>`. Events of one subject stay in order.
    pub subject: String,
    pub body: Value,
    /// `traceparent` of the request (W3C Trace Context).
    pub traceparent: Option<String>,
    pub priority: Option<u8>,
}

/// Adds an event to the outbox and returns its message id.
///
/// Call it after the change of the object in the same transaction: the lock of the row keeps the
/// events in order. Call [`Waker::wake`] after the commit.
///
/// # Errors
/// If the database fails.
pub async fn insert(transaction: &Transaction<'_>, event: &NewEvent) -> Result<Uuid, Error> {
    let id = Uuid::now_v7();
    let body = event.body.to_string();
    transaction
        .query_typed(
            INSERT,
            &[
                (&id, Type::UUID),
                (&event.queue, Type::TEXT),
                (&event.subject, Type::TEXT),
                (&body, Type::TEXT),
                (&event.traceparent, Type::TEXT),
                (&event.priority.map(i16::from), Type::INT2),
            ],
        )
        .await?;
    Ok(id)
}
