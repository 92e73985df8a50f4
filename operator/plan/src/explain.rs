//! Explanation of an object that is not ready: the fix, the effect on users, and how to go back.
//!
//! A status records decisions, and it is outdated while the operator does not run. So each claim
//! about requests, jobs and revisions follows from the Services, pods and ControllerRevisions
//! themselves. The simulator compares the claims with its cluster.

mod sentences;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::{
    api::core::v1::Pod,
    apimachinery::pkg::apis::meta::v1::{Condition, ObjectMeta},
};
use orlop_crds::{ConditionType, Reason, Remedy, release::ReleaseRecord};

pub use self::sentences::{Declared, Undo, Users};
use crate::{
    Kind, Object, ObjectName, Owner,
    kube::{labels, metadata::label, owners::Ownership, pod_status},
    names::EDGE,
};

/// An object that is not ready, and its namespace.
pub struct Facts<'a> {
    pub object: &'a Object,
    pub cause: Blamed<'a>,
    /// The objects of Orlop, the Services and the ControllerRevisions.
    pub objects: Vec<&'a Object>,
    /// `None` if the pods, the Services or the ControllerRevisions cannot be read.
    pub pods: Option<Vec<&'a Pod>>,
    pub now: Timestamp,
}

/// Fields of `status.cause`, empty if they are not set. They are passed separately, because the
/// cause of a newer operator can have a reason that this version cannot read.
#[derive(Clone, Copy, Debug, Default)]
pub struct Blamed<'a> {
    pub component: &'a str,
    pub object: &'a str,
    pub fix: &'a str,
    /// `None` from an operator before 0.3.0.
    pub remedy: Option<&'a Remedy>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// The object that `users` and `undo` are about: a component, or the explained object itself.
    pub subject: ObjectName,
    /// `None` for an unknown reason without a fix.
    pub fix: Option<String>,
    pub users: Users,
    pub undo: Undo,
}

