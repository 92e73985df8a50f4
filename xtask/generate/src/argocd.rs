//! The settings of Argo CD, from the scripts in `integrations/argocd`.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use orlop_crds::{GROUP, release::Verb};
use orlop_schema::{Kind, Schema, Shape};

const FOLDER: &str = "integrations/argocd";
/// Path of the generated file.
pub(crate) const CONFIG_MAP: &str = "integrations/argocd/argocd-cm.yaml";

const HEAD: &str = "\
# Written by `cargo xtask gen`; edit the Lua files in this folder instead.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
  labels:
    app.kubernetes.io/part-of: argocd
data:
";

/// A patch for `argocd-cm` with the health script of each kind, and the actions of kinds with releases.
pub(crate) fn config_map(root: &Path) -> anyhow::Result<String> {
    let read = |name: &str| {
        fs::read_to_string(root.join(FOLDER).join(name))
            .with_context(|| format!("failed to read {FOLDER}/{name}"))
    };
    let health = read("health.lua")?;
    let (revisions, action) = (read("actions/revisions.lua")?, read("actions/action.lua")?);
    let discovery = revisions.clone() + &read("actions/discovery.lua")?;
    let mut actions = vec![
        block("discovery.lua", &discovery),
        "definitions:\n".to_owned(),
    ];
    // Skipping the checks is left to `orlop release promote --full`.
    for verb in Verb::ALL.into_iter().filter(|it| *it != Verb::PromoteFull) {
        let verb = verb.as_str();
        let script = format!("local verb = \"{verb}\"\n{revisions}{action}");
        actions.push(format!("- name: {verb}\n"));
        actions.push(indented(&block("action.lua", &script)));
    }
    let mut entries = Vec::new();
    for kind in orlop_schema::kinds() {
        let key = |purpose| format!("resource.customizations.{purpose}.{GROUP}_{}", kind.name);
        entries.push(block(&key("health"), &health));
        if has_releases(kind) {
            entries.push(block(&key("actions"), &actions.concat()));
        }
    }
    Ok(HEAD.to_owned() + &indented(&entries.concat()))
}

fn has_releases(kind: &Kind) -> bool {
    field(&kind.schema, "status").is_some_and(|status| field(status, "release").is_some())
}

fn field<'a>(schema: &'a Schema, name: &str) -> Option<&'a Schema> {
    match &schema.shape {
        Shape::Object(object) => object.fields.get(name),
        _ => None,
    }
}

/// An entry of a YAML map with a literal block.
fn block(key: &str, text: &str) -> String {
    format!("{key}: |\n{}", indented(text))
}

fn indented(text: &str) -> String {
    let lines = text.lines();
    let lines = lines.flat_map(|line| [if line.is_empty() { "" } else { "  " }, line, "\n"]);
    lines.collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::Value;

    use super::*;

    /// Paths of the fields and values that the schema does not have.
    fn unknown(schema: &Schema, value: &Value, path: &str) -> Vec<String> {
        match (&schema.shape, value) {
            (_, Value::Object(fields)) => fields
                .iter()
                .flat_map(|(name, value)| {
                    let path = format!("{path}.{name}");
                    field(schema, name).map_or(vec![path.clone()], |it| unknown(it, value, &path))
                })
                .collect(),
            (Shape::List(list), Value::Array(items)) => items
                .iter()
                .flat_map(|item| unknown(&list.items, item, path))
                .collect(),
            (Shape::Text(text), Value::String(value))
                if text.values.is_empty() || text.values.contains(value) =>
            {
                Vec::new()
            }
            (Shape::Integer(_), Value::Number(_)) => Vec::new(),
            _ => vec![format!("{path}: {value}")],
        }
    }

    #[test]
    fn the_cases_cover_all_kinds_and_use_only_fields_of_their_status() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let mut covered = BTreeSet::new();
        for entry in fs::read_dir(root.join(FOLDER).join("testdata")).unwrap() {
            let path = entry.unwrap().path();
            let object: Value =
                serde_saphyr::from_str(&fs::read_to_string(&path).unwrap()).unwrap();
            let kind = orlop_schema::kind_of(&object).unwrap();
            if let Some(status) = object.get("status") {
                let unknown = unknown(field(&kind.schema, "status").unwrap(), status, "status");
                assert!(unknown.is_empty(), "{}: {unknown:?}", path.display());
                covered.insert(&kind.name);
            }
        }
        let all = orlop_schema::kinds().iter().map(|kind| &kind.name);
        assert_eq!(covered, all.collect());
    }
}
