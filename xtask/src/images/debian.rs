//! Finds the Debian mirror that this machine uses.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::command;

/// The mirror for machines without a Debian mirror in apt's configuration.
const MIRROR_VARIABLE: &str = "ORLOP_DEBIAN_MIRROR";

/// apt only reads its configuration.
const LIMIT: Duration = Duration::from_secs(20);

/// The mirror's address.
///
/// # Errors
/// apt's sources contain no mirror for this machine's Debian release.
pub(super) fn mirror() -> Result<String> {
    if let Ok(mirror) = std::env::var(MIRROR_VARIABLE) {
        return Ok(mirror);
    }
    let release =
        std::fs::read_to_string("/etc/os-release").context("failed to read /etc/os-release")?;
    let targets = command::output(
        Command::new("apt-get").args([
            "indextargets",
            // Also lists sources whose package lists were deleted, as in most container images.
            "--no-release-info",
            "--format",
            "$(SITE) $(RELEASE) $(COMPONENT)",
        ]),
        LIMIT,
    )?;
    main_archive(&release, &targets).with_context(|| {
        format!("apt's sources contain no Debian mirror; set {MIRROR_VARIABLE} to one")
    })
}

/// The site with the component `main` of this machine's release. Additional repositories do not have it.
fn main_archive(os_release: &str, targets: &str) -> Option<String> {
    let value = |key| {
        os_release
            .lines()
            .find_map(|line| line.strip_prefix(key)?.strip_prefix('='))
    };
    if value("ID")? != "debian" {
        return None;
    }
    let codename = value("VERSION_CODENAME")?;
    targets.lines().find_map(|line| {
        let mut words = line.split(' ');
        let (site, release, component) = (words.next()?, words.next()?, words.next()?);
        (release == codename && component == "main").then(|| site.to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const TARGETS: &str = "https://extra.example/apt tools-stable main\n\
                           https://mirror.example/security stable-security main\n\
                           https://mirror.example/debian stable contrib\n\
                           https://mirror.example/debian stable main\n";

    #[test]
    fn the_mirror_serves_the_machines_own_release() {
        let release = "ID=debian\nVERSION_CODENAME=stable\n";
        assert_eq!(
            main_archive(release, TARGETS).as_deref(),
            Some("https://mirror.example/debian")
        );
    }

    #[test]
    fn a_mirror_of_another_distribution_or_release_is_not_used() {
        assert_eq!(
            main_archive("ID=ubuntu\nVERSION_CODENAME=stable\n", TARGETS),
            None
        );
        assert_eq!(
            main_archive("ID=debian\nVERSION_CODENAME=testing\n", TARGETS),
            None
        );
    }
}
