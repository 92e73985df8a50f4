//! The objects that make up one component, in the observed namespace or in a forecast.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::PodTemplateSpec;
use orlop_contract::api::ApiConfig;
use orlop_plan::{Kind, Object, ObjectName, labels, owners};
use serde_json::{Map, Value};

use super::{
    forecast,
    namespace::{self, BACKUP_SERVER, EDGE, JOB, Namespace, label},
};

/// Identity of a component.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Id {
    pub(super) name: String,
    pub(super) kind: &'static str,
    /// The object whose passes write the component's objects.
    pub(super) owner: ObjectName,
}

impl Id {
    /// The component to which an object belongs. A NetworkPolicy belongs to none.
    pub(super) fn of(object: &Object) -> Option<Self> {
        if object.kind() == Kind::NetworkPolicy {
            return None;
        }
        let is_own = object.kind().is_own();
        let owner = if is_own {
            object.name()
        } else {
            owners::names(object.metadata()).next()?
        };
        let is_part = !is_own && owner.kind == Kind::AppPlatform;
        let Some(component) = label(object, labels::NAME).filter(|_| is_part) else {
            let (name, kind) = (owner.name.clone(), owner.kind.as_str());
            return Some(Self { name, kind, owner });
        };
        Some(Self {
            name: format!("{}-{component}", owner.name),
            kind: namespace::kind_of(component),
            owner,
        })
    }
}

/// The objects of one component at one time.
pub(super) struct State<'a>(pub(super) BTreeMap<&'a ObjectName, &'a Object>);

impl<'a> State<'a> {
    pub(super) fn of(id: &Id, namespace: &'a Namespace) -> Self {
        let objects = namespace.objects.iter();
        let own = objects.filter(|(_, it)| Id::of(it).as_ref() == Some(id));
        Self(own.collect())
    }

    /// Its object of Orlop.
    pub(super) fn object(&self) -> Option<&'a Object> {
        self.0.values().copied().find(|it| it.kind().is_own())
    }

    /// Claims and credentials can outlive a component.
    pub(super) fn exists(&self, id: &Id) -> bool {
        if matches!(id.kind, BACKUP_SERVER | EDGE | JOB) {
            let mut names = self.0.keys();
            names.any(|it| it.kind != Kind::PersistentVolumeClaim)
        } else {
            self.object().is_some()
        }
    }

    pub(super) fn active_revision(&self) -> Option<&'a str> {
        forecast::record(self.object()?)?.active_revision.as_deref()
    }

    /// The configuration of the active revision, if that is an API.
    pub(super) fn active_api(&self) -> Option<ApiConfig> {
        let revision = self.active_revision()?;
        let active = self
            .0
            .values()
            .filter(|object| label(object, labels::REVISION) == Some(revision));
        let template = active.copied().find_map(pod_template)?;
        let annotations = template.metadata.as_ref()?.annotations.as_ref()?;
        serde_json::from_str(annotations.get(labels::API_CONFIG)?).ok()
    }

    /// The revision that serves after the release in progress.
    pub(super) fn last_revision(&self) -> Option<&'a str> {
        let release = forecast::record(self.object()?)?.release.as_ref();
        release.map(|it| &*it.to).or(self.active_revision())
    }

    /// For each ConfigMap and Secret that a revision reads, the name of its copy. The name changes
    /// with the values.
    pub(super) fn copies(&self, revision: Option<&str>) -> Map<String, Value> {
        let copies = self.0.values().find_map(|object| match object {
            Object::ControllerRevision(it) if label(object, labels::REVISION) == revision => {
                it.data.as_ref()?.0["configuration"]["copies"].as_object()
            }
            _ => None,
        });
        copies.cloned().unwrap_or_default()
    }

    /// Replicas of the active revision, or of all workloads of a kind without revisions.
    pub(super) fn replicas(&self) -> i32 {
        let active = self.active_revision();
        let objects = self.0.values();
        let serving = objects.filter(|it| label(it, labels::REVISION) == active);
        serving.filter_map(|it| namespace::replicas(it)).sum()
    }
}

pub(super) fn pod_template(object: &Object) -> Option<&PodTemplateSpec> {
    match object {
        Object::Deployment(it) => Some(&it.spec.as_ref()?.template),
        Object::StatefulSet(it) => Some(&it.spec.as_ref()?.template),
        _ => None,
    }
}
