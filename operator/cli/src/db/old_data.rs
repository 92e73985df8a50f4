//! The commands for data that a Restore has replaced on the volume of a database.

use orlop_contract::postgres::DATA_DIR;
use orlop_crds::{
    CommonStatus as _,
    database_tier::{OldData, Postgres},
};
use orlop_plan::DatabaseNames;

use super::Database;
use crate::backups::restore;

/// What a user can do with data that a Restore has replaced, or that a node has set aside.
pub(crate) fn choices(database: &Database, data: &OldData) -> [String; 2] {
    let (command, name) = (database.command("restore"), &data.restore);
    let namespace = &database.report.namespace;
    let deletion = if let Some(claim) = removed_claim(database, data) {
        Some(claim_deletion(database, data, &claim))
    } else if data.is_set_aside() {
        // It has no Restore that could be confirmed.
        let pod = DatabaseNames(database.name()).pod(data.node);
        Some(format!(
            "kubectl exec -n {namespace} {pod} -- rm -r {DATA_DIR}.before.{name}"
        ))
    } else {
        None
    };
    restore::choices(&command, name, deletion)
}

/// The claim with this data, if its standby was removed. No pod can delete the data there.
pub(crate) fn removed_claim(database: &Database, data: &OldData) -> Option<String> {
    let standbys = database.spec.postgres.as_ref()?.standbys;
    let is_removed = i32::from(data.node) > standbys.unwrap_or(Postgres::DEFAULT_STANDBYS);
    is_removed.then(|| DatabaseNames(database.name()).claim(data.node))
}

/// After an undo, a removed standby is the primary until it has handed over, and its claim has the only copy.
pub(crate) fn claim_deletion(database: &Database, data: &OldData, claim: &str) -> String {
    let pod = DatabaseNames(database.name()).pod(data.node);
    let leads = database
        .status
        .primary
        .as_ref()
        .is_some_and(|primary| primary.pod == pod);
    if leads || !database.status.is_ready() {
        return format!("wait until the database is ready without {pod}");
    }
    format!(
        "kubectl delete pvc -n {} {claim}",
        database.report.namespace
    )
}
