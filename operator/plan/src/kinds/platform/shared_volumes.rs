//! The volumes of an application. It creates their claims, and its programs refer to them by their short names.

use orlop_crds::{AppPlatformSpec, pod::Volume};

use super::validate::ValidatedPlatform;
use crate::{
    Invalid, Kind, Object, ObjectName,
    program::volumes::{self, shared},
};

/// No name of an application or a component has a dot, so no other claim of Orlop can have this name.
fn claim_name(application: &str, volume: &str) -> String {
    format!("{application}.{volume}")
}

/// Checks the references of all programs, and replaces them by the names of the claims.
pub(super) fn resolve(spec: &mut AppPlatformSpec, application: &str) -> Result<(), Invalid> {
    let declared = &spec.volumes;
    let resolve = |list: &str, program: &str, mounted: &mut Vec<Volume>| {
        let refused = |message: String| {
            Invalid::in_spec(
                &format!("{list}[{program}].volumes[].shared.name"),
                &message,
            )
        };
        let mut for_one_node = None;
        for name in shared::claims(mounted) {
            let volume = declared.iter().find(|volume| volume.name == name);
            let volume = volume.ok_or_else(|| {
                refused(format!(
                    "must be in `volumes` of the application, but is '{name}'"
                ))
            })?;
            if volume.claim.is_exclusive()
                && let Some(other) = for_one_node.replace(name)
            {
                return Err(refused(format!(
                    "must not be both '{other}' and '{name}', which lack ReadWriteMany and could be on different nodes: \
                     use one volume with a `folder` for each path"
                )));
            }
        }
        for shared in mounted
            .iter_mut()
            .filter_map(|volume| volume.shared.as_mut())
        {
            shared.name = claim_name(application, &shared.name);
        }
        Ok(())
    };
    for service in &mut spec.services {
        resolve(
            "services",
            &service.name,
            &mut service.container.extensions.volumes,
        )?;
    }
    for pool in &mut spec.workers {
        resolve("workers", &pool.name, &mut pool.spec.extensions.volumes)?;
    }
    spec.jobs
        .iter_mut()
        .try_for_each(|job| resolve("jobs", &job.name, &mut job.extensions.volumes))
}

pub(super) fn claim_names(platform: &ValidatedPlatform) -> impl Iterator<Item = ObjectName> {
    let names = platform
        .spec
        .volumes
        .iter()
        .map(|volume| claim_name(&platform.application.name, &volume.name));
    names.map(|name| ObjectName::new(Kind::PersistentVolumeClaim, &name))
}

pub(super) fn claims(platform: &ValidatedPlatform) -> impl Iterator<Item = Object> {
    let named = platform.spec.volumes.iter().zip(claim_names(platform));
    named.map(|(volume, claim)| volumes::claim(&volume.claim, platform.metadata(claim.name)).into())
}

/// For the message of a ready application: the programs of a volume fail together with their node.
pub(super) fn remark(platform: &ValidatedPlatform) -> String {
    let for_one_node = platform
        .spec
        .volumes
        .iter()
        .filter(|volume| volume.claim.is_exclusive());
    let remarks = for_one_node.map(|volume| {
        format!(
            "; all pods with the volume '{}' run on one node",
            volume.name
        )
    });
    remarks.collect::<Vec<_>>().concat()
}
