//! One namespace in which the operator reconciles all kinds until nothing changes. The pods of a
//! Deployment are ready at once, and data services never start.

use std::{collections::BTreeMap, sync::Arc};

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use orlop_crds::{CommonStatus as _, ConditionType, Reason};
use orlop_plan::{
    Cluster, Images, Kind, Neighbour, Network, Object, ObjectName, Observed, Owner, Reconcile,
    Reconciler, Settings, Snapshots, Surroundings, Write, application_of, owners,
};
use serde_json::{Value, json};

pub(super) const NAMESPACE: &str = "coast";
/// Far more than a new application needs.
const ROUNDS_MAX: usize = 40;

#[derive(Clone, Default)]
pub(crate) struct World {
    objects: BTreeMap<ObjectName, Object>,
    /// Pods beside those of the Deployments.
    pub(super) further_pods: Vec<Pod>,
    pub(super) snapshots: Snapshots,
    /// The NetworkPolicies after each write to one of them.
    pub(super) policy_history: Vec<Vec<Value>>,
    versions: u64,
}

impl World {
    /// With the Environment `live`, which has the namespace and these settings.
    pub(crate) fn with_environment(settings: &Value) -> Self {
        let mut world = Self::default();
        world.set_environment(settings);
        world
    }

    pub(crate) fn set_environment(&mut self, settings: &Value) {
        let mut spec = settings.clone();
        spec["namespaces"] = json!([NAMESPACE]);
        self.apply(&super::environment("live", &spec));
    }

    /// Declares the AppPlatform `shop`.
    pub(crate) fn set_application(&mut self, spec: &Value) {
        self.declare("AppPlatform", "shop", spec);
    }

    pub(super) fn declare(&mut self, kind: &str, name: &str, spec: &Value) {
        let metadata = json!({"name": name, "namespace": NAMESPACE});
        self.apply(&json!({"kind": kind, "metadata": metadata, "spec": spec}));
    }

    pub(super) fn apply(&mut self, manifest: &Value) {
        let kind = Kind::parse(manifest["kind"].as_str().unwrap()).unwrap();
        self.store(&Object::from_value(kind, manifest.clone()).unwrap());
        self.settle();
    }

    /// Deletes an object with those that it owns.
    pub(super) fn delete(&mut self, kind: Kind, name: &str) {
        let uid = self
            .objects
            .remove(&ObjectName::new(kind, name))
            .unwrap()
            .metadata()
            .uid
            .clone();
        let is_owned = |it: &&Object| {
            let mut references = it.metadata().owner_references.iter().flatten();
            references.any(|it| Some(&it.uid) == uid.as_ref())
        };
        let owned: Vec<_> = self
            .objects
            .values()
            .filter(is_owned)
            .map(Object::name)
            .collect();
        for name in owned {
            self.delete(name.kind, &name.name);
        }
    }

    /// Null if it does not exist.
    pub(crate) fn get(&self, kind: Kind, name: &str) -> Value {
        let object = self.objects.get(&ObjectName::new(kind, name));
        object.map_or(Value::Null, |it| it.to_value().unwrap())
    }

    pub(crate) fn object_mut(&mut self, kind: Kind, name: &str) -> &mut Object {
        self.objects.get_mut(&ObjectName::new(kind, name)).unwrap()
    }

    pub(crate) fn names(&self, kind: Kind) -> Vec<String> {
        let names = self.objects.keys().filter(|it| it.kind == kind);
        names.map(|it| it.name.clone()).collect()
    }

    pub(super) fn all(&self, kind: Kind) -> Vec<Value> {
        self.names(kind)
            .iter()
            .map(|it| self.get(kind, it))
            .collect()
    }

    pub(super) fn condition(
        &self,
        kind: Kind,
        name: &str,
        wanted: ConditionType,
    ) -> (Reason, String) {
        let status = self.objects[&ObjectName::new(kind, name)].status().unwrap();
        let condition = status.condition(wanted).unwrap();
        (
            Reason::parse(&condition.reason).unwrap(),
            condition.message.clone(),
        )
    }

    pub(super) fn reason(&self, kind: Kind, name: &str) -> Reason {
        self.condition(kind, name, ConditionType::Ready).0
    }

    pub(crate) fn message(&self, kind: Kind, name: &str) -> String {
        self.condition(kind, name, ConditionType::Ready).1
    }

    /// One ready pod for each Deployment, and the further ones.
    pub(super) fn pods(&self) -> Vec<Pod> {
        let of_deployments = self
            .all(Kind::Deployment)
            .into_iter()
            .map(|it| pod(&it, "/spec/template"));
        of_deployments.chain(self.further_pods.clone()).collect()
    }

    pub(super) fn settle(&mut self) {
        for _ in 0..ROUNDS_MAX {
            let before = self.versions;
            let own = self.objects.keys().filter(|it| it.kind.is_own());
            for name in own.cloned().collect::<Vec<_>>() {
                macro_rules! pass {
                    ($($kind:ident),*) => {
                        match self.objects.get(&name).cloned() {
                            $(Some(Object::$kind(it)) => self.pass(&name, *it),)*
                            _ => (),
                        }
                    };
                }
                orlop_crds::for_each_kind!(pass);
            }
            if self.versions == before {
                return;
            }
        }
        panic!("the objects still change after {ROUNDS_MAX} rounds");
    }

