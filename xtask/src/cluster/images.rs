//! Imports images into the nodes, or pushes them to the cluster's registry.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, bail};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::config::PAUSE_IMAGE;
use super::files::write_atomically;
use super::layout::{Layout, Node};
use super::like::Like;
use super::{Registry, registry};
use crate::command::{output, run};
use crate::go;
use crate::progress::Progress;

/// The 140,000 files of n8n needed more than five minutes on a busy machine.
const IMPORT_LIMIT: Duration = Duration::from_mins(20);
const QUERY_LIMIT: Duration = Duration::from_secs(30);
/// Label of an image with the digest of its archive.
const LABEL: &str = "orlop.dev/archive";

/// Imports archives (docker-archive or OCI layout) into all nodes that do not have exactly these images.
/// Names must be complete: `docker.io/...`.
///
/// If the cluster has a [`Registry`], each `orlop.dev/NAME:TAG` of a docker-archive is pushed to
/// `ADDRESS/NAME:TAG` instead.
///
/// # Errors
/// An archive cannot be read or imported, or does not name its images.
pub(crate) fn import(
    layout: &Layout,
    archives: &[PathBuf],
    progress: Progress,
) -> anyhow::Result<()> {
    let registry: Option<Registry> = registry(layout);
    archives.iter().try_for_each(|archive| match &registry {
        Some(registry) => {
            let Contents { names, digest } = Contents::of(archive)?;
            registry.push(archive, &names, &digest, progress)
        }
        None => import_archive(layout, archive, progress),
    })
}

fn import_archive(layout: &Layout, archive: &Path, progress: Progress) -> anyhow::Result<()> {
    let contents = Contents::of(archive)?;
    let lacking = nodes_without(layout, &contents)?;
    if lacking.is_empty() {
        return Ok(());
    }
    progress.step(&format!("import {}", contents.names.join(", ")), || {
        import_into_all(layout, &lacking, archive, &contents)
    })
}

/// Creates and imports the image of the pause program.
pub(crate) fn import_pause(layout: &Layout, progress: Progress) -> anyhow::Result<()> {
    let archive = layout.images().join("pause.tar");
    if !archive.exists() {
        let program = go::pause(layout)?;
        create(layout, &program, &[], PAUSE_IMAGE).context("failed to create the pause image")?;
    }
    import_archive(layout, &archive, progress)
}

/// Creates and imports an image with one static program of the folder `bin`. `others` are further
/// files of that folder. The image is never pushed, so it keeps its name.
pub(crate) fn import_program(
    layout: &Layout,
    program: &Path,
    others: &[&str],
    image: &str,
    progress: Progress,
) -> anyhow::Result<()> {
    let archive = create(layout, program, others, image);
    let archive = archive.with_context(|| format!("failed to create {image}"))?;
    import_archive(layout, &archive, progress)
}

/// The images in an archive.
#[derive(Debug, PartialEq, Eq)]
struct Contents {
    names: Vec<String>,
    /// Covers the configurations of the images, which contain the digests of their layers.
    digest: String,
}

impl Contents {
    fn of(archive: &Path) -> anyhow::Result<Self> {
        match member(archive, "manifest.json") {
            Ok(manifest) => Self::of_docker(&manifest, |config| member(archive, config)),
            Err(_) => member(archive, "index.json").and_then(|index| Self::of_oci(&index)),
        }
        .with_context(|| format!("failed to read the image archive {}", archive.display()))
    }

    fn of_docker(
        manifest: &str,
        read: impl Fn(&str) -> anyhow::Result<String>,
    ) -> anyhow::Result<Self> {
        let manifest: Value = serde_json::from_str(manifest)?;
        let images = manifest.as_array().context("manifest.json is not a list")?;
        let mut names = Vec::new();
        let mut digest = Sha256::new();
        for image in images {
            let tags = image["RepoTags"]
                .as_array()
                .context("an image has no RepoTags")?;
            names.extend(tags.iter().filter_map(Value::as_str).map(str::to_owned));
            digest.update(read(
                image["Config"].as_str().context("an image has no Config")?,
            )?);
        }
        Self::named(names, digest)
    }

    fn of_oci(index: &str) -> anyhow::Result<Self> {
        let parsed: Value = serde_json::from_str(index)?;
        let manifests = parsed["manifests"]
            .as_array()
            .context("index.json has no manifests")?;
        let name = |manifest: &Value| {
            let annotations = &manifest["annotations"];
            [
                "io.containerd.image.name",
                "org.opencontainers.image.ref.name",
            ]
            .iter()
            .find_map(|key| annotations[*key].as_str().map(str::to_owned))
        };
        Self::named(
            manifests.iter().filter_map(name).collect(),
            Sha256::new_with_prefix(index),
        )
    }

    fn label(&self) -> String {
        format!("{LABEL}={}", self.digest)
    }

    fn named(names: Vec<String>, digest: Sha256) -> anyhow::Result<Self> {
        if names.is_empty() {
            bail!("it does not name its images");
        }
        Ok(Self {
            names,
            digest: hex::encode(digest.finalize()),
        })
    }
}

fn nodes_without(layout: &Layout, contents: &Contents) -> anyhow::Result<Vec<Node>> {
    let label = contents.label();
    let mut lacking = Vec::new();
    for node in Like::of(layout)?.nodes() {
        let present = output(ctr(layout, node).args(["images", "list"]), QUERY_LIMIT)?;
        if !contents
            .names
            .iter()
            .all(|name| has_image(&present, name, &label))
        {
            lacking.push(node);
        }
    }
    Ok(lacking)
}

