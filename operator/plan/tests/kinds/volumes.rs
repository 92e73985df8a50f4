//! Size and storage class of the volumes. Each story runs for a database, a cache and a broker.

use orlop_crds::{BrokerTier, CacheTier, CommonStatus as _, DatabaseTier, Reason};
use orlop_plan::{Kind, Object, Write};
use serde::Serialize;
use serde_json::{Value, json};

use crate::tier::{Simulation, Tier};

/// Defines a module with three tests, which call the story with a ready data service.
macro_rules! for_all_tiers {
    ($($story:ident),* $(,)?) => {$(
        mod $story {
            use super::*;

            #[test]
            fn database() {
                $story(Simulation::<DatabaseTier>::settled());
            }

            #[test]
            fn cache() {
                $story(Simulation::<CacheTier>::complete());
            }

            #[test]
            fn broker() {
                $story(Simulation::<BrokerTier>::settled());
            }
        }
    )*};
}

for_all_tiers!(
    a_larger_size_expands_the_claims_and_restarts_no_pod,
    a_refused_size_can_be_taken_back_and_a_smaller_one_changes_nothing,
    volumes_that_a_deleted_tier_left_grow_to_the_size_of_the_new_one,
    a_claim_that_waits_without_a_class_gets_the_declared_one,
    a_claim_that_waits_with_a_wrong_class_has_a_command_as_its_fix,
    a_volume_keeps_its_class_and_the_status_says_so,
    a_size_that_no_volume_ever_had_can_be_lowered,
);

fn a_larger_size_expands_the_claims_and_restarts_no_pod<K: Tier + Serialize>(
    mut simulation: Simulation<K>,
) {
    let size = effective(&simulation)["storage"].take();
    create_claims(&mut simulation, Some("local"), "Bound");
    let before = pods_and_templates(&simulation);
    declare(&mut simulation, "storage", "8Gi");
    let expected =
        json!({"storageClassName": "local", "resources": {"requests": {"storage": "8Gi"}}});
    assert_eq!(
        written_claims(&mut simulation),
        vec![expected; simulation.claims.len()]
    );

    // The API server has accepted the size, and the storage driver has not finished.
    set_claims(&mut simulation, "/spec/resources/requests/storage", "8Gi");
    assert!(written_claims(&mut simulation).is_empty());
    assert_eq!(effective(&simulation)["storage"], size);
    let (reason, message) = simulation.ready();
    assert_eq!(reason, Reason::Available);
    assert!(message.contains("volumes are growing from"), "{message}");

    set_claims(&mut simulation, "/status/capacity/storage", "8Gi");
    simulation.pass();
    assert_eq!(simulation.pass().writes, []);
    assert_eq!(effective(&simulation)["storage"], "8Gi");
    assert!(!simulation.ready().1.contains("growing"));
    assert_eq!(pods_and_templates(&simulation), before);
}

fn a_refused_size_can_be_taken_back_and_a_smaller_one_changes_nothing<K: Tier + Serialize>(
    mut simulation: Simulation<K>,
) {
    let size = effective(&simulation)["storage"].take();
    let size = size.as_str().unwrap();
    create_claims(&mut simulation, Some("local"), "Bound");
    declare(&mut simulation, "storage", "8Gi");
    // The settings for a larger volume could fill this one, so only the claims are written.
    assert_eq!(simulation.pass().writes.len(), simulation.claims.len());
    for (declared, is_smaller) in [(size, false), ("900Mi", true)] {
        declare(&mut simulation, "storage", declared);
        assert_eq!(simulation.pass().writes, []);
        let (reason, message) = simulation.ready();
        assert_eq!(reason, Reason::Available);
        assert_eq!(
            message.ends_with(&format!("so they keep {size}")),
            is_smaller,
            "{message}"
        );
    }
}

