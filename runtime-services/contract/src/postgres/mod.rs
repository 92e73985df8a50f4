//! Interface between the operator and `orlop-postgres-agent`, the first program in the pods of a
//! database.
//!
//! The agent has three jobs. On a *node* it runs PostgreSQL, directly or through Patroni. In the
//! *backup server* it makes backups and finds out which times they reach. In a Job it restores one.
//! Each job gets its configuration as JSON in the variable [`CONFIG`], so that the configuration
//! changes together with the pod.

mod content;
mod jobs;
mod locale;
mod node;

pub use self::{content::*, jobs::*, locale::*, node::*};

/// Variable with the configuration.
pub const CONFIG: &str = "ORLOP_POSTGRES";

/// Name of the clients' database and of its owner.
pub const DATABASE: &str = "app";
pub const USER: &str = "app";
/// Role with which standbys connect to the primary.
pub const REPLICATION_USER: &str = "orlop_replication";

pub const PORT: u16 = 5432;
pub const POOLER_PORT: u16 = 6432;
pub const PATRONI_PORT: u16 = 8008;
/// Port on which pgBackRest serves the files of a node or of the store.
pub const BACKUP_PORT: u16 = 8432;

/// Mount path of a node's volume. The official image expects it there too.
pub const VOLUME_DIR: &str = "/var/lib/postgresql/data";
pub const DATA_DIR: &str = "/var/lib/postgresql/data/pgdata";
/// Directory of the Unix socket. Client programs in the image expect it there.
pub const SOCKET_DIR: &str = "/var/run/postgresql";
/// Mount path of the ConfigMap with `postgresql.conf` and `pg_hba.conf`.
pub const CONFIG_DIR: &str = "/etc/orlop/postgres/config";
/// Mount path of the Secret with the passwords of the superuser and of the clients.
pub const AUTH_DIR: &str = "/etc/orlop/postgres/auth";
pub const SUPERUSER_PASSWORD: &str = "superuser-password";
pub const USER_PASSWORD: &str = "password";

/// Further keys in [`KEYS_DIR`](crate::backup::KEYS_DIR).
pub const CERTIFICATE: &str = "tls.crt";
pub const PRIVATE_KEY: &str = "tls.key";
pub const REPLICATION_PASSWORD: &str = "replication-password";
/// Common name of the certificate. pgBackRest admits clients by it.
pub const COMMON_NAME: &str = "orlop-postgres";
