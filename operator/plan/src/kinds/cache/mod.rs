//! CacheTier: Valkey behind a proxy that presents it as one plain server. Each node is a StatefulSet
//! with one pod.
//!
//! The two modes have the same objects and the same status, and a state machine each: [`machine`] for
//! a Valkey Cluster of `shards x (1 + replicasPerShard)` nodes, and [`replicated`] for one primary with
//! replicas. `external` has no nodes.

mod build;
pub mod cause;
mod cluster_view;
mod config;
mod conflicts;
mod eviction;
mod external;
mod failover;
mod flows;
mod formation;
mod helpers;
mod jobs;
mod kept_volumes;
pub mod machine;
pub mod placement;
mod progress;
mod proxy;
pub mod replicated;
mod resizing;
mod sentinels;
mod sizes;
mod status;
mod tls;
mod validate;
mod verification;
mod workloads;
mod zones;

use jiff::Timestamp;
use orlop_crds::{CacheTier, CacheTierStatus, Reason, RootCause, environment::Rules};

pub use action::Action;
pub use cause::CacheCause;
pub use jobs::primary_pod;
pub use machine::{Step, is_still_due, step};
pub use proxy::proxy_selector;
pub use reading::CacheReading;
pub use shape::{Formation, Promotion, Shape, Size, ZoneRule};

pub use crate::{
    kube::restarts::Restarts,
    protocols::valkey::{action, moves, reading, shape, slots},
};

use self::{
    build::CacheCredentials,
    progress::Progress,
    status::View,
    tls::Certificate,
    validate::{Hosting, ValidatedCache},
};
pub(crate) use self::{
    conflicts::warning, eviction::set_eviction_defaults, jobs::check_for_jobs,
    validate::NAME_CHARS_MAX,
};
use crate::{
    BrokenRule, Invalid, Kind, Needs, ObjectName, Observed, Readiness, Reconcile, Report, Settings,
    Sources, Writes,
    engine::{present_reason, remedy, rules, soon},
    tier::{self, restarts},
};

/// Annotation on a CacheTier that asks for one failover. Its value is `<pod>@<epoch>`: the pod of a
/// replica, and the epoch of its primary.
pub const FAILOVER_ANNOTATION: &str = "orlop.dev/failover";

impl Reconcile for CacheTier {
    type Valid = Hosting;

    const FIELD_MANAGER: &'static str = "orlop-cachetier";
    const CHILDREN: &'static [Kind] = &[
        Kind::ConfigMap,
        Kind::Deployment,
        Kind::PodDisruptionBudget,
        Kind::Secret,
        Kind::Service,
        Kind::StatefulSet,
    ];

    fn validate(&self, settings: &Settings) -> Result<Hosting, Invalid> {
        validate::validate(self, settings)
    }

    fn unwatched(cache: &Hosting, observed: &Observed) -> Vec<ObjectName> {
        match cache {
            Hosting::Own(cache) => [
                ObjectName::secrets(build::secrets(cache)),
                ObjectName::secrets(tls::secrets(cache.proxy.as_ref())),
                workloads::claims(cache, observed),
            ]
            .concat(),
            Hosting::External(cache) => ObjectName::secrets(external::secrets(cache)),
        }
    }

    fn needs(cache: &Hosting, observed: &Observed) -> Needs {
        let mut sources = Sources::default();
        match cache {
            Hosting::Own(cache) if cache.is_replicated() => {
                sources.replicated = progress::replicated_source(cache, observed);
                return sources.into();
            }
            Hosting::Own(cache) => sources.valkey = progress::source(cache, observed),
            Hosting::External(_) => (),
        }
        sources.cache_proxies = proxy::source(observed);
        sources.into()
    }

    fn refusal(cache: &Hosting, observed: &Observed) -> Option<Invalid> {
        match cache {
            Hosting::Own(cache) => zones::refusal(cache, observed),
            Hosting::External(_) => None,
        }
    }

    fn broken_rules(&self, _: &Hosting, rules: &Rules, _: &Observed) -> Vec<BrokenRule> {
        rules::broken_rules(&self.clone().into(), rules)
    }

    fn field(&self, setting: &str, cause: &RootCause) -> Option<String> {
        let name = self.metadata.name.as_deref()?;
        let blames = |role: &str| cause.object == format!("{}/{name}-{role}", Kind::Deployment);
        if let Some(field) = remedy::of_all_pods("spec", setting) {
            return Some(field);
        }
        if blames(proxy::ROLE) {
            return remedy::within("spec.proxy", &["image", "replicas", "resources"], setting);
        }
        if blames(sentinels::ROLE) {
            return remedy::within("spec.valkey", &["image"], setting);
        }
        let own = ["memory", "replicasPerShard", "shards"];
        let field = tier::field("spec.valkey", setting)
            .or_else(|| remedy::within("spec.valkey", &own, setting));
        field.filter(|_| self.spec.external.is_none())
    }

    fn plan(
        cache: &Hosting,
        recorded: Option<&CacheTierStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<CacheTierStatus> {
        let mut report = match cache {
            Hosting::Own(cache) => {
                let mut report = plan(&zones::fitted(cache, observed), recorded, observed, now);
                report.status.volumes =
                    tier::report_losses(&mut report, &cache.tier, &cache.volumes, observed, now);
                report
            }
            Hosting::External(cache) => external::plan(cache, recorded, observed, now),
        };
        report.status.flows = flows::of(cache, observed);
        report
    }
}

