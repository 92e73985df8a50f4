//! The layer with files of Debian packages. It is created once for each definition.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use glob::Pattern;
use serde::{Deserialize, Serialize};

use super::apt::Lists;
use super::debian;
use super::definition::Definition;
use super::layer::{Layer, Package, digest};
use crate::cluster::packages;
use crate::progress::Progress;
use crate::{command, folder, parallel};

/// Must be increased if this file creates another layer from the same definition.
const FORMAT: u32 = 3;

/// The package with `os-release` and `debian_version`. Its dependencies are only for its scripts.
const OF_RELEASE: &str = "base-files";

/// For unpacking one package.
const LIMIT: Duration = Duration::from_mins(5);

/// A base layer and its packages, as `name=version`.
#[derive(Clone, Debug)]
pub(super) struct Base {
    pub(super) layer: Layer,
    pub(super) packages: Vec<String>,
}

/// Creates the bases that are missing in `store/base`. Suites are processed at the same time, because
/// much of the time is spent waiting for the mirror.
pub(super) fn prepare(definitions: &[Definition], store: &Path, progress: Progress) -> Result<()> {
    let mut missing: BTreeMap<_, BTreeMap<_, _>> = BTreeMap::new();
    for definition in definitions {
        let directory = directory(definition, store)?;
        if !directory.exists() {
            let suite = (&definition.suite, definition.snapshot.as_deref());
            let of_suite = missing.entry(suite).or_default();
            of_suite.insert(directory, definition);
        }
    }
    if missing.is_empty() {
        return Ok(());
    }
    packages::ensure(&packages::OF_IMAGES, progress)?;
    let missing: Vec<_> = missing.into_iter().collect();
    parallel::each(&missing, &|((suite, snapshot), bases)| {
        progress.step(&format!("unpack packages of Debian {suite}"), || {
            let folder = store.join("apt").join(suite);
            let lists = debian::lists(suite, *snapshot, &folder, progress)?;
            for (directory, definition) in bases {
                create(definition, &lists, directory)
                    .with_context(|| format!("failed to create the base of {}", definition.name))?;
            }
            folder::remove(&folder)
        })
    })
}

/// Reads a base that [`prepare`] has created.
pub(super) fn load(definition: &Definition, store: &Path) -> Result<Base> {
    let directory = directory(definition, store)?;
    read(&directory).with_context(|| {
        format!(
            "failed to read the base {}; remove it, and the next run creates it again",
            directory.display()
        )
    })
}

fn directory(definition: &Definition, store: &Path) -> Result<PathBuf> {
    Ok(store.join("base").join(key(definition)?))
}

/// Hash of everything that a base depends on. All mirrors contain the same packages, so the mirror is not
/// included.
fn key(definition: &Definition) -> Result<String> {
    #[derive(Serialize)]
    struct Input<'a> {
        format: u32,
        architecture: &'a str,
        suite: &'a str,
        snapshot: Option<&'a str>,
        packages: &'a [String],
        keep: Vec<&'a str>,
        leave_out: Vec<&'a str>,
    }
    let input = Input {
        format: FORMAT,
        architecture: std::env::consts::ARCH,
        suite: &definition.suite,
        snapshot: definition.snapshot.as_deref(),
        packages: &definition.packages,
        keep: definition.keep.iter().map(Pattern::as_str).collect(),
        leave_out: definition.leave_out.iter().map(Pattern::as_str).collect(),
    };
    let text = serde_json::to_vec(&input).context("failed to describe the base")?;
    Ok(digest(&text)["sha256:".len()..][..16].to_owned())
}

/// Creates the base in another directory and then renames it, so that an interrupted run leaves no
/// incomplete base.
fn create(definition: &Definition, lists: &Lists, directory: &Path) -> Result<()> {
    let unfinished = directory.with_extension("unfinished");
    folder::create_empty(&unfinished)?;
    let downloads = unfinished.join("packages");
    let mut archives = lists.packages(&definition.packages, &downloads)?;
    archives.extend(lists.package(OF_RELEASE, &downloads.join(OF_RELEASE))?);
    let mut packages = Vec::new();
    let unpacked = archives.iter().map(|archive| {
        let package = unpack(archive)?;
        let version = field(&package.control, "Version")?;
        packages.push(format!("{}={version}", package.name));
        Ok(package)
    });
    let layer = Layer::of_packages(unpacked, &definition.keep, &definition.leave_out)?;
    // Another package may depend on that of the release.
    packages.sort();
    packages.dedup();
    write(&unfinished.join("layer.tar"), &layer.tar)?;
    let facts = Facts {
        diff_id: layer.diff_id,
        packages,
    };
    let text = serde_json::to_vec_pretty(&facts).context("failed to describe the base")?;
    write(&unfinished.join("facts.json"), &text)?;
    folder::remove(&downloads)?;
    fs::rename(&unfinished, directory)
        .with_context(|| format!("failed to move the base to {}", directory.display()))
}

/// Properties of a base that are stored beside its layer.
#[derive(Deserialize, Serialize)]
struct Facts {
    diff_id: String,
    packages: Vec<String>,
}

fn read(directory: &Path) -> Result<Base> {
    let Facts { diff_id, packages } =
        serde_json::from_slice(&fs::read(directory.join("facts.json"))?)?;
    let tar = fs::read(directory.join("layer.tar"))?;
    Ok(Base {
        layer: Layer {
            tar: tar.into(),
            diff_id,
        },
        packages,
    })
}

/// Reads a `.deb` file. Its scripts do not run.
fn unpack(archive: &Path) -> Result<Package> {
    let print = |part| command::bytes(Command::new("dpkg-deb").arg(part).arg(archive), "", LIMIT);
    let control = String::from_utf8(print("--field")?)?;
    Ok(Package {
        name: field(&control, "Package")?.to_owned(),
        control,
        files: print("--fsys-tarfile")?,
    })
}

fn field<'a>(control: &'a str, name: &str) -> Result<&'a str> {
    let mut lines = control.lines();
    let value = lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
    value.with_context(|| format!("a package has no field {name}"))
}

fn write(path: &Path, bytes: &[u8]) -> Result<()> {
    fs::write(path, bytes).with_context(|| format!("failed to write {}", path.display()))
}
