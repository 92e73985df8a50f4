//! Manifests with applications: the YAML files of a directory, or one file.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use super::release::prepare_namespace;
use super::tools::Tools;
use crate::command;
use crate::images::{Image, LOCAL_REGISTRY};
use crate::progress::Progress;
use crate::target::Target;

/// Data services and the components that wait for them need about a minute, and the five of the storefront
/// three minutes on two cores. The rest is for slow registries.
const READY_LIMIT: Duration = Duration::from_mins(10);
const KUBECTL_LIMIT: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(crate) struct Example {
    manifests: String,
    applications: Vec<Application>,
}

/// An AppPlatform in the manifests.
#[derive(Debug, PartialEq, Eq)]
struct Application {
    name: String,
    namespace: String,
}

impl Example {
    /// Reads the YAML files of a directory in the order of their names, or one file.
    pub(crate) fn read(path: &Path) -> Result<Self> {
        let mut files = Vec::new();
        if path.is_dir() {
            let entries = std::fs::read_dir(path);
            for entry in entries.with_context(|| format!("failed to list {}", path.display()))? {
                files.push(
                    entry
                        .with_context(|| format!("failed to list {}", path.display()))?
                        .path(),
                );
            }
            files.retain(|file| {
                file.extension()
                    .is_some_and(|extension| extension == "yaml")
            });
            files.sort();
        } else {
            files.push(path.to_path_buf());
        }
        let mut texts = Vec::new();
        for file in &files {
            let text = std::fs::read_to_string(file);
            texts.push(text.with_context(|| format!("failed to read {}", file.display()))?);
        }
        Self::parse(texts.join("\n---\n"))
            .with_context(|| format!("{} is not an example", path.display()))
    }

    pub(crate) fn manifests(&self) -> &str {
        &self.manifests
    }

    /// The manifests with the names that the repository's images have in the registry.
    pub(super) fn with_images_of(&self, images: &[Image], registry: &str) -> String {
        images.iter().flat_map(|image| &image.aliases).fold(
            self.manifests.clone(),
            |text, alias| {
                text.replace(
                    &format!("{LOCAL_REGISTRY}/{alias}"),
                    &format!("{registry}/{alias}"),
                )
            },
        )
    }

    pub(super) fn namespaces(&self) -> impl Iterator<Item = &str> {
        self.applications.iter().map(|it| it.namespace.as_str())
    }

    fn parse(manifests: String) -> Result<Self> {
        let documents: Vec<Value> =
            serde_saphyr::from_multiple(&manifests).context("failed to parse the YAML")?;
        let applications: Vec<_> = documents.iter().filter_map(Application::of).collect();
        ensure!(!applications.is_empty(), "it contains no AppPlatform");
        Ok(Self {
            manifests,
            applications,
        })
    }

    /// Applies the manifests, waits until all applications are ready, and returns how to reach them.
    pub(super) fn start(
        &self,
        tools: &Tools<'_>,
        target: &Target,
        manifests: &str,
        progress: Progress,
    ) -> Result<String> {
        if matches!(target, Target::Local { .. }) {
            for application in &self.applications {
                prepare_namespace(tools, &application.namespace)?;
            }
        }
        let mut apply = tools.kubectl();
        apply.args([
            "apply",
            "--server-side",
            "--force-conflicts",
            // The same as that of `orlop apply`, which can then change these fields.
            "--field-manager=orlop-cli",
            "--filename=-",
        ]);
        command::output_with_input(&mut apply, manifests, KUBECTL_LIMIT)?;
        let mut addresses = Vec::new();
        for application in &self.applications {
            let name = format!("wait for {}", application.name);
            progress.step(&name, || application.wait(tools))?;
            addresses.push(application.how_to_reach(tools, target)?);
        }
        Ok(addresses.join("\n"))
    }
}

impl Application {
    fn of(document: &Value) -> Option<Self> {
        let metadata = document.get("metadata")?;
        let text = |key| metadata.get(key).and_then(Value::as_str);
        (document.get("kind")?.as_str()? == "AppPlatform").then_some(())?;
        Some(Self {
            name: text("name")?.to_owned(),
            namespace: text("namespace").unwrap_or("default").to_owned(),
        })
    }

