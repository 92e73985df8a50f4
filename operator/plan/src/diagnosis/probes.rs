//! Failed probes, from the kubelet's events.

use std::net::IpAddr;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{
    apps::v1::Deployment,
    core::v1::{ContainerStateTerminated, ContainerStatus, Pod, Probe},
};
use orlop_crds::{BrokerTier, CommonStatus as _, ConditionType, Duration, Fix, Reason};

use super::{Cause, RECOVERED_AFTER, has_run_for, is_out_of_memory, quoted};
use crate::{
    Kind, ObjectName, Observed,
    kube::pod_status::{last_termination, readiness_changed_at, started_at},
};

/// Failed probes are ignored for this long after the start of a container: it is still starting.
const WARM_UP: SignedDuration = SignedDuration::from_secs(6);
/// Time in which a new container may give no answer to its readiness probe. Most servers listen
/// within it. A slower one declares a startup probe.
const START_TIME: SignedDuration = SignedDuration::from_mins(2);
/// The same for a program that may have waited for a data service, whose own start takes minutes.
const START_TIME_WITH_DATA: SignedDuration = SignedDuration::from_mins(10);
/// Time in which a worker connects to a broker that has become ready. It pauses between attempts.
const CONNECT_TIME: SignedDuration = SignedDuration::from_mins(1);
/// Exit codes of a container that does not handle SIGTERM, or is killed after its grace period.
const STOPPED: [i32; 2] = [128 + 15, 128 + 9];

/// A container that runs but fails its probe, or that was killed because of it. A container that
/// ends by itself fails its probes too, but then its exit is the cause.
pub(super) fn probe_failure(
    deployment: Option<&Deployment>,
    pod: &Pod,
    status: &ContainerStatus,
    observed: &Observed,
    now: Timestamp,
) -> Option<Cause> {
    let name = pod.metadata.name.as_deref()?;
    let mut failures = observed.probe_failures.iter();
    let failure = failures.find(|failure| failure.pod == name)?;
    if is_warming_up(status, now) {
        return None;
    }
    let probe = ProbeKind::of(&failure.message);
    let allowed = probe.and_then(|probe| probe.time_allowed(deployment?, &status.name));
    let message = quoted(&without_addresses(&failure.message));
    if is_first_start(pod, status) {
        if let Some(awaited) = awaited_data_service(observed) {
            return Some(awaited);
        }
        if probe == Some(ProbeKind::Startup) || may_be_starting(status, &message, observed, now) {
            // Data services describe their start themselves.
            let fix =
                "if the program has finished its start, correct `port` or `probes`; otherwise wait";
            let cause = Cause::new(
                Reason::Starting,
                format!("the container is starting: {message}"),
            );
            return deployment.map(|_| cause.with_fix(Fix::wait(fix).with_field("probes")));
        }
    } else if probe.is_none() && status.restart_count == 0 && may_be_connecting(observed, now) {
        return Some(Cause::new(
            Reason::Starting,
            "its pods connect to the broker again".to_owned(),
        ));
    }
    let cause = |message| {
        let reason = Reason::ProbeFailing;
        Some(Cause::new(reason, message))
    };
    let Some(ended) = last_termination(status) else {
        return cause(message);
    };
    let was_stopped = STOPPED.contains(&ended.exit_code) && !is_out_of_memory(ended);
    let kills = observed.probe_kills.iter().filter(|kill| kill.pod == name);
    let mut kills = kills.map(|kill| kill.at);
    let was_killed = probe.is_some()
        && (was_stopped
            || kills.any(|at| is_within(at, ended))
            || probe == Some(ProbeKind::Startup)
                && allowed.is_some_and(|time| has_lasted(ended, time)));
    if was_killed && !has_run_for(status, RECOVERED_AFTER, now) {
        let time = allowed.map(|time| {
            let time = Duration::from_secs(time.as_secs().unsigned_abs());
            format!(" for {time}")
        });
        let time = time.unwrap_or_default();
        return cause(format!(
            "the container was killed after its probe had failed{time}: {message}"
        ));
    }
    if was_stopped || has_run_for(status, RECOVERED_AFTER, now) {
        return cause(message);
    }
    None
}

/// A sidecar that runs, but does not pass its startup or readiness probe. An init container is never
/// ready while it runs, but it counts as started, and the main container waits for it.
pub(super) fn sidecar_probe(pod: &Pod, status: &ContainerStatus, now: Timestamp) -> Option<Cause> {
    let main = pod.status.iter().flat_map(|it| &it.container_statuses);
    let probe = if status.started == Some(false) {
        "startup"
    } else if main.flatten().any(|main| started_at(main).is_some()) {
        "readiness"
    } else {
        return None;
    };
    has_run_for(status, START_TIME, now).then(|| {
        Cause::new(
            Reason::ProbeFailing,
            format!("it runs, but does not pass its {probe} probe"),
        )
    })
}

/// Whether the container runs for the first time and its pod has not been ready yet.
fn is_first_start(pod: &Pod, status: &ContainerStatus) -> bool {
    let unready_since = readiness_changed_at(pod);
    // The kubelet can set the condition a moment after it has started the container.
    let was_ready =
        |started| unready_since.is_some_and(|time| time.duration_since(started) > WARM_UP);
    status.restart_count == 0 && started_at(status).is_some_and(|started| !was_ready(started))
}

