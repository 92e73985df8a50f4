//! Persistent volumes of workers.

use orlop_crds::{Reason, release::HoldReason};
use orlop_plan::{Kind, Object, ObjectName, Reconciler, labels};
use serde_json::json;

use crate::simulated_pool::{PASSES_MAX, SimulatedPool};

/// One worker with a persistent volume.
fn pool(claim: &serde_json::Value) -> SimulatedPool {
    let mut simulation = SimulatedPool::new();
    simulation.set_field(
        "volumes",
        &json!([{"name": "data", "path": "/data", "claim": claim}]),
    );
    simulation.resize(1);
    simulation.settle();
    assert_eq!(
        simulation.ready().1,
        Reason::Available,
        "{}",
        simulation.message()
    );
    simulation
}

fn claim(simulation: &SimulatedPool) -> Option<&Object> {
    let name = ObjectName::new(Kind::PersistentVolumeClaim, "worker-pool-data");
    let mut children = simulation.observed.children.iter();
    children.find(|it| it.name() == name)
}

#[test]
fn two_revisions_never_have_a_volume_of_one_node_at_the_same_time() {
    let mut simulation = pool(&json!({"size": "1Gi"}));
    let old = simulation.active();
    let status = simulation.pool.status.clone().unwrap();
    let exclusive = status.effective.unwrap().exclusive_volume;
    assert_eq!(exclusive.as_deref(), Some("data"));
    simulation.finishes_slowly = true;
    simulation.change_spec();
    let mut has_waited = false;
    for _ in 0..PASSES_MAX {
        simulation.pass();
        simulation.run_deployments();
        let pods = simulation.observed.pods.len();
        assert!(pods <= 1, "{pods} pods");
        let sizes = simulation.sizes();
        if sizes.values().all(|replicas| *replicas == 0) && pods == 1 {
            has_waited = true;
            simulation.finishes_slowly = false;
            simulation.run_deployments();
        }
    }
    assert!(has_waited, "{:?}", simulation.record());
    assert_ne!(simulation.active(), old);
    assert_eq!(simulation.sizes(), [(simulation.active(), 1)].into());
}

