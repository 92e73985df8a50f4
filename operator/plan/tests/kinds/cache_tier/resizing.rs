//! Objects of a cache whose size changes.

use orlop_crds::Reason;
use orlop_plan::{Object, Write, labels::EMPTIED};
use serde_json::{Value, json};

use super::{Simulation, access::cache, complete, updated};

#[test]
fn new_nodes_start_in_their_order_and_are_deleted_after_they_have_left_the_record() {
    let mut simulation = Simulation::complete();
    let before = simulation.stateful_sets();
    simulation.tier.spec.valkey.as_mut().unwrap().shards = Some(5);
    assert_eq!(updated(&simulation.pass()), ["cache-3-0", "cache-4-0"]);
    simulation.run_pods();
    assert_eq!(updated(&simulation.pass()), ["cache-3-1", "cache-4-1"]);
    assert_eq!(simulation.ready().0, Reason::Progressing);
    let status = simulation.tier.status.clone().unwrap();
    assert_eq!(
        (status.nodes.len(), status.effective.unwrap().shards),
        (10, 3)
    );

    simulation.tier.spec.valkey.as_mut().unwrap().shards = Some(3);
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
        assert_eq!(simulation.ready().0, Reason::Available);
        let image = simulation.tier.spec.valkey.as_mut().unwrap().image.take();
        simulation.tier.spec.valkey = Some(serde_json::from_value(valkey).unwrap());
        simulation.tier.spec.valkey.as_mut().unwrap().image = image;
        simulation.pass();
        assert_eq!(simulation.ready().0, Reason::Progressing);
    }
}

#[test]
fn no_node_is_deleted_without_an_answer_of_the_cluster() {
    let mut simulation = Simulation::complete();
    simulation.tier.spec.valkey.as_mut().unwrap().shards = Some(1);
    simulation.tier.status = None;
    simulation.observed.snapshots.valkey = None;
    for _ in 0..3 {
        assert_eq!(simulation.pass().status.pruning, []);
    }
}

fn claim(node: &str, is_marked: bool) -> Value {
    json!({
        "metadata": {"name": format!("data-cache-{node}-0"), "annotations": is_marked.then(|| json!({EMPTIED: "true"}))},
        "spec": {"resources": {"requests": {"storage": "1Gi"}}}, "status": {"phase": "Bound"},
    })
}

/// The claims that the next pass writes, each with whether it has the mark then.
fn marks(simulation: &mut Simulation) -> Vec<(String, bool)> {
    let mark = |write| match write {
        Write::Update {
            object: Object::PersistentVolumeClaim(claim),
            ..
        } => Some((
            claim.metadata.name?,
            claim.metadata.annotations?[EMPTIED].parse().unwrap(),
        )),
        _ => None,
    };
    simulation
        .pass()
        .writes
        .into_iter()
        .filter_map(mark)
        .collect()
}

fn without_replicas(mut simulation: Simulation, claims: Vec<Value>) -> Simulation {
    let valkey = simulation.tier.spec.valkey.as_mut().unwrap();
    valkey.replicas_per_shard = Some(0);
    simulation.claims = claims;
    simulation
}

#[test]
fn a_cache_that_is_applied_again_starts_each_replica_that_it_had_last() {
    let mut empty = claim("2-1", false);
    empty["status"]["phase"] = json!("Pending");
    let mut from_snapshot = empty.clone();
    from_snapshot["spec"]["dataSourceRef"] = json!({"kind": "VolumeSnapshot", "name": "nightly"});
    let all = Simulation::complete().stateful_sets();
    for (kept, starts) in [
        (claim("2-1", false), true),
        (from_snapshot, true),
        (empty, false),
    ] {
        let claims = vec![claim("0-0", true), kept.clone(), claim("2-2", true)];
        let mut simulation = without_replicas(Simulation::new(), claims);
        assert_eq!(marks(&mut simulation), []);
        simulation.run_pods();
        simulation.pass();
        let mut expected = all.clone();
        expected.retain(|name| starts || name.ends_with("-0"));
        assert_eq!(simulation.stateful_sets(), expected, "{kept}");
    }
}

