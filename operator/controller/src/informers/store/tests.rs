use k8s_openapi::api::core::v1::ConfigMap;
use orlop_plan::labels;

use super::*;

fn object(namespace: &str, name: &str, owner: &str, version: &str) -> ConfigMap {
    let metadata = ObjectMeta {
        namespace: Some(namespace.to_owned()),
        name: Some(name.to_owned()),
        resource_version: Some(version.to_owned()),
        labels: Some([(labels::OWNER.to_owned(), owner.to_owned())].into()),
        ..ObjectMeta::default()
    };
    ConfigMap {
        metadata,
        ..ConfigMap::default()
    }
}

fn of_owner(store: &Store<ConfigMap>, uid: &str) -> Vec<Arc<ConfigMap>> {
    store.of_owner(&Owner {
        kind: "AppService",
        name: "web",
        namespace: "test",
        uid,
    })
}

fn names(objects: &[Arc<ConfigMap>]) -> Vec<&str> {
    objects
        .iter()
        .filter_map(|object| object.metadata.name.as_deref())
        .collect()
}

#[test]
fn objects_are_found_by_their_current_owner() {
    let store = Store::default();
    store.apply(object("test", "a", "first", "1"));
    store.apply(object("test", "b", "first", "2"));
    store.apply(object("test", "a", "second", "3"));
    assert_eq!(names(&of_owner(&store, "first")), ["b"]);
    assert_eq!(names(&of_owner(&store, "second")), ["a"]);
    store.remove(&object("test", "a", "second", "4").metadata);
    assert!(of_owner(&store, "second").is_empty());
}

#[test]
fn objects_that_an_earlier_owner_left_are_found_by_their_labels() {
    let store = Store::default();
    let mut left = object("test", "a", "first", "1");
    let labels = left.metadata.labels.as_mut().unwrap();
    labels.insert(labels::OWNER_KIND.to_owned(), "AppService".to_owned());
    labels.insert(labels::OWNER_NAME.to_owned(), "web".to_owned());
    store.apply(left.clone());
    assert_eq!(names(&of_owner(&store, "first")), ["a"]);
    assert_eq!(names(&of_owner(&store, "second")), ["a"]);
    store.remove(&left.metadata);
    assert!(of_owner(&store, "second").is_empty());
}

#[test]
fn a_namespace_contains_only_its_own_objects() {
    let store = Store::default();
    for namespace in ["tes", "test", "test-2"] {
        store.apply(object(namespace, "a", "first", "1"));
    }
    assert_eq!(store.in_namespace("test").len(), 1);
}

#[test]
fn a_new_list_results_in_the_changes() {
    let store = Store::default();
    for (name, version) in [("same", "1"), ("changed", "2"), ("gone", "3")] {
        store.apply(object("test", name, "first", version));
    }
    store.apply(object("other", "unlisted", "first", "4"));
    let listed = [("same", "1"), ("changed", "5"), ("new", "6")];
    let listed = listed.map(|(name, version)| object("test", name, "first", version));
    let listed = listed.map(|object| store.listed(object));
    let changes: Vec<_> = store.replace(Some("test"), listed.into()).collect();
    let found: Vec<_> = changes
        .iter()
        .map(|change| {
            let name = change
                .states()
                .next()
                .and_then(|state| state.metadata.name.as_deref());
            (
                name.unwrap_or_default(),
                change.before.is_some(),
                change.after.is_some(),
            )
        })
        .collect();
    let expected = [
        ("gone", true, false),
        ("changed", true, true),
        ("new", false, true),
    ];
    assert_eq!(found, expected);
    assert_eq!(names(&store.in_namespace("other")), ["unlisted"]);
}

#[test]
fn a_list_shares_unchanged_objects_with_the_store_and_changes_nothing_before_its_end() {
    let store = Store::default();
    store.apply(object("test", "a", "first", "1"));
    let listed = |version| store.listed(object("test", "a", "second", version));
    assert!(Arc::ptr_eq(&listed("1"), &listed("1")));
    let changed = listed("2");
    assert!(!store.has_received("test", 2));
    assert_eq!(names(&of_owner(&store, "first")), ["a"]);
    assert_eq!(store.replace(None, vec![changed]).count(), 1);
    assert!(store.has_received("test", 2));
    assert!(of_owner(&store, "first").is_empty());
    assert_eq!(names(&of_owner(&store, "second")), ["a"]);
}

#[test]
fn a_version_is_seen_once_an_object_of_the_namespace_has_it() {
    let store = Store::default();
    store.apply(object("test", "a", "first", "9"));
    store.apply(object("test", "b", "first", "12"));
    store.remove(&object("test", "b", "first", "15").metadata);
    assert!(store.has_received("test", 15));
    assert!(!store.has_received("test", 16));
    assert!(!store.has_received("other", 1));
}
