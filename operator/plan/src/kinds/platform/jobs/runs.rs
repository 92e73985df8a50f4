//! The runs of one job: which Jobs are created, started and removed.

use std::cmp::Reverse;

use jiff::Timestamp;
use k8s_openapi::{
    api::batch::v1::{CronJob, Job},
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use orlop_crds::{
    AppPlatformStatus, CommonStatus, Reason,
    app_platform::{ConcurrencyPolicy, JobRun},
};
use serde_json::json;

use super::{build, cron_job_of, is_scheduled, label, request, schedule, volumes::SingleWriter};
use crate::{
    Kind, Object, Observed,
    diagnosis::Cause,
    kinds::platform::validate::{ValidatedJob, ValidatedPlatform},
    kube::{labels, pod_status},
    program::{job, revision::Revision, users::Users},
};

pub(super) struct Runs<'a> {
    pub(super) platform: &'a ValidatedPlatform,
    pub(super) job: &'a ValidatedJob,
    /// Its Jobs, the newest first.
    pub(super) jobs: Vec<&'a Job>,
    pub(super) recorded: &'a [JobRun],
    pub(super) observed: &'a Observed,
    pub(super) volumes: SingleWriter<'a>,
    /// Jobs of other jobs that this pass starts.
    others_starting: Vec<&'a Job>,
    /// The service for whose migration each run waits.
    awaited_migration: Option<&'a str>,
    pub(super) now: Timestamp,
}

/// Why a Job is deleted before it has a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Removal {
    /// It is no run of its own: the schedule has not asked for it, or another Job takes its place.
    Redundant,
    /// The text is the end of a sentence about the run.
    Cancelled(&'static str),
}

impl<'a> Runs<'a> {
    pub(super) fn new(
        platform: &'a ValidatedPlatform,
        job: &'a ValidatedJob,
        recorded: Option<&'a AppPlatformStatus>,
        observed: &'a Observed,
        others_starting: Vec<&'a Job>,
        awaited_migration: Option<&'a str>,
        now: Timestamp,
    ) -> Self {
        let component = &job.declared.name;
        let components = recorded.map(|status| &*status.components);
        let mut components = components.unwrap_or_default().iter();
        let recorded = components.find(|it| it.name == *component);
        let mut jobs: Vec<_> = observed
            .jobs()
            .filter(|job| label(&job.metadata, labels::NAME) == Some(component))
            .collect();
        let revision = Some(job.revision.as_str());
        jobs.sort_by_key(|job| {
            let created = job.metadata.creation_timestamp.as_ref().map(|it| it.0);
            let is_current = label(&job.metadata, labels::REVISION) == revision;
            Reverse((created, is_current, &job.metadata.name))
        });
        Self {
            platform,
            job,
            jobs,
            recorded: recorded.map_or_default(|it| &*it.runs),
            observed,
            volumes: SingleWriter::of(platform, job, observed),
            others_starting,
            awaited_migration,
            now,
        }
    }

    pub(super) fn objects(&self) -> Vec<Object> {
        let Self { platform, job, .. } = self;
        let users = self.users();
        let claims = build::claims(platform, job).into_iter().map(Object::from);
        let mut objects: Vec<Object> = claims.collect();
        let spec = build::job_spec(platform, job, &users, &self.volumes);
        if let Some(schedule) = &job.declared.schedule {
            let mut desired = build::cron_job(platform, job, schedule, spec.clone(), &users);
            schedule::hold_if_needed(&mut desired, self.cron_job(), self.must_hold(), self.now);
            objects.push(desired.into());
        }
        for (name, request) in self.new_jobs() {
            let new = build::waiting_job(platform, job, name, request, spec.clone(), &users);
            objects.push(new.into());
        }
        objects.extend(self.starting().map(build::started).map(Object::from));
        objects
    }

    fn cron_job(&self) -> Option<&CronJob> {
        match self.observed.get(Kind::CronJob, &self.job.name) {
            Some(Object::CronJob(cron_job)) => Some(cron_job),
            _ => None,
        }
    }

    /// Whether the CronJob has the declared pods and times. The application stays ready while the
    /// CronJob is only held or let go.
    pub(super) fn has_declared_schedule(&self) -> bool {
        let declared = &self.job.declared;
        self.cron_job().is_some_and(|live| {
            self.is_current(&live.metadata)
                && live.spec.time_zone.as_deref() == Some(declared.time_zone())
                && live.spec.suspend == Some(declared.suspend)
        })
    }

