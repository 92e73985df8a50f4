//! No acknowledged write to a MongoDB is lost in faults and changes, and its clients go on by themselves.

mod changes;
mod faults;
mod replay;
mod restores;
mod shards;

use anyhow::Result;
use k8s_openapi::api::core::v1::Pod;
use orlop_suites::{
    DocumentLedger, TestNamespace,
    database::{Database, ready_pods},
    figure, figure_seconds, fixture, with,
};
use serde_json::{Value, json};

const DATABASE: &str = "app-docs";

/// An application whose ledger writes all the time.
struct Run<'a> {
    namespace: &'a TestNamespace,
    app: Value,
    database: Database,
    ledger: DocumentLedger,
}

impl<'a> Run<'a> {
    async fn start(namespace: &'a TestNamespace, members: u8) -> Result<Self> {
        let app = with(
            fixture("ledger-mongodb")?,
            "/spec/databases/0/mongodb/members",
            json!(members),
        )?;
        namespace.start(&app).await?;
        Ok(Self {
            namespace,
            app,
            database: Database::of(namespace, DATABASE),
            ledger: DocumentLedger::of(namespace).await?,
        })
    }

    /// The ready pods of the members.
    async fn members(&self) -> Result<Vec<Pod>> {
        ready_pods(self.namespace, "orlop.dev/owner-kind=DatabaseTier").await
    }

    /// Waits until everything works again, and prints the longest time without a write.
    async fn recovers(&self, members: u8, case: &str) -> Result<()> {
        let first = self.ledger.pause().await?;
        self.database.has_nodes(members).await?;
        let pause = first.max(self.ledger.pause().await?);
        figure_seconds(&format!("documents.{case}.pause"), pause);
        Ok(())
    }

    async fn finish(self, case: &str) -> Result<()> {
        let report = self.ledger.nothing_is_lost().await?;
        figure(
            &format!("documents.{case}.acknowledged"),
            report.acknowledged + report.transfers,
            "writes",
        );
        figure(&format!("documents.{case}.failed"), report.failed, "writes");
        Ok(())
    }
}
