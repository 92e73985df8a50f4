//! Shared volumes that the status has, and the spec has not.
//!
//! The status forgets such a volume if its claim exists, because that claim stays and is found again. It remembers a
//! lost one. Otherwise an entry that is removed and added again, for example by a reverted commit, would get an empty
//! claim without a word.
//!
//! A renamed volume is created beside the store of its old name, so that it can be restored from there. So the status
//! also remembers a removed volume until the new claims exist.

use orlop_crds::{AppPlatform, app_platform::VolumeStatus};

use crate::Observed;

/// Most lost volumes that an application remembers. The status has the newest first.
const REMEMBERED_MAX: usize = 16;

#[derive(Clone, Debug)]
pub(crate) struct RemovedVolume {
    pub(crate) claim: String,
    name: String,
    uid: Option<String>,
}

impl RemovedVolume {
    pub(crate) fn all(application: &AppPlatform, application_name: &str) -> Vec<Self> {
        let declared = &application.spec.volumes;
        let recorded = application.status.iter().flat_map(|status| &status.volumes);
        recorded
            .filter(|old| declared.iter().all(|volume| volume.name != old.name))
            .take(REMEMBERED_MAX)
            .map(|old| Self {
                claim: format!("{application_name}.{}", old.name),
                name: old.name.clone(),
                uid: old.uid.clone(),
            })
            .collect()
    }

    /// `None` unless its files are lost, or it `may_be_renamed` to a volume that has no claim yet.
    pub(crate) fn status(&self, may_be_renamed: bool, observed: &Observed) -> Option<VolumeStatus> {
        let claim = observed.claim(&self.claim);
        let is_gone = claim.is_none_or(|claim| claim.metadata.deletion_timestamp.is_some());
        ((is_gone || may_be_renamed) && self.uid.is_some()).then(|| VolumeStatus {
            name: self.name.clone(),
            uid: self.uid.clone(),
            ..VolumeStatus::default()
        })
    }
}
