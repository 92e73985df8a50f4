//! Reads and validates manifests.

mod other;
mod references;
#[cfg(test)]
mod tools;

use std::{
    collections::BTreeMap,
    io::Read as _,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, anyhow, ensure};
use orlop_schema::{Violation, ViolationKind};
use serde_json::Value;

pub(crate) use self::other::{Other, When, is_other};
use crate::{
    Failure, encoding,
    object::AnyObject,
    terminal::printable,
    yaml::{self, Node},
};

/// Largest file that is read. Applications have some kilobytes, and charts with definitions some
/// megabytes.
const SIZE_MAX: u64 = 16 << 20;

/// Fields of `metadata` that the API server sets. `kubectl get -o yaml` prints them too.
const SERVER_METADATA: [&str; 8] = [
    "creationTimestamp",
    "deletionGracePeriodSeconds",
    "deletionTimestamp",
    "generation",
    "managedFields",
    "resourceVersion",
    "selfLink",
    "uid",
];

/// Annotation in which `kubectl apply` stores the file that it has applied.
pub(crate) const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// One valid object of a file.
#[derive(Clone, Debug)]
pub(crate) struct Manifest {
    pub(crate) object: AnyObject,
    /// The object as it is sent to the API server.
    pub(crate) value: Value,
    /// Mistakes for which the API server refuses a new object, but may accept an update.
    pub(crate) mistakes_if_new: Vec<String>,
}

/// The files of one command, and the objects that they declare.
pub(crate) struct Manifests {
    pub(crate) sources: Vec<Source>,
    pub(crate) objects: Vec<Manifest>,
    /// Objects of other kinds, and hooks that are never applied.
    pub(crate) others: Vec<Other>,
}

/// A file with the lines of its fields, not validated.
#[derive(Debug)]
pub(crate) struct Source {
    /// The path, or `standard input`.
    pub(crate) name: String,
    pub(crate) documents: Vec<Node>,
}

impl Source {
    pub(crate) fn read(file: &Path) -> Result<Self, Failure> {
        let (name, text) = text(file)?;
        Self::parse(name, &text)
    }

    pub(crate) fn parse(name: String, text: &str) -> Result<Self, Failure> {
        let documents = yaml::read(text).map_err(|yaml::Error { line, message }| {
            Failure::Invalid(vec![format!("{name}:{line}: not valid YAML: {message}")])
        })?;
        let documents = documents.into_iter().flat_map(Node::into_objects).collect();
        Ok(Self { name, documents })
    }

    /// Describes a mistake with its line. If quotation marks correct it, shows where.
    fn describe(&self, document: &Node, violation: &Violation) -> String {
        let line = document.line(&violation.field);
        let written = document
            .written(&violation.field)
            .filter(|_| violation.kind == ViolationKind::NotText);
        let fix = written.map(|written| format!(": put quotes around {written}"));
        let fix = fix.unwrap_or_default();
        format!("{}:{line}: {violation}{fix}", self.name)
    }
}

/// Reads and validates all files. Reports the mistakes of all files together.
pub(crate) fn read(files: &[PathBuf]) -> Result<Manifests, Failure> {
    let sources = files
        .iter()
        .map(|file| Source::read(file))
        .collect::<Result<Vec<_>, _>>()?;
    validate(sources)
}

pub(crate) fn validate(sources: Vec<Source>) -> Result<Manifests, Failure> {
    let (mut objects, mut others, mut mistakes) = (Vec::new(), Vec::new(), Vec::new());
    for source in &sources {
        if source.documents.is_empty() {
            mistakes.push(format!("{}: there is no document in it", source.name));
        }
        for document in &source.documents {
            let value = document.to_value();
            let is_own = !is_other(&value);
            let violations = is_own.then(|| orlop_schema::validate(&value));
            let (if_new, always): (Vec<_>, Vec<_>) = violations
                .unwrap_or_default()
                .into_iter()
                .partition(|violation| violation.kind == ViolationKind::NewObject);
            let describe = |violation: &Violation| source.describe(document, violation);
            if !always.is_empty() {
                mistakes.extend(always.iter().chain(&if_new).map(describe));
            } else if is_own && !is_setting(&value) && !matches!(When::of(&value), When::Never(_)) {
                let if_new = if_new.iter().map(describe).collect();
                objects.push(Manifest::new(&value, if_new)?);
            } else {
                match Other::new(value) {
                    Ok(other) => others.push(other),
                    Err(found) => mistakes.extend(found.into_iter().map(|(field, mistake)| {
                        let line = document.line(&field);
                        printable(&format!("{}:{line}: {field}: {mistake}", source.name))
                    })),
                }
            }
        }
    }
    if !mistakes.is_empty() {
        return Err(Failure::Invalid(mistakes));
    }
    references::warn_of_unchanged(&objects, &mut others);
    Ok(Manifests {
        sources,
        objects,
        others,
    })
}

