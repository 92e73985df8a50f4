//! State of releases in the status.

use std::fmt;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{MicroTime, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// State of the releases. Each decision about a release depends only on this record, the spec and
/// the observed state.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ReleaseRecord {
    /// Revision that gets the requests, or takes the jobs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub active_revision: Option<String>,
    /// Revision that was active before. `undo` returns to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_revision: Option<String>,
    /// Current release. Absent between two releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<ReleaseStatus>,
    /// Reason why the declared revision is held back. Absent if it is not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold: Option<Hold>,
    /// Revision that got the requests although the operator could not connect to it, usually because
    /// of a NetworkPolicy. Absent if the last switch was verified by connections.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unverified_revision: Option<String>,
    /// ResourceQuota that is too small for the next pods. They start when it is large enough.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shortage: Option<Shortage>,
    /// Last command and its result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<CommandStatus>,
}

/// ResourceQuota that is too small for the next pods. The numbers are not updated until the quota
/// is large enough.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Shortage {
    /// Name of the ResourceQuota.
    pub quota: String,
    /// Limited resource, for example `pods` or `requests.cpu`.
    pub resource: String,
    /// Number of pods that cannot start.
    pub pods: i32,
    /// Amount that these pods need together.
    pub needed: String,
    /// Free amount when the shortage was found.
    pub left: String,
    /// Total amount of the quota.
    pub hard: String,
}

impl fmt::Display for Shortage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            quota,
            resource,
            pods,
            needed,
            left,
            hard,
        } = self;
        let s = if *pods == 1 { "" } else { "s" };
        write!(f, "it needs {pods} pod{s}")?;
        if !matches!(resource.as_str(), "pods" | "count/pods") {
            write!(f, " with {needed} of `{resource}` in all")?;
        }
        write!(f, ", and ResourceQuota '{quota}' leaves {left} of {hard}")
    }
}

/// State of the current release.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ReleaseStatus {
    /// Phase of the release.
    pub phase: ReleasePhase,
    /// Revision that was active at the start of the release. The same as `to` for the first
    /// revision.
    pub from: String,
    /// New revision.
    pub to: String,
    /// Number of replicas of `from` at the start of the release. It keeps them until the end.
    pub from_replicas: i32,
    /// Start of the phase.
    pub since: Time,
    /// Start of the release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub begun: Option<MicroTime>,
    /// Time of the decision to switch requests to `to`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub decided: Option<MicroTime>,
    /// Time at which the Service selected `to`. The drain of `from` begins then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub switched: Option<MicroTime>,
    /// Promotion by a user: `Gate` ends the wait for a promotion, `Full` also skips the checks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub promoted: Option<Promotion>,
    /// Time at which a user paused the release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_since: Option<Time>,
    /// Number of times that `to` lost all its replicas after the switch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deaths: Option<i32>,
    /// Names of the `job` checks that have passed in this phase. They do not run again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 8))]
    pub passed: Vec<String>,
    /// Description of what the phase waits for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<String>,
    /// Description of the next step and its time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

impl ReleaseStatus {
    /// Whether this is the migration before the first revision.
    #[must_use]
    pub fn is_first(&self) -> bool {
        self.from == self.to
    }
}

/// Phase of a release.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum ReleasePhase {
    /// The migration of the new revision runs or is about to run.
    Migrating,
    /// The pods of the new revision start. The old one gets the requests.
    Starting,
    /// The new revision is checked through its preview.
    Checking,
    /// The new revision waits for its promotion.
    Gated,
    /// The new revision grows from the size of its preview to its full size.
    Scaling,
    /// The switch is decided. The old or the new revision gets the requests, and both are ready.
    Switching,
    /// The Service selects the new revision. The operator verifies that it answers and that the old
    /// one gets no new requests.
    Verifying,
    /// The new revision gets the requests. The old one finishes those that it has.
    Draining,
    /// The old revision keeps running in new pods, so that `undo` is fast.
    Keeping,
}

impl ReleasePhase {
    pub const ALL: [Self; 9] = [
        Self::Migrating,
        Self::Starting,
        Self::Checking,
        Self::Gated,
        Self::Scaling,
        Self::Switching,
        Self::Verifying,
        Self::Draining,
        Self::Keeping,
    ];

    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Migrating => "Migrating",
            Self::Starting => "Starting",
            Self::Checking => "Checking",
            Self::Gated => "Gated",
            Self::Scaling => "Scaling",
            Self::Switching => "Switching",
            Self::Verifying => "Verifying",
            Self::Draining => "Draining",
            Self::Keeping => "Keeping",
        }
    }

    /// Whether the old revision still gets all requests.
    #[must_use]
    pub const fn is_before_switch(self) -> bool {
        matches!(
            self,
            Self::Migrating | Self::Starting | Self::Checking | Self::Gated | Self::Scaling
        )
    }
}

/// Promotion of a revision by a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum Promotion {
    Gate,
    Full,
}

/// Reason why the declared revision is held back. The hold ends when another revision is declared
/// or this one is promoted. A changed ConfigMap or Secret does not release what a user took back.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Hold {
    /// Declared revision.
    pub revision: String,
    /// Revision that is used instead.
    pub instead: String,
    /// Machine-readable reason.
    pub reason: HoldReason,
    /// Reason as a sentence.
    pub message: String,
    /// Time at which the revision was held back.
    pub since: Time,
    /// Revisions at the time of `undo` or `abort`. Absent until a ConfigMap or Secret changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<HoldOrigin>,
}

impl Hold {
    /// The revision to which the hold has first returned. One with changed values may not be stored yet, but has the
    /// same pod.
    pub fn first_instead(&self) -> &str {
        self.origin
            .as_ref()
            .map_or(&self.instead, |origin| &origin.instead)
    }
}

/// Revisions at the time of `undo` or `abort`. Their difference is what the user took back.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct HoldOrigin {
    /// Revision that the user took back.
    pub revision: String,
    /// Revision to which the user returned.
    pub instead: String,
    /// Revision with changed values whose release has failed. It is not tried again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed: Option<String>,
}

/// Reason why a revision is held back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum HoldReason {
    /// A user aborted its release.
    Aborted,
    /// A user returned to another revision.
    Undone,
    /// A step took longer than `deadline`.
    DeadlineExceeded,
    /// Its migration failed.
    MigrationFailed,
    /// A check failed.
    CheckFailed,
    /// It lost all its replicas several times after it got requests.
    Died,
    /// The operator could not connect to make a check, so nothing is known against the revision.
    Unreachable,
    /// It adds a volume that no node reaches together with its other ones.
    VolumeOutOfReach,
}

impl HoldReason {
    /// Whether a user took the revision back, and not the operator.
    #[must_use]
    pub const fn is_by_user(self) -> bool {
        matches!(self, Self::Aborted | Self::Undone)
    }
}

/// Command and its result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CommandStatus {
    /// Text of the annotation.
    pub command: String,
    /// Whether the command was carried out.
    pub outcome: CommandOutcome,
    /// Effect of the command, or the reason why it was refused.
    pub message: String,
    /// Time of the result.
    pub at: Time,
}

/// Result of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum CommandOutcome {
    Done,
    Refused,
}
