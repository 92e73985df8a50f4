//! Lines in the log that say how far a backup or a restore has come. `orlop db` shows their field `progress`.

use std::time::Duration;

use anyhow::Result;
use tokio::time::sleep;

pub const INTERVAL: Duration = Duration::from_secs(5);

/// Runs `work`, and logs what `measure` says in each [`INTERVAL`].
pub async fn of<T>(
    work: impl Future<Output = T>,
    mut measure: impl AsyncFnMut() -> Result<String>,
) -> T {
    let measuring = async {
        loop {
            sleep(INTERVAL).await;
            match measure().await {
                Ok(sentence) => log(&sentence),
                // The work changes what is measured, and reports its own failures.
                Err(error) => tracing::debug!(
                    error = format!("{error:#}"),
                    "failed to measure the progress"
                ),
            }
        }
    };
    tokio::select! {
        result = work => result,
        never = measuring => never,
    }
}

pub fn log(sentence: &str) {
    tracing::info!(progress = sentence, "still working");
}

/// For example `copied 300 of 5000 MB`.
pub fn copied(bytes: u64, total: Option<u64>) -> String {
    let total = total.map(|total| format!(" of {}", total.max(bytes) / 1_000_000));
    format!(
        "copied {}{} MB",
        bytes / 1_000_000,
        total.unwrap_or_default()
    )
}
