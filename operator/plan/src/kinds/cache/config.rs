//! Configuration files of a Valkey node. A node reads them at its start.
//!
//! Directives: <https://valkey.io/topics/valkey.conf/>. Users: <https://valkey.io/topics/acl/>.

use sha2::{Digest as _, Sha256};

use super::{
    sizes,
    validate::{ValidatedCache, eviction},
};
use crate::tier::Rendering;

pub(super) const PORT: u16 = 6379;
/// Port between the nodes. The cluster protocol adds 10,000 to the port for clients.
pub(super) const BUS_PORT: u16 = 16_379;

pub(super) const SENTINEL_PORT: u16 = 26_379;

pub(super) const CONFIG_PATH: &str = "/etc/valkey/config";
pub(super) const CONF: &str = "valkey.conf";
pub(super) const ACCESS_PATH: &str = "/etc/valkey/access";
pub(super) const USERS: &str = "users.acl";
pub(super) const REPLICATION: &str = "replication.conf";
pub(super) const SENTINEL_CONF: &str = "sentinel.conf";
pub(super) const SENTINEL_USERS: &str = "sentinel.acl";
/// Mount path of the volume. The official image expects it there too.
pub(super) const DATA_PATH: &str = "/data";

/// The operator's user. It forms and repairs the cluster.
pub(super) const ADMIN_USER: &str = "orlop-admin";
/// The clients' user.
pub(super) const APP_USER: &str = "app";
/// The replicas' user on their primary.
const REPLICA_USER: &str = "orlop-replica";

/// The Sentinels' user on the nodes and on each other.
pub(super) const SENTINEL_USER: &str = "orlop-sentinel";

/// Time without an answer after which a node suspects another one. A replica is promoted within
/// seconds, and a node that forks a process for saving is not suspected.
const NODE_TIMEOUT_MS: u32 = 5_000;

/// Permissions of the operator's user for moves of slots. `MIGRATE` sends `SELECT` and
/// `RESTORE-ASKING` to the target.
///
/// Valkey 8 does not start if a rule names a command of Valkey 9, such as `CLUSTER MIGRATESLOTS`. So
/// both users get all of `CLUSTER`, without the subcommands of Valkey 8 that they must not use.
const OPERATOR_MOVES: &str = "~* -@all +migrate +select +restore-asking +function|dump \
    +function|restore +cluster -cluster|reset -cluster|flushslots -cluster|delslots \
    -cluster|delslotsrange -cluster|bumpepoch";

/// In an atomic move the source connects to the target with the replicas' user, and sends `CLUSTER
/// SYNCSLOTS` and all writes. With the permissions of a replica alone, only empty slots can be moved:
/// <https://valkey.io/blog/atomic-slot-migration-acl-requirements/>.
const REPLICA_MOVES: &str = "~* -@all +@write -flushall -flushdb +select +multi +exec +cluster \
    -cluster|reset -cluster|flushslots -cluster|delslots -cluster|delslotsrange -cluster|bumpepoch \
    -cluster|addslots -cluster|addslotsrange -cluster|setslot -cluster|failover -cluster|forget \
    -cluster|meet -cluster|replicate -cluster|set-config-epoch";

/// Permission of the operator for a shard that starts empty.
const NEW_EPOCH: &str = " +cluster|bumpepoch";

const OF_CLIENTS: &str = "~* &* +@all -@admin -@dangerous";
/// Permissions of clients beside those that are neither `@admin` nor `@dangerous`. Libraries for caches,
/// sessions and job queues use them. `CONFIG GET` shows the replicas' password, which gives access to
/// no other data than the clients have.
const CLIENT_COMMANDS: &str = " +keys +flushdb +flushall +swapdb +sort +sort_ro +restore +role +lastsave \
    +config|get +client|list";

/// The first line of each file with users. Nobody can log in as this one.
const DEFAULT_USER: &str = "user default off";
/// Older versions of Valkey, such as 9.0.3, replay the append-only file as the default user. Without these
/// permissions they silently leave out the writes of each transaction and script.
const REPLAY: &str = "~* &* +@all";

/// Passwords of all users.
pub(super) struct Passwords<'a> {
    pub(super) admin: &'a str,
    pub(super) app: &'a str,
    pub(super) replica: &'a str,
}

