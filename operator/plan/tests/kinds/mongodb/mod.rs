//! DatabaseTier with MongoDB: its objects, the order of its changes, and its status.

mod clients;
mod interrupted;
mod model;
mod restores;
mod shards;

use orlop_crds::{DatabaseTier, Reason};
use orlop_plan::{
    Entropy, Kind,
    mongodb::{Node, Part, Role},
};
use serde_json::{Value, json};

use self::model::{Config, Fault, Model};
use crate::{seed::Dice, tier::Simulation};

fn larger(members: u8) -> Value {
    json!({"members": members, "resources": {"limits": {"memory": "4Gi"}}})
}

fn available(model: &Model) -> Value {
    let budget = model.simulation.child(Kind::PodDisruptionBudget, "hold");
    budget.map_or(Value::Null, |it| it["spec"]["minAvailable"].clone())
}

#[test]
fn a_single_member_is_rendered() {
    let mut model = Model::new(1);
    model.set(&json!({"storage": "20Gi", "resources": {"limits": {"memory": "4Gi"}}}));
    insta::assert_snapshot!(model.simulation.rendered());
}

#[test]
fn a_new_replica_set_gets_its_user_and_then_rests() {
    let mut model = Model::new(3);
    assert_eq!(model.settle(), ["initiate 3", "set user"]);
    assert_eq!(available(&model), 2);
    // A restarted operator has other random numbers, a newer default image, and no reading yet.
    model.simulation.pass();
    model.simulation.observed.entropy = Entropy::new([2; 32]);
    model.simulation.observed.snapshots.mongodb = None;
    "mongo:8.0.99".clone_into(&mut model.simulation.images.mongodb);
    let plan = model.simulation.plan();
    assert_eq!(
        (plan.writes, Some(plan.status)),
        (Vec::new(), model.simulation.tier.status)
    );
}

#[test]
fn members_join_and_leave_one_at_a_time_and_the_primary_is_never_removed() {
    let mut model = Model::settled(1);
    assert_eq!(available(&model), Value::Null);
    model.set(&json!({"members": 3}));
    assert_eq!(model.settle(), ["resize 2", "resize 3"]);
    let annotations = model
        .simulation
        .tier
        .metadata
        .annotations
        .get_or_insert_default();
    let since = model
        .simulation
        .tier
        .status
        .clone()
        .unwrap()
        .primary
        .unwrap()
        .since;
    annotations.insert("orlop.dev/switchover".to_owned(), since.unwrap());
    assert_eq!(model.settle(), ["step down 0"]);
    model.set(&json!({"members": 1}));
    assert_eq!(
        model.settle(),
        ["step down 2", "resize 2", "step down 1", "resize 1"]
    );
    assert_eq!(model.simulation.stateful_sets(), ["hold"]);
}

#[test]
fn the_primary_restarts_last_and_after_it_has_stepped_down() {
    let mut model = Model::settled(3);
    model.set(&larger(3));
    assert_eq!(
        model.settle(),
        ["restart 2", "restart 1", "step down 0", "restart 0"]
    );
    let mut spec = larger(3);
    spec["storage"] = "40Gi".into();
    model.set(&spec);
    assert_eq!(model.settle(), [""; 0]);
}

#[test]
fn while_a_member_is_lost_no_other_one_stops_but_the_lost_one_can_be_removed() {
    let mut model = Model::settled(3);
    model.kill(2, u8::MAX);
    (0..5).for_each(|_| model.tick(Fault::None));
    assert_eq!(
        (model.simulation.ready().0, available(&model)),
        (Reason::Degraded, json!(3))
    );
    model.set(&json!({"members": 1}));
    assert_eq!(model.settle(), ["resize 2", "resize 1"]);
}

#[test]
fn an_empty_first_volume_starts_no_second_replica_set() {
    let mut model = Model::settled(3);
    model.volumes.remove(&0);
    for (node, ticks) in [(0, 1), (1, 20), (2, 20)] {
        model.kill(node, ticks);
    }
    assert_eq!(model.settle(), [""; 0]);
}

#[test]
fn the_volumes_of_a_deleted_database_with_more_members_are_started_and_then_removed() {
    let mut model = Model::new(1);
    let config = Config {
        set_id: 7,
        version: 3,
        members: 3,
    };
    model.volumes.extend([0, 1, 2].map(|node| (node, config)));
    assert_eq!(model.settle(), ["set user", "resize 2", "resize 1"]);
    assert_eq!(model.config().unwrap().set_id, 7);
}

