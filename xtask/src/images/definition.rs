//! Definitions of images: `runtime-services/images/NAME/image.toml`, with common settings in `common.toml`
//! and the versions of packages in `versions.toml`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use glob::Pattern;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::script::Tools;

/// The complete definition of one image, from all three files.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Definition {
    pub(super) name: String,
    pub(super) description: String,
    pub(super) suite: String,
    /// Time of the suite's state, as snapshot.debian.org names it. `None` means the newest one.
    pub(super) snapshot: Option<String>,
    /// Each package with its version, as apt expects it: `nginx=1.30.*`.
    pub(super) packages: Vec<String>,
    pub(super) keep: Vec<Pattern>,
    /// Exceptions from `keep`.
    pub(super) leave_out: Vec<Pattern>,
    pub(super) files: Vec<File>,
    pub(super) binaries: Vec<Binary>,
    pub(super) libraries: Vec<Libraries>,
    pub(super) build: Option<Build>,
    pub(super) folders: Vec<Folder>,
    /// As `USER` in a Dockerfile: a name or a number, and optionally a group.
    pub(super) user: String,
    pub(super) working_dir: Option<String>,
    pub(super) entrypoint: Vec<String>,
    /// The arguments of the entry point, unless a container has its own.
    pub(super) args: Vec<String>,
    /// Environment variables, as `NAME=value`.
    pub(super) env: Vec<String>,
    pub(super) stop_signal: String,
    pub(super) ports: Vec<u16>,
    pub(super) aliases: Vec<String>,
}

impl Definition {
    /// The versions of Node and Python that the image runs, with which its program must be built.
    pub(super) fn tools(&self) -> Tools {
        let is_interpreter =
            |package: &String| package.starts_with("nodejs=") || package.starts_with("python3=");
        if self.packages.iter().any(is_interpreter) {
            Tools::OfDebian
        } else {
            Tools::Latest
        }
    }
}

/// A file of the repository and its path in the image.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct File {
    /// Relative to `runtime-services/images` in the TOML file, and absolute in a [`Definition`].
    pub(super) from: PathBuf,
    pub(super) to: PathBuf,
    pub(super) mode: u32,
}

/// A folder in which a user and its group may write. Everything else in an image belongs to root.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Folder {
    pub(super) path: PathBuf,
    pub(super) user: u64,
    pub(super) group: u64,
}

/// A program of this workspace. Its path in the image is `/usr/local/bin/NAME`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Binary {
    pub(super) package: String,
    pub(super) name: String,
}

/// Libraries that Debian does not have. Their package manager downloads them.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Libraries {
    pub(super) manager: Manager,
    /// The folder with the files that list them. Relative or absolute as in a [`File`].
    pub(super) from: PathBuf,
    /// Their folder in the image.
    pub(super) to: PathBuf,
    /// Patterns for the files that the image gets, relative to that folder. Default: all files.
    #[serde(default)]
    pub(super) keep: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Manager {
    Conda,
    Maven,
    Npm,
}

/// Files that a command makes from the sources of an example, as the first stage of its Dockerfile does.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Build {
    /// The folder in which the command runs. Relative or absolute as in a [`File`].
    pub(super) from: PathBuf,
    /// For `sh`, with Node and Python in its path. It fills the folder `$OUTPUT`.
    pub(super) command: String,
    /// The path of that folder in the image, which is empty for the root. Default: `app`.
    pub(super) to: Option<PathBuf>,
    /// The files and folders whose change repeats the command, relative to `from`.
    pub(super) inputs: Vec<PathBuf>,
}

