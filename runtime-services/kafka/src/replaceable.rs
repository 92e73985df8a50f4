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
    state: Mutex<State<C>>,
}

struct State<C> {
    client: Option<Arc<C>>,
    /// Start of the first call without an answer, unless a later call got one.
    unanswered_since: Option<Instant>,
}

impl<C: FromClientConfigAndContext<LastError> + Send + Sync + 'static> Replaceable<C> {
    pub(crate) fn new(config: ClientConfig, errors: LastError) -> Self {
        let state = State {
            client: None,
            unanswered_since: None,
        };
        Self {
            config,
            errors,
            patience: PATIENCE,
            state: Mutex::new(state),
        }
    }

    pub(crate) fn call<T>(&self, call: impl FnOnce(&C) -> KafkaResult<T>) -> KafkaResult<T> {
        let (client, began) = (self.client()?, Instant::now());
        self.record(began, call(&client))
    }

    pub(crate) async fn call_async<T, F: Future<Output = KafkaResult<T>>>(
        &self,
        call: impl FnOnce(Arc<C>) -> F,
    ) -> KafkaResult<T> {
        let (client, began) = (self.client()?, Instant::now());
        self.record(began, call(client).await)
    }

    /// For what needs no answer of Kafka.
    pub(crate) fn client(&self) -> KafkaResult<Arc<C>> {
        let mut state = self.state();
        let is_due = |since: &mut Instant| since.elapsed() >= self.patience;
        let overdue = state.unanswered_since.take_if(is_due);
        let replaced = state.client.take_if(|_| overdue.is_some());
        let client = match state.client.take() {
            Some(client) => client,
            None => Arc::new(self.config.create_with_context(self.errors.clone())?),
        };
        state.client = Some(Arc::clone(&client));
        if let Some(replaced) = replaced {
            // Closing a client can wait for Kafka, so no call waits for it.
            std::thread::spawn(move || drop(replaced));
        }
        Ok(client)
    }

    fn record<T>(&self, began: Instant, result: KafkaResult<T>) -> KafkaResult<T> {
        let mut state = self.state();
        state.unanswered_since = match &result {
            Err(error) if !is_answer(error) => state.unanswered_since.or(Some(began)),
            _ => None,
        };
        result
    }

    fn state(&self) -> MutexGuard<'_, State<C>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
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
        node.be_forgotten_by(&reader.client().unwrap());
        assert!(
            reader.call(ask).is_err(),
            "librdkafka has recovered by itself"
        );
        reader.patience = Duration::ZERO;
        eventually(|| reader.call(ask).is_ok());
        let kept = reader.client().unwrap();
        assert!(Arc::ptr_eq(&kept, &reader.client().unwrap()));
    }
}
