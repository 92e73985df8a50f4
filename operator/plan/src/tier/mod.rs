//! What databases, caches and brokers share: identity, credentials, and pods with volumes.

pub(crate) mod credentials;
pub(crate) mod external;
mod lost_machine;
mod lost_volumes;
pub(crate) mod nodes;
mod rendering;
pub(crate) mod restarts;
mod services;
mod stateful_set;
mod volumes;

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use orlop_crds::{
    Reason, RootCause,
    tier::{DeletionPolicy, VolumeHistory},
};

pub(crate) use credentials::{Credential, Credentials, binding, secret_of_pods};
pub(crate) use lost_volumes::{MENTIONED_FOR, was_empty_after};
pub(crate) use rendering::{Rendering, all_crash, choose, needs_image, older_default};
pub(crate) use services::{headless, service};
pub(crate) use stateful_set::{DataNodes, Mounted};
pub(crate) use volumes::{
    Storage, Volumes, has_source, is_emptied, is_of_node, is_waiting, may_have_data, set_emptied,
};

use crate::{
    Observed, Report,
    diagnosis::Cause,
    engine::{
        Invalid, remedy,
        validation::{NAME_CHARS_MAX, object_name},
    },
    kube::{Owner, labels, metadata},
    names,
};

/// The path of a setting that every engine has for its nodes. `engine` is its section, such as `spec.kafka`.
pub(crate) fn field(engine: &str, setting: &str) -> Option<String> {
    let of_nodes = ["image", "resources", "storage", "storageClassName"];
    remedy::within(engine, &of_nodes, setting).or_else(|| remedy::of_all_pods("spec", setting))
}

/// The last step of each plan. It adds the losses that no engine can see: of a machine, and of all `volumes`.
/// Returns the history of the volumes for the status.
pub(crate) fn report_losses<S>(
    report: &mut Report<S>,
    tier: &Tier,
    volumes: &Volumes,
    observed: &Observed,
    now: Timestamp,
) -> Option<VolumeHistory> {
    lost_machine::explain(report, tier, observed, now);
    lost_volumes::report(report, volumes, observed, now)
}

/// Identity of a data service. Worker pools use it too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Tier {
    pub(crate) kind: &'static str,
    pub(crate) name: String,
    pub(crate) namespace: String,
    pub(crate) uid: String,
    /// Name of the component in its application. Outside an application: the name of the object.
    pub(crate) component: String,
    /// Name of the application.
    pub(crate) part_of: Option<String>,
    pub(crate) deletion: DeletionPolicy,
}

impl Tier {
    /// # Errors
    /// When the names of its objects would be invalid.
    pub(crate) fn new(
        kind: &'static str,
        metadata: &ObjectMeta,
        deletion: DeletionPolicy,
    ) -> Result<Self, Invalid> {
        let (component, part_of) = metadata::component(metadata);
        Ok(Self {
            kind,
            name: object_name(metadata, NAME_CHARS_MAX)?,
            namespace: metadata.namespace.clone().unwrap_or_default(),
            uid: metadata.uid.clone().unwrap_or_default(),
            component,
            part_of,
            deletion,
        })
    }

    /// Name of one of its objects: `<tier>-<part>`.
    pub(crate) fn object_name(&self, part: &str) -> String {
        format!("{}-{part}", self.name)
    }

    /// Name of the Secret with all its [credentials].
    pub(crate) fn auth_secret(&self) -> String {
        self.object_name("auth")
    }

    /// Name of the copy that its pods read after that Secret was lost.
    pub(crate) fn auth_copy(&self) -> String {
        self.object_name("auth-copy")
    }

    /// Name of the Secret with the credentials of its clients.
    pub(crate) fn binding_secret(&self) -> String {
        self.object_name("binding")
    }

    /// DNS name of one of its Services, valid in all namespaces.
    pub(crate) fn host(&self, service: &str, cluster_domain: &str) -> String {
        names::host(service, &self.namespace, cluster_domain)
    }

    pub(crate) fn labels(&self) -> BTreeMap<String, String> {
        let part_of = self.part_of.as_deref();
        self.owner().labels(&self.component, part_of)
    }

    /// Labels that select its pods. They never change.
    pub(crate) fn selector(&self) -> BTreeMap<String, String> {
        BTreeMap::from([
            (labels::OWNER_KIND.to_owned(), self.kind.to_owned()),
            (labels::OWNER_NAME.to_owned(), self.name.clone()),
        ])
    }

    /// Metadata of an object that is deleted with the tier.
    pub(crate) fn metadata(&self, name: String) -> ObjectMeta {
        self.owner().child(name, self.labels())
    }

    /// Metadata of an object that is deleted with the data. It has no owner reference if the data
    /// outlives the tier.
    pub(crate) fn metadata_beside_data(&self, name: String) -> ObjectMeta {
        let metadata = self.metadata(name);
        match self.deletion {
            DeletionPolicy::Delete => metadata,
            DeletionPolicy::Keep => ObjectMeta {
                owner_references: None,
                ..metadata
            },
        }
    }

    /// A root cause with the tier itself as the failing object.
    pub(crate) fn cause(&self, reason: Reason, detail: impl Into<String>) -> RootCause {
        self.blamed(Cause::new(reason, detail.into()))
    }

    /// The root cause with the tier itself as the failing object.
    pub(crate) fn blamed(&self, cause: Cause) -> RootCause {
        cause.at(&self.component, &format!("{}/{}", self.kind, self.name))
    }

    fn owner(&self) -> Owner<'_> {
        Owner {
            kind: self.kind,
            name: &self.name,
            namespace: &self.namespace,
            uid: &self.uid,
        }
    }
}
