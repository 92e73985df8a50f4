//! Reads one page from a pod of a runtime.

use std::{net::SocketAddr, time::Duration};

use http::{Method, StatusCode};
use orlop_plan::ReadFailure;
use tokio::time::timeout;

use crate::http_client::Connection;

/// A runtime answers from memory.
const DEADLINE: Duration = Duration::from_secs(1);

/// `None` without a valid answer. The state of the pod contains the cause.
pub(super) async fn read<T>(
    address: SocketAddr,
    path: &str,
    parse: impl FnOnce(&[u8]) -> Result<T, ReadFailure>,
) -> Option<T> {
    let ask = async {
        let mut connection =
            Connection::open(&address.ip().to_string(), address.port(), None).await?;
        let answer = connection.ask(&Method::GET, path, None).await?;
        if answer.status != StatusCode::OK {
            return Err(ReadFailure::Failed(format!("status {}", answer.status)));
        }
        parse(&answer.body)
    };
    let failed = |error: &_| tracing::debug!(%address, path, %error, "failed to read from a pod");
    timeout(DEADLINE, ask).await.ok()?.inspect_err(failed).ok()
}
