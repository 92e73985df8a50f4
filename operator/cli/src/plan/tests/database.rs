//! Plans for databases with standbys and backups, and for Restores.

use super::*;

const ROLLING: &str = "the standbys restart one by one";
const INTERRUPTED: &str = "the database is interrupted";
const SWITCHOVER: &str = "the primary switches over";

fn database(standbys: i32) -> Value {
    let spec = json!({"postgres": {"standbys": standbys}, "backup": {}});
    alone("DatabaseTier", &spec)
}

/// The namespace as a plan reads it.
fn as_read(mut namespace: Namespace) -> Namespace {
    let objects = &mut namespace.objects;
    objects.retain(|name, _| !read::UNREAD.contains(&name.kind));
    namespace
}

fn written<'a>(document: &'a Document, kind: &str, operation: Operation) -> Vec<&'a str> {
    let writes = document.components[0].writes.iter();
    let writes = writes.filter(|it| it.kind == kind && it.operations.contains(&operation));
    writes.map(|it| &*it.name).collect()
}

#[track_caller]
fn assert_notes(document: &Document, starts: &[&str]) {
    let notes = &document.components[0].notes;
    let mut pairs = notes.iter().zip(starts);
    let is_equal = pairs.all(|(note, start)| note.starts_with(start));
    assert!(is_equal && notes.len() == starts.len(), "{notes:?}");
}

#[test]
fn a_new_database_has_its_standbys_in_a_plan_and_in_a_rendering() {
    let nodes = ["alone", "alone-pg1", "alone-pg2"];
    let document = plan(&Namespace::new("coast"), &database(2));
    assert_eq!(written(&document, "StatefulSet", Operation::Create), nodes);
    assert_eq!(written(&document, "Role", Operation::Create).len(), 1);
    assert_notes(&document, &[]);

    let tier: orlop_crds::DatabaseTier = serde_json::from_value(database(2)).unwrap();
    let namespace = crate::render::Namespace {
        name: "coast",
        values: Vec::new(),
    };
    let rendered = crate::render::first_writes(&tier, &namespace, &read::default_settings());
    let names = rendered.unwrap().into_iter().map(|it| it.name());
    let sets = names.filter(|it| it.kind == Kind::StatefulSet);
    assert_eq!(sets.map(|it| it.name).collect::<Vec<_>>(), nodes);
}

#[test]
fn an_applied_database_has_no_writes_although_its_roles_are_not_read() {
    let document = plan(&as_read(running(&database(2))), &database(2));
    assert!(!document.has_changes);
    let database = &document.components[0];
    assert!(database.writes.is_empty(), "{database:?}");
    assert_eq!(database.warnings, [""; 0]);
}

#[test]
fn a_restart_is_a_switchover_with_standbys_and_an_interruption_without() {
    for (standbys, note) in [(0, INTERRUPTED), (2, ROLLING)] {
        let document = edited(&database(standbys), |spec| {
            spec["postgres"]["parameters"] = json!({"work_mem": "8MB"});
        });
        assert_notes(&document, &[note]);
        let sets = written(&document, "StatefulSet", Operation::Update);
        assert_eq!(sets.len(), usize::try_from(standbys).unwrap() + 1);
    }
}

#[test]
fn another_schedule_restarts_no_node() {
    let document = edited(&database(1), |spec| {
        spec["backup"]["schedule"] = "@hourly".into();
    });
    assert!(document.has_changes);
    assert_notes(&document, &[]);
}

#[test]
fn only_the_first_and_the_last_standby_interrupt_the_database() {
    let (added, removed) = ("standbys are added", "standbys are removed");
    for (from, to, notes, deleted) in [
        (0, 2, &[added, INTERRUPTED][..], 0),
        (1, 2, &[added], 0),
        (2, 1, &[removed], 1),
        (2, 0, &[removed, INTERRUPTED], 2),
    ] {
        let document = plan(&as_read(running(&database(from))), &database(to));
        assert_notes(&document, notes);
        let sets = written(&document, "StatefulSet", Operation::Delete);
        assert_eq!(sets.len(), deleted, "{from} -> {to}");
    }
}

