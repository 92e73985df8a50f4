//! The status of an object in the form that all kinds share.

use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, ObjectMeta};
use orlop_crds::{
    AppPlatform, AppService, Backup, BrokerTier, CacheTier, ConditionType, DatabaseTier, Reason,
    Remedy, Restore, WorkerPool,
    release::{Hold, Promote, PromoteMode, ReleaseRecord, ReleaseStatus},
};
use orlop_plan::labels;
use serde::Deserialize;
use serde_json::Value;

/// Time for a stalled object to recover by another change, such as a Secret that is applied next.
pub(crate) const STALL_LIMIT: Duration = Duration::from_secs(15);

/// Status of one object as the operator reported it last.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Report {
    pub(crate) kind: &'static str,
    pub(crate) name: String,
    pub(crate) namespace: String,
    pub(crate) created: Option<Timestamp>,
    /// Name of the application that the object is a component of.
    pub(crate) application: Option<String>,
    pub(crate) ready: bool,
    /// Waiting does not help: a user must change something.
    pub(crate) stalled: bool,
    pub(crate) reason: String,
    /// Message of the `Ready` condition: `<component>/<Kind>/<name>: <cause>; <fix>`.
    pub(crate) message: String,
    /// Root cause as fields. `None` if the operator is older than the field.
    pub(crate) cause: Option<Cause>,
    /// Message if the number of replicas does not follow the load, or if the backups do not work. The
    /// object can be ready.
    side_problem: Option<String>,
    /// Time of the last change of `ready`. `None` if the operator has not processed the spec yet.
    pub(crate) since: Option<Timestamp>,
    /// Ready of all components, replicas or nodes: `2/3`.
    pub(crate) summary: String,
    pub(crate) endpoint: String,
    /// Components of an application.
    pub(crate) components: Vec<Component>,
    /// Revisions of a service or a worker pool.
    pub(crate) serving: Serving,
}

/// Root cause in the status: why the object is not ready.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(crate) struct Cause {
    /// Name of the component, in an application.
    pub(crate) component: String,
    /// `Kind/name` of the object that has the problem.
    pub(crate) object: String,
    pub(crate) reason: String,
    /// Problem.
    pub(crate) detail: String,
    /// Action that solves the problem.
    pub(crate) fix: String,
    /// That action as data. `None` from an operator before 0.3.0.
    pub(crate) remedy: Option<Remedy>,
}

impl Cause {
    /// `None` if the status has no cause in this form.
    pub(crate) fn read(value: &Value) -> Option<Self> {
        let cause = serde_json::from_value::<Self>(value.clone()).ok();
        cause.filter(|cause| !cause.detail.is_empty())
    }
}

/// Status of a component of an application. The reason is text, because a newer operator has more
/// reasons than this program knows.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(crate) struct Component {
    pub(crate) name: String,
    /// Kind of the object that runs the component.
    pub(crate) kind: String,
    pub(crate) ready: bool,
    pub(crate) reason: String,
    pub(crate) message: Option<String>,
    pub(crate) revision: Option<String>,
    pub(crate) replicas: Option<String>,
    pub(crate) endpoint: Option<String>,
}

impl Component {
    /// Whether a user must change something. `false` for an unknown reason.
    pub(crate) fn is_stalled(&self) -> bool {
        known_reason(&self.reason).is_some_and(|reason| !reason.is_transient())
    }
}

/// `None` for a reason of an operator that is newer than this program.
pub(crate) fn known_reason(name: &str) -> Option<Reason> {
    let mut known = Reason::ALL.into_iter();
    known.find(|reason| reason.as_str() == name)
}

/// Revisions that answer requests to a service, or take the jobs of a worker pool.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Serving {
    pub(crate) revision: Option<String>,
    pub(crate) ready_replicas: i32,
    pub(crate) release: Option<ReleaseStatus>,
    /// Why the declared revision is not released, if it is held back.
    pub(crate) hold: Option<Hold>,
    /// Whether a user must promote each new revision.
    pub(crate) is_promoted_manually: bool,
}

impl Serving {
    fn new(record: ReleaseRecord, ready_replicas: Option<i32>, promote: Option<&Promote>) -> Self {
        let mode = promote.and_then(|promote| promote.mode);
        Self {
            revision: record.active_revision,
            ready_replicas: ready_replicas.unwrap_or_default(),
            release: record.release,
            hold: record.hold,
            is_promoted_manually: mode == Some(PromoteMode::Manual),
        }
    }

    pub(crate) fn is_paused(&self) -> bool {
        let release = self.release.as_ref();
        release.is_some_and(|release| release.paused_since.is_some())
    }
}

impl From<&AppPlatform> for Report {
    fn from(object: &AppPlatform) -> Self {
        let status = object.status.clone().unwrap_or_default();
        Self {
            summary: status.summary.unwrap_or_default(),
            endpoint: status.endpoint.unwrap_or_default(),
            ..Self::new("AppPlatform", &object.metadata, &status.conditions)
        }
    }
}

