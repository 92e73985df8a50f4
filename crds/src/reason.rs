//! Reasons of conditions. The documentation of the reasons is generated from this list.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Reason of a condition, for programs. The most severe reason comes first. If several parts fail,
/// the summary names the most severe one.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[schemars(inline)]
pub enum Reason {
    NameTaken,
    InvalidSpec,
    RuleBroken,
    ApplyFailed,
    QuotaExceeded,
    PodsForbidden,
    ImagePullFailed,
    ConfigMissing,
    CertificateInvalid,
    DataConflict,
    TooFewZones,
    ResizeBlocked,
    VolumeInUse,
    VolumePending,
    Unschedulable,
    DiskFull,
    MemoryFull,
    CredentialsRefused,
    OutOfMemory,
    ShardLost,
    Unreachable,
    TypesRefused,
    CrashLooping,
    ProbeFailing,
    MigrationFailed,
    JobFailed,
    RestoreRefused,
    RestoreFailed,
    BackupFailed,
    BackupExpired,
    ArchiveFailing,
    QueueMissing,
    DependencyMissing,
    BindingMissing,
    HandlerFailing,
    ReleaseHeld,
    StatisticsMissing,
    MetricsMissing,
    CertificateExpiring,
    NotEnforced,
    DependencyNotReady,
    Degraded,
    Forming,
    AwaitingPromotion,
    Draining,
    Migrating,
    Restoring,
    Starting,
    Progressing,
    Available,
}

