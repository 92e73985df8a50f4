//! Distribution of the primaries over zones.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, VecDeque},
};

/// Zones of the nodes of one shard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardZones<'a> {
    pub primary: &'a str,
    /// Zones of the replicas that can take over.
    pub replicas: Vec<&'a str>,
}

/// A failover to the replica in another zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Failover<'a> {
    /// Position of the shard in the list.
    pub shard: usize,
    pub zone: &'a str,
}

/// Returns the zone with half of the primaries or more, and their number. If such a zone is lost,
/// the other primaries are no majority and cannot promote a replica.
#[must_use]
pub fn crowded_zone<'a>(shards: &[ShardZones<'a>]) -> Option<(&'a str, usize)> {
    let fullest = loads(shards).into_iter().max_by_key(|(_, count)| *count);
    fullest.filter(|(_, count)| 2 * count >= shards.len())
}

/// Failovers that distribute the primaries as evenly as possible, in their order. None of them
/// raises the largest number of primaries in a zone. `shards` gets their result.
pub fn even_out<'a>(shards: &mut [ShardZones<'a>]) -> Vec<Failover<'a>> {
    let mut failovers = Vec::new();
    // Each chain has at most one failover for each shard, and makes the distribution more even.
    for _ in 0..shards.len() * shards.len() {
        let Some(failover) = next_failover(shards) else {
            break;
        };
        shards[failover.shard].fail_over(failover.zone);
        failovers.push(failover);
    }
    failovers
}

impl<'a> ShardZones<'a> {
    pub fn fail_over(&mut self, zone: &'a str) {
        if let Some(replica) = self.replicas.iter_mut().find(|it| **it == zone) {
            std::mem::swap(replica, &mut self.primary);
        }
    }
}

fn next_failover<'a>(shards: &[ShardZones<'a>]) -> Option<Failover<'a>> {
    let loads = loads(shards);
    let mut zones: Vec<_> = loads.keys().copied().collect();
    zones.sort_by_key(|zone| Reverse(loads[zone]));
    let relieve = |zone| end_of_chain(shards, &loads, zone);
    zones.into_iter().find_map(relieve)
}

/// Searches a chain of failovers from the zone `full` to a zone with at least two primaries less,
/// and returns its last one. That failover makes room for the one before it.
fn end_of_chain<'a>(
    shards: &[ShardZones<'a>],
    loads: &BTreeMap<&'a str, usize>,
    full: &'a str,
) -> Option<Failover<'a>> {
    let load = |zone: &str| loads.get(zone).copied().unwrap_or(0);
    let (mut seen, mut queue) = (BTreeSet::from([full]), VecDeque::from([full]));
    while let Some(from) = queue.pop_front() {
        let here = shards.iter().enumerate();
        let mut failovers: Vec<_> = here
            .filter(|(_, zones)| zones.primary == from)
            .flat_map(|(shard, zones)| {
                zones
                    .replicas
                    .iter()
                    .map(move |&zone| Failover { shard, zone })
            })
            .collect();
        failovers.sort_by_key(|failover| load(failover.zone));
        for failover in failovers {
            if load(failover.zone) + 2 <= load(full) {
                return Some(failover);
            }
            if seen.insert(failover.zone) {
                queue.push_back(failover.zone);
            }
        }
    }
    None
}

fn loads<'a>(shards: &[ShardZones<'a>]) -> BTreeMap<&'a str, usize> {
    let mut loads = BTreeMap::new();
    for shard in shards {
        *loads.entry(shard.primary).or_default() += 1;
    }
    loads
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const ZONES: [&str; 4] = ["a", "b", "c", "d"];

    fn shard(primary: &'static str, replica: &'static str) -> ShardZones<'static> {
        ShardZones {
            primary,
            replicas: vec![replica],
        }
    }

    fn largest(shards: &[ShardZones<'_>]) -> usize {
        loads(shards).into_values().max().unwrap()
    }

    #[test]
    fn a_failover_makes_room_for_another_one() {
        let mut shards = [shard("a", "b"), shard("a", "b"), shard("b", "c")];
        assert_eq!(crowded_zone(&shards), Some(("a", 2)));
        let zones: Vec<_> = even_out(&mut shards).iter().map(|it| it.zone).collect();
        assert_eq!(zones, ["c", "b"]);
        assert_eq!(crowded_zone(&shards), None);
    }

    proptest! {
        #[test]
        fn no_other_choice_is_more_even(
            pairs in prop::collection::vec((0..4_usize, 1..4_usize), 1..9),
        ) {
            let of_pair = |&(zone, step): &(usize, usize)| shard(ZONES[zone], ZONES[(zone + step) % 4]);
            let mut shards: Vec<_> = pairs.iter().map(of_pair).collect();
            let with_failovers = |bits: usize| {
                let mut shards = shards.clone();
                for (_, shard) in shards.iter_mut().enumerate().filter(|(at, _)| bits >> at & 1 == 1) {
                    shard.fail_over(shard.replicas[0]);
                }
                largest(&shards)
            };
            let best = (0..1 << shards.len()).map(with_failovers).min().unwrap();
            even_out(&mut shards);
            prop_assert_eq!(largest(&shards), best);
            prop_assert_eq!(even_out(&mut shards), []);
        }
    }
}
