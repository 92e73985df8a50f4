//! Several operators divide the namespaces of a cluster, so that no process has to hold all objects.
//!
//! The label `orlop.dev/operator` of a Namespace names an additional operator. The main operator has all
//! other namespaces and the Environments, so a misspelt or removed name leaves no namespace without one.
//!
//! The API server cannot select objects by a label of their namespace. So each watch receives all objects,
//! and *leaves out* those of other operators. When a namespace moves to this operator, these watches list
//! their kind again. No pass runs there before all have done so: a plan that lacked a StatefulSet would
//! take its database for a new one.

use std::{
    any::TypeId,
    collections::{BTreeSet, HashMap},
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use k8s_openapi::api::core::v1::Namespace;
use kube::ResourceExt as _;
use orlop_crds::EnvironmentNamespace;
use orlop_plan::labels;
use tokio::{sync::watch as channel, time::Instant};

use crate::controller::SHUTDOWN_TIMEOUT;

/// Time that the previous operator of a namespace gets to end its running passes, as at a shutdown.
const HANDOVER: Duration = SHUTDOWN_TIMEOUT;
/// Pause of an object whose namespace is not complete yet. A list of all kinds takes about that long.
const INCOMPLETE_PAUSE: Duration = Duration::from_secs(1);

/// The namespaces that one operator has.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum Share {
    /// There is no other operator, and the label means nothing.
    #[default]
    All,
    /// Those whose label names none of these additional operators.
    Main(Vec<String>),
    /// Those whose label has this name.
    Additional(String),
}

/// Whether this operator may make a pass in a namespace.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Turn {
    /// It may. A namespace that has moved away and back has another time.
    Own { since: Option<Instant> },
    /// It may ask again at this time.
    Later(Instant),
    /// Another operator has the namespace.
    Other,
}

/// Which namespaces this operator has, and whether the stores contain all their objects.
#[derive(Debug, Default)]
pub(crate) struct Division {
    share: Share,
    state: Mutex<State>,
    moved: channel::Sender<()>,
}

#[derive(Debug, Default)]
struct State {
    /// [`Turn::Own`] or [`Turn::Other`] for each received Namespace.
    namespaces: HashMap<String, Turn>,
    /// The namespaces of which the store of each kind lacks objects. A deleted one stays until the next
    /// list, because the objects of a new one with its name may have been left out too.
    left_out: HashMap<TypeId, BTreeSet<String>>,
}

impl Division {
    pub(crate) fn new(share: Share) -> Self {
        Self {
            share,
            ..Self::default()
        }
    }

    pub(super) fn is_divided(&self) -> bool {
        self.share != Share::All
    }

    /// The empty namespace stands for the Environments.
    pub(crate) fn turn(&self, namespace: &str) -> Turn {
        match (&self.share, namespace) {
            (Share::All, _) | (Share::Main(_), "") => return Turn::Own { since: None },
            (Share::Additional(_), "") => return Turn::Other,
            _ => (),
        }
        let (state, now) = (self.state(), Instant::now());
        let is_complete = !state
            .left_out
            .values()
            .any(|names| names.contains(namespace));
        match state.namespaces.get(namespace) {
            Some(Turn::Other) => Turn::Other,
            Some(&Turn::Own { since: Some(since) }) if now < since => Turn::Later(since),
            Some(&turn) if is_complete => turn,
            _ => Turn::Later(now + INCOMPLETE_PAUSE),
        }
    }

    /// Records the state of a Namespace, which is `None` after its deletion. Returns whether the
    /// namespace has moved to this operator or away from it.
    pub(crate) fn assign(&self, name: &str, namespace: Option<&Namespace>) -> bool {
        let label = namespace.map(|namespace| namespace.labels().get(labels::SERVED_BY));
        let is_own = match (&self.share, label) {
            (Share::All, _) => return false,
            (_, None) => {
                self.state().namespaces.remove(name);
                return false;
            }
            (Share::Main(others), Some(label)) => label.is_none_or(|name| !others.contains(name)),
            (Share::Additional(own), Some(label)) => label == Some(own),
        };
        let mut state = self.state();
        let before = state.namespaces.get(name).copied();
        let turn = match (before, is_own) {
            (Some(Turn::Own { .. }), true) | (Some(Turn::Other), false) => return false,
            (_, false) => Turn::Other,
            (_, true) => Turn::Own {
                since: before.map(|_| Instant::now() + HANDOVER),
            },
        };
        state.namespaces.insert(name.to_owned(), turn);
        self.moved.send_replace(());
        before.is_some()
    }

    /// Changes when a watch may have to drop objects or to list them again.
    pub(super) fn moves(&self) -> channel::Receiver<()> {
        self.moved.subscribe()
    }

    /// Whether the store of a kind must leave out the objects of the namespace. If so, the namespace is
    /// incomplete from now on. Objects that arrive before their Namespace are kept.
    pub(super) fn leaves_out<T: 'static>(&self, namespace: &str) -> bool {
        let kind = TypeId::of::<T>();
        let is_needed_everywhere = match self.share {
            Share::All => true,
            // An Environment reports the state of all its namespaces.
            Share::Main(_) if kind == TypeId::of::<EnvironmentNamespace>() => true,
            Share::Main(_) | Share::Additional(_) => kind == TypeId::of::<Namespace>(),
        };
        if is_needed_everywhere || self.turn(namespace) != Turn::Other {
            return false;
        }
        let mut state = self.state();
        let left_out = state.left_out.entry(kind).or_default();
        left_out.insert(namespace.to_owned());
        true
    }

    /// Records that the store of a kind has a new list, which lacks only these namespaces.
    pub(super) fn listed<T: 'static>(&self, left_out: BTreeSet<String>) {
        self.state().left_out.insert(TypeId::of::<T>(), left_out);
    }

    /// Whether the store of a kind lacks objects of a namespace that this operator has.
    pub(super) fn needs_list<T: 'static>(&self) -> bool {
        let state = self.state();
        let mut left_out = state.left_out.get(&TypeId::of::<T>()).into_iter().flatten();
        left_out.any(|name| matches!(state.namespaces.get(name), Some(Turn::Own { .. })))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A panic cannot leave a partial change, so a poisoned lock is safe.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
pub(crate) mod tests;
