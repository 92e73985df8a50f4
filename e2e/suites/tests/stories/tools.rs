//! Support for tests that run other programs on this machine.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, Result};
use orlop_suites::TestNamespace;
use tokio::process::Command;

/// A path that `cargo xtask` has prepared.
pub(crate) fn prepared(variable: &str) -> Result<PathBuf> {
    let path = env::var_os(variable).map(PathBuf::from);
    path.with_context(|| format!("{variable} is not set; run this test by `cargo xtask`"))
}

/// A folder for one test. It is removed when the value is dropped.
pub(crate) struct Scratch(PathBuf);

impl Scratch {
    pub(crate) fn new(name: &str) -> Result<Self> {
        let folder = env::temp_dir().join(format!("orlop-{name}-{}", std::process::id()));
        fs::create_dir(&folder)?;
        Ok(Self(folder))
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    /// A command that runs in the folder, without the settings and credentials of this machine's user.
    pub(crate) fn command(&self, program: impl AsRef<Path>) -> Command {
        let mut command = Command::new(program.as_ref());
        command
            .env_clear()
            .envs(env::var_os("PATH").map(|path| ("PATH", path)))
            .envs([("HOME", &self.0), ("TMPDIR", &self.0)])
            .current_dir(&self.0)
            .kill_on_drop(true);
        command
    }

    /// A script that runs in the folder, and ends at its first failure. In it, `orlop` works in the namespace.
    pub(crate) fn shell(&self, namespace: &TestNamespace, script: &str) -> Result<Command> {
        let script = format!(r#"orlop() {{ command orlop -n "$NAMESPACE" "$@"; }}; {script}"#);
        let mut bash = self.command("bash");
        bash.envs(namespace.cluster.command_lines()?)
            .env("NAMESPACE", namespace.name())
            .args(["-eo", "pipefail", "-c", &script]);
        Ok(bash)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_dir_all(&self.0) {
            eprintln!("failed to remove {}: {error}", self.0.display());
        }
    }
}
