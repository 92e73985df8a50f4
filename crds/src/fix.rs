//! How a problem is solved: as data for programs, and as a sentence for people.
//!
//! Nothing reads the sentence. `orlop why` finds the line of a manifest by [`Remedy::field`], and a test or a
//! script can run [`Remedy::commands`].

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Duration, Reason};

/// The fix as data. If the sentence names several ways, this is one of them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Remedy {
    /// `Wait` for at most `within`, `Change` the `field`, run a `Command`, or do something `Outside` of Orlop,
    /// such as reading a log or adding a node.
    #[serde(rename = "type")]
    pub kind: RemedyType,
    /// Kind and name of the object that has the field, for example `DatabaseTier/shop-db`. A component is
    /// changed through its AppPlatform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
    /// Field that the problem concerns, for example `spec.postgres.storage`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
    /// Value in the spec that the problem concerns, for example the name of a missing Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// Lines for a shell whose current namespace is that of the object. Each solves the problem alone, and
    /// the sentence says how to choose and what is lost.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<String>,
    /// Time after which waiting is no longer enough. It counts from the last change of the condition
    /// `Reconciling`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub within: Option<Duration>,
}

#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[schemars(inline)]
pub enum RemedyType {
    Wait,
    Change,
    Command,
    Outside,
}

impl Remedy {
    /// Nodes, volumes and slow programs start within this time. It is the default `deadline` of a release.
    pub const USUAL_WAIT: Duration = Duration::from_secs(600);
}

/// A fix in both forms.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fix {
    pub remedy: Box<Remedy>,
    pub sentence: String,
}

impl Fix {
    pub fn wait(sentence: impl Into<String>) -> Self {
        let mut fix = Self::new(RemedyType::Wait, sentence);
        fix.remedy.within = Some(Remedy::USUAL_WAIT);
        fix
    }

    /// `field` is a whole path such as `spec.backup.keep`, or a *setting* such as `storage`, which several
    /// kinds have in different places. The operator replaces a setting by its path before it reports the fix.
    pub fn change(field: impl Into<String>, sentence: impl Into<String>) -> Self {
        Self::new(RemedyType::Change, sentence).with_field(field)
    }

    pub fn run(commands: impl IntoIterator<Item = String>, sentence: impl Into<String>) -> Self {
        let mut fix = Self::new(RemedyType::Command, sentence);
        fix.remedy.commands.extend(commands);
        fix
    }

    pub fn outside(sentence: impl Into<String>) -> Self {
        Self::new(RemedyType::Outside, sentence)
    }

    /// Names the field that the problem concerns, as in [`Self::change`].
    #[must_use]
    pub fn with_field(mut self, field: impl Into<String>) -> Self {
        self.remedy.field = Some(field.into());
        self
    }

    /// Names the value that the problem concerns.
    #[must_use]
    pub fn with_value(mut self, value: impl Into<String>) -> Self {
        self.remedy.value = Some(value.into());
        self
    }

    /// Names the object that has the field, if it is not the one that reports the problem.
    #[must_use]
    pub fn in_object(mut self, object: &impl ToString) -> Self {
        self.remedy.object = Some(object.to_string());
        self
    }

    fn new(kind: RemedyType, sentence: impl Into<String>) -> Self {
        let remedy = Box::new(Remedy {
            kind,
            object: None,
            field: None,
            value: None,
            commands: Vec::new(),
            within: None,
        });
        let sentence = sentence.into();
        Self { remedy, sentence }
    }
}

/// The fix that applies unless the cause knows a better one.
impl From<Reason> for Fix {
    fn from(reason: Reason) -> Self {
        use Reason as R;
        let sentence = reason.fix();
        let change = |setting| Self::change(setting, sentence);
        let outside = |setting| Self::outside(sentence).with_field(setting);
        let release = |verbs: &[&str]| {
            Self::run(
                verbs.iter().map(|verb| format!("{RELEASE} {verb}")),
                sentence,
            )
        };
        match reason {
            R::ImagePullFailed => change("image"),
            R::Unschedulable => change("resources.requests"),
            R::OutOfMemory => change("resources.limits.memory"),
            R::DiskFull => change("storage"),
            R::MemoryFull => change("memory"),
            R::TooFewZones | R::ResizeBlocked => change("shards"),
            R::ProbeFailing => change("probes"),
            R::QueueMissing => change("source"),
            R::MigrationFailed => release(&["promote"]).with_field("release.migrate"),
            R::ReleaseHeld => release(&["promote"]),
            R::AwaitingPromotion => release(&["promote", "abort"]),
            R::QuotaExceeded => outside("replicas"),
            R::ConfigMissing => outside("env"),
            R::DependencyMissing => outside("uses"),
            R::VolumePending => outside("storageClassName"),
            R::HandlerFailing => outside("handler"),
            R::RestoreRefused => outside("to"),
            R::BindingMissing
            | R::DependencyNotReady
            | R::Degraded
            | R::Forming
            | R::Draining
            | R::Migrating
            | R::Restoring
            | R::Starting
            | R::Progressing
            | R::Available => Self::wait(sentence),
            R::NameTaken
            | R::InvalidSpec
            | R::RuleBroken
            | R::ApplyFailed
            | R::PodsForbidden
            | R::CertificateInvalid
            | R::DataConflict
            | R::VolumeInUse
            | R::CredentialsRefused
            | R::ShardLost
            | R::Unreachable
            | R::TypesRefused
            | R::CrashLooping
            | R::JobFailed
            | R::RestoreFailed
            | R::BackupFailed
            | R::BackupExpired
            | R::ArchiveFailing
            | R::StatisticsMissing
            | R::MetricsMissing
            | R::CertificateExpiring
            | R::NotEnforced => Self::outside(sentence),
        }
    }
}

/// Start of the commands for releases. The operator adds the name of the released object to them.
pub const RELEASE: &str = "orlop release";
