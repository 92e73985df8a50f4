//! Environment: a Namespace and an EnvironmentNamespace for each name in its list.
//!
//! The EnvironmentNamespace does the work in its namespace, so that a problem in one does not stop the
//! others. It has the name of the namespace. So only one Environment can own it, and a second one
//! reports the first. A Namespace has no owner, and is never deleted.

mod build;
mod namespace;
mod usage;
mod validate;

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::{api::core::v1::Namespace, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use orlop_crds::{
    CommonStatus as _, ConditionType, Environment, EnvironmentNamespace, Fix, Reason, RootCause,
    environment::{EnvironmentStatus, NamespaceState, Usage},
};

use self::validate::ValidatedEnvironment;
use crate::{
    ConditionUpdate, Invalid, Kind, Object, ObjectName, Observed, Owner, Readiness, Reconcile,
    Report, Settings, Writes,
    diagnosis::Cause,
    kube::{labels, metadata::label, owners::Ownership},
};

/// Most applications in the status of all namespaces together. Each takes up to 400 bytes.
const APPLICATIONS_MAX: usize = 1024;
/// Most resources of quotas in it. Each takes about 100 bytes.
const QUOTAS_MAX: usize = 4096;

impl Reconcile for Environment {
    type Valid = ValidatedEnvironment;

    const FIELD_MANAGER: &'static str = "orlop-environment";
    const CHILDREN: &'static [Kind] = &[Kind::EnvironmentNamespace];

    fn validate(&self, _settings: &Settings) -> Result<ValidatedEnvironment, Invalid> {
        validate::environment(self)
    }

    fn references(environment: &ValidatedEnvironment) -> Vec<ObjectName> {
        let both = |name: &String| {
            [Kind::Namespace, Kind::EnvironmentNamespace].map(|kind| ObjectName::new(kind, name))
        };
        environment.namespaces.iter().flat_map(both).collect()
    }

    fn refusal(environment: &ValidatedEnvironment, observed: &Observed) -> Option<Invalid> {
        let own = &observed.cluster.network.operator_namespace;
        environment.namespaces.contains(own).then(|| {
            let message = format!(
                "must not have '{own}', because its deployers would get the rights of the operator"
            );
            Invalid::new("spec.namespaces", message)
        })
    }

    fn plan(
        environment: &ValidatedEnvironment,
        recorded: Option<&EnvironmentStatus>,
        observed: &Observed,
        _now: Timestamp,
    ) -> Report<EnvironmentStatus> {
        let names = environment.namespaces.iter();
        let members: Vec<_> = names
            .map(|name| Member::new(environment, name, observed))
            .collect();
        let usable = members.iter().filter(|it| it.obstacle.is_none());
        let objects = usable
            .flat_map(|it| objects(environment, it.name))
            .collect();
        // A namespace that is being deleted takes its EnvironmentNamespace with it.
        let keep = members.iter().map(Member::object_name);
        let writes = Writes::new(objects, keep, recorded, observed);
        let written = writes.targets();
        let cause = |it: &Member<'_>| it.cause(written.contains(&it.object_name()));
        let causes: Vec<_> = members.iter().map(cause).collect();
        let (all, ready) = (
            members.len(),
            causes.iter().filter(|it| it.is_none()).count(),
        );
        let namespaces = members
            .iter()
            .zip(&causes)
            .map(|(member, cause)| NamespaceState {
                name: member.name.to_owned(),
                reason: cause.as_ref().map_or(Reason::Available, |it| it.reason),
                usage: member.usage(all),
            });
        let status = EnvironmentStatus {
            summary: Some(format!("{ready}/{all}")),
            namespaces: namespaces.collect(),
            ..EnvironmentStatus::default()
        };
        let isolated = members
            .iter()
            .filter_map(Member::isolated)
            .min_by_key(|it| it.reason);
        let readiness = match causes.into_iter().flatten().min_by_key(|it| it.reason) {
            Some(cause) => Readiness::from(cause),
            None => Readiness::available(format!("{all} of {all} namespaces have the settings")),
        };
        Report {
            conditions: isolated.iter().cloned().collect(),
            ..Report::new(
                status,
                crate::isolation::remarked(readiness, isolated.as_ref()),
                writes,
            )
        }
    }
}

fn objects(environment: &ValidatedEnvironment, name: &str) -> [Object; 2] {
    let level = format!("{:?}", environment.pod_security).to_lowercase();
    let mut own_labels = BTreeMap::from([(labels::POD_SECURITY.to_owned(), level)]);
    if let Some(operator) = &environment.operator {
        own_labels.insert(labels::SERVED_BY.to_owned(), operator.clone());
    }
    let namespace = Namespace {
        metadata: ObjectMeta {
            name: Some(name.to_owned()),
            labels: Some(own_labels),
            ..ObjectMeta::default()
        },
        ..Namespace::default()
    };
    let owner = Owner {
        namespace: name,
        ..environment.owner()
    };
    let member = EnvironmentNamespace {
        metadata: owner.child(name.to_owned(), owner.labels(name, None)),
        spec: environment.settings.clone(),
        status: None,
    };
    [namespace.into(), member.into()]
}

/// One namespace of the list.
struct Member<'a> {
    name: &'a str,
    /// Its EnvironmentNamespace, unless that belongs to another Environment.
    live: Option<&'a EnvironmentNamespace>,
    /// Why nothing is written to it.
    obstacle: Option<RootCause>,
}

