//! Jobs of an application.
//!
//! Each run is a Job. A CronJob creates those of a schedule. The operator creates one for each
//! change of a job without a schedule, and one for each request of a user. Its Jobs are created
//! suspended and start when nothing is in their way. The status records each run, so a run is not
//! repeated when its Job is deleted.
//!
//! The pods of a Job cannot be changed. So a change of the job removes a run that cannot start, and
//! if an image needs a numeric user, another Job replaces the one whose pods cannot start.

mod build;
mod runs;
mod schedule;
mod status;
mod volumes;

use std::collections::BTreeSet;

use jiff::Timestamp;
use k8s_openapi::{
    api::batch::v1::{CronJob, Job},
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use orlop_crds::{AppPlatformStatus, app_platform::ComponentStatus};

use self::runs::Runs;
pub(super) use self::volumes::claim_names;
use super::validate::ValidatedPlatform;
use crate::{
    Kind, Object, ObjectName, Observed,
    engine::soon,
    kinds::database::backup::DRILL,
    kube::{
        labels,
        metadata::{annotation, label},
    },
    program::job,
};

/// All jobs of an application with their runs.
pub(super) struct Jobs<'a> {
    declared: Vec<Runs<'a>>,
    /// Jobs whose program may run. They stay also if their job is no longer declared.
    in_progress: Vec<&'a Job>,
    observed: &'a Observed,
}

impl<'a> Jobs<'a> {
    /// `unmigrated`: the services whose migration has not succeeded.
    pub(super) fn new(
        platform: &'a ValidatedPlatform,
        unmigrated: &BTreeSet<String>,
        recorded: Option<&'a AppPlatformStatus>,
        observed: &'a Observed,
        now: Timestamp,
    ) -> Self {
        let mut declared: Vec<Runs<'a>> = Vec::new();
        for job in &platform.jobs {
            // Two jobs with the same volume must not start in the same pass.
            let starting = declared.iter().filter_map(Runs::starting).collect();
            let migration = job
                .declared
                .migrated_by
                .as_deref()
                .filter(|service| unmigrated.contains(*service));
            declared.push(Runs::new(
                platform, job, recorded, observed, starting, migration, now,
            ));
        }
        let jobs = observed.jobs();
        let in_progress = jobs.filter(|it| job::is_in_progress(it, observed, now));
        Self {
            declared,
            in_progress: in_progress.collect(),
            observed,
        }
    }

    /// Objects to apply. Existing Jobs are not among them, unless they are started.
    pub(super) fn objects(&self) -> impl Iterator<Item = Object> {
        let retired = self.retired_cron_jobs().map(schedule::retired);
        let declared = self.declared.iter().flat_map(Runs::objects);
        declared.chain(retired.map(Object::from))
    }

    /// CronJobs that are no longer declared but have a run in progress, which Kubernetes would
    /// delete with them.
    fn retired_cron_jobs(&self) -> impl Iterator<Item = &CronJob> {
        let children = self.observed.children.iter();
        let cron_jobs = children.filter_map(|child| match child {
            Object::CronJob(cron_job) => Some(&**cron_job),
            _ => None,
        });
        // The drill of a volume is no job of the application.
        let runs = self
            .in_progress
            .iter()
            .filter(|job| label(&job.metadata, labels::ROLE) != Some(DRILL));
        cron_jobs.filter(move |cron_job| {
            let declared = self.declared_job(&cron_job.metadata);
            let mut owners = runs.clone().filter_map(|job| cron_job_of(job));
            declared.is_none_or(|runs| runs.job.declared.schedule.is_none())
                && owners.any(|owner| Some(owner) == cron_job.metadata.name.as_deref())
        })
    }

    /// Jobs that must not be deleted.
    pub(super) fn keep(&self) -> BTreeSet<ObjectName> {
        let in_progress = self.in_progress.iter().copied();
        let undeclared = in_progress.filter(|job| self.declared_job(&job.metadata).is_none());
        let kept = self.declared.iter().flat_map(Runs::keep).chain(undeclared);
        kept.map(job::name).collect()
    }

    fn declared_job(&self, object: &ObjectMeta) -> Option<&Runs<'a>> {
        let component = label(object, labels::NAME)?;
        let mut declared = self.declared.iter();
        declared.find(|runs| runs.job.declared.name == component)
    }

    /// `pending`: objects that this pass changes.
    pub(super) fn status(
        &self,
        pending: &BTreeSet<ObjectName>,
    ) -> impl Iterator<Item = ComponentStatus> {
        self.declared.iter().map(|runs| runs.status(pending))
    }

    /// Time of the next pass while pods start. No watch reports that a pod is refused or is late.
    pub(super) fn wake_at(&self, now: Timestamp) -> Option<Timestamp> {
        let mut jobs = self.observed.jobs();
        jobs.any(|it| job::is_starting(it, self.observed, now))
            .then(|| soon(now))
    }
}

/// Name of the CronJob that owns the Job.
fn cron_job_of(job: &Job) -> Option<&str> {
    let mut owners = job.metadata.owner_references.iter().flatten();
    let owner = owners.find(|owner| owner.kind == Kind::CronJob.as_str());
    owner.map(|owner| owner.name.as_str())
}

/// Annotation of a Job that a user has asked for: the request. `kubectl create job --from` sets it
/// too, with the value `manual`.
const REQUEST: &str = "cronjob.kubernetes.io/instantiate";

fn request(job: &Job) -> Option<&str> {
    annotation(&job.metadata, REQUEST)
}

/// Whether a CronJob has created the Job. It applies its concurrency policy only to these.
fn is_scheduled(job: &Job) -> bool {
    cron_job_of(job).is_some() && request(job).is_none()
}
