//! The collector of the chart, and its targets beside OpenSearch.

use std::{
    env, fs,
    net::SocketAddr,
    path::PathBuf,
    sync::{Arc, OnceLock},
};

use anyhow::{Context as _, Result, ensure};
use axum::Router;
use http::{HeaderMap, StatusCode, header::AUTHORIZATION};
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt as _};
use orlop_suites::{
    Cluster, OPERATOR_NAMESPACE, TestNamespace, WAIT_MAX, eventually, free_address_at, repository,
};
use serde_json::{Value, json};
use tokio::process::Child;

use super::opensearch::OpenSearch;
use crate::tools::{Scratch, prepared};

const CREDENTIALS: &str = "ApiKey a2V5";

/// The DaemonSet in the namespace of a test. It reads that namespace and the operator's.
pub(super) struct Collector<'a> {
    namespace: &'a TestNamespace,
    name: String,
}

impl<'a> Collector<'a> {
    /// `values` are those below `collector`.
    pub(super) async fn install(namespace: &'a TestNamespace, mut values: Value) -> Result<Self> {
        let (cluster, name) = (&namespace.cluster, namespace.name());
        let privileged = "pod-security.kubernetes.io/enforce=privileged";
        let label = ["label", "--overwrite", "namespace", name, privileged];
        cluster.kubectl(&label).await?;
        values["image"] = env::var("ORLOP_COLLECTOR_IMAGE")?.into();
        let objects = rendered(cluster, name, values).await?;
        let collector = Self {
            namespace,
            name: format!("orlop-{name}-collector"),
        };
        collector.apply(objects).await?;
        collector.is_ready().await?;
        Ok(collector)
    }

    async fn apply(&self, mut objects: Vec<Value>) -> Result<()> {
        let (cluster, name) = (&self.namespace.cluster, self.namespace.name());
        // The roles are deleted with the namespace.
        let uid = Api::<Namespace>::all(cluster.client())
            .get(name)
            .await?
            .uid();
        let owner = json!({"apiVersion": "v1", "kind": "Namespace", "name": name, "uid": uid});
        for object in &mut objects {
            object["metadata"]["ownerReferences"] = json!([owner]);
            if object["kind"] == "DaemonSet" {
                self.use_folders_of_local_nodes(&mut object["spec"]["template"]["spec"]);
            }
        }
        let scratch = Scratch::new(&self.name)?;
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        let file = scratch.path("objects.json").display().to_string();
        fs::write(&file, list.to_string())?;
        cluster.kubectl(&["apply", "-f", &file]).await.map(drop)
    }

    /// The local nodes share one file system, and each has a folder in it.
    fn use_folders_of_local_nodes(&self, pod: &mut Value) {
        for (index, folder) in ["pod-logs", &self.name].into_iter().enumerate() {
            pod["volumes"][index]["hostPath"]["path"] = json!(self.nodes());
            let mount = &mut pod["containers"][0]["volumeMounts"][index];
            mount["subPathExpr"] = format!("$(NODE_NAME)/{folder}").into();
        }
    }

