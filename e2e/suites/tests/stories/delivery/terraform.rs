//! The examples and modules in `terraform`, with OpenTofu.

use std::{fs, time::Duration};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::apps::v1::Deployment;
use kube::ResourceExt as _;
use orlop_crds::AppPlatform;
use orlop_suites::{
    EmptyRegistry, OPERATOR_NAMESPACE, TestNamespace, document, fixture, in_namespace, readiness,
    with,
};
use serde_json::{Value, json};

use super::{Scratch, prepared, repository, volume_claims};

/// Longer than the modules wait.
const TOFU_WITHIN: Duration = Duration::from_mins(15);

#[tokio::test]
#[ignore = "cargo xtask soak delivery"]
async fn an_application_from_variables_is_changed_restored_and_destroyed() -> Result<()> {
    in_namespace("tofu-variables", async |namespace| {
        let tofu = Tofu::example(namespace, "from-variables").await?;
        tofu.apply().await?;
        let first = ready(namespace, "notes").await?;

        tofu.write("changed.auto.tfvars.json", &json!({"revision": "2"}))?;
        tofu.apply().await?;
        let second = ready(namespace, "notes").await?;
        ensure!(second.uid() == first.uid(), "the application was replaced");
        ensure!(second.spec != first.spec, "the spec has not changed");

        let edit = r#"[{"op": "remove", "path": "/spec/services/0/env"}]"#;
        let patch = ["patch", "appplatform/notes", "--type=json", "-p", edit];
        let patch = [&patch[..], &["-n", namespace.name()]].concat();
        namespace.cluster.kubectl(&patch).await?;
        tofu.apply().await?;
        let restored = ready(namespace, "notes").await?;
        ensure!(restored.spec == second.spec, "the edit has stayed");
        tofu.destroy_keeps_data("notes", 1).await
    })
    .await
}

#[tokio::test]
#[ignore = "cargo xtask soak delivery"]
async fn the_shop_is_applied_from_its_file_and_destroyed() -> Result<()> {
    in_namespace("tofu-file", async |namespace| {
        let tofu = Tofu::example(namespace, "from-file").await?;
        tofu.apply().await?;
        let shop: AppPlatform = serde_json::from_value(document("examples/shop/app.yaml")?)?;
        let stored = ready(namespace, "shop").await?;
        ensure!(stored.spec == shop.spec, "{:?}", stored.spec);
        // One for the database, one for the broker, and six for the cache.
        tofu.destroy_keeps_data("shop", 8).await
    })
    .await
}

#[tokio::test]
#[ignore = "cargo xtask soak delivery"]
async fn mistakes_fail_with_their_cause_and_replace_no_application() -> Result<()> {
    in_namespace("tofu-mistakes", async |namespace| {
        let module = json!({
            "source": "../../modules/platform",
            "file": "app.json",
            "namespace": namespace.name(),
            "wait": {"kubeconfig": namespace.cluster.kubeconfig(), "timeout": "${var.timeout}"},
        });
        let provider = json!({"config_path": namespace.cluster.kubeconfig()});
        let tofu = Tofu::new(namespace, "own").await?;
        let main = json!({
            "variable": {"timeout": {"default": "10m"}},
            "provider": {"kubernetes": provider},
            "module": {"app": module},
        });
        tofu.write("main.tf.json", &main)?;
        tofu.init().await?;
        let correct = fixture("one-service")?;
        tofu.write("app.json", &fixture("database")?)?;
        tofu.fails(&["plan"], "kind AppPlatform").await?;

        let registry = EmptyRegistry::start(&namespace.cluster).await?;
        let image = json!(registry.missing_image());
        let broken = with(correct.clone(), "/spec/services/0/image", image)?;
        let mut uids = Vec::new();
        // The first failure is that of a creation, and the second that of a ready application.
        for _ in 0..2 {
            tofu.write("app.json", &broken)?;
            let apply = ["apply", "-auto-approve", "-var=timeout=20s"];
            tofu.fails(&apply, "web/Deployment/one-service-web-")
                .await?;
            uids.push(
                namespace
                    .api::<AppPlatform>()
                    .get("one-service")
                    .await?
                    .uid(),
            );
            tofu.write("app.json", &correct)?;
            tofu.apply().await?;
            uids.push(ready(namespace, "one-service").await?.uid());
        }
        uids.dedup();
        ensure!(uids.len() == 1, "the application was replaced: {uids:?}");

        // The service has a field of this name, and its probes have none.
        let misplaced = with(correct, "/spec/services/0/probes/port", json!(3000))?;
        tofu.write("app.json", &misplaced)?;
        tofu.fails(&["plan"], "misplaced fields: \"port\".").await
    })
    .await
}

