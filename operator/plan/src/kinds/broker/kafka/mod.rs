//! Kafka as the engine of a broker.

pub(super) mod agent;
mod binding;
mod build;
mod copies;

use std::{cmp::Ordering, collections::BTreeMap};

use orlop_contract::{
    kafka::{Declare, State, StateRequest, TOKEN_KEY},
    queue,
};
use orlop_crds::{
    BindingReference, BrokerTierStatus, Fix, Reason, RootCause, broker_tier::Replication,
};
use serde_json::json;

use super::{
    auth_name,
    counts::Counts,
    status::Pass,
    validate::{Hosting, ValidatedBroker},
};
use crate::{
    Action, KafkaReading, KafkaSource, KafkaTask, Kind, Object, Observed, Password, Readiness,
    Report, Writes,
    engine::soon,
    kube::stable::fingerprint,
    names,
    tier::{
        self, Credential, Credentials,
        credentials::text,
        external::{self, Entries},
        nodes::Nodes,
    },
};

/// Start of the endpoint in the status.
pub(super) const SCHEME: &str = "kafka://";

/// An external Kafka needs only the first one.
const CREDENTIALS: [Credential; 3] = [
    Credential {
        key: TOKEN_KEY,
        published: None,
    },
    Credential {
        key: build::NODE_PASSWORD,
        published: None,
    },
    Credential {
        key: build::PASSWORD,
        published: Some("password"),
    },
];

/// The validated part of the spec that only Kafka has.
#[derive(Clone, Debug)]
pub(super) struct DeclaredKafka {
    /// Each declared topic, and the topic for its dead letters.
    pub(super) topics: Vec<Declare>,
    pub(super) agent_image: String,
}

pub(super) fn plan(pass: Pass<'_>, kafka: &DeclaredKafka) -> Report<BrokerTierStatus> {
    let (broker, observed) = (pass.broker, pass.observed);
    if let Some(cause) = broker
        .nodes()
        .and_then(|nodes| copies::other_size(nodes, observed))
    {
        // Claims are not watched.
        let report = Report::new(
            BrokerTierStatus::default(),
            Readiness::from(cause),
            Writes::default(),
        );
        return Report {
            wake_at: Some(soon(pass.now)),
            ..report
        };
    }
    let needed = broker.nodes().map_or(&CREDENTIALS[..1], |_| &CREDENTIALS);
    let credentials = &Credentials::of(&broker.tier, needed, observed);
    let sets = |nodes: &Nodes| build::stateful_sets(nodes, credentials, observed);
    let nodes = broker.nodes().map(|it| it.keep_rendering(observed, sets));
    let (nodes, entries) = (nodes.as_ref(), entries(pass, credentials));
    let snapshot = observed.snapshots.kafka.as_ref();
    let state = snapshot.and_then(|it| Some(&it.recent(pass.now)?.state));
    let replication = nodes.filter(|nodes| nodes.wanted > 1).map(|nodes| {
        let is_complete = |KafkaReading { state, .. }: &KafkaReading| {
            state.nodes == u32::from(nodes.wanted) && state.under_replicated == 0
        };
        pass.replication(nodes, nodes.wanted, snapshot, is_complete)
    });
    let mut writes = writes(
        pass,
        kafka,
        (nodes, replication),
        credentials,
        entries.as_ref().ok(),
    );
    // The recorded replication is not enough to stop a node, because it may be old.
    let may_stop_one = snapshot.is_some() && replication == Some(Replication::Complete);
    let is_restarting =
        nodes.is_some_and(|it| it.restart_one(&mut writes, may_stop_one, credentials, observed));

    let counted = state.and_then(|state| count(pass, kafka, state));
    let (counts, count_at) = Counts::recorded(pass.recorded).next(counted, pass.now);
    let failure = entries.as_ref().err().cloned();
    let failure = failure.or_else(|| pass.pod_cause(nodes, nodes.map_or(0, |it| it.wanted)));
    let restarting = || pass.cause(Reason::Starting, "nodes are being replaced");
    let readiness = match failure.or_else(|| is_restarting.then(restarting)) {
        Some(failure) => Some(failure.into()),
        None => readiness(pass, kafka, replication, &counts),
    };
    // No node can copy what is missing there, so such a topic delays no restart and no eviction.
    let lacks_copies = nodes
        .zip(state)
        .and_then(|(nodes, state)| copies::too_few(nodes, state));
    let changed = state.map(|state| differing(pass, kafka, state).collect::<Vec<_>>());
    let has_settings = changed.as_ref().is_some_and(Vec::is_empty);
    let status = BrokerTierStatus {
        declared_generation: pass.declared_generation(has_settings),
        endpoint: entries.ok().and_then(|mut entries| entries.remove("uri")),
        replication: lacks_copies
            .map(|_| Replication::Incomplete)
            .or(replication),
        ..pass.status(nodes, state.map(|state| existing(kafka, state)), counts)
    };
    // A new topic gets a replica on each node that runs, and no further one later.
    let has_all_nodes =
        state.is_some_and(|state| nodes.is_none_or(|nodes| state.nodes == u32::from(nodes.wanted)));
    let source = source(broker, kafka, observed);
    let task = |declare: &Declare| {
        let (source, declare) = (source.clone()?, declare.clone());
        Some(Action::Kafka(Box::new(KafkaTask { source, declare })))
    };
    let changed = changed.filter(|_| has_all_nodes).into_iter().flatten();
    let report = Report {
        wake_at: count_at,
        actions: changed.filter_map(task).collect(),
        ..Report::new(status, readiness, writes)
    };
    pass.finish(report, snapshot.is_some_and(|it| it.failure.is_some()))
}

