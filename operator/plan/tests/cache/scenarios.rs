//! Single faults.

use orlop_plan::cache::{CacheCause, Restarts, Shape, Size, ZoneRule};

use crate::{cluster::SimulatedCluster, operator::Simulation};

pub(crate) fn shape(shards: u16, replicas_per_shard: u16) -> Shape {
    Shape {
        tier: "cache".to_owned(),
        size: Size {
            shards,
            replicas_per_shard,
        },
        zones: ZoneRule::MajoritySurvives,
        promotion: None,
        failover: None,
        restarts: Restarts::default(),
        stopping: [].into(),
        outdated_volumes: [].into(),
    }
}

pub(crate) fn formed() -> Simulation {
    let mut simulation = Simulation::new(SimulatedCluster::new(shape(3, 1), 7), 1, 7);
    simulation.until_ready(30_000).unwrap();
    simulation
}

pub(crate) fn cause(simulation: &Simulation) -> Option<CacheCause> {
    simulation.operators[0].last.as_ref().unwrap().cause.clone()
}

#[test]
fn the_operator_does_nothing_after_the_formation() {
    let mut simulation = formed();
    simulation.check_quiet(60_000).unwrap();
}

#[test]
fn an_unfinished_handshake_is_not_reported_as_a_lost_node() {
    const UNUSED_ADDRESS: u8 = 250;
    let mut simulation = formed();
    let process = simulation.cluster.nodes[0].process.as_mut().unwrap();
    process
        .meeting
        .insert(UNUSED_ADDRESS, simulation.cluster.now);
    let reported = (0..50).find_map(|_| {
        simulation.tick().unwrap();
        cause(&simulation)
    });
    assert_eq!(reported, Some(CacheCause::Connecting));
    simulation.until_ready(30_000).unwrap();
}

#[test]
fn a_cache_recovers_if_all_pods_are_deleted_at_once() {
    let mut simulation = formed();
    for at in 0..simulation.cluster.nodes.len() {
        simulation.cluster.delete(at);
    }
    simulation.tick().unwrap();
    simulation.until_ready(60_000).unwrap();
    simulation.check_no_data_lost().unwrap();
}

#[test]
fn a_node_that_lost_its_volume_becomes_a_replica_of_its_shard() {
    let mut simulation = formed();
    simulation.cluster.lose_volume(0);
    simulation.tick().unwrap();
    simulation.until_ready(90_000).unwrap();
    simulation.check_no_data_lost().unwrap();
    let ids: Vec<_> = simulation
        .cluster
        .own()
        .map(|node| node.volume.id.clone())
        .collect();
    for node in simulation.cluster.own() {
        let known: Vec<_> = node.volume.table.keys().cloned().collect();
        assert_eq!(known.len(), ids.len(), "{}", node.name);
        assert!(known.iter().all(|id| ids.contains(id)), "{}", node.name);
    }
}

#[test]
fn a_shard_without_any_volume_starts_empty_only_when_the_user_accepts_that_loss() {
    let mut simulation = formed();
    for shards in [&[1][..], &[1], &[0, 2], &[0, 1, 2]] {
        for at in 0..simulation.cluster.nodes.len() {
            let node = &simulation.cluster.nodes[at];
            if !node.is_foreign && shards.contains(&node.shard) {
                simulation.cluster.lose_volume(at);
            }
        }
        simulation.until_ready(120_000).unwrap_err();
        assert_eq!(simulation.cluster.violation, None);
        let Some(CacheCause::DataLost {
            shard,
            others,
            promotion,
        }) = cause(&simulation)
        else {
            panic!("{shards:?}: {:?}", cause(&simulation));
        };
        assert_eq!([vec![shard], others].concat(), shards);
        simulation.check_quiet(60_000).unwrap();
        let nodes = simulation.cluster.own();
        let known = nodes.flat_map(|node| node.volume.table.values());
        let highest = known
            .filter(|member| !member.slots.is_empty())
            .map(|member| member.epoch)
            .max();
        simulation.cluster.shape.promotion = Some(promotion.clone());
        simulation.until_ready(300_000).unwrap();
        let owner = simulation
            .cluster
            .own()
            .find(|node| node.name == promotion.pod);
        assert!(
            Some(owner.unwrap().volume.me().epoch) > highest,
            "{shards:?}"
        );
    }
}

#[test]
fn a_lost_shard_does_not_take_the_slots_of_a_shard_that_only_the_spec_lacks() {
    let mut cluster = formed().cluster;
    // The cache is applied again with two of its three shards, and the second one has lost its volumes.
    for at in 0..cluster.nodes.len() {
        match cluster.nodes[at].shard {
            _ if cluster.nodes[at].is_foreign => (),
            1 => cluster.lose_volume(at),
            2 => {
                cluster.delete(at);
                cluster.nodes[at].exists = false;
            }
            _ => (),
        }
    }
    (cluster.shape.size.shards, cluster.recorded) = (2, None);
    let mut simulation = Simulation::new(cluster, 1, 7);
    simulation.until_ready(120_000).unwrap_err();
    assert_eq!(cause(&simulation), Some(CacheCause::OwnersMissing));

    simulation.resize(shape(3, 1).size);
    simulation.until_ready(120_000).unwrap_err();
    let found = cause(&simulation);
    let is_only_loss =
        matches!(&found, Some(CacheCause::DataLost { shard: 1, others, .. }) if others.is_empty());
    assert!(is_only_loss, "{found:?}");
}

