//! Metadata of the objects that the operator creates.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};

use crate::kube::labels as label;

/// The object for which others are created.
#[derive(Clone, Copy, Debug)]
pub struct Owner<'a> {
    pub kind: &'static str,
    pub name: &'a str,
    /// Empty for an Environment.
    pub namespace: &'a str,
    pub uid: &'a str,
}

impl Owner<'_> {
    /// Labels of everything that belongs to one component of the owner.
    #[must_use]
    pub fn labels(&self, component: &str, part_of: Option<&str>) -> BTreeMap<String, String> {
        let labels = [
            (label::MANAGED_BY, label::ORLOP),
            (label::NAME, component),
            (label::OWNER, self.uid),
            (label::OWNER_KIND, self.kind),
            (label::OWNER_NAME, self.name),
        ];
        let part_of = part_of.map(|part_of| (label::PART_OF, part_of));
        let labels = labels.into_iter().chain(part_of);
        labels
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect()
    }

    /// Metadata of an object that is deleted with the owner.
    #[must_use]
    pub fn child(&self, name: String, labels: BTreeMap<String, String>) -> ObjectMeta {
        ObjectMeta {
            name: Some(name),
            namespace: Some(self.namespace.to_owned()),
            labels: Some(labels),
            owner_references: Some(vec![OwnerReference {
                api_version: format!("{}/{}", orlop_crds::GROUP, orlop_crds::VERSION),
                kind: self.kind.to_owned(),
                name: self.name.to_owned(),
                uid: self.uid.to_owned(),
                controller: Some(true),
                block_owner_deletion: Some(true),
            }]),
            ..ObjectMeta::default()
        }
    }
}

/// Value of an object's label.
pub(crate) fn label<'a>(metadata: &'a ObjectMeta, name: &str) -> Option<&'a str> {
    metadata.labels.as_ref()?.get(name).map(String::as_str)
}

/// Value of an object's annotation.
pub(crate) fn annotation<'a>(metadata: &'a ObjectMeta, name: &str) -> Option<&'a str> {
    metadata.annotations.as_ref()?.get(name).map(String::as_str)
}

/// Whether the object belongs to an AppPlatform with another UID, such as a deleted one of the same name.
pub(crate) fn is_of_other_application(metadata: &ObjectMeta, uid: &str) -> bool {
    let mut owners = metadata.owner_references.iter().flatten();
    owners.any(|owner| owner.kind == "AppPlatform" && owner.uid != uid)
}

/// Component and application of an object.
///
/// Pod templates contain both names. They come from the labels, or else from the owner reference
/// and the object's name, so that removing a label restarts no pod.
pub(crate) fn component(metadata: &ObjectMeta) -> (String, Option<String>) {
    let label = |key: &str| metadata.labels.as_ref()?.get(key).cloned();
    let name = metadata.name.as_deref().unwrap_or_default();
    let mut owners = metadata.owner_references.iter().flatten();
    let application = owners.find(|owner| owner.kind == "AppPlatform");
    let application = application.map(|owner| owner.name.as_str());
    let component = || name.strip_prefix(application?)?.strip_prefix('-');
    (
        label(label::NAME).unwrap_or_else(|| component().unwrap_or(name).to_owned()),
        label(label::PART_OF).or_else(|| application.map(str::to_owned)),
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn component_and_application_are_known_without_labels() {
        let metadata = |labels: serde_json::Value| -> ObjectMeta {
            let owner = json!({
                "apiVersion": "orlop.dev/v1alpha1", "kind": "AppPlatform", "name": "shop", "uid": "1",
            });
            let metadata =
                json!({"name": "shop-web", "labels": labels, "ownerReferences": [owner]});
            serde_json::from_value(metadata).unwrap()
        };
        let expected = ("web".to_owned(), Some("shop".to_owned()));
        let labels = json!({label::NAME: "web", label::PART_OF: "shop"});
        assert_eq!(component(&metadata(labels)), expected);
        assert_eq!(component(&metadata(json!({}))), expected);
        let alone = ObjectMeta {
            name: Some("web".to_owned()),
            ..ObjectMeta::default()
        };
        assert_eq!(component(&alone), ("web".to_owned(), None));
    }
}
