//! The programs for tests of Argo CD, Terraform, the scripts for GitHub, and logs.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::cluster::packages::{self, Package};
use crate::cluster::{self, Layout};
use crate::parallel::both;
use crate::progress::Progress;
use crate::{conda, go};

/// For the action that comments a plan.
const OF_TEST: [Package; 3] = [
    ("curl", "/usr/bin/curl"),
    ("git", "/usr/bin/git"),
    ("jq", "/usr/bin/jq"),
];
const OF_SOAK: [Package; 4] = [
    packages::REDIS,
    ("buildah", "/usr/bin/buildah"),
    ("docker-registry", "/usr/bin/docker-registry"),
    ("skopeo", "/usr/bin/skopeo"),
];
/// Packages of conda-forge. Debian has none of them, and each takes minutes to compile.
const OF_CONDA: [&str; 4] = [
    "kustomize=5.8.1",
    "opentofu=1.11.5",
    "terraform-provider-helm=3.1.2",
    "terraform-provider-kubernetes=3.1.0",
];
const OPENSEARCH: &str = "opensearch=3.5.0";
const COLLECTOR_IMAGE: &str = "orlop.dev/collector:local";

/// Names and values of environment variables for tests.
pub(crate) type Variables = Vec<(String, String)>;

pub(crate) fn prepare_test(progress: Progress) -> Result<()> {
    packages::ensure(&OF_TEST, progress)
}

/// `ORLOP_OPENTOFU` is a folder with `bin/tofu`, `bin/kustomize`, and the providers in `plugins`. `ORLOP_ARGOCD` is the
/// program of `e2e/delivery/argocd`, and `ORLOP_ARGOCD_SOURCE` the folder of Argo CD's module.
pub(crate) fn prepare_soak(layout: &Layout, progress: Progress) -> Result<Variables> {
    let install = || {
        prepare_test(progress)?;
        packages::ensure(&OF_SOAK, progress)?;
        opentofu(layout, progress)
    };
    let ((argocd, source), opentofu) = both(|| go::argocd(layout, progress), install)?;
    Ok(vec![
        variable("ORLOP_ARGOCD", &argocd),
        variable("ORLOP_ARGOCD_SOURCE", &source),
        variable("ORLOP_OPENTOFU", &opentofu),
    ])
}

/// `ORLOP_OPENSEARCH` is a folder with `bin/opensearch`. `ORLOP_COLLECTOR` is the program of
/// `e2e/collector`, and `ORLOP_COLLECTOR_IMAGE` its image.
pub(crate) fn prepare_logs(layout: &Layout, progress: Progress) -> Result<Variables> {
    let root = layout.source();
    let opensearch = conda::install(root, "opensearch", &[OPENSEARCH], progress, |_| Ok(()))?;
    let collector = go::collector(layout, progress)?;
    cluster::images::import_program(layout, &collector, &[], COLLECTOR_IMAGE, progress)?;
    Ok(vec![
        variable("ORLOP_OPENSEARCH", &opensearch),
        variable("ORLOP_COLLECTOR", &collector),
        ("ORLOP_COLLECTOR_IMAGE".into(), COLLECTOR_IMAGE.into()),
    ])
}

fn variable(name: &str, path: &Path) -> (String, String) {
    (name.to_owned(), path.display().to_string())
}

pub(crate) fn opentofu(layout: &Layout, progress: Progress) -> Result<PathBuf> {
    // OpenTofu looks for providers below the name of its own registry.
    let rename = |folder: &Path| {
        let plugins = folder.join("plugins");
        let installed = plugins.join("registry.terraform.io");
        Ok(fs::rename(
            installed,
            plugins.join("registry.opentofu.org"),
        )?)
    };
    conda::install(layout.source(), "opentofu", &OF_CONDA, progress, rename)
}
