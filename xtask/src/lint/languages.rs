//! Checks the code in JavaScript, TypeScript, CSS, Python and Go.
//!
//! The files come from git, so a new file is checked wherever it is, without any configuration. Only the
//! files in `unchecked.txt` are left out. Format and lints apply to all code, and types to all but tests.
//!
//! Biome, tsc, Ruff and mypy are those of `examples/storefront`. It pins them for its own users, and with
//! a second version two formatters could disagree about one file.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use super::QUICK_LIMIT;
use crate::progress::Progress;
use crate::storefront::EXAMPLE;
use crate::{command, go, script, workspace};

const UNCHECKED: &str = "xtask/src/lint/unchecked.txt";

const SCRIPTS: [&str; 8] = [".js", ".jsx", ".mjs", ".cjs", ".ts", ".tsx", ".mts", ".cts"];
/// What Biome checks beside scripts. Other JSON files are data, and most of them are generated.
const STYLES_AND_SETTINGS: [&str; 4] = [".css", "package.json", "tsconfig.json", "biome.json"];
const PYTHON: [&str; 2] = [".py", ".pyi"];

/// Folders of the storefront with the programs, once they are installed.
const NODE_TOOLS: &str = "examples/storefront/node_modules/.bin";
const PYTHON_TOOLS: &str = "examples/storefront/recommendations/.venv/bin";

/// For a script that no `tsconfig.json` includes.
const TSC_OPTIONS: &str = "--ignoreConfig --noEmit --strict --noUncheckedIndexedAccess --skipLibCheck \
    --allowJs --checkJs --jsx react-jsx --target es2024 --module esnext --moduleResolution bundler --types node";

/// vet needs the compiled dependencies of a package, which can be all of Kubernetes.
const VET_LIMIT: Duration = Duration::from_mins(40);

/// The files of the checkout that git does not ignore, also those that are not added yet.
pub(super) struct Files<'a> {
    root: &'a Path,
    /// Paths relative to the root.
    all: BTreeSet<String>,
    unchecked: BTreeSet<String>,
}

impl<'a> Files<'a> {
    pub(super) fn read(root: &'a Path) -> Result<Self> {
        let unchecked = fs::read_to_string(root.join(UNCHECKED));
        let unchecked = unchecked.with_context(|| format!("failed to read {UNCHECKED}"))?;
        let unchecked = unchecked
            .lines()
            .filter(|line| !line.is_empty() && !line.starts_with('#'));
        Ok(Self {
            root,
            all: workspace::files(root, &["."])?.into_iter().collect(),
            unchecked: unchecked.map(str::to_owned).collect(),
        })
    }

    /// All files, also the unchecked ones.
    pub(super) fn all(&self) -> impl Iterator<Item = &str> {
        self.all.iter().map(String::as_str)
    }

    /// An entry without a file would exempt the next file with that name.
    pub(super) fn ensure_unchecked_exist(&self) -> Result<()> {
        let gone: Vec<_> = self.unchecked.difference(&self.all).collect();
        ensure!(
            gone.is_empty(),
            "{gone:?} no longer exist; remove them from {UNCHECKED}"
        );
        Ok(())
    }

    /// The files to check whose names have one of these endings.
    pub(super) fn code(&self, endings: &[&str]) -> Vec<&str> {
        let checked = self.all.difference(&self.unchecked).map(String::as_str);
        checked.filter(|file| has_ending(file, endings)).collect()
    }

    /// The same without tests.
    fn sources(&self, endings: &[&str]) -> Vec<&str> {
        let mut code = self.code(endings);
        code.retain(|file| !is_test(file));
        code
    }

    /// The closest folder at or above `path` that has a file with this name.
    fn closest(&self, path: impl AsRef<Path>, name: &str) -> Option<PathBuf> {
        let has_file = |folder: &&Path| self.all.contains(&*folder.join(name).to_string_lossy());
        let folder = path.as_ref().ancestors().find(has_file)?;
        Some(self.root.join(folder))
    }
}

/// Installs the packages of the storefront, and with them the programs of the next four checks.
pub(super) fn install(root: &Path) -> Result<()> {
    let install = "npm ci; cd recommendations; python3 -m venv .venv
        .venv/bin/pip install --quiet --requirement requirements-dev.txt";
    script::check(&root.join(EXAMPLE), install, &[])
}

