//! The edge of an application: nginx, which routes requests to the components by host and path.
//!
//! It is no kind of its own. The AppPlatform owns its objects, decides which routes it serves, and reports
//! its state.

mod build;
pub(crate) mod certificates;
mod ingress;
mod nginx;
pub(crate) mod rollout;
mod routes;
mod validate;

pub(crate) use self::{
    build::{DesiredEdge, METRICS_PORT},
    routes::{Routed, Routes, Served, Waiting},
    validate::validate,
};
use crate::{
    Owner,
    names::{self, EDGE},
};

/// The identity of an application, and the settings that its edge needs.
#[derive(Clone, Debug)]
pub(crate) struct Application {
    pub(crate) name: String,
    pub(crate) namespace: String,
    pub(crate) uid: String,
    pub(crate) cluster_domain: String,
    pub(crate) edge_image: String,
    /// Whether a limit counts the requests of each client, so that the edge must see their addresses.
    pub(crate) counts_clients: bool,
}

impl Application {
    /// Name of a component's objects.
    pub(crate) fn object_name(&self, component: &str) -> String {
        names::of_component(&self.name, component)
    }

    /// Name of the edge's Deployment and Service.
    pub(crate) fn edge_name(&self) -> String {
        self.object_name(EDGE)
    }

    pub(crate) fn owner(&self) -> Owner<'_> {
        Owner {
            kind: "AppPlatform",
            name: &self.name,
            namespace: &self.namespace,
            uid: &self.uid,
        }
    }
}
