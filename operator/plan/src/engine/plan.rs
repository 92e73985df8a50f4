//! The result of one pass.

use jiff::Timestamp;
use orlop_crds::{CommonStatus, ConditionType, Fix, Reason};

use crate::{
    Action,
    kube::{Object, ObjectName},
};

/// The result of one pass. The writes are sent in order, and the first failure stops the rest. The
/// status is written in any case if it differs from the observed one.
#[derive(Clone, Debug, PartialEq)]
pub struct Plan<S> {
    pub writes: Vec<Write>,
    /// Commands for data services, sent in order after all writes, or after a write whose failure
    /// [allows them](Failure::allows_actions). The first failure stops the rest.
    pub actions: Vec<Action>,
    pub status: S,
    /// Time of the next pass if nothing changes before.
    pub wake_at: Option<Timestamp>,
    /// Events to publish once the status is written.
    pub notices: Vec<Notice>,
}

impl<S> Plan<S> {
    /// Changes nothing.
    pub(super) fn nothing(status: S) -> Self {
        Self {
            writes: Vec::new(),
            actions: Vec::new(),
            status,
            wake_at: None,
            notices: Vec::new(),
        }
    }
}

/// One write to the API server.
#[derive(Clone, Debug, PartialEq)]
pub enum Write {
    /// Server-side apply of an object that was not observed.
    ///
    /// Read the object first. It can exist although it was not observed: it has lost the label that
    /// the operator watches, or was created since. [`Adoption`](crate::Adoption) decides how to
    /// write over it.
    Create(Object),
    /// Forced server-side apply over the observed version. It fails if the object has changed
    /// since.
    Update {
        object: Object,
        resource_version: String,
    },
    /// Deletes the object with this UID if it has not changed since.
    Delete {
        name: ObjectName,
        uid: String,
        resource_version: String,
    },
}

impl Write {
    #[must_use]
    pub fn target(&self) -> ObjectName {
        match self {
            Self::Create(object) | Self::Update { object, .. } => object.name(),
            Self::Delete { name, .. } => name.clone(),
        }
    }
}

/// A failed write or command that the status reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The name belongs to an object of another owner.
    NameTaken { target: ObjectName, owner: String },
    /// The API server refused the write and would refuse it again. The message is its answer.
    Refused { target: ObjectName, message: String },
    /// The data service `target` refused a command and would refuse it again, such as a topic with a name that
    /// Kafka does not allow.
    CommandRefused {
        target: ObjectName,
        detail: String,
        fix: Fix,
    },
}

impl Failure {
    /// Whether the commands of the pass are still sent. A storage class may refuse a larger volume for
    /// ever, and the data service must still be repaired. So a kind with commands writes claims after
    /// all that its commands need.
    #[must_use]
    pub fn allows_actions(&self) -> bool {
        self.is_refused_claim()
    }

    /// The fix, if there is a better one than that of the reason.
    pub(super) fn fix(&self) -> Option<Fix> {
        if let Self::CommandRefused { fix, .. } = self {
            return Some(fix.clone());
        }
        let sentence = "correct the cause that the API server names; a claim can only grow, so take other \
                        changes back, or delete the claim if it is still Pending";
        self.is_refused_claim()
            .then(|| Fix::outside(sentence).with_field("storage"))
    }

    fn is_refused_claim(&self) -> bool {
        matches!(self, Self::Refused { target, .. } if target.kind == crate::Kind::PersistentVolumeClaim)
    }

    /// Reason, failed object and detail of the root cause.
    pub(super) fn parts(&self) -> (Reason, &ObjectName, String) {
        match self {
            Self::NameTaken { target, owner } => (
                Reason::NameTaken,
                target,
                format!("exists and belongs to {owner}"),
            ),
            Self::Refused { target, message } => (
                Reason::ApplyFailed,
                target,
                format!("the API server refuses it: {message}"),
            ),
            Self::CommandRefused { target, detail, .. } => {
                (Reason::ApplyFailed, target, detail.clone())
            }
        }
    }

    /// Event for a failure that the `recorded` status does not report yet. It replaces the events
    /// of the plan, whose state was not reached.
    pub fn notice<S: CommonStatus>(&self, recorded: Option<&S>, status: &S) -> Option<Notice> {
        let recorded = recorded.and_then(|status| status.condition(ConditionType::Ready));
        let ready = status.condition(ConditionType::Ready)?;
        let is_new = recorded.map(|ready| &ready.reason) != Some(&ready.reason);
        is_new.then(|| Notice {
            level: NoticeLevel::Warning,
            reason: self.parts().0,
            action: "Apply",
            message: ready.message.clone(),
        })
    }
}

/// An event of the reconciled object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    pub level: NoticeLevel,
    pub reason: Reason,
    /// The action in one word: `Release`, `Reconcile`.
    pub action: &'static str,
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoticeLevel {
    Normal,
    Warning,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Kind;

    #[test]
    fn only_a_refused_claim_lets_the_commands_of_its_pass_be_sent() {
        for &kind in Kind::ALL {
            let target = ObjectName::new(kind, "data");
            let refused = Failure::Refused {
                target: target.clone(),
                message: "forbidden".to_owned(),
            };
            let taken = Failure::NameTaken {
                target,
                owner: "another owner".to_owned(),
            };
            assert_eq!(
                refused.allows_actions(),
                kind == Kind::PersistentVolumeClaim,
                "{kind}"
            );
            assert!(!taken.allows_actions(), "{kind}");
        }
    }
}
