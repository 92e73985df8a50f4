//! Manifests of examples and fixtures.

use anyhow::{Context as _, Result, bail};
use serde_json::Value;

/// Documents of a YAML file. The path is absolute or relative to the workspace's root.
///
/// # Errors
/// When the file cannot be read or is not YAML.
pub fn documents(path: &str) -> Result<Vec<Value>> {
    let file = crate::repository(path);
    let text = std::fs::read_to_string(&file)
        .with_context(|| format!("failed to read {}", file.display()))?;
    serde_saphyr::from_multiple(&text).with_context(|| format!("{path} is not YAML"))
}

/// Last document of a YAML file.
///
/// # Errors
/// When the file cannot be read, is not YAML or is empty.
pub fn document(path: &str) -> Result<Value> {
    let last = documents(path)?.pop();
    last.with_context(|| format!("{path} is empty"))
}

/// Manifest in `e2e/suites/fixtures`.
///
/// # Errors
/// As [`document`].
pub fn fixture(name: &str) -> Result<Value> {
    document(&format!("e2e/suites/fixtures/{name}.yaml"))
}

/// Sets the value at a JSON pointer. The parent of the value must exist.
///
/// # Errors
/// When the parent does not exist.
pub fn with(mut object: Value, pointer: &str, value: Value) -> Result<Value> {
    let (parent, field) = pointer
        .rsplit_once('/')
        .context("a pointer begins with '/'")?;
    let missing = || format!("{parent} is not in the object");
    match object.pointer_mut(parent).with_context(missing)? {
        Value::Object(fields) => {
            fields.insert(field.to_owned(), value);
        }
        Value::Array(items) => {
            let item = items.get_mut(field.parse::<usize>()?);
            *item.with_context(missing)? = value;
        }
        _ => bail!(missing()),
    }
    Ok(object)
}
