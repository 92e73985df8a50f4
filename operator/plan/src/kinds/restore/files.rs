//! The Restore of a shared volume. One Job looks for the backup, a second one exchanges the files, and after
//! `confirmed` a third one deletes the old ones. A lost claim is created again only after the first.
//!
//! The volume records what has happened, so each Job can be repeated. A Job that finds files of another user changes
//! nothing and names that user, and the next one runs as it.

use jiff::Timestamp;
use k8s_openapi::api::batch::v1::Job;
use orlop_contract::{
    backup::Target,
    volume::{Outcome, Task, Work},
};
use orlop_crds::{
    Fix, Reason, RestoreStatus, RootCause, database_tier::Store, restore::RestorePhase,
};
use serde_json::json;

use super::{Next, readiness, status, validate::ValidatedRestore};
use crate::{
    Kind, ObjectName, Observed, Report, Writes, diagnosis,
    engine::soon,
    isolation::Pods,
    kinds::{
        database::{
            agent::{Agent, LABEL_CHARS_MAX},
            backup::{
                explain_zones, flows, restores,
                server::{self, Server},
            },
        },
        volume::ValidatedVolume,
    },
    names::at_most,
    program::job,
};

/// The backup that a Restore reads.
struct Source {
    volume: String,
    store: Store,
    target: Target,
}

impl Source {
    /// The claim of the store. `None` for a bucket.
    fn claim(&self) -> Option<ObjectName> {
        let name = Agent::Volume.server(&self.volume);
        let name = ObjectName::new(Kind::PersistentVolumeClaim, &name);
        self.store.s3.is_none().then_some(name)
    }
}

pub(super) fn to_read(restore: &ValidatedRestore, observed: &Observed) -> Vec<ObjectName> {
    let source = source(restore, observed).ok().flatten();
    let mut names = ObjectName::secrets(
        source
            .iter()
            .flat_map(|source| server::secrets(&source.store)),
    );
    let claims = source
        .map(|source| Agent::Volume.server(&source.volume))
        .into_iter()
        .chain([restore.subject.clone()]);
    names.extend(
        claims
            .filter(|_| is_open(restore))
            .map(|claim| ObjectName::new(Kind::PersistentVolumeClaim, &claim)),
    );
    names
}

const fn is_open(restore: &ValidatedRestore) -> bool {
    RestorePhase::is_open(restore.recorded.phase)
}

pub(super) fn plan(
    restore: &ValidatedRestore,
    recorded: Option<&RestoreStatus>,
    observed: &Observed,
    now: Timestamp,
) -> Report<RestoreStatus> {
    let name = job_name(restore);
    let source = source(restore, observed);
    let mut objects = Vec::new();
    let mut keep = Vec::new();
    let next = match name.as_ref().map(|name| (name, observed.job(name))) {
        None => Ok(restore.recorded.clone()),
        _ if restore.recorded.phase.is_none() && restore.from.old_data.is_some() => {
            Ok(match observed.claim(&restore.subject) {
                Some(_) => status(RestorePhase::Accepted, None),
                None => status(
                    RestorePhase::Refused,
                    Some("the claim with the replaced files does not exist".to_owned()),
                ),
            })
        }
        Some((name, None)) => source.as_ref().map_err(Clone::clone).and_then(|source| {
            objects.push(new_job(restore, name, source.as_ref(), observed)?.into());
            Ok(restore.recorded.clone())
        }),
        Some((_, Some(job))) if waits_as_root_in_vain(restore, job, observed) => {
            Ok(restore.recorded.clone())
        }
        // A Job whose pod was removed with its answer is deleted, and runs again.
        Some((_, Some(job))) => follow(
            restore,
            (job, source.iter().flatten().next()),
            observed,
            now,
        )
        .inspect(|_| keep.push(job::name(job)))
        .unwrap_or_else(|| Ok(restore.recorded.clone())),
    };
    let (mut status, readiness) = match next {
        Ok(status) if status.phase.is_none() => (
            status,
            restore
                .identity
                .cause(Reason::Progressing, "the target is searched in the store")
                .into(),
        ),
        Ok(status) => (
            status.clone(),
            readiness(restore, &status, !status.discarded),
        ),
        Err(cause) => (restore.recorded.clone(), cause.into()),
    };
    // The Job may still run, although its Backup was deleted.
    if let Ok(source) = source {
        let pods = Pods::of(Kind::Restore, &restore.identity.name);
        status.flows = source
            .iter()
            .flat_map(|source| flows::to_store(&pods, &source.store, &restore.identity.namespace))
            .collect();
    }
    Report {
        wake_at: name.map(|_| soon(now)),
        ..Report::new(
            status,
            readiness,
            Writes::new(objects, keep, recorded, observed),
        )
    }
}

