//! Simulated controllers and kubelets of Kubernetes. Each reacts after a random delay.

pub(crate) mod autoscaler;
pub(crate) mod data_services;
mod deployments;
pub(crate) mod endpoints;
mod jobs;
mod migration_log;
pub(crate) mod network;
mod pods;
mod quota;
mod stateful_sets;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::Timestamp;
use orlop_plan::Kind;

pub(crate) use self::pods::{image_of, is_ready};

use self::{
    autoscaler::{AUTOSCALERS, Load, ScalingTask},
    data_services::DataServices,
    migration_log::MigrationLog,
    pods::set_ready,
};
use crate::{
    api_server::{ApiServer, Body, Propagation, Resource, Stored},
    seed::Dice,
};

const DEPLOYMENTS: Resource = Resource::Of(Kind::Deployment);
const SERVICES: Resource = Resource::Of(Kind::Service);
/// Kinds whose controllers create pods.
const WORKLOADS: [Kind; 3] = [Kind::Deployment, Kind::Job, Kind::StatefulSet];

/// How pods with an image behave. The tag of the image names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Image {
    Good,
    CannotBePulled,
    Crashes,
    NeverReady,
    /// The pods are ready, but answer with errors.
    Wrong,
    /// The pods are ready, but accept no connection.
    Deaf,
}

impl Image {
    pub(crate) fn of(name: &str) -> Self {
        match name
            .split_once(':')
            .map(|(_, tag)| tag.trim_start_matches(char::is_numeric))
        {
            Some("-absent") => Self::CannotBePulled,
            Some("-crash") => Self::Crashes,
            Some("-unready") => Self::NeverReady,
            Some("-wrong") => Self::Wrong,
            Some("-deaf") => Self::Deaf,
            _ => Self::Good,
        }
    }

    fn runs(self) -> bool {
        matches!(self, Self::Good | Self::Wrong | Self::Deaf)
    }
}

/// Delayed work of a controller or a kubelet, with the name of the object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Task {
    /// A controller compares one of the workloads with its pods.
    Sync(Kind, String),
    SyncEndpoints(String),
    SyncQuota,
    Scale(ScalingTask),
    CollectGarbage,
    /// A pod of a Deployment or a StatefulSet becomes ready.
    PodReady(String),
    /// The container of a Job's pod starts.
    JobPodStarts(String),
    JobPodEnds(String),
    /// A deleted pod has ended.
    PodGone(String),
}

/// All times are milliseconds of the simulated clock.
#[derive(Clone, Debug)]
pub(crate) struct Cluster {
    /// Due time, sequence number and work.
    tasks: BTreeSet<(i64, u64, Task)>,
    sequence: u64,
    /// Number of events that the controllers have read, for each resource.
    seen: BTreeMap<Resource, usize>,
    load: Load,
    /// Services with a pending `SyncEndpoints`.
    pending_endpoints: BTreeSet<String>,
    /// Version of the API server up to which no garbage was found.
    collected: u64,
    /// Number of pods that the namespace's quota allows.
    pub(crate) quota: usize,
    /// Quota and number of pod events of the last `SyncQuota`.
    synced_quota: (usize, usize),
    /// Of a thousand pods of Jobs with a good image, this number fails.
    pub(crate) job_failures: usize,
    /// Whether a NetworkPolicy keeps the operator from all pods. Pods still reach each other.
    pub(crate) isolates_operator: bool,
    pub(crate) migrations: MigrationLog,
    pub(crate) data_services: DataServices,
    /// Percentage of the usual delays. With 0 the cluster reacts at once.
    delay_percent: i64,
    created_pods: u64,
}

impl Cluster {
    pub(crate) fn new(delay_percent: i64) -> Self {
        Self {
            tasks: BTreeSet::new(),
            sequence: 0,
            seen: BTreeMap::new(),
            load: Load::DEFAULT,
            pending_endpoints: BTreeSet::new(),
            collected: 0,
            quota: usize::MAX,
            synced_quota: (usize::MAX, 0),
            job_failures: 0,
            isolates_operator: false,
            migrations: MigrationLog::default(),
            data_services: DataServices::default(),
            delay_percent,
            created_pods: 0,
        }
    }

    /// Due time of the next task.
    pub(crate) fn next_due(&self) -> Option<i64> {
        self.tasks.first().map(|(due, _, _)| *due)
    }

