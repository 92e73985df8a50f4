//! Which nodes may run at each step of a restore. `restoring.rs` has the steps.

use orlop_crds::{
    Restore,
    database_tier::{RestoreRecord, RestoreStep},
};

use super::{pass::Pass, patroni};
use crate::kinds::database::lasting_records;

/// What the recorded step allows.
#[derive(Clone, Copy, Debug)]
pub(super) enum Stage<'a> {
    Serving,
    /// A new database waits for its Restore, so that no client sees it empty.
    Held(&'a Restore),
    /// One node runs alone.
    Alone(&'a RestoreRecord),
    /// No node runs.
    Stopped(&'a RestoreRecord),
}

impl<'a> Stage<'a> {
    pub(super) fn of(pass: Pass<'a>) -> Self {
        let recorded = &pass.postgres.recorded;
        match recorded
            .restore
            .as_ref()
            .map(|record| (record, record.step))
        {
            // Only a MongoDB records the first and the last of these.
            Some((
                record,
                RestoreStep::Moving | RestoreStep::Replacing | RestoreStep::Returning,
            )) => Self::Stopped(record),
            // A new database must not start for the moment before it is stopped.
            Some((record, RestoreStep::Stopping)) if pass.pod(record.node).is_none() => {
                Self::Stopped(record)
            }
            Some((record, RestoreStep::Starting)) if patroni::is_older_than(pass, &record.uid) => {
                Self::Stopped(record)
            }
            Some((record, RestoreStep::Stopping | RestoreStep::Starting)) => Self::Alone(record),
            Some((_, RestoreStep::Ended)) | None => {
                let keys = pass.names().keys();
                lasting_records::awaited_restore(pass.tier, &keys, recorded, pass.observed)
                    .filter(|_| !pass.is_ready(0))
                    .map_or(Self::Serving, Self::Held)
            }
        }
    }

    pub(super) const fn record(self) -> Option<&'a RestoreRecord> {
        match self {
            Self::Alone(record) | Self::Stopped(record) => Some(record),
            Self::Serving | Self::Held(_) => None,
        }
    }

    /// The node whose data is replaced.
    pub(super) fn node(self) -> Option<u8> {
        self.record().map(|record| record.node)
    }

    /// The nodes that may run. `None` for all.
    pub(super) fn running(self) -> Option<Vec<u8>> {
        match self {
            Self::Serving => None,
            Self::Alone(record) => Some(vec![record.node]),
            Self::Held(_) | Self::Stopped(_) => Some(Vec::new()),
        }
    }
}
