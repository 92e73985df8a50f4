//! The page with the results of benchmarks.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use anyhow::Context;
use serde::Deserialize;

const NOTE: &str = "<!-- Written by `cargo xtask gen` from docs/benchmarks/*.json, which \
                    `cargo xtask bench NAME --publish` writes. -->";
const INTRODUCTION: &str = "\
Orlop and other tools on one cluster in one run. The machine is shared, so only the ratios are \
meaningful. `cargo xtask bench NAME` measures again.";

#[derive(Deserialize)]
struct Results {
    #[serde(rename = "contest")]
    name: String,
    at: String,
    machine: String,
    rows: Vec<Row>,
}

#[derive(Deserialize)]
struct Row {
    #[serde(rename = "party")]
    tool: String,
    case: String,
    metric: String,
    value: f64,
    unit: String,
}

/// `docs/benchmarks.md`.
pub(crate) fn page(root: &Path) -> anyhow::Result<String> {
    let mut page = format!("{NOTE}\n# Benchmarks\n\n{INTRODUCTION}\n");
    let folder = root.join("docs/benchmarks");
    let Ok(entries) = fs::read_dir(&folder) else {
        return Ok(page);
    };
    let paths = entries.map(|entry| entry.map(|entry| entry.path()));
    let mut paths: Vec<_> = paths.collect::<Result<_, _>>()?;
    paths.sort();
    for path in paths {
        write!(page, "\n{}", table(&path)?)?;
    }
    Ok(page)
}

/// The results of one benchmark as Markdown: a table for each case with a column for each tool.
///
/// # Errors
/// The file does not contain results of a benchmark.
pub(crate) fn table(path: &Path) -> anyhow::Result<String> {
    let file = path.display();
    let text = fs::read_to_string(path).with_context(|| format!("failed to read {file}"))?;
    let results = serde_json::from_str(&text);
    let results = results.with_context(|| format!("{file} has no results of a benchmark"))?;
    Ok(markdown(&results))
}

fn markdown(results: &Results) -> String {
    let Results {
        name,
        at,
        machine,
        rows,
    } = results;
    let day = at.split('T').next().unwrap_or(at);
    let mut lines = vec![
        format!("## `{name}`"),
        String::new(),
        format!("{day}, {machine}."),
    ];
    for case in distinct(rows.iter().map(|row| row.case.as_str())) {
        let of_case = || rows.iter().filter(|row| row.case == case);
        let tools = distinct(of_case().map(|row| row.tool.as_str()));
        let mut cells: BTreeMap<(&str, &str), String> = BTreeMap::new();
        for row in of_case() {
            cells.insert((&row.metric, &row.tool), value(row));
        }
        lines.extend([
            String::new(),
            format!("| {case} | {} |", tools.join(" | ")),
            format!("|---|{}", "---:|".repeat(tools.len())),
        ]);
        for metric in distinct(of_case().map(|row| row.metric.as_str())) {
            let cell = |tool: &&str| {
                let cell = cells.get(&(metric, *tool));
                cell.cloned().unwrap_or_else(|| "–".to_owned())
            };
            let cells: Vec<_> = tools.iter().map(cell).collect();
            lines.push(format!("| {metric} | {} |", cells.join(" | ")));
        }
    }
    lines.join("\n") + "\n"
}

fn value(row: &Row) -> String {
    match row.unit.as_str() {
        "" => format!("{}", row.value),
        "s" => format!("{:.2} s", row.value),
        unit => format!("{:.0} {unit}", row.value),
    }
}

/// Each name once, in the order of its first appearance.
fn distinct<'a>(names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut distinct = Vec::new();
    for name in names {
        if !distinct.contains(&name) {
            distinct.push(name);
        }
    }
    distinct
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_case_has_a_table_with_a_column_for_each_tool() {
        let row = |tool: &str, metric: &str, value, unit: &str| Row {
            tool: tool.to_owned(),
            case: "one server".to_owned(),
            metric: metric.to_owned(),
            value,
            unit: unit.to_owned(),
        };
        let results = Results {
            name: "release".to_owned(),
            at: "2001-02-03T04:05:06Z".to_owned(),
            machine: "2 cores".to_owned(),
            rows: vec![
                row("orlop", "requests lost", 0.0, ""),
                row("orlop", "ready", 1.234, "s"),
                row("Deployment", "requests lost", 17.0, ""),
            ],
        };
        let expected = "\
## `release`

2001-02-03, 2 cores.

| one server | orlop | Deployment |
|---|---:|---:|
| requests lost | 0 | 17 |
| ready | 1.23 s | – |
";
        assert_eq!(markdown(&results), expected);
    }
}