    /// Reads new events of the API server and schedules tasks for them.
    pub(crate) fn watch(&mut self, api: &ApiServer, now: i64, dice: &mut Dice) {
        let workloads = WORKLOADS.map(|kind| (kind, self.news(api, Resource::Of(kind))));
        let mut scaled = self.news(api, AUTOSCALERS);
        scaled.extend(workloads[0].1.clone());
        if !scaled.is_empty() {
            self.schedule_scaling(api, Some(&scaled), now, dice);
        }
        for (kind, names) in workloads {
            for name in names {
                self.schedule(now, dice.between(1, 800), Task::Sync(kind, name));
            }
        }
        self.watch_endpoints(api, now, dice);
        let quota = (self.quota, api.events(Resource::Pod).len());
        let has_quota = self.quota != usize::MAX || quota::exists(api);
        if has_quota && self.synced_quota != quota {
            self.synced_quota = quota;
            self.schedule(now, dice.between(1, 1000), Task::SyncQuota);
        }
        let is_scheduled = |(_, _, task): &(i64, u64, Task)| *task == Task::CollectGarbage;
        if self.collected == api.version() || self.tasks.iter().any(is_scheduled) {
            return;
        }
        if garbage(api).is_some() {
            self.schedule(now, dice.between(10, 3000), Task::CollectGarbage);
        } else {
            self.collected = api.version();
        }
    }

    /// Names of the objects that have changed since the last call.
    fn news(&mut self, api: &ApiServer, resource: Resource) -> BTreeSet<String> {
        let events = api.events(resource);
        let seen = self.seen.entry(resource).or_default();
        let new = events[*seen..].iter().map(|event| event.name.clone());
        let names = new.collect();
        *seen = events.len();
        names
    }

    /// Changes the load of all services.
    pub(crate) fn set_load(&mut self, api: &ApiServer, load: Load, now: i64, dice: &mut Dice) {
        self.load = load;
        self.schedule_scaling(api, None, now, dice);
    }

    fn schedule_scaling(
        &mut self,
        api: &ApiServer,
        changed: Option<&BTreeSet<String>>,
        now: i64,
        dice: &mut Dice,
    ) {
        for task in autoscaler::tasks(api, changed) {
            self.schedule(now, dice.between(1, 3000), Task::Scale(task));
        }
    }

    fn watch_endpoints(&mut self, api: &ApiServer, now: i64, dice: &mut Dice) {
        let mut names = self.news(api, SERVICES);
        if !self.news(api, Resource::Pod).is_empty() {
            names = api.list(SERVICES).map(name_of).collect();
        }
        for name in names {
            if self.pending_endpoints.insert(name.clone()) {
                self.schedule(now, dice.between(1, 1200), Task::SyncEndpoints(name));
            }
        }
    }

    /// Runs one task that is due. Returns whether there was one.
    pub(crate) fn run_one(&mut self, api: &mut ApiServer, now: i64, dice: &mut Dice) -> bool {
        if self.next_due().is_none_or(|due| due > now) {
            return false;
        }
        let Some((_, _, task)) = self.tasks.pop_first() else {
            return false;
        };
        match task {
            Task::Sync(Kind::Job, name) => self.sync_job(api, &name, now, dice),
            Task::Sync(Kind::StatefulSet, name) => self.sync_stateful_set(api, &name, now, dice),
            Task::Sync(_, name) => self.sync_deployment(api, &name, now, dice),
            Task::PodReady(pod) => self.pod_ready(api, &pod, now, dice),
            Task::JobPodStarts(pod) => {
                if jobs::start_pod(api, &pod) {
                    let body = &api.get(Resource::Pod, &pod).unwrap().body;
                    self.migrations.container_started(body, now);
                    self.schedule(now, dice.between(200, 9000), Task::JobPodEnds(pod.clone()));
                }
                self.resync(owner_of(api, &pod), now, dice);
            }
            Task::JobPodEnds(pod) => {
                let fails = dice.per_mille(self.job_failures);
                if let Some(has_succeeded) = jobs::end_pod(api, &pod, fails) {
                    let body = &api.get(Resource::Pod, &pod).unwrap().body;
                    self.migrations.container_ended(body, has_succeeded);
                }
                self.resync(owner_of(api, &pod), now, dice);
            }
            Task::PodGone(pod) => {
                let owner = owner_of(api, &pod);
                let ended = api.get(Resource::Pod, &pod);
                // A StatefulSet uses the names of its pods again.
                let ended = ended.filter(|stored| stored.body.is_terminating());
                if let Some(stored) = ended {
                    self.migrations.pod_gone(&stored.body, api, now);
                    api.remove(Resource::Pod, &pod);
                }
                self.resync(owner, now, dice);
            }
            Task::SyncEndpoints(service) => {
                self.pending_endpoints.remove(&service);
                endpoints::sync(api, &service, now);
            }
            Task::SyncQuota => quota::sync(api, self.quota, now),
            Task::Scale(task) => autoscaler::scale(api, &task, self.load, now),
            Task::CollectGarbage => {
                if let Some((resource, name)) = garbage(api) {
                    self.collect(api, resource, &name, now, dice);
                }
            }
        }
        true
    }

