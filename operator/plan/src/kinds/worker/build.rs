//! Builds the Kubernetes objects of a worker pool.
//!
//! Each revision has its own Deployment. When the new workers are ready, all old ones are stopped
//! at once, and each finishes the jobs that it has taken.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::apps::v1::{Deployment, DeploymentSpec, DeploymentStrategy, RollingUpdateDeployment},
    apimachinery::pkg::{
        apis::meta::v1::{LabelSelector, ObjectMeta},
        util::intstr::IntOrString,
    },
};
use serde_json::json;

use super::{Declared, source::Declaration, validate::ValidatedPool};
use crate::{
    Object, Observed,
    kube::{labels, pods},
    program::{revision::Revision, revision_template::Template, volumes},
};

/// Time for a worker to disconnect and to exit after its jobs have ended or were returned.
const STOP_SECS: u64 = 10;

/// Revision of the current spec, without the values that it refers to. It includes the retry
/// settings of the queue, because the workers apply them.
pub(super) fn revision(pool: &ValidatedPool, queue: &Declaration) -> Revision {
    Revision::of_value(&json!({"pool": pool.revision_spec, "retry": queue.retry}))
}

/// All objects in the order in which they are applied. Referenced objects come first. `sizes` is
/// the number of workers of each running revision.
pub(super) fn objects(
    pool: &ValidatedPool,
    declared: &Declared,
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

fn deployment(
    pool: &ValidatedPool,
    declared: &Declared,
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
            min_ready_seconds: pods::min_ready_seconds(&template.pod),
            template: template.running_pod(),
            ..DeploymentSpec::default()
        }),
        ..Deployment::default()
    }
}
