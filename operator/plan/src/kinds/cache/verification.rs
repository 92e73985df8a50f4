//! Checks whether a formed cache is complete, and repairs shards without a primary.

use super::{
    cause::CacheCause,
    cluster_view::{ClusterView, LiveNode, MissingNode, SlotOwner},
    machine::{Pending, act, command},
};
use crate::kube::stable;
use crate::protocols::valkey::{
    action::Command,
    reading::{Flag, NodeId, Replication, State},
    shape::Promotion,
};

/// Succeeds if all nodes answer and agree, each shard has its primary and its replicas, and all
/// nodes serve requests.
pub(super) fn verify(cluster: &ClusterView<'_>) -> Result<(), Pending> {
    // Such a node still answers the other nodes, so no replica takes over.
    if let Some(cause @ CacheCause::ScriptRuns(_)) = cluster.absence() {
        return Err(cause.into());
    }
    let has_lost_slots = cluster.has_lost_slots();
    // A shard that is being added or removed has no slots.
    let needs_owner =
        |shard: &u16| has_lost_slots || cluster.owner(*shard) != SlotOwner::Unassigned;
    let mut shards: Vec<_> = (0..cluster.size.shards).filter(needs_owner).collect();
    // A replica can take over even if the slots of another shard are lost.
    shards.sort_by_key(|shard| cluster.owner(*shard) == SlotOwner::Unassigned);
    for shard in shards {
        check_primary(cluster, shard)?;
    }
    if let Some(cause) = cluster.absence() {
        return Err(cause.into());
    }
    if !cluster.agrees() {
        return Err(if cluster.has_one_view() {
            CacheCause::OwnersMissing.into()
        } else {
            CacheCause::Converging.into()
        });
    }
    let count = cluster.live.len();
    for node in &cluster.live {
        let has_flag = |flag| node.view.members.values().any(|member| member.is(flag));
        // A node lists an unfinished handshake as an additional member.
        if has_flag(Flag::Handshake) {
            return Err(CacheCause::Connecting.into());
        }
        if node.view.members.len() != count {
            return Err(CacheCause::RemovingLostNodes.into());
        }
        let shard = node.shard;
        let is_leader = cluster.leader(shard).is_some_and(|it| it.name == node.name);
        if !is_leader && !node.is_synced_replica() {
            return Err(CacheCause::AttachingReplicas { shard }.into());
        }
        if !node.view.serves || has_flag(Flag::Suspected) || has_flag(Flag::Failed) {
            return Err(CacheCause::Converging.into());
        }
    }
    Ok(())
}

/// Succeeds if the primary of a shard answers. Otherwise finds the cause, or promotes a replica.
fn check_primary(cluster: &ClusterView<'_>, shard: u16) -> Result<(), Pending> {
    let cause = match cluster.owner(shard) {
        SlotOwner::One(id) if cluster.by_id(id).is_some() => return Ok(()),
        _ if cluster.nodes_of(shard).next().is_none() => cluster
            .absence()
            // Nodes that load their data answer soon.
            .filter(|cause| {
                matches!(
                    cause,
                    CacheCause::Loading(_) | CacheCause::PasswordRefused(_)
                )
            })
            .unwrap_or_else(|| shard_down(cluster, shard)),
        // A node with a new volume does not learn the slots of a primary that does not answer.
        SlotOwner::One(id) | SlotOwner::Spreading(id) if cluster.by_id(id).is_none() => {
            return replace_primary(cluster, shard, id);
        }
        SlotOwner::Unassigned if cluster.missing.iter().any(|node| node.shard == shard) => {
            shard_down(cluster, shard)
        }
        // The owner of the lost slots may be among the nodes of another shard.
        SlotOwner::Unassigned if !cluster.is_complete() => return Ok(()),
        SlotOwner::Unassigned if !cluster.unclaimed_slots().is_empty() => {
            return start_empty(cluster, shard);
        }
        SlotOwner::Unassigned
        | SlotOwner::One(_)
        | SlotOwner::Spreading(_)
        | SlotOwner::Disputed => CacheCause::Converging,
        SlotOwner::Split => CacheCause::SplitSlots { shard },
    };
    Err(cause.into())
}

