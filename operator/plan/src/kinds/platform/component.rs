//! State of a component that has an object of its own.

use orlop_crds::{
    CommonStatus, ConditionType, Reason, RootCause, app_platform::ComponentStatus,
    release::ReleaseRecord,
};

use crate::{Object, ObjectName, engine::remedy, kinds::broker};

/// `child`: the component's object, called `name`. `pending`: why it lacks its declared spec.
pub(super) fn status(
    component: &str,
    name: &ObjectName,
    child: Option<&Object>,
    pending: Option<&str>,
) -> ComponentStatus {
    let status = child.and_then(Object::status);
    let (reason, message, cause) = match reported(child, status, pending) {
        Ok((status, reason, message)) => (reason, message.to_owned(), status.cause().cloned()),
        Err(detail) => {
            let mut cause = RootCause::new(Reason::Progressing, component, name, detail);
            remedy::complete(&mut cause, name, |_| None);
            (cause.reason, cause.to_string(), Some(cause))
        }
    };
    let ready = reason == Reason::Available;
    ComponentStatus {
        name: component.to_owned(),
        kind: name.kind.as_str().to_owned(),
        ready,
        reason,
        message: if ready {
            let warning = || child.and_then(own_warning);
            status.and_then(side_problem).or_else(warning)
        } else {
            Some(message)
        },
        cause: cause.filter(|_| !ready),
        revision: child.and_then(|it| releases(it)?.active_revision.clone()),
        replicas: status.and_then(CommonStatus::summary).map(str::to_owned),
        endpoint: child.and_then(endpoint),
        runs: Vec::new(),
    }
}

/// Status, reason and message that the child reports for its present spec. Otherwise the step that
/// it waits for.
fn reported<'a>(
    child: Option<&Object>,
    status: Option<&'a dyn CommonStatus>,
    pending: Option<&'a str>,
) -> Result<(&'a dyn CommonStatus, Reason, &'a str), &'a str> {
    let child = child.ok_or(pending.unwrap_or("is being created"))?;
    // Another object will replace it.
    if child.metadata().deletion_timestamp.is_some() {
        return Err("is being deleted and will be created again");
    }
    if let Some(why) = pending {
        return Err(why);
    }
    let status = status.ok_or("is being started")?;
    // A component keeps its conditions while it does not know the state of a data service.
    let ready = status.condition(ConditionType::Ready);
    let generation = child.metadata().generation;
    let reported_for = ready.and_then(|ready| ready.observed_generation);
    if status.observed_generation() != generation || reported_for.or(generation) != generation {
        return Err("its new spec has not been processed yet");
    }
    let ready = ready.and_then(|ready| Some((Reason::parse(&ready.reason)?, &*ready.message)));
    let (reason, message) = ready.ok_or("has not reported its state yet")?;
    Ok((status, reason, message))
}

/// An autoscaler or a backup that does not work. The component can be ready nevertheless.
fn side_problem(status: &dyn CommonStatus) -> Option<String> {
    let scaling = status.condition(ConditionType::ScalingActive);
    let protected = status.condition(ConditionType::DataProtected);
    // The wait for the first backup is no problem.
    let protected = protected.filter(|it| it.reason != Reason::Starting.as_str());
    let condition = scaling.or(protected)?;
    (condition.status == "False").then(|| condition.message.clone())
}

/// Messages that no worker takes, commands that a cache refuses, or a queue that never appeared. The component is
/// ready nevertheless.
fn own_warning(child: &Object) -> Option<String> {
    match child {
        Object::BrokerTier(broker) => {
            let status = broker.status.as_ref()?;
            broker::warning(&status.dead_letters, &status.undeclared_queues)
        }
        Object::CacheTier(tier) => crate::kinds::cache::warning(&tier.status.as_ref()?.conflicts),
        Object::WorkerPool(pool) => pool.status.as_ref()?.warning.clone(),
        _ => None,
    }
}

pub(super) fn releases(child: &Object) -> Option<&ReleaseRecord> {
    match child {
        Object::AppService(child) => Some(&child.status.as_ref()?.record),
        Object::WorkerPool(child) => Some(&child.status.as_ref()?.record),
        _ => None,
    }
}

fn endpoint(child: &Object) -> Option<String> {
    match child {
        Object::AppService(child) => child.status.as_ref()?.endpoint.clone(),
        Object::BrokerTier(child) => child.status.as_ref()?.endpoint.clone(),
        Object::CacheTier(child) => child.status.as_ref()?.endpoint.clone(),
        Object::DatabaseTier(child) => child.status.as_ref()?.endpoint.clone(),
        _ => None,
    }
}
