//! The operator of CloudNativePG, which is installed only during the benchmark.

use std::path::Path;

use anyhow::Result;
use orlop_suites::Cluster;
use serde_json::json;

const DEPLOYMENT: [&str; 2] = [
    "--namespace=cnpg-system",
    "deployment/cnpg-controller-manager",
];

/// Installs its released manifest, with an image that was made on this machine.
pub(super) async fn install(cluster: &Cluster, manifest: &Path, image: &str) -> Result<()> {
    let manifest = manifest.display().to_string();
    cluster
        .kubectl(&[
            "apply",
            "--server-side",
            "--force-conflicts",
            "-f",
            &manifest,
        ])
        .await?;
    let container = json!({
        "name": "manager", "image": image, "imagePullPolicy": "IfNotPresent",
        "env": [{"name": "OPERATOR_IMAGE_NAME", "value": image}],
        // Orlop's operator has no limit of its CPU either.
        "resources": {"limits": {"cpu": null, "memory": "512Mi"}},
    });
    let patch = json!({"spec": {"template": {"spec": {"containers": [container]}}}}).to_string();
    cluster
        .kubectl(&[&["patch", "--patch", &patch], &DEPLOYMENT[..]].concat())
        .await?;
    let wait = ["rollout", "status", "--timeout=110s"];
    cluster
        .kubectl(&[&wait, &DEPLOYMENT[..]].concat())
        .await
        .map(drop)
}

pub(super) async fn remove(cluster: &Cluster, manifest: &Path) -> Result<()> {
    let manifest = manifest.display().to_string();
    let delete = [
        "delete",
        "--ignore-not-found",
        "--wait=false",
        "-f",
        &manifest,
    ];
    cluster.kubectl(&delete).await.map(drop)
}
