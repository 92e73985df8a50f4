//! Pods that wait for a node or for a volume.

use super::*;

#[test]
fn a_pending_volume_is_not_reported_as_a_missing_node() {
    let waiting = |message: &str| {
        pod(&json!({"conditions": [{
            "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
            "message": message,
        }]}))
    };
    for message in [
        "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.",
        "0/3 nodes are available: 3 node(s) didn't find available persistent volumes to bind.",
        "0/3 nodes are available: 3 node(s) had volume node affinity conflict.",
        "0/3 nodes are available: 2 node(s) didn't match PersistentVolume's node affinity.",
        "0/3 nodes are available: 3 node(s) had no available volume zone.",
        "0/3 nodes are available: 3 node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s).",
        "persistentvolumeclaim \"data-web-0\" not found",
    ] {
        let reason = diagnosed(&waiting(message), &Observed::default());
        assert_eq!(reason, Some(Reason::VolumePending), "{message}");
    }
}

#[test]
fn the_refusal_of_the_scheduler_determines_the_setting_to_change() {
    for (refusal, expected) in [
        (
            "1 Insufficient cpu, 2 node(s) didn't match Pod's node affinity/selector",
            Some("resources.requests"),
        ),
        (
            "3 node(s) didn't match Pod's node affinity/selector",
            Some("nodeSelector"),
        ),
        (
            "pod has unbound immediate PersistentVolumeClaims",
            Some("storageClassName"),
        ),
        ("3 node(s) had untolerated taint(s)", None),
        (
            "2 node(s) didn't match PersistentVolume's node affinity",
            None,
        ),
    ] {
        let pod = pod(&json!({"conditions": [{
            "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
            "message": format!("{refusal}. no new claims to deallocate, preemption: none"),
        }]}));
        let cause = diagnose(None, &[&pod], &Observed::default(), now());
        let cause = cause.unwrap().at("web", &"Deployment/web");
        assert!(cause.detail.ends_with(refusal), "{cause}");
        assert_eq!(cause.remedy.unwrap().field.as_deref(), expected);
    }
}

/// The watch does not show how many volumes a pod has, so the fix must fit any number.
#[test]
fn the_volumes_of_one_pod_may_be_in_different_zones() {
    let pod = pod(&json!({"conditions": [{
        "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
        "message": "3 node(s) didn't match PersistentVolume's node affinity",
    }]}));
    let cause = diagnose(None, &[&pod], &Observed::default(), now());
    let cause = cause.unwrap().at("web", &"Deployment/web");
    assert!(
        cause.to_string().contains("volumes are in one zone"),
        "{cause}"
    );
}

#[test]
fn a_volume_that_cannot_be_attached_is_the_cause_of_its_pod_only() {
    let creating = json!({"waiting": {"reason": "ContainerCreating"}});
    let pod = pod(&container(&creating, &json!({}), 0));
    let attached = "Multi-Attach error for volume \"pvc-1\"";
    let missing = "MountVolume.SetUp failed for volume \"keys\" : secret \"tokens\" not found";
    for (name, message, reason) in [
        ("web-1", attached, Some(Reason::VolumePending)),
        ("web-1", missing, Some(Reason::ConfigMissing)),
        ("web-2", attached, None),
    ] {
        let observed = Observed {
            mount_failures: vec![PodEvent {
                pod: name.to_owned(),
                message: message.to_owned(),
            }],
            ..Observed::default()
        };
        assert_eq!(diagnosed(&pod, &observed), reason);
    }
}
