//! `orlop cache`: shows the nodes and the hot keys of caches, and asks for failovers.

mod failover;
mod hot_keys;
mod status;
mod target;

use serde::Serialize;

use crate::{
    Failure,
    args::{Cache, Connection},
    cluster::Cluster,
};

pub(crate) async fn run(verb: &Cache, connection: &Connection) -> Result<(), Failure> {
    let cluster = Cluster::connect(connection).await?;
    match verb {
        Cache::Status(args) => status::list(args, &cluster).await,
        Cache::Topology(args) => status::topology(args, &cluster).await,
        Cache::Rebalance(args) => failover::rebalance(args, &cluster).await,
        Cache::Failover(args) => failover::run(args, &cluster).await,
        Cache::HotKeys(args) => hot_keys::run(args, &cluster).await,
    }
}

#[derive(Serialize)]
struct Items<'a, T> {
    items: &'a [T],
}
