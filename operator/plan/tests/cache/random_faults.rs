//! Runs with random faults.

use std::{
    env,
    sync::atomic::{AtomicU64, Ordering},
    thread,
};

use orlop_plan::cache::Size;

use crate::{
    cluster::{Millis, SimulatedCluster},
    node::NODE_TIMEOUT,
    operator::{Faults, Simulation},
    scenarios::shape,
    seed::Dice,
};

/// Number of runs: less than 20 seconds without optimisation. `ORLOP_SIM_SEEDS` sets another
/// number.
const SEEDS: u64 = 20;
/// Duration of the faults of a run.
const DISTURBED: (Millis, Millis) = (5_000, 180_000);
/// Longest time until the cache is complete after the last fault. Nodes ignore a forgotten identity
/// for a minute.
const READY_WITHIN: Millis = 150_000;
const QUIET_FOR: Millis = 20_000;

/// Further time for a change of the size.
const RESIZED_WITHIN: Millis = 300_000;
const SIZES: [(u16, u16); 7] = [(3, 1), (3, 1), (3, 2), (5, 1), (3, 0), (6, 1), (5, 0)];

#[test]
fn a_cache_recovers_from_random_faults_without_data_loss() {
    run_seeds(false);
}

#[test]
fn a_cache_reaches_its_last_size_despite_random_faults() {
    run_seeds(true);
}

fn run_seeds(changes: bool) {
    let only = env::var("ORLOP_SIM_SEED")
        .ok()
        .map(|seed| seed.parse().expect("a number"));
    let seeds = env::var("ORLOP_SIM_SEEDS").map_or(SEEDS, |count| count.parse().expect("a number"));
    let range = only.map_or(0..seeds, |seed: u64| seed..seed + 1);
    let next = AtomicU64::new(range.start);
    let workers = thread::available_parallelism().map_or(1, usize::from);
    let finished: u64 = thread::scope(|scope| {
        let workers: Vec<_> = (0..workers)
            .map(|_| scope.spawn(|| work(&next, range.end, only.is_some(), changes)))
            .collect();
        workers
            .into_iter()
            .map(|worker| worker.join().expect("a run broke a rule: see above"))
            .sum()
    });
    assert_eq!(finished, range.end - range.start);
}

fn work(next: &AtomicU64, end: u64, tell_all: bool, changes: bool) -> u64 {
    let mut finished = 0;
    loop {
        let seed = next.fetch_add(1, Ordering::Relaxed);
        if seed >= end {
            return finished;
        }
        let mut simulation = simulation(seed);
        let result = run(&mut simulation, changes);
        if tell_all || result.is_err() {
            let trace = &simulation.cluster.trace;
            let from = if tell_all {
                0
            } else {
                trace.len().saturating_sub(60)
            };
            println!("{}", trace[from..].join("\n"));
        }
        if let Err(violation) = result {
            next.store(end, Ordering::Relaxed);
            panic!(
                "{violation}\nseed {seed}; repeat it with\n\
                 ORLOP_SIM_SEED={seed} cargo test -p orlop-plan --test cache random\n"
            );
        }
        finished += 1;
    }
}

fn simulation(seed: u64) -> Simulation {
    let (shards, replicas_per_shard) = *Dice::new(seed).pick(&SIZES[..5]);
    let operators = if seed.is_multiple_of(3) { 1 } else { 2 };
    let mut cluster = SimulatedCluster::new(shape(shards, replicas_per_shard), seed);
    if seed.is_multiple_of(4) {
        cluster.version = "8.1.0";
    }
    Simulation::new(cluster, operators, seed)
}

fn run(simulation: &mut Simulation, changes: bool) -> Result<(), String> {
    simulation.faults = Faults {
        node_unread: 30,
        reading_late: 100,
        lost: 40,
        answer_lost: 40,
        crash: 40,
    };
    let span = simulation.chance().between(DISTURBED.0, DISTURBED.1);
    let mut calm_until = 0;
    while simulation.cluster.now < span {
        simulation.tick()?;
        if simulation.cluster.now >= calm_until {
            calm_until = disturb(simulation);
            if changes {
                change_spec(simulation);
            }
        }
    }
    simulation.faults = Faults::default();
    simulation.cluster.isolated_zones.clear();
    simulation.cluster.log("no more faults");
    simulation.until_ready(READY_WITHIN + if changes { RESIZED_WITHIN } else { 0 })?;
    simulation.check_shape()?;
    simulation.check_quiet(QUIET_FOR)?;
    simulation.check_no_data_lost()
}

