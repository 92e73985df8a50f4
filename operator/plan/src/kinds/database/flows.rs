//! The connections of the pods of a PostgreSQL, and those of its clients.

use orlop_contract::{
    HEALTH_PORT,
    postgres::{POOLER_PORT, PORT},
};
use orlop_crds::{Flow, database_tier::Store};

use super::{
    binding::READ_URI, patroni, restores::ROLE as RESTORE_ROLE, server, validate::ValidatedDatabase,
};
use crate::{
    Kind, Observed,
    isolation::{
        Peer, Pods,
        flows::{self, flow},
    },
    kinds::tier::external,
};

/// The address of Amazon S3 depends on the region, but not its port.
const AMAZON_S3: &str = "https://s3.amazonaws.com";

pub(super) fn of(database: &ValidatedDatabase, observed: &Observed) -> Vec<Flow> {
    let tier = &database.tier;
    let Some(pass) = database.pass(observed) else {
        return external::flows(&Peer::Clients, tier, (&["uri", READ_URI], PORT), observed);
    };
    let pods = &Pods::of(Kind::DatabaseTier, &tier.name);
    let (nodes, postgres) = (&pods.part(Pods::NODES), pass.postgres);
    let pooler = postgres.pool_size.map(|_| POOLER_PORT);
    let mut all = vec![
        flow(Peer::Clients, nodes, [PORT].into_iter().chain(pooler)),
        flows::among(pods),
        flow(Peer::Operator, pods, [HEALTH_PORT]),
        // It reads the statistics of PostgreSQL.
        flow(Peer::Operator, nodes, [PORT]),
        flow(Peer::Monitoring, pods, [HEALTH_PORT]),
    ];
    // Patroni keeps its lock in a ConfigMap.
    if postgres.standbys > 0 || patroni::runs(pass) {
        all.push(flow(nodes, Peer::ApiServer, None::<u16>));
    }
    if let Some(backup) = &postgres.backup {
        all.extend(to_store(
            &pods.part(server::ROLE),
            &backup.store,
            &tier.namespace,
        ));
    }
    all
}

/// The flow from a backup server or a Job to its bucket.
pub(crate) fn to_store(server: &Pods, store: &Store, namespace: &str) -> Vec<Flow> {
    let urls = store
        .s3
        .iter()
        .map(|it| it.endpoint.as_deref().unwrap_or(AMAZON_S3));
    urls.flat_map(|url| flows::to_servers(&server.into(), (url, None), namespace))
        .collect()
}

/// The pods of the Jobs that replace the data of a database.
pub(crate) fn restore_jobs(database: &str) -> Pods {
    Pods::of(Kind::DatabaseTier, database).part(RESTORE_ROLE)
}
