//! Causes that only Kubernetes events contain: failed probes, containers that were stopped because
//! of them, volumes that cannot be mounted, and refused pods of StatefulSets and Jobs.

use std::time::Duration;

use futures::future::join_all;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    batch::v1::Job,
    core::v1::{ContainerState, Event, Pod, PodCondition},
};
use kube::{Api, Client, api::ListParams};
use orlop_plan::{Object, PodEvent, ProbeKill, Refusal, labels};

use crate::{client::within, error_chain::ErrorChain};

/// Objects and pods whose events are read in one pass. One pod of a revision, or one StatefulSet of
/// a tier, is enough to find the cause.
const OBJECTS_MAX: usize = 3;
/// Events of one object. A recorder creates at most 25 at once and one more every 5 minutes, and
/// the API server deletes them after an hour.
const EVENTS_MAX: u32 = 50;
/// Events only improve a message, so a pass does not wait long for them.
const DEADLINE: Duration = Duration::from_secs(2);

/// Reasons of the events about failed probes, and about volumes.
const UNHEALTHY: [&str; 1] = ["Unhealthy"];
const UNMOUNTED: [&str; 2] = ["FailedAttachVolume", "FailedMount"];

/// Age difference up to which two failures count as simultaneous.
const SIMULTANEOUS: SignedDuration = SignedDuration::from_mins(5);
/// Age at which a refusal no longer describes the present. The controllers of Kubernetes retry
/// after at most 1000 s.
const REFUSAL_AGE_MAX: SignedDuration = SignedDuration::from_mins(20);

/// Time on its node after which a pod should have its volumes. Before it, failures are usual: a disk of a
/// cloud takes that long to leave the previous machine.
const MOUNTED_WITHIN: SignedDuration = SignedDuration::from_mins(1);

/// Failed probes of pods that have started and are not ready, and stops because of them.
pub(crate) async fn probe_events(
    client: &Client,
    namespace: &str,
    pods: &[Pod],
) -> (Vec<PodEvent>, Vec<ProbeKill>) {
    let unready = pods.iter().filter(|pod| has_started_unready(pod));
    let (mut failures, mut kills) = (Vec::new(), Vec::new());
    for (pod, events) in pod_events(client, namespace, unready).await {
        kills.extend(last_kill(&events).map(|at| ProbeKill {
            pod: pod.to_owned(),
            at,
        }));
        failures.extend(last_failure(events, &UNHEALTHY).map(|message| PodEvent {
            pod: pod.to_owned(),
            message,
        }));
    }
    (failures, kills)
}

/// Failures to attach or to mount the volumes of pods that wait for them.
pub(crate) async fn mount_failures(
    client: &Client,
    namespace: &str,
    pods: &[Pod],
) -> Vec<PodEvent> {
    let now = Timestamp::now();
    let waiting = pods.iter().filter(|pod| lacks_sandbox(pod, now));
    let failure = |(pod, events): (&str, _)| {
        Some(PodEvent {
            pod: pod.to_owned(),
            message: last_failure(events, &UNMOUNTED)?,
        })
    };
    let events = pod_events(client, namespace, waiting).await;
    events.into_iter().filter_map(failure).collect()
}

/// Name and events of the first pods.
async fn pod_events<'a>(
    client: &Client,
    namespace: &str,
    pods: impl Iterator<Item = &'a Pod>,
) -> Vec<(&'a str, Vec<Event>)> {
    // The pod of a StatefulSet has the name of its predecessor, whose events remain for an hour.
    let pods = pods.filter_map(|pod| {
        pod.metadata
            .name
            .as_deref()
            .zip(pod.metadata.uid.as_deref())
    });
    let lists = pods.take(OBJECTS_MAX).map(|(pod, uid)| async move {
        let selector = format!("involvedObject.uid={uid}");
        (pod, events(client, namespace, &selector).await)
    });
    join_all(lists).await
}

