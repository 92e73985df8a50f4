//! Builds the StatefulSets of a MongoDB. They need only `mongod` and `mongos`, so the official image works.

use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{EmptyDirVolumeSource, EnvVar, Volume},
};
use orlop_contract::{
    backup::AUTHORITY,
    mongodb::{DATA_DIR, IDENTITY, MEMBER_KEYS_DIR},
};

use super::{
    PORT,
    layout::{self, SEEDS_MAX, Set},
};
use crate::{
    Observed,
    kinds::database::keys::Keys,
    kube::{pod_status, pods},
    protocols::mongodb::{Command, Part, Reading},
    tier::{DataNodes, Mounted, Rendering, older_default},
};

pub(super) const PORTS: [(&str, u16); 1] = [("mongodb", PORT)];

const MEBI: u64 = 1 << 20;
/// MongoDB's own upper limit for the default size of its log of changes.
const OPLOG_MEBI_MAX: u32 = 50 * 1024;
/// MongoDB refuses to change an existing log to a smaller size than this.
const RESIZED_OPLOG_MEBI_MIN: u32 = 990;
/// After SIGTERM a primary hands over, and running operations may end within this time.
const SHUTDOWN_MILLIS: u32 = 5000;

/// Raises the limit of open files, and then becomes the program in its arguments. containerd 2 allows
/// 1,024, and MongoDB aborts when its clients and collections need more.
const WITH_MORE_FILES: &str = r#"[ `ulimit -Sn` -ge 65536 ] || ulimit -Sn 65536 2> /dev/null || ulimit -Sn `ulimit -Hn`; exec "$0" "$@""#;

/// Arguments of a node that a Job fills from a backup. No client can log in with a password, and MongoDB
/// creates no collection for sessions, whose routing tables the Job replaces.
pub(super) const CLOSED: [&str; 2] = [
    "--setParameter=authenticationMechanisms=MONGODB-X509",
    "--setParameter=disableLogicalSessionCacheRefresh=true",
];
/// A further one for members. The log may still change a document that has expired since.
pub(super) const KEEPS_EXPIRED: &str = "--setParameter=ttlMonitorEnabled=false";

/// The variable without which MongoDB 8 does not start on Linux 6.19 and some newer kernels.
///
/// Its allocator has caches for each processor, which rely on a behaviour of the kernel that has
/// changed. The official image switches them on with the value 0. With 1, the C library takes that
/// feature of the kernel first, and the allocator uses caches for each thread.
pub(super) fn for_new_kernels() -> EnvVar {
    pods::variable("GLIBC_TUNABLES", "glibc.pthread.rseq=1")
}

/// Whether a node has ended with MongoDB's message about such a kernel. It then needs the variable at
/// once, and must not wait for a change of the spec.
pub(super) fn is_stopped_by_kernel(observed: &Observed) -> bool {
    let ends = observed.pods.iter().filter_map(pod_status::last_end);
    let mut messages = ends.filter_map(|end| end.message.as_deref());
    messages.any(|message| message.contains("SERVER-121912"))
}

/// The pods get the fingerprint of the keys, which the programs read only at their start.
pub(super) fn stateful_sets(
    sets: &[Set<'_>],
    keys: &Keys,
    is_closed: bool,
    observed: &Observed,
) -> Vec<StatefulSet> {
    let config = keys.fingerprint(&serde_json::Value::Null);
    let config_servers = sets.iter().find(|it| it.part == Part::Config);
    let node = |set: &Set<'_>, index: u8| {
        let base = set
            .nodes
            .base(index, &PORTS, Some(&set.part.name()), observed);
        // The claim template keeps its size, so a larger volume restarts no pod.
        let disk = base.storage.size.units().unwrap_or(set.nodes.disk);
        let (program, own) = match config_servers.filter(|_| set.part == Part::Routers) {
            Some(config_servers) => ("mongos", of_router(config_servers)),
            None => ("mongod", of_member(set, disk, config_servers.is_some())),
        };
        let closed = CLOSED
            .into_iter()
            .chain((set.part != Part::Routers).then_some(KEEPS_EXPIRED));
        let closed = closed.filter(|_| is_closed).map(str::to_owned);
        let is_v3_or_later = base.rendering >= Rendering::V3;
        // Another image than the default one may have no shell.
        let has_shell = older_default(&base.image, &set.nodes.default_image).is_some();
        let shell = ["sh", "-c", WITH_MORE_FILES]
            .into_iter()
            .filter(|_| is_v3_or_later && has_shell);
        let node = DataNodes {
            command: Some(shell.chain([program]).map(str::to_owned).collect()),
            args: Some(own.into_iter().chain(of_all()).chain(closed).collect()),
            env: Vec::from_iter(is_v3_or_later.then(for_new_kernels)),
            data_path: DATA_DIR,
            mounted: vec![Mounted::secret(keys.name.clone(), MEMBER_KEYS_DIR)],
            config: config.clone(),
            // When a database is deleted, its members and its backup server stop together. The server then
            // archives the last writes, for which it needs the primaries a moment longer.
            pauses_before_stop: is_v3_or_later && set.part != Part::Routers,
            ..base
        };
        let mut stateful_set = node.stateful_set(&set.nodes.tier);
        if set.part == Part::Routers {
            remove_claim(&mut stateful_set);
        }
        stateful_set
    };
    let nodes = sets
        .iter()
        .flat_map(|set| (0..set.count).map(move |index| (set, index)));
    nodes.map(|(set, index)| node(set, index)).collect()
}

