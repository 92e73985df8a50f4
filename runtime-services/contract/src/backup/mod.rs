//! Interface of a backup server, the same for PostgreSQL, MongoDB and shared volumes: its configuration, its state, and
//! the search for the way to a point in time.

mod schedule;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

pub use self::schedule::Schedule;

/// `GET`: the [`StoreStatus`], or on a node of PostgreSQL the status of that node.
pub const STATUS_PATH: &str = "/status";
/// `POST` with an identifier as JSON: makes one backup for it.
pub const BACKUP_PATH: &str = "/backup";
/// `POST` with a [`Search`]: answers with its [`Answer`].
pub const SEARCH_PATH: &str = "/search";

// The mount paths are named after PostgreSQL, the first engine. A change would restart its nodes.

/// Mount path of the Secret with which the pods of one database recognise each other.
pub const KEYS_DIR: &str = "/etc/orlop/postgres/keys";
/// Key of the certificate of an authority, in that Secret and in the one of an S3 store.
pub const AUTHORITY: &str = "ca.crt";
/// Every request to an agent that is not a `GET` needs it as bearer token.
pub const AGENT_PASSWORD: &str = "agent-password";
/// Mount path of the volume with the backups.
pub const STORE_DIR: &str = "/var/lib/pgbackrest";
/// Mount path of the Secret with the keys of an S3 store, and optionally its authority.
pub const S3_DIR: &str = "/etc/orlop/postgres/s3";
pub const S3_KEY_ID: &str = "AWS_ACCESS_KEY_ID";
pub const S3_KEY: &str = "AWS_SECRET_ACCESS_KEY";
/// Mount path of the Secret with the passphrase of an encrypted store.
pub const ENCRYPTION_DIR: &str = "/etc/orlop/postgres/encryption";
pub const PASSPHRASE: &str = "passphrase";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct StoreConfig {
    /// `None` for a volume.
    pub s3: Option<Bucket>,
    pub is_encrypted: bool,
    /// `None` for a server that only reads, for a restore.
    pub protects: Option<Protected>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Bucket {
    /// Host with an optional port. `None` for Amazon S3.
    pub endpoint: Option<String>,
    pub region: String,
    pub name: String,
    /// Directory in the bucket, with a slash at its start.
    pub path: String,
}

/// The database of which the server makes backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Protected {
    /// `<namespace>/<name>` of the DatabaseTier, or of the claim of a shared volume.
    pub database: String,
    /// For PostgreSQL: host of the Service of the primary.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub primary_host: String,
    /// For MongoDB: hosts and ports of members of the first replica set. One of them must answer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<String>,
    pub schedule: String,
    pub keep_days: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct StoreStatus {
    /// Whether the store has been read since the start of the server.
    pub is_read: bool,
    /// Why the store cannot be used.
    pub problem: Option<StoreProblem>,
    /// Oldest first.
    pub backups: Vec<BackupInfo>,
    /// Newest time that a restore can reach.
    pub until: Option<Timestamp>,
    /// Why the last attempt at a backup failed.
    pub failure: Option<String>,
    /// Why the changes of a MongoDB have not reached the store for some time. The nodes of a PostgreSQL
    /// report that themselves.
    pub archive_failure: Option<String>,
    /// Whether no backup is known to lead to the present state, as after a gap in the archive.
    pub awaits_backup: bool,
    /// Requested backups that wait or run.
    pub requested: Vec<String>,
    /// The last requested backups that failed, with the causes.
    pub failed: Vec<(String, String)>,
    pub space: Space,
    /// Address of the server's pod. A PostgreSQL that is deleted sends its last log there.
    pub address: Option<std::net::IpAddr>,
    /// For PostgreSQL: the highest timeline in the store. Data from another store must get a higher one.
    pub last_timeline: u32,
    /// For a volume: the user to which its files belong, if the server runs as another one.
    pub user: Option<u32>,
    /// For a volume: the Restores whose replaced files are still there.
    pub old_data: Vec<String>,
}

impl StoreStatus {
    /// Oldest time that a restore can reach.
    #[must_use]
    pub fn from(&self) -> Option<Timestamp> {
        self.backups.first().map(|backup| backup.ended_at)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoreProblem {
    /// The store does not accept the keys, or the passphrase does not open it.
    Refused(String),
    /// Any other failure to read it.
    Unreadable(String),
    /// It has the backups of the DatabaseTier with this `<namespace>/<name>`.
    OtherTier(String),
    /// It has the backups of an earlier database of this name, whose data the nodes do not have.
    EarlierDatabase,
}

impl StoreProblem {
    /// Whether it prevents a restore too, and not only further backups.
    #[must_use]
    pub const fn is_unreadable(&self) -> bool {
        matches!(self, Self::Refused(_) | Self::Unreadable(_))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BackupInfo {
    /// Name of the backup in its store. It starts with the date: `20261228-030000F`.
    pub label: String,
    /// The first whole second that the backup can reach.
    pub ended_at: Timestamp,
    /// Size of the database.
    pub bytes: u64,
    /// Identifier of the request for it. `None` for an automatic backup.
    pub request: Option<String>,
}

/// Names one Restore in the history of a database: `<namespace>/<database>/<restore>`.
#[must_use]
pub fn restore_key(namespace: &str, database: &str, restore: &str) -> String {
    format!("{namespace}/{database}/{restore}")
}

/// Asks for the way to a target. A search runs once for each identifier, and its answer is kept.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Search {
    pub id: String,
    /// The [key](restore_key) of the Restore that asks. `None` for a drill.
    pub restore: Option<String>,
    pub target: Target,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Target {
    /// The end of the archive.
    Latest,
    Time(Timestamp),
    /// The end of the backup with this label.
    Backup(String),
    /// The newest restore point with this name.
    Point(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    Searching,
    /// The store cannot be read. The next request starts the search again.
    Failed(String),
    /// The target cannot be reached. The text says why, and what can be reached.
    Unreachable(String),
    /// The history in the store shows that this Restore ran at this time.
    HasRun(Timestamp),
    Found(Recovery),
}

/// The way to a target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Recovery {
    /// Label of the backup from which the log is replayed.
    pub backup: String,
    /// Timeline of PostgreSQL along which it is replayed. 0 for MongoDB.
    pub timeline: u32,
    /// Time at which the replay stops.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// Position in the log at which the replay stops. Without it and `time`, the replay stops at the
    /// end of the backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<String>,
    /// Highest timeline in the store. The restored data gets a higher one.
    pub last_timeline: u32,
    /// Number of the shards in the backup of a MongoDB. Absent for one without shards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shards: Option<u8>,
}

/// How full a volume is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Space {
    #[default]
    Enough,
    NearlyFull,
    /// PostgreSQL cannot create the next file of its log.
    Full,
}

impl Space {
    /// Share of used space from which a volume is nearly full.
    pub const NEARLY_FULL_PERCENT: u64 = 85;
    /// One file of the log, and a margin.
    const FULL_BYTES: u64 = 17 << 20;

    #[must_use]
    pub const fn of(size: u64, free: u64) -> Self {
        if free < Self::FULL_BYTES {
            Self::Full
        } else if free < size / 100 * (100 - Self::NEARLY_FULL_PERCENT) {
            Self::NearlyFull
        } else {
            Self::Enough
        }
    }
}
