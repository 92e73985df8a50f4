//! Rules about what a status and `orlop why` tell users. Each claim must hold in the cluster.

use orlop_crds::{CommonStatus, RootCause};
use orlop_plan::{
    Kind, Object, ObjectName,
    explain::{Blamed, Explanation, Facts, Undo, Users},
    labels,
};

use super::{AppliedWrite, RuleResult, SERVICES, observed_ready};
use crate::{
    api_server::{ApiServer, Body, Resource},
    cluster::{Image, at, is_ready},
    operator::Pass,
};

/// The explanation of an object that is not ready holds right after its status was written.
pub(super) fn explanation_is_true(write: &AppliedWrite<'_>) -> RuleResult {
    let ObjectName { kind, name } = &write.pass.name;
    let stored = write.api.get(Resource::Of(*kind), name);
    let object = stored.and_then(|stored| stored.body.object());
    let Some((object, cause)) = object.and_then(|it| Some((it, it.status()?.cause()?))) else {
        return Ok(());
    };
    let bodies = || write.api.all().map(|stored| &stored.body);
    let facts = Facts {
        object,
        cause: Blamed {
            component: &cause.component,
            object: &cause.object,
            fix: &cause.fix,
            remedy: cause.remedy.as_deref(),
        },
        objects: bodies().filter_map(Body::object).collect(),
        pods: Some(bodies().filter_map(Body::pod).collect()),
        now: at(write.now),
    };
    let explanation = facts.explain();
    let Explanation {
        subject,
        fix,
        users,
        undo,
    } = &explanation;
    let claims = [
        is_effect(write.api, subject, users),
        is_way_back(write.api, object, subject, undo),
        fix.as_deref() != Some("wait") || !has_observed_failure(write.pass, cause),
    ];
    if claims == [true; 3] {
        return Ok(());
    }
    Err(format!(
        "the explanation of {name} is not true ({claims:?}): {cause}: {explanation:?}"
    ))
}

/// A condition of a service says that a revision is served only if the pass has observed a ready
/// pod of it, and that the Service selects it.
pub(super) fn served_revisions_answer(
    write: &AppliedWrite<'_>,
    status: &dyn CommonStatus,
) -> RuleResult {
    let ObjectName { kind, name } = &write.pass.name;
    let recorded = write.pass.main.body.object().and_then(Object::status);
    let recorded = recorded.map_or_default(CommonStatus::conditions);
    // A pass over a spec that is not valid keeps conditions.
    let new = status.conditions().iter();
    let new = new.filter(|it| *kind == Kind::AppService && !recorded.contains(it));
    let selected = write.pass.observed.children.iter().find_map(|it| match it {
        Object::Service(it) if it.metadata.name.as_ref() == Some(name) => {
            it.spec.as_ref()?.selector.as_ref()?.get(labels::REVISION)
        }
        _ => None,
    });
    for message in new.map(|condition| &condition.message) {
        let claim = [" is served", " is still served"].into_iter();
        let mut claim = claim.filter_map(|words| message.split_once(words)?.0.rsplit(' ').next());
        let is_true = |revision: &str| {
            selected.is_some_and(|it| it == revision) && observed_ready(write.pass, name, revision)
        };
        if !claim.all(is_true) {
            return Err(format!("{name} claims without a reason: {message}"));
        }
    }
    Ok(())
}

fn is_effect(api: &ApiServer, subject: &ObjectName, users: &Users) -> bool {
    let in_use = revisions_in_use(api, subject);
    match users {
        Users::Answered {
            revision, replicas, ..
        }
        | Users::Worked {
            revision, replicas, ..
        } => *replicas > 0 && in_use.iter().filter(|it| *it == revision).count() == *replicas,
        Users::NotAnswered | Users::NoService | Users::NotWorked | Users::NotRunning => {
            in_use.is_empty()
        }
        Users::DataService { ready, .. } => ready_pods(api, subject).count() == *ready,
        Users::Edge { ready } => {
            let pods = ready_pods(api, subject);
            let edge = pods.filter(|pod| pod.label(labels::NAME) == Some("edge"));
            edge.count() == *ready
        }
        Users::JobNotDone | Users::NotCreated { .. } | Users::NotApplied => {
            subject.kind == Kind::AppPlatform
        }
        Users::Unknown => false,
    }
}

