//! Installs Orlop and an example into a cluster.

mod example;
mod release;
mod tools;

use anyhow::{Context, Result};
use serde_json::json;

use crate::cluster::{self, Layout, Registry};
use crate::images::{self, Image, LOCAL_REGISTRY};
use crate::progress::Progress;
use crate::target::{Store, Target};
pub(crate) use example::Example;
use release::Release;
pub(crate) use release::{Values, values};
use tools::Tools;

/// The namespace of the operator.
const NAMESPACE: &str = "orlop-system";
/// The Secret with the credentials of the local Kubernetes' private registry.
const PULL_SECRET: &str = "orlop-registry";

/// An installation that only lacks its images.
pub(crate) struct Installation<'a> {
    target: &'a Target,
    tools: Tools<'a>,
    release: Release<'a>,
    /// The registry of a local Kubernetes that imitates a private one.
    private: Option<Registry>,
    progress: Progress,
}

impl<'a> Installation<'a> {
    /// Changes nothing in the cluster.
    ///
    /// # Errors
    /// helm is too old, or refuses the cluster or the values.
    pub(crate) fn prepare(
        layout: &'a Layout,
        target: &'a Target,
        values: &'a Values,
        progress: Progress,
    ) -> Result<Self> {
        let tools = Tools::new(layout, target, progress)?;
        let release = Release::prepare(layout.source(), &tools, values, progress)?;
        Ok(Self {
            private: cluster::registry(layout).filter(|_| tools.are_local()),
            target,
            tools,
            release,
            progress,
        })
    }

    /// Orlop's images in the values of the release. They must be updated together with the operator.
    pub(crate) fn installed_images(&self) -> Vec<&'static str> {
        let names = images::of_operator();
        names.filter(|name| self.release.has_own(name)).collect()
    }

    /// Installs Orlop and the example with images that the nodes can get, and waits until both are ready.
    /// Returns how to reach the example. Repeating it changes nothing.
    ///
    /// # Errors
    /// A step fails or exceeds its limit. The error contains the state of the operator or the example.
    pub(crate) fn run(&self, example: &Example, images: &[Image]) -> Result<String> {
        let Self {
            target,
            tools,
            release,
            private,
            progress,
        } = self;
        let registry = private
            .as_ref()
            .map_or_else(|| registry(target), |it| &it.address);
        let mut pull_secrets = Vec::new();
        if let Some(private) = private {
            for namespace in example.namespaces().chain([NAMESPACE]) {
                create_pull_secret(tools, namespace, private)?;
            }
            pull_secrets.push(PULL_SECRET);
        }
        release.install(tools, images, (registry, &pull_secrets), *progress)?;
        let manifests = example.with_images_of(images, registry);
        let addresses = example.start(tools, target, &manifests, *progress)?;
        let missing: Vec<_> = images::of_operator()
            .filter(|name| !images.iter().any(|image| image.name == *name))
            .collect();
        if !missing.is_empty() {
            progress.line(&format!(
                "not built, because this example does not need them: {}. The same command with another \
                 file builds the images that it needs.",
                missing.join(", ")
            ));
        }
        Ok(addresses)
    }
}

fn create_pull_secret(tools: &Tools<'_>, namespace: &str, registry: &Registry) -> Result<()> {
    release::prepare_namespace(tools, namespace)?;
    let file = &registry.auth_file;
    let credentials = std::fs::read_to_string(file)
        .with_context(|| format!("failed to read {}", file.display()))?;
    let secret = json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": { "name": PULL_SECRET, "namespace": namespace },
        "type": "kubernetes.io/dockerconfigjson",
        "stringData": { ".dockerconfigjson": credentials },
    });
    release::apply(tools, &secret)
}

/// The registry from which the target's nodes get images.
fn registry(target: &Target) -> &str {
    match target {
        Target::Context {
            store: Store::Registry(registry),
            ..
        } => registry,
        Target::Context { .. } | Target::Local { .. } => LOCAL_REGISTRY,
    }
}
