//! Parsed documents: the persisted ones, and those that clients have sent recently.

use std::{
    collections::HashMap,
    sync::{Arc, PoisonError, RwLock},
};

use apollo_compiler::{
    ExecutableDocument, Schema,
    parser::Parser,
    validation::{DiagnosticList, Valid},
};
use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::Errors;
use crate::problem::Problem;

/// Maximum number of tokens of a document, with white space. Large pages need a few thousand.
const TOKENS_MAX: usize = 20_000;
/// Maximum nesting of selections and values in the text.
const NESTING_MAX: usize = 64;
/// Maximum size of the texts of the recent documents. Parsed, they need about fifty times as much.
const RECENT_BYTES_MAX: usize = 512 << 10;
/// Maximum number of reported mistakes of one document.
const ERRORS_MAX: usize = 10;

pub(super) type Document = Arc<Valid<ExecutableDocument>>;

/// Documents by their SHA-256 in hexadecimal digits.
#[derive(Debug, Default)]
pub(super) struct Documents {
    /// If there are any, no others are accepted.
    persisted: HashMap<String, Document>,
    /// With the size of their texts.
    recent: RwLock<(HashMap<String, Document>, usize)>,
}

impl Documents {
    /// # Errors
    /// If a text does not fit the schema.
    pub(super) fn new(schema: &Valid<Schema>, persisted: &[String]) -> anyhow::Result<Self> {
        let mut documents = Self::default();
        for (at, text) in persisted.iter().enumerate() {
            let document = parse(schema, text).map_err(|errors| {
                anyhow::anyhow!(
                    "graphql.persistedQueries[{at}] is not valid: {}",
                    errors.entries[0]["message"]
                )
            })?;
            // YAML adds a line break to a block of text.
            for text in [text, text.trim()] {
                documents
                    .persisted
                    .insert(hash(text), Arc::clone(&document));
            }
        }
        Ok(documents)
    }

    /// Finds or parses a document. A client that sends only a hash repeats its request with the text
    /// if the hash is not known (Apollo's automatic persisted queries).
    pub(super) fn get(
        &self,
        schema: &Valid<Schema>,
        text: Option<&str>,
        named: Option<&str>,
    ) -> Result<Document, Errors> {
        let hash = text.map_or_else(|| named.unwrap_or_default().to_owned(), hash);
        if named.is_some_and(|named| named != hash) {
            return Err(Problem::bad_request(
                "hash-differs",
                "`sha256Hash` is not the hash of `query`.",
            )
            .into());
        }
        if !self.persisted.is_empty() {
            let unknown = || {
                Problem::bad_request(
                    "not-persisted",
                    "The document is not in `graphql.persistedQueries`.",
                )
            };
            return Ok(self.persisted.get(&hash).cloned().ok_or_else(unknown)?);
        }
        if let Some(document) = self
            .recent
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .0
            .get(&hash)
        {
            return Ok(Arc::clone(document));
        }
        // Clients compare this message.
        let unknown =
            || Problem::bad_request("persisted-query-not-found", "PersistedQueryNotFound");
        let text = text.ok_or_else(unknown)?;
        let document = parse(schema, text)?;
        let (documents, bytes) = &mut *self.recent.write().unwrap_or_else(PoisonError::into_inner);
        if *bytes + text.len() > RECENT_BYTES_MAX {
            (*documents, *bytes) = (HashMap::new(), 0);
        }
        *bytes += text.len();
        documents.insert(hash, Arc::clone(&document));
        Ok(document)
    }
}

fn hash(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}

fn parse(schema: &Valid<Schema>, text: &str) -> Result<Document, Errors> {
    let mut parser = Parser::new()
        .token_limit(TOKENS_MAX)
        .recursion_limit(NESTING_MAX);
    let syntax = parser.parse_ast(text, "query");
    let syntax = syntax.map_err(|it| errors(&it.errors, "GRAPHQL_PARSE_FAILED"))?;
    let document = syntax.to_executable_validate(schema);
    Ok(Arc::new(document.map_err(|it| {
        errors(&it.errors, "GRAPHQL_VALIDATION_FAILED")
    })?))
}

fn errors(found: &DiagnosticList, code: &str) -> Errors {
    let entries = found.iter().take(ERRORS_MAX).map(|diagnostic| {
        let mut entry = json!(diagnostic.to_json());
        entry["extensions"] = json!({"code": code});
        entry
    });
    Errors::of_request(entries.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_persisted_query_that_does_not_fit_the_schema_is_named() {
        let schema = Schema::parse_and_validate("type Query { a: Int }", "schema").unwrap();
        let error = Documents::new(&schema, &["{ a }".into(), "{ colour }".into()]).unwrap_err();
        let error = error.to_string();
        assert!(
            error.contains("persistedQueries[1]") && error.contains("colour"),
            "{error}"
        );
    }
}
