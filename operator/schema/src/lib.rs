//! Validates manifests as the API server does, without an API server.
//!
//! The definitions of the kinds are read into a tree ([`Schema`]) of the few forms that the kinds
//! use. The tree validates manifests, yields the test manifests with which this validation is
//! compared with the API server's, and is the source of the reference documentation.

#[cfg(any(test, feature = "corpus"))]
pub mod corpus;
mod fields;
mod integers;
mod messages;
mod metadata;
mod normalize;
mod references;
mod rules;
mod schema;

use std::{fmt, sync::LazyLock};

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use serde_json::Value;

pub use orlop_crds::rules::pattern_meaning;
pub use schema::{IntOrString, Integer, List, Object, Rule, Schema, Shape, Text};

/// One mistake in a manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// Path of the field: `spec.services[0].port`.
    pub field: String,
    /// What is allowed, and what was found.
    pub message: String,
    pub kind: ViolationKind,
}

/// Type of a mistake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViolationKind {
    /// The API server rejects the manifest.
    Invalid,
    /// As [`Self::Invalid`]: the value is a number or a boolean, but must be a string. In YAML,
    /// quotation marks make it a string.
    NotText,
    /// The API server rejects a new object. It accepts an update of an object that had the same
    /// mistake before.
    NewObject,
    /// The API server rejects the manifest of a strict client. For other clients it drops the field
    /// and returns a warning.
    UnknownField,
}

impl Violation {
    fn invalid(field: &str, message: impl Into<String>) -> Self {
        Self {
            field: field.to_owned(),
            message: message.into(),
            kind: ViolationKind::Invalid,
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.field, self.message)
    }
}

/// Returns the mistakes for which the API server rejects the manifest of a strict client that
/// creates an object, in the order of the schema. Empty if the API server accepts it.
///
/// `status` is ignored, as the API server does.
#[must_use]
pub fn validate(manifest: &Value) -> Vec<Violation> {
    match kind_of(manifest) {
        Ok(kind) => kind.validate(manifest),
        Err(violations) => violations,
    }
}

/// Returns the kind that a manifest declares.
///
/// # Errors
///
/// The mistakes in `apiVersion` or `kind`.
pub fn kind_of(manifest: &Value) -> Result<&'static Kind, Vec<Violation>> {
    let Some(fields) = manifest.as_object() else {
        return Err(vec![Violation::invalid(
            "",
            messages::wrong_type("an object", manifest),
        )]);
    };
    let api_version = format!("{}/{}", orlop_crds::GROUP, orlop_crds::VERSION);
    let found = kinds()
        .iter()
        .find(|kind| fields.get("kind").and_then(Value::as_str) == Some(&kind.name));
    let mut violations = Vec::new();
    if fields.get("apiVersion").and_then(Value::as_str) != Some(&api_version) {
        violations.push(Violation::invalid(
            "apiVersion",
            messages::one_of(&[api_version], fields.get("apiVersion")),
        ));
    }
    match found {
        Some(kind) if violations.is_empty() => Ok(kind),
        Some(_) => Err(violations),
        None => {
            let names: Vec<_> = kinds().iter().map(|kind| kind.name.clone()).collect();
            violations.push(Violation::invalid(
                "kind",
                messages::one_of(&names, fields.get("kind")),
            ));
            Err(violations)
        }
    }
}

/// All kinds, in the order in which their definitions are installed.
#[must_use]
#[expect(
    clippy::expect_used,
    reason = "the definitions are constants of the project, and a test reads them all"
)]
pub fn kinds() -> &'static [Kind] {
    static KINDS: LazyLock<Vec<Kind>> = LazyLock::new(|| {
        orlop_crds::definitions()
            .iter()
            .map(|definition| Kind::read(definition).expect("definitions use known forms only"))
            .collect()
    });
    &KINDS
}

/// One kind with its schema and its rules.
#[derive(Debug)]
pub struct Kind {
    pub name: String,
    pub plural: String,
    /// Root of the schema: `spec` and `status`.
    pub schema: Schema,
    /// The field that the subresource `scale` reads: `spec.replicas`.
    replicas_path: Option<String>,
    rules: rules::Rules,
}

impl Kind {
    fn read(definition: &CustomResourceDefinition) -> Result<Self, schema::Unsupported> {
        let version = definition.spec.versions.first();
        let replicas_path = version
            .and_then(|version| version.subresources.as_ref()?.scale.as_ref())
            .map(|scale| scale.spec_replicas_path.trim_start_matches('.').to_owned());
        let root = version
            .and_then(|version| version.schema.as_ref())
            .and_then(|schema| schema.open_api_v3_schema.as_ref())
            .ok_or_else(|| schema::Unsupported::new("", "a definition without a schema"))?;
        let schema = Schema::read(root, "")?;
        Ok(Self {
            name: definition.spec.names.kind.clone(),
            plural: definition.spec.names.plural.clone(),
            schema,
            replicas_path,
            rules: rules::Rules::of(root),
        })
    }

    /// As [`validate`], for a manifest of this kind.
    ///
    /// Rules between fields are evaluated only if each field is valid by itself, as the API server
    /// does. So a rule can rely on types and bounds.
    #[must_use]
    pub fn validate(&self, manifest: &Value) -> Vec<Violation> {
        let mut violations = integers::check(self, manifest);
        let manifest = &self.normalized(manifest);
        violations.extend(metadata::check(manifest.get("metadata")));
        violations.extend(fields::check(&self.schema, manifest));
        if violations
            .iter()
            .all(|violation| violation.kind == ViolationKind::UnknownField)
        {
            violations.extend(self.rules.check(manifest));
        }
        violations
    }

    /// Returns the manifest as the API server stores it: without `status`, without fields that are
    /// null, and with integers that have no fraction. Null entries of lists stay, and are rejected.
    #[must_use]
    pub fn normalized(&self, manifest: &Value) -> Value {
        normalize::normalized(&self.schema, manifest)
    }
}

#[cfg(test)]
mod tests;
