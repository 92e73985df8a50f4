//! Events of a change. They are written to the outbox in the transaction of the change.

use deadpool_postgres::Transaction;
use orlop_contract::types::{Entity, EventOn, ModelEvent};
use orlop_telemetry::trace::Context;
use serde_json::{Map, Value};

use super::{StoreError, write::Written};
use crate::events::{self, NewEvent};

/// Writes each declared event of this kind of change for each changed row.
pub(super) async fn publish(
    transaction: &Transaction<'_>,
    entity: &Entity,
    on: EventOn,
    rows: &[Written],
) -> Result<(), StoreError> {
    for event in entity.events.iter().filter(|event| event.on == on) {
        for row in rows {
            let event = NewEvent {
                queue: event.queue.clone(),
                priority: event.priority,
                subject: format!("{}:{}", entity.table, row.id),
                body: body(entity, event, row)?,
                traceparent: Context::current().map(|it| it.to_string()),
            };
            events::insert(transaction, &event).await?;
        }
    }
    Ok(())
}

/// `{"event": "receipt", "type": "Order", "on": "Created", "data": {"id": ...}}`
fn body(entity: &Entity, event: &ModelEvent, row: &Written) -> Result<Value, StoreError> {
    let mut members: Map<String, Value> =
        serde_json::from_str(&row.whole).map_err(|error| StoreError::Internal(Box::new(error)))?;
    let data: Map<String, Value> = event
        .payload
        .iter()
        .filter_map(|name| members.remove_entry(name))
        .collect();
    Ok(serde_json::json!({
        "event": event.name,
        "type": entity.name,
        "on": event.on.as_str(),
        "data": data,
    }))
}
