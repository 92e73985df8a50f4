//! References of Orlop's objects to ConfigMaps and Secrets whose names kustomize has changed.
//!
//! kustomize appends a hash to the name of a generated object. It changes the references only in the
//! fields that it knows, and `integrations/kustomize` tells it those of Orlop.

use serde_json::Value;

use super::{Manifest, Other};

/// Ends of the paths of the fields that name a ConfigMap or a Secret.
const REFERENCES: [(&str, &str); 9] = [
    ("ConfigMap", "/configMap/name"),
    ("ConfigMap", "/configMapKeyRef/name"),
    ("ConfigMap", "/configMapRef/name"),
    ("Secret", "/encryptionSecretName"),
    ("Secret", "/imagePullSecrets/name"),
    ("Secret", "/secret/name"),
    ("Secret", "/secretKeyRef/name"),
    ("Secret", "/secretName"),
    ("Secret", "/secretRef/name"),
];
/// Characters and length of the hash that kustomize appends.
const HASH: (&str, usize) = ("2456789bcdfghkmt", 10);

/// Adds a warning to each generated object that is referred to by its name without the hash.
pub(super) fn warn_of_unchanged(objects: &[Manifest], others: &mut [Other]) {
    let mut references = Vec::new();
    for object in objects {
        collect("spec", &object.value["spec"], &mut references);
    }
    let is_named =
        |other: &Other, (kind, name): (&str, &str)| other.is_core(kind) && other.name() == name;
    let (found, missing): (Vec<_>, Vec<_>) = references
        .into_iter()
        .partition(|reference| others.iter().any(|other| is_named(other, *reference)));
    for other in others {
        let is_used = found.iter().any(|reference| is_named(other, *reference));
        let Some(base) = without_hash(other.name()).filter(|_| !is_used) else {
            continue;
        };
        // The base can have a prefix and a suffix too.
        let mut meant = missing.iter();
        let meant = meant.find(|(kind, name)| other.is_core(kind) && base.contains(name));
        other.warnings.extend(meant.map(|(_, name)| {
            format!(
                "the manifests refer to '{name}', without the hash that kustomize has added; add \
                 Orlop's component for kustomize, or set `disableNameSuffixHash: true`"
            )
        }));
    }
}

/// `path` has no indices, as in the configuration of kustomize: `spec/env/secretKeyRef/name`.
fn collect<'a>(path: &str, value: &'a Value, found: &mut Vec<(&'static str, &'a str)>) {
    match value {
        Value::String(name) => found.extend(referred_kind(path).map(|kind| (kind, name.as_str()))),
        Value::Array(items) => items.iter().for_each(|item| collect(path, item, found)),
        Value::Object(fields) => {
            for (name, field) in fields {
                collect(&format!("{path}/{name}"), field, found);
            }
        }
        _ => (),
    }
}

fn referred_kind(path: &str) -> Option<&'static str> {
    let mut references = REFERENCES.into_iter();
    references.find_map(|(kind, end)| path.ends_with(end).then_some(kind))
}

fn without_hash(name: &str) -> Option<&str> {
    let (base, hash) = name.rsplit_once('-')?;
    let (characters, length) = HASH;
    (hash.len() == length && hash.chars().all(|it| characters.contains(it))).then_some(base)
}

#[cfg(test)]
mod tests {
    use orlop_schema::{Schema, Shape};

    use super::*;

    const CONFIGURATION: &str = include_str!("../../../../integrations/kustomize/fields.yaml");

    fn texts(path: &str, schema: &Schema) -> Vec<String> {
        match &schema.shape {
            Shape::Text(_) => vec![path.to_owned()],
            Shape::List(list) => texts(path, &list.items),
            Shape::Object(object) => {
                let fields = object.fields.iter();
                let fields = fields.map(|(name, field)| texts(&format!("{path}/{name}"), field));
                fields.flatten().collect()
            }
            _ => Vec::new(),
        }
    }

    /// A line of the configuration for each field of the specs with such a path.
    fn lines(is_wanted: impl Fn(&str) -> bool) -> String {
        let mut lines = Vec::new();
        for kind in orlop_schema::kinds() {
            let paths = texts("", &kind.schema).into_iter();
            for path in paths.filter(|path| path.starts_with("/spec/") && is_wanted(path)) {
                let (name, path) = (&kind.name, &path[1..]);
                lines.push(format!(
                    "  - {{group: orlop.dev, kind: {name}, path: {path}}}\n"
                ));
            }
        }
        lines.concat()
    }

    #[test]
    fn kustomize_is_told_every_reference_and_every_image() {
        let references = ["ConfigMap", "Secret"].map(|kind| {
            let lines = lines(|path| referred_kind(path) == Some(kind));
            format!("- kind: {kind}\n  version: v1\n  fieldSpecs:\n{lines}")
        });
        let images = lines(|path| path.ends_with("/image"));
        let expected = format!("nameReference:\n{}images:\n{images}", references.concat());
        assert!(
            CONFIGURATION.ends_with(&expected),
            "integrations/kustomize/fields.yaml must end with:\n{expected}"
        );
    }
}
