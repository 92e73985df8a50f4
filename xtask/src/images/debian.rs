//! Finds the packages of a Debian suite: on the mirrors of this machine, or in a snapshot.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};

use super::apt::Lists;
use crate::progress::Progress;
use crate::{command, search_path};

/// Variables that replace the mirrors in apt's configuration.
pub(super) const MIRROR_VARIABLE: &str = "ORLOP_DEBIAN_MIRROR";
pub(super) const SECURITY_VARIABLE: &str = "ORLOP_DEBIAN_SECURITY_MIRROR";

/// The suite that gets security fixes only through a separate archive until its next point release.
/// Testing and unstable get them as normal updates.
const STABLE: &str = "trixie";

/// Has every state of Debian's archive, below its time.
const SNAPSHOTS: &str = "https://snapshot.debian.org/archive/debian";

/// apt only reads its configuration.
const LIMIT: Duration = Duration::from_secs(20);

/// Downloads the package lists of a suite into `folder`. `snapshot` is the time of the wanted state, as
/// `20261030T120000Z`.
pub(super) fn lists(
    suite: &str,
    snapshot: Option<&str>,
    folder: &Path,
    progress: Progress,
) -> Result<Lists> {
    let of_mirror = Lists::download(&sources(suite, progress)?, &folder.join("mirror"))?;
    let Some(time) = snapshot else {
        return Ok(of_mirror);
    };
    let sources = source(&format!("{SNAPSHOTS}/{time}"), suite);
    let of_snapshot = || Lists::download(&sources, &folder.join("snapshot"));
    at_time(time, of_mirror, of_snapshot, progress)
}

/// A mirror with the state of that day is preferred, because snapshot.debian.org is slow. A mirror with
/// another state is the last resort, for networks that reach nothing else.
fn at_time(
    time: &str,
    of_mirror: Lists,
    of_snapshot: impl FnOnce() -> Result<Lists>,
    progress: Progress,
) -> Result<Lists> {
    if of_mirror.day()?.is_some_and(|day| time.starts_with(&day)) {
        return Ok(of_mirror);
    }
    of_snapshot().or_else(|error| {
        progress.line(&format!(
            "warning: images get the mirror's packages instead of those of {time}: {error:#}"
        ));
        Ok(of_mirror)
    })
}

/// Whether this machine can download Debian's packages.
pub(crate) fn has_mirror() -> Result<bool> {
    Ok(search_path::has("apt-get") && mirror(MIRROR_VARIABLE, "")?.is_some())
}

/// The code name of this machine's Debian release, and its mirror.
pub(crate) fn release_and_mirror() -> Result<(String, String)> {
    let os_release = os_release()?;
    let name = value(&os_release, "VERSION_CODENAME").context("failed to find Debian's release")?;
    Ok((name.to_owned(), main_mirror()?))
}

/// The `sources.list` of a suite. Prints a warning if it lacks the security archive.
///
/// # Errors
/// apt's sources contain no mirror for this machine's Debian release.
fn sources(suite: &str, progress: Progress) -> Result<String> {
    let mut sources = source(&main_mirror()?, suite);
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

fn main_mirror() -> Result<String> {
    mirror(MIRROR_VARIABLE, "")?.with_context(|| {
        format!("apt's sources contain no Debian mirror; set {MIRROR_VARIABLE} to one")
    })
}

/// The value of the variable, or else the mirror of this machine's release with the suffix.
fn mirror(variable: &str, suffix: &str) -> Result<Option<String>> {
    if let Some(mirror) = std::env::var(variable).ok().filter(|it| !it.is_empty()) {
        return Ok(Some(mirror));
    }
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
    Ok(site(&os_release()?, suffix, &targets))
}

/// The site with the component `main` of this machine's release. Additional repositories do not have it.
fn site(os_release: &str, suffix: &str, targets: &str) -> Option<String> {
    if value(os_release, "ID")? != "debian" {
        return None;
    }
    let wanted = [value(os_release, "VERSION_CODENAME")?, suffix].concat();
    targets.lines().find_map(|line| {
        let mut words = line.split(' ');
        let (site, release, component) = (words.next()?, words.next()?, words.next()?);
        (release == wanted && component == "main").then(|| site.to_owned())
    })
}

fn os_release() -> Result<String> {
    std::fs::read_to_string("/etc/os-release").context("failed to read /etc/os-release")
}

fn value<'a>(os_release: &'a str, key: &str) -> Option<&'a str> {
    let mut lines = os_release.lines();
    lines.find_map(|line| line.strip_prefix(key)?.strip_prefix('='))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::folder;
    use crate::images::apt::tests::mirror;

    #[test]
    fn a_snapshot_is_used_if_the_mirror_has_moved_on_and_if_it_can_be_reached() {
        let scratch = mirror("moved");
        let lists = |name: &str, date: &str| {
            let release = format!("Date: {date} 08:08:01 UTC\n");
            std::fs::write(scratch.join("Release"), release)?;
            let sources = format!("deb [trusted=yes] copy:{} ./\n", scratch.display());
            Lists::download(&sources, &scratch.join(name))
        };
        let day = |of_mirror, of_snapshot: Option<&str>| {
            let of_snapshot = || lists("snapshot", of_snapshot.context("no route")?);
            let of_mirror = lists("mirror", of_mirror).unwrap();
            let chosen = at_time("20260306T120000Z", of_mirror, of_snapshot, Progress::new());
            chosen.unwrap().day().unwrap().unwrap()
        };
        let earlier = Some("Thu, 05 Mar 2026");
        assert_eq!(day("Fri, 06 Mar 2026", earlier), "20260306");
        assert_eq!(day("Tue, 01 Dec 2026", earlier), "20260305");
        assert_eq!(day("Tue, 01 Dec 2026", None), "20261201");
        folder::remove(&scratch).unwrap();
    }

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
