//! `cargo xtask up --context NAME`: installs into a cluster of the user.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::cargo::Profile;
use crate::cluster::Layout;
use crate::images::{self, Architecture, Engine, Selection};
use crate::install::{Example, Installation, Values};
use crate::progress::Progress;
use crate::target::{Store, Target};
use crate::{command, folder, search_path};

/// For a cloud's login and one request.
const KUBECTL_LIMIT: Duration = Duration::from_mins(1);

#[derive(Debug, PartialEq, Eq)]
pub(super) struct OtherCluster {
    pub(super) context: String,
    pub(super) store: Store,
    /// The default is that of the nodes.
    pub(super) architecture: Option<Architecture>,
}

impl OtherCluster {
    /// Checks the programs, the cluster and the values, and only then builds and installs. Returns how to
    /// reach the example.
    pub(super) fn install(&self, example: &Example, values: &Values) -> Result<String> {
        let (layout, progress) = (Layout::of_this_checkout(), Progress::new());
        let root = layout.source();
        let own = Architecture::of_this_machine()?;
        let can_do_without_engine = matches!(self.store, Store::Registry(_))
            && search_path::has("skopeo")
            && images::has_mirror()?;
        self.ensure_programs((!can_do_without_engine).then(Engine::of_this_machine))?;
        let architecture = match self.architecture {
            Some(architecture) => architecture,
            None => choose(&self.architectures_of_nodes()?, own, progress)?,
        };
        let engine = (!can_do_without_engine || architecture != own).then(Engine::of_this_machine);
        engine.map(Engine::ensure_usable).transpose()?;
        let target = Target::Context {
            name: self.context.clone(),
            store: self.store.clone(),
        };
        let installation = Installation::prepare(&layout, &target, values, progress)?;

        let manifests = example.manifests().to_owned();
        let selection = match self.store {
            Store::Registry(_) => Selection::OperatorAnd(manifests),
            Store::Kind(_) | Store::DockerDesktop => Selection::For(manifests),
        };
        let Some(engine) = engine else {
            let images = images::build(root, &selection, Profile::Release, progress)?;
            images::deliver(&images, &layout, &target, None, progress)?;
            return installation.run(example, &images);
        };
        let names = images::names(root, &selection, &installation.installed_images())?;
        let (list, platform) = (names.join(", "), architecture.platform());
        progress.line(&format!("build {list} for {platform}"));
        let archives = root.join(format!("target/images/archives-{}", std::process::id()));
        let mut builder = Command::new(engine.program());
        builder.arg("build");
        let built = images::build_in_container(builder, root, &names, architecture, &archives);
        let delivered = built.and_then(|images| {
            images::deliver(&images, &layout, &target, Some(engine), progress).map(|()| images)
        });
        folder::remove(&archives)?;
        installation.run(example, &delivered?)
    }

    /// # Errors
    /// The names of all missing programs.
    fn ensure_programs(&self, engine: Option<Engine>) -> Result<()> {
        let needed = [
            engine.map(Engine::program),
            matches!(self.store, Store::Kind(_)).then_some("kind"),
            Some("kubectl"),
            // Go can build it.
            (!search_path::has("go")).then_some("helm"),
        ];
        let needed = needed.into_iter().flatten();
        let missing: Vec<_> = needed.filter(|name| !search_path::has(name)).collect();
        ensure!(
            missing.is_empty(),
            "failed to find {} in PATH; docs/guides/install.md lists what to install",
            missing.join(", ")
        );
        Ok(())
    }

    fn architectures_of_nodes(&self) -> Result<String> {
        let mut get = Command::new("kubectl");
        get.args(["--context", &self.context, "get", "nodes"])
            .arg("--output=jsonpath={.items[*].status.nodeInfo.architecture}");
        command::output(&mut get, KUBECTL_LIMIT)
            .with_context(|| format!("failed to list the nodes of context {}", self.context))
    }
}

/// The architecture of all nodes. If there is none, `own` is used, unless it fits no node.
fn choose(of_nodes: &str, own: Architecture, progress: Progress) -> Result<Architecture> {
    let nodes: Vec<_> = of_nodes.split_whitespace().collect();
    let fits_all = |it: &Architecture| nodes.iter().all(|node| *node == it.name());
    let common = Architecture::ALL.into_iter().find(fits_all);
    if let Some(architecture) = common.filter(|_| !nodes.is_empty()) {
        return Ok(architecture);
    }
    ensure!(
        nodes.is_empty() || nodes.contains(&own.name()),
        "failed to choose an architecture for the nodes ({of_nodes}); set --platform"
    );
    progress.line(&format!(
        "warning: the cluster has no nodes or different ones, and the images only run on {}; \
         --platform changes that",
        own.platform()
    ));
    Ok(own)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn images_fit_all_nodes_or_else_this_machine() {
        let chosen = |nodes| choose(nodes, Architecture::Arm64, Progress::new()).ok();
        assert_eq!(chosen("amd64 amd64"), Some(Architecture::Amd64));
        assert_eq!(chosen("amd64 arm64"), Some(Architecture::Arm64));
        assert_eq!(chosen(""), Some(Architecture::Arm64));
        assert_eq!(chosen("s390x"), None);
    }
}
