//! The signals with which a user, a terminal or a pipeline ends a command.

use anyhow::Context as _;
use tokio::signal::unix::{SignalKind, signal};

/// From this call on, they no longer end the process but the returned future, so that a verb can clean up.
pub(crate) fn interruption() -> anyhow::Result<impl Future<Output = ()>> {
    let listen = |kind| signal(kind).context("failed to wait for signals");
    let mut signals = [
        listen(SignalKind::interrupt())?,
        listen(SignalKind::terminate())?,
        listen(SignalKind::hangup())?,
    ];
    Ok(async move {
        futures::future::select_all(signals.iter_mut().map(|signal| Box::pin(signal.recv()))).await;
    })
}
