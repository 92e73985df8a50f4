//! RabbitMQ as the engine of a broker.

mod build;
mod config;
mod external;
mod members;
mod status;
pub(super) mod topology;

use orlop_contract::queue::{ADMIN_USER, AMQP_PORT, MANAGEMENT_PORT, VHOST};
use orlop_crds::{
    BindingReference, BrokerTier, BrokerTierStatus, Reason, RootCause, broker_tier::Replication,
};

use self::{
    build::Builder,
    members::{Members, Step},
    topology::{DeclaredQueue, Topology},
};
use super::{
    auth_name,
    counts::Counts,
    nodes,
    status::Pass,
    validate::{self, Hosting, ValidatedBroker},
};
use crate::{
    Kind, Object, ObjectName, Observed, Password, RabbitMqSource, RabbitMqTask, Report, Writes,
    names,
    program::job,
    protocols::rabbitmq::action::Action,
    tier::{self, credentials::text, nodes::Nodes},
};

/// The part of the plan that differs between a broker with nodes and an external one.
struct Hosted {
    nodes: Option<Nodes>,
    topology: Topology,
    writes: Writes,
    /// Commands that change the members of queues.
    actions: Vec<Action>,
    /// Has only the endpoint and the record of the members.
    status: BrokerTierStatus,
    /// A failure that the answers of the broker do not show.
    failure: Option<RootCause>,
    /// A change of the nodes that is in progress.
    change: Option<RootCause>,
}

pub(super) fn plan(pass: Pass<'_>, queues: &[DeclaredQueue]) -> Report<BrokerTierStatus> {
    let hosted = match &pass.broker.hosting {
        Hosting::Own(nodes) => with_nodes(pass, nodes, queues),
        Hosting::External { secret } => without_nodes(pass, secret, queues),
    };
    let snapshot = pass.observed.snapshots.rabbitmq.as_ref();
    let reading = snapshot.and_then(|snapshot| snapshot.recent(pass.now));
    let difference = reading.map(|reading| hosted.topology.diff(reading));
    let counted = reading.and_then(|reading| Counts::of_queues(queues, reading, pass.now));
    let (counts, count_at) = Counts::recorded(pass.recorded).next(counted, pass.now);
    let answer = reading.zip(difference.as_ref());
    let readiness = match hosted.failure {
        Some(failure) => Some(failure.into()),
        None => status::of_answer(pass, answer, hosted.change, (queues.len(), &counts)),
    };
    let existing = difference.as_ref().map(|difference| {
        let names = queues.iter().map(|queue| queue.name.clone());
        names.filter(|name| difference.is_declared(name)).collect()
    });
    let has_settings = difference
        .as_ref()
        .is_some_and(|difference| difference.actions.is_empty());
    let status = BrokerTierStatus {
        declared_generation: pass.declared_generation(has_settings),
        endpoint: hosted.status.endpoint,
        members: hosted.status.members,
        is_removing_member: hosted.status.is_removing_member,
        replication: hosted.status.replication,
        ..pass.status(hosted.nodes.as_ref(), existing, counts)
    };
    let source = source(pass.broker, pass.observed);
    let task = |action| {
        let source = source.clone()?;
        Some(crate::Action::RabbitMq(Box::new(RabbitMqTask {
            source,
            action,
        })))
    };
    let declarations = difference.into_iter().flat_map(|it| it.actions);
    let report = Report {
        wake_at: count_at,
        actions: declarations
            .chain(hosted.actions)
            .filter_map(task)
            .collect(),
        ..Report::new(status, readiness, hosted.writes)
    };
    pass.finish(report, snapshot.is_some_and(|it| it.failure.is_some()))
}

