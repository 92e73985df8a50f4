//! One data service in a cluster that executes every write and command at once. The tests of
//! databases, caches and brokers share it.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use orlop_crds::{CommonStatus as _, ConditionType, Reason};
use orlop_plan::{
    Action, Answer, Entropy, Images, Kind, Object, ObjectName, Observed, Owner, Plan, Reconcile,
    Reconciler, Settings, Snapshot, Snapshots, Write,
};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::pass::store;

/// What differs between the kinds.
pub(crate) trait Tier: Reconcile + Clone + DeserializeOwned {
    const KIND: &'static str;
    /// State of the simulated data service.
    type Server: Clone + Default;

    fn execute(_server: &mut Self::Server, _action: Action) {}

    /// Polls the data service, whose pods run.
    fn poll(_server: &Self::Server, _snapshots: &mut Snapshots, _now: Timestamp) {}
}

#[derive(Clone)]
pub(crate) struct Simulation<K: Tier> {
    pub(crate) tier: K,
    pub(crate) server: K::Server,
    pub(crate) observed: Observed,
    /// All claims of the namespace. A pass sees those that it asks for.
    pub(crate) claims: Vec<Value>,
    pub(crate) images: Images,
    pub(crate) now: Timestamp,
    pub(crate) writes: u64,
}

impl<K: Tier> Simulation<K> {
    pub(crate) fn of(namespace: &str, name: &str, spec: &Value) -> Self {
        let tier = json!({
            "apiVersion": "orlop.dev/v1alpha1",
            "kind": K::KIND,
            "metadata": {
                "name": name, "namespace": namespace, "uid": "00000000-0000-4000-8000-000000000000",
                "generation": 1, "resourceVersion": "1",
            },
            "spec": spec,
        });
        Self {
            tier: serde_json::from_value(tier).unwrap(),
            server: K::Server::default(),
            observed: Observed {
                entropy: Entropy::new([7; 32]),
                ..Observed::default()
            },
            claims: Vec::new(),
            images: Images::default(),
            now: "2026-11-22T12:00:00Z".parse().unwrap(),
            writes: 0,
        }
    }