#[test]
fn the_old_revision_returns_at_once_only_if_an_added_claim_is_out_of_reach() {
    let own = json!({"name": "data", "path": "/data", "claim": {"size": "1Gi"}});
    let added = json!({"name": "more", "path": "/more", "existingClaim": {"name": "far"}});
    let elsewhere = "3 node(s) didn't match PersistentVolume's node affinity";
    let unbound = "1 node(s) didn't find available persistent volumes to bind, 2 node(s) had volume node affinity conflict";
    for (volumes, refusal, returns) in [
        (json!([own, added]), elsewhere, true),
        (json!([own, added]), unbound, false),
        (json!([own, added]), "3 Insufficient cpu", false),
        (json!([own]), elsewhere, false),
    ] {
        let mut simulation = pool(&own["claim"]);
        let old = simulation.active();
        simulation.set_field("volumes", &volumes);
        simulation.change_spec();
        let unscheduled = json!({"phase": "Pending", "conditions": [
            {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": refusal},
        ]});
        for _ in 0..PASSES_MAX {
            simulation.pass();
            let new = simulation.record().release.map(|release| release.to);
            simulation
                .failing_revisions
                .extend(new.filter(|new| *new != old));
            simulation.run_deployments();
            for pod in &mut simulation.observed.pods {
                if pod.metadata.labels.as_ref().unwrap()[labels::REVISION] != old {
                    pod.status = serde_json::from_value(unscheduled.clone()).unwrap();
                }
            }
        }
        let reason = simulation.record().hold.map(|hold| hold.reason);
        let message = simulation.message();
        assert_eq!(
            reason,
            returns.then_some(HoldReason::VolumeOutOfReach),
            "{message}"
        );
        assert_eq!(simulation.sizes()[&old], i32::from(returns), "{message}");
        assert_eq!(message.contains("claim 'far'"), returns, "{message}");
    }
}

#[test]
fn a_shared_volume_changes_no_release() {
    let mut simulation = pool(&json!({"size": "1Gi", "accessModes": ["ReadWriteMany"]}));
    let status = simulation.pool.status.clone().unwrap();
    assert_eq!(status.effective.unwrap().exclusive_volume, None);
    simulation.change_spec();
    for _ in 0..PASSES_MAX {
        simulation.pass();
        simulation.run_deployments();
        assert!(!simulation.observed.pods.is_empty());
    }
}

#[test]
fn a_claim_stays_unless_its_deletion_is_declared() {
    for (deletion, has_owner) in [("Keep", false), ("Delete", true)] {
        let mut simulation = pool(&json!({"size": "1Gi", "deletion": deletion}));
        let owners = &claim(&simulation).unwrap().metadata().owner_references;
        assert_eq!(owners.is_some(), has_owner, "{deletion}");
        simulation.set_field("volumes", &json!([]));
        simulation.settle();
        assert!(
            claim(&simulation).is_some(),
            "{deletion}: the data stays with the pool"
        );
    }
}

#[test]
fn another_size_is_no_new_revision() {
    let mut simulation = pool(&json!({"size": "1Gi"}));
    let revision = simulation.active();
    let larger = json!([{"name": "data", "path": "/data", "claim": {"size": "2Gi"}}]);
    simulation.set_field("volumes", &larger);
    assert_eq!(simulation.settle(), 0);
    assert_eq!(simulation.active(), revision);
    let Some(Object::PersistentVolumeClaim(claim)) = claim(&simulation) else {
        panic!("the claim does not exist");
    };
    let requests = claim.spec.as_ref().unwrap().resources.as_ref().unwrap();
    let requests = requests.requests.as_ref().unwrap();
    assert_eq!(requests["storage"].0, "2Gi");
}

#[test]
fn several_workers_need_a_shared_volume() {
    let mut simulation = pool(&json!({"size": "1Gi"}));
    simulation.resize(2);
    simulation.pass();
    assert_eq!(simulation.ready().1, Reason::InvalidSpec);
    assert!(
        simulation.message().contains("ReadWriteMany"),
        "{}",
        simulation.message()
    );
}

#[test]
fn overlapping_revisions_need_a_shared_volume() {
    let mut simulation = pool(&json!({"size": "1Gi"}));
    simulation.set_release(&json!({"mode": "Overlap"}));
    simulation.pass();
    assert_eq!(simulation.ready().1, Reason::InvalidSpec);
    let message = simulation.message();
    assert!(message.contains("must be Handover"), "{message}");
}

#[test]
fn a_spec_that_an_earlier_version_accepted_is_refused_only_with_its_next_change() {
    let mut simulation = pool(&json!({"size": "1Gi"}));
    // Earlier versions stored templates without the labels of claims.
    for object in &mut simulation.observed.children {
        if let Object::ControllerRevision(stored) = object {
            let template = &mut stored.data.as_mut().unwrap().0["template"];
            let names = template["metadata"]["labels"].as_object_mut().unwrap();
            names.retain(|name, _| !name.starts_with(labels::WRITER_OF));
        }
    }
    simulation.set_release(&json!({"mode": "Overlap"}));
    simulation.settle();
    assert_eq!(simulation.ready().1, Reason::Available);
    simulation.change_spec();
    simulation.pass();
    assert_eq!(simulation.ready().1, Reason::InvalidSpec);
}

#[test]
fn claims_are_read_by_name() {
    let simulation = pool(&json!({"size": "1Gi"}));
    let reconciler = Reconciler::new(&simulation.pool, &simulation.settings());
    let names = reconciler.unwatched(&simulation.observed);
    let claim = ObjectName::new(Kind::PersistentVolumeClaim, "worker-pool-data");
    assert!(names.contains(&claim), "{names:?}");
}
