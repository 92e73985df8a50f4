//! Reasons why a cache is not complete. Their messages change only with the cause.

use std::fmt;

use orlop_crds::{Fix, Reason};

use super::placement::{ShardZones, crowded_zone};
use crate::protocols::valkey::{reading::State, shape::Promotion};

/// What the cache waits for, or what prevents it from being complete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CacheCause {
    /// Pods that do not answer.
    NotAnswering(Vec<String>),
    /// Pods that refuse the operator's password.
    PasswordRefused(Vec<String>),
    /// Pods that load their data from their volumes.
    Loading(Vec<String>),
    /// Pods that run a script which does not end.
    ScriptRuns(Vec<String>),
    /// Fewer Sentinels answer than the cache should have.
    SentinelsMissing,
    /// The Sentinels are learning the primary, its replicas or each other.
    Watching,
    /// Pods that cannot write to their volumes.
    WritesFail(Vec<String>),
    /// Nodes are being connected to each other.
    Connecting,
    /// Slots are being assigned for the first time.
    AssigningSlots,
    /// Nodes become replicas of their shard's primary, or copy its data.
    AttachingReplicas { shard: u16 },
    /// Identities whose volumes do not exist any more are being removed.
    RemovingLostNodes,
    /// The nodes do not agree yet on the owners of the slots.
    Converging,
    /// The primary of a shard does not answer, and a replica takes over.
    FailingOver { shard: u16 },
    /// The primary of a shard does not answer, and the data of its replicas is too old for an
    /// automatic failover. The user decides whether a replica is promoted.
    PromotionNeeded { shard: u16, promotion: Promotion },
    /// The same, but the only replica has the keys from before its removal.
    OnlyOldKeys { shard: u16, promotion: Promotion },
    /// Nothing records the last primary of a cache without shards, and the volumes have different
    /// numbers of keys. Each node that has keys comes with that number.
    CopiesDiffer(Vec<(Promotion, u64)>),
    /// A primary moves to another zone.
    BalancingZones { shard: u16 },
    /// A primary hands over because the user asks for it.
    FailoverRequested { shard: u16 },
    /// Nodes restart one by one.
    Restarting,
    /// New nodes are being recorded.
    AddingNodes,
    /// Slots move until each of this number of shards has its share.
    MovingSlots { shards: u16 },
    /// Nodes that are no longer wanted leave the cluster.
    RemovingNodes,
    /// Even the move of a single slot fails.
    MoveFails { pod: String, message: String },
    /// The keys would fill this share of the memory of the wanted shards.
    TooFull { shards: u16, percent: u32 },
    /// All nodes of a shard without slots are replicas.
    NoPrimary { shard: u16 },
    /// Slots belong to shards that the spec lacks: each declared shard has its primary, or too few of them are
    /// empty to explain the missing owners.
    OwnersMissing,
    /// No node of a shard answers.
    ShardDown { shard: u16, pods: Vec<String> },
    /// The primaries that answer are no majority, so no replica can be promoted.
    NoMajority { primaries: usize, shards: usize },
    /// The volumes with the data of this shard and of `others` do not exist any more. `promotion` lets them
    /// start empty.
    DataLost {
        shard: u16,
        others: Vec<u16>,
        promotion: Promotion,
    },
    /// Two volumes contain the same node identity.
    DuplicateIdentity { one: String, other: String },
    /// Two nodes belong to different clusters, which both contain data.
    DifferentClusters { one: String, other: String },
    /// A node without slots contains keys.
    UnexpectedKeys { pod: String, keys: u64 },
    /// The slots of a shard belong to more than one node.
    SplitSlots { shard: u16 },
    /// The zone of a pod is unknown.
    ZoneUnknown { pod: String },
    /// Two nodes of a shard are in the same zone.
    SameZone {
        one: String,
        other: String,
        zone: String,
    },
    /// One zone would contain half of the primaries or more.
    ZoneHoldsMajority {
        zone: String,
        primaries: usize,
        shards: usize,
    },
}

