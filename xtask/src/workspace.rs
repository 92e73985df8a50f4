//! Paths of the repository and of this program.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::command;

/// This program. The path from `current_exe` is that of a deleted file after a new build.
pub(crate) const THIS_PROGRAM: &str = "/proc/self/exe";

/// Root of the workspace.
pub(crate) fn root() -> PathBuf {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    package.parent().unwrap_or(package).to_owned()
}

/// The files of a checkout that git does not ignore, also those that are not added yet, as sorted paths
/// below `root`.
///
/// # Errors
/// One of the `patterns` matches no file.
pub(crate) fn files(root: &Path, patterns: &[impl AsRef<str>]) -> anyhow::Result<Vec<String>> {
    const LIMIT: Duration = Duration::from_mins(1);
    let mut git = Command::new("git");
    git.args("ls-files -z --cached --others --exclude-standard --error-unmatch --".split(' '));
    git.args(patterns.iter().map(AsRef::as_ref));
    let names = command::output(git.current_dir(root), LIMIT)?;
    // git lists new files first, and also those that were deleted without a commit.
    let names = names.split('\0').filter(|name| root.join(name).is_file());
    let mut names: Vec<_> = names.map(str::to_owned).collect();
    names.sort_unstable();
    Ok(names)
}

/// Checks that cargo has started this program for the checkout in which it was compiled. With a
/// shared target folder, cargo takes the crates of another checkout as fresh.
pub(crate) fn ensure_own_checkout() -> anyhow::Result<()> {
    let is_run_by_cargo = std::env::var("CARGO_PKG_NAME").is_ok_and(|name| name == "xtask");
    let started = std::env::var_os("CARGO_MANIFEST_DIR").filter(|_| is_run_by_cargo);
    anyhow::ensure!(
        started.is_none_or(|package| package == env!("CARGO_MANIFEST_DIR")),
        "this program was compiled for the checkout {}; give each checkout its own target folder, \
         or run `cargo clean --workspace` if this one was moved",
        root().display()
    );
    Ok(())
}

/// Where data that several checkouts use is kept: `~/.cache/orlop`.
pub(crate) fn user_cache() -> Option<PathBuf> {
    let cache = std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from);
    let home = || Some(PathBuf::from(std::env::var_os("HOME")?).join(".cache"));
    Some(
        cache
            .filter(|path| path.is_absolute())
            .or_else(home)?
            .join("orlop"),
    )
}