/// `biome.json` leaves the storefront to its own `npm run check`, which reads all files of that folder.
pub(super) fn biome(files: &Files<'_>) -> Result<()> {
    let code = [files.code(&SCRIPTS), files.code(&STYLES_AND_SETTINGS)].concat();
    let check = format!(r#"{NODE_TOOLS}/biome ci --colors=off --error-on-warnings "$@""#);
    script::check(files.root, &check, &code)
}

/// Checks each project that has sources, and then the sources that belong to none.
pub(super) fn tsc(files: &Files<'_>) -> Result<()> {
    let (root, mut sources) = (files.root, files.sources(&SCRIPTS));
    let folders_with = |name| -> BTreeSet<_> {
        sources
            .iter()
            .filter_map(|file| files.closest(file, name))
            .collect()
    };
    let (packages, projects) = (
        folders_with("package-lock.json"),
        folders_with("tsconfig.json"),
    );
    for package in packages
        .iter()
        .filter(|package| **package != root.join(EXAMPLE))
    {
        script::check(package, "npm ci", &[])?;
    }
    for project in &projects {
        let tsc = format!(r#"{NODE_TOOLS}/tsc --project "$1""#);
        let project = project.to_string_lossy();
        script::check(root, &format!("{tsc} --noEmit"), &[&project])?;
        let mut list = script::shell(root, &format!("{tsc} --listFilesOnly"), Progress::new())?;
        let included = command::output(list.args(["sh", &project]), QUICK_LIMIT)?;
        sources.retain(|file| {
            !included
                .lines()
                .any(|line| root.join(file) == Path::new(line))
        });
    }
    if sources.is_empty() {
        return Ok(());
    }
    let types = format!("--typeRoots {EXAMPLE}/node_modules/@types");
    script::check(
        root,
        &format!(r#"{NODE_TOOLS}/tsc {TSC_OPTIONS} {types} "$@""#),
        &sources,
    )
}

pub(super) fn ruff(files: &Files<'_>) -> Result<()> {
    let ruff = format!("{PYTHON_TOOLS}/ruff");
    let check = format!(r#"{ruff} check --no-cache "$@"; {ruff} format --no-cache --diff "$@""#);
    script::check(files.root, &check, &files.code(&PYTHON))
}

/// Checks one folder at a time, because mypy refuses two modules with the same name. The libraries are
/// those of the closest `requirements.txt`.
pub(super) fn mypy(files: &Files<'_>) -> Result<()> {
    for (folder, sources) in by_folder(files.sources(&PYTHON)) {
        let mut python = PathBuf::from("python3");
        if let Some(project) = files.closest(folder, "requirements.txt") {
            let install =
                "python3 -m venv .venv; .venv/bin/pip install --quiet -r requirements.txt";
            script::check(&project, install, &[])?;
            python = project.join(".venv/bin/python");
        }
        let mypy = format!(
            r#"{PYTHON_TOOLS}/mypy --strict --cache-dir target/mypy --python-executable "$@""#
        );
        script::check(
            files.root,
            &mypy,
            &[&[&*python.to_string_lossy()], &sources[..]].concat(),
        )?;
    }
    Ok(())
}

/// Also checks the files of `unchecked.txt`, which have always been formatted.
pub(super) fn gofmt(files: &Files<'_>) -> Result<()> {
    let code = files.all().filter(|file| has_ending(file, &[".go"]));
    let mut gofmt = Command::new("gofmt");
    gofmt.arg("-l").args(code).current_dir(files.root);
    let unformatted = command::output(&mut gofmt, QUICK_LIMIT)?.replace('\n', " ");
    ensure!(
        unformatted.is_empty(),
        "not formatted, run `gofmt -w {}`",
        unformatted.trim()
    );
    Ok(())
}

/// Checks each package that has a file to check. vet always reads a whole package.
pub(super) fn go_vet(files: &Files<'_>) -> Result<()> {
    let wrapper = files.root.join("xtask/src/lint/vet.sh");
    let wrapper = format!("-toolexec=sh '{}'", wrapper.display());
    for (folder, code) in by_folder(files.code(&[".go"])) {
        let mut vet = Command::new("go");
        // With the flags of the build, both share the compiled packages in Go's cache.
        vet.args(["vet", "-trimpath", &wrapper])
            .args(go::compiler_flags())
            .envs(go::ENVIRONMENT);
        if files.closest(folder, "go.mod").is_some() {
            vet.current_dir(files.root.join(folder));
        } else {
            vet.args(code).current_dir(files.root);
        }
        command::run(&mut vet, VET_LIMIT).with_context(|| format!("in {}", folder.display()))?;
    }
    Ok(())
}

pub(super) fn has_ending(file: &str, endings: &[&str]) -> bool {
    endings.iter().any(|ending| file.ends_with(ending))
}

/// Tests and their fixtures are below `e2e` or a folder `tests`, or have the usual names of test files.
fn is_test(file: &str) -> bool {
    let name = file.rsplit('/').next().unwrap_or(file);
    file.starts_with("e2e/")
        || file.split('/').any(|part| part == "tests")
        || name.starts_with("test_")
        || name.contains(".test.")
}

fn by_folder(files: Vec<&str>) -> BTreeMap<&Path, Vec<&str>> {
    let mut folders = BTreeMap::<_, Vec<_>>::new();
    for file in files {
        let folder = Path::new(file).parent().unwrap_or(Path::new(""));
        folders.entry(folder).or_default().push(file);
    }
    folders
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(all: &str, unchecked: &str) -> Files<'static> {
        Files {
            root: Path::new("/checkout"),
            all: all.split(' ').map(str::to_owned).collect(),
            unchecked: unchecked.split(' ').map(str::to_owned).collect(),
        }
    }

    #[test]
    fn tests_are_linted_but_only_sources_need_types() {
        let all = "a/new.py a/old.py a/test_new.py a/tests/client.py e2e/fixture.py latest_news.py page.ts";
        let files = files(all, "a/old.py");
        assert_eq!(files.code(&PYTHON).len(), 5);
        assert_eq!(files.sources(&PYTHON), ["a/new.py", "latest_news.py"]);
        files.ensure_unchecked_exist().unwrap();
    }

    #[test]
    fn an_exemption_without_a_file_is_named() {
        let error = files("new.py", "gone.py").ensure_unchecked_exist();
        assert!(error.unwrap_err().to_string().contains("gone.py"));
    }
}
