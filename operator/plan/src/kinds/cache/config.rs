//! Configuration files of a Valkey node. A node reads them at its start.
//!
//! Directives: <https://valkey.io/topics/valkey.conf/>. Users: <https://valkey.io/topics/acl/>.

use std::fmt::Write as _;

use sha2::{Digest as _, Sha256};

use super::{
    sizes,
    validate::{ValidatedCache, eviction},
};
use crate::kinds::tier::Rendering;

pub(super) const PORT: u16 = 6379;
/// Port between the nodes. The cluster protocol adds 10,000 to the port for clients.
pub(super) const BUS_PORT: u16 = 16_379;

pub(super) const CONFIG_PATH: &str = "/etc/valkey/config";
pub(super) const CONF: &str = "valkey.conf";
pub(super) const ACCESS_PATH: &str = "/etc/valkey/access";
pub(super) const USERS: &str = "users.acl";
pub(super) const REPLICATION: &str = "replication.conf";
/// Mount path of the volume. The official image expects it there too.
pub(super) const DATA_PATH: &str = "/data";

/// The operator's user. It forms and repairs the cluster.
pub(super) const ADMIN_USER: &str = "orlop-admin";
/// The clients' user.
pub(super) const APP_USER: &str = "app";
/// The replicas' user on their primary.
const REPLICA_USER: &str = "orlop-replica";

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

/// Passwords of all users.
pub(super) struct Passwords<'a> {
    pub(super) admin: &'a str,
    pub(super) app: &'a str,
    pub(super) replica: &'a str,
}

/// Content of `valkey.conf`.
///
/// - `cluster-allow-replica-migration no`: a replica stays in its shard, where its zone is right.
/// - `cluster-require-full-coverage no`: the other shards serve requests while one is down.
/// - `cluster-replica-validity-factor 10`: a replica that has not copied all data is not promoted.
///   The operator promotes replicas after a restart, see `verification.rs`.
/// - `repl-diskless-sync-delay 0`: a replica copies at once and does not wait for other replicas.
pub(super) fn conf(cache: &ValidatedCache) -> String {
    let text = conf_of_rendering_1(cache);
    match cache.rendering {
        Rendering::V1 => text,
        Rendering::V2 => {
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

/// Users with the least permissions. The operator can move keys but has no command that reads them,
/// clients cannot change the cluster, and nobody can empty it.
pub(super) fn users(passwords: &Passwords<'_>, rendering: Rendering) -> String {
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
        Rendering::V2 => (OPERATOR_MOVES, REPLICA_MOVES),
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
    let mut text = "user default off\n".to_owned();
    let mut user = |name: &str, password: &str, permissions: &str, commands: &[&str]| {
        let hash = Sha256::digest(password.as_bytes())
            .iter()
            .fold(String::new(), |text, byte| text + &format!("{byte:02x}"));
        let commands: String = commands.iter().fold(String::new(), |mut text, command| {
            text.push_str(" +");
            text.push_str(command);
            text
        });
        // Writing to a String cannot fail.
        writeln!(text, "user {name} on #{hash} {permissions}{commands}").unwrap_or_default();
    };
    user(ADMIN_USER, passwords.admin, of_operator, &operator);
    user(REPLICA_USER, passwords.replica, of_replica, &replica);
    user(
        APP_USER,
        passwords.app,
        "~* &* +@all -@admin -@dangerous",
        &applications,
    );
    text
}

pub(super) fn replication(passwords: &Passwords<'_>) -> String {
    let password = passwords.replica;
    format!("primaryuser {REPLICA_USER}\nprimaryauth {password}\n")
}
