//! The programs of examples in images. They are built once for each state of their sources.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};

use super::definition::{Build, File};
use super::layer::digest;
use super::libraries::below;
use crate::progress::Progress;
use crate::script::{self, Tools};
use crate::{command, folder};

/// For the 2,400 packages of n8n on two busy cores.
const LIMIT: Duration = Duration::from_mins(40);

/// Runs the command unless `store` has its result, and returns the files for the image `name`.
pub(super) fn files(
    name: &str,
    build: &Build,
    tools: Tools,
    store: &Path,
    progress: Progress,
) -> Result<Vec<File>> {
    let results = store.join("builds").join(name);
    let finished = results.join(key(build)?);
    if !finished.exists() {
        // This also removes the results of earlier sources.
        folder::create_empty(&results)?;
        let unfinished = results.join("unfinished");
        folder::create_empty(&unfinished)?;
        let mut shell = script::shell_with(tools, &build.from, &build.command, progress)?;
        progress.step(&format!("build {name}"), || {
            command::run(shell.env("OUTPUT", &unfinished), LIMIT)
        })?;
        fs::rename(unfinished, &finished)?;
    }
    below(&finished, build.to.as_deref().unwrap_or(Path::new("app")))
}

/// Hash of the command, and of the names and contents of its inputs.
fn key(build: &Build) -> Result<String> {
    let mut lines = vec![build.command.clone()];
    for input in &build.inputs {
        let path = build.from.join(input);
        let files = if path.is_dir() {
            below(&path, input)?
        } else {
            vec![File {
                from: path,
                to: input.clone(),
                mode: 0,
            }]
        };
        for File { from, to, mode: _ } in files {
            let content =
                fs::read(&from).with_context(|| format!("failed to read {}", from.display()))?;
            lines.push(format!("{} {}", to.display(), digest(&content)));
        }
    }
    lines.sort();
    Ok(digest(lines.join("\n").as_bytes())["sha256:".len()..][..16].to_owned())
}
