//! A simulated worker pool and its cluster.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
};

use jiff::Timestamp;
use k8s_openapi::{
    ByteString,
    api::{
        apps::v1::Deployment,
        core::v1::{Pod, PodTemplateSpec, Secret},
    },
    apimachinery::pkg::apis::meta::v1::Time,
};
use orlop_contract::worker::{Jobs, WorkerConfig, WorkerStats};
use orlop_crds::{
    BrokerTier, Reason, WorkerPool, WorkerPoolStatus,
    release::{self, CommandOutcome, ReleasePhase, ReleaseRecord},
};
use orlop_plan::{
    Answer, Images, Kind, Object, ObjectName, Observed, Plan, Reconciler, Settings, Snapshot,
    Write,
    broker::{self, QueueStatistics, reading::Queue},
    labels, worker,
};
use serde_json::json;

/// Most passes until the pool is stable. A release has eight phases, and each takes two passes.
pub(crate) const PASSES_MAX: usize = 40;

/// A worker pool and its cluster. Planned writes are applied at once.
pub(crate) struct SimulatedPool {
    pub(crate) pool: WorkerPool,
    pub(crate) observed: Observed,
    pub(crate) now: Timestamp,
    pub(crate) versions: u64,
    pub(crate) images: Images,
    /// Revisions that never become ready.
    pub(crate) failing_revisions: BTreeSet<String>,
    /// Whether stopped pods stay to finish their jobs.
    pub(crate) finishes_slowly: bool,
}

impl SimulatedPool {
    pub(crate) fn new() -> Self {
        let text = fs::read_to_string("tests/fixtures/worker-pool.yaml").unwrap();
        let mut pool: WorkerPool = serde_saphyr::from_str(&text).unwrap();
        pool.metadata.namespace = Some("test".to_owned());
        pool.metadata.uid = Some("00000000-0000-4000-8000-000000000000".to_owned());
        pool.metadata.generation = Some(1);
        pool.metadata.resource_version = Some("1".to_owned());
        let mut simulation = Self {
            pool,
            observed: Observed {
                secrets: vec![
                    secret("broker-auth", "admin-password"),
                    secret("broker-binding", "uri"),
                ],
                referenced: vec![broker_tier(&json!({"attempts": 3, "backoff": "1s"})).into()],
                ..Observed::default()
            },
            now: "2026-11-22T12:00:00Z".parse().unwrap(),
            versions: 1,
            images: Images::of("registry.example", "1"),
            failing_revisions: BTreeSet::new(),
            finishes_slowly: false,
        };
        for name in [
            ObjectName::new(Kind::BrokerTier, "broker"),
            ObjectName::new(Kind::AppService, "handler"),
        ] {
            simulation.observed.existing.insert(name);
        }
        simulation
    }

    pub(crate) fn broker(&mut self) -> &mut BrokerTier {
        match &mut self.observed.referenced[0] {
            Object::BrokerTier(broker) => broker,
            other => panic!("{} is no broker", other.name()),
        }
    }

    /// A stable pool without jobs and workers.
    pub(crate) fn idle() -> Self {
        let mut simulation = Self::new();
        simulation.set_queue_statistics(0, 0, None);
        simulation.settle();
        assert_eq!(simulation.ready(), ("True".to_owned(), Reason::Available));
        simulation
    }

    pub(crate) fn settings(&self) -> Settings {
        Settings {
            cluster_domain: "cluster.local".to_owned(),
            images: self.images.clone(),
        }
    }

    /// Runs one pass and applies its writes and its status.
    pub(crate) fn pass(&mut self) -> Plan<WorkerPoolStatus> {
        let plan = Reconciler::new(&self.pool, &self.settings()).plan(&self.observed, self.now);
        for write in plan.writes.clone() {
            self.write(write);
        }
        self.pool.status = Some(plan.status.clone());
        plan
    }

    /// Runs passes until nothing changes. Returns the number of writes to Deployments.
    pub(crate) fn settle(&mut self) -> usize {
        let mut deployments = 0;
        for _ in 0..PASSES_MAX {
            let before = self.pool.status.clone();
            let plan = self.pass();
            let is_deployment = |write: &&Write| write.target().kind == Kind::Deployment;
            deployments += plan.writes.iter().filter(is_deployment).count();
            self.run_deployments();
            if plan.writes.is_empty() && before == self.pool.status {
                return deployments;
            }
        }
        panic!("the pool does not become stable: {:?}", self.pool.status);
    }

