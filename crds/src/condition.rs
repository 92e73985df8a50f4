//! Condition types of all kinds.

use std::fmt;

/// Type of a condition. `Ready` is the summary. `Reconciling` and `Stalled` follow kstatus.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ConditionType {
    /// Everything that is declared runs and answers. Otherwise the message names the root cause.
    Ready,
    /// Orlop is changing the state to the declared one.
    Reconciling,
    /// Waiting does not help, or a deadline has passed. The spec, a quota, a Secret, an image or
    /// something else outside of Orlop must change.
    Stalled,
    /// The declared revision is active.
    Released,
    /// The number of replicas follows the load. Only with `scale`. Kubernetes uses the same name.
    ScalingActive,
    /// A restore can reach the present state of the database. Only with `backup`.
    DataProtected,
    /// The NetworkPolicies are written, and the cluster enforces them. Only where Orlop writes some.
    Isolated,
}

impl ConditionType {
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Ready => "Ready",
            Self::Reconciling => "Reconciling",
            Self::Stalled => "Stalled",
            Self::Released => "Released",
            Self::ScalingActive => "ScalingActive",
            Self::DataProtected => "DataProtected",
            Self::Isolated => "Isolated",
        }
    }
}

impl fmt::Display for ConditionType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