#[test]
fn the_claim_of_a_replica_that_has_returned_loses_its_mark_when_it_has_the_present_keys() {
    let mut simulation = Simulation::complete();
    simulation.claims = vec![claim("2-1", true)];
    simulation.tier.status.as_mut().unwrap().nodes[5].ready = false;
    let mut reading = complete();
    reading.nodes.remove("cache-2-1-0");
    simulation.answers(reading);
    assert_eq!(marks(&mut simulation), []);
    simulation.answers(complete());
    assert_eq!(
        marks(&mut simulation),
        [("data-cache-2-1-0".to_owned(), false)]
    );
}

#[test]
fn the_claim_of_a_replica_is_marked_when_it_has_left_the_record() {
    let claims = vec![claim("0-0", false), claim("0-1", false)];
    let mut simulation = without_replicas(Simulation::complete(), claims);
    assert_eq!(marks(&mut simulation), []);
    assert_eq!(
        marks(&mut simulation),
        [("data-cache-0-1-0".to_owned(), true)]
    );
}

fn without_shards(claims: Vec<Value>) -> Simulation {
    let mut simulation = cache(&json!({"valkey": {"mode": "Replicated"}}));
    simulation.claims = claims;
    simulation
}

#[test]
fn a_replica_that_returns_to_a_cache_without_shards_keeps_its_mark_while_it_has_not_copied() {
    let mut simulation = without_shards(vec![claim("0-0", false), claim("0-1", true)]);
    for _ in 0..3 {
        assert_eq!(marks(&mut simulation), []);
        simulation.run_pods();
    }
    assert_eq!(simulation.stateful_sets(), ["cache-0-0", "cache-0-1"]);
}

#[test]
fn a_cache_without_shards_does_not_start_on_the_first_of_several_shards() {
    let mut simulation = without_shards(vec![claim("0-0", false), claim("1-1", false)]);
    assert_eq!(simulation.pass().writes, []);
    assert_eq!(simulation.ready().0, Reason::DataConflict);
    // The shard was removed before, so the first one has all keys.
    simulation.claims[1] = claim("1-1", true);
    simulation.pass();
    assert_eq!(simulation.stateful_sets(), ["cache-0-0"]);
}

#[test]
fn a_cache_that_is_applied_again_starts_only_in_its_earlier_mode() {
    let modes = [json!({"mode": "Replicated"}), json!({"shards": 1})];
    for earlier in &modes {
        let mut deleted = cache(&json!({"valkey": earlier}));
        deleted.pass();
        let mut kept = deleted.observed.children;
        kept.retain(|child| child.name().name == "cache-auth");
        for mode in &modes {
            let mut simulation = cache(&json!({"valkey": mode}));
            simulation.observed.children.clone_from(&kept);
            simulation.claims = vec![claim("0-0", false)];
            simulation.pass();
            let is_refused = simulation.ready().0 == Reason::DataConflict;
            assert_eq!(is_refused, mode != earlier, "{earlier} to {mode}");
            assert_eq!(simulation.stateful_sets().is_empty(), is_refused);
        }
    }
}

#[test]
fn a_first_node_that_may_not_enter_the_zone_of_its_volume_names_the_rule() {
    let mut simulation = Simulation::complete();
    let message = "0/3 nodes are available: 1 node(s) didn't match pod topology spread constraints, \
                   2 node(s) didn't match PersistentVolume's node affinity.";
    let pending = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message});
    simulation.set_pods(&json!({"phase": "Pending", "conditions": [pending]}));
    simulation.observed.snapshots.valkey = None;
    simulation.pass();
    let (_, message) = simulation.ready();
    assert!(message.contains("`zoneMajority: Allow`"), "{message}");
}

#[test]
fn only_a_shard_with_more_nodes_than_zones_is_told_to_have_fewer_replicas() {
    for (replicas, is_too_large) in [(3, true), (2, false)] {
        let mut simulation = Simulation::complete();
        simulation.observed.cluster = crate::clusters::with_zones(&["a", "b", "c"]);
        simulation
            .tier
            .spec
            .valkey
            .as_mut()
            .unwrap()
            .replicas_per_shard = Some(replicas);
        simulation.pass();
        let message = "0/3 nodes are available: 3 node(s) didn't match pod anti-affinity rules.";
        let pending = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message});
        simulation.set_pods(&json!({"phase": "Pending", "conditions": [pending]}));
        simulation.observed.snapshots.valkey = None;
        simulation.pass();
        let (reason, message) = simulation.ready();
        assert_eq!(reason, Reason::Unschedulable);
        assert_eq!(
            message.contains("lower `replicasPerShard`"),
            is_too_large,
            "{message}"
        );
    }
}
