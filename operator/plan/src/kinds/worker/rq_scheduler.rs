//! Replaces one worker of RQ if delayed jobs are due and no worker moves them into their queue.
//!
//! Only the worker with the lock of RQ's scheduler moves them. A worker asks for that lock when it starts, and then
//! only every 10 to 17 minutes. So the lock stays free for that long after its holder has stopped: in each release,
//! and also if the pool shrinks or a node is drained. A new worker takes it at once.
//!
//! The Deployment gets one replica less until one of its pods has ended. It does not matter which one, because none
//! has the lock. A pod that was created since the lock was missed has had its chance. So only one worker is replaced,
//! also in a pool whose command runs no scheduler.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;

use super::source::Polled;
use crate::{
    Observed,
    kube::pod_status::has_ended,
    program::revision::pods_of,
    protocols::job_queues::JobQueuesReading,
    release::{self, Decision},
};

/// A worker announces itself shortly before it takes the lock. This also covers a difference between the clocks of
/// the operator and the API server.
const MISSED_AFTER: SignedDuration = SignedDuration::from_secs(10);

/// `None` until the scheduler has been missing for longer than a worker needs to start it.
pub(super) fn missing_since(reading: &JobQueuesReading, now: Timestamp) -> Option<Timestamp> {
    let since = reading.without_scheduler_since?;
    (now.duration_since(since) >= MISSED_AFTER).then_some(since)
}

/// Waits while a long job runs, because Kubernetes chooses the pod that stops.
pub(super) fn replace_worker(
    decision: &mut Decision,
    polled: Option<Polled<'_>>,
    observed: &Observed,
    now: Timestamp,
) {
    if let Some(Polled {
        job_queues: Some(reading),
        failure: None,
        ..
    }) = polled
        && !reading.has_long_job
        && let Some(since) = missing_since(reading, now)
        && let Some(active) = release::active(&decision.record)
        && let Some(size) = decision.run.get_mut(&active).filter(|size| **size > 0)
    {
        let earlier = pods_of(observed, &active).filter(|pod| has_run_since(pod, since, now));
        if i32::try_from(earlier.count()).unwrap_or(i32::MAX) >= *size {
            *size -= 1;
        }
    }
}

/// A pod that is being deleted counts until its time to stop has ended. On a lost node it exists for much longer.
fn has_run_since(pod: &Pod, since: Timestamp, now: Timestamp) -> bool {
    let (created, deleted) = (
        &pod.metadata.creation_timestamp,
        &pod.metadata.deletion_timestamp,
    );
    created.as_ref().is_some_and(|time| time.0 <= since)
        && deleted.as_ref().is_none_or(|deadline| deadline.0 > now)
        && !has_ended(pod)
}
