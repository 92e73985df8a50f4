//! Who starts the runs of a schedule.
//!
//! Usually the CronJob does, also while the operator is down. But it knows nothing of other runs or
//! of volumes. And it makes up for the last time that its *present* schedule had since its last run:
//! if `0 22 * * *` becomes `0 6 * * *` at noon, it starts a run for 6:00 of that day. The same
//! happens after a change of the time zone, and at the end of a suspension.
//!
//! In these cases the CronJob is *held*: it creates its Jobs suspended, and the operator starts or
//! deletes them. A new CronJob would not make up for anything, but the deletion of the old one would
//! stop its runs and delete their logs.

use jiff::Timestamp;
use k8s_openapi::api::batch::v1::{CronJob, CronJobSpec, Job};
use orlop_crds::app_platform::ConcurrencyPolicy;

use super::{annotation, build};

/// Annotation of a CronJob whose times have changed: the present ones, as [`times`] describes them.
const TIMES: &str = "orlop.dev/schedule";
/// Annotation of such a CronJob: time of the change. Also of each Job that the operator must start.
const SINCE: &str = "orlop.dev/schedule-since";
/// Annotation that Kubernetes sets on a Job: the time of the schedule for which it was created.
const DUE_AT: &str = "batch.kubernetes.io/cronjob-scheduled-timestamp";
const SUSPENDED: &str = "suspended";

/// Records a change of the times in the `desired` CronJob, and holds it until it has had a run after
/// that change. `must_hold`: it is held for another reason.
pub(super) fn hold_if_needed(
    desired: &mut CronJob,
    live: Option<&CronJob>,
    must_hold: bool,
    now: Timestamp,
) {
    let times = times(&desired.spec);
    let since = live.and_then(|live| changed_at(live, &times, now));
    if let Some(since) = since {
        let annotations = desired.metadata.annotations.get_or_insert_default();
        annotations.insert(TIMES.to_owned(), times);
        annotations.insert(SINCE.to_owned(), format!("{since:.0}"));
    }
    let last_run = live.and_then(|live| live.status.as_ref()?.last_schedule_time.as_ref());
    if !must_hold && since <= last_run.map(|time| time.0) {
        return;
    }
    // With `Replace`, a Job that is never started would stop the running one.
    desired.spec.concurrency_policy = Some(ConcurrencyPolicy::Allow.as_str().to_owned());
    let template = &mut desired.spec.job_template;
    template.spec.get_or_insert_default().suspend = Some(true);
    let since = format!("{:.0}", since.unwrap_or(Timestamp::UNIX_EPOCH));
    let metadata = template.metadata.get_or_insert_default();
    metadata.annotations = Some([(SINCE.to_owned(), since)].into());
}

/// Time from which the CronJob has the `desired` times. `None` if it never had others.
fn changed_at(live: &CronJob, desired: &str, now: Timestamp) -> Option<Timestamp> {
    // The spec can differ for ever, if an admission policy changes it.
    let recorded = annotation(&live.metadata, TIMES).map(str::to_owned);
    if recorded.unwrap_or_else(|| times(&live.spec)) == desired {
        annotation(&live.metadata, SINCE)?.parse().ok()
    } else {
        Some(now)
    }
}

/// All fields that decide when runs are due: `30 3 * * * Europe/Berlin`.
fn times(spec: &CronJobSpec) -> String {
    if spec.suspend == Some(true) {
        return SUSPENDED.to_owned();
    }
    let zone = spec.time_zone.as_deref().unwrap_or_default();
    format!("{} {zone}", spec.schedule)
}

/// The CronJob as it is, but without further runs.
pub(super) fn retired(live: &CronJob) -> CronJob {
    let mut metadata = build::unchanged(&live.metadata);
    let annotations = metadata.annotations.get_or_insert_default();
    annotations.insert(TIMES.to_owned(), SUSPENDED.to_owned());
    CronJob {
        metadata,
        spec: CronJobSpec {
            suspend: Some(true),
            ..live.spec.clone()
        },
        ..CronJob::default()
    }
}

/// Whether the CronJob starts runs without the operator.
pub(super) fn starts_runs(live: &CronJob) -> bool {
    let template = live.spec.job_template.spec.as_ref();
    live.spec.suspend != Some(true) && template.is_none_or(|job| job.suspend != Some(true))
}

/// Whether the Job is from a held CronJob. Other suspended Jobs of a CronJob wait for somebody else,
/// for example for a queue of Kueue.
pub(super) fn is_held(job: &Job) -> bool {
    annotation(&job.metadata, SINCE).is_some()
}

/// Whether the Job was created for a time at which the job had another schedule or was suspended.
pub(super) fn is_unasked(job: &Job) -> bool {
    let since = annotation(&job.metadata, SINCE).and_then(|text| text.parse().ok());
    due_at(job).is_some_and(|due| Some(due) < since)
}

/// Time of the schedule for which the Job was created.
pub(super) fn due_at(job: &Job) -> Option<Timestamp> {
    annotation(&job.metadata, DUE_AT)?.parse().ok()
}
