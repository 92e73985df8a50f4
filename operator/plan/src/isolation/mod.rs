//! Network isolation: NetworkPolicies that allow exactly the declared connections.
//!
//! 1. Each object reports in `status.flows` which connections its pods open and accept. So a kind
//!    describes only itself, and the flows are those of what runs, also while a new spec is held back.
//! 2. [`resolve`] joins the flows of a namespace: a service that uses a database gets the flows that
//!    the database has for its clients.
//! 3. `policies` turns them into NetworkPolicies: an EnvironmentNamespace for all pods of its
//!    namespace, and an AppPlatform with `isolated` for its own.
//! 4. `enforcement` tests whether the cluster enforces them.

pub(crate) mod enforcement;
pub(crate) mod flows;
mod peer;
mod policies;
pub(crate) mod revisions;

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};
use orlop_crds::{CommonStatus, ConditionType, Flow, Reason};

pub(crate) use self::peer::{Peer, Pods};
use crate::{
    ConditionUpdate, Kind, Neighbour, Object, ObjectName, Observed, Owner, Readiness, Report,
    kube::{labels, metadata::label, owners, pod_status},
};

/// Interval of the passes of an object that writes policies. The pods of its neighbours do not wake it.
const INTERVAL: SignedDuration = SignedDuration::from_secs(15);

/// The pods that one object isolates.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Scope<'a> {
    Namespace,
    Application(&'a str),
}

/// The isolation in one pass.
pub(crate) struct Isolation {
    /// In the order in which they are written.
    pub(crate) policies: Vec<Object>,
    /// For the field `isolationUntested`. The condition is true then, but is no result that could stay.
    pub(crate) is_untested: bool,
    condition: ConditionUpdate,
}

impl Isolation {
    /// `neighbours`: all objects of Orlop in the namespace. `recorded`: the status, unless it is untested.
    pub(crate) fn new(
        (owner, scope): (&Owner<'_>, Scope<'_>),
        neighbours: &[Neighbour],
        recorded: Option<&impl CommonStatus>,
        observed: &Observed,
    ) -> Self {
        let is_new = policies::existing(observed).next().is_none();
        if is_new && let Some(name) = without_flows(scope, neighbours, observed) {
            let message = format!("the isolation begins when {name} has reported its flows");
            return Self {
                policies: Vec::new(),
                is_untested: false,
                condition: condition(Reason::DependencyNotReady, message),
            };
        }
        let mut flows = resolve(neighbours);
        flows.extend(of_ending_pods(neighbours, &flows, observed));
        let is_isolated = |pods: &Pods| scope.contains(&pods.owner, neighbours);
        let network = &observed.cluster.network;
        let tested = enforcement::condition(scope, recorded, observed);
        Self {
            policies: policies::objects((owner, scope), &flows, is_isolated, network),
            is_untested: tested.is_none(),
            condition: tested
                .unwrap_or_else(|| condition(Reason::Available, enforcement::UNTESTED)),
        }
    }

    /// Adds the condition `Isolated` to the report of the object that writes the policies.
    pub(crate) fn report<S>(self, mut report: Report<S>, now: Timestamp) -> Report<S> {
        report.readiness = report
            .readiness
            .map(|it| remarked(it, Some(&self.condition)));
        report.conditions.push(self.condition);
        let next = now.checked_add(INTERVAL).ok();
        report.wake_at = report.wake_at.into_iter().chain(next).min();
        report
    }
}

/// Adds a problem of the isolation to the message of `Ready`, which is all that most tools show.
pub(crate) fn remarked(readiness: Readiness, isolated: Option<&ConditionUpdate>) -> Readiness {
    match isolated.filter(|it| !it.status && it.reason != Reason::Progressing) {
        Some(it) => readiness.with_remark(&format!("; it is not isolated: {}", it.message)),
        None => readiness,
    }
}

impl Scope<'_> {
    fn contains(self, object: &ObjectName, neighbours: &[Neighbour]) -> bool {
        let Self::Application(application) = self else {
            return true;
        };
        let mut neighbours = neighbours.iter();
        neighbours.any(|it| it.name == *object && it.application.as_deref() == Some(application))
    }
}