    /// Whether a scheduled run must wait for something that the CronJob does not know.
    fn must_hold(&self) -> bool {
        let mut jobs = self.jobs.iter();
        let has_other_run = jobs.any(|it| !is_scheduled(it) && !job::is_finished(it));
        self.awaited_migration.is_some()
            || !self.volumes.is_empty()
            || has_other_run && !self.allows_concurrency()
    }

    fn allows_concurrency(&self) -> bool {
        self.job.declared.concurrency_policy() == ConcurrencyPolicy::Allow
    }

    /// Numeric users that the images need.
    fn users(&self) -> Users {
        let cron_job = self.cron_job().map(|it| &it.metadata);
        let jobs = self.jobs.iter().map(|job| &job.metadata);
        let noted = cron_job.into_iter().chain(jobs);
        let noted = noted.filter(|metadata| self.is_current(metadata));
        let noted = noted.map(Users::noted).find(|users| !users.is_empty());
        let revision = &self.job.revision;
        noted
            .unwrap_or_default()
            .with_refused(revision, self.observed)
    }

    /// Name and request of each Job to create.
    fn new_jobs(&self) -> Vec<(String, Option<&str>)> {
        let first = self.is_due().then(|| (self.job.revision.clone(), None));
        let asked = self.job.request.as_deref().filter(|asked| {
            let recorded = self.recorded.iter().map(|run| run.request.as_deref());
            let mut known = self.jobs.iter().map(|job| request(job)).chain(recorded);
            known.all(|known| known != Some(asked))
        });
        let asked = asked.map(|asked| (Revision::of_value(&json!(asked)), Some(asked)));
        let stuck = self.jobs.iter().filter(|job| self.lacks_user(job));
        let replacements =
            stuck.map(|job| (Revision::of_value(&json!(job.metadata.name)), request(job)));
        let new = first.into_iter().chain(asked).chain(replacements);
        new.map(|(suffix, request)| (format!("{}-{suffix}", self.job.name), request))
            .filter(|(name, _)| self.observed.job(name).is_none())
            .collect()
    }

