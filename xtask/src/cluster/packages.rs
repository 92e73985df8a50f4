//! The Debian packages that the cluster and the tests need.

use std::path::Path;
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, bail};

use crate::command::{output, run};
use crate::parallel;
use crate::progress::Progress;

/// A package and one of its files. Looking for a file is faster than asking dpkg.
pub(crate) type Package = (&'static str, &'static str);

/// For nodes.
pub(super) const OF_NODES: [Package; 13] = [
    ("containerd", "/usr/bin/containerd"),
    ("runc", "/usr/sbin/runc"),
    ("containernetworking-plugins", "/usr/lib/cni/ptp"),
    ("iptables", "/usr/sbin/iptables"),
    ("conntrack", "/usr/sbin/conntrack"),
    ("ipset", "/usr/sbin/ipset"),
    ("iproute2", "/usr/sbin/ip"),
    ("ethtool", "/usr/sbin/ethtool"),
    ("socat", "/usr/bin/socat"),
    ("mount", "/usr/bin/mount"),
    ("util-linux", "/usr/bin/nsenter"),
    ("gcc", "/usr/bin/gcc"),
    ("libc6-dev", "/usr/include/stdio.h"),
];
/// For the tests of the runtimes and of Argo CD.
pub(crate) const REDIS: Package = ("redis-server", "/usr/bin/redis-server");
pub(crate) const PSQL: Package = ("postgresql-client", "/usr/bin/psql");
/// The keys that sign the package lists of Debian.
pub(crate) const DEBIAN_KEYS: &str = "/usr/share/keyrings/debian-archive-keyring.gpg";
/// For images.
pub(crate) const OF_IMAGES: [Package; 2] = [
    ("debian-archive-keyring", DEBIAN_KEYS),
    ("binutils", "/usr/bin/strip"),
];

/// After this time the mirror is considered unreachable.
const INSTALL_LIMIT: Duration = Duration::from_mins(10);

/// Longest wait for another installation. A new machine installs updates after its first boot.
const LOCK_WAIT_SECS: u32 = 300;

/// Held during an installation, because apt refuses a second one.
static INSTALLATION: Mutex<()> = Mutex::new(());

/// Installs the packages that are missing.
///
/// # Errors
/// apt fails, or this user is not root. The error contains the command to run.
pub(crate) fn ensure(needed: &[Package], progress: Progress) -> anyhow::Result<()> {
    let _one_at_a_time = INSTALLATION.lock().unwrap_or_else(PoisonError::into_inner);
    let missing = missing(needed, exists);
    if missing.is_empty() {
        return Ok(());
    }
    let words = install(&missing);
    let command = format!("apt-get {}", words.join(" "));
    if !is_root() {
        bail!("Debian packages are missing; run as root: {command}");
    }
    progress.step(&format!("install {}", missing.join(", ")), || {
        let apt = |words: &[&str]| {
            run(
                Command::new("apt-get")
                    // Container images of Debian disable the synchronisation of installed files. After
                    // a reset of the machine the files could be empty and still count as installed.
                    .args(["-o", "Dpkg::Options::=--refuse-unsafe-io"])
                    .args(["-o", &format!("DPkg::Lock::Timeout={LOCK_WAIT_SECS}")])
                    .args(words)
                    .env("DEBIAN_FRONTEND", "noninteractive")
                    // Packages of servers do not start them in this runlevel.
                    .env("RUNLEVEL", "1"),
                INSTALL_LIMIT,
            )
        };
        // The package lists may be missing or too old. Updating them takes longer than most
        // installations, so it is only done after a failure.
        let install = || apt(&words).or_else(|_| apt(&["update"]).and_then(|()| apt(&words)));
        // An interrupted installation would have to be repaired by hand.
        parallel::uninterrupted(install)
            .with_context(|| format!("failed to install packages; run: {command}"))
    })
}

/// # Errors
/// This user is not root. The error contains the commands to run.
pub(crate) fn require_root(verb: &str) -> anyhow::Result<()> {
    if is_root() {
        return Ok(());
    }
    let missing = missing(&[&OF_NODES[..], &OF_IMAGES].concat(), exists);
    let packages = if missing.is_empty() {
        String::new()
    } else {
        format!("apt-get {} && ", install(&missing).join(" "))
    };
    bail!("the local Kubernetes needs root; run as root: {packages}cargo xtask {verb}")
}

fn install<'a>(packages: &[&'a str]) -> Vec<&'a str> {
    [&["install", "-y", "--no-install-recommends"][..], packages].concat()
}

pub(crate) fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

fn exists(file: &str) -> bool {
    Path::new(file).exists()
}

fn missing(needed: &[Package], exists: impl Fn(&str) -> bool) -> Vec<&'static str> {
    needed
        .iter()
        .filter(|(_, file)| !exists(file))
        .map(|(package, _)| *package)
        .collect()
}

/// The installed version of containerd. Its processes restart when it changes.
pub(crate) fn containerd_version() -> anyhow::Result<String> {
    output(
        Command::new("containerd").arg("--version"),
        Duration::from_secs(10),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_package_is_missing_if_its_file_does_not_exist() {
        assert_eq!(missing(&OF_NODES, |_| true), Vec::<&str>::new());
        assert_eq!(
            missing(&OF_NODES, |file| !file.ends_with("/ipset")),
            ["ipset"]
        );
    }
}
