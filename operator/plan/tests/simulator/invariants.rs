//! Rules for every write of an operator.
//!
//! A rule judges one write: the API server right before and after it, and what the pass had
//! observed. So an operator is not blamed for what a user or a crashed pod did at the same time.
//! Some rules have exceptions for facts that the pass could not know, since its caches were
//! outdated.

mod claims;
mod data;
mod ownership;
mod release;
mod scale;
mod status;
mod switches;
mod traffic;

use std::sync::Arc;

use k8s_openapi::api::apps::v1::Deployment;
use orlop_crds::{CommonStatus, PruneRecord};
use orlop_plan::{Kind, Object};

use self::{data::PodTemplates, ownership::OwnerVersions, switches::Switches, traffic::Traffic};
use crate::{
    api_server::{ApiServer, Resource, Stored},
    operator::{Pass, Request},
};

const DEPLOYMENTS: Resource = Resource::Of(Kind::Deployment);
const SERVICES: Resource = Resource::Of(Kind::Service);

#[derive(Clone, Debug, Default)]
pub(crate) struct Invariants {
    traffic: Traffic,
    switches: Switches,
    owner_versions: OwnerVersions,
    pod_templates: PodTemplates,
}

/// A write that has changed an object.
pub(crate) struct AppliedWrite<'a> {
    pub(crate) pass: &'a Pass,
    pub(crate) request: &'a Request,
    /// The object before the write.
    pub(crate) before: Option<Arc<Stored>>,
    /// The API server after the write.
    pub(crate) api: &'a ApiServer,
    /// Milliseconds of the simulated clock.
    pub(crate) now: i64,
}

/// An error describes the violation.
type RuleResult = Result<(), String>;

impl Invariants {
    pub(crate) fn check(&mut self, write: &AppliedWrite<'_>) -> RuleResult {
        match write.request {
            Request::LookUp(_) | Request::Command(_) => Ok(()),
            Request::PutStatus(reported) => {
                status::replaces_the_observed_one(write)?;
                let status = reported.status().ok_or("a status is removed")?;
                status::is_bounded(write, status)?;
                status::is_ready_only_if_declared_state_runs(write, status)?;
                claims::served_revisions_answer(write, status)?;
                claims::explanation_is_true(write)?;
                traffic::prunes_not_all_ready_revisions(write, reported)?;
                self.traffic.record_pruning(write, reported);
                release::returns_only_from_an_unready_revision(write, reported)?;
                self.switches.are_bounded(write, reported)?;
                release::switches_only_after_promotion_and_checks(write, reported)
            }
            Request::Apply { object, version } => {
                ownership::writes_only_own_objects(write)?;
                ownership::replaces_the_planned_version(write, object, version.as_deref())?;
                self.owner_versions.never_decrease(write, object)?;
                match object {
                    Object::Service(_) => {
                        release::selects_the_recorded_revision(write, object)?;
                        self.traffic.selects_a_ready_revision(write, object)
                    }
                    Object::Deployment(_) => {
                        release::starts_no_pods_without_quota(write, object)?;
                        scale::keeps_autoscaled_replicas(write, object)?;
                        release::keeps_replicas_while_draining(write, object)?;
                        self.traffic.keeps_serving_replicas(write, object)
                    }
                    Object::StatefulSet(_) => {
                        self.pod_templates.change_only_with_a_cause(write, object)
                    }
                    Object::Secret(_) => data::keeps_stored_passwords(write, object),
                    _ => Ok(()),
                }
            }
            Request::Relabel { .. } => ownership::writes_only_own_objects(write),
            Request::Delete { name, .. } => {
                ownership::writes_only_own_objects(write)?;
                ownership::deletes_only_recorded_objects(write)?;
                data::deletes_no_data(write, name)?;
                self.traffic.deletes_no_serving_revision(write)
            }
        }
    }
}

/// Recorded deletions in the status of an object.
fn pruning(object: &Object) -> &[PruneRecord] {
    object.status().map_or(&[], CommonStatus::pruning)
}

/// Recorded deletions that the pass observed.
fn observed_pruning<'a>(write: &'a AppliedWrite<'_>) -> &'a [PruneRecord] {
    write.pass.main.body.object().map_or(&[], pruning)
}

/// Replicas in the spec that the pass observed. With an autoscaler, no number of replicas is too
/// high, so the result is the highest one.
fn declared_replicas(write: &AppliedWrite<'_>) -> Option<i32> {
    let template = &write.pass.main.body.app_service()?.spec.template;
    Some(template.fixed_replicas().unwrap_or(i32::MAX))
}

fn replicas(deployment: &Deployment) -> i32 {
    deployment
        .spec
        .as_ref()
        .and_then(|spec| spec.replicas)
        .unwrap_or(1)
}

/// Whether the pass observed a ready pod of the revision: in the status of its Deployment, if that
/// was not being deleted.
fn observed_ready(pass: &Pass, service: &str, revision: &str) -> bool {
    let name = format!("{service}-{revision}");
    pass.observed.children.iter().any(|object| match object {
        Object::Deployment(deployment) => {
            let status = deployment.status.as_ref();
            let ready = status.and_then(|status| status.ready_replicas);
            deployment.metadata.name.as_deref() == Some(&name)
                && deployment.metadata.deletion_timestamp.is_none()
                && ready.unwrap_or(0) > 0
        }
        _ => false,
    })
}
