//! A pod that stays `Terminating`, because only the kubelet of its dead machine could confirm its end.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use orlop_crds::{Fix, Reason};

use super::Cause;

/// Time after the end of the grace period. A kubelet that runs kills the pod then, and needs seconds to
/// unmount its volumes.
const OVERDUE_AFTER: SignedDuration = SignedDuration::from_mins(1);

pub(crate) fn on_lost_machine(pod: &Pod, now: Timestamp) -> Option<Cause> {
    // The time of a deletion is the end of the grace period.
    let due = pod.metadata.deletion_timestamp.as_ref()?.0;
    let machine = pod.spec.as_ref()?.node_name.as_deref()?;
    let detail = format!(
        "a pod stays Terminating, because the Node '{machine}' does not confirm that it has ended"
    );
    // This is no remedy for a program. On a machine that still runs, the pod would then run twice.
    let fix = Fix::outside(format!(
        "start that machine again; or make sure that it is switched off, and run `kubectl taint node \
         {machine} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`"
    ));
    (now.duration_since(due) >= OVERDUE_AFTER)
        .then(|| Cause::new(Reason::Unreachable, detail).with_fix(fix))
}
