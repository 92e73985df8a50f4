//! Notices that a data service has lost all its volumes.
//!
//! Kubernetes gives a pod whose claim was deleted a new, empty one. A single node then starts without
//! its data and is ready, and the engine cannot know that it ever had any. So the status records a time
//! at which the claims with the data existed. If every claim is newer than that, the data is gone.
//!
//! The operator does not watch claims. A new claim needs a new pod, so they are read only while a pod is
//! newer than the recorded time.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{api::core::v1::PersistentVolumeClaim, apimachinery::pkg::apis::meta::v1::Time};
use orlop_crds::{Reason, tier::VolumeHistory};

use super::{Volumes, volumes::has_source};
use crate::{Notice, NoticeLevel, Observed, Report};

/// Time for which the `Ready` condition mentions a loss. It is long enough to be seen after some days off.
pub(crate) const MENTIONED_FOR: SignedDuration = SignedDuration::from_hours(7 * 24);

/// Whether a claim may have been replaced since the recorded time.
pub(super) fn needs_claims(history: Option<&VolumeHistory>, observed: &Observed) -> bool {
    history.is_some_and(|history| newest_node(observed) > Some(history.in_use_at.0))
}

/// Adds a loss to the report, and returns the history for its status.
pub(super) fn report<S>(
    report: &mut Report<S>,
    volumes: &Volumes,
    observed: &Observed,
    now: Timestamp,
) -> Option<VolumeHistory> {
    let recorded = volumes.history();
    let claims: Vec<_> = volumes.of_nodes(observed).collect();
    let known_loss = recorded.and_then(|history| Some(history.lost_at.as_ref()?.0));
    let loss = recorded.and_then(|history| replaced_at(&claims, history.in_use_at.0));
    let lost_at = loss.or(known_loss);
    if let Some(time) = lost_at.filter(|time| now.duration_since(*time) < MENTIONED_FOR) {
        let message = format!("all volumes were lost, and empty ones replaced them at {time}");
        let remark = format!("; {message}");
        report.readiness = (report.readiness.take()).map(|state| state.with_remark(&remark));
        report
            .notices
            .extend((lost_at != known_loss).then_some(Notice {
                level: NoticeLevel::Warning,
                reason: Reason::DataConflict,
                action: "Reconcile",
                message,
            }));
    }
    let readiness = report.readiness.as_ref();
    let is_ready = readiness.is_some_and(|state| state.reason() == Reason::Available);
    // A claim can be newer than its pod, if the pod was created while the old claim still existed.
    let with_claims = |pod| {
        claims
            .into_iter()
            .filter_map(created)
            .fold(pod, Timestamp::max)
    };
    let in_use = newest_node(observed).filter(|_| is_ready).map(with_claims);
    let before = recorded.map(|history| history.in_use_at.0);
    Some(VolumeHistory {
        in_use_at: Time(in_use.max(before)?),
        lost_at: lost_at.map(Time),
    })
}

/// Time of the first claim, if all were created empty after `in_use_at`.
fn replaced_at(claims: &[&PersistentVolumeClaim], in_use_at: Timestamp) -> Option<Timestamp> {
    let oldest = claims.iter().copied().filter_map(created).min();
    oldest.filter(|_| claims.iter().all(|claim| was_empty_after(claim, in_use_at)))
}

/// Whether the claim was created without data after this time, and so has nothing from before it.
pub(crate) fn was_empty_after(claim: &PersistentVolumeClaim, time: Timestamp) -> bool {
    created(claim) > Some(time) && !has_source(claim)
}

fn created(claim: &PersistentVolumeClaim) -> Option<Timestamp> {
    Some(claim.metadata.creation_timestamp.as_ref()?.0)
}

/// Time at which the newest pod of a StatefulSet was created.
fn newest_node(observed: &Observed) -> Option<Timestamp> {
    observed
        .stateful_pods()
        .filter_map(|pod| Some(pod.metadata.creation_timestamp.as_ref()?.0))
        .max()
}

#[cfg(test)]
mod tests {
    use orlop_crds::Quantity;
    use serde_json::{Value, json};

    use super::*;
    use crate::{Readiness, Writes};

    fn at(hour: i64) -> Time {
        Time(Timestamp::UNIX_EPOCH + SignedDuration::from_hours(hour))
    }

    fn history(in_use_at: i64, lost_at: Option<i64>) -> VolumeHistory {
        VolumeHistory {
            in_use_at: at(in_use_at),
            lost_at: lost_at.map(at),
        }
    }

    fn claim(hour: i64) -> Value {
        json!({"metadata": {"creationTimestamp": at(hour)}})
    }

    /// One pass of a ready data service at the hour of its pod. Returns the history, whether `Ready`
    /// mentions a loss, and the number of events.
    fn pass(
        recorded: Option<VolumeHistory>,
        pod: i64,
        claims: &[Value],
    ) -> (VolumeHistory, bool, usize) {
        let metadata = json!({"creationTimestamp": at(pod), "labels": {(crate::kube::labels::POD_NAME): "db-0"}});
        let mut observed = Observed {
            pods: serde_json::from_value(json!([{"metadata": metadata}])).unwrap(),
            ..Observed::default()
        };
        if needs_claims(recorded.as_ref(), &observed) {
            observed.claims = serde_json::from_value(json!(claims)).unwrap();
        }
        let volumes = Volumes::new(None, &Quantity::new("1Gi"), None, None).with_history(recorded);
        let ready = Readiness::available("ready");
        let mut planned = Report::new((), ready.clone(), Writes::default());
        let history = report(&mut planned, &volumes, &observed, at(pod).0).unwrap();
        (
            history,
            planned.readiness != Some(ready),
            planned.notices.len(),
        )
    }

    #[test]
    fn a_loss_gets_one_event_and_is_mentioned_for_a_week() {
        assert_eq!(pass(None, 1, &[claim(1)]), (history(1, None), false, 0));
        let lost = history(6, Some(6));
        assert_eq!(
            pass(Some(history(1, None)), 5, &[claim(6)]),
            (lost.clone(), true, 1)
        );
        assert_eq!(
            pass(Some(lost.clone()), 9, &[claim(6)]),
            (history(9, Some(6)), true, 0)
        );
        assert_eq!(
            pass(Some(lost), 200, &[claim(6)]),
            (history(200, Some(6)), false, 0)
        );
    }

    #[test]
    fn nothing_is_lost_while_one_claim_remains_or_has_a_source() {
        let mut restored = claim(5);
        restored["spec"] = json!({"dataSourceRef": {"kind": "VolumeSnapshot", "name": "noon"}});
        let mut rebound = claim(5);
        rebound["spec"] = json!({"volumeName": "retained"});
        for claims in [
            vec![claim(1), claim(5)],
            vec![restored],
            vec![rebound],
            Vec::new(),
        ] {
            assert_eq!(
                pass(Some(history(1, None)), 5, &claims),
                (history(5, None), false, 0)
            );
        }
    }
}