fn import_into_all(
    layout: &Layout,
    nodes: &[Node],
    archive: &Path,
    contents: &Contents,
) -> anyhow::Result<()> {
    std::thread::scope(|scope| {
        let imports: Vec<_> = nodes
            .iter()
            .map(|node| scope.spawn(move || import_into(layout, *node, archive, contents)))
            .collect();
        imports
            .into_iter()
            .try_for_each(|import| match import.join() {
                Ok(done) => done,
                Err(_) => bail!("a thread has panicked"),
            })
    })
}

fn import_into(
    layout: &Layout,
    node: Node,
    archive: &Path,
    contents: &Contents,
) -> anyhow::Result<()> {
    run(
        ctr(layout, node).args(["images", "import"]).arg(archive),
        IMPORT_LIMIT,
    )
    .with_context(|| {
        format!(
            "failed to import {} into {}",
            archive.display(),
            node.name()
        )
    })?;
    // The label is set last, so an incomplete import has none and is repeated.
    for name in &contents.names {
        run(
            ctr(layout, node).args(["images", "label", name, &contents.label()]),
            QUERY_LIMIT,
        )?;
    }
    Ok(())
}

/// Whether `ctr images list` shows the image with this label. Each line begins with the name and ends
/// with the labels.
fn has_image(list: &str, name: &str, label: &str) -> bool {
    list.lines().any(|line| {
        line.split_whitespace().next() == Some(name)
            && line
                .split_whitespace()
                .next_back()
                .is_some_and(|labels| labels.split(',').any(|present| present == label))
    })
}

fn ctr(layout: &Layout, node: Node) -> Command {
    let mut command = Command::new("ctr");
    command
        .arg("--address")
        .arg(layout.containerd_socket(node))
        .args(["--namespace", "k8s.io"]);
    command
}

fn member(archive: &Path, name: &str) -> anyhow::Result<String> {
    output(
        Command::new("tar").arg("-xOf").arg(archive).arg(name),
        QUERY_LIMIT,
    )
}

/// Writes a docker-archive with one layer, which contains one program. Returns its path.
fn create(
    layout: &Layout,
    program: &Path,
    others: &[&str],
    image: &str,
) -> anyhow::Result<PathBuf> {
    let name = program.file_name().context("the program has no name")?;
    let work = layout.images().join(name);
    let archive = work.with_extension("tar");
    fs::create_dir_all(&work)?;
    let layer = work.join("layer.tar");
    let mut tar = reproducible_tar(&layer, &layout.bin());
    run(tar.arg(name).args(others), QUERY_LIMIT)?;
    let config = json!({
        "architecture": if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" },
        "os": "linux",
        "config": {"Entrypoint": [Path::new("/").join(name)], "User": "65535:65535"},
        "rootfs": {
            "type": "layers",
            "diff_ids": [crate::images::digest(&fs::read(&layer)?)],
        },
    });
    let manifest = json!([{
        "Config": "config.json",
        "RepoTags": [image],
        "Layers": ["layer.tar"],
    }]);
    write_atomically(&work.join("config.json"), config.to_string().as_bytes())?;
    write_atomically(&work.join("manifest.json"), manifest.to_string().as_bytes())?;
    // An existing archive is used without a check, so it gets its name when it is complete.
    let new = archive.with_extension("new");
    let mut tar = reproducible_tar(&new, &work);
    run(
        tar.args(["manifest.json", "config.json", "layer.tar"]),
        QUERY_LIMIT,
    )?;
    fs::rename(&new, &archive)?;
    Ok(archive)
}

fn reproducible_tar(archive: &Path, directory: &Path) -> Command {
    let mut command = Command::new("tar");
    command.args([
        "--owner=0",
        "--group=0",
        "--numeric-owner",
        "--mtime=@0",
        "--sort=name",
        "-cf",
    ]);
    command.arg(archive).arg("-C").arg(directory);
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_docker_archive_is_identified_by_names_and_configuration() {
        let manifest = r#"[{"Config":"c.json","RepoTags":["docker.io/a/b:1"],"Layers":["l.tar"]}]"#;
        let one = Contents::of_docker(manifest, |_| Ok("layers 1".to_owned())).unwrap();
        let same = Contents::of_docker(manifest, |_| Ok("layers 1".to_owned())).unwrap();
        let other = Contents::of_docker(manifest, |_| Ok("layers 2".to_owned())).unwrap();
        assert_eq!(one.names, ["docker.io/a/b:1"]);
        assert_eq!(one, same);
        assert_ne!(one.digest, other.digest);
    }

    #[test]
    fn an_oci_layout_is_identified_by_its_index() {
        let index = r#"{"manifests":[{"digest":"sha256:1","annotations":
            {"org.opencontainers.image.ref.name":"docker.io/a/b:1"}}]}"#;
        assert_eq!(Contents::of_oci(index).unwrap().names, ["docker.io/a/b:1"]);
    }

    #[test]
    fn an_archive_without_image_names_is_refused() {
        assert!(Contents::of_oci(r#"{"manifests":[{"digest":"sha256:1"}]}"#).is_err());
    }

    #[test]
    fn an_image_from_another_archive_is_not_the_same() {
        let list = "REF TYPE DIGEST SIZE PLATFORMS LABELS\n\
                    docker.io/a/b:1 type sha256:1 1.0 MiB linux/amd64 io.cri-containerd.image=managed,orlop.dev/archive=x \n";
        assert!(has_image(list, "docker.io/a/b:1", "orlop.dev/archive=x"));
        assert!(!has_image(list, "docker.io/a/b:1", "orlop.dev/archive=y"));
        assert!(!has_image(list, "docker.io/a/b", "orlop.dev/archive=x"));
    }
}
