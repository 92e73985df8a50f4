//! Makes the operator's passes over a copy of a namespace until nothing changes any more.
//!
//! Pods start, Jobs and checks succeed, gates are passed, slots move, primaries switch over, nodes
//! of brokers join and leave, and waits take no time.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, bail};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use orlop_crds::{
    CommonStatus, ConditionType, Reason,
    release::{COMMAND, ReleasePhase, ReleaseRecord},
};
use orlop_plan::{
    Adoption, Answer, ChecksSource, Failure, Kind, Object, ObjectName, Observed, Owner, Reconcile,
    Reconciler, Settings, Snapshot, Write,
    check::{CheckCount, CheckResults},
    labels, owners,
};

use super::{
    broker, cache, database,
    document::Operation,
    namespace::{self, Namespace},
};

/// Most passes over one object in a row. A release with all phases needs about 40.
const PASSES_MAX: usize = 200;
/// Most rounds over all objects. An object reacts to the others in the next round.
const ROUNDS_MAX: usize = 10;
/// Most waits of one object in a row. Two releases that follow each other have at most 10.
const WAITS_MAX: usize = 16;
/// Shortest wait. It skips the passes that only poll.
const WAIT_MIN: SignedDuration = SignedDuration::from_hours(1);

/// The future of a namespace with and without an apply. Only their differences are effects of the
/// apply: the operator also ends earlier releases and restores edited objects.
pub(super) struct Forecasts {
    pub(super) with: Forecast,
    /// Its workloads are as the engine renders them, without the defaults of the API server.
    pub(super) without: Forecast,
}

pub(super) struct Forecast {
    pub(super) namespace: Namespace,
    /// The applied objects, before the first pass.
    pub(super) declared: BTreeMap<ObjectName, Object>,
    /// Objects of Orlop that read an applied object by name, such as a ConfigMap.
    readers: BTreeSet<ObjectName>,
    /// The written objects in their last version.
    pub(super) writes: BTreeMap<ObjectName, (Object, BTreeSet<Operation>)>,
    pub(super) progress: BTreeMap<ObjectName, Progress>,
    /// Objects that the operator would read by name.
    requested: BTreeSet<ObjectName>,
    settings: Settings,
    began: Timestamp,
}

/// What the passes over one object have shown.
#[derive(Default)]
pub(super) struct Progress {
    /// Phases of its releases, each with the new revision.
    pub(super) phases: Vec<(String, ReleasePhase)>,
    /// Objects that the last pass did not find by name.
    pub(super) missing: Vec<ObjectName>,
    /// Whether the primary of a database has switched over.
    pub(super) has_switched_over: bool,
    /// Each object has its own time, so that its result does not depend on the waits of others.
    waited_until: Option<Timestamp>,
}

struct Pass {
    has_changed: bool,
    wake_at: Option<Timestamp>,
}

impl Forecasts {
    /// `declared`: the objects as the API server would store them.
    pub(super) fn new(
        observed: &Namespace,
        declared: &[Object],
        settings: &Settings,
        now: Timestamp,
    ) -> anyhow::Result<Self> {
        let forecast = || Forecast::new(observed, declared, settings, now);
        let (mut with, mut without) = (forecast(), forecast());
        with.namespace.objects.extend(with.declared.clone());
        with.run()?;
        for object in without.namespace.objects.values_mut() {
            if namespace::replicas(object).is_some() {
                // The engine writes an object without its fingerprint again.
                let annotations = object.metadata_mut().annotations.get_or_insert_default();
                annotations.remove(labels::INTENT);
            }
        }
        without.run()?;
        Ok(Self { with, without })
    }

    /// Objects that must be read before the forecasts are right.
    pub(super) fn requested(&self) -> impl Iterator<Item = &ObjectName> {
        self.with.requested.union(&self.without.requested)
    }
}

