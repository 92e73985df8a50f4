//! BrokerTier: RabbitMQ and its declared queues.

pub mod action;
mod build;
mod config;
mod counts;
pub(crate) mod protocol;
pub mod reading;
mod status;
mod topology;
mod validate;
pub mod window;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;
use orlop_contract::queue::{ADMIN_USER, MANAGEMENT_PORT, VHOST};
use orlop_crds::{BrokerTier, BrokerTierStatus};

pub use action::Action;
pub(crate) use counts::warning;
pub use reading::{BrokerReading, QueueStatistics};
pub use window::History;

use self::{
    build::BrokerCredentials,
    counts::Counts,
    status::View,
    topology::{Topology, TopologyDiff},
    validate::ValidatedBroker,
};
use crate::{
    Invalid, Kind, ObjectName, Observed, Password, RabbitMqSource, RabbitMqTask, Reconcile, Report,
    Settings, Sources, Writes, kinds::service,
};

impl Reconcile for BrokerTier {
    type Valid = ValidatedBroker;

    const FIELD_MANAGER: &'static str = "orlop-brokertier";
    const CHILDREN: &'static [Kind] = &[
        Kind::ConfigMap,
        Kind::Secret,
        Kind::Service,
        Kind::StatefulSet,
    ];

    fn validate(&self, settings: &Settings) -> Result<ValidatedBroker, Invalid> {
        validate::validate(self, settings)
    }

    fn secrets(broker: &ValidatedBroker) -> Vec<String> {
        build::secrets(&broker.tier.name)
    }

    fn configuration(broker: &ValidatedBroker, observed: &Observed) -> Vec<ObjectName> {
        let pods = (0..broker.nodes).map(|node| format!("{}-{node}", broker.tier.name));
        broker.volumes.claims(pods, observed)
    }

    fn sources(broker: &ValidatedBroker, observed: &Observed) -> Sources {
        Sources {
            rabbitmq: source(broker, observed),
            ..Sources::default()
        }
    }

    fn plan(
        broker: &ValidatedBroker,
        recorded: Option<&BrokerTierStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<BrokerTierStatus> {
        let credentials = BrokerCredentials::of(broker, observed);
        let broker = &build::keep_rendering(broker, &credentials, observed);
        let objects = build::objects(broker, &credentials, observed);
        let mut writes = Writes::new(objects, [], recorded, observed);
        let difference = difference(broker, &credentials, observed, now);
        let actions = difference.as_ref().map(|it| actions(broker, observed, it));
        let actions = actions.unwrap_or_default();
        // A refused write stops the commands of its pass, and an expansion may be refused for ever.
        if actions.is_empty() {
            writes
                .list
                .extend(broker.volumes.writes(&broker.tier, observed));
        }
        let snapshot = observed.snapshots.rabbitmq.as_ref();
        let counts = Counts::recorded(recorded);
        let (counts, count_at) = match snapshot.and_then(|snapshot| snapshot.recent(now)) {
            Some(reading) => counts.next(&broker.queues, reading, now),
            None => (counts, None),
        };
        let view = View {
            broker,
            observed,
            pending: writes.targets(),
            difference: difference.as_ref(),
            counts: &counts,
            now,
        };
        let readiness = view.readiness();
        let wake_at = view.wake_at(readiness.as_ref(), recorded);
        Report {
            wake_at: wake_at.into_iter().chain(count_at).min(),
            actions,
            ..Report::new(view.status(recorded), readiness, writes)
        }
    }
}

/// Difference between the broker and the spec. `None` without a recent answer of the broker.
fn difference(
    broker: &ValidatedBroker,
    credentials: &BrokerCredentials,
    observed: &Observed,
    now: Timestamp,
) -> Option<TopologyDiff> {
    let reading = observed.snapshots.rabbitmq.as_ref()?.recent(now)?;
    let topology = Topology::new(credentials.users(), config::permissions(), &broker.queues);
    Some(topology.diff(reading))
}

fn actions(
    broker: &ValidatedBroker,
    observed: &Observed,
    difference: &TopologyDiff,
) -> Vec<crate::Action> {
    let Some(source) = source(broker, observed) else {
        return Vec::new();
    };
    let task = |action: &Action| {
        crate::Action::RabbitMq(Box::new(RabbitMqTask {
            source: source.clone(),
            action: action.clone(),
        }))
    };
    difference.actions.iter().map(task).collect()
}

/// `None` until the credentials are stored: before that, each pass generates others.
fn source(broker: &ValidatedBroker, observed: &Observed) -> Option<RabbitMqSource> {
    observed.get(Kind::Secret, &auth_name(&broker.tier.name))?;
    let password = BrokerCredentials::of(broker, observed)
        .admin_password()
        .to_owned();
    Some(management(build::host(broker), password))
}

/// Name of the Secret with all credentials of a broker.
pub(crate) fn auth_name(broker: &str) -> String {
    format!("{broker}-auth")
}

/// The source of a broker that is known only by name. It equals the broker's own source, so that
/// both share one poller.
pub(crate) fn source_of(
    broker: &str,
    namespace: &str,
    cluster_domain: &str,
    secrets: &[Secret],
) -> Option<RabbitMqSource> {
    let name = auth_name(broker);
    let mut secrets = secrets.iter();
    let auth = secrets.find(|secret| secret.metadata.name.as_ref() == Some(&name))?;
    let password = auth.data.as_ref()?.get(build::ADMIN_PASSWORD)?;
    let password = String::from_utf8(password.0.clone()).ok()?;
    let host = service::host(broker, namespace, cluster_domain);
    Some(management(host, password))
}

fn management(host: String, password: String) -> RabbitMqSource {
    RabbitMqSource {
        host,
        port: MANAGEMENT_PORT,
        vhost: VHOST.to_owned(),
        user: ADMIN_USER.to_owned(),
        password: Password::new(password),
    }
}