#[test]
fn a_primary_on_a_removed_node_switches_over_first() {
    let mut namespace = running(&database(2));
    let name = ObjectName::new(Kind::DatabaseTier, "alone");
    let Some(Object::DatabaseTier(stored)) = namespace.objects.get_mut(&name) else {
        panic!("the database is missing");
    };
    let primary = stored.status.as_mut().unwrap().primary.as_mut().unwrap();
    primary.pod = "alone-pg2-0".to_owned();
    let document = plan(&namespace, &database(1));
    assert_notes(&document, &["standbys are removed", SWITCHOVER]);
    let deleted = written(&document, "StatefulSet", Operation::Delete);
    assert_eq!(deleted, ["alone-pg2"]);
}

#[test]
fn a_restore_is_announced_when_it_is_new_and_when_it_is_confirmed() {
    let mut restore = alone("Restore", &json!({"database": "alone"}));
    let namespace = running(&database(1));
    let document = plan(&namespace, &restore);
    assert_notes(&document, &["the data of DatabaseTier/alone is replaced"]);
    assert!(text::plain(&document).ends_with("A DATABASE IS RESTORED.\n"));
    let namespace = applied(&namespace, &restore);
    assert!(!plan(&namespace, &restore).has_changes);
    restore["spec"]["confirmed"] = true.into();
    let deleted = "the data that this Restore has replaced is deleted";
    assert_notes(&plan(&namespace, &restore), &[deleted]);
}

#[test]
fn a_restore_of_a_volume_is_announced() {
    let spec = json!({"volumes": [{"name": "files", "size": "1Gi", "backup": {}}], "services": [{"name": "web", "image": "web:1"}]});
    let document = plan(
        &running(&alone("AppPlatform", &spec)),
        &alone("Restore", &json!({"volume": "alone.files"})),
    );
    let text = text::plain(&document);
    assert!(
        text.contains("the files of the volume alone.files"),
        "{text}"
    );
}

#[test]
fn a_mongodb_is_resized_and_restarted_and_keeps_its_volumes() {
    let mongodb = |members: i32, image: &str| {
        alone(
            "DatabaseTier",
            &json!({"mongodb": {"members": members, "image": image}}),
        )
    };
    for (from, to, image, change, note) in [
        (1, 3, "mongo:1", Change::Scaled, "from 1 to 3 members"),
        (5, 3, "mongo:1", Change::Scaled, "from 5 to 3 members"),
        (3, 3, "mongo:2", Change::Restarted, "the primary steps down"),
        (1, 1, "mongo:2", Change::Restarted, "is interrupted"),
    ] {
        let document = plan(&running(&mongodb(from, "mongo:1")), &mongodb(to, image));
        let database = component(&document, "alone");
        assert_eq!(database.change, change);
        assert_eq!(database.data.destroyed, [""; 0]);
        assert!(database.notes[0].contains(note), "{:?}", database.notes);
    }
}

#[test]
fn the_first_shards_of_a_mongodb_release_its_clients_and_later_ones_do_not() {
    let application = |mongodb: Value| {
        let web = json!({"name": "web", "image": "web:1", "port": 80, "uses": [{"name": "docs"}]});
        alone(
            "AppPlatform",
            &json!({"databases": [{"name": "docs", "mongodb": mongodb}], "services": [web]}),
        )
    };
    for (from, web, note) in [
        (json!({}), Change::Released, "becomes the first shard"),
        (
            json!({"shards": 3}),
            Change::Unchanged,
            "from 3 to 2 shards",
        ),
    ] {
        let document = plan(
            &running(&application(from)),
            &application(json!({"shards": 2})),
        );
        assert_eq!(component(&document, "alone-web").change, web);
        let database = component(&document, "alone-docs");
        assert_eq!(database.data.destroyed, [""; 0]);
        assert!(
            database.notes.iter().any(|it| it.contains(note)),
            "{:?}",
            database.notes
        );
    }
}
