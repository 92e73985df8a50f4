//! The protocol by which a pass executes its plan.
//!
//! A pass writes one object after another and stops at the first failure. Before it creates an
//! object that was not observed, it looks the name up: an object of the same owner is applied over,
//! and one of another owner is a failure. Commands for data services follow, and the status is
//! written last. A pass that has met outdated state, or got no answer, writes no status.

use std::{collections::VecDeque, sync::Arc};

use jiff::Timestamp;
use orlop_plan::{
    Action, Adoption, Failure, Object, ObjectName, Observed, Write, admitted_changes, labels,
};

use super::{
    defects::{self, Defect},
    observer::PlannedPass,
};
use crate::{
    api_server::{ApiError, ApiServer, Propagation, Resource, Stored},
    cluster::data_services::DataServices,
};

/// One reconcile pass in progress.
#[derive(Clone, Debug)]
pub(crate) struct Pass {
    pub(crate) name: ObjectName,
    /// The reconciled object as it was observed.
    pub(crate) main: Arc<Stored>,
    pub(crate) observed: Observed,
    manager: &'static str,
    writes: VecDeque<Write>,
    actions: VecDeque<Action>,
    /// The reconciled object with the status to write.
    planned: Object,
    pub(super) wake_at: Option<Timestamp>,
    /// Result of the last look-up. `None` if the next object has not been looked up.
    found: Option<Found>,
    pub(super) result: PassResult,
    defect: Option<Defect>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PassResult {
    /// No request has failed so far.
    Ok,
    /// The observed state was outdated. The pass is repeated soon.
    Outdated,
    /// The API server gave no usable answer. The pass is repeated after an increasing delay.
    Unanswered,
    /// The status reports a failed write, or a command has failed. The pass is repeated after an
    /// increasing delay.
    Failed,
}

/// An existing object with the name of an object that the pass creates.
#[derive(Clone, Debug)]
enum Found {
    None,
    /// An object of the same owner.
    Own {
        version: Option<String>,
        /// `spec.replicas` of a Deployment.
        replicas: Option<i32>,
    },
}

/// A request of a pass to the API server or to a data service.
#[derive(Clone, Debug)]
pub(crate) enum Request {
    LookUp(Object),
    Apply {
        object: Object,
        version: Option<String>,
    },
    /// Restores the labels of an existing Job, whose spec cannot be applied again.
    Relabel {
        object: Object,
        version: Option<String>,
    },
    Delete {
        name: ObjectName,
        uid: String,
        version: String,
    },
    Command(Action),
    /// The reconciled object with its new status.
    PutStatus(Object),
}

impl Pass {
    pub(super) fn new(
        name: ObjectName,
        main: Arc<Stored>,
        planned: PlannedPass,
        defect: Option<Defect>,
    ) -> Self {
        let PlannedPass {
            observed,
            manager,
            writes,
            actions,
            object,
            wake_at,
        } = planned;
        Self {
            name,
            main,
            observed,
            manager,
            writes: writes.into(),
            actions: actions.into(),
            planned: object,
            wake_at,
            found: None,
            result: PassResult::Ok,
            defect,
        }
    }

    /// The next request, or `None` if the pass is finished.
    pub(crate) fn next(&self) -> Option<Request> {
        if let PassResult::Outdated | PassResult::Unanswered = self.result {
            return None;
        }
        let write = self.writes.front().cloned();
        let Some(write) = write.filter(|_| self.result == PassResult::Ok) else {
            let action = self.actions.front().cloned();
            let action = action.filter(|_| self.result == PassResult::Ok);
            let status = || {
                let is_new = self.main.body.object() != Some(&self.planned);
                let is_sent = is_new || self.defect == Some(Defect::ReportsWithoutChange);
                is_sent.then(|| Request::PutStatus(self.planned.clone()))
            };
            return action.map(Request::Command).or_else(status);
        };
        Some(match (write, &self.found) {
            (Write::Create(object), None) => Request::LookUp(object),
            (Write::Create(object), Some(Found::None)) => Request::Apply {
                object,
                version: None,
            },
            (Write::Create(object @ Object::Job(_)), Some(Found::Own { version, .. })) => {
                Request::Relabel {
                    object,
                    version: version.clone(),
                }
            }
            (Write::Create(object), Some(Found::Own { version, replicas })) => Request::Apply {
                object: with_replicas(object, *replicas),
                version: version.clone(),
            },
            (
                Write::Update {
                    object,
                    resource_version,
                },
                _,
            ) => Request::Apply {
                object,
                version: Some(resource_version),
            },
            (
                Write::Delete {
                    name,
                    uid,
                    resource_version,
                },
                _,
            ) => Request::Delete {
                name,
                uid,
                version: resource_version,
            },
        })
    }

