//! The writes that bring the cluster from the observed to the desired state. Without a difference
//! there is no write.
//!
//! A live object also has defaults, a status and fields of other writers, so the comparison cannot
//! be an equality. An object is up to date if
//!
//! - its annotation [`INTENT`](crate::kube::labels::INTENT) is the fingerprint of the desired
//!   object, so that no field of an earlier version is left, and
//! - every desired field has the desired value, or the one that [`admission`] has stored instead.
//!
//! A dry run would answer the same question, but costs one request for each object and pass.
//!
//! The fingerprint excludes the replicas of a Deployment. The desired object always contains them,
//! and an autoscaler changes them.

use std::{collections::BTreeSet, fmt::Display};

use orlop_crds::{CommonStatus, PruneRecord, quantity::Amount};
use serde_json::Value;

use super::{
    Observed, Write, admission, adoption,
    fit::fit,
    prune::{self, Pruning},
};
use crate::kube::{Kind, Object, ObjectName, labels, stable::fingerprint};

/// Writes of one pass, and the deletions that the status records.
#[derive(Debug, Default)]
pub struct Writes {
    pub(crate) list: Vec<Write>,
    pub(crate) pruning: Vec<PruneRecord>,
    /// Error of an object that could not be serialized. It and the objects after it are not
    /// written.
    pub(crate) error: Option<serde_json::Error>,
}

impl Writes {
    /// Applies the objects in their order, then deletes what is no longer needed. So a failed write
    /// deletes nothing. `keep`: further objects that must not be deleted.
    pub fn new(
        objects: Vec<Object>,
        keep: impl IntoIterator<Item = ObjectName>,
        recorded: Option<&impl CommonStatus>,
        observed: &Observed,
    ) -> Self {
        let desired: BTreeSet<_> = objects.iter().map(Object::name).collect();
        let keep = desired.iter().cloned().chain(keep).collect();
        let recorded = recorded.map_or_default(CommonStatus::pruning);
        let Pruning {
            record,
            deletions,
            busy,
        } = prune::prune(recorded, &keep, observed);
        let mut writes = Self {
            pruning: record,
            ..Self::default()
        };
        let mut owned = objects.iter().map(Object::metadata);
        let owned = owned.find(|it| it.owner_references.is_some()).cloned();
        // A name is free once its old object is gone.
        let objects = objects.into_iter();
        for object in objects.filter(|object| !busy.contains(&object.name())) {
            match write(object, observed) {
                Ok(write) => writes.list.extend(write),
                Err(error) => {
                    writes.error = Some(error);
                    return writes;
                }
            }
        }
        let kept = observed.children.iter().filter(|object| {
            let name = object.name();
            keep.contains(&name) && !desired.contains(&name) && !busy.contains(&name)
        });
        let adopted = kept.filter_map(|object| adoption::take_over(object, owned.as_ref()?));
        writes.list.extend(adopted);
        writes.list.extend(deletions);
        writes
    }

    /// Writes nothing in a pass that records a decision. `keep`: all objects that must not be
    /// deleted.
    pub(crate) fn none(
        keep: &BTreeSet<ObjectName>,
        recorded: Option<&impl CommonStatus>,
        observed: &Observed,
    ) -> Self {
        let recorded = recorded.map_or_default(CommonStatus::pruning);
        Self {
            pruning: prune::prune(recorded, keep, observed).record,
            ..Self::default()
        }
    }

    /// Objects that are about to change.
    #[must_use]
    pub fn targets(&self) -> BTreeSet<ObjectName> {
        self.list.iter().map(Write::target).collect()
    }
}

/// `None` if the live object is up to date.
fn write(desired: Object, observed: &Observed) -> Result<Option<Write>, serde_json::Error> {
    let name = desired.name();
    let live = observed.get(name.kind, &name.name);
    let mut desired = fit(desired, live, observed, has_pod_template)?;
    let Some(live) = live else {
        return Ok(Some(Write::Create(with_intent(desired)?)));
    };
    adoption::keep_pods(&mut desired, live);
    let mut desired = with_intent(desired)?;
    // A terminating object is created again when it is gone.
    let is_terminating = live.metadata().deletion_timestamp.is_some();
    if is_terminating || has_fields_below("/", &desired, live)? {
        return Ok(None);
    }
    admission::keep_record(&mut desired, live);
    clear_account(&mut desired);
    let resource_version = live.metadata().resource_version.clone().unwrap_or_default();
    Ok(Some(Write::Update {
        object: desired,
        resource_version,
    }))
}

