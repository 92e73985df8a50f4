//! A restore that was interrupted because its DatabaseTier was deleted.
//!
//! The status records the step of a restore, and is deleted with the DatabaseTier. The volumes stay, and may have
//! half of a backup. So the Secret with the keys of the members, which stays too, has a copy of the record from
//! the first change of the data until the end. A DatabaseTier that finds such a copy starts no node, takes it into its status, and
//! goes on from there: it finishes the restore, or brings the earlier data back if the Restore is gone.

use k8s_openapi::api::core::v1::Secret;
use orlop_crds::{
    Fix, Reason, RootCause,
    database_tier::{RestoreRecord, RestoreStep},
};
use serde_json::json;

use super::{ValidatedMongoDb, keys_name, restoring::Stage};
use crate::{Observed, kube::metadata, tier::Tier};

const ANNOTATION: &str = "orlop.dev/unfinished-restore";

/// The text of a record that only the Secret still has.
#[derive(Clone, Copy)]
pub(super) struct Unfinished<'a>(&'a str);

impl<'a> Unfinished<'a> {
    pub(super) fn find(mongodb: &ValidatedMongoDb, observed: &'a Observed) -> Option<Self> {
        let secret = observed.secret(&keys_name(&mongodb.nodes.tier.name))?;
        let copy = metadata::annotation(&secret.metadata, ANNOTATION)?;
        mongodb.recorded.restore.is_none().then_some(Self(copy))
    }

    /// `None` if somebody has damaged the copy. The nodes then stay stopped, because the data may be incomplete.
    pub(super) fn record(self) -> Option<RestoreRecord> {
        serde_json::from_str(self.0).ok()
    }

    pub(super) fn cause(self, tier: &Tier) -> RootCause {
        if self.record().is_some() {
            let detail = "the volumes are from an unfinished restore, which goes on";
            return tier.cause(Reason::Restoring, detail);
        }
        let detail = "the volumes are from an unfinished restore whose record is damaged, so they may have only a \
            part of the backup";
        let secret = keys_name(&tier.name);
        let command = format!("kubectl annotate secret {secret} {ANNOTATION}-");
        let sentence = format!("start the nodes by `{command}`, and restore again");
        tier.cause(Reason::RestoreFailed, detail)
            .with_fix(Fix::run([command], sentence))
    }
}

/// The Secret with the copy that it needs. It is written before the Jobs and the nodes of the same step.
pub(super) fn with_copy(mut secret: Secret, stage: Stage<'_>) -> Secret {
    let copy = match stage {
        Stage::Serving | Stage::Held(_) => return secret,
        Stage::Interrupted(Unfinished(copy)) => copy.to_owned(),
        Stage::Restoring(record) => match record.step {
            RestoreStep::Stopping | RestoreStep::Ended => return secret,
            RestoreStep::Moving
            | RestoreStep::Replacing
            | RestoreStep::Returning
            | RestoreStep::Starting => json!(record).to_string(),
        },
    };
    let annotations = secret.metadata.annotations.get_or_insert_default();
    annotations.insert(ANNOTATION.to_owned(), copy);
    secret
}
