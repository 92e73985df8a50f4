//! The output of `kubectl kustomize` and `helm template` as the input of `plan` and `apply`.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{Pod, Secret};
use orlop_suites::{WAIT_MAX, eventually, in_namespace, repository};
use serde_json::{Value, json};
use tokio::fs;

use super::{APPLY, PRIVATE, User, items};

const APPLICATION: &str = "\
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata: {name: idle}
spec:
  services:
  - {name: web, image: page, port: 3000, replicas: 0, envFrom: [{secretRef: {name: keys}}]}
";

const TEMPLATES: &str = "\
{{- if false }}
kind: Disabled
{{- end }}
---
apiVersion: v1
kind: Secret
metadata: {name: keys}
stringData: {{ toJson .Values.keys }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: robot, namespace: {{ .Release.Namespace }}}
---
apiVersion: v1
kind: Pod
metadata: {name: smoke, annotations: {helm.sh/hook: test}}
";

#[tokio::test]
async fn a_kustomization_is_planned_and_applied_before_its_namespace_exists() -> Result<()> {
    in_namespace("kustomize", async |namespace| {
        let user = User::new(namespace).await?;
        let (cluster, folder) = (&namespace.cluster, &user.folder);
        let component = folder.join("orlop");
        fs::create_dir(&component).await?;
        for file in ["kustomization.yaml", "fields.yaml"] {
            let source = repository("integrations/kustomize").join(file);
            fs::copy(source, component.join(file)).await?;
        }
        // The test's namespace is deleted first, so that the manifests must create it.
        let stored = ["get", "namespace", namespace.name(), "-o", "yaml"];
        fs::write(
            folder.join("namespace.yaml"),
            cluster.kubectl(&stored).await?,
        )
        .await?;
        namespace.delete_completely().await?;
        let kustomization = json!({
            "namespace": namespace.name(),
            "resources": ["application.yaml", "namespace.yaml"],
            "components": ["orlop"],
            "images": [{"name": "page", "newName": "orlop.dev/fixture-page", "newTag": "1"}],
            "secretGenerator": [{"name": "keys", "literals": [format!("TOKEN={PRIVATE}")]}],
        });
        fs::write(folder.join("kustomization.yaml"), kustomization.to_string()).await?;
        fs::write(folder.join("application.yaml"), APPLICATION).await?;
        let built = cluster
            .kubectl(&["kustomize", &folder.to_string_lossy()])
            .await?;
        ensure!(built.contains("orlop.dev/fixture-page:1"), "{built}");

        let plan = user.plan_text(&built, 2).await?;
        let mut parts = items(&plan["objects"]).chain(items(&plan["components"]));
        let is_new = |it: &Value| it["change"] == "created" && it["warnings"] == json!([]);
        ensure!(parts.all(is_new), "{plan}");
        user.deliver_text(&built, &plan).await
    })
    .await
}

#[tokio::test]
async fn a_changed_secret_of_a_chart_is_planned_as_a_release() -> Result<()> {
    in_namespace("chart", async |namespace| {
        let user = User::new(namespace).await?;
        let (chart, templates) = (&user.folder, user.folder.join("templates"));
        fs::create_dir(&templates).await?;
        let description = "{apiVersion: v2, name: idle, version: 1.0.0}";
        fs::write(chart.join("Chart.yaml"), description).await?;
        fs::write(templates.join("application.yaml"), APPLICATION).await?;
        fs::write(templates.join("others.yaml"), TEMPLATES).await?;
        let template = async |keys: &str| {
            let (chart, keys) = (chart.to_string_lossy(), format!("--set={keys}"));
            let arguments = ["template", &chart, "-n", namespace.name(), &keys];
            namespace.cluster.helm(&arguments).await
        };
        let first = template("keys.TOKEN=first,keys.FORMER=first").await?;
        let plan = user.plan_text(&first, 2).await?;
        ensure!(named(&plan, "smoke")?["change"] == "skipped", "{plan}");
        user.deliver_text(&first, &plan).await?;
        let hook = namespace.api::<Pod>().get_opt("smoke").await?;
        ensure!(hook.is_none(), "the hook for tests was applied");

        let second = template(&format!("keys.TOKEN={PRIVATE}")).await?;
        // The API server refuses the last object, so the plan below still has all changes.
        let refused = "\n---\n{apiVersion: v1, kind: Service, metadata: {name: no-ports}}";
        fs::write(user.folder.join("refused.yaml"), second.clone() + refused).await?;
        user.orlop(&["apply", "-f", "refused.yaml"], 1).await?;
        let plan = user.plan_text(&second, 2).await?;
        let fields = &named(&plan, "keys")?["fields"];
        ensure!(*fields == json!(["data.FORMER", "data.TOKEN"]), "{plan}");
        let causes = &named(&plan, "idle-web")?["release"]["causes"];
        ensure!(*causes == json!(["values of Secret/keys"]), "{plan}");
        user.deliver_text(&second, &plan).await?;
        let data = namespace.api::<Secret>().get("keys").await?.data;
        let keys: Vec<_> = data.unwrap_or_default().into_keys().collect();
        ensure!(keys == ["TOKEN"], "the Secret has the keys {keys:?}");
        Ok(())
    })
    .await
}

impl User<'_> {
    /// Applies the saved plan. The announced revision must become active, and nothing may be left.
    async fn deliver_text(&self, manifests: &str, plan: &Value) -> Result<()> {
        let announced = named(plan, "idle-web")?["release"]["to"].as_str();
        let announced = announced.context("no revision is announced")?;
        self.orlop(&APPLY, 0).await?;
        let get = ["get", "appservice", "idle-web", "-n", self.namespace.name()];
        let get = [&get[..], &["-o", "jsonpath={.status.activeRevision}"]].concat();
        eventually(WAIT_MAX, "the announced revision is active", async || {
            let active = self.namespace.cluster.kubectl(&get).await?;
            ensure!(active == announced, "{active} is active, not {announced}");
            Ok(())
        })
        .await?;
        self.plan_text(manifests, 0).await?;
        Ok(())
    }
}

fn named<'a>(plan: &'a Value, name: &str) -> Result<&'a Value> {
    let mut parts = items(&plan["objects"]).chain(items(&plan["components"]));
    let found = parts.find(|it| it["name"] == name);
    found.with_context(|| format!("{name} is not in {plan}"))
}
