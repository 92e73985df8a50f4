//! Which image runs the nodes, and whether Orlop's agent starts PostgreSQL in it.
//!
//! An upgrade of the operator restarts no database. So a database keeps its image, its start
//! and its default resources until a change of its spec restarts the nodes anyway.

use k8s_openapi::api::apps::v1::StatefulSet;
use orlop_contract::postgres::CONFIG;
use orlop_crds::{
    Quantity,
    pod::{Amounts, Resources},
};

use super::pass::Pass;
use crate::kinds::tier::{self, Rendering, older_default};

/// Name of the image that has the agent. An installation may have another default image.
const OWN_IMAGE: &str = "orlop-postgres";

/// Requests of a node without `resources`. A pod without requests gets almost no processor time on
/// a busy node and is evicted first, so a release of its clients could stall the database.
const DEFAULT_CPU: &str = "100m";
const DEFAULT_MEMORY: &str = "128Mi";

#[derive(Clone, Debug)]
pub(super) struct Runner {
    pub(super) start: Start,
    pub(super) image: String,
    pub(super) resources: Option<Resources>,
}

/// First program of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Start {
    /// The entry point of the image.
    EntryPoint(Rendering),
    Agent,
}

impl Start {
    pub(super) const fn rendering(self) -> Rendering {
        match self {
            Self::EntryPoint(rendering) => rendering,
            Self::Agent => Rendering::NEWEST,
        }
    }
}

impl Runner {
    /// `stateful_sets` renders the nodes for a runner.
    pub(super) fn choose(
        pass: Pass<'_>,
        is_restoring: bool,
        stateful_sets: impl Fn(&Self) -> Vec<StatefulSet>,
    ) -> Self {
        let images = &pass.postgres.images;
        let needs_agent = is_restoring || pass.postgres.needs_agent();
        let recorded = images
            .recorded
            .as_ref()
            .filter(|_| images.declared.is_none());
        let older = recorded.and_then(|image| older_default(image, &images.default));
        // A user's image stays after it has left the spec, unless the agent is needed.
        let of_user = recorded.filter(|_| older.is_none() && !needs_agent);
        let of_user = images.declared.as_ref().or(of_user);
        let image = of_user.unwrap_or(&images.default).clone();
        let running = agent_image(pass);
        let has_agent = running.or(of_user.is_none().then_some(OWN_IMAGE));
        let has_agent = has_agent.is_some_and(|it| older_default(it, &image).is_some());
        let start = if needs_agent || has_agent {
            Start::Agent
        } else {
            Start::EntryPoint(Rendering::NEWEST)
        };
        let declared = &pass.postgres.resources;
        let as_existing = |newest: &Self, rendering| {
            let start = running.map_or(Start::EntryPoint(rendering), |_| Start::Agent);
            if is_restoring || (needs_agent && start != Start::Agent) {
                return newest.clone();
            }
            let image = older.unwrap_or_else(|| newest.image.clone());
            let default = || has_default_resources(pass).then(default_resources);
            Self {
                start,
                image,
                resources: declared.clone().or_else(default),
            }
        };
        let resources = Some(declared.clone().unwrap_or_else(default_resources));
        tier::choose(
            Self {
                start,
                image,
                resources,
            },
            pass.observed,
            as_existing,
            stateful_sets,
        )
    }
}

fn default_resources() -> Resources {
    Resources {
        requests: Some(Amounts {
            cpu: Some(Quantity::new(DEFAULT_CPU)),
            memory: Some(Quantity::new(DEFAULT_MEMORY)),
        }),
        limits: None,
    }
}

/// The released versions of Orlop gave a node without `resources` no requests.
fn has_default_resources(pass: Pass<'_>) -> bool {
    let sets = pass.observed.stateful_sets();
    let pods = sets.filter_map(|set| set.spec.as_ref()?.template.spec.as_ref());
    pods.filter_map(|pod| {
        pod.containers
            .first()?
            .resources
            .as_ref()?
            .requests
            .as_ref()
    })
    .any(|requests| {
        let amount = |name| requests.get(name).map(|amount| amount.0.as_str());
        (amount("cpu"), amount("memory")) == (Some(DEFAULT_CPU), Some(DEFAULT_MEMORY))
    })
}

/// Image of node 0, if its StatefulSet starts the agent.
pub(super) fn agent_image(pass: Pass<'_>) -> Option<&str> {
    let pod = pass
        .stateful_set(0)?
        .spec
        .as_ref()?
        .template
        .spec
        .as_ref()?;
    let mut containers = pod.containers.iter();
    let agent = containers.find(|it| it.env.iter().flatten().any(|it| it.name == CONFIG));
    agent?.image.as_deref()
}