    /// Sends a request that changes something.
    pub(crate) fn send(
        &self,
        api: &mut ApiServer,
        services: &mut DataServices,
        request: &Request,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        match request {
            Request::LookUp(_) => Ok(()),
            Request::Apply { object, version } => {
                let mut version = version.clone();
                if version.is_some() && self.defect == Some(Defect::UpdatesAnyVersion) {
                    let ObjectName { kind, name } = object.name();
                    let live = api.get(Resource::Of(kind), &name);
                    version = live.and_then(|live| live.body.meta().resource_version.clone());
                }
                api.apply(self.manager, object, version.as_deref(), now)
            }
            Request::Relabel { object, version } => api.relabel(object, version.as_deref()),
            Request::Delete { name, uid, version } => {
                let precondition = Some((uid.as_str(), version.as_str()));
                let resource = Resource::Of(name.kind);
                let propagation = Propagation::Background;
                match api.delete(resource, &name.name, precondition, propagation, now) {
                    Err(ApiError::NotFound) => Ok(()),
                    result => result,
                }
            }
            Request::Command(action) => services.perform(api, action),
            Request::PutStatus(object) => {
                let result = if self.defect == Some(Defect::ReportsOverAnyVersion) {
                    let newest = defects::with_newest_version(object, api);
                    api.put_status(&newest)
                } else {
                    api.put_status(object)
                };
                match result {
                    Err(ApiError::NotFound) => Err(ApiError::Conflict),
                    result => result,
                }
            }
        }
    }

    /// Handles the response to a look-up: the existing object, if there is one.
    pub(crate) fn looked_up(&mut self, object: &Object, live: Option<&Stored>, now: Timestamp) {
        let Some(live) = live else {
            self.found = Some(Found::None);
            return;
        };
        let owner = self.main.body.as_owner();
        let adoption = match Adoption::of(object, live.body.meta(), &owner) {
            Adoption::Refuse(_) if self.defect == Some(Defect::AdoptsForeignObjects) => {
                Adoption::Apply
            }
            adoption => adoption,
        };
        match adoption {
            Adoption::Apply | Adoption::Relabel => {
                let spec = live.body.deployment().and_then(|it| it.spec.as_ref());
                self.found = Some(Found::Own {
                    version: live.body.meta().resource_version.clone(),
                    replicas: spec.and_then(|spec| spec.replicas),
                });
            }
            Adoption::Stale => self.result = PassResult::Outdated,
            Adoption::Refuse(failure) => self.fail(&failure, now),
        }
    }

    /// Handles the object in the response to an apply. The next write records what an admission
    /// policy has changed.
    pub(crate) fn applied(&mut self, sent: &Object, stored: &Stored) {
        let Some(changes) = admitted_changes(sent, stored.body.object().unwrap()).unwrap() else {
            return;
        };
        let mut object = sent.clone();
        let annotations = object.metadata_mut().annotations.get_or_insert_default();
        annotations.insert(labels::ADMITTED.to_owned(), changes);
        let update = Write::Update {
            object,
            resource_version: stored.body.version().to_string(),
        };
        self.writes.insert(1, update);
    }

    /// Handles the response to all other requests. Returns whether the pass is finished.
    pub(crate) fn answered(
        &mut self,
        request: &Request,
        response: Result<(), ApiError>,
        now: Timestamp,
    ) -> bool {
        match (request, response) {
            (Request::PutStatus(_), response) => {
                match response {
                    Ok(()) => (),
                    Err(ApiError::Conflict) => self.result = PassResult::Outdated,
                    Err(_) => self.result = PassResult::Unanswered,
                }
                return true;
            }
            (Request::Command(_), Ok(())) => drop(self.actions.pop_front()),
            (Request::Command(_), Err(_)) => self.result = PassResult::Failed,
            (_, Ok(())) => {
                self.writes.pop_front();
                self.found = None;
            }
            (_, Err(ApiError::Conflict)) => self.result = PassResult::Outdated,
            (_, Err(ApiError::Invalid(message))) => {
                let target = self.writes[0].target();
                self.fail(&Failure::Refused { target, message }, now);
            }
            (_, Err(ApiError::NotFound | ApiError::Unclear(_))) => {
                self.result = PassResult::Unanswered;
            }
        }
        self.next().is_none()
    }

    fn fail(&mut self, failure: &Failure, now: Timestamp) {
        self.result = PassResult::Failed;
        let main = self.main.body.primary().unwrap();
        self.planned = main.with_failure(&self.planned, failure, now);
    }
}

/// The Deployment with the replicas of the existing one, which the plan has not observed.
fn with_replicas(mut object: Object, replicas: Option<i32>) -> Object {
    if let Object::Deployment(deployment) = &mut object {
        deployment.spec.get_or_insert_default().replicas = replicas;
    }
    object
}
