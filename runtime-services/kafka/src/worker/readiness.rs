//! Whether a worker reaches its topic.
//!
//! The worker's own client can mislead in two ways. It may have [forgotten all nodes](crate::replaceable), which
//! looks like an outage. And after a change of the password its open connections still answer, while it cannot
//! open the one to its group. So when there is a doubt, a new client asks the same question.
//!
//! A restart of the container helps in both cases, because it also reads the password from the binding again.

use std::time::Duration;

use orlop_contract::worker::{BrokerError, BrokerErrorKind};
use rdkafka::{
    consumer::{BaseConsumer, Consumer as _, ConsumerContext},
    error::{KafkaError, KafkaResult, RDKafkaErrorCode},
    metadata::MetadataTopic,
};

use crate::client::{self, Cluster, LastError};

/// A single disagreement may be bad luck with a lost node.
const DISAGREEMENTS_FOR_RESTART: u32 = 2;

pub(super) struct ReadinessCheck<'a> {
    cluster: &'a Cluster,
    topic: &'a str,
    /// Time limit of one question.
    timeout: Duration,
    /// Checks in a row in which the worker's client and a new one have got different results.
    disagreements: u32,
}

impl<'a> ReadinessCheck<'a> {
    pub(super) fn new(cluster: &'a Cluster, topic: &'a str, timeout: Duration) -> Self {
        Self {
            cluster,
            topic,
            timeout,
            disagreements: 0,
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
        let disagreements = std::mem::take(&mut self.disagreements);
        match self.ask(own) {
            Ok(()) => match errors.recent().filter(is_refusal) {
                // The library also reports a refusal when a node ends during a login.
                Some(refusal) if self.ask_new_client(errors).is_err() => {
                    self.disagreements = disagreements + 1;
                    Err(refusal)
                }
                _ => Ok(()),
            },
            // The client has had no connection for the whole time.
            Err(error @ KafkaError::MetadataFetch(RDKafkaErrorCode::BrokerTransportFailure)) => {
                self.ask_new_client(errors)?;
                // Kafka may have returned only now.
                self.ask(own).map_err(|_| {
                    self.disagreements = disagreements + 1;
                    client::describe(&error)
                })
            }
            Err(error) => Err(errors.explain(&error)),
        }
    }

    pub(super) fn needs_restart(&self) -> bool {
        self.disagreements >= DISAGREEMENTS_FOR_RESTART
    }

    /// It adds its errors to those of the worker, so a cause stays known if one attempt does not show it.
    fn ask_new_client(&self, errors: &LastError) -> Result<(), BrokerError> {
        let answer = self
            .cluster
            .config("orlop-worker")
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
    fn a_client_that_has_forgotten_all_nodes_needs_a_restart() {
        let node = ScriptedNode::start();
        let (own, mut readiness) = (
            client_of(&node),
            ReadinessCheck::new(&node.cluster, TOPIC, Duration::from_secs(1)),
        );
        node.be_forgotten_by(&own);
        eventually(|| {
            assert!(readiness.check(&own, own.context()).is_err());
            readiness.needs_restart()
        });
    }

    #[test]
    fn a_password_that_only_works_on_open_connections_needs_a_restart() {
        let node = ScriptedNode::start();
        let own = client_of(&node);
        let mut readiness = ReadinessCheck::new(&node.cluster, TOPIC, Duration::from_secs(1));
        // The first answer comes over a connection that the client only uses to find the nodes.
        for _ in 0..2 {
            eventually(|| readiness.check(&own, own.context()).is_ok());
        }
        node.refuse_new_connections();
        eventually(|| {
            let refusal = KafkaError::Global(RDKafkaErrorCode::Authentication);
            own.context().error(refusal, "wrong password");
            assert!(readiness.check(&own, own.context()).is_err());
            readiness.needs_restart()
        });
    }

    #[test]
    fn a_refusal_that_a_new_client_does_not_get_is_not_reported() {
        let node = ScriptedNode::start();
        let (own, mut readiness) = (
            client_of(&node),
            ReadinessCheck::new(&node.cluster, TOPIC, Duration::from_secs(30)),
        );
        own.context().error(
            KafkaError::Global(RDKafkaErrorCode::Authentication),
            "the node has ended",
        );
        assert_eq!(readiness.check(&own, own.context()), Ok(()));
    }
}