    fn pass<K: Reconcile + Clone + Into<Object>>(&mut self, name: &ObjectName, mut object: K) {
        let settings = Settings {
            cluster_domain: "cluster.local".to_owned(),
            images: Images::of("orlop.dev", "1"),
        };
        let reconciler = Reconciler::new(&object, &settings);
        let observed = self.observe(name, &object, &reconciler);
        let plan = reconciler.plan(&observed, Timestamp::UNIX_EPOCH);
        for write in plan.writes {
            let target = write.target();
            match write {
                Write::Create(it) | Write::Update { object: it, .. } => self.store(&it),
                Write::Delete { .. } => self.delete(target.kind, &target.name),
            }
            if target.kind == Kind::NetworkPolicy {
                self.policy_history.push(self.all(Kind::NetworkPolicy));
            }
        }
        if object.status() != Some(&plan.status) {
            assert_eq!(plan.status.observed_generation(), object.meta().generation);
            *object.status_mut() = Some(plan.status);
            self.versions += 1;
            self.objects.insert(name.clone(), object.into());
        }
    }

    fn observe<K: Reconcile>(
        &self,
        name: &ObjectName,
        object: &K,
        reconciler: &Reconciler<'_, K>,
    ) -> Observed {
        let owner = Owner {
            kind: name.kind.as_str(),
            name: &name.name,
            namespace: name.namespace(NAMESPACE),
            uid: object.meta().uid.as_deref().unwrap(),
        };
        let is_watched = |kind| !matches!(kind, Kind::Secret | Kind::PersistentVolumeClaim);
        let children = self
            .objects
            .values()
            .filter(|it| K::CHILDREN.contains(&it.kind()) && is_watched(it.kind()));
        let mut observed = Observed::of_owner(children.cloned(), &owner);
        observed.pods = self.pods();
        observed
            .pods
            .retain(|it| owners::names(&it.metadata).any(|it| it == *name));
        let quotas = self.all(Kind::ResourceQuota).into_iter();
        observed.quotas = quotas
            .map(|it| serde_json::from_value(it).unwrap())
            .collect();
        observed.cluster = cluster();
        observed.snapshots = self.snapshots.clone();
        if owner.namespace == NAMESPACE {
            observed.surroundings =
                self.surroundings(application_of(name.kind, object.meta()).as_ref());
        }
        // As in the operator, an application gets only the pods that it asks for.
        if name.kind == Kind::AppPlatform
            && let Some(wanted) = orlop_plan::pod_owners(&name.name, &observed)
        {
            let pods = &mut observed.surroundings.pods;
            pods.retain(|pod| owners::names(&pod.metadata).any(|owner| wanted.contains(&owner)));
        }
        for name in reconciler
            .references()
            .iter()
            .chain(&reconciler.unwatched(&observed))
        {
            if let Some(object) = self.objects.get(name) {
                observed.add(object.clone(), &owner);
            }
        }
        observed
    }

    fn surroundings(&self, application: Option<&String>) -> Surroundings {
        let mut surroundings = Surroundings::default();
        for (name, object) in &self.objects {
            match object.clone() {
                Object::EnvironmentNamespace(it) if name.name == NAMESPACE => {
                    surroundings.environment = Some(it.into());
                }
                Object::AppPlatform(it) if Some(&name.name) == application => {
                    surroundings.application = Some(it.into());
                }
                Object::Deployment(it) => surroundings.deployments.push(it.into()),
                _ => (),
            }
            if name.kind.is_own() {
                surroundings.neighbours.push(Neighbour::new(
                    name.kind,
                    object.metadata(),
                    object.status(),
                ));
            }
        }
        surroundings.pods = self.pods().into_iter().map(Arc::new).collect();
        surroundings
    }

    /// Keeps the identity and the status, as the API server does.
    fn store(&mut self, object: &Object) {
        let (name, mut value) = (object.name(), object.to_value().unwrap());
        let live = self.get(name.kind, &name.name);
        self.versions += 1;
        let generation = live["metadata"]["generation"].as_i64().unwrap_or(0)
            + i64::from(live["spec"] != value["spec"]);
        let uid = live["metadata"]["uid"]
            .as_str()
            .map_or(format!("uid-{}", self.versions), str::to_owned);
        value["metadata"]["uid"] = uid.into();
        value["metadata"]["generation"] = generation.into();
        value["metadata"]["creationTimestamp"] = json!(Timestamp::UNIX_EPOCH);
        if name.kind == Kind::Deployment {
            let replicas = value["spec"]["replicas"].clone();
            value["status"] = json!({
                "observedGeneration": generation, "replicas": replicas, "readyReplicas": replicas,
                "availableReplicas": replicas, "updatedReplicas": replicas,
                "conditions": [{"type": "Progressing", "status": "True", "reason": "NewReplicaSetAvailable"}],
            });
        } else if value["status"].is_null() && !live["status"].is_null() {
            value["status"] = live["status"].clone();
        }
        self.objects
            .insert(name.clone(), Object::from_value(name.kind, value).unwrap());
    }
}

/// A ready pod from the template at this pointer.
pub(super) fn pod(workload: &Value, pointer: &str) -> Pod {
    let template = workload.pointer(pointer).unwrap();
    let metadata =
        json!({"name": workload["metadata"]["name"], "labels": template["metadata"]["labels"]});
    let status = json!({"phase": "Running", "podIP": "192.0.2.1", "conditions": [{"type": "Ready", "status": "True"}]});
    serde_json::from_value(json!({"metadata": metadata, "status": status})).unwrap()
}

fn cluster() -> Cluster {
    Cluster {
        network: Network {
            operator_namespace: "orlop-system".to_owned(),
            monitoring_namespaces: vec!["monitoring".to_owned()],
            api_server_ports: vec![443, 6443],
            api_server_ranges: Vec::new(),
            wait_image: Some("orlop.dev/orlop-edge:1".to_owned()),
        },
        ..Cluster::default()
    }
}
