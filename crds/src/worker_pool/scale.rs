//! How the number of workers follows the queue.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Duration, rules};

/// Scaling by the jobs in the queue.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.min) || self.min <= self.max",
    "message": "`min` must be less than or equal to `max`"
}]))]
pub struct Scale {
    /// Minimum number of workers. Default: 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 1000))]
    pub min: Option<i32>,
    /// Higher minimums for some hours, so that workers run before the jobs arrive. The highest one
    /// that applies counts. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub minimums: Vec<TimedMinimum>,
    /// Maximum number of workers.
    #[schemars(range(min = 1, max = 1000))]
    pub max: i32,
    /// Time in which the workers should finish the waiting jobs. Default: 1m.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "24h")))]
    pub drain_within: Option<Duration>,
    /// Duration of one job, until the workers have measured it. Your own consumer is not measured.
    /// Default: 1s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1ms", "10m")))]
    pub expected_service_time: Option<Duration>,
}

impl Scale {
    pub const DEFAULT_MIN: i32 = 0;
    pub const DEFAULT_DRAIN_WITHIN: Duration = Duration::from_secs(60);
    pub const DEFAULT_EXPECTED_SERVICE_TIME: Duration = Duration::from_secs(1);

    #[must_use]
    pub fn min(&self) -> i32 {
        self.min.unwrap_or(Self::DEFAULT_MIN)
    }

    #[must_use]
    pub fn drain_within(&self) -> Duration {
        self.drain_within.unwrap_or(Self::DEFAULT_DRAIN_WITHIN)
    }

    #[must_use]
    pub fn expected_service_time(&self) -> Duration {
        self.expected_service_time
            .unwrap_or(Self::DEFAULT_EXPECTED_SERVICE_TIME)
    }
}

/// A minimum that applies for some hours of a day.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TimedMinimum {
    /// Minimum number of workers in these hours, at most `scale.max`.
    #[schemars(range(min = 1, max = 1000))]
    pub min: i32,
    /// Time of day at which it begins, for example `08:00`.
    #[schemars(length(min = 4, max = 5), regex(pattern = rules::TIME_OF_DAY))]
    pub from: String,
    /// Time of day at which it ends. One that is not after `from` is on the next day.
    #[schemars(length(min = 4, max = 5), regex(pattern = rules::TIME_OF_DAY))]
    pub until: String,
    /// Days on which it begins. Default: every day.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 7))]
    pub days: Vec<Day>,
    /// Time zone of `from` and `until`, for example `Europe/Berlin`. Default: UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64), regex(pattern = rules::TIME_ZONE))]
    pub time_zone: Option<String>,
}

impl TimedMinimum {
    pub const DEFAULT_TIME_ZONE: &str = "UTC";
}

/// A day of the week.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum Day {
    Mon,
    Tue,
    Wed,
    Thu,
    Fri,
    Sat,
    Sun,
}
