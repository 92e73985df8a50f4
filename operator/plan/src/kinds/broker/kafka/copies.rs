//! A Kafka never adds replicas to a partition by itself. So three nodes that start from the volume of one
//! would look replicated, and still have one copy of each record.

use orlop_contract::kafka::State;
use orlop_crds::{Fix, Reason, RootCause};

use crate::{
    Observed,
    tier::{Volumes, may_have_data, nodes::Nodes},
};

/// Why a new broker must not start from the volumes that an earlier one has left.
pub(super) fn other_size(nodes: &Nodes, observed: &Observed) -> Option<RootCause> {
    if nodes.recorded_members.is_some() || observed.stateful_sets().next().is_some() {
        return None;
    }
    let claims = (0..3).map(|index| Volumes::claim_of(&nodes.pod_name(index)).name);
    let has_data = |name: &String| observed.claim(name).is_some_and(may_have_data);
    let kept: Vec<_> = claims.filter(has_data).collect();
    let is_single = *kept.last()? == Volumes::claim_of(&nodes.pod_name(0)).name;
    let earlier = if is_single { 1 } else { 3 };
    let detail =
        format!("the volumes are those of a Kafka with `nodes: {earlier}`, which cannot change");
    let fix = format!(
        "delete the broker, and declare it with `nodes: {earlier}` or with another name; to start without the \
         records instead, run `kubectl delete pvc {}`",
        kept.join(" ")
    );
    let cause = nodes.tier.cause(Reason::InvalidSpec, detail);
    (earlier != nodes.wanted).then(|| cause.with_fix(Fix::change("nodes", fix)))
}

/// A remark about the first declared topic that does not have a copy on each node, such as one that a client
/// has created.
pub(super) fn too_few(nodes: &Nodes, state: &State) -> Option<String> {
    let (name, copies) = state.topics.iter().find_map(|(name, topic)| {
        Some((
            name,
            topic
                .copies
                .filter(|copies| *copies < nodes.wanted.into())?,
        ))
    })?;
    Some(format!(
        "; '{name}' has {copies} of {} copies, so give it more with `kafka-reassign-partitions.sh`",
        nodes.wanted
    ))
}
