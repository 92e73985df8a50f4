//! The steps of a page of the manual. They are its blocks between `<!-- tested -->` and `<!-- not tested -->`:
//!
//! | block | step |
//! |---|---|
//! | `yaml` whose first line is `# NAME` | writes the file |
//! | `diff` with the same first line | replaces the old lines of the file by the new ones |
//! | `console` | runs each line after `$ `; the lines below it must be in its output, and `...` stands for others |

use anyhow::{Context as _, Result, ensure};
use regex::Regex;

pub(super) enum Step {
    File {
        name: String,
        content: String,
    },
    Edit {
        name: String,
        old: String,
        new: String,
    },
    Command {
        line: String,
        output: Vec<String>,
    },
}

/// What differs from run to run: ids, times, durations, hashes, addresses and zones.
const CHANGING: &str = r"(?x)
    [0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}
  | \d{4}-\d\d-\d\dT[\d:.]+Z | \d{8}-\d{6}
  | \b(\d+m)?\d+(\.\d+)?(\x20?m?s|m)\b
  | \b[0-9a-f]{10,}\b
  | \b\d+(\.\d+){3}\b
  | \bzone-\d";

pub(super) fn steps(page: &str) -> Result<Vec<Step>> {
    let mut steps = Vec::new();
    for part in page.split("<!-- tested -->").skip(1) {
        let tested = part.split("<!-- not tested -->").next().unwrap_or_default();
        for block in tested.split("\n```").skip(1).step_by(2) {
            let (language, body) = block.split_once('\n').context("a block is empty")?;
            steps.extend(match language {
                "console" => commands(body),
                _ => vec![file(language, body)?],
            });
        }
    }
    let has_output = |it: &Step| matches!(it, Step::Command { output, .. } if !output.is_empty());
    ensure!(
        steps.iter().any(has_output),
        "the page shows no output of a tested command"
    );
    Ok(steps)
}

fn commands(block: &str) -> Vec<Step> {
    let command = |text: &str| {
        let mut lines = text.lines().map(str::to_owned);
        Some(Step::Command {
            line: lines.next()?,
            output: lines.collect(),
        })
    };
    format!("\n{block}")
        .split("\n$ ")
        .filter_map(command)
        .collect()
}

fn file(language: &str, block: &str) -> Result<Step> {
    let named = block.strip_prefix("# ").and_then(|it| it.split_once('\n'));
    let (name, body) = named.with_context(|| format!("a tested block names no file:\n{block}"))?;
    let without = |sign: char| -> String {
        let lines = body.lines().filter(|line| !line.starts_with(sign));
        lines
            .flat_map(|line| [line.get(1..).unwrap_or_default(), "\n"])
            .collect()
    };
    let name = name.to_owned();
    Ok(match language {
        "diff" => Step::Edit {
            name,
            old: without('+'),
            new: without('-'),
        },
        _ => Step::File {
            name,
            content: format!("{body}\n"),
        },
    })
}

/// Whether the command can be repeated without a change of the cluster.
pub(super) fn only_reads(line: &str) -> bool {
    let writes = ["--json", "--request", "--data"];
    let reads = [
        " status", " why", " list", " peek", " history", " get ", " logs ",
    ];
    if line.contains("curl ") {
        return line.contains("/graphql") || !writes.iter().any(|it| line.contains(it));
    }
    reads.iter().any(|it| line.contains(it))
}

/// The first expected line that the output lacks. The lines must have the same order in both.
pub(super) fn differs_from<'a>(expected: &'a [String], output: &str) -> Result<Option<&'a String>> {
    let changing = Regex::new(CHANGING)?;
    let normalised = |line: &str| {
        let line = changing.replace_all(line, "#");
        line.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    let mut actual = output.lines().map(normalised);
    let mut shown = expected
        .iter()
        .filter(|line| !matches!(line.trim(), "" | "..."));
    Ok(shown.find(|line| !actual.any(|it| it == normalised(line))))
}