/// The allowed connections between these objects and with others. Each flow has ports, and none is
/// from `clients`. A flow to an object that does not exist is left out.
#[must_use]
pub fn resolve(neighbours: &[Neighbour]) -> BTreeSet<Flow> {
    let clients = Peer::Clients.to_string();
    let mut by_name = BTreeMap::new();
    for neighbour in neighbours {
        by_name.insert(neighbour.name.to_string(), neighbour);
        // `egress` names a component by its application, and does not know its kind.
        let component = neighbour.application.as_ref().and_then(|application| {
            let component = neighbour
                .name
                .name
                .strip_prefix(&format!("{application}-"))?;
            Some(Pods::of(Kind::AppPlatform, application).part(component))
        });
        by_name.extend(component.map(|pods| (pods.to_string(), neighbour)));
    }
    let mut resolved = BTreeSet::new();
    let all = neighbours.iter().flat_map(|it| &it.flows);
    for flow in all.filter(|it| it.from != clients) {
        if flow.ports.is_some() {
            resolved.insert(flow.clone());
            continue;
        }
        let offered = by_name.get(&flow.to).into_iter().flat_map(|it| &it.flows);
        resolved.extend(offered.filter(|it| it.from == clients).map(|offer| Flow {
            from: flow.from.clone(),
            ..offer.clone()
        }));
    }
    resolved
}

/// The owners of all pods on which the isolation of an application depends: its own components, and those
/// from which its policies allow a flow. So its pass does not read the pods of all applications in a large
/// namespace. `None` if it needs all pods, because the tasks of a deleted broker may still run.
#[must_use]
pub fn pod_owners(application: &str, observed: &Observed) -> Option<BTreeSet<ObjectName>> {
    let neighbours = &observed.surroundings.neighbours;
    let is_own = |neighbour: &&Neighbour| neighbour.application.as_deref() == Some(application);
    let own = neighbours.iter().filter(is_own);
    let mut owners: BTreeSet<_> = own.map(|neighbour| neighbour.name.clone()).collect();
    for flow in noted_flows(observed) {
        let Some(Peer::Pods(pods)) = Peer::parse(&flow.from) else {
            continue;
        };
        let is_owner = |neighbour: &Neighbour| neighbour.name == pods.owner;
        if pods.are_tasks() && !neighbours.iter().any(is_owner) {
            return None;
        }
        owners.insert(pods.owner);
    }
    Some(owners)
}

/// The flows for which the existing policies were written.
fn noted_flows(observed: &Observed) -> impl Iterator<Item = Flow> {
    let noted = policies::existing(observed).filter_map(|policy| flows::noted(&policy.metadata));
    noted.flatten()
}

/// An object whose pods run, but whose status has no flows. It has had no pass since the upgrade of
/// the operator, or its spec is invalid since then. Policies would cut all its connections.
fn without_flows(
    scope: Scope<'_>,
    neighbours: &[Neighbour],
    observed: &Observed,
) -> Option<ObjectName> {
    let pods = observed.surroundings.pods.iter();
    // A job that uses nothing has no flows.
    let running = pods
        .filter(|pod| pod_status::is_ready(pod) && label(&pod.metadata, labels::JOB_UID).is_none());
    let mut owners = running.flat_map(|pod| owners::names(&pod.metadata));
    owners.find(|owner| {
        let mut silent = neighbours.iter().filter(|it| it.flows.is_empty());
        silent.any(|it| it.name == *owner) && scope.contains(owner, neighbours)
    })
}

/// The flows that the policies still have for pods that no status describes any more: those of a
/// deleted object, of a removed edge, and of a job's run with an earlier spec. They finish their work.
fn of_ending_pods(
    neighbours: &[Neighbour],
    present: &BTreeSet<Flow>,
    observed: &Observed,
) -> Vec<Flow> {
    let is_ending = |flow: &Flow| {
        let Some(Peer::Pods(pods)) = Peer::parse(&flow.from) else {
            return false;
        };
        let is_described = match pods.owner.kind {
            Kind::AppPlatform => present.iter().any(|it| it.from == flow.from),
            _ => neighbours.iter().any(|it| it.name == pods.owner),
        };
        let mut all = observed.surroundings.pods.iter();
        !is_described && all.any(|pod| !pod_status::has_ended(pod) && pods.contains(pod))
    };
    noted_flows(observed).filter(is_ending).collect()
}

fn condition(reason: Reason, message: impl Into<String>) -> ConditionUpdate {
    ConditionUpdate {
        kind: ConditionType::Isolated,
        status: reason == Reason::Available,
        reason,
        message: message.into(),
    }
}
