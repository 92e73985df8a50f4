//! Observed state of a service's revisions, for the release machine.

use orlop_crds::PruneRecord;

use super::{build, checks, migration, pod, validate::ValidatedService, verification};
use crate::{
    Observed,
    diagnosis::{self, Cause},
    program::{revision::pods_of, revision_template::Template},
    quota::QuotaHeadroom,
    release::{self, Observation},
};

pub(super) fn observe(
    service: &ValidatedService,
    observed: &Observed,
    pruning: &[PruneRecord],
) -> Observation {
    let selected = build::selected(service, observed);
    Observation {
        verification: verification::outcome(service, observed, selected.as_ref()),
        selected,
        revisions: release::revision_states(&service.name, observed, pruning),
        migrations: migration::observe(service, observed),
        checks_before: checks::before_switch(service, observed),
        checks_after: checks::after_switch(service, observed),
        quota_headroom: quota_headroom(service, observed),
        obstacle: obstacle(service, observed).map(|cause| cause.message),
        claim_out_of_reach: service.mounter().claim_out_of_reach(observed),
    }
}

fn obstacle(service: &ValidatedService, observed: &Observed) -> Option<Cause> {
    let statuses = pods_of(observed, &service.revision).filter_map(|pod| pod.status.as_ref());
    let mut containers = statuses.flat_map(|status| status.container_statuses.iter().flatten());
    let refusal = containers.find_map(diagnosis::refused_types);
    refusal.or_else(|| service.exclusive.in_use(observed))
}

fn quota_headroom(service: &ValidatedService, observed: &Observed) -> QuotaHeadroom {
    if observed.quotas.is_empty() {
        return QuotaHeadroom::default();
    }
    let name = build::revision_name(&service.name, &service.revision);
    let stored = Template::kept(&name, observed).map(|template| template.pod);
    let template = stored.unwrap_or_else(|| pod::template(service));
    QuotaHeadroom::of(&observed.quotas, &template)
}
