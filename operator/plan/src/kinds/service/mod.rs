//! AppService: one Deployment for each revision, and a Service that selects exactly one of them.

mod api;
mod assets;
mod build;
mod checks;
mod first_start;
mod flows;
mod job_checks;
mod migration;
mod observation;
mod pod;
mod renames;
mod scale;
mod single_instance;
mod status;
mod validate;
mod verification;
mod without_port;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use orlop_crds::{
    AppService, AppServiceStatus, CommonStatus as _, RootCause, environment::Rules,
    release::ReleaseRecord,
};

use self::{
    status::View,
    validate::{ValidatedService, Workload},
};
use crate::{
    BrokenRule, Invalid, Kind, Needs, Object, ObjectName, Observed, Reconcile, Report, Settings,
    Sources, Writes,
    engine::{is_unwatched, next_while_starting, remedy, rules, soon},
    program::{
        bindings, configuration,
        revision::Revision,
        revision_template::{self, Template},
    },
    quota,
    release::{self, Decision, DesiredRelease},
};

impl Reconcile for AppService {
    type Valid = ValidatedService;

    const FIELD_MANAGER: &'static str = "orlop-appservice";
    const CHILDREN: &'static [Kind] = &[
        Kind::ConfigMap,
        Kind::Secret,
        Kind::PersistentVolumeClaim,
        Kind::ControllerRevision,
        Kind::Deployment,
        Kind::Service,
        Kind::PodDisruptionBudget,
        Kind::HorizontalPodAutoscaler,
        Kind::Job,
    ];

    fn validate(&self, settings: &Settings) -> Result<ValidatedService, Invalid> {
        validate::validate(self, settings)
    }

    fn references(service: &ValidatedService) -> Vec<ObjectName> {
        bindings::targets(&service.spec)
            .map(bindings::object_name)
            .collect()
    }

    fn unwatched(service: &ValidatedService, observed: &Observed) -> Vec<ObjectName> {
        let mut names = service
            .sources
            .to_read(&service.name, &service.record, observed);
        names.extend(service.mounter().claim_names(observed));
        names
    }

    fn needs(service: &ValidatedService, observed: &Observed) -> Needs {
        let has_pods = service.spec.template.replicas != Some(0);
        Needs {
            pods_with_claims: has_pods && service.mounter().may_acquire(observed),
            sources: Sources {
                checks: checks::source(service, &service.record, observed),
                ..Sources::default()
            },
            certificate: None,
        }
    }

    fn refusal(service: &ValidatedService, observed: &Observed) -> Option<Invalid> {
        let mounter = service.mounter();
        bindings::wrong_engine(bindings::targets(&service.spec), observed)
            .or_else(|| mounter.refusal(Some(&service.revision), service.conflict(), observed))
            .or_else(|| renames::refusal(service, observed))
    }

    fn broken_rules(&self, _: &ValidatedService, rules: &Rules, _: &Observed) -> Vec<BrokenRule> {
        rules::broken_rules(&self.clone().into(), rules)
    }

    fn releases(status: &AppServiceStatus) -> Option<&ReleaseRecord> {
        Some(&status.record)
    }

    fn field(&self, setting: &str, cause: &RootCause) -> Option<String> {
        if let Some(job) =
            job_with_image(self, cause).filter(|_| matches!(setting, "image" | "runAsUser"))
        {
            return Some(format!("{job}.{setting}"));
        }
        if self.spec.api.is_some() {
            return remedy::within("spec", &["replicas", "resources"], setting)
                .or_else(|| remedy::of_all_pods("spec", setting));
        }
        remedy::within("spec", &["probes", "release", "replicas"], setting)
            .or_else(|| remedy::of_program("spec", &self.spec.container.extensions, setting))
    }

    fn plan(
        service: &ValidatedService,
        recorded: Option<&AppServiceStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<AppServiceStatus> {
        let service = &service.configured(observed);
        let known = release::without_messages(&service.record);
        let pruning = recorded.map_or_default(AppServiceStatus::pruning);
        let mut observation = observation::observe(service, observed, pruning);
        let kept = recorded.and_then(|status| status.kept_for_assets.as_ref());
        assets::hide_kept(service, kept, &mut observation);
        let desired = DesiredRelease {
            revision: service.revision.clone(),
            replicas: scale::needed(service, &observation, observed),
            policy: service.policy.clone(),
            command: service.command.clone(),
            instead: service.configuration.instead.clone(),
        };
        let mut decision = release::step(&desired, &observation, &known, now);
        scale::keep_autoscaled(service, &mut decision, &observation, observed);
        let kept = assets::keep(service, kept, &mut decision, observed, now);
        let (exclusive, stops_old_first) = (&service.exclusive, service.policy.stops_old_first);
        exclusive.start_after_others(&mut decision.run, stops_old_first, observed);
        job_checks::record_passed(&mut decision.record, service, observed);
        let is_migrated = |revision: &Revision| !observation.migrations.due.contains(revision);
        let awaited = first_start::waits_for(service, observed);
        let templates = match awaited {
            Some(_) => BTreeMap::new(),
            None => templates(service, observed, &decision, is_migrated),
        };
        let objects = build::objects(service, &decision, kept.as_ref(), &templates, observed);
        let keep = keep(service, &decision, &objects, observed);
        let writes = if decision.record == known {
            Writes::new(objects, keep, recorded, observed)
        } else {
            // This pass records the decision, and the next one acts on it.
            Writes::none(&keep, recorded, observed)
        };

        let view = View::new(service, &decision, observed, now);
        let has_migrated = service.release.migrate.is_some() && is_migrated(&service.revision);
        let status = AppServiceStatus {
            migrated_generation: has_migrated.then_some(service.generation),
            flows: flows::running(service, &decision.record, observed),
            kept_for_assets: kept,
            ..view.status()
        };
        let readiness = view.readiness(awaited.as_deref());
        let wakes = [
            decision.wake_at,
            next_while_starting(readiness.reason(), now),
            is_unwatched(readiness.reason()).then(|| soon(now)),
            view.autoscaler_wake_at(),
        ];
        Report {
            conditions: view.conditions(&readiness),
            notices: status::notices(recorded, &status),
            wake_at: wakes.into_iter().flatten().min(),
            deadline: service.policy.deadline,
            ..Report::new(status, readiness, writes)
        }
    }
}

