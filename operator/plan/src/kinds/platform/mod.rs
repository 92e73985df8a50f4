//! AppPlatform: one object for each declared component, and the edge for components with routes.

pub(crate) mod certificates;
mod children;
mod component;
mod edge;
mod handover;
mod ingress;
mod jobs;
mod nginx;
mod release_settings;
mod rollout;
mod status;
mod validate;

use jiff::Timestamp;
use orlop_crds::{AppPlatform, AppPlatformStatus, Reason};

use self::{
    edge::DesiredEdge,
    handover::{Handover, routes::Routes},
    jobs::Jobs,
    status::Pending,
    validate::ValidatedPlatform,
};
use crate::{
    Invalid, Kind, ObjectName, Observed, Reconcile, Report, Settings, Writes,
    engine::next_while_starting, kinds::cache, kube::quota, program::job,
};

/// Component name of the edge. No other component may have it.
const EDGE: &str = "edge";

impl Reconcile for AppPlatform {
    type Valid = ValidatedPlatform;

    const FIELD_MANAGER: &'static str = "orlop-appplatform";
    const CHILDREN: &'static [Kind] = &[
        Kind::AppService,
        Kind::BrokerTier,
        Kind::CacheTier,
        Kind::DatabaseTier,
        Kind::WorkerPool,
        Kind::ConfigMap,
        Kind::Secret,
        Kind::Deployment,
        Kind::Service,
        Kind::PodDisruptionBudget,
        Kind::Ingress,
        Kind::PersistentVolumeClaim,
        Kind::CronJob,
        Kind::Job,
    ];

    fn validate(&self, settings: &Settings) -> Result<ValidatedPlatform, Invalid> {
        validate::validate(self, settings)
    }

    /// The certificates of the edge.
    fn secrets(platform: &ValidatedPlatform) -> Vec<String> {
        let edge = platform.edge.as_ref();
        edge.map(certificates::names).unwrap_or_default()
    }

    fn configuration(platform: &ValidatedPlatform, observed: &Observed) -> Vec<ObjectName> {
        let copies = rollout::secret_names(platform, observed).into_iter();
        let copies = copies.map(|name| ObjectName::new(Kind::Secret, &name));
        copies.chain(jobs::claim_names(platform)).collect()
    }

    /// A run that waits for its start may need a claim that a pod of another workload has.
    fn needs_pods_with_claims(_platform: &ValidatedPlatform, observed: &Observed) -> bool {
        let mut jobs = observed.jobs();
        !observed.claims.is_empty() && jobs.any(|it| job::is_suspended(it) && !job::is_finished(it))
    }

    fn refusal(platform: &ValidatedPlatform, observed: &Observed) -> Option<Invalid> {
        release_settings::refusal(platform, observed)
    }

    fn plan(
        platform: &ValidatedPlatform,
        recorded: Option<&AppPlatformStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<AppPlatformStatus> {
        let mut declared = children::objects(platform);
        cache::set_eviction_defaults(&mut declared, observed);
        let handover = Handover {
            platform,
            declared: &declared,
            recorded,
            observed,
        };
        let edge = platform.edge.as_ref();
        let edge =
            edge.map(|it| DesiredEdge::new(platform, it, Routes::new(&handover), observed, now));
        let edge = edge.as_ref();
        let retiring = handover.retiring(|service| edge.is_some_and(|it| it.leads_to(service)));
        let held = handover.held();

        // The edge refers to the components, so they come first.
        let mut objects = declared.clone();
        objects.retain(|object| !held.contains_key(&object.name()));
        objects.extend(edge.into_iter().flat_map(DesiredEdge::objects));
        quota::add_missing_limits(&mut objects, observed);
        // Jobs come last, so that a refused schedule does not stop the other components.
        let jobs = Jobs::new(platform, recorded, observed, now);
        objects.extend(jobs.objects());
        let mut keep = jobs.keep();
        keep.extend(retiring.keys().chain(held.keys()).cloned());
        keep.extend(edge.into_iter().flat_map(|edge| edge.keep(observed)));
        let mut writes = Writes::new(objects, keep, recorded, observed);
        let pending = Pending {
            written: writes.targets(),
            held,
        };
        if !handover.is_recorded(&retiring) {
            // This pass records who needs the old components, and the next one changes the specs.
            writes.list.clear();
        }
        let status = AppPlatformStatus {
            retiring: handover.status(&retiring),
            ..status::status(platform, &jobs, edge, observed, &pending, now)
        };
        let readiness = status::readiness(&status.components);
        let mut readiness = readiness.with_remark(&status::remark(&status, edge));
        if readiness.reason() == Reason::Available {
            readiness = readiness.with_remark(observed.cluster.remark());
        }
        // The components wake the application themselves.
        let edge = status.components.iter().find(|it| it.name == EDGE);
        let edge = edge.and_then(|edge| next_while_starting(edge.reason, now));
        let wakes = [edge, rollout::wake_at(observed, now), jobs.wake_at(now)];
        let wake_at = wakes.into_iter().flatten().min();
        let deadline = status::deadline(platform, &status.components, observed);
        let report = Report::new(status, readiness, writes);
        Report {
            wake_at,
            deadline: deadline.unwrap_or(report.deadline),
            ..report
        }
    }
}