fn with_nodes(pass: Pass<'_>, nodes: &Nodes, queues: &[DeclaredQueue]) -> Hosted {
    let (observed, members) = (pass.observed, Members::of(pass, nodes));
    let credentials = &build::credentials(nodes, observed);
    let nodes = nodes.keep_rendering(observed, |nodes| {
        Builder {
            nodes,
            credentials,
            observed,
        }
        .stateful_sets(members.count)
    });
    let snapshot = observed.snapshots.rabbitmq.as_ref();
    let answer = snapshot.and_then(|snapshot| snapshot.answer.as_ref());
    let is_current = answer.is_some_and(|it| nodes.were_ready(members.staying(), it.at, observed));
    let reading = snapshot
        .and_then(|it| it.recent(pass.now))
        .filter(|_| is_current);
    let step = members.step(pass, &nodes, reading);
    let replication = (members.count > 1).then(|| {
        pass.replication(&nodes, members.count, snapshot, |it| {
            members.are_complete(&nodes, it)
        })
    });
    let builder = Builder {
        nodes: &nodes,
        credentials,
        observed,
    };
    let mut writes = writes(pass, &builder, members, &step, replication);
    let is_settled = members.are_settled(&nodes, &step);
    // The recorded replication is not enough to stop a node, because it may be old.
    let may_stop_one = is_settled && reading.is_some_and(|it| members.are_complete(&nodes, it));
    let is_restarting = nodes.restart_one(&mut writes, may_stop_one, credentials, observed);
    let change = if is_settled {
        let is_behind = snapshot.is_some() && replication == Some(Replication::Incomplete);
        let detail = "a node does not answer, or still copies messages";
        is_behind.then(|| pass.cause(Reason::Degraded, detail))
    } else {
        Some(status::of_members(pass, &nodes, members, &step))
    };
    let next = if let Step::Record(next) = step {
        next
    } else {
        members
    };
    Hosted {
        topology: Topology::new(build::users(credentials), config::permissions(), queues),
        writes,
        actions: if let Step::ChangeQueues(actions) = step {
            actions
        } else {
            Vec::new()
        },
        status: BrokerTierStatus {
            endpoint: Some(format!("amqp://{}:{AMQP_PORT}", build::host(&nodes))),
            members: (next.count > 1).then_some(next.count.into()),
            is_removing_member: next.is_removing,
            replication: (next.count > 1).then(|| {
                replication
                    .filter(|_| next == members)
                    .unwrap_or(Replication::Incomplete)
            }),
            ..BrokerTierStatus::default()
        },
        failure: pass.pod_cause(Some(&nodes), members.staying()).or_else(|| {
            is_restarting.then(|| pass.cause(Reason::Starting, "nodes are being replaced"))
        }),
        change,
        nodes: Some(nodes),
    }
}

fn writes(
    pass: Pass<'_>,
    builder: &Builder<'_>,
    members: Members,
    step: &Step,
    replication: Option<Replication>,
) -> Writes {
    let (nodes, last) = (builder.nodes, members.count - 1);
    // Without a current answer, a node that is being removed is neither deleted nor created again.
    let has_set = pass.observed.stateful_set(&nodes.set_name(last)).is_some();
    let is_gone = match step {
        Step::Delete => true,
        Step::Wait | Step::Record(_) | Step::MarkClaim { .. } | Step::Split(_) => {
            members.is_removing && !has_set
        }
        _ => false,
    };
    let mut objects = builder.objects(members.count - u8::from(is_gone));
    objects.extend(replication.map(|it| {
        nodes
            .budget(members.count, None, it == Replication::Complete)
            .into()
    }));
    // A Job that has succeeded is deleted. It runs again if it is still due, such as after its node
    // has joined the cluster again. A failed Job stays for the user, unless it changes streams.
    let (ended, others): (Vec<_>, Vec<_>) = pass.observed.jobs().partition(|job| {
        let result = job::result(job, pass.observed);
        result.is_some_and(|result| result.is_ok() || step.changes_streams())
    });
    let task = match step {
        Step::Leave => Some((build::LEAVE, last)),
        Step::Clean(index) => Some((build::CLEAN, *index)),
        Step::AddStreams(index, _) => Some((build::ADD_STREAMS, *index)),
        Step::DropStreams(_) => Some((build::DROP_STREAMS, last)),
        _ => None,
    };
    let due = task
        .iter()
        .filter(|_| ended.is_empty() && others.is_empty());
    objects.extend(due.map(|(task, index)| builder.job(task, *index).into()));
    let running = others
        .into_iter()
        .filter(|_| members.is_removing || task.is_some())
        .map(job::name);
    let mut writes = Writes::new(objects, running, pass.recorded, pass.observed);
    if let Step::MarkClaim { index, is_emptied } = *step {
        let claim = nodes.claim(index, pass.observed);
        writes
            .list
            .extend(claim.and_then(|claim| tier::set_emptied(&nodes.tier, claim, is_emptied)));
    }
    writes
}

