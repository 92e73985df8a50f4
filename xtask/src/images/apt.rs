//! Downloads packages of a Debian suite with apt. The packages of this machine are not involved.

use std::ffi::OsString;
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::cluster::packages::DEBIAN_KEYS;
use crate::{command, folder};

/// For packages of a hundred megabytes from a slow mirror.
const LIMIT: Duration = Duration::from_mins(15);

/// Replaces the settings of this machine, whose hooks and preferences are for its own packages. apt still
/// reads the credentials in `/etc/apt/auth.conf.d`.
const SETTINGS: &str = r#"
Dir::Etc::main "/dev/null";
Dir::Etc::parts "/dev/null";
Dir::Etc::preferences "/dev/null";
Dir::Etc::preferencesparts "/dev/null";
Dir::Etc::sourceparts "/dev/null";
Dir::State::status "/dev/null";
APT::Install-Recommends "false";
// A package list that cannot be downloaded is only a warning otherwise.
APT::Update::Error-Mode "any";
Acquire::Languages "none";
Acquire::Retries "3";
// Some mirrors are snapshots with an expired index.
Acquire::Check-Valid-Until "false";
// Nothing is installed, so the lock of dpkg is not needed.
Debug::NoLocking "true";
"#;

/// The package lists of one suite.
#[derive(Debug)]
pub(super) struct Lists {
    folder: PathBuf,
}

impl Lists {
    /// Downloads the lists into `folder`. `sources` has the format of `sources.list`.
    ///
    /// # Errors
    /// A mirror is not reachable, or a list has no signature of Debian or of a key that apt trusts.
    pub(super) fn download(sources: &str, folder: &Path) -> Result<Self> {
        folder::create_empty(folder)?;
        folder::create_empty(&folder.join("lists/partial"))?;
        copy_keys(&folder.join("keys"))?;
        write_private(&folder.join("sources.list"), sources)?;
        let settings = network_settings()? + SETTINGS;
        write_private(&folder.join("apt.conf"), &settings)?;
        let lists = Self {
            folder: folder.to_owned(),
        };
        command::run(&mut lists.apt_get("update", &[]), LIMIT)?;
        Ok(lists)
    }

    /// Downloads packages and their dependencies into `folder`, and returns the files.
    pub(super) fn packages(&self, packages: &[String], folder: &Path) -> Result<Vec<PathBuf>> {
        folder::create_empty(&folder.join("partial"))?;
        let mut install = self.apt_get("install", packages);
        install
            .args(["--yes", "--download-only"])
            .arg(option("Dir::Cache::archives", folder));
        command::run(&mut install, LIMIT)?;
        folder::files(folder, &["deb"])
    }

    /// Downloads a package without its dependencies into `folder`.
    pub(super) fn package(&self, package: &str, folder: &Path) -> Result<Vec<PathBuf>> {
        folder::create_empty(folder)?;
        let mut download = self.apt_get("download", &[package.to_owned()]);
        command::run(download.current_dir(folder), LIMIT)?;
        folder::files(folder, &["deb"])
    }

    /// The day on which the first list was published, as `20261030`.
    pub(super) fn day(&self) -> Result<Option<String>> {
        let files = folder::list(&self.folder.join("lists"))?;
        let is_release = |file: &&PathBuf| file.to_string_lossy().ends_with("Release");
        let release = files.iter().find(is_release).map(fs::read_to_string);
        Ok(release.transpose()?.as_deref().and_then(day))
    }

    fn apt_get(&self, verb: &str, packages: &[String]) -> Command {
        let mut apt = Command::new("apt-get");
        apt.arg(verb)
            .args(packages)
            .env("LC_ALL", "C")
            .env("APT_CONFIG", self.folder.join("apt.conf"));
        // Paths are arguments, because apt.conf cannot contain quotation marks.
        for (name, path) in [
            ("Dir::Cache", ""),
            ("Dir::Log", ""),
            ("Dir::State", ""),
            ("Dir::Etc::sourcelist", "sources.list"),
            ("Dir::Etc::trustedparts", "keys"),
        ] {
            apt.arg(option(name, &self.folder.join(path)));
        }
        apt
    }
}