/// The field of a migration or of a check, if its Job is blamed for an image of its own.
fn job_with_image(service: &AppService, cause: &RootCause) -> Option<String> {
    let image = cause.remedy.as_ref()?.value.as_ref()?;
    let release = service.spec.template.release.as_ref();
    let release = release.filter(|_| cause.object.starts_with("Job/"))?;
    let migration = release.migrate.iter();
    let migration = migration.map(|job| ("migrate".to_owned(), &job.container));
    let checks = release.checks.iter().filter_map(|check| {
        Some((
            format!("checks[{}].job", check.name),
            &check.job.as_ref()?.container,
        ))
    });
    let mut jobs = migration.chain(checks);
    let (field, _) = jobs.find(|(_, container)| container.image.as_ref() == Some(image))?;
    Some(format!("spec.release.{field}"))
}

/// Stored pod templates of the revisions that run, are migrated, get a note about their migration, or
/// were taken back. A revision whose template exists nowhere is omitted: it cannot run.
fn templates(
    service: &ValidatedService,
    observed: &Observed,
    decision: &Decision,
    is_migrated: impl Fn(&Revision) -> bool,
) -> BTreeMap<Revision, Template> {
    let declared = |name: &str| {
        let (mut pod, mut migration) = (pod::template(service), migration::declared(service));
        if let Workload::Api(_) = service.workload {
            let migration = migration.iter_mut().map(|job| &mut job.template);
            for template in migration.chain([&mut pod]) {
                quota::add_required_limits(template, &observed.quotas);
            }
        }
        Template::new(name, pod, observed)
            .after(migration)
            .with_copies(service.configuration.stored())
    };
    let template = |revision: &Revision| {
        let name = build::revision_name(&service.name, revision);
        let is_declared = *revision == service.revision;
        let template = Template::kept(&name, observed)
            .or_else(|| is_declared.then(|| declared(&name)))
            .or_else(|| service.configuration.renewed(revision))
            .or_else(|| Template::running(&name, observed))?;
        let template = match &service.configuration.note {
            Some(values) if is_declared => template.with_values(Some(values.clone())),
            _ => template,
        };
        let template = if is_declared {
            template.with_flows(flows::declared(service))
        } else {
            template
        };
        let users = template.users.clone().with_refused(revision, observed);
        let template = template.with_users(users);
        Some(template.migrated(is_migrated(revision)))
    };
    let run = decision.run.keys().cloned();
    let migrated = decision.migrate.iter();
    let migrated = migrated.map(|request| request.revision.clone());
    run.chain(migrated)
        .chain(migration::unrecorded_success(service, observed))
        .chain(release::taken_back(&decision.record))
        .filter_map(|revision| {
            let template = template(&revision)?;
            Some((revision, template))
        })
        .collect()
}

/// The desired objects, the history of revisions, and Jobs whose result is still needed.
fn keep(
    service: &ValidatedService,
    decision: &Decision,
    objects: &[Object],
    observed: &Observed,
) -> BTreeSet<ObjectName> {
    let limit = service.release.strategy.history();
    let history = revision_template::history(&service.name, &decision.record, limit, observed);
    let mut kept: BTreeSet<ObjectName> = objects
        .iter()
        .map(Object::name)
        .chain(history)
        .chain(migration::keep(service, decision, observed))
        .chain(job_checks::keep(&decision.record, observed))
        .collect();
    kept.extend(configuration::keep(&kept, observed));
    kept
}
