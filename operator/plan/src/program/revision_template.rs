//! The stored pod template of a revision.
//!
//! A template is rendered once, when its revision is declared, and stored in a ControllerRevision.
//! Later versions of the operator may render another template, but must not restart the pods. The
//! ControllerRevision also holds the revision's migration and whether it has succeeded, and the
//! values that the pods read from ConfigMaps and Secrets.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::{apps::v1::ControllerRevision, batch::v1::JobSpec, core::v1::PodTemplateSpec},
    apimachinery::pkg::{apis::meta::v1::ObjectMeta, runtime::RawExtension},
};
use orlop_crds::{Flow, release::ReleaseRecord};
use serde_json::{Value, json};

use super::{
    configuration::{self, StoredCopies},
    users::Users,
};
use crate::{Kind, Object, ObjectName, Observed, isolation::flows, kube::labels};

/// The pods that a stored revision has or will have. `None` if the object is damaged.
#[must_use]
pub fn pod_of_revision(stored: &ControllerRevision) -> Option<PodTemplateSpec> {
    Template::stored(stored).map(|template| template.running_pod())
}

/// The pod template of a revision.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Template {
    pub(crate) pod: PodTemplateSpec,
    /// Job that must succeed before the pods start.
    pub(crate) migration: Option<JobSpec>,
    /// Copies of the values that the pods read. `None` if they read the objects themselves.
    pub(crate) copies: Option<StoredCopies>,
    /// Fingerprint of the values that the pods read without copies.
    values: Option<String>,
    pub(crate) users: Users,
    /// Connections that the revision's spec declares. `None` if an earlier operator has stored it.
    flows: Option<Vec<Flow>>,
    is_migrated: bool,
    /// Position in the history: the ControllerRevision's `revision`.
    ordinal: i64,
}

impl Template {
    /// A new template. It is the newest in the history, unless a ControllerRevision with this name
    /// exists but cannot be read: then it takes its position.
    pub(crate) fn new(name: &str, pod: PodTemplateSpec, observed: &Observed) -> Self {
        let mut stored = observed.controller_revisions();
        let own = stored.find(|object| object.metadata.name.as_deref() == Some(name));
        let ordinals = observed
            .controller_revisions()
            .map(|object| object.revision);
        let next = || 1 + ordinals.max().unwrap_or(0);
        Self {
            pod,
            migration: None,
            copies: None,
            values: None,
            users: Users::default(),
            flows: None,
            is_migrated: false,
            ordinal: own.map_or_else(next, |own| own.revision),
        }
    }

    /// The template with a Job that must succeed before its pods start.
    pub(crate) fn after(self, migration: Option<JobSpec>) -> Self {
        Self { migration, ..self }
    }

    /// The template with copies of the values that its pods read.
    pub(crate) fn with_copies(self, copies: Option<StoredCopies>) -> Self {
        Self { copies, ..self }
    }

    /// The template with the fingerprint of the values that its pods read without copies.
    pub(crate) fn with_values(self, values: Option<String>) -> Self {
        Self { values, ..self }
    }

    /// The template of the declared revision, with the connections that the spec declares.
    pub(crate) fn with_flows(self, flows: Vec<Flow>) -> Self {
        let flows = Some(flows);
        Self { flows, ..self }
    }

    /// The template with numeric users for the containers that need them.
    pub(crate) fn with_users(self, users: Users) -> Self {
        Self { users, ..self }
    }

    /// The template of a new revision `name` that differs only in the values that its pods read.
    /// `renamed` has the new names of the revision and of the copies. The migration is not repeated,
    /// because the database may already have the schema of a later revision.
    pub(crate) fn with_other_values(
        &self,
        name: &str,
        copies: StoredCopies,
        renamed: &BTreeMap<String, String>,
        observed: &Observed,
    ) -> Option<Self> {
        let mut pod = json!(self.pod);
        rename(&mut pod, renamed);
        let template = Self::new(name, serde_json::from_value(pod).ok()?, observed);
        Some(Self {
            copies: Some(copies),
            users: self.users.clone(),
            flows: self.flows.clone(),
            ..template
        })
    }

    /// Template of the Deployment's pods.
    pub(crate) fn running_pod(&self) -> PodTemplateSpec {
        let mut pod = self.pod.clone();
        self.users.apply(&mut pod);
        pod
    }

    /// The template with a new state of its migration.
    pub(crate) fn migrated(self, is_migrated: bool) -> Self {
        Self {
            is_migrated,
            ..self
        }
    }

    /// The template in the ControllerRevision with this name.
    pub(crate) fn kept(name: &str, observed: &Observed) -> Option<Self> {
        let Object::ControllerRevision(object) = observed.get(Kind::ControllerRevision, name)?
        else {
            return None;
        };
        Self::stored(object)
    }

