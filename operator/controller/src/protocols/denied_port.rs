//! Tries a connection that NetworkPolicies deny. It sends no data.

use std::time::Duration;

use orlop_plan::{DeniedPort, ReadFailure};
use tokio::{net::TcpStream, time::timeout};

use crate::pollers::{Last, Poll};

/// Most network plugins drop denied packets, so a denied connection ends with this time.
const CONNECT_WITHIN: Duration = Duration::from_secs(2);

impl Poll for DeniedPort {
    type Kept = ();

    const INTERVAL: Duration = Duration::from_secs(10);
    const TIMEOUT: Duration = Duration::from_secs(5);

    async fn read(&self, (): &mut (), _last: impl Last<bool>) -> Result<bool, ReadFailure> {
        let connected = timeout(CONNECT_WITHIN, TcpStream::connect(self.0)).await;
        Ok(matches!(connected, Ok(Ok(_))))
    }
}
