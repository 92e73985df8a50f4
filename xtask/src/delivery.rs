//! The programs for tests of Argo CD, Terraform, the scripts for GitHub, and logs.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::cluster::packages::{self, Package};
use crate::cluster::{self, Layout};
use crate::parallel::both;
use crate::progress::Progress;
use crate::{conda, go};

/// Part of the names of the tests that need OpenTofu.
pub(crate) const TESTS_OF_OPENTOFU: &str = "stories::delivery::terraform::";

const OF_TEST: [Package; 4] = [
    ("curl", "/usr/bin/curl"),
    ("git", "/usr/bin/git"),
    ("jq", "/usr/bin/jq"),
    packages::REDIS,
];
const OF_SOAK: [Package; 3] = [
    ("buildah", "/usr/bin/buildah"),
    ("docker-registry", "/usr/bin/docker-registry"),
    ("skopeo", "/usr/bin/skopeo"),
];
/// Packages of conda-forge. Debian has none of them, and each takes minutes to compile.
const OF_TERRAFORM: [&str; 3] = [
    "opentofu=1.11.5",
    "terraform-provider-helm=3.1.2",
    "terraform-provider-kubernetes=3.1.0",
];
const OPENSEARCH: &str = "opensearch=3.5.0";
const COLLECTOR_IMAGE: &str = "orlop.dev/collector:local";

/// Names and values of environment variables for tests.
pub(crate) type Variables = Vec<(String, String)>;

/// Prepares the short tests. Without micromamba, OpenTofu is left out.
///
/// `ORLOP_OPENTOFU` is a folder with `bin/tofu` and the providers in `plugins`. `ORLOP_ARGOCD` is the
/// program of `e2e/delivery/argocd`, and `ORLOP_ARGOCD_SOURCE` the folder of Argo CD's module.
pub(crate) fn prepare_test(layout: &Layout, progress: Progress) -> Result<Variables> {
    let install = || {
        packages::ensure(&OF_TEST, progress)?;
        conda::is_available()
            .then(|| opentofu(layout, progress))
            .transpose()
    };
    let ((argocd, source), opentofu) = both(|| go::argocd(layout, progress), install)?;
    let mut variables = vec![
        variable("ORLOP_ARGOCD", &argocd),
        variable("ORLOP_ARGOCD_SOURCE", &source),
    ];
    variables.extend(opentofu.map(|folder| variable("ORLOP_OPENTOFU", &folder)));
    Ok(variables)
}

pub(crate) fn prepare_soak(layout: &Layout, progress: Progress) -> Result<Variables> {
    packages::ensure(&OF_SOAK, progress)?;
    opentofu(layout, progress)?;
    prepare_test(layout, progress)
}

/// `ORLOP_OPENSEARCH` is a folder with `bin/opensearch`. `ORLOP_COLLECTOR` is the program of
/// `e2e/collector`, and `ORLOP_COLLECTOR_IMAGE` its image.
pub(crate) fn prepare_logs(layout: &Layout, progress: Progress) -> Result<Variables> {
    let root = layout.source();
    let opensearch = conda::install(root, "opensearch", &[OPENSEARCH], progress, |_| Ok(()))?;
    let collector = go::collector(layout, progress)?;
    cluster::images::import_program(layout, &collector, COLLECTOR_IMAGE, progress)?;
    Ok(vec![
        variable("ORLOP_OPENSEARCH", &opensearch),
        variable("ORLOP_COLLECTOR", &collector),
        ("ORLOP_COLLECTOR_IMAGE".into(), COLLECTOR_IMAGE.into()),
    ])
}

fn variable(name: &str, path: &Path) -> (String, String) {
    (name.to_owned(), path.display().to_string())
}

fn opentofu(layout: &Layout, progress: Progress) -> Result<PathBuf> {
    // OpenTofu looks for providers below the name of its own registry.
    let rename = |folder: &Path| {
        let plugins = folder.join("plugins");
        let installed = plugins.join("registry.terraform.io");
        Ok(fs::rename(
            installed,
            plugins.join("registry.opentofu.org"),
        )?)
    };
    conda::install(layout.source(), "opentofu", &OF_TERRAFORM, progress, rename)
}
