//! Statistics of the nodes of caches.

use std::net::IpAddr;

use anyhow::Context as _;
use futures::FutureExt as _;
use orlop_crds::CacheTier;
use orlop_plan::ValkeySource;

use super::connection::connect;
use crate::{
    controller::Context,
    statistics::{Metric, Reads, Servers, counter, gauge},
};

const METRICS: [Metric; 8] = [
    gauge("memory_used_bytes", "Allocated memory", "used_memory"),
    gauge("memory_max_bytes", "Limit of the memory", "maxmemory"),
    gauge("clients", "Connected clients", "connected_clients"),
    counter("commands", "Commands", "total_commands_processed"),
    counter("hits", "Reads of keys that exist", "keyspace_hits"),
    counter("misses", "Reads of missing keys", "keyspace_misses"),
    counter("evicted_keys", "Keys removed for memory", "evicted_keys"),
    counter("expired_keys", "Keys removed at their time", "expired_keys"),
];

#[derive(Debug, Default)]
pub(in crate::protocols) struct Nodes;

impl Servers for Nodes {
    fn metrics(&self) -> (&'static str, &'static [Metric]) {
        ("valkey", &METRICS)
    }

    fn reads<'a>(&'a self, context: &'a Context) -> Reads<'a> {
        let caches = context.informers.store::<CacheTier>().digests(None);
        let reads = caches.into_iter().filter_map(|cache| {
            let without_shards = || Some(context.pollers.replicated.source(&cache.reader)?.nodes);
            let source = context.pollers.valkey.source(&cache.reader);
            let source = source.or_else(without_shards)?;
            Some(source.nodes.clone().into_iter().map(move |node| {
                let labels = cache.labels([("member", node.name)]);
                (labels, read_node(source.clone(), node.address).boxed())
            }))
        });
        Box::new(reads.flatten())
    }
}

async fn read_node(source: ValkeySource, address: Option<IpAddr>) -> anyhow::Result<Vec<f64>> {
    let address = address.context("the node has no pod")?;
    let mut connection = connect(&source, address).await?;
    let mut info = redis::cmd("INFO");
    info.arg(&["clients", "memory", "stats"]);
    values(&info.query_async::<String>(&mut connection).await?)
}

fn values(info: &str) -> anyhow::Result<Vec<f64>> {
    let value = |metric: &Metric| {
        let mut fields = info.lines().filter_map(|line| line.split_once(':'));
        let field = fields.find(|(name, _)| *name == metric.source);
        let value = field.and_then(|(_, value)| value.parse().ok());
        value.with_context(|| format!("failed to read {} of INFO", metric.source))
    };
    METRICS.iter().map(value).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_found_by_their_whole_name_and_a_missing_one_is_not_zero() {
        let fields = METRICS.map(|it| format!("{0}_human:1M\r\n{0}:5\r\n", it.source));
        assert_eq!(values(&fields.concat()).unwrap(), [5.0; 8]);
        let error = values(&fields[1..].concat()).unwrap_err();
        assert_eq!(error.to_string(), "failed to read used_memory of INFO");
    }
}