/// Refused pods of StatefulSets and Jobs that lack pods.
pub(crate) async fn refusals(
    client: &Client,
    namespace: &str,
    children: &[Object],
    pods: &[Pod],
) -> Vec<Refusal> {
    let incomplete = children.iter().filter(|object| match object {
        Object::StatefulSet(set) => lacks_pods(set, pods),
        Object::Job(job) => lacks_its_pod(job, pods),
        _ => false,
    });
    let objects =
        incomplete.filter_map(|object| Some((object.name(), object.metadata().uid.as_deref()?)));
    let refusals = objects.take(OBJECTS_MAX).map(|(object, uid)| async move {
        let selector = format!("involvedObject.uid={uid}");
        let events = events(client, namespace, &selector).await;
        Some(Refusal {
            message: last_refusal(events, Timestamp::now())?,
            object,
        })
    });
    join_all(refusals).await.into_iter().flatten().collect()
}

/// Events that match the field selector. Empty if they cannot be read.
async fn events(client: &Client, namespace: &str, selector: &str) -> Vec<Event> {
    let api: Api<Event> = Api::namespaced(client.clone(), namespace);
    let parameters = ListParams::default().fields(selector).limit(EVENTS_MAX);
    match within(DEADLINE, api.list(&parameters)).await {
        Ok(list) => list.items,
        Err(error) => {
            tracing::warn!(selector, error = %ErrorChain(&error), "failed to read events");
            Vec::new()
        }
    }
}

/// Whether a container has started and is not ready. Only events show whether its probe fails or
/// has not run yet. A pod that has ended has no probes.
fn has_started_unready(pod: &Pod) -> bool {
    let mut containers = pod
        .status
        .iter()
        .flat_map(|status| status.container_statuses.iter().flatten());
    let was_started = |state: Option<&ContainerState>| {
        state.is_some_and(|state| state.running.is_some() || state.terminated.is_some())
    };
    let phase = pod.status.as_ref().and_then(|it| it.phase.as_deref());
    pod.metadata.deletion_timestamp.is_none()
        && !matches!(phase, Some("Succeeded" | "Failed"))
        && containers.any(|container| {
            let (now, before) = (container.state.as_ref(), container.last_state.as_ref());
            !container.ready && (was_started(now) || was_started(before))
        })
}

/// Whether the pod has been on its node for long, and still has no sandbox. The kubelet creates that only
/// after it has mounted all volumes, so a slow image does not count.
fn lacks_sandbox(pod: &Pod, now: Timestamp) -> bool {
    let conditions = pod.status.iter().flat_map(|status| &status.conditions);
    let is_late = |condition: &PodCondition| {
        let since = condition.last_transition_time.as_ref();
        condition.type_ == "PodReadyToStartContainers"
            && condition.status == "False"
            && since.is_some_and(|since| now.duration_since(since.0) >= MOUNTED_WITHIN)
    };
    let phase = pod
        .status
        .as_ref()
        .and_then(|status| status.phase.as_deref());
    phase == Some("Pending") && conditions.flatten().any(is_late)
}

/// The first message in alphabetical order among the newest events with these reasons. If two probes of a
/// container fail in turn, the newest message would change all the time.
fn last_failure(events: Vec<Event>, reasons: &[&str]) -> Option<String> {
    let failures = events.into_iter();
    let failures =
        failures.filter(|event| reasons.contains(&event.reason.as_deref().unwrap_or_default()));
    let failures: Vec<_> = failures.collect();
    let newest = failures.iter().filter_map(last_seen).max()?;
    let is_recent = |event: &Event| {
        last_seen(event).is_some_and(|seen| newest.duration_since(seen) <= SIMULTANEOUS)
    };
    let is_present = |event: &Event| !failures.iter().any(|later| replaces(later, event));
    let present = failures
        .iter()
        .filter(|event| is_recent(event) && is_present(event));
    present.filter_map(|event| event.message.clone()).min()
}

