//! How long an undo waits for the standby that has the old data.
//!
//! An undo runs on the node that has the old data, and keeps what it replaces there. If that node is a standby,
//! it first catches up with the primary. Otherwise a second undo would bring its outdated copy back.
//!
//! A broken node must not block the undo, because the restore may be what has broken it. An undo that stops
//! waiting loses nothing: the primary then sets its own data aside.
//!
//! A copy can take hours. So times and restarts count from its last progress, which the status records.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use orlop_crds::{
    Reason,
    database_tier::{CatchUp, RestoreRecord},
};

use super::status::View;
use crate::kube::pod_status;

/// A node that only restarts is back within this time.
const RESTART_TIME: SignedDuration = SignedDuration::from_mins(3);
/// Time for a standby to begin its copy, or to replay the log after it.
const FOLLOW_TIME: SignedDuration = SignedDuration::from_hours(1);
/// A node may be ready between its crashes, so their number shows that it is broken.
const RESTARTS_WHEN_BROKEN: i32 = 3;

/// The record of the wait after this pass. `None` if the node of the Restore has nothing to catch up with.
pub(super) fn progress(view: &View<'_>, restore: &RestoreRecord) -> Option<CatchUp> {
    let (pass, primary, standby) = (view.pass, view.last_primary(), restore.node);
    if standby == primary || (pass.is_ready(standby) && view.state.voters.contains(&standby)) {
        return None;
    }
    let (restarts, copy_percent) = (restarts(view, standby), view.copy_percent());
    Some(match &pass.postgres.recorded.catch_up {
        Some(last) if last.uid == restore.uid && copy_percent <= last.copy_percent => CatchUp {
            // A new pod counts from zero.
            restarts: restarts.min(last.restarts),
            ..last.clone()
        },
        _ => CatchUp {
            uid: restore.uid.clone(),
            progress_at: Time(view.now),
            copy_percent,
            restarts,
        },
    })
}

/// Whether the undo begins although the standby has not caught up.
pub(super) fn gives_up(view: &View<'_>, standby: u8, wait: &CatchUp) -> bool {
    let primary = view.last_primary();
    let waited = view.now.duration_since(wait.progress_at.0);
    let is_stalled = waited >= FOLLOW_TIME && view.copy_percent().is_none();
    // A standby is not ready during its whole copy, so only for the primary is that a failure.
    let is_broken = restarts(view, standby) - wait.restarts >= RESTARTS_WHEN_BROKEN
        || stays_unready(view, primary)
        || cannot_start(view, primary)
        || cannot_start(view, standby);
    is_stalled || (is_broken && waited >= RESTART_TIME)
}

/// The restarts of all containers of the primary and of this standby.
fn restarts(view: &View<'_>, standby: u8) -> i32 {
    let pods = [view.last_primary(), standby].map(|node| view.pass.pod(node));
    let containers = pods.into_iter().flatten().flat_map(pod_status::containers);
    containers.map(|container| container.restart_count).sum()
}

fn stays_unready(view: &View<'_>, node: u8) -> bool {
    unready_since(view, node).is_some_and(|time| view.now.duration_since(time) >= RESTART_TIME)
}

/// `None` for a node that is ready, or that no kubelet has tried to start.
fn unready_since(view: &View<'_>, node: u8) -> Option<Timestamp> {
    let pod = view
        .pass
        .pod(node)
        .filter(|pod| !pod_status::is_ready(pod))?;
    pod_status::readiness_changed_at(pod)
}

/// Whether the node lacks something for its start, such as an image or a machine.
fn cannot_start(view: &View<'_>, node: u8) -> bool {
    match view.failure(node).map(|cause| cause.reason) {
        // A probe also fails during each start and copy, and crashes are counted.
        None | Some(Reason::ProbeFailing | Reason::CrashLooping | Reason::OutOfMemory) => false,
        Some(reason) => {
            !reason.is_transient()
                && (unready_since(view, node).is_none() || stays_unready(view, node))
        }
    }
}
