//! Kafka, through the agent of its broker.

use std::time::Duration;

use anyhow::{Context as _, anyhow, bail};
use http::{Method, StatusCode};
use jiff::Timestamp;
use orlop_contract::{
    kafka::{AGENT_PORT, Declare, StateRequest},
    worker::{BrokerError, BrokerErrorKind},
};
use orlop_crds::Fix;
use orlop_plan::{KafkaReading, KafkaSource, KafkaTask, ReadFailure};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::timeout;

use super::{Perform, Refusal};
use crate::{
    http_client::Connection,
    pollers::{Last, Poll, Repeat},
};

/// The Service may still lead to an agent in a lost zone. The next attempt probably reaches the other one.
const CONNECT_DEADLINE: Duration = Duration::from_secs(1);
/// Longer than the agent waits for a change.
const COMMAND_DEADLINE: Duration = Duration::from_secs(12);

impl Poll for KafkaSource {
    /// Each poll connects again, which is how it finds the other agent after the loss of a zone.
    type Kept = ();

    const INTERVAL: Duration = Duration::from_secs(1);
    /// The agent asks Kafka several questions, and waits two seconds for one that a lost node got.
    const TIMEOUT: Duration = Duration::from_secs(6);
    const REPEAT: Repeat = Repeat::OnceAtStart;

    async fn read(
        &self,
        (): &mut (),
        last: impl Last<Self::Reading>,
    ) -> Result<Self::Reading, ReadFailure> {
        let state = call(self, StateRequest::PATH, &json!(self.request)).await?;
        Ok(KafkaReading::after(last(), state, Timestamp::now()))
    }
}

impl Perform for KafkaTask {
    async fn perform(&self) -> anyhow::Result<()> {
        let (body, topic) = (json!(self.declare), &self.declare.topic);
        let result = timeout(COMMAND_DEADLINE, call(&self.source, Declare::PATH, &body)).await;
        let result =
            result.with_context(|| format!("failed to declare topic '{topic}' in time"))?;
        let refusal: Option<String> = result
            .map_err(|failure| anyhow!("failed to declare topic '{topic}': Kafka {failure}"))?;
        if let Some(cause) = refusal {
            let fix =
                "change or remove that topic, or ask the owner of an external Kafka to allow it";
            bail!(Refusal {
                detail: format!("Kafka refuses to create or change the topic '{topic}': {cause}"),
                fix: Fix::change("spec.kafka.topics", fix).with_value(topic),
            });
        }
        Ok(())
    }
}

async fn call<T: DeserializeOwned>(
    source: &KafkaSource,
    path: &str,
    body: &Value,
) -> Result<T, ReadFailure> {
    let connection = timeout(
        CONNECT_DEADLINE,
        Connection::open(&source.host, AGENT_PORT, None),
    )
    .await;
    let late = |_| ReadFailure::Unreachable("its agent accepts no connection".to_owned());
    let mut connection = connection.map_err(late)??.with_token(source.token.reveal());
    let answer = connection.ask(&Method::POST, path, Some(body)).await?;
    let invalid = |error| ReadFailure::Failed(format!("invalid answer of its agent: {error}"));
    match answer.status {
        StatusCode::OK => serde_json::from_slice(&answer.body).map_err(invalid),
        StatusCode::BAD_GATEWAY => {
            let BrokerError { kind, message } =
                serde_json::from_slice(&answer.body).map_err(invalid)?;
            Err(match kind {
                BrokerErrorKind::Unreachable => ReadFailure::Unreachable(message),
                BrokerErrorKind::AccessRefused => ReadFailure::CredentialsRefused(message),
                _ => ReadFailure::Failed(message),
            })
        }
        status => Err(ReadFailure::Failed(format!("its agent answers {status}"))),
    }
}
