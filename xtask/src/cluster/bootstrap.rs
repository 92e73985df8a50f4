//! The objects that every cluster needs: access rights, a default StorageClass, DNS and the metrics API.

use std::process::Command;
use std::time::Duration;

use anyhow::Context;

use super::config::PAUSE_IMAGE;
use super::layout::{DNS_SERVICE, HOST, Layout, METRICS_PORT, Node};
use super::{evidence, pki};
use crate::command::{output, output_with_input, run, wait_until};

const ACCESS: &str = include_str!("../../../e2e/cluster/manifests/access.yaml");
const STORAGE: &str = include_str!("../../../e2e/cluster/manifests/storage.yaml");
const DNS: &str = include_str!("../../../e2e/cluster/manifests/dns.yaml");
const METRICS: &str = include_str!("../../../e2e/cluster/manifests/metrics.yaml");

const REQUEST_LIMIT: Duration = Duration::from_secs(30);
/// Nodes need 12 s on two idle cores, and much longer if they are busy.
const READY_LIMIT: Duration = Duration::from_mins(3);

/// Waits until the API server reports that all its parts are ready.
pub(crate) fn wait_for_apiserver(layout: &Layout) -> anyhow::Result<()> {
    wait_until("the readiness of the API server", READY_LIMIT, || {
        is_apiserver_ready(layout)
    })
    .map_err(|error| evidence::of_apiserver(layout, &error))
}

/// Applies the objects. `version` is the digest of the components' program.
pub(crate) fn apply(layout: &Layout, version: &str) -> anyhow::Result<()> {
    let dns = DNS
        .replace("${DNS_SERVICE}", DNS_SERVICE)
        .replace("${PAUSE_IMAGE}", PAUSE_IMAGE)
        .replace("${COMPONENTS}", version)
        .replace("${BIN}", &layout.bin().display().to_string());
    let mut encode = Command::new("base64");
    encode.arg("--wrap=0").arg(pki::authority(layout));
    let authority = output(&mut encode, REQUEST_LIMIT)?;
    let metrics = METRICS
        .replace("${AUTHORITY}", authority.trim())
        .replace("${METRICS_PORT}", &METRICS_PORT.to_string())
        .replace("${HOST}", HOST);
    let manifests = [ACCESS, STORAGE, &dns, &metrics].join("---\n");
    let mut command = layout.kubectl();
    command.args([
        "apply",
        "--server-side",
        "--force-conflicts",
        "--field-manager=orlop-cluster",
    ]);
    output_with_input(command.args(["-f", "-"]), &manifests, REQUEST_LIMIT)
        .map(drop)
        .context("failed to apply the objects that the cluster needs")
}

/// Waits until all nodes have created their Node objects, which other components of a node read.
pub(crate) fn wait_for_registration(layout: &Layout) -> anyhow::Result<()> {
    wait_until("the registration of all nodes", READY_LIMIT, || {
        let names = get(
            layout,
            &["nodes", "-o", "jsonpath={.items[*].metadata.name}"],
        )?;
        Ok(Node::all().all(|node| names.split(' ').any(|name| name == node.name())))
    })
    .map_err(|error| evidence::of_nodes(layout, &error))
}

/// Waits until all nodes are ready.
pub(crate) fn wait_for_nodes(layout: &Layout) -> anyhow::Result<()> {
    const READY: &str = r#"jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}"#;
    wait_until("the readiness of all nodes", READY_LIMIT, || {
        let ready = get(layout, &["nodes", "-o", READY])?;
        Ok(ready.split(' ').filter(|status| *status == "True").count() == Node::all().count())
    })
    .map_err(|error| evidence::of_nodes(layout, &error))
}

/// Waits for the metrics API. Without it discovery fails, which helm needs.
pub(crate) fn wait_for_metrics(layout: &Layout) -> anyhow::Result<()> {
    let limit = format!("--timeout={}s", READY_LIMIT.as_secs());
    run(
        layout
            .kubectl()
            .args(["wait", "--for=condition=Available"])
            .args(["apiservice/v1beta1.metrics.k8s.io", &limit]),
        READY_LIMIT + REQUEST_LIMIT,
    )
    .map_err(|error| evidence::of_metrics(layout, &error))
}

/// Waits for the DNS server of each node.
pub(crate) fn wait_for_dns(layout: &Layout) -> anyhow::Result<()> {
    let limit = format!("--timeout={}s", READY_LIMIT.as_secs());
    run(
        layout
            .kubectl()
            .args([
                "-n",
                "kube-system",
                "rollout",
                "status",
                "daemonset/coredns",
            ])
            .arg(limit),
        READY_LIMIT + REQUEST_LIMIT,
    )
    .map_err(|error| evidence::of_nodes(layout, &error))
}

fn is_apiserver_ready(layout: &Layout) -> anyhow::Result<bool> {
    let answer = output(
        layout
            .kubectl()
            .args(["get", "--raw", "/readyz", "--request-timeout=5s"]),
        REQUEST_LIMIT,
    )?;
    Ok(answer == "ok")
}

fn get(layout: &Layout, words: &[&str]) -> anyhow::Result<String> {
    output(
        layout
            .kubectl()
            .args(["get", "--request-timeout=10s"])
            .args(words),
        REQUEST_LIMIT,
    )
}
