//! Texts for users: what a release waits for, and what comes next.

use jiff::{SignedDuration, Timestamp};
use orlop_crds::{
    Fix, Reason, RootCause,
    fix::RELEASE,
    release::{Hold, ReleasePhase, ReleaseRecord, ReleaseStatus, Shortage},
};

use super::{Gate, ReleasePolicy, Traffic, observation, state::round_up_to_second};
use crate::{Notice, NoticeLevel, Observed, diagnosis::Cause, quota};

/// What a namespace with NetworkPolicies needs, as a clause.
pub(crate) const NETWORK_POLICY: &str = "a NetworkPolicy must admit connections from the pods \
    `app.kubernetes.io/name=orlop-operator` in the namespace of the operator";

/// The record with `waitsFor` and `next`.
pub(crate) fn with_messages(record: ReleaseRecord, policy: &ReleasePolicy) -> ReleaseRecord {
    let release = record.release.map(|release| {
        // A rollback has no deadline.
        let deadline = record.hold.is_none().then(|| deadline(&release, policy));
        let (deadline, shortage) = (deadline.unwrap_or_default(), record.shortage.as_ref());
        let (waits_for, next) = waits_for_and_next(&release, shortage, policy, &deadline);
        ReleaseStatus {
            waits_for: Some(waits_for),
            next: Some(next),
            ..release
        }
    });
    ReleaseRecord { release, ..record }
}

/// Warning if the active revision got its requests without a connection from the operator.
#[must_use]
pub fn unverified(record: &ReleaseRecord) -> Option<String> {
    let revision = record.unverified_revision.as_ref();
    let revision = revision.filter(|it| record.active_revision.as_ref() == Some(it))?;
    Some(format!(
        "the operator could not connect to revision {revision}, so only its endpoints were verified; {NETWORK_POLICY}"
    ))
}

/// Why a quota keeps the release from starting pods, if one does. If other pods are stopping, the
/// quota becomes free without a user's action, so the reason is `Starting`.
pub(crate) fn missing_quota(record: &ReleaseRecord, observed: &Observed) -> Option<Cause> {
    let shortage = record.shortage.as_ref()?;
    Some(if observation::are_pods_stopping(record, observed) {
        Cause::new(
            Reason::Starting,
            format!("{shortage}, until the pods that are stopping have ended"),
        )
    } else {
        Cause::new(Reason::QuotaExceeded, shortage.to_string())
            .with_fix(quota::lowering(&shortage.resource))
    })
}

/// The cause, unless it asks users to wait for a release that is paused.
pub(crate) fn unless_paused(cause: RootCause, record: &ReleaseRecord) -> RootCause {
    let release = record.release.as_ref();
    let is_paused = release.is_some_and(|release| release.paused_since.is_some());
    let is_progress = matches!(
        cause.reason,
        Reason::Migrating | Reason::Starting | Reason::Progressing
    );
    if !is_paused || !is_progress {
        return cause;
    }
    RootCause {
        detail: "its release is paused".to_owned(),
        ..cause
    }
    .with_fix(Fix::run(
        [format!("{RELEASE} resume")],
        "run `orlop release resume`",
    ))
}

/// Message of the event for a new phase.
pub(crate) fn transition(release: &ReleaseStatus, traffic: Traffic) -> String {
    let (from, to) = (&release.from, &release.to);
    let jobs = matches!(traffic, Traffic::Jobs(_));
    match release.phase {
        ReleasePhase::Migrating => format!("running the migration of revision {to}"),
        ReleasePhase::Starting => format!("starting revision {to}"),
        ReleasePhase::Checking => format!("checking revision {to}"),
        ReleasePhase::Gated => format!("revision {to} waits to be promoted"),
        ReleasePhase::Scaling => format!("starting all replicas of revision {to}"),
        ReleasePhase::Switching if jobs => {
            format!("revision {to} takes the jobs, revision {from} takes no new ones")
        }
        ReleasePhase::Switching => {
            format!("switching requests from revision {from} to revision {to}")
        }
        ReleasePhase::Verifying => format!("verifying that revision {to} answers"),
        ReleasePhase::Draining if jobs => format!("revision {from} finishes its jobs"),
        ReleasePhase::Draining => {
            format!("revision {to} serves, revision {from} finishes its open requests")
        }
        ReleasePhase::Keeping => format!("revision {from} stays ready for a rollback"),
    }
}

fn waits_for_and_next(
    release: &ReleaseStatus,
    shortage: Option<&Shortage>,
    policy: &ReleasePolicy,
    deadline: &str,
) -> (String, String) {
    let to = &release.to;
    let (waits_for, next) = match shortage {
        Some(shortage) => (
            format!("free quota for revision {to}: {shortage}"),
            format!("revision {to} starts{deadline}"),
        ),
        None => (waits_for(release, policy), next(release, policy, deadline)),
    };
    match &release.paused_since {
        Some(since) => (
            format!("a user to resume it, paused since {}", since.0),
            format!("the release waits for {waits_for}"),
        ),
        None => (waits_for, next),
    }
}

