//! The state machine of a cache without shards, with faults and an operator that can be away.

mod world;

use orlop_plan::cache::{
    CacheCause, Formation, Promotion, Restarts,
    replicated::{Action, step},
};

use self::world::World;
use crate::{scenarios::shape, seed::Dice};

/// Ticks in which a cache must be complete again, and ticks between the deletion of a pod and its end.
const RECOVERY: u32 = 400;
const DRAIN_PAUSE: u32 = 20;

struct Run {
    world: World,
    formation: Option<Formation>,
    /// Actions of the last pass. One is checked and sent in each tick.
    due: Vec<Action>,
    cause: Option<CacheCause>,
    away_until: u32,
}

impl Run {
    fn start(replicas: u16) -> Self {
        let mut run = Self {
            world: World::new(shape(1, replicas)),
            formation: None,
            due: Vec::new(),
            cause: None,
            away_until: 0,
        };
        run.until_complete();
        run.wait(8);
        run
    }

    fn tick(&mut self) {
        self.world.tick();
        if self.world.now < self.away_until {
            return self.due.clear();
        }
        self.observe_pods();
        let world = &mut self.world;
        let step = step(&world.shape, &world.read(), self.formation.as_ref());
        if !self.due.is_empty() {
            let action = self.due.remove(0);
            if step.actions.contains(&action) {
                world.perform(&action);
            }
            return;
        }
        let size = world.shape.running_size(self.formation.as_ref());
        for (index, node) in (0..).zip(&mut world.nodes) {
            node.exists = size.contains(0, index) || node.exists && !step.may_remove;
            node.process.take_if(|_| !node.exists);
            node.is_outdated &= node.exists;
            if step.restart == Some(world.shape.pod(0, index)) {
                (node.is_outdated, node.stops_at) = (false, Some(world.now + DRAIN_PAUSE));
            }
        }
        (self.formation, self.due, self.cause) = (step.formation, step.actions, step.cause);
    }

    fn observe_pods(&mut self) {
        let World { shape, nodes, .. } = &mut self.world;
        let pods = |is: fn(&world::Node) -> bool| {
            let pods = (0..)
                .zip(nodes.iter())
                .filter(|(_, it)| it.exists && is(it));
            pods.map(|(index, _)| shape.pod(0, index))
                .collect::<std::collections::BTreeSet<_>>()
        };
        let (outdated, stopping) = (pods(|it| it.is_outdated), pods(|it| it.stops_at.is_some()));
        let is_running = !stopping.is_empty() || !pods(|it| it.process.is_none()).is_empty();
        (shape.restarts, shape.stopping) = (
            Restarts {
                outdated,
                is_running,
            },
            stopping,
        );
    }

    fn wait(&mut self, ticks: u32) {
        (0..ticks).for_each(|_| self.tick());
    }

    #[track_caller]
    fn until_complete(&mut self) {
        let (mut calm, end) = (0, self.world.now.max(self.away_until) + RECOVERY);
        while calm < 4 {
            self.tick();
            let is_complete = self.cause.is_none() && self.world.now >= self.away_until;
            calm = if is_complete { calm + 1 } else { 0 };
            assert!(
                self.world.now < end,
                "{:?} in {:#?}",
                self.cause,
                self.world.read()
            );
        }
    }

    fn primary(&self) -> usize {
        self.world.primary_of_clients().unwrap()
    }

    fn lost(&self, writes: &[u32]) -> usize {
        let has = &self.world.nodes[self.primary()].writes;
        writes
            .iter()
            .filter(|it| has.binary_search(it).is_err())
            .count()
    }

    /// A change that must lose no write.
    fn change(&mut self, dice: &mut Dice) {
        let (primary, world) = (self.primary(), &mut self.world);
        match dice.below(4) {
            0 => world
                .nodes
                .iter_mut()
                .for_each(|it| it.is_outdated = it.exists),
            1 => world.shape.size.replicas_per_shard = *dice.pick(&[0, 1, 2]),
            2 => world.nodes[primary].stops_at = Some(world.now + DRAIN_PAUSE),
            _ => world.sentinels[dice.below(3)] = None,
        }
    }

