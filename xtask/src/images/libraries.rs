//! Libraries from conda-forge, Maven Central and npm for images. They are downloaded once for each version of
//! their list.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};

use super::definition::{File, Libraries, Manager, patterns};
use super::layer::{digest, is_within};
use crate::cluster::packages::{self, Package};
use crate::progress::Progress;
use crate::{command, folder, search_path};

/// After this time the registry is considered unreachable.
const LIMIT: Duration = Duration::from_mins(10);

/// How a package manager is used.
struct Download {
    program: &'static str,
    /// The Debian package, if the program is not installed in another way.
    package: Option<Package>,
    lists: &'static [&'static str],
    arguments: &'static [&'static str],
    /// The folder that it fills.
    output: &'static str,
}

const CONDA: Download = Download {
    program: "micromamba",
    package: None,
    lists: &["packages.txt"],
    arguments: &[
        "create",
        "--yes",
        "--quiet",
        "--override-channels",
        "--channel=conda-forge",
        "--prefix=./environment",
        "--file=packages.txt",
    ],
    output: "environment",
};

const MAVEN: Download = Download {
    program: "mvn",
    package: Some(("maven", "/usr/bin/mvn")),
    lists: &["pom.xml"],
    arguments: &[
        "--batch-mode",
        "--quiet",
        "--strict-checksums",
        "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies",
        "-DincludeScope=runtime",
        "-DoutputDirectory=jars",
    ],
    output: "jars",
};

const NPM: Download = Download {
    program: "npm",
    package: Some(("npm", "/usr/bin/npm")),
    lists: &["package.json", "package-lock.json"],
    arguments: &["ci", "--ignore-scripts", "--no-audit", "--no-fund"],
    output: "node_modules",
};

/// Downloads the libraries unless `store` has them, and returns their files.
pub(super) fn files(libraries: &Libraries, store: &Path, progress: Progress) -> Result<Vec<File>> {
    let download = match libraries.manager {
        Manager::Conda => CONDA,
        Manager::Maven => MAVEN,
        Manager::Npm => NPM,
    };
    let read = |name: &&str| {
        let path = libraries.from.join(name);
        fs::read(&path).with_context(|| format!("failed to read {}", path.display()))
    };
    let lists = download
        .lists
        .iter()
        .map(read)
        .collect::<Result<Vec<_>>>()?;
    let key = digest(&lists.concat())["sha256:".len()..][..16].to_owned();
    let finished = store.join("libraries").join(key);
    if !finished.exists() {
        if !search_path::has(download.program) {
            let missing = || {
                format!(
                    "failed to find {}, which Debian does not have: install it",
                    download.program
                )
            };
            packages::ensure(&[download.package.with_context(missing)?], progress)?;
        }
        // An interrupted run leaves no incomplete libraries.
        let unfinished = finished.with_extension("unfinished");
        folder::create_empty(&unfinished)?;
        for (name, content) in download.lists.iter().zip(lists) {
            fs::write(unfinished.join(name), content)?;
        }
        progress.step(
            &format!("download libraries with {}", download.program),
            || {
                let mut command = Command::new(download.program);
                command::run(
                    command.args(download.arguments).current_dir(&unfinished),
                    LIMIT,
                )
            },
        )?;
        fs::rename(unfinished.join(download.output), &finished)?;
        folder::remove(&unfinished)?;
    }
    let keep = patterns(libraries.keep.iter())?;
    let is_kept = |file: &File| {
        let path = file.to.strip_prefix(&libraries.to);
        keep.is_empty() || path.is_ok_and(|path| is_within(path, &keep))
    };
    let mut files = below(&finished, &libraries.to)?;
    files.retain(is_kept);
    Ok(files)
}

/// The files of a folder and of its subfolders, with their paths below `to`.
pub(super) fn below(folder: &Path, to: &Path) -> Result<Vec<File>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let (from, to): (PathBuf, PathBuf) = (entry.path(), to.join(entry.file_name()));
        if entry.file_type()?.is_dir() {
            files.extend(below(&from, &to)?);
        } else {
            let is_program = entry.metadata()?.permissions().mode() & 0o100 != 0;
            files.push(File {
                from,
                to,
                mode: if is_program { 0o755 } else { 0o644 },
            });
        }
    }
    Ok(files)
}
