//! Delivery with Argo CD, Terraform and GitHub Actions. `cargo xtask soak delivery` installs the programs
//! that the ignored tests need.

mod argocd;
mod plan_action;
mod publication;
mod terraform;

use std::{
    collections::BTreeSet,
    env, fs,
    net::{Ipv4Addr, SocketAddr, TcpListener},
    path::{Path, PathBuf},
};

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::{ResourceExt as _, api::ListParams};
use orlop_suites::{TestNamespace, repository};
use tokio::process::Command;

/// A path that the soak has prepared.
fn prepared(variable: &str) -> Result<PathBuf> {
    let path = env::var_os(variable).map(PathBuf::from);
    path.with_context(|| format!("{variable} is not set; run `cargo xtask soak delivery`"))
}

/// A free port on the loopback interface.
fn free_address() -> Result<SocketAddr> {
    Ok(TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?)
}

/// UIDs of the claims that are not being deleted.
async fn volume_claims(namespace: &TestNamespace) -> Result<BTreeSet<String>> {
    let claims = namespace.api::<PersistentVolumeClaim>();
    let claims = claims.list(&ListParams::default()).await?.into_iter();
    let kept = claims.filter(|claim| claim.metadata.deletion_timestamp.is_none());
    Ok(kept.filter_map(|claim| claim.uid()).collect())
}

/// A folder for one test. It is removed when the value is dropped.
struct Scratch(PathBuf);

impl Scratch {
    fn new(name: &str) -> Result<Self> {
        let folder = env::temp_dir().join(format!("orlop-{name}-{}", std::process::id()));
        fs::create_dir(&folder)?;
        Ok(Self(folder))
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    /// A command that runs in the folder, without the settings and credentials of this machine's user.
    fn command(&self, program: impl AsRef<Path>) -> Command {
        let mut command = Command::new(program.as_ref());
        command
            .env_clear()
            .envs(env::var_os("PATH").map(|path| ("PATH", path)))
            .envs([("HOME", &self.0), ("TMPDIR", &self.0)])
            .current_dir(&self.0)
            .kill_on_drop(true);
        command
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_dir_all(&self.0) {
            eprintln!("failed to remove {}: {error}", self.0.display());
        }
    }
}