/// Lets a CronJob lose a `serviceAccountName` that has left the spec. The API server has copied it to the
/// deprecated field `serviceAccount`, and would restore it from there. This is no part of the fingerprint, so
/// it causes no write of its own.
fn clear_account(object: &mut Object) {
    if object.kind() == Kind::CronJob
        && let Some(pod) = object
            .pod_template_mut()
            .and_then(|template| template.spec.as_mut())
        && pod.service_account_name.is_none()
    {
        pod.service_account = Some(String::new());
    }
}

/// Whether the write of the desired object would keep the pod template of the live one.
pub(crate) fn keeps_pod_template(
    desired: Object,
    live: &Object,
    observed: &Observed,
) -> Result<bool, serde_json::Error> {
    has_pod_template(fit(desired, Some(live), observed, has_pod_template)?, live)
}

/// Whether the live object was written from this one, or has the same pod template.
pub(crate) fn has_pod_template(
    mut desired: Object,
    live: &Object,
) -> Result<bool, serde_json::Error> {
    adoption::keep_pods(&mut desired, live);
    let desired = with_intent(desired)?;
    let intent = |object: &Object| {
        let annotations = object.metadata().annotations.as_ref()?;
        annotations.get(labels::INTENT).cloned()
    };
    Ok(intent(&desired) == intent(live) || has_fields_below("/spec/template/", &desired, live)?)
}

/// Whether no desired field whose path begins with `prefix` needs a write.
fn has_fields_below(
    prefix: &str,
    desired: &Object,
    live: &Object,
) -> Result<bool, serde_json::Error> {
    let (desired, stored) = (desired.to_value()?, live.to_value()?);
    let differences = differences(&desired, &stored);
    let mut differences = differences.iter().filter(|it| it.path.starts_with(prefix));
    Ok(differences.all(|difference| admission::is_admitted(difference, live)))
}

/// The object with its fingerprint as annotation.
fn with_intent(mut object: Object) -> Result<Object, serde_json::Error> {
    let mut value = object.to_value()?;
    if object.kind() == Kind::Deployment
        && let Some(Value::Object(spec)) = value.get_mut("spec")
    {
        spec.remove("replicas");
    }
    let hash = fingerprint(&value);
    object
        .metadata_mut()
        .annotations
        .get_or_insert_default()
        .insert(labels::INTENT.to_owned(), hash);
    Ok(object)
}

/// A desired field that the live object does not have with this value.
pub(super) struct Difference<'a> {
    /// `/spec/containers/main/image`. An item of a list has its key, or else its index.
    pub(super) path: String,
    pub(super) desired: &'a Value,
    /// `Null` if the field is missing.
    pub(super) live: &'a Value,
}

pub(super) fn differences<'a>(desired: &'a Value, live: &'a Value) -> Vec<Difference<'a>> {
    let mut differences = compare("", desired, live);
    let (spec, stored) = (&desired["spec"], &live["spec"]);
    if desired["kind"] == Kind::NetworkPolicy.as_str() && !is_same_policy(spec, stored) {
        differences.extend(within("spec", different(spec, stored)));
    }
    differences
}

/// Every further field of a NetworkPolicy changes what it allows, even an empty selector. The API
/// omits only an empty list of rules.
fn is_same_policy(desired: &Value, live: &Value) -> bool {
    ["podSelector", "policyTypes", "ingress", "egress"]
        .into_iter()
        .all(|field| {
            let is_omitted = live[field].is_null() && is_empty(&desired[field]);
            is_omitted || desired[field] == live[field]
        })
}

/// Maps that the API treats as one value. A further key changes their meaning.
const ATOMIC_MAPS: [&str; 4] = ["selector", "matchLabels", "nodeSelector", "labelSelector"];

/// Fields with quantities. In other fields `1k` and `1000` differ.
const QUANTITIES: [&str; 5] = ["cpu", "divisor", "memory", "sizeLimit", "storage"];

/// `key`: name of the field with these values.
fn compare<'a>(key: &str, desired: &'a Value, live: &'a Value) -> Vec<Difference<'a>> {
    match (desired, live) {
        (Value::Object(desired), Value::Object(live))
            if !ATOMIC_MAPS.contains(&key) || desired.len() == live.len() =>
        {
            let of_field = |(key, value): (&String, &'a Value)| match live.get(key) {
                Some(live) => within(key, compare(key, value, live)),
                None if is_empty(value) => Vec::new(),
                None => within(key, different(value, &Value::Null)),
            };
            desired.iter().flat_map(of_field).collect()
        }
        (Value::Array(items), Value::Array(others)) => match item_key(key) {
            Some(id) => {
                let of_item = |item| compare_item(id, item, others);
                items.iter().flat_map(of_item).collect()
            }
            None if items.len() == others.len() => {
                let pairs = items.iter().zip(others).enumerate();
                let of_item = |(index, (item, other))| within(index, compare("", item, other));
                pairs.flat_map(of_item).collect()
            }
            None => different(desired, live),
        },
        _ if desired == live => Vec::new(),
        (Value::String(a), Value::String(b))
            if QUANTITIES.contains(&key) && is_same_quantity(a, b) =>
        {
            Vec::new()
        }
        _ => different(desired, live),
    }
}

