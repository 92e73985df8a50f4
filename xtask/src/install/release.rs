//! The Helm release of the operator.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::NAMESPACE;
use super::tools::Tools;
use crate::command;
use crate::images::LOCAL_MONGODB;
use crate::images::{self, Image, LOCAL_REGISTRY};
use crate::progress::Progress;

/// Name of the release, and prefix of its objects' names.
const RELEASE: &str = "orlop";
const DEPLOYMENT: &str = "deployment/orlop-operator";

/// For a dozen objects and a busy API server.
const HELM_LIMIT: Duration = Duration::from_mins(3);
const KUBECTL_LIMIT: Duration = Duration::from_secs(30);
/// The operator starts within seconds, but its image may come from a slow registry.
const READY_LIMIT: Duration = Duration::from_mins(3);

/// The user's options for helm, each followed by its value: `--set`, `replicas=2`.
pub(crate) type Values = Vec<OsString>;

pub(super) struct Release<'a> {
    chart: PathBuf,
    values: &'a Values,
    /// `images` in the user's values and in those of the installed release.
    images: Value,
}

impl<'a> Release<'a> {
    /// Tries the values in other clusters. The local Kubernetes keeps no values, because tests change them.
    pub(super) fn prepare(
        root: &Path,
        tools: &Tools<'_>,
        values: &'a Values,
        progress: Progress,
    ) -> Result<Self> {
        let mut release = Self {
            chart: root.join("charts/orlop"),
            values,
            images: Value::Null,
        };
        if !tools.are_local() {
            let mut helm = release.upgrade(tools);
            helm.args(["--dry-run=server", "--output=json"])
                .args(values);
            let planned = progress
                .step("check the chart", || command::output(&mut helm, HELM_LIMIT))
                .context(
                    "failed to check the chart and its values, which needs Helm 3.14 or newer",
                )?;
            let planned: Value =
                serde_json::from_str(&planned).context("failed to read what helm printed")?;
            release.images = planned["config"]["images"].clone();
        }
        Ok(release)
    }

    /// Whether the values name a version of this image of Orlop.
    pub(super) fn has_own(&self, name: &str) -> bool {
        self.image(name).is_some_and(|reference| {
            let last = reference.rsplit('/').next().unwrap_or(reference);
            last.split([':', '@']).next() == Some(name)
        })
    }

    fn image(&self, name: &str) -> Option<&str> {
        self.images[key(name)].as_str()
    }

    /// Installs or upgrades the chart with these images and waits until the operator is available. An
    /// image that the user has replaced by another one, such as `postgres:17`, stays replaced.
    pub(super) fn install(
        &self,
        tools: &Tools<'_>,
        images: &[Image],
        (registry, pull_secrets): (&str, &[&str]),
        progress: Progress,
    ) -> Result<()> {
        let references: serde_json::Map<_, _> = of_chart(images)
            .filter(|image| self.image(&image.name).is_none() || self.has_own(&image.name))
            .map(|image| (key(&image.name), image.reference(registry).into()))
            .collect();
        let mut own = json!({ "images": references });
        if !pull_secrets.is_empty() {
            own["images"]["pullSecrets"] = json!(pull_secrets);
        }
        progress.step("install the chart", || {
            prepare_namespace(tools, NAMESPACE)?;
            let mut helm = self.upgrade(tools);
            // The user's values come later and have precedence.
            helm.args(["--values", "-"]).args(self.values);
            if tools.are_local() {
                remove_interrupted(tools)?;
                // The definitions may exist already, from an earlier release or from `kubectl apply`.
                helm.arg("--take-ownership");
                // An unoptimised operator needs several times the processor time. With the chart's
                // request, pods that start beside it would delay its passes by seconds.
                own["resources"] = json!({ "requests": { "cpu": "300m" } });
                if let Some(image) = images.iter().find(|it| it.name == LOCAL_MONGODB) {
                    own["images"]["mongodb"] = image.reference(registry).into();
                }
            }
            command::output_with_input(&mut helm, &own.to_string(), HELM_LIMIT)
        })?;
        progress.step("wait for the operator", || wait(tools))
    }

