//! The objects that every cluster needs: access rights, a StorageClass, DNS and the metrics API.

use std::fs;
use std::time::Duration;

use anyhow::Context;

use super::addresses::METRICS_PORT;
use super::config::{self, PAUSE_IMAGE};
use super::layout::Layout;
use super::like::{Condition, Like};
use super::{evidence, pki};
use crate::command::{output, output_with_input, run, wait_until};

const ACCESS: &str = include_str!("../../../e2e/cluster/manifests/access.yaml");
const STORAGE: &str = include_str!("../../../e2e/cluster/manifests/storage.yaml");
const DNS: &str = include_str!("../../../e2e/cluster/manifests/dns.yaml");
const METRICS: &str = include_str!("../../../e2e/cluster/manifests/metrics.yaml");
const ENDPOINTS: &str = include_str!("../../../e2e/cluster/manifests/metrics-endpoints.yaml");
const ASSIGNED_USERS: &str = include_str!("../../../e2e/cluster/manifests/assigned-users.yaml");

/// The first id of the range of `assigned-users`.
const FIRST_ID: &str = "1000680000";

const REQUEST_LIMIT: Duration = Duration::from_secs(30);
/// Nodes need 12 s on two idle cores, and much longer if they are busy.
pub(super) const READY_LIMIT: Duration = Duration::from_mins(3);

/// Waits until the API server reports that all its parts are ready.
pub(crate) fn wait_for_apiserver(layout: &Layout) -> anyhow::Result<()> {
    wait_until("the readiness of the API server", READY_LIMIT, || {
        is_apiserver_ready(layout)
    })
    .map_err(|error| evidence::of_apiserver(layout, &error))
}

/// Applies the objects. `version` is the digest of the components' program.
pub(super) fn apply(layout: &Layout, like: &Like, version: &str) -> anyhow::Result<()> {
    let mut parts = vec![ACCESS, STORAGE, DNS, METRICS];
    if like.has(Condition::OldestKubernetes) {
        parts.push(ENDPOINTS);
    }
    if like.has(Condition::AssignedUsers) {
        parts.push(ASSIGNED_USERS);
    }
    let family = like.family();
    let is_default = !like.has(Condition::NoDefaultStorageClass);
    let authority = config::base64(&fs::read_to_string(pki::authority(layout))?)?;
    let manifests = parts
        .join("---\n")
        .replace("${IS_DEFAULT}", &is_default.to_string())
        .replace("${DNS_SERVICE}", family.dns_service())
        .replace("${PAUSE_IMAGE}", PAUSE_IMAGE)
        .replace("${COMPONENTS}", version)
        .replace("${AUTHORITY}", &authority)
        .replace("${METRICS_PORT}", &METRICS_PORT.to_string())
        .replace("${FAMILY}", family.name())
        .replace("${HOST}", family.host())
        .replace("${FIRST_ID}", FIRST_ID)
        .replace("${BIN}", &layout.bin().display().to_string());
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
pub(super) fn wait_for_registration(layout: &Layout, like: &Like) -> anyhow::Result<()> {
    wait_until("the registration of all nodes", READY_LIMIT, || {
        let names = get(
            layout,
            &["nodes", "-o", "jsonpath={.items[*].metadata.name}"],
        )?;
        Ok(like
            .nodes()
            .all(|node| names.split(' ').any(|name| name == node.name())))
    })
    .map_err(|error| evidence::of_nodes(layout, like, &error))
}

/// Waits until all nodes are ready.
pub(super) fn wait_for_nodes(layout: &Layout, like: &Like) -> anyhow::Result<()> {
    const READY: &str = r#"jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}"#;
    wait_until("the readiness of all nodes", READY_LIMIT, || {
        let ready = get(layout, &["nodes", "-o", READY])?;
        Ok(ready.split(' ').filter(|status| *status == "True").count() == like.nodes().count())
    })
    .map_err(|error| evidence::of_nodes(layout, like, &error))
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
pub(super) fn wait_for_dns(layout: &Layout, like: &Like) -> anyhow::Result<()> {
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
    .map_err(|error| evidence::of_nodes(layout, like, &error))
}

/// Waits until both policies of `assigned-users` apply. The API server loads them in the background.
pub(super) fn wait_for_assigned_users(layout: &Layout) -> anyhow::Result<()> {
    let admit = |context: &str| {
        let mut command = layout.kubectl();
        command
            .args(["run", "admission-probe", "--dry-run=server"])
            .args(["--image", PAUSE_IMAGE])
            .arg(format!(
                r#"--overrides={{"spec": {{"securityContext": {context}}}}}"#
            ))
            .arg("--output=jsonpath={.spec.securityContext}");
        output(&mut command, REQUEST_LIMIT)
    };
    wait_until("the assignment of users", READY_LIMIT, || {
        Ok(admit("{}")?.contains(FIRST_ID) && admit(r#"{"runAsUser": 1}"#).is_err())
    })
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
