//! Caches in a forecast: the answers of their nodes once slots and primaries have moved, and what a change may cost.

use std::{collections::BTreeMap, net::Ipv4Addr};

use orlop_crds::CacheTier;
use orlop_plan::Object;
use orlop_plan::cache::{
    CacheReading, Restarts, Shape, Size, ZoneRule,
    moves::Moves,
    reading::{Member, Node, NodeId, NodeView, Replication, State},
    replicated,
    slots::SlotRange,
};

/// A warning for a cache with less `memory` than before. A plan does not know how much of it the keys use.
pub(super) fn less_memory(before: Option<&Object>, after: &Object) -> Option<String> {
    let memory = |object: &Object| match object {
        Object::CacheTier(cache) => cache.spec.valkey.as_ref()?.memory().units(),
        _ => None,
    };
    let warning = "if the keys do not fit into the smaller `memory`, the cache evicts some or refuses new ones";
    (memory(after)? < memory(before?)?).then(|| warning.to_owned())
}

/// A complete cluster of the declared size. `None` for a cache that does not run yet.
pub(super) fn expected(cache: &CacheTier) -> Option<CacheReading> {
    cache.status.as_ref()?.formation.as_ref()?;
    let (name, valkey) = (cache.metadata.name.as_ref()?, cache.spec.valkey.as_ref()?);
    let size = Size {
        shards: valkey.shards().try_into().ok()?,
        replicas_per_shard: valkey.replicas_per_shard().try_into().ok()?,
    };
    let id = |shard: u16, index: u16| NodeId::parse(&format!("{shard:020x}{index:020x}"));
    let member = |(shard, index): (u16, u16)| {
        let slots = (index == 0).then(|| SlotRange::of_shard(shard, size.shards));
        let member = Member {
            address: Some(Ipv4Addr::from(u32::from(shard) << 16 | u32::from(index)).into()),
            flags: [].into(),
            primary: id(shard, 0).filter(|_| index > 0),
            epoch: shard.into(),
            connected: true,
            slots: slots.into_iter().collect(),
        };
        Some((id(shard, index)?, member))
    };
    let members: BTreeMap<_, _> = size.positions().map(member).collect::<Option<_>>()?;
    let node = |(shard, index): (u16, u16)| {
        let id = id(shard, index)?;
        let node = Node {
            address: members.get(&id)?.address,
            zone: None,
            state: State::Up(Box::new(view(id, index == 0, members.clone()))),
        };
        Some((format!("{name}-{shard}-{index}-0"), node))
    };
    let nodes = size.positions().map(node).collect::<Option<_>>()?;
    Some(CacheReading { nodes })
}

fn view(id: NodeId, is_primary: bool, members: BTreeMap<NodeId, Member>) -> NodeView {
    let replica = Replication::Replica {
        link_up: true,
        outdated_keys: None,
    };
    NodeView {
        id,
        version: String::new(),
        members,
        serves: true,
        stray_keys: 0,
        writes_fail: false,
        is_full: false,
        replication: if is_primary {
            Replication::Primary
        } else {
            replica
        },
        moves: Moves::default(),
        fill_percent: None,
    }
}

/// The same for a cache without shards: a primary, its replicas, and Sentinels that watch it.
pub(super) fn expected_without_shards(cache: &CacheTier) -> Option<replicated::Reading> {
    cache.status.as_ref()?.formation.as_ref()?;
    let shape = Shape {
        tier: cache.metadata.name.clone()?,
        size: Size {
            shards: 1,
            replicas_per_shard: cache
                .spec
                .valkey
                .as_ref()?
                .replicas_per_shard()
                .try_into()
                .ok()?,
        },
        zones: ZoneRule::AnyMajority,
        promotion: None,
        failover: None,
        restarts: Restarts::default(),
        stopping: [].into(),
        outdated_volumes: [].into(),
    };
    Some(replicated::Reading::complete(&shape))
}