/// Whether a new container may still fail its readiness probe with this message.
fn may_be_starting(
    status: &ContainerStatus,
    message: &str,
    observed: &Observed,
    now: Timestamp,
) -> bool {
    // A program that answers with an error has started, unless it is about to connect.
    if message.contains("statuscode") {
        return may_be_connecting(observed, now);
    }
    let time = if observed.existing.iter().any(is_data_service) {
        START_TIME_WITH_DATA
    } else {
        START_TIME
    };
    !has_run_for(status, time, now)
}

/// Whether the broker of a worker has become ready only a moment ago.
fn may_be_connecting(observed: &Observed, now: Timestamp) -> bool {
    let brokers = observed
        .references::<BrokerTier>()
        .filter_map(|broker| broker.status.as_ref());
    let mut ready = brokers.filter_map(|status| status.condition(ConditionType::Ready));
    ready.any(|ready| now.duration_since(ready.last_transition_time.0) < CONNECT_TIME)
}

fn is_data_service(object: &ObjectName) -> bool {
    object.kind.is_own() && object.kind != Kind::AppService
}

/// A used data service that is not ready. Programs such as Orlop's runtimes wait for it.
fn awaited_data_service(observed: &Observed) -> Option<Cause> {
    let mut unready = observed.existing.difference(&observed.ready);
    let used = unready.find(|it| is_data_service(it))?;
    Some(Cause::new(
        Reason::DependencyNotReady,
        format!(
            "its pods are not ready, and neither is {} '{}', which they use",
            used.kind, used.name
        ),
    ))
}

/// A probe whose failure stops the container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ProbeKind {
    Startup,
    Liveness,
}

impl ProbeKind {
    /// Reads the kubelet's message: `Liveness probe failed: ...`.
    fn of(message: &str) -> Option<Self> {
        match message.split_once(" probe ")?.0 {
            "Startup" => Some(Self::Startup),
            "Liveness" => Some(Self::Liveness),
            _ => None,
        }
    }

    /// Time for which the probe of a container may fail.
    fn time_allowed(self, deployment: &Deployment, container: &str) -> Option<SignedDuration> {
        let pod = deployment.spec.as_ref()?.template.spec.as_ref()?;
        let container = pod.containers.iter().find(|it| it.name == container)?;
        let probe: &Probe = match self {
            Self::Startup => container.startup_probe.as_ref()?,
            Self::Liveness => container.liveness_probe.as_ref()?,
        };
        let secs = i64::from(probe.period_seconds?) * i64::from(probe.failure_threshold?);
        Some(SignedDuration::from_secs(secs))
    }
}

fn is_within(time: Timestamp, ended: &ContainerStateTerminated) -> bool {
    let (started, finished) = (ended.started_at.as_ref(), ended.finished_at.as_ref());
    started.is_some_and(|started| started.0 <= time)
        && finished.is_some_and(|finished| time <= finished.0)
}

fn has_lasted(ended: &ContainerStateTerminated, time: SignedDuration) -> bool {
    let times = ended.started_at.as_ref().zip(ended.finished_at.as_ref());
    times.is_some_and(|(started, finished)| finished.0.duration_since(started.0) >= time)
}

fn is_warming_up(status: &ContainerStatus, now: Timestamp) -> bool {
    status.restart_count == 0 && started_at(status).is_some() && !has_run_for(status, WARM_UP, now)
}

/// The kubelet's message without IP addresses, which change with every pod:
/// `Readiness probe failed: GET port 3000/ready: connection refused`.
pub(super) fn without_addresses(message: &str) -> String {
    let Some((probe, error)) = message.split_once(" probe failed: ") else {
        return without_ip_words(message);
    };
    let request = error.strip_prefix("Get \"");
    let request = request.and_then(|request| request.split_once("\": "));
    let cause = if let Some((url, error)) = request {
        let cause = network_error(error).map_or(error, |(_, cause)| cause);
        format!("GET {}: {cause}", port_and_path(url))
    } else if let Some((port, cause)) = network_error(error) {
        format!("port {port}: {cause}")
    } else {
        without_ip_words(error)
    };
    format!("{probe} probe failed: {cause}")
}

/// `port 3000/ready` of `http://192.0.2.7:3000/ready`.
fn port_and_path(url: &str) -> String {
    let address = url.split_once("://").map_or(url, |(_, address)| address);
    let (authority, path) = address.split_at(address.find('/').unwrap_or(address.len()));
    let port = authority.rsplit_once(':').map_or("80", |(_, port)| port);
    format!("port {port}{path}")
}

/// Port and cause of `dial tcp 192.0.2.7:3000: connect: connection refused`.
fn network_error(error: &str) -> Option<(&str, &str)> {
    let (operation, rest) = error.split_once(" tcp ")?;
    let (addresses, cause) = rest.split_once(": ")?;
    let (_, port) = addresses.rsplit_once(':')?;
    let system_call = ["connect: ", "read: ", "write: "];
    let cause = system_call
        .iter()
        .find_map(|call| cause.strip_prefix(call))
        .unwrap_or(cause);
    matches!(operation, "dial" | "read" | "write").then_some((port, cause))
}

fn without_ip_words(text: &str) -> String {
    let words = text.split(' ').map(|word| match word.split_once(':') {
        Some((host, port)) if host.parse::<IpAddr>().is_ok() => format!("port {port}"),
        _ => word.to_owned(),
    });
    words.collect::<Vec<_>>().join(" ")
}
