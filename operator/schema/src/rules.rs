//! Evaluates the rules between fields, which are written in CEL.

use std::{fmt, sync::OnceLock};

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::JSONSchemaProps;
use kube_cel::{CompiledSchema, Validator, compile_schema};
use serde_json::Value;

use super::{Violation, ViolationKind, references::with_missing_names};

/// The rules of one kind. They are compiled when they are first used.
pub(super) struct Rules {
    root: JSONSchemaProps,
    compiled: OnceLock<CompiledSchema>,
    validator: Validator,
}

impl Rules {
    pub(super) fn of(root: &JSONSchemaProps) -> Self {
        Self {
            root: root.clone(),
            compiled: OnceLock::new(),
            validator: Validator::new(),
        }
    }

    /// Evaluates the rules for a new object. Rules about a change do not apply.
    pub(super) fn check(&self, manifest: &Value) -> Vec<Violation> {
        self.violations(manifest, None)
    }

    /// As [`Self::check`], for an update of the object `before`.
    #[cfg(test)]
    pub(super) fn check_change(&self, manifest: &Value, before: &Value) -> Vec<Violation> {
        self.violations(manifest, Some(before))
    }

    fn violations(&self, manifest: &Value, before: Option<&Value>) -> Vec<Violation> {
        let result = self
            .validator
            .validate_compiled(self.compiled(), manifest, before);
        result
            .err()
            .into_iter()
            .flatten()
            .map(|error| Violation {
                // The only metadata that rules of the root can read is the name.
                field: match error.field_path.as_str() {
                    "" => "metadata.name".to_owned(),
                    path => path.to_owned(),
                },
                message: with_missing_names(error.message, &error.field_path, manifest),
                kind: if error.rule.contains("oldSelf") {
                    ViolationKind::NewObject
                } else {
                    ViolationKind::Invalid
                },
            })
            .collect()
    }

    /// A rule that does not compile rejects every manifest. A test compiles all rules.
    #[expect(
        clippy::expect_used,
        reason = "a definition is plain data: it came from JSON and can be written as JSON"
    )]
    pub(super) fn compiled(&self) -> &CompiledSchema {
        self.compiled.get_or_init(|| {
            let text = serde_json::to_string(&self.root).expect("schema is plain data");
            // In a rule with `optionalOldSelf`, `oldSelf` is an optional value for the API server.
            // This library passes the plain value, or null.
            let text = text.replace("oldSelf.hasValue()", "(oldSelf != null)");
            compile_schema(&serde_json::from_str(&text).expect("schema is plain data"))
        })
    }
}

impl fmt::Debug for Rules {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Rules").finish_non_exhaustive()
    }
}