impl From<&AppService> for Report {
    fn from(object: &AppService) -> Self {
        let status = object.status.clone().unwrap_or_default();
        let release = object.spec.template.release.as_ref();
        let promote = release.and_then(|release| release.strategy.promote.as_ref());
        Self {
            summary: status.summary.unwrap_or_default(),
            endpoint: status.endpoint.unwrap_or_default(),
            serving: Serving::new(status.record, status.ready_replicas, promote),
            ..Self::new("AppService", &object.metadata, &status.conditions)
        }
    }
}

impl From<&WorkerPool> for Report {
    fn from(object: &WorkerPool) -> Self {
        let status = object.status.clone().unwrap_or_default();
        let release = object.spec.release.as_ref();
        let promote = release.and_then(|release| release.promote.as_ref());
        Self {
            summary: status.summary.unwrap_or_default(),
            serving: Serving::new(status.record, status.ready_replicas, promote),
            ..Self::new("WorkerPool", &object.metadata, &status.conditions)
        }
    }
}

/// Reads the status of data services.
macro_rules! from_tier {
    ($($kind:ident),*) => {$(
        impl From<&$kind> for Report {
            fn from(object: &$kind) -> Self {
                let status = object.status.clone().unwrap_or_default();
                Self {
                    summary: status.summary.unwrap_or_default(),
                    endpoint: status.endpoint.unwrap_or_default(),
                    ..Self::new(stringify!($kind), &object.metadata, &status.conditions)
                }
            }
        }
    )*};
}
from_tier!(BrokerTier, CacheTier, DatabaseTier);

/// Reads the status of tasks. Their summary is their database or volume.
macro_rules! from_task {
    ($($kind:ident),*) => {$(
        impl From<&$kind> for Report {
            fn from(object: &$kind) -> Self {
                let status = object.status.clone().unwrap_or_default();
                Self {
                    summary: object.spec.subject().to_owned(),
                    ..Self::new(stringify!($kind), &object.metadata, &status.conditions)
                }
            }
        }
    )*};
}
from_task!(Backup, Restore);

impl Report {
    fn new(kind: &'static str, metadata: &ObjectMeta, conditions: &[Condition]) -> Self {
        // A condition of an older spec does not describe the present one.
        let current = |wanted: ConditionType| {
            conditions
                .iter()
                .find(|condition| condition.type_ == wanted.as_str())
                .filter(|condition| condition.observed_generation >= metadata.generation)
        };
        let ready = current(ConditionType::Ready);
        let failing = |kind| current(kind).filter(|condition| condition.status == "False");
        // A new database only waits for its first backup.
        let unprotected = failing(ConditionType::DataProtected)
            .filter(|it| !known_reason(&it.reason).is_some_and(Reason::is_transient));
        Self {
            kind,
            name: metadata.name.clone().unwrap_or_default(),
            namespace: metadata.namespace.clone().unwrap_or_default(),
            created: metadata.creation_timestamp.as_ref().map(|time| time.0),
            application: metadata
                .labels
                .as_ref()
                .filter(|labels| {
                    labels
                        .get(labels::OWNER_KIND)
                        .is_some_and(|kind| kind == "AppPlatform")
                })
                .and_then(|labels| labels.get(labels::OWNER_NAME).cloned()),
            ready: ready.is_some_and(|condition| condition.status == "True"),
            stalled: current(ConditionType::Stalled)
                .is_some_and(|condition| condition.status == "True"),
            reason: ready.map_or_else(
                || Reason::Progressing.to_string(),
                |ready| ready.reason.clone(),
            ),
            message: ready.map_or_else(
                || "the operator has not processed this spec yet".to_owned(),
                |ready| ready.message.clone(),
            ),
            cause: None,
            side_problem: failing(ConditionType::ScalingActive)
                .or(unprotected)
                .map(|condition| condition.message.clone()),
            since: ready.map(|ready| ready.last_transition_time.0),
            summary: String::new(),
            endpoint: String::new(),
            components: Vec::new(),
            serving: Serving::default(),
        }
    }

    /// Returns problems that do not keep the object or its components from being ready.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = &str> {
        let ready = self.components.iter().filter(|component| component.ready);
        let of_components = ready.filter_map(|component| component.message.as_deref());
        self.side_problem
            .as_deref()
            .into_iter()
            .chain(of_components)
    }

    /// Whether it is a Restore that has ended without success. No change can make it ready.
    pub(crate) fn has_failed(&self) -> bool {
        let reasons = [Reason::RestoreRefused, Reason::RestoreFailed].map(Some);
        self.kind == "Restore" && reasons.contains(&self.known_reason())
    }

    pub(crate) fn title(&self) -> String {
        format!("{}/{}", self.kind, self.name)
    }

    pub(crate) fn known_reason(&self) -> Option<Reason> {
        known_reason(&self.reason)
    }
}
