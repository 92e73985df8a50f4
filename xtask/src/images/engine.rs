//! Builds images in a container, for machines without Debian and for other architectures. The Dockerfile
//! runs `cargo xtask images`, so the archives are the same as without a container.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use super::{Architecture, Image, LIST, debian, read_list};
use crate::{cargo, command, search_path};

/// Docker Desktop starts its virtual machine for the first request after a pause.
const ANSWER_LIMIT: Duration = Duration::from_mins(1);

/// Replaces the image in which the build runs.
pub(crate) const RUST_IMAGE_VARIABLE: &str = "ORLOP_RUST_IMAGE";
/// Replaces the image from which the build takes micromamba.
pub(crate) const MICROMAMBA_IMAGE_VARIABLE: &str = "ORLOP_MICROMAMBA_IMAGE";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Engine {
    Docker,
    Podman,
}

impl Engine {
    /// Docker, unless only Podman is installed.
    pub(crate) fn of_this_machine() -> Self {
        if !search_path::has("docker") && search_path::has("podman") {
            Self::Podman
        } else {
            Self::Docker
        }
    }

    pub(crate) fn program(self) -> &'static str {
        match self {
            Self::Docker => "docker",
            Self::Podman => "podman",
        }
    }

    /// # Errors
    /// The engine does not run, or cannot build the Dockerfile.
    pub(crate) fn ensure_usable(self) -> Result<()> {
        let program = self.program();
        let ask = |words: &[&str]| command::run(Command::new(program).args(words), ANSWER_LIMIT);
        ask(&["version"]).with_context(|| {
            format!("failed to reach {program}; start it, and check that this user may use it")
        })?;
        match self {
            Self::Docker => ask(&["buildx", "version"]).context(
                "failed to find Docker's plugin buildx; install the package docker-buildx or \
                 docker-buildx-plugin",
            ),
            Self::Podman => {
                ensure!(
                    cfg!(target_os = "linux"),
                    "Podman only exports the files of a build on Linux; install Docker"
                );
                Ok(())
            }
        }
    }
}

/// Builds the named images into `folder`. `builder` is `docker build`, or the same command of Podman or
/// buildah.
pub(crate) fn build_in_container(
    mut builder: Command,
    root: &Path,
    names: &[String],
    architecture: Architecture,
    folder: &Path,
) -> Result<Vec<Image>> {
    builder.args(["--platform", architecture.platform()]);
    builder.args(["--build-arg", &format!("IMAGES={}", names.join(" "))]);
    for variable in [
        RUST_IMAGE_VARIABLE,
        MICROMAMBA_IMAGE_VARIABLE,
        debian::MIRROR_VARIABLE,
        debian::SECURITY_VARIABLE,
    ] {
        if std::env::var_os(variable).is_some() {
            // The builder reads the value from its environment. It may contain a password.
            builder.args(["--build-arg", variable]);
        }
    }
    // The option is a list with commas, which the path of the checkout may contain too.
    let relative = folder.strip_prefix(root)?.display();
    builder.args(["--output", &format!("type=local,dest={relative}"), "."]);
    command::run_visibly(builder.current_dir(root), cargo::BUILD_LIMIT)?;
    let mut images = read_list(&folder.join(LIST));
    ensure!(
        images.len() == names.len(),
        "failed to find the built images in {}",
        folder.display()
    );
    for image in &mut images {
        image.archive = folder.join(image.archive.file_name().unwrap_or_default());
    }
    Ok(images)
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_dockerfile_has_the_compiler_of_the_workspace() {
        let image = concat!("/rust:", env!("CARGO_PKG_RUST_VERSION"), "-");
        assert!(include_str!("../../../Dockerfile").contains(image));
    }
}
