//! Applies objects of other kinds than Orlop's.

use std::time::Duration;

use anyhow::{Context as _, anyhow};
use kube::{
    Api,
    api::{DynamicObject, Patch},
    core::{ApiResource, GroupVersionKind, TypeMeta},
    discovery::{self, Scope},
    error::DiscoveryError,
};
use serde_json::Value;

use super::{CONFLICT_HINT, FIELD_MANAGER, dry_run, omitted, ownership, take_over};
use crate::{
    cluster::Cluster,
    manifest::{Manifests, Other, When},
    terminal::printable,
};

const DEFINITION: &str = "CustomResourceDefinition";
/// Most repetitions of the apply of a kind that was just defined, and the pause before each. An API
/// server serves a new kind within 5 s.
const NEW_KIND_WAIT: (u32, Duration) = (30, Duration::from_millis(500));

/// An object of the files with its place in the cluster.
pub(crate) struct Placed<'a> {
    pub(crate) other: &'a Other,
    /// The object with its name and its namespace in the cluster.
    body: Value,
    /// The reason if the object is not applied.
    api: Result<Api<DynamicObject>, String>,
    /// Whether the cluster lacks its kind, which the files define.
    has_new_kind: bool,
}

/// What the apply of an object would do.
pub(crate) enum DryRun {
    Skipped(String),
    Checked {
        live: Option<Value>,
        stored: Value,
        /// Whether fields of `kubectl apply` would be removed that `stored` still has.
        may_remove_more: bool,
    },
    /// A new object that needs another one first, such as its namespace.
    Unchecked {
        stored: Value,
        lacks_namespace: bool,
    },
}

/// Returns the objects in the order of their applies: namespaces and definitions come first.
/// `named` is the namespace of the command line.
pub(super) async fn place<'a>(
    cluster: &Cluster,
    named: Option<&str>,
    manifests: &'a Manifests,
) -> anyhow::Result<Vec<Placed<'a>>> {
    let mut placed = Vec::new();
    for other in &manifests.others {
        let found = Placed::new(cluster, named, manifests, other).await;
        placed.push(found.with_context(|| format!("failed to find {}", other.title()))?);
    }
    placed.sort_by_key(|it| !it.other.is_core("Namespace") && it.other.kind() != DEFINITION);
    Ok(placed)
}

impl<'a> Placed<'a> {
    async fn new(
        cluster: &Cluster,
        named: Option<&str>,
        manifests: &Manifests,
        other: &'a Other,
    ) -> anyhow::Result<Self> {
        let mut body = other.value.clone();
        let namespace = manifests.namespace_of(other.namespace(), named);
        let namespace = namespace.unwrap_or(cluster.namespace());
        body["metadata"]["namespace"] = namespace.into();
        let skipped = |body, reason: &str| Self {
            other,
            body,
            api: Err(reason.to_owned()),
            has_new_kind: false,
        };
        if let When::Never(reason) = &other.when {
            return Ok(skipped(body, reason));
        }
        if other.is_core("Namespace") {
            body["metadata"]["name"] = manifests.namespace_of(Some(other.name()), named).into();
        }
        let (resource, scope, has_new_kind) = resource(cluster, other, manifests).await?;
        let api = if scope == Scope::Namespaced {
            Api::namespaced_with(cluster.client(), namespace, &resource)
        } else {
            if let Some(metadata) = body["metadata"].as_object_mut() {
                metadata.remove("namespace");
            }
            Api::all_with(cluster.client(), &resource)
        };
        let may_exist = other.when == When::IfNew && !has_new_kind;
        if may_exist && api.get_opt(other.name()).await?.is_some() {
            return Ok(skipped(
                body,
                "it is a hook for the installation, and exists",
            ));
        }
        Ok(Self {
            other,
            body,
            api: Ok(api),
            has_new_kind,
        })
    }

    pub(crate) fn name(&self) -> &str {
        let name = self.body["metadata"]["name"].as_str();
        name.unwrap_or(self.other.name())
    }

    /// `None` for a kind without namespaces.
    pub(crate) fn namespace(&self) -> Option<&str> {
        self.body["metadata"]["namespace"].as_str()
    }

    fn title(&self) -> String {
        printable(&format!("{}/{}", self.other.kind(), self.name()))
    }

    /// ` in NAMESPACE`, or nothing.
    fn place(&self) -> String {
        let place = self.namespace().map(|name| format!(" in {name}"));
        printable(&place.unwrap_or_default())
    }

    pub(super) async fn apply(&self, force: bool) -> anyhow::Result<()> {
        let (title, place) = (self.title(), self.place());
        let api = match &self.api {
            Ok(api) => api,
            Err(reason) => {
                println!("{title} skipped{place}: {}", printable(reason));
                return Ok(());
            }
        };
        if !self.has_new_kind {
            take_over(api, self.name(), &title).await?;
        }
        let (parameters, patch) = (
            super::parameters(FIELD_MANAGER, force),
            Patch::Apply(&self.body),
        );
        let (mut repetitions, pause) = NEW_KIND_WAIT;
        while let Err(error) = api.patch(self.name(), &parameters, &patch).await {
            if !self.has_new_kind || !is_not_found(&error) || repetitions == 0 {
                return Err(self.refusal(error));
            }
            repetitions -= 1;
            tokio::time::sleep(pause).await;
        }
        println!("{title} applied{place}");
        Ok(())
    }

