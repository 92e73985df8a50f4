//! Simple models of the data services. Their state is on the volumes of their pods. A broker stores
//! what is declared. All nodes of a cache agree at once, and a replica takes over only by a
//! command, since each node comes back with its data.

use std::collections::{BTreeMap, BTreeSet};

use orlop_plan::{
    Action, Kind, RabbitMqSource, RabbitMqTask, ReadFailure, ValkeyNode, ValkeySource, ValkeyTask,
    broker::{self, BrokerReading, reading::Queue},
    cache::{
        self, CacheReading,
        action::Command,
        reading::{Flag, Member, Node, NodeId, NodeView, Replication, State},
        slots::{SLOTS, Slots},
    },
};

use crate::{
    api_server::{ApiError, ApiServer, Resource},
    cluster::is_ready,
};

const CLAIMS: Resource = Resource::Of(Kind::PersistentVolumeClaim);

#[derive(Clone, Debug, Default)]
pub(crate) struct DataServices {
    /// By the UID of the volume claim.
    brokers: BTreeMap<String, BrokerReading>,
    /// By the UID of the volume claim.
    cache_nodes: BTreeMap<String, CacheNode>,
}

/// State of one node of a cache.
#[derive(Clone, Debug)]
struct CacheNode {
    id: NodeId,
    epoch: u64,
    primary: Option<NodeId>,
    slots: Slots,
    /// All nodes of its cluster, including itself.
    members: BTreeSet<NodeId>,
}

impl DataServices {
    pub(crate) fn read_broker(
        &self,
        api: &ApiServer,
        source: &RabbitMqSource,
    ) -> Result<BrokerReading, ReadFailure> {
        let volume = volume_of_broker(api, source);
        let volume = volume.ok_or_else(|| ReadFailure::Unreachable("refused".to_owned()))?;
        Ok(self.brokers.get(volume).cloned().unwrap_or_default())
    }

    pub(crate) fn read_cache(&self, api: &ApiServer, source: &ValkeySource) -> CacheReading {
        let nodes: Vec<_> = source
            .nodes
            .iter()
            .map(|node| (node, self.cache_node(api, node)))
            .collect();
        let readings = nodes.iter().map(|(node, stored)| {
            let state = match stored {
                _ if node.address.is_none() => State::Absent,
                Some(me) if is_up(api, node) => State::Up(Box::new(view(api, me, &nodes))),
                _ => State::Unreachable("connection refused".to_owned()),
            };
            let reading = Node {
                address: node.address,
                zone: node.zone.clone(),
                state,
            };
            (node.name.clone(), reading)
        });
        CacheReading {
            nodes: readings.collect(),
        }
    }

    /// State on the volume of a node. `None` if the volume does not exist yet.
    fn cache_node(&self, api: &ApiServer, node: &ValkeyNode) -> Option<CacheNode> {
        let volume = volume_of(api, &node.name)?;
        let stored = self.cache_nodes.get(volume).cloned();
        Some(stored.unwrap_or_else(|| CacheNode::new(volume)))
    }

    /// Executes a command. Like the real client, it reads a cache again and omits a command that is
    /// no longer due.
    pub(crate) fn perform(&mut self, api: &ApiServer, action: &Action) -> Result<(), ApiError> {
        match action {
            Action::Agent(task) => panic!("a database without backups gets {}", task.path),
            Action::Replicated(task) => panic!("all its caches have shards: {}", task.action),
            Action::MongoDb(task) => panic!("this model has no MongoDB: {task:?}"),
            Action::Kafka(task) => panic!("this model has no Kafka: {task:?}"),
            Action::RabbitMq(task) => {
                let RabbitMqTask { source, action } = &**task;
                let volume = volume_of_broker(api, source).ok_or(ApiError::Unclear("refused"))?;
                let broker = self.brokers.entry(volume.to_owned()).or_default();
                declare(broker, &source.vhost, action.clone());
            }
            Action::Valkey(task) => {
                let ValkeyTask {
                    source,
                    shape,
                    formation,
                    action,
                } = &**task;
                let fresh = self.read_cache(api, source);
                if !cache::is_still_due(action, shape, &fresh, formation.as_ref()) {
                    return Ok(());
                }
                for node in &source.nodes {
                    if let Some(volume) = volume_of(api, &node.name) {
                        let stored = self.cache_nodes.entry(volume.to_owned());
                        stored.or_insert_with(|| CacheNode::new(volume));
                    }
                }
                self.command(&action.node.id, &action.command);
            }
        }
        Ok(())
    }

