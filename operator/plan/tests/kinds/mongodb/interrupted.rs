//! A database that is deleted and applied again goes on with its restore, and still knows its old data.

use std::collections::BTreeMap;

use orlop_crds::{Reason, database_tier::RestoreStep};
use orlop_plan::{
    Kind, Object,
    mongodb::{Part, pod_name},
};
use serde_json::json;

use super::{restores::Restores, shards::Shards};

const RECORD: &str = "orlop.dev/unfinished-restore";

/// A database that was deleted and applied again while its Job loaded a backup.
fn deleted_while_loading() -> Restores {
    let mut model = Restores::of(Shards::plain());
    model.outcome = None;
    model.add("back", None, &json!({}));
    assert_eq!(model.settle(), "set aside, initiate rs0, load");
    model.all.simulation.delete_and_apply_again();
    model
}

#[test]
fn an_undo_succeeds_if_the_database_is_deleted_before_it_or_at_any_step() {
    for step in [
        None,
        Some(RestoreStep::Stopping),
        Some(RestoreStep::Moving),
        Some(RestoreStep::Starting),
        Some(RestoreStep::Ended),
    ] {
        let mut model = Restores::of(Shards::plain());
        model.add("back", None, &json!({}));
        model.settle();
        model.add("undo", None, &json!({"from": {"oldData": "back"}}));
        if let Some(step) = step {
            let is_reached = (0..60).any(|_| {
                model.pass();
                model.status().restore.unwrap().step == step
            });
            assert!(is_reached, "{step:?}");
            // The next pass writes the copies. The model does the work of a Job only once, so it must not run yet.
            model.all.simulation.pass();
        }
        model.all.simulation.delete_and_apply_again();
        model.settle();
        let status = model.status();
        let record = status.restore.unwrap();
        assert_eq!(
            (&*record.name, record.step, record.failure),
            ("undo", RestoreStep::Ended, None),
            "{step:?}"
        );
        let [replaced] = &status.old_data[..] else {
            panic!("{step:?}: {:?}", status.old_data);
        };
        assert_eq!(
            (&*replaced.restore, replaced.outdated.len()),
            ("undo", 0),
            "{step:?}"
        );
        model.serves(false);
    }
}

#[test]
fn old_data_that_is_being_deleted_is_deleted_by_the_next_database() {
    let mut model = Restores::of(Shards::plain());
    model.add("back", None, &json!({"confirmed": true}));
    model.settle();
    model.succeed();
    for _ in 0..2 {
        model.all.simulation.pass();
    }
    assert!(model.status().old_data[0].discarding);
    model.all.simulation.delete_and_apply_again();
    assert_eq!(model.settle(), "discard");
    assert!(model.old_data.is_empty() && model.status().old_data.is_empty());
}

fn annotations_of_keys(model: &mut Restores) -> &mut BTreeMap<String, String> {
    let mut children = model.all.simulation.observed.children.iter_mut();
    let keys = children.find_map(|child| match child {
        Object::Secret(secret) if secret.metadata.name.as_deref() == Some("hold-mongo-keys") => {
            secret.metadata.annotations.as_mut()
        }
        _ => None,
    });
    keys.unwrap()
}

#[test]
fn a_damaged_record_of_an_unfinished_restore_starts_no_node_until_its_fix_is_run() {
    let mut model = deleted_while_loading();
    model.all.simulation.observed.restores.clear();
    let annotations = annotations_of_keys(&mut model);
    annotations.get_mut(RECORD).unwrap().pop();
    assert_eq!(model.settle(), "");
    assert_eq!(model.all.simulation.observed.pods, []);
    model.all.reports(
        Reason::RestoreFailed,
        &format!("kubectl annotate secret hold-mongo-keys {RECORD}-"),
    );

    annotations_of_keys(&mut model).remove(RECORD);
    model.settle();
    assert_ne!(model.all.simulation.observed.pods, []);
    model.add("again", None, &json!({}));
    model.outcome = Some("Complete");
    assert!(model.settle().contains("load"));
    model.serves(true);
}

#[test]
fn a_database_that_was_deleted_during_a_restore_never_serves_half_of_the_backup() {
    for keeps_restore in [true, false] {
        let mut model = deleted_while_loading();
        let restores = &mut model.all.simulation.observed.restores;
        restores.retain(|_| keeps_restore);
        // The next Job loads the backup from its start.
        model
            .all
            .sets
            .values_mut()
            .for_each(|set| set.restores.clear());
        model.outcome = Some("Complete");
        let log = model.settle();
        assert_eq!(
            (log.contains("load"), log.contains("return")),
            (keeps_restore, !keeps_restore),
            "{log}"
        );
        model.serves(keeps_restore);
        model.succeed();
        model.settle();
        // A record that is only left out would stay in a Secret that another program has created.
        assert_eq!(annotations_of_keys(&mut model)[RECORD], "null");
        model.all.simulation.delete_and_apply_again();
        assert_eq!(model.settle(), "");
        model.serves(keeps_restore);
    }
}

#[test]
fn an_undo_changes_nothing_if_the_volumes_lack_the_old_data_of_its_record() {
    let mut model = Restores::of(Shards::plain());
    model.add("back", None, &json!({}));
    model.settle();
    model.old_data.clear();
    model.add("undo", None, &json!({"from": {"oldData": "back"}}));
    assert_eq!(model.settle(), "");
    let failure = model.status().restore.unwrap().failure.unwrap();
    assert!(failure.contains("data-hold-0"), "{failure}");
    model.serves(true);
}

#[test]
fn the_volume_of_any_member_keeps_a_database_from_waiting_for_a_restore() {
    // The first member of a database `hold-mongo2` would have the same claim as the third one of `hold`.
    for (owner, is_started) in [("hold", true), ("hold-mongo2", false)] {
        let mut model = Restores::of(Shards::plain());
        model.add("seed", None, &json!({}));
        let simulation = &mut model.all.simulation;
        simulation.observed.restores[0].status = None;
        simulation.delete_and_apply_again();
        let name = format!("data-{}", pod_name("hold", Part::Shard(0), 2));
        let metadata = json!({"name": name, "labels": {"orlop.dev/owner-name": owner}});
        simulation.claims = vec![json!({"metadata": metadata, "status": {"phase": "Bound"}})];
        // The first pass reads all claims for another reason, so the later ones matter.
        for _ in 0..3 {
            simulation.pass();
            let first = simulation.child(Kind::StatefulSet, "hold");
            let runs = first.is_some_and(|set| set["spec"]["replicas"] == 1);
            assert_eq!(runs, is_started, "{owner}");
        }
    }
}

#[test]
fn a_restore_from_another_store_does_not_run_again_when_it_is_applied_again_with_its_database() {
    let mut model = Restores::of(Shards::plain());
    let data = model.all.sets.get_mut(&Part::Shard(0)).unwrap();
    data.restores.insert("harbour/hold/seed".to_owned());
    model.add("seed", None, &json!({}));
    model.all.simulation.delete_and_apply_again();
    assert_eq!(model.settle(), "");
    let result = model.status().restore.unwrap().result.unwrap();
    assert!(result.contains("has run before"), "{result}");
    model.serves(false);
}
