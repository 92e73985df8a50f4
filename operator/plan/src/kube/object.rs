//! The kinds of objects that the operator creates, as one type.

use std::fmt;

use k8s_openapi::{
    api::{
        apps::v1::{ControllerRevision, Deployment, StatefulSet},
        autoscaling::v2::HorizontalPodAutoscaler,
        batch::v1::{CronJob, Job},
        core::v1::{
            ConfigMap, LimitRange, Namespace, PersistentVolumeClaim, PodTemplateSpec,
            ResourceQuota, Secret, Service, ServiceAccount,
        },
        networking::v1::{Ingress, NetworkPolicy},
        policy::v1::PodDisruptionBudget,
        rbac::v1::{Role, RoleBinding},
    },
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use kube::core::ApiResource;
use orlop_crds::{CommonStatus, pod::Volume};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Declares [`Kind`] and [`Object`]. Each variant has the name of its Rust type.
macro_rules! kinds {
    // Called with the kinds of Orlop: adds those of Kubernetes.
    ($($own:ident),*) => {
        kinds! {
            own: $($own,)*;
            $($own: orlop_crds::$own,)*
            ConfigMap: ConfigMap,
            ControllerRevision: ControllerRevision,
            CronJob: CronJob,
            Deployment: Deployment,
            HorizontalPodAutoscaler: HorizontalPodAutoscaler,
            Ingress: Ingress,
            Job: Job,
            LimitRange: LimitRange,
            Namespace: Namespace,
            NetworkPolicy: NetworkPolicy,
            PersistentVolumeClaim: PersistentVolumeClaim,
            PodDisruptionBudget: PodDisruptionBudget,
            ResourceQuota: ResourceQuota,
            Role: Role,
            RoleBinding: RoleBinding,
            Secret: Secret,
            Service: Service,
            ServiceAccount: ServiceAccount,
            StatefulSet: StatefulSet,
        }
    };
    (own: $($own:ident,)*; $($kind:ident: $type:ty,)*) => {
        /// Kinds of objects that the operator creates.
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
        )]
        pub enum Kind {
            $($kind,)*
        }

        impl Kind {
            pub const ALL: &'static [Self] = &[$(Self::$kind),*];

            #[must_use]
            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$kind => stringify!($kind),)*
                }
            }

            /// Whether it is a kind of Orlop.
            #[must_use]
            pub const fn is_own(self) -> bool {
                matches!(self, $(Self::$own)|*)
            }

            /// Group, version and name in URLs.
            #[must_use]
            pub fn api_resource(self) -> ApiResource {
                match self {
                    $(Self::$kind => ApiResource::erase::<$type>(&()),)*
                }
            }
        }

        /// A desired or observed object.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Object {
            $($kind(Box<$type>),)*
        }

        impl Object {
            #[must_use]
            pub const fn kind(&self) -> Kind {
                match self {
                    $(Self::$kind(_) => Kind::$kind,)*
                }
            }

            #[must_use]
            pub fn metadata(&self) -> &ObjectMeta {
                match self {
                    $(Self::$kind(object) => &object.metadata,)*
                }
            }

            pub fn metadata_mut(&mut self) -> &mut ObjectMeta {
                match self {
                    $(Self::$kind(object) => &mut object.metadata,)*
                }
            }

            /// Status of an object of Orlop. `None` before its first pass and for other kinds.
            #[must_use]
            pub fn status(&self) -> Option<&dyn CommonStatus> {
                match self {
                    $(Self::$own(object) => {
                        object.status.as_ref().map(|status| status as &dyn CommonStatus)
                    })*
                    _ => None,
                }
            }

            /// The object as JSON, with `apiVersion` and `kind`.
            ///
            /// # Errors
            /// None in practice: all map keys are strings.
            pub fn to_value(&self) -> Result<Value, serde_json::Error> {
                match self {
                    $(Self::$kind(object) => serde_json::to_value(object),)*
                }
            }

            /// Reads an object of a known kind.
            ///
            /// # Errors
            /// When the value does not match the kind.
            pub fn from_value(kind: Kind, value: Value) -> Result<Self, serde_json::Error> {
                Ok(match kind {
                    $(Kind::$kind => Self::$kind(serde_json::from_value(value)?),)*
                })
            }
        }

        $(impl From<$type> for Object {
            fn from(object: $type) -> Self {
                Self::$kind(Box::new(object))
            }
        })*

        $(impl OfKind for $type {
            fn of(object: &Object) -> Option<&Self> {
                match object {
                    Object::$kind(object) => Some(object),
                    _ => None,
                }
            }
        })*
    };
}
orlop_crds::for_each_kind!(kinds);

/// The type of one variant of [`Object`].
pub(crate) trait OfKind: 'static {
    /// `None` for an object of another kind.
    fn of(object: &Object) -> Option<&Self>;
}

impl Kind {
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.as_str() == text)
    }

    /// Whether its objects belong to the whole cluster, and not to a namespace.
    #[must_use]
    pub const fn is_cluster_scoped(self) -> bool {
        matches!(self, Self::Environment | Self::Namespace)
    }

    /// Whether the operator uses the kind only for Environments. Without them it has no right to watch it.
    #[must_use]
    pub const fn is_only_for_environments(self) -> bool {
        self.is_cluster_scoped() || matches!(self, Self::EnvironmentNamespace | Self::LimitRange)
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Kind and name of an object. Unique in a namespace.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObjectName {
    pub kind: Kind,
    pub name: String,
}

impl ObjectName {
    #[must_use]
    pub fn new(kind: Kind, name: &str) -> Self {
        Self {
            kind,
            name: name.to_owned(),
        }
    }

    pub(crate) fn secrets(names: impl IntoIterator<Item = String>) -> Vec<Self> {
        let kind = Kind::Secret;
        names.into_iter().map(|name| Self { kind, name }).collect()
    }

    /// Namespace of the object, as seen from an object in the namespace `own`. It is empty for objects
    /// of the whole cluster. An EnvironmentNamespace has the name of its namespace.
    #[must_use]
    pub fn namespace<'a>(&'a self, own: &'a str) -> &'a str {
        match self.kind {
            kind if kind.is_cluster_scoped() => "",
            Kind::EnvironmentNamespace => &self.name,
            _ => own,
        }
    }
}

impl fmt::Display for ObjectName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.kind, self.name)
    }
}

impl Object {
    /// `None` for kinds without pods.
    pub(crate) fn pod_template_mut(&mut self) -> Option<&mut PodTemplateSpec> {
        match self {
            Self::CronJob(it) => Some(&mut it.spec.job_template.spec.as_mut()?.template),
            Self::Deployment(it) => Some(&mut it.spec.as_mut()?.template),
            Self::Job(it) => Some(&mut it.spec.as_mut()?.template),
            Self::StatefulSet(it) => Some(&mut it.spec.as_mut()?.template),
            _ => None,
        }
    }

    /// The volumes that a service or a worker pool declares. Empty for other kinds.
    #[must_use]
    pub fn declared_volumes(&self) -> &[Volume] {
        match self {
            Self::AppService(service) => &service.spec.container.extensions.volumes,
            Self::WorkerPool(pool) => &pool.spec.extensions.volumes,
            _ => &[],
        }
    }

    #[must_use]
    pub fn name(&self) -> ObjectName {
        let name = self.metadata().name.clone().unwrap_or_default();
        ObjectName {
            kind: self.kind(),
            name,
        }
    }
}
