//! Builds the StatefulSets of a MongoDB. They need only `mongod` and `mongos`, so the official image works.

use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{EmptyDirVolumeSource, Volume},
};
use orlop_contract::postgres::AUTHORITY;

use super::{
    PORT,
    layout::{self, SEEDS_MAX, Set},
    protocol::Part,
};
use crate::{
    Observed,
    kinds::{
        database::keys::{IDENTITY, Keys},
        tier::{DataNodes, Mounted},
    },
};

pub(super) const PORTS: [(&str, u16); 1] = [("mongodb", PORT)];

/// Mount path of the volume. The official image has its data there too.
const DATA_PATH: &str = "/data/db";
const KEYS_PATH: &str = "/etc/orlop/keys";
const MEBI: u64 = 1 << 20;
/// MongoDB's own upper limit for the default size of its log of changes.
const OPLOG_MEBI_MAX: u64 = 50 * 1024;
/// After SIGTERM a primary hands over, and running operations may end within this time.
const SHUTDOWN_MILLIS: u32 = 5000;

/// `config` is the fingerprint of the keys, which the programs read only at their start.
pub(super) fn stateful_sets(
    sets: &[Set<'_>],
    (keys, config): (&Keys, &str),
    observed: &Observed,
) -> Vec<StatefulSet> {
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
        let node = DataNodes {
            command: Some(vec![program.to_owned()]),
            args: Some(own.into_iter().chain(of_all()).collect()),
            data_path: DATA_PATH,
            mounted: vec![Mounted::secret(keys.name.clone(), KEYS_PATH)],
            config: config.to_owned(),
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

fn of_all() -> [String; 10] {
    [
        format!("--port={PORT}"),
        "--bind_ip_all".to_owned(),
        "--ipv6".to_owned(),
        "--nounixsocket".to_owned(),
        // Otherwise each probe adds two lines to the log.
        "--quiet".to_owned(),
        // This also makes clients authenticate.
        "--clusterAuthMode=x509".to_owned(),
        // The nodes use TLS. Clients may do without, because some drivers cannot read the
        // certificate of an authority from a path in the address.
        "--tlsMode=preferTLS".to_owned(),
        format!("--tlsCertificateKeyFile={KEYS_PATH}/{IDENTITY}"),
        format!("--tlsCAFile={KEYS_PATH}/{AUTHORITY}"),
        "--tlsAllowConnectionsWithoutCertificates".to_owned(),
    ]
}

fn of_member(set: &Set<'_>, disk: u64, has_shards: bool) -> Vec<String> {
    // MongoDB's formula for the memory of a machine: half of what remains after 1 GiB, and at least
    // a quarter of a GiB. The rest is for connections, sorts and the cache of the file system.
    let cache_percent = ((set.nodes.memory / MEBI).saturating_sub(1024) * 50 / 1024).max(25);
    // The default is at least 990 MiB, which is too much for a small volume.
    let oplog = (disk / MEBI / 10).min(OPLOG_MEBI_MAX);
    let mut arguments = vec![
        format!("--replSet={}", set.part.name()),
        format!("--dbpath={DATA_PATH}"),
        format!(
            "--wiredTigerCacheSizeGB={}.{:02}",
            cache_percent / 100,
            cache_percent % 100
        ),
        format!("--oplogSize={oplog}"),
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
