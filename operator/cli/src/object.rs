//! An object of any of Orlop's kinds.

use std::borrow::Cow;

use anyhow::{Context as _, anyhow};
use kube::api::DynamicObject;
use orlop_crds::{
    AppPlatform, AppService, Backup, BrokerTier, CacheTier, DatabaseTier, GROUP, Restore, VERSION,
    WorkerPool,
};
use serde_json::Value;

use crate::report::{Cause, Component, Report};

/// Lists each kind once, by the name of its Rust type.
macro_rules! kinds {
    ($($kind:ident),*) => {
        /// An object of any kind. Applications come first, then the kinds of their components.
        #[derive(Clone, Debug)]
        pub(crate) enum AnyObject {
            $($kind(Box<$kind>),)*
        }

        impl AnyObject {
            /// Names of the kinds, in the order in which objects are looked up and shown.
            pub(crate) const KINDS: &'static [&'static str] = &[$(stringify!($kind)),*];

            /// Kinds that are released in revisions.
            pub(crate) const RELEASED: [&'static str; 2] = ["AppService", "WorkerPool"];

            /// Kinds that run once, and are no part of an application.
            pub(crate) const TASKS: [&'static str; 2] = ["Backup", "Restore"];

            /// `None` if this program does not know the kind.
            pub(crate) fn from_value(
                kind: &str,
                value: Value,
            ) -> Option<Result<Self, serde_json::Error>> {
                Some(match kind {
                    $(stringify!($kind) => serde_json::from_value(value).map(Self::$kind),)*
                    _ => return None,
                })
            }

            /// `None` if this program does not know the kind.
            pub(crate) fn plural(kind: &str) -> Option<Cow<'static, str>> {
                match kind {
                    $(stringify!($kind) => Some(<$kind as kube::Resource>::plural(&())),)*
                    _ => None,
                }
            }

            pub(crate) const fn kind(&self) -> &'static str {
                match self {
                    $(Self::$kind(_) => stringify!($kind),)*
                }
            }

            pub(crate) fn report(&self) -> Report {
                match self {
                    $(Self::$kind(object) => Report::from(object.as_ref()),)*
                }
            }
        }

        impl From<AnyObject> for orlop_plan::Object {
            fn from(object: AnyObject) -> Self {
                match object {
                    $(AnyObject::$kind(object) => Self::$kind(object),)*
                }
            }
        }
    };
}

kinds!(
    AppPlatform,
    AppService,
    WorkerPool,
    DatabaseTier,
    CacheTier,
    BrokerTier,
    Backup,
    Restore
);

/// An object of the cluster.
#[derive(Clone, Debug)]
pub(crate) struct StoredObject {
    /// With all fields, also those that this program does not know.
    pub(crate) value: Value,
    pub(crate) object: AnyObject,
    components: Vec<Component>,
}

impl StoredObject {
    pub(crate) fn new(kind: &str, object: DynamicObject) -> anyhow::Result<Self> {
        Self::from_value(kind, serde_json::to_value(object)?)
    }

    pub(crate) fn from_value(kind: &str, mut value: Value) -> anyhow::Result<Self> {
        value["apiVersion"] = format!("{GROUP}/{VERSION}").into();
        value["kind"] = kind.into();
        let mut known = value.clone();
        let components = match known.pointer_mut("/status/components") {
            Some(components) => serde_json::from_value(components.take())
                .with_context(|| format!("failed to read the components of a {kind}"))?,
            None => Vec::new(),
        };
        if let Some(Value::Object(status)) = known.get_mut("status") {
            status.remove("components");
            status.remove("cause");
        }
        let object = AnyObject::from_value(kind, known)
            .ok_or_else(|| anyhow!("this version of orlop does not know the kind {kind}"))?
            .with_context(|| format!("failed to read a {kind} of the cluster"))?;
        Ok(Self {
            value,
            object,
            components,
        })
    }

    pub(crate) fn report(&self) -> Report {
        let mut report = self.object.report();
        report.components.clone_from(&self.components);
        // The cause belongs to the same spec as the `Ready` condition.
        if report.since.is_some() {
            report.cause = Cause::read(&self.value["status"]["cause"]);
        }
        report
    }
}