/// All volumes of a shard are lost. Its new primary gets the slots only if the user accepts that, because the
/// old volumes may come back. The other nodes must forget the old owner first.
///
/// It gets the slots of all lost shards, and passes them on later. So none of them may belong to a shard that has
/// its volumes, and is only missing in the spec.
fn start_empty(cluster: &ClusterView<'_>, shard: u16) -> Result<(), Pending> {
    let Some(leader) = cluster.leader(shard) else {
        return Err(CacheCause::Converging.into());
    };
    let is_empty = |other: &u16| *other != shard && cluster.owner(*other) == SlotOwner::Unassigned;
    let others: Vec<_> = (0..cluster.size.shards).filter(is_empty).collect();
    let lost_owners = |node| {
        let owners = LiveNode::owners(node).map(|(id, _)| id);
        owners.filter(|id| cluster.by_id(id).is_none())
    };
    let mut counts = cluster.live.iter().map(|node| lost_owners(node).count());
    if counts.any(|lost| lost > others.len() + 1) {
        return Err(CacheCause::OwnersMissing.into());
    }
    // An empty shard has no epoch. A hash of the identity of its node differs after each loss.
    let promotion = Promotion {
        pod: leader.name.clone(),
        epoch: stable::hash(leader.view.id.as_str()) % 1_000_000,
    };
    if cluster.shape.promotion.as_ref() != Some(&promotion) {
        return Err(CacheCause::DataLost {
            shard,
            others,
            promotion,
        }
        .into());
    }
    let forget = cluster.live.iter().flat_map(|node| {
        lost_owners(node).map(move |id| command(node, Command::Forget(id.clone())))
    });
    act(forget.collect(), CacheCause::RemovingLostNodes)?;
    let slots = cluster.unclaimed_slots();
    if cluster.known_slots().others() != slots {
        return Err(CacheCause::Converging.into());
    }
    // The volume of a removed node still knows the old owner. If that had the higher epoch, it would get the
    // slots back when the volume is used again, and the new owner would delete its keys.
    let commands = [Command::BumpEpoch, Command::AddSlots(slots)];
    act(
        commands.map(|next| command(leader, next)).into(),
        CacheCause::AssigningSlots,
    )
}

fn shard_down(cluster: &ClusterView<'_>, shard: u16) -> CacheCause {
    let missing = cluster.missing.iter();
    let missing = missing.filter(|missing| missing.shard == shard);
    CacheCause::ShardDown {
        shard,
        pods: missing.map(|missing| missing.name.clone()).collect(),
    }
}

/// The primary of a shard does not answer, but another node of the shard does.
///
/// Valkey elects a replica that has copied from the primary until recently. It never elects one
/// that was restarted or disconnected since, even if the primary is lost for ever. The operator
/// promotes such a replica in two cases: the volume of the primary does not exist any more, so no
/// node has newer data, or the user accepts the loss of the last writes. The same holds for any replica
/// if too few primaries are left to elect it, as in a cache with one shard. A replica that has returned after its
/// removal may have keys that are months old, so only the user promotes it.
fn replace_primary(cluster: &ClusterView<'_>, shard: u16, owner: &NodeId) -> Result<(), Pending> {
    let replicas: Vec<_> = cluster
        .nodes_of(shard)
        .filter(|node| node.follows(owner))
        .collect();
    let shards = cluster.voters();
    let primaries = (0..cluster.size.shards)
        .filter(|shard| cluster.primary(*shard).is_some())
        .count();
    let has_majority = 2 * primaries > shards;
    let failing_over = CacheCause::FailingOver { shard };
    if has_majority && replicas.iter().any(|node| outdated_keys(node).is_none()) {
        return Err(failing_over.into());
    }
    // No replica knows how old its data is after a restart. The number of keys is the best measure.
    let was_removed = |node: &LiveNode<'_>| cluster.shape.outdated_volumes.contains(&node.name);
    let rank = |node: &&LiveNode<'_>| (!was_removed(node), outdated_keys(node).unwrap_or(u64::MAX));
    let Some(best) = replicas.into_iter().max_by_key(rank) else {
        let no_majority = CacheCause::NoMajority { primaries, shards };
        return Err(if has_majority {
            failing_over
        } else {
            no_majority
        }
        .into());
    };
    let promotion = Promotion {
        pod: best.name.clone(),
        epoch: best
            .view
            .members
            .get(owner)
            .map_or(0, |member| member.epoch),
    };
    let has_newest_keys = cluster.is_complete() && !was_removed(best);
    if has_newest_keys || cluster.shape.promotion.as_ref() == Some(&promotion) {
        let promote = if has_majority {
            Command::Promote
        } else {
            Command::TakeOver
        };
        return act(vec![command(best, promote)], failing_over);
    }
    let is_loading = |missing: &&MissingNode<'_>| {
        missing.shard == shard && missing.state == Some(&State::Loading)
    };
    if let Some(primary) = cluster.missing.iter().find(is_loading) {
        return Err(CacheCause::Loading(vec![primary.name.clone()]).into());
    }
    if was_removed(best) {
        return Err(CacheCause::OnlyOldKeys { shard, promotion }.into());
    }
    Err(CacheCause::PromotionNeeded { shard, promotion }.into())
}

fn outdated_keys(node: &LiveNode<'_>) -> Option<u64> {
    match node.view.replication {
        Replication::Primary => None,
        Replication::Replica { outdated_keys, .. } => outdated_keys,
    }
}
