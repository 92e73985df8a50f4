//! Observed state of a pool's revisions, for the release machine.

use orlop_crds::PruneRecord;

use super::{Declared, validate::ValidatedPool};
use crate::{
    Observed,
    quota::QuotaHeadroom,
    release::{self, CheckOutcome, Migrations, Observation, Verification},
};

/// The selected revision is the one that takes the jobs: the only one with workers, or the active
/// one while no revision has workers.
pub(super) fn observe(
    pool: &ValidatedPool,
    declared: &Declared,
    observed: &Observed,
    pruning: &[PruneRecord],
    quota_headroom: QuotaHeadroom,
) -> Observation {
    let revisions = release::revision_states(&pool.identity.name, observed, pruning);
    let mut working = revisions
        .iter()
        .filter(|(_, state)| state.replicas.is_some_and(|replicas| replicas > 0))
        .map(|(revision, _)| revision.clone());
    let selected = match (working.next(), working.next()) {
        (None, _) => release::active(&pool.record),
        (one, None) => one,
        (Some(_), Some(_)) => None,
    };
    Observation {
        selected,
        revisions,
        migrations: Migrations::default(),
        // No Service selects workers, so there is nothing to verify.
        verification: Verification::Answered,
        checks_before: CheckOutcome::Passed,
        checks_after: CheckOutcome::Passed,
        quota_headroom,
        obstacle: declared.exclusive.in_use(observed).map(|it| it.message),
        claim_out_of_reach: pool.mounter().claim_out_of_reach(observed),
    }
}
