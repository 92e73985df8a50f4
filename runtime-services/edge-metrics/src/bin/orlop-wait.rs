//! The first init container of a pod that NetworkPolicies isolate. It only waits.
//!
//! A policy names pods by their labels, and each node turns these into addresses. So the other nodes
//! allow the connections of a new pod some time after it has got its address. The edge's image has this
//! program because it is small, and most nodes have it already.

use std::{thread::sleep, time::Duration};

/// Network plugins need less than a second, and a few seconds on a busy node. The time has no signal
/// that a pod could wait for instead.
const WAIT: Duration = Duration::from_secs(5);

fn main() {
    sleep(WAIT);
}
