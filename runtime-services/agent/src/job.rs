//! What a job of an agent gets from the operator, and what it leaves for it.

use anyhow::{Context as _, Result, anyhow};
use serde::de::DeserializeOwned;
use tokio_util::sync::CancellationToken;

use crate::files;

/// Kubernetes copies this file into the status of the pod, where the operator reads it.
const TERMINATION_LOG: &str = "/dev/termination-log";

/// Reads the configuration of the job, which is JSON in this variable.
pub fn config<T: DeserializeOwned>(variable: &str) -> Result<T> {
    let text = std::env::var(variable).with_context(|| format!("failed to read {variable}"))?;
    serde_json::from_str(&text).with_context(|| format!("failed to parse {variable}"))
}

/// Runs a Job and leaves its result or its failure for the operator.
pub async fn report(
    job: impl Future<Output = Result<String>>,
    stop: CancellationToken,
) -> Result<()> {
    let result = stop.run_until_cancelled(job).await;
    let result = result.unwrap_or_else(|| Err(anyhow!("the pod was stopped")));
    let sentence = match &result {
        Ok(sentence) => sentence.clone(),
        Err(error) => format!("{error:#}"),
    };
    files::write(TERMINATION_LOG, &sentence)?;
    result.map(|result| tracing::info!(result, "finished"))
}
