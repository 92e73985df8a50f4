//! Names of the copies of ConfigMaps and Secrets.
//!
//! A copy is named after a hash of its content, so revisions with equal values share it. Whoever reads
//! pods sees these names, and could try short passwords until the hash is equal. So the hash of a
//! Secret also covers the Secret's UID, which is random, and which only readers of the Secret know.
//!
//! A stored revision with equal values keeps its copies, whatever their names. So neither an upgrade
//! nor a Secret that is created again releases a revision.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::ControllerRevision;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::Values;
use crate::{Kind, ObjectName, Observed, engine::diff::fingerprint, release::revision::Revision};

/// The values that a program reads from each ConfigMap and Secret.
pub(super) type BySource = BTreeMap<ObjectName, Values>;

/// Name of the copy of each source. The key is the source's kind and name.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Copies(pub(super) BTreeMap<String, String>);

impl Copies {
    /// Name of the object that pods read instead of the source. Without a copy it is the source.
    pub(crate) fn name_of(&self, kind: Kind, source: &str) -> String {
        let copy = self.0.get(&ObjectName::new(kind, source).to_string());
        copy.map_or(source, String::as_str).to_owned()
    }

    /// The copies of these values for a revision of `spec`.
    pub(super) fn of(owner: &str, spec: &str, values: &BySource, observed: &Observed) -> Self {
        let new = Self::salted(owner, values, observed);
        let unsalted = Self::unsalted(owner, values);
        let has_values = |stored: &Self| {
            let is_equal = |(source, copy): (ObjectName, ObjectName)| {
                let is_named = |it: &Self| it.name_of(source.kind, &source.name) == copy.name;
                let content = || Values::of_copy(&copy, observed);
                is_named(&new) || is_named(&unsalted) || content().as_ref() == values.get(&source)
            };
            stored.0.keys().eq(new.0.keys()) && stored.with_sources().all(is_equal)
        };
        let stored = observed.controller_revisions();
        let stored = stored.filter_map(|it| Some((it.revision, StoredCopies::read(it)?)));
        let equal = stored.filter(|(_, it)| it.spec == spec && has_values(&it.copies));
        let newest = equal.max_by_key(|(ordinal, _)| *ordinal);
        newest.map_or_else(|| new.clone(), |(_, stored)| stored.copies)
    }

    pub(super) fn salted(owner: &str, values: &BySource, observed: &Observed) -> Self {
        Self::named(owner, values, |source| salt(source, observed))
    }

    /// The names that version 0.1.0 gave to copies.
    pub(super) fn unsalted(owner: &str, values: &BySource) -> Self {
        Self::named(owner, values, |_| None)
    }

    fn named(owner: &str, values: &BySource, salt: impl Fn(&ObjectName) -> Option<String>) -> Self {
        let copy = |(source, values): (&ObjectName, &Values)| {
            let mut content = vec![json!(source.to_string()), json!(values)];
            content.extend(salt(source).map(Value::String));
            let hash = fingerprint(&Value::Array(content));
            (source.to_string(), format!("{owner}-{hash}"))
        };
        Self(values.iter().map(copy).collect())
    }

    /// The values by the names of their copies.
    pub(super) fn contents(&self, values: BySource) -> BTreeMap<ObjectName, Values> {
        let copy = |it: &ObjectName| ObjectName::new(it.kind, &self.name_of(it.kind, &it.name));
        let values = values.into_iter();
        values
            .map(|(source, values)| (copy(&source), values))
            .collect()
    }

    pub(super) fn fingerprint(&self) -> String {
        fingerprint(&json!(self))
    }

    /// The revision of a spec whose pods read these copies.
    pub(super) fn revision(&self, spec: &str) -> Revision {
        Revision::of_value(&json!([spec, self.fingerprint()]))
    }

    /// Each source with its copy.
    pub(super) fn with_sources(&self) -> impl Iterator<Item = (ObjectName, ObjectName)> {
        self.0.iter().filter_map(|(source, copy)| {
            let (kind, name) = source.split_once('/')?;
            let kind = Kind::parse(kind)?;
            Some((ObjectName::new(kind, name), ObjectName::new(kind, copy)))
        })
    }

    pub(super) fn objects(&self) -> impl Iterator<Item = ObjectName> {
        self.with_sources().map(|(_, copy)| copy)
    }
}

/// The copies of a revision, in its ControllerRevision.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct StoredCopies {
    /// Revision of the spec without the values.
    pub(super) spec: String,
    pub(super) copies: Copies,
}

impl StoredCopies {
    /// Key in the data of the ControllerRevision.
    pub(crate) const KEY: &str = "configuration";

    pub(super) fn read(stored: &ControllerRevision) -> Option<Self> {
        let data = stored.data.as_ref()?.0.get(Self::KEY)?;
        Self::deserialize(data).ok()
    }
}

/// The UID of a Secret. If it was deleted during a hold, that of its oldest copy.
fn salt(source: &ObjectName, observed: &Observed) -> Option<String> {
    let uid = |name: &str| observed.secret(name)?.metadata.uid.clone();
    let of_copy = || {
        let stored = observed.controller_revisions();
        let stored = stored.filter_map(|it| Some((it.revision, StoredCopies::read(it)?)));
        let uids = stored.filter_map(|(ordinal, it)| {
            Some((ordinal, uid(it.copies.0.get(&source.to_string())?)?))
        });
        uids.min().map(|(_, uid)| uid)
    };
    (source.kind == Kind::Secret).then(|| uid(&source.name).or_else(of_copy))?
}