    fn stored(object: &ControllerRevision) -> Option<Self> {
        let data = &object.data.as_ref()?.0;
        let migration = data.get(MIGRATION).cloned();
        let copies = data.get(StoredCopies::KEY).cloned();
        Some(Self {
            pod: serde_json::from_value(data.get("template")?.clone()).ok()?,
            migration: migration.map(serde_json::from_value).transpose().ok()?,
            copies: copies.map(serde_json::from_value).transpose().ok()?,
            values: configuration::noted(&object.metadata).map(str::to_owned),
            users: Users::noted(&object.metadata),
            flows: flows::noted(&object.metadata),
            is_migrated: is_migrated(object),
            ordinal: object.revision,
        })
    }

    /// The template of the Deployment with this name.
    pub(crate) fn running(name: &str, observed: &Observed) -> Option<Self> {
        let deployment = observed.deployment(name)?;
        Some(Self::new(
            name,
            deployment.spec.as_ref()?.template.clone(),
            observed,
        ))
    }

    /// The ControllerRevision that stores the template.
    pub(crate) fn controller_revision(&self, mut metadata: ObjectMeta) -> ControllerRevision {
        let mut data = json!({"template": self.pod});
        let mut annotations = Vec::new();
        if let Some(migration) = &self.migration {
            data[MIGRATION] = json!(migration);
            let migrated = self.is_migrated.then(|| "true".to_owned());
            annotations.extend(migrated.map(|text| (labels::MIGRATED, text)));
        }
        if let Some(copies) = &self.copies {
            data[StoredCopies::KEY] = json!(copies);
        }
        let values = self.values.clone();
        annotations.extend(values.map(|text| (labels::CONFIG, text)));
        if !self.users.is_empty() {
            annotations.push((labels::RUN_AS_USER, self.users.to_string()));
        }
        if !annotations.is_empty() {
            let named = annotations.into_iter();
            let named = named.map(|(name, text)| (name.to_owned(), text));
            metadata.annotations.get_or_insert_default().extend(named);
        }
        if let Some(declared) = &self.flows {
            flows::note(&mut metadata, declared);
        }
        ControllerRevision {
            metadata,
            revision: self.ordinal,
            data: Some(RawExtension(data)),
        }
    }
}

/// Replaces whole strings. The names contain hashes, so no text of a user is equal to one by chance.
fn rename(value: &mut Value, renamed: &BTreeMap<String, String>) {
    match value {
        Value::String(text) => {
            if let Some(new) = renamed.get(text) {
                text.clone_from(new);
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|it| rename(it, renamed)),
        Value::Object(fields) => fields.values_mut().for_each(|it| rename(it, renamed)),
        _ => (),
    }
}

/// Key of the migration in the ControllerRevision's data.
const MIGRATION: &str = "migration";

/// Whether the stored revision has a migration that is not recorded as successful. `None` if no
/// ControllerRevision has this name.
pub(crate) fn lacks_migration(name: &str, observed: &Observed) -> Option<bool> {
    let Object::ControllerRevision(object) = observed.get(Kind::ControllerRevision, name)? else {
        return None;
    };
    let data = object.data.as_ref();
    let has_migration = data.is_some_and(|data| data.0.get(MIGRATION).is_some());
    Some(has_migration && !is_migrated(object))
}

fn is_migrated(stored: &ControllerRevision) -> bool {
    let annotations = stored.metadata.annotations.as_ref();
    annotations.is_some_and(|annotations| annotations.contains_key(labels::MIGRATED))
}

/// ControllerRevisions for rollbacks: the newest `limit` ones, that of the previous revision, and
/// those whose difference a user has taken back.
pub(crate) fn history(
    owner: &str,
    record: &ReleaseRecord,
    limit: i32,
    observed: &Observed,
) -> Vec<ObjectName> {
    let mut stored: Vec<_> = observed.controller_revisions().collect();
    stored.sort_by_key(|object| std::cmp::Reverse(object.revision));
    let newest = stored
        .into_iter()
        .take(usize::try_from(limit).unwrap_or(0))
        .filter_map(|object| object.metadata.name.clone());
    let origin = record.hold.iter().filter_map(|hold| hold.origin.as_ref());
    let compared = origin.flat_map(|origin| [&origin.revision, &origin.instead]);
    let named = compared.chain(&record.previous_revision);
    newest
        .chain(named.map(|revision| format!("{owner}-{revision}")))
        .map(|name| ObjectName::new(Kind::ControllerRevision, &name))
        .collect()
}
