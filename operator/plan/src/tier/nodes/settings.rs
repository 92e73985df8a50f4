//! Validation of the settings that the nodes of all engines have.

use orlop_crds::{
    Quantity,
    pod::{Amounts, PodOptions, Resources},
    tier::VolumeHistory,
};

use super::Nodes;
use crate::{
    Invalid, Settings,
    engine::validation::image,
    tier::{Rendering, Storage, Tier, Volumes, older_default},
};

const DEFAULT_CPU: &str = "100m";

/// The settings of an engine's nodes in the spec, and their defaults.
pub(crate) struct NodeSettings<'a> {
    /// Path of the engine in the spec.
    pub(crate) field: &'static str,
    /// See [`Nodes::word`].
    pub(crate) word: &'static str,
    pub(crate) image: (Option<&'a String>, &'a str),
    /// Name of the field with the number of nodes, its value, and the allowed values.
    pub(crate) count: (&'static str, i32, &'static [u8]),
    pub(crate) storage: (Option<&'a Quantity>, &'static str),
    pub(crate) class: Option<&'a String>,
    pub(crate) resources: Option<&'a Resources>,
    pub(crate) default_memory: &'static str,
}

/// What the status says about the existing nodes.
pub(crate) struct Recorded<'a> {
    pub(crate) image: &'a str,
    pub(crate) storage: Storage,
    pub(crate) history: Option<VolumeHistory>,
    pub(crate) members: u8,
}

impl NodeSettings<'_> {
    /// `recorded` is `None` in the first pass.
    pub(crate) fn validate(
        &self,
        tier: &Tier,
        recorded: Option<Recorded<'_>>,
        pods: &PodOptions,
        settings: &Settings,
    ) -> Result<Nodes, Invalid> {
        let field = |name: &str| format!("{}.{name}", self.field);
        let (count_field, count, allowed) = self.count;
        let Some(wanted) = u8::try_from(count).ok().filter(|it| allowed.contains(it)) else {
            let message = format!("must be one of {allowed:?}");
            return Err(Invalid::new(field(count_field), message));
        };
        let image = image(&field("image"), self.image.0, self.image.1)?;
        let existing_image = recorded.as_ref().filter(|_| self.image.0.is_none());
        let existing_image = existing_image.and_then(|it| older_default(it.image, &image));
        let recorded_members = recorded.as_ref().map(|it| it.members);
        let history = recorded.as_ref().and_then(|status| status.history.clone());
        let volumes = Volumes::new(
            self.storage.0,
            &Quantity::new(self.storage.1),
            self.class,
            recorded.map(|it| it.storage),
        )
        .with_history(history);
        let default_memory = Quantity::new(self.default_memory);
        let resources = self.resources.cloned();
        let resources = resources.unwrap_or_else(|| default_resources(&default_memory));
        let memory = memory(&resources).unwrap_or(default_memory);
        Ok(Nodes {
            tier: tier.clone(),
            name: tier.name.clone(),
            word: self.word,
            existing_image,
            image,
            default_image: self.image.1.to_owned(),
            rendering: Rendering::NEWEST,
            wanted,
            recorded_members,
            disk: bytes(volumes.size(), &field("storage"))?,
            volumes,
            memory: bytes(&memory, &field("resources"))?,
            resources,
            pods: pods.clone(),
            cluster_domain: settings.cluster_domain.clone(),
        })
    }
}

fn default_resources(memory: &Quantity) -> Resources {
    let memory = Some(memory.clone());
    Resources {
        requests: Some(Amounts {
            cpu: Some(Quantity::new(DEFAULT_CPU)),
            memory: memory.clone(),
        }),
        limits: Some(Amounts { cpu: None, memory }),
    }
}

/// Memory limit of a node, or else its memory request.
fn memory(resources: &Resources) -> Option<Quantity> {
    let memory = |amounts: &Option<Amounts>| amounts.as_ref()?.memory.clone();
    memory(&resources.limits).or_else(|| memory(&resources.requests))
}

fn bytes(quantity: &Quantity, field: &str) -> Result<u64, Invalid> {
    quantity
        .units()
        .ok_or_else(|| Invalid::new(field, "must be an amount of bytes"))
}
