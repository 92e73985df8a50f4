//! Releases of new revisions: their settings, their state in the status, and commands.

mod command;
mod record;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Duration,
    job::{JobCheck, Migrate},
    pod::HttpHeader,
    rules,
};

pub use command::{Command, InvalidCommand, Verb};
pub use record::{
    CommandOutcome, CommandStatus, Hold, HoldOrigin, HoldReason, Promotion, ReleasePhase,
    ReleaseRecord, ReleaseStatus, Shortage,
};

/// Annotation on an AppService or a WorkerPool with a [`Command`] for its release.
pub const COMMAND: &str = "release.orlop.dev/command";

/// Release of a new revision of a service.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Release {
    #[serde(flatten)]
    pub strategy: ReleaseStrategy,

    /// Job that must succeed before a new revision starts, for example a database migration. The
    /// previous revision still gets requests and must be able to work with the result. Default:
    /// none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub migrate: Option<Migrate>,

    /// Checks of a new revision, before it gets requests or while the previous revision drains. The
    /// revision is held back if one of them fails. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub checks: Vec<Check>,
}

/// Steps of a release and their times. Those of an application apply to all components that do not
/// override them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ReleaseStrategy {
    /// Condition for the switch to a new revision that is ready. Default: `{mode: Automatic}`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub promote: Option<Promote>,

    /// Access to the new revision before it is promoted. Not allowed with a volume for one writer.
    /// Default: all replicas, without access through the edge.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preview: Option<Preview>,

    /// Percentage of the replicas that must be ready before requests are switched. Default: 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 100))]
    pub ready_at_least: Option<i32>,

    /// Time limit of each step, except the migration and the wait for a promotion. After it, the
    /// new revision is held back and the previous one stays in use. Default: 10m.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "24h")))]
    pub deadline: Option<Duration>,

    /// Time for which the previous revision finishes its requests after the switch. Connections
    /// that clients keep open are closed up to 5s earlier, or some seconds later if pods start
    /// slowly. Default: 20s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drain: Option<Duration>,

    /// Time for which the previous revision keeps running after the drain, so that `undo` does not
    /// have to start it. A revision with a volume for one writer is not kept. Default: 1m.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("0s", "24h")))]
    pub keep_old: Option<Duration>,

    /// Number of previous revisions to which `undo` can return. Default: 10.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 50))]
    pub history: Option<i32>,
}

impl ReleaseStrategy {
    pub const DEFAULT_READY_AT_LEAST: i32 = 100;
    pub const DEFAULT_DEADLINE: Duration = Duration::from_secs(600);
    pub const DEFAULT_DRAIN: Duration = Duration::from_secs(20);
    pub const DEFAULT_KEEP_OLD: Duration = Duration::from_secs(60);
    pub const DEFAULT_HISTORY: i32 = 10;

    #[must_use]
    pub fn ready_at_least(&self) -> i32 {
        self.ready_at_least.unwrap_or(Self::DEFAULT_READY_AT_LEAST)
    }

    #[must_use]
    pub fn deadline(&self) -> Duration {
        self.deadline.unwrap_or(Self::DEFAULT_DEADLINE)
    }

    #[must_use]
    pub fn drain(&self) -> Duration {
        self.drain.unwrap_or(Self::DEFAULT_DRAIN)
    }

    #[must_use]
    pub fn keep_old(&self) -> Duration {
        self.keep_old.unwrap_or(Self::DEFAULT_KEEP_OLD)
    }

    #[must_use]
    pub fn history(&self) -> i32 {
        self.history.unwrap_or(Self::DEFAULT_HISTORY)
    }

    /// Adds the settings of the application that this component does not override.
    #[must_use]
    pub fn or(&self, application: &Self) -> Self {
        let Self {
            promote,
            preview,
            ready_at_least,
            deadline,
            drain,
            keep_old,
            history,
        } = self.clone();
        Self {
            promote: promote.or_else(|| application.promote.clone()),
            preview: match (preview, &application.preview) {
                (Some(preview), Some(application)) => Some(preview.or(application)),
                (preview, application) => preview.or_else(|| application.clone()),
            },
            ready_at_least: ready_at_least.or(application.ready_at_least),
            deadline: deadline.or(application.deadline),
            drain: drain.or(application.drain),
            keep_old: keep_old.or(application.keep_old),
            history: history.or(application.history),
        }
    }
}