/// A router has no data. It needs a name of its own, because a cursor or a transaction stays with one router.
fn remove_claim(router: &mut StatefulSet) {
    let spec = router.spec.get_or_insert_default();
    let claims = spec.volume_claim_templates.take().into_iter().flatten();
    let volumes = spec
        .template
        .spec
        .get_or_insert_default()
        .volumes
        .get_or_insert_default();
    volumes.extend(claims.map(|claim| Volume {
        name: claim.metadata.name.unwrap_or_default(),
        empty_dir: Some(EmptyDirVolumeSource::default()),
        ..Volume::default()
    }));
}

fn of_all() -> impl Iterator<Item = String> {
    let address = [
        format!("--port={PORT}"),
        "--bind_ip_all".to_owned(),
        "--ipv6".to_owned(),
    ];
    address.into_iter().chain(of_connections())
}

/// How a node admits clients and other nodes.
pub(super) fn of_connections() -> [String; 7] {
    [
        "--nounixsocket".to_owned(),
        // Otherwise each probe adds two lines to the log.
        "--quiet".to_owned(),
        // This also makes clients authenticate.
        "--clusterAuthMode=x509".to_owned(),
        // The nodes use TLS. Clients may do without, because some drivers cannot read the
        // certificate of an authority from a path in the address.
        "--tlsMode=preferTLS".to_owned(),
        format!("--tlsCertificateKeyFile={MEMBER_KEYS_DIR}/{IDENTITY}"),
        format!("--tlsCAFile={MEMBER_KEYS_DIR}/{AUTHORITY}"),
        "--tlsAllowConnectionsWithoutCertificates".to_owned(),
    ]
}

/// Size of the log of changes on a volume of `disk` bytes. MongoDB's default is at least 990 MiB, which is
/// too much for a small volume.
fn log_mebibytes(disk: u64) -> u32 {
    u32::try_from(disk / MEBI / 10).map_or(OPLOG_MEBI_MAX, |tenth| tenth.min(OPLOG_MEBI_MAX))
}

/// Commands for the members whose volumes have grown to `disk` bytes. The argument `--oplogSize` only
/// applies to a new member.
pub(super) fn larger_logs(
    reading: &Reading,
    disk: u64,
) -> impl Iterator<Item = (Part, (u8, Command))> {
    let mebibytes = log_mebibytes(disk);
    let sizes = reading.log_sizes.iter();
    sizes
        .filter(move |((part, _), size)| {
            *part != Part::Config && **size < mebibytes && mebibytes >= RESIZED_OPLOG_MEBI_MIN
        })
        .map(move |((part, node), _)| (*part, (*node, Command::ResizeLog { mebibytes })))
}

fn of_member(set: &Set<'_>, disk: u64, has_shards: bool) -> Vec<String> {
    // MongoDB's formula for the memory of a machine: half of what remains after 1 GiB, and at least
    // a quarter of a GiB. The rest is for connections, sorts and the cache of the file system.
    let cache_percent = ((set.nodes.memory / MEBI).saturating_sub(1024) * 50 / 1024).max(25);
    let mut arguments = vec![
        format!("--replSet={}", set.part.name()),
        format!("--dbpath={DATA_DIR}"),
        format!(
            "--wiredTigerCacheSizeGB={}.{:02}",
            cache_percent / 100,
            cache_percent % 100
        ),
        format!("--oplogSize={}", log_mebibytes(disk)),
        "--setParameter=diagnosticDataCollectionDirectorySizeMB=50".to_owned(),
        format!("--setParameter=shutdownTimeoutMillisForSignaledShutdown={SHUTDOWN_MILLIS}"),
    ];
    if set.part == Part::Config {
        arguments.push("--configsvr".to_owned());
    } else if has_shards {
        arguments.push("--shardsvr".to_owned());
    }
    if has_shards {
        // By default, each collection needs five minutes to leave a removed shard, also an empty one.
        arguments.push("--setParameter=reshardingMinimumOperationDurationMillis=5000".to_owned());
    }
    arguments
}

/// It names three config servers also if there is only one, so that further members restart no router.
fn of_router(config_servers: &Set<'_>) -> Vec<String> {
    let hosts = layout::hosts(&config_servers.nodes, SEEDS_MAX).join(",");
    vec![
        format!("--configdb={}/{hosts}", Part::Config.name()),
        format!("--setParameter=mongosShutdownTimeoutMillisForSignaledShutdown={SHUTDOWN_MILLIS}"),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_smaller_logs_of_shards_grow_and_only_to_a_size_that_mongodb_accepts() {
        let sizes = [
            ((Part::Config, 0), 204),
            ((Part::Shard(0), 0), 409),
            ((Part::Shard(0), 1), 2048),
        ];
        let reading = Reading {
            log_sizes: sizes.into(),
            ..Reading::default()
        };
        let commands = |gibibytes: u64| larger_logs(&reading, gibibytes << 30).collect::<Vec<_>>();
        assert_eq!(commands(8), []);
        assert_eq!(
            commands(20),
            [(Part::Shard(0), (0, Command::ResizeLog { mebibytes: 2048 }))]
        );
    }
}