    fn nodes(&self) -> PathBuf {
        self.namespace.cluster.kubeconfig().with_file_name("nodes")
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}:4318", self.name)
    }

    pub(super) async fn restart(&self) -> Result<()> {
        self.rollout("restart", &[]).await?;
        self.is_ready().await
    }

    async fn is_ready(&self) -> Result<()> {
        let timeout = format!("--timeout={}s", WAIT_MAX.as_secs());
        self.rollout("status", &[&timeout]).await
    }

    async fn rollout(&self, verb: &str, options: &[&str]) -> Result<()> {
        let command = [
            "rollout",
            verb,
            "daemonset",
            &self.name,
            "-n",
            self.namespace.name(),
        ];
        let command = [&command[..], options].concat();
        self.namespace.cluster.kubectl(&command).await.map(drop)
    }

    /// Whether a kubelet has renamed the log of a container `web` in the namespace.
    pub(super) fn has_rotated_file(&self) -> Result<bool> {
        for node in fs::read_dir(self.nodes())? {
            for pod in fs::read_dir(node?.path().join("pod-logs"))? {
                let pod = pod?;
                let is_own = pod
                    .file_name()
                    .to_string_lossy()
                    .starts_with(self.namespace.name());
                let files = fs::read_dir(pod.path().join("web"));
                if is_own && files.is_ok_and(|files| files.count() > 1) {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }
}

/// The objects of a collector in a namespace. `values` are those below `collector`.
pub(super) async fn rendered(
    cluster: &Cluster,
    namespace: &str,
    mut values: Value,
) -> Result<Vec<Value>> {
    values["enabled"] = true.into();
    values["namespace"] = namespace.into();
    let chart = repository("charts/orlop").display().to_string();
    let template = [
        "template",
        &format!("orlop-{namespace}"),
        &chart,
        &format!("--namespace={OPERATOR_NAMESPACE}"),
        "--kube-version=1.36.0",
        "--show-only=templates/collector.yaml",
        &format!("--set-json=collector={values}"),
        &format!("--set=operator.watchNamespaces={{{namespace}}}"),
    ];
    let text = cluster.helm(&template).await?;
    Ok(serde_saphyr::from_multiple(&text)?)
}

/// Another collector, which stores in OpenSearch what it gets by OTLP.
pub(super) struct OtlpTarget {
    address: SocketAddr,
    scratch: Scratch,
}

impl OtlpTarget {
    pub(super) const LOGS: &'static str = "otlp-logs";

    pub(super) fn new(namespace: &TestNamespace) -> Result<Self> {
        Ok(Self {
            address: free_address_at(namespace.cluster.address()?)?,
            scratch: Scratch::new(&format!("{}-otlp", namespace.name()))?,
        })
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// The process ends when the result is dropped.
    pub(super) fn start(&self, search: &OpenSearch) -> Result<Child> {
        let pipeline = json!({"receivers": ["otlp"], "exporters": ["opensearch"]});
        let config = json!({
            "receivers": {"otlp": {"protocols": {"http": {"endpoint": self.address}}}},
            "exporters": {"opensearch": {
                "http": {"endpoint": search.url()},
                "logs_index": Self::LOGS,
                "traces_index": "otlp-traces",
                "sending_queue": {"num_consumers": 1},
            }},
            "service": {
                "telemetry": {"metrics": {"level": "none"}},
                "pipelines": {"logs": pipeline, "traces": pipeline},
            },
        });
        fs::write(self.scratch.path("config.yaml"), config.to_string())?;
        let mut command = self.scratch.command(prepared("ORLOP_COLLECTOR")?);
        Ok(command.arg("--config=file:config.yaml").spawn()?)
    }
}

/// A server that records the credentials of a request and refuses it.
pub(super) struct RefusingServer {
    address: SocketAddr,
    received: Arc<OnceLock<HeaderMap>>,
}

impl RefusingServer {
    const SECRET: &'static str = "credentials";

    pub(super) async fn start(namespace: &TestNamespace) -> Result<Self> {
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"name": Self::SECRET},
            "stringData": {"authorization": CREDENTIALS},
        });
        namespace.apply(&secret).await?;
        let listener = tokio::net::TcpListener::bind((namespace.cluster.address()?, 0)).await?;
        let (address, received) = (listener.local_addr()?, Arc::new(OnceLock::new()));
        let first = Arc::clone(&received);
        let refuse = async move |headers: HeaderMap| {
            first.get_or_init(|| headers);
            StatusCode::UNAUTHORIZED
        };
        // The task ends with the test.
        tokio::spawn(axum::serve(listener, Router::new().fallback(refuse)).into_future());
        Ok(Self { address, received })
    }

    pub(super) fn as_target(&self) -> Value {
        json!({"url": format!("http://{}", self.address), "authorizationSecret": Self::SECRET})
    }

    pub(super) async fn has_got_credentials(&self) -> Result<()> {
        eventually(WAIT_MAX, "the server gets a request", async || {
            let headers = self.received.get().context("it has got none")?;
            let sent = headers.get(AUTHORIZATION);
            ensure!(sent.is_some_and(|it| it == CREDENTIALS), "{headers:?}");
            Ok(())
        })
        .await
    }
}
