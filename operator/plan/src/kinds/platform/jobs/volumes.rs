//! Volumes that keep a run from starting: those for one writer, and those without their files.

use std::slice;

use k8s_openapi::api::{batch::v1::Job, core::v1::PodTemplateSpec};
use orlop_crds::{Reason, pod::Volume, release::ReleaseRecord};

use super::label;
use crate::{
    Kind, Object, ObjectName, Observed,
    diagnosis::Cause,
    kinds::platform::validate::{ValidatedJob, ValidatedPlatform},
    kube::labels,
    program::{
        job,
        volumes::{self, ExclusiveClaims, Mounter},
    },
};

/// Claims, ConfigMaps and Secrets of the jobs' volumes, which are read by name.
pub(in crate::kinds::platform) fn claim_names(platform: &ValidatedPlatform) -> Vec<ObjectName> {
    let mut names = Vec::new();
    for job in &platform.jobs {
        let declared = &job.declared.extensions.volumes;
        names.extend(volumes::claim_names(declared, &job.name));
        names.extend(declared.iter().filter_map(source).map(|(name, _)| name));
    }
    names
}

/// The ConfigMap or Secret of a volume, and its key.
fn source(volume: &Volume) -> Option<(ObjectName, Option<&String>)> {
    let config_map = volume.config_map.as_ref().map(|it| (Kind::ConfigMap, it));
    let secret = volume.secret.as_ref().map(|it| (Kind::Secret, it));
    let (kind, source) = config_map.or(secret)?;
    Some((ObjectName::new(kind, &source.name), source.key.as_ref()))
}

/// A ConfigMap, Secret or key that a volume lacks. The status of a pod does not name it.
pub(super) fn missing_files(job: &ValidatedJob, observed: &Observed) -> Option<Cause> {
    let mut sources = job.declared.extensions.volumes.iter().filter_map(source);
    sources.find_map(|(object, key)| {
        let message = match keys(&object, observed) {
            Some(keys) => format!(
                "{object} has no key '{}'",
                key.filter(|key| !keys.contains(key))?
            ),
            None => format!("{object} does not exist"),
        };
        Some(Cause::config_missing(&object.name, message))
    })
}

/// Keys of a ConfigMap or Secret. `None` if it does not exist.
fn keys<'a>(object: &ObjectName, observed: &'a Observed) -> Option<Vec<&'a String>> {
    let name = Some(&object.name);
    if object.kind == Kind::Secret {
        let mut secrets = observed.secrets.iter();
        let secret = secrets.find(|it| it.metadata.name.as_ref() == name)?;
        return Some(secret.data.iter().flatten().map(|it| it.0).collect());
    }
    let mut config_maps = observed.config_maps.iter();
    let found = config_maps.find(|it| it.metadata.name.as_ref() == name)?;
    let binary = found.binary_data.iter().flatten().map(|it| it.0);
    let texts = found.data.iter().flatten().map(|it| it.0);
    Some(texts.chain(binary).collect())
}

/// The claims of one job that allow only one writer.
pub(super) struct SingleWriter<'a> {
    platform: &'a ValidatedPlatform,
    observed: &'a Observed,
    /// Names of the volume and of its claim.
    claims: Vec<(&'a str, ObjectName)>,
    all: ExclusiveClaims,
}

