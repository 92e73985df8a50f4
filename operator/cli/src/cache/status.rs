//! `orlop cache status` and `topology`.

use std::collections::BTreeMap;

use orlop_crds::cache_tier::{CacheNode, CacheRole, Valkey};
use serde::Serialize;

use super::{Items, target::CacheTarget};
use crate::{
    Failure,
    args::{CacheView, Topology},
    cluster::Cluster,
    output,
    terminal::{Cell, Level, Style, printable},
};

pub(super) async fn list(args: &CacheView, cluster: &Cluster) -> Result<(), Failure> {
    let caches = CacheTarget::matching(args.name.as_deref(), cluster).await?;
    if let Some(format) = args.output {
        let items: Vec<_> = caches.iter().map(Summary::new).collect();
        return Ok(output::print_value(&Items { items: &items }, format)?);
    }
    let rows: Vec<_> = caches.iter().map(summary_row).collect();
    let head = [
        "NAME",
        "READY",
        "NODES",
        "SHARDS",
        "REPLICAS",
        "MEMORY",
        "PROXIES",
        "PRIMARIES",
    ];
    let problems: String = caches.iter().filter_map(problem).collect();
    let table = Style::of(&std::io::stdout()).table(&head, &rows);
    Ok(output::print(&(table + &problems))?)
}

pub(super) async fn topology(args: &Topology, cluster: &Cluster) -> Result<(), Failure> {
    let mut cache = CacheTarget::find(args.view.name.as_deref(), cluster).await?;
    if let Some(format) = args.view.output {
        let items = &cache.status.nodes;
        return Ok(output::print_value(&Items { items }, format)?);
    }
    let mut shown = String::new();
    loop {
        let rows: Vec<_> = cache.status.nodes.iter().map(node_row).collect();
        let head = ["SHARD", "NODE", "ROLE", "ZONE", "SLOTS", "EPOCH", "READY"];
        let table = Style::of(&std::io::stdout()).table(&head, &rows);
        let text = table + &problem(&cache).unwrap_or_default();
        if text != shown {
            let gap = if shown.is_empty() { "" } else { "\n" };
            output::print(&format!("{gap}{text}"))?;
            shown = text;
        }
        if !args.watch {
            return Ok(());
        }
        cache = cache.next(cluster).await?;
    }
}

/// A cache as JSON or YAML.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Summary<'a> {
    name: &'a str,
    application: Option<&'a str>,
    ready: bool,
    reason: &'a str,
    message: &'a str,
    endpoint: &'a str,
    nodes: usize,
    ready_nodes: usize,
    shards: Size,
    replicas_per_shard: Size,
    memory: Option<String>,
    proxy_replicas: i32,
    primaries_by_zone: BTreeMap<&'a str, usize>,
}

/// The two numbers differ during a resizing.
#[derive(Serialize)]
struct Size {
    present: Option<i32>,
    declared: i32,
}

impl<'a> Summary<'a> {
    fn new(cache: &'a CacheTarget) -> Self {
        let (report, nodes) = (&cache.report, &cache.status.nodes);
        let effective = cache.status.effective.as_ref();
        let valkey = cache.spec.valkey.as_ref();
        let mut primaries_by_zone = BTreeMap::new();
        for zone in cache.primaries().filter_map(|node| node.zone.as_deref()) {
            *primaries_by_zone.entry(zone).or_default() += 1;
        }
        Self {
            name: cache.name(),
            application: report.application.as_deref(),
            ready: report.ready,
            reason: &report.reason,
            message: &report.message,
            endpoint: &report.endpoint,
            nodes: nodes.len(),
            ready_nodes: nodes.iter().filter(|node| node.ready).count(),
            shards: Size {
                present: effective.map(|it| it.shards),
                declared: valkey.map_or(0, Valkey::shards),
            },
            replicas_per_shard: Size {
                present: effective.map(|it| it.replicas_per_shard),
                declared: valkey.map_or(0, Valkey::replicas_per_shard),
            },
            memory: effective.map(|it| it.memory.to_string()),
            proxy_replicas: cache.proxy_replicas().unwrap_or(0),
            primaries_by_zone,
        }
    }
}

impl Size {
    fn cell(&self) -> Cell {
        match self.present.filter(|present| *present != self.declared) {
            Some(present) => Cell::new(format!("{present}->{}", self.declared), Level::Waiting),
            None => Cell::plain(self.declared.to_string()),
        }
    }
}

fn summary_row(cache: &CacheTarget) -> Vec<Cell> {
    let summary = Summary::new(cache);
    let zones = summary.primaries_by_zone.iter();
    let zones: Vec<_> = zones
        .map(|(zone, count)| format!("{zone}={count}"))
        .collect();
    vec![
        Cell::plain(summary.name),
        Cell::readiness(summary.ready, cache.report.stalled),
        Cell::plain(format!("{}/{}", summary.ready_nodes, summary.nodes)),
        summary.shards.cell(),
        summary.replicas_per_shard.cell(),
        Cell::optional(summary.memory),
        Cell::plain(summary.proxy_replicas.to_string()),
        Cell::plain(zones.join(",")),
    ]
}

fn node_row(node: &CacheNode) -> Vec<Cell> {
    let role = node.role.map(|role| match role {
        CacheRole::Primary => "primary",
        CacheRole::Replica => "replica",
    });
    vec![
        Cell::plain(node.shard.to_string()),
        Cell::plain(&node.name),
        Cell::optional(role),
        Cell::optional(node.zone.as_ref()),
        Cell::optional(node.slots),
        Cell::optional(node.epoch),
        Cell::readiness(node.ready, false),
    ]
}

/// A line with the reason why the cache is not ready.
fn problem(cache: &CacheTarget) -> Option<String> {
    let report = &cache.report;
    let line = format!("{}: {}: {}", report.name, report.reason, report.message);
    (!report.ready).then(|| printable(&line) + "\n")
}
