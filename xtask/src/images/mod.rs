//! Container images from Debian packages and programs of this workspace. They need no container engine,
//! except on a machine without Debian.
//!
//! An image has two layers: the *base* with files of Debian packages, and the *top* with files of
//! this repository. Bases are kept in `target/images/base` and are created again only if their
//! definition changes. Times, owners and the order of files are fixed, and the tag is a hash of the
//! content. The same input therefore gives the same tag, and pods restart only if something in
//! their image has changed.

mod apt;
mod architecture;
mod archive;
mod base;
mod build;
mod debian;
mod definition;
mod deliver;
mod engine;
mod layer;
mod libraries;
mod programs;
mod selection;

use std::fs::File;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};

use crate::cargo::Profile;
use crate::parallel::both;
use crate::progress::Progress;
pub(crate) use architecture::Architecture;
pub(crate) use debian::{has_mirror, release_and_mirror};
pub(crate) use deliver::deliver;
pub(crate) use engine::{
    Engine, MICROMAMBA_IMAGE_VARIABLE, RUST_IMAGE_VARIABLE, build_in_container,
};
pub(crate) use layer::digest;
pub(crate) use selection::{LOCAL_MONGODB, Selection, of_operator};

/// The registry in the names of images in manifests and in the local cluster.
pub(crate) const LOCAL_REGISTRY: &str = "orlop.dev";

/// Folder of the definitions in a checkout.
const DEFINITIONS: &str = "runtime-services/images";

/// File in `target/images` with the images that were built last.
const LIST: &str = "images.json";

/// An image on disk that can be imported or pushed.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub(crate) struct Image {
    /// Name of the repository in the registry: `orlop-edge`.
    pub(crate) name: String,
    /// The first 12 hexadecimal digits of the content's hash.
    pub(crate) tag: String,
    /// Additional names, `repository:tag`, for manifests.
    pub(crate) aliases: Vec<String>,
    /// A docker-archive with all names in [`LOCAL_REGISTRY`].
    pub(crate) archive: PathBuf,
    /// The Debian packages in the image, as `name=version`.
    pub(crate) packages: Vec<String>,
}

impl Image {
    /// `REGISTRY/NAME:TAG`, as in a pod.
    pub(crate) fn reference(&self, registry: &str) -> String {
        format!("{registry}/{}:{}", self.name, self.tag)
    }

    /// All names of the image. The first one contains the hash.
    pub(crate) fn references(&self, registry: &str) -> Vec<String> {
        let aliases = self
            .aliases
            .iter()
            .map(|alias| format!("{registry}/{alias}"));
        std::iter::once(self.reference(registry))
            .chain(aliases)
            .collect()
    }
}

/// Builds the selected images of a checkout, sorted by name, and lists them in `target/images/images.json`.
pub(crate) fn build(
    root: &Path,
    selection: &Selection,
    profile: Profile,
    progress: Progress,
) -> Result<Vec<Image>> {
    let store = root.join("target/images");
    build_into(&store, root, selection, profile, progress)
}

/// As [`build`], with another folder than `target/images`.
pub(crate) fn build_into(
    store: &Path,
    root: &Path,
    selection: &Selection,
    profile: Profile,
    progress: Progress,
) -> Result<Vec<Image>> {
    let _lock = lock(store, progress)?;
    let list = store.join(LIST);
    let earlier = read_list(&list);
    let mut definitions = definition::read_all(&root.join(DEFINITIONS))?;
    if let Selection::Named(names) = selection {
        for name in names {
            let exists = definitions.iter().any(|it| it.name == *name);
            ensure!(exists, "failed to find {DEFINITIONS}/{name}/image.toml");
        }
    }
    definitions.retain(|definition| selection.includes(definition, &earlier));
    if let Selection::Released { tag } = selection {
        for definition in &mut definitions {
            definition.aliases = vec![format!("{}:{tag}", definition.name)];
        }
    }
    for definition in &mut definitions {
        for listed in &definition.libraries {
            definition
                .files
                .extend(libraries::files(listed, store, progress)?);
        }
        if let Some(build) = &definition.build {
            let files = build::files(&definition.name, build, definition.tools(), store, progress)?;
            definition.files.extend(files);
        }
    }

    let (programs, ()) = both(
        || {
            programs::build(
                root,
                &definitions,
                profile,
                &store.join("programs"),
                progress,
            )
        },
        || base::prepare(&definitions, store, progress),
    )?;
    progress.step("write the images", || {
        let images = definitions
            .iter()
            .map(|definition| {
                let base = base::load(definition, store)?;
                let top = layer::Layer::of_files(definition, &programs)?;
                archive::write(definition, &base, &top, store)
                    .with_context(|| format!("failed to write image {}", definition.name))
            })
            .collect::<Result<Vec<_>>>()?;
        let text = serde_json::to_string_pretty(&images)? + "\n";
        std::fs::write(&list, text)
            .with_context(|| format!("failed to write {}", list.display()))?;
        Ok(images)
    })
}

/// The names of the selected images and of those in `also`, sorted.
pub(crate) fn names(root: &Path, selection: &Selection, also: &[&str]) -> Result<Vec<String>> {
    let mut definitions = definition::read_all(&root.join(DEFINITIONS))?;
    definitions.retain(|it| selection.includes(it, &[]) || also.contains(&it.name.as_str()));
    Ok(definitions.into_iter().map(|it| it.name).collect())
}

/// Creates the layers of Debian packages for all images. Most of the time is spent waiting for the mirror.
pub(crate) fn prepare(root: &Path, progress: Progress) -> Result<()> {
    let mut definitions = definition::read_all(&root.join(DEFINITIONS))?;
    definitions.retain(|it| Selection::AllAnd(&[]).includes(it, &[]));
    let store = root.join("target/images");
    let _lock = lock(&store, progress)?;
    base::prepare(&definitions, &store, progress)
}

/// Creates the store, and keeps other commands out of it until the file is dropped. A build removes the
/// unfinished files that it finds, so two builds of one image would destroy each other's work.
///
/// The wait ends with the other build, whose commands all have a time limit.
fn lock(store: &Path, progress: Progress) -> Result<File> {
    let path = store.join("lock");
    let failure = || format!("failed to lock {}", path.display());
    let created = std::fs::create_dir_all(store).and_then(|()| File::create(&path));
    let file = created.with_context(failure)?;
    if file.try_lock().is_err() {
        progress.step("wait for another build of images", || {
            file.lock().with_context(failure)
        })?;
    }
    Ok(file)
}

/// The images of this checkout that were built last.
pub(crate) fn built(root: &Path) -> Vec<Image> {
    read_list(&root.join("target/images").join(LIST))
}

/// Without a readable list there are no images.
fn read_list(list: &Path) -> Vec<Image> {
    let text = std::fs::read(list).unwrap_or_default();
    serde_json::from_slice(&text).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::thread;

    use super::*;

    #[test]
    fn a_second_build_gets_the_store_only_after_the_first() {
        let store = std::env::temp_dir().join(format!("orlop-store-{}", std::process::id()));
        let finished = store.join("finished");
        let first = lock(&store, Progress::new()).unwrap();
        assert!(File::open(store.join("lock")).unwrap().try_lock().is_err());
        thread::scope(|scope| {
            let second = scope.spawn(|| lock(&store, Progress::new()).map(|_| finished.exists()));
            File::create(&finished).unwrap();
            drop(first);
            assert!(second.join().unwrap().unwrap());
        });
        crate::folder::remove(&store).unwrap();
    }
}
