//! The connections of a service's pods.

use orlop_contract::{HEALTH_PORT, api};
use orlop_crds::{Flow, release::ReleaseRecord};

use super::validate::{ValidatedService, Workload};
use crate::{
    Kind, ObjectName, Observed,
    isolation::{
        Peer, Pods,
        flows::{self, flow, uses},
        revisions,
    },
    program::bindings,
};

/// Name of the port that the chart's PodMonitor reads.
const METRICS: &str = "metrics";
/// The address of a CDN's API is in a Secret. Those of Fastly and Cloudflare are public, with HTTPS.
const PURGE_PORT: u16 = 443;

/// The flows of the running revisions and of their checks.
pub(super) fn running(
    service: &ValidatedService,
    record: &ReleaseRecord,
    observed: &Observed,
) -> Vec<Flow> {
    let pods = Pods::of(Kind::AppService, &service.name);
    let declared = (Some(service.revision.as_str()), &declared(service)[..]);
    let mut all = revisions::running(&pods, declared, record, observed);
    if service.release.checks.iter().any(|it| it.job.is_some()) {
        all.push(uses(&pods.part(Pods::JOBS), &pods.owner));
    }
    all
}

/// The flows of the spec.
pub(super) fn declared(service: &ValidatedService) -> Vec<Flow> {
    let (pods, spec) = (&Pods::of(Kind::AppService, &service.name), &service.spec);
    let further = &spec.container.ports;
    let (main, metrics) = match &service.workload {
        Workload::Api(_) => (Some(api::PORT.into()), Some(HEALTH_PORT.into())),
        Workload::Container { port, .. } => (*port, spec.port_named(METRICS)),
    };
    let others = further
        .iter()
        .map(|further| further.port)
        .filter(|port| Some(*port) != main);
    let ports: Vec<_> = main.into_iter().chain(others).collect();
    // A flow without ports would open all of them.
    let mut all = Vec::from_iter((!ports.is_empty()).then(|| flow(Peer::Clients, pods, ports)));
    // The operator verifies each release, and sends the requests of checks.
    all.extend(main.map(|port| flow(Peer::Operator, pods, [port])));
    all.extend(metrics.map(|port| flow(Peer::Monitoring, pods, [port])));
    let exposed = spec.container.expose.iter().flat_map(|it| &it.ports);
    let exposed = exposed.filter_map(|it| spec.port_named(&it.name));
    all.extend(exposed.map(|port| flow(Peer::Anywhere, pods, [port])));
    all.extend(bindings::targets(spec).map(|it| uses(pods, &bindings::object_name(it))));
    all.extend(flows::of_egress(pods, &spec.template.program.egress));
    if let Some(api) = &spec.api {
        let remote = api
            .services()
            .map(|it| ObjectName::new(Kind::AppService, it));
        all.extend(remote.map(|it| uses(pods, &it)));
        let issuers = api.auth.iter().flat_map(|it| &it.issuers);
        let keys = issuers.map(|it| it.jwks_url.as_ref().unwrap_or(&it.url));
        all.extend(
            keys.flat_map(|url| flows::to_servers(&pods.into(), (url, None), &service.namespace)),
        );
        let purge = spec.cdn.as_ref().and_then(|it| it.purge.as_ref());
        all.extend(purge.map(|_| flow(pods, Peer::Internet, [PURGE_PORT])));
    }
    all.sort();
    all.dedup();
    all
}