fn plan(
    cache: &ValidatedCache,
    recorded: Option<&CacheTierStatus>,
    observed: &Observed,
    now: Timestamp,
) -> Report<CacheTierStatus> {
    if let Some(cause) = kept_volumes::other_mode(cache, observed) {
        let report = Report::new(
            CacheTierStatus::default(),
            Readiness::from(cause),
            Writes::default(),
        );
        return Report {
            wake_at: Some(soon(now)),
            ..report
        };
    }
    let credentials = CacheCredentials::of(cache, observed);
    let certificate = Certificate::of(cache.proxy.as_ref(), observed, now);
    let nodes = workloads::to_create(cache, recorded, observed);
    let cache = &build::keep_rendering(cache, &credentials, &nodes, observed);
    let objects = build::objects(cache, (&credentials, &certificate), &nodes, observed);
    let writes = |may_remove| {
        let keep = workloads::to_keep(cache, may_remove, observed);
        Writes::new(objects.clone(), keep, recorded, observed)
    };
    let without_removals = writes(false);
    let stopping = observed
        .pods
        .iter()
        .filter(|it| it.metadata.deletion_timestamp.is_some());
    let stopping = stopping.filter_map(|pod| pod.metadata.name.clone());
    let shape = Shape {
        restarts: restarts::of(&without_removals, observed),
        stopping: stopping.collect(),
        outdated_volumes: kept_volumes::outdated(observed),
        ..cache.shape.clone()
    };

    let progress = Progress::of(cache, &shape, observed, now);
    let step = progress.as_ref().map(|progress| &progress.step);
    let has_more_nodes = observed.stateful_sets().count() > nodes.len();
    let may_remove = has_more_nodes && step.is_some_and(|step| step.may_remove);
    let mut writes = if may_remove {
        writes(true)
    } else {
        without_removals
    };
    let restart = step.and_then(|step| step.restart.as_deref());
    restarts::delay(&mut writes, restart, observed);
    // First, because a claim is no longer read when its StatefulSet is gone.
    writes.list.splice(
        ..0,
        kept_volumes::marks(cache, progress.as_ref(), may_remove, observed),
    );
    writes
        .list
        .extend(cache.volumes.writes(&cache.tier, observed));

    let view = View {
        cache,
        certificate: &certificate,
        observed,
        is_pending: !writes.list.is_empty() || has_more_nodes,
        has_outdated_pods: !shape.restarts.outdated.is_empty(),
        progress: progress.as_ref(),
        conflicts: conflicts::of(recorded, observed, now),
        now,
    };
    let readiness = view.readiness(recorded);
    let reason = present_reason(readiness.as_ref(), recorded);
    Report {
        actions: step.map_or_default(|step| step.actions.clone()),
        wake_at: reason
            .filter(|reason| *reason != Reason::Available)
            .map(|_| soon(now)),
        ..Report::new(view.status(recorded), readiness, writes)
    }
}
