//! The small database with which the long tests of PostgreSQL begin.

use anyhow::Result;
use serde_json::{Value, json};

use super::{Database, Ledger};
use crate::{TestNamespace, fixture};

/// Adds about 10 MB to a table, and as much to the log.
pub const FILL: &str = "create table if not exists filler (text text); \
    insert into filler select repeat(md5(random()::text), 30) from generate_series(1, 10000)";

/// Manifest of a small database.
pub fn manifest(name: &str, standbys: u8, backup: Option<Value>) -> Result<Value> {
    let mut manifest = fixture("database")?;
    manifest["metadata"]["name"] = json!(name);
    manifest["spec"]["postgres"]["standbys"] = json!(standbys);
    if let Some(backup) = backup {
        manifest["spec"]["backup"] = backup;
    }
    Ok(manifest)
}

/// Manifest of the Backup `manual`.
#[must_use]
pub fn backup() -> Value {
    json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "Backup",
        "metadata": {"name": "manual"}, "spec": {"database": "database"},
    })
}

/// Starts a database with the name `database`, and writes its first rows.
pub async fn start(namespace: &TestNamespace, manifest: &Value) -> Result<(Database, Ledger)> {
    namespace.start(manifest).await?;
    let database = Database::of(namespace, "database");
    let ledger = Ledger::create(&database.connect("uri").await?).await?;
    Ok((database, ledger))
}
