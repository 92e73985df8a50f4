//! Volumes of a pod, and the PersistentVolumeClaims that Orlop creates.

pub(crate) mod exclusive;
pub(crate) mod shared;

use std::collections::BTreeMap;

use k8s_openapi::{
    api::core::v1::{
        ConfigMapVolumeSource, EmptyDirVolumeSource, KeyToPath, PersistentVolumeClaim,
        PersistentVolumeClaimSpec, PersistentVolumeClaimVolumeSource, PodSecurityContext,
        SecretVolumeSource, Volume, VolumeMount, VolumeResourceRequirements,
    },
    apimachinery::pkg::{api::resource::Quantity, apis::meta::v1::ObjectMeta},
};
use orlop_crds::{
    pod::{self as spec, Claim, FileSource, FurtherContainer, Mount, PodExtensions, Scratch},
    tier::DeletionPolicy,
};

use serde_json::{Map, Value};

pub(crate) use self::exclusive::{Conflict, ExclusiveClaims, Mounter};
use super::configuration::Copies;
use crate::{Kind, ObjectName, kube::pods};

/// Group of the files on persistent volumes. It does not depend on the image, because another image
/// may use the same volume later.
const FILE_GROUP: i64 = 65_532;

/// Mode of executable files. They belong to root, so all users need the permission.
const EXECUTABLE: i32 = 0o555;

pub(super) fn volumes<'a>(
    declared: &'a [spec::Volume],
    owner: &'a str,
    copies: &'a Copies,
) -> impl Iterator<Item = Volume> + 'a {
    let items = |source: &FileSource| {
        let key = source.key.as_ref()?;
        Some(vec![KeyToPath {
            key: key.clone(),
            path: key.clone(),
            mode: None,
        }])
    };
    let own = declared.iter().filter(|volume| volume.shared.is_none());
    let own = own.map(move |volume| Volume {
        name: volume_name(&volume.name),
        config_map: volume.config_map.as_ref().map(|of| ConfigMapVolumeSource {
            name: copies.name_of(Kind::ConfigMap, &of.name),
            items: items(of),
            default_mode: of.executable.then_some(EXECUTABLE),
            ..ConfigMapVolumeSource::default()
        }),
        secret: volume.secret.as_ref().map(|of| SecretVolumeSource {
            secret_name: Some(copies.name_of(Kind::Secret, &of.name)),
            items: items(of),
            default_mode: of.executable.then_some(EXECUTABLE),
            ..SecretVolumeSource::default()
        }),
        empty_dir: volume.scratch.as_ref().map(empty_dir),
        persistent_volume_claim: volume.claim_name(owner).map(|claim_name| {
            PersistentVolumeClaimVolumeSource {
                claim_name,
                read_only: None,
            }
        }),
        ..Volume::default()
    });
    own.chain(shared::volumes(declared))
}

fn empty_dir(scratch: &Scratch) -> EmptyDirVolumeSource {
    let Scratch { size, memory } = scratch;
    EmptyDirVolumeSource {
        medium: memory.then(|| "Memory".to_owned()),
        size_limit: size.as_ref().map(|size| Quantity(size.to_string())),
    }
}

/// Mounts of the main container.
pub(super) fn mounts(declared: &[spec::Volume]) -> impl Iterator<Item = VolumeMount> {
    let paths = declared
        .iter()
        .filter_map(|volume| Some((volume, volume.path.as_ref()?)));
    paths.map(|(volume, path)| mount_of(volume, path))
}

/// Mount of the volume with this name. `None` if it is not declared, which [`super::check`]
/// rejects.
pub(super) fn mount(declared: &[spec::Volume], name: &str, path: &str) -> Option<VolumeMount> {
    let volume = declared.iter().find(|volume| volume.name == name)?;
    Some(mount_of(volume, path))
}

