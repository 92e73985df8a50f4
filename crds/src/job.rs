//! Jobs of a release: migrations and checks.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Duration, pod::RunAs, rules};

/// Container of a Job. It has the environment, the bindings, the ServiceAccount, the resources, the
/// scheduling and the volumes of the service, but no `claim` and no `existingClaim`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct JobContainer {
    /// Container image. Required for APIs. Default: the image of the service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: Option<String>,

    /// Command of the container. It succeeds with exit code 0. Default: the entry point of the
    /// image.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(length(max = 4096)))]
    pub command: Vec<String>,

    /// Arguments of the command. Default: those of the image, or none if `command` is set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), inner(length(max = 4096)))]
    pub args: Vec<String>,

    #[serde(flatten)]
    pub run_as: RunAs,
}

/// Job that must succeed before any pod of a new revision starts, also before the first revision.
/// It runs once for each revision. A change of its settings is released as a new revision. The
/// previous revision gets requests during the migration, and `undo` does not revert a migration. So
/// the previous revision must be able to work with the result.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = rules::image_or_command()))]
pub struct Migrate {
    #[serde(flatten)]
    pub container: JobContainer,

    /// Time limit for all attempts together. Then the migration is stopped and has failed. Default:
    /// 1h.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "24h")))]
    pub timeout: Option<Duration>,

    /// Number of retries after a failure. The first one starts after 10s, and each further delay is
    /// twice as long. Default: 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 10))]
    pub retries: Option<i32>,
}

impl Migrate {
    /// Long enough to create an index on a large table. To stop a migration is worse than to wait.
    pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(3600);
    pub const DEFAULT_RETRIES: i32 = 3;

    #[must_use]
    pub fn timeout(&self) -> Duration {
        self.timeout.unwrap_or(Self::DEFAULT_TIMEOUT)
    }

    #[must_use]
    pub fn retries(&self) -> i32 {
        self.retries.unwrap_or(Self::DEFAULT_RETRIES)
    }
}

/// Job that checks the new revision and passes with exit code 0. The variable `ORLOP_URL` contains
/// the address of that revision: the preview before the switch, the service after it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = rules::image_or_command()))]
pub struct JobCheck {
    #[serde(flatten)]
    pub container: JobContainer,

    /// Time limit for all attempts together. Then the check is stopped and has failed. Default: 5m.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "24h")))]
    pub timeout: Option<Duration>,
}

impl JobCheck {
    /// Shorter than the default `deadline` of a step, so that the error names the check.
    pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(300);

    #[must_use]
    pub fn timeout(&self) -> Duration {
        self.timeout.unwrap_or(Self::DEFAULT_TIMEOUT)
    }
}