fn volumes_that_a_deleted_tier_left_grow_to_the_size_of_the_new_one<K: Tier + Serialize>(
    mut simulation: Simulation<K>,
) {
    create_claims(&mut simulation, Some("local"), "Bound");
    declare(&mut simulation, "storage", "8Gi");
    create_again(&mut simulation);
    for _ in 0..3 {
        simulation.pass();
    }
    let claims = written_claims(&mut simulation);
    assert_eq!(claims.len(), simulation.claims.len());
    assert_eq!(claims[0]["resources"]["requests"]["storage"], "8Gi");
}

fn a_claim_that_waits_without_a_class_gets_the_declared_one<K: Tier + Serialize>(
    mut simulation: Simulation<K>,
) {
    create_claims(&mut simulation, None, "Pending");
    let message = wait_for_volumes(&mut simulation);
    assert!(
        message.contains("; set `storageClassName` if the cluster has no default"),
        "{message}"
    );

    declare(&mut simulation, "storageClassName", "gp3");
    let claims = written_claims(&mut simulation);
    assert_eq!(claims.len(), simulation.claims.len());
    assert_eq!(claims[0]["storageClassName"], "gp3");
    set_claims(&mut simulation, "/spec/storageClassName", "gp3");
    assert_eq!(simulation.pass().writes, []);
    assert_eq!(effective(&simulation)["storageClassName"], "gp3");
}

fn a_claim_that_waits_with_a_wrong_class_has_a_command_as_its_fix<K: Tier + Serialize>(
    mut simulation: Simulation<K>,
) {
    declare(&mut simulation, "storageClassName", "gp33");
    create_again(&mut simulation);
    create_claims(&mut simulation, Some("gp33"), "Pending");
    assert!(!wait_for_volumes(&mut simulation).contains("kubectl"));

    let set = simulation.stateful_sets().remove(0);
    for corrected in [json!("gp3"), Value::Null] {
        declare(&mut simulation, "storageClassName", corrected);
        assert!(written_claims(&mut simulation).is_empty());
        let message = wait_for_volumes(&mut simulation);
        let command = format!("`kubectl delete statefulset/{set} pvc/data-{set}-0 --wait=false`");
        assert!(message.contains(&command), "{message}");
    }
}

fn a_size_that_no_volume_ever_had_can_be_lowered<K: Tier + Serialize>(
    mut simulation: Simulation<K>,
) {
    declare(&mut simulation, "storage", "900Gi");
    create_again(&mut simulation);
    let set = simulation.stateful_sets().remove(0);
    simulation.set_pods(&json!({}));
    simulation.observed.pods.clear();
    simulation.observed.snapshots = orlop_plan::Snapshots::default();
    simulation.observed.refusals = vec![orlop_plan::Refusal {
        object: orlop_plan::ObjectName::new(Kind::StatefulSet, &set),
        message: "exceeded quota: disks, requested: requests.storage=900Gi, used: 0".to_owned(),
    }];
    simulation.pass();
    let (_, message) = simulation.ready();
    assert!(message.ends_with("lower `storage`"), "{message}");

    declare(&mut simulation, "storage", "8Gi");
    simulation.pass();
    simulation.pass();
    let (_, message) = simulation.ready();
    assert!(
        message.contains(&format!(
            "`kubectl delete statefulset/{set} --cascade=orphan --wait=false`"
        )),
        "{message}"
    );

    // Without the quota, the claim exists and no storage is large enough.
    simulation.observed.refusals.clear();
    create_claims(&mut simulation, None, "Pending");
    let message = wait_for_volumes(&mut simulation);
    assert!(
        message.contains(&format!("pvc/data-{set}-0 --wait=false`")),
        "{message}"
    );

    simulation.claims.clear();
    simulation
        .observed
        .children
        .retain(|child| child.kind() != Kind::StatefulSet);
    simulation.pass();
    let set = simulation.child(Kind::StatefulSet, &set).unwrap();
    let claim = &set["spec"]["volumeClaimTemplates"][0];
    assert_eq!(claim["spec"]["resources"]["requests"]["storage"], "8Gi");
}

