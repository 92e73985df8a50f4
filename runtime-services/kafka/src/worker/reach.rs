//! Whether a worker reaches its topic.
//!
//! The worker's own client can mislead in two ways. It may have [forgotten all nodes](crate::replaceable), which
//! looks like an outage. And after a change of the password its open connections still answer, while it cannot
//! open the one to its group. So when there is a doubt, a new client asks the same question.

use std::time::Duration;

use orlop_contract::worker::{BrokerError, BrokerErrorKind};
use rdkafka::{
    consumer::{BaseConsumer, Consumer as _, ConsumerContext},
    error::{KafkaError, KafkaResult, RDKafkaErrorCode},
    metadata::MetadataTopic,
};

use crate::client::{self, Cluster, LastError};

/// Checks in a row in which only a new client gets an answer. A single one may have been bad luck with a lost node.
const MISSES_WHEN_LOST: u32 = 2;

pub(super) struct Reach<'a> {
    cluster: &'a Cluster,
    topic: &'a str,
    /// Time limit of one question.
    timeout: Duration,
    misses: u32,
}

impl<'a> Reach<'a> {
    pub(super) fn new(cluster: &'a Cluster, topic: &'a str, timeout: Duration) -> Self {
        Self {
            cluster,
            topic,
            timeout,
            misses: 0,
        }
    }

    /// Fails if the worker cannot take jobs. `errors` are those of its clients. A worker without partitions
    /// passes, because during a release the old workers may have all of them.
    pub(super) fn check(
        &mut self,
        own: &BaseConsumer<impl ConsumerContext>,
        errors: &LastError,
    ) -> Result<(), BrokerError> {
        let is_refusal = |error: &BrokerError| error.kind == BrokerErrorKind::AccessRefused;
        let misses = std::mem::take(&mut self.misses);
        match self.ask(own) {
            // The library also reports a refusal when a node ends during a login.
            Ok(()) if errors.recent().as_ref().is_some_and(is_refusal) => self
                .ask_new_client()
                .err()
                .filter(is_refusal)
                .map_or(Ok(()), Err),
            Ok(()) => Ok(()),
            // The client has had no connection for the whole time.
            Err(error @ KafkaError::MetadataFetch(RDKafkaErrorCode::BrokerTransportFailure)) => {
                self.ask_new_client()?;
                // Kafka may have returned only now.
                self.ask(own).map_err(|_| {
                    self.misses = misses + 1;
                    client::describe(&error)
                })
            }
            Err(error) => Err(errors.explain(&error)),
        }
    }

    /// Whether the worker's own client will never connect again.
    pub(super) fn is_client_lost(&self) -> bool {
        self.misses >= MISSES_WHEN_LOST
    }

    fn ask_new_client(&self) -> Result<(), BrokerError> {
        let (config, errors) = (self.cluster.config("orlop-worker"), LastError::default());
        let answer = config
            .create_with_context(errors.clone())
            .and_then(|new| self.ask(&new).inspect_err(|_| client::take_events(&new)));
        answer.map_err(|error| errors.explain(&error))
    }

    fn ask(&self, client: &BaseConsumer<impl ConsumerContext>) -> KafkaResult<()> {
        let metadata = client.fetch_metadata(Some(self.topic), self.timeout)?;
        let code = metadata.topics().iter().find_map(MetadataTopic::error);
        code.map_or(Ok(()), |code| Err(KafkaError::MetadataFetch(code.into())))
    }
}

#[cfg(test)]
mod tests {
    use rdkafka::ClientContext as _;

    use super::*;
    use crate::scripted_node::{ScriptedNode, TOPIC, eventually};

    fn client_of(node: &ScriptedNode) -> BaseConsumer<LastError> {
        let config = node.cluster.config("test");
        config.create_with_context(LastError::default()).unwrap()
    }

    #[test]
    fn a_client_that_has_forgotten_all_nodes_is_lost() {
        let node = ScriptedNode::start();
        let (own, mut reach) = (
            client_of(&node),
            Reach::new(&node.cluster, TOPIC, Duration::from_secs(1)),
        );
        node.be_forgotten_by(&own);
        eventually(|| {
            assert!(reach.check(&own, own.context()).is_err());
            reach.is_client_lost()
        });
    }

    #[test]
    fn a_refusal_that_a_new_client_does_not_get_is_not_reported() {
        let node = ScriptedNode::start();
        let (own, mut reach) = (
            client_of(&node),
            Reach::new(&node.cluster, TOPIC, Duration::from_secs(30)),
        );
        own.context().error(
            KafkaError::Global(RDKafkaErrorCode::Authentication),
            "the node has ended",
        );
        assert_eq!(reach.check(&own, own.context()), Ok(()));
    }
}
