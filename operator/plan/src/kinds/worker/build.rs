//! Builds the Kubernetes objects of a worker pool.
//!
//! Each revision has its own Deployment. When the new workers are ready, all old ones are stopped
//! at once, and each finishes the jobs that it has taken. The configuration is an annotation of the
//! pod template and is mounted from there, so it belongs to the revision.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::{
        apps::v1::{Deployment, DeploymentSpec, DeploymentStrategy, RollingUpdateDeployment},
        core::v1::{
            Container, ContainerPort, EnvVar, EnvVarSource, PodSpec, PodTemplateSpec,
            SecretKeySelector, VolumeMount,
        },
    },
    apimachinery::pkg::{
        apis::meta::v1::{LabelSelector, ObjectMeta},
        util::intstr::IntOrString,
    },
};
use orlop_contract::{
    HEALTH_PORT,
    queue::{self, ATTEMPTS_MAX},
    worker::{
        AMQP_URL_VARIABLE, CONFIG_PATH, Handler, HttpHandler, Millis, Retry, RetryQueue,
        WorkerConfig,
    },
};
use orlop_crds::{BindingReference, broker_tier::Queue};
use serde_json::json;

use super::{Declared, validate::ValidatedPool};
use crate::{
    Object, Observed,
    kinds::service,
    kube::{labels, pods},
    program::{self, Bindings, Program, volumes},
    release::{revision::Revision, revision_template::Template},
};

/// Key of the URL in a broker's binding.
const URI: &str = "uri";
const CONFIG_VOLUME: &str = "config";
const HEALTH_PORT_NAME: &str = "health";
/// Time for a worker to disconnect and to exit after its jobs have ended or were returned.
const STOP_SECS: u64 = 10;

/// Revision of the current spec, without the values that it refers to. It includes the retry
/// settings of the queue, because the workers apply them.
pub(super) fn revision(pool: &ValidatedPool, queue: &Queue) -> Revision {
    Revision::of_value(&json!({"pool": pool.revision_spec, "retry": queue.retry}))
}

/// All objects in the order in which they are applied. Referenced objects come first. `sizes` is
/// the number of workers of each running revision.
pub(super) fn objects(
    pool: &ValidatedPool,
    declared: &Declared<'_>,
    templates: &BTreeMap<Revision, Template>,
    sizes: &BTreeMap<Revision, i32>,
    observed: &Observed,
) -> Vec<Object> {
    let metadata = |name| pool.identity.metadata(name);
    let configuration = &declared.configuration;
    let copies = configuration.objects(templates.values(), observed, metadata);
    let volumes = &pool.extensions.volumes;
    let claims = volumes::claims(volumes, &pool.identity.name, metadata);
    let claims = claims.into_iter().map(Object::from);
    let kept = templates.iter().map(|(revision, template)| {
        let metadata = revision_metadata(pool, revision);
        Object::from(template.controller_revision(metadata))
    });
    let running = templates.iter().filter_map(|(revision, template)| {
        let deployment = deployment(pool, declared, revision, template, *sizes.get(revision)?);
        Some(Object::from(deployment))
    });
    copies
        .into_iter()
        .chain(claims)
        .chain(kept)
        .chain(running)
        .collect()
}

/// Pod labels of one revision.
pub(super) fn selector(pool: &ValidatedPool, revision: &Revision) -> BTreeMap<String, String> {
    let mut selector = pool.identity.selector();
    selector.insert(labels::REVISION.to_owned(), revision.to_string());
    selector
}

fn revision_metadata(pool: &ValidatedPool, revision: &Revision) -> ObjectMeta {
    let mut metadata = pool.identity.metadata(revision_name(pool, revision));
    let labels = metadata.labels.get_or_insert_default();
    labels.insert(labels::REVISION.to_owned(), revision.to_string());
    metadata
}

/// Termination grace period of a worker.
pub(super) fn stop_secs(pool: &ValidatedPool) -> u64 {
    pool.drain.as_millis().div_ceil(1000) + STOP_SECS
}

pub(super) fn revision_name(pool: &ValidatedPool, revision: &Revision) -> String {
    pool.identity.object_name(revision.as_str())
}

/// Name of the Secret with the URL of the pool's broker.
pub(super) fn binding(pool: &ValidatedPool) -> String {
    BindingReference::of(&pool.broker).name
}

/// # Errors
/// None in practice: the configuration is made of maps with string keys.
pub(super) fn pod_template(
    pool: &ValidatedPool,
    declared: &Declared<'_>,
    revision: &Revision,
    queue: &Queue,
) -> Result<PodTemplateSpec, serde_json::Error> {
    let mut labels = pool.identity.labels();
    labels.insert(labels::REVISION.to_owned(), revision.to_string());
    let config = serde_json::to_string(&config(pool, queue))?;
    let grace = stop_secs(pool);
    let (_, file) = pods::split_path(CONFIG_PATH);
    let program = Program {
        owner: &pool.identity.name,
        options: &pool.program,
        extensions: pool.extensions.clone(),
        copies: &declared.configuration.copies,
        bindings: Bindings {
            env: [vec![broker_url(pool)], pods::log_origin(&labels)].concat(),
            volumes: vec![pods::annotation_volume(
                CONFIG_VOLUME,
                labels::WORKER_CONFIG,
                file,
            )],
            ..Bindings::default()
        },
    };
    let mut template = PodTemplateSpec {
        metadata: Some(ObjectMeta {
            labels: Some(labels),
            annotations: Some([(labels::WORKER_CONFIG.to_owned(), config)].into()),
            ..ObjectMeta::default()
        }),
        spec: Some(PodSpec {
            termination_grace_period_seconds: Some(i64::try_from(grace).unwrap_or(i64::MAX)),
            topology_spread_constraints: Some(pods::spread(&pool.identity.selector())),
            ..program::pod(&program, container(pool))
        }),
    };
    declared.exclusive.guard(&mut template, pool.conflict());
    Ok(template)
}

