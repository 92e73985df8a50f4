//! `orlop cache failover` and `rebalance`: ask the operator for failovers, and wait for them.

use std::time::{Duration, Instant};

use orlop_crds::cache_tier::{CacheMode, CacheNode, ZoneMajority};
use orlop_plan::cache::{
    FAILOVER_ANNOTATION,
    placement::{self, ShardZones},
};
use serde::Serialize;

use super::{Items, target::CacheTarget};
use crate::{Failure, args, cluster::Cluster, output, terminal::printable};

/// A change of the primary of a shard.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct Failover {
    shard: i32,
    from: String,
    from_zone: Option<String>,
    to: String,
    to_zone: Option<String>,
}

pub(super) async fn run(args: &args::Failover, cluster: &Cluster) -> Result<(), Failure> {
    let cache = CacheTarget::find(args.view.name.as_deref(), cluster).await?;
    let replica = choose(args, &cache).map_err(Failure::Unfit)?;
    let primary = primary_of(replica.shard, &cache).map_err(Failure::Unfit)?;
    let failover = Failover::new(primary, replica);
    execute(&failover, cache, args.timeout, cluster).await?;
    match args.view.output {
        Some(format) => output::print_value(&failover, format)?,
        None => output::print(&failover.line("is now"))?,
    }
    Ok(())
}

pub(super) async fn rebalance(args: &args::Rebalance, cluster: &Cluster) -> Result<(), Failure> {
    let mut cache = CacheTarget::find(args.view.name.as_deref(), cluster).await?;
    if !is_settled(&cache) {
        return Err(not_ready(&cache));
    }
    let failovers = even_out(&cache).map_err(Failure::Unfit)?;
    let format = args.view.output;
    for failover in &failovers {
        if !args.dry_run {
            let deadline = Instant::now() + args.timeout;
            cache = execute(failover, cache, args.timeout, cluster).await?;
            while !is_settled(&cache) {
                if Instant::now() >= deadline {
                    return Err(not_ready(&cache));
                }
                cache = cache.next(cluster).await?;
            }
        }
        if format.is_none() {
            output::print(&failover.line(if args.dry_run { "would be" } else { "is now" }))?;
        }
    }
    match format {
        Some(format) => output::print_value(&Items { items: &failovers }, format)?,
        None if failovers.is_empty() => {
            output::print("no failover distributes the primaries more evenly\n")?;
        }
        None => (),
    }
    Ok(())
}

fn choose<'a>(args: &args::Failover, cache: &'a CacheTarget) -> Result<&'a CacheNode, String> {
    let mut nodes = cache.status.nodes.iter();
    if args.to.is_none() && args.shard.is_none() && nodes.clone().any(|node| node.shard > 0) {
        return Err(format!(
            "{} has several shards: name one with --shard, or a replica with --to",
            cache.title()
        ));
    }
    let named = nodes.find(|node| match &args.to {
        Some(name) => node.name == *name || pod(&node.name) == *name,
        None => node.shard == args.shard.unwrap_or(0),
    });
    let (title, name) = (cache.title(), cache.name());
    let hint = format!("`orlop cache topology {name}` lists the nodes");
    let named = named.ok_or_else(|| format!("{title} has no such node or shard: {hint}"))?;
    let mut replicas = cache.ready_replicas(named.shard);
    if args.to.is_some() {
        let replica = replicas.find(|replica| replica.name == named.name);
        return replica.ok_or_else(|| format!("{} is no ready replica: {hint}", named.name));
    }
    let other_primaries = |replica: &&CacheNode| {
        let others = cache.primaries().filter(|it| it.shard != replica.shard);
        others.filter(|it| it.zone == replica.zone).count()
    };
    let replica = replicas.min_by_key(other_primaries);
    replica.ok_or_else(|| format!("shard {} has no ready replica: {hint}", named.shard))
}

/// Returns the failovers that distribute the primaries evenly, in their order.
fn even_out(cache: &CacheTarget) -> Result<Vec<Failover>, String> {
    let mut shards = zones(cache).ok_or_else(|| {
        format!(
            "the zone of a primary of {} is unknown: give all nodes of Kubernetes the label \
             topology.kubernetes.io/zone",
            cache.title()
        )
    })?;
    let mut primaries: Vec<_> = cache.primaries().collect();
    let mut failovers = Vec::new();
    for placement::Failover { shard, zone } in placement::even_out(&mut shards) {
        let primary = primaries[shard];
        let mut nodes = cache.status.nodes.iter();
        let replica = nodes.find(|node| {
            let is_other = node.shard == primary.shard && node.name != primary.name;
            is_other && node.zone.as_deref() == Some(zone)
        });
        let replica =
            replica.ok_or_else(|| format!("{} has no replica in {zone}", primary.name))?;
        failovers.push(Failover::new(primary, replica));
        primaries[shard] = replica;
    }
    Ok(failovers)
}

