//! BrokerTier: RabbitMQ with its queues, or Kafka with its topics.
//!
//! Each engine has a module. They share `nodes` for the restarts of their pods, and
//! `counts` for numbers of messages.

mod counts;
mod flows;
pub(crate) mod kafka;
mod nodes;
pub(crate) mod rabbitmq;
mod status;
mod validate;

use jiff::Timestamp;
use orlop_crds::{BindingReference, BrokerTier, BrokerTierStatus, RootCause, environment::Rules};

pub use crate::protocols::rabbitmq::{
    action::{Action, Member},
    reading::{self, BrokerReading, QueueStatistics},
};
pub use crate::protocols::window::{self, History};
pub(crate) use counts::warning;

use self::validate::{Engine, Hosting, ValidatedBroker};
use crate::{
    BrokenRule, Invalid, Kind, Needs, ObjectName, Observed, Reconcile, Report, Settings, Sources,
    engine::{remedy, rules},
    tier,
};

impl Reconcile for BrokerTier {
    type Valid = ValidatedBroker;

    const FIELD_MANAGER: &'static str = "orlop-brokertier";
    const CHILDREN: &'static [Kind] = &[
        Kind::ConfigMap,
        Kind::Secret,
        Kind::Service,
        Kind::StatefulSet,
        Kind::Deployment,
        Kind::PodDisruptionBudget,
        Kind::Job,
    ];

    fn validate(&self, settings: &Settings) -> Result<ValidatedBroker, Invalid> {
        validate::validate(self, settings)
    }

    fn unwatched(broker: &ValidatedBroker, observed: &Observed) -> Vec<ObjectName> {
        let mut secrets = secrets_of_clients(&broker.tier.name);
        match (&broker.hosting, &broker.engine) {
            (Hosting::External { secret }, _) => secrets.push(secret.clone()),
            (Hosting::Own(_), Engine::RabbitMq(_)) => {
                secrets.extend([
                    broker.tier.auth_copy(),
                    broker.tier.object_name("definitions"),
                ]);
            }
            (Hosting::Own(_), Engine::Kafka(_)) => secrets.push(broker.tier.auth_copy()),
        }
        if matches!(broker.engine, Engine::Kafka(_)) {
            secrets.push(kafka::agent::name(&broker.tier.name));
        }
        let claims = broker.nodes().map(|nodes| nodes.claims(observed));
        [ObjectName::secrets(secrets), claims.unwrap_or_default()].concat()
    }

    fn needs(broker: &ValidatedBroker, observed: &Observed) -> Needs {
        Needs::from(match &broker.engine {
            Engine::RabbitMq(_) => Sources {
                rabbitmq: rabbitmq::source(broker, observed),
                ..Sources::default()
            },
            Engine::Kafka(kafka) => Sources {
                kafka: kafka::source(broker, kafka, observed),
                ..Sources::default()
            },
        })
    }

    fn broken_rules(&self, _: &ValidatedBroker, rules: &Rules, _: &Observed) -> Vec<BrokenRule> {
        rules::broken_rules(&self.clone().into(), rules)
    }

    fn field(&self, setting: &str, _: &RootCause) -> Option<String> {
        let engine = self
            .spec
            .kafka
            .as_ref()
            .map_or("spec.rabbitmq", |_| "spec.kafka");
        let setting = match setting {
            "memory" => "resources.limits.memory",
            "shards" => "nodes",
            other => other,
        };
        let field =
            tier::field(engine, setting).or_else(|| remedy::within(engine, &["nodes"], setting));
        field.filter(|_| self.spec.external.is_none())
    }

    fn plan(
        broker: &ValidatedBroker,
        recorded: Option<&BrokerTierStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<BrokerTierStatus> {
        let pass = status::Pass {
            broker,
            recorded,
            observed,
            now,
        };
        let mut report = match &broker.engine {
            Engine::RabbitMq(queues) => rabbitmq::plan(pass, queues),
            Engine::Kafka(kafka) => kafka::plan(pass, kafka),
        };
        if let Some(nodes) = broker.nodes() {
            report.status.volumes =
                tier::report_losses(&mut report, &broker.tier, &nodes.volumes, observed, now);
        }
        report.status.flows = flows::of(broker, observed);
        report
    }
}

/// Name of the Secret with all credentials of a broker.
fn auth_name(broker: &str) -> String {
    format!("{broker}-auth")
}

/// Names of the Secrets that are needed to poll a broker.
pub(crate) fn secrets_of_clients(broker: &str) -> Vec<String> {
    vec![auth_name(broker), BindingReference::of(broker).name]
}
