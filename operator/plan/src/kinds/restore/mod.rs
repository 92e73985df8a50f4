//! Restore: checks that a target can be reached, and reports how the database gets there.
//!
//! The Restore itself stops nothing. It asks a backup server for the way to its target, and records
//! the answer. Only then the DatabaseTier sees it as accepted, and executes it. A Restore of a shared
//! volume stops nothing at all, so it does the work itself, in `files`.

mod files;
mod origin;
mod validate;

use jiff::Timestamp;
use orlop_contract::backup::{Answer, Recovery, StoreProblem, Target};
use orlop_crds::{
    CommonStatus as _, Fix, Reason, Restore, RestoreStatus, RootCause,
    database_tier::RestoreStep,
    restore::{RestorePhase, RestoreRoute},
};

use self::{origin::Origin, validate::ValidatedRestore};
use crate::{
    Invalid, Kind, Needs, Object, ObjectName, Observed, Readiness, Reconcile, Report, Settings,
    Sources, Writes, diagnosis,
    engine::{remedy, soon},
    kinds::{
        database::{agent::Agent, backup::server, keys::Keys},
        volume,
    },
};

impl Reconcile for Restore {
    type Valid = ValidatedRestore;

    const FIELD_MANAGER: &'static str = "orlop-restore";
    const CHILDREN: &'static [Kind] = &[Kind::Deployment, Kind::Job, Kind::Secret, Kind::Service];

    fn validate(&self, settings: &Settings) -> Result<ValidatedRestore, Invalid> {
        validate::validate(self, settings)
    }

    fn references(restore: &ValidatedRestore) -> Vec<ObjectName> {
        let subjects = [&restore.subject]
            .into_iter()
            .chain(&restore.from.database)
            .chain(&restore.from.volume);
        let mut names: Vec<_> = subjects
            .map(|subject| volume::declaring_object(subject))
            .collect();
        if let Target::Backup(name) = &restore.target {
            names.push(ObjectName::new(Kind::Backup, name));
        }
        names
    }

    fn target(&self) -> Option<ObjectName> {
        Some(volume::declaring_object(self.spec.subject()))
    }

    fn unwatched(restore: &ValidatedRestore, observed: &Observed) -> Vec<ObjectName> {
        if restore.is_volume {
            return files::to_read(restore, observed);
        }
        let origin = searched(restore, observed);
        let of_store = origin
            .iter()
            .flat_map(|origin| server::secrets(&origin.store).chain([origin.keys()]));
        ObjectName::secrets(of_store.chain([restore.own_server()]))
    }

    fn needs(restore: &ValidatedRestore, observed: &Observed) -> Needs {
        let Some(origin) = searched(restore, observed) else {
            return Needs::default();
        };
        let (name, domain) = (restore.own_server(), &restore.settings.cluster_domain);
        let services = std::slice::from_ref(&name);
        let hosts = Keys::missing_certificate(&restore.identity, &name, services, domain, observed);
        Needs {
            certificate: hosts.filter(|_| origin.has_own_server),
            sources: Sources {
                agents: origin.source(observed),
                ..Sources::default()
            },
            pods_with_claims: false,
        }
    }

    fn field(&self, setting: &str, _: &RootCause) -> Option<String> {
        remedy::within("spec", &["to"], setting)
    }