impl Forecast {
    fn new(observed: &Namespace, declared: &[Object], settings: &Settings, now: Timestamp) -> Self {
        let mut namespace = observed.clone();
        for object in observed.objects.values() {
            let release = record(object).and_then(|it| it.release.as_ref());
            let new = release.map(|it| format!("{}-{}", object.name().name, it.to));
            let new = new.map(|name| ObjectName::new(Kind::Deployment, &name));
            if let Some(Object::Deployment(it)) = new.and_then(|it| namespace.objects.get_mut(&it))
            {
                namespace::start(it);
            }
        }
        for status in namespace.quotas.iter_mut().flat_map(|it| &mut it.status) {
            // The usage would not follow the pods of the forecast.
            status.used = None;
        }
        let declared: BTreeMap<_, _> = declared.iter().map(|it| (it.name(), it.clone())).collect();
        let has_others = declared.keys().any(|name| !name.kind.is_own());
        let reads = |it: &&Object| {
            has_others
                && read_by(it, settings)
                    .iter()
                    .any(|it| declared.contains_key(it))
        };
        Self {
            readers: observed
                .objects
                .values()
                .filter(reads)
                .map(Object::name)
                .collect(),
            namespace,
            declared,
            writes: BTreeMap::new(),
            progress: BTreeMap::new(),
            requested: BTreeSet::new(),
            settings: settings.clone(),
            began: now,
        }
    }

    fn run(&mut self) -> anyhow::Result<()> {
        for _ in 0..ROUNDS_MAX {
            let mut has_changed = false;
            // Applications come before their components, and brokers before their workers.
            for kind in Kind::ALL.iter().filter(|kind| kind.is_own()) {
                let objects = self.namespace.objects.values();
                let affected = objects.filter(|it| it.kind() == *kind && self.is_affected(it));
                let names: Vec<_> = affected.map(Object::name).collect();
                for name in names {
                    has_changed |= self.settle(&name)?;
                }
            }
            if !has_changed {
                return Ok(());
            }
        }
        bail!("failed to plan: the objects still change after {ROUNDS_MAX} rounds")
    }

    /// Whether the object is applied, is a component of an applied one, reads an applied one, or
    /// has the retries of an applied broker in its revision.
    fn is_affected(&self, object: &Object) -> bool {
        let is_applied = |object: &Object| {
            let mut names = owners::names(object.metadata()).chain([object.name()]);
            names.any(|name| self.declared.contains_key(&name))
        };
        is_applied(object)
            || self.readers.contains(&object.name())
            || broker_of(object, &self.namespace).is_some_and(is_applied)
    }

    /// Makes passes over one object until it rests. Returns whether something has changed.
    fn settle(&mut self, name: &ObjectName) -> anyhow::Result<bool> {
        let (mut has_changed, mut waits) = (false, 0);
        for _ in 0..PASSES_MAX {
            self.namespace.complete_jobs();
            if let Some(Object::BrokerTier(it)) = self.namespace.objects.get_mut(name) {
                broker::resize(it);
            }
            if let Some(Object::DatabaseTier(it)) = self.namespace.objects.get_mut(name) {
                database::convert(it);
            }
            let Some(object) = self.namespace.objects.get(name).cloned() else {
                return Ok(has_changed);
            };
            if let Object::DatabaseTier(it) = &object {
                let is_switchover = database::run_nodes(it, &mut self.namespace);
                self.progress_of(name).has_switched_over |= is_switchover;
            }
            let pass = pass(self, &object).with_context(|| format!("failed to plan {name}"))?;
            has_changed |= pass.has_changed;
            if pass.has_changed {
                continue;
            }
            let release = record(&object).and_then(|it| it.release.as_ref());
            let Some(release) = release.filter(|it| it.paused_since.is_none()) else {
                return Ok(has_changed);
            };
            if release.phase == ReleasePhase::Gated && self.promote(name, &release.to) {
                continue;
            }
            let Some(wake_at) = pass.wake_at.filter(|_| waits < WAITS_MAX) else {
                return Ok(has_changed);
            };
            waits += 1;
            let until = wake_at.max(self.now(name).checked_add(WAIT_MIN)?);
            self.progress_of(name).waited_until = Some(until);
        }
        bail!("failed to plan: {name} still changes after {PASSES_MAX} passes")
    }

    /// Promotes a revision as a user does. Returns whether the command is new.
    fn promote(&mut self, name: &ObjectName, revision: &str) -> bool {
        let command = format!("promote@{revision}#plan");
        self.namespace.objects.get_mut(name).is_some_and(|object| {
            let annotations = object.metadata_mut().annotations.get_or_insert_default();
            annotations.insert(COMMAND.to_owned(), command.clone()) != Some(command)
        })
    }