    pub(crate) fn reconciler(&self) -> Reconciler<'_, K> {
        let settings = Settings {
            cluster_domain: "cluster.local".to_owned(),
            images: self.images.clone(),
        };
        Reconciler::new(&self.tier, &settings)
    }

    /// The plan of the next pass. Nothing is executed.
    pub(crate) fn plan(&self) -> Plan<K::Status> {
        let (reconciler, metadata) = (self.reconciler(), self.tier.meta());
        let owner = Owner {
            kind: K::KIND,
            name: metadata.name.as_ref().unwrap(),
            namespace: metadata.namespace.as_ref().unwrap(),
            uid: metadata.uid.as_ref().unwrap(),
        };
        let (mut observed, read) = (self.observed.clone(), reconciler.unwatched(&self.observed));
        for child in &self.observed.children {
            if let Object::Secret(secret) = child {
                observed.secrets.push(*secret.clone());
            }
        }
        for claim in self.claims.clone() {
            let claim = Object::from_value(Kind::PersistentVolumeClaim, claim).unwrap();
            if read.contains(&claim.name()) {
                observed.add(claim, &owner);
            }
        }
        let plan = reconciler.plan(&observed, self.now);
        if let Some(cause) = plan.status.cause() {
            crate::fixes::assert_is_executable(cause);
        }
        plan
    }

    /// Makes one pass and executes its plan.
    pub(crate) fn pass(&mut self) -> Plan<K::Status> {
        let plan = self.plan();
        for write in plan.writes.clone() {
            self.write(write);
        }
        for action in plan.actions.clone() {
            K::execute(&mut self.server, action);
        }
        *self.tier.status_mut() = Some(plan.status.clone());
        self.poll();
        plan
    }

    /// A StatefulSet replaces its pod at once. A write to a claim is left to the test.
    fn write(&mut self, write: Write) {
        self.writes += 1;
        if let Write::Delete { name, .. } = &write {
            return self.observed.children.retain(|it| it.name() != *name);
        }
        if write.target().kind == Kind::PersistentVolumeClaim {
            return;
        }
        let has_pods = !self.observed.pods.is_empty();
        if let Object::StatefulSet(set) = store(&mut self.observed.children, write, self.writes) {
            set.status = serde_json::from_value(status_of_set(has_pods)).unwrap();
        }
    }

    /// Only the claims and the objects without an owner reference stay.
    pub(crate) fn delete_and_apply_again(&mut self) {
        *self.tier.status_mut() = None;
        self.observed.pods.clear();
        self.observed.snapshots = Snapshots::default();
        let children = &mut self.observed.children;
        children.retain(|child| child.metadata().owner_references.is_none());
    }

    /// Gives each StatefulSet a scheduled pod that has been ready for an hour.
    pub(crate) fn run_pods(&mut self) {
        let condition = |kind: &str| json!({"type": kind, "status": "True", "lastTransitionTime": "2026-11-22T11:00:00Z"});
        self.set_pods(&json!({"conditions": [condition("PodScheduled"), condition("Ready")]}));
        self.poll();
    }

    /// Gives each StatefulSet a pod with this status.
    pub(crate) fn set_pods(&mut self, status: &Value) {
        let mut conditions = status["conditions"].as_array().into_iter().flatten();
        let is_ready = conditions.any(|it| it["type"] == "Ready" && it["status"] == "True");
        for object in &mut self.observed.children {
            if let Object::StatefulSet(set) = object {
                set.status = serde_json::from_value(status_of_set(is_ready)).unwrap();
            }
        }
        let pod = |set: String| -> Pod {
            let name = format!("{set}-0");
            let labels = json!({(orlop_plan::labels::POD_NAME): name});
            let pod = json!({"metadata": {"name": name, "labels": labels}, "status": status});
            serde_json::from_value(pod).unwrap()
        };
        self.observed.pods = self.stateful_sets().into_iter().map(pod).collect();
    }

    pub(crate) fn poll(&mut self) {
        if !self.observed.pods.is_empty() {
            K::poll(&self.server, &mut self.observed.snapshots, self.now);
        }
    }

    /// Reason and message of the condition `Ready` that the last pass has written.
    pub(crate) fn ready(&self) -> (Reason, String) {
        let status = self.tier.status().unwrap();
        let ready = status.condition(ConditionType::Ready).unwrap();
        let reason = Reason::parse(&ready.reason).unwrap();
        assert_eq!(ready.status == "True", reason == Reason::Available);
        (reason, ready.message.clone())
    }

    /// The same after the next pass.
    pub(crate) fn next_ready(&self) -> (Reason, String) {
        let mut next = self.clone();
        next.pass();
        next.ready()
    }

    pub(crate) fn stateful_sets(&self) -> Vec<String> {
        let names = self.observed.children.iter().map(Object::name);
        let sets = names.filter(|name| name.kind == Kind::StatefulSet);
        let mut names: Vec<_> = sets.map(|name| name.name).collect();
        names.sort();
        names
    }

    pub(crate) fn child(&self, kind: Kind, name: &str) -> Option<Value> {
        Some(self.object(kind, name)?.to_value().unwrap())
    }

    pub(crate) fn secret(&self, name: &str, key: &str) -> String {
        let Some(Object::Secret(secret)) = self.object(Kind::Secret, name) else {
            panic!("there is no Secret {name}");
        };
        String::from_utf8(secret.data.as_ref().unwrap()[key].0.clone()).unwrap()
    }

    fn object(&self, kind: Kind, name: &str) -> Option<&Object> {
        let mut children = self.observed.children.iter();
        children.find(|object| object.name() == ObjectName::new(kind, name))
    }

    /// The objects that the next pass creates, as YAML.
    pub(crate) fn rendered(&self) -> String {
        let documents = self.plan().writes.into_iter().map(|write| match write {
            Write::Create(object) => serde_saphyr::to_string(&object.to_value().unwrap()).unwrap(),
            other => panic!("{other:?} is no create"),
        });
        documents.collect::<Vec<_>>().join("---\n")
    }
}

/// A successful poll.
pub(crate) fn answer<T>(value: T, at: Timestamp) -> Snapshot<T> {
    Snapshot {
        answer: Some(Answer { at, value }),
        failure: None,
    }
}

pub(crate) fn status_of_set(is_ready: bool) -> Value {
    let ready = i32::from(is_ready);
    json!({"replicas": 1, "readyReplicas": ready, "updatedReplicas": ready, "observedGeneration": 1})
}
