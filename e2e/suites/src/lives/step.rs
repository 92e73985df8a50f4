//! The steps of a life, as text and from a seed.
//!
//! A step is written as `[+]SORT[:ARGUMENT]`, such as `usual:postgres.standbys=2` or `+lose-volume:0`. With `+`,
//! it begins before the previous one has ended.
//!
//! All ordered pairs of sorts fit into one circle in which each pair occurs once. It has several hundred steps,
//! so a life takes [`LENGTH`] of them, and the life of the next seed continues it. After the whole circle, the
//! following seeds take one with another order.

use std::{collections::BTreeSet, fmt, str::FromStr};

use anyhow::{Context as _, Error, Result};
use rand::{
    RngExt as _, SeedableRng as _,
    rngs::StdRng,
    seq::{IndexedRandom as _, SliceRandom as _},
};

use super::Engine;

/// Steps of a life after its start.
pub const LENGTH: usize = 40;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sort {
    /// Applies the application for the first time, with a change as in [`Self::Usual`].
    Start,
    /// Sets a field: `PATH=VALUE`.
    Usual,
    Extreme,
    /// The same, but the value is taken back after the check.
    Wrong,
    /// Applies the manifest from before the last change.
    Back,
    /// Removes a section, or adds it if it is absent.
    Toggle,
    /// Gives the `data` service or the `pools` their other name.
    Rename,
    /// Deletes the application, and applies it again.
    Reapply,
    /// The same with a change.
    ReapplyChanged,
    /// Leaves only the claims and the Secrets, or with `claims` only those, and applies the application again.
    Move,
    /// Kills the pod with this number.
    LosePod,
    LoseAllPods,
    LoseVolume,
    /// Deletes the Secrets whose names end like this.
    LoseSecret,
    LoseConfigMaps,
    /// Stops a member, which stays away during the next step.
    KeepAway,
    KillOperator,
    BackUp,
    /// Restores one of the earlier times and backups. 0 is the newest.
    Restore,
    Undo,
    /// Lets a job fail in one pool, and brings its dead letter back.
    Requeue,
}

const NAMES: [(Sort, &str); 21] = [
    (Sort::Start, "start"),
    (Sort::Usual, "usual"),
    (Sort::Extreme, "extreme"),
    (Sort::Wrong, "wrong"),
    (Sort::Back, "back"),
    (Sort::Toggle, "toggle"),
    (Sort::Rename, "rename"),
    (Sort::Reapply, "reapply"),
    (Sort::ReapplyChanged, "reapply-changed"),
    (Sort::Move, "move"),
    (Sort::LosePod, "lose-pod"),
    (Sort::LoseAllPods, "lose-all-pods"),
    (Sort::LoseVolume, "lose-volume"),
    (Sort::LoseSecret, "lose-secret"),
    (Sort::LoseConfigMaps, "lose-config-maps"),
    (Sort::KeepAway, "keep-away"),
    (Sort::KillOperator, "kill-operator"),
    (Sort::BackUp, "back-up"),
    (Sort::Restore, "restore"),
    (Sort::Undo, "undo"),
    (Sort::Requeue, "requeue"),
];

impl Sort {
    /// The sorts that can follow each other in the life of an engine.
    #[must_use]
    pub fn of(engine: &Engine) -> Vec<Self> {
        let applies = |sort: &Self| match sort {
            Self::Start => false,
            Self::BackUp | Self::Restore | Self::Undo => engine.is_database() || engine.is_volume(),
            Self::KeepAway => !engine.is_volume(),
            Self::Requeue => !engine.pools.is_empty(),
            _ => true,
        };
        NAMES
            .map(|(sort, _)| sort)
            .into_iter()
            .filter(applies)
            .collect()
    }

    /// Whether the ledger can tell what must be left if this step interrupts the previous one. For example, a
    /// deletion during a restore may leave either state.
    fn may_interrupt(self, previous: Self) -> bool {
        use Sort as S;
        match (previous, self) {
            (S::Start, _) | (_, S::BackUp | S::Restore | S::Undo | S::Requeue) => false,
            (S::BackUp | S::Restore | S::Undo, _) => matches!(
                self,
                S::LosePod | S::LoseAllPods | S::LoseSecret | S::LoseConfigMaps | S::KillOperator
            ),
            _ => true,
        }
    }

