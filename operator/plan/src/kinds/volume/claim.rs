//! The claim of a shared volume, and its loss.
//!
//! With a new, empty claim, the programs would start and serve without their files. So a claim that has had a volume
//! is created again only for a Restore, or when a user gives the files up. Until then, a user can also create it
//! from a snapshot or for a retained volume.

use jiff::Timestamp;
use k8s_openapi::{
    api::core::v1::PersistentVolumeClaim,
    apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time},
};
use orlop_crds::{
    Fix, Quantity, Reason, Restore, RootCause,
    app_platform::{SharedVolume, VolumeStatus},
    restore::RestorePhase,
};

use super::ValidatedVolume;
use crate::{
    Invalid, Kind, ObjectName, Observed,
    kinds::database::{agent::Agent, backup::restores},
    kube::metadata::{annotation, is_of_other_application},
    program::volumes,
    tier::{MENTIONED_FOR, has_source, is_waiting, may_have_data},
};

/// The node for which a provisioner creates the volume of a claim. The scheduler sets it on a claim without it, and
/// the provisioner removes it if that node is gone.
const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";

/// Annotation of the application that gives up the files. It has the UID of the lost claim, so that it does not
/// apply to a later loss.
pub(super) fn replacement_annotation(declared: &SharedVolume) -> String {
    format!("volumes.orlop.dev/replace-{}", declared.name)
}

impl ValidatedVolume {
    /// The claim to write, or why the files are lost or about to be.
    pub(crate) fn claim(
        &self,
        metadata: ObjectMeta,
        observed: &Observed,
    ) -> Result<PersistentVolumeClaim, RootCause> {
        let live = observed.claim(&self.name);
        let is_restored = self.accepted_restore(observed).is_some();
        match (live, &self.recorded.uid) {
            (Some(live), Some(_)) if live.metadata.deletion_timestamp.is_some() => {
                return Err(self.deleted(live));
            }
            (None, Some(uid)) if !is_restored && self.given_up.as_ref() != Some(uid) => {
                return Err(self.lost(uid));
            }
            _ => (),
        }
        // A new volume is created on the node of a claim that is mounted with it. Left to the scheduler, its first pod
        // would choose the zone, without regard to the other pods.
        let node = |claim: &PersistentVolumeClaim| {
            annotation(&claim.metadata, SELECTED_NODE).map(str::to_owned)
        };
        let of_other_claim = || {
            self.mounted_with(observed)
                .iter()
                .find_map(|other| node(observed.claim(other)?))
        };
        let mut claim = volumes::claim(&self.declared.claim, metadata);
        claim.metadata.annotations = live
            .map_or_else(of_other_claim, node)
            .map(|node| [(SELECTED_NODE.to_owned(), node)].into());
        Ok(claim)
    }

    /// A field that Kubernetes would refuse for the claim with the files.
    pub(crate) fn refusal(&self, observed: &Observed) -> Option<Invalid> {
        let live = observed
            .claim(&self.name)
            .filter(|claim| may_have_data(claim))?;
        let (declared, spec) = (&self.declared.claim, live.spec.as_ref()?);
        let refused = |field, rule: String| {
            let message = format!(
                "{rule}, as in the claim '{}': for another value, restore a backup into a new volume",
                self.name
            );
            Some(Invalid::in_spec(
                &format!("volumes[{}].{field}", self.declared.name),
                &message,
            ))
        };
        let (modes, class) = (
            spec.access_modes.as_deref()?,
            spec.storage_class_name.as_ref(),
        );
        if !modes
            .iter()
            .eq(declared.access_modes().iter().map(|mode| mode.as_str()))
        {
            return refused("accessModes", format!("must be [{}]", modes.join(", ")));
        }
        if let Some((class, _)) = class
            .zip(declared.storage_class_name.as_ref())
            .filter(|(live, declared)| live != declared)
        {
            return refused("storageClassName", format!("must be '{class}'"));
        }
        // A request that the storage has not fulfilled can be taken back.
        let sizes = [
            &spec.resources.as_ref()?.requests,
            &live.status.as_ref()?.capacity,
        ];
        let sizes = sizes
            .into_iter()
            .filter_map(|amounts| Some(Quantity::new(&amounts.as_ref()?.get("storage")?.0)));
        let least = sizes
            .min_by_key(Quantity::units)
            .filter(|least| declared.size.units() < least.units())?;
        refused("size", format!("must be at least {least}"))
    }

    /// The claims that a pod may mount together with the files, the most important first:
    ///
    /// 1. those that its programs declare, which could not start in another zone;
    /// 2. the store from which it is restored, its own store, and that of its earlier name;
    /// 3. those that its programs have until now, from which a user may copy the files.
    pub(super) fn mounted_with(&self, observed: &Observed) -> Vec<String> {
        let own = self
            .backup
            .iter()
            .filter(|backup| backup.store.s3.is_none())
            .map(|_| &self.name);
        let others = self
            .open_restores(observed)
            .filter_map(|restore| restore.spec.from.as_ref()?.volume.as_ref());
        let stores = others
            .chain(own)
            .chain(&self.removed)
            .map(|volume| Agent::Volume.server(volume));
        let mut claims: Vec<_> = self.beside.iter().cloned().chain(stores).collect();
        for live in &observed.children {
            let program = live.name().name;
            if self.programs.contains(&program) {
                let present = volumes::claim_names(live.declared_volumes(), &program);
                claims.extend(present.map(|claim| claim.name));
            }
        }
        claims
    }