/// Reads `Date: Fri, 30 Oct 2026 08:08:01 UTC`.
fn day(release: &str) -> Option<String> {
    const MONTHS: &str = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec";
    let date = release.lines().find_map(|it| it.strip_prefix("Date:"))?;
    let mut words = date.split_whitespace().skip(1);
    let (day, month, year) = (words.next()?, words.next()?, words.next()?);
    let month = MONTHS.split(' ').position(|name| name == month)? + 1;
    Some(format!("{year}{month:02}{day:0>2}"))
}

fn option(name: &str, path: &Path) -> OsString {
    let mut option = OsString::from(format!("-o{name}="));
    option.push(path);
    option
}

/// Proxies, certificates and timeouts of this machine.
fn network_settings() -> Result<String> {
    let mut dump = Command::new("apt-config");
    dump.args(["dump", "--no-empty", "Acquire::http", "Acquire::https"])
        .args(["Acquire::ForceIPv4", "Acquire::ForceIPv6"]);
    command::output(&mut dump, LIMIT)
}

/// Collects the keys that this machine trusts and those of Debian, which other distributions do not trust.
fn copy_keys(to: &Path) -> Result<()> {
    folder::create_empty(to)?;
    let mut keys = folder::files(Path::new("/etc/apt/trusted.gpg.d"), &["asc", "gpg"])?;
    keys.push(DEBIAN_KEYS.into());
    for key in keys {
        fs::copy(&key, to.join(key.file_name().unwrap_or_default()))
            .with_context(|| format!("failed to copy {}", key.display()))?;
    }
    Ok(())
}

/// The addresses of mirrors and proxies can contain passwords.
fn write_private(path: &Path, text: &str) -> Result<()> {
    let mut options = OpenOptions::new();
    let file = options.write(true).create_new(true).mode(0o600).open(path);
    file.and_then(|mut file| file.write_all(text.as_bytes()))
        .with_context(|| format!("failed to write {}", path.display()))
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// A mirror with three packages and without a signature.
    pub(in crate::images) fn mirror(name: &str) -> PathBuf {
        let mirror = std::env::temp_dir().join(format!("orlop-{name}-{}", std::process::id()));
        folder::create_empty(&mirror).unwrap();
        let packages = [
            ("server", "Depends: dash\nRecommends: manual\n"),
            ("dash", ""),
            ("manual", ""),
        ];
        let list = packages.map(|(name, relations)| {
            fs::write(mirror.join(format!("{name}.deb")), name).unwrap();
            let hash = crate::images::layer::digest(name.as_bytes()).replace("sha256:", "");
            format!(
                "Package: {name}\nVersion: 1.2\nArchitecture: all\nFilename: ./{name}.deb\n\
                 Size: {}\nSHA256: {hash}\n{relations}",
                name.len()
            )
        });
        fs::write(mirror.join("Packages"), list.join("\n")).unwrap();
        mirror
    }

    #[test]
    fn dependencies_are_downloaded_also_if_this_machine_has_them() {
        let mirror = mirror("trusted");
        let sources = format!("deb [trusted=yes] copy:{} ./\n", mirror.display());
        let lists = Lists::download(&sources, &mirror.join("the \"lists\"")).unwrap();
        let download = |package: &str| lists.packages(&[package.into()], &mirror.join("debs"));

        let files = download("server=1.*").unwrap();
        let contents = files.iter().map(|file| fs::read_to_string(file).unwrap());
        assert_eq!(contents.collect::<Vec<_>>(), ["dash", "server"]);
        let alone = lists.package("server", &mirror.join("alone")).unwrap();
        assert_eq!(alone.len(), 1);
        let error = download("server=2.*").unwrap_err().to_string();
        assert!(error.contains("'2.*' for 'server'"), "{error}");
        folder::remove(&mirror).unwrap();
    }

    #[test]
    fn a_mirror_without_a_signature_is_refused() {
        let mirror = mirror("unsigned");
        fs::write(mirror.join("Release"), "Suite: stable\n").unwrap();
        let sources = format!("deb copy:{} ./\n", mirror.display());
        let error = Lists::download(&sources, &mirror.join("lists")).unwrap_err();
        folder::remove(&mirror).unwrap();
        assert!(error.to_string().contains("is not signed"), "{error}");
    }
}
