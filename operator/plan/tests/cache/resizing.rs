//! Planned changes of a cache that is in use.

use orlop_plan::cache::{CacheCause, Promotion, Size, ZoneRule};

use crate::{
    cluster::Millis,
    operator::{Faults, Simulation},
    scenarios::{cause, formed},
};

const WITHIN: Millis = 300_000;

fn resize(simulation: &mut Simulation, shards: u16, replicas_per_shard: u16) -> Result<(), String> {
    simulation.resize(Size {
        shards,
        replicas_per_shard,
    });
    simulation.until_ready(WITHIN)?;
    simulation.check_shape()
}

/// Without faults of nodes, no acknowledged write is lost.
fn assert_has_all_writes(simulation: &mut Simulation) {
    simulation.cluster.replicated = simulation.cluster.written;
    simulation.check_no_data_lost().unwrap();
    simulation.check_quiet(20_000).unwrap();
}

fn primaries(simulation: &Simulation) -> Vec<String> {
    let owners = simulation
        .cluster
        .own()
        .filter(|node| !node.volume.me().slots.is_empty());
    owners.map(|node| node.name.clone()).collect()
}

#[test]
fn a_cache_grows_and_shrinks_while_the_operator_crashes() {
    for version in ["9.1.0", "8.1.0"] {
        let mut simulation = formed();
        simulation.cluster.version = version;
        simulation.faults = Faults {
            crash: 300,
            ..Faults::default()
        };
        // The second growth uses the volumes of the removed nodes again.
        for (shards, replicas) in [(6, 1), (3, 2), (5, 0), (3, 1)] {
            resize(&mut simulation, shards, replicas).unwrap();
        }
        assert_has_all_writes(&mut simulation);
    }
}

#[test]
fn a_growth_can_be_taken_back_at_any_time() {
    for ticks in [1, 30, 80, 120, 160, 240] {
        let mut simulation = formed();
        let size = simulation.cluster.shape.size;
        simulation.resize(Size { shards: 6, ..size });
        for _ in 0..ticks {
            simulation.tick().unwrap();
        }
        resize(&mut simulation, 3, 1).unwrap();
        assert_has_all_writes(&mut simulation);
    }
}

#[test]
fn nodes_that_never_start_can_be_removed() {
    let mut simulation = formed();
    simulation.cluster.can_schedule = false;
    resize(&mut simulation, 5, 2).unwrap_err();
    assert!(matches!(
        cause(&simulation),
        Some(CacheCause::NotAnswering(_))
    ));
    resize(&mut simulation, 3, 1).unwrap();
    assert_has_all_writes(&mut simulation);
}

#[test]
fn no_slot_moves_to_a_size_that_cannot_survive_the_loss_of_a_zone() {
    for shards in [2, 4] {
        let mut simulation = formed();
        let before = primaries(&simulation);
        resize(&mut simulation, shards, 1).unwrap_err();
        assert!(matches!(
            cause(&simulation),
            Some(CacheCause::ZoneHoldsMajority { .. })
        ));
        assert_eq!(primaries(&simulation), before);
        resize(&mut simulation, 3, 1).unwrap();
    }
}

#[test]
fn shards_stay_if_their_keys_do_not_fit_into_the_others() {
    let mut simulation = formed();
    resize(&mut simulation, 6, 1).unwrap();
    simulation.cluster.fill_percent = Some(46);
    resize(&mut simulation, 3, 1).unwrap_err();
    let too_full = CacheCause::TooFull {
        shards: 3,
        percent: 100,
    };
    assert_eq!(cause(&simulation), Some(too_full));
    assert_eq!(primaries(&simulation).len(), 6);
    simulation.cluster.fill_percent = Some(40);
    resize(&mut simulation, 3, 1).unwrap();
}

#[test]
fn a_move_that_fails_is_repeated_with_fewer_slots() {
    let mut simulation = formed();
    simulation.cluster.movable_slots = 0;
    resize(&mut simulation, 5, 1).unwrap_err();
    assert!(matches!(
        cause(&simulation),
        Some(CacheCause::MoveFails { .. })
    ));
    simulation.cluster.movable_slots = 600;
    resize(&mut simulation, 5, 1).unwrap();
    assert_has_all_writes(&mut simulation);
}

#[test]
fn a_new_shard_gets_a_primary_if_its_old_volume_belongs_to_a_replica() {
    let mut simulation = formed();
    resize(&mut simulation, 6, 1).unwrap();
    request_failover(&mut simulation, "cache-5-0-0", "cache-5-1-0");
    simulation.cluster.shape.zones = ZoneRule::AnyMajority;
    simulation.until_ready(WITHIN).unwrap();
    assert!(primaries(&simulation).contains(&"cache-5-1-0".to_owned()));
    resize(&mut simulation, 3, 1).unwrap();
    resize(&mut simulation, 3, 0).unwrap();
    resize(&mut simulation, 6, 0).unwrap();
    assert_has_all_writes(&mut simulation);
}

#[test]
fn a_rolling_restart_never_stops_a_primary() {
    let mut simulation = formed();
    simulation.outdate_pods();
    let deadline = simulation.cluster.now + WITHIN;
    while simulation.cluster.own().any(|node| node.is_outdated) {
        simulation.tick().unwrap();
        let mut down = simulation
            .cluster
            .own()
            .filter(|node| node.process.is_none());
        assert!(
            down.next()
                .is_none_or(|node| node.volume.me().slots.is_empty())
        );
        assert!(down.next().is_none());
        assert!(simulation.cluster.now < deadline);
    }
    simulation.until_ready(WITHIN).unwrap();
    simulation.check_shape().unwrap();
    assert_has_all_writes(&mut simulation);
}

fn request_failover(simulation: &mut Simulation, primary: &str, replica: &str) {
    let primary = simulation.cluster.own().find(|node| node.name == primary);
    let epoch = primary.unwrap().volume.me().epoch;
    let pod = replica.to_owned();
    simulation.cluster.shape.failover = Some(Promotion { pod, epoch });
}

#[test]
fn a_requested_failover_is_done_unless_it_gives_a_zone_the_majority() {
    let mut simulation = formed();
    request_failover(&mut simulation, "cache-0-0-0", "cache-0-1-0");
    simulation.check_quiet(20_000).unwrap();
    simulation.cluster.shape.zones = ZoneRule::AnyMajority;
    simulation.until_ready(WITHIN).unwrap();
    assert_eq!(
        primaries(&simulation),
        ["cache-0-1-0", "cache-1-0-0", "cache-2-0-0"]
    );
    assert_has_all_writes(&mut simulation);
}