    /// The Job that this pass starts: the oldest one that waits for nothing.
    pub(super) fn starting(&self) -> Option<&'a Job> {
        let startable = self.waiting().filter(|job| self.waits_for(job).is_none());
        startable.last()
    }

    /// Jobs that the operator will start, the newest first.
    fn waiting(&self) -> impl Iterator<Item = &'a Job> {
        self.jobs.iter().copied().filter(|job| {
            job::is_suspended(job)
                && !job::is_finished(job)
                && job.metadata.deletion_timestamp.is_none()
                && (cron_job_of(job).is_none() || schedule::is_held(job))
                && self.removal_before_start(job).is_none()
        })
    }

    /// What a suspended Job waits for, as the end of a sentence about the job.
    pub(super) fn waits_for(&self, job: &Job) -> Option<Cause> {
        let cause = |reason, message| Some(Cause::new(reason, message));
        if let Some(service) = self.awaited_migration {
            return cause(
                Reason::Progressing,
                format!("waits for the migration of '{service}'"),
            );
        }
        if let Some(used) = self.unready_component(job) {
            let message = format!("waits for '{used}' to be ready");
            return cause(Reason::DependencyNotReady, message);
        }
        if !self.allows_concurrency() {
            if self.jobs.iter().any(|it| job::is_active(it)) || has_pod(self.job, self.observed) {
                let message = "waits for the end of the previous run".to_owned();
                return cause(Reason::Progressing, message);
            }
            if !is_scheduled(job) && self.cron_job().is_some_and(schedule::starts_runs) {
                let message = "waits for a change of its CronJob".to_owned();
                return cause(Reason::Progressing, message);
            }
        }
        self.volumes.in_use(&self.others_starting)
    }

    /// A component in `uses` that the Job waits for. A scheduled run starts at its time.
    fn unready_component(&self, job: &Job) -> Option<&str> {
        let mut components = self.job.declared.uses.iter().map(|it| it.name.as_str());
        let unready = components.find(|component| {
            let kind = self.platform.kind_of(component);
            let name = self.platform.application.object_name(component);
            let used = kind.and_then(|kind| self.observed.get(kind, &name));
            let status = used.and_then(Object::status);
            !status.is_some_and(CommonStatus::is_ready)
        });
        unready.filter(|_| !is_scheduled(job))
    }

    /// Jobs that must not be deleted.
    pub(super) fn keep(&self) -> Vec<&'a Job> {
        let is_due = self.is_due();
        let history = usize::try_from(self.job.declared.history()).unwrap_or_default();
        let (mut succeeded, mut failed) = (0, 0);
        let kept = self.jobs.iter().copied().filter(|job| {
            let count = match job::result(job, self.observed) {
                None => return self.removal(job).is_none(),
                // The CronJob deletes them.
                Some(_) if cron_job_of(job).is_some() => return true,
                Some(Ok(())) => &mut succeeded,
                Some(Err(_)) => &mut failed,
            };
            *count += 1;
            // The next run needs the name.
            *count <= history && !(is_due && self.is_current(&job.metadata))
        });
        kept.collect()
    }

    pub(super) fn removal(&self, job: &Job) -> Option<Removal> {
        if job::is_finished(job) {
            return None;
        }
        let is_replaced = self.job.declared.concurrency_policy() == ConcurrencyPolicy::Replace
            && job::is_active(job)
            && self.awaited_migration.is_none()
            && self
                .waiting()
                .any(|it| self.unready_component(it).is_none());
        let replaced = is_replaced.then_some(Removal::Cancelled("was stopped for a newer run"));
        self.removal_before_start(job).or(replaced)
    }

    /// Why a Job is deleted although that interrupts no program.
    fn removal_before_start(&self, job: &Job) -> Option<Removal> {
        let cancelled = |why| Some(Removal::Cancelled(why));
        if self.lacks_user(job) {
            return Some(Removal::Redundant);
        }
        if job::is_in_progress(job, self.observed, self.now) {
            return None;
        }
        let is_waiting = job::is_suspended(job);
        if is_waiting && schedule::is_unasked(job) {
            Some(Removal::Redundant)
        } else if !self.is_current(&job.metadata) {
            cancelled("was removed while it waited to start, because the job was changed")
        } else if self.job.declared.suspend && request(job).is_none() {
            cancelled("was removed while it waited to start, because the job was suspended")
        } else if !is_waiting {
            None
        } else if self.is_late(job) {
            cancelled("was skipped, because it could not start within `startingDeadline`")
        } else if is_scheduled(job) {
            // A CronJob also makes up for only one of several missed runs.
            let is_superseded = self.has_newer(job, |it| {
                is_scheduled(it) && schedule::due_at(it) > schedule::due_at(job)
            });
            (is_superseded && schedule::is_held(job)).then_some(Removal::Redundant)
        } else if request(job).is_some()
            && self.has_newer(job, |it| request(it).is_some() && job::is_suspended(it))
        {
            cancelled("was removed while it waited to start, because of a newer request")
        } else {
            None
        }
    }

    fn has_newer(&self, job: &Job, condition: impl Fn(&Job) -> bool) -> bool {
        let jobs = self.jobs.iter();
        let mut newer = jobs.take_while(|it| it.metadata.name != job.metadata.name);
        newer.any(|it| condition(it))
    }

    /// Whether a held run has missed its `startingDeadline`.
    fn is_late(&self, job: &Job) -> bool {
        let times = schedule::due_at(job).zip(self.job.declared.starting_deadline);
        schedule::is_held(job)
            && times.is_some_and(|(due, deadline)| {
                self.now.duration_since(due).as_millis() > i128::from(deadline.as_millis())
            })
    }

    /// Whether an object belongs to the declared spec.
    pub(super) fn is_current(&self, metadata: &ObjectMeta) -> bool {
        label(metadata, labels::REVISION) == Some(self.job.revision.as_str())
    }

    /// Whether another Job must replace this one.
    fn lacks_user(&self, job: &Job) -> bool {
        self.is_current(&job.metadata)
            && !job::is_finished(job)
            && job::lacks_user(job, self.observed)
    }
}

/// Whether a pod of the job may run, also one whose Job is deleted.
pub(super) fn has_pod(job: &ValidatedJob, observed: &Observed) -> bool {
    observed.pods.iter().any(|pod| {
        label(&pod.metadata, labels::NAME) == Some(&job.declared.name)
            && !pod_status::has_ended(pod)
            && job::may_run(pod)
    })
}
