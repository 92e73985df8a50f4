//! The tests of `cargo xtask soak database`: failovers, restores and faults of a database.

pub(crate) mod bucket;
mod changes;
mod disasters;
mod failovers;
mod faults;
mod machines;
mod reads;
pub(crate) mod restores;

use anyhow::Result;
use orlop_suites::{
    TestNamespace,
    database::{Database, Ledger},
    fixture,
};
use serde_json::{Value, json};

/// Manifest of a small database.
fn manifest(name: &str, standbys: u8, backup: Option<Value>) -> Result<Value> {
    let mut manifest = fixture("database")?;
    manifest["metadata"]["name"] = json!(name);
    manifest["spec"]["postgres"]["standbys"] = json!(standbys);
    if let Some(backup) = backup {
        manifest["spec"]["backup"] = backup;
    }
    Ok(manifest)
}

/// Manifest of the Backup `manual`.
fn backup() -> Value {
    json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "Backup",
        "metadata": {"name": "manual"}, "spec": {"database": "database"},
    })
}

/// Starts a database with the name `database`, and writes its first rows.
async fn start(namespace: &TestNamespace, manifest: &Value) -> Result<(Database, Ledger)> {
    namespace.start(manifest).await?;
    let database = Database::of(namespace, "database");
    let ledger = Ledger::create(&database.connect("uri").await?).await?;
    Ok((database, ledger))
}