/// The cluster's own operator keeps the definitions. This one only watches its empty namespace.
#[tokio::test]
#[ignore = "cargo xtask soak delivery"]
async fn the_operator_is_installed_follows_its_chart_and_is_removed() -> Result<()> {
    in_namespace("tofu-operator", async |namespace| {
        let get = [
            "get",
            "values",
            "orlop",
            "-n",
            OPERATOR_NAMESPACE,
            "-o",
            "json",
        ];
        let installed: Value = serde_json::from_str(&namespace.cluster.helm(&get).await?)?;
        let tofu = Tofu::new(namespace, "operator").await?;
        let variables =
            json!({"kubeconfig": namespace.cluster.kubeconfig(), "images": installed["images"]});
        tofu.write("terraform.tfvars.json", &variables)?;
        let values = json!({
            "crds": {"enabled": false},
            "rbac": {"aggregate": false},
            "operator": {"watchNamespaces": [namespace.name()]},
        });
        let name = format!("orlop-{}", namespace.name());
        let module = json!({"name": name, "namespace": namespace.name(), "values": values});
        tofu.write("override.tf.json", &json!({"module": {"orlop": module}}))?;
        tofu.init().await?;
        let (deployments, name) = (namespace.api::<Deployment>(), format!("{name}-operator"));
        let changed = async {
            tofu.apply().await?;
            let status = deployments.get(&name).await?.status;
            let available = status.and_then(|status| status.ready_replicas);
            ensure!(available == Some(1), "{available:?} operators are ready");

            let added =
                json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "added"}});
            tofu.write("../../../charts/orlop/templates/added.yaml", &added)?;
            tofu.apply().await?;
            let get = ["get", "configmap/added", "-n", namespace.name()];
            namespace.cluster.kubectl(&get).await
        }
        .await;
        // The release has objects outside of the namespace.
        let destroyed = tofu.run(&["destroy", "-auto-approve"]).await;
        changed.and(destroyed)?;
        ensure!(
            deployments.get_opt(&name).await?.is_none(),
            "the operator stays"
        );
        Ok(())
    })
    .await
}

/// The application, if it is ready at once.
async fn ready(namespace: &TestNamespace, name: &str) -> Result<AppPlatform> {
    let platform = namespace.api::<AppPlatform>().get(name).await?;
    let readiness = readiness(&platform).context("the apply has not waited")?;
    ensure!(readiness.ready, "the apply has not waited: {readiness}");
    Ok(platform)
}

/// OpenTofu in a copy of a folder of `terraform/examples`.
pub(super) struct Tofu<'a> {
    namespace: &'a TestNamespace,
    scratch: Scratch,
    folder: String,
}

impl<'a> Tofu<'a> {
    async fn new(namespace: &'a TestNamespace, example: &str) -> Result<Self> {
        let scratch = Scratch::new(namespace.name())?;
        // The other examples can contain large folders of libraries.
        fs::create_dir(scratch.path("examples"))?;
        let mut copy = scratch.command("sh");
        let script = r#"cp -r "$0/terraform" "$0/charts" . && cp -r "$0/examples/environments" "$0/examples/hello" "$0/examples/shop" examples"#;
        copy.args(["-c", script]).arg(repository("."));
        namespace.cluster.run(copy, "cp", TOFU_WITHIN).await?;
        let folder = format!("terraform/examples/{example}");
        fs::create_dir_all(scratch.path(&folder))?;
        Ok(Self {
            namespace,
            scratch,
            folder,
        })
    }

    /// An initialised example of an application.
    pub(super) async fn example(namespace: &'a TestNamespace, example: &str) -> Result<Self> {
        let tofu = Self::new(namespace, example).await?;
        let variables =
            json!({"kubeconfig": namespace.cluster.kubeconfig(), "namespace": namespace.name()});
        tofu.write("terraform.tfvars.json", &variables)?;
        tofu.init().await?;
        Ok(tofu)
    }

    /// Only uses the installed providers.
    async fn init(&self) -> Result<()> {
        let plugins = prepared("ORLOP_OPENTOFU")?.join("plugins");
        let plugins = format!("-plugin-dir={}", plugins.display());
        self.run(&["init", &plugins]).await?;
        self.run(&["fmt", "-check", "-diff", "-recursive", "../.."])
            .await
    }

    /// Applies the configuration, and checks that the next plan is empty.
    pub(super) async fn apply(&self) -> Result<()> {
        self.run(&["apply", "-auto-approve"]).await?;
        let plan = self.run(&["plan", "-detailed-exitcode"]).await;
        plan.context("the second plan is not empty")
    }

    async fn destroy_keeps_data(&self, name: &str, claims: usize) -> Result<()> {
        let before = volume_claims(self.namespace).await?;
        ensure!(before.len() == claims, "there are {} claims", before.len());
        self.run(&["destroy", "-auto-approve"]).await?;
        let left = self.namespace.api::<AppPlatform>().get_opt(name).await?;
        ensure!(left.is_none(), "the application stays");
        self.namespace.no_pod_is_left().await?;
        let after = volume_claims(self.namespace).await?;
        ensure!(after == before, "only these claims are left: {after:?}");
        Ok(())
    }

    async fn fails(&self, arguments: &[&str], cause: &str) -> Result<()> {
        let error = self.run(arguments).await.err();
        let error =
            error.with_context(|| format!("{arguments:?} has not failed with '{cause}'"))?;
        // Messages are wrapped.
        let words = error
            .to_string()
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        ensure!(words.contains(cause), "'{cause}' is not in: {error}");
        Ok(())
    }

    fn write(&self, name: &str, content: &Value) -> Result<()> {
        let path = self.scratch.path(&self.folder).join(name);
        Ok(fs::write(path, content.to_string())?)
    }

    async fn run(&self, arguments: &[&str]) -> Result<()> {
        let cluster = &self.namespace.cluster;
        let mut tofu = self
            .scratch
            .command(prepared("ORLOP_OPENTOFU")?.join("bin/tofu"));
        tofu.args(arguments)
            .current_dir(self.scratch.path(&self.folder))
            .envs([("TF_INPUT", "0"), ("TF_CLI_ARGS", "-no-color")])
            .envs(cluster.command_lines()?);
        let output = cluster.output(tofu, "tofu", TOFU_WITHIN).await?;
        println!(
            "tofu {arguments:?}\n{}",
            String::from_utf8_lossy(&output.stdout)
        );
        let errors = String::from_utf8_lossy(&output.stderr);
        println!("{errors}");
        ensure!(
            output.status.success(),
            "tofu {arguments:?} failed: {errors}"
        );
        Ok(())
    }
}