    /// Fails if the apply of `manager` would fail.
    pub(crate) async fn dry_run(&self, manager: &str, force: bool) -> anyhow::Result<DryRun> {
        let unchecked = |lacks_namespace| DryRun::Unchecked {
            stored: self.body.clone(),
            lacks_namespace,
        };
        let api = match &self.api {
            Err(reason) => return Ok(DryRun::Skipped(reason.clone())),
            Ok(_) if self.has_new_kind => return Ok(unchecked(false)),
            Ok(api) => api,
        };
        let live = api.get_opt(self.name()).await;
        let live = live.with_context(|| format!("failed to read {}", self.title()))?;
        let entries = live
            .as_ref()
            .and_then(|it| it.metadata.managed_fields.as_deref());
        let entries = entries.unwrap_or_default();
        let former = ownership::former_managers(entries).into_iter();
        let former: Vec<_> = former.map(str::to_owned).collect();
        let parameters = super::parameters(manager, force);
        let mut stored = match dry_run::merged(api, &self.body, parameters, &former).await {
            Ok(stored) => serde_json::to_value(stored)?,
            Err(error) if live.is_none() && is_not_found(&error) => {
                return Ok(unchecked(dry_run::lacks_namespace(&error)));
            }
            Err(error) => return Err(self.refusal(error)),
        };
        // A dry run cannot take over fields, so it keeps the keys that `kubectl apply` has set.
        let (own, others) = ownership::own_and_other_fields(entries, manager);
        for field in ["data", "binaryData"] {
            if let Some(values) = stored.get_mut(field).filter(|_| self.other.has_values()) {
                let tree = format!("f:{field}");
                omitted::remove(values, &self.body[field], &own[&tree], &others[&tree]);
            }
        }
        Ok(DryRun::Checked {
            may_remove_more: !former.is_empty() && !self.other.has_values(),
            live: live.map(serde_json::to_value).transpose()?,
            stored,
        })
    }

    fn refusal(&self, error: kube::Error) -> anyhow::Error {
        let failed = format!("failed to apply {}{}", self.title(), self.place());
        let kube::Error::Api(status) = &error else {
            return anyhow::Error::new(error).context(failed);
        };
        // The answer quotes the whole field, such as a pod template with the values of `env`.
        let mut causes = status.details.iter().flat_map(|details| &details.causes);
        if let Some(cause) = causes.find(|it| it.message.ends_with("field is immutable")) {
            let fix = "delete the object first, or give it another name";
            return anyhow!("{failed}: {} cannot be changed; {fix}", cause.field);
        }
        let hint = if status.is_conflict() {
            CONFLICT_HINT
        } else {
            ""
        };
        anyhow::Error::new(error).context(format!("{failed}{hint}"))
    }
}

/// Whether the API server lacks the object's kind, its namespace or an object that it names.
/// Admission answers with 403, for example to a pod whose ServiceAccount is missing.
fn is_not_found(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status)
        if status.code == 404 || status.is_forbidden() && status.message.ends_with("not found"))
}

/// The resource of an object's kind, its scope, and whether only the files define it.
async fn resource(
    cluster: &Cluster,
    other: &Other,
    manifests: &Manifests,
) -> anyhow::Result<(ApiResource, Scope, bool)> {
    let types: TypeMeta = serde_json::from_value(other.value.clone())?;
    let kind = GroupVersionKind::try_from(&types)?;
    match discovery::pinned_kind(&cluster.client(), &kind).await {
        Ok((resource, capabilities)) => return Ok((resource, capabilities.scope, false)),
        Err(kube::Error::Discovery(DiscoveryError::MissingKind(_))) => (),
        Err(error) if is_not_found(&error) => (),
        Err(error) => return Err(error.into()),
    }
    let definitions = manifests.others.iter().filter(|it| it.kind() == DEFINITION);
    let mut specs = definitions.map(|definition| &definition.value["spec"]);
    let spec = specs.find(|it| it["group"] == *kind.group && it["names"]["kind"] == *kind.kind);
    let spec = spec.ok_or_else(|| {
        let TypeMeta { api_version, kind } = &types;
        anyhow!(
            "the cluster has no kind {kind} in {api_version}; correct it, or install its definition"
        )
    })?;
    let plural = spec["names"]["plural"].as_str().unwrap_or_default();
    let scope = if spec["scope"] == "Cluster" {
        Scope::Cluster
    } else {
        Scope::Namespaced
    };
    Ok((
        ApiResource::from_gvk_with_plural(&kind, plural),
        scope,
        true,
    ))
}
