//! A namespace for one test.

use std::{
    collections::BTreeMap,
    net::{IpAddr, SocketAddr},
    panic::AssertUnwindSafe,
    path::Path,
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use futures::FutureExt as _;
use k8s_openapi::{
    NamespaceResourceScope,
    api::core::v1::{Namespace, Pod, Service},
};
use kube::{
    Api, Client, Resource, ResourceExt as _,
    api::{DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams},
    core::GroupVersionKind,
    discovery,
};
use serde_json::{Value, json};
use tokio::{net::TcpStream, time::timeout};

use crate::{Cluster, WAIT_MAX, eventually, failure, ready_object};

/// Prefix of the names of all test namespaces.
pub const NAMESPACE_PREFIX: &str = "suite-";
/// Label with the id of the process that uses the namespace.
const PROCESS: &str = "suites.test/process";
/// Field manager of a developer who applies a manifest.
pub const DEVELOPER: &str = "developer";
/// Time that pods of a deleted namespace get to stop. Nothing uses them any more.
const GRACE_SECS: u32 = 1;

/// A namespace with the strictest Pod Security.
#[derive(Clone)]
pub struct TestNamespace {
    pub cluster: Cluster,
    name: String,
}

/// Runs `test` in a new namespace and deletes the namespace afterwards, also after a panic.
///
/// # Errors
/// When the test fails. The error holds the state of the namespace.
pub async fn in_namespace(
    name: &str,
    test: impl AsyncFnOnce(&TestNamespace) -> Result<()>,
) -> Result<()> {
    let cluster = Cluster::connect().await?;
    delete_abandoned(&cluster).await?;
    let namespace = TestNamespace::create(cluster, name).await?;
    println!("namespace: {}", namespace.name);
    let outcome = AssertUnwindSafe(test(&namespace)).catch_unwind().await;
    // Before the cleanup, during which the runner may end the test.
    if let Ok(Err(error)) = &outcome {
        println!("{}", failure::line(error));
    }
    let state = match outcome {
        Ok(Ok(())) => None,
        _ => Some(namespace.describe().await),
    };
    let deleted = namespace.delete().await;
    match (outcome, state) {
        (Ok(_), None) => deleted.inspect_err(|error| println!("{}", failure::line(error))),
        (Ok(result), Some(state)) => result.context(state),
        (Err(panic), state) => {
            println!("{}", state.unwrap_or_default());
            std::panic::resume_unwind(panic)
        }
    }
}

/// Deletes the namespaces of processes that were ended before they could do it.
async fn delete_abandoned(cluster: &Cluster) -> Result<()> {
    let namespaces = Api::<Namespace>::all(cluster.client());
    let of_tests = ListParams::default().labels(PROCESS);
    for namespace in namespaces.list(&of_tests).await? {
        let process = namespace.labels().get(PROCESS);
        let is_in_use = process.is_some_and(|id| Path::new("/proc").join(id).exists());
        if !is_in_use && namespace.metadata.deletion_timestamp.is_none() {
            let name = namespace.name_any();
            println!("deleting namespace {name}, whose test was ended");
            let cluster = cluster.clone();
            TestNamespace { cluster, name }.begin_deletion().await?;
        }
    }
    Ok(())
}

impl TestNamespace {
    async fn create(cluster: Cluster, name: &str) -> Result<Self> {
        let namespace: Namespace = serde_json::from_value(json!({
            "metadata": {
                "generateName": format!("{NAMESPACE_PREFIX}{name}-"),
                "labels": {
                    "pod-security.kubernetes.io/enforce": "restricted",
                    PROCESS: std::process::id().to_string(),
                },
            },
        }))?;
        let created = Api::<Namespace>::all(cluster.client())
            .create(&PostParams::default(), &namespace)
            .await
            .context("failed to create the test's namespace")?;
        let name = created.name_any();
        Ok(Self { cluster, name })
    }

    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    #[must_use]
    pub fn client(&self) -> Client {
        self.cluster.client()
    }

    /// Objects of one kind in this namespace.
    #[must_use]
    pub fn api<K>(&self) -> Api<K>
    where
        K: Resource<Scope = NamespaceResourceScope>,
        K::DynamicType: Default,
    {
        Api::namespaced(self.client(), &self.name)
    }

    /// API for the kind of a manifest, and the manifest as an object.
    ///
    /// # Errors
    /// When the API server does not know the kind.
    pub async fn api_of(&self, manifest: &Value) -> Result<(Api<DynamicObject>, DynamicObject)> {
        let object: DynamicObject = serde_json::from_value(manifest.clone())?;
        let types = object
            .types
            .as_ref()
            .context("the manifest has no `kind`")?;
        let kind = GroupVersionKind::try_from(types)?;
        let (resource, _) = discovery::pinned_kind(&self.client(), &kind).await?;
        let api = Api::namespaced_with(self.client(), &self.name, &resource);
        Ok((api, object))
    }

    /// Applies a manifest by server-side apply, as a developer.
    ///
    /// # Errors
    /// When the API server rejects it.
    pub async fn apply(&self, manifest: &Value) -> Result<DynamicObject> {
        let (api, object) = self.api_of(manifest).await?;
        let name = object.name_any();
        let parameters = PatchParams::apply(DEVELOPER).force();
        api.patch(&name, &parameters, &Patch::Apply(manifest))
            .await
            .with_context(|| format!("failed to apply {name}"))
    }

    /// Applies a manifest and waits until the object is ready.
    ///
    /// # Errors
    /// When the API server rejects it, or the object is not ready in time.
    pub async fn start(&self, manifest: &Value) -> Result<DynamicObject> {
        self.apply(manifest).await?;
        ready_object(self, manifest, WAIT_MAX).await
    }

    /// Runs kubectl in the namespace and returns its output. No argument of `command` contains a space.
    ///
    /// # Errors
    /// When it fails. The error holds what it printed to standard error.
    pub async fn kubectl(&self, command: &str) -> Result<String> {
        let arguments = ["--namespace", self.name()]
            .into_iter()
            .chain(command.split(' '));
        self.cluster.kubectl(&arguments.collect::<Vec<_>>()).await
    }

    /// Runs a program in a pod and returns its output.
    ///
    /// # Errors
    /// When it fails. The error holds what it printed to standard error.
    pub async fn exec(&self, pod: &str, command: &[&str]) -> Result<String> {
        let exec = ["exec", "--namespace", self.name(), pod, "--"];
        self.cluster.kubectl(&[&exec, command].concat()).await
    }

    /// The ids of the containers of each selected pod, by the pod's name. Every restart changes one of them.
    ///
    /// # Errors
    /// When one of these pods does not run.
    pub async fn containers(&self, selection: &ListParams) -> Result<BTreeMap<String, String>> {
        let container = |pod: Pod| {
            let name = pod.name_any();
            let containers = pod.status.and_then(|status| status.container_statuses);
            let ids = containers
                .into_iter()
                .flatten()
                .map(|container| container.container_id);
            let ids = ids
                .collect::<Option<Vec<_>>>()
                .filter(|ids| !ids.is_empty());
            let ids = ids.with_context(|| format!("{name} does not run"))?;
            Ok((name, ids.join(" ")))
        };
        let pods = self.api::<Pod>().list(selection).await?.into_iter();
        let staying = pods.filter(|pod| pod.metadata.deletion_timestamp.is_none());
        staying.map(container).collect()
    }

    /// Cluster IP of a Service. This machine has a route to it.
    ///
    /// # Errors
    /// When there is no such Service.
    pub async fn service_ip(&self, service: &str) -> Result<IpAddr> {
        let spec = self.api::<Service>().get(service).await?.spec;
        let address = spec.and_then(|spec| spec.cluster_ip);
        let address = address.with_context(|| format!("Service {service} has no address"))?;
        Ok(address.parse()?)
    }

    /// Address of the edge of an AppPlatform, as soon as it accepts connections. A node may learn
    /// the address after the application is ready.
    ///
    /// # Errors
    /// When it has no edge, or the edge accepts no connection.
    pub async fn edge_address(&self, platform: &str) -> Result<SocketAddr> {
        let address = self.service_ip(&format!("{platform}-edge")).await?;
        let address = SocketAddr::new(address, 80);
        eventually(WAIT_MAX, "the edge accepts connections", async || {
            timeout(Duration::from_secs(2), TcpStream::connect(address)).await??;
            Ok(address)
        })
        .await
    }

    /// Deletes the namespace and waits until nothing of it is left.
    ///
    /// # Errors
    /// When something is left.
    pub async fn delete_completely(&self) -> Result<()> {
        self.delete().await?;
        let namespaces = Api::<Namespace>::all(self.client());
        eventually(WAIT_MAX, "the namespace is gone", async || {
            let left = namespaces.get_opt(&self.name).await?;
            ensure!(left.is_none(), "it is still there: {left:?}");
            Ok(())
        })
        .await
    }

    /// Deletes the namespace and waits until its pods have ended. Kubernetes removes the other
    /// objects in the background.
    async fn delete(&self) -> Result<()> {
        self.begin_deletion().await?;
        self.no_pod_is_left().await
    }

    /// Waits until the namespace has no pods.
    ///
    /// # Errors
    /// When this takes too long.
    pub async fn no_pod_is_left(&self) -> Result<()> {
        let pods = self.api::<Pod>();
        eventually(WAIT_MAX, "the test's pods have ended", async || {
            let left = pods.list(&ListParams::default()).await?.items.len();
            ensure!(left == 0, "{left} pods are left");
            Ok(())
        })
        .await
    }

    async fn begin_deletion(&self) -> Result<()> {
        let namespaces = Api::<Namespace>::all(self.client());
        let deletion = namespaces
            .delete(&self.name, &DeleteParams::default())
            .await;
        match deletion {
            // It is gone, or is being deleted.
            Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => (),
            deletion => {
                deletion.with_context(|| format!("failed to delete namespace {}", self.name))?;
            }
        }
        let quickly = DeleteParams::default().grace_period(GRACE_SECS);
        let pods = self.api::<Pod>();
        pods.delete_collection(&quickly, &ListParams::default())
            .await
            .with_context(|| format!("failed to end the pods of {}", self.name))?;
        Ok(())
    }
}