/// Whether the same check has failed in another way ever since the `earlier` event. For example, a program refuses
/// connections while it starts, and then answers its probe with 503. A message names its check before the first colon.
fn replaces(later: &Event, earlier: &Event) -> bool {
    fn check(event: &Event) -> Option<&str> {
        event.message.as_deref()?.split(':').next()
    }
    let began = later.first_timestamp.as_ref().map(|time| time.0);
    let ended = last_seen(earlier);
    check(later) == check(earlier) && began >= ended && last_seen(later) > ended
}

/// Time at which the kubelet last stopped a container of the pod because of its probe.
fn last_kill(events: &[Event]) -> Option<Timestamp> {
    let is_kill = |event: &&Event| {
        let message = event.message.as_deref().unwrap_or_default();
        event.reason.as_deref() == Some("Killing")
            && (message.contains("failed liveness probe")
                || message.contains("failed startup probe"))
    };
    events.iter().filter(is_kill).filter_map(last_seen).max()
}

fn last_seen(event: &Event) -> Option<Timestamp> {
    let last = event.last_timestamp.as_ref().map(|time| time.0);
    last.or_else(|| event.event_time.as_ref().map(|time| time.0))
}

fn lacks_pods(set: &StatefulSet, pods: &[Pod]) -> bool {
    let Some(name) = set.metadata.name.as_deref() else {
        return false;
    };
    let desired = set.spec.as_ref().and_then(|spec| spec.replicas);
    let desired = usize::try_from(desired.unwrap_or(1)).unwrap_or(0);
    let existing = pods.iter().filter(|pod| is_pod_of(pod, name)).count();
    set.metadata.deletion_timestamp.is_none() && existing < desired
}

/// Whether the Job has not ended and has no pod, not even a failed one.
fn lacks_its_pod(job: &Job, pods: &[Pod]) -> bool {
    let conditions = job.status.iter().flat_map(|status| &status.conditions);
    let is_end = |kind: &str| matches!(kind, "Complete" | "Failed");
    let mut ends = conditions
        .flatten()
        .filter(|condition| is_end(&condition.type_) && condition.status == "True");
    let is_its = |pod: &Pod| {
        let labels = pod.metadata.labels.as_ref();
        labels.and_then(|labels| labels.get(labels::JOB_UID)) == job.metadata.uid.as_ref()
    };
    job.metadata.deletion_timestamp.is_none() && ends.next().is_none() && !pods.iter().any(is_its)
}

/// The pods of a StatefulSet are named `<name>-<ordinal>`.
fn is_pod_of(pod: &Pod, set: &str) -> bool {
    let name = pod.metadata.name.as_deref().unwrap_or_default();
    let ordinal = name.strip_prefix(set).and_then(|it| it.strip_prefix('-'));
    ordinal.is_some_and(|ordinal| {
        !ordinal.is_empty() && ordinal.bytes().all(|digit| digit.is_ascii_digit())
    })
}

