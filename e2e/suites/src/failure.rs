//! Tells the runner why a test has failed. It repeats a test that has only missed a deadline, and
//! reads these lines in `xtask/src/test/repeat.rs`.

use std::fmt;

use anyhow::Error;
use tokio::time::error::Elapsed;

pub(crate) const MISSED_DEADLINE: &str = "failure: a deadline was missed";
pub(crate) const OTHER_FAILURE: &str = "failure: an assertion or a step has failed";
/// The runner also repeats a test that it ends at its time limit, unless the test is between these
/// two lines.
pub(crate) const DATA_AWAITED: &str = "data awaited:";
pub(crate) const DATA_FOUND: &str = "data found:";

/// Context of the error of a wait.
#[derive(Debug)]
pub(crate) struct Late(pub(crate) String);

/// Context of the error of a wait for data. The data may be lost, so the test is not repeated.
#[derive(Debug)]
pub(crate) struct DataMissing(pub(crate) String);

/// The line for the runner about a test that has ended with this error.
pub(crate) fn line(error: &Error) -> &'static str {
    let is_late = error.is::<Late>() || error.is::<Elapsed>();
    if is_late && !error.is::<DataMissing>() {
        MISSED_DEADLINE
    } else {
        OTHER_FAILURE
    }
}

impl fmt::Display for Late {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Display for DataMissing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use std::{future::pending, time::Duration};

    use anyhow::{Context as _, Result, anyhow, bail};
    use tokio::time::timeout;

    use super::*;
    use crate::{eventually, eventually_intact};

    const WITHIN: Duration = Duration::from_secs(2);

    async fn never() -> Result<()> {
        bail!("3 of 5 are there")
    }

    async fn no_response() -> Result<()> {
        let response = timeout(WITHIN / 10, pending()).await;
        response.context("there is no response")
    }

    fn line_of(result: Result<()>) -> &'static str {
        line(&result.context("a step of the test").unwrap_err())
    }

    #[tokio::test(start_paused = true)]
    async fn a_wait_and_a_request_that_take_too_long_have_missed_a_deadline() {
        let pods = eventually(WITHIN, "all pods are ready", never).await;
        assert_eq!(line_of(pods), MISSED_DEADLINE);
        assert_eq!(line_of(no_response().await), MISSED_DEADLINE);
    }

    #[tokio::test(start_paused = true)]
    async fn a_wait_for_data_is_an_assertion_although_it_has_a_deadline() {
        let jobs = async || eventually_intact(WITHIN, "all jobs are done", never).await;
        assert_eq!(line_of(jobs().await), OTHER_FAILURE);
        let within_a_wait = eventually(WITHIN * 3, "the queue is empty", jobs).await;
        assert_eq!(line_of(within_a_wait), OTHER_FAILURE);
        let keys = eventually_intact(WITHIN, "all keys are read", no_response).await;
        assert_eq!(line_of(keys), OTHER_FAILURE);
    }

    #[test]
    fn the_text_of_an_assertion_does_not_make_it_a_deadline() {
        let error = anyhow!("not within 2s: key 7 is lost");
        assert_eq!(line(&error), OTHER_FAILURE);
    }
}
