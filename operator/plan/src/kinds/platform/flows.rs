//! The connections of an application's own pods, which are those of the edge, the jobs and the backups, and the
//! policies of an application with `isolated`.

use std::collections::BTreeSet;

use orlop_crds::{AppPlatformStatus, Flow};

use super::{children, shared_volumes::Volumes, validate::ValidatedPlatform};
use crate::{
    Kind, Neighbour, Object, ObjectName, Observed,
    isolation::{
        Isolation, Peer, Pods, Scope,
        flows::{self, flow, uses},
    },
    kinds::edge::{DesiredEdge, METRICS_PORT},
    names::{EDGE, EDGE_PORTS},
    program::bindings,
};

pub(super) fn of(
    platform: &ValidatedPlatform,
    edge: Option<&DesiredEdge<'_>>,
    volumes: &Volumes<'_>,
    observed: &Observed,
) -> Vec<Flow> {
    let application = Pods::of(Kind::AppPlatform, &platform.application.name);
    let mut all = BTreeSet::from_iter(volumes.flows());
    if let Some(edge) = edge {
        let pods = &application.part(EDGE);
        all.insert(flow(Peer::Anywhere, pods, EDGE_PORTS));
        all.insert(flow(Peer::Monitoring, pods, [METRICS_PORT]));
        let routed = platform.routed().into_iter();
        let routed = routed.map(|it| {
            ObjectName::new(Kind::AppService, &platform.application.object_name(it.name))
        });
        // Pods with an earlier configuration still forward to a service that has lost its route.
        let earlier = observed.children.iter().map(Object::name);
        let earlier = earlier.filter(|it| it.kind == Kind::AppService && edge.leads_to(&it.name));
        all.extend(routed.chain(earlier).map(|it| uses(pods, &it)));
    }
    for job in &platform.jobs {
        let pods = &application
            .part(&job.declared.name)
            .part(job.revision.as_str());
        for used in &job.declared.uses {
            let used = children::used_object(platform, &used.name);
            all.extend(
                used.target()
                    .map(|it| uses(pods, &bindings::object_name(it))),
            );
        }
        all.extend(flows::of_egress(pods, &job.declared.program.egress));
    }
    all.into_iter().collect()
}

/// `None` without `isolated`. `own` are the flows of this pass, which the status does not have yet.
pub(super) fn isolation(
    platform: &ValidatedPlatform,
    own: &[Flow],
    recorded: Option<&AppPlatformStatus>,
    observed: &Observed,
) -> Option<Isolation> {
    let scope = scope(platform)?;
    let name = ObjectName::new(Kind::AppPlatform, &platform.application.name);
    let others = observed
        .surroundings
        .neighbours
        .iter()
        .filter(|it| it.name != name);
    let mut neighbours: Vec<_> = others.cloned().collect();
    neighbours.push(Neighbour {
        name,
        application: Some(platform.application.name.clone()),
        flows: own.to_vec(),
        reason: None,
        broken_rules: 0,
    });
    let owner = platform.application.owner();
    Some(Isolation::new(
        (&owner, scope),
        &neighbours,
        recorded.filter(|status| !status.isolation_untested),
        observed,
    ))
}

pub(super) fn scope(platform: &ValidatedPlatform) -> Option<Scope<'_>> {
    platform
        .spec
        .isolated
        .then_some(Scope::Application(&platform.application.name))
}
