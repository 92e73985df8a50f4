//! Objects that a released operator has stored, and passes of the current operator over them.
//! `record.sh` in `tests/fixtures/released` describes the recordings.

use std::{collections::BTreeMap, fs, sync::Arc};

use jiff::Timestamp;
use k8s_openapi::{
    api::{core::v1::Pod, discovery::v1::EndpointSlice},
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use orlop_contract::postgres::NodeStatus;
use orlop_plan::{
    Action, AgentsReading, AgentsSource, Answer, Cluster, DatabaseNames, Entropy, Images,
    KafkaReading, Kind, Neighbour, Network, Object, ObjectName, Observed, Owner, Plan,
    RabbitMqTask, Reconcile, Reconciler, Settings, Snapshot, Snapshots, Sources, Surroundings,
    ValkeyNode, Write, application_of,
    broker::{
        BrokerReading, QueueStatistics,
        reading::{Queue, User},
    },
    cache::{
        CacheReading,
        reading::{Node, NodeView, State},
    },
    owners,
};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::{broker::execute, merge};

/// The nodes of a cache are updated one by one, and a decision is recorded before it is executed.
const ROUNDS_MAX: usize = 20;

/// A namespace after an upgrade of the operator. Its writes are executed immediately, and the
/// controllers of Kubernetes do nothing.
#[derive(Clone, Default)]
pub(crate) struct ReleasedCluster {
    pub(crate) objects: BTreeMap<ObjectName, Object>,
    pub(crate) cluster: Cluster,
    pub(crate) pods: Vec<Pod>,
    endpoint_slices: Vec<EndpointSlice>,
    /// By name of the BrokerTier.
    brokers: BTreeMap<String, BrokerReading>,
    /// By name of the pod.
    cache_nodes: BTreeMap<String, NodeView>,
    /// What the agents of databases and of Kafka have answered, by name of their pod or Service.
    answers: BTreeMap<String, Value>,
}

impl ReleasedCluster {
    /// `recording` is `COMMIT/NAMESPACE`.
    pub(crate) fn read(recording: &str) -> Self {
        let path = format!("tests/fixtures/released/{recording}.jsonl");
        let mut cluster = Self::default();
        // The settings of the chart in the local cluster.
        cluster.cluster.network = Network {
            operator_namespace: "orlop-system".to_owned(),
            monitoring_namespaces: vec!["monitoring".to_owned()],
            api_server_ports: vec![443, 6443],
            api_server_ranges: Vec::new(),
            wait_image: Some(settings().images.edge),
        };
        for line in fs::read_to_string(path).unwrap().lines() {
            cluster.add(serde_json::from_str(line).unwrap());
        }
        cluster
    }

    fn add(&mut self, recorded: Value) {
        match text(&recorded, "kind").as_str() {
            "Pod" => self.pods.push(parse(recorded)),
            "EndpointSlice" => self.endpoint_slices.push(parse(recorded)),
            "Definitions" => {
                let reading = broker_reading(&recorded);
                self.brokers.insert(text(&recorded, "name"), reading);
            }
            "ClusterNode" => {
                let info = text(&recorded, "info");
                let view = NodeView::parse(&text(&recorded, "nodes"), &info, &info, 0).unwrap();
                self.cache_nodes.insert(text(&recorded, "name"), view);
            }
            "Answer" => {
                self.answers
                    .insert(text(&recorded, "name"), recorded["answer"].clone());
            }
            kind => {
                let object = Object::from_value(Kind::parse(kind).unwrap(), recorded).unwrap();
                self.objects.insert(object.name(), object);
            }
        }
    }

    /// Changes all objects of a kind.
    pub(crate) fn edit(&mut self, kind: Kind, change: impl Fn(&mut Value)) {
        let objects = self.objects.values_mut();
        for object in objects.filter(|object| object.kind() == kind) {
            let mut value = object.to_value().unwrap();
            change(&mut value);
            *object = Object::from_value(kind, value).unwrap();
        }
    }

    /// Makes passes of a newer operator over all objects until nothing changes.
    pub(crate) fn reconcile(&mut self) {
        for _ in 0..ROUNDS_MAX {
            let mut has_changed = false;
            for name in self.objects.keys().cloned().collect::<Vec<_>>() {
                has_changed |= match self.objects.get(&name).cloned() {
                    Some(Object::AppPlatform(object)) => self.pass(*object),
                    Some(Object::AppService(object)) => self.pass(*object),
                    Some(Object::Backup(object)) => self.pass(*object),
                    Some(Object::BrokerTier(object)) => self.pass(*object),
                    Some(Object::CacheTier(object)) => self.pass(*object),
                    Some(Object::DatabaseTier(object)) => self.pass(*object),
                    Some(Object::Environment(object)) => self.pass(*object),
                    Some(Object::EnvironmentNamespace(object)) => self.pass(*object),
                    Some(Object::Restore(object)) => self.pass(*object),
                    Some(Object::WorkerPool(object)) => self.pass(*object),
                    _ => false,
                };
            }
            if !has_changed {
                return;
            }
        }
        panic!("there are still changes after {ROUNDS_MAX} passes over each object");
    }

    /// Returns whether the pass has changed anything.
    fn pass<K>(&mut self, mut object: K) -> bool
    where
        K: Reconcile,
        Object: From<K>,
    {
        let Plan {
            writes,
            actions,
            status,
            ..
        } = self.plan(&object);
        let has_new_status = object.status() != Some(&status);
        let has_changed = has_new_status || !writes.is_empty() || !actions.is_empty();
        for write in writes {
            self.write(write);
        }
        for action in actions {
            self.perform(action);
        }
        if has_new_status {
            *object.status_mut() = Some(status);
            let object = Object::from(object);
            self.objects.insert(object.name(), object);
        }
        has_changed
    }

    fn plan<K: Reconcile>(&self, object: &K) -> Plan<K::Status> {
        let reconciler = Reconciler::new(object, &settings());
        reconciler.plan(&self.observe(object, &reconciler), now())
    }

    /// Reads what the controller reads.
    fn observe<K: Reconcile>(&self, object: &K, reconciler: &Reconciler<'_, K>) -> Observed {
        let metadata = object.meta();
        let owner = Owner {
            kind: Kind::parse(&K::kind(&())).unwrap().as_str(),
            name: metadata.name.as_deref().unwrap(),
            namespace: metadata.namespace.as_deref().unwrap_or_default(),
            uid: metadata.uid.as_deref().unwrap(),
        };
        let is_owned = |metadata: &ObjectMeta| owners::uids(metadata).any(|uid| uid == owner.uid);
        let children = self.objects.values().filter(|child| {
            let is_watched = !matches!(child.kind(), Kind::PersistentVolumeClaim | Kind::Secret);
            is_watched && K::CHILDREN.contains(&child.kind()) && is_owned(child.metadata())
        });
        let target = ObjectName::new(Kind::parse(owner.kind).unwrap(), owner.name);
        let restores = self.objects.values().filter_map(|found| match found {
            Object::Restore(restore) if restore.target().as_ref() == Some(&target) => {
                Some(*restore.clone())
            }
            _ => None,
        });
        let quotas = self.objects.values().filter_map(|found| match found {
            Object::ResourceQuota(quota) => Some(*quota.clone()),
            _ => None,
        });
        let pods = self.pods.iter().filter(|pod| is_owned(&pod.metadata));
        let endpoint_slices = self.endpoint_slices.iter();
        let endpoint_slices = endpoint_slices.filter(|slice| is_owned(&slice.metadata));
        let mut observed = Observed {
            pods: pods.cloned().collect(),
            endpoint_slices: endpoint_slices.cloned().collect(),
            restores: restores.collect(),
            quotas: quotas.collect(),
            surroundings: self.surroundings(application_of(target.kind, metadata).as_deref()),
            cluster: self.cluster.clone(),
            entropy: Entropy::new([7; 32]),
            ..Observed::of_owner(children.cloned(), &owner)
        };
        let read = |name: ObjectName| self.objects.get(&name).cloned();
        for object in reconciler.references().into_iter().filter_map(read) {
            observed.add(object, &owner);
        }
        let mut unwatched = reconciler.unwatched(&observed);
        unwatched.extend(reconciler.recorded_secrets());
        for object in unwatched.into_iter().filter_map(read) {
            observed.add(object, &owner);
        }
        observed.snapshots = self.snapshots(owner.name, reconciler.needs(&observed).sources);
        observed
    }

    fn surroundings(&self, application: Option<&str>) -> Surroundings {
        let mut surroundings = Surroundings {
            pods: self.pods.iter().cloned().map(Arc::new).collect(),
            ..Surroundings::default()
        };
        for (name, object) in &self.objects {
            match object.clone() {
                Object::Environment(_) => continue,
                Object::EnvironmentNamespace(settings) => {
                    surroundings.environment = Some(settings.into());
                }
                Object::AppPlatform(own) if Some(&*name.name) == application => {
                    surroundings.application = Some(own.into());
                }
                Object::Deployment(deployment) => surroundings.deployments.push(deployment.into()),
                _ => (),
            }
            if name.kind.is_own() && name.kind != Kind::EnvironmentNamespace {
                surroundings.neighbours.push(Neighbour::new(
                    name.kind,
                    object.metadata(),
                    object.status(),
                ));
            }
        }
        surroundings
    }

    /// The answers of the data services of the object `name`. Workers, MongoDB and caches without
    /// shards have not been polled yet.
    fn snapshots(&self, name: &str, sources: Sources) -> Snapshots {
        let answer = |host: &str| self.answers[tier_of(host)].clone();
        let database = |source: AgentsSource| {
            let state = |(node, _)| {
                // A node of an older recording has none, because it gets its agent only now.
                let status = self.answers.get(&DatabaseNames(name).pod(node))?;
                Some((node, parse::<NodeStatus>(status.clone()).state))
            };
            AgentsReading {
                nodes: source.nodes.into_iter().filter_map(state).collect(),
                store: source.store.map(|host| parse(answer(&host))),
                ..AgentsReading::default()
            }
        };
        // The agents of a Kafka were asked for the broker, and not for a pool.
        let kafka = sources
            .kafka
            .filter(|source| source.request.group.is_none());
        let broker = |host: &str| self.brokers[tier_of(host)].clone();
        let cache = |nodes: Vec<ValkeyNode>| CacheReading {
            nodes: nodes
                .into_iter()
                .map(|node| self.cache_node(node))
                .collect(),
        };
        Snapshots {
            rabbitmq: sources
                .rabbitmq
                .map(|source| answered(broker(&source.host))),
            valkey: sources.valkey.map(|source| answered(cache(source.nodes))),
            agents: sources.agents.map(|source| answered(database(source))),
            kafka: kafka.map(|source| {
                answered(KafkaReading::after(
                    None,
                    parse(answer(&source.host)),
                    now(),
                ))
            }),
            ..Snapshots::default()
        }
    }

    fn cache_node(&self, node: ValkeyNode) -> (String, Node) {
        let ValkeyNode {
            name,
            address,
            zone,
        } = node;
        let state = State::Up(Box::new(self.cache_nodes[&name].clone()));
        let node = Node {
            address,
            zone,
            state,
        };
        (name, node)
    }

    fn write(&mut self, write: Write) {
        let name = write.target();
        let (Write::Create(desired)
        | Write::Update {
            object: desired, ..
        }) = write
        else {
            self.objects.remove(&name);
            return;
        };
        let mut object = match self.objects.get(&name) {
            Some(live) => applied(live, &desired),
            None => desired,
        };
        let uid = &mut object.metadata_mut().uid;
        uid.get_or_insert_with(|| format!("uid of {name}"));
        self.objects.insert(name, object);
    }

    fn perform(&mut self, action: Action) {
        match action {
            Action::RabbitMq(task) => {
                let RabbitMqTask { source, action } = *task;
                let reading = self.brokers.get_mut(tier_of(&source.host)).unwrap();
                execute(reading, action);
            }
            Action::MongoDb(task) => panic!("a MongoDB gets the command {:?}", task.command),
            Action::Kafka(task) => panic!("a Kafka gets the command {:?}", task.declare),
            Action::Replicated(task) => {
                panic!("a cache without shards gets the command {}", task.action)
            }
            Action::Agent(task) => panic!("a database gets the command {}", task.path),
            Action::Valkey(task) => panic!("a complete cache gets the command {:?}", task.action),
        }
    }
}

fn settings() -> Settings {
    Settings {
        cluster_domain: "cluster.local".to_owned(),
        images: Images::of("orlop.dev", "newer"),
    }
}

fn now() -> Timestamp {
    "2027-01-01T00:00:00Z".parse().unwrap()
}

fn answered<T>(value: T) -> Snapshot<T> {
    Snapshot {
        answer: Some(Answer { at: now(), value }),
        failure: None,
    }
}

/// The first label of a Service's DNS name.
fn tier_of(host: &str) -> &str {
    host.split('.').next().unwrap()
}

/// Server-side apply. It also removes the fields that only the released operator has applied.
fn applied(live: &Object, desired: &Object) -> Object {
    let mut value = live.to_value().unwrap();
    let managed = live.metadata().managed_fields.iter().flatten().next();
    let fields = managed.and_then(|managed| managed.fields_v1.as_ref());
    let last = fields.map_or(Value::Null, |fields| managed_part(&value, &fields.0));
    merge::apply(&mut value, &last, &desired.to_value().unwrap());
    // The API server adds these defaults again.
    let claims = value.pointer_mut("/spec/volumeClaimTemplates");
    for claim in claims.and_then(Value::as_array_mut).into_iter().flatten() {
        claim["spec"]["volumeMode"] = json!("Filesystem");
        claim["status"] = json!({"phase": "Pending"});
    }
    Object::from_value(live.kind(), value).unwrap()
}

/// The part of a value that managed fields name. `f:` is a field, `k:` is an item of a list with the
/// values of its keys, and an empty set contains the whole value.
fn managed_part(value: &Value, fields: &Value) -> Value {
    let fields = fields.as_object().unwrap().iter();
    let mut fields = fields.filter(|(name, _)| *name != ".").peekable();
    if fields.peek().is_none() {
        let mut whole = value.clone();
        if let Value::Object(whole) = &mut whole {
            // Default in references to fields of the pod.
            whole.remove("apiVersion");
        }
        return whole;
    }
    match value {
        Value::Object(value) => {
            let part = fields.filter_map(|(name, fields)| {
                let name = name.strip_prefix("f:")?;
                Some((name.to_owned(), managed_part(value.get(name)?, fields)))
            });
            Value::Object(part.collect())
        }
        Value::Array(items) => {
            let part = fields.map(|(name, fields)| managed_part(item(items, name), fields));
            Value::Array(part.collect())
        }
        _ => value.clone(),
    }
}

/// The item of a list that managed fields name.
fn item<'a>(items: &'a [Value], name: &str) -> &'a Value {
    let keys: Value = name.strip_prefix("k:").unwrap().parse().unwrap();
    let keys = keys.as_object().unwrap();
    let mut items = items.iter();
    let item = items.find(|item| keys.iter().all(|(key, value)| item[key] == *value));
    item.unwrap()
}

