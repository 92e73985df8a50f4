//! The Helm release of the operator.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::NAMESPACE;
use super::tools::Tools;
use crate::command;
use crate::images::{self, Image};
use crate::progress::Progress;

/// Name of the release, and prefix of its objects' names.
const RELEASE: &str = "orlop";
const DEPLOYMENT: &str = "deployment/orlop-operator";

/// For a dozen objects and a busy API server.
const HELM_LIMIT: Duration = Duration::from_mins(3);
const KUBECTL_LIMIT: Duration = Duration::from_secs(30);
/// The operator starts within seconds, but its image may come from a slow registry.
const READY_LIMIT: Duration = Duration::from_mins(3);

/// Installs or upgrades the chart with these images and waits until the operator is available.
pub(super) fn install(
    root: &Path,
    tools: &Tools<'_>,
    images: &[Image],
    registry: &str,
    progress: Progress,
) -> Result<()> {
    let chart = root.join("charts/orlop");
    let values = values(images, registry)?;
    progress.step("install the chart", || {
        prepare_namespace(tools, NAMESPACE)?;
        let mut helm = tools.helm();
        helm.args(["upgrade", "--install", RELEASE])
            .arg(&chart)
            .args(["--namespace", NAMESPACE, "--history-max", "3"]);
        helm.args(["--set-string", &values]);
        if tools.are_local() {
            remove_interrupted(tools)?;
            // The definitions may exist already, from an earlier release or from `kubectl apply`.
            helm.arg("--take-ownership");
            // An unoptimised operator needs several times the processor time. With the chart's
            // request, pods that start beside it would delay its passes by seconds.
            helm.args(["--set-string", "resources.requests.cpu=300m"]);
        }
        command::run(&mut helm, HELM_LIMIT)
    })?;
    progress.step("wait for the operator", || wait(tools))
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
    let mut kubectl = tools.kubectl();
    kubectl.args([
        "apply",
        "--server-side",
        "--force-conflicts",
        "--field-manager=orlop-xtask",
        "--filename=-",
    ]);
    command::output_with_input(&mut kubectl, &namespace.to_string(), KUBECTL_LIMIT).map(drop)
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

/// The chart's values for the images, as `helm --set-string` expects them: the value of `orlop-edge` is
/// `images.edge`. Images that are not built keep the chart's default.
pub(crate) fn values(images: &[Image], registry: &str) -> Result<String> {
    let mut values = Vec::new();
    for name in images::of_operator() {
        if let Some(image) = images.iter().find(|image| image.name == name) {
            let reference = image.reference(registry);
            // These characters have a meaning in `--set-string`.
            ensure!(
                !reference.contains([',', '{']),
                "{reference} is not an image reference"
            );
            let value = name
                .trim_start_matches("orlop-")
                .replace("-runtime", "Runtime");
            values.push(format!("images.{value}={reference}"));
        }
    }
    Ok(values.join(","))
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
    fn the_chart_gets_the_built_images_from_the_targets_registry() {
        let images = ["orlop-edge", "orlop-fixture-page", "orlop-operator"].map(image);
        assert_eq!(
            values(&images, "registry.example:5000/team").unwrap(),
            "images.operator=registry.example:5000/team/orlop-operator:0123456789ab,\
             images.edge=registry.example:5000/team/orlop-edge:0123456789ab"
        );
    }

    #[test]
    fn a_registry_with_special_characters_is_refused() {
        let error = values(&[image("orlop-edge")], "registry.example,x").unwrap_err();
        assert!(error.to_string().ends_with("is not an image reference"));
    }
}
