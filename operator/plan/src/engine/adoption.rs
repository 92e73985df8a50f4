//! Writes over objects that exist, but were not observed or belong to an earlier owner.

use k8s_openapi::{api::core::v1::PodTemplateSpec, apimachinery::pkg::apis::meta::v1::ObjectMeta};

use super::{Failure, Observed, Write, fence};
use crate::kube::{Kind, Object, Owner, labels, owners::Ownership};

/// How to execute a [`Write::Create`](crate::Write::Create) if an object of the same name exists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Adoption {
    /// Apply the desired object over the found version. A Deployment keeps its replicas: the next
    /// pass observes it and decides whether an autoscaler owns them.
    Apply,
    /// Restore only the labels. The specification of a Job cannot be changed.
    Relabel,
    /// Write nothing and plan again. The object is being deleted, or the observed state is
    /// outdated. An object that an earlier owner left is observed first, so that its pods stay.
    Stale,
    /// Write nothing. The object belongs to another owner.
    Refuse(Failure),
}

impl Adoption {
    #[must_use]
    pub fn of(desired: &Object, found: &ObjectMeta, owner: &Owner<'_>) -> Self {
        // Kubernetes deletes it together with its owner.
        if belongs_to_predecessor(found, owner) {
            return Self::Stale;
        }
        // A namespace has no owner. It was created after it was observed.
        if desired.kind() == Kind::Namespace {
            return Self::Stale;
        }
        match Ownership::of(found, owner) {
            Ownership::Own => (),
            Ownership::Left => return Self::Stale,
            Ownership::Other => {
                return Self::Refuse(Failure::NameTaken {
                    target: desired.name(),
                    owner: owner_name(found),
                });
            }
        }
        if found.deletion_timestamp.is_some() || fence::is_superseded(desired, found) {
            return Self::Stale;
        }
        if desired.kind() == Kind::Job {
            Self::Relabel
        } else {
            Self::Apply
        }
    }
}

/// Whether a write adds an owner reference to an observed object.
///
/// The owner must be read from the API server before such a write. After `--cascade=orphan`, a
/// watch can show the object without its reference before it shows the deletion of the owner.
/// Kubernetes would delete the object if it got the reference back.
#[must_use]
pub fn adds_owner_reference(writes: &[Write], observed: &Observed) -> bool {
    let has_owner = |object: &Object| {
        let references = object.metadata().owner_references.as_ref();
        references.is_some_and(|references| !references.is_empty())
    };
    writes.iter().any(|write| {
        let Write::Update { object, .. } = write else {
            return false;
        };
        let live = observed.get(object.kind(), &object.name().name);
        has_owner(object) && !live.is_some_and(has_owner)
    })
}

/// Keeps the UID of an earlier owner in the labels of the pods, because another label would replace
/// them. `live` is the existing object.
pub(crate) fn keep_pods(desired: &mut Object, live: &Object) {
    let Some(earlier) = pods_owner(desired.metadata(), live).cloned() else {
        return;
    };
    let Some(template) = desired.pod_template_mut() else {
        return;
    };
    let metadata = template.metadata.get_or_insert_default();
    let label = metadata.labels.get_or_insert_default();
    let label = label.entry(labels::OWNER.to_owned()).or_default();
    if *label != earlier {
        label.clone_from(&earlier);
        let annotations = desired.metadata_mut().annotations.get_or_insert_default();
        annotations.insert(labels::PODS_OWNER.to_owned(), earlier);
    }
}

/// Write that gives an object to its new owner, if an earlier owner left it. Only the metadata
/// changes. It is for objects that are kept but not rendered: stored revisions and finished Jobs.
/// `owned`: metadata of an object of the new owner.
pub(super) fn take_over(left: &Object, owned: &ObjectMeta) -> Option<Write> {
    let ObjectMeta {
        name,
        namespace,
        labels,
        annotations,
        owner_references,
        resource_version,
        ..
    } = left.metadata().clone();
    let uid = owned.labels.as_ref()?.get(labels::OWNER)?;
    let mut labels = labels?;
    let is_left = owner_references.is_none_or(|references| references.is_empty());
    if !is_left
        || labels
            .insert(labels::OWNER.to_owned(), uid.clone())
            .as_ref()
            == Some(uid)
    {
        return None;
    }
    let mut object = left.clone();
    *object.metadata_mut() = ObjectMeta {
        name,
        namespace,
        labels: Some(labels),
        annotations,
        owner_references: owned.owner_references.clone(),
        ..ObjectMeta::default()
    };
    Some(Write::Update {
        object,
        resource_version: resource_version?,
    })
}

/// UID of the earlier owner in the labels of the pods: the recorded one, or that of an object that is
/// about to be adopted.
fn pods_owner<'a>(desired: &ObjectMeta, live: &'a Object) -> Option<&'a String> {
    let owner = |metadata: &'a ObjectMeta| metadata.labels.as_ref()?.get(labels::OWNER);
    let annotations = live.metadata().annotations.as_ref();
    let recorded = annotations.and_then(|annotations| annotations.get(labels::PODS_OWNER));
    let is_adopted = || {
        let new = desired.labels.as_ref().and_then(|it| it.get(labels::OWNER));
        owner(live.metadata()) != new
    };
    recorded.or_else(|| {
        let template = pod_template(live).filter(|_| is_adopted())?;
        owner(template.metadata.as_ref()?)
    })
}

fn pod_template(object: &Object) -> Option<&PodTemplateSpec> {
    match object {
        Object::Deployment(object) => Some(&object.spec.as_ref()?.template),
        Object::StatefulSet(object) => Some(&object.spec.as_ref()?.template),
        _ => None,
    }
}

