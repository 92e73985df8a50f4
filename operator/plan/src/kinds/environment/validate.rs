//! Validation of an Environment and of an EnvironmentNamespace.

use std::collections::BTreeSet;

use orlop_crds::{
    Environment, EnvironmentNamespace,
    environment::{ContainerLimits, EnvironmentNamespaceSpec, PodSecurity},
    pod::Amounts,
    quantity::Amount,
};

use crate::{
    Invalid, Owner,
    engine::validation::{NAME_CHARS_MAX, object_name},
};

/// A validated Environment.
#[derive(Clone, Debug)]
pub struct ValidatedEnvironment {
    pub(super) name: String,
    uid: String,
    pub(super) namespaces: BTreeSet<String>,
    pub(super) pod_security: PodSecurity,
    pub(super) operator: Option<String>,
    pub(super) settings: EnvironmentNamespaceSpec,
}

/// A validated EnvironmentNamespace.
#[derive(Clone, Debug)]
pub struct ValidatedNamespace {
    pub(super) name: String,
    uid: String,
    pub(super) settings: EnvironmentNamespaceSpec,
}

impl ValidatedEnvironment {
    pub(super) fn owner(&self) -> Owner<'_> {
        Owner {
            kind: "Environment",
            name: &self.name,
            namespace: "",
            uid: &self.uid,
        }
    }
}

impl ValidatedNamespace {
    pub(super) fn owner(&self) -> Owner<'_> {
        Owner {
            kind: "EnvironmentNamespace",
            name: &self.name,
            namespace: &self.name,
            uid: &self.uid,
        }
    }
}

pub(super) fn environment(object: &Environment) -> Result<ValidatedEnvironment, Invalid> {
    let spec = &object.spec;
    settings(&spec.settings)?;
    Ok(ValidatedEnvironment {
        name: object_name(&object.metadata, NAME_CHARS_MAX)?,
        uid: object.metadata.uid.clone().unwrap_or_default(),
        namespaces: spec.namespaces.iter().cloned().collect(),
        pod_security: spec.pod_security.unwrap_or_default(),
        operator: spec.operator.clone(),
        settings: spec.settings.clone(),
    })
}

pub(super) fn namespace(object: &EnvironmentNamespace) -> Result<ValidatedNamespace, Invalid> {
    let metadata = &object.metadata;
    if metadata.name != metadata.namespace {
        return Err(Invalid::new(
            "metadata.name",
            "must be the name of the namespace",
        ));
    }
    settings(&object.spec)?;
    Ok(ValidatedNamespace {
        name: metadata.name.clone().unwrap_or_default(),
        uid: metadata.uid.clone().unwrap_or_default(),
        settings: object.spec.clone(),
    })
}

/// A quota of CPU or memory refuses each pod that lacks the amount. Running pods could not be replaced
/// then, so the containers need defaults.
fn settings(spec: &EnvironmentNamespaceSpec) -> Result<(), Invalid> {
    let containers = with_defaults(spec.containers.as_ref());
    for resource in ["cpu", "memory"] {
        let amount = |amounts: &Option<Amounts>| {
            let Amounts { cpu, memory } = amounts.as_ref()?;
            let quantity = if resource == "cpu" { cpu } else { memory };
            Amount::parse(quantity.as_ref()?.as_str())
        };
        let (request, limit) = (
            amount(&containers.default_requests),
            amount(&containers.default_limits),
        );
        for (counted, field, default) in [
            (resource.to_owned(), "defaultRequests", request),
            (format!("requests.{resource}"), "defaultRequests", request),
            (format!("limits.{resource}"), "defaultLimits", limit),
        ] {
            if spec.quota.contains_key(&counted) && default.is_none() {
                let message = format!(
                    "must be set, because the quota of `{counted}` refuses pods without it"
                );
                return Err(Invalid::new(
                    format!("spec.containers.{field}.{resource}"),
                    message,
                ));
            }
        }
        if ![request, limit, amount(&containers.max)]
            .into_iter()
            .flatten()
            .is_sorted()
        {
            let message = format!(
                "must not have more `{resource}` in `defaultRequests` than in `defaultLimits`, nor there than in `max`"
            );
            return Err(Invalid::new("spec.containers", message));
        }
    }
    Ok(())
}

/// The amounts with the defaults that the API server gives a LimitRange.
pub(super) fn with_defaults(declared: Option<&ContainerLimits>) -> ContainerLimits {
    let ContainerLimits {
        default_requests,
        default_limits,
        max,
    } = declared.cloned().unwrap_or_default();
    let or = |own: Option<Amounts>, other: &Option<Amounts>| {
        let (own, other) = (own.unwrap_or_default(), other.clone().unwrap_or_default());
        Some(Amounts {
            cpu: own.cpu.or(other.cpu),
            memory: own.memory.or(other.memory),
        })
    };
    let default_limits = or(default_limits, &max);
    ContainerLimits {
        default_requests: or(default_requests, &default_limits),
        default_limits,
        max,
    }
}