fn without_nodes(pass: Pass<'_>, secret: &str, queues: &[DeclaredQueue]) -> Hosted {
    let tier = &pass.broker.tier;
    let entries = crate::tier::external::entries(
        (&pass.broker.tier, pass.observed),
        secret,
        external::KEYS,
        external::complete,
    );
    let binding = entries
        .iter()
        .map(|it| Object::from(tier::binding(tier, it.clone())));
    // An incomplete Secret does not delete the existing binding.
    let keep = ObjectName::new(Kind::Secret, &BindingReference::of(&tier.name).name);
    Hosted {
        nodes: None,
        topology: Topology::of_external_broker(queues, !pass.may_shorten()),
        writes: Writes::new(binding.collect(), [keep], pass.recorded, pass.observed),
        actions: Vec::new(),
        status: BrokerTierStatus {
            endpoint: entries.as_ref().ok().and_then(external::endpoint),
            ..BrokerTierStatus::default()
        },
        failure: entries.err(),
        change: pass
            .recorded
            .is_none()
            .then(|| pass.cause(Reason::Starting, "the broker has not answered yet")),
    }
}

/// `None` until the credentials are stored: before that, each pass generates others.
pub(super) fn source(broker: &ValidatedBroker, observed: &Observed) -> Option<RabbitMqSource> {
    let (tier, domain) = (&broker.tier, &broker.cluster_domain);
    let members = broker.nodes().map(|it| it.recorded_members.unwrap_or(1));
    let secret = match members {
        Some(_) => auth_name(&tier.name),
        None => BindingReference::of(&tier.name).name,
    };
    observed.get(Kind::Secret, &secret)?;
    source_by_name(&tier.name, members, (&tier.namespace, domain), observed)
}

/// The source of a broker for another object. It equals the broker's own source, so that both share
/// one poller.
pub(crate) fn source_of(
    broker: &BrokerTier,
    cluster_domain: &str,
    observed: &Observed,
) -> Option<RabbitMqSource> {
    let (name, namespace) = (
        broker.metadata.name.as_ref()?,
        broker.metadata.namespace.as_ref()?,
    );
    let members = broker
        .spec
        .external
        .is_none()
        .then(|| validate::members(broker));
    source_by_name(name, members, (namespace, cluster_domain), observed)
}

/// `members` is `None` for an external broker.
fn source_by_name(
    broker: &str,
    members: Option<u8>,
    (namespace, cluster_domain): (&str, &str),
    observed: &Observed,
) -> Option<RabbitMqSource> {
    let Some(members) = members else {
        return external::source(observed.secret(&BindingReference::of(broker).name)?);
    };
    let password = text(observed.secret(&auth_name(broker))?, build::ADMIN_PASSWORD)?;
    let hosts = (0..members).map(|index| nodes::host(broker, index, namespace, cluster_domain));
    Some(RabbitMqSource {
        host: names::host(broker, namespace, cluster_domain),
        port: MANAGEMENT_PORT,
        vhost: VHOST.to_owned(),
        user: ADMIN_USER.to_owned(),
        password: Password::new(password),
        nodes: hosts.filter(|_| members > 1).collect(),
        external: None,
    })
}
