//! The pod of a worker: Orlop's worker runtime, or the user's own consumer.
//!
//! The configuration of the runtime is an annotation of the pod template and is mounted from there, so it
//! belongs to the revision.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Container, ContainerPort, EnvVar, PodSpec, PodTemplateSpec};
use orlop_contract::{
    HEALTH_PORT,
    queue::{self, ATTEMPTS_MAX},
    worker::{
        CONFIG_PATH, GROUP_VARIABLE, Handler, HttpHandler, Millis, Retry, RetryQueue, WorkerConfig,
    },
};
use orlop_crds::app_service::{ObjectReference, Use, UseTarget};

use super::{
    Declared, build,
    source::Declaration,
    validate::{self, Consumer, OwnConsumer, ValidatedPool},
};
use crate::{
    kube::{
        labels,
        pods::{self, non_empty},
    },
    names,
    program::{self, Bindings, Program, bindings, probes, revision::Revision},
};

const CONFIG_VOLUME: &str = "config";
const HEALTH_PORT_NAME: &str = "health";

/// # Errors
/// None in practice: the configuration is made of maps with string keys.
pub(super) fn template(
    pool: &ValidatedPool,
    declared: &Declared,
    revision: &Revision,
    queue: &Declaration,
) -> Result<PodTemplateSpec, serde_json::Error> {
    let mut labels = pool.identity.labels();
    labels.insert(labels::REVISION.to_owned(), revision.to_string());
    let (container, bindings, annotation) = match &pool.consumer {
        Consumer::Runtime(handler) => {
            let config = serde_json::to_string(&config(pool, handler, queue))?;
            (
                runtime_container(pool),
                runtime_bindings(pool, &labels),
                Some((labels::WORKER_CONFIG.to_owned(), config)),
            )
        }
        Consumer::Own(own) => (own_container(pool, own), own_bindings(pool, own), None),
    };
    let program = Program {
        owner: &pool.identity.name,
        options: &pool.program,
        extensions: pool.extensions.clone(),
        copies: &declared.configuration.copies,
        bindings,
    };
    let grace = i64::try_from(build::stop_secs(pool)).unwrap_or(i64::MAX);
    let mut template = PodTemplateSpec {
        metadata: Some(pods::metadata(&pool.program.pods, labels, annotation)),
        spec: Some(PodSpec {
            termination_grace_period_seconds: Some(grace),
            topology_spread_constraints: Some(pods::spread(&pool.identity.selector())),
            ..program::pod(&program, container)
        }),
    };
    declared.exclusive.guard(&mut template, pool.conflict());
    Ok(template)
}

/// The container needs no pause before it stops, because no Service sends requests to a worker.
fn container(pool: &ValidatedPool, base: Container) -> Container {
    Container {
        name: pool.identity.component.clone(),
        image: Some(pool.image.clone()),
        resources: pool.resources.as_ref().and_then(pods::resources),
        ..base
    }
}

/// Variables with the address and the credentials of the pool's source.
fn of_source(pool: &ValidatedPool) -> Vec<EnvVar> {
    let mut env = match pool.source.target() {
        UseTarget::Broker(name) => bindings::of_rabbitmq(name),
        other => bindings::usual_variables(other),
    };
    env.extend(
        pool.group
            .iter()
            .map(|group| pods::variable(GROUP_VARIABLE, group)),
    );
    env
}

fn own_container(pool: &ValidatedPool, own: &OwnConsumer) -> Container {
    let container = Container {
        command: non_empty(own.command.clone()),
        args: non_empty(own.args.clone()),
        security_context: Some(pods::restricted_container()),
        ..container(pool, pods::container())
    };
    probes::probed_sidecar(container, &own.probes)
}

/// The consumer gets the binding of its source as if `uses` had it, under the name `broker`, `cache` or `database`.
/// The usual variables, such as `AMQP_URL`, name the source also if `uses` has another tier of its kind.
fn own_bindings(pool: &ValidatedPool, own: &OwnConsumer) -> Bindings {
    let mut source = Use::default();
    let (name, reference) = match pool.source.target() {
        UseTarget::Cache(_) => ("cache", &mut source.cache),
        UseTarget::Database(_) => ("database", &mut source.database),
        UseTarget::Kafka(_) => ("broker", &mut source.kafka),
        _ => ("broker", &mut source.broker),
    };
    *reference = Some(ObjectReference {
        name: pool.tier.name.clone(),
    });
    name.clone_into(&mut source.name);
    let mut uses = own.uses.clone();
    if uses.iter().all(|used| used.name != name) {
        uses.push(source);
    }
    let of_uses = bindings::of_uses(&uses, &pool.identity.namespace, &pool.cluster_domain);
    let mut env = of_source(pool);
    if !pool.queue.is_empty() {
        env.push(pods::variable("ORLOP_QUEUE", &pool.queue));
    }
    bindings::add_missing(&mut env, of_uses.env);
    Bindings { env, ..of_uses }
}

fn runtime_bindings(pool: &ValidatedPool, pod_labels: &BTreeMap<String, String>) -> Bindings {
    let (_, file) = pods::split_path(CONFIG_PATH);
    Bindings {
        env: [of_source(pool), pods::log_origin(pod_labels)].concat(),
        volumes: vec![pods::annotation_volume(
            CONFIG_VOLUME,
            labels::WORKER_CONFIG,
            file,
        )],
        ..Bindings::default()
    }
}

fn runtime_container(pool: &ValidatedPool) -> Container {
    Container {
        // The Kafka runtime has several roles.
        args: pool.group.as_ref().map(|_| vec!["worker".to_owned()]),
        ports: Some(vec![ContainerPort {
            name: Some(HEALTH_PORT_NAME.to_owned()),
            container_port: HEALTH_PORT.into(),
            protocol: Some("TCP".to_owned()),
            ..ContainerPort::default()
        }]),
        ..container(
            pool,
            pods::runtime_container(HEALTH_PORT_NAME, CONFIG_VOLUME, CONFIG_PATH),
        )
    }
}

fn config(pool: &ValidatedPool, handler: &validate::Handler, queue: &Declaration) -> WorkerConfig {
    let millis = |duration: orlop_crds::Duration| Millis(duration.as_millis());
    let host = names::host(
        &handler.service,
        &pool.identity.namespace,
        &pool.cluster_domain,
    );
    WorkerConfig {
        queue: pool.queue.clone(),
        dead_queue: queue::dead(&pool.queue),
        concurrency: pool.concurrency,
        prefetch: pool.prefetch,
        handler: Handler::Http(HttpHandler {
            url: format!("http://{host}:{}{}", names::SERVICE_PORT, handler.path),
            timeout_millis: millis(handler.timeout),
        }),
        retry: retry(&pool.queue, queue),
        drain_millis: millis(pool.drain),
    }
}

fn retry(name: &str, queue: &Declaration) -> Retry {
    let declared = queue.retry.clone().unwrap_or_default();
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
            queue: queue::retry(name, place),
            delay_millis: Millis(u64::try_from(delay.as_millis()).unwrap_or(u64::MAX)),
        });
    Retry {
        attempts,
        queues: queues.collect(),
        max_backoff_millis: None,
    }
}
