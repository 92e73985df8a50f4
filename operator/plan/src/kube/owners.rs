//! Owners of an object, from its labels and its owner references. One of the two may be missing or
//! changed by hand.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use orlop_crds::GROUP;

use super::{Kind, ObjectName, Owner, labels, metadata::label};

/// Relation of an object to one owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ownership {
    /// A label or an owner reference has the owner's UID.
    Own,
    /// It has no owner reference, and its labels name an earlier owner of the same kind and name. It
    /// was restored from a backup, or its owner was deleted with `--cascade=orphan`.
    Left,
    Other,
}

impl Ownership {
    #[must_use]
    pub fn of(metadata: &ObjectMeta, owner: &Owner<'_>) -> Self {
        if uids(metadata).any(|uid| uid == owner.uid) {
            return Self::Own;
        }
        let has_reference = metadata.owner_references.iter().flatten().next().is_some();
        // Other labels may have been edited.
        let is_labelled = [
            (labels::OWNER_KIND, owner.kind),
            (labels::OWNER_NAME, owner.name),
        ]
        .into_iter()
        .all(|(name, value)| label(metadata, name) == Some(value));
        if is_labelled && !has_reference {
            Self::Left
        } else {
            Self::Other
        }
    }
}

/// Keys of an object in an index by owner: the UIDs of its owners, and the name in its labels. A pod
/// is found by the name if its labels have the UID of an earlier owner.
pub fn index_keys(metadata: &ObjectMeta) -> impl Iterator<Item = String> + '_ {
    let namespace = metadata.namespace.as_deref().unwrap_or_default();
    let owner = label(metadata, labels::OWNER_KIND).zip(label(metadata, labels::OWNER_NAME));
    let by_name = owner.map(|(kind, name)| {
        let is_cluster_scoped = Kind::parse(kind).is_some_and(Kind::is_cluster_scoped);
        name_key(if is_cluster_scoped { "" } else { namespace }, kind, name)
    });
    uids(metadata).chain(by_name)
}

/// Keys of the objects of one owner in such an index.
#[must_use]
pub fn keys_of(owner: &Owner<'_>) -> [String; 2] {
    let by_name = name_key(owner.namespace, owner.kind, owner.name);
    [owner.uid.to_owned(), by_name]
}

/// No UID contains a slash.
fn name_key(namespace: &str, kind: &str, name: &str) -> String {
    format!("{namespace}/{kind}/{name}")
}

/// UIDs of the owners.
pub fn uids(metadata: &ObjectMeta) -> impl Iterator<Item = String> + '_ {
    let from_label = label(metadata, labels::OWNER).map(str::to_owned);
    let from_references = references(metadata).map(|reference| reference.uid.clone());
    let from_references =
        from_references.filter(move |uid| label(metadata, labels::OWNER) != Some(uid));
    from_label.into_iter().chain(from_references)
}

/// Kinds and names of the owners. [`ObjectName::namespace`] says where they are.
pub fn names(metadata: &ObjectMeta) -> impl Iterator<Item = ObjectName> + '_ {
    let from_labels = label(metadata, labels::OWNER_KIND).zip(label(metadata, labels::OWNER_NAME));
    let from_references =
        references(metadata).map(|reference| (reference.kind.as_str(), reference.name.as_str()));
    from_labels
        .into_iter()
        .chain(from_references)
        .filter_map(|(kind, name)| Some(ObjectName::new(Kind::parse(kind)?, name)))
}

fn references(metadata: &ObjectMeta) -> impl Iterator<Item = &OwnerReference> {
    metadata
        .owner_references
        .iter()
        .flatten()
        .filter(|reference| {
            let group = reference
                .api_version
                .split_once('/')
                .map(|(group, _)| group);
            reference.controller == Some(true) && group == Some(GROUP)
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reference(api_version: &str, uid: &str) -> OwnerReference {
        OwnerReference {
            api_version: api_version.to_owned(),
            kind: "AppService".to_owned(),
            name: "owner".to_owned(),
            uid: uid.to_owned(),
            controller: Some(true),
            block_owner_deletion: None,
        }
    }

    #[test]
    fn the_owner_is_known_without_labels() {
        let metadata = ObjectMeta {
            owner_references: Some(vec![reference("orlop.dev/v1alpha1", "uid-1")]),
            ..ObjectMeta::default()
        };
        assert_eq!(uids(&metadata).collect::<Vec<_>>(), ["uid-1"]);
        assert_eq!(
            names(&metadata).collect::<Vec<_>>(),
            [ObjectName::new(Kind::AppService, "owner")]
        );
    }

    #[test]
    fn an_object_without_an_owner_is_left_by_the_owner_in_its_labels() {
        let owner = Owner {
            kind: "AppService",
            name: "owner",
            namespace: "test",
            uid: "uid-2",
        };
        let labelled = |uid: &str, name: &str| ObjectMeta {
            namespace: Some("test".to_owned()),
            labels: Some(Owner { name, uid, ..owner }.labels("web", None)),
            ..ObjectMeta::default()
        };
        let left = labelled("uid-1", "owner");
        assert_eq!(Ownership::of(&left, &owner), Ownership::Left);
        let mut edited = left.clone();
        let remaining = edited.labels.get_or_insert_default();
        remaining.remove(labels::MANAGED_BY);
        assert_eq!(Ownership::of(&edited, &owner), Ownership::Left);
        assert_eq!(
            Ownership::of(&labelled("uid-2", "owner"), &owner),
            Ownership::Own
        );
        assert_eq!(
            Ownership::of(&labelled("uid-1", "other"), &owner),
            Ownership::Other
        );
        let referenced = ObjectMeta {
            owner_references: Some(vec![reference("example.com/v1", "uid-3")]),
            ..left.clone()
        };
        assert_eq!(Ownership::of(&referenced, &owner), Ownership::Other);
        assert_eq!(
            Ownership::of(&ObjectMeta::default(), &owner),
            Ownership::Other
        );
        let keys: Vec<_> = index_keys(&left).collect();
        assert!(keys_of(&owner).iter().any(|key| keys.contains(key)));
    }

    #[test]
    fn owners_of_other_api_groups_are_ignored() {
        let metadata = ObjectMeta {
            owner_references: Some(vec![reference("apps/v1", "uid-1")]),
            ..ObjectMeta::default()
        };
        assert_eq!(uids(&metadata).count(), 0);
        assert_eq!(names(&metadata).count(), 0);
    }
}
