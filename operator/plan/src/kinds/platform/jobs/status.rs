//! The record of a job's runs, and the state of the job that follows from it.

use std::{cmp::Reverse, collections::BTreeSet};

use k8s_openapi::api::batch::v1::Job;
use orlop_crds::{
    Reason,
    app_platform::{ComponentStatus, JobRun, RunPhase},
};

use super::{
    label, request,
    runs::{Removal, Runs},
    volumes,
};
use crate::{
    Kind, ObjectName,
    diagnosis::Cause,
    kube::{labels, text::shorten},
    program::job,
};

/// Most runs in the status. The schema has the same limit.
const RUNS_MAX: usize = 10;

impl Runs<'_> {
    pub(super) fn status(&self, pending: &BTreeSet<ObjectName>) -> ComponentStatus {
        let component = &self.job.declared.name;
        let runs = self.runs();
        let (object, cause) = match self.job.declared.schedule {
            Some(_) => self.schedule_cause(pending),
            None => self.single_run_cause(&runs),
        };
        let kind = object.kind;
        let cause = cause.map(|cause| {
            self.platform
                .with_complete_fix(cause.at(component, &object))
        });
        let message = cause.as_ref().map(ToString::to_string);
        ComponentStatus {
            name: component.clone(),
            kind: kind.as_str().to_owned(),
            ready: cause.is_none(),
            reason: cause.as_ref().map_or(Reason::Available, |it| it.reason),
            message: message.or_else(|| self.warning(&runs)),
            cause,
            revision: None,
            replicas: None,
            endpoint: None,
            runs,
        }
    }

    /// Whether a job without a schedule has not run with the declared spec yet, or its failed Job
    /// was deleted.
    pub(super) fn is_due(&self) -> bool {
        let declared = &self.job.declared;
        if declared.schedule.is_some() || declared.suspend {
            return false;
        }
        let runs = self.runs();
        let last = self.since_change(&runs).next();
        self.success(&runs).is_none() && last.is_none_or(|it| self.observed.job(&it.name).is_none())
    }

    /// Runs since the last one with another spec, the newest first.
    fn since_change<'r>(&self, runs: &'r [JobRun]) -> impl Iterator<Item = &'r JobRun> {
        let runs = runs.iter().filter(|run| run.phase != RunPhase::Cancelled);
        runs.take_while(|run| run.revision == self.job.revision.as_str())
    }

    /// The last successful one of these runs.
    fn success<'r>(&self, runs: &'r [JobRun]) -> Option<&'r JobRun> {
        let mut runs = self.since_change(runs);
        runs.find(|run| run.phase == RunPhase::Succeeded)
    }

    /// All known runs, the newest first. A run stays when its Job is deleted.
    fn runs(&self) -> Vec<JobRun> {
        let mut runs: Vec<_> = self.jobs.iter().filter_map(|job| self.run(job)).collect();
        let recorded = self.recorded.iter();
        let gone = recorded.filter(|run| self.observed.job(&run.name).is_none());
        runs.extend(gone.cloned().map(|mut run| {
            if !run.phase.has_ended() {
                run.phase = RunPhase::Cancelled;
                run.message = Some("was deleted before its result was known".to_owned());
            }
            run
        }));
        // Times of creation are whole seconds. Within one second, the declared spec is the newest.
        runs.sort_by_cached_key(|run| {
            let is_current = run.revision == self.job.revision.as_str();
            Reverse((run.created_at.0, is_current, run.name.clone()))
        });
        // Without the record of these two, they would run again.
        let success = self.success(&runs).map(|run| run.name.clone());
        let is_needed = |run: &JobRun| {
            Some(&run.name) == success.as_ref()
                || run.request.is_some() && run.request == self.job.request
        };
        while runs.len() > RUNS_MAX {
            let oldest = runs.iter().rposition(|run| !is_needed(run));
            runs.remove(oldest.unwrap_or(RUNS_MAX));
        }
        runs
    }

    fn run(&self, job: &Job) -> Option<JobRun> {
        let name = job.metadata.name.clone()?;
        let removal = self.removal(job);
        let phase = match (job::result(job, self.observed), removal) {
            (Some(Ok(())), _) => RunPhase::Succeeded,
            (Some(Err(_)), _) => RunPhase::Failed,
            (None, Some(Removal::Redundant)) => return None,
            (None, Some(Removal::Cancelled(_))) => RunPhase::Cancelled,
            (None, None) if job::has_started(job, self.observed) => RunPhase::Running,
            (None, None) => RunPhase::Waiting,
        };
        let recorded = self.recorded.iter().find(|run| run.name == name);
        let recorded = recorded.filter(|run| run.phase == phase && phase.has_ended());
        let message = match (removal, recorded) {
            (Some(Removal::Cancelled(why)), _) => Some(why.to_owned()),
            // The pods with the cause may have been deleted since.
            (_, Some(run)) if job::last_failure(job, self.observed).is_none() => {
                run.message.clone()
            }
            _ => self.cause(job).map(|cause| cause.message),
        };
        Some(JobRun {
            revision: label(&job.metadata, labels::REVISION)?.to_owned(),
            phase,
            request: request(job).map(|text| shorten(text, JobRun::REQUEST_CHARS_MAX)),
            created_at: job.metadata.creation_timestamp.clone()?,
            ended_at: job::ended_at(job),
            message,
            name,
        })
    }

    /// Why a run has not succeeded. `None` if it has, or if it is running. The message is the end of
    /// a sentence about the job.
    fn cause(&self, job: &Job) -> Option<Cause> {
        let cause = |reason, message| Some(Cause::new(reason, message));
        match job::result(job, self.observed) {
            Some(Ok(())) => None,
            Some(Err(why)) => cause(Reason::JobFailed, why),
            None if job::is_suspended(job) => self.waits_for(job),
            None => {
                let needs_files =
                    self.is_current(&job.metadata) && !job::has_started(job, self.observed);
                let blocking = job::blocking_cause(job, self.observed, self.now).or_else(|| {
                    volumes::missing_files(self.job, self.observed).filter(|_| needs_files)
                });
                if let Some(cause) = blocking {
                    return Some(cause.reworded(|message| format!("does not run: {message}")));
                }
                let why = job::last_failure(job, self.observed)?;
                if job::has_attempts_left(job, self.observed) {
                    return Some(Cause::retried(Reason::Progressing, &why));
                }
                cause(Reason::Progressing, why)
            }
        }
    }

    /// The CronJob, and why it does not have the declared schedule yet.
    fn schedule_cause(&self, pending: &BTreeSet<ObjectName>) -> (ObjectName, Option<Cause>) {
        let name = ObjectName::new(Kind::CronJob, &self.job.name);
        let cause = match self.observed.get(Kind::CronJob, &self.job.name) {
            None => Some(progress("is being created")),
            Some(_) if pending.contains(&name) && !self.has_declared_schedule() => {
                Some(progress("its new spec is being applied"))
            }
            Some(_) => None,
        };
        (name, cause)
    }

    /// The Job of the declared spec, and why it has not succeeded yet.
    fn single_run_cause(&self, runs: &[JobRun]) -> (ObjectName, Option<Cause>) {
        let last = self.since_change(runs).next();
        let job = last.and_then(|last| self.observed.job(&last.name));
        let first = format!("{}-{}", self.job.name, self.job.revision);
        let name = job.map_or_else(|| ObjectName::new(Kind::Job, &first), job::name);
        if self.job.declared.suspend || self.success(runs).is_some() {
            return (name, None);
        }
        let Some(job) = job else {
            return (name, Some(progress("is being created")));
        };
        let has_started = job::has_started(job, self.observed);
        let state = if has_started { "is running" } else { "starts" };
        let cause = self.cause(job).unwrap_or_else(|| progress(state));
        (
            name,
            Some(cause.reworded(|message| format!("the job {message}"))),
        )
    }

    /// Sentence about a ready job: why its last run has failed or waits, and that it is suspended.
    fn warning(&self, runs: &[JobRun]) -> Option<String> {
        let mut runs = runs.iter().filter(|run| run.phase != RunPhase::Cancelled);
        let last = runs.find(|run| run.message.is_some() || run.phase.has_ended());
        let name = &self.job.declared.name;
        let last = last.and_then(|run| run.message.clone());
        // A job that has run once no longer needs its volume.
        let is_scheduled = self.job.declared.schedule.is_some();
        let shared = self.volumes.shared().filter(|_| is_scheduled);
        let last = shared.map(|cause| cause.message).or(last);
        match (last, self.job.declared.suspend) {
            (Some(last), true) => Some(format!("job '{name}' is suspended, and it {last}")),
            (Some(last), false) => Some(format!("job '{name}' {last}")),
            (None, true) => Some(format!("job '{name}' is suspended")),
            (None, false) => None,
        }
    }
}

fn progress(message: &str) -> Cause {
    Cause::new(Reason::Progressing, message.to_owned())
}