fn mount_of(volume: &spec::Volume, path: &str) -> VolumeMount {
    if let Some(shared) = &volume.shared {
        return VolumeMount {
            name: shared::volume_name(&shared.name),
            mount_path: path.to_owned(),
            sub_path: shared.folder.clone(),
            ..VolumeMount::default()
        };
    }
    let source = volume.config_map.as_ref().or(volume.secret.as_ref());
    VolumeMount {
        name: volume_name(&volume.name),
        mount_path: path.to_owned(),
        // A single file hides no other files of its directory.
        sub_path: source.and_then(|source| source.key.clone()),
        read_only: source.map(|_| true),
        ..VolumeMount::default()
    }
}

/// Orlop adds volumes with other names to the same pods.
fn volume_name(declared: &str) -> String {
    format!("volume-{declared}")
}

/// Security context of the pod. Its containers can write to persistent volumes.
pub(super) fn security(declared: &[spec::Volume]) -> PodSecurityContext {
    let has_claim = declared
        .iter()
        .any(|volume| volume.shared.is_some() || volume.claim_name("").is_some());
    PodSecurityContext {
        fs_group: has_claim.then_some(FILE_GROUP),
        fs_group_change_policy: has_claim.then(|| "OnRootMismatch".to_owned()),
        ..pods::restricted_pod()
    }
}

/// Volumes and sidecars for a Job that runs beside the pods: all that need no claim, except a shared one.
pub(crate) fn without_claims(
    declared: &PodExtensions,
) -> (Vec<spec::Volume>, Vec<FurtherContainer>) {
    let mut volumes = declared.volumes.clone();
    volumes.retain(|volume| volume.claim_name("").is_none());
    let is_available = |mount: &Mount| volumes.iter().any(|it| it.name == mount.volume);
    let mut sidecars = declared.sidecars.clone();
    sidecars.retain(|sidecar| sidecar.mounts.iter().all(is_available));
    (volumes, sidecars)
}

/// The claims that Orlop creates. `metadata` makes the metadata of an object that is deleted with
/// its owner.
pub(crate) fn claims(
    declared: &[spec::Volume],
    owner: &str,
    metadata: impl Fn(String) -> ObjectMeta,
) -> Vec<PersistentVolumeClaim> {
    let own = |volume: &spec::Volume| {
        Some(claim(
            volume.claim.as_ref()?,
            metadata(volume.claim_name(owner)?),
        ))
    };
    declared.iter().filter_map(own).collect()
}

pub(crate) fn claim(declared: &Claim, mut metadata: ObjectMeta) -> PersistentVolumeClaim {
    if declared.deletion() == DeletionPolicy::Keep {
        metadata.owner_references = None;
    }
    PersistentVolumeClaim {
        metadata,
        spec: Some(claim_spec(declared)),
        ..PersistentVolumeClaim::default()
    }
}

/// Removes the fields of claims that do not concern the pods, so that a change of them is no new
/// revision.
pub(crate) fn remove_sizes(spec: &mut Map<String, Value>) {
    let volumes = spec.get_mut("volumes").and_then(Value::as_array_mut);
    for volume in volumes.into_iter().flatten() {
        if let Some(Value::Object(claim)) = volume.get_mut("claim") {
            claim.remove("size");
            claim.remove("deletion");
        }
    }
}

fn claim_spec(claim: &Claim) -> PersistentVolumeClaimSpec {
    let modes = claim.access_modes().iter();
    let size = Quantity(claim.size.to_string());
    PersistentVolumeClaimSpec {
        access_modes: Some(modes.map(|mode| mode.as_str().to_owned()).collect()),
        resources: Some(VolumeResourceRequirements {
            requests: Some(BTreeMap::from([("storage".to_owned(), size)])),
            ..VolumeResourceRequirements::default()
        }),
        storage_class_name: claim.storage_class_name.clone(),
        ..PersistentVolumeClaimSpec::default()
    }
}

/// Names of all claims but the shared ones.
pub(crate) fn claim_names(
    declared: &[spec::Volume],
    owner: &str,
) -> impl Iterator<Item = ObjectName> {
    let names = declared.iter().filter_map(|it| it.claim_name(owner));
    names.map(|name| ObjectName::new(Kind::PersistentVolumeClaim, &name))
}