impl<'a> Member<'a> {
    fn new(environment: &ValidatedEnvironment, name: &'a str, observed: &'a Observed) -> Self {
        let live = match observed.get(Kind::EnvironmentNamespace, name) {
            Some(Object::EnvironmentNamespace(it)) => Some(&**it),
            _ => None,
        };
        let is_foreign = |it: &&EnvironmentNamespace| {
            Ownership::of(&it.metadata, &environment.owner()) == Ownership::Other
        };
        let cause = |reason, message| {
            Cause::new(reason, message).at(name, &ObjectName::new(Kind::Namespace, name))
        };
        let taken =
            live.filter(is_foreign)
                .map(|it| match label(&it.metadata, labels::OWNER_NAME) {
                    Some(other) if other == environment.name => cause(
                        Reason::Progressing,
                        "the settings of a deleted Environment are being removed".to_owned(),
                    ),
                    other => cause(
                        Reason::NameTaken,
                        other.map_or_else(
                            || {
                                "has an EnvironmentNamespace that no Environment has created"
                                    .to_owned()
                            },
                            |other| format!("belongs to Environment/{other}"),
                        ),
                    )
                    .with_fix(Fix::change(
                        "spec.namespaces",
                        "remove the namespace from one of the two",
                    )),
                });
        let namespace = observed.get(Kind::Namespace, name);
        let deleted = namespace.filter(|it| it.metadata().deletion_timestamp.is_some());
        let deleted = deleted.map(|_| {
            cause(
                Reason::Progressing,
                "is being deleted and will be created again".to_owned(),
            )
        });
        Self {
            name,
            live: live.filter(|it| !is_foreign(it)),
            obstacle: taken.or(deleted),
        }
    }

    fn object_name(&self) -> ObjectName {
        ObjectName::new(Kind::EnvironmentNamespace, self.name)
    }

    /// `None` if the namespace has all settings. `is_written`: this pass changes them.
    fn cause(&self, is_written: bool) -> Option<RootCause> {
        let current = self.live.filter(|_| !is_written).and_then(|it| {
            it.status
                .as_ref()
                .filter(|status| status.observed_generation == it.metadata.generation)
        });
        let pending = || {
            let (reason, message) = (
                Reason::Progressing,
                "its settings are being applied".to_owned(),
            );
            Some(Cause::new(reason, message).at(self.name, &self.object_name()))
        };
        let cause = current.map_or_else(pending, |status| status.cause.clone());
        self.obstacle.clone().or(cause)
    }

    /// Its share of the status, if the Environment has this number of namespaces.
    fn usage(&self, namespaces: usize) -> Usage {
        let status = self.live.and_then(|it| it.status.as_ref());
        let mut usage = status.map_or_default(|it| it.usage.clone());
        usage::shorten(&mut usage.applications, APPLICATIONS_MAX / namespaces);
        usage.quotas.truncate(QUOTAS_MAX / namespaces);
        usage
    }

    fn isolated(&self) -> Option<ConditionUpdate> {
        let condition = self
            .live?
            .status
            .as_ref()?
            .condition(ConditionType::Isolated)?;
        let mut update = ConditionUpdate::unchanged(condition, ConditionType::Isolated)?;
        update.message = format!("in {}, {}", self.name, update.message);
        Some(update)
    }
}
