//! The objects of a job.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::{
        batch::v1::{CronJob, CronJobSpec, Job, JobSpec, JobTemplateSpec},
        core::v1::{Container, PersistentVolumeClaim, PodSpec, PodTemplateSpec},
    },
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use orlop_crds::{Duration, app_platform::JobComponent};

use super::{REQUEST, volumes::SingleWriter};
use crate::{
    kinds::platform::{
        children,
        validate::{ValidatedJob, ValidatedPlatform},
    },
    kube::{
        labels,
        pods::{self, non_empty},
    },
    program::{self, Program, bindings, configuration::Copies, job, users::Users, volumes},
};

/// PersistentVolumeClaims of the job's volumes.
pub(super) fn claims(
    platform: &ValidatedPlatform,
    job: &ValidatedJob,
) -> Vec<PersistentVolumeClaim> {
    let owner = platform.application.owner();
    let labels = owner.labels(&job.declared.name, Some(&platform.application.name));
    volumes::claims(&job.declared.extensions.volumes, &job.name, |name| {
        owner.child(name, labels.clone())
    })
}

/// `users`: numeric users that the images need.
pub(super) fn cron_job(
    platform: &ValidatedPlatform,
    job: &ValidatedJob,
    schedule: &str,
    spec: JobSpec,
    users: &Users,
) -> CronJob {
    let declared = &job.declared;
    let history = Some(declared.history());
    let seconds = |time: Duration| i64::try_from(time.as_millis() / 1000).unwrap_or(i64::MAX);
    CronJob {
        metadata: metadata(platform, job, job.name.clone(), users),
        spec: CronJobSpec {
            schedule: schedule.to_owned(),
            time_zone: Some(declared.time_zone().to_owned()),
            concurrency_policy: Some(declared.concurrency_policy().as_str().to_owned()),
            starting_deadline_seconds: declared.starting_deadline.map(seconds),
            successful_jobs_history_limit: history,
            failed_jobs_history_limit: history,
            suspend: Some(declared.suspend),
            job_template: JobTemplateSpec {
                metadata: Some(ObjectMeta {
                    labels: Some(labels_of(platform, job)),
                    ..ObjectMeta::default()
                }),
                spec: Some(spec),
            },
        },
        ..CronJob::default()
    }
}

/// A Job that waits until it is started. `request`: the request of a user for this run.
pub(super) fn waiting_job(
    platform: &ValidatedPlatform,
    job: &ValidatedJob,
    name: String,
    request: Option<&str>,
    spec: JobSpec,
    users: &Users,
) -> Job {
    let mut metadata = metadata(platform, job, name, users);
    if let Some(request) = request {
        let annotations = metadata.annotations.get_or_insert_default();
        annotations.insert(REQUEST.to_owned(), request.to_owned());
    }
    Job {
        metadata,
        spec: Some(JobSpec {
            suspend: Some(true),
            ..spec
        }),
        ..Job::default()
    }
}

/// Starts an existing Job. `suspend` is the only field of the spec that can be changed.
pub(super) fn started(live: &Job) -> Job {
    Job {
        metadata: unchanged(&live.metadata),
        spec: Some(JobSpec {
            suspend: Some(false),
            ..live.spec.clone().unwrap_or_default()
        }),
        ..Job::default()
    }
}

/// Metadata for a write that keeps the owner, the labels and the annotations of an object.
pub(super) fn unchanged(live: &ObjectMeta) -> ObjectMeta {
    // The engine adds these to each write.
    let of_engine = [labels::INTENT, labels::OWNER_VERSION, labels::ADMITTED];
    let mut annotations = live.annotations.clone().unwrap_or_default();
    annotations.retain(|name, _| !of_engine.contains(&name.as_str()));
    ObjectMeta {
        name: live.name.clone(),
        namespace: live.namespace.clone(),
        labels: live.labels.clone(),
        annotations: Some(annotations),
        owner_references: live.owner_references.clone(),
        ..ObjectMeta::default()
    }
}

pub(super) fn job_spec(
    platform: &ValidatedPlatform,
    job: &ValidatedJob,
    users: &Users,
    volumes: &SingleWriter<'_>,
) -> JobSpec {
    let declared = &job.declared;
    let mut template = template(platform, job, users);
    volumes.guard(&mut template);
    job::spec(template, declared.retries() + 1, declared.timeout())
}

fn template(platform: &ValidatedPlatform, job: &ValidatedJob, users: &Users) -> PodTemplateSpec {
    let JobComponent {
        migrated_by: _,
        name,
        image,
        command,
        args,
        schedule: _,
        time_zone: _,
        concurrency_policy: _,
        starting_deadline: _,
        suspend: _,
        timeout: _,
        retries: _,
        history: _,
        resources,
        program: options,
        extensions,
        uses: components,
    } = &job.declared;
    let targets: Vec<_> = components
        .iter()
        .map(|component| children::used_object(platform, &component.name))
        .collect();
    let program = Program {
        owner: &job.name,
        options,
        extensions: extensions.clone(),
        // Each run reads the present values.
        copies: &Copies::default(),
        bindings: bindings::of_uses(
            &targets,
            &platform.application.namespace,
            &platform.application.cluster_domain,
        ),
    };
    let main = Container {
        name: name.clone(),
        image: Some(image.clone()),
        command: non_empty(command.clone()),
        args: non_empty(args.clone()),
        resources: resources.as_ref().and_then(pods::resources),
        security_context: Some(pods::restricted_container()),
        ..pods::container()
    };
    let mut template = PodTemplateSpec {
        metadata: Some(pods::metadata(
            &options.pods,
            labels_of(platform, job),
            None,
        )),
        spec: Some(PodSpec {
            // Each attempt has its own pod, which keeps its log.
            restart_policy: Some("Never".to_owned()),
            ..program::pod(&program, main)
        }),
    };
    users.apply(&mut template);
    template
}

fn metadata(
    platform: &ValidatedPlatform,
    job: &ValidatedJob,
    name: String,
    users: &Users,
) -> ObjectMeta {
    let note = (!users.is_empty()).then(|| (labels::RUN_AS_USER.to_owned(), users.to_string()));
    ObjectMeta {
        annotations: note.map(|note| [note].into()),
        ..platform
            .application
            .owner()
            .child(name, labels_of(platform, job))
    }
}

fn labels_of(platform: &ValidatedPlatform, job: &ValidatedJob) -> BTreeMap<String, String> {
    let mut labels = platform
        .application
        .owner()
        .labels(&job.declared.name, Some(&platform.application.name));
    labels.insert(labels::REVISION.to_owned(), job.revision.to_string());
    labels
}
