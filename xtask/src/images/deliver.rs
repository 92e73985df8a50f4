//! Makes images available to the nodes of a cluster.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};

use super::{Engine, Image, LOCAL_REGISTRY};
use crate::cluster::{self, Layout};
use crate::command;
use crate::progress::Progress;
use crate::target::{Store, Target};

/// For an image of a hundred megabytes and a slow registry.
const LIMIT: Duration = Duration::from_mins(10);

/// Imports the images into all local nodes, or puts them into the target's store. Without an engine,
/// skopeo pushes them.
pub(crate) fn deliver(
    images: &[Image],
    layout: &Layout,
    target: &Target,
    engine: Option<Engine>,
    progress: Progress,
) -> Result<()> {
    let each = |step: &str, work: &dyn Fn(&Image) -> Result<()>| {
        progress.step(step, || images.iter().try_for_each(work))
    };
    let Target::Context { store, .. } = target else {
        let archives: Vec<_> = images.iter().map(|image| image.archive.clone()).collect();
        return cluster::images::import(layout, &archives, progress);
    };
    match store {
        Store::Registry(registry) => each(&format!("push the images to {registry}"), &|image| {
            let pushed = match engine {
                Some(engine) => push_with_engine(engine, image, registry),
                None => push_with_skopeo(image, registry),
            };
            let program = engine.map_or("skopeo", Engine::program);
            pushed.with_context(|| {
                format!(
                    "failed to push {}; a registry with credentials needs `{program} login {}`, and \
                     Amazon ECR needs a repository of this name or a creation template",
                    image.reference(registry),
                    registry.split('/').next().unwrap_or(registry)
                )
            })
        }),
        Store::Kind(cluster) => each("load the images into kind", &|image| {
            let mut kind = Command::new("kind");
            kind.args(["load", "image-archive", "--name", cluster]);
            command::run(kind.arg(&image.archive), LIMIT)
        }),
        Store::DockerDesktop => each("load the images into Docker", &|image| {
            load(Engine::Docker, image)
        }),
    }
}

fn load(engine: Engine, image: &Image) -> Result<()> {
    let mut load = Command::new(engine.program());
    command::run(load.args(["load", "--input"]).arg(&image.archive), LIMIT)
}

/// Pushes the image with all its names.
fn push_with_engine(engine: Engine, image: &Image, registry: &str) -> Result<()> {
    load(engine, image)?;
    let loaded = image.reference(LOCAL_REGISTRY);
    for reference in image.references(registry) {
        let mut tag = Command::new(engine.program());
        command::run(tag.args(["tag", &loaded, &reference]), LIMIT)?;
        let mut push = Command::new(engine.program());
        push.arg("push");
        if engine == Engine::Podman && is_on_this_machine(registry) {
            push.arg("--tls-verify=false");
        }
        command::run(push.arg(reference), LIMIT)?;
    }
    Ok(())
}

/// As [`push_with_engine`]. skopeo uses the credentials from `docker login` or `skopeo login`.
fn push_with_skopeo(image: &Image, registry: &str) -> Result<()> {
    for reference in image.references(registry) {
        let mut skopeo = Command::new("skopeo");
        skopeo.args(["copy", "--quiet", "--retry-times", "3"]);
        if is_on_this_machine(registry) {
            skopeo.arg("--dest-tls-verify=false");
        }
        skopeo
            .arg(format!(
                "docker-archive:{}:{}",
                image.archive.display(),
                image.reference(LOCAL_REGISTRY)
            ))
            .arg(format!("docker://{reference}"));
        command::run(&mut skopeo, LIMIT)?;
    }
    Ok(())
}

/// Such registries usually have no TLS. Docker makes this exception itself.
fn is_on_this_machine(registry: &str) -> bool {
    let host = registry.split(['/', ':']).next().unwrap_or(registry);
    matches!(host, "localhost" | "127.0.0.1")
}

#[cfg(test)]
mod tests {
    use super::is_on_this_machine;

    #[test]
    fn only_registries_on_this_machine_are_used_without_tls() {
        for (registry, local) in [
            ("localhost:5000", true),
            ("127.0.0.1:5000/team", true),
            ("localhost.example", false),
            ("registry.example:5000/localhost", false),
        ] {
            assert_eq!(is_on_this_machine(registry), local, "{registry}");
        }
    }
}
