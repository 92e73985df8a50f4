//! The same edge for every tool. The other tools have none, so they get a copy of the edge that
//! Orlop creates.

use anyhow::{Context as _, Result};
use k8s_openapi::api::{
    apps::v1::Deployment,
    core::v1::{ConfigMap, Service},
};
use orlop_suites::TestNamespace;
use serde_json::json;

use super::app::App;

/// Copies the edge of Orlop's application to the application of another tool.
pub(super) async fn copy(orlop: &TestNamespace, app: &App) -> Result<()> {
    let name = app.edge();
    let deployment = orlop.api::<Deployment>().get(&name).await?.spec;
    let deployment = deployment.context("the edge has no spec")?;
    let mut pod = deployment.template.spec.context("its pods have no spec")?;
    let mut volumes = pod.volumes.iter().flatten();
    let config_name = volumes.find_map(|it| Some(it.config_map.as_ref()?.name.clone()));
    let config_name = config_name.context("its pods have no ConfigMap")?;
    let config = orlop.api::<ConfigMap>().get(&config_name).await?.data;
    let config = serde_json::to_string(&config.context("the edge has no configuration")?)?;
    let config = config.replace(
        &format!(".{}.svc", orlop.name()),
        &format!(".{}.svc", app.namespace.name()),
    );
    let config: serde_json::Value = serde_json::from_str(&config)?;

    // The constraints select Orlop's labels.
    pod.topology_spread_constraints = None;
    let service = orlop.api::<Service>().get(&name).await?.spec;
    let ports = service.context("its Service has no spec")?.ports;

    let labels = json!({"app": name});
    for object in [
        json!({
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": config_name},
            "data": config,
        }),
        json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
            "spec": {
                "replicas": deployment.replicas,
                "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": pod},
            },
        }),
        json!({
            "apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"selector": labels, "ports": ports},
        }),
    ] {
        app.namespace.apply(&object).await?;
    }
    Ok(())
}
