//! Checks that the operator has memory to spare.
//!
//! Its memory grows with the number of applications and pods, and a restart needs more for a moment.
//! So the check warns from half of the limit, as the alert `OrlopOperatorMemoryHigh` does. It asks
//! the pods themselves, because many clusters have no metrics server.

use anyhow::Context as _;
use http::Request;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use kube::ResourceExt as _;
use orlop_crds::quantity::Amount;

use super::Finding;
use crate::{cluster::Cluster, db::size, forward, installed};

const SUBJECT: &str = "memory";
const METRICS_PORT: u16 = 8080;
/// The operator has several series for each object, so its metrics are far larger than other answers.
const METRICS_BYTES_MAX: usize = 256 << 20;

/// The memory of one pod of the operator.
pub(super) struct Memory {
    pub(super) pod: Pod,
    /// The name of its operator, unless that is the main one.
    pub(super) additional: Option<String>,
    /// In bytes, or why they are unknown. `None` if the pod does not run, or the user may not ask it.
    pub(super) resident: Option<Result<u64, String>>,
}

pub(super) fn runs(pod: &Pod) -> bool {
    let state = container(pod).and_then(|container| container.state.as_ref());
    pod.metadata.deletion_timestamp.is_none() && state.is_some_and(|state| state.running.is_some())
}

/// Asks a pod of the operator for its resident memory in bytes.
pub(super) async fn resident(pod: &Pod, cluster: &Cluster) -> anyhow::Result<u64> {
    let (name, namespace) = (pod.name_any(), pod.namespace().unwrap_or_default());
    let stream = forward::connect(&name, METRICS_PORT, &cluster.in_namespace(&namespace)).await?;
    let (what, request) = (
        format!("read the metrics of {name}"),
        Request::get("/metrics"),
    );
    let metrics = forward::http_up_to(METRICS_BYTES_MAX, &what, request, stream).await?;
    let metrics = String::from_utf8_lossy(&metrics);
    let mut lines = metrics.lines();
    let bytes = lines.find_map(|line| line.strip_prefix("process_resident_memory_bytes "));
    let bytes = bytes.and_then(|bytes| bytes.parse().ok());
    bytes.with_context(|| format!("the metrics of {name} lack process_resident_memory_bytes"))
}

/// The finding about the pod that is worst off.
pub(super) fn finding(pods: &[Memory]) -> Option<Finding> {
    let findings = pods.iter().filter_map(|memory| {
        let resident = memory.resident.clone().and_then(Result::ok);
        Some((memory.finding()?, resident))
    });
    let worst = findings.max_by_key(|(finding, resident)| (finding.severity, *resident));
    worst.map(|(finding, _)| finding)
}

impl Memory {
    fn finding(&self) -> Option<Finding> {
        let (name, limit) = (self.pod.name_any(), limit(&self.pod));
        if let Some(limit) = limit.filter(|_| was_killed(&self.pod)) {
            let detail = format!("{name} was killed for lack of memory");
            return Some(Finding::warning(SUBJECT, detail, self.raise(limit)));
        }
        let resident = match self.resident.clone()? {
            Ok(resident) => resident,
            Err(cause) => {
                let detail = format!("the operator's memory is unknown: {cause}");
                let fix =
                    "run the command again, or read the metric `process_resident_memory_bytes`";
                return Some(Finding::warning(SUBJECT, detail, fix));
            }
        };
        let uses = match &self.additional {
            Some(name) => format!("the operator '{name}' uses {}", size(resident)),
            None => format!("the operator uses {}", size(resident)),
        };
        Some(match limit {
            None => Finding::ok(SUBJECT, format!("{uses}, and has no limit")),
            Some(limit) if resident <= limit / 2 => {
                Finding::ok(SUBJECT, format!("{uses} of {}", size(limit)))
            }
            Some(limit) => {
                let detail = format!("{uses}, which is more than half of {}", size(limit));
                Finding::warning(SUBJECT, detail, self.raise(resident))
            }
        })
    }

    /// Names a limit of which the need is at most a third, so that the warning does not return soon.
    fn raise(&self, needed: u64) -> String {
        let limit = needed.saturating_mul(3).checked_next_power_of_two();
        let limit = Amount::whole(limit.unwrap_or(u64::MAX)).text(true);
        let setting = format!("set `resources.limits.memory={limit}`");
        match &self.additional {
            Some(name) => format!("{setting} for '{name}' in `operator.additional` of the chart"),
            None => format!("{setting} of the chart"),
        }
    }
}

/// The status has the limit that is in effect, also after a resize of the pod.
fn limit(pod: &Pod) -> Option<u64> {
    let in_effect = container(pod).and_then(|container| container.resources.as_ref());
    let mut declared = pod.spec.iter().flat_map(|spec| &spec.containers);
    let declared = declared.find(|container| container.name == installed::CONTAINER);
    let resources = in_effect.or(declared.and_then(|container| container.resources.as_ref()))?;
    Amount::parse(&resources.limits.as_ref()?.get("memory")?.0)?.units()
}

fn was_killed(pod: &Pod) -> bool {
    let containers = container(pod).into_iter();
    let states = containers.flat_map(|container| [&container.state, &container.last_state]);
    let mut ends = states
        .flatten()
        .filter_map(|state| state.terminated.as_ref());
    ends.any(|end| end.reason.as_deref() == Some("OOMKilled"))
}

fn container(pod: &Pod) -> Option<&ContainerStatus> {
    let mut containers = pod.status.as_ref()?.container_statuses.iter().flatten();
    containers.find(|container| container.name == installed::CONTAINER)
}
