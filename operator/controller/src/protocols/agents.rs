//! Polls the agents in the pods of a database, and sends commands to them.

use std::time::Duration;

use anyhow::{Context as _, anyhow};
use futures::future::{OptionFuture, join_all};
use http::{Method, StatusCode};
use orlop_contract::{
    HEALTH_PORT,
    backup::{SEARCH_PATH, STATUS_PATH},
    postgres::NodeStatus,
};
use orlop_plan::{AgentTask, AgentsReading, AgentsSource, Password, ReadFailure};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Value, json};
use tokio::time::timeout;

use super::Perform;
use crate::{
    http_client::{Connection, Connections},
    pollers::{Last, Poll, Repeat},
};

/// An agent answers from memory.
const DEADLINE: Duration = Duration::from_secs(3);

impl Poll for AgentsSource {
    type Kept = Connections;

    const INTERVAL: Duration = Duration::from_secs(2);
    const TIMEOUT: Duration = Duration::from_secs(5);
    const REPEAT: Repeat = Repeat::OnceAtStart;

    fn has_gone_silent(&self, _last: Option<&AgentsReading>, new: &AgentsReading) -> bool {
        new.nodes.len() < self.nodes.len()
            || new.volumes.len() < self.volumes.len()
            || (self.store.is_some() && new.store.is_none())
            || (self.search.is_some() && new.answer.is_none())
    }

    async fn read(
        &self,
        kept: &mut Self::Kept,
        _last: impl Last<AgentsReading>,
    ) -> Result<AgentsReading, ReadFailure> {
        let kept = &*kept;
        let nodes = self.nodes.iter().map(|(index, address)| async move {
            let status: NodeStatus = poll(kept, &address.to_string(), STATUS_PATH, None).await?;
            Some((*index, status.state))
        });
        let host = self.store.as_deref();
        let store = host.map(|host| poll(kept, host, STATUS_PATH, None));
        let search = host.zip(self.search.as_ref());
        let answer = search.map(|(host, (search, password))| {
            poll(kept, host, SEARCH_PATH, Some((json!(search), password)))
        });
        let volumes = self.volumes.iter().map(|host| async move {
            Some((host.clone(), poll(kept, host, STATUS_PATH, None).await?))
        });
        let (volumes, nodes, store, answer) = tokio::join!(
            join_all(volumes),
            join_all(nodes),
            OptionFuture::from(store),
            OptionFuture::from(answer)
        );
        Ok(AgentsReading {
            nodes: nodes.into_iter().flatten().collect(),
            volumes: volumes.into_iter().flatten().collect(),
            store: store.flatten(),
            answer: answer.flatten(),
        })
    }
}

impl Perform for AgentTask {
    async fn perform(&self) -> anyhow::Result<()> {
        let command = Some((json!(self.argument), &self.password));
        let sent = ask::<IgnoredAny>(&Connections::default(), &self.host, self.path, command).await;
        let sent = sent
            .map(drop)
            .map_err(|failure| anyhow!("the agent {failure}"));
        sent.with_context(|| format!("failed to send {} to {}", self.path, self.host))
    }
}

/// `None` without an answer. The state of the agent's pod contains the cause.
async fn poll<T: DeserializeOwned>(
    kept: &Connections,
    host: &str,
    path: &'static str,
    command: Option<(Value, &Password)>,
) -> Option<T> {
    let failed =
        |error: &ReadFailure| tracing::debug!(host, path, %error, "failed to poll an agent");
    ask(kept, host, path, command)
        .await
        .inspect_err(failed)
        .ok()
}

async fn ask<T: DeserializeOwned>(
    kept: &Connections,
    host: &str,
    path: &'static str,
    command: Option<(Value, &Password)>,
) -> Result<T, ReadFailure> {
    let command = command.as_ref();
    let exchange = |mut connection: Connection| async move {
        let answer = match command {
            Some((body, password)) => {
                connection = connection.with_token(password.reveal());
                connection.ask(&Method::POST, path, Some(body)).await?
            }
            None => connection.ask(&Method::GET, path, None).await?,
        };
        Ok((connection, answer))
    };
    let open = || Connection::open(host, HEALTH_PORT, None);
    let answer = timeout(DEADLINE, kept.ask((host.to_owned(), path), open, exchange)).await;
    let answer = answer.map_err(|elapsed| ReadFailure::Unreachable(elapsed.to_string()))??;
    if answer.status != StatusCode::OK {
        return Err(ReadFailure::Failed(format!("status {}", answer.status)));
    }
    serde_json::from_slice(&answer.body).map_err(|error| ReadFailure::Failed(error.to_string()))
}

#[cfg(test)]
mod tests {
    use orlop_contract::backup::{Answer, Search, StoreStatus, Target};

    use super::*;

    #[test]
    fn a_backup_server_is_silent_until_it_has_answered_each_question() {
        let search = Search {
            id: "first".to_owned(),
            restore: None,
            target: Target::Latest,
        };
        let source = AgentsSource {
            store: Some("backups".to_owned()),
            search: Some((search, Password::new("secret".to_owned()))),
            ..AgentsSource::default()
        };
        let mut reading = AgentsReading::default();
        assert!(source.has_gone_silent(None, &reading));
        reading.store = Some(StoreStatus::default());
        assert!(source.has_gone_silent(None, &reading));
        reading.answer = Some(Answer::Searching);
        assert!(!source.has_gone_silent(None, &reading));
    }
}