/// Entries of the binding.
fn entries(pass: Pass<'_>, credentials: &Credentials) -> Result<Entries, RootCause> {
    match &pass.broker.hosting {
        Hosting::Own(nodes) => binding::complete(build::entries(nodes, credentials))
            .map_err(|problem| pass.cause(Reason::InvalidSpec, format!("the binding {problem}"))),
        Hosting::External { secret } => external::entries(
            (&pass.broker.tier, pass.observed),
            secret,
            binding::KEYS,
            binding::complete,
        ),
    }
}

fn writes(
    pass: Pass<'_>,
    kafka: &DeclaredKafka,
    (nodes, replication): (Option<&Nodes>, Option<Replication>),
    credentials: &Credentials,
    entries: Option<&Entries>,
) -> Writes {
    let (tier, observed) = (&pass.broker.tier, pass.observed);
    let Some(entries) = entries else {
        // An incomplete Secret deletes nothing.
        let all = observed.children.iter().map(Object::name);
        return Writes::new(Vec::new(), all, pass.recorded, observed);
    };
    let mut objects = credentials.secrets(tier, observed);
    objects.push(tier::binding(tier, entries.clone()).into());
    if let Some(nodes) = nodes {
        objects.extend(build::objects(nodes, credentials, observed));
        objects.extend(replication.map(|it| {
            nodes
                .budget(nodes.wanted, build::ROLE, it == Replication::Complete)
                .into()
        }));
    }
    // With the random token, the fingerprint does not reveal a weak password.
    let token = credentials.get(TOKEN_KEY);
    let config = fingerprint(&json!([entries, token]));
    objects.extend(agent::objects(
        pass.broker,
        &kafka.agent_image,
        token,
        config,
    ));
    Writes::new(objects, [], pass.recorded, observed)
}

/// The readiness of a broker whose pods are ready. `None` after a restart of the operator, until the
/// agent was polled.
fn readiness(
    pass: Pass<'_>,
    kafka: &DeclaredKafka,
    replication: Option<Replication>,
    counts: &Counts,
) -> Option<Readiness> {
    let agent = pass
        .observed
        .deployment(&agent::name(&pass.broker.tier.name));
    if agent
        .and_then(|it| it.status.as_ref()?.ready_replicas)
        .unwrap_or(0)
        == 0
    {
        return Some(pass.cause(Reason::Starting, "the agent is starting").into());
    }
    let snapshot = pass.observed.snapshots.kafka.as_ref()?;
    let Some(KafkaReading { state, .. }) = snapshot.recent(pass.now) else {
        let mut cause = pass.failed_poll("Kafka", snapshot.failure.as_ref()?);
        if cause.reason == Reason::CredentialsRefused && pass.broker.nodes().is_some() {
            let fix = "wait: a node sets a new password just after its start, and its log says why if it cannot";
            cause = cause.with_fix(Fix::wait(fix));
        }
        return Some(cause.into());
    };
    if replication == Some(Replication::Incomplete) {
        let detail = "a node does not answer, or still copies records";
        return Some(pass.cause(Reason::Degraded, detail).into());
    }
    let partitions = |topic: &Declare| state.topics.get(&topic.topic).map_or(0, |it| it.partitions);
    let is_incomplete =
        |topic: &Declare| partitions(topic) < topic.partitions.declared().unwrap_or(1);
    if kafka.topics.iter().any(is_incomplete) {
        return Some(pass.declaring("topics").into());
    }
    let declared = kafka.topics.iter().filter(|it| !it.is_for_dead_letters);
    let larger = declared
        .clone()
        .find(|topic| {
            topic
                .partitions
                .declared()
                .is_some_and(|wanted| partitions(topic) > wanted)
        })
        .map(|it| {
            let (name, count) = (&it.topic, partitions(it));
            format!("; partitions cannot be removed, so '{name}' keeps {count}")
        });
    let too_few = pass
        .broker
        .nodes()
        .and_then(|nodes| copies::too_few(nodes, state));
    let longer = kafka
        .topics
        .iter()
        .find(|topic| !pass.may_shorten() && retention(topic, state) == Some(Ordering::Greater))
        .map(|topic| format!("; '{}' has a longer retention than declared", topic.topic));
    let declared = format!(
        "topics declared: {}{}{}{}",
        declared.count(),
        larger.unwrap_or_default(),
        longer.unwrap_or_default(),
        too_few.unwrap_or_default()
    );
    Some(pass.available(&declared, counts))
}

