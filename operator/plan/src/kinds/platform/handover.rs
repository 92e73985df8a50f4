//! The order in which work moves from one component to another, for example after a rename.
//!
//! - A route moves when its new component is ready: see [`routes`]. So does a short host name: see [`hosts`].
//! - A service or a worker pool that replaces a service which it uses keeps its old spec until the
//!   new one is ready.
//! - A component that is no longer declared *retires*: it is deleted when nothing needs it any more.
//!   A new spec does not show what the running revision uses. So the status records the users
//!   before they get their new specs.
//!
//! A component that holds a name or a volume which another one needs never stays. The other one
//! could not become ready.

pub(super) mod hosts;
pub(super) mod routes;

use std::collections::{BTreeMap, BTreeSet};

use orlop_crds::{
    Api, AppPlatformStatus, CommonStatus as _, Reason,
    app_platform::RetiringComponent,
    app_service::UseTarget,
    pod::{Claim, Volume},
};

use super::{component, host_names, migrations, validate::ValidatedPlatform};
use crate::{
    Kind, Object, ObjectName, Observed, Writes,
    names::EDGE,
    program::{bindings, volumes},
};

/// The components of one pass.
pub(super) struct Handover<'a> {
    pub(super) platform: &'a ValidatedPlatform,
    /// Objects of the declared components.
    pub(super) declared: &'a [Object],
    pub(super) recorded: Option<&'a AppPlatformStatus>,
    pub(super) observed: &'a Observed,
}

/// Components that retire, each with the names of the components that need it.
pub(super) type Retiring = BTreeMap<ObjectName, BTreeSet<String>>;

