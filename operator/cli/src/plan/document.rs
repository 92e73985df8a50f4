//! The plan as `-o json` prints it. `docs/reference/cli.md` describes the fields.
//!
//! It has no value of a spec, a Secret or a ConfigMap: only names, paths, revisions and numbers.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

use orlop_crds::{
    Duration, Flow,
    environment::InheritedValue,
    release::{CheckTime, ReleasePhase},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// It grows when a field is removed or changes its meaning. New fields keep the version.
pub(super) const SCHEMA_VERSION: u32 = 1;

const UNKNOWN: [&str; 4] = [
    "Whether pods start, and whether migrations, checks and jobs succeed. The plan assumes that they do, that each gate is passed, and that quotas and admission allow every write.",
    "Changes of ConfigMaps and Secrets that are neither in the cluster nor in these manifests. Each can release the components that read it.",
    "The replicas that an autoscaler or the length of a queue will ask for.",
    "What happens inside data services: commands for brokers and caches, changes of tables by migrations, and whether the rows of an API allow its new types.",
];
const UNKNOWN_SETTINGS: &str = "The default images and the cluster domain of the operator, because its Deployment cannot be read. The plan assumes the defaults of the chart.";

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Document {
    schema_version: u32,
    pub(super) has_changes: bool,
    pub(super) destroys_data: bool,
    /// Whether the manifests omit fields that another tool has applied.
    pub(super) keeps_foreign_fields: bool,
    pub(super) components: Vec<Component>,
    /// Objects of other kinds in the manifests.
    pub(super) objects: Vec<OtherObject>,
    /// Connections of the components, also if nothing isolates them.
    pub(super) flows: Vec<PlannedFlow>,
    pub(super) unknown: Vec<&'static str>,
    input: Input,
    /// Covers the generations of the declared objects and the effect on each component.
    pub(super) fingerprint: String,
}

/// The command line of the plan.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Input {
    pub(super) files: Vec<PathBuf>,
    /// Covers the objects of the files.
    pub(super) fingerprint: String,
    pub(super) namespace: Option<String>,
    pub(super) force_conflicts: bool,
    #[serde(default)]
    pub(super) field_manager: Option<String>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Component {
    pub(super) namespace: String,
    /// A kind of Orlop, `Edge`, `Job` or `BackupServer`.
    pub(super) kind: &'static str,
    pub(super) name: String,
    pub(super) change: Change,
    /// Paths of the changed fields.
    pub(super) fields: Vec<String>,
    pub(super) replicas: Option<Replicas>,
    pub(super) release: Option<Release>,
    pub(super) data: Data,
    pub(super) writes: Vec<ObjectWrites>,
    /// Effects on the clients and on the data of a database.
    pub(super) notes: Vec<String>,
    pub(super) warnings: Vec<String>,
    /// Values that the manifest does not set, and that come from an Environment.
    pub(super) inherited: Vec<InheritedValue>,
    /// Paths that the manifest omits and that stay, by the tool that has applied them.
    pub(super) foreign_fields: BTreeMap<String, Vec<String>>,
}

#[derive(Debug, Serialize)]
pub(super) struct PlannedFlow {
    pub(super) namespace: String,
    #[serde(flatten)]
    pub(super) flow: Flow,
    pub(super) change: FlowChange,
    /// Whether NetworkPolicies of Orlop apply to one of its ends.
    pub(super) isolated: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum FlowChange {
    /// It is new, or its isolation begins.
    Added,
    Removed,
    Unchanged,
}

#[derive(Debug, Serialize)]
pub(super) struct OtherObject {
    /// `None` for a kind without namespaces.
    pub(super) namespace: Option<String>,
    pub(super) kind: String,
    pub(super) name: String,
    pub(super) change: OtherChange,
    /// Paths of the changed fields.
    pub(super) fields: Vec<String>,
    pub(super) warnings: Vec<String>,
}

/// The summary lists them in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum OtherChange {
    Created,
    Updated,
    Unchanged,
    /// A hook that an apply does not create.
    Skipped,
    /// A namespace that must be created before the apply.
    Missing,
}

/// The strongest effect on a component. The summary lists them in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Change {
    Created,
    Deleted,
    Replaced,
    Released,
    Restarted,
    Scaled,
    Updated,
    Unchanged,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Replicas {
    pub(super) from: i32,
    pub(super) to: i32,
}

#[derive(Debug, Serialize)]
pub(super) struct Release {
    /// `None` for the first revision.
    pub(super) from: Option<String>,
    pub(super) to: String,
    /// Paths of the changed fields that the revision covers.
    pub(super) causes: Vec<String>,
    pub(super) phases: Vec<ReleasePhase>,
    pub(super) gate: Option<Gate>,
    pub(super) checks: Vec<Check>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(tag = "mode")]
pub(super) enum Gate {
    Manual,
    Automatic { after: Duration },
}

#[derive(Debug, PartialEq, Eq, Serialize)]
pub(super) struct Check {
    pub(super) name: String,
    pub(super) when: CheckTime,
}

/// Names of PersistentVolumeClaims.
#[derive(Debug, Default, Serialize)]
pub(super) struct Data {
    pub(super) kept: Vec<String>,
    pub(super) destroyed: Vec<String>,
}

/// The operator's writes to one object.
#[derive(Clone, Debug, Serialize)]
pub(super) struct ObjectWrites {
    pub(super) kind: &'static str,
    pub(super) name: String,
    pub(super) operations: BTreeSet<Operation>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Operation {
    Create,
    Update,
    Delete,
}

impl Document {
    /// `has_settings`: whether the settings of the operator are known.
    pub(super) fn new(
        components: Vec<Component>,
        objects: Vec<OtherObject>,
        has_settings: bool,
        input: Input,
        fingerprint: String,
    ) -> Self {
        let settings = (!has_settings).then_some(UNKNOWN_SETTINGS);
        Self {
            schema_version: SCHEMA_VERSION,
            has_changes: components.iter().any(|it| it.change != Change::Unchanged)
                || objects
                    .iter()
                    .any(|it| matches!(it.change, OtherChange::Created | OtherChange::Updated)),
            destroys_data: components.iter().any(|it| !it.data.destroyed.is_empty()),
            keeps_foreign_fields: components.iter().any(|it| !it.foreign_fields.is_empty()),
            components,
            objects,
            flows: Vec::new(),
            unknown: UNKNOWN.into_iter().chain(settings).collect(),
            input,
            fingerprint,
        }
    }
}

impl Component {
    /// What must be equal when a saved plan is applied. Writes, notes and warnings are no part of it:
    /// they change while the operator ends earlier work.
    pub(super) fn effect(&self) -> Value {
        let Self {
            namespace,
            kind,
            name,
            change,
            fields,
            replicas,
            release,
            data,
            writes: _,
            notes: _,
            warnings: _,
            inherited: _,
            foreign_fields: _,
        } = self;
        json!([
            namespace,
            kind,
            name,
            change,
            fields,
            replicas,
            release,
            data.destroyed
        ])
    }
}

impl OtherObject {
    /// What must be equal when a saved plan is applied.
    pub(super) fn effect(&self) -> Value {
        let Self {
            namespace,
            kind,
            name,
            change,
            fields,
            warnings: _,
        } = self;
        // Helm gives test hooks random names.
        let name = (*change != OtherChange::Skipped).then_some(name);
        json!([namespace, kind, name, change, fields])
    }
}

impl OtherChange {
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::Created => "created",
            Self::Updated => "updated",
            Self::Unchanged => "unchanged",
            Self::Skipped => "skipped",
            Self::Missing => "missing",
        }
    }
}

impl Change {
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::Created => "created",
            Self::Deleted => "deleted",
            Self::Replaced => "replaced",
            Self::Released => "released",
            Self::Restarted => "restarted",
            Self::Scaled => "scaled",
            Self::Updated => "updated",
            Self::Unchanged => "unchanged",
        }
    }
}