/// Reads the definitions of all images below `directory`, sorted by name.
///
/// # Errors
/// A file cannot be read or has unknown keys, a package has no version in `versions.toml`, or a pattern is
/// invalid.
pub(super) fn read_all(directory: &Path) -> Result<Vec<Definition>> {
    let common: Common = read(&directory.join("common.toml"))?;
    let versions: Versions = read(&directory.join("versions.toml"))?;
    let entries = std::fs::read_dir(directory)
        .with_context(|| format!("failed to list {}", directory.display()))?;
    let mut definitions = Vec::new();
    for entry in entries {
        let path = entry
            .with_context(|| format!("failed to list {}", directory.display()))?
            .path();
        let file = path.join("image.toml");
        if file.is_file() {
            let name = path
                .file_name()
                .unwrap_or_default()
                .to_string_lossy()
                .into_owned();
            let definition = complete(name, read(&file)?, &common, &versions, directory)
                .with_context(|| format!("{} is invalid", file.display()))?;
            definitions.push(definition);
        }
    }
    ensure!(
        !definitions.is_empty(),
        "{} contains no definitions of images",
        directory.display()
    );
    definitions.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(definitions)
}

/// The version pattern of each package, by suite and package.
type Versions = BTreeMap<String, BTreeMap<String, String>>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Common {
    keep: Vec<String>,
    user: u32,
    /// By suite.
    #[serde(default)]
    snapshots: BTreeMap<String, String>,
    /// Defaults for the variables in an image's own definition.
    env: BTreeMap<String, String>,
    files: Vec<File>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Own {
    description: String,
    suite: String,
    packages: Vec<String>,
    #[serde(default)]
    keep: Vec<String>,
    #[serde(default)]
    leave_out: Vec<String>,
    #[serde(default)]
    files: Vec<File>,
    #[serde(default)]
    binaries: Vec<Binary>,
    #[serde(default)]
    libraries: Vec<Libraries>,
    build: Option<Build>,
    #[serde(default)]
    folders: Vec<Folder>,
    user: Option<String>,
    working_dir: Option<String>,
    entrypoint: Vec<String>,
    #[serde(default)]
    args: Vec<String>,
    #[serde(default)]
    env: BTreeMap<String, String>,
    stop_signal: String,
    ports: Vec<u16>,
    #[serde(default)]
    aliases: Vec<String>,
}

fn complete(
    name: String,
    own: Own,
    common: &Common,
    versions: &Versions,
    directory: &Path,
) -> Result<Definition> {
    let Own {
        description,
        suite,
        packages,
        keep,
        leave_out,
        files,
        binaries,
        mut libraries,
        build,
        folders,
        user,
        working_dir,
        entrypoint,
        args,
        env,
        stop_signal,
        ports,
        aliases,
    } = own;
    let packages = packages
        .iter()
        .map(|package| pin(package, &suite, versions))
        .collect::<Result<_>>()?;
    let keep = patterns(common.keep.iter().chain(&keep))?;
    let leave_out = patterns(leave_out.iter())?;
    let env = common.env.iter().chain(&env).collect::<BTreeMap<_, _>>();
    let mut files = [common.files.clone(), files].concat();
    for file in &mut files {
        file.from = directory.join(&file.from);
    }
    for listed in &mut libraries {
        listed.from = directory.join(&listed.from);
    }
    Ok(Definition {
        name,
        description,
        snapshot: common.snapshots.get(&suite).cloned(),
        suite,
        packages,
        keep,
        leave_out,
        files,
        binaries,
        libraries,
        build: build.map(|it| Build {
            from: directory.join(&it.from),
            ..it
        }),
        folders,
        user: user.unwrap_or_else(|| format!("{0}:{0}", common.user)),
        working_dir,
        entrypoint,
        args,
        env: env
            .into_iter()
            .map(|(name, value)| format!("{name}={value}"))
            .collect(),
        stop_signal,
        ports,
        aliases,
    })
}

fn pin(package: &str, suite: &str, versions: &Versions) -> Result<String> {
    let Some(version) = versions
        .get(suite)
        .and_then(|packages| packages.get(package))
    else {
        bail!("package {package} of suite {suite} has no version in versions.toml");
    };
    Ok(format!("{package}={version}"))
}

pub(super) fn patterns<'a>(texts: impl Iterator<Item = &'a String>) -> Result<Vec<Pattern>> {
    texts
        .map(|text| Pattern::new(text).with_context(|| format!("{text:?} is not a valid pattern")))
        .collect()
}

