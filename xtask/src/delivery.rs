//! The programs for tests of Argo CD, Terraform and the scripts for GitHub.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::cluster::Layout;
use crate::cluster::packages::{self, Package};
use crate::progress::Progress;
use crate::{command, go};

/// For the action that comments a plan.
pub(crate) const OF_ACTION: [Package; 2] = [("curl", "/usr/bin/curl"), ("jq", "/usr/bin/jq")];
const OF_SOAK: [Package; 5] = [
    ("buildah", "/usr/bin/buildah"),
    ("docker-registry", "/usr/bin/docker-registry"),
    ("git", "/usr/bin/git"),
    ("redis-server", "/usr/bin/redis-server"),
    ("skopeo", "/usr/bin/skopeo"),
];
/// Packages of conda-forge. Debian has none of them, and each takes minutes to compile.
const OF_TERRAFORM: [&str; 3] = [
    "opentofu=1.11.5",
    "terraform-provider-helm=3.1.2",
    "terraform-provider-kubernetes=3.1.0",
];
/// For a download of 100 MB.
const INSTALL_LIMIT: Duration = Duration::from_mins(10);

/// Installs and builds the programs, and returns the variables for the tests.
///
/// `ORLOP_OPENTOFU` is a folder with `bin/tofu` and the providers in `plugins`. `ORLOP_ARGOCD` is the
/// program of `e2e/delivery/argocd`, and `ORLOP_ARGOCD_SOURCE` the folder of Argo CD's module.
pub(crate) fn prepare(layout: &Layout, progress: Progress) -> Result<Vec<(String, String)>> {
    packages::ensure(&[&OF_ACTION[..], &OF_SOAK].concat(), progress)?;
    let opentofu = opentofu(layout, progress)?;
    let (argocd, source) = go::argocd(layout, progress)?;
    let variables = [
        ("ORLOP_OPENTOFU", opentofu),
        ("ORLOP_ARGOCD", argocd),
        ("ORLOP_ARGOCD_SOURCE", source),
    ];
    let text = |(name, path): (&str, PathBuf)| (name.to_owned(), path.display().to_string());
    Ok(variables.map(text).into())
}

fn opentofu(layout: &Layout, progress: Progress) -> Result<PathBuf> {
    let folder = layout.source().join("target/opentofu");
    let (record, wanted) = (folder.join("installed"), OF_TERRAFORM.join("\n"));
    if fs::read_to_string(&record).is_ok_and(|installed| installed == wanted) {
        return Ok(folder);
    }
    progress.step("install OpenTofu", || {
        if folder.exists() {
            fs::remove_dir_all(&folder)?;
        }
        let mut create = Command::new("micromamba");
        create
            .args(["create", "--yes", "--quiet", "--override-channels"])
            .args(["--channel", "conda-forge", "--prefix"])
            .arg(&folder)
            .args(OF_TERRAFORM);
        command::run(&mut create, INSTALL_LIMIT)
            .context("failed to install OpenTofu from conda-forge; this needs micromamba")?;
        // OpenTofu looks for providers below the name of its own registry.
        fs::rename(
            folder.join("plugins/registry.terraform.io"),
            folder.join("plugins/registry.opentofu.org"),
        )?;
        Ok(fs::write(&record, wanted)?)
    })?;
    Ok(folder)
}
