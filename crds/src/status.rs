//! The part of the status that all kinds share.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{ConditionType, Flow, PruneRecord, RootCause};

/// A value that breaks a rule of an Environment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BrokenField {
    /// Kind and name of the object that has the field, for example `AppService/shop-web`.
    pub object: String,
    /// Path of the field, for example `spec.replicas`.
    pub field: String,
    /// Its value. Empty if the field is missing.
    pub value: String,
}

/// The status fields that all kinds share. [`status!`](crate::status!) declares and implements
/// them.
pub trait CommonStatus {
    fn observed_generation(&self) -> Option<i64>;
    fn conditions(&self) -> &[Condition];
    fn cause(&self) -> Option<&RootCause>;
    fn pruning(&self) -> &[PruneRecord];
    fn summary(&self) -> Option<&str>;
    fn flows(&self) -> &[Flow];
    fn broken_rules(&self) -> &[String];
    fn set_broken_rules(&mut self, rules: Vec<(String, BrokenField)>);

    /// Replaces the fields that the engine sets in each pass.
    fn set_common(
        &mut self,
        observed_generation: Option<i64>,
        conditions: Vec<Condition>,
        cause: Option<RootCause>,
        pruning: Vec<PruneRecord>,
    );

    fn condition(&self, kind: ConditionType) -> Option<&Condition> {
        let mut conditions = self.conditions().iter();
        conditions.find(|condition| condition.type_ == kind.as_str())
    }

    fn is_ready(&self) -> bool {
        let ready = self.condition(ConditionType::Ready);
        ready.is_some_and(|condition| condition.status == "True")
    }

    fn is_stalled(&self) -> bool {
        let stalled = self.condition(ConditionType::Stalled);
        stalled.is_some_and(|condition| condition.status == "True")
    }
}

/// Declares the status of a kind: the shared fields, then the fields in the braces. The crate that
/// uses the macro needs `k8s-openapi`, `schemars` and `serde`.
#[macro_export]
macro_rules! status {
    ($(#[$($attribute:tt)*])* pub struct $name:ident { $($field:tt)* }) => {
        $(#[$($attribute)*])*
        #[derive(
            Clone,
            Debug,
            Default,
            PartialEq,
            serde::Serialize,
            serde::Deserialize,
            schemars::JsonSchema,
        )]
        #[serde(rename_all = "camelCase")]
        pub struct $name {
            /// Generation of the spec that this status describes.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            pub observed_generation: Option<i64>,
            /// State of the object: `Ready`, `Reconciling` and `Stalled`. Kinds with revisions add
            /// `Released`, a service with `scale` adds `ScalingActive`, a database with `backup` adds
            /// `DataProtected`, as does an application for its volumes, and what writes NetworkPolicies adds `Isolated`.
            #[serde(default, skip_serializing_if = "Vec::is_empty")]
            #[schemars(extend(
                "x-kubernetes-list-type" = "map",
                "x-kubernetes-list-map-keys" = ["type"]
            ))]
            pub conditions: Vec<k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition>,
            /// Root cause while the object is not ready. Absent when it is ready.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            pub cause: Option<$crate::RootCause>,
            /// Objects that are no longer needed and are being deleted.
            #[serde(default, skip_serializing_if = "Vec::is_empty")]
            #[schemars(length(max = 64))]
            pub pruning: Vec<$crate::PruneRecord>,
            /// Number of ready parts and of all parts, for example `3/3`.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            pub summary: Option<String>,
            /// Connections that the pods of this object need. NetworkPolicies are written from them.
            #[serde(default, skip_serializing_if = "Vec::is_empty")]
            pub flows: Vec<$crate::Flow>,
            /// Rules of the environment that the running spec breaks, because it is older than they are.
            #[serde(default, skip_serializing_if = "Vec::is_empty")]
            pub broken_rules: Vec<String>,
            /// The values that break these rules, in the same order.
            #[serde(default, skip_serializing_if = "Vec::is_empty")]
            pub broken_fields: Vec<$crate::status::BrokenField>,
            $($field)*
        }

        impl $crate::CommonStatus for $name {
            fn observed_generation(&self) -> Option<i64> {
                self.observed_generation
            }

            fn conditions(
                &self,
            ) -> &[k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition] {
                &self.conditions
            }

            fn cause(&self) -> Option<&$crate::RootCause> {
                self.cause.as_ref()
            }

            fn pruning(&self) -> &[$crate::PruneRecord] {
                &self.pruning
            }

            fn summary(&self) -> Option<&str> {
                self.summary.as_deref()
            }

            fn flows(&self) -> &[$crate::Flow] {
                &self.flows
            }

            fn broken_rules(&self) -> &[String] {
                &self.broken_rules
            }

            fn set_broken_rules(&mut self, rules: Vec<(String, $crate::status::BrokenField)>) {
                (self.broken_rules, self.broken_fields) = rules.into_iter().unzip();
            }

            fn set_common(
                &mut self,
                observed_generation: Option<i64>,
                conditions: Vec<k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition>,
                cause: Option<$crate::RootCause>,
                pruning: Vec<$crate::PruneRecord>,
            ) {
                self.observed_generation = observed_generation;
                self.conditions = conditions;
                self.cause = cause;
                self.pruning = pruning;
            }
        }
    };
}