    fn open_restores<'a>(&self, observed: &'a Observed) -> impl Iterator<Item = &'a Restore> {
        self.restores(observed)
            .filter(|restore| RestorePhase::is_open(restores::phase(restore)))
    }

    fn accepted_restore<'a>(&self, observed: &'a Observed) -> Option<&'a Restore> {
        self.restores(observed)
            .find(|restore| restores::phase(restore) == Some(RestorePhase::Accepted))
    }

    /// The Restore without which programs would find the volume empty. One that has failed counts as long as none
    /// has succeeded. A volume that `is_unused` waits for any Restore, except a failed one that is newer than its
    /// claim. A volume in use waits only for those that were created for its lost claim.
    pub(crate) fn awaited<'a>(
        &self,
        is_unused: bool,
        observed: &'a Observed,
    ) -> Option<&'a Restore> {
        if is_unused {
            return self.awaited_since(None, observed);
        }
        self.awaited_since(Some(&self.awaits_restore_since(observed)?), observed)
    }

    fn awaited_since<'a>(
        &self,
        since: Option<&Time>,
        observed: &'a Observed,
    ) -> Option<&'a Restore> {
        let counts = |restore: &&Restore| restore.metadata.creation_timestamp.as_ref() >= since;
        // A claim that is older than a failed Restore has the files from before, for example if its application is
        // applied again.
        let claim = observed.claim(&self.name);
        let claimed_at = claim.and_then(|claim| claim.metadata.creation_timestamp.as_ref());
        let is_outdated = |restore: &Restore| {
            since.is_none()
                && claimed_at.is_some()
                && claimed_at < restore.metadata.creation_timestamp.as_ref()
        };
        let counted = || self.restores(observed).filter(counts);
        let is_restored =
            counted().any(|restore| restores::phase(restore) == Some(RestorePhase::Succeeded));
        self.open_restores(observed)
            .find(counts)
            .or(counted().find(|restore| !is_restored && !is_outdated(restore)))
    }

    /// The status remembers this, because a Restore that has failed does not show whether the claim was created for it.
    fn awaits_restore_since(&self, observed: &Observed) -> Option<Time> {
        self.recorded.awaits_restore_since.clone().or_else(|| {
            let claim = &observed.claim(&self.name)?.metadata.creation_timestamp;
            let restore = &self.accepted_restore(observed)?.metadata.creation_timestamp;
            restore.clone().filter(|_| restore <= claim)
        })
    }

    /// The status without the fields of backups.
    pub(crate) fn status(&self, observed: &Observed) -> VolumeStatus {
        let VolumeStatus {
            name, uid, lost_at, ..
        } = self.recorded.clone();
        // The claim of a deleted application is about to end, and that is no loss of this one.
        let is_own = |claim: &&PersistentVolumeClaim| {
            claim.metadata.deletion_timestamp.is_none()
                && !is_of_other_application(&claim.metadata, &self.owner.uid)
        };
        let bound = observed
            .claim(&self.name)
            .filter(is_own)
            .filter(|claim| !is_waiting(claim));
        let emptied =
            bound.filter(|claim| uid.is_some() && claim.metadata.uid != uid && !has_source(claim));
        VolumeStatus {
            name,
            lost_at: emptied
                .and_then(|claim| claim.metadata.creation_timestamp.clone())
                .or(lost_at),
            awaits_restore_since: self
                .awaits_restore_since(observed)
                .filter(|since| self.awaited_since(Some(since), observed).is_some()),
            uid: bound.and_then(|claim| claim.metadata.uid.clone()).or(uid),
            ..VolumeStatus::default()
        }
    }

    /// For the message of a ready application.
    pub(crate) fn remark(&self, status: &VolumeStatus, now: Timestamp) -> String {
        let name = &self.declared.name;
        let lost_at = status
            .lost_at
            .as_ref()
            .filter(|time| now.duration_since(time.0) < MENTIONED_FOR);
        let loss = lost_at.map(|time| {
            format!(
                "; the volume '{name}' was lost, and a new one replaced it at {}",
                time.0
            )
        });
        let one_node = self
            .declared
            .claim
            .is_exclusive()
            .then(|| format!("; all pods with the volume '{name}' run on one node"));
        loss.into_iter().chain(one_node).collect()
    }

    pub(super) fn deleted(&self, live: &PersistentVolumeClaim) -> RootCause {
        let volume = live
            .spec
            .as_ref()
            .and_then(|spec| spec.volume_name.as_deref())
            .unwrap_or_default();
        let backup = self
            .backup
            .as_ref()
            .map(|_| format!("run `orlop volume backup {}`, or ", self.name));
        let fix = Fix::outside(format!(
            "to keep the files, {}give the PersistentVolume '{volume}' the reclaim policy Retain; then delete the pods that mount it",
            backup.unwrap_or_default()
        ));
        self.cause(
            "is being deleted: no new pod can start, and the files end with the last one",
            fix,
        )
    }

    pub(super) fn lost(&self, uid: &str) -> RootCause {
        let restore = self
            .backup
            .as_ref()
            .map(|_| format!("orlop volume restore {} --yes", self.name));
        let give_up = format!(
            "kubectl annotate appplatform {} {}={uid} --overwrite",
            self.owner.name,
            replacement_annotation(&self.declared)
        );
        let first = restore.as_ref().map_or_else(
            || "create the claim again, from a snapshot or for its retained volume".to_owned(),
            |command| format!("run `{command}` for the last backup"),
        );
        let sentence = format!("{first}; or run `{give_up}` for an empty volume");
        self.cause(
            "was deleted with its files",
            Fix::run(restore.into_iter().chain([give_up]), sentence),
        )
    }

    fn cause(&self, detail: &str, fix: Fix) -> RootCause {
        let claim = ObjectName::new(Kind::PersistentVolumeClaim, &self.name);
        RootCause::new(Reason::DataConflict, &self.declared.name, &claim, detail).with_fix(fix)
    }
}