/// Whether an object is one of an environment. It is validated, but then applied like a Namespace or a
/// ResourceQuota: before the applications, and without a forecast of its effects.
fn is_setting(value: &Value) -> bool {
    let kind = value["kind"].as_str().and_then(orlop_plan::Kind::parse);
    kind.is_some_and(orlop_plan::Kind::is_only_for_environments)
}

impl Manifests {
    /// The namespace for an object whose manifest has `own`. `named`, from the command line, moves
    /// Orlop's objects and everything in their namespaces. An object in a further namespace stays.
    pub(crate) fn namespace_of<'a>(
        &self,
        own: Option<&'a str>,
        named: Option<&'a str>,
    ) -> Option<&'a str> {
        let is_moved = own.is_none() || self.objects.iter().any(|it| it.namespace() == own);
        named.filter(|_| is_moved).or(own)
    }

    /// Refuses a namespace on the command line that would make one object of two.
    pub(crate) fn check_namespace(&self, named: Option<&str>) -> Result<(), Failure> {
        let objects = self.objects.iter();
        let objects = objects.map(|it| (it.object.kind(), it.name(), it.namespace()));
        let others = self.others.iter();
        let others = others.map(|it| (it.kind(), it.name(), it.namespace()));
        let mut sources = BTreeMap::new();
        for (kind, name, own) in objects.chain(others) {
            let Some(own) = own else {
                continue;
            };
            let place = (kind, name, self.namespace_of(Some(own), named));
            if let Some(first) = sources.insert(place, own).filter(|first| *first != own) {
                return Err(Failure::Unfit(printable(&format!(
                    "the manifests have {kind}/{name} in {first} and in {own}, and `--namespace` \
                     would make them one object; omit it"
                ))));
            }
        }
        Ok(())
    }

    /// Prints the warnings about objects of other kinds to standard error.
    pub(crate) fn print_warnings(&self) {
        for other in &self.others {
            for warning in &other.warnings {
                eprintln!("{}", printable(&format!("{}: {warning}", other.title())));
            }
        }
    }

    /// Returns the objects if the API server would accept all of them as new objects.
    pub(crate) fn new_objects(&self) -> Result<&[Manifest], Failure> {
        let mistakes = self.objects.iter().flat_map(|it| &it.mistakes_if_new);
        let mistakes: Vec<_> = mistakes.cloned().collect();
        if mistakes.is_empty() {
            Ok(&self.objects)
        } else {
            Err(Failure::Invalid(mistakes))
        }
    }
}

impl Manifest {
    fn new(value: &Value, mistakes_if_new: Vec<String>) -> anyhow::Result<Self> {
        let kind = orlop_schema::kind_of(value).map_err(|mistakes| anyhow!("{mistakes:?}"))?;
        let mut value = kind.normalized(value);
        remove_server_fields(&mut value["metadata"]);
        let object = AnyObject::from_value(&kind.name, value.clone())
            .ok_or_else(|| anyhow!("this version of orlop does not know the kind {}", kind.name))?
            .with_context(|| format!("failed to read a valid {}", kind.name))?;
        Ok(Self {
            object,
            value,
            mistakes_if_new,
        })
    }

    pub(crate) fn name(&self) -> &str {
        self.value["metadata"]["name"].as_str().unwrap_or_default()
    }

    pub(crate) fn namespace(&self) -> Option<&str> {
        let namespace = self.value["metadata"]["namespace"].as_str();
        namespace.filter(|name| !name.is_empty())
    }
}

/// Makes a saved object applicable: the API server refuses some of these fields, or an old version of
/// them.
fn remove_server_fields(metadata: &mut Value) {
    let Some(metadata) = metadata.as_object_mut() else {
        return;
    };
    metadata.retain(|name, _| !SERVER_METADATA.contains(&name.as_str()));
    if let Some(Value::Object(annotations)) = metadata.get_mut("annotations") {
        annotations.remove(LAST_APPLIED);
    }
}

/// Returns the name of a file for messages, and its text.
pub(crate) fn text(file: &Path) -> anyhow::Result<(String, String)> {
    let mut bytes = Vec::new();
    let (name, read) = if file == Path::new("-") {
        let read = std::io::stdin().take(SIZE_MAX + 1).read_to_end(&mut bytes);
        ("standard input".to_owned(), read)
    } else {
        let name = file.display().to_string();
        let opened = std::fs::File::open(file).with_context(|| format!("failed to open {name}"))?;
        let read = opened.take(SIZE_MAX + 1).read_to_end(&mut bytes);
        (name, read)
    };
    let size = read.with_context(|| format!("failed to read {name}"))?;
    ensure!(
        u64::try_from(size)? <= SIZE_MAX,
        "{name} is larger than {} MiB, the largest size of a manifest",
        SIZE_MAX >> 20
    );
    let text =
        encoding::decode(bytes).map_err(|problem| anyhow!("failed to read {name}: {problem}"))?;
    Ok((name, text))
}

