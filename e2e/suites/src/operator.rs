//! The operator in the cluster.

use std::{
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::{
    Api, ResourceExt as _,
    api::{DeleteParams, ListParams, Patch, PatchParams},
};
use serde_json::json;

use crate::{
    Cluster, Metrics, WAIT_MAX, eventually, get,
    process::{self, Memory},
};

/// Namespace in which the chart is installed.
pub const OPERATOR_NAMESPACE: &str = "orlop-system";
pub(crate) const PODS: &str = "app.kubernetes.io/name=orlop-operator";
const METRICS_PORT: u16 = 8080;
/// Time from a container's start until its id is in the pod's status.
const STATUS_WITHIN: Duration = Duration::from_secs(20);

/// The operator that the chart has installed.
#[derive(Clone)]
pub struct Operator {
    pods: Api<Pod>,
    /// Label selector of its pods.
    selector: String,
}

impl Operator {
    /// The main operator.
    #[must_use]
    pub fn of(cluster: &Cluster) -> Self {
        Self::instance(cluster, "orlop")
    }

    /// The operator with this name in `operator.additional` of the chart.
    #[must_use]
    pub fn additional(cluster: &Cluster, name: &str) -> Self {
        Self::instance(cluster, &format!("orlop.{name}"))
    }

    fn instance(cluster: &Cluster, instance: &str) -> Self {
        Self {
            pods: Api::namespaced(cluster.client(), OPERATOR_NAMESPACE),
            selector: format!("{PODS},app.kubernetes.io/instance={instance}"),
        }
    }

    /// Name of its user in the audit log.
    ///
    /// # Errors
    /// When it has no pod.
    pub async fn user(&self) -> Result<String> {
        let spec = self.pod().await?.spec.context("the pod has no spec")?;
        let account = spec.service_account_name;
        let account = account.context("the pod has no service account")?;
        Ok(format!(
            "system:serviceaccount:{OPERATOR_NAMESPACE}:{account}"
        ))
    }

    /// # Errors
    /// When it does not respond.
    pub async fn metrics(&self) -> Result<Metrics> {
        let status = self.pod().await?.status.context("the pod has no status")?;
        let address = status.pod_ip.context("the pod has no address")?;
        let address: IpAddr = address.parse()?;
        metrics((address, METRICS_PORT).into()).await
    }

    /// Waits until it holds the Lease.
    ///
    /// # Errors
    /// When it does not hold it in time.
    pub async fn leads(&self) -> Result<()> {
        eventually(WAIT_MAX, "the operator leads", async || {
            ensure_leads(&self.metrics().await?)
        })
        .await
    }

    /// Kills its process. The kubelet restarts the container at once the first time only, so later
    /// kills delete the pod too, as the loss of its node would.
    ///
    /// # Errors
    /// When it does not run.
    pub async fn kill(&self) -> Result<()> {
        let pod = self.pod().await?;
        // After a restart the container responds before the pod's status has its id.
        let killed = "the operator's process is killed";
        eventually(STATUS_WITHIN, killed, async || {
            process::kill(&self.pod().await?)
        })
        .await?;
        let status = pod.status.as_ref();
        let containers = status.and_then(|status| status.container_statuses.as_ref());
        let containers = containers.into_iter().flatten();
        if containers.map(|it| it.restart_count).sum::<i32>() > 0 {
            let at_once = DeleteParams::default().grace_period(0);
            self.pods.delete(&pod.name_any(), &at_once).await?;
        }
        Ok(())
    }

    /// Replaces its pod, and waits until the new one leads.
    ///
    /// # Errors
    /// When this takes too long.
    pub async fn restart(&self) -> Result<()> {
        let name = self.pod().await?.name_any();
        self.pods.delete(&name, &DeleteParams::default()).await?;
        self.leads().await
    }

    /// The id of its running container, which changes with each restart.
    ///
    /// # Errors
    /// When it does not run.
    pub async fn container(&self) -> Result<String> {
        let status = self.pod().await?.status;
        let containers = status.and_then(|status| status.container_statuses);
        let mut containers = containers.into_iter().flatten();
        let running = containers.find(|container| container.started == Some(true));
        let id = running.and_then(|container| container.container_id);
        id.context("the operator's container does not run")
    }

    /// # Errors
    /// When it does not run.
    pub async fn memory(&self) -> Result<Memory> {
        process::memory(&self.pod().await?)
    }

    /// Changes the limit of its memory in place, so that the process continues with what it has.
    ///
    /// # Errors
    /// When the API server refuses the limit, for example because it is below the request.
    pub async fn limit_memory(&self, bytes: f64) -> Result<()> {
        let resources = json!({"limits": {"memory": format!("{:.0}Mi", bytes / 1_048_576.0)}});
        let patch = json!({"spec": {"containers": [{"name": "operator", "resources": resources}]}});
        let (pod, patch) = (self.pod().await?.name_any(), Patch::Strategic(patch));
        let params = PatchParams::default();
        self.pods.patch_resize(&pod, &params, &patch).await?;
        Ok(())
    }

    /// Newest pod that is not being deleted.
    async fn pod(&self) -> Result<Pod> {
        let pods = self
            .pods
            .list(&ListParams::default().labels(&self.selector))
            .await?;
        pods.into_iter()
            .filter(|pod| pod.metadata.deletion_timestamp.is_none())
            .max_by_key(|pod| pod.metadata.creation_timestamp.clone())
            .context("the operator has no pod; install it with `cargo xtask up`")
    }
}

/// Metrics of the operator at an address.
pub(crate) async fn metrics(address: SocketAddr) -> Result<Metrics> {
    let response = get(address, "/metrics").await?;
    let status = response.status;
    ensure!(status.is_success(), "the operator responds with {status}");
    Ok(Metrics::parse(response.body))
}

pub(crate) fn ensure_leads(metrics: &Metrics) -> Result<()> {
    let is_leader = metrics.sum("leader_election_master_status") > 0.5;
    ensure!(is_leader, "the operator does not hold the Lease");
    Ok(())
}
