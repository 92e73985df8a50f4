//! How long an undo waits for the standby that has the old data.
//!
//! An undo runs on the node that has the old data, and keeps what it replaces there. So a standby first catches
//! up with the primary, also one that was removed. Otherwise a second undo would bring its outdated copy back.
//!
//! A broken node must not block the undo, because the restore may be what has broken it. An undo that stops
//! waiting loses nothing: the primary then sets its own data aside.

use jiff::{SignedDuration, Timestamp};
use orlop_crds::{Reason, Restore};

use super::status::View;
use crate::kube::pod_status;

/// A node that only restarts is back within this time.
const RESTART_TIME: SignedDuration = SignedDuration::from_mins(3);
/// After this time, an undo only waits for a copy that still runs.
const WAIT_MAX: SignedDuration = SignedDuration::from_hours(1);
/// A container with fewer restarts gets another attempt.
const RESTARTS_MAX: i32 = 3;

/// Whether the standby has caught up, or cannot be expected to.
pub(super) fn has_ended(view: &View<'_>, undo: &Restore, standby: u8) -> bool {
    if view.pass.is_ready(standby) && view.state.voters.contains(&standby) {
        return true;
    }
    let created = undo.metadata.creation_timestamp.as_ref();
    let waited = created.map_or(SignedDuration::ZERO, |time| view.now.duration_since(time.0));
    // The node that sends a copy reports it.
    let is_copying = view.states().any(|state| state.copy_percent.is_some());
    if waited >= WAIT_MAX && !is_copying {
        return true;
    }
    // A standby is not ready during its whole copy, so only for the primary is that a failure.
    let primary = view.last_primary();
    waited >= RESTART_TIME
        && (stays_unready(view, primary) || cannot_run(view, primary) || cannot_run(view, standby))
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

/// Whether the node crashes again and again, or lacks something for its start, such as an image or a machine.
fn cannot_run(view: &View<'_>, node: u8) -> bool {
    let mut containers = view
        .pass
        .pod(node)
        .into_iter()
        .flat_map(pod_status::containers);
    match view.failure(node).map(|cause| cause.reason) {
        // A probe also fails during each start and copy.
        None | Some(Reason::ProbeFailing) => false,
        // The node may be ready between its crashes, so their number decides.
        Some(Reason::CrashLooping | Reason::OutOfMemory) => {
            containers.any(|container| container.restart_count >= RESTARTS_MAX)
        }
        Some(reason) => {
            !reason.is_transient()
                && (unready_since(view, node).is_none() || stays_unready(view, node))
        }
    }
}
