//! The parts of a broker's status that do not depend on its engine.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use orlop_crds::{
    BindingReference, BrokerTierStatus, Fix, Reason, RootCause, broker_tier::Replication,
};

use super::{
    counts::{self, Counts},
    validate::{Hosting, ValidatedBroker},
};
use crate::{
    Observed, ReadFailure, Readiness, Report, Snapshot, diagnosis,
    engine::{next_while_starting, present_reason, soon},
    kube::pod_status,
    protocols::ANSWER_AGE_MAX,
    tier::nodes::Nodes,
};

/// What all parts of the plan for a broker read.
#[derive(Clone, Copy)]
pub(super) struct Pass<'a> {
    pub(super) broker: &'a ValidatedBroker,
    pub(super) recorded: Option<&'a BrokerTierStatus>,
    pub(super) observed: &'a Observed,
    pub(super) now: Timestamp,
}

impl Pass<'_> {
    pub(super) fn cause(self, reason: Reason, detail: impl Into<String>) -> RootCause {
        self.broker.tier.cause(reason, detail)
    }

    /// Whether a time on the broker, such as that for which it keeps dead letters, may be lowered to the declared one.
    ///
    /// Two applications can declare one queue of an external broker with different times, and would overwrite each
    /// other for ever. So each spec lowers a time only once. After that the longer time stays, which deletes nothing.
    pub(super) fn may_shorten(self) -> bool {
        let declared = self.recorded.and_then(|status| status.declared_generation);
        self.broker.nodes().is_some() || declared.is_none() || declared != self.broker.generation
    }

    /// The record for [`Self::may_shorten`]. `has_settings`: whether the broker was seen with all that the spec declares.
    pub(super) fn declared_generation(self, has_settings: bool) -> Option<i64> {
        match self.broker.nodes() {
            Some(_) => None,
            None if has_settings => self.broker.generation,
            None => self.recorded?.declared_generation,
        }
    }

    /// `queues` are the declared ones that exist, or `None` without a recent answer.
    pub(super) fn status(
        self,
        nodes: Option<&Nodes>,
        queues: Option<Vec<String>>,
        counts: Counts,
    ) -> BrokerTierStatus {
        let recorded = || Some(self.recorded?.queues.clone());
        let summary = |it: &Nodes| {
            let ready = it.ready(it.wanted, self.observed).count();
            format!("{ready}/{}", it.wanted)
        };
        BrokerTierStatus {
            queues: queues.or_else(recorded).unwrap_or_default(),
            dead_letters: counts.dead_letters,
            undeclared_queues: counts.undeclared_queues,
            counted_at: counts.counted_at,
            summary: Some(nodes.map_or_else(|| "external".to_owned(), summary)),
            binding: Some(BindingReference::of(&self.broker.tier.name)),
            effective: nodes.map(|nodes| nodes.effective(self.observed)),
            ..BrokerTierStatus::default()
        }
    }

    /// Whether each of the first `count` nodes has all messages. `is_complete` reads it from an answer.
    /// After a restart of the operator the recorded value holds until the first poll.
    pub(super) fn replication<T>(
        self,
        nodes: &Nodes,
        count: u8,
        snapshot: Option<&Snapshot<T>>,
        is_complete: impl FnOnce(&T) -> bool,
    ) -> Replication {
        let Some(snapshot) = snapshot else {
            let recorded = self.recorded.and_then(|status| status.replication);
            return recorded.unwrap_or(Replication::Incomplete);
        };
        let at = snapshot.answer.as_ref().map(|answer| answer.at);
        let is_current = at.is_some_and(|at| nodes.were_ready(count, at, self.observed));
        if is_current && snapshot.recent(self.now).is_some_and(is_complete) {
            Replication::Complete
        } else {
            Replication::Incomplete
        }
    }

    /// Why a pod fails, or why not all of the first `count` nodes are ready.
    pub(super) fn pod_cause(self, nodes: Option<&Nodes>, count: u8) -> Option<RootCause> {
        // A node that is being removed has stopped its work on purpose.
        let leaving = nodes.map(|nodes| nodes.pod_name(count));
        let pods = self.observed.pods.iter();
        let pods: Vec<&Pod> = pods.filter(|pod| pod.metadata.name != leaving).collect();
        let agent = self.observed.deployments().next();
        if let Some(cause) = diagnosis::diagnose(agent, &pods, self.observed, self.now) {
            let cause = self.broker.tier.blamed(cause);
            return Some(match nodes {
                Some(nodes) => nodes.volumes.explain(cause, self.observed),
                None => cause,
            });
        }
        let ready = nodes?.ready(count, self.observed).count();
        let has_majority = ready > usize::from(count / 2);
        let reason = if has_majority {
            Reason::Degraded
        } else {
            Reason::Starting
        };
        let detail = format!("{ready} of {count} nodes are ready");
        (ready < count.into()).then(|| self.cause(reason, detail))
    }

    /// The cause for a broker without a recent answer. `part` is what the operator polls.
    pub(super) fn failed_poll(self, part: &str, failure: &ReadFailure) -> RootCause {
        // The interfaces of a node open one after another.
        if pod_status::readiness_changed_since(&self.observed.pods, self.now - ANSWER_AGE_MAX) {
            return self.cause(Reason::Starting, format!("{part} is starting"));
        }
        let reason = match failure {
            ReadFailure::CredentialsRefused(_) => Reason::CredentialsRefused,
            ReadFailure::Unreachable(_) | ReadFailure::Failed(_) => Reason::Unreachable,
        };
        let cause = self.cause(reason, format!("{part} {failure}"));
        let Hosting::External { secret } = &self.broker.hosting else {
            return cause;
        };
        let fix = format!(
            "check Secret '{secret}', and that firewalls and the chart's `networkPolicy.extraEgress` admit the connection"
        );
        cause.with_fix(Fix::outside(fix).with_value(secret))
    }

    /// The cause while queues or topics are missing.
    pub(super) fn declaring(self, what: &str) -> RootCause {
        self.cause(Reason::Progressing, format!("{what} are being declared"))
    }

    /// The readiness of a broker that works. `declared` counts its queues or topics.
    pub(super) fn available(self, declared: &str, counts: &Counts) -> Readiness {
        let warning = counts::warning(&counts.dead_letters, &counts.undeclared_queues);
        let warning = warning.map_or_default(|it| format!("; {it}"));
        Readiness::available(match &self.broker.hosting {
            Hosting::Own(nodes) => format!(
                "{0} of {0} nodes are ready, {declared}{warning}{1}{2}",
                nodes.wanted,
                nodes.weak_point(self.observed),
                nodes.volumes.remarks(self.observed)
            ),
            Hosting::External { secret } => {
                format!("the binding follows Secret '{secret}', {declared}{warning}")
            }
        })
    }

    /// Adds the writes that change claims, and the time of the next pass if nothing changes before.
    pub(super) fn finish(
        self,
        mut report: Report<BrokerTierStatus>,
        has_failed_poll: bool,
    ) -> Report<BrokerTierStatus> {
        if let Some(nodes) = self.broker.nodes() {
            let claims = nodes.volumes.writes(&nodes.tier, self.observed);
            report.writes.list.extend(claims);
        }
        let reason = present_reason(report.readiness.as_ref(), self.recorded);
        // A failed poll becomes a cause by its age, an answer becomes newer than the start of a node
        // without a change, and Secrets are not watched.
        let is_reported = matches!(
            reason,
            Some(Reason::Unreachable | Reason::CredentialsRefused)
        );
        let depends_on_time = has_failed_poll && !is_reported
            || report.status.replication == Some(Replication::Incomplete)
            || report.status.members.is_some() && reason == Some(Reason::Progressing)
            || reason == Some(Reason::ConfigMissing);
        let starting = reason.and_then(|reason| next_while_starting(reason, self.now));
        let wakes = [
            report.wake_at,
            starting,
            depends_on_time.then(|| soon(self.now)),
        ];
        report.wake_at = wakes.into_iter().flatten().min();
        report
    }
}
