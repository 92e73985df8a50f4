//! Programs from conda-forge, which Debian does not have.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::progress::Progress;
use crate::{command, folder};

const INSTALLER: &str = "micromamba";
/// For a download of 400 MB.
const INSTALL_LIMIT: Duration = Duration::from_mins(15);

/// Installs the packages into `target/NAME`, unless they are there, and returns that folder. `adapt`
/// runs once after the installation.
pub(crate) fn install(
    root: &Path,
    name: &str,
    packages: &[&str],
    progress: Progress,
    adapt: impl FnOnce(&Path) -> Result<()>,
) -> Result<PathBuf> {
    let folder = root.join("target").join(name);
    let (record, wanted) = (folder.join("installed"), packages.join("\n"));
    if fs::read_to_string(&record).is_ok_and(|installed| installed == wanted) {
        return Ok(folder);
    }
    progress.step(&format!("install {name}"), || {
        folder::remove(&folder)?;
        let mut create = Command::new(INSTALLER);
        create
            .args(["create", "--yes", "--quiet", "--override-channels"])
            .args(["--channel", "conda-forge", "--prefix"])
            .arg(&folder)
            .args(packages);
        command::run(&mut create, INSTALL_LIMIT).with_context(|| {
            format!("failed to install {name} from conda-forge; this needs {INSTALLER}")
        })?;
        adapt(&folder)?;
        Ok(fs::write(&record, wanted)?)
    })?;
    Ok(folder)
}