    /// The arguments among which a seed chooses.
    fn arguments(self, engine: &Engine, random: &mut StdRng) -> Vec<String> {
        let words = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        match self {
            Self::Start | Self::Usual | Self::Extreme | Self::Wrong | Self::ReapplyChanged => {
                let mut changes = engine.changes(self);
                // Most faults need a certain number of copies, so that field gets half of the usual changes.
                let is_usual = !matches!(self, Self::Extreme | Self::Wrong);
                if self == Self::Start || (is_usual && random.random()) {
                    changes.retain(|change| change.starts_with(&engine.copies));
                }
                changes
            }
            Self::Toggle if !engine.pools.is_empty() => words(&["workers"]),
            Self::Toggle => engine.sections.keys().cloned().collect(),
            Self::Rename if !engine.pools.is_empty() => words(&["data", "pools"]),
            Self::Rename => words(&["data"]),
            Self::Move => words(&["claims", "secrets"]),
            Self::LoseSecret if engine.is_database() => words(&["auth", "binding", "keys", ""]),
            Self::LoseSecret if engine.is_volume() => words(&["key", "backup", ""]),
            Self::LoseSecret => words(&["auth", "binding", ""]),
            Self::LosePod | Self::LoseVolume | Self::KeepAway | Self::Restore => {
                (0..12).map(|number: u8| number.to_string()).collect()
            }
            _ => Vec::new(),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    pub sort: Sort,
    pub argument: String,
    /// Whether it begins before the previous step has ended.
    pub interrupts: bool,
}

/// The start and the [`LENGTH`] steps of a seed.
#[must_use]
pub fn steps_of_seed(engine: &Engine, seed: u64) -> Vec<Step> {
    let sorts = Sort::of(engine);
    // A life begins with the last sort of the one before, so that no pair falls between them.
    let lives = sorts.len().pow(2).div_ceil(LENGTH - 1) as u64;
    let circle = circle(&sorts, &mut StdRng::seed_from_u64(seed / lives));
    let first = usize::try_from(seed % lives).unwrap_or_default() * (LENGTH - 1);
    let part = circle.into_iter().cycle().skip(first).take(LENGTH);

    let (mut random, mut previous) = (StdRng::seed_from_u64(seed), Sort::Start);
    let step = |sort: Sort| {
        let is_early = previous == Sort::KeepAway || random.random_ratio(1, 4);
        let interrupts = is_early && sort.may_interrupt(previous);
        previous = sort;
        let arguments = sort.arguments(engine, &mut random);
        Step {
            sort,
            argument: arguments.choose(&mut random).cloned().unwrap_or_default(),
            interrupts,
        }
    };
    [Sort::Start].into_iter().chain(part).map(step).collect()
}

/// A circle in which each sort follows each one exactly once. This is Hierholzer's algorithm for a path that
/// uses each edge of a graph once.
fn circle(sorts: &[Sort], random: &mut StdRng) -> Vec<Sort> {
    let successors = |_| {
        let mut indices: Vec<_> = (0..sorts.len()).collect();
        indices.shuffle(random);
        indices
    };
    let mut unused: Vec<_> = sorts.iter().map(successors).collect();
    let (mut path, mut circle) = (vec![random.random_range(0..sorts.len())], Vec::new());
    while let Some(&last) = path.last() {
        if let Some(next) = unused[last].pop() {
            path.push(next);
        } else {
            circle.push(sorts[last]);
            path.pop();
        }
    }
    // The path ends where it has begun.
    circle.pop();
    circle
}

/// The ordered pairs of sorts that occur in these steps.
#[must_use]
pub fn pairs(steps: &[Step]) -> BTreeSet<(Sort, Sort)> {
    let pairs = steps.windows(2).map(|pair| (pair[0].sort, pair[1].sort));
    pairs.filter(|pair| pair.0 != Sort::Start).collect()
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let named = NAMES.iter().find(|(sort, _)| *sort == self.sort);
        let name = named.ok_or(fmt::Error)?.1;
        let sign = if self.interrupts { "+" } else { "" };
        let colon = if self.argument.is_empty() { "" } else { ":" };
        write!(f, "{sign}{name}{colon}{}", self.argument)
    }
}

impl FromStr for Step {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let (head, argument) = text.split_once(':').unwrap_or((text, ""));
        let named = NAMES
            .iter()
            .find(|(_, name)| *name == head.trim_start_matches('+'));
        Ok(Self {
            sort: named.with_context(|| format!("'{text}' is no step"))?.0,
            argument: argument.to_owned(),
            interrupts: head.starts_with('+'),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn consecutive_seeds_cover_all_pairs_and_each_life_can_be_read_from_its_text() {
        for (name, lives) in [("postgres", 10), ("sharded", 7), ("kafka", 8)] {
            let (engine, mut covered) = (Engine::named(name).unwrap(), BTreeSet::new());
            for seed in 3 * lives..4 * lives {
                let steps = steps_of_seed(&engine, seed);
                let text: Vec<_> = steps.iter().map(Step::to_string).collect();
                let read: Result<Vec<Step>> = text.join(" ").split(' ').map(str::parse).collect();
                assert_eq!(read.unwrap(), steps);
                covered.extend(pairs(&steps));
            }
            assert_eq!(covered.len(), Sort::of(&engine).len().pow(2), "{name}");
        }
    }
}
