//! `examples/environments` with each of its three tools. Its namespaces have fixed names, so these tests
//! cannot run side by side.

use anyhow::{Result, ensure};
use http::Request;
use k8s_openapi::api::core::v1::Service;
use kube::Api;
use orlop_crds::{AppPlatform, AppService, DatabaseTier};
use orlop_suites::{Cluster, WAIT_MAX, eventually, in_namespace, readiness, send};
use serde_json::json;

use super::{argocd::ArgoCd, repository, terraform::Tofu};

const EXAMPLE: &str = "examples/environments";
/// Each environment with the replicas, the standbys and the backups that its README names.
const ENVIRONMENTS: [(&str, Option<i32>, Option<i32>, bool); 3] = [
    ("dev", None, None, false),
    ("staging", Some(2), None, true),
    ("production", Some(3), Some(1), true),
];
const NAMESPACES: [&str; 3] = ["notes-dev", "notes-staging", "notes-production"];

#[tokio::test]
#[ignore = "cargo xtask soak delivery"]
async fn the_example_runs_with_kustomize() -> Result<()> {
    let cluster = &Cluster::connect().await?;
    runs(cluster, async || {
        apply_environments(cluster).await?;
        for (name, ..) in ENVIRONMENTS {
            cluster
                .kubectl(&["apply", "-k", &path(&format!("overlays/{name}"))])
                .await?;
        }
        Ok(())
    })
    .await
}

#[tokio::test]
#[ignore = "cargo xtask soak delivery"]
async fn the_example_runs_with_an_application_set() -> Result<()> {
    in_namespace("argocd-set", async |namespace| {
        runs(&namespace.cluster, async || {
            apply_environments(&namespace.cluster).await?;
            let argo = ArgoCd::start(namespace).await?;
            argo.deliver_set(EXAMPLE, &NAMESPACES).await
        })
        .await
    })
    .await
}

#[tokio::test]
#[ignore = "cargo xtask soak delivery"]
async fn the_example_runs_with_terraform() -> Result<()> {
    in_namespace("tofu-environments", async |namespace| {
        runs(&namespace.cluster, async || {
            let folder = format!("../../{EXAMPLE}/terraform");
            Tofu::example(namespace, &folder).await?.apply().await
        })
        .await
    })
    .await
}

fn path(file: &str) -> String {
    repository(EXAMPLE).join(file).display().to_string()
}

async fn apply_environments(cluster: &Cluster) -> Result<()> {
    let file = path("environments.yaml");
    cluster.kubectl(&["apply", "-f", &file]).await?;
    cluster
        .kubectl(&["wait", "--for=condition=Ready", "-f", &file])
        .await
        .map(drop)
}

/// Delivers the example, checks it, and removes it as its README does.
async fn runs(cluster: &Cluster, deliver: impl AsyncFnOnce() -> Result<()>) -> Result<()> {
    let outcome = async {
        Box::pin(deliver()).await?;
        has_the_defaults(cluster).await
    }
    .await;
    cluster
        .kubectl(&[
            "delete",
            "--ignore-not-found",
            "-f",
            &path("environments.yaml"),
        ])
        .await?;
    let delete = ["delete", "--ignore-not-found", "namespace"];
    cluster
        .kubectl(&[&delete[..], &NAMESPACES].concat())
        .await?;
    outcome
}

async fn has_the_defaults(cluster: &Cluster) -> Result<()> {
    for ((_, replicas, standbys, has_backup), namespace) in ENVIRONMENTS.into_iter().zip(NAMESPACES)
    {
        eventually(WAIT_MAX, format!("{namespace} stores a note"), async || {
            let application: AppPlatform = Api::namespaced(cluster.client(), namespace)
                .get("notes")
                .await?;
            let state = readiness(&application)?;
            ensure!(state.ready, "{state}");
            let edge: Service = Api::namespaced(cluster.client(), namespace)
                .get("notes-edge")
                .await?;
            let address = edge.spec.and_then(|it| it.cluster_ip).unwrap_or_default();
            let request = Request::post("/api/notes").header("content-type", "application/json");
            let request = request.body(json!({"text": namespace}).to_string())?;
            let response = send(format!("{address}:80").parse()?, request).await?;
            ensure!(response.status == 201, "{}", response.body);
            Ok(())
        })
        .await?;
        let api: AppService = Api::namespaced(cluster.client(), namespace)
            .get("notes-api")
            .await?;
        let database: DatabaseTier = Api::namespaced(cluster.client(), namespace)
            .get("notes-db")
            .await?;
        let found = (
            api.spec.template.replicas,
            database.spec.postgres.and_then(|it| it.standbys),
            database.spec.backup.is_some(),
        );
        ensure!(
            found == (replicas, standbys, has_backup),
            "{namespace}: {found:?}"
        );
    }
    println!("{}", cluster.orlop_succeeds(&["env"]).await?);
    Ok(())
}