    pub(crate) fn write(&mut self, write: Write) {
        self.versions += 1;
        let target = write.target();
        self.observed
            .children
            .retain(|other| other.name() != target);
        let (Write::Create(mut object) | Write::Update { mut object, .. }) = write else {
            return;
        };
        let metadata = object.metadata_mut();
        metadata.uid = Some(format!("uid of {target}"));
        metadata.resource_version = Some(self.versions.to_string());
        metadata.generation = Some(1);
        self.observed.children.push(object);
    }

    /// Starts and stops the pods of all Deployments. New pods are ready at once. Stopped pods stay
    /// while `finishes_slowly` is set.
    pub(crate) fn run_deployments(&mut self) {
        let mut pods = Vec::new();
        for object in &mut self.observed.children {
            let Object::Deployment(deployment) = object else {
                continue;
            };
            let name = deployment.metadata.name.clone().unwrap();
            let revision = name.strip_prefix("worker-pool-").unwrap();
            let replicas = deployment.spec.as_ref().unwrap().replicas.unwrap();
            let runs = !self.failing_revisions.contains(revision);
            let ready = if runs { replicas } else { 0 };
            let progress = if runs {
                "NewReplicaSetAvailable"
            } else {
                "ReplicaSetUpdated"
            };
            let status = json!({
                "replicas": replicas, "readyReplicas": ready,
                "updatedReplicas": replicas, "observedGeneration": 1,
                "conditions": [{"type": "Progressing", "status": "True", "reason": progress}],
            });
            deployment.status = serde_json::from_value(status).unwrap();
            pods.extend((0..replicas).map(|number| pod(revision, number, runs)));
        }
        for pod in &mut pods {
            let mut earlier = self.observed.pods.iter().map(|before| &before.metadata);
            let before = earlier.find(|before| before.name == pod.metadata.name);
            let created = before.and_then(|before| before.creation_timestamp.clone());
            pod.metadata.creation_timestamp = created.or(Some(Time(self.now)));
        }
        let stopping = self.observed.pods.drain(..).filter(|before| {
            let name = &before.metadata.name;
            self.finishes_slowly && pods.iter().all(|pod| pod.metadata.name != *name)
        });
        let stopping: Vec<_> = stopping.collect();
        self.observed.pods = pods;
        self.observed.pods.extend(stopping);
    }

    /// Sets the statistics that the broker reports.
    pub(crate) fn set_queue_statistics(
        &mut self,
        ready: u64,
        unacknowledged: u64,
        acknowledged: Option<u64>,
    ) {
        let statistics = QueueStatistics {
            ready: Some(ready),
            unacknowledged: Some(unacknowledged),
            acknowledged_total: acknowledged,
            ..QueueStatistics::default()
        };
        let queue = Queue {
            statistics,
            ..Queue::default()
        };
        let before = self.observed.snapshots.rabbitmq.take();
        let before = before.and_then(|snapshot| snapshot.answer);
        let mut reading = broker::BrokerReading {
            history: before.map_or_default(|answer| answer.value.history),
            ..broker::BrokerReading::default()
        };
        reading.queues.insert("jobs".to_owned(), queue);
        reading.record(self.now);
        self.observed.snapshots.rabbitmq = Some(Snapshot {
            answer: Some(Answer {
                at: self.now,
                value: reading,
            }),
            failure: None,
        });
    }

    pub(crate) fn set_worker_statistics(&mut self, statistics: WorkerStats) {
        let fresh = worker::WorkerReading::answered(vec![("worker-pool-0".to_owned(), statistics)]);
        self.observed.snapshots.workers = Some(Snapshot {
            answer: Some(Answer {
                at: self.now,
                value: fresh.following(None, self.now, |_| true),
            }),
            failure: None,
        });
    }

    pub(crate) fn ready(&self) -> (String, Reason) {
        let status = self.pool.status.as_ref().unwrap();
        let mut conditions = status.conditions.iter();
        let ready = conditions.find(|it| it.type_ == "Ready").unwrap();
        let mut reasons = Reason::ALL.into_iter();
        let reason = reasons.find(|it| it.as_str() == ready.reason).unwrap();
        (ready.status.clone(), reason)
    }

    pub(crate) fn message(&self) -> String {
        let status = self.pool.status.as_ref().unwrap();
        let mut conditions = status.conditions.iter();
        let ready = conditions.find(|it| it.type_ == "Ready").unwrap();
        ready.message.clone()
    }

    pub(crate) fn record(&self) -> ReleaseRecord {
        self.pool.status.clone().unwrap().record
    }

    pub(crate) fn active(&self) -> String {
        self.record().active_revision.unwrap()
    }

