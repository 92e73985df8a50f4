//! The registry of the condition `private-registry`. It has a password and no TLS.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::json;

use super::addresses::Family;
use super::config;
use super::layout::Layout;
use super::packages::Package;
use crate::command::{output_with_input, run, wait_until};
use crate::images::LOCAL_REGISTRY;
use crate::progress::Progress;

const PROGRAM: &str = "/usr/bin/docker-registry";
pub(super) const PACKAGES: [Package; 3] = [
    ("docker-registry", PROGRAM),
    ("skopeo", "/usr/bin/skopeo"),
    ("apache2-utils", "/usr/bin/htpasswd"),
];
/// The service of Debian's package may listen on port 5000 of all addresses.
const PORT: u16 = 5001;
const USER: &str = "orlop";
const AUTH_FILE: &str = "config.json";
/// The registry and the tools for its password start within a second.
const START_LIMIT: Duration = Duration::from_secs(30);
/// For an image of one gigabyte and a busy disk.
const PUSH_LIMIT: Duration = Duration::from_mins(5);

/// The registry from which the nodes pull Orlop's images.
#[derive(Clone, Debug)]
pub(crate) struct Registry {
    /// `HOST:PORT`.
    pub(crate) address: String,
    /// Credentials in Docker's format, for `skopeo --authfile` and for a pull secret.
    pub(crate) auth_file: PathBuf,
}

/// The registry of the cluster, if it was started with `private-registry`.
pub(crate) fn registry(layout: &Layout) -> Option<Registry> {
    let auth_file = layout.registry().join(AUTH_FILE);
    auth_file.exists().then(|| Registry {
        address: address(),
        auth_file,
    })
}

impl Registry {
    /// Pushes the images of a docker-archive whose names do not have the content `digest` yet.
    pub(super) fn push(
        &self,
        archive: &Path,
        names: &[String],
        digest: &str,
        progress: Progress,
    ) -> Result<()> {
        for name in names {
            let path = path_in_registry(name)?;
            let record = self.auth_file.with_file_name("pushed").join(path);
            if fs::read_to_string(&record).is_ok_and(|pushed| pushed == digest) {
                continue;
            }
            let reference = format!("{}/{path}", self.address);
            let mut skopeo = Command::new("skopeo");
            skopeo
                .args(["copy", "--quiet", "--dest-tls-verify=false"])
                // The layers stay uncompressed, which saves most of the time.
                .args(["--preserve-digests", "--authfile"])
                .arg(&self.auth_file)
                .arg(format!("docker-archive:{}:{name}", archive.display()))
                .arg(format!("docker://{reference}"))
                .envs(super::proxy_exceptions());
            progress.step(&format!("push {reference}"), || {
                run(&mut skopeo, PUSH_LIMIT)
            })?;
            config::write(record, digest)?;
        }
        Ok(())
    }
}

/// `NAME:TAG` of one of Orlop's images.
fn path_in_registry(name: &str) -> Result<&str> {
    let path = name.strip_prefix(&format!("{LOCAL_REGISTRY}/"));
    path.with_context(|| format!("failed to push {name}, which is not in {LOCAL_REGISTRY}"))
}

pub(super) fn address() -> String {
    Family::V4.host_with_port(PORT)
}

/// Writes the files of the registry. Returns its program and its settings.
pub(super) fn prepare(layout: &Layout) -> Result<(PathBuf, PathBuf)> {
    let directory = layout.registry();
    let passwords = directory.join("htpasswd");
    if registry(layout).is_none() {
        config::write(directory.join("address"), &address())?;
        create_password(&passwords, directory.join(AUTH_FILE))
            .context("failed to create the password of the registry")?;
    }
    let settings = json!({
        "version": "0.1",
        "storage": {"filesystem": {"rootdirectory": directory.join("data")}},
        "http": {"addr": address()},
        "auth": {"htpasswd": {"realm": "orlop", "path": passwords}},
    });
    let settings = config::write(directory.join("settings.json"), &settings.to_string())?;
    // A process without a record is only found if its program is in this folder.
    let program = layout.bin().join("docker-registry");
    let mut install = Command::new("install");
    run(install.args(["-C", PROGRAM]).arg(&program), START_LIMIT)?;
    Ok((program, settings))
}

pub(super) fn wait_for_start() -> Result<()> {
    let address = address().parse()?;
    wait_until("the start of the registry", START_LIMIT, || {
        std::net::TcpStream::connect_timeout(&address, START_LIMIT)?;
        Ok(true)
    })
}

/// Writes `auth_file` last, so an interrupted run is repeated.
fn create_password(passwords: &Path, auth_file: PathBuf) -> Result<()> {
    let mut random = [0; 16];
    File::open("/dev/urandom")?.read_exact(&mut random)?;
    let password = format!("{:032x}", u128::from_le_bytes(random));
    // The registry only accepts bcrypt, and computes it for each request. 4 is the lowest cost.
    let mut htpasswd = Command::new("htpasswd");
    htpasswd.args(["-ciBC", "4"]).arg(passwords).arg(USER);
    output_with_input(&mut htpasswd, &password, START_LIMIT)?;
    let auth = config::base64(&format!("{USER}:{password}"))?;
    let content = json!({"auths": {address(): {"auth": auth}}});
    config::write(auth_file, &content.to_string()).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_of_orlop_have_a_path_in_the_registry() {
        assert_eq!(path_in_registry("orlop.dev/edge:1").unwrap(), "edge:1");
        assert!(path_in_registry("orlop.dev.example/edge:1").is_err());
    }
}
