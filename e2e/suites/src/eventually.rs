//! Polling with a deadline.

use std::{fmt, time::Duration};

use anyhow::{Context as _, Result, anyhow};
use tokio::time::{Instant, sleep, timeout_at};

use crate::failure::{DATA_AWAITED, DATA_FOUND, DataMissing, Late};

/// Limit of a wait in tests that do not measure time. A step of 40 s on an idle machine takes up to
/// five times as long beside five other tests.
pub const WAIT_MAX: Duration = Duration::from_mins(4);
/// Short enough to measure seconds, long enough to leave two cores to the cluster.
const POLL_EVERY: Duration = Duration::from_millis(250);
/// Interval of the log lines during a wait. If the runner ends a test, they show what it waited
/// for.
const REPORT_EVERY: Duration = Duration::from_secs(30);

/// Calls `probe` until it returns `Ok`. An `Err` describes the observed state.
///
/// The runner repeats a test that fails here, so a wait for data needs [`eventually_intact`].
///
/// # Errors
/// When `within` is over. The error contains `what` and the last observed state.
pub async fn eventually<T>(
    within: Duration,
    what: impl fmt::Display,
    probe: impl AsyncFnMut() -> Result<T>,
) -> Result<T> {
    let value = poll(within, &what, probe).await;
    value.with_context(|| Late(format!("not within {within:?}: {what}")))
}

/// As [`eventually`], for data that must be complete and right: "all 2,000 jobs are done". A lost
/// job looks like a late one, so the runner never repeats a test that fails here.
///
/// # Errors
/// When `within` is over.
pub async fn eventually_intact<T>(
    within: Duration,
    what: impl fmt::Display,
    probe: impl AsyncFnMut() -> Result<T>,
) -> Result<T> {
    println!("{DATA_AWAITED} {what}");
    let value = poll(within, &what, probe).await;
    let value = value.with_context(|| DataMissing(format!("not within {within:?}: {what}")))?;
    println!("{DATA_FOUND} {what}");
    Ok(value)
}

/// The error is the last observed state.
async fn poll<T>(
    within: Duration,
    what: &impl fmt::Display,
    mut probe: impl AsyncFnMut() -> Result<T>,
) -> Result<T> {
    let began = Instant::now();
    let mut last = anyhow!("the first check did not end");
    let value = timeout_at(began + within, async {
        let mut report_at = began + REPORT_EVERY;
        loop {
            match probe().await {
                Ok(value) => return value,
                Err(state) => last = state,
            }
            if Instant::now() >= report_at {
                println!("waiting for {:.0?}: {what}: {last:#}", began.elapsed());
                report_at += REPORT_EVERY;
            }
            sleep(POLL_EVERY).await;
        }
    });
    match value.await {
        Ok(value) => Ok(value),
        Err(_) => Err(last),
    }
}

/// Waits for `window`, because the test is about what happens during this time.
pub async fn observe_for(window: Duration, what: &str) {
    println!("observing for {window:?}: {what}");
    sleep(window).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_probe_is_called_until_it_succeeds() {
        let mut calls = 0;
        let value = eventually(Duration::from_secs(5), "the third call", async || {
            calls += 1;
            anyhow::ensure!(calls == 3, "call {calls}");
            Ok(calls)
        });
        assert_eq!(value.await.unwrap(), 3);
    }

    #[tokio::test(start_paused = true)]
    async fn an_error_names_the_condition_and_the_last_state() {
        let never = eventually(Duration::from_secs(2), "the pod is ready", async || {
            anyhow::bail!("it is pending") as Result<()>
        });
        let error = format!("{:#}", never.await.unwrap_err());
        assert_eq!(error, "not within 2s: the pod is ready: it is pending");
    }

    #[tokio::test(start_paused = true)]
    async fn a_probe_that_hangs_ends_at_the_deadline() {
        let hung = eventually(Duration::from_secs(2), "a response", async || {
            std::future::pending::<Result<()>>().await
        });
        let error = format!("{:#}", hung.await.unwrap_err());
        assert!(error.ends_with("did not end"), "{error}");
    }
}
