//! AppPlatform: one object for each declared component, and the edge for components with routes.

mod api_schemas;
mod children;
mod component;
mod defaults;
mod flows;
mod handover;
mod host_names;
mod jobs;
mod migrations;
mod release_settings;
mod routers;
mod secrets;
mod shared_volumes;
mod status;
mod validate;

use jiff::Timestamp;
use orlop_crds::{
    AppPlatform, AppPlatformStatus, Reason,
    environment::{InheritedValue, Rules},
};
use serde_json::json;

use self::{
    handover::{Handover, routes},
    jobs::Jobs,
    secrets::Secrets,
    shared_volumes::Volumes,
    status::Pending,
    validate::ValidatedPlatform,
};
use crate::{
    BrokenRule, Invalid, Kind, Needs, Object, ObjectName, Observed, Reconcile, Report, Settings,
    Sources, Writes,
    engine::{next_while_starting, rules, soon},
    isolation::enforcement,
    kinds::{
        cache,
        edge::{DesiredEdge, certificates, rollout},
    },
    names::EDGE,
    program::job,
    quota,
};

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
        Kind::NetworkPolicy,
    ];

    fn validate(&self, settings: &Settings) -> Result<ValidatedPlatform, Invalid> {
        validate::validate(self, settings)
    }

    fn unwatched(platform: &ValidatedPlatform, observed: &Observed) -> Vec<ObjectName> {
        let declared = platform.edge.iter().flat_map(certificates::names);
        let copies = rollout::secret_names(&platform.application, observed);
        let mut all = ObjectName::secrets(declared.chain(copies));
        all.extend(jobs::claim_names(platform));
        all.extend(shared_volumes::to_read(platform, observed));
        all.extend(secrets::to_read(platform));
        all
    }

    fn needs(platform: &ValidatedPlatform, observed: &Observed) -> Needs {
        let mut jobs = observed.jobs();
        let job_waits = jobs.any(|job| job::is_suspended(job) && !job::is_finished(job));
        let mut removed = platform.removed_volumes.iter();
        Needs {
            pods_with_claims: job_waits && !observed.claims.is_empty()
                || removed.any(|volume| volume.needs_pods(observed)),
            sources: Sources {
                denied_port: flows::scope(platform)
                    .and_then(|it| enforcement::source(it, observed)),
                agents: shared_volumes::backup_servers(platform, observed),
                ..Sources::default()
            },
            certificate: None,
        }
    }

    fn refusal(platform: &ValidatedPlatform, observed: &Observed) -> Option<Invalid> {
        let of_volume = platform
            .volumes
            .iter()
            .find_map(|volume| volume.refusal(observed));
        release_settings::refusal(platform, observed)
            .or(of_volume)
            .or_else(|| api_schemas::unclear_rename(platform, observed))
    }

    /// A Backup expires when the range of the store begins after it.
    fn has_news_for_readers(&self, before: &Self) -> bool {
        let oldest = |application: &Self| -> Vec<_> {
            let volumes = application.status.iter().flat_map(|status| &status.volumes);
            volumes
                .filter_map(|volume| Some(volume.backup.as_ref()?.reachable_from.0))
                .collect()
        };
        oldest(self) != oldest(before)
    }

    fn needs_neighbours(&self) -> bool {
        self.spec.isolated
    }

    fn broken_rules(
        &self,
        platform: &ValidatedPlatform,
        rules: &Rules,
        observed: &Observed,
    ) -> Vec<BrokenRule> {
        let (components, _) = components(platform, observed);
        let of_components = components
            .iter()
            .flat_map(|it| rules::broken_rules(it, rules));
        let name = ObjectName::new(Kind::AppPlatform, &platform.application.name);
        let of_jobs = platform
            .spec
            .jobs
            .iter()
            .enumerate()
            .flat_map(|(index, job)| {
                let (subject, path) = (
                    format!("the job '{}'", job.name),
                    format!("spec.jobs[{index}]"),
                );
                rules::foreign_images(&name, &subject, (&path, &json!(job)), rules)
            });
        let volumes = platform.spec.volumes.iter().enumerate();
        let of_volumes = volumes
            .filter(|(_, volume)| volume.backup.is_none())
            .filter_map(|(index, volume)| {
                let subject = format!("the volume '{}'", volume.name);
                rules::missing_backup(&name, &subject, &format!("spec.volumes[{index}]"), rules)
            });
        of_components.chain(of_jobs).chain(of_volumes).collect()
    }

    fn plan(
        platform: &ValidatedPlatform,
        recorded: Option<&AppPlatformStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<AppPlatformStatus> {
        let (declared, effective) = components(platform, observed);
        let handover = Handover {
            platform,
            declared: &declared,
            recorded,
            observed,
        };
        let edge = platform.edge.as_ref().map(|edge| {
            let routes = routes::served(&handover);
            DesiredEdge::new(&platform.application, edge, routes, observed, now)
        });
        let edge = edge.as_ref();
        let retiring = handover.retiring(|service| edge.is_some_and(|it| it.leads_to(service)));
        let unmigrated = migrations::Waiting::new(&handover);
        let mut held = handover.held();

        let volumes = Volumes::new(platform, observed, now);
        let flows = flows::of(platform, edge, &volumes, observed);
        let isolation = flows::isolation(platform, &flows, recorded, observed);

        // No pod starts without its policies, secrets and claims, or while a host name leads to another application.
        // The edge refers to the components, so it follows them.
        let secrets = Secrets::new(platform, recorded, observed);
        let hosts = host_names::objects(&handover);
        let policies = isolation.iter().flat_map(|it| &it.policies);
        let first = policies.chain(&secrets.objects).chain(&hosts);
        let first = first.chain(&volumes.claims).cloned();
        let mut objects: Vec<_> = first.chain(declared.clone()).collect();
        objects.retain(|object| !held.contains_key(&object.name()));
        unmigrated.hold_back(&mut objects);
        held.extend(unmigrated.reasons());
        objects.extend(edge.into_iter().flat_map(DesiredEdge::objects));
        quota::add_missing_limits(&mut objects, observed);
        // Jobs come last, so that a refused schedule does not stop the other components.
        let jobs = Jobs::new(platform, &unmigrated.leaders, recorded, observed, now);
        objects.extend(jobs.objects());
        let mut keep = jobs.keep();
        keep.extend(volumes.complete(&mut objects));
        // A Secret that lacks its value is not among the objects, and must not be deleted.
        keep.extend(secrets::to_read(platform));
        keep.extend(handover.removed_names_in_use());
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
            flows,
            effective,
            isolation_untested: isolation
                .as_ref()
                .is_some_and(|isolation| isolation.is_untested),
            ..status::status(platform, &jobs, edge, observed, &pending, now)
        };
        let mut report = report(platform, (status, writes), secrets, edge, observed, now);
        report.wake_at = report.wake_at.into_iter().chain(jobs.wake_at(now)).min();
        volumes.report(&mut report, now);
        match isolation {
            Some(isolation) => isolation.report(report, now),
            None => report,
        }
    }
}

