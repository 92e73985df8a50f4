//! Objects of other kinds than Orlop's, as `kustomize build` and `helm template` print them.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use orlop_crds::GROUP;
use serde_json::{Map, Value};
use strsim::damerau_levenshtein as distance;

use super::remove_server_fields;
use crate::object::AnyObject;

const HELM_HOOK: &str = "helm.sh/hook";
const ARGO_CD_HOOK: &str = "argocd.argoproj.io/hook";

/// An object that the API server validates, not this program.
#[derive(Clone, Debug)]
pub(crate) struct Other {
    /// The object as it is sent to the API server.
    pub(crate) value: Value,
    pub(crate) when: When,
    pub(crate) warnings: Vec<String>,
}

/// When an object is applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum When {
    Always,
    /// Only if it does not exist: it is a hook for the installation, and not for upgrades.
    IfNew,
    /// The text has the reason.
    Never(String),
}

/// A field and what is wrong with it. It never quotes a value, which could be a password.
pub(super) type Mistake = (String, &'static str);

/// Whether a document is an object of another kind, and not one of Orlop's with a typo.
pub(crate) fn is_other(value: &Value) -> bool {
    let (Some(version), Some(kind)) = (value["apiVersion"].as_str(), value["kind"].as_str()) else {
        return false;
    };
    let (version, kind) = (version.to_lowercase(), kind.to_lowercase());
    let group = version.split('/').next().unwrap_or_default();
    let resembles = |kinds: &[&str]| {
        let mut kinds = kinds.iter();
        kinds.any(|own| distance(&own.to_lowercase(), &kind) <= 2)
    };
    let is_own_kind = resembles(AnyObject::KINDS);
    // Other projects have a WorkerPool too, in groups that look nothing like Orlop's. A Backup or a
    // Restore is too common to be a sign of Orlop.
    let is_typo = match distance(group, GROUP) {
        0 | 1 => true,
        2..=4 => is_own_kind && !resembles(&AnyObject::TASKS),
        _ => is_own_kind && !group.contains('.'),
    };
    !is_typo && !group.starts_with("orlop")
}

impl When {
    /// Helm and Argo CD create a hook at its event. An apply is an installation or an upgrade.
    pub(super) fn of(value: &Value) -> Self {
        let annotations = &value["metadata"]["annotations"];
        let hook = [HELM_HOOK, ARGO_CD_HOOK].map(|name| annotations[name].as_str());
        let Some(hook) = hook.into_iter().flatten().next() else {
            return Self::Always;
        };
        let has = |wanted: &[&str]| {
            let mut events = hook.split(',').map(|it| it.trim().to_lowercase());
            events.any(|event| wanted.contains(&event.as_str()))
        };
        if value["metadata"]["name"].is_null() {
            Self::Never("it is a hook without a name".to_owned())
        } else if has(&["pre-upgrade", "post-upgrade", "presync", "sync", "postsync"]) {
            Self::Always
        } else if has(&["pre-install", "post-install", "crd-install"]) {
            Self::IfNew
        } else {
            Self::Never(format!("it is a hook for '{hook}'"))
        }
    }
}

impl Other {
    pub(super) fn new(mut value: Value) -> Result<Self, Vec<Mistake>> {
        let kind = value["kind"].as_str().unwrap_or_default();
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || it == '-';
        if kind.is_empty() || !kind.chars().all(is_allowed) {
            return Err(vec![(
                "kind".to_owned(),
                "must consist of ASCII letters and digits",
            )]);
        }
        let when = When::of(&value);
        let is_skipped = matches!(when, When::Never(_));
        let name = value["metadata"]["name"].as_str();
        if name.is_none_or(str::is_empty) && !is_skipped {
            return Err(vec![(
                "metadata.name".to_owned(),
                "must be set, as a string",
            )]);
        }
        let namespace = &value["metadata"]["namespace"];
        if !namespace.is_null() && !namespace.is_string() {
            return Err(vec![("metadata.namespace".to_owned(), "must be a string")]);
        }
        let annotations = &value["metadata"]["annotations"];
        let is_hook = annotations[HELM_HOOK].is_string() || annotations[ARGO_CD_HOOK].is_string();
        let runs = value["kind"] == "Job" || value["kind"] == "Pod";
        let warning = (is_hook && runs && !is_skipped).then(|| {
            "it is a hook, but is applied like any object: nothing waits for it, and it does not run \
             again while it exists; `release.migrate` runs a program before each release"
                .to_owned()
        });
        let mistakes = normalize_values(&mut value);
        remove_server_fields(&mut value["metadata"]);
        if let Some(fields) = value.as_object_mut() {
            fields.remove("status");
        }
        remove_nulls(&mut value, RAW_DEPTH);
        if !mistakes.is_empty() {
            return Err(mistakes);
        }
        Ok(Self {
            value,
            when,
            warnings: warning.into_iter().collect(),
        })
    }

    pub(crate) fn kind(&self) -> &str {
        self.value["kind"].as_str().unwrap_or_default()
    }

    /// Whether it has this kind of the core API.
    pub(crate) fn is_core(&self, kind: &str) -> bool {
        self.value["apiVersion"] == "v1" && self.kind() == kind
    }

    /// Whether it is a ConfigMap or a Secret.
    pub(crate) fn has_values(&self) -> bool {
        self.is_core("ConfigMap") || self.is_core("Secret")
    }

    pub(crate) fn name(&self) -> &str {
        let metadata = &self.value["metadata"];
        let name = metadata["name"].as_str();
        name.or(metadata["generateName"].as_str())
            .unwrap_or_default()
    }

    pub(crate) fn namespace(&self) -> Option<&str> {
        let namespace = self.value["metadata"]["namespace"].as_str();
        namespace.filter(|name| !name.is_empty())
    }

    pub(crate) fn title(&self) -> String {
        format!("{}/{}", self.kind(), self.name())
    }
}

/// Levels of an object in which a null is an empty part of a template, such as `annotations:`.
/// Deeper ones can have a meaning, for example in the values of a HelmRelease.
const RAW_DEPTH: usize = 2;

fn remove_nulls(value: &mut Value, depth: usize) {
    if let Some(fields) = value.as_object_mut().filter(|_| depth > 0) {
        fields.retain(|_, field| !field.is_null());
        for field in fields.values_mut() {
            remove_nulls(field, depth - 1);
        }
    }
}

/// Checks the values of a ConfigMap or a Secret, because the API server would quote a wrong one.
///
/// Moves `stringData` to `data`. A server-side apply cannot remove a key that `stringData` has set.
fn normalize_values(object: &mut Value) -> Vec<Mistake> {
    // Each field, and whether its values are base64.
    let fields = match object["kind"].as_str() {
        _ if object["apiVersion"] != "v1" => return Vec::new(),
        Some("ConfigMap") => [("data", false), ("binaryData", true)],
        Some("Secret") => [("data", true), ("stringData", false)],
        _ => return Vec::new(),
    };
    let mut mistakes = Vec::new();
    for (field, is_encoded) in fields {
        let values = match object.get_mut(field) {
            None | Some(Value::Null) => continue,
            Some(Value::Object(values)) => values,
            Some(_) => {
                mistakes.push((field.to_owned(), "must be an object"));
                continue;
            }
        };
        for (key, value) in values {
            let mistake = normalize_value(value, is_encoded).err();
            mistakes.extend(mistake.map(|mistake| (format!("{field}.{key}"), mistake)));
        }
    }
    let texts = object.as_object_mut().filter(|it| it["kind"] == "Secret");
    let texts = texts.and_then(|fields| fields.remove("stringData"));
    if let Some(Value::Object(texts)) = texts.filter(|_| mistakes.is_empty()) {
        let mut data: Map<_, _> = object["data"].as_object().cloned().unwrap_or_default();
        for (key, text) in texts {
            data.insert(
                key,
                STANDARD.encode(text.as_str().unwrap_or_default()).into(),
            );
        }
        object["data"] = data.into();
    }
    mistakes
}

/// Kubernetes reads a null as an empty text, and ignores line breaks in base64.
fn normalize_value(value: &mut Value, is_encoded: bool) -> Result<(), &'static str> {
    let text = match &*value {
        Value::Null => "",
        Value::String(text) => text,
        _ => return Err("must be a string: put quotes around it"),
    };
    let mut text = text.to_owned();
    if is_encoded {
        text.retain(|character| !matches!(character, '\r' | '\n'));
        STANDARD.decode(&text).or(Err("must be base64"))?;
    }
    *value = text.into();
    Ok(())
}
