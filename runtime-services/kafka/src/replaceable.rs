//! A client that is replaced when it gets no answers.
//!
//! When all nodes of a Kafka stop together, the last answer of one of them can list no nodes. librdkafka then
//! forgets all addresses, also those of its configuration, and never connects again
//! (<https://github.com/confluentinc/librdkafka/issues/5301>). Its calls fail as they do in any outage, and only
//! a new client helps.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use rdkafka::{ClientConfig, config::FromClientConfigAndContext, error::KafkaResult};

use crate::client::{LastError, is_answer};

/// Time without an answer after which a client is replaced. A slow connection opens sooner.
const PATIENCE: Duration = Duration::from_secs(15);

/// The client is created at its first use.
pub(crate) struct Replaceable<C> {
    config: ClientConfig,
    errors: LastError,
    patience: Duration,
    current: Mutex<Option<Current<C>>>,
}

struct Current<C> {
    client: Arc<C>,
    /// Start of the first call without an answer, unless a later call got one.
    unanswered_since: Option<Instant>,
}

impl<C: FromClientConfigAndContext<LastError> + Send + Sync + 'static> Replaceable<C> {
    pub(crate) fn new(config: ClientConfig, errors: LastError) -> Self {
        Self {
            config,
            errors,
            patience: PATIENCE,
            current: Mutex::new(None),
        }
    }

    pub(crate) fn call<T>(&self, call: impl FnOnce(&C) -> KafkaResult<T>) -> KafkaResult<T> {
        let (client, began) = (self.client()?, Instant::now());
        self.record(&client, began, call(&client))
    }

    pub(crate) async fn call_async<T, F: Future<Output = KafkaResult<T>>>(
        &self,
        call: impl FnOnce(Arc<C>) -> F,
    ) -> KafkaResult<T> {
        let (client, began) = (self.client()?, Instant::now());
        self.record(&client, began, call(Arc::clone(&client)).await)
    }

    /// The client itself, for example to take its events. Questions to Kafka go through [`Self::call`], which
    /// notices that they get no answer.
    pub(crate) fn client(&self) -> KafkaResult<Arc<C>> {
        let mut current = self.current();
        if let Some(Current {
            client,
            unanswered_since,
        }) = &*current
            && unanswered_since.is_none_or(|since| since.elapsed() < self.patience)
        {
            return Ok(Arc::clone(client));
        }
        let client = Arc::new(self.config.create_with_context(self.errors.clone())?);
        let new = Current {
            client: Arc::clone(&client),
            unanswered_since: None,
        };
        if let Some(replaced) = current.replace(new) {
            tracing::warn!("replacing a Kafka client that gets no answers");
            // Closing a client can wait for Kafka, so no call waits for it.
            std::thread::spawn(move || drop(replaced));
        }
        Ok(client)
    }

    /// The late result of a replaced client says nothing about its successor.
    fn record<T>(&self, client: &Arc<C>, began: Instant, result: KafkaResult<T>) -> KafkaResult<T> {
        if let Some(current) = &mut *self.current()
            && Arc::ptr_eq(&current.client, client)
        {
            current.unanswered_since = match &result {
                Err(error) if !is_answer(error) => current.unanswered_since.or(Some(began)),
                _ => None,
            };
        }
        result
    }

    fn current(&self) -> MutexGuard<'_, Option<Current<C>>> {
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use rdkafka::consumer::{BaseConsumer, Consumer as _};

    use super::*;
    use crate::scripted_node::{ScriptedNode, TOPIC, eventually};

    #[test]
    fn a_client_that_has_forgotten_all_nodes_is_replaced() {
        let node = ScriptedNode::start();
        let mut reader: Replaceable<BaseConsumer<LastError>> =
            Replaceable::new(node.cluster.config("test"), LastError::default());
        let ask = |client: &BaseConsumer<LastError>| {
            client.fetch_metadata(Some(TOPIC), Duration::from_secs(1))
        };
        let first = reader.client().unwrap();
        node.be_forgotten_by(&first);
        assert!(
            reader.call(ask).is_err(),
            "librdkafka has recovered by itself"
        );
        reader.patience = Duration::ZERO;
        eventually(|| reader.call(ask).is_ok());
        let kept = reader.client().unwrap();
        assert!(reader.record(&first, Instant::now(), ask(&first)).is_err());
        assert!(Arc::ptr_eq(&kept, &reader.client().unwrap()));
    }
}