    fn pass<K: Reconcile + Clone + Into<Object>>(
        &mut self,
        name: &ObjectName,
        stored: &K,
    ) -> anyhow::Result<Pass> {
        let mut object = stored.clone();
        // The objects were read one after another, so an owner may seem older than its children.
        object.meta_mut().resource_version = None;
        let namespace = self.namespace.name.clone();
        let owner = Owner {
            kind: name.kind.as_str(),
            name: &name.name,
            namespace: &namespace,
            uid: stored.meta().uid.as_deref().unwrap_or_default(),
        };
        let now = self.now(name);
        let reconciler = Reconciler::new(&object, &self.settings);
        let observed = self.observe(name, &reconciler, &owner);
        let plan = reconciler.plan(&observed, now);
        let (mut status, mut has_changed) = (plan.status, false);
        for write in plan.writes {
            if let Some(failure) = self.write(write, &owner, K::FIELD_MANAGER, now)? {
                status = object.failed(status, &failure, now);
                break;
            }
            has_changed = true;
        }
        has_changed |= object.status() != Some(&status);
        if let Some(release) = K::releases(&status).and_then(|it| it.release.as_ref()) {
            let phases = &mut self.progress_of(name).phases;
            phases.push((release.to.clone(), release.phase));
            phases.dedup();
        }
        let mut stored = stored.clone();
        *stored.status_mut() = Some(status);
        self.namespace.objects.insert(name.clone(), stored.into());
        Ok(Pass {
            has_changed,
            wake_at: plan.wake_at,
        })
    }

    fn observe<K: Reconcile>(
        &mut self,
        name: &ObjectName,
        reconciler: &Reconciler<'_, K>,
        owner: &Owner<'_>,
    ) -> Observed {
        let now = self.now(name);
        let mut observed = self.namespace.observe(K::CHILDREN, owner);
        if let Some(object) = self.namespace.objects.get(name) {
            observed.surroundings = self.namespace.surroundings(name.kind, object.metadata());
        }
        for child in &mut observed.children {
            assume_ready(child, now);
        }
        if name.kind == Kind::DatabaseTier {
            observed.restores = database::ended_restores(&name.name, &self.namespace);
        }
        let mut unwatched = reconciler.unwatched(&observed);
        let objects = &self.namespace.objects;
        let missing = unwatched.iter().filter(|it| !objects.contains_key(it));
        let missing = missing
            .filter(|it| !is_copy(it, &name.name))
            .cloned()
            .collect();
        unwatched.extend(reconciler.recorded_secrets());
        for name in reconciler.references().iter().chain(&unwatched) {
            if let Some(mut object) = objects.get(name).cloned() {
                assume_ready(&mut object, now);
                observed.add(object, owner);
            }
        }
        let checks = reconciler.needs(&observed).sources.checks;
        observed.snapshots.checks = checks.map(|checks| passed(checks, now));
        if let Some(Object::CacheTier(cache)) = objects.get(name) {
            observed.snapshots.valkey = cache::expected(cache).map(|it| answered(it, now));
            let expected = cache::expected_without_shards(cache);
            observed.snapshots.replicated = expected.map(|it| answered(it, now));
        }
        if let Some(Object::DatabaseTier(it)) = objects.get(name)
            && let Some(reading) = database::expected_mongodb(it)
        {
            observed.snapshots.mongodb = Some(answered(reading, now));
            // No member waits for the restart of another one then.
            observed.pods.clear();
        }
        self.requested.extend(unwatched);
        self.progress_of(name).missing = missing;
        observed
    }

