//! Changes of the objects that are not of Orlop's kinds.

use anyhow::Context as _;
use orlop_plan::{Kind, Object};
use serde_json::{Value, json};

use super::{
    document::{OtherChange, OtherObject},
    fields,
};
use crate::{
    apply::{DryRun, Placed},
    manifest::LAST_APPLIED,
};

/// Kinds that the operator reads by name, or whose names it needs for its own objects.
const OBSERVED: [Kind; 4] = [
    Kind::ConfigMap,
    Kind::Secret,
    Kind::PersistentVolumeClaim,
    Kind::Service,
];

const FORMER_FIELDS: &str = "the apply also removes the fields that `kubectl apply` has set and the manifest omits; the plan cannot list them";

pub(super) fn change(placed: &Placed<'_>, dry_run: &DryRun) -> OtherObject {
    let mut warnings = placed.other.warnings.clone();
    let mut changed = Vec::new();
    let change = match dry_run {
        DryRun::Skipped(reason) => {
            warnings = vec![reason.clone()];
            OtherChange::Skipped
        }
        DryRun::Unchecked { .. } | DryRun::Checked { live: None, .. } => OtherChange::Created,
        DryRun::Checked {
            live: Some(live),
            stored,
            may_remove_more,
        } => {
            warnings.extend(may_remove_more.then(|| FORMER_FIELDS.to_owned()));
            changed = paths(live, stored);
            if changed.is_empty() {
                OtherChange::Unchanged
            } else {
                OtherChange::Updated
            }
        }
    };
    OtherObject {
        namespace: placed.namespace().map(str::to_owned),
        kind: placed.other.kind().to_owned(),
        name: placed.name().to_owned(),
        change,
        fields: changed,
        warnings,
    }
}

/// A namespace that is neither in the cluster nor in the manifests.
pub(super) fn missing_namespace(name: &str) -> OtherObject {
    OtherObject {
        namespace: None,
        kind: "Namespace".to_owned(),
        name: name.to_owned(),
        change: OtherChange::Missing,
        fields: Vec::new(),
        warnings: vec!["create it before the apply, or add it to the manifests".to_owned()],
    }
}

/// The object after the apply, if it can have an effect on the operator.
pub(super) fn observed(placed: &Placed<'_>, dry_run: DryRun) -> anyhow::Result<Option<Object>> {
    let is_new = matches!(dry_run, DryRun::Checked { live: None, .. });
    let mut kinds = OBSERVED.into_iter();
    let kind = kinds.find(|kind| placed.other.is_core(kind.as_str()));
    let (Some(kind), DryRun::Checked { stored, .. } | DryRun::Unchecked { stored, .. }) =
        (kind, dry_run)
    else {
        return Ok(None);
    };
    let object = Object::from_value(kind, stored);
    let mut object = object.with_context(|| format!("failed to read {}", placed.other.title()))?;
    if is_new {
        // Each dry run invents another one, and the name of a copy can depend on it.
        object.metadata_mut().uid = None;
    }
    Ok(Some(object))
}

fn paths(live: &Value, stored: &Value) -> Vec<String> {
    let paths = fields::changed("", &declared(live), &declared(stored)).into_iter();
    let paths = paths.map(|path| path.trim_start_matches('.').to_owned());
    paths.collect()
}

/// The part of an object that a manifest can change.
fn declared(object: &Value) -> Value {
    let mut declared = object.as_object().cloned().unwrap_or_default();
    declared.remove("status");
    let part = |name: &str| {
        let mut part = object["metadata"][name]
            .as_object()
            .cloned()
            .unwrap_or_default();
        part.remove(LAST_APPLIED);
        part
    };
    let metadata = json!({
        "labels": part("labels"),
        "annotations": part("annotations"),
        "finalizers": object["metadata"]["finalizers"],
        "ownerReferences": object["metadata"]["ownerReferences"],
    });
    declared.insert("metadata".to_owned(), metadata);
    declared.into()
}
