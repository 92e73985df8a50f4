//! Shell scripts that build the examples and check code, with Node and Python from conda-forge.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use std::{env, iter};

use anyhow::Result;

use crate::progress::Progress;
use crate::{command, conda, workspace};

/// Versions of Node and Python. Compiled libraries work only with the version that has installed them.
#[derive(Clone, Copy)]
pub(crate) enum Tools {
    /// Those in the examples' Dockerfiles.
    Latest,
    /// Those of the images that take their interpreter from Debian.
    OfDebian,
}

impl Tools {
    /// Installs Node and Python, and returns the folder whose `bin` has them.
    pub(crate) fn install(self, progress: Progress) -> Result<PathBuf> {
        let (name, packages) = match self {
            Self::Latest => ("storefront-tools", ["nodejs=26", "python=3.15", "pip"]),
            Self::OfDebian => ("fixture-tools", ["nodejs=24", "python=3.13", "pip"]),
        };
        conda::install(&workspace::root(), name, &packages, progress, |_| Ok(()))
    }
}

/// For the slowest check, which builds the storefront.
const CHECK_LIMIT: Duration = Duration::from_mins(20);

/// Runs a script in which `"$@"` are the arguments. If it fails, the error has all that it printed.
pub(crate) fn check(folder: &Path, script: &str, arguments: &[&str]) -> Result<()> {
    // Linters print their findings to standard output, and an error has only the other stream.
    let mut shell = shell(folder, &format!("exec >&2; {script}"), Progress::new())?;
    command::run(shell.arg("sh").args(arguments), CHECK_LIMIT)
}

/// A script that runs in the folder, and ends at the first failed command.
pub(crate) fn shell(folder: &Path, script: &str, progress: Progress) -> Result<Command> {
    shell_with(Tools::Latest, folder, script, progress)
}

/// Like [`shell`], with other versions of the tools.
pub(crate) fn shell_with(
    tools: Tools,
    folder: &Path,
    script: &str,
    progress: Progress,
) -> Result<Command> {
    let tools = tools.install(progress)?;
    let path = env::var_os("PATH").unwrap_or_default();
    let path = env::join_paths(iter::once(tools.join("bin")).chain(env::split_paths(&path)))?;
    let mut shell = Command::new("sh");
    shell
        .args(["-e", "-c", script])
        .current_dir(folder)
        .env("PATH", path)
        .env("NEXT_TELEMETRY_DISABLED", "1");
    Ok(shell)
}
