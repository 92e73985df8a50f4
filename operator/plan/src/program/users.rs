//! The users of containers: declared ones, and numbers for images that name theirs, such as `USER node`.
//!
//! The Pod Security profile `restricted` requires `runAsNonRoot`. The kubelet does not look into an
//! image, so it refuses a name, which may belong to root. After this refusal the container gets a
//! numeric user. The ControllerRevision of its revision notes the number, so that all later pods
//! have it too.

use std::{collections::BTreeMap, fmt};

use k8s_openapi::{
    api::core::v1::{Capabilities, Pod, PodTemplateSpec, SecurityContext},
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use orlop_crds::pod::RunAs;

use super::revision::Revision;
use crate::{
    Object, Observed,
    kube::{
        labels,
        metadata::label,
        pod_status::{containers, refused_user, user_number},
    },
};

/// The context with the declared user and group.
///
/// An image that starts as root changes the owner of files and then its own user. So it keeps the capabilities
/// that the container runtime gives by default, except those for forged packets and for device files.
pub(crate) fn declared(
    mut context: SecurityContext,
    RunAs { user, group }: RunAs,
) -> SecurityContext {
    context.run_as_user = user.or(context.run_as_user);
    context.run_as_group = group.or(context.run_as_group);
    if user == Some(0) {
        context.run_as_non_root = Some(false);
        context.capabilities = Some(Capabilities {
            add: None,
            drop: Some(["MKNOD", "NET_RAW"].map(str::to_owned).into()),
        });
    }
    context
}

/// User of containers by the container's name. All Jobs of one purpose have one entry.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Users(BTreeMap<String, i64>);

impl Users {
    /// Users that a ControllerRevision notes.
    pub(crate) fn noted(stored: &ObjectMeta) -> Self {
        let annotations = stored.annotations.as_ref();
        let text = annotations.and_then(|annotations| annotations.get(labels::RUN_AS_USER));
        let entries = text.into_iter().flat_map(|text| text.split(','));
        let entries = entries.filter_map(|entry| {
            let (container, user) = entry.split_once('=')?;
            Some((container.to_owned(), user.parse().ok()?))
        });
        Self(entries.collect())
    }

    /// Adds the users of containers that the kubelet has refused.
    pub(crate) fn with_refused(mut self, revision: &Revision, observed: &Observed) -> Self {
        for pod in &observed.pods {
            let purpose = label(&pod.metadata, labels::JOB);
            let is_of_revision = match purpose {
                Some(_) => revision_of_job(pod, observed) == Some(revision.as_str()),
                None => label(&pod.metadata, labels::REVISION) == Some(revision.as_str()),
            };
            for container in containers(pod).filter(|_| is_of_revision) {
                if let Some(user) = refused_user(container).and_then(user_number) {
                    let name = purpose.map_or_else(|| container.name.clone(), of_job);
                    self.0.insert(name, user);
                }
            }
        }
        self
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Sets the users in the template of a Deployment's pods.
    pub(crate) fn apply(&self, template: &mut PodTemplateSpec) {
        self.set(template, str::to_owned);
    }

    /// Sets the user in the template of a Job's pods.
    pub(crate) fn apply_to_job(&self, purpose: &str, template: &mut PodTemplateSpec) {
        self.set(template, |_| of_job(purpose));
    }

    fn set(&self, template: &mut PodTemplateSpec, entry: impl Fn(&str) -> String) {
        let Some(pod) = &mut template.spec else {
            return;
        };
        let before = pod.init_containers.iter_mut().flatten();
        for container in before.chain(&mut pod.containers) {
            if let Some(user) = self.0.get(&entry(&container.name)) {
                let context = container.security_context.get_or_insert_default();
                context.run_as_user = context.run_as_user.or(Some(*user));
            }
        }
    }
}

/// The annotation: `web=1000,job/migrate=1000`.
impl fmt::Display for Users {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let entries = self.0.iter().map(|(name, user)| format!("{name}={user}"));
        f.write_str(&entries.collect::<Vec<_>>().join(","))
    }
}

/// A container name has no slash.
fn of_job(purpose: &str) -> String {
    format!("job/{purpose}")
}

fn revision_of_job<'a>(pod: &Pod, observed: &'a Observed) -> Option<&'a str> {
    let uid = label(&pod.metadata, labels::JOB_UID)?;
    let mut children = observed.children.iter();
    let job = children.find_map(|child| match child {
        Object::Job(job) if job.metadata.uid.as_deref() == Some(uid) => Some(job),
        _ => None,
    })?;
    let labels = job.metadata.labels.as_ref()?;
    labels.get(labels::REVISION).map(String::as_str)
}

/// Whether the pod waits for a numeric user.
pub(crate) fn is_refused(pod: &Pod) -> bool {
    let mut containers = containers(pod);
    containers.any(|container| refused_user(container).and_then(user_number).is_some())
}
