//! Jobs of an application: programs that run on a schedule, or once.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::ComponentUse;
use crate::{
    Duration,
    pod::{PodExtensions, ProgramOptions, Resources},
    rules,
};

/// Program that runs on a schedule, or once for each change of its spec.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "has(self.schedule) || !(has(self.timeZone) || has(self.concurrencyPolicy) || has(self.startingDeadline))",
    "message": "`timeZone`, `concurrencyPolicy` and `startingDeadline` must not be set without `schedule`"
}, {
    "rule": "!has(self.concurrencyPolicy) || self.concurrencyPolicy != 'Allow' || !has(self.volumes) || self.volumes.all(v, !has(v.claim) || has(v.claim.accessModes) && v.claim.accessModes.exists(m, m == 'ReadWriteMany'))",
    "message": "`concurrencyPolicy` must not be 'Allow' with a `claim` that lacks 'ReadWriteMany', because only one run can write to it"
}]))]
pub struct JobComponent {
    /// Name of the component, unique in the application. Its CronJob has the name
    /// `<application>-<name>`, and the names of its Jobs start with that.
    #[schemars(
        length(min = 1, max = 20),
        regex(pattern = rules::LABEL),
        extend("x-kubernetes-validations" = rules::not_the_edge())
    )]
    pub name: String,

    /// Container image.
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: String,

    /// Command of the container. It succeeds with exit code 0. Default: the entry point of the
    /// image.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(length(max = 4096)))]
    pub command: Vec<String>,

    /// Arguments of the command. Default: those of the image, or none if `command` is set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), inner(length(max = 4096)))]
    pub args: Vec<String>,

    /// Service whose `release.migrate` must have succeeded before a run starts. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub migrated_by: Option<String>,

    /// Times at which the job runs, in cron syntax: minute, hour, day of the month, month and day
    /// of the week. For example `30 3 * * *` or `@daily`. Default: the job runs once for each
    /// change of its spec, when the components in `uses` are ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 6, max = 100), regex(pattern = rules::SCHEDULE))]
    pub schedule: Option<String>,

    /// Time zone of `schedule`, for example `Europe/Berlin`. Default: UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64), regex(pattern = rules::TIME_ZONE))]
    pub time_zone: Option<String>,

    /// What happens when a run is due while the previous one is still running. `Forbid`: it waits.
    /// `Allow`: both run. `Replace`: the previous one is stopped. Default: Forbid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub concurrency_policy: Option<ConcurrencyPolicy>,

    /// Maximum delay of a scheduled run. A run that cannot start within this time is skipped.
    /// Default: no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("10s", "24h")))]
    pub starting_deadline: Option<Duration>,

    /// Whether the job starts only by `orlop job run`. A started run continues, and missed runs are
    /// not made up for. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub suspend: bool,

    /// Time limit for all attempts of a run together. Then the run is stopped and has failed.
    /// Default: 24h.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "168h")))]
    pub timeout: Option<Duration>,

    /// Number of retries after a failure. The first one starts after 10s, and each further delay is
    /// twice as long. Default: 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 10))]
    pub retries: Option<i32>,

    /// Number of successful runs and of failed runs whose Jobs are kept with their logs. Default:
    /// 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10))]
    pub history: Option<i32>,

    /// CPU and memory of the container. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,

    #[serde(flatten)]
    pub program: ProgramOptions,

    #[serde(flatten)]
    pub extensions: PodExtensions,

    /// Components that the job connects to, with the same variables and files as in `services`.
    /// Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 24),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub uses: Vec<ComponentUse>,
}

impl JobComponent {
    pub const DEFAULT_TIME_ZONE: &str = "UTC";
    /// Ends a run that hangs, so that it does not prevent all further runs.
    pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(24 * 3600);
    pub const DEFAULT_RETRIES: i32 = 3;
    pub const DEFAULT_HISTORY: i32 = 3;

    #[must_use]
    pub fn time_zone(&self) -> &str {
        self.time_zone.as_deref().unwrap_or(Self::DEFAULT_TIME_ZONE)
    }

    #[must_use]
    pub fn concurrency_policy(&self) -> ConcurrencyPolicy {
        self.concurrency_policy.unwrap_or(ConcurrencyPolicy::Forbid)
    }

    #[must_use]
    pub fn timeout(&self) -> Duration {
        self.timeout.unwrap_or(Self::DEFAULT_TIMEOUT)
    }

    #[must_use]
    pub fn retries(&self) -> i32 {
        self.retries.unwrap_or(Self::DEFAULT_RETRIES)
    }

    #[must_use]
    pub fn history(&self) -> i32 {
        self.history.unwrap_or(Self::DEFAULT_HISTORY)
    }
}

/// What happens when a run is due while the previous one is still running.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum ConcurrencyPolicy {
    Allow,
    Forbid,
    Replace,
}

impl ConcurrencyPolicy {
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Allow => "Allow",
            Self::Forbid => "Forbid",
            Self::Replace => "Replace",
        }
    }
}

/// State of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct JobRun {
    /// Name of the Job.
    pub name: String,
    /// Hash of the job's spec for this run.
    pub revision: String,
    /// State of the run. `Waiting`: its program has not started. `Cancelled`: its Job was deleted
    /// before it had a result.
    pub phase: RunPhase,
    /// Request for a run by hand. Absent for other runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request: Option<String>,
    /// Time at which the Job was created.
    pub created_at: Time,
    /// Time at which the run ended. Absent before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_at: Option<Time>,
    /// Why the run or its last attempt failed, or why it does not start. It ends with the last line
    /// that the container wrote.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
}

/// State of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum RunPhase {
    Waiting,
    Running,
    Succeeded,
    Failed,
    Cancelled,
}

impl RunPhase {
    #[must_use]
    pub const fn has_ended(self) -> bool {
        matches!(self, Self::Succeeded | Self::Failed | Self::Cancelled)
    }
}

impl JobRun {
    /// Longest request. The status repeats it. A UID, a generation and a time need 90 characters.
    pub const REQUEST_CHARS_MAX: usize = 128;

    /// Annotation of an application that asks for a run of the job.
    #[must_use]
    pub fn request_annotation(job: &str) -> String {
        format!("run.orlop.dev/{job}")
    }

    /// Start of the value of that annotation, `<uid>@<generation>#`. Any text follows, and each
    /// text is one run. The request names the spec of the application, so that it does nothing after
    /// a change or in a restored backup.
    #[must_use]
    pub fn request_prefix(application: &ObjectMeta) -> String {
        let uid = application.uid.as_deref().unwrap_or_default();
        format!("{uid}@{}#", application.generation.unwrap_or_default())
    }
}
