//! As many requests as a proxy can answer, measured by wrk.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, Result, ensure};
use tokio::{process::Command, time::timeout};

/// wrk ends after a second.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Sends requests over each connection, one after the other, for a second.
pub(super) async fn requests_per_second(proxy: SocketAddr, connections: usize) -> Result<f64> {
    let wrk = Command::new("wrk")
        .args(["--threads=1", "--duration=1s"])
        .arg(format!("--connections={connections}"))
        .arg(format!("http://{proxy}/"))
        .kill_on_drop(true)
        .output();
    let output = timeout(TIMEOUT, wrk).await.context("wrk did not end")?;
    let output = output.context("failed to start wrk")?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "wrk failed: {errors}");
    rate(&String::from_utf8_lossy(&output.stdout))
}

fn rate(report: &str) -> Result<f64> {
    let has_failures = report.contains("Non-2xx") || report.contains("Socket errors");
    ensure!(!has_failures, "requests failed: {report}");
    let mut lines = report.lines();
    let rate = lines.find_map(|line| line.strip_prefix("Requests/sec:"));
    let rate: f64 = rate.context("wrk has printed no rate")?.trim().parse()?;
    ensure!(rate > 0.0, "no request was answered: {report}");
    Ok(rate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_counts_only_if_all_requests_have_succeeded() {
        let report = "Requests/sec:   8000.50\nTransfer/sec:      1.2MB\n";
        assert_eq!(rate(report).unwrap().to_string(), "8000.5");
        assert!(rate(&format!("  Non-2xx or 3xx responses: 3\n{report}")).is_err());
        assert!(rate("Requests/sec:      0.00\n").is_err());
    }
}