impl<'a> SingleWriter<'a> {
    pub(super) fn of(
        platform: &'a ValidatedPlatform,
        job: &'a ValidatedJob,
        observed: &'a Observed,
    ) -> Self {
        let claims = job.declared.extensions.volumes.iter().filter_map(|volume| {
            let declared = slice::from_ref(volume);
            exclusive(job, declared, observed).volume()?;
            let claim = volumes::claim_names(declared, &job.name).next()?;
            Some((volume.name.as_str(), claim))
        });
        Self {
            platform,
            observed,
            claims: claims.collect(),
            all: exclusive(job, &job.declared.extensions.volumes, observed),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.claims.is_empty()
    }

    /// Lets the scheduler keep the pods away from other writers. This covers a retry, and a workload
    /// that starts in the same moment.
    pub(super) fn guard(&self, template: &mut PodTemplateSpec) {
        self.all.guard(template, None);
    }

    /// Who has one of the claims, as the end of a sentence about the job. `starting`: Jobs that this
    /// pass starts.
    pub(super) fn in_use(&self, starting: &[&Job]) -> Option<Cause> {
        self.shared()
            .or_else(|| self.used_by(|claim| self.run(claim, starting)))
            .or_else(|| {
                let cause = self.all.in_use(self.observed)?;
                Some(cause.reworded(|message| format!("waits for its volume: {message}")))
            })
    }

    /// As [`Self::in_use`], for a service or worker pool. No run starts while that one has replicas.
    pub(super) fn shared(&self) -> Option<Cause> {
        self.used_by(|claim| self.workload(claim))
    }

    fn used_by(&self, user: impl Fn(&ObjectName) -> Option<String>) -> Option<Cause> {
        let message = self.claims.iter().find_map(|(volume, claim)| {
            let user = user(claim)?;
            Some(format!(
                "waits for its volume '{volume}', which allows one writer and is in use by {user}"
            ))
        })?;
        let reason = Reason::VolumeInUse;
        Some(Cause::new(reason, message))
    }

    /// A service or worker pool that has the claim and has or wants replicas.
    fn workload(&self, claim: &ObjectName) -> Option<String> {
        let spec = &self.platform.spec;
        let services = spec.services.iter().map(|it| {
            let name = ObjectName::new(
                Kind::AppService,
                &self.platform.application.object_name(&it.name),
            );
            (
                name,
                &it.container.extensions,
                it.template.replicas != Some(0),
            )
        });
        let workers = spec.workers.iter().map(|it| {
            let name = ObjectName::new(
                Kind::WorkerPool,
                &self.platform.application.object_name(&it.name),
            );
            (name, &it.spec.extensions, it.spec.replicas != Some(0))
        });
        let live = self.observed.children.iter().filter_map(|child| {
            let (extensions, replicas) = match child {
                Object::AppService(it) => {
                    (&it.spec.container.extensions, it.status.as_ref()?.replicas)
                }
                Object::WorkerPool(it) => (&it.spec.extensions, it.status.as_ref()?.replicas),
                _ => return None,
            };
            Some((child.name(), extensions, replicas > Some(0)))
        });
        let mut workloads = services.chain(workers).chain(live);
        workloads.find_map(|(name, extensions, has_replicas)| {
            let has_claim = names(&extensions.volumes, &name.name, claim);
            (has_replicas && has_claim).then(|| name.to_string())
        })
    }

    /// A job with a run that has the claim. A pod can outlive its deleted Job.
    fn run(&self, claim: &ObjectName, starting: &[&Job]) -> Option<String> {
        let active = self.observed.jobs().filter(|it| job::is_active(it));
        let mut jobs = active.chain(starting.iter().copied());
        let by_job = jobs.find(|job| {
            let pod = job.spec.iter().flat_map(|it| &it.template.spec);
            let volumes = pod.flat_map(|pod| &pod.volumes).flatten();
            let mut claims = volumes.filter_map(|it| it.persistent_volume_claim.as_ref());
            claims.any(|it| it.claim_name == claim.name)
        });
        let by_job = by_job.and_then(|job| label(&job.metadata, labels::NAME));
        let by_pod = || {
            let job = self.platform.jobs.iter().find(|it| {
                names(&it.declared.extensions.volumes, &it.name, claim)
                    && super::runs::has_pod(it, self.observed)
            });
            job.map(|job| job.declared.name.as_str())
        };
        Some(format!("a run of job '{}'", by_job.or_else(by_pod)?))
    }
}

/// Those of the `volumes` of a job that allow one writer. Each run is another workload to the next.
fn exclusive(job: &ValidatedJob, volumes: &[Volume], observed: &Observed) -> ExclusiveClaims {
    let mounter = Mounter {
        kind: Kind::Job,
        name: &job.name,
        volumes,
        record: &ReleaseRecord::default(),
    };
    ExclusiveClaims::new(&mounter, observed)
}

/// Whether one of the volumes of `owner` is the claim.
fn names(declared: &[Volume], owner: &str, claim: &ObjectName) -> bool {
    volumes::claim_names(declared, owner).any(|it| it == *claim)
}
