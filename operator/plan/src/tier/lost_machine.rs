//! Pods of a tier that wait for a machine that has died.
//!
//! Kubernetes evicts the pods of a silent machine, but only its kubelet can confirm that they have ended.
//! Until then a StatefulSet creates no successor, because two pods could write to one volume. Unless the
//! cloud removes the Node, the pod stays `Terminating` forever. To each engine it looks like a node that
//! is about to start, or like one that a restore still waits for. So this one place corrects the cause.
//!
//! See "Non-graceful node shutdown" in the documentation of Kubernetes.

use jiff::Timestamp;
use orlop_crds::{Reason, RootCause};

use super::Tier;
use crate::{
    Kind, ObjectName, Observed, Readiness, Report,
    diagnosis::on_lost_machine,
    kube::{labels::POD_NAME, metadata},
};

/// Replaces a cause that would let the user wait, or search the log of a pod that does not run.
pub(super) fn explain<S>(report: &mut Report<S>, tier: &Tier, observed: &Observed, now: Timestamp) {
    let reason = report.readiness.as_ref().map(Readiness::reason);
    let is_vague = |reason| (Reason::Unreachable..Reason::Available).contains(&reason);
    if reason.is_none_or(is_vague)
        && let Some(cause) = cause(tier, observed, now)
    {
        report.readiness = Some(cause.into());
    }
}

fn cause(tier: &Tier, observed: &Observed, now: Timestamp) -> Option<RootCause> {
    let overdue = observed.pods.iter().filter_map(|pod| {
        let (set, _) = metadata::label(&pod.metadata, POD_NAME)?.rsplit_once('-')?;
        Some((set, on_lost_machine(pod, now)?))
    });
    let (set, cause) = overdue.min()?;
    Some(cause.at(&tier.component, &ObjectName::new(Kind::StatefulSet, set)))
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
    use orlop_crds::tier::DeletionPolicy;
    use serde_json::json;

    use super::*;
    use crate::Writes;

    /// The cause at noon of a tier with this reason, whose pod has this label and should have ended at `due`.
    fn explained(reason: Reason, label: &str, due: &str) -> RootCause {
        let metadata = ObjectMeta {
            name: Some("db".to_owned()),
            ..ObjectMeta::default()
        };
        let tier = Tier::new("DatabaseTier", &metadata, DeletionPolicy::Keep).unwrap();
        let pod = json!({
            "metadata": {"labels": {label: "db-pg1-0"}, "deletionTimestamp": format!("2026-01-01T{due}Z")},
            "spec": {"nodeName": "machine-2", "containers": []},
        });
        let observed = Observed {
            pods: vec![serde_json::from_value(pod).unwrap()],
            ..Observed::default()
        };
        let readiness = Readiness::from(tier.cause(reason, "detail"));
        let mut report = Report::new((), readiness, Writes::default());
        let noon = "2026-01-01T12:00:00Z".parse().unwrap();
        explain(&mut report, &tier, &observed, noon);
        report.readiness.unwrap().into_cause().unwrap()
    }

    #[test]
    fn a_pod_that_does_not_end_replaces_the_advice_to_wait() {
        for reason in [Reason::Starting, Reason::Degraded, Reason::Restoring] {
            let cause = explained(reason, POD_NAME, "11:59:00");
            assert_eq!(cause.reason, Reason::Unreachable);
            assert_eq!(cause.object, "StatefulSet/db-pg1");
            assert!(cause.fix.contains("taint node machine-2 "), "{cause}");
        }
    }

    #[test]
    fn a_worse_cause_a_pod_that_may_still_end_and_a_pod_of_a_deployment_change_nothing() {
        for (reason, label, due) in [
            (Reason::DataConflict, POD_NAME, "11:00:00"),
            (Reason::Starting, POD_NAME, "11:59:01"),
            (Reason::Starting, "pod-template-hash", "11:00:00"),
        ] {
            assert_eq!(explained(reason, label, due).reason, reason);
        }
    }
}
