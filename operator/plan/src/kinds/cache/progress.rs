//! What is polled in each mode, and the result of its state machine in a form that both modes share.

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use orlop_crds::cache_tier::CacheRole;

use super::{
    Shape, Step,
    build::CacheCredentials,
    config::{ADMIN_USER, PORT, SENTINEL_PORT, SENTINEL_USER},
    machine, replicated, sentinels,
    validate::ValidatedCache,
    workloads,
};
use crate::{
    Action, Kind, Observed, Password, ReplicatedSource, ReplicatedTask, ValkeyNode, ValkeySource,
    ValkeyTask,
    kube::pod_status,
    protocols::valkey::reading::{Node, NodeView, Replication, State},
    tier::Rendering,
};

/// Recent answers of the nodes, and the step that follows from them.
pub(super) struct Progress {
    pub(super) step: Step<Action>,
    /// By pod.
    pub(super) nodes: BTreeMap<String, NodeState>,
}

/// One node as the status shows it.
#[derive(Clone, Default)]
pub(super) struct NodeState {
    pub(super) role: Option<CacheRole>,
    pub(super) zone: Option<String>,
    pub(super) slots: Option<i32>,
    pub(super) epoch: Option<i64>,
    pub(super) ready: bool,
    pub(super) is_full: bool,
}

impl Progress {
    /// `None` without a recent reading.
    pub(super) fn of(
        cache: &ValidatedCache,
        shape: &Shape,
        observed: &Observed,
        now: Timestamp,
    ) -> Option<Self> {
        let recorded = cache.formation.as_ref();
        if cache.is_replicated() {
            let reading = observed.snapshots.replicated.as_ref()?.recent(now)?;
            let source = replicated_source(cache, observed);
            let step = with_tasks(
                replicated::step(shape, reading, recorded),
                |action, formation| {
                    let (source, shape) = (source.clone()?, shape.clone());
                    let task = ReplicatedTask {
                        source,
                        shape,
                        formation,
                        action,
                    };
                    Some(Action::Replicated(Box::new(task)))
                },
            );
            let nodes = states(&reading.nodes, state_without_shards);
            return Some(Self { step, nodes });
        }
        let reading = observed.snapshots.valkey.as_ref()?.recent(now)?;
        let source = source(cache, observed);
        let step = with_tasks(
            machine::step(shape, reading, recorded),
            |action, formation| {
                let (source, shape) = (source.clone()?, shape.clone());
                let task = ValkeyTask {
                    source,
                    shape,
                    formation,
                    action,
                };
                Some(Action::Valkey(Box::new(task)))
            },
        );
        let nodes = states(&reading.nodes, state_in_cluster);
        Some(Self { step, nodes })
    }
}

fn with_tasks<A>(
    step: Step<A>,
    task: impl Fn(A, Option<super::Formation>) -> Option<Action>,
) -> Step<Action> {
    let Step {
        formation,
        actions,
        restart,
        may_remove,
        cause,
    } = step;
    let actions = actions
        .into_iter()
        .filter_map(|it| task(it, formation.clone()))
        .collect();
    Step {
        formation,
        actions,
        restart,
        may_remove,
        cause,
    }
}

fn states<View>(
    nodes: &BTreeMap<String, Node<View>>,
    state: fn(&View) -> NodeState,
) -> BTreeMap<String, NodeState> {
    let states = nodes.iter().map(|(pod, node)| {
        let state = match &node.state {
            State::Up(view) => state(view),
            _ => NodeState::default(),
        };
        let zone = node.zone.clone();
        (pod.clone(), NodeState { zone, ..state })
    });
    states.collect()
}

fn state_in_cluster(view: &NodeView) -> NodeState {
    match (
        view.replication,
        view.myself().filter(|it| !it.slots.is_empty()),
    ) {
        (Replication::Primary, Some(myself)) => primary(
            i32::try_from(myself.slots.len()).ok(),
            myself.epoch,
            view.is_full,
        ),
        (Replication::Primary, None) => NodeState::default(),
        (Replication::Replica { link_up, .. }, _) => replica(link_up),
    }
}

fn state_without_shards(view: &replicated::NodeView) -> NodeState {
    match view.role {
        replicated::Role::Primary => primary(None, view.epoch, view.is_full),
        replicated::Role::Connected { .. } => replica(view.is_eligible),
        replicated::Role::Disconnected { .. } => replica(false),
    }
}

fn primary(slots: Option<i32>, epoch: u64, is_full: bool) -> NodeState {
    NodeState {
        role: Some(CacheRole::Primary),
        zone: None,
        slots,
        epoch: i64::try_from(epoch).ok(),
        ready: true,
        is_full,
    }
}

fn replica(ready: bool) -> NodeState {
    NodeState {
        role: Some(CacheRole::Replica),
        ready,
        ..NodeState::default()
    }
}

/// `None` until the credentials are stored: before that, each pass generates others.
pub(super) fn source(cache: &ValidatedCache, observed: &Observed) -> Option<ValkeySource> {
    observed.get(Kind::Secret, &cache.tier.auth_secret())?;
    let credentials = CacheCredentials::of(cache, observed);
    let nodes = workloads::pods(cache, observed).into_iter();
    Some(ValkeySource {
        nodes: nodes
            .map(|name| server(observed.pod(&name), name.clone(), observed))
            .collect(),
        port: PORT,
        has_move_log: Rendering::of_tier(observed) != Some(Rendering::V1),
        user: ADMIN_USER.to_owned(),
        password: Password::new(credentials.passwords().admin.to_owned()),
    })
}

pub(super) fn replicated_source(
    cache: &ValidatedCache,
    observed: &Observed,
) -> Option<ReplicatedSource> {
    let nodes = source(cache, observed)?;
    let pods = sentinels::pods(observed)
        .filter_map(|pod| Some(server(Some(pod), pod.metadata.name.clone()?, observed)));
    let mut pods: Vec<_> = pods.collect();
    pods.sort();
    let password = CacheCredentials::of(cache, observed).passwords().sentinel();
    Some(ReplicatedSource {
        sentinels: ValkeySource {
            nodes: pods,
            port: SENTINEL_PORT,
            ..nodes.clone()
        },
        nodes,
        watcher: (SENTINEL_USER.to_owned(), Password::new(password)),
    })
}

fn server(pod: Option<&Pod>, name: String, observed: &Observed) -> ValkeyNode {
    let zone = pod.and_then(|pod| observed.cluster.zone_of(pod));
    ValkeyNode {
        address: pod.and_then(pod_status::address),
        zone: zone.map(str::to_owned),
        name,
    }
}