/// Message of the last attempt to create a pod, if it was refused. Events have whole seconds.
/// Within one second the refusal counts, since pods are missing.
fn last_refusal(events: Vec<Event>, now: Timestamp) -> Option<String> {
    let newest = |reason: &str| {
        let events = events.iter();
        let events = events.filter(|event| event.reason.as_deref() == Some(reason));
        events.filter_map(last_seen).max()
    };
    let refused = newest("FailedCreate")?;
    let is_over = newest("SuccessfulCreate").is_some_and(|created| created > refused)
        || now.duration_since(refused) > REFUSAL_AGE_MAX;
    if is_over {
        return None;
    }
    events
        .into_iter()
        .filter(|event| event.reason.as_deref() == Some("FailedCreate"))
        .filter(|event| last_seen(event) == Some(refused))
        .filter_map(|event| event.message)
        .min()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn event(reason: &str, seen: &str, message: &str) -> Event {
        serde_json::from_value(json!({
            "metadata": {}, "involvedObject": {},
            "reason": reason, "lastTimestamp": seen, "message": message,
        }))
        .unwrap()
    }

    fn unhealthy(seen: &str, message: &str) -> Event {
        event("Unhealthy", seen, message)
    }

    #[test]
    fn probes_that_fail_in_turn_give_a_constant_message() {
        let readiness = unhealthy("2026-01-01T00:01:00Z", "Readiness probe failed");
        let liveness = unhealthy("2026-01-01T00:01:05Z", "Liveness probe failed");
        let later = unhealthy("2026-01-01T00:01:10Z", "Readiness probe failed");
        for events in [vec![readiness, liveness.clone()], vec![liveness, later]] {
            assert_eq!(
                last_failure(events, &UNHEALTHY).as_deref(),
                Some("Liveness probe failed")
            );
        }
    }

    #[test]
    fn a_failure_is_replaced_by_one_of_the_same_probe_that_began_after_it() {
        const REFUSED: &str = "Readiness probe failed: Get: connection refused";
        const UNAVAILABLE: &str = "Readiness probe failed: HTTP probe failed with statuscode: 503";
        let mut unavailable = unhealthy("2026-01-01T00:01:10Z", UNAVAILABLE);
        unavailable.first_timestamp =
            serde_json::from_value(json!("2026-01-01T00:01:02Z")).unwrap();
        // In the second case the two failures alternate, and the message must stay the same.
        for (last_refusal, expected) in [("00:01:00", UNAVAILABLE), ("00:01:08", REFUSED)] {
            let refused = unhealthy(&format!("2026-01-01T{last_refusal}Z"), REFUSED);
            let failure = last_failure(vec![refused, unavailable.clone()], &UNHEALTHY);
            assert_eq!(failure.as_deref(), Some(expected));
        }
    }

    #[test]
    fn an_old_failure_is_ignored() {
        let old = unhealthy("2026-01-01T00:00:00Z", "Liveness probe failed");
        let new = unhealthy("2026-01-01T00:30:00Z", "Readiness probe failed");
        assert_eq!(
            last_failure(vec![old, new], &UNHEALTHY).as_deref(),
            Some("Readiness probe failed")
        );
        assert_eq!(last_failure(Vec::new(), &UNHEALTHY), None);
    }

    #[test]
    fn only_stops_because_of_a_probe_count() {
        let events = [
            event(
                "Killing",
                "2026-01-01T00:01:00Z",
                "Container web failed liveness probe, will be restarted",
            ),
            event("Killing", "2026-01-01T00:02:00Z", "Stopping container web"),
            unhealthy("2026-01-01T00:03:00Z", "Liveness probe failed"),
        ];
        assert_eq!(last_kill(&events), last_seen(&events[0]));
        assert_eq!(last_kill(&events[1..]), None);
        let failure = last_failure(events.to_vec(), &UNHEALTHY);
        assert_eq!(failure.as_deref(), Some("Liveness probe failed"));
    }

    #[test]
    fn events_are_read_for_started_containers_that_are_not_ready() {
        let pod = |ready: bool, state: Value, last: Value| -> Pod {
            let container = json!({
                "name": "c", "image": "i", "imageID": "", "restartCount": 0,
                "ready": ready, "state": state, "lastState": last
            });
            serde_json::from_value(json!({"status": {"containerStatuses": [container]}})).unwrap()
        };
        let running = json!({"running": {}});
        let waiting = json!({"waiting": {"reason": "ContainerCreating"}});
        let ended = json!({"terminated": {"exitCode": 137}});
        assert!(has_started_unready(&pod(false, running.clone(), json!({}))));
        assert!(has_started_unready(&pod(false, waiting.clone(), ended)));
        assert!(!has_started_unready(&pod(false, waiting, json!({}))));
        assert!(!has_started_unready(&pod(true, running, json!({}))));
    }

    #[test]
    fn events_about_volumes_are_read_for_pods_that_have_lacked_a_sandbox_for_a_minute() {
        for (phase, status, since, expected) in [
            ("Pending", "False", "00:59:00", true),
            ("Pending", "False", "00:59:01", false),
            ("Pending", "True", "00:00:00", false),
            ("Succeeded", "False", "00:00:00", false),
        ] {
            let condition = json!({
                "type": "PodReadyToStartContainers", "status": status,
                "lastTransitionTime": format!("2026-01-01T{since}Z"),
            });
            let pod = json!({"status": {"phase": phase, "conditions": [condition]}});
            let (pod, now) = (serde_json::from_value(pod), "2026-01-01T01:00:00Z".parse());
            assert_eq!(
                lacks_sandbox(&pod.unwrap(), now.unwrap()),
                expected,
                "{phase} {status} {since}"
            );
        }
    }

    fn refusal(events: &[Event]) -> Option<String> {
        last_refusal(events.to_vec(), "2026-01-01T01:00:00Z".parse().unwrap())
    }

    #[test]
    fn the_last_attempt_counts_if_it_was_refused() {
        let early = event("FailedCreate", "2026-01-01T00:50:00Z", "exceeded quota");
        let created = event("SuccessfulCreate", "2026-01-01T00:55:00Z", "created");
        let late = event("FailedCreate", "2026-01-01T00:59:00Z", "forbidden");
        assert_eq!(refusal(&[]), None);
        assert_eq!(refusal(std::slice::from_ref(&created)), None);
        assert_eq!(
            refusal(std::slice::from_ref(&early)).as_deref(),
            Some("exceeded quota")
        );
        assert_eq!(refusal(&[early.clone(), created.clone()]), None);
        assert_eq!(
            refusal(&[early, created, late]).as_deref(),
            Some("forbidden")
        );
    }

    #[test]
    fn within_one_second_the_refusal_counts() {
        let created = event("SuccessfulCreate", "2026-01-01T00:59:00Z", "created");
        let refused = event("FailedCreate", "2026-01-01T00:59:00Z", "exceeded quota");
        assert_eq!(
            refusal(&[refused, created]).as_deref(),
            Some("exceeded quota")
        );
    }

    #[test]
    fn an_old_refusal_is_ignored() {
        let old = event("FailedCreate", "2026-01-01T00:30:00Z", "exceeded quota");
        assert_eq!(refusal(&[old]), None);
    }

    #[test]
    fn a_job_lacks_its_pod_until_it_has_one_or_has_ended() {
        let job = |conditions: &Value| -> Job {
            serde_json::from_value(json!({
                "metadata": {"name": "job", "uid": "u"}, "status": {"conditions": conditions},
            }))
            .unwrap()
        };
        let pod = |uid: &str| -> Pod {
            let labels = json!({labels::JOB_UID: uid});
            serde_json::from_value(json!({"metadata": {"labels": labels}})).unwrap()
        };
        let new = job(&json!([]));
        assert!(lacks_its_pod(&new, &[]));
        assert!(lacks_its_pod(&new, &[pod("another")]));
        assert!(!lacks_its_pod(&new, &[pod("u")]));
        let ended = job(&json!([{"type": "Complete", "status": "True"}]));
        assert!(!lacks_its_pod(&ended, &[]));
    }

    #[test]
    fn only_pods_of_the_stateful_set_count() {
        let set: StatefulSet = serde_json::from_value(json!({
            "metadata": {"name": "set"},
            "spec": {"replicas": 2, "selector": {}, "template": {}},
        }))
        .unwrap();
        let pod = |name: &str| -> Pod {
            serde_json::from_value(json!({"metadata": {"name": name}})).unwrap()
        };
        let others = [pod("set-0"), pod("set-1-0"), pod("set-")];
        assert!(lacks_pods(&set, &others));
        assert!(!lacks_pods(&set, &[pod("set-0"), pod("set-1")]));
    }
}