impl Facts<'_> {
    #[must_use]
    pub fn explain(&self) -> Explanation {
        let component = self.component();
        let own = component.filter(|it| is_owned(it.metadata(), self.object));
        let subject = own.unwrap_or(self.object);
        let users = match component {
            Some(foreign) if own.is_none() => Users::NotCreated {
                name: foreign.name().name,
            },
            _ => self.users(subject),
        };
        Explanation {
            subject: subject.name(),
            fix: self.fix(subject),
            undo: self.undo(subject, &users),
            users,
        }
    }

    /// The object with the name of an application's failing component. It can have another owner.
    fn component(&self) -> Option<&Object> {
        let ObjectName { kind, name } = self.object.name();
        if kind != Kind::AppPlatform {
            return None;
        }
        let candidates = || {
            let objects = self.objects.iter().copied();
            objects.filter(|object| {
                object.kind().is_own()
                    && !matches!(object.kind(), Kind::AppPlatform | Kind::Restore)
            })
        };
        let name = format!("{name}-{}", self.cause.component);
        let declared =
            candidates().find(|it| it.name().name == name && is_owned(it.metadata(), self.object));
        let blamed = candidates().find(|it| it.name().to_string() == self.cause.object);
        blamed.or(declared)
    }

    /// For a decision about a release, the fix consists of commands.
    fn fix(&self, subject: &Object) -> Option<String> {
        let Some(ready) = self.condition(ConditionType::Ready) else {
            let fix = "wait; if this lasts, check that the operator runs and watches the namespace";
            return Some(fix.to_owned());
        };
        let reason = Reason::parse(&ready.reason);
        let general = Some(self.cause.fix).filter(|fix| !fix.is_empty());
        let general = general.or_else(|| reason.map(Reason::fix))?;
        let record = record(subject);
        let release = record.and_then(|record| record.release.as_ref());
        let promote = command("promote", subject);
        Some(match reason.filter(|_| record.is_some()) {
            Some(Reason::AwaitingPromotion) => {
                format!("{promote}, or {}", command("abort", subject))
            }
            Some(Reason::ReleaseHeld) => {
                format!("declare another revision, or release this one: {promote}")
            }
            Some(Reason::MigrationFailed) => {
                format!("correct `release.migrate`, or correct the cause and try again: {promote}")
            }
            _ if release.is_some_and(|release| release.paused_since.is_some()) => {
                let resume = command("resume", subject);
                if reason.is_some_and(Reason::is_transient) {
                    resume
                } else {
                    format!("{general}; the release is paused: {resume}")
                }
            }
            _ if self.is_overdue(reason) => format!(
                "this takes longer than usual; `kubectl events -n {}` may show what blocks it",
                namespace(subject)
            ),
            _ => general.to_owned(),
        })
    }

    /// A condition of an older spec does not describe the present one.
    fn condition(&self, kind: ConditionType) -> Option<&Condition> {
        let condition = self.object.status()?.condition(kind)?;
        (condition.observed_generation >= self.object.metadata().generation).then_some(condition)
    }

    /// Whether the only advice is to wait, and the time for that has passed.
    fn is_overdue(&self, reason: Option<Reason>) -> bool {
        let within = match self.cause.remedy {
            Some(remedy) => remedy.within.filter(|_| remedy.field.is_none()),
            None => self.cause.fix.is_empty().then_some(Remedy::USUAL_WAIT),
        };
        // These name what they wait for.
        let has_advice = matches!(
            reason,
            Some(Reason::BindingMissing | Reason::DependencyNotReady | Reason::Degraded)
        );
        let within = within.filter(|_| reason.is_some_and(Reason::is_transient) && !has_advice);
        let reconciling = self.condition(ConditionType::Reconciling);
        reconciling.zip(within).is_some_and(|(condition, within)| {
            let waited = self.now.duration_since(condition.last_transition_time.0);
            waited.as_millis() >= within.as_millis().into()
        })
    }

    fn users(&self, subject: &Object) -> Users {
        let Some(pods) = &self.pods else {
            return Users::Unknown;
        };
        let name = subject.name().name;
        let pods = pods.iter().copied().filter(|pod| {
            label(&pod.metadata, labels::OWNER_KIND) == Some(subject.kind().as_str())
                && label(&pod.metadata, labels::OWNER_NAME) == Some(&name)
                && label(&pod.metadata, labels::JOB).is_none()
                && pod.metadata.deletion_timestamp.is_none()
        });
        let ready = pods.clone().filter(|pod| pod_status::is_ready(pod));
        let has_port = matches!(subject, Object::AppService(service) if service.spec.has_port());
        // Such as a service that only exists for its migration.
        let has_no_replicas = matches!(subject, Object::AppService(service) if service.spec.template.replicas == Some(0));
        match subject.kind() {
            Kind::AppService if has_port => self.requests(subject, ready),
            Kind::AppService | Kind::WorkerPool => match revision_in_use(subject, ready) {
                Some((revision, replicas)) => Users::Worked {
                    declared: declared(subject, &revision),
                    revision,
                    replicas,
                },
                None if has_no_replicas => Users::NotApplied,
                None if subject.kind() == Kind::AppService => Users::NotRunning,
                None => Users::NotWorked,
            },
            Kind::AppPlatform if self.cause.component == EDGE => Users::Edge {
                ready: ready
                    .filter(|pod| label(&pod.metadata, labels::NAME) == Some(EDGE))
                    .count(),
            },
            Kind::AppPlatform => match self.cause.object.split_once('/') {
                Some(("Job" | "CronJob", _)) => Users::JobNotDone,
                _ => Users::NotApplied,
            },
            _ => Users::DataService {
                name: name.clone(),
                ready: ready.count(),
                all: pods.count(),
            },
        }
    }

    fn requests<'p>(&self, service: &Object, ready: impl Iterator<Item = &'p Pod>) -> Users {
        let name = service.name().name;
        let Some(Object::Service(found)) = self.child(service, Kind::Service, &name) else {
            return Users::NoService;
        };
        let selector = found.spec.as_ref().and_then(|spec| spec.selector.as_ref());
        let selected = ready.filter(|pod| {
            let is_met =
                |(key, value): (&String, &String)| label(&pod.metadata, key) == Some(value);
            selector.is_some_and(|selector| selector.iter().all(is_met))
        });
        match revision_in_use(service, selected) {
            Some((revision, replicas)) => Users::Answered {
                declared: declared(service, &revision),
                revision,
                replicas,
            },
            None => Users::NotAnswered,
        }
    }

    fn undo(&self, subject: &Object, users: &Users) -> Undo {
        let name = subject.name().name;
        let is_stored = |revision: &&String| {
            let name = format!("{name}-{revision}");
            self.child(subject, Kind::ControllerRevision, &name)
                .is_some()
        };
        let record = record(subject);
        if let Some(hold) = record.and_then(|record| record.hold.as_ref()) {
            return Undo::Held {
                instead: hold.instead.clone(),
            };
        }
        let release = record.and_then(|record| record.release.as_ref());
        let release = release.filter(|it| !it.is_first() && it.phase.is_before_switch());
        if let Some(from) = release.map(|it| &it.from).filter(is_stored) {
            return Undo::Abort {
                command: command("abort", subject),
                is_in_use: users.revision() == Some(from),
                revision: from.clone(),
            };
        }
        let previous = record.and_then(|record| {
            let previous = record.previous_revision.as_ref();
            previous.filter(|it| record.active_revision.as_ref() != Some(it))
        });
        match previous.filter(is_stored) {
            Some(previous) => Undo::Return {
                command: command("undo", subject),
                revision: previous.clone(),
            },
            None if self.object.metadata().generation > Some(1) => Undo::EarlierManifest,
            None => Undo::Nothing,
        }
    }

    fn child(&self, owner: &Object, kind: Kind, name: &str) -> Option<&Object> {
        let mut objects = self.objects.iter().copied();
        objects.find(|it| {
            it.kind() == kind
                && it.metadata().name.as_deref() == Some(name)
                && is_owned(it.metadata(), owner)
        })
    }
}