/// Whether a Job for root has never started, and the spec no longer asks for root. The namespace may forbid that user,
/// so the Job is deleted and created again.
fn waits_as_root_in_vain(restore: &ValidatedRestore, job: &Job, observed: &Observed) -> bool {
    let user = || {
        let pod = job.spec.as_ref()?.template.spec.as_ref()?;
        pod.containers
            .first()?
            .security_context
            .as_ref()?
            .run_as_user
    };
    user() == Some(0)
        && !job::is_finished(job)
        && !job::has_started(job, observed)
        && ValidatedVolume::find(&restore.subject, &restore.settings, observed)
            .is_ok_and(|volume| volume.fixed_user != Some(0))
}

/// `None` if nothing is left to do.
fn job_name(restore: &ValidatedRestore) -> Option<String> {
    let RestoreStatus {
        phase,
        user,
        discarded,
        ..
    } = restore.recorded;
    let work = match phase {
        None => "search",
        Some(RestorePhase::Accepted) => "files",
        Some(RestorePhase::Succeeded) if restore.is_confirmed && !discarded => "discard",
        Some(_) => return None,
    };
    // A Restore that is created again must not read the answer for its predecessor.
    let identity = crate::names::hash(&format!("{}/{user:?}", restore.identity.uid));
    Some(at_most(
        &restore.identity.name,
        LABEL_CHARS_MAX,
        &format!("{work}-{identity}"),
    ))
}

/// `None` for an undo, and after the Restore has ended.
fn source(restore: &ValidatedRestore, observed: &Observed) -> Result<Option<Source>, RootCause> {
    let from = &restore.from;
    if !is_open(restore) || from.old_data.is_some() {
        return Ok(None);
    }
    let (target, backup) = restore.resolved_target(observed)?;
    let volume = from
        .volume
        .as_deref()
        .or(backup.map(|backup| backup.spec.subject()))
        .unwrap_or(&restore.subject);
    let present = || {
        Some(
            ValidatedVolume::find(volume, &restore.settings, observed)
                .ok()?
                .backup?
                .store,
        )
    };
    let store = from
        .store
        .clone()
        .or_else(|| backup?.status.as_ref()?.store.clone())
        .or_else(present);
    // A volume that was removed or renamed has left the claim of its store.
    let store = store.unwrap_or_default();
    Ok(Some(Source {
        volume: volume.to_owned(),
        store,
        // A backup that ends after the search may already contain the damage.
        target: restore
            .recorded
            .backup
            .clone()
            .map_or(target, Target::Backup),
    }))
}

fn new_job(
    restore: &ValidatedRestore,
    name: &str,
    source: Option<&Source>,
    observed: &Observed,
) -> Result<Job, RootCause> {
    let owner = &restore.identity;
    let volume = ValidatedVolume::find(&restore.subject, &restore.settings, observed);
    let volume = volume.map_err(|detail| owner.cause(Reason::DependencyMissing, detail))?;
    let server = source.map(|source| Server {
        agent: Agent::Volume,
        owner,
        name: name.to_owned(),
        store: &source.store,
        database: &source.volume,
    });
    if let Some(cause) = server.as_ref().and_then(|server| server.lack(observed)) {
        return Err(cause);
    }
    let lacks_claim = |source: &&Source| {
        let claim = source.claim();
        claim.is_some_and(|claim| observed.claim(&claim.name).is_none())
    };
    if let Some(Source { volume, .. }) = source.filter(lacks_claim) {
        return Err(restore.without_store(format!("no claim with backups of '{volume}' exists")));
    }
    let is_search = restore.recorded.phase.is_none();
    if let Some(cause) = wait_for_removed_volume(restore, &volume, source, observed) {
        return Err(cause);
    }
    let work = match (server.as_ref().zip(source), &restore.from.old_data) {
        (Some((server, source)), _) => {
            let work = if is_search {
                Work::Search
            } else {
                Work::Restore
            };
            work(Box::new(server.config(None)), source.target.clone())
        }
        (None, Some(earlier)) if is_open(restore) => Work::Undo(earlier.clone()),
        (None, _) => Work::Discard,
    };
    let task = Task {
        restore: owner.name.clone(),
        work,
        may_change_user: volume.fixed_user.or(restore.recorded.user).is_none(),
    };
    let mut template = volume.job_pod(owner, (restores::ROLE, &json!(task)), server.as_ref());
    if !is_search {
        volume.attach(&mut template, restore.recorded.user);
    }
    Ok(Job {
        metadata: owner.metadata(name.to_owned()),
        spec: Some(job::unlimited(template, restores::ATTEMPTS)),
        status: None,
    })
}