/// Whether the object belongs to a deleted object with the kind and the name of the owner.
fn belongs_to_predecessor(found: &ObjectMeta, owner: &Owner<'_>) -> bool {
    let mut references = found.owner_references.iter().flatten();
    references.any(|reference| {
        reference.controller == Some(true)
            && reference.kind == owner.kind
            && reference.name == owner.name
            && reference.uid != owner.uid
    })
}

/// Owner of an object, as far as its metadata shows it.
fn owner_name(found: &ObjectMeta) -> String {
    let label = |name: &str| found.labels.as_ref().and_then(|labels| labels.get(name));
    let mut references = found.owner_references.iter().flatten();
    if let Some(owner) = references.find(|reference| reference.controller == Some(true)) {
        return format!("{}/{}", owner.kind, owner.name);
    }
    if let Some((kind, name)) = label(labels::OWNER_KIND).zip(label(labels::OWNER_NAME)) {
        return format!("{kind}/{name}");
    }
    let manager = || {
        let fields = found.managed_fields.iter().flatten();
        // The operator owns the status of its own kinds, also if a user has created the object.
        let mut of_spec = fields.filter(|fields| fields.subresource.is_none());
        // The API server uses "unknown" for clients without a name.
        of_spec.find_map(|fields| fields.manager.as_ref().filter(|name| *name != "unknown"))
    };
    label(labels::MANAGED_BY)
        .or_else(manager)
        .map_or("an unknown owner".to_owned(), Clone::clone)
}

#[cfg(test)]
mod tests {
    use k8s_openapi::{
        api::{apps::v1::Deployment, batch::v1::Job, core::v1::ConfigMap},
        apimachinery::pkg::apis::meta::v1::OwnerReference,
    };
    use serde_json::{Value, json};

    use super::*;

    fn adoption(desired: &Object, found: Value) -> Adoption {
        let owner = Owner {
            kind: "AppService",
            name: "web",
            namespace: "test",
            uid: "uid-1",
        };
        let found = serde_json::from_value(found).unwrap();
        Adoption::of(desired, &found, &owner)
    }

    #[test]
    fn only_objects_of_the_same_owner_are_written() {
        let config: Object = ConfigMap::default().into();
        let job: Object = Job::default().into();
        let own = json!({"labels": {labels::OWNER: "uid-1"}});
        assert_eq!(adoption(&config, own.clone()), Adoption::Apply);
        assert_eq!(adoption(&job, own), Adoption::Relabel);

        let terminating = json!({
            "labels": {labels::OWNER: "uid-1"}, "deletionTimestamp": "2026-01-01T00:00:00Z",
        });
        assert_eq!(adoption(&config, terminating), Adoption::Stale);
        let predecessor = json!({"ownerReferences": [{
            "apiVersion": "orlop.dev/v1alpha1", "kind": "AppService", "name": "web",
            "uid": "uid-0", "controller": true,
        }]});
        assert_eq!(adoption(&config, predecessor), Adoption::Stale);
        let left = json!({"labels": {
            labels::MANAGED_BY: labels::ORLOP, labels::OWNER: "uid-0",
            labels::OWNER_KIND: "AppService", labels::OWNER_NAME: "web",
        }});
        assert_eq!(adoption(&config, left), Adoption::Stale);
        let other = json!({"labels": {labels::MANAGED_BY: "Helm"}});
        let refused = adoption(&config, other);
        assert!(
            matches!(&refused, Adoption::Refuse(Failure::NameTaken { owner, .. }) if owner == "Helm"),
            "{refused:?}"
        );
    }

    /// A Deployment of the owner `uid`, whose pods have the label of `pods`.
    fn deployment(uid: &str, pods: &str) -> Object {
        let deployment = json!({
            "metadata": {"name": "web", "labels": {labels::OWNER: uid}},
            "spec": {
                "selector": {},
                "template": {"metadata": {"labels": {labels::OWNER: pods}}},
            },
        });
        serde_json::from_value::<Deployment>(deployment)
            .unwrap()
            .into()
    }

    #[test]
    fn pods_of_an_adopted_object_keep_the_label_of_their_earlier_owner() {
        let mut adopted = deployment("uid-1", "uid-1");
        keep_pods(&mut adopted, &deployment("uid-0", "uid-0"));
        assert_eq!(
            pod_template(&adopted),
            pod_template(&deployment("", "uid-0"))
        );
        let mut next = deployment("uid-1", "uid-1");
        keep_pods(&mut next, &adopted);
        assert_eq!(next, adopted);
    }

    #[test]
    fn only_a_write_over_an_object_without_an_owner_adds_a_reference() {
        let orphan = deployment("uid-1", "uid-1");
        let mut owned = orphan.clone();
        owned.metadata_mut().owner_references = Some(vec![OwnerReference::default()]);
        let adds = |desired: &Object, live: &Object| {
            let write = Write::Update {
                object: desired.clone(),
                resource_version: "1".to_owned(),
            };
            let observed = Observed {
                children: vec![live.clone()],
                ..Observed::default()
            };
            adds_owner_reference(&[write], &observed)
        };
        assert!(adds(&owned, &orphan));
        assert!(!adds(&owned, &owned));
        assert!(!adds(&orphan, &orphan));
    }

    #[test]
    fn an_edited_label_of_the_pods_is_corrected() {
        let mut desired = deployment("uid-1", "uid-1");
        keep_pods(&mut desired, &deployment("uid-1", "edited"));
        assert_eq!(desired, deployment("uid-1", "uid-1"));
    }
}
