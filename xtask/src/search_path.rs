//! The variable `PATH` of all programs that a command starts.

use std::env;
use std::ffi::{OsStr, OsString};
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result};

/// dpkg, containerd and kube-proxy start programs from these folders. They are missing after `su`
/// without `--login`, and in jobs of cron.
const SYSTEM_FOLDERS: [&str; 2] = ["/usr/sbin", "/sbin"];

/// Starts this program again if its `PATH` lacks a system folder. Safe Rust cannot change the
/// environment of a running program.
pub(crate) fn ensure_system_folders() -> Result<()> {
    let Some(path) = env::var_os("PATH").as_deref().and_then(completed) else {
        return Ok(());
    };
    let error = Command::new(env::current_exe()?)
        .args(env::args_os().skip(1))
        .env("PATH", path)
        .exec();
    Err(error).context("failed to add the system folders to PATH")
}

/// Whether a folder of `PATH` has this program.
pub(crate) fn has(program: &str) -> bool {
    let path = env::var_os("PATH").unwrap_or_default();
    env::split_paths(&path).any(|folder| folder.join(program).is_file())
}

/// `None` if no folder is missing.
fn completed(path: &OsStr) -> Option<OsString> {
    let present: Vec<PathBuf> = env::split_paths(path).collect();
    let mut completed = path.to_owned();
    for folder in SYSTEM_FOLDERS {
        if !present.contains(&folder.into()) {
            completed.push(format!(":{folder}"));
        }
    }
    (completed != path).then_some(completed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_system_folders_are_appended_once() {
        let path = completed("/usr/bin:/sbin/".as_ref()).unwrap();
        assert_eq!(path, "/usr/bin:/sbin/:/usr/sbin");
        assert_eq!(completed(&path), None);
    }
}