    fn plan(
        restore: &ValidatedRestore,
        recorded: Option<&RestoreStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<RestoreStatus> {
        if restore.is_volume {
            return files::plan(restore, recorded, observed, now);
        }
        let next = match (restore.recorded.phase, &restore.from.old_data) {
            (None, None) => search(restore, observed, now),
            (None, Some(name)) => find_old_data(restore, name, observed),
            (Some(RestorePhase::Accepted), _) => follow(restore, observed),
            (Some(_), _) => Ok(restore.recorded.clone()),
        };
        let (mut status, readiness) = match next {
            Ok(status) => {
                let readiness = readiness(restore, &status, has_old_data(restore, observed));
                (status, readiness)
            }
            Err(cause) => (restore.recorded.clone(), cause.into()),
        };
        let origin = searched(restore, observed);
        let objects = origin.map_or_else(Vec::new, |origin| origin.objects(observed));
        // The server stays as it is until the Job has ended.
        let is_open = RestorePhase::is_open(status.phase);
        status.flows = match Origin::of(restore, observed) {
            _ if !is_open || restore.from.old_data.is_some() => Vec::new(),
            Ok(origin) => origin.flows(),
            // The Job may still run, although its Backup was deleted.
            Err(_) => restore.recorded.flows.clone(),
        };
        let keep = observed
            .children
            .iter()
            .filter(|_| is_open)
            .map(Object::name);
        let writes = Writes::new(objects, keep, recorded, observed);
        Report {
            wake_at: is_open.then(|| soon(now)),
            ..Report::new(status, readiness, writes)
        }
    }
}

/// The store in which the way to the target is still searched.
fn searched<'a>(restore: &'a ValidatedRestore, observed: &'a Observed) -> Option<Origin<'a>> {
    let is_searching = restore.recorded.phase.is_none() && restore.from.old_data.is_none();
    Origin::of(restore, observed).ok().filter(|_| is_searching)
}

/// The next status, or why the recorded one stays.
type Next = Result<RestoreStatus, RootCause>;

fn status(phase: RestorePhase, result: Option<String>) -> RestoreStatus {
    RestoreStatus {
        phase: Some(phase),
        result,
        ..RestoreStatus::default()
    }
}

fn search(restore: &ValidatedRestore, observed: &Observed, now: Timestamp) -> Next {
    let origin = Origin::of(restore, observed)?;
    let server = origin.server();
    if let Some(cause) = server
        .absence(observed, now)
        .filter(|_| origin.has_own_server)
    {
        return Err(cause);
    }
    let reading = observed
        .snapshots
        .agents
        .as_ref()
        .and_then(|it| it.recent(now));
    match reading.and_then(|reading| reading.store.as_ref()?.problem.as_ref()) {
        Some(problem) if problem.is_unreadable() => return Err(server.problem(problem)),
        // Such a server finds the target, but gives no files to the Job, which would fail after the nodes have stopped.
        Some(problem @ StoreProblem::OtherTier(_)) if server.agent == Agent::Postgres => {
            let fix = "delete this Restore, and create one that names the bucket and its path in `from.store`";
            return Err(server.problem(problem).with_fix(Fix::outside(fix)));
        }
        _ => (),
    }
    let waiting = |reason, message: &str| Err(server.cause(reason, message.to_owned()));
    match reading.and_then(|reading| reading.answer.clone()) {
        None => waiting(
            Reason::DependencyNotReady,
            "the backup server does not answer yet",
        ),
        Some(Answer::Searching) => {
            waiting(Reason::Progressing, "the target is searched in the store")
        }
        Some(Answer::Failed(cause)) => {
            let message = format!("the store cannot be read: {}", diagnosis::quoted(&cause));
            waiting(Reason::BackupFailed, &message)
        }
        Some(Answer::Unreachable(cause)) => Ok(status(RestorePhase::Refused, Some(cause))),
        Some(Answer::HasRun(at)) => {
            let result = format!("a Restore of this name has run at {at:.0}");
            Ok(status(RestorePhase::Succeeded, Some(result)))
        }
        Some(Answer::Found(Recovery {
            shards: Some(shards),
            ..
        })) if !origin.may_have_shards() => {
            let result =
                format!("the backup has {shards} shards, so the database needs `mongodb.shards`");
            Ok(status(RestorePhase::Refused, Some(result)))
        }
        Some(Answer::Found(recovery)) => Ok(RestoreStatus {
            route: Some(RestoreRoute {
                server: server.name,
                secret_name: origin.keys(),
                recovery,
                store: (server.agent == Agent::MongoDb).then(|| origin.store.clone()),
                database: (server.agent == Agent::MongoDb).then(|| server.database.to_owned()),
            }),
            ..status(RestorePhase::Accepted, None)
        }),
    }
}

fn find_old_data(restore: &ValidatedRestore, name: &str, observed: &Observed) -> Next {
    let database = restore.destination(observed)?.0.status.as_ref();
    let mut old_data = database.iter().flat_map(|status| &status.old_data);
    // The second is what this Restore has replaced, if it has run before.
    if old_data.any(|data| data.restore == name || data.restore == restore.identity.name) {
        return Ok(status(RestorePhase::Accepted, None));
    }
    // A database that was applied together with this Restore has yet to read the records of its kept volumes.
    if database.is_none_or(|status| status.effective.is_none()) {
        let detail = "the database has not reported its old data yet";
        return Err(restore.identity.cause(Reason::DependencyNotReady, detail));
    }
    let result = format!("the database has no data from before the Restore '{name}'");
    Ok(status(RestorePhase::Refused, Some(result)))
}

/// Reads the progress from the DatabaseTier.
fn follow(restore: &ValidatedRestore, observed: &Observed) -> Next {
    let database = restore.destination(observed)?.0.status.as_ref();
    let record = database.and_then(|status| status.restore.as_ref());
    let record = record.filter(|record| record.uid == restore.identity.uid);
    let Some(record) = record.filter(|record| record.step == RestoreStep::Ended) else {
        let cause = record.and(database).and_then(|status| status.cause());
        return cause.map_or_else(|| Ok(restore.recorded.clone()), |it| Err(it.clone()));
    };
    let (phase, result) = match &record.failure {
        Some(failure) => (RestorePhase::Failed, Some(failure.clone())),
        None => (RestorePhase::Succeeded, record.result.clone()),
    };
    Ok(RestoreStatus {
        route: restore.recorded.route.clone(),
        ..status(phase, result)
    })
}

/// Whether the database has data that this Restore has replaced. A new database had none.
fn has_old_data(restore: &ValidatedRestore, observed: &Observed) -> bool {
    let database = observed.database(&restore.subject);
    let status = database.and_then(|database| database.status.as_ref());
    let mut old_data = status.iter().flat_map(|status| &status.old_data);
    old_data.any(|data| data.restore == restore.identity.name)
}

fn readiness(restore: &ValidatedRestore, status: &RestoreStatus, has_old_data: bool) -> Readiness {
    let result = status.result.as_deref().unwrap_or("the data is restored");
    let (reason, detail) = match status.phase {
        Some(RestorePhase::Succeeded) if restore.is_confirmed || !has_old_data => {
            return Readiness::available(result);
        }
        Some(RestorePhase::Succeeded) => {
            let remark = "; replaced data stays on the volume until `confirmed` is true";
            return Readiness::available(result).with_remark(remark);
        }
        Some(RestorePhase::Refused) => (Reason::RestoreRefused, result),
        Some(RestorePhase::Failed) => (Reason::RestoreFailed, result),
        Some(RestorePhase::Accepted) | None => (Reason::Restoring, "the target can be reached"),
    };
    restore.identity.cause(reason, detail).into()
}