#[test]
fn replicas_replace_the_primaries_of_an_isolated_zone() {
    let mut simulation = formed();
    simulation.cluster.isolated_zones.insert(1);
    for _ in 0..300 {
        simulation.tick().unwrap();
    }
    assert!(matches!(cause(&simulation), Some(CacheCause::NotAnswering(pods)) if pods.len() == 2));
    let serving = simulation.cluster.own().filter(|node| {
        node.zone != 1 && node.volume.me().primary.is_none() && node.volume.serves()
    });
    assert_eq!(serving.count(), 3);
    simulation.cluster.isolated_zones.clear();
    simulation.until_ready(60_000).unwrap();
    simulation.check_no_data_lost().unwrap();
}

/// Restarts the replicas of a shard and returns its primary.
fn restart_replicas(simulation: &mut Simulation, shard: u16) -> usize {
    let nodes = 0..simulation.cluster.nodes.len();
    let (primary, replicas): (Vec<_>, Vec<_>) = nodes
        .filter(|at| {
            let node = &simulation.cluster.nodes[*at];
            !node.is_foreign && node.shard == shard
        })
        .partition(|at| {
            let volume = &simulation.cluster.nodes[*at].volume;
            !volume.me().slots.is_empty()
        });
    for replica in replicas {
        simulation.cluster.kill(replica);
    }
    primary[0]
}

#[test]
fn a_restarted_replica_is_promoted_if_the_volume_of_its_primary_is_lost() {
    let mut simulation = formed();
    let primary = restart_replicas(&mut simulation, 1);
    simulation.cluster.lose_volume(primary);
    simulation.tick().unwrap();
    simulation.until_ready(90_000).unwrap();
    simulation.check_no_data_lost().unwrap();
}

#[test]
fn the_user_decides_on_a_replica_with_the_keys_from_before_its_removal() {
    let mut simulation = formed();
    let primary = restart_replicas(&mut simulation, 1);
    let of_shard = simulation.cluster.own().filter(|node| node.shard == 1);
    let lost = &simulation.cluster.nodes[primary].name;
    let replicas = of_shard
        .map(|node| node.name.clone())
        .filter(|name| name != lost);
    simulation.cluster.shape.outdated_volumes = replicas.collect();
    simulation.cluster.lose_volume(primary);
    simulation.tick().unwrap();
    simulation.until_ready(90_000).unwrap_err();
    let Some(CacheCause::OnlyOldKeys { promotion, .. }) = cause(&simulation) else {
        panic!("{:?}", cause(&simulation));
    };
    simulation.cluster.shape.promotion = Some(promotion);
    simulation.until_ready(90_000).unwrap();
}

#[test]
fn the_user_decides_on_a_restarted_replica_while_its_primary_is_away() {
    let mut simulation = formed();
    let primary = restart_replicas(&mut simulation, 1);
    simulation.cluster.delete(primary);
    simulation.cluster.nodes[primary].back_at = i64::MAX;
    simulation.until_ready(120_000).unwrap_err();
    assert_eq!(simulation.cluster.violation, None);
    let Some(CacheCause::PromotionNeeded {
        shard: 1,
        promotion,
    }) = cause(&simulation)
    else {
        panic!("{:?}", cause(&simulation));
    };

    simulation.cluster.shape.promotion = Some(promotion.clone());
    simulation.until_ready(30_000).unwrap_err();
    let owner = simulation.cluster.own().find(|node| {
        node.process.is_some() && node.shard == 1 && !node.volume.me().slots.is_empty()
    });
    assert_eq!(owner.map(|node| &node.name), Some(&promotion.pod));

    // The old primary comes back as a replica, and the permission is used up.
    simulation.cluster.nodes[primary].back_at = simulation.cluster.now;
    simulation.until_ready(60_000).unwrap();
    simulation.check_no_data_lost().unwrap();
    simulation.check_quiet(60_000).unwrap();
}

#[test]
fn the_replica_of_a_single_shard_takes_over_by_the_users_word_or_after_the_loss_of_the_volume() {
    for is_volume_lost in [true, false] {
        let shape = Shape {
            zones: ZoneRule::AnyMajority,
            ..shape(1, 1)
        };
        let mut simulation = Simulation::new(SimulatedCluster::new(shape, 7), 1, 7);
        simulation.until_ready(30_000).unwrap();
        simulation.check_quiet(5_000).unwrap();
        let mut nodes = simulation.cluster.nodes.iter();
        let primary = nodes
            .position(|it| !it.is_foreign && !it.volume.me().slots.is_empty())
            .unwrap();
        if is_volume_lost {
            simulation.cluster.lose_volume(primary);
        } else {
            simulation.cluster.delete(primary);
            simulation.cluster.nodes[primary].back_at = i64::MAX;
            simulation.until_ready(30_000).unwrap_err();
            let Some(CacheCause::PromotionNeeded { promotion, .. }) = cause(&simulation) else {
                panic!("{:?}", cause(&simulation));
            };
            simulation.cluster.shape.promotion = Some(promotion);
            simulation.until_ready(10_000).unwrap_err();
            assert!(matches!(
                cause(&simulation),
                Some(CacheCause::NotAnswering(_))
            ));
            simulation.cluster.nodes[primary].back_at = simulation.cluster.now;
        }
        simulation.tick().unwrap();
        simulation.until_ready(90_000).unwrap();
        simulation.check_no_data_lost().unwrap();
    }
}
