//! Deletion of objects that are no longer needed, in two passes.
//!
//! A replaced leader may have an old spec beside newer objects and find a new object unnecessary.
//! So the first pass only records the deletion in the owner's status. That write names the owner's
//! resource version, at which a replaced leader fails. The next pass deletes the recorded objects,
//! identified by UID. A recorded object is always deleted before its name is used again.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use orlop_crds::PruneRecord;

use super::{Observed, Write};
use crate::kube::{Kind, Object, ObjectName};

/// Objects to delete.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Pruning {
    /// Deletions for the status.
    pub(super) record: Vec<PruneRecord>,
    /// Deletions that are already recorded.
    pub(super) deletions: Vec<Write>,
    /// Names of recorded objects that still exist. Nothing is applied to them.
    pub(super) busy: BTreeSet<ObjectName>,
}

/// Most recorded deletions. The schema of the status has the same limit. Further objects follow
/// later.
const RECORDED_MAX: usize = 64;

pub(super) fn prune(
    recorded: &[PruneRecord],
    keep: &BTreeSet<ObjectName>,
    observed: &Observed,
) -> Pruning {
    let mut pruning = Pruning::default();
    for object in &observed.children {
        let name = object.name();
        let Some(uid) = object.metadata().uid.clone() else {
            continue;
        };
        let is_recorded = recorded.iter().any(|record| record.uid == uid);
        let is_terminating = object.metadata().deletion_timestamp.is_some();
        if is_recorded {
            pruning.busy.insert(name.clone());
            if !is_terminating {
                pruning.deletions.push(deletion(object));
            }
        }
        let has_data = name.kind == Kind::PersistentVolumeClaim;
        let is_unneeded = !keep.contains(&name) && !is_terminating && !has_data;
        if (is_recorded || is_unneeded) && pruning.record.len() < RECORDED_MAX {
            pruning.record.push(PruneRecord {
                kind: name.kind.as_str().to_owned(),
                name: name.name,
                uid,
            });
        }
    }
    pruning
        .record
        .sort_by(|a, b| (&a.kind, &a.name).cmp(&(&b.kind, &b.name)));
    pruning
}

fn deletion(object: &Object) -> Write {
    let ObjectMeta {
        uid,
        resource_version,
        ..
    } = object.metadata().clone();
    Write::Delete {
        name: object.name(),
        uid: uid.unwrap_or_default(),
        resource_version: resource_version.unwrap_or_default(),
    }
}
