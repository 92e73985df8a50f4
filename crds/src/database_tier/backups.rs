//! Backups of a database: their schedule, their store and their state.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Duration, Quantity, pod::Resources, rules};

/// Backups and an archive of all changes, so that a Restore can reach any time within `keep`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Backups {
    /// Times of the backups in cron syntax and in UTC, for example `30 3 * * *`. A database also archives
    /// its changes every minute, so more backups only make its restore faster. Default:
    /// @daily.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 6, max = 100), regex(pattern = rules::SCHEDULE))]
    pub schedule: Option<String>,

    /// How far back a restore can reach, rounded up to whole days. Default: 168h.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("24h", "87600h")))]
    pub keep: Option<Duration>,

    /// Where the backups are. Default: a volume of their own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub store: Option<Store>,

    /// Regular test of the backups. Its result is in the condition `DataProtected`. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore_drill: Option<RestoreDrill>,

    /// CPU and memory of the backup server. Default: requests of 10m and 32Mi, and a limit of 512Mi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
}

impl Backups {
    pub const DEFAULT_SCHEDULE: &str = "@daily";
    pub const DEFAULT_KEEP: Duration = Duration::from_secs(7 * 24 * 3600);

    #[must_use]
    pub fn schedule(&self) -> &str {
        self.schedule.as_deref().unwrap_or(Self::DEFAULT_SCHEDULE)
    }

    #[must_use]
    pub fn keep(&self) -> Duration {
        self.keep.unwrap_or(Self::DEFAULT_KEEP)
    }
}

/// Place of the backups: a volume, unless `s3` is set. Orlop never deletes it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!(has(self.volume) && has(self.s3))",
    "message": "`volume` and `s3` must not both be set"
}]))]
pub struct Store {
    /// The claim `<database>-pg-backup`, `<database>-mongo-backup` or
    /// `<application>-<volume>-files-backup`. It is lost with the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub volume: Option<VolumeStore>,

    /// A bucket of Amazon S3 or of a compatible service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub s3: Option<S3Store>,

    /// Name of a Secret with the key `passphrase`, which encrypts the store. It must be
    /// set before the first backup, and no restore works without it. Default: no encryption.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub encryption_secret_name: Option<String>,
}

/// Volume for backups.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VolumeStore {
    /// Size of the volume. It can grow if the storage class allows it. Default: three times the
    /// `storage` of the database for each shard, or the `size` of the shared volume.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("256Mi", "64Ti")))]
    pub storage: Option<Quantity>,

    /// Storage class of a new volume. Default: that of the data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub storage_class_name: Option<String>,
}

/// Bucket for backups.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct S3Store {
    /// Name of an existing bucket.
    #[schemars(length(min = 3, max = 63), regex(pattern = rules::SUBDOMAIN))]
    pub bucket: String,

    /// Directory in the bucket. Each database needs its own. Default: `/<namespace>/<database>`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::URL_PATH))]
    pub path: Option<String>,

    /// Address of a compatible service, for example `https://minio.storage:9000`. Default: Amazon S3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 270), regex(pattern = rules::HTTPS_HOST))]
    pub endpoint: Option<String>,

    /// Region of the bucket. Default: us-east-1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), regex(pattern = rules::HEADER_WORD))]
    pub region: Option<String>,

    /// Name of a Secret with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, and with
    /// `ca.crt` if a private authority has signed the certificate of the service.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub secret_name: String,
}

impl S3Store {
    pub const DEFAULT_REGION: &str = "us-east-1";
}

/// Test that restores the newest state into a pod of its own and runs a query there.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RestoreDrill {
    /// Times of the test in cron syntax and in UTC, for example `@weekly`.
    #[schemars(length(min = 6, max = 100), regex(pattern = rules::SCHEDULE))]
    pub schedule: String,

    /// SQL whose first value must not be false, 0 or null. A MongoDB needs a command as JSON that finds
    /// something, such as `{"count": "orders"}`, and has `ping` as its default. A shared volume takes none. Default: `select true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 4096))]
    pub query: Option<String>,
}

impl RestoreDrill {
    pub const DEFAULT_QUERY: &str = "select true";
    pub const DEFAULT_COMMAND: &str = r#"{"ping": 1}"#;
}

/// Content of the store.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BackupsStatus {
    /// Label of the newest backup.
    pub last: String,
    /// Time at which the newest backup ended.
    pub last_at: Time,
    /// Oldest time that a Restore can reach.
    pub reachable_from: Time,
    /// Newest time that a Restore can reach. Absent while the archive follows the database, because
    /// every time up to the present can be reached then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reachable_until: Option<Time>,
}
