//! A service without a port, such as Sidekiq or a scheduler.
//!
//! Such a program fetches its own work from its first second, so the Service cannot keep work from a revision.
//! A new revision therefore starts only after its gate, and the old one stops as soon as the new one is ready.
//!
//! The Service exists nevertheless. Its selector records the active revision, and it lets a release or an `undo`
//! go between revisions with and without a port.

use k8s_openapi::api::core::v1::PodTemplateSpec;
use orlop_crds::{AppServiceSpec, pod::Probe};

use super::build;
use crate::Invalid;

/// Refuses the settings that are about requests.
pub(super) fn validate(spec: &AppServiceSpec) -> Result<(), Invalid> {
    let release = spec.template.release.clone().unwrap_or_default();
    let strategy = release.strategy;
    let settings = [
        ("protocol", spec.container.protocol.is_some()),
        ("appProtocol", spec.template.app_protocol.is_some()),
        ("keepAssets", spec.keep_assets.is_some()),
        ("release.preview", strategy.preview.is_some()),
        ("release.drain", strategy.drain.is_some()),
        (
            "release.keepOld",
            strategy.keep_old.is_some_and(|time| time.as_millis() > 0),
        ),
        (
            "release.checks[].http",
            release.checks.iter().any(|check| check.http.is_some()),
        ),
    ];
    if let Some((field, _)) = settings.into_iter().find(|(_, is_set)| *is_set) {
        return Err(Invalid::in_spec(
            field,
            "must not be set without `port`, because the service gets no requests",
        ));
    }
    let probes = spec.container.probes.clone().unwrap_or_default();
    let probes = [
        ("startup", probes.startup),
        ("readiness", probes.readiness),
        ("liveness", probes.liveness),
    ];
    for (name, probe) in probes {
        if probe.as_ref().is_some_and(needs_main_port) {
            return Err(Invalid::in_spec(
                &format!("probes.{name}"),
                "must name its own port, because the service has no `port`",
            ));
        }
    }
    Ok(())
}

fn needs_main_port(probe: &Probe) -> bool {
    probe
        .http_get
        .as_ref()
        .is_some_and(|request| request.port.is_none())
        || probe
            .tcp_socket
            .as_ref()
            .is_some_and(|socket| socket.port.is_none())
}

/// Whether the pods of a revision lack the port. After an `undo`, that can differ from the spec.
pub(super) fn applies_to(template: &PodTemplateSpec) -> bool {
    let containers = template.spec.iter().flat_map(|pod| &pod.containers);
    let mut ports = containers.flat_map(|container| &container.ports).flatten();
    ports.all(|port| port.name != Some(build::port_name()))
}