fn is_way_back(api: &ApiServer, object: &Object, subject: &ObjectName, undo: &Undo) -> bool {
    let is_stored = |revision: &str| {
        let name = format!("{}-{revision}", subject.name);
        api.get(Resource::Of(Kind::ControllerRevision), &name)
            .is_some()
    };
    let stored = api.get(Resource::Of(subject.kind), &subject.name);
    let record = stored.and_then(|stored| stored.body.primary()?.release_record());
    let release = record.and_then(|record| record.release.as_ref());
    match undo {
        Undo::Abort {
            revision,
            is_in_use,
            ..
        } => {
            is_stored(revision)
                && release.is_some_and(|release| release.to != *revision)
                && *is_in_use == revisions_in_use(api, subject).contains(&revision.as_str())
        }
        Undo::Return { revision, .. } => is_stored(revision),
        Undo::Held { .. } => record.is_some_and(|record| record.hold.is_some()),
        Undo::EarlierManifest => object.metadata().generation > Some(1),
        Undo::Nothing => object.metadata().generation == Some(1),
    }
}

/// Whether the pass has observed a pod of the blamed Deployment whose image cannot run, or a failed
/// attempt of the blamed migration.
fn has_observed_failure(pass: &Pass, cause: &RootCause) -> bool {
    let mut children = pass.observed.children.iter();
    let blamed = children.find(|it| it.name().to_string() == cause.object);
    let Some(blamed) = blamed.filter(|_| pass.name.kind == Kind::AppService) else {
        return false;
    };
    let is_awaited = cause.detail.contains("waits for");
    let pods = pass.observed.pods.iter().filter(|pod| {
        let mut owners = pod.metadata.owner_references.iter().flatten();
        pod.metadata.deletion_timestamp.is_none()
            && owners.any(|it| Some(&it.uid) == blamed.metadata().uid.as_ref())
    });
    let mut states = pods.filter_map(|pod| pod.status.as_ref());
    states.any(|status| {
        let mut containers = status.container_statuses.iter().flatten();
        let Object::Job(job) = blamed else {
            return containers
                .any(|it| matches!(Image::of(&it.image), Image::CannotBePulled | Image::Crashes));
        };
        let has_ended = job.status.iter().flat_map(|it| &it.conditions).flatten();
        let has_ended = has_ended.into_iter().any(|it| it.type_ == "Complete");
        let ended = containers.find_map(|it| it.state.as_ref()?.terminated.as_ref());
        !is_awaited && !has_ended && ended.is_some_and(|it| it.exit_code == 1)
    })
}

/// The revision of each pod that gets requests through the subject's own Service, or takes jobs.
fn revisions_in_use<'a>(api: &'a ApiServer, subject: &'a ObjectName) -> Vec<&'a str> {
    let owner = api.get(Resource::Of(subject.kind), &subject.name);
    let service = api.get(SERVICES, &subject.name).filter(|service| {
        let is_left = service.body.owners().next().is_none()
            && service.body.label(labels::OWNER_NAME) == Some(&subject.name);
        is_left || owner.is_some_and(|owner| service.body.belongs_to(owner.body.uid()))
    });
    let selector = service.and_then(|service| service.body.selector());
    let object = owner.and_then(|owner| owner.body.object());
    let lacks_port =
        matches!(object, Some(Object::AppService(service)) if !service.spec.has_port());
    let is_reached = |pod: &&Body| {
        subject.kind != Kind::AppService
            || lacks_port
            || selector
                .is_some_and(|it| it.iter().all(|(key, value)| pod.label(key) == Some(value)))
    };
    let pods = ready_pods(api, subject).filter(is_reached);
    pods.filter_map(|pod| pod.label(labels::REVISION)).collect()
}

fn ready_pods<'a>(api: &'a ApiServer, owner: &'a ObjectName) -> impl Iterator<Item = &'a Body> {
    let pods = api.list(Resource::Pod).map(|stored| &stored.body);
    pods.filter(|pod| {
        pod.label(labels::OWNER_KIND) == Some(owner.kind.as_str())
            && pod.label(labels::OWNER_NAME) == Some(&owner.name)
            && pod.label(labels::JOB).is_none()
            && is_ready(pod)
    })
}
