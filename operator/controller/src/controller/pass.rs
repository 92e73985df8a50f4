//! One pass over one object.

use jiff::{SignedDuration, Timestamp};
use orlop_crds::CommonStatus as _;
use orlop_plan::{
    Action, Failure, Kind, ObjectName, Observed, Owner, Plan, Reconciler, Write,
    adds_owner_reference,
};
use tokio::time::Instant;

use super::{Controller, Outcome, RecentWrites};
use crate::{
    apply::{Applied, Effect, Stop, Writer},
    expectation::Expectation,
    informers::Turn,
    key::ObjectKey,
    kinds::Primary,
    observe::observe,
    protocols::{self, Refusal},
    queue::Urgency,
    report::{Reported, report},
};

/// Longest wait for a poll after a command to a data service. It is longer than the timeout of a
/// poll.
const POLL_WAIT_MAX: SignedDuration = SignedDuration::from_secs(6);

impl<K: Primary> Controller<K> {
    pub(super) async fn pass(&self, key: &ObjectKey) -> Outcome {
        let (context, reader) = (&self.context, (K::KIND, key.clone()));
        let turn = context.informers.division.turn(&key.namespace);
        let object = context.informers.store::<K>().get(key);
        // Kubernetes deletes the children of a deleted object by their owner references.
        let object = object.filter(|object| object.meta().deletion_timestamp.is_none());
        let Some(object) = object.filter(|_| turn != Turn::Other) else {
            self.recent().remove(key);
            context.queues.set_references(&reader, Vec::new());
            context.pollers.forget(&reader);
            context.unwatched.forget(&reader);
            return Outcome::Done;
        };
        if let Turn::Later(until) = turn {
            return Outcome::Wait { until };
        }
        if let Some(until) = self.wait_until(key) {
            return Outcome::Wait { until };
        }
        let reconciler = Reconciler::new(&*object, &context.settings);
        let mut earlier = context.unwatched.reusable(&reader);
        loop {
            let (observed, read) =
                match observe(&*object, &reconciler, context, earlier.take()).await {
                    // The stores drop the objects of a namespace that has moved away, so some may be missing.
                    _ if context.informers.division.turn(&key.namespace) != turn => {
                        return Outcome::Stale;
                    }
                    Ok(observation) => observation,
                    Err(error) => return Outcome::Error(error.into()),
                };
            let now = Timestamp::now();
            let plan = reconciler.plan(&observed, now);
            let only_reports = plan.writes.is_empty() && plan.actions.is_empty();
            // Only what was read in this pass may lead to a change.
            if read.is_reused && !(only_reports && object.status() == Some(&plan.status)) {
                continue;
            }
            let is_at_rest = only_reports && plan.status.is_ready();
            let routine_at = context
                .unwatched
                .next_pass(context, &reader, read, is_at_rest);
            return self
                .act(key, &object, &observed, plan, now, routine_at)
                .await;
        }
    }

    /// Applies and reports.
    async fn act(
        &self,
        key: &ObjectKey,
        object: &K,
        observed: &Observed,
        plan: Plan<K::Status>,
        now: Timestamp,
        routine_at: Option<Instant>,
    ) -> Outcome {
        let Plan {
            writes,
            actions,
            mut status,
            wake_at,
            mut notices,
        } = plan;
        let targets = writes.iter().map(Write::target);
        let values = targets.filter(|target| matches!(target.kind, Kind::ConfigMap | Kind::Secret));
        let values: Vec<_> = values.collect();
        let writer = self.writer(object, key);
        let Applied { effects, result } = if adds_owner_reference(&writes, observed) {
            writer.apply_for_live_owner(K::KIND, writes).await
        } else {
            writer.apply_all(writes).await
        };
        // No watch tells a service that the binding of its database has changed.
        for name in values.iter().filter(|_| !effects.is_empty()) {
            self.context.queues.add_readers(&key.namespace, name);
        }
        let failed_write = match result {
            Ok(()) => None,
            Err(Stop::Failed(failure)) => Some(failure),
            Err(Stop::Stale) => return self.end(key, effects, None, Outcome::Stale),
            Err(Stop::Unclear(error)) => {
                return self.end(key, effects, None, Outcome::Error(error));
            }
        };
        let error = match &failed_write {
            Some(failure) if !failure.allows_actions() => None,
            _ => self.perform(key, actions).await.err(),
        };
        let failure = failed_write.or_else(|| Self::refusal(key, error.as_ref()?));
        if let Some(failure) = &failure {
            status = object.failed(status, failure, now);
            notices = Vec::from_iter(failure.notice(object.status(), &status));
        }
        let outcome = match (error, failure) {
            (Some(error), _) => Outcome::Error(error.into()),
            (None, Some(failure)) => Outcome::Failed(failure),
            (None, None) => {
                let urgency = wake_at.map_or(Urgency::Routine, |_| Urgency::Prompt);
                let wake_at = wake_at.map(|at| super::instant(at, Timestamp::now()));
                let wake_at = wake_at.into_iter().chain(routine_at).min();
                wake_at.map_or(Outcome::Done, |at| Outcome::WakeAt(at, urgency))
            }
        };
        let reported = report(&self.context, object, &status, &notices, now).await;
        let (version, outcome) = match reported {
            Reported::Unchanged => (None, outcome),
            Reported::Written(version) => (version, outcome),
            Reported::Stale => (None, Outcome::Stale),
            Reported::Failed(error) => (None, Outcome::Error(error.into())),
        };
        self.end(key, effects, version, outcome)
    }