/// The objects of the components with all defaults, and the values that an Environment has given them.
fn components(
    platform: &ValidatedPlatform,
    observed: &Observed,
) -> (Vec<Object>, Vec<InheritedValue>) {
    let mut objects = children::objects(platform);
    cache::set_eviction_defaults(&mut objects, observed);
    routers::release_clients(&mut objects, observed);
    let inherited = defaults::inherit(&mut objects, observed);
    (objects, inherited)
}

fn report(
    platform: &ValidatedPlatform,
    (mut status, writes): (AppPlatformStatus, Writes),
    secrets: Secrets,
    edge: Option<&DesiredEdge<'_>>,
    observed: &Observed,
    now: Timestamp,
) -> Report<AppPlatformStatus> {
    status.secrets = secrets.records;
    // A lost secret is also the cause of the components that wait for it.
    let lost = secrets.problems.into_iter().next();
    let readiness = lost.map_or_else(|| status::readiness(&status.components), Into::into);
    let readiness = readiness.with_remark(&secrets.remarks.concat());
    let mut readiness = readiness.with_remark(&status::remark(&status, edge));
    if readiness.reason() == Reason::Available {
        readiness = readiness.with_remark(observed.cluster.remark());
    }
    // The components wake the application themselves.
    let edge = status.components.iter().find(|it| it.name == EDGE);
    let edge = edge.and_then(|edge| next_while_starting(edge.reason, now));
    let wake_at = edge
        .into_iter()
        .chain(rollout::wake_at(observed, now))
        .chain(secrets.is_incomplete.then(|| soon(now)))
        .min();
    let deadline = status::deadline(platform, &status.components, observed);
    let report = Report::new(status, readiness, writes);
    Report {
        wake_at,
        deadline: deadline.unwrap_or(report.deadline),
        ..report
    }
}
