//! Cases for rules between the fields of a database, a store of backups or a Restore.

use serde_json::json;

use super::{objects::Relation, tiers::edit};

/// For a seed with `external`.
pub(super) fn external<'a>(pointer: &str, field: &'a str) -> Vec<Relation<'a>> {
    [
        ("deletion", json!("Delete"), Some(field)),
        ("backup", json!({}), Some(field)),
        ("nodeSelector", json!({"disk": "ssd"}), None),
    ]
    .into_iter()
    .map(|(name, value, refused_at)| {
        let what = format!("an external database with {name}");
        edit(&what, &format!("{pointer}/{name}"), value, refused_at)
    })
    .collect()
}

/// For a seed with `mongodb`.
pub(super) fn mongodb() -> Vec<Relation<'static>> {
    [
        ("/spec/backup", json!({}), None),
        ("/spec/postgres", json!({}), Some("spec")),
        (
            "/spec/mongodb/members",
            json!(2),
            Some("spec.mongodb.members"),
        ),
        ("/spec/mongodb/shards", json!(null), Some("spec.mongodb")),
        ("/spec/deletion", json!("Delete"), None),
    ]
    .into_iter()
    .map(|(pointer, value, refused_at)| {
        edit(
            &format!("a MongoDB with {pointer}"),
            pointer,
            value,
            refused_at,
        )
    })
    .collect()
}

pub(super) fn store<'a>(pointer: &str, field: &'a str) -> Vec<Relation<'a>> {
    let s3 = json!({"bucket": "backups", "secretName": "bucket-keys"});
    let both = json!({"volume": {}, "s3": s3});
    let store = |what: &str, value, refused_at| edit(what, pointer, value, refused_at);
    vec![
        store("the default store", json!({}), None),
        store("a store on a volume", json!({"volume": {}}), None),
        store("a store in a bucket", json!({"s3": s3}), None),
        store("a store on a volume and in a bucket", both, Some(field)),
    ]
}

/// For a Restore with `from.oldData`.
pub(super) fn old_data() -> Vec<Relation<'static>> {
    [
        ("/spec/to", json!({"point": "noon"}), Some("spec")),
        ("/spec/from/database", json!("earlier-db"), Some("spec")),
        ("/spec/from/store", json!({}), Some("spec")),
        ("/spec/confirmed", json!(true), None),
    ]
    .into_iter()
    .map(|(pointer, value, refused_at)| {
        let what = format!("old data with {pointer}");
        edit(&what, pointer, value, refused_at)
    })
    .collect()
}

/// For a Restore with `volume`.
pub(super) fn of_volume() -> Vec<Relation<'static>> {
    vec![
        edit(
            "files at a point",
            "/spec/to",
            json!({"point": "noon"}),
            Some("spec"),
        ),
        edit(
            "files from a database",
            "/spec/from",
            json!({"database": "db"}),
            Some("spec"),
        ),
    ]
}