/// Condition for the promotion of a revision that is ready.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.after) || !has(self.mode) || self.mode == 'Automatic'",
    "message": "`after` must not be set with `mode: Manual`"
}]))]
pub struct Promote {
    /// `Automatic`: the release continues by itself. `Manual`: it waits until a user promotes it.
    /// Default: `Automatic`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<PromoteMode>,
    /// Time for which a revision that is ready and checked waits before its automatic promotion.
    /// Default: 0s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("0s", "24h")))]
    pub after: Option<Duration>,
}

/// Whether a revision that is ready is promoted automatically.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum PromoteMode {
    Automatic,
    Manual,
}

/// Access to a new revision before its promotion. It answers at `<service>-preview`. With `header`
/// or `path`, it also answers through the edge.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.header) || !has(self.path)",
    "message": "`header` must not be set with `path`"
}]))]
pub struct Preview {
    /// Number of replicas before the promotion. Default: as many as after it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub replicas: Option<i32>,
    /// Header of requests to the edge that reach the new revision. While there is no new revision,
    /// they reach the current one. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub header: Option<PreviewHeader>,
    /// Path of the edge below which requests reach the new revision: with `/next`, the route `/api`
    /// is at `/next/api`. The service gets the path without `/next`. Without a new revision the
    /// answer is 404. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 2, max = 64), regex(pattern = rules::BASE_PATH))]
    pub path: Option<String>,
}

impl Preview {
    /// Adds the settings of the application that this component does not override. A component with
    /// a `header` or a `path` inherits neither of them.
    fn or(self, application: &Self) -> Self {
        let Self {
            replicas,
            header,
            path,
        } = self;
        let has_address = header.is_some() || path.is_some();
        let inherited = (!has_address).then_some(application);
        Self {
            replicas: replicas.or(application.replicas),
            header: header.or_else(|| inherited?.header.clone()),
            path: path.or_else(|| inherited?.path.clone()),
        }
    }

    /// Whether requests to the edge can reach the new revision.
    #[must_use]
    pub fn is_at_edge(&self) -> bool {
        self.header.is_some() || self.path.is_some()
    }
}

/// Header of requests to the new revision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PreviewHeader {
    /// Name of the header, for example `X-Preview`.
    #[schemars(length(min = 1, max = 40), regex(pattern = rules::HEADER_NAME))]
    pub name: String,
    /// Complete value of the header. It is not case-sensitive.
    #[schemars(length(min = 1, max = 64), regex(pattern = rules::HEADER_WORD))]
    pub value: String,
}

/// Check of a new revision with exactly one of `http`, `prometheus` and `job`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "[has(self.http), has(self.prometheus), has(self.job)].filter(x, x).size() == 1",
        "message": "exactly one of `http`, `prometheus`, `job` must be set"
    },
    {
        "rule": "!has(self.job) || !(has(self.interval) || has(self.count))",
        "message": "`interval` and `count` must not be set with `job`, which runs once"
    }
]))]
pub struct Check {
    /// Name of the check, unique in the service.
    #[schemars(length(min = 1, max = 40), regex(pattern = rules::LABEL))]
    pub name: String,
    /// `BeforeSwitch`: the check uses the preview before the new revision gets requests.
    /// `AfterSwitch`: it runs while the previous revision drains, and a failure switches back.
    /// Default: `BeforeSwitch`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when: Option<CheckTime>,
    /// HTTP request to the new revision. Exactly one of `http`, `prometheus` and `job` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub http: Option<HttpCheck>,
    /// Query to Prometheus.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prometheus: Option<PrometheusCheck>,
    /// Job that checks the new revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<JobCheck>,
    /// Time between two requests or queries. Default: 1s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "1h")))]
    pub interval: Option<Duration>,
    /// Number of good answers after which the check passes. Default: 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub count: Option<i32>,
    /// Number of bad answers, or of failed attempts of a `job`, after which the check fails.
    /// Default: 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub failures: Option<i32>,
}

impl Check {
    pub const DEFAULT_INTERVAL: Duration = Duration::from_secs(1);
    pub const DEFAULT_COUNT: i32 = 3;
    pub const DEFAULT_FAILURES: i32 = 3;

    #[must_use]
    pub fn when(&self) -> CheckTime {
        self.when.unwrap_or(CheckTime::BeforeSwitch)
    }

    #[must_use]
    pub fn interval(&self) -> Duration {
        self.interval.unwrap_or(Self::DEFAULT_INTERVAL)
    }

