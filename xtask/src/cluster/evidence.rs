//! The state of a cluster that does not become ready. It is part of the error, because the logs of a CI
//! run are gone with its machine.

use std::fmt::Display;
use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::Path;
use std::time::Duration;

use anyhow::{Result, anyhow};

use super::layout::Layout;
use super::like::Like;
use crate::command::output;
use crate::parallel;

const REQUEST_LIMIT: Duration = Duration::from_secs(15);
/// The last lines of each answer and log.
const LINES: usize = 20;
/// Longer lines are cut. Those of the kubelet can contain whole objects.
const LINE_CHARACTERS: usize = 500;
/// Only this end of a log is read.
const LOG_BYTES: u64 = 64 << 10;

/// Arguments of kubectl.
const OF_NODES: [&str; 4] = [
    "get nodes --output=wide",
    "get daemonsets,pods --namespace=kube-system --output=wide",
    "get events --all-namespaces --sort-by=.lastTimestamp",
    "logs --namespace=kube-system --selector=k8s-app=kube-dns --prefix --tail=6 --ignore-errors",
];
const METRICS_API: &str = "get apiservice v1beta1.metrics.k8s.io --output=jsonpath={.status}";

/// Names components that have ended, with the last lines of their logs.
pub(super) fn of_ended(layout: &Layout, names: &[String]) -> anyhow::Error {
    let error = anyhow!("{} ended after the start", names.join(", "));
    with(layout, &error, &[], names)
}

/// Adds the last lines of the logs of etcd and the API server.
pub(super) fn of_apiserver(layout: &Layout, error: &anyhow::Error) -> anyhow::Error {
    with(layout, error, &[], &["etcd", "kube-apiserver"])
}

/// Adds the state of the metrics API and the last lines of the logs of its server and its client.
pub(super) fn of_metrics(layout: &Layout, error: &anyhow::Error) -> anyhow::Error {
    let logs = ["metrics-server", "kube-apiserver"];
    with(layout, error, &[METRICS_API], &logs)
}

/// Adds nodes, the pods of DNS with their events and logs, and the last lines of the nodes' logs.
pub(super) fn of_nodes(layout: &Layout, like: &Like, error: &anyhow::Error) -> anyhow::Error {
    let kubelets = like.nodes().map(|node| format!("kubelet-{}", node.name()));
    // These fail in the same way on all nodes.
    let others = like.nodes().take(1).flat_map(|node| {
        ["containerd", "kube-proxy"].map(|component| format!("{component}-{}", node.name()))
    });
    let logs: Vec<_> = kubelets.chain(others).collect();
    with(layout, error, &OF_NODES, &logs)
}

fn with(
    layout: &Layout,
    error: &anyhow::Error,
    requests: &[&str],
    logs: &[impl Display],
) -> anyhow::Error {
    if parallel::has_failed() {
        // The wait was interrupted, and the error of the other step is reported.
        return anyhow!("{error:#}");
    }
    let answers = requests.iter().map(|request| {
        let answer = output(layout.kubectl().args(request.split(' ')), REQUEST_LIMIT);
        section(&format!("kubectl {request}"), answer)
    });
    let logs = logs.iter().map(|name| {
        let path = layout.logs().join(format!("{name}.log"));
        section(&path.display().to_string(), end_of(&path))
    });
    anyhow!("{error:#}{}", answers.chain(logs).collect::<String>())
}

/// A source that cannot be read is evidence too.
fn section(title: &str, text: Result<String>) -> String {
    let text = text.unwrap_or_else(|error| format!("{error:#}"));
    let lines: Vec<_> = text.lines().collect();
    let mut section = format!("\n\n{title}:");
    for line in &lines[lines.len().saturating_sub(LINES)..] {
        section.push_str("\n  ");
        section.extend(line.chars().take(LINE_CHARACTERS));
    }
    section
}

fn end_of(log: &Path) -> Result<String> {
    let mut file = File::open(log)?;
    let start = file.metadata()?.len().saturating_sub(LOG_BYTES);
    file.seek(SeekFrom::Start(start))?;
    let mut bytes = Vec::new();
    file.take(LOG_BYTES).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn the_error_contains_the_answers_of_kubectl_and_the_ends_of_logs() {
        let state = std::env::temp_dir().join(format!("orlop-evidence-{}", std::process::id()));
        let layout = Layout::at(&state);
        fs::create_dir_all(layout.bin()).unwrap();
        fs::create_dir_all(layout.logs()).unwrap();
        symlink("/bin/echo", layout.bin().join("cluster")).unwrap();
        let log = format!("first\n{}last {}", "line\n".repeat(LINES), "x".repeat(999));
        fs::write(layout.logs().join("kubelet-node-2.log"), log).unwrap();

        let text = of_nodes(&layout, &Like::default(), &anyhow!("timed out")).to_string();

        fs::remove_dir_all(state).unwrap();
        assert!(text.starts_with("timed out\n"), "{text}");
        for part in [
            "\n  kubectl get events",
            "\n  kubectl logs",
            "\n  line\n  last xxx",
            "kubelet-node-1.log:\n  No such file",
        ] {
            assert!(text.contains(part), "{part} is not in {text}");
        }
        assert!(!text.contains("first") && !text.contains(&"x".repeat(LINE_CHARACTERS)));
    }
}
