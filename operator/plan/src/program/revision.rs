//! The name of a revision: a hash of the user's spec.
//!
//! The hash does not cover what Orlop adds to the pods, so an upgrade of the operator releases no
//! new revision. The rendered pod template is stored in a ControllerRevision: see
//! `revision_template`.

use std::fmt;

use k8s_openapi::{api::core::v1::Pod, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use orlop_crds::AppServiceSpec;
use serde_json::Value;

use super::volumes;
use crate::{
    Observed,
    kube::{labels, metadata::label, stable::fingerprint},
};

/// The fields of the spec of a service or a worker pool that its revision covers. `release.migrate`
/// becomes `migrate`.
#[must_use]
pub fn revision_fields(mut spec: Value) -> Value {
    // Only the operator runs the query of a pool.
    if let Some(Value::Object(source)) = spec.pointer_mut("/source/postgres") {
        source.remove("query");
    }
    if let Value::Object(fields) = &mut spec {
        // These fields change no pod.
        for field in [
            "replicas",
            "scale",
            "expose",
            "appProtocol",
            "egress",
            "keepAssets",
        ] {
            fields.remove(field);
        }
        let release = fields.remove("release");
        let migrate = release.and_then(|release| release.get("migrate").cloned());
        fields.extend(migrate.map(|migrate| ("migrate".to_owned(), migrate)));
        volumes::remove_sizes(fields);
    }
    spec
}

/// Ten hexadecimal digits. The pods of a revision are named `<service>-<revision>-...`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Revision(String);

impl Revision {
    const LENGTH: usize = 10;

    /// The revision that a spec declares. The hash covers everything except the number of replicas,
    /// the Services, `egress` and the release policy. Of the release policy it covers the migration. The values of
    /// referenced ConfigMaps and Secrets are added by `program::configuration`.
    ///
    /// # Errors
    /// None in practice: a spec is made of maps with string keys.
    pub(crate) fn of(spec: &AppServiceSpec) -> Result<Self, serde_json::Error> {
        let declared = revision_fields(serde_json::to_value(spec)?);
        Ok(Self::of_value(&declared))
    }

    pub(crate) fn of_value(declared: &Value) -> Self {
        let mut hash = fingerprint(declared);
        hash.truncate(Self::LENGTH);
        Self(hash)
    }

    /// Reads a revision from a label, a selector or a status.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let valid = text.len() == Self::LENGTH
            && text
                .bytes()
                .all(|byte| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte));
        valid.then(|| Self(text.to_owned()))
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

pub(crate) fn pods_of<'a>(
    observed: &'a Observed,
    revision: &'a Revision,
) -> impl Iterator<Item = &'a Pod> {
    let has_label = |pod: &&Pod| label(&pod.metadata, labels::REVISION) == Some(revision.as_str());
    observed.pods.iter().filter(has_label)
}

/// Revision in the name of an object. Unlike a label, a name cannot be edited.
pub(crate) fn revision_of(owner: &str, object: &ObjectMeta) -> Option<Revision> {
    let suffix = object.name.as_deref()?.strip_prefix(owner)?;
    Revision::parse(suffix.strip_prefix('-')?)
}