/// Why a Restore waits, if its `volume` or its source has left the spec. A rename and its Restore are often applied
/// together, and reach the operator in any order.
fn wait_for_removed_volume(
    restore: &ValidatedRestore,
    volume: &ValidatedVolume,
    source: Option<&Source>,
    observed: &Observed,
) -> Option<RootCause> {
    let (owner, name) = (&restore.identity, &volume.name);
    let is_search = restore.recorded.phase.is_none();
    let other = source.filter(|source| is_search && source.volume != *name);
    // Its store would not get the new files, or its name is about to be taken back.
    if is_open(restore) && volume.is_at_rest() || volume.is_removed && other.is_some() {
        let cause = owner.cause(
            Reason::DependencyMissing,
            format!("the volume '{name}' has left the spec"),
        );
        return Some(cause.with_fix(Fix::outside("add it to `volumes` again")));
    }
    let other = other.filter(|source| source.target == Target::Latest)?;
    let other = ValidatedVolume::find(&other.volume, &restore.settings, observed).ok();
    let ValidatedVolume { name, recorded, .. } =
        other.filter(ValidatedVolume::awaits_last_backup)?;
    Some(
        match recorded
            .protection_cause
            .filter(|cause| !cause.reason.is_transient())
        {
            None => owner.cause(
                Reason::Progressing,
                format!("the removed volume '{name}' is getting a backup of its present files"),
            ),
            Some(RootCause { detail, fix, .. }) => {
                let detail = format!(
                    "the removed volume '{name}' has no backup of its present files: {detail}"
                );
                let fix = format!(
                    "for an older backup, replace this Restore by one with `to.time`; otherwise {fix}"
                );
                owner
                    .cause(Reason::BackupFailed, detail)
                    .with_fix(Fix::outside(fix))
            }
        },
    )
}

/// `None` if the Job has ended without an answer.
fn follow(
    restore: &ValidatedRestore,
    (job, source): (&Job, Option<&Source>),
    observed: &Observed,
    now: Timestamp,
) -> Option<Next> {
    let (recorded, name) = (restore.recorded.clone(), job::name(job));
    let Some(result) = restores::outcome(job, observed) else {
        let cause =
            job::blocking_cause(job, observed, now).filter(|cause| !cause.reason.is_transient());
        return Some(cause.map_or(Ok(recorded), |cause| {
            Err(explain_zones(
                cause.at(&restore.identity.component, &name),
                &restore.subject,
                source.and_then(Source::claim),
                observed,
            ))
        }));
    };
    let outcome = match result {
        Ok(_) => Ok(serde_json::from_str(job::last_message(job, observed)?).ok()?),
        Err(failure) => Err(failure),
    };
    let ended = |phase, result: &str| Ok(status(phase, Some(diagnosis::quoted(result))));
    Some(match outcome {
        Ok(Outcome::NeedsUser(user)) => Ok(RestoreStatus {
            user: Some(user.into()),
            ..recorded
        }),
        Ok(Outcome::HasRun { has_old_data }) => Ok(RestoreStatus {
            discarded: !has_old_data,
            ..status(RestorePhase::Succeeded, Some(restores::HAS_RUN.to_owned()))
        }),
        Ok(Outcome::Done(result)) => match recorded.phase {
            None => Ok(RestoreStatus {
                backup: Some(result),
                ..status(RestorePhase::Accepted, None)
            }),
            Some(RestorePhase::Accepted) => ended(RestorePhase::Succeeded, &result),
            Some(_) => Ok(RestoreStatus {
                discarded: true,
                ..recorded
            }),
        },
        Ok(Outcome::Refused(cause)) if is_open(restore) => ended(RestorePhase::Refused, &cause),
        Err(failure) if is_open(restore) => ended(RestorePhase::Failed, &failure),
        Ok(Outcome::Refused(cause)) | Err(cause) => {
            let command = format!("kubectl delete job {}", name.name);
            let sentence = format!(
                "correct the cause, for example by `backup.runAsUser: 0`, and run `{command}`"
            );
            let cause = restore.identity.cause(
                Reason::RestoreFailed,
                format!("the replaced files cannot be deleted: {cause}"),
            );
            Err(cause.with_fix(Fix::run([command], sentence)))
        }
    })
}