impl Passwords<'_> {
    /// A client can make a Sentinel send its password to any address, by a message to the channel of
    /// the Sentinels. So it is not that of the operator, and does not reveal it.
    pub(super) fn sentinel(&self) -> String {
        hash(&format!("{SENTINEL_USER} {}", self.admin))
    }
}

/// Content of `valkey.conf`.
///
/// - `cluster-allow-replica-migration no`: a replica stays in its shard, where its zone is right.
/// - `cluster-require-full-coverage no`: the other shards serve requests while one is down.
/// - `cluster-replica-validity-factor 10`: a replica that has not copied all data is not promoted.
///   The operator promotes replicas after a restart, see `verification.rs`.
/// - `repl-diskless-sync-delay 0`: a replica copies at once and does not wait for other replicas.
pub(super) fn conf(cache: &ValidatedCache) -> String {
    let text = if cache.is_replicated() {
        conf_without_shards(cache)
    } else {
        conf_of_rendering_1(cache)
    };
    match cache.rendering {
        Rendering::V1 => text,
        Rendering::V2 | Rendering::V3 => {
            let directives = text.lines().filter(|line| !line.starts_with('#'));
            let directives: String = directives.flat_map(|line| [line, "\n"]).collect();
            let buffer = sizes::replica_buffer(cache.memory);
            let rewrite = sizes::rewrite_min(cache.memory);
            format!(
                "{directives}
client-output-buffer-limit replica {buffer} 0 0
auto-aof-rewrite-min-size {rewrite}
"
            )
        }
    }
}

/// - `replicaof`: each node starts as the replica of an address where nothing listens. So a primary that
///   comes back empty takes no writes, and no replica can copy from it.
/// - `replica-priority 0`: the Sentinels do not promote it. The operator raises the priority when the
///   node has all data.
/// - `appenddirname`: the volume may be from a deleted cache with shards, and contain a part of its keys.
fn conf_without_shards(cache: &ValidatedCache) -> String {
    let (memory, policy) = (cache.memory, eviction(cache));
    let events = cache.keyspace_events.as_deref().unwrap_or_default();
    format!(
        "port {PORT}
protected-mode no
dir {DATA_PATH}
aclfile {ACCESS_PATH}/{USERS}
include {ACCESS_PATH}/{REPLICATION}

replicaof 127.0.0.1 1
replica-priority 0
repl-diskless-sync-delay 0

appendonly yes
appenddirname replicated
appendfsync everysec
save \"\"

maxmemory {memory}
maxmemory-policy {policy}
notify-keyspace-events \"{events}\"
"
    )
}

/// This text must not change: a change would restart the nodes of every existing cache.
fn conf_of_rendering_1(cache: &ValidatedCache) -> String {
    let (memory, policy) = (cache.memory, eviction(cache));
    format!(
        "port {PORT}
protected-mode no
dir {DATA_PATH}
aclfile {ACCESS_PATH}/{USERS}
include {ACCESS_PATH}/{REPLICATION}

cluster-enabled yes
cluster-config-file nodes.conf
cluster-node-timeout {NODE_TIMEOUT_MS}
# A replica stays in its shard, where the zones are right for it.
cluster-allow-replica-migration no
# What is left is served while a shard is down.
cluster-require-full-coverage no
# A replica that never had all data is not promoted, however long its primary is away.
cluster-replica-validity-factor 10

appendonly yes
appendfsync everysec
save \"\"
# A replica does not wait for others that might want to copy at the same time.
repl-diskless-sync-delay 0

maxmemory {memory}
maxmemory-policy {policy}
"
    )
}

/// Content of `users.acl`. Each user has the least permissions: the operator has no command that reads
/// keys, and clients cannot change the nodes.
pub(super) fn users(cache: &ValidatedCache, passwords: &Passwords<'_>) -> String {
    format!(
        "{DEFAULT_USER} {REPLAY}\n{}",
        named_users(cache, passwords, [NEW_EPOCH, CLIENT_COMMANDS])
    )
}

/// The part of the users whose change restarts the nodes. A cache may be older than [`REPLAY`], one with shards
/// also than [`NEW_EPOCH`] and [`CLIENT_COMMANDS`], and an upgrade restarts nothing. Its nodes get them at their
/// next start.
pub(super) fn users_at_start(cache: &ValidatedCache, passwords: &Passwords<'_>) -> String {
    let no_further_permissions = [""; 2];
    format!(
        "{DEFAULT_USER}\n{}",
        named_users(cache, passwords, no_further_permissions)
    )
}

