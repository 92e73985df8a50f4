//! The part of a pass that is the same for every kind.

mod admission;
mod adoption;
mod cluster;
pub(crate) mod condition;
pub(crate) mod diff;
mod entropy;
mod fence;
mod fit;
mod observed;
mod plan;
mod prune;
mod reconcile;
pub(crate) mod remedy;
mod report;
pub(crate) mod rules;
mod surroundings;
pub(crate) mod validation;

pub use admission::admitted_changes;
pub use adoption::{Adoption, adds_owner_reference};
pub use cluster::{Cluster, Extent, Network, Nodes};
pub use condition::ConditionUpdate;
pub use diff::Writes;
pub use entropy::Entropy;
pub use observed::{Certificate, Needs, Observed, PodEvent, ProbeKill, Refusal};
pub use plan::{Failure, Notice, NoticeLevel, Plan, Write};
pub use reconcile::{Reconcile, Reconciler};
pub(crate) use report::{DEADLINE, is_unwatched, next_while_starting, present_reason, soon};
pub use report::{Readiness, Report};
pub use rules::BrokenRule;
pub use surroundings::{Neighbour, Surroundings, application_of};
pub use validation::Invalid;