/// The active revision if it has one of these pods, otherwise any that has. With the number of its
/// pods.
fn revision_in_use<'p>(
    object: &Object,
    pods: impl Iterator<Item = &'p Pod>,
) -> Option<(String, usize)> {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for revision in pods.filter_map(|pod| label(&pod.metadata, labels::REVISION)) {
        *counts.entry(revision.to_owned()).or_default() += 1;
    }
    let active = record(object).and_then(|record| record.active_revision.as_ref());
    let active = active.and_then(|active| counts.remove_entry(active));
    active.or_else(|| counts.pop_first())
}

/// State of the declared revision, unless it is the one in use.
fn declared(object: &Object, in_use: &str) -> Option<Declared> {
    let record = record(object)?;
    if let Some(hold) = &record.hold {
        return (hold.revision != in_use).then(|| Declared::Held(hold.revision.clone()));
    }
    let release = record.release.as_ref()?;
    (release.to != in_use).then(|| Declared::InPhase(release.to.clone(), release.phase))
}

fn record(object: &Object) -> Option<&ReleaseRecord> {
    match object {
        Object::AppService(it) => Some(&it.status.as_ref()?.record),
        Object::WorkerPool(it) => Some(&it.status.as_ref()?.record),
        _ => None,
    }
}

fn is_owned(metadata: &ObjectMeta, owner: &Object) -> bool {
    let owner = Owner {
        kind: owner.kind().as_str(),
        name: owner.metadata().name.as_deref().unwrap_or_default(),
        namespace: namespace(owner),
        uid: owner.metadata().uid.as_deref().unwrap_or_default(),
    };
    Ownership::of(metadata, &owner) != Ownership::Other
}

/// The command that applies a verb of `orlop release` to the object.
fn command(verb: &str, object: &Object) -> String {
    let name = object.name().name;
    format!("`orlop release {verb} {name} -n {}`", namespace(object))
}

fn namespace(object: &Object) -> &str {
    object.metadata().namespace.as_deref().unwrap_or_default()
}