fn a_volume_keeps_its_class_and_the_status_says_so<K: Tier + Serialize>(
    mut simulation: Simulation<K>,
) {
    create_claims(&mut simulation, Some("local"), "Bound");
    for (declared, differs) in [("local", false), ("fast", true)] {
        declare(&mut simulation, "storageClassName", declared);
        assert_eq!(simulation.pass().writes, []);
        assert_eq!(effective(&simulation)["storageClassName"], "local");
        let (reason, message) = simulation.ready();
        assert_eq!(reason, Reason::Available);
        assert_eq!(
            message.ends_with("existing ones keep 'local'"),
            differs,
            "{message}"
        );
    }
}

/// Sets a field of the engine, such as `spec.postgres.storage`.
fn declare<K: Tier + Serialize>(
    simulation: &mut Simulation<K>,
    field: &str,
    value: impl Into<Value>,
) {
    let mut tier = serde_json::to_value(&simulation.tier).unwrap();
    let engines = ["postgres", "valkey", "rabbitmq"];
    let engine = engines
        .into_iter()
        .find(|it| tier["spec"].get(it).is_some());
    tier["spec"][engine.unwrap()][field] = value.into();
    simulation.tier = serde_json::from_value(tier).unwrap();
}

/// Deletes the StatefulSets and the status, and makes the first pass.
fn create_again<K: Tier>(simulation: &mut Simulation<K>) {
    *simulation.tier.status_mut() = None;
    let children = &mut simulation.observed.children;
    children.retain(|it| it.kind() != Kind::StatefulSet);
    simulation.pass();
}

/// Creates the claim of each StatefulSet, with the size of its template.
fn create_claims<K: Tier>(simulation: &mut Simulation<K>, class: Option<&str>, phase: &str) {
    let claim = |set: String| {
        let template = simulation.child(Kind::StatefulSet, &set).unwrap();
        let mut claim = template["spec"]["volumeClaimTemplates"][0].clone();
        claim["metadata"]["name"] = json!(format!("data-{set}-0"));
        claim["metadata"]["uid"] = json!(set);
        claim["spec"]["storageClassName"] = json!(class);
        claim["status"] = json!({"phase": phase});
        if phase == "Bound" {
            claim["status"]["capacity"] = claim["spec"]["resources"]["requests"].clone();
        }
        claim
    };
    simulation.claims = simulation.stateful_sets().into_iter().map(claim).collect();
}

fn set_claims<K: Tier>(simulation: &mut Simulation<K>, pointer: &str, value: &str) {
    for claim in &mut simulation.claims {
        *claim.pointer_mut(pointer).unwrap() = json!(value);
    }
}

/// Makes a pass while no pod is scheduled, and returns the message of the status.
fn wait_for_volumes<K: Tier>(simulation: &mut Simulation<K>) -> String {
    simulation.observed.snapshots = orlop_plan::Snapshots::default();
    simulation.set_pods(&json!({"conditions": [{
        "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
        "message": "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.",
    }]}));
    simulation.pass();
    let (reason, message) = simulation.ready();
    assert_eq!(reason, Reason::VolumePending);
    message
}

/// Makes a pass, and returns the specs that it writes to claims.
fn written_claims<K: Tier>(simulation: &mut Simulation<K>) -> Vec<Value> {
    let plan = simulation.pass();
    assert_eq!(plan.status.pruning(), []);
    let specs = plan.writes.into_iter().filter_map(|write| match write {
        Write::Update {
            object: Object::PersistentVolumeClaim(claim),
            ..
        } => {
            assert_eq!(claim.metadata.owner_references, None);
            Some(json!(claim.spec))
        }
        _ => None,
    });
    specs.collect()
}

/// The parts of the StatefulSets whose change would restart a pod or be refused.
fn pods_and_templates<K: Tier>(simulation: &Simulation<K>) -> Vec<Value> {
    let sets = simulation.stateful_sets().into_iter();
    let spec = |set: String| simulation.child(Kind::StatefulSet, &set).unwrap()["spec"].take();
    sets.map(spec).collect()
}

fn effective<K: Tier>(simulation: &Simulation<K>) -> Value {
    json!(simulation.tier.status())["effective"].take()
}
