//! Status of a broker: its state, its root cause and its queues.

use std::collections::BTreeSet;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use orlop_contract::queue::AMQP_PORT;
use orlop_crds::{
    BindingReference, BrokerTierStatus, Reason, RootCause, broker_tier::EffectiveBroker,
};

use super::{
    auth_name, build,
    counts::{self, Counts},
    reading::{Alarm, BrokerReading},
    topology::TopologyDiff,
    validate::ValidatedBroker,
};
use crate::{
    Kind, Object, ObjectName, Observed, ReadFailure, Readiness,
    engine::{ANSWER_AGE_MAX, next_while_starting, present_reason, soon},
    kube::diagnosis::{self, Cause},
};

/// Most queue names in a message. Further names are counted.
const NAMES_MAX: usize = 3;

/// State of a broker in one pass.
pub(super) struct View<'a> {
    pub(super) broker: &'a ValidatedBroker,
    pub(super) observed: &'a Observed,
    /// Objects that this pass changes.
    pub(super) pending: BTreeSet<ObjectName>,
    /// `None` without a recent answer of the broker.
    pub(super) difference: Option<&'a TopologyDiff>,
    pub(super) counts: &'a Counts,
    pub(super) now: Timestamp,
}

impl View<'_> {
    pub(super) fn status(&self, recorded: Option<&BrokerTierStatus>) -> BrokerTierStatus {
        let broker = self.broker;
        let host = build::host(broker);
        let Counts {
            dead_letters,
            undeclared_queues,
            counted_at,
        } = self.counts.clone();
        let reached = broker.volumes.reached(self.observed);
        BrokerTierStatus {
            queues: self.queues(recorded),
            dead_letters,
            undeclared_queues,
            counted_at,
            summary: Some(format!("{}/{}", self.ready(), broker.nodes)),
            endpoint: Some(format!("amqp://{host}:{AMQP_PORT}")),
            binding: Some(BindingReference::of(&broker.tier.name)),
            effective: Some(EffectiveBroker {
                image: broker.image.clone(),
                nodes: broker.nodes,
                storage: reached.size,
                storage_class_name: reached.class,
                deletion: broker.tier.deletion,
            }),
            ..BrokerTierStatus::default()
        }
    }

    /// `None` after a restart of the operator, until the broker was polled.
    pub(super) fn readiness(&self) -> Option<Readiness> {
        if let Some(cause) = self.pod_cause() {
            return Some(cause.into());
        }
        let snapshot = self.observed.snapshots.rabbitmq.as_ref()?;
        match (snapshot.recent(self.now), self.difference) {
            (Some(reading), Some(difference)) => Some(self.of_broker(reading, difference)),
            _ => Some(self.failed_poll(snapshot.failure.as_ref()?).into()),
        }
    }

    /// Why nodes are missing, not ready or about to be replaced.
    fn pod_cause(&self) -> Option<RootCause> {
        let pods: Vec<&Pod> = self.observed.pods.iter().collect();
        if let Some(Cause { reason, message }) =
            diagnosis::diagnose(None, &pods, self.observed, self.now)
        {
            let cause = self.cause(reason, message);
            return Some(self.broker.volumes.explain(cause, self.observed));
        }
        let (ready, nodes) = (self.ready(), self.broker.nodes);
        if ready < nodes {
            let message = format!("{ready} of {nodes} nodes are ready");
            return Some(self.cause(Reason::Starting, message));
        }
        let replaced = || self.cause(Reason::Starting, "nodes are being replaced");
        (!self.is_rolled_out()).then(replaced)
    }

    /// Whether all pods have the present template.
    fn is_rolled_out(&self) -> bool {
        let name = ObjectName::new(Kind::StatefulSet, &self.broker.tier.name);
        let Some(Object::StatefulSet(live)) = self.observed.get(name.kind, &name.name) else {
            return false;
        };
        let updated = live.status.as_ref().is_some_and(|status| {
            status.observed_generation >= live.metadata.generation
                && status.updated_replicas.unwrap_or(0) >= self.broker.nodes
        });
        !self.pending.contains(&name) && updated
    }

    fn failed_poll(&self, failure: &ReadFailure) -> RootCause {
        if self.has_just_started() {
            return self.cause(Reason::Starting, "the management interface is starting");
        }
        match failure {
            ReadFailure::CredentialsRefused(_) => {
                let secret = auth_name(&self.broker.tier.name);
                let detail = format!(
                    "the broker refuses the operator's password, which is in Secret '{secret}'"
                );
                RootCause {
                    fix: "delete the pod: the broker reads the password when it starts".to_owned(),
                    ..self.cause(Reason::CredentialsRefused, detail)
                }
            }
            ReadFailure::Unreachable(_) | ReadFailure::Failed(_) => {
                let detail = format!("the management interface {failure}");
                self.cause(Reason::Unreachable, detail)
            }
        }
    }

    /// Whether a node has just become ready. Its interfaces open one after another.
    fn has_just_started(&self) -> bool {
        self.observed.pods.iter().any(|pod| {
            let conditions = pod.status.iter().flat_map(|status| &status.conditions);
            conditions.flatten().any(|condition| {
                condition.type_ == "Ready"
                    && condition
                        .last_transition_time
                        .as_ref()
                        .is_some_and(|since| self.now.duration_since(since.0) <= ANSWER_AGE_MAX)
            })
        })
    }

    fn of_broker(&self, reading: &BrokerReading, difference: &TopologyDiff) -> Readiness {
        let full =
            |what: &str| format!("the {what} is nearly full, and the broker accepts no messages");
        if reading.alarms.contains(&Alarm::Disk) {
            return self.cause(Reason::DiskFull, full("volume")).into();
        }
        if reading.alarms.contains(&Alarm::Memory) {
            return self.cause(Reason::MemoryFull, full("memory")).into();
        }
        if let Some((queue, found)) = difference.conflicts.first_key_value() {
            let message = format!("'{queue}' exists on the broker as {found}");
            return self.cause(Reason::NameTaken, message).into();
        }
        if difference.is_incomplete() {
            let message = "queues are being declared";
            return self.cause(Reason::Progressing, message).into();
        }
        let counts = self.counts;
        let warning = counts::warning(&counts.dead_letters, &counts.undeclared_queues);
        let warning = warning.map(|warning| format!("; {warning}"));
        Readiness::available(format!(
            "{} of {} nodes are ready, queues declared: {}{}{}{}",
            self.ready(),
            self.broker.nodes,
            self.broker.queues.len(),
            undeclared(&difference.undeclared),
            warning.unwrap_or_default(),
            self.broker.volumes.remarks(self.observed)
        ))
    }

    fn cause(&self, reason: Reason, detail: impl Into<String>) -> RootCause {
        self.broker.tier.cause(reason, detail)
    }

    fn ready(&self) -> i32 {
        let ready =
            self.observed.pods.iter().filter(|pod| {
                pod.metadata.deletion_timestamp.is_none() && diagnosis::is_ready(pod)
            });
        i32::try_from(ready.count()).unwrap_or(i32::MAX)
    }

    /// Declared queues that exist with all their parts. The recorded ones without a recent answer.
    fn queues(&self, recorded: Option<&BrokerTierStatus>) -> Vec<String> {
        let Some(difference) = self.difference else {
            return recorded
                .map(|status| status.queues.clone())
                .unwrap_or_default();
        };
        let names = self.broker.queues.iter().map(|queue| &queue.name);
        names
            .filter(|name| difference.is_declared(name))
            .cloned()
            .collect()
    }

    /// Time of the next pass if nothing changes before. A failed poll becomes a cause by its age.
    pub(super) fn wake_at(
        &self,
        readiness: Option<&Readiness>,
        recorded: Option<&BrokerTierStatus>,
    ) -> Option<Timestamp> {
        let reason = present_reason(readiness, recorded)?;
        let snapshot = self.observed.snapshots.rabbitmq.as_ref();
        let has_failed = snapshot.is_some_and(|snapshot| snapshot.failure.is_some());
        next_while_starting(reason, self.now).or(has_failed.then(|| soon(self.now)))
    }
}

fn undeclared(names: &BTreeSet<String>) -> String {
    if names.is_empty() {
        return String::new();
    }
    let quoted: Vec<String> = names
        .iter()
        .take(NAMES_MAX)
        .map(|name| format!("'{name}'"))
        .collect();
    let more = match names.len().saturating_sub(NAMES_MAX) {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    format!(
        "; no longer declared, and kept: {}{more}",
        quoted.join(", ")
    )
}