fn change_spec(simulation: &mut Simulation) {
    match simulation.chance().below(1_000) {
        0..4 => {
            let (shards, replicas_per_shard) = *simulation.chance().pick(&SIZES);
            simulation.resize(Size {
                shards,
                replicas_per_shard,
            });
        }
        4 => simulation.outdate_pods(),
        _ => {}
    }
}

/// Causes a random fault or none. Returns the earliest time of the next fault.
fn disturb(simulation: &mut Simulation) -> Millis {
    let now = simulation.cluster.now;
    let nodes = simulation.cluster.nodes.len();
    let at = simulation.chance().below(nodes);
    let name = simulation.cluster.nodes[at].name.clone();
    match simulation.chance().below(2_000) {
        0..12 => {
            simulation.cluster.log(format!("{name} is killed"));
            simulation.cluster.kill(at);
        }
        12..24 => {
            simulation.cluster.log(format!("{name} is deleted"));
            simulation.cluster.delete(at);
        }
        24..30 => {
            simulation.cluster.log("all pods are deleted at once");
            for at in 0..nodes {
                simulation.cluster.delete(at);
            }
        }
        30..38 => {
            let zone = simulation.chance().below(3);
            simulation.cluster.log(format!("zone {zone} is isolated"));
            simulation.cluster.isolated_zones.insert(zone);
        }
        38..60 => {
            simulation.cluster.isolated_zones.clear();
            simulation.cluster.log("no zone is isolated");
        }
        60..75 => return lose_volume(simulation, at),
        95..105 => return lose_primary_of_restarted_replicas(simulation, at),
        75..78 => {
            simulation.cluster.log("the status is lost");
            simulation.stored.formation = None;
            simulation.cluster.recorded = None;
            simulation.stored.version += 1;
        }
        78..90 => change_leader(simulation),
        90..95 => {
            let operators = simulation.operators.len();
            let number = simulation.chance().below(operators);
            let until = now + simulation.chance().between(1_000, 40_000);
            simulation.operators[number].away_until = until;
            simulation.cluster.log(format!("operator {number} hangs"));
        }
        _ => {}
    }
    now
}

/// Deletes the volume of a node while another copy is complete. The cluster has time to promote
/// that copy.
fn lose_volume(simulation: &mut Simulation, at: usize) -> Millis {
    let now = simulation.cluster.now;
    let has_replicas = simulation.cluster.shape.size.replicas_per_shard > 0;
    let node = &simulation.cluster.nodes[at];
    if !node.is_foreign && has_replicas && simulation.cluster.can_spare(at) {
        let name = node.name.clone();
        simulation.cluster.log(format!("{name} loses its volume"));
        simulation.cluster.lose_volume(at);
        return now + 6 * NODE_TIMEOUT;
    }
    now
}

/// Restarts all replicas of a primary and deletes its volume. Valkey elects none of the replicas
/// then, so the operator must promote one.
fn lose_primary_of_restarted_replicas(simulation: &mut Simulation, at: usize) -> Millis {
    let now = simulation.cluster.now;
    let node = &simulation.cluster.nodes[at];
    let is_primary = !node.volume.me().slots.is_empty();
    if node.is_foreign || !is_primary || !simulation.cluster.can_spare(at) {
        return now;
    }
    let (name, shard) = (node.name.clone(), node.shard);
    let text = format!("{name} loses its volume while its replicas restart");
    simulation.cluster.log(text);
    for other in 0..simulation.cluster.nodes.len() {
        let other_node = &simulation.cluster.nodes[other];
        if other != at && !other_node.is_foreign && other_node.shard == shard {
            simulation.cluster.kill(other);
        }
    }
    simulation.cluster.lose_volume(at);
    now + 6 * NODE_TIMEOUT
}

fn change_leader(simulation: &mut Simulation) {
    let both = simulation.chance().per_mille(500);
    let operators = simulation.operators.len();
    let leader = simulation.chance().below(operators);
    for (number, operator) in simulation.operators.iter_mut().enumerate() {
        operator.leads = both || number == leader;
    }
    simulation.cluster.log(if both {
        "all lead".to_owned()
    } else {
        format!("operator {leader} leads")
    });
}
