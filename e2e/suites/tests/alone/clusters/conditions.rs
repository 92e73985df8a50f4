//! How the cluster of a test differs from the usual one, and what a user does about it.

use std::env;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::{
    core::v1::{Node, Pod, Secret},
    storage::v1::StorageClass,
};
use kube::{
    Api, ResourceExt as _,
    api::{ListParams, PostParams},
};
use orlop_suites::{OPERATOR_NAMESPACE, TestNamespace, WAIT_MAX, ZONE, wait_for_reason};
use serde_json::{Value, json};

/// Variable in which `cargo xtask soak clusters` names the condition.
const CONDITION: &str = "ORLOP_CLUSTER_CONDITION";
/// The Secret that the installation has created for a private registry.
const PULL_SECRET: &str = "orlop-registry";

pub(super) struct Condition(String);

impl Condition {
    pub(super) fn of_soak() -> Result<Self> {
        let name = env::var(CONDITION).context("run this test with `cargo xtask soak clusters`")?;
        Ok(Self(name))
    }

    pub(super) fn usual() -> Self {
        Self(String::new())
    }

    pub(super) fn is(&self, name: &str) -> bool {
        self.0 == name
    }

    /// Starts the application as its user would, and returns the manifest that has become ready.
    /// `orlop doctor` must name each step that is necessary.
    pub(super) async fn start(
        &self,
        namespace: &TestNamespace,
        mut manifest: Value,
    ) -> Result<Value> {
        match self.0.as_str() {
            "dual-stack" => manifest["spec"]["edge"]["dualStack"] = json!(true),
            "deny-all" => {
                isolate(namespace).await?;
                manifest["spec"]["isolated"] = json!(true);
            }
            "private-registry" => manifest = log_in(namespace, &manifest).await?,
            "no-default-storage-class" => name_class(namespace, &mut manifest).await?,
            _ => (),
        }
        namespace.start(&manifest).await?;
        let doctor = ["doctor", "--namespace", namespace.name()];
        println!("{}", namespace.cluster.orlop_succeeds(&doctor).await?);
        self.holds(namespace).await?;
        Ok(manifest)
    }

    /// Checks that the cluster has the condition, so that no test passes without it.
    async fn holds(&self, namespace: &TestNamespace) -> Result<()> {
        let all = ListParams::default();
        let nodes = Api::<Node>::all(namespace.client()).list(&all).await?.items;
        for pod in namespace.api::<Pod>().list(&all).await? {
            let value = json!(pod);
            let text = |pointer| {
                value
                    .pointer(pointer)
                    .and_then(Value::as_str)
                    .unwrap_or_default()
            };
            let users = [
                "/spec/securityContext/runAsUser",
                "/spec/containers/0/securityContext/runAsUser",
            ];
            let user = users
                .into_iter()
                .filter_map(|it| value.pointer(it)?.as_i64())
                .max();
            let holds = match self.0.as_str() {
                "one-node" => nodes.len() == 1 && !nodes[0].labels().contains_key(ZONE),
                "kubernetes-1.33" => !pod.labels().contains_key(ZONE),
                "assigned-users" => user > Some(1_000_000_000),
                "ipv6" => !value["status"]["podIPs"].to_string().contains('.'),
                "private-registry" => {
                    !text("/spec/containers/0/image").starts_with("orlop.dev/")
                        && text("/spec/imagePullSecrets/0/name") == PULL_SECRET
                }
                _ => true,
            };
            ensure!(holds, "the cluster is not like '{}': {value:#}", self.0);
        }
        Ok(())
    }
}

async fn doctor_says(namespace: &TestNamespace, words: &str) -> Result<()> {
    let doctor = ["doctor", "--namespace", namespace.name()];
    let report = namespace.cluster.orlop(&doctor).await?;
    ensure!(
        report.contains(words),
        "`orlop doctor` does not say '{words}': {report}"
    );
    Ok(())
}

/// Denies all traffic of the application and of the operator, as the administrator of a shared cluster does.
async fn isolate(namespace: &TestNamespace) -> Result<()> {
    let file = orlop_suites::repository("e2e/suites/fixtures/deny-all.yaml");
    for name in [OPERATOR_NAMESPACE, namespace.name()] {
        let apply = [
            "apply",
            "--namespace",
            name,
            "--filename",
            &file.to_string_lossy(),
        ];
        namespace.cluster.kubectl(&apply).await?;
    }
    doctor_says(namespace, "isolated: true").await?;
    // The tests connect to a database, with addresses of the nodes' network.
    let host = namespace.cluster.address()?.to_string();
    let (network, _) = host.rsplit_once('.').context("the cluster has no IPv4")?;
    let rule = json!({
        "from": [{"ipBlock": {"cidr": format!("{network}.0/24")}}],
        "ports": [{"port": 5432}],
    });
    let components = json!({"key": "app.kubernetes.io/name", "operator": "In", "values": ["db"]});
    let policy = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "tests"},
        "spec": {"podSelector": {"matchExpressions": [components]}, "ingress": [rule]},
    });
    namespace.apply(&policy).await.map(drop)
}

/// Copies the pull Secret into the namespace, and takes the manifest's images from the registry.
async fn log_in(namespace: &TestNamespace, manifest: &Value) -> Result<Value> {
    doctor_says(namespace, &format!("lacks the pull Secret {PULL_SECRET}")).await?;
    let of_operator = Api::<Secret>::namespaced(namespace.client(), OPERATOR_NAMESPACE);
    let mut secret = of_operator.get(PULL_SECRET).await?;
    secret.metadata = serde_json::from_value(json!({"name": PULL_SECRET}))?;
    namespace
        .api()
        .create(&PostParams::default(), &secret)
        .await?;
    let config = secret.data.unwrap_or_default().into_values().next();
    let config: Value = serde_json::from_slice(&config.context("the Secret is empty")?.0)?;
    let registry = config["auths"].as_object().and_then(|it| it.keys().next());
    let prefix = format!(
        "{}/fixture-",
        registry.context("the Secret names no registry")?
    );
    Ok(serde_json::from_str(
        &manifest.to_string().replace("orlop.dev/fixture-", &prefix),
    )?)
}

/// The user learns of the missing class when the application waits for its volumes.
async fn name_class(namespace: &TestNamespace, manifest: &mut Value) -> Result<()> {
    doctor_says(namespace, "no class is the default").await?;
    namespace.apply(manifest).await?;
    wait_for_reason(
        namespace,
        manifest,
        "VolumePending",
        &["storageClassName"],
        WAIT_MAX,
    )
    .await?;
    let classes = Api::<StorageClass>::all(namespace.client());
    let class = classes.list(&ListParams::default()).await?.items.pop();
    let class = json!(class.context("there is no class")?.name_any());
    for list in ["databases", "caches", "brokers"] {
        for component in manifest["spec"][list].as_array_mut().into_iter().flatten() {
            for engine in ["postgres", "valkey", "rabbitmq", "kafka"] {
                if let Some(engine) = component.get_mut(engine) {
                    engine["storageClassName"] = class.clone();
                }
            }
        }
    }
    for service in manifest["spec"]["services"]
        .as_array_mut()
        .into_iter()
        .flatten()
    {
        if let Some(claim) = service.pointer_mut("/volumes/0/claim") {
            claim["storageClassName"] = class.clone();
        }
    }
    Ok(())
}
