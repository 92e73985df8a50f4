//! Finds the Debian mirrors that this machine uses.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::command;
use crate::progress::Progress;

/// Variables that replace the mirrors in apt's configuration.
const MIRROR_VARIABLE: &str = "ORLOP_DEBIAN_MIRROR";
const SECURITY_VARIABLE: &str = "ORLOP_DEBIAN_SECURITY_MIRROR";

/// The suite that gets security fixes only through a separate archive until its next point release.
/// Testing and unstable get them as normal updates.
const STABLE: &str = "trixie";

/// apt only reads its configuration.
const LIMIT: Duration = Duration::from_secs(20);

/// The `sources.list` of a suite. Prints a warning if it lacks the security archive.
///
/// # Errors
/// apt's sources contain no mirror for this machine's Debian release.
pub(super) fn sources(suite: &str, progress: Progress) -> Result<String> {
    let main = mirror(MIRROR_VARIABLE, "")?.with_context(|| {
        format!("apt's sources contain no Debian mirror; set {MIRROR_VARIABLE} to one")
    })?;
    let mut sources = source(&main, suite);
    if suite == STABLE {
        match mirror(SECURITY_VARIABLE, "-security")? {
            Some(security) => sources += &source(&security, &format!("{suite}-security")),
            None => progress.line(&format!(
                "warning: images lack the security updates of Debian {suite}; set \
                 {SECURITY_VARIABLE} to a mirror and remove target/images/base"
            )),
        }
    }
    Ok(sources)
}

/// A variable contains an address or a whole line of `sources.list`.
fn source(mirror: &str, suite: &str) -> String {
    if mirror.starts_with("deb ") {
        return format!("{mirror}\n");
    }
    format!("deb {mirror} {suite} main\n")
}

/// The value of the variable, or else the mirror of this machine's release with the suffix.
fn mirror(variable: &str, suffix: &str) -> Result<Option<String>> {
    if let Ok(mirror) = std::env::var(variable) {
        return Ok(Some(mirror));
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
    Ok(site(&release, suffix, &targets))
}

/// The site with the component `main` of this machine's release. Additional repositories do not have it.
fn site(os_release: &str, suffix: &str, targets: &str) -> Option<String> {
    let value = |key| {
        os_release
            .lines()
            .find_map(|line| line.strip_prefix(key)?.strip_prefix('='))
    };
    if value("ID")? != "debian" {
        return None;
    }
    let wanted = [value("VERSION_CODENAME")?, suffix].concat();
    targets.lines().find_map(|line| {
        let mut words = line.split(' ');
        let (site, release, component) = (words.next()?, words.next()?, words.next()?);
        (release == wanted && component == "main").then(|| site.to_owned())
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
    fn the_mirrors_serve_the_machines_own_release() {
        let site = |suffix| site("ID=debian\nVERSION_CODENAME=stable\n", suffix, TARGETS).unwrap();
        assert_eq!(site(""), "https://mirror.example/debian");
        assert_eq!(site("-security"), "https://mirror.example/security");
    }

    #[test]
    fn a_mirror_of_another_distribution_or_release_is_not_used() {
        for release in [
            "ID=ubuntu\nVERSION_CODENAME=stable\n",
            "ID=debian\nVERSION_CODENAME=testing\n",
        ] {
            assert_eq!(site(release, "", TARGETS), None);
        }
    }

    #[test]
    fn a_mirror_is_an_address_or_a_whole_line() {
        let line = "deb https://mirror.example sid main";
        for mirror in ["https://mirror.example", line] {
            assert_eq!(source(mirror, "sid"), format!("{line}\n"));
        }
    }

    #[test]
    fn the_suite_with_a_security_archive_is_one_of_the_images() {
        let versions = include_str!("../../../runtime-services/images/versions.toml");
        assert!(versions.contains(&format!("\n[{STABLE}]\n")));
    }
}
