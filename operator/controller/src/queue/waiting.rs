//! The order in which waiting objects get their passes.
//!
//! After a restart, or when a team applies 500 applications, hundreds of objects wait. A failover must
//! not wait behind them, so there are two rules:
//!
//! 1. An object that has news goes before one that is only looked at again.
//! 2. Namespaces take turns. Within one namespace, the order is first in, first out.

use std::collections::{BTreeMap, HashMap};

use tokio::time::Instant;

use crate::key::ObjectKey;

/// Of this many passes, one is routine even while prompt ones wait. So a flood of changes does not
/// keep the operator from noticing a changed Secret.
const ROUTINE_EVERY: u64 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Urgency {
    /// The pass will probably find nothing to do.
    Routine,
    /// Something has changed, or a time has come that the plan has named.
    Prompt,
}

#[derive(Debug, Default)]
pub(super) struct Waiting {
    places: HashMap<ObjectKey, Place>,
    prompt: Lane,
    routine: Lane,
    arrivals: u64,
    /// Prompt passes since the last routine one.
    prompt_passes: u64,
}

#[derive(Debug)]
struct Place {
    urgency: Urgency,
    arrival: u64,
    since: Instant,
}

/// The objects of one urgency.
#[derive(Debug, Default)]
struct Lane {
    /// The name of each object, by its namespace and the number of its arrival.
    names: BTreeMap<(String, u64), String>,
    /// The namespace that had the last turn.
    served: String,
}

impl Waiting {
    pub(super) fn len(&self) -> usize {
        self.places.len()
    }

    pub(super) fn keys(&self) -> Vec<ObjectKey> {
        self.places.keys().cloned().collect()
    }

    /// Returns whether the key is new. One that waits already keeps the higher urgency.
    pub(super) fn add(&mut self, key: ObjectKey, urgency: Urgency, since: Instant) -> bool {
        if let Some(place) = self.places.get(&key) {
            self.set_urgency(&key, urgency.max(place.urgency));
            return false;
        }
        self.arrivals += 1;
        let arrival = self.arrivals;
        let ObjectKey { namespace, name } = key.clone();
        self.lane(urgency).names.insert((namespace, arrival), name);
        let place = Place {
            urgency,
            arrival,
            since,
        };
        self.places.insert(key, place);
        true
    }

    pub(super) fn set_urgency(&mut self, key: &ObjectKey, urgency: Urgency) {
        let Some(place) = self
            .places
            .get_mut(key)
            .filter(|place| place.urgency != urgency)
        else {
            return;
        };
        let position = (key.namespace.clone(), place.arrival);
        let before = std::mem::replace(&mut place.urgency, urgency);
        self.lane(before).names.remove(&position);
        self.lane(urgency).names.insert(position, key.name.clone());
    }

    /// The next key, with the start of its wait.
    pub(super) fn take(&mut self) -> Option<(ObjectKey, Instant)> {
        let is_due = self.prompt_passes + 1 >= ROUTINE_EVERY && !self.routine.names.is_empty();
        let key = if is_due || self.prompt.names.is_empty() {
            self.prompt_passes = 0;
            self.routine.take()?
        } else {
            self.prompt_passes += 1;
            self.prompt.take()?
        };
        let (key, place) = self.places.remove_entry(&key)?;
        Some((key, place.since))
    }

    const fn lane(&mut self, urgency: Urgency) -> &mut Lane {
        match urgency {
            Urgency::Routine => &mut self.routine,
            Urgency::Prompt => &mut self.prompt,
        }
    }
}

impl Lane {
    /// The oldest key of the next namespace in the alphabet.
    fn take(&mut self) -> Option<ObjectKey> {
        let mut following = self.names.range((self.served.clone(), u64::MAX)..);
        let (position, _) = following.next().or_else(|| self.names.first_key_value())?;
        let ((namespace, _), name) = self.names.remove_entry(&position.clone())?;
        self.served.clone_from(&namespace);
        Some(ObjectKey { namespace, name })
    }
}

#[cfg(test)]
mod tests {
    use super::{
        Urgency::{Prompt, Routine},
        *,
    };

    fn add(waiting: &mut Waiting, urgency: Urgency, keys: &str) {
        for (namespace, name) in keys.split(' ').map(|key| key.split_once('/').unwrap()) {
            waiting.add(ObjectKey::new(namespace, name), urgency, Instant::now());
        }
    }

    fn take(waiting: &mut Waiting, count: usize) -> String {
        let keys = std::iter::from_fn(|| waiting.take()).take(count);
        let keys: Vec<_> = keys.map(|(key, _)| key.to_string()).collect();
        keys.join(" ")
    }

    #[test]
    fn namespaces_take_turns_and_each_keeps_its_order() {
        let mut waiting = Waiting::default();
        add(&mut waiting, Prompt, "flood/z flood/y flood/x flood/w");
        assert_eq!(take(&mut waiting, 1), "flood/z");
        add(
            &mut waiting,
            Prompt,
            "shop/db bank/db shop/cache /environment",
        );
        assert_eq!(
            take(&mut waiting, 99),
            "shop/db /environment bank/db flood/y shop/cache flood/x flood/w"
        );
        assert_eq!(waiting.len(), 0);
    }

    #[test]
    fn news_bring_an_object_before_the_routine_passes_of_its_own_namespace() {
        let mut waiting = Waiting::default();
        add(&mut waiting, Routine, "shop/a shop/b shop/db");
        add(&mut waiting, Prompt, "shop/db");
        add(&mut waiting, Routine, "shop/db");
        assert_eq!(waiting.len(), 3);
        assert_eq!(take(&mut waiting, 99), "shop/db shop/a shop/b");
    }

    #[test]
    fn each_fourth_pass_is_routine_during_a_flood() {
        let mut waiting = Waiting::default();
        add(&mut waiting, Routine, "r/1 r/2");
        add(&mut waiting, Prompt, "p/1 p/2 p/3 p/4 p/5 p/6 p/7");
        assert_eq!(
            take(&mut waiting, 99),
            "p/1 p/2 p/3 r/1 p/4 p/5 p/6 r/2 p/7"
        );
    }
}