    fn writer<'a>(&'a self, object: &'a K, key: &'a ObjectKey) -> Writer<'a> {
        Writer {
            client: &self.context.client,
            metrics: &self.context.metrics,
            owner: Owner {
                kind: K::KIND.as_str(),
                name: &key.name,
                namespace: &key.namespace,
                uid: object.meta().uid.as_deref().unwrap_or_default(),
            },
            field_manager: K::FIELD_MANAGER,
        }
    }

    /// Sends commands to data services, then has them polled at once.
    async fn perform(&self, key: &ObjectKey, actions: Vec<Action>) -> anyhow::Result<()> {
        if actions.is_empty() {
            return Ok(());
        }
        let result = protocols::perform(actions).await;
        let mut recent = self.recent();
        let recent = recent.entry(key.clone()).or_insert_with(RecentWrites::new);
        recent.commanded = Some(Timestamp::now());
        self.context.pollers.poll_now(&(K::KIND, key.clone()));
        result
    }

    /// `None` if the failed command may succeed at its next attempt.
    fn refusal(key: &ObjectKey, error: &anyhow::Error) -> Option<Failure> {
        let Refusal { detail, fix } = error.downcast_ref()?;
        Some(Failure::CommandRefused {
            target: ObjectName::new(K::KIND, &key.name),
            detail: detail.clone(),
            fix: fix.clone(),
        })
    }

    /// Time until which the next pass must wait.
    fn wait_until(&self, key: &ObjectKey) -> Option<Instant> {
        let mut all = self.recent();
        let recent = all.get_mut(key)?;
        if let Some(expectation) = &recent.expectation {
            if !expectation.is_met::<K>(key, &self.context.informers) {
                return Some(expectation.until);
            }
            recent.expectation = None;
        }
        if let Some(commanded) = recent.commanded {
            let reader = (K::KIND, key.clone());
            let until = commanded + POLL_WAIT_MAX;
            let now = Timestamp::now();
            let pollers = &self.context.pollers;
            if now < until && !pollers.have_polled_since(&reader, commanded) {
                return Some(super::instant(until, now));
            }
            recent.commanded = None;
        }
        let exhausted_until = recent.limit.exhausted_until();
        if recent.limit.is_full() {
            all.remove(key);
        }
        exhausted_until
    }

    /// Records the writes of the pass. `status`: version of the object after the write of its
    /// status.
    fn end(
        &self,
        key: &ObjectKey,
        effects: Vec<Effect>,
        status: Option<u64>,
        outcome: Outcome,
    ) -> Outcome {
        if effects.is_empty() && status.is_none() {
            return outcome;
        }
        tracing::info!(
            writes = effects.len(),
            status_written = status.is_some(),
            "reconciled"
        );
        tracing::debug!(?effects, "written");
        let mut recent = self.recent();
        let recent = recent.entry(key.clone()).or_insert_with(RecentWrites::new);
        if !effects.is_empty() {
            recent.limit.take();
        }
        recent.expectation = Some(Expectation::new(effects, status));
        outcome
    }
}
