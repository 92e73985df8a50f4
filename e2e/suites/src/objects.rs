//! Objects that the operator creates, in a form that can be compared.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use kube::{
    Api, ResourceExt as _,
    api::{DynamicObject, ListParams, TypeMeta},
    core::{ApiResource, GroupVersionKind},
};
use serde_json::{Map, Value};

use crate::TestNamespace;

/// Label with the UID of the owner. All objects that the operator creates have it.
const OWNER_LABEL: &str = "orlop.dev/owner";
/// Kinds that the operator creates.
const KINDS: [Kind; 19] = [
    ("orlop.dev", "v1alpha1", "AppService"),
    ("orlop.dev", "v1alpha1", "BrokerTier"),
    ("orlop.dev", "v1alpha1", "CacheTier"),
    ("orlop.dev", "v1alpha1", "DatabaseTier"),
    ("orlop.dev", "v1alpha1", "WorkerPool"),
    ("", "v1", "ConfigMap"),
    ("apps", "v1", "ControllerRevision"),
    ("batch", "v1", "CronJob"),
    ("apps", "v1", "Deployment"),
    ("autoscaling", "v2", "HorizontalPodAutoscaler"),
    ("networking.k8s.io", "v1", "Ingress"),
    ("batch", "v1", "Job"),
    ("policy", "v1", "PodDisruptionBudget"),
    ("rbac.authorization.k8s.io", "v1", "Role"),
    ("rbac.authorization.k8s.io", "v1", "RoleBinding"),
    ("", "v1", "Secret"),
    ("", "v1", "Service"),
    ("", "v1", "ServiceAccount"),
    ("apps", "v1", "StatefulSet"),
];

/// Annotations that change without a change of the object's content.
const VERSION_ANNOTATIONS: [&str; 2] = [
    "deployment.kubernetes.io/revision",
    "orlop.dev/owner-version",
];

/// Group, version and kind.
type Kind = (&'static str, &'static str, &'static str);

/// Kind and name, which are unique in a namespace.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Identity {
    kind: Kind,
    pub name: String,
}

impl std::fmt::Display for Identity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.kind(), self.name)
    }
}

impl Identity {
    #[must_use]
    pub fn kind(&self) -> &'static str {
        self.kind.2
    }

    /// API for the objects of this kind.
    #[must_use]
    pub fn api(&self, namespace: &TestNamespace) -> Api<DynamicObject> {
        api(namespace, self.kind)
    }
}

pub(crate) fn api(namespace: &TestNamespace, (group, version, kind): Kind) -> Api<DynamicObject> {
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
    Api::namespaced_with(namespace.client(), namespace.name(), &resource)
}

/// All objects in the namespace that the operator has created.
///
/// # Errors
/// When the API server does not answer.
pub async fn operator_objects(
    namespace: &TestNamespace,
) -> Result<BTreeMap<Identity, DynamicObject>> {
    let list = ListParams::default().labels(OWNER_LABEL);
    let mut objects = BTreeMap::new();
    for kind in KINDS {
        for mut object in api(namespace, kind).list(&list).await? {
            // Items of a list have no kind.
            let (group, version, kind_name) = kind;
            object.types = Some(TypeMeta {
                api_version: GroupVersionKind::gvk(group, version, kind_name).api_version(),
                kind: kind_name.to_owned(),
            });
            let name = object.name_any();
            let identity = Identity { kind, name };
            objects.insert(identity, object);
        }
    }
    Ok(objects)
}

/// Object without the fields that the API server and other controllers set.
///
/// # Errors
/// When the object cannot be written as JSON.
pub fn normalised(object: &DynamicObject) -> Result<Value> {
    let mut value = serde_json::to_value(object)?;
    remove(&mut value, &["status"]);
    for field in [
        "uid",
        "resourceVersion",
        "generation",
        "creationTimestamp",
        "managedFields",
    ] {
        remove(&mut value, &["metadata", field]);
    }
    for field in ["clusterIP", "clusterIPs"] {
        remove(&mut value, &["spec", field]);
    }
    for annotation in VERSION_ANNOTATIONS {
        remove(&mut value, &["metadata", "annotations", annotation]);
    }
    Ok(value)
}

fn remove(value: &mut Value, path: &[&str]) {
    let Some((last, parents)) = path.split_last() else {
        return;
    };
    let parent = parents
        .iter()
        .try_fold(value, |value, key| value.get_mut(*key))
        .and_then(Value::as_object_mut);
    if let Some(fields) = parent {
        Map::remove(fields, *last);
    }
}

/// Differences between two values, one line for each field.
#[must_use]
pub fn differences(wanted: &Value, found: &Value) -> Vec<String> {
    let mut differences = Vec::new();
    compare("", wanted, found, &mut differences);
    differences
}

fn compare(path: &str, wanted: &Value, found: &Value, differences: &mut Vec<String>) {
    match (wanted, found) {
        (Value::Object(a), Value::Object(b)) => {
            let keys: BTreeSet<_> = a.keys().chain(b.keys()).collect();
            for key in keys {
                let [a, b] = [a, b].map(|fields| fields.get(key).unwrap_or(&Value::Null));
                compare(&format!("{path}/{key}"), a, b, differences);
            }
        }
        (Value::Array(a), Value::Array(b)) if a.len() == b.len() => {
            for (index, (a, b)) in a.iter().zip(b).enumerate() {
                compare(&format!("{path}/{index}"), a, b, differences);
            }
        }
        (a, b) if a != b => differences.push(format!("{path} is {b}, not {a}")),
        _ => (),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn differences_name_the_field_and_both_values() {
        let wanted = json!({"spec": {"ports": [{"port": 7}]}, "kind": "Service"});
        let found = json!({"spec": {"ports": [{"port": 8}], "paused": true}, "kind": "Service"});
        assert_eq!(
            differences(&wanted, &found),
            [
                "/spec/paused is true, not null",
                "/spec/ports/0/port is 8, not 7",
            ]
        );
    }
}
