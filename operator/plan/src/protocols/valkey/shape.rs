//! Desired shape of a cache, and the decisions of its formation.

use std::{collections::BTreeSet, fmt};

use crate::kube::restarts::Restarts;

/// Desired shape of a cluster. Each node belongs to one shard for ever, as primary or as replica,
/// and its name contains the shard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shape {
    /// Name of the CacheTier.
    pub tier: String,
    pub size: Size,
    pub zones: ZoneRule,
    /// The replica that the user allows to be promoted without its primary.
    pub promotion: Option<Promotion>,
    /// The replica to which the user wants its primary to hand over.
    pub failover: Option<Promotion>,
    pub restarts: Restarts,
    /// Pods that are being deleted, for example by the drain of a Kubernetes node.
    pub stopping: BTreeSet<String>,
    /// Pods of replicas that were removed and have returned, until they have copied the present keys.
    pub outdated_volumes: BTreeSet<String>,
}

/// Number of nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    pub shards: u16,
    pub replicas_per_shard: u16,
}

/// How the nodes are distributed over zones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ZoneRule {
    /// A majority of the primaries survives the loss of any zone, and so does a node of each shard.
    MajoritySurvives,
    /// Only the nodes of one shard must be in different zones, as `zoneMajority: Allow` says.
    AnyMajority,
    /// Any distribution, because the cluster has too few zones.
    Preferred,
}

/// A replica that the user wants to be promoted. It is valid once, because a promotion
/// gives the shard a new epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Promotion {
    /// Pod of the replica.
    pub pod: String,
    /// Configuration epoch of its primary.
    pub epoch: u64,
}

impl Promotion {
    /// Annotation on a CacheTier that accepts the loss of the last writes. Its value is
    /// `<pod>@<epoch>`.
    pub const ANNOTATION: &str = "orlop.dev/promote-replica";

    /// Reads the value of the annotation. Any other text permits nothing.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (pod, epoch) = text.split_once('@')?;
        Some(Self {
            pod: pod.to_owned(),
            epoch: epoch.parse().ok()?,
        })
    }
}

impl fmt::Display for Promotion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.pod, self.epoch)
    }
}

/// The nodes that belong to the cluster. They are recorded in the status before they get any slot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Formation {
    /// Index of the first primary of each shard.
    pub primaries: Vec<u16>,
    pub replicas_per_shard: u16,
    /// Whether the cluster has been complete. From then on it may contain data, and slots without
    /// an owner mean that data was lost.
    pub formed: bool,
}

impl Shape {
    /// Name of the StatefulSet of one node.
    #[must_use]
    pub fn stateful_set(&self, shard: u16, index: u16) -> String {
        format!("{}-{shard}-{index}", self.tier)
    }

    /// Name of the pod of one node.
    #[must_use]
    pub fn pod(&self, shard: u16, index: u16) -> String {
        format!("{}-0", self.stateful_set(shard, index))
    }

    /// Shard and index of the node with this pod.
    #[must_use]
    pub fn position(&self, pod: &str) -> Option<(u16, u16)> {
        let suffix = pod.strip_prefix(&self.tier)?.strip_prefix('-')?;
        let (shard, index) = suffix.strip_suffix("-0")?.split_once('-')?;
        let (shard, index) = (shard.parse().ok()?, index.parse().ok()?);
        Size::MAX.contains(shard, index).then_some((shard, index))
    }

    /// The smallest size with the wanted nodes and these pods.
    pub(crate) fn size_with<'a>(&self, pods: impl Iterator<Item = &'a str>) -> Size {
        let positions = pods.filter_map(|pod| self.position(pod));
        positions.fold(self.size, |size, (shard, index)| {
            size.union(Size {
                shards: shard + 1,
                replicas_per_shard: index,
            })
        })
    }

    /// The nodes that must run. A formation is completed with its recorded size.
    #[must_use]
    pub fn running_size(&self, recorded: Option<&Formation>) -> Size {
        match recorded {
            None => self.size,
            Some(formation) if formation.formed => formation.size().union(self.size),
            Some(formation) => formation.size(),
        }
    }
}

impl Size {
    pub const MAX: Self = Self {
        shards: 16,
        replicas_per_shard: 3,
    };

    /// Shard and index of every node.
    pub fn positions(self) -> impl Iterator<Item = (u16, u16)> {
        let indices = 0..=self.replicas_per_shard;
        (0..self.shards).flat_map(move |shard| indices.clone().map(move |index| (shard, index)))
    }

    #[must_use]
    pub const fn contains(self, shard: u16, index: u16) -> bool {
        shard < self.shards && index <= self.replicas_per_shard
    }

    pub(crate) fn union(self, other: Self) -> Self {
        Self {
            shards: self.shards.max(other.shards),
            replicas_per_shard: self.replicas_per_shard.max(other.replicas_per_shard),
        }
    }
}

impl Formation {
    #[must_use]
    pub fn size(&self) -> Size {
        Size {
            shards: u16::try_from(self.primaries.len()).unwrap_or(u16::MAX),
            replicas_per_shard: self.replicas_per_shard,
        }
    }

    pub(crate) fn resized(&self, size: Size) -> Self {
        let first = |shard: u16| {
            let index = self.primaries.get(usize::from(shard));
            index.map_or(0, |index| size.replicas_per_shard.min(*index))
        };
        Self {
            primaries: (0..size.shards).map(first).collect(),
            replicas_per_shard: size.replicas_per_shard,
            formed: self.formed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_promotion_is_read_from_its_own_text() {
        let promotion = Promotion {
            pod: "cache-1-1-0".to_owned(),
            epoch: 7,
        };
        assert_eq!(promotion.to_string(), "cache-1-1-0@7");
        assert_eq!(Promotion::parse("cache-1-1-0@7"), Some(promotion));
        for text in ["", "cache-1-1-0", "cache-1-1-0@", "cache-1-1-0@x"] {
            assert_eq!(Promotion::parse(text), None, "{text}");
        }
    }
}
