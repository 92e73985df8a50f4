//! Events of a change. They are written to the outbox in the transaction of the change.

use deadpool_postgres::Transaction;
use orlop_contract::{
    api::TOKEN_MEMBER,
    types::{Entity, EventOn},
};
use orlop_telemetry::trace::Context;
use serde_json::{Map, Value, json};

use super::{StoreError, account_tokens, write::Written};
use crate::events::{self, NewEvent};

/// Writes each declared event of this kind for each row. If the kind has a token, a row that gets none
/// has no event.
pub(super) async fn publish(
    transaction: &Transaction<'_>,
    entity: &Entity,
    on: EventOn,
    rows: &[Written],
) -> Result<(), StoreError> {
    if !entity.publishes(on) {
        return Ok(());
    }
    for row in rows {
        let members = row.members()?;
        let mut added = Map::new();
        if on.has_token() {
            let Some(token) = account_tokens::issue(transaction, on, row.id, &members).await?
            else {
                continue;
            };
            added.insert(TOKEN_MEMBER.to_owned(), token.into());
        }
        for event in entity.events.iter().filter(|event| event.on == on) {
            let payload = event.payload.iter();
            let data = payload.filter_map(|name| Some((name.clone(), members.get(name)?.clone())));
            let data: Map<String, Value> = data.chain(added.clone()).collect();
            let event = NewEvent {
                queue: event.queue.clone(),
                priority: event.priority,
                subject: format!("{}:{}", entity.table, row.id),
                body: json!({"event": event.name, "type": entity.name, "on": on.as_str(), "data": data}),
                traceparent: Context::current().map(|it| it.to_string()),
            };
            events::insert(transaction, &event).await?;
        }
    }
    Ok(())
}
