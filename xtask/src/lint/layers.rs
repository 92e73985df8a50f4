//! The modules of `orlop-plan` are layers, and each imports only from the layers below it.
//!
//! The compiler allows cycles between the modules of one crate. So this check reads the paths that start
//! with `crate` or `super` in each file. A name that `lib.rs` exports, such as `crate::Observed`, counts as
//! the module that it comes from.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};

const SOURCE: &str = "operator/plan/src";

/// A module, and the layers of its submodules from the lowest one up. The submodules of one layer do not
/// import each other.
const LAYERS: [(&str, &[&[&str]]); 3] = [
    (
        "",
        &[
            &["kube", "settings"],
            &["names", "protocols"],
            &["engine"],
            &["isolation", "quota"],
            &["diagnosis"],
            &["certificate", "program", "tier"],
            &["release"],
            &["explain", "kinds"],
        ],
    ),
    (
        "kinds",
        &[
            &[
                "broker",
                "cache",
                "database",
                "edge",
                "environment",
                "service",
            ],
            &["volume"],
            &["backup", "platform", "restore", "worker"],
        ],
    ),
    (
        "kinds::database",
        &[
            &["agent", "keys"],
            &["backup"],
            &["lasting_records"],
            &["mongodb", "postgres"],
            &["validate"],
        ],
    ),
];

/// The parts of a path below `crate`.
type ModulePath<'a> = Vec<&'a str>;

pub(super) fn check(root: &Path) -> Result<()> {
    let source = root.join(SOURCE);
    let read = |file: &Path| {
        fs::read_to_string(file).with_context(|| format!("failed to read {}", file.display()))
    };
    let library = read(&source.join("lib.rs"))?;
    let mut findings = Vec::new();
    for file in glob::glob(&format!(
        "{}/**/*.rs",
        glob::Pattern::escape(&source.to_string_lossy())
    ))? {
        let file = file?;
        let name = file.strip_prefix(&source)?.to_string_lossy();
        if name != "lib.rs" {
            findings.extend(findings_in(&name, &read(&file)?, &library));
        }
    }
    ensure!(
        findings.is_empty(),
        "{}\nMove what both need into a lower layer. The layers are in {}.",
        findings.join("\n"),
        file!()
    );
    Ok(())
}

fn findings_in(file: &str, text: &str, library: &str) -> Vec<String> {
    let module = file.trim_end_matches(".rs").trim_end_matches("/mod");
    let module: ModulePath<'_> = module.split('/').collect();
    let exports = paths(library, &[]);
    let origin = |path: &ModulePath<'_>| {
        let mut exports = exports.iter();
        exports.find(|export| path.first() != Some(&"kinds") && export.last() == path.first())
    };
    let imports = paths(text, &module);
    let mut findings = Vec::new();
    for (parent, layers) in LAYERS {
        let layer = |name: &str| layers.iter().position(|layer| layer.contains(&name));
        let Some(own) = submodule(&module, parent) else {
            continue;
        };
        if layer(own).is_none() {
            findings.push(format!("{SOURCE}/{file}: `{own}` has no layer"));
        }
        for import in &imports {
            let other = submodule(origin(import).unwrap_or(import), parent);
            let other = other.filter(|other| *other != own && layer(other).is_some());
            if let Some(other) = other.filter(|other| layer(other) >= layer(own)) {
                findings.push(format!(
                    "{SOURCE}/{file}: `{own}` must not import `{other}`"
                ));
            }
        }
    }
    findings.dedup();
    findings
}

/// The part of the path that follows `parent`.
fn submodule<'a>(path: &[&'a str], parent: &'a str) -> Option<&'a str> {
    let parent: ModulePath<'_> = parent.split_terminator("::").collect();
    path.strip_prefix(&parent[..])?.first().copied()
}

/// All paths in the code of a module that start with `crate`, `super` or `self`.
fn paths<'a>(text: &'a str, module: &[&'a str]) -> Vec<ModulePath<'a>> {
    // In a module of tests, `super` has another meaning.
    let code = text.split("\nmod tests {").next().unwrap_or_default();
    let lines = code.lines().filter_map(|line| line.split("//").next());
    let mut tokens = lines.flat_map(tokens).peekable();
    let mut found = Vec::new();
    while let Some(token) = tokens.peek() {
        if ["crate", "super", "self"].contains(token) {
            read_tree(&mut tokens, module.to_vec(), &mut found);
        } else {
            tokens.next();
        }
    }
    found
}

/// Reads a tree such as `crate::{a::b, c}`, and adds its paths to `found`.
fn read_tree<'a>(
    tokens: &mut std::iter::Peekable<impl Iterator<Item = &'a str>>,
    mut path: ModulePath<'a>,
    found: &mut Vec<ModulePath<'a>>,
) {
    while let Some(token) = tokens.next() {
        match token {
            "{" => {
                while tokens.next_if_eq(&"}").is_none() && tokens.peek().is_some() {
                    read_tree(tokens, path.clone(), found);
                    tokens.next_if_eq(&",");
                }
                return;
            }
            "crate" => path.clear(),
            "super" => drop(path.pop()),
            "self" => (),
            name => path.push(name),
        }
        // An import that is renamed is found by its new name.
        if tokens.next_if_eq(&"as").is_none()
            && (tokens.next_if_eq(&":").is_none() || tokens.next_if_eq(&":").is_none())
        {
            return found.push(path);
        }
    }
}

/// Words, and each other character except for spaces.
fn tokens(line: &str) -> impl Iterator<Item = &str> {
    let is_punctuation = |character: char| !character.is_alphanumeric() && character != '_';
    let pieces = line.split_inclusive(is_punctuation).flat_map(move |piece| {
        let word = piece.trim_end_matches(is_punctuation);
        [word, piece[word.len()..].trim()]
    });
    pieces.filter(|token| !token.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIBRARY: &str = "pub use self::{engine::{Observed, Plan}, kinds::{broker, database::postgres::Names as Db}};";

    fn findings(file: &str, text: &str) -> Vec<String> {
        let all = findings_in(file, text, LIBRARY).into_iter();
        all.map(|finding| finding.split_once(": ").unwrap().1.to_owned())
            .collect()
    }

    #[test]
    fn an_import_from_a_higher_layer_is_found_however_it_is_written() {
        for (file, text, finding) in [
            (
                "kube/pods.rs",
                "use crate::{\n  kube::labels,\n  Observed,\n};",
                "`kube` must not import `engine`",
            ),
            (
                "engine/mod.rs",
                "fn f() { crate::broker::warning() }",
                "`engine` must not import `kinds`",
            ),
            (
                "engine/fit.rs",
                "use crate::Db;",
                "`engine` must not import `kinds`",
            ),
            (
                "kinds/cache/mod.rs",
                "use super::{platform::EDGE};",
                "`cache` must not import `platform`",
            ),
            (
                "kinds/database/mongodb/plan.rs",
                "use super::super::postgres::{self, Names};",
                "`mongodb` must not import `postgres`",
            ),
            ("search.rs", "", "`search` has no layer"),
        ] {
            assert_eq!(findings(file, text), [finding], "{text}");
        }
    }

    #[test]
    fn lower_layers_and_comments_are_allowed() {
        let text = "//! See crate::kinds::platform.\nuse super::{broker, worker::pod};\npub(crate) fn f(_: crate::Plan) {}";
        assert_eq!(findings("kinds/worker/mod.rs", text), [""; 0]);
    }
}