    /// A fault that leaves one node with all replicated writes.
    fn fault(&mut self, dice: &mut Dice) {
        let (at, pause) = (dice.below(3), *dice.pick(&[1, 10, 30, 100]));
        let (kind, now, away) = (dice.below(5), self.world.now, self.away_until);
        println!("{now}: fault {kind} at {at} for {pause}, without the operator until {away}");
        match kind {
            0 => self.world.kill(at, pause),
            1 => {
                self.world.kill(at, pause);
                self.world.nodes[at].writes.clear();
            }
            2 => {
                self.world.sentinels = Default::default();
                (0..3).for_each(|at| self.world.kill(at, *dice.pick(&[1, 10, 30])));
            }
            3 => {
                self.world.sentinels = Default::default();
                self.world.kill(at, pause);
            }
            _ => {
                self.world.cut_zone = Some(at);
                self.wait(*dice.pick(&[5, 25, 300]));
                self.world.cut_zone = None;
            }
        }
    }
}

fn each_seed(test: impl Fn(&mut Dice, u64)) {
    let number = |name| {
        std::env::var(name)
            .ok()
            .map(|it| it.parse::<u64>().unwrap())
    };
    let seeds = number("ORLOP_SIM_SEED")
        .map_or(0..number("ORLOP_SIM_SEEDS").unwrap_or(60), |it| it..it + 1);
    for seed in seeds {
        println!("seed {seed}");
        test(&mut Dice::new(seed), seed);
    }
}

#[test]
fn planned_changes_lose_no_write_and_end_at_rest() {
    each_seed(|dice, seed| {
        let mut run = Run::start(1);
        for _ in 0..6 {
            run.change(dice);
            run.until_complete();
            assert_eq!(run.lost(&run.world.acknowledged), 0, "seed {seed}");
        }
        let commands = run.world.commands;
        run.wait(40);
        assert_eq!(run.world.commands, commands, "seed {seed}");
        let nodes = run.world.nodes.iter().filter(|it| it.exists).count();
        assert_eq!(
            nodes,
            run.world.shape.size.positions().count(),
            "seed {seed}"
        );
    });
}

#[test]
fn no_fault_loses_a_replicated_write_even_while_the_operator_is_away() {
    each_seed(|dice, seed| {
        let mut run = Run::start(*dice.pick(&[1, 2]));
        for _ in 0..6 {
            run.away_until = run.world.now + dice.pick(&[0, 0, 10, 40, 300]);
            run.fault(dice);
            run.wait(*dice.pick(&[0, 2, 4, 6]));
            run.away_until = run
                .away_until
                .max(run.world.now + dice.pick(&[0, 0, 8, 40]));
            run.until_complete();
            assert_eq!(run.lost(&run.world.replicated), 0, "seed {seed}");
            run.wait(4);
        }
    });
}

#[test]
fn the_sentinels_replace_a_primary_without_the_operator() {
    let mut run = Run::start(1);
    (run.away_until, run.world.cut_zone) = (u32::MAX, Some(run.primary()));
    run.wait(30);
    assert_eq!(run.primary(), 1);
}

#[test]
fn a_primary_that_returns_empty_waits_for_its_restarted_replica() {
    let mut run = Run::start(1);
    run.world.kill(0, 1);
    run.world.nodes[0].writes.clear();
    run.world.kill(1, 200);
    run.wait(150);
    assert_eq!(run.world.primary_of_clients(), None);
    run.until_complete();
    assert_eq!((run.primary(), run.lost(&run.world.replicated)), (1, 0));
}