impl Handover<'_> {
    /// Components that keep their old spec, each with the reason.
    pub(super) fn held(&self) -> BTreeMap<ObjectName, String> {
        let held = self.declared.iter().filter_map(|declared| {
            let live = self.live(&declared.name())?;
            let (old, new) = (uses(live), uses(declared));
            let is_service = |name: &&ObjectName| name.kind == Kind::AppService;
            let mut dropped = old.difference(&new).filter(is_service);
            dropped.find(|name| self.can_serve(name))?;
            // Its new spec does not count, or two services could wait for each other.
            let added = new.difference(&old).filter(is_service);
            let mut added = added.filter(|name| !self.is_migrated_by(name, &declared.name()));
            let awaited = added.find(|name| self.reported(name) != Reason::Available)?;
            let why = format!(
                "it keeps its old spec until '{}' is ready",
                self.component(awaited)
            );
            (!self.blocks_a_volume(live)).then(|| (declared.name(), why))
        });
        held.collect()
    }

    /// Such a service starts only after the other one has got its new spec, which therefore cannot wait for it.
    fn is_migrated_by(&self, follower: &ObjectName, leader: &ObjectName) -> bool {
        migrations::leader_of(&self.platform.spec, &self.component(follower))
            == Some(&self.component(leader))
    }

    /// `is_routed`: whether a pod of the edge may send requests to a service.
    pub(super) fn retiring(&self, is_routed: impl Fn(&str) -> bool) -> Retiring {
        let children = self.observed.children.iter();
        let undeclared: Vec<_> = children
            .filter(|it| it.kind().is_own() && self.declaration(&it.name()).is_none())
            .filter(|it| self.can_serve(&it.name()))
            .collect();
        let unmigrated = self
            .declared
            .iter()
            .filter(|new| self.awaits_migration(new));
        let unmigrated: BTreeSet<_> = unmigrated.map(Object::name).collect();
        let behind_removed_names = hosts::behind_removed_names(self);
        let mut retiring = Retiring::new();
        // Each round finds the components that those of the last round use.
        for _ in 0..undeclared.len() {
            for old in &undeclared {
                let name = old.name();
                // No spec shows which programs use a host name.
                let has_removed_name =
                    !is_single_instance(old) && behind_removed_names.contains(&name.name);
                let declared = self.declared.iter().filter(|new| {
                    let may_replace =
                        || unmigrated.contains(&new.name()) || hosts::moves_between(self, old, new);
                    let is_needed = self.has_used(&new.name(), &name)
                        || is_successor(new, old)
                        || has_removed_name && is_program(new)
                        || is_program(old) && !is_single_instance(old) && may_replace();
                    is_needed && !self.has_taken_over(new)
                });
                let others = retiring.keys().filter(|user| self.has_used(user, &name));
                let users = declared.map(Object::name).chain(others.cloned());
                let mut users: BTreeSet<_> = users.map(|user| self.component(&user)).collect();
                if name.kind == Kind::AppService && is_routed(&name.name) {
                    users.insert(EDGE.to_owned());
                }
                if !users.is_empty() {
                    retiring.insert(name, users);
                }
            }
        }
        retiring
    }

    /// Whether a component has `migratedBy` and lacks its declared spec. It may be about to do the work of a removed
    /// program, under another name or as another kind, so that one must keep working while the migration fails.
    fn awaits_migration(&self, declared: &Object) -> bool {
        let name = declared.name();
        migrations::leader_of(&self.platform.spec, &self.component(&name)).is_some()
            && self.with_declared_spec(&name).is_none()
    }

    /// The short host names that must stay, although they have left the spec. No record shows which revision needs
    /// one, so they stay while an earlier revision of any program may run.
    pub(super) fn removed_names_in_use(&self) -> Vec<ObjectName> {
        let mut removed = host_names::removed(&self.platform.spec, self.observed);
        removed.retain(|alias| self.live(alias).is_some());
        let mut programs = self
            .declared
            .iter()
            .filter(|component| is_program(component));
        if !removed.is_empty() && programs.all(|program| self.has_taken_over(program)) {
            removed.clear();
        }
        removed
    }

    /// Whether the status has all users but the edge, whose configurations show what it uses.
    pub(super) fn is_recorded(&self, retiring: &Retiring) -> bool {
        retiring.iter().all(|(name, users)| {
            let mut users = users.iter();
            users.all(|user| user == EDGE || self.is_recorded_user(user, name))
        })
    }

    pub(super) fn status(&self, retiring: &Retiring) -> Vec<RetiringComponent> {
        let status = retiring.iter().map(|(name, users)| RetiringComponent {
            name: self.component(name),
            kind: name.kind.as_str().to_owned(),
            needed_by: users.iter().cloned().collect(),
        });
        status.collect()
    }

    /// Whether a component exists and may stay.
    fn can_serve(&self, name: &ObjectName) -> bool {
        self.live(name).is_some_and(|live| {
            // A component of another kind does not need the name before its migration has succeeded.
            let has_name = |new: &Object| {
                new.metadata().name == live.metadata().name
                    && !migrations::holds(self, &self.component(name))
            };
            self.declaration(name).is_some()
                || !(self.declared.iter().any(has_name) || self.blocks_a_volume(live))
        })
    }

    /// Whether another declared component mounts a claim of this one that has room for one writer.
    fn blocks_a_volume(&self, live: &Object) -> bool {
        let claims = |volumes: &[Volume], owner: &Object| -> BTreeSet<ObjectName> {
            volumes::claim_names(volumes, &owner.name().name).collect()
        };
        let others = self.declared.iter().filter(|it| it.name() != live.name());
        let wanted: BTreeSet<_> = others
            .flat_map(|it| claims(it.declared_volumes(), it))
            .collect();
        live.declared_volumes().iter().any(|volume| {
            // The component has read the access modes of existing claims.
            let own = volume.claim.as_ref();
            own.map_or_else(|| has_exclusive_volume(live), Claim::is_exclusive)
                && !claims(std::slice::from_ref(volume), live).is_disjoint(&wanted)
        })
    }

    /// Whether a revision of `user` that may still run uses the component.
    fn has_used(&self, user: &ObjectName, old: &ObjectName) -> bool {
        self.live(user).is_some_and(|it| uses(it).contains(old))
            || self.is_recorded_user(&self.component(user), old)
    }

    fn is_recorded_user(&self, user: &str, old: &ObjectName) -> bool {
        let mut recorded = self.recorded.iter().flat_map(|status| &status.retiring);
        recorded.any(|it| {
            it.name == self.component(old)
                && it.kind == old.kind.as_str()
                && it.needed_by.iter().any(|other| other == user)
        })
    }

    /// Whether a component works with its declared spec, and its earlier revisions are deleted.
    fn has_taken_over(&self, declared: &Object) -> bool {
        let is_ready = |name: &ObjectName| self.reason(name) == Reason::Available;
        let live = self.live(&declared.name());
        let (status, record) = (
            live.and_then(Object::status),
            live.and_then(component::releases),
        );
        // Workers are ready before they have tried their handler.
        let handlers = uses(declared).into_iter();
        let mut handlers = handlers
            .filter(|it| declared.kind() == Kind::WorkerPool && it.kind == Kind::AppService);
        is_ready(&declared.name())
            && record.is_some_and(|record| record.release.is_none())
            && status.is_some_and(|status| status.pruning().is_empty())
            && handlers.all(|handler| is_ready(&handler))
    }

    /// State of a component with its declared spec.
    fn reason(&self, name: &ObjectName) -> Reason {
        self.with_declared_spec(name)
            .map_or(Reason::Progressing, |_| self.reported(name))
    }

    /// The object of a component, unless its declared spec has yet to be written.
    pub(super) fn with_declared_spec(&self, name: &ObjectName) -> Option<&Object> {
        let declared = self.declaration(name).cloned().into_iter().collect();
        let writes = Writes::new(declared, [], self.recorded, self.observed);
        self.live(name).filter(|_| !writes.targets().contains(name))
    }

    /// State of a component with the spec that it has.
    fn reported(&self, name: &ObjectName) -> Reason {
        component::status(&self.component(name), name, self.live(name), None).reason
    }

    /// The object of a component, unless its deletion is decided.
    pub(super) fn live(&self, name: &ObjectName) -> Option<&Object> {
        let object = self.observed.get(name.kind, &name.name)?;
        let metadata = object.metadata();
        let mut pruning = self.recorded.iter().flat_map(|status| status.pruning());
        let is_pruned = pruning.any(|it| Some(&it.uid) == metadata.uid.as_ref());
        (!is_pruned && metadata.deletion_timestamp.is_none()).then_some(object)
    }

    pub(super) fn declaration(&self, name: &ObjectName) -> Option<&Object> {
        self.declared.iter().find(|it| it.name() == *name)
    }

    fn component(&self, name: &ObjectName) -> String {
        let prefix = self.platform.application.object_name("");
        let component = name.name.strip_prefix(&prefix);
        component.unwrap_or(&name.name).to_owned()
    }
}

