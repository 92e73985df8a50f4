//! The released versions of Orlop, for the test of an upgrade.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, bail};

use crate::cargo::Profile;
use crate::cluster::{self, Layout};
use crate::command;
use crate::images::{self, Selection};
use crate::install;
use crate::progress::Progress;

/// The released commits, the oldest first. Later versions must be able to replace each of them.
pub(crate) const COMMITS: [&str; 3] = ["02d7708", "ad57d67", "342318f"];
/// git and tar only copy files.
const COPY_LIMIT: Duration = Duration::from_mins(1);

/// Builds the images of a commit in the dev profile and imports them into the local Kubernetes. Returns
/// the variables for the test.
///
/// `ORLOP_RELEASED_CHART` is the path of the chart of `ORLOP_RELEASED_COMMIT`. `ORLOP_RELEASED_IMAGES` and
/// `ORLOP_IMAGES` are values of the released and of the current chart, as `helm --set-string`
/// expects them.
pub(crate) fn prepare(
    commit: &str,
    layout: &Layout,
    progress: Progress,
) -> Result<Vec<(String, String)>> {
    let source = layout.source().join("target/released").join(commit);
    progress.step("check out the released version", || {
        check_out(commit, layout.source(), &source)
    })?;
    // Images with unchanged content get another name too, as they do in a real upgrade.
    let tag = format!("released-{commit}");
    let selection = Selection::Released { tag: tag.clone() };
    let mut released = images::build(&source, &selection, Profile::Dev, progress)?;
    let archives: Vec<_> = released.iter().map(|image| image.archive.clone()).collect();
    cluster::images::import(layout, &archives, progress)?;
    for image in &mut released {
        image.tag.clone_from(&tag);
    }
    let chart = source.join("charts/orlop").display().to_string();
    let current = install::values(&images::built(layout.source()));
    let variables = [
        ("ORLOP_RELEASED_COMMIT", commit.to_owned()),
        ("ORLOP_RELEASED_CHART", chart),
        ("ORLOP_RELEASED_IMAGES", install::values(&released)),
        ("ORLOP_IMAGES", current),
    ];
    Ok(variables
        .map(|(name, value)| (name.to_owned(), value))
        .into())
}

fn check_out(commit: &str, root: &Path, source: &Path) -> Result<()> {
    let mut find = Command::new("git");
    find.args(["cat-file", "-e", &format!("{commit}^{{commit}}")]);
    command::run(find.current_dir(root), COPY_LIMIT).with_context(|| {
        format!(
            "the released commit {commit} is not in this checkout; if it is a shallow clone, run \
             `git fetch --unshallow`"
        )
    })?;
    fs::create_dir_all(source.join("target/images"))?;
    let archive = source.join("target/source.tar");
    let mut write = Command::new("git");
    write
        .args(["archive", "--output"])
        .arg(&archive)
        .arg(commit);
    command::run(write.current_dir(root), COPY_LIMIT)?;
    let mut unpack = Command::new("tar");
    unpack.arg("-xf").arg(&archive).arg("-C").arg(source);
    command::run(&mut unpack, COPY_LIMIT)?;
    use_present_profiles(root, source)?;
    // Both versions can use the same layers of Debian packages.
    let bases = source.join("target/images/base");
    if !bases.exists() {
        symlink(root.join("target/images/base"), &bases)
            .with_context(|| format!("failed to create {}", bases.display()))?;
    }
    Ok(())
}

/// Gives the released version the compiler settings of this checkout. Those of `02d7708` include debug
/// information and optimisation, which take much longer and are of no use for the test.
fn use_present_profiles(root: &Path, source: &Path) -> Result<()> {
    /// The profiles are the last tables of the manifest.
    const START: &str = "[profile.dev]";
    let read = |folder: &Path| fs::read_to_string(folder.join("Cargo.toml"));
    let (present, released) = (read(root)?, read(source)?);
    let (Some((_, profiles)), Some((tables, _))) =
        (present.split_once(START), released.split_once(START))
    else {
        bail!("a Cargo.toml has no {START}");
    };
    Ok(fs::write(
        source.join("Cargo.toml"),
        [tables, START, profiles].concat(),
    )?)
}
