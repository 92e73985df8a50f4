//! The unpacked image of the edge, with which tests check the configuration of nginx.

use std::fs::{self, File, Permissions};
use std::io::Read;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::Value;

use crate::folder;

/// Directories in which nginx writes as the user of the image.
const WRITABLE: [&str; 2] = ["dev", "tmp"];

/// Unpacks the image that was built last, and returns its root directory.
pub(super) fn unpack(root: &Path) -> Result<PathBuf> {
    let archive = archive(&root.join("target/images/images.json"))?;
    let directory = root.join("target/test/edge");
    folder::create_empty(&directory)?;
    unpack_layers(&archive, &directory)
        .with_context(|| format!("failed to unpack {}", archive.display()))?;
    for name in WRITABLE {
        let path = directory.join(name);
        fs::create_dir_all(&path)?;
        fs::set_permissions(&path, Permissions::from_mode(0o777))?;
    }
    Ok(directory)
}

fn archive(images: &Path) -> Result<PathBuf> {
    let text = fs::read(images).with_context(|| format!("failed to read {}", images.display()))?;
    let images: Vec<Value> = serde_json::from_slice(&text)?;
    let edge = images.iter().find(|image| image["name"] == "orlop-edge");
    let archive = edge.and_then(|image| image["archive"].as_str());
    archive
        .map(PathBuf::from)
        .context("the image orlop-edge was not built")
}

/// Unpacks the layers in their order, in which the archive contains them.
fn unpack_layers(archive: &Path, directory: &Path) -> Result<()> {
    let mut archive = tar::Archive::new(File::open(archive)?);
    for entry in archive.entries()? {
        let mut entry = entry?;
        let is_layer = entry.path()?.extension().is_some_and(|it| it == "tar");
        if is_layer {
            let mut layer = Vec::new();
            entry.read_to_end(&mut layer)?;
            tar::Archive::new(&*layer).unpack(directory)?;
        }
    }
    Ok(())
}
