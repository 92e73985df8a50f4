//! Causes of a pool's problems that lie outside of its pods: in the source of its jobs, or in their handler.

use orlop_contract::worker::{BrokerError, BrokerErrorKind};
use orlop_crds::{AppService, BindingReference, Fix, Reason, RootCause};

use super::{scaler::StatisticsState, source, status::View, validate::Size};
use crate::{Kind, ObjectName, ReadFailure, diagnosis::Cause, kube::labels, program::bindings};

impl View<'_> {
    pub(super) fn missing_dependency(&self) -> Option<RootCause> {
        let pool = self.pool;
        let exists = |kind, name: &str| {
            self.observed
                .existing
                .contains(&ObjectName::new(kind, name))
        };
        if !exists(pool.tier.kind, &pool.tier.name) {
            let message = format!("{} '{}' does not exist", pool.tier.kind, pool.tier.name);
            return Some(self.root_cause(Reason::DependencyMissing, message));
        }
        if self.declared.queue.is_none() {
            let message = format!(
                "{} is not declared on BrokerTier '{}'",
                self.queue(),
                pool.tier.name
            );
            return Some(self.root_cause(Reason::QueueMissing, message));
        }
        let mut names = pool.targets().into_iter().map(bindings::object_name);
        if let Some(ObjectName { kind, name }) = names.find(|it| !exists(it.kind, &it.name)) {
            let role = pool
                .handler()
                .map_or("the workers use", |_| "handles the jobs");
            let message = format!("{} '{name}', which {role}, does not exist", kind.as_str());
            return Some(self.root_cause(Reason::DependencyMissing, message));
        }
        let binding = BindingReference::of(&pool.tier.name).name;
        let mut secrets = self.observed.secrets.iter();
        let is_bound = secrets.any(|secret| secret.metadata.name.as_ref() == Some(&binding));
        (!is_bound).then(|| {
            let message = format!("Secret '{binding}' does not exist yet");
            self.root_cause(Reason::BindingMissing, message)
        })
    }

    /// The most severe error that the workers report.
    pub(super) fn worker_error(&self) -> Option<RootCause> {
        let snapshot = self.observed.snapshots.workers.as_ref()?;
        let reading = &snapshot.answer.as_ref()?.value;
        let causes = reading.workers.values().flat_map(|worker| {
            let broker = worker.broker_error.as_ref();
            let handler = worker.handler_failure.as_ref();
            let broker = broker.map(|error| self.broker_error(error));
            let handler = handler.zip(self.pool.handler());
            let handler = handler.map(|(failure, it)| self.handler_failure(&it.service, failure));
            broker.into_iter().chain(handler)
        });
        causes.min()
    }

    fn handler_failure(&self, service: &str, failure: &str) -> RootCause {
        if self.is_switched_off(service) {
            let message = "it handles jobs, but has no replicas".to_owned();
            let cause = Cause::new(Reason::HandlerFailing, message);
            let service = ObjectName::new(Kind::AppService, service);
            return cause.at(&self.pool.identity.component, &service).with_fix(
                Fix::change("spec.replicas", "set its `replicas` to at least 1")
                    .in_object(&service),
            );
        }
        let message = format!("AppService '{service}' fails to handle jobs: {failure}");
        self.root_cause(Reason::HandlerFailing, message)
    }

    /// The queue or the topic, for a message.
    fn queue(&self) -> String {
        let kind = self.pool.group.as_ref().map_or("queue", |_| "topic");
        format!("{kind} '{}'", self.pool.queue)
    }

    /// Whether the service is declared with `replicas: 0`.
    fn is_switched_off(&self, service: &str) -> bool {
        let name = Some(service);
        let mut services = self.observed.references::<AppService>();
        let service = services.find(|service| service.metadata.name.as_deref() == name);
        service.is_some_and(|service| service.spec.template.fixed_replicas() == Some(0))
    }

    /// A worker reads the binding only at its start, so it may have an older password than the Secret.
    fn refused_credentials(&self, message: &str) -> RootCause {
        let (broker, pods) = (&self.pool.tier.name, self.pool.identity.selector());
        let binding = BindingReference::of(broker).name;
        let detail =
            format!("broker '{broker}' refuses the credentials in Secret '{binding}': {message}");
        let command = format!(
            "kubectl delete pod -l {} --wait=false",
            labels::selector_text(&pods)
        );
        let sentence = format!(
            "if they have changed, restart the workers by `{command}`; otherwise correct them or their rights"
        );
        self.root_cause(Reason::CredentialsRefused, detail)
            .with_fix(Fix::run([command], sentence))
    }

    fn broker_error(&self, BrokerError { kind, message }: &BrokerError) -> RootCause {
        let broker = &self.pool.tier.name;
        let (reason, message) = match kind {
            // A broker that starts refuses connections, and then has no queues.
            _ if source::is_starting(self.pool, self.observed, self.now) => {
                return self.waits_for_tier();
            }
            BrokerErrorKind::AccessRefused => return self.refused_credentials(message),
            BrokerErrorKind::QueueMissing => (
                Reason::QueueMissing,
                format!("a queue does not exist on broker '{broker}': {message}"),
            ),
            BrokerErrorKind::Unreachable => (
                Reason::Unreachable,
                format!("broker '{broker}' does not answer: {message}"),
            ),
            BrokerErrorKind::PublishRefused | BrokerErrorKind::Other => (
                Reason::DependencyNotReady,
                format!("broker '{broker}': {message}"),
            ),
        };
        self.root_cause(reason, message)
    }

    fn waits_for_tier(&self) -> RootCause {
        let message = format!("workers wait for the start of {}", self.tier());
        self.root_cause(Reason::DependencyNotReady, message)
    }

    /// The tier of the source, for a message.
    fn tier(&self) -> String {
        let ObjectName { kind, name } = &self.pool.tier;
        match kind {
            Kind::CacheTier => format!("cache '{name}'"),
            Kind::DatabaseTier => format!("database '{name}'"),
            _ => format!("broker '{name}'"),
        }
    }

    /// Why the number of workers cannot follow the queue.
    pub(super) fn missing_statistics(&self) -> Option<RootCause> {
        if matches!(self.pool.size, Size::Fixed(_)) {
            return None;
        }
        let failure = self.polled?.failure.map(ReadFailure::to_string);
        let (tier, queue) = (self.tier(), &self.pool.queue);
        let why = match self.decision.statistics {
            StatisticsState::Current | StatisticsState::Contradictory => return None,
            StatisticsState::NotRead if failure.is_none() => {
                let message = format!("{} does not exist on {tier} yet", self.queue());
                return Some(self.root_cause(Reason::DependencyNotReady, message));
            }
            StatisticsState::Missing => {
                format!("it does not report how many messages are in '{queue}'")
            }
            StatisticsState::NotRead | StatisticsState::Stale => {
                failure.unwrap_or_else(|| "its last answer is too old".to_owned())
            }
        };
        if source::is_starting(self.pool, self.observed, self.now) {
            return Some(self.waits_for_tier());
        }
        let cause = self.root_cause(
            Reason::StatisticsMissing,
            format!("{tier} gives no statistics: {why}"),
        );
        if self.pool.source.postgres.is_some()
            && matches!(self.polled?.failure, Some(ReadFailure::Failed(_)))
        {
            let fix =
                "correct `source.postgres.query`, or create the tables and indexes that it needs";
            return Some(cause.with_fix(Fix::change("spec.source.postgres.query", fix)));
        }
        Some(cause)
    }
}
