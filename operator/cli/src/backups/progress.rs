//! Shows how far a long backup or restore has come. The agents write that into their logs, because a status
//! that changes every few seconds would load the API server.

use std::{future::pending, time::Duration};

use k8s_openapi::api::core::v1::Pod;
use kube::{Api, ResourceExt as _, api::LogParams};
use tokio::time::sleep;

use crate::{Failure, cluster::Cluster, forward, terminal::printable};

/// That of the agents.
const INTERVAL: Duration = Duration::from_secs(5);
/// A line that is older than this belongs to a step that has ended.
const AGE_SECS_MAX: i64 = 10;

/// Prints each new line of the selected pod, until the future is dropped.
pub(super) async fn show(selector: &str, cluster: &Cluster) -> ! {
    let mut shown = String::new();
    loop {
        sleep(INTERVAL).await;
        match newest(selector, cluster).await {
            Ok(Some(sentence)) if sentence != shown => {
                eprintln!("  {}", printable(&sentence));
                shown = sentence;
            }
            Ok(_) => (),
            Err(error) => {
                Failure::warn(&error.context("the progress is not shown"));
                pending::<()>().await;
            }
        }
    }
}

async fn newest(selector: &str, cluster: &Cluster) -> anyhow::Result<Option<String>> {
    let pods = forward::pods(selector, cluster).await?;
    let is_running = |pod: &&Pod| {
        pod.status
            .as_ref()
            .is_some_and(|status| status.phase.as_deref() == Some("Running"))
    };
    let Some(pod) = pods.iter().find(is_running) else {
        return Ok(None);
    };
    let recent = LogParams {
        since_seconds: Some(AGE_SECS_MAX),
        ..LogParams::default()
    };
    let api = Api::<Pod>::namespaced(cluster.client(), cluster.namespace());
    let reading = async {
        match api.logs(&pod.name_any(), &recent).await {
            // The pod has ended since it was listed.
            Err(kube::Error::Api(status)) if status.is_not_found() => Ok(None),
            log => log.map(|log| last_in(&log)),
        }
    };
    forward::step("read the log", reading).await
}

fn last_in(log: &str) -> Option<String> {
    log.lines().rev().find_map(|line| {
        let line: serde_json::Value = serde_json::from_str(line).ok()?;
        Some(line.get("progress")?.as_str()?.to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_of_other_programs_are_skipped() {
        let log =
            "{\"progress\":\"copied 1 MB\"}\n{\"progress\":\"copied 2 MB\"}\n{}\nLOG: progress\n";
        assert_eq!(last_in(log).as_deref(), Some("copied 2 MB"));
    }
}