/// Zones of the shards in the order of their primaries. `None` if that of a primary is unknown.
fn zones(cache: &CacheTarget) -> Option<Vec<ShardZones<'_>>> {
    let shards = cache.primaries().map(|primary| {
        let replicas = cache.ready_replicas(primary.shard);
        Some(ShardZones {
            primary: primary.zone.as_deref()?,
            replicas: replicas.filter_map(|node| node.zone.as_deref()).collect(),
        })
    });
    shards.collect()
}

/// Returns the cache after the failover.
async fn execute(
    failover: &Failover,
    mut cache: CacheTarget,
    timeout: Duration,
    cluster: &Cluster,
) -> Result<CacheTarget, Failure> {
    let request = request(failover, &cache).map_err(Failure::Unfit)?;
    cache
        .request(FAILOVER_ANNOTATION, &request, cluster)
        .await?;
    let deadline = Instant::now() + timeout;
    loop {
        cache = cache.next(cluster).await?;
        // During a failover, the status can have no primary or two.
        match primary_of(failover.shard, &cache).map(|primary| primary.name.clone()) {
            Ok(primary) if primary == failover.to => return Ok(cache),
            Ok(primary) if primary != failover.from => {
                let message = format!("{primary} has become the primary, not {}", failover.to);
                return Err(Failure::Unfit(message));
            }
            _ if Instant::now() >= deadline => break,
            _ => (),
        }
    }
    cache
        .withdraw(FAILOVER_ANNOTATION, &request, cluster)
        .await?;
    Err(Failure::NotReady(format!(
        "{} has not become the primary in time, and the request is withdrawn: `orlop cache \
         topology {}` shows the nodes",
        failover.to,
        cache.name()
    )))
}

/// Returns the value of the annotation, or why the operator would ignore it.
fn request(failover: &Failover, cache: &CacheTarget) -> Result<String, String> {
    let (primary, title) = (primary_of(failover.shard, cache)?, cache.title());
    if primary.name != failover.from {
        return Err(format!("{} has become a primary: try again", primary.name));
    }
    let epoch = primary.epoch.ok_or_else(|| {
        format!("the status of {title} has no epochs: upgrade the operator, or wait for it")
    })?;
    let position = cache.primaries().position(|it| it.shard == failover.shard);
    let of_status = cache.status.effective.as_ref().map(|it| it.zone_majority);
    if cache
        .spec
        .valkey
        .iter()
        .any(|it| it.mode() == CacheMode::Sharded)
        && cache.spec.zone_majority.or(of_status).unwrap_or_default() == ZoneMajority::Refuse
        && let (Some(mut shards), Some(position)) = (zones(cache), position)
        && let Some(zone) = &failover.to_zone
    {
        shards[position].fail_over(zone);
        if let Some((zone, count)) = placement::crowded_zone(&shards) {
            return Err(format!(
                "{title} would have {count} of {} primaries in {zone}, and the loss of that zone \
                 would stop it: choose another replica, or set zoneMajority to Allow",
                shards.len()
            ));
        }
    }
    Ok(format!("{}@{epoch}", pod(&failover.to)))
}

fn primary_of(shard: i32, cache: &CacheTarget) -> Result<&CacheNode, String> {
    let mut primaries = cache.primaries().filter(|node| node.shard == shard);
    match (primaries.next(), primaries.next()) {
        (Some(primary), None) if primary.ready => Ok(primary),
        _ => Err(format!(
            "shard {shard} has no single ready primary: `orlop why {}` says why",
            cache.name()
        )),
    }
}

fn is_settled(cache: &CacheTarget) -> bool {
    let mut nodes = cache.status.nodes.iter();
    cache.report.ready && nodes.all(|node| node.ready && node.role.is_some())
}

fn not_ready(cache: &CacheTarget) -> Failure {
    let (title, name) = (cache.title(), cache.name());
    Failure::NotReady(format!(
        "{title} or one of its nodes is not ready: `orlop cache topology {name}` shows them"
    ))
}

/// Each node is a StatefulSet with one pod.
fn pod(node: &str) -> String {
    format!("{node}-0")
}

impl Failover {
    fn new(primary: &CacheNode, replica: &CacheNode) -> Self {
        Self {
            shard: primary.shard,
            from: primary.name.clone(),
            from_zone: primary.zone.clone(),
            to: replica.name.clone(),
            to_zone: replica.zone.clone(),
        }
    }

    fn line(&self, verb: &str) -> String {
        let node = |name: &str, zone: &Option<String>| match zone {
            Some(zone) => format!("{name} in {zone}"),
            None => name.to_owned(),
        };
        let (from, to) = (
            node(&self.from, &self.from_zone),
            node(&self.to, &self.to_zone),
        );
        let shard = self.shard;
        printable(&format!(
            "shard {shard}: the primary {verb} {to}, instead of {from}"
        )) + "\n"
    }
}