#[test]
fn a_volume_that_cannot_join_is_named_with_its_fix_and_is_not_added() {
    let mut model = Model::settled(1);
    model.volumes.insert(
        1,
        Config {
            set_id: 7,
            version: 9,
            members: 3,
        },
    );
    model.set(&json!({"members": 3}));
    (0..20).for_each(|_| model.tick(Fault::None));
    let (reason, message) = model.simulation.ready();
    assert_eq!((reason, model.log.len()), (Reason::DataConflict, 0));
    assert!(
        message.contains("delete pvc/data-hold-mongo1-0 pod/hold-mongo1-0"),
        "{message}"
    );

    let mut model = Model::settled(3);
    let snapshot = model
        .simulation
        .observed
        .snapshots
        .mongodb
        .as_mut()
        .unwrap();
    if let Some(Node::Configured { role, .. }) = snapshot
        .answer
        .as_mut()
        .unwrap()
        .value
        .sets
        .get_mut(&Part::Shard(0))
        .unwrap()
        .get_mut(&2)
    {
        *role = Role::TooStale;
    }
    let (_, message) = model.simulation.next_ready();
    assert!(
        message.contains("away for so long") && message.contains("hold-mongo2-0"),
        "{message}"
    );
}

#[test]
fn a_deleted_certificate_restarts_all_members_at_once() {
    let mut model = Model::settled(3);
    model
        .simulation
        .observed
        .children
        .retain(|it| it.name().name != "hold-mongo-keys");
    model.tick(Fault::None);
    assert_eq!(model.log, ["restart 0", "restart 1", "restart 2"]);
    model.settle();
}

#[test]
fn specs_that_cannot_work_are_refused_with_the_field() {
    let collections = |all: &Value| json!({"mongodb": {"shards": 1, "collections": all}});
    let key = json!([{"field": "b"}]);
    let small = json!({"mongodb": {"resources": {"limits": {"memory": "256Mi"}}}});
    for (spec, words) in [
        (small, "spec.mongodb.resources.limits.memory"),
        (json!({"mongodb": {"members": 2}}), "spec.mongodb.members"),
        (
            json!({"mongodb": {}, "backup": {"restoreDrill": {"schedule": "@daily", "query": "select true"}}}),
            "a command of MongoDB as JSON",
        ),
        (
            collections(
                &json!([{"name": "a", "key": key}, {"name": "a", "database": "app", "key": key}]),
            ),
            "must be declared once",
        ),
        (
            collections(&json!([{"name": "a", "database": "config", "key": key}])),
            "none of MongoDB's own",
        ),
        (
            collections(&json!([{"name": "a", "key": [{"field": "b"}, {"field": "b"}]}])),
            "with different fields",
        ),
        (json!({"postgres": {}}), "must not replace `mongodb`"),
        (
            json!({"external": {"secretName": "a"}}),
            "must not replace `mongodb`",
        ),
    ] {
        let mut simulation: Simulation<DatabaseTier> = Model::settled(1).simulation;
        "backup:1".clone_into(&mut simulation.images.mongodb_backup);
        simulation.tier.spec = serde_json::from_value(spec).unwrap();
        assert_eq!(simulation.pass().writes, []);
        let (reason, message) = simulation.ready();
        assert!(
            reason == Reason::InvalidSpec && message.contains(words),
            "{message}"
        );
    }
}

/// The model checks each step.
#[test]
fn any_order_of_changes_kills_and_crashes_ends_with_the_declared_members() {
    for seed in 0..10 {
        println!("seed {seed}");
        let mut random = Dice::new(seed);
        let (mut model, mut members) = (Model::settled(3), 3);
        for _ in 0..50 {
            match random.below(12) {
                0 | 1 => {
                    members = *random.pick(&[1, 3, 5]);
                    model.set(&if random.per_mille(500) {
                        larger(members)
                    } else {
                        json!({"members": members})
                    });
                }
                2 => model.kill(*random.pick(&[0, 1, 2, 3, 4]), *random.pick(&[1, 2, 4])),
                _ => (),
            }
            model.tick(*random.pick(&[Fault::Crash, Fault::SlowPoll, Fault::None, Fault::None]));
        }
        model.settle();
        assert_eq!(model.config().unwrap().members, members);
        assert_eq!(model.simulation.stateful_sets().len(), usize::from(members));
    }
}
