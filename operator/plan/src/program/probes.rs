//! Probes of the main container and of sidecars.

use k8s_openapi::{
    api::core::v1::{Container, ExecAction, HTTPGetAction, HTTPHeader, Probe, TCPSocketAction},
    apimachinery::pkg::util::intstr::IntOrString,
};
use orlop_crds::pod as spec;

use crate::kube::pods::non_empty;

const PERIOD_SECS: i32 = 2;
/// Time for a program to start if it declares no other. Servers on the JVM and programs that build
/// caches or migrate tables need minutes.
const STARTUP_SECS: i32 = 600;
/// Longest pause between two probes of a container that starts.
const STARTUP_PERIOD_SECS_MAX: i32 = 10;

/// Adds the probes to a container. `port` is the name of the port that they use by default, if it has one.
pub(crate) fn probed(container: Container, probes: &spec::Probes, port: Option<&str>) -> Container {
    let spec::Probes {
        startup: declared,
        readiness,
        liveness,
    } = probes;
    // `liveness` must not stop a container before it was ready once. Without `liveness`, nothing
    // stops it.
    let ready = liveness.as_ref().map(|it| readiness.as_ref().unwrap_or(it));
    let probe = |declared: &spec::Probe| probe(declared, port.unwrap_or_default());
    let readiness = readiness.clone().or(port.map(|_| accepts_connections()));
    Container {
        readiness_probe: readiness.as_ref().map(probe),
        liveness_probe: liveness.as_ref().map(probe),
        startup_probe: startup(declared.as_ref(), ready).as_ref().map(probe),
        ..container
    }
}

/// Adds the probes to a sidecar, or to another container without a port. The kubelet delays the later containers only for a startup probe,
/// so a sidecar with any probe gets one.
pub(crate) fn probed_sidecar(container: Container, probes: &spec::SidecarProbes) -> Container {
    let spec::SidecarProbes {
        startup: declared,
        readiness,
        liveness,
    } = probes;
    let ready = readiness.as_ref().or(liveness.as_ref());
    // The schema requires the ports of a sidecar.
    let probe = |declared: &spec::Probe| probe(declared, "");
    Container {
        readiness_probe: readiness.as_ref().map(probe),
        liveness_probe: liveness.as_ref().map(probe),
        startup_probe: startup(declared.as_ref(), ready).as_ref().map(probe),
        ..container
    }
}

/// The `declared` startup probe, or else one that waits until `ready` has succeeded once.
fn startup(declared: Option<&spec::Probe>, ready: Option<&spec::Probe>) -> Option<spec::Probe> {
    if let Some(declared) = declared {
        let period = declared.period_seconds.unwrap_or(PERIOD_SECS);
        let failures = declared.failure_threshold;
        return Some(spec::Probe {
            failure_threshold: failures.or_else(|| Some(failures_while_starting(period))),
            ..declared.clone()
        });
    }
    let ready = ready?;
    let period = ready.period_seconds.unwrap_or(PERIOD_SECS);
    let period = period.clamp(1, STARTUP_PERIOD_SECS_MAX);
    Some(spec::Probe {
        initial_delay_seconds: None,
        period_seconds: Some(period),
        failure_threshold: Some(failures_while_starting(period)),
        ..ready.clone()
    })
}

/// Failed probes in [`STARTUP_SECS`].
fn failures_while_starting(period: i32) -> i32 {
    let period = period.max(1);
    (STARTUP_SECS + period - 1) / period
}

/// Readiness probe of a service that declares none.
fn accepts_connections() -> spec::Probe {
    spec::Probe {
        http_get: None,
        tcp_socket: Some(spec::TcpSocket::default()),
        exec: None,
        initial_delay_seconds: None,
        period_seconds: None,
        timeout_seconds: None,
        failure_threshold: None,
    }
}

fn probe(declared: &spec::Probe, default_port: &str) -> Probe {
    let spec::Probe {
        http_get,
        tcp_socket,
        exec,
        initial_delay_seconds,
        period_seconds,
        timeout_seconds,
        failure_threshold,
    } = declared;
    let port = |port: Option<i32>| {
        port.map_or_else(
            || IntOrString::String(default_port.to_owned()),
            IntOrString::Int,
        )
    };
    let header = |header: &spec::HttpHeader| HTTPHeader {
        name: header.name.clone(),
        value: header.value.clone(),
    };
    Probe {
        http_get: http_get.as_ref().map(|of| HTTPGetAction {
            path: Some(of.path.clone()),
            port: port(of.port),
            http_headers: non_empty(of.http_headers.iter().map(header).collect()),
            ..HTTPGetAction::default()
        }),
        tcp_socket: tcp_socket.as_ref().map(|of| TCPSocketAction {
            port: port(of.port),
            ..TCPSocketAction::default()
        }),
        exec: exec.as_ref().map(|of| ExecAction {
            command: Some(of.command.clone()),
        }),
        // The API omits a zero.
        initial_delay_seconds: initial_delay_seconds.filter(|seconds| *seconds > 0),
        period_seconds: Some(period_seconds.unwrap_or(PERIOD_SECS)),
        timeout_seconds: Some(timeout_seconds.unwrap_or(2)),
        failure_threshold: Some(failure_threshold.unwrap_or(3)),
        ..Probe::default()
    }
}
