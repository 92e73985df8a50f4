//! Asks the proxies of a cache which commands they have refused because of its shards.

use std::{collections::BTreeSet, net::SocketAddr, time::Duration};

use futures::future::join_all;
use orlop_contract::cache::{Conflict, RECENT_CONFLICTS_METRIC};
use orlop_plan::{CacheProxiesSource, ReadFailure};

use super::pods;
use crate::pollers::{Last, Poll};

impl Poll for CacheProxiesSource {
    type Kept = ();

    const INTERVAL: Duration = Duration::from_secs(5);
    const TIMEOUT: Duration = Duration::from_secs(2);
    const KEEPS_SNAPSHOT: bool = true;

    /// Proxies without an answer are left out. The state of their pods contains the cause.
    async fn read(
        &self,
        (): &mut (),
        _last: impl Last<Self::Reading>,
    ) -> Result<Self::Reading, ReadFailure> {
        let ask =
            |address: &SocketAddr| pods::read(*address, "/metrics", |body| Ok(conflicts(body)));
        let answers = join_all(self.0.iter().map(ask)).await;
        Ok(answers.into_iter().flatten().flatten().collect())
    }
}

fn conflicts(metrics: &[u8]) -> BTreeSet<Conflict> {
    let metrics = String::from_utf8_lossy(metrics);
    let is_recent = |conflict: &Conflict| {
        let line = format!(
            "{RECENT_CONFLICTS_METRIC}{{reason=\"{}\"}} 1",
            conflict.as_str()
        );
        metrics.lines().any(|it| it == line)
    };
    Conflict::ALL.into_iter().filter(is_recent).collect()
}
