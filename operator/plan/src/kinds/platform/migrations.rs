//! One migration for several programs.
//!
//! A web server, its workers and its scheduler are often one image with one schema. The server has
//! `release.migrate`, and the others name it in `migratedBy`. The application passes their new specs on only when
//! the server has its own new spec and reports that this is migrated. So nothing new runs after a failure, and no
//! state is needed beside that of the server's release.
//!
//! A new service cannot simply be left out, because others would report it as missing. It is created with an
//! annotation that keeps its first pods from starting.

use std::collections::{BTreeMap, BTreeSet};

use orlop_crds::AppPlatformSpec;
use serde_json::json;

use super::handover::Handover;
use crate::{
    Invalid, Kind, Object, ObjectName,
    kube::{labels, metadata::annotation},
    revision_fields,
};

/// A component with `migratedBy`.
struct Follower<'a> {
    list: &'static str,
    kind: Kind,
    name: &'a str,
    leader: &'a str,
}

fn followers(spec: &AppPlatformSpec) -> impl Iterator<Item = Follower<'_>> {
    let services = spec.services.iter().map(|service| {
        (
            "services",
            Kind::AppService,
            &service.name,
            &service.migrated_by,
        )
    });
    let workers = spec
        .workers
        .iter()
        .map(|pool| ("workers", Kind::WorkerPool, &pool.name, &pool.migrated_by));
    let jobs = spec
        .jobs
        .iter()
        .map(|job| ("jobs", Kind::Job, &job.name, &job.migrated_by));
    services
        .chain(workers)
        .chain(jobs)
        .filter_map(|(list, kind, name, leader)| {
            Some(Follower {
                list,
                kind,
                name,
                leader: leader.as_ref()?,
            })
        })
}

/// The service whose migration a component waits for.
pub(super) fn leader_of<'a>(spec: &'a AppPlatformSpec, component: &str) -> Option<&'a str> {
    let follower = followers(spec).find(|follower| follower.name == component)?;
    Some(follower.leader)
}

/// Whether a component has `migratedBy`, and that migration has not succeeded for the declared spec.
pub(super) fn holds(components: &Handover<'_>, component: &str) -> bool {
    let platform = components.platform;
    leader_of(&platform.spec, component).is_some_and(|leader| {
        let leader = ObjectName::new(Kind::AppService, &platform.application.object_name(leader));
        !components
            .with_declared_spec(&leader)
            .is_some_and(is_migrated)
    })
}

/// A follower has no migration of its own, so no two services can wait for each other.
pub(super) fn validate(spec: &AppPlatformSpec) -> Result<(), Invalid> {
    let migrates = |name: &str| {
        let service = spec.services.iter().find(|service| service.name == name);
        service
            .and_then(|service| service.template.release.as_ref()?.migrate.as_ref())
            .is_some()
    };
    for Follower {
        list, name, leader, ..
    } in followers(spec)
    {
        let field = format!("{list}[{name}].migratedBy");
        if migrates(name) {
            return Err(Invalid::in_spec(
                &field,
                "must not be set with `release.migrate`",
            ));
        }
        if !migrates(leader) {
            let message =
                format!("must name a service that has `release.migrate`, but is '{leader}'");
            return Err(Invalid::in_spec(&field, &message));
        }
    }
    Ok(())
}

/// What waits for a migration in one pass.
#[derive(Default)]
pub(super) struct Waiting {
    /// The services whose migration has not succeeded.
    pub(super) leaders: BTreeSet<String>,
    /// Components that do not get their declared spec, each with the service that it waits for.
    held: BTreeMap<ObjectName, String>,
    /// Services that have never started, each with the one that it waits for.
    unstarted: BTreeMap<ObjectName, String>,
}

impl Waiting {
    pub(super) fn new(components: &Handover<'_>) -> Self {
        let platform = components.platform;
        let object =
            |kind, component| ObjectName::new(kind, &platform.application.object_name(component));
        let mut waiting = Self::default();
        for Follower {
            kind, name, leader, ..
        } in followers(&platform.spec)
        {
            if !holds(components, name) {
                continue;
            }
            waiting.leaders.insert(leader.to_owned());
            let name = object(kind, name);
            let (declared, live) = (components.declaration(&name), components.live(&name));
            let is_marked =
                |live: &Object| annotation(live.metadata(), labels::AWAITED_MIGRATION).is_some();
            if kind == Kind::AppService && live.is_none_or(is_marked) {
                waiting.unstarted.insert(name, leader.to_owned());
            } else if declared.and_then(pod_settings) != live.and_then(pod_settings) {
                waiting.held.insert(name, leader.to_owned());
            }
        }
        waiting
    }

    /// The components that wait, each with a sentence for its status.
    pub(super) fn reasons(&self) -> impl Iterator<Item = (ObjectName, String)> {
        let all = self.held.iter().chain(&self.unstarted);
        all.map(|(name, leader)| {
            (
                name.clone(),
                format!("it waits for the migration of '{leader}'"),
            )
        })
    }

    /// Removes the held components from the objects to write, and annotates the services that have never started.
    pub(super) fn hold_back(&self, objects: &mut Vec<Object>) {
        objects.retain(|object| !self.held.contains_key(&object.name()));
        for object in objects {
            if let Some(leader) = self.unstarted.get(&object.name()) {
                let annotations = object.metadata_mut().annotations.get_or_insert_default();
                annotations.insert(labels::AWAITED_MIGRATION.to_owned(), leader.clone());
            }
        }
    }
}

fn is_migrated(leader: &Object) -> bool {
    let Object::AppService(service) = leader else {
        return false;
    };
    let migrated = service
        .status
        .as_ref()
        .and_then(|status| status.migrated_generation);
    migrated == Some(service.metadata.generation.unwrap_or_default())
}

/// The part of a spec whose change starts other pods. A change of the rest, such as `replicas`, does not wait.
fn pod_settings(component: &Object) -> Option<serde_json::Value> {
    match component {
        Object::AppService(service) => Some(revision_fields(json!(service.spec))),
        Object::WorkerPool(pool) => Some(revision_fields(json!(pool.spec))),
        _ => None,
    }
}