impl CacheCause {
    /// The most severe reason why these pods do not answer. `None` if there is no pod.
    pub(super) fn of_absent<'a, View: 'a>(
        pods: impl Iterator<Item = (&'a str, Option<&'a State<View>>)>,
    ) -> Option<Self> {
        let pods: Vec<_> = pods.collect();
        let named = |wanted: fn(Option<&State<View>>) -> bool| {
            let pods = pods.iter().filter(|(_, state)| wanted(*state));
            let names: Vec<_> = pods.map(|(name, _)| (*name).to_owned()).collect();
            (!names.is_empty()).then_some(names)
        };
        named(|state| matches!(state, Some(State::Refused)))
            .map(Self::PasswordRefused)
            .or_else(|| named(|state| matches!(state, Some(State::Busy))).map(Self::ScriptRuns))
            .or_else(|| {
                named(|state| !matches!(state, Some(State::Loading))).map(Self::NotAnswering)
            })
            .or_else(|| named(|_| true).map(Self::Loading))
    }

    pub(super) fn of_crowded_zone(shards: &[ShardZones<'_>]) -> Option<Self> {
        crowded_zone(shards).map(|(zone, primaries)| Self::ZoneHoldsMajority {
            zone: zone.to_owned(),
            primaries,
            shards: shards.len(),
        })
    }

    /// Reason for the status. `formed` is whether the cluster has been complete before and may
    /// contain data.
    #[must_use]
    pub const fn reason(&self, formed: bool) -> Reason {
        match self {
            Self::NotAnswering(_)
            | Self::SentinelsMissing
            | Self::FailingOver { .. }
            | Self::AttachingReplicas { .. }
                if formed =>
            {
                Reason::Degraded
            }
            Self::NotAnswering(_) | Self::SentinelsMissing | Self::Loading(_) => Reason::Starting,
            Self::PasswordRefused(_) => Reason::CredentialsRefused,
            Self::WritesFail(_) => Reason::DiskFull,
            Self::Connecting | Self::Watching if formed => Reason::Progressing,
            Self::Connecting
            | Self::Watching
            | Self::AssigningSlots
            | Self::AttachingReplicas { .. }
            | Self::FailingOver { .. } => Reason::Forming,
            Self::RemovingLostNodes
            | Self::Converging
            | Self::BalancingZones { .. }
            | Self::FailoverRequested { .. }
            | Self::Restarting
            | Self::AddingNodes
            | Self::MovingSlots { .. }
            | Self::RemovingNodes => Reason::Progressing,
            Self::MoveFails { .. } | Self::TooFull { .. } | Self::NoPrimary { .. } => {
                Reason::ResizeBlocked
            }
            Self::ShardDown { .. }
            | Self::NoMajority { .. }
            | Self::DataLost { .. }
            | Self::OwnersMissing
            | Self::ScriptRuns(_)
            | Self::OnlyOldKeys { .. }
            | Self::PromotionNeeded { .. } => Reason::ShardLost,
            Self::CopiesDiffer(_)
            | Self::DuplicateIdentity { .. }
            | Self::DifferentClusters { .. }
            | Self::UnexpectedKeys { .. }
            | Self::SplitSlots { .. } => Reason::DataConflict,
            Self::ZoneUnknown { .. } | Self::SameZone { .. } | Self::ZoneHoldsMajority { .. } => {
                Reason::TooFewZones
            }
        }
    }

    /// What the user can do, if the fix of the reason does not apply.
    #[must_use]
    pub fn fix(&self, cache: &str) -> Option<Fix> {
        let annotation = Promotion::ANNOTATION;
        let promote = |promotion: &Promotion| {
            format!("kubectl annotate --overwrite cachetier {cache} {annotation}={promotion}")
        };
        Some(match self {
            Self::PasswordRefused(_) => Fix::wait(
                "Orlop restarts them one by one, and they read the password at their start",
            ),
            Self::ScriptRuns(_) => Fix::outside(
                "send `SCRIPT KILL` or `FUNCTION KILL` to the cache; a script that has written cannot be ended that way, so delete its pod",
            ),
            Self::WritesFail(_) => Fix::change(
                "storage",
                "raise `storage` if the storage class allows expansion, or create a cache with more",
            ),
            Self::PromotionNeeded { promotion, .. } => Fix::run(
                [promote(promotion)],
                format!(
                    "bring back the primary, or accept the loss with the annotation \
                     `{annotation}: {promotion}` on the CacheTier"
                ),
            ),
            Self::OnlyOldKeys { promotion, .. } => Fix::run(
                [promote(promotion)],
                format!(
                    "bring back the primary, or accept the old keys with the annotation `{annotation}: {promotion}` \
                     on the CacheTier, or delete the claim and the pod of that replica"
                ),
            ),
            Self::CopiesDiffer(copies) => {
                let promotions = copies.iter().map(|(promotion, _)| promotion);
                let values: Vec<_> = promotions
                    .clone()
                    .map(|promotion| format!("`{promotion}`"))
                    .collect();
                Fix::run(
                    promotions.map(promote),
                    format!(
                        "choose the node whose keys replace those of the others: annotate the CacheTier \
                     with `{annotation}` and {}",
                        values.join(" or ")
                    ),
                )
            }
            Self::DataLost { promotion, .. } => Fix::run(
                [promote(promotion)],
                format!(
                    "bring back a volume, or let each lost shard start empty with the annotation `{annotation}: {promotion}` on the CacheTier"
                ),
            ),
            Self::OwnersMissing => Fix::change(
                "shards",
                "set `shards` and `replicasPerShard` to their earlier values, so that the volumes with these slots are used again",
            ),
            Self::MoveFails { .. } => Fix::change(
                "memory",
                "raise `memory`, or read the logs of the pod; the move is repeated",
            ),
            Self::TooFull { .. } => Fix::change(
                "memory",
                "raise `memory` or `shards`, or set an `evictionPolicy` that covers the keys",
            ),
            Self::NoPrimary { .. } => Fix::outside(
                "delete the pods of this shard and their volume claims, which contain no slots",
            ),
            Self::SplitSlots { .. } => Fix::outside("assign the slots to one primary of the shard"),
            Self::ZoneUnknown { .. } => Fix::change(
                "spec.zoneMajority",
                "label the nodes with `topology.kubernetes.io/zone` and run `orlop doctor`, or set `zoneMajority: Allow`",
            ),
            Self::SameZone { .. } => Fix::change(
                "replicasPerShard",
                "add nodes in further zones, or lower `replicasPerShard`",
            ),
            _ => return None,
        })
    }
}

impl fmt::Display for CacheCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotAnswering(pods) => write!(f, "{} do not answer", pods.join(", ")),
            Self::PasswordRefused(pods) => {
                write!(f, "{} refuse the operator's password", pods.join(", "))
            }
            Self::Loading(pods) => write!(f, "{} load their data", pods.join(", ")),
            Self::WritesFail(pods) => write!(
                f,
                "{} cannot write to their volumes, which are probably full, and a primary refuses \
                 writes in this state",
                pods.join(", ")
            ),
            Self::ScriptRuns(pods) => {
                write!(f, "{} run a script that does not end", pods.join(", "))
            }
            Self::SentinelsMissing => f.write_str("not all Sentinels answer"),
            Self::Watching => f.write_str("the Sentinels are learning the nodes"),
            Self::Connecting => f.write_str("the nodes are being connected"),
            Self::AssigningSlots => f.write_str("the slots are being assigned"),
            Self::AttachingReplicas { shard } => {
                write!(f, "a replica of shard {shard} copies its data")
            }
            Self::RemovingLostNodes => f.write_str("lost nodes are being removed"),
            Self::Converging => {
                f.write_str("the nodes do not agree yet on the owners of the slots")
            }
            Self::FailingOver { shard } => write!(
                f,
                "the primary of shard {shard} does not answer, and a replica takes over"
            ),
            Self::PromotionNeeded { shard, promotion } => {
                let state = "cannot take over by itself and may lack the last writes";
                f.write_str(&without_primary(*shard, promotion, state))
            }
            Self::OnlyOldKeys { shard, promotion } => {
                let state = "has only the keys from before its removal";
                f.write_str(&without_primary(*shard, promotion, state))
            }
            Self::CopiesDiffer(copies) => f.write_str(&different_copies(copies)),
            Self::BalancingZones { shard } => {
                write!(f, "the primary of shard {shard} moves to another zone")
            }
            Self::FailoverRequested { shard } => {
                write!(f, "the primary of shard {shard} hands over to a replica")
            }
            Self::Restarting => f.write_str("nodes restart one by one"),
            Self::AddingNodes => f.write_str("nodes are being added"),
            Self::MovingSlots { shards } => {
                write!(f, "the slots are being distributed over {shards} shards")
            }
            Self::RemovingNodes => f.write_str("nodes are being removed"),
            Self::MoveFails { pod, message } => write!(f, "{pod} fails to move a slot: {message}"),
            Self::TooFull { shards, percent } => write!(
                f,
                "the keys would fill about {percent} % of the memory of {shards} shards"
            ),
            Self::NoPrimary { shard } => write!(
                f,
                "the new shard {shard} has old volumes, and all of them belong to replicas"
            ),
            Self::OwnersMissing => {
                f.write_str("slots belong to nodes that are not part of the cache")
            }
            Self::ShardDown { shard, pods } => {
                write!(f, "no node of shard {shard} answers: {}", pods.join(", "))
            }
            Self::NoMajority { primaries, shards } => write!(
                f,
                "{primaries} of {shards} primaries answer, which is no majority to promote a replica"
            ),
            Self::DataLost { shard, others, .. } => f.write_str(&lost_shards(*shard, others)),
            Self::DuplicateIdentity { one, other } => write!(
                f,
                "the volumes of {one} and {other} contain the same node identity"
            ),
            Self::DifferentClusters { one, other } => {
                write!(f, "{one} and {other} contain data of different clusters")
            }
            Self::UnexpectedKeys { pod, keys } => {
                write!(f, "{pod} has no slots but contains {keys} keys")
            }
            Self::SplitSlots { shard } => {
                write!(f, "the slots of shard {shard} belong to several nodes")
            }
            Self::ZoneUnknown { pod } => write!(f, "the zone of {pod} is unknown"),
            Self::SameZone { one, other, zone } => write!(
                f,
                "{one} and {other} belong to the same shard and are both in zone {zone}"
            ),
            Self::ZoneHoldsMajority {
                zone,
                primaries,
                shards,
            } => write!(
                f,
                "zone {zone} would contain {primaries} of {shards} primaries, and its loss would \
                 stop the cache"
            ),
        }
    }
}

fn without_primary(shard: u16, replica: &Promotion, state: &str) -> String {
    let pod = &replica.pod;
    format!("the primary of shard {shard} does not answer, and its replica {pod} {state}")
}

fn different_copies(copies: &[(Promotion, u64)]) -> String {
    let count = |(promotion, keys): &(Promotion, u64)| format!("{} has {keys}", promotion.pod);
    format!(
        "the last primary is unknown, and the volumes have different numbers of keys: {}",
        copies.iter().map(count).collect::<Vec<_>>().join(", ")
    )
}

fn lost_shards(first: u16, others: &[u16]) -> String {
    let shards = [first].into_iter().chain(others.iter().copied());
    let names: Vec<_> = shards.map(|shard| format!("shard {shard}")).collect();
    format!(
        "the volumes with the data of {} do not exist any more",
        names.join(" and ")
    )
}
