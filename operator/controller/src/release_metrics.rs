//! Durations of releases, from two successive records of an object's status.

use jiff::Timestamp;
use orlop_crds::release::{ReleasePhase, ReleaseRecord, ReleaseStatus};

use crate::{
    kinds::Primary,
    metrics::{Metrics, OutcomeLabels, ReleaseLabel},
};

const SERVED: &str = "served";
const HELD: &str = "held";
const SUPERSEDED: &str = "superseded";
/// Values of the label `outcome`.
pub(crate) const OUTCOMES: [&str; 3] = [SERVED, HELD, SUPERSEDED];

/// Records the switch and the release that end with the status `after`.
pub(crate) fn record_releases<K: Primary>(
    metrics: &Metrics,
    before: Option<&K::Status>,
    after: &K::Status,
    now: Timestamp,
) {
    let Some((before, after)) = before.and_then(K::releases).zip(K::releases(after)) else {
        return;
    };
    let kind = K::KIND.as_str();
    if let Some(seconds) = switch(before, after, now) {
        let label = ReleaseLabel { kind };
        metrics.switch_time.get_or_create(&label).observe(seconds);
    }
    if let Some((outcome, seconds)) = release(before, after, now) {
        let labels = OutcomeLabels { kind, outcome };
        metrics.release_time.get_or_create(&labels).observe(seconds);
    }
}

/// Seconds from the decision to switch until all requests, or all jobs, go to the new revision.
fn switch(before: &ReleaseRecord, after: &ReleaseRecord, now: Timestamp) -> Option<f64> {
    let (before, after) = (before.release.as_ref()?, after.release.as_ref()?);
    let is_switched = |release: &ReleaseStatus| {
        matches!(
            release.phase,
            ReleasePhase::Draining | ReleasePhase::Keeping
        )
    };
    let is_complete = before.to == after.to && !is_switched(before) && is_switched(after);
    let decided = after.decided.as_ref()?.0;
    is_complete.then(|| seconds(decided, now))
}

/// Outcome and seconds of a release that is over.
fn release(
    before: &ReleaseRecord,
    after: &ReleaseRecord,
    now: Timestamp,
) -> Option<(&'static str, f64)> {
    let release = before.release.as_ref()?;
    if after.release.as_ref().is_some_and(|it| it.to == release.to) {
        return None;
    }
    let is_held = after.hold.as_ref().map(|hold| &hold.revision) == Some(&release.to);
    let outcome = if is_held && before.hold != after.hold {
        HELD
    } else if after.active_revision.as_ref() == Some(&release.to) {
        SERVED
    } else {
        SUPERSEDED
    };
    let begun = release.begun.as_ref();
    let begun = begun.map_or(release.since.0, |begun| begun.0);
    Some((outcome, seconds(begun, now)))
}

/// Zero if the clock was set back.
fn seconds(since: Timestamp, now: Timestamp) -> f64 {
    now.duration_since(since).as_secs_f64().max(0.0)
}

#[cfg(test)]
mod tests {
    use orlop_crds::release::{Hold, HoldReason};
    use prometheus_client::{encoding::text, registry::Registry};
    use serde_json::json;

    use super::*;

    fn record(active: &str, release: Option<(&str, &str)>) -> ReleaseRecord {
        let release = release.map(|(phase, to)| {
            json!({
                "phase": phase, "from": "old", "to": to, "fromReplicas": 1,
                "since": "2026-01-01T00:00:00Z",
                "begun": "2026-01-01T00:00:00.000000Z",
                "decided": "2026-01-01T00:00:07.500000Z",
            })
        });
        serde_json::from_value(json!({"activeRevision": active, "release": release})).unwrap()
    }

    fn now() -> Timestamp {
        "2026-01-01T00:00:08Z".parse().unwrap()
    }

    #[test]
    fn a_switch_lasts_from_its_decision_to_its_confirmation() {
        let before = record("new", Some(("Verifying", "new")));
        let after = record("new", Some(("Draining", "new")));
        assert_eq!(switch(&before, &after, now()), Some(0.5));
        assert_eq!(release(&before, &after, now()), None);
        let kept = record("new", Some(("Keeping", "new")));
        assert_eq!(switch(&after, &kept, now()), None);
        assert_eq!(release(&after, &kept, now()), None);
    }

    #[test]
    fn releases_are_counted_from_zero() {
        let mut registry = Registry::default();
        Metrics::new().register(&mut registry);
        let mut lines = String::new();
        text::encode(&mut lines, &registry).unwrap();
        let held = r#"orlop_release_duration_seconds_count{kind="WorkerPool",outcome="held"} 0"#;
        assert!(lines.contains(held), "{lines}");
        assert!(!lines.contains("CacheTier"), "{lines}");
    }

    #[test]
    fn a_release_ends_once_with_one_outcome() {
        let end = |before: &ReleaseRecord, after: &ReleaseRecord| {
            assert_eq!(switch(before, after, now()), None);
            release(before, after, now())
        };
        let running = record("old", Some(("Starting", "new")));
        assert_eq!(end(&running, &running), None);
        let kept = record("new", Some(("Keeping", "new")));
        assert_eq!(end(&kept, &record("new", None)), Some(("served", 8.0)));
        let superseded = record("old", Some(("Starting", "third")));
        assert_eq!(end(&running, &superseded), Some(("superseded", 8.0)));
        let mut held = record("old", None);
        held.hold = Some(Hold {
            revision: "new".to_owned(),
            instead: "old".to_owned(),
            reason: HoldReason::Aborted,
            message: "aborted".to_owned(),
            since: k8s_openapi::apimachinery::pkg::apis::meta::v1::Time(Timestamp::UNIX_EPOCH),
            origin: None,
        });
        assert_eq!(end(&running, &held), Some(("held", 8.0)));
        assert_eq!(end(&held, &held), None);
    }
}