    pub(crate) fn phase(&self) -> Option<ReleasePhase> {
        Some(self.record().release?.phase)
    }

    /// `spec.replicas` of each revision.
    pub(crate) fn sizes(&self) -> BTreeMap<String, i32> {
        let sizes = self.deployments().map(|deployment| {
            let name = deployment.metadata.name.as_deref().unwrap();
            let revision = name.strip_prefix("worker-pool-").unwrap();
            let replicas = deployment.spec.as_ref().unwrap().replicas.unwrap();
            (revision.to_owned(), replicas)
        });
        sizes.collect()
    }

    pub(crate) fn deployments(&self) -> impl Iterator<Item = &Deployment> {
        self.observed
            .children
            .iter()
            .filter_map(|object| match object {
                Object::Deployment(deployment) => Some(deployment.as_ref()),
                _ => None,
            })
    }

    /// `spec.replicas` of the active revision.
    pub(crate) fn replicas(&self) -> Option<i32> {
        self.sizes().get(&self.active()).copied()
    }

    /// Pod template of the active revision.
    pub(crate) fn template(&self) -> PodTemplateSpec {
        let name = format!("worker-pool-{}", self.active());
        let mut deployments = self.deployments();
        let active = deployments.find(|it| it.metadata.name.as_ref() == Some(&name));
        active.unwrap().spec.clone().unwrap().template
    }

    /// A stable pool with this number of workers.
    pub(crate) fn with_workers(replicas: i32) -> Self {
        let mut simulation = Self::idle();
        simulation.resize(replicas);
        simulation.settle();
        simulation
    }

    pub(crate) fn resize(&mut self, replicas: i32) {
        self.pool.spec.scale = None;
        self.pool.spec.replicas = Some(replicas);
    }

    /// Sets a field of the spec.
    pub(crate) fn set_field(&mut self, name: &str, value: &serde_json::Value) {
        let mut spec = serde_json::to_value(&self.pool.spec).unwrap();
        spec[name] = value.clone();
        self.pool.spec = serde_json::from_value(spec).unwrap();
    }

    pub(crate) fn set_release(&mut self, release: &serde_json::Value) {
        self.pool.spec.release = Some(serde_json::from_value(release.clone()).unwrap());
    }

    /// Changes the spec so that there is a new revision.
    pub(crate) fn change_spec(&mut self) {
        self.pool.spec.concurrency = Some(self.pool.spec.concurrency.unwrap_or(1) + 1);
    }

    pub(crate) fn command(&mut self, verb: &str, revision: &str) {
        let annotations = self.pool.metadata.annotations.get_or_insert_default();
        annotations.insert(release::COMMAND.to_owned(), format!("{verb}@{revision}"));
    }

    pub(crate) fn outcome(&self) -> CommandOutcome {
        self.record().command.unwrap().outcome
    }

    pub(crate) fn config(&self) -> WorkerConfig {
        let annotations = self.template().metadata.unwrap().annotations.unwrap();
        serde_json::from_str(&annotations[labels::WORKER_CONFIG]).unwrap()
    }
}

pub(crate) fn secret(name: &str, key: &str) -> Secret {
    let mut secret = Secret::default();
    secret.metadata.name = Some(name.to_owned());
    secret.data = Some([(key.to_owned(), ByteString(b"password-1".to_vec()))].into());
    secret
}

pub(crate) fn broker_tier(retry: &serde_json::Value) -> BrokerTier {
    serde_json::from_value(json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "BrokerTier",
        "metadata": {"name": "broker", "namespace": "test"},
        "spec": {"rabbitmq": {"queues": [{"name": "jobs", "retry": retry}]}},
    }))
    .unwrap()
}

pub(crate) fn pod(revision: &str, number: i32, is_ready: bool) -> Pod {
    serde_json::from_value(json!({
        "metadata": {
            "name": format!("worker-pool-{revision}-{number}"),
            "labels": {labels::REVISION: revision},
        },
        "status": {
            "phase": "Running", "podIP": "192.0.2.7",
            "conditions": [{"type": "Ready", "status": if is_ready { "True" } else { "False" }}],
        },
    }))
    .unwrap()
}

pub(crate) fn statistics() -> WorkerStats {
    WorkerStats {
        start: "1".to_owned(),
        connected: true,
        draining: false,
        jobs: Jobs::default(),
        redelivered: 0,
        busy_seconds: 0.0,
        in_flight: 0,
        last_error: None,
        handler_failure: None,
        handler_unavailable_millis: None,
    }
}