/// Completes the sentence "The release waits for".
fn waits_for(release: &ReleaseStatus, policy: &ReleasePolicy) -> String {
    let (from, to) = (&release.from, &release.to);
    let at = |after: SignedDuration| add(release.since.0, after);
    let jobs = matches!(policy.traffic, Traffic::Jobs(_));
    match release.phase {
        ReleasePhase::Migrating => format!("the migration of revision {to} to succeed"),
        ReleasePhase::Starting if policy.stops_old_first => format!(
            "revision {from} to stop, because only one may run, and for the replicas of revision {to} to be ready"
        ),
        ReleasePhase::Starting => format!("the replicas of revision {to} to be ready"),
        ReleasePhase::Checking => "the checks before the switch to pass".to_owned(),
        ReleasePhase::Gated => match policy.gate {
            Gate::After(after) => format!("{}, or a user to promote revision {to}", at(after)),
            Gate::Open | Gate::Manual => format!("a user to promote revision {to}"),
        },
        ReleasePhase::Scaling => format!("all replicas of revision {to} to be ready"),
        ReleasePhase::Switching if jobs => format!("revision {from} to take no new jobs"),
        ReleasePhase::Switching => format!("the Service to select revision {to}"),
        ReleasePhase::Verifying => {
            format!("the Service to lead only to revision {to}, and revision {to} to answer")
        }
        ReleasePhase::Draining if jobs => format!("the last job of revision {from}"),
        ReleasePhase::Draining => format!(
            "{}, while revision {from} finishes its open requests",
            drained_at(release, policy)
        ),
        ReleasePhase::Keeping => format!(
            "{}, while revision {from} stays ready for a rollback",
            at(policy.keep_old)
        ),
    }
}

fn next(release: &ReleaseStatus, policy: &ReleasePolicy, deadline: &str) -> String {
    let (from, to) = (&release.from, &release.to);
    let jobs = matches!(policy.traffic, Traffic::Jobs(_));
    match release.phase {
        ReleasePhase::Migrating => format!("revision {to} starts"),
        ReleasePhase::Starting | ReleasePhase::Checking => {
            format!("the next phase{deadline}")
        }
        ReleasePhase::Gated if policy.stops_old_first => {
            format!("revision {from} stops, and then revision {to} starts")
        }
        ReleasePhase::Gated if policy.start == super::Start::AfterGate => {
            format!("revision {to} starts")
        }
        ReleasePhase::Gated => format!("the switch to revision {to}"),
        ReleasePhase::Scaling => {
            format!("the switch to revision {to}{deadline}")
        }
        ReleasePhase::Switching if jobs => format!("revision {from} finishes its jobs"),
        ReleasePhase::Switching => format!("a test that revision {to} answers"),
        ReleasePhase::Verifying => format!("revision {from} finishes its open requests{deadline}"),
        ReleasePhase::Draining if jobs => format!(
            "the end of the release, at the latest at {}",
            add(release.since.0, policy.drain)
        ),
        ReleasePhase::Draining if !policy.keep_old.is_zero() => {
            format!("revision {from} stays ready for a rollback")
        }
        ReleasePhase::Draining | ReleasePhase::Keeping => {
            format!("revision {from} is stopped, and the release ends")
        }
    }
}

fn deadline(release: &ReleaseStatus, policy: &ReleasePolicy) -> String {
    let at = add(release.since.0, policy.deadline);
    format!(
        "; revision {} is held back if this takes until {at}",
        release.to
    )
}

fn drained_at(release: &ReleaseStatus, policy: &ReleasePolicy) -> Timestamp {
    let switched = release.switched.as_ref().map(|time| time.0);
    round_up_to_second(add(switched.unwrap_or(release.since.0), policy.drain))
}

fn add(since: Timestamp, time: SignedDuration) -> Timestamp {
    since.checked_add(time).unwrap_or(Timestamp::MAX)
}

/// Why the declared revision is not released.
pub(crate) fn held(hold: &Hold) -> String {
    let Hold {
        revision,
        instead,
        reason: _,
        message,
        since: _,
        origin,
    } = hold;
    let failed = origin.as_ref().and_then(|origin| origin.failed.as_ref());
    let message = match failed {
        Some(failed) => {
            format!("{message}, and revision {failed} with the changed values has failed")
        }
        None => message.clone(),
    };
    format!("revision {revision} is held back, because {message}; revision {instead} replaces it")
}

/// Event for a new phase of a release.
pub(crate) fn release_step(
    before: Option<&ReleaseRecord>,
    after: &ReleaseRecord,
    traffic: Traffic,
) -> Option<Notice> {
    let phase = |record: &ReleaseRecord| Some(record.release.as_ref()?.phase);
    let release = after.release.as_ref()?;
    let is_new = before.and_then(phase) != Some(release.phase);
    is_new.then(|| Notice {
        level: NoticeLevel::Normal,
        reason: Reason::Progressing,
        action: "Release",
        message: transition(release, traffic),
    })
}
