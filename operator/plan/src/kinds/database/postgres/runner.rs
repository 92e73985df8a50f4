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
use crate::tier::{self, Rendering, older_default};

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

/// How a node starts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Start {
    /// Whether its first program is the agent. Otherwise it is the entry point of the image.
    pub(super) has_agent: bool,
    pub(super) rendering: Rendering,
}

impl Runner {
    /// `stateful_sets` renders the nodes for a runner.
    pub(super) fn choose(
        pass: Pass<'_>,
        is_restoring: bool,
        stateful_sets: impl Fn(&Self) -> Vec<StatefulSet>,
    ) -> Self {
        let as_existing = |newest: &Self, rendering| {
            let has_agent = agent_image(pass).is_some();
            if is_restoring || (pass.postgres.needs_agent() && !has_agent) {
                return newest.clone();
            }
            let default = || has_default_resources(pass).then(default_resources);
            Self {
                start: Start {
                    has_agent,
                    rendering,
                },
                image: older_image(pass).unwrap_or_else(|| newest.image.clone()),
                resources: pass.postgres.resources.clone().or_else(default),
            }
        };
        let newest = Self::newest(pass, is_restoring);
        tier::choose(newest, pass.observed, as_existing, stateful_sets)
    }

    /// The runner of nodes that start anyway.
    pub(super) fn newest(pass: Pass<'_>, is_restoring: bool) -> Self {
        let images = &pass.postgres.images;
        let needs_agent = is_restoring || pass.postgres.needs_agent();
        // A user's image stays after it has left the spec, unless the agent is needed or no node starts with it.
        let pods = pass.existing().filter_map(|node| pass.pod(node));
        let is_broken = tier::needs_image(pass.observed) || tier::all_crash(pods);
        let of_user = images.recorded.as_ref().filter(|_| !is_broken);
        let of_user = of_user.filter(|_| older_image(pass).is_none() && !needs_agent);
        let of_user = images.declared.as_ref().or(of_user);
        let image = of_user.unwrap_or(&images.default).clone();
        let with_agent = agent_image(pass).or(of_user.is_none().then_some(OWN_IMAGE));
        let has_agent = with_agent.is_some_and(|known| older_default(known, &image).is_some());
        let start = Start {
            has_agent: needs_agent || has_agent,
            rendering: Rendering::NEWEST,
        };
        Self {
            start,
            image,
            resources: Some(
                pass.postgres
                    .resources
                    .clone()
                    .unwrap_or_else(default_resources),
            ),
        }
    }
}

/// The recorded image, if the spec names none and it is an older version of the default.
fn older_image(pass: Pass<'_>) -> Option<String> {
    let images = &pass.postgres.images;
    let recorded = images
        .recorded
        .as_ref()
        .filter(|_| images.declared.is_none());
    older_default(recorded?, &images.default)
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

/// Orlop 0.1.0 gave a node without `resources` no requests.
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
    let pod = pass.pod_spec(0)?;
    let mut containers = pod.containers.iter();
    let agent = containers.find(|it| it.env.iter().flatten().any(|it| it.name == CONFIG));
    agent?.image.as_deref()
}