    /// Returns why the operator refuses the write, if it does.
    fn write(
        &mut self,
        write: Write,
        owner: &Owner<'_>,
        manager: &str,
        now: Timestamp,
    ) -> anyhow::Result<Option<Failure>> {
        let target = write.target();
        let found = self.namespace.objects.get(&target).cloned();
        let (object, operation) = match (write, found) {
            (Write::Create(object), Some(found)) => {
                if let Adoption::Refuse(failure) = Adoption::of(&object, found.metadata(), owner) {
                    return Ok(Some(failure));
                }
                (object, Operation::Update)
            }
            (Write::Create(object), None) => {
                // The name may belong to an object without the operator's labels.
                self.requested.insert(target.clone());
                (object, Operation::Create)
            }
            (Write::Update { object, .. }, _) => (object, Operation::Update),
            (Write::Delete { .. }, Some(found)) => (found, Operation::Delete),
            (Write::Delete { .. }, None) => return Ok(None),
        };
        if operation == Operation::Delete {
            self.namespace.delete(&target);
        } else {
            self.namespace.store(&object, manager, now)?;
        }
        let earlier = self.writes.remove(&target);
        let mut operations = earlier.map_or_default(|(_, it)| it);
        operations.insert(operation);
        self.writes.insert(target, (object, operations));
        Ok(None)
    }

    fn now(&self, name: &ObjectName) -> Timestamp {
        let waited = self.progress.get(name).and_then(|it| it.waited_until);
        waited.unwrap_or(self.began)
    }

    fn progress_of(&mut self, name: &ObjectName) -> &mut Progress {
        self.progress.entry(name.clone()).or_default()
    }
}

macro_rules! of_each_kind {
    ($($kind:ident),*) => {
        fn pass(forecast: &mut Forecast, object: &Object) -> anyhow::Result<Pass> {
            match object {
                $(Object::$kind(it) => forecast.pass(&object.name(), it.as_ref()),)*
                _ => bail!("the operator does not reconcile this kind"),
            }
        }

        /// Objects that the operator reads by name for an object of Orlop.
        fn read_by(object: &Object, settings: &Settings) -> BTreeSet<ObjectName> {
            let nothing = Observed::default();
            match object {
                $(Object::$kind(it) => Reconciler::new(it.as_ref(), settings).unwatched(&nothing),)*
                _ => BTreeSet::new(),
            }
        }

        /// Record of the releases, for kinds with revisions.
        pub(super) fn record(object: &Object) -> Option<&ReleaseRecord> {
            match object {
                $(Object::$kind(it) => orlop_crds::$kind::releases(it.status.as_ref()?),)*
                _ => None,
            }
        }

        /// Reports an object of Orlop as ready. Data services are ready only if they answer.
        fn assume_ready(object: &mut Object, now: Timestamp) {
            let generation = object.metadata().generation;
            let status: &mut dyn CommonStatus = match object {
                $(Object::$kind(it) => it.status.get_or_insert_default(),)*
                _ => return,
            };
            status.set_common(generation, vec![ready(now)], None, Vec::new());
        }
    };
}
orlop_crds::for_each_kind!(of_each_kind);

/// The broker of a worker pool.
pub(super) fn broker_of<'a>(object: &Object, namespace: &'a Namespace) -> Option<&'a Object> {
    let Object::WorkerPool(pool) = object else {
        return None;
    };
    let name = ObjectName::new(Kind::BrokerTier, pool.spec.source.broker()?);
    namespace.objects.get(&name)
}

fn ready(now: Timestamp) -> Condition {
    Condition {
        type_: ConditionType::Ready.as_str().to_owned(),
        status: "True".to_owned(),
        reason: Reason::Available.as_str().to_owned(),
        message: String::new(),
        last_transition_time: Time(now),
        observed_generation: None,
    }
}

fn passed(checks: ChecksSource, now: Timestamp) -> Snapshot<CheckResults> {
    let counts = checks.requests.into_iter().map(|request| {
        let count = CheckCount {
            since: request.since,
            last_attempt: now,
            passed: u32::MAX,
            failed: 0,
            unreachable: 0,
            last: None,
            last_failure: None,
        };
        (request.name, count)
    });
    let value = CheckResults {
        counts: counts.collect(),
    };
    answered(value, now)
}

fn answered<T>(value: T, now: Timestamp) -> Snapshot<T> {
    Snapshot {
        answer: Some(Answer { at: now, value }),
        failure: None,
    }
}

/// The operator creates the copies `<owner>-<hash>` itself, so a user cannot lack one.
fn is_copy(object: &ObjectName, owner: &str) -> bool {
    let hash = object
        .name
        .strip_prefix(owner)
        .and_then(|it| it.strip_prefix('-'));
    hash.is_some_and(|it| it.len() == 16 && it.bytes().all(|byte| byte.is_ascii_hexdigit()))
}