#[test]
fn the_user_decides_on_a_restarted_replica_while_the_primary_is_away() {
    let mut run = Run::start(1);
    run.world.kill(1, 1);
    run.world.cut_zone = Some(0);
    run.wait(100);
    assert_eq!(run.world.primary_of_clients(), None);
    let Some(CacheCause::PromotionNeeded { promotion, .. }) = run.cause.clone() else {
        panic!("{:?}", run.cause);
    };
    run.world.shape.promotion = Some(promotion);
    run.wait(20);
    assert_eq!(run.primary(), 1);
    run.world.cut_zone = None;
    run.until_complete();
    assert_eq!((run.primary(), run.lost(&run.world.replicated)), (1, 0));
}

/// A cache that is applied again on two volumes with these writes. No record names its last primary.
fn applied_again(first: &[u32], second: &[u32]) -> Run {
    let mut run = Run::start(1);
    run.world.sentinels = Default::default();
    (0..2).for_each(|at| run.world.kill(at, 5));
    (run.world.nodes[0].writes, run.world.nodes[1].writes) = (first.into(), second.into());
    (run.formation, run.due) = (None, Vec::new());
    run
}

#[test]
fn the_user_chooses_among_different_volumes_whose_last_primary_is_unknown() {
    // The replica has been away, and still has keys that the primary has deleted since.
    let mut run = applied_again(&[3], &[1, 2]);
    run.wait(100);
    assert_eq!(run.world.primary_of_clients(), None);
    let Some(CacheCause::CopiesDiffer(copies)) = run.cause.clone() else {
        panic!("{:?}", run.cause);
    };
    assert_eq!((copies[0].1, copies[1].1), (2, 1));
    run.world.shape.promotion = Some(copies[1].0.clone());
    run.until_complete();
    assert_eq!((run.primary(), run.lost(&[3])), (0, 0));
}

#[test]
fn keys_that_only_a_further_volume_has_wait_for_a_choice() {
    let mut run = applied_again(&[], &[1, 2]);
    run.world.shape.size.replicas_per_shard = 0;
    run.wait(100);
    let Some(CacheCause::CopiesDiffer(copies)) = run.cause.clone() else {
        panic!("{:?}", run.cause);
    };
    assert_eq!((copies[0].1, copies[1].1), (2, 0));
    run.world.shape.promotion = Some(copies[0].0.clone());
    run.until_complete();
    assert_eq!((run.primary(), run.lost(&[1, 2])), (0, 0));
}

#[test]
fn the_keys_of_a_removed_replica_do_not_return_to_a_cache_that_was_emptied_since() {
    for has_record in [false, true] {
        let mut run = applied_again(&[], &[1, 2]);
        run.formation = Run::start(1).formation.filter(|_| has_record);
        run.world.shape.outdated_volumes = ["cache-0-1-0".to_owned()].into();
        run.until_complete();
        assert_eq!((run.primary(), run.lost(&[1, 2])), (0, 2));
    }
}

#[test]
fn of_nodes_that_refuse_the_password_the_primary_restarts_last() {
    let run = Run::start(2);
    let (mut shape, mut reading) = (run.world.shape.clone(), run.world.read());
    for node in reading.nodes.values_mut() {
        node.state = orlop_plan::cache::reading::State::Refused;
    }
    shape.restarts.outdated = reading.nodes.keys().cloned().collect();
    let mut order = Vec::new();
    while let Some(pod) = step(&shape, &reading, run.formation.as_ref()).restart {
        assert!(shape.restarts.outdated.remove(&pod));
        order.push(pod);
    }
    assert_eq!(run.primary(), 0);
    assert_eq!(order, ["cache-0-1-0", "cache-0-2-0", "cache-0-0-0"]);
}

#[test]
fn a_requested_failover_happens_once() {
    let mut run = Run::start(1);
    let epoch = match &run.world.read().nodes["cache-0-0-0"].state {
        orlop_plan::cache::reading::State::Up(view) => view.epoch,
        other => panic!("{other:?}"),
    };
    let pod = "cache-0-1-0".to_owned();
    run.world.shape.failover = Some(Promotion { pod, epoch });
    run.until_complete();
    assert_eq!((run.primary(), run.lost(&run.world.acknowledged)), (1, 0));
    run.world.kill(1, 10);
    run.until_complete();
    assert_eq!(run.primary(), 0);
}