    #[must_use]
    pub fn count(&self) -> i32 {
        self.count.unwrap_or(Self::DEFAULT_COUNT)
    }

    #[must_use]
    pub fn failures(&self) -> i32 {
        self.failures.unwrap_or(Self::DEFAULT_FAILURES)
    }
}

/// Time of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum CheckTime {
    BeforeSwitch,
    AfterSwitch,
}

/// HTTP request to the new revision.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct HttpCheck {
    /// Absolute path of the request, with an optional query.
    #[schemars(length(min = 1, max = 256), regex(pattern = rules::REQUEST_TARGET))]
    pub path: String,
    /// Headers of the request, such as `Host`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub http_headers: Vec<HttpHeader>,
    /// Status of a good answer. Default: 200.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 100, max = 599))]
    pub status: Option<i32>,
    /// Text that a good answer contains in its first 64 KiB. Default: any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 256))]
    pub body: Option<String>,
    /// Time after which a missing answer counts as a bad one. The other checks of the service wait
    /// that long for their next turn. Default: 3s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("3s", "30s")))]
    pub timeout: Option<Duration>,
}

impl HttpCheck {
    pub const DEFAULT_STATUS: i32 = 200;
    pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(3);

    #[must_use]
    pub fn status(&self) -> i32 {
        self.status.unwrap_or(Self::DEFAULT_STATUS)
    }

    #[must_use]
    pub fn timeout(&self) -> Duration {
        self.timeout.unwrap_or(Self::DEFAULT_TIMEOUT)
    }
}

/// Query to Prometheus. Without `min` and `max`, any number is a good answer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PrometheusCheck {
    /// Address of Prometheus in the cluster, for example `http://prometheus.monitoring:9090`.
    #[schemars(length(min = 8, max = 256), regex(pattern = rules::HTTP_ADDRESS))]
    pub url: String,
    /// PromQL query with one number as its result. `{{revision}}` is replaced by the name of the
    /// new revision.
    #[schemars(length(min = 1, max = 1024))]
    pub query: String,
    /// Minimum of a good answer, a decimal number. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::DECIMAL))]
    pub min: Option<String>,
    /// Maximum of a good answer, a decimal number. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::DECIMAL))]
    pub max: Option<String>,
}

/// Release of a new revision of workers.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct WorkerRelease {
    /// `Handover`: the previous workers take no more jobs when the new ones are ready. `Overlap`:
    /// both take jobs until the new revision is promoted, which needs volumes with `ReadWriteMany`.
    /// Default: `Handover`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<HandoverMode>,
    /// Condition for the start of the new workers with `Handover`, or for the end of the previous
    /// ones with `Overlap`. Default: `{mode: Automatic}`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub promote: Option<Promote>,
    /// Time limit of each step, except the wait for a promotion. After it, the new revision is held
    /// back and the previous one stays in use. Default: 10m.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "24h")))]
    pub deadline: Option<Duration>,
    /// Number of previous revisions to which `undo` can return. Default: 10.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 50))]
    pub history: Option<i32>,
}

/// Whether two revisions take jobs at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum HandoverMode {
    Handover,
    Overlap,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_component_overrides_single_fields_of_its_application() {
        let component = ReleaseStrategy {
            drain: Some(Duration::from_secs(1)),
            ..ReleaseStrategy::default()
        };
        let application = ReleaseStrategy {
            drain: Some(Duration::from_secs(2)),
            history: Some(3),
            ..ReleaseStrategy::default()
        };
        let both = component.or(&application);
        assert_eq!((both.drain(), both.history()), (Duration::from_secs(1), 3));
    }

    #[test]
    fn a_preview_is_reached_by_a_header_or_a_path_but_not_both() {
        let preview = |replicas: Option<i32>, path: Option<&str>| Preview {
            replicas,
            header: None,
            path: path.map(str::to_owned),
        };
        let header = PreviewHeader {
            name: "X-Preview".to_owned(),
            value: "next".to_owned(),
        };
        let application = Preview {
            header: Some(header.clone()),
            ..preview(Some(2), None)
        };
        let with_replicas = preview(Some(1), None).or(&application);
        assert_eq!(
            (with_replicas.replicas, with_replicas.header),
            (Some(1), Some(header))
        );
        let with_path = preview(None, Some("/next")).or(&application);
        assert_eq!(with_path, preview(Some(2), Some("/next")));
    }
}