/// The topics that are missing, or have fewer partitions or another retention than the spec declares.
fn differing<'a>(
    pass: Pass<'a>,
    kafka: &'a DeclaredKafka,
    state: &'a State,
) -> impl Iterator<Item = &'a Declare> {
    kafka.topics.iter().filter(move |declared| {
        let partitions = state
            .topics
            .get(&declared.topic)
            .map(|topic| topic.partitions);
        partitions.is_none()
            || partitions < declared.partitions.declared()
            || match retention(declared, state) {
                Some(Ordering::Less) => true,
                Some(Ordering::Greater) => pass.may_shorten(),
                Some(Ordering::Equal) | None => false,
            }
    })
}

/// How the retention of a topic compares with the declared one. A negative retention has no end.
fn retention(declared: &Declare, state: &State) -> Option<Ordering> {
    let present = state.topics.get(&declared.topic)?.retention_millis?;
    let wanted = declared.retention_millis.declared()?;
    Some(present.cast_unsigned().cmp(&wanted.cast_unsigned()))
}

/// The declared topics that exist with the topic for their dead letters.
fn existing(kafka: &DeclaredKafka, state: &State) -> Vec<String> {
    let declared = kafka.topics.iter().filter(|it| !it.is_for_dead_letters);
    let exists = |name: &str| state.topics.contains_key(name);
    let names = declared.map(|it| it.topic.clone());
    names
        .filter(|it| exists(it) && exists(&queue::dead(it)))
        .collect()
}

/// The dead letters. `None` if a number is unknown.
fn count(pass: Pass<'_>, kafka: &DeclaredKafka, state: &State) -> Option<Counts> {
    let declared = kafka.topics.iter().filter(|it| !it.is_for_dead_letters);
    let dead_letters = declared.map(|it| {
        let records = state.topics.get(&queue::dead(&it.topic))?.records?;
        Some((it.topic.as_str(), records))
    });
    let dead_letters = dead_letters.collect::<Option<_>>()?;
    Some(Counts::new(dead_letters, BTreeMap::new(), pass.now))
}

/// `None` until the token is stored: before that, each pass generates another one.
pub(super) fn source(
    broker: &ValidatedBroker,
    kafka: &DeclaredKafka,
    observed: &Observed,
) -> Option<KafkaSource> {
    let (tier, topics) = (&broker.tier, kafka.topics.iter());
    observed.get(Kind::Secret, &BindingReference::of(&tier.name).name)?;
    let request = StateRequest {
        topics: topics.map(|it| it.topic.clone()).collect(),
        group: None,
    };
    source_of(
        &tier.name,
        (&tier.namespace, &broker.cluster_domain),
        request,
        observed,
    )
}

/// The source for a question to the agent of a broker.
pub(crate) fn source_of(
    broker: &str,
    (namespace, cluster_domain): (&str, &str),
    request: StateRequest,
    observed: &Observed,
) -> Option<KafkaSource> {
    let token = text(observed.secret(&auth_name(broker))?, TOKEN_KEY)?;
    Some(KafkaSource {
        host: names::host(&agent::name(broker), namespace, cluster_domain),
        token: Password::new(token),
        request,
    })
}