#[cfg(test)]
mod tests {
    use orlop_schema::corpus::{Fields, cases};
    use serde_json::json;

    use super::*;

    fn validated(text: &str) -> Result<Vec<Manifest>, Failure> {
        Ok(validate(vec![Source::parse("app.yaml".to_owned(), text)?])?.objects)
    }

    fn mistakes(text: &str) -> Vec<String> {
        match validated(text) {
            Ok(objects) => objects
                .into_iter()
                .flat_map(|object| object.mistakes_if_new)
                .collect(),
            Err(Failure::Invalid(mistakes)) => mistakes,
            Err(other) => panic!("{other}"),
        }
    }

    /// The crate `orlop-schema` tests the cases. This tests that reading YAML changes no result.
    #[test]
    fn the_cases_of_the_schema_give_the_expected_result() {
        for case in cases(Fields::Distinct) {
            // JSON is YAML, and quicker to write.
            let text = case.manifest.to_string();
            let mistakes = mistakes(&text);
            // YAML has no difference between 1 and 1.0, as kubectl reads it.
            let is_float = case.name.ends_with("as a float");
            assert_eq!(
                mistakes.is_empty(),
                case.is_accepted() || is_float,
                "{}: {mistakes:?}",
                case.name
            );
        }
    }

    #[test]
    fn a_mistake_has_its_line_in_each_document() {
        let text = "\
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata: {name: shop}
spec:
  services:
  - name: web
    image: web
    port: 70000
---
apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata: {name: api}
spec:
  port: 80
";
        assert_eq!(
            mistakes(text),
            [
                "app.yaml:8: spec.services[0].port: must be at least 1 and at most 65535, but is 70000",
                "app.yaml:13: spec: exactly one of `image`, `api` must be set",
            ]
        );
    }

    #[test]
    fn text_without_quotation_marks_is_shown_as_written() {
        let manifest = |value: &str| {
            format!(
                "apiVersion: orlop.dev/v1alpha1\nkind: AppService\nmetadata: {{name: api}}\nspec:\n  image: api\n  port: 80\n  env:\n  - name: COMMIT\n    value: {value}\n"
            )
        };
        assert_eq!(mistakes(&manifest("7e12345")), [""; 0]);
        for (value, found) in [
            ("1234e56", "a number"),
            ("0x1F", "a number"),
            ("no", "a boolean"),
        ] {
            assert_eq!(
                mistakes(&manifest(value)),
                [format!(
                    "app.yaml:9: spec.env[0].value: must be a string, but is {found}: put quotes around {value}"
                )]
            );
        }
    }

    #[test]
    fn a_saved_object_loses_what_the_api_server_has_added() {
        let saved = json!({"apiVersion": "v1", "kind": "List", "items": [{
            "apiVersion": "orlop.dev/v1alpha1",
            "kind": "AppService",
            "metadata": {
                "name": "api",
                "namespace": "shop",
                "annotations": {LAST_APPLIED: "{}", "team": "a"},
                "creationTimestamp": "2026-01-01T00:00:00Z",
                "generation": 3,
                "managedFields": [],
                "resourceVersion": "7",
                "selfLink": "/apis",
                "uid": "u",
            },
            "spec": {"image": "api", "port": 80},
            "status": {"observedGeneration": 3},
        }]});
        let objects = validated(&saved.to_string()).unwrap();
        assert_eq!(objects.len(), 1);
        assert_eq!(
            objects[0].value,
            json!({
                "apiVersion": "orlop.dev/v1alpha1",
                "kind": "AppService",
                "metadata": {"name": "api", "namespace": "shop", "annotations": {"team": "a"}},
                "spec": {"image": "api", "port": 80},
            })
        );
    }

    #[test]
    fn invalid_yaml_has_its_line() {
        let mistakes = mistakes("a: 1\nb: [1\n");
        assert_eq!(mistakes.len(), 1);
        assert!(mistakes[0].starts_with("app.yaml:"), "{mistakes:?}");
        assert!(mistakes[0].contains("not valid YAML"), "{mistakes:?}");
    }

    #[test]
    fn an_empty_file_is_a_mistake() {
        assert_eq!(mistakes(""), ["app.yaml: there is no document in it"]);
    }
}