fn deployment(
    pool: &ValidatedPool,
    declared: &Declared<'_>,
    revision: &Revision,
    template: &Template,
    replicas: i32,
) -> Deployment {
    let strategy = if declared.exclusive.are_in(&template.pod) {
        DeploymentStrategy {
            type_: Some("Recreate".to_owned()),
            rolling_update: None,
        }
    } else {
        DeploymentStrategy {
            type_: Some("RollingUpdate".to_owned()),
            rolling_update: Some(RollingUpdateDeployment {
                max_surge: Some(IntOrString::String("25%".to_owned())),
                max_unavailable: Some(IntOrString::Int(0)),
            }),
        }
    };
    Deployment {
        metadata: revision_metadata(pool, revision),
        spec: Some(DeploymentSpec {
            replicas: Some(replicas),
            // The template of a revision never changes. A release creates a new Deployment.
            revision_history_limit: Some(0),
            selector: LabelSelector {
                match_labels: Some(selector(pool, revision)),
                ..LabelSelector::default()
            },
            strategy: Some(strategy),
            template: template.running_pod(),
            ..DeploymentSpec::default()
        }),
        ..Deployment::default()
    }
}

/// The container needs no pause before it stops, because no Service sends requests to a worker.
fn container(pool: &ValidatedPool) -> Container {
    let mut security = pods::restricted_container();
    security.read_only_root_filesystem = Some(true);
    let (directory, _) = pods::split_path(CONFIG_PATH);
    Container {
        name: pool.identity.component.clone(),
        image: Some(pool.image.clone()),
        ports: Some(vec![ContainerPort {
            name: Some(HEALTH_PORT_NAME.to_owned()),
            container_port: HEALTH_PORT.into(),
            protocol: Some("TCP".to_owned()),
            ..ContainerPort::default()
        }]),
        resources: pods::resources(&pool.resources),
        readiness_probe: Some(pods::http_probe("/readyz", HEALTH_PORT_NAME, 2, 2)),
        liveness_probe: Some(pods::http_probe("/healthz", HEALTH_PORT_NAME, 10, 6)),
        security_context: Some(security),
        volume_mounts: Some(vec![VolumeMount {
            name: CONFIG_VOLUME.to_owned(),
            mount_path: directory.to_owned(),
            read_only: Some(true),
            ..VolumeMount::default()
        }]),
        ..pods::container()
    }
}

/// Variable with the URL of the pool's broker.
fn broker_url(pool: &ValidatedPool) -> EnvVar {
    EnvVar {
        name: AMQP_URL_VARIABLE.to_owned(),
        value_from: Some(EnvVarSource {
            secret_key_ref: Some(SecretKeySelector {
                name: binding(pool),
                key: URI.to_owned(),
                optional: None,
            }),
            ..EnvVarSource::default()
        }),
        ..EnvVar::default()
    }
}

fn config(pool: &ValidatedPool, queue: &Queue) -> WorkerConfig {
    let millis = |duration: orlop_crds::Duration| Millis(duration.as_millis());
    let host = service::host(
        &pool.handler.service,
        &pool.identity.namespace,
        &pool.cluster_domain,
    );
    WorkerConfig {
        queue: pool.queue.clone(),
        dead_queue: queue::dead(&pool.queue),
        concurrency: pool.concurrency,
        prefetch: pool.prefetch,
        handler: Handler::Http(HttpHandler {
            url: format!(
                "http://{host}:{}{}",
                service::SERVICE_PORT,
                pool.handler.path
            ),
            timeout_millis: millis(pool.handler.timeout),
        }),
        retry: retry(queue),
        drain_millis: millis(pool.drain),
    }
}

fn retry(queue: &Queue) -> Retry {
    let declared = queue.retry();
    let attempts = u32::try_from(declared.attempts())
        .unwrap_or(1)
        .clamp(1, ATTEMPTS_MAX);
    let duration =
        |duration: orlop_crds::Duration| std::time::Duration::from_millis(duration.as_millis());
    let delays = queue::retry_delays(
        attempts,
        duration(declared.backoff()),
        duration(declared.max_backoff()),
    );
    let queues = delays
        .into_iter()
        .zip(1..)
        .map(|(delay, place)| RetryQueue {
            queue: queue::retry(&queue.name, place),
            delay_millis: Millis(u64::try_from(delay.as_millis()).unwrap_or(u64::MAX)),
        });
    Retry {
        attempts,
        queues: queues.collect(),
        max_backoff_millis: None,
    }
}