    fn command(&mut self, id: &NodeId, command: &Command) {
        if let Command::Meet(peer) = command {
            let joined = [id, &peer.id].map(|id| self.node_mut(id).members.clone());
            let all: BTreeSet<_> = joined.into_iter().flatten().collect();
            for member in &all {
                self.node_mut(member).members.clone_from(&all);
            }
            return;
        }
        if *command == Command::Failover {
            let old = self.node_mut(id).primary.take().unwrap();
            let old = self.node_mut(&old);
            old.primary = Some(id.clone());
            let (slots, epoch) = (std::mem::take(&mut old.slots), old.epoch + 1);
            let node = self.node_mut(id);
            (node.slots, node.epoch) = (slots, epoch);
            return;
        }
        let node = self.node_mut(id);
        match command {
            Command::SetConfigEpoch(epoch) => node.epoch = *epoch,
            Command::AddSlots(slots) => node.slots = slots.clone(),
            Command::Replicate(primary) => node.primary = Some(primary.clone()),
            Command::Forget(lost) => {
                node.members.remove(lost);
            }
            other => unreachable!("this model has no lost nodes and one size: {other:?}"),
        }
    }

    fn node_mut(&mut self, id: &NodeId) -> &mut CacheNode {
        let mut nodes = self.cache_nodes.values_mut();
        nodes.find(|node| node.id == *id).unwrap()
    }
}

impl CacheNode {
    /// A node with an empty volume.
    fn new(volume: &str) -> Self {
        let number: u64 = volume.trim_start_matches("uid-").parse().unwrap();
        let id = NodeId::parse(&format!("{number:040x}")).unwrap();
        Self {
            members: BTreeSet::from([id.clone()]),
            id,
            epoch: 0,
            primary: None,
            slots: Slots::default(),
        }
    }
}

/// UID of the claim of a pod that belongs to a StatefulSet.
fn volume_of<'a>(api: &'a ApiServer, pod: &str) -> Option<&'a str> {
    let claim = api.get(CLAIMS, &format!("data-{pod}"))?;
    Some(claim.body.uid())
}

/// `None` if the broker does not run. Its pod has the name of the Service with the suffix `-0`.
fn volume_of_broker<'a>(api: &'a ApiServer, source: &RabbitMqSource) -> Option<&'a str> {
    let service = source.host.split('.').next()?;
    let pod = format!("{service}-0");
    let runs = is_ready(&api.get(Resource::Pod, &pod)?.body);
    volume_of(api, &pod).filter(|_| runs)
}

/// Whether the node answers at its address.
fn is_up(api: &ApiServer, node: &ValkeyNode) -> bool {
    let pod = api.get(Resource::Pod, &node.name);
    pod.is_some_and(|pod| {
        let status = pod.body.pod().and_then(|pod| pod.status.as_ref());
        let address = status.and_then(|status| status.pod_ip.as_ref()?.parse().ok());
        is_ready(&pod.body) && address == node.address
    })
}

/// The cluster as one of its nodes reports it.
fn view(api: &ApiServer, me: &CacheNode, nodes: &[(&ValkeyNode, Option<CacheNode>)]) -> NodeView {
    let known = nodes.iter().filter_map(|(node, stored)| {
        let stored = stored.as_ref()?;
        me.members.contains(&stored.id).then_some((*node, stored))
    });
    let members: BTreeMap<_, _> = known
        .map(|(node, stored)| {
            let is_me = stored.id == me.id;
            let member = Member {
                address: node.address,
                flags: is_me.then_some(Flag::Myself).into_iter().collect(),
                primary: stored.primary.clone(),
                epoch: stored.epoch,
                connected: is_up(api, node),
                slots: stored.slots.clone(),
            };
            (stored.id.clone(), member)
        })
        .collect();
    let owned: u32 = members.values().map(|member| member.slots.len()).sum();
    NodeView {
        id: me.id.clone(),
        version: "9.1.0".to_owned(),
        serves: owned == u32::from(SLOTS),
        stray_keys: 0,
        writes_fail: false,
        is_full: false,
        moves: cache::moves::Moves::default(),
        fill_percent: None,
        replication: match &me.primary {
            None => Replication::Primary,
            Some(primary) => Replication::Replica {
                link_up: members.get(primary).is_some_and(|it| it.connected),
                outdated_keys: None,
            },
        },
        members,
    }
}

fn declare(broker: &mut BrokerReading, vhost: &str, action: broker::Action) {
    match action {
        broker::Action::PutVhost => {
            broker.vhosts.insert(vhost.to_owned());
            broker.has_quorum_default = true;
        }
        broker::Action::PutUser { name, user } => {
            broker.users.insert(name, user);
        }
        broker::Action::PutPermission { user, permission } => {
            broker.permissions.insert(user, permission);
        }
        broker::Action::PutPolicy { name, policy } => {
            broker.policies.insert(name, policy);
        }
        broker::Action::DeletePolicy { name } => {
            broker.policies.remove(&name);
        }
        broker::Action::DeclareQueue { name } => {
            let queue = Queue {
                kind: "quorum".to_owned(),
                durable: true,
                ..Queue::default()
            };
            broker.queues.insert(name, queue);
        }
        broker::Action::AddMember(_) | broker::Action::RemoveMember(_) => {
            panic!("a broker with one node must not {action}")
        }
    }
}