    /// Makes a random ready pod unready for a while.
    pub(crate) fn crash_a_pod(&mut self, api: &mut ApiServer, now: i64, dice: &mut Dice) {
        let ready: Vec<String> = api
            .list(Resource::Pod)
            .filter(|pod| is_ready(&pod.body))
            .map(name_of)
            .collect();
        if ready.is_empty() {
            return;
        }
        let name = dice.pick(&ready).clone();
        api.edit(Resource::Pod, &name, |body| {
            set_ready(body.pod_mut().unwrap(), false, now);
        });
        self.schedule(now, dice.between(200, 9000), Task::PodReady(name.clone()));
        let owner = owner_of(api, &name);
        self.resync(owner, now, dice);
    }

    fn schedule(&mut self, now: i64, delay: i64, task: Task) {
        self.sequence += 1;
        let due = now + delay * self.delay_percent / 100;
        self.tasks.insert((due, self.sequence, task));
    }

    fn resync(&mut self, owner: Option<(Kind, String)>, now: i64, dice: &mut Dice) {
        if let Some((kind, name)) = owner {
            self.schedule(now, dice.between(1, 400), Task::Sync(kind, name));
        }
    }

    fn pod_ready(&mut self, api: &mut ApiServer, pod: &str, now: i64, dice: &mut Dice) {
        api.edit(Resource::Pod, pod, |body| {
            if !body.is_terminating() {
                set_ready(body.pod_mut().unwrap(), true, now);
            }
        });
        let owner = owner_of(api, pod);
        self.resync(owner, now, dice);
    }

    fn delete_pod(&mut self, api: &mut ApiServer, pod: &str, now: i64, dice: &mut Dice) {
        let deleted = api.delete(Resource::Pod, pod, None, Propagation::Background, at(now));
        if deleted.is_ok() {
            self.schedule(now, dice.between(100, 6000), Task::PodGone(pod.to_owned()));
        }
    }

    fn collect(
        &mut self,
        api: &mut ApiServer,
        resource: Resource,
        name: &str,
        now: i64,
        dice: &mut Dice,
    ) {
        if resource == Resource::Pod {
            self.delete_pod(api, name, now, dice);
        } else {
            api.remove(resource, name);
        }
    }
}

fn name_of(stored: &Arc<Stored>) -> String {
    stored.body.name().to_owned()
}

fn owner_of(api: &ApiServer, pod: &str) -> Option<(Kind, String)> {
    let pod = api.get(Resource::Pod, pod)?;
    let (kind, name, _) = pod.body.owners().next()?;
    Some((Kind::parse(kind)?, name.to_owned()))
}

/// An object whose owners are all deleted, or whose foreground deletion waits for no dependent any
/// more.
fn garbage(api: &ApiServer) -> Option<(Resource, String)> {
    let alive: BTreeSet<&str> = api
        .all()
        .filter(|stored| !stored.body.is_terminating() || stored.body.resource() == Resource::Pod)
        .map(|stored| stored.body.uid())
        .collect();
    let owning: BTreeSet<&str> = api
        .all()
        .flat_map(|stored| stored.body.owners().map(|(_, _, uid)| uid))
        .collect();
    let orphan = |body: &Body| {
        !body.is_terminating()
            && body.owners().next().is_some()
            && body.owners().all(|(_, _, uid)| !alive.contains(uid))
    };
    let finished = |body: &Body| {
        body.is_terminating() && body.resource() != Resource::Pod && !owning.contains(body.uid())
    };
    let found = api
        .all()
        .find(|stored| orphan(&stored.body) || finished(&stored.body))?;
    Some((found.body.resource(), found.body.name().to_owned()))
}

pub(crate) fn at(millis: i64) -> Timestamp {
    Timestamp::from_millisecond(millis).unwrap()
}
