//! The election has a thread and a connection of its own.
//!
//! A renewal that shared them with the passes would wait behind all of these. The operator would then
//! lose its Lease exactly when it has most to do, and start again with even more.

use anyhow::{Context as _, Result, bail};
use tokio::{runtime, sync::oneshot};
use tokio_util::sync::CancellationToken;

use super::Election;

/// Runs `work` while this process has the Lease, and then releases it. `election` is called on the
/// other thread, so that its client belongs to that thread.
///
/// # Errors
/// The Lease is lost. `work` is dropped at once then.
pub(crate) async fn lead(
    election: impl FnOnce() -> Result<Election> + Send + 'static,
    stop: &CancellationToken,
    work: impl Future<Output = ()>,
) -> Result<()> {
    let (acquired, is_acquired) = oneshot::channel();
    let (ended, mut has_ended) = oneshot::channel();
    let (release, is_released) = oneshot::channel();
    let elect = move || {
        let runtime = runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.context("failed to create a runtime for the lease")?;
        let result = runtime.block_on(async { hold(election()?, acquired, is_released).await });
        // Dropping it would wait for a DNS query that hangs, and the passes would go on meanwhile.
        runtime.shutdown_background();
        result
    };
    let thread = std::thread::Builder::new().name("lease".to_owned());
    // Nobody waits for the result if this future was dropped.
    let spawned = thread.spawn(move || ended.send(elect()).is_ok());
    spawned.context("failed to start the thread of the lease")?;
    let result = |received: Result<_, _>| received.context("the thread of the lease has ended")?;
    let work_as_leader = async {
        tokio::select! {
            Ok(()) = is_acquired => work.await,
            () = stop.cancelled() => (),
        }
    };
    tokio::select! {
        biased;
        ended = &mut has_ended => return result(ended),
        () = work_as_leader => (),
    }
    drop(release);
    result(has_ended.await)
}

/// Acquires the Lease and renews it until the sender of `is_released` is dropped.
async fn hold(
    election: Election,
    acquired: oneshot::Sender<()>,
    mut is_released: oneshot::Receiver<()>,
) -> Result<()> {
    let mut held = tokio::select! {
        held = election.acquire() => held,
        _ = &mut is_released => return Ok(()),
    };
    if acquired.send(()).is_ok() {
        tokio::select! {
            () = held.keep() => bail!("lost the lease"),
            _ = is_released => (),
        }
    }
    held.release().await;
    Ok(())
}