    fn upgrade(&self, tools: &Tools<'_>) -> Command {
        let mut helm = tools.helm();
        helm.args(["upgrade", "--install", RELEASE])
            .arg(&self.chart)
            .args(["--namespace", NAMESPACE, "--history-max", "3"]);
        if !tools.are_local() {
            helm.arg("--reset-then-reuse-values");
        }
        helm
    }
}

/// Creates the namespace if it does not exist, and only allows restricted pods in it.
pub(super) fn prepare_namespace(tools: &Tools<'_>, name: &str) -> Result<()> {
    let namespace = json!({
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {
            "name": name,
            "labels": { "pod-security.kubernetes.io/enforce": "restricted" },
        },
    });
    apply(tools, &namespace)
}

pub(super) fn apply(tools: &Tools<'_>, object: &Value) -> Result<()> {
    let mut kubectl = tools.kubectl();
    kubectl.args([
        "apply",
        "--server-side",
        "--force-conflicts",
        "--field-manager=orlop-xtask",
        "--filename=-",
    ]);
    command::output_with_input(&mut kubectl, &object.to_string(), KUBECTL_LIMIT).map(drop)
}

/// Removes the release's Secret of a killed helm. Helm would refuse every later upgrade because another
/// operation is in progress. In other clusters that may be true.
fn remove_interrupted(tools: &Tools<'_>) -> Result<()> {
    let mut kubectl = tools.kubectl();
    kubectl.args(["--namespace", NAMESPACE, "delete", "secret", "--selector"]);
    kubectl.arg(format!(
        "owner=helm,name={RELEASE},status in (pending-install,pending-upgrade,pending-rollback)"
    ));
    command::run(&mut kubectl, KUBECTL_LIMIT)
}

fn wait(tools: &Tools<'_>) -> Result<()> {
    let mut kubectl = tools.kubectl();
    kubectl.args(["--namespace", NAMESPACE, "rollout", "status", DEPLOYMENT]);
    let result = command::run(&mut kubectl, READY_LIMIT);
    result.with_context(|| {
        format!(
            "the operator did not start; its log ends with:\n{}",
            log(tools)
        )
    })
}

/// The end of the operator's log.
fn log(tools: &Tools<'_>) -> String {
    let mut kubectl = tools.kubectl();
    kubectl.args([
        "--namespace",
        NAMESPACE,
        "logs",
        DEPLOYMENT,
        "--tail=20",
        "--all-pods",
    ]);
    command::output(&mut kubectl, KUBECTL_LIMIT).unwrap_or_else(|error| format!("{error:#}"))
}

/// The chart's values for the images, as `helm --set-string` expects them. Images that are not built keep
/// the chart's default.
pub(crate) fn values(images: &[Image]) -> String {
    let values: Vec<_> = of_chart(images)
        .map(|it| format!("images.{}={}", key(&it.name), it.reference(LOCAL_REGISTRY)))
        .collect();
    values.join(",")
}

fn of_chart(images: &[Image]) -> impl Iterator<Item = &Image> {
    images::of_operator().filter_map(|name| images.iter().find(|image| image.name == name))
}

/// The value of `orlop-edge` is `images.edge`.
fn key(name: &str) -> String {
    name.trim_start_matches("orlop-")
        .replace("-runtime", "Runtime")
        .replace("-backup", "Backup")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn image(name: &str) -> Image {
        Image {
            name: name.into(),
            tag: "0123456789ab".into(),
            aliases: Vec::new(),
            archive: "image.tar".into(),
            packages: Vec::new(),
        }
    }

    #[test]
    fn the_chart_gets_the_built_images_of_the_operator() {
        let images = [
            "orlop-kafka-runtime",
            "orlop-fixture-page",
            "orlop-operator",
        ]
        .map(image);
        assert_eq!(
            values(&images),
            "images.operator=orlop.dev/orlop-operator:0123456789ab,\
             images.kafkaRuntime=orlop.dev/orlop-kafka-runtime:0123456789ab"
        );
    }
}
