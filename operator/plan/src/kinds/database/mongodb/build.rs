//! Builds the StatefulSets of a MongoDB. They need only `mongod`, so the official image works.

use k8s_openapi::api::apps::v1::StatefulSet;
use orlop_contract::postgres::AUTHORITY;

use super::{PORT, SET_NAME};
use crate::{
    Observed,
    kinds::{
        database::keys::{IDENTITY, Keys},
        tier::{DataNodes, Mounted, nodes::Nodes},
    },
};

/// Label of the nodes.
pub(super) const ROLE: Option<&str> = Some("member");
pub(super) const PORTS: [(&str, u16); 1] = [("mongodb", PORT)];

/// Mount path of the volume. The official image has its data there too.
const DATA_PATH: &str = "/data/db";
const KEYS_PATH: &str = "/etc/orlop/keys";
const MEBI: u64 = 1 << 20;
/// MongoDB's own upper limit for the default size of its log of changes.
const OPLOG_MEBI_MAX: u64 = 50 * 1024;

/// `config` is the fingerprint of the keys, which `mongod` reads only at its start.
pub(super) fn stateful_sets(
    nodes: &Nodes,
    count: u8,
    (keys, config): (&Keys, &str),
    observed: &Observed,
) -> Vec<StatefulSet> {
    let node = |index: u8| {
        let base = nodes.base(index, &PORTS, ROLE, observed);
        // The claim template keeps its size, so a larger volume restarts no pod.
        let disk = base.storage.size.units().unwrap_or(nodes.disk);
        DataNodes {
            command: Some(vec!["mongod".to_owned()]),
            args: Some(arguments(nodes.memory, disk)),
            data_path: DATA_PATH,
            mounted: vec![Mounted::secret(keys.name.clone(), KEYS_PATH)],
            config: config.to_owned(),
            ..base
        }
    };
    (0..count)
        .map(|it| node(it).stateful_set(&nodes.tier))
        .collect()
}

fn arguments(memory: u64, disk: u64) -> Vec<String> {
    // MongoDB's formula for the memory of a machine: half of what remains after 1 GiB, and at least
    // a quarter of a GiB. The rest is for connections, sorts and the cache of the file system.
    let cache_percent = ((memory / MEBI).saturating_sub(1024) * 50 / 1024).max(25);
    // The default is at least 990 MiB, which is too much for a small volume.
    let oplog = (disk / MEBI / 10).min(OPLOG_MEBI_MAX);
    vec![
        format!("--replSet={SET_NAME}"),
        format!("--dbpath={DATA_PATH}"),
        "--bind_ip_all".to_owned(),
        "--ipv6".to_owned(),
        "--nounixsocket".to_owned(),
        // Otherwise each probe adds two lines to the log.
        "--quiet".to_owned(),
        // This also makes clients authenticate.
        "--clusterAuthMode=x509".to_owned(),
        // The members use TLS. Clients may do without, because some drivers cannot read the
        // certificate of an authority from a path in the address.
        "--tlsMode=preferTLS".to_owned(),
        format!("--tlsCertificateKeyFile={KEYS_PATH}/{IDENTITY}"),
        format!("--tlsCAFile={KEYS_PATH}/{AUTHORITY}"),
        "--tlsAllowConnectionsWithoutCertificates".to_owned(),
        format!(
            "--wiredTigerCacheSizeGB={}.{:02}",
            cache_percent / 100,
            cache_percent % 100
        ),
        format!("--oplogSize={oplog}"),
        "--setParameter=diagnosticDataCollectionDirectorySizeMB=50".to_owned(),
        // At SIGTERM a primary hands over, and running operations may end within this time.
        "--setParameter=shutdownTimeoutMillisForSignaledShutdown=5000".to_owned(),
    ]
}