/// Differences from the most similar item with the same value in the field `id`.
fn compare_item<'a>(id: &str, item: &'a Value, live: &'a [Value]) -> Vec<Difference<'a>> {
    let same = live.iter().filter(|other| other.get(id) == item.get(id));
    let same = same.map(|other| compare("", item, other));
    let differences = same.min_by_key(Vec::len);
    within(
        item[id].as_str().unwrap_or_default(),
        differences.unwrap_or_else(|| different(item, &Value::Null)),
    )
}

fn different<'a>(desired: &'a Value, live: &'a Value) -> Vec<Difference<'a>> {
    vec![Difference {
        path: String::new(),
        desired,
        live,
    }]
}

fn within(parent: impl Display, mut differences: Vec<Difference<'_>>) -> Vec<Difference<'_>> {
    for difference in &mut differences {
        difference.path = format!("/{parent}{}", difference.path);
    }
    differences
}

/// Key field of the items of a list. Other writers may add items to such lists. All other lists are
/// atomic.
fn item_key(list: &str) -> Option<&'static str> {
    match list {
        "containers" | "initContainers" | "env" | "ports" | "volumes" | "imagePullSecrets" => {
            Some("name")
        }
        "topologySpreadConstraints" => Some("topologyKey"),
        "volumeMounts" => Some("mountPath"),
        "ownerReferences" => Some("uid"),
        _ => None,
    }
}

/// The API omits empty values.
fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.is_empty(),
        Value::Bool(_) | Value::Number(_) => false,
    }
}

/// The API normalises quantities: `1000m` to `1`, `1024Mi` to `1Gi`.
fn is_same_quantity(a: &str, b: &str) -> bool {
    match (Amount::parse(a), Amount::parse(b)) {
        (Some(a), Some(b)) => a == b,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn is_up_to_date(desired: &Value, live: &Value) -> bool {
        differences(desired, live).is_empty()
    }

    #[test]
    fn defaults_and_fields_of_other_writers_are_ignored() {
        let desired = json!({"spec": {"replicas": 3, "containers": [{"name": "a", "image": "x"}]}});
        let live = json!({
            "spec": {
                "replicas": 3,
                "strategy": {"type": "RollingUpdate"},
                "containers": [{"name": "sidecar"}, {"name": "a", "image": "x", "stdin": false}],
            },
            "status": {},
        });
        assert!(is_up_to_date(&desired, &live));
    }

    #[test]
    fn a_changed_or_missing_field_is_a_difference() {
        let desired = json!({"spec": {"replicas": 3, "paused": false}});
        assert!(!is_up_to_date(
            &desired,
            &json!({"spec": {"replicas": 2, "paused": false}})
        ));
        assert!(!is_up_to_date(&desired, &json!({"spec": {"replicas": 3}})));
    }

    #[test]
    fn an_additional_key_in_a_selector_is_a_difference() {
        let desired = json!({"spec": {"selector": {"app": "a"}}});
        assert!(!is_up_to_date(
            &desired,
            &json!({"spec": {"selector": {"app": "a", "extra": "b"}}})
        ));
    }

    #[test]
    fn an_additional_item_of_an_atomic_list_is_a_difference() {
        assert!(!is_up_to_date(
            &json!({"args": ["a"]}),
            &json!({"args": ["a", "b"]})
        ));
        assert!(!is_up_to_date(
            &json!({"args": ["a", "b"]}),
            &json!({"args": ["b", "a"]})
        ));
    }

    #[test]
    fn quantities_are_compared_by_amount_and_other_strings_exactly() {
        let desired = |key: &str| json!({key: "1024Mi"});
        let live = |key: &str| json!({key: "1Gi"});
        assert!(is_up_to_date(&desired("memory"), &live("memory")));
        assert!(!is_up_to_date(&desired("value"), &live("value")));
        assert!(!is_up_to_date(&json!({"cpu": "1"}), &json!({"cpu": "2"})));
        assert!(!is_up_to_date(&json!({"cpu": "a"}), &json!({"cpu": "b"})));
    }
}