fn read<T: DeserializeOwned>(path: &Path) -> Result<T> {
    let text = std::fs::read_to_string(path)
        .with_context(|| format!("failed to read {}", path.display()))?;
    toml::from_str(&text).with_context(|| format!("failed to parse {}", path.display()))
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// The definition of an image without packages, files and aliases.
    pub(in crate::images) fn definition(name: &str) -> Definition {
        let common = Common {
            keep: Vec::new(),
            user: 65532,
            snapshots: BTreeMap::new(),
            env: BTreeMap::new(),
            files: Vec::new(),
        };
        let own = own("");
        complete(
            name.to_owned(),
            own,
            &common,
            &versions(),
            Path::new("/images"),
        )
        .unwrap()
    }

    fn own(packages: &str) -> Own {
        toml::from_str(&format!(
            "description = 'A server'\nsuite = 'stable'\npackages = [{packages}]\n\
             keep = ['srv/*']\nentrypoint = ['/server']\nenv = {{ HOME = '/srv' }}\n\
             stop_signal = 'SIGTERM'\nports = [1]"
        ))
        .unwrap()
    }

    fn versions() -> Versions {
        toml::from_str("[stable]\nserver = '2.*'").unwrap()
    }

    fn completed(packages: &str) -> Result<Definition> {
        let common = Common {
            keep: vec!["tmp".into()],
            user: 7,
            snapshots: BTreeMap::new(),
            env: BTreeMap::from([("PATH".into(), "/bin".into())]),
            files: Vec::new(),
        };
        complete(
            "server".into(),
            own(packages),
            &common,
            &versions(),
            Path::new("/images"),
        )
    }

    #[test]
    fn versions_come_from_the_suite_and_other_settings_from_common() {
        let server = completed("'server'").unwrap();
        assert_eq!(server.packages, ["server=2.*"]);
        assert_eq!(
            server.keep.iter().map(Pattern::as_str).collect::<Vec<_>>(),
            ["tmp", "srv/*"]
        );
        assert_eq!(server.user, "7:7");
        assert_eq!(server.env, ["HOME=/srv", "PATH=/bin"]);
    }

    #[test]
    fn a_package_without_a_version_is_named() {
        let error = completed("'server', 'client'").unwrap_err();
        assert_eq!(
            error.to_string(),
            "package client of suite stable has no version in versions.toml"
        );
    }

    #[test]
    fn the_images_of_this_repository_are_complete() {
        let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../runtime-services/images");
        let images = read_all(&directory).unwrap();
        let names: Vec<_> = images.iter().map(|image| image.name.as_str()).collect();
        assert_eq!(
            names,
            [
                "orlop-api",
                "orlop-cache",
                "orlop-edge",
                "orlop-fixture-airflow",
                "orlop-fixture-celery",
                "orlop-fixture-jobs",
                "orlop-fixture-mailer",
                "orlop-fixture-miniflux",
                "orlop-fixture-mongodb",
                "orlop-fixture-n8n",
                "orlop-fixture-netbox",
                "orlop-fixture-page",
                "orlop-fixture-queues",
                "orlop-fixture-revision",
                "orlop-fixture-shop-page",
                "orlop-kafka",
                "orlop-kafka-runtime",
                "orlop-mongodb-backup",
                "orlop-operator",
                "orlop-postgres",
                "orlop-rabbitmq",
                "orlop-valkey",
                "orlop-volume-backup",
                "orlop-worker",
                "storefront-cart",
                "storefront-recommendations",
                "storefront-reviews",
                "storefront-reviews-next",
                "storefront-web",
                "storefront-web-next",
            ]
        );
        for image in &images {
            let is_fixed = image.suite == "trixie" || image.snapshot.is_some();
            assert!(is_fixed, "{} needs a snapshot", image.suite);
        }
        for file in images.iter().flat_map(|image| &image.files) {
            assert!(file.from.is_file(), "{} is missing", file.from.display());
        }
    }
}
