//! Asks the proxies of a cache which commands they have refused because of its shards.

use std::{collections::BTreeSet, net::SocketAddr, time::Duration};

use futures::future::join_all;
use http::Method;
use orlop_contract::cache::{Conflict, RECENT_CONFLICTS_METRIC};
use orlop_plan::{CacheProxiesSource, ReadFailure};
use tokio::time::timeout;

use crate::{http_client::Connection, pollers::Poll};

/// A proxy answers from memory.
const DEADLINE: Duration = Duration::from_secs(1);

impl Poll for CacheProxiesSource {
    const INTERVAL: Duration = Duration::from_secs(5);
    const TIMEOUT: Duration = Duration::from_secs(2);
    const KEEPS_SNAPSHOT: bool = true;

    /// Proxies without an answer are left out. The state of their pods contains the cause.
    async fn read(&self, _last: Option<Self::Reading>) -> Result<Self::Reading, ReadFailure> {
        let answers = self.0.iter().map(|address| async move {
            let answer = timeout(DEADLINE, ask(*address)).await.ok()?;
            answer
                .inspect_err(
                    |error| tracing::debug!(%address, %error, "failed to read a proxy's metrics"),
                )
                .ok()
        });
        Ok(join_all(answers)
            .await
            .into_iter()
            .flatten()
            .flatten()
            .collect())
    }
}

async fn ask(address: SocketAddr) -> Result<BTreeSet<Conflict>, ReadFailure> {
    let mut connection = Connection::open(&address.ip().to_string(), address.port(), None).await?;
    let answer = connection.ask(&Method::GET, "/metrics", None).await?;
    let metrics = String::from_utf8_lossy(&answer.body);
    let is_recent = |conflict: &Conflict| {
        let line = format!(
            "{RECENT_CONFLICTS_METRIC}{{reason=\"{}\"}} 1",
            conflict.as_str()
        );
        metrics.lines().any(|it| it == line)
    };
    Ok(Conflict::ALL.into_iter().filter(is_recent).collect())
}