impl Reason {
    pub const ALL: [Self; 50] = [
        Self::NameTaken,
        Self::InvalidSpec,
        Self::RuleBroken,
        Self::ApplyFailed,
        Self::QuotaExceeded,
        Self::PodsForbidden,
        Self::ImagePullFailed,
        Self::ConfigMissing,
        Self::CertificateInvalid,
        Self::DataConflict,
        Self::TooFewZones,
        Self::ResizeBlocked,
        Self::VolumeInUse,
        Self::VolumePending,
        Self::Unschedulable,
        Self::DiskFull,
        Self::MemoryFull,
        Self::CredentialsRefused,
        Self::OutOfMemory,
        Self::ShardLost,
        Self::Unreachable,
        Self::TypesRefused,
        Self::CrashLooping,
        Self::ProbeFailing,
        Self::MigrationFailed,
        Self::JobFailed,
        Self::RestoreRefused,
        Self::RestoreFailed,
        Self::BackupFailed,
        Self::BackupExpired,
        Self::ArchiveFailing,
        Self::QueueMissing,
        Self::DependencyMissing,
        Self::BindingMissing,
        Self::HandlerFailing,
        Self::ReleaseHeld,
        Self::StatisticsMissing,
        Self::MetricsMissing,
        Self::CertificateExpiring,
        Self::NotEnforced,
        Self::DependencyNotReady,
        Self::Degraded,
        Self::Forming,
        Self::AwaitingPromotion,
        Self::Draining,
        Self::Migrating,
        Self::Restoring,
        Self::Starting,
        Self::Progressing,
        Self::Available,
    ];

    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::NameTaken => "NameTaken",
            Self::InvalidSpec => "InvalidSpec",
            Self::RuleBroken => "RuleBroken",
            Self::ApplyFailed => "ApplyFailed",
            Self::QuotaExceeded => "QuotaExceeded",
            Self::PodsForbidden => "PodsForbidden",
            Self::ImagePullFailed => "ImagePullFailed",
            Self::ConfigMissing => "ConfigMissing",
            Self::CertificateInvalid => "CertificateInvalid",
            Self::DataConflict => "DataConflict",
            Self::TooFewZones => "TooFewZones",
            Self::ResizeBlocked => "ResizeBlocked",
            Self::VolumeInUse => "VolumeInUse",
            Self::VolumePending => "VolumePending",
            Self::Unschedulable => "Unschedulable",
            Self::DiskFull => "DiskFull",
            Self::MemoryFull => "MemoryFull",
            Self::CredentialsRefused => "CredentialsRefused",
            Self::OutOfMemory => "OutOfMemory",
            Self::ShardLost => "ShardLost",
            Self::Unreachable => "Unreachable",
            Self::TypesRefused => "TypesRefused",
            Self::CrashLooping => "CrashLooping",
            Self::ProbeFailing => "ProbeFailing",
            Self::MigrationFailed => "MigrationFailed",
            Self::JobFailed => "JobFailed",
            Self::RestoreRefused => "RestoreRefused",
            Self::RestoreFailed => "RestoreFailed",
            Self::BackupFailed => "BackupFailed",
            Self::BackupExpired => "BackupExpired",
            Self::ArchiveFailing => "ArchiveFailing",
            Self::QueueMissing => "QueueMissing",
            Self::DependencyMissing => "DependencyMissing",
            Self::BindingMissing => "BindingMissing",
            Self::HandlerFailing => "HandlerFailing",
            Self::ReleaseHeld => "ReleaseHeld",
            Self::StatisticsMissing => "StatisticsMissing",
            Self::MetricsMissing => "MetricsMissing",
            Self::CertificateExpiring => "CertificateExpiring",
            Self::NotEnforced => "NotEnforced",
            Self::DependencyNotReady => "DependencyNotReady",
            Self::Degraded => "Degraded",
            Self::Forming => "Forming",
            Self::AwaitingPromotion => "AwaitingPromotion",
            Self::Draining => "Draining",
            Self::Migrating => "Migrating",
            Self::Restoring => "Restoring",
            Self::Starting => "Starting",
            Self::Progressing => "Progressing",
            Self::Available => "Available",
        }
    }

    /// `None` for a reason that only another version knows.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|reason| reason.as_str() == text)
    }

    /// What happened, in a sentence for the documentation.
    #[must_use]
    pub const fn meaning(self) -> &'static str {
        match self {
            Self::NameTaken => "another owner has an object with a name that Orlop needs",
            Self::InvalidSpec => "the API server accepted the spec, but Orlop cannot run it",
            Self::RuleBroken => "the spec breaks a rule of its Environment, and is held back",
            Self::ApplyFailed => {
                "the API server has refused a write, or a broker has refused a topic or a queue"
            }
            Self::QuotaExceeded => "a ResourceQuota of the namespace is too small for the pods",
            Self::PodsForbidden => {
                "a policy of the cluster or of the namespace does not allow the pods"
            }
            Self::ImagePullFailed => "the image cannot be pulled",
            Self::ConfigMissing => "a Secret, a ConfigMap or one of their keys does not exist",
            Self::CertificateInvalid => {
                "a Secret of `edge.tls` has a certificate that the edge cannot use, or one that has expired"
            }
            Self::DataConflict => {
                "the volumes or the backups of a data service contain data that does not belong together"
            }
            Self::TooFewZones => {
                "a zone would contain half of the primaries of a cache or more, or two nodes of one shard"
            }
            Self::ResizeBlocked => {
                "a cache or a broker works, but cannot change to the declared number of shards or nodes"
            }
            Self::VolumeInUse => "a volume for one writer is in use by a pod of another workload",
            Self::VolumePending => "a volume cannot be created, bound or attached",
            Self::Unschedulable => {
                "no node has enough free resources for a pod or meets its constraints"
            }
            Self::DiskFull => {
                "the volume of a data service is full or almost full, and writes are rejected"
            }
            Self::MemoryFull => "a data service has reached its memory limit and rejects writes",
            Self::CredentialsRefused => "a data service rejects the credentials",
            Self::OutOfMemory => {
                "the container was killed because it used more memory than its limit"
            }
            Self::ShardLost => "the data of a cache shard is not available",
            Self::Unreachable => {
                "a data service that runs, the machine of one of its pods, or the target of a check does not answer"
            }
            Self::TypesRefused => "the stored data of an API does not allow its declared types",
            Self::CrashLooping => "the container exits again and again",
            Self::ProbeFailing => "the container runs, but its probe fails",
            Self::MigrationFailed => {
                "the migration before the first revision has failed in all attempts"
            }
            Self::JobFailed => "a job that runs once has failed in all attempts",
            Self::RestoreRefused => "a Restore cannot reach its target, and has changed nothing",
            Self::RestoreFailed => {
                "a restore or a test of the backups has failed, and has deleted nothing"
            }
            Self::BackupFailed => "a backup has failed, or its store cannot be used",
            Self::BackupExpired => "the store no longer has the backup",
            Self::ArchiveFailing => {
                "changes of a database do not reach the store, and fill its volume meanwhile"
            }
            Self::Restoring => "a Restore replaces the data of a database",
            Self::QueueMissing => "the queue of the workers does not exist on the broker",
            Self::DependencyMissing => {
                "a component or an object that the spec refers to does not exist"
            }
            Self::BindingMissing => {
                "the Secret with the address and credentials of a data service does not exist yet"
            }
            Self::HandlerFailing => "the service that handles the jobs fails",
            Self::ReleaseHeld => "the declared revision is held back, and another one is in use",
            Self::StatisticsMissing => {
                "there are no recent statistics of the queue, so the number of workers does not change"
            }
            Self::MetricsMissing => {
                "the CPU usage of the replicas is unknown, so their number does not change"
            }
            Self::CertificateExpiring => "a certificate of the edge expires soon",
            Self::NotEnforced => "a connection succeeds that Orlop's NetworkPolicies deny",
            Self::DependencyNotReady => "a required component is not ready",
            Self::Degraded => "requests are answered, but a copy of the data is missing",
            Self::Forming => "the nodes of a cache are being joined to a cluster",
            Self::AwaitingPromotion => "a new revision is ready and waits for its promotion",
            Self::Draining => "the previous revision finishes its open requests",
            Self::Migrating => "the migration of a new revision runs or is about to run",
            Self::Starting => "pods are being created and started",
            Self::Progressing => "Orlop has changed an object and waits for the result",
            Self::Available => "all declared components run and answer",
        }
    }

    /// What the user can do, as a part of a sentence.
    #[must_use]
    pub const fn fix(self) -> &'static str {
        match self {
            Self::NameTaken => "rename the component, or delete the other object",
            Self::InvalidSpec => "correct the named field",
            Self::RuleBroken => "change the named field; what runs is not changed until then",
            Self::ApplyFailed => {
                "correct the cause that the API server names; Orlop tries again by itself"
            }
            Self::QuotaExceeded => "raise the quota, or lower `replicas` or `resources`",
            Self::PodsForbidden => "change the named setting or the policy",
            Self::ImagePullFailed => {
                "correct `image`, or `imagePullSecrets` for a private registry"
            }
            Self::ConfigMissing => {
                "create the missing object or key, or correct the reference to it"
            }
            Self::CertificateInvalid => {
                "store a valid certificate with its own key in the named Secret"
            }
            Self::DataConflict => "delete the volume that does not belong to the others",
            Self::TooFewZones => {
                "declare 3 or at least 5 shards, add zones, or set `zoneMajority: Allow`"
            }
            Self::ResizeBlocked => "raise `memory`, or set `shards` to its earlier value",
            Self::VolumeInUse => "stop the named workload, or give each workload its own volume",
            Self::VolumePending => {
                "check the storage class and its capacity, and that the pod's volumes are in one zone that has nodes"
            }
            Self::Unschedulable => {
                "lower `resources.requests`, change `nodeSelector` or `tolerations`, or add nodes"
            }
            Self::DiskFull => {
                "delete data, or raise `storage` if the storage class allows expansion"
            }
            Self::MemoryFull => {
                "raise the memory, store less, or set another `evictionPolicy` for a cache"
            }
            Self::CredentialsRefused => "correct the password in the named Secret",
            Self::OutOfMemory => {
                "raise `resources.limits.memory`, or reduce the memory usage of the program"
            }
            Self::ShardLost => "restore the node or the volume of the named shard",
            Self::Unreachable => {
                "read the log of the container, and check that a NetworkPolicy admits the operator"
            }
            Self::TypesRefused => "change `types` or the named rows; the API tries again by itself",
            Self::CrashLooping => "read the log of the container",
            Self::ProbeFailing => "correct the program, `port` or `probes`, for example `startup`",
            Self::MigrationFailed => {
                "correct the cause, then try again with `orlop release promote`, or correct `release.migrate`"
            }
            Self::JobFailed => "correct the job, or delete its Job to run it again",
            Self::RestoreRefused => "create a Restore with another name and a reachable target",
            Self::RestoreFailed => "read the log of the Job, correct the cause, and try again",
            Self::BackupFailed => "read the log of the backup server, and correct the cause",
            Self::BackupExpired => {
                "delete the Backup; raise `backup.keep` to keep later ones longer"
            }
            Self::ArchiveFailing => {
                "check the backup server and its store, or remove `backup` to free the volume"
            }
            Self::QueueMissing => {
                "add the queue to the `queues` of the broker, or correct `source`"
            }
            Self::DependencyMissing => {
                "create the missing component or object, or correct the reference to it"
            }
            Self::BindingMissing => {
                "wait until the data service is created, or create it if it is not declared"
            }
            Self::HandlerFailing => "read the log of the service",
            Self::ReleaseHeld => {
                "declare another revision, or release this one with `orlop release promote`"
            }
            Self::StatisticsMissing => {
                "check the source of the jobs; the number changes again when it answers"
            }
            Self::MetricsMissing => {
                "install metrics-server or check it; the number changes again when it answers"
            }
            Self::CertificateExpiring => "renew the certificate in the named Secret",
            Self::NotEnforced => {
                "install a network plugin that enforces policies, or remove a policy that allows more"
            }
            Self::DependencyNotReady => "check the named component",
            Self::Degraded => "wait, and check the named node if this lasts",
            Self::AwaitingPromotion => "run `orlop release promote`, or `orlop release abort`",
            Self::Forming
            | Self::Draining
            | Self::Migrating
            | Self::Restoring
            | Self::Starting
            | Self::Progressing => "wait",
            Self::Available => "nothing to do",
        }
    }

    /// Whether waiting is enough. For other reasons `Stalled` is true: after a deadline if the
    /// state [may recover](Self::may_recover), otherwise at once.
    #[must_use]
    pub const fn is_transient(self) -> bool {
        matches!(
            self,
            Self::BindingMissing
                | Self::DependencyNotReady
                | Self::Degraded
                | Self::Forming
                | Self::AwaitingPromotion
                | Self::Draining
                | Self::Migrating
                | Self::Restoring
                | Self::Starting
                | Self::Progressing
                | Self::Available
        )
    }

    /// Whether the state often improves by itself within minutes: a container starts slowly, a node
    /// is added, or a Secret is created later than its users.
    #[must_use]
    pub const fn may_recover(self) -> bool {
        matches!(
            self,
            Self::QuotaExceeded
                | Self::ConfigMissing
                | Self::TooFewZones
                | Self::ResizeBlocked
                | Self::VolumeInUse
                | Self::VolumePending
                | Self::Unschedulable
                | Self::DiskFull
                | Self::MemoryFull
                | Self::CredentialsRefused
                | Self::OutOfMemory
                | Self::ShardLost
                | Self::Unreachable
                | Self::CrashLooping
                | Self::ProbeFailing
                | Self::QueueMissing
                | Self::DependencyMissing
                | Self::HandlerFailing
                | Self::StatisticsMissing
                | Self::MetricsMissing
        )
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_reason_is_listed_once_and_serializes_as_its_name() {
        let mut sorted = Reason::ALL.to_vec();
        sorted.sort();
        sorted.dedup();
        assert_eq!(sorted, Reason::ALL);
        for reason in Reason::ALL {
            assert_eq!(serde_json::to_value(reason).unwrap(), reason.as_str());
        }
    }

    #[test]
    fn every_reason_has_a_meaning_of_its_own_and_a_fix() {
        let meanings = BTreeSet::from(Reason::ALL.map(Reason::meaning));
        assert_eq!(meanings.len(), Reason::ALL.len());
        for text in meanings.into_iter().chain(Reason::ALL.map(Reason::fix)) {
            // Messages and the documentation continue the sentence.
            assert!(!text.is_empty() && !text.ends_with('.'), "{text:?}");
        }
    }
}