fn has_exclusive_volume(component: &Object) -> bool {
    let volume = || match component {
        Object::AppService(it) => it
            .status
            .as_ref()?
            .effective
            .as_ref()?
            .exclusive_volume
            .as_ref(),
        Object::WorkerPool(it) => it
            .status
            .as_ref()?
            .effective
            .as_ref()?
            .exclusive_volume
            .as_ref(),
        _ => None,
    };
    volume().is_some()
}

fn is_program(component: &Object) -> bool {
    matches!(component.kind(), Kind::AppService | Kind::WorkerPool)
}

/// Such a service must not run beside the one that replaces it.
fn is_single_instance(component: &Object) -> bool {
    matches!(component, Object::AppService(service) if service.spec.container.single_instance)
}

/// Whether both are pools that take the jobs of the same queue.
fn is_successor(new: &Object, old: &Object) -> bool {
    let (Object::WorkerPool(new), Object::WorkerPool(old)) = (new, old) else {
        return false;
    };
    let (new, old) = (&new.spec.source, &old.spec.source);
    new.target() == old.target() && new.queue() == old.queue()
}

/// Components that the spec of a component refers to.
fn uses(component: &Object) -> BTreeSet<ObjectName> {
    let targets: Vec<_> = match component {
        Object::AppService(it) => {
            let remote = it.spec.api.iter().flat_map(Api::services);
            bindings::targets(&it.spec)
                .chain(remote.map(UseTarget::Service))
                .collect()
        }
        Object::WorkerPool(it) => it.spec.targets().collect(),
        _ => Vec::new(),
    };
    targets.into_iter().map(bindings::object_name).collect()
}