/// `further`: permissions of the operator and of the clients in a cache with shards.
fn named_users(cache: &ValidatedCache, passwords: &Passwords<'_>, further: [&str; 2]) -> String {
    if !cache.is_replicated() {
        return users_of_cluster(passwords, cache.rendering, further);
    }
    let of_operator = "-@all +ping +info +replicaof +failover +config|set";
    // https://valkey.io/topics/acl/#acl-rules-for-sentinel-and-replicas
    let of_sentinel = "resetchannels &__sentinel__:hello -@all +ping +info +role +multi +exec +subscribe \
        +publish +slaveof +replicaof +config|rewrite +client|setname +client|kill +script|kill";
    acl(&[
        (ADMIN_USER, passwords.admin, of_operator),
        (
            REPLICA_USER,
            passwords.replica,
            "-@all +ping +psync +replconf",
        ),
        (SENTINEL_USER, &passwords.sentinel(), of_sentinel),
        (
            APP_USER,
            passwords.app,
            &format!("{OF_CLIENTS} +info{CLIENT_COMMANDS}"),
        ),
    ])
}

fn users_of_cluster(
    passwords: &Passwords<'_>,
    rendering: Rendering,
    [for_operator, for_clients]: [&str; 2],
) -> String {
    let operator = [
        "ping",
        "info",
        "dbsize",
        "cluster|nodes",
        "cluster|info",
        "cluster|myid",
        "cluster|meet",
        "cluster|set-config-epoch",
        "cluster|addslotsrange",
        "cluster|replicate",
        "cluster|forget",
        "cluster|failover",
    ];
    let replica = ["ping", "psync", "replconf"];
    let (of_operator, of_replica) = match rendering {
        Rendering::V1 => ("-@all", "-@all"),
        Rendering::V2 | Rendering::V3 => (OPERATOR_MOVES, REPLICA_MOVES),
    };
    // Commands of cluster clients. Some of them belong to the category `@dangerous`.
    let applications = [
        "info",
        "cluster|slots",
        "cluster|shards",
        "cluster|nodes",
        "cluster|info",
        "cluster|keyslot",
        "cluster|countkeysinslot",
    ];
    let with =
        |permissions: &str, commands: &[&str]| format!("{permissions} +{}", commands.join(" +"));
    acl(&[
        (
            ADMIN_USER,
            passwords.admin,
            &(with(of_operator, &operator) + for_operator),
        ),
        (REPLICA_USER, passwords.replica, &with(of_replica, &replica)),
        (
            APP_USER,
            passwords.app,
            &(with(OF_CLIENTS, &applications) + for_clients),
        ),
    ])
}

/// The part of a Sentinel's configuration that it does not write itself. It names no primary, because
/// that changes: the operator sends it.
pub(super) fn sentinel_conf(passwords: &Passwords<'_>) -> String {
    let password = passwords.sentinel();
    format!(
        "port {SENTINEL_PORT}
dir {DATA_PATH}
aclfile {ACCESS_PATH}/{SENTINEL_USERS}
sentinel sentinel-user {SENTINEL_USER}
sentinel sentinel-pass {password}
"
    )
}

/// The proxy asks the Sentinels for the primary with the clients' user.
pub(super) fn sentinel_users(passwords: &Passwords<'_>) -> String {
    let of_peers = "allchannels -@all +ping +publish +client|setname +sentinel";
    let named = acl(&[
        (ADMIN_USER, passwords.admin, "-@all +ping +info +sentinel"),
        (SENTINEL_USER, &passwords.sentinel(), of_peers),
        (APP_USER, passwords.app, "-@all +sentinel|masters"),
    ]);
    format!("{DEFAULT_USER}\n{named}")
}

/// The lines for these users: name, password and permissions.
fn acl(users: &[(&str, &str, &str)]) -> String {
    let lines = users.iter().map(|(name, password, permissions)| {
        format!("user {name} on #{} {permissions}\n", hash(password))
    });
    lines.collect()
}

fn hash(password: &str) -> String {
    hex::encode(Sha256::digest(password))
}

pub(super) fn replication(passwords: &Passwords<'_>) -> String {
    let password = passwords.replica;
    format!("primaryuser {REPLICA_USER}\nprimaryauth {password}\n")
}