fn broker_reading(definitions: &Value) -> BrokerReading {
    let list = |field: &str| definitions[field].as_array().unwrap().iter();
    let user = |it: &Value| User {
        tags: parse(it["tags"].clone()),
        password_hash: text(it, "password_hash"),
    };
    let queue = |it: &Value| Queue {
        kind: text(it, "type"),
        durable: it["durable"] == true,
        arguments: parse(it["arguments"].clone()),
        statistics: QueueStatistics {
            ready: Some(0),
            unacknowledged: Some(0),
            ..QueueStatistics::default()
        },
    };
    let permissions = list("permissions").map(|it| (text(it, "user"), parse(it.clone())));
    let policies = list("policies").map(|it| (text(it, "name"), parse(it.clone())));
    let queues = list("queues").map(|it| (text(it, "name"), queue(it)));
    let mut reading = BrokerReading {
        vhosts: list("vhosts").map(|it| text(it, "name")).collect(),
        users: list("users")
            .map(|it| (text(it, "name"), user(it)))
            .collect(),
        permissions: permissions.collect(),
        policies: policies.collect(),
        queues: queues.collect(),
        ..BrokerReading::default()
    };
    reading.record(now());
    reading
}

fn text(value: &Value, field: &str) -> String {
    value[field].as_str().unwrap().to_owned()
}

fn parse<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}
