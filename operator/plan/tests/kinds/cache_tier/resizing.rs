//! Objects of a cache whose size changes.

use orlop_crds::{Quantity, Reason};
use orlop_plan::{Kind, Object, Owner, Write};
use serde_json::json;

use super::{Simulation, updated};

#[test]
fn new_nodes_start_in_their_order_and_are_deleted_after_they_have_left_the_record() {
    let mut simulation = Simulation::complete();
    let before = simulation.stateful_sets();
    simulation.cache.spec.valkey.shards = Some(5);
    assert_eq!(updated(&simulation.pass()), ["cache-3-0", "cache-4-0"]);
    simulation.run_pods();
    assert_eq!(updated(&simulation.pass()), ["cache-3-1", "cache-4-1"]);
    assert_eq!(simulation.ready(), Reason::Progressing.as_str());
    let status = simulation.cache.status.clone().unwrap();
    assert_eq!(
        (status.nodes.len(), status.effective.unwrap().shards),
        (10, 3)
    );

    simulation.cache.spec.valkey.shards = Some(3);
    let recorded = simulation.pass();
    assert_eq!(
        recorded.status.formation.as_ref().unwrap().primaries.len(),
        3
    );
    assert!(updated(&recorded).is_empty());
    assert_eq!(simulation.pass().status.pruning.len(), 4);
    let deleted = simulation.pass().writes;
    assert!(
        deleted
            .iter()
            .all(|write| matches!(write, Write::Delete { .. }))
    );
    assert_eq!(simulation.stateful_sets(), before);
}

#[test]
fn a_changed_cache_is_not_ready_before_a_restarted_operator_has_read_its_nodes() {
    for valkey in [json!({"shards": 1}), json!({"memory": "64Mi"})] {
        let mut simulation = Simulation::complete();
        simulation.observed.snapshots.valkey = None;
        simulation.pass();
        assert_eq!(simulation.ready(), Reason::Available.as_str());
        let image = simulation.cache.spec.valkey.image.take();
        simulation.cache.spec.valkey = serde_json::from_value(valkey).unwrap();
        simulation.cache.spec.valkey.image = image;
        simulation.pass();
        assert_eq!(simulation.ready(), Reason::Progressing.as_str());
    }
}

#[test]
fn no_node_is_deleted_without_an_answer_of_the_cluster() {
    let mut simulation = Simulation::complete();
    simulation.cache.spec.valkey.shards = Some(1);
    simulation.cache.status = None;
    simulation.observed.snapshots.valkey = None;
    for _ in 0..3 {
        assert_eq!(simulation.pass().status.pruning, []);
    }
}

#[test]
fn a_larger_storage_expands_the_claims_and_changes_no_stateful_set() {
    let mut simulation = Simulation::complete();
    let claim = json!({
        "metadata": {
            "name": "data-cache-0-0-0", "uid": "claim", "resourceVersion": "1",
            "labels": {"orlop.dev/owner-kind": "CacheTier", "orlop.dev/owner-name": "cache"},
        },
        "spec": {"resources": {"requests": {"storage": "1Gi"}}},
        "status": {"phase": "Bound"},
    });
    let owner = Owner {
        kind: "CacheTier",
        name: "cache",
        namespace: "test",
        uid: "uid-1",
    };
    let claim = Object::from_value(Kind::PersistentVolumeClaim, claim).unwrap();
    simulation.observed.add(claim, &owner);
    simulation.cache.spec.valkey.storage = Some(Quantity::new("2Gi"));
    let plan = simulation.pass();
    let [Write::Update { object, .. }] = &plan.writes[..] else {
        panic!("{:?}", plan.writes);
    };
    let claim = object.to_value().unwrap();
    assert_eq!(
        claim["spec"],
        json!({"resources": {"requests": {"storage": "2Gi"}}})
    );
    assert_eq!(
        (
            &object.metadata().owner_references,
            plan.status.pruning.len()
        ),
        (&None, 0)
    );

    // The claim still has its size, as after a refusal. The change can be taken back.
    assert_eq!(plan.status.effective.unwrap().storage.as_str(), "1Gi");
    simulation.cache.spec.valkey.storage = Some(Quantity::new("1Gi"));
    assert_eq!(simulation.pass().writes, []);
    assert_eq!(simulation.ready(), Reason::Available.as_str());
    simulation.cache.spec.valkey.storage = Some(Quantity::new("900Mi"));
    let plan = simulation.pass();
    assert_eq!(
        (plan.writes, simulation.ready().as_str()),
        (Vec::new(), Reason::Available.as_str())
    );
    let mut messages = plan.status.conditions.iter().map(|it| &it.message);
    assert!(messages.any(|message| message.ends_with("so they keep 1Gi")));
}
