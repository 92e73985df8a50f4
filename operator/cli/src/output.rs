//! Writes results to standard output.

use std::io::{ErrorKind, Write as _};

use anyhow::Context as _;
use serde::Serialize;
use serde_json::json;

use crate::args::Format;

pub(crate) fn print(text: &str) -> anyhow::Result<()> {
    let written = std::io::stdout().lock().write_all(text.as_bytes());
    written.context("failed to write to standard output")
}

/// Whether the error only means that a reader such as `head` has all that it wants.
pub(crate) fn is_closed(error: &anyhow::Error) -> bool {
    error
        .downcast_ref::<std::io::Error>()
        .is_some_and(|error| error.kind() == ErrorKind::BrokenPipe)
}

pub(crate) fn print_value(value: &impl Serialize, format: Format) -> anyhow::Result<()> {
    print(&match format {
        Format::Yaml => serde_saphyr::to_string(value)?,
        Format::Json => serde_json::to_string_pretty(value)? + "\n",
    })
}

/// Prints Kubernetes objects: documents in YAML, a List in JSON.
pub(crate) fn print_objects<T: Serialize>(objects: &[T], format: Format) -> anyhow::Result<()> {
    match format {
        Format::Yaml => {
            let documents = objects
                .iter()
                .map(|object| Ok(format!("---\n{}", serde_saphyr::to_string(object)?)))
                .collect::<anyhow::Result<String>>()?;
            print(&documents)
        }
        Format::Json => {
            let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
            print_value(&list, format)
        }
    }
}
