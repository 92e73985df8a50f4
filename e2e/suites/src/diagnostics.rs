//! State of a namespace, for the error of a failed test.

use std::time::Duration;

use anyhow::Result;
use jiff::Timestamp;
use k8s_openapi::api::{core::v1::Pod, events::v1::Event};
use kube::{
    ResourceExt as _,
    api::{DynamicObject, ListParams},
};
use serde_json::Value;
use tokio::time::timeout;

use crate::{TestNamespace, objects, readiness};

/// Kinds whose conditions are shown.
const KINDS: [&str; 9] = [
    "AppPlatform",
    "AppService",
    "Backup",
    "BrokerTier",
    "CacheTier",
    "DatabaseTier",
    "EnvironmentNamespace",
    "Restore",
    "WorkerPool",
];
/// The runner shows the last 80 lines of a failed test. These three leave half of them to the
/// error.
const OBJECTS_MAX: usize = 12;
const PODS_MAX: usize = 12;
const EVENTS_MAX: usize = 15;
/// Longest line, in characters.
const LINE_MAX: usize = 400;
/// All requests together. The API server may be the reason of the failure.
const READ_WITHIN: Duration = Duration::from_secs(30);

impl TestNamespace {
    /// Conditions of Orlop's objects, pods and the latest events. Objects that are not ready come
    /// first.
    pub(crate) async fn describe(&self) -> String {
        let lines = match timeout(READ_WITHIN, self.state()).await {
            Ok(Ok(lines)) => lines,
            Ok(Err(error)) => vec![format!("failed to read it: {error:#}")],
            Err(_) => vec![format!(
                "the API server did not answer within {READ_WITHIN:?}"
            )],
        };
        let lines = lines.iter().map(|line| shortened(line));
        let lines = lines.collect::<Vec<_>>().join("\n  ");
        format!("state of namespace {}:\n  {lines}", self.name())
    }

    async fn state(&self) -> Result<Vec<String>> {
        let all = ListParams::default();
        let mut objects = Vec::new();
        for kind in KINDS {
            let api = objects::api(self, ("orlop.dev", "v1alpha1", kind));
            for object in api.list(&all).await? {
                let is_ready = readiness(&object).is_ok_and(|readiness| readiness.ready);
                let name = object.name_any();
                objects.push((is_ready, format!("{kind}/{name}: {}", conditions(&object))));
            }
        }
        objects.sort_by_key(|(is_ready, _)| *is_ready);
        let objects = objects.into_iter().map(|(_, line)| line);

        let mut pods = self.api::<Pod>().list(&all).await?.items;
        pods.sort_by_key(is_running);
        let pods = pods.iter().map(pod);

        let mut events = self.api::<Event>().list(&all).await?.items;
        events.sort_by_key(last_observed);
        let earlier = events.len().saturating_sub(EVENTS_MAX);
        let events = events.iter().skip(earlier).map(event);
        Ok(objects
            .take(OBJECTS_MAX)
            .chain(pods.take(PODS_MAX))
            .chain(events)
            .collect())
    }
}

fn conditions(object: &DynamicObject) -> String {
    let conditions = object.data.pointer("/status/conditions");
    let conditions = conditions.and_then(Value::as_array);
    let conditions = conditions.into_iter().flatten().map(|condition| {
        let text = |field: &str| condition[field].as_str().unwrap_or_default().to_owned();
        let [kind, status, reason] = ["type", "status", "reason"].map(text);
        format!("{kind}={status} {reason} {}", text("message"))
    });
    conditions.collect::<Vec<_>>().join("; ")
}

fn is_running(pod: &Pod) -> bool {
    let status = pod.status.as_ref();
    let mut containers = status
        .and_then(|status| status.container_statuses.as_ref())
        .into_iter()
        .flatten()
        .peekable();
    containers.peek().is_some() && containers.all(|container| container.ready)
}

fn pod(pod: &Pod) -> String {
    let node = pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref());
    let status = pod.status.clone().unwrap_or_default();
    let containers = status.container_statuses.into_iter().flatten();
    let containers = containers.map(|container| {
        let waiting = container.state.and_then(|state| state.waiting);
        let reason = waiting.and_then(|waiting| waiting.reason);
        format!(
            "{} ready={} restarts={} {}",
            container.name,
            container.ready,
            container.restart_count,
            reason.unwrap_or_default()
        )
    });
    format!(
        "Pod/{} on {}: {} {}",
        pod.name_any(),
        node.unwrap_or("no node"),
        status.phase.unwrap_or_default(),
        containers.collect::<Vec<_>>().join(", ")
    )
}

fn event(event: &Event) -> String {
    let about = event.regarding.clone().unwrap_or_default();
    let time = last_observed(event).map(|time| time.strftime("%H:%M:%S").to_string());
    format!(
        "{} {} {}/{}: {}",
        time.unwrap_or_default(),
        event.reason.as_deref().unwrap_or_default(),
        about.kind.unwrap_or_default(),
        about.name.unwrap_or_default(),
        event.note.as_deref().unwrap_or_default()
    )
}

fn last_observed(event: &Event) -> Option<Timestamp> {
    let series = event.series.as_ref().map(|it| it.last_observed_time.0);
    let single = event.event_time.as_ref().map(|it| it.0);
    let old_style = event.deprecated_last_timestamp.as_ref().map(|it| it.0);
    series.max(single).max(old_style)
}

fn shortened(line: &str) -> String {
    let line = line.replace('\n', " ");
    match line.char_indices().nth(LINE_MAX) {
        Some((end, _)) => format!("{}...", &line[..end]),
        None => line,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_lines_are_cut_between_characters() {
        let line = "ä".repeat(LINE_MAX + 1);
        assert_eq!(shortened(&line).chars().count(), LINE_MAX + 3);
        assert_eq!(shortened("a\nb"), "a b");
    }
}
