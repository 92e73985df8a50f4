//! `cargo xtask docs`: the manual as a site that needs no network, built by MkDocs.
//!
//! The pages link to examples and to the chart, so the site has those files too. Its navigation is that of
//! the index `docs/README.md`. A broken link or anchor, or a page that the index lacks, fails the build.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use crate::progress::{Progress, print_result};
use crate::{command, conda, folder, workspace};

const INDEX: &str = "docs/README.md";
/// The files of the repository that pages can link to, as patterns for git.
const PUBLISHED: [&str; 9] = [
    "*.md",
    "docs",
    "examples",
    "charts",
    "terraform",
    "integrations",
    ".github",
    "Dockerfile",
    "LICENSE",
];
const LIMIT: Duration = Duration::from_mins(5);

pub(crate) fn run() -> Result<()> {
    let site = build(&workspace::root())?;
    print_result(&format!("open {}", site.join("docs/index.html").display()));
    Ok(())
}

/// Returns the folder of the site.
pub(crate) fn build(root: &Path) -> Result<PathBuf> {
    let packages = ["mkdocs=1.6", "pymdown-extensions"];
    let tools = conda::install(root, "mkdocs", &packages, Progress::new(), |_| Ok(()))?;
    let work = root.join("target/docs");
    folder::create_empty(&work)?;
    let files = copy_published(root, &work.join("source"))?;
    let index = fs::read_to_string(root.join(INDEX))?;
    let is_unlisted = |file: &&String| {
        let page = file
            .strip_prefix("docs/")
            .filter(|it| Path::new(it).extension().is_some_and(|it| it == "md"));
        *file != INDEX && page.is_some_and(|page| !index.contains(&format!("]({page})")))
    };
    let unlisted: Vec<_> = files.iter().filter(is_unlisted).collect();
    ensure!(unlisted.is_empty(), "{INDEX} has no link to {unlisted:?}");
    // JSON is YAML too.
    fs::write(work.join("mkdocs.yml"), settings(&index).to_string())?;
    let mut mkdocs = Command::new(tools.join("bin/mkdocs"));
    command::run(mkdocs.args(["build", "--strict"]).current_dir(&work), LIMIT)?;
    Ok(work.join("site"))
}

fn copy_published(root: &Path, to: &Path) -> Result<Vec<String>> {
    let files = workspace::files(root, &PUBLISHED)?;
    for file in &files {
        let copy = to.join(file);
        fs::create_dir_all(copy.parent().unwrap_or(to))?;
        fs::copy(root.join(file), copy).with_context(|| format!("failed to copy {file}"))?;
    }
    Ok(files)
}

fn settings(index: &str) -> Value {
    json!({
        "site_name": "Orlop",
        "docs_dir": "source",
        "site_dir": "site",
        // Links then work in a folder, without a server.
        "use_directory_urls": false,
        // highlight.js would come from a CDN.
        "theme": {"name": "readthedocs", "highlightjs": false, "navigation_depth": 2},
        "markdown_extensions": ["pymdownx.superfences"],
        "exclude_docs": "!.github",
        "validation": {"links": {"absolute_links": "warn", "anchors": "warn", "unrecognized_links": "warn"}},
        "nav": navigation(index),
    })
}

/// A section for each `##` of the index, with the first link of each line below it.
fn navigation(index: &str) -> Vec<Value> {
    let link = |line: &str| {
        let (title, rest) = line.split_once('[')?.1.split_once("](")?;
        let page = rest.split_once(')')?.0;
        let page = page
            .strip_prefix("../")
            .map_or_else(|| format!("docs/{page}"), str::to_owned);
        Some(json!({title: page}))
    };
    let section = |text: &str| {
        let (title, lines) = text.split_once('\n')?;
        Some(json!({title: lines.lines().filter_map(link).collect::<Vec<_>>()}))
    };
    let sections = index.split("\n## ").skip(1).filter_map(section);
    [json!({"Contents": INDEX})]
        .into_iter()
        .chain(sections)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_navigation_has_the_sections_and_the_links_of_the_index() {
        let index = "# Manual\n\n## Guides\n\n| [Edge](guides/edge.md) | hosts |\n\n## More\n\n- [Style](../STYLE.md)\n";
        let expected = json!([
            {"Contents": "docs/README.md"},
            {"Guides": [{"Edge": "docs/guides/edge.md"}]},
            {"More": [{"Style": "STYLE.md"}]},
        ]);
        assert_eq!(json!(navigation(index)), expected);
    }
}
