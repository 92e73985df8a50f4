//! Whether a RabbitMQ is ready, and otherwise why not.

use std::collections::BTreeSet;

use orlop_crds::{Fix, Reason, RootCause};

use super::{
    members::{Members, Step},
    topology::{TopologyDiff, declared_name},
};
use crate::{
    ReadFailure, Readiness,
    kinds::broker::{auth_name, counts::Counts, status::Pass},
    kube::labels,
    program::job,
    protocols::rabbitmq::reading::{Alarm, BrokerReading, Cluster, Placement, QueueKind},
    tier::nodes::Nodes,
};

/// Most queue names in a message. Further names are counted.
const NAMES_MAX: usize = 3;

/// The readiness that follows from the broker's answer. `change` is a change of its nodes that is in
/// progress. `None` after a restart of the operator, until the broker was polled.
pub(super) fn of_answer(
    pass: Pass<'_>,
    answer: Option<(&BrokerReading, &TopologyDiff)>,
    change: Option<RootCause>,
    (declared, counts): (usize, &Counts),
) -> Option<Readiness> {
    let Some((reading, difference)) = answer else {
        let snapshot = pass.observed.snapshots.rabbitmq.as_ref();
        let failure = snapshot.and_then(|snapshot| snapshot.failure.as_ref());
        return failure
            .map(|it| failed_poll(pass, it))
            .or(change)
            .map(Readiness::from);
    };
    let full =
        |what: &str| format!("the {what} is nearly full, and the broker accepts no messages");
    let cause = if reading.alarms.contains(&Alarm::Disk) {
        Some(pass.cause(Reason::DiskFull, full("volume")))
    } else if reading.alarms.contains(&Alarm::Memory) {
        Some(pass.cause(Reason::MemoryFull, full("memory")))
    } else if let Some((queue, found)) = difference.conflicts.first_key_value() {
        let message = format!("'{queue}' exists on the broker as {found}");
        let field = format!("spec.rabbitmq.queues[{}].name", declared_name(queue));
        let fix = "declare the queue with another name; only if nobody needs the existing queue and its \
                   messages, delete that instead";
        Some(
            pass.cause(Reason::NameTaken, message)
                .with_fix(Fix::change(field, fix)),
        )
    } else {
        let declaring = difference.is_incomplete.then(|| pass.declaring("queues"));
        declaring.or(change)
    };
    let undeclared = match pass.broker.nodes() {
        Some(_) => "no longer declared, and kept",
        None => "declared earlier or by another application, and kept",
    };
    let declared = format!(
        "queues declared: {declared}{}{}{}{}",
        reading
            .cluster
            .as_ref()
            .map_or_default(remarks_on_placement),
        remark(undeclared, &difference.undeclared),
        remark(
            "still with the delays or the `keep` of an earlier or another manifest",
            &difference.with_other_settings
        ),
        remark(
            "not created by Orlop, and left as they are",
            &difference.of_others
        ),
    );
    Some(cause.map_or_else(|| pass.available(&declared, counts), Readiness::from))
}

fn failed_poll(pass: Pass<'_>, failure: &ReadFailure) -> RootCause {
    let cause = pass.failed_poll("the management interface", failure);
    if cause.reason != Reason::CredentialsRefused || pass.broker.nodes().is_none() {
        return cause;
    }
    let secret = auth_name(&pass.broker.tier.name);
    RootCause {
        detail: format!(
            "the broker refuses the operator's password, which is in Secret '{secret}'"
        ),
        ..cause
    }
    .with_fix(Fix::outside(
        "delete the pod: the broker reads the password when it starts",
    ))
}

/// Remarks on the queues that are not on all nodes, and do not count for `status.replication`.
fn remarks_on_placement(cluster: &Cluster) -> String {
    let name = |placement: &Placement| placement.queue.clone();
    let members = cluster.members.iter();
    let partial = members.flat_map(|host| cluster.streams_without(host));
    let placements = cluster.placements.iter();
    let classic = placements.filter(|placement| placement.kind == QueueKind::Classic);
    remark(
        "streams that refuse consumers on some nodes until they have a copy there",
        &partial.map(name).collect(),
    ) + &remark(
        "classic queues, which do not survive the loss of their node",
        &classic.map(name).collect(),
    )
}

/// The change of the members that is in progress.
pub(super) fn of_members(
    pass: Pass<'_>,
    nodes: &Nodes,
    members: Members,
    step: &Step,
) -> RootCause {
    let detail = match step {
        Step::Blocked(detail, fix) => {
            return pass
                .cause(Reason::ResizeBlocked, detail)
                .with_fix(fix.clone());
        }
        Step::Split(outside) => return split(pass, nodes, outside),
        _ if members.is_removing || members.count > nodes.wanted => {
            format!(
                "the cluster shrinks to {}, one node at a time",
                nodes.wanted
            )
        }
        _ if members.count < nodes.wanted => {
            format!("the cluster grows to {}, one node at a time", nodes.wanted)
        }
        _ => "the queues get members on all nodes".to_owned(),
    };
    let of_stream = match step {
        Step::AddStreams(index, stream) => Some(format!(
            "stream '{stream}' gets a copy on {}",
            nodes.pod_name(*index)
        )),
        Step::DropStreams(stream) => Some(format!(
            "stream '{stream}' gives up its copy on {} when the others have caught up",
            nodes.pod_name(members.count - 1)
        )),
        _ => None,
    };
    if let Some(of_stream) = of_stream {
        // A failed Job is replaced, so the command selects the pods of the present one.
        let fix = format!(
            "wait; if that does not end, `kubectl logs --selector {}={}` shows RabbitMQ's answers to the last \
             attempts: repair or delete the stream that they name; if they name none, keep clients from declaring \
             new streams for a minute",
            labels::TASK_OF,
            nodes.tier.name
        );
        return pass
            .cause(Reason::Progressing, format!("{detail}: {of_stream}"))
            .with_fix(Fix::outside(fix));
    }
    let mut jobs = pass.observed.jobs();
    if let Some(Err(failure)) = jobs.find_map(|job| job::result(job, pass.observed)) {
        let detail = format!("the Job that changes a node {failure}");
        let fix = "read the log of the Job, then delete it to try again";
        return pass
            .cause(Reason::ResizeBlocked, detail)
            .with_fix(Fix::outside(fix));
    }
    pass.cause(Reason::Progressing, detail)
}

/// Clients reach both clusters through the Service, so either may have messages that the other lacks.
fn split(pass: Pass<'_>, nodes: &Nodes, outside: &[u8]) -> RootCause {
    let pods: Vec<_> = outside.iter().map(|index| nodes.pod_name(*index)).collect();
    let detail = format!(
        "the nodes form two clusters, and one of them has only {}",
        pods.join(" and ")
    );
    let fix = "compare `rabbitmqctl list_queues --vhost orlop` in both; move the messages that you need out of \
               one, and delete all its claims and pods together";
    pass.cause(Reason::DataConflict, detail)
        .with_fix(Fix::outside(fix))
}

/// A remark that states a fact about the named queues, such as `; FACT: 'mail', 'sms' and 2 more`. It is empty
/// without a name.
fn remark(fact: &str, names: &BTreeSet<String>) -> String {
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
    format!("; {fact}: {}{more}", quoted.join(", "))
}