    fn wait(&self, tools: &Tools<'_>) -> Result<()> {
        let seconds = READY_LIMIT.as_secs();
        let mut wait = tools.kubectl();
        wait.args([
            "--namespace",
            &self.namespace,
            "wait",
            "--for=condition=Ready",
        ]);
        wait.arg(format!("--timeout={seconds}s"))
            .arg(format!("appplatform/{}", self.name));
        let Err(error) = command::run(&mut wait, READY_LIMIT + KUBECTL_LIMIT) else {
            return Ok(());
        };
        let mut why = tools.kubectl();
        why.args([
            "--namespace",
            &self.namespace,
            "get",
            "orlop",
            "--output=wide",
        ]);
        let state =
            command::output(&mut why, KUBECTL_LIMIT).unwrap_or_else(|error| format!("{error:#}"));
        Err(error.context(format!("{} did not become ready:\n{state}", self.name)))
    }

    /// A command that sends a request to the application.
    fn how_to_reach(&self, tools: &Tools<'_>, target: &Target) -> Result<String> {
        let Self { name, namespace } = self;
        let service = format!("service/{name}-edge");
        let mut get = tools.kubectl();
        get.args([
            "--namespace",
            namespace,
            "get",
            &service,
            "--ignore-not-found",
        ]);
        get.arg("--output=jsonpath={.spec.clusterIP} {.spec.ports[0].port}");
        let address = command::output(&mut get, KUBECTL_LIMIT)?;
        let Some((ip, port)) = address.split_once(' ') else {
            return Ok(format!(
                "{name}: ready; it has no routes, so it cannot be reached from outside"
            ));
        };
        Ok(match target {
            // Browsers allow secure cookies and service workers only with HTTPS or on `localhost`.
            Target::Local { .. } => format!(
                "{name}: curl {}\n{name} in a browser, at http://localhost:8080/: \
                 cargo xtask kubectl -n {namespace} port-forward {service} 8080:{port}",
                url(ip, port)
            ),
            Target::Context { name: context, .. } => format!(
                "{name}: kubectl --context {context} -n {namespace} port-forward {service} 8080:{port} \
                 & sleep 1; curl http://localhost:8080/"
            ),
        })
    }
}

/// The address as a word for a shell. zsh takes brackets for a pattern.
fn url(ip: &str, port: &str) -> String {
    let port = if port == "80" {
        String::new()
    } else {
        format!(":{port}")
    };
    if ip.contains(':') {
        format!("'http://[{ip}]{port}/'")
    } else {
        format!("http://{ip}{port}/")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MANIFESTS: &str = "kind: AppPlatform\nmetadata: {name: shop}\nspec: {image: 'orlop.dev/page:1'}\n\
                             ---\nkind: Secret\nmetadata: {name: token}\n\
                             ---\nkind: AppPlatform\nmetadata: {name: blog, namespace: team}\nspec: {image: 'acme/page:1'}\n";

    #[test]
    fn all_applications_are_found_with_their_namespaces() {
        let example = Example::parse(MANIFESTS.into()).unwrap();
        let found: Vec<_> = example
            .applications
            .iter()
            .map(|a| (a.name.as_str(), a.namespace.as_str()))
            .collect();
        assert_eq!(found, [("shop", "default"), ("blog", "team")]);
    }

    #[test]
    fn an_ipv6_address_is_in_brackets() {
        assert_eq!(url("10.0.0.80", "80"), "http://10.0.0.80/");
        assert_eq!(url("fd00::80", "80"), "'http://[fd00::80]/'");
        assert_eq!(url("fd00::1", "8080"), "'http://[fd00::1]:8080/'");
    }

    #[test]
    fn manifests_without_an_application_are_refused() {
        let error = Example::parse("kind: Secret\nmetadata: {name: token}\n".into()).unwrap_err();
        assert_eq!(error.to_string(), "it contains no AppPlatform");
    }

    #[test]
    fn only_images_of_the_repository_get_the_name_of_the_registry() {
        let image = Image {
            name: "page".into(),
            tag: "0".into(),
            aliases: vec!["page:1".into()],
            archive: "page.tar".into(),
            packages: Vec::new(),
        };
        let text = Example::parse(MANIFESTS.into())
            .unwrap()
            .with_images_of(&[image], "registry.example");
        assert!(text.contains("'registry.example/page:1'"), "{text}");
        assert!(text.contains("'acme/page:1'"), "{text}");
        assert!(!text.contains("orlop.dev/page"), "{text}");
    }
}
