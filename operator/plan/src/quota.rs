//! Checks whether the ResourceQuotas of a namespace allow pods before they are created, and adds
//! limits that a quota requires.
//!
//! Only certain facts count: amounts in the pod template, and quotas that certainly apply to the
//! pods. A quota with other scopes, an amount that a LimitRange may set and a quota without a
//! status are ignored. The API server decides when a pod is created, and its refusal is reported
//! too.

use k8s_openapi::{
    api::core::v1::{
        Container, PodSpec, PodTemplateSpec, ResourceQuota, ResourceQuotaSpec,
        ScopedResourceSelectorRequirement,
    },
    apimachinery::pkg::api::resource::Quantity,
};
use orlop_crds::{Fix, Reason, quantity::Amount, release::Shortage};

use crate::{Object, Observed, kube::pod_status::deployment_condition};

/// CPU limit of Orlop's own programs where a quota requires one. Elsewhere they have none, because
/// the kernel would pause them while the node has free CPU.
const CPU_LIMIT: &str = "500m";
const CPU_LIMITS: &str = "limits.cpu";
/// The API server's words for a pod without an amount that a quota counts.
const MUST_SPECIFY: &str = "must specify ";

/// Objects of which a revision needs exactly one.
const ONE_PER_REVISION: [&str; 3] = [
    "count/controllerrevisions.apps",
    "count/deployments.apps",
    "count/replicasets.apps",
];

/// Free quota for the pods of one revision.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct QuotaHeadroom(Vec<Limit>);

/// One resource of one quota.
#[derive(Clone, Debug, PartialEq)]
struct Limit {
    quota: String,
    resource: String,
    need: Need,
    hard: Amount,
    used: Amount,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Need {
    PerPod(Amount),
    PerRevision,
}

impl QuotaHeadroom {
    pub(crate) fn of(quotas: &[ResourceQuota], template: &PodTemplateSpec) -> Self {
        let Some(pod) = &template.spec else {
            return Self::default();
        };
        let applying = quotas.iter().filter(|quota| applies(quota, pod));
        let mut limits: Vec<_> = applying.flat_map(|quota| limits(quota, pod)).collect();
        // The first limit that is too low is reported. It must not depend on the cache's order.
        limits.sort_by(|a, b| (&a.quota, &a.resource).cmp(&(&b.quota, &b.resource)));
        Self(limits)
    }

    /// What is missing for `pods` more pods. `is_new`: the revision has no Deployment yet.
    ///
    /// A `reported` shortage stays as it is while the same is missing. The amount left changes with
    /// every pod in the namespace, and the status must not change with it.
    pub(crate) fn shortage(
        &self,
        pods: u32,
        is_new: bool,
        reported: Option<&Shortage>,
    ) -> Option<Shortage> {
        let missing = self
            .0
            .iter()
            .filter_map(|limit| limit.shortage(pods, is_new));
        let missing: Vec<_> = missing.collect();
        let same = reported.filter(|old| missing.iter().any(|new| is_same(new, old)));
        same.or(missing.first()).cloned()
    }
}

impl Limit {
    fn shortage(&self, pods: u32, is_new: bool) -> Option<Shortage> {
        let needed = match self.need {
            Need::PerPod(amount) => amount * pods,
            Need::PerRevision if is_new => Amount::whole(1),
            Need::PerRevision => return None,
        };
        let left = self.hard.without(self.used);
        let in_bytes = self.resource.contains("memory") || self.resource.contains("storage");
        (needed > left).then(|| Shortage {
            quota: self.quota.clone(),
            resource: self.resource.clone(),
            pods: i32::try_from(pods).unwrap_or(i32::MAX),
            needed: needed.text(in_bytes),
            left: left.text(in_bytes),
            hard: self.hard.text(in_bytes),
        })
    }
}

/// The fix for a lack of this resource of a quota. Fewer replicas are no remedy for a program, because one may
/// be all that is declared.
pub(crate) fn lowering(resource: &str) -> Fix {
    let usual = Reason::QuotaExceeded;
    match resource {
        "cpu" | "memory" => Fix::change(format!("resources.requests.{resource}"), usual.fix()),
        "requests.cpu" | "requests.memory" | CPU_LIMITS | "limits.memory" => {
            Fix::change(format!("resources.{resource}"), usual.fix())
        }
        // The quota of one storage class has that class as a prefix.
        _ if resource.ends_with("requests.storage") => {
            Fix::change("storage", "raise the quota, or lower `storage`")
        }
        _ => usual.into(),
    }
}

/// Action that solves a quota's refusal of pods. `None` for another refusal. Examples are
/// `exceeded quota: compute, requested: requests.memory=1Gi, used: ...` and
/// `failed quota: compute: must specify limits.cpu for: web; limits.memory for: web`.
pub(crate) fn fix(refusal: &str) -> Option<Fix> {
    if let Some((_, requested)) = refusal.split_once(", requested: ") {
        return Some(lowering(requested.split('=').next()?));
    }
    let (_, missing) = refusal.split_once(MUST_SPECIFY)?;
    let amounts = missing
        .split("; ")
        .filter_map(|part| part.split(" for: ").next());
    let fields = amounts
        .flat_map(|amounts| amounts.split(','))
        .map(|amount| {
            let requests = if amount.contains('.') {
                ""
            } else {
                "requests."
            };
            format!("resources.{requests}{amount}")
        });
    let fields: Vec<_> = fields.collect();
    let sentence = format!("set `{}`", fields.join("` and `"));
    Some(Fix::change(fields.first()?, sentence))
}

/// Adds a CPU limit to new Deployments, and to those whose pods a quota refuses without one. Others
/// may get their limits from a LimitRange, and a new limit would replace their pods.
pub(crate) fn add_missing_limits(desired: &mut [Object], observed: &Observed) {
    for object in desired {
        let name = object.name().name;
        let Object::Deployment(desired) = object else {
            continue;
        };
        let needs_limits = observed.deployment(&name).is_none_or(|live| {
            let failure = deployment_condition(live, "ReplicaFailure");
            let refusal = failure.and_then(|failure| failure.message.as_deref());
            let pod = live.spec.as_ref().and_then(|it| it.template.spec.as_ref());
            let mut containers = pod.into_iter().flat_map(|pod| &pod.containers);
            containers.any(|container| amount(CPU_LIMITS, container).is_some())
                || refusal.is_some_and(|refusal| refusal.contains(MUST_SPECIFY))
        });
        if let Some(spec) = desired.spec.as_mut().filter(|_| needs_limits) {
            add_required_limits(&mut spec.template, &observed.quotas);
        }
    }
}

/// Adds a CPU limit to containers without one if a quota requires it.
pub(crate) fn add_required_limits(template: &mut PodTemplateSpec, quotas: &[ResourceQuota]) {
    let Some(pod) = &mut template.spec else {
        return;
    };
    let is_required = quotas.iter().any(|quota| {
        let hard = quota.spec.as_ref().and_then(|spec| spec.hard.as_ref());
        applies(quota, pod) && hard.is_some_and(|hard| hard.contains_key(CPU_LIMITS))
    });
    if !is_required {
        return;
    }
    let further = pod.init_containers.iter_mut().flatten();
    for container in pod.containers.iter_mut().chain(further) {
        // A limit must not be lower than the request.
        let request = amount("requests.cpu", container);
        let request = request.filter(|request| Some(*request) > Amount::parse(CPU_LIMIT));
        let limit = request.map_or_else(|| CPU_LIMIT.to_owned(), |request| request.text(false));
        let resources = container.resources.get_or_insert_default();
        let limits = resources.limits.get_or_insert_default();
        limits.entry("cpu".to_owned()).or_insert(Quantity(limit));
    }
}

/// Whether two shortages differ at most in the amount that is left.
fn is_same(new: &Shortage, old: &Shortage) -> bool {
    let left = new.left.clone();
    *new == Shortage {
        left,
        ..old.clone()
    }
}

/// Whether the quota certainly counts such pods. They run without a deadline and have no priority
/// class. A LimitRange may decide whether a pod without amounts is `BestEffort`.
fn applies(quota: &ResourceQuota, pod: &PodSpec) -> bool {
    let Some(ResourceQuotaSpec {
        hard: _,
        scopes,
        scope_selector,
    }) = &quota.spec
    else {
        return false;
    };
    let further = pod.init_containers.iter().flatten();
    let containers: Vec<_> = pod.containers.iter().chain(further).collect();
    let resources = || containers.iter().filter_map(|it| it.resources.as_ref());
    let has_amounts = || resources().any(|it| it.requests.is_some() || it.limits.is_some());
    let matches = |scope: &str| match scope {
        "NotTerminating" => true,
        "NotBestEffort" => has_amounts(),
        _ => false,
    };
    let selector = scope_selector.as_ref();
    let mut selected = selector
        .iter()
        .flat_map(|it| it.match_expressions.iter().flatten());
    let is_selected =
        |it: &ScopedResourceSelectorRequirement| it.operator == "Exists" && matches(&it.scope_name);
    scopes.iter().flatten().all(|scope| matches(scope)) && selected.all(is_selected)
}

/// Limits of a quota, from its status: the quota controller enforces those.
fn limits(quota: &ResourceQuota, pod: &PodSpec) -> Vec<Limit> {
    let status = quota.status.clone().unwrap_or_default();
    let (hard, used) = (
        status.hard.unwrap_or_default(),
        status.used.unwrap_or_default(),
    );
    let name = quota.metadata.name.as_deref().unwrap_or_default();
    let limit = |(resource, hard): (&String, &Quantity)| {
        Some(Limit {
            quota: name.to_owned(),
            resource: resource.clone(),
            need: need(resource, pod)?,
            hard: Amount::parse(&hard.0)?,
            used: Amount::parse(&used.get(resource)?.0)?,
        })
    };
    hard.iter().filter_map(limit).collect()
}

/// `None` if the pods need nothing of the resource, or an unknown amount.
fn need(resource: &str, pod: &PodSpec) -> Option<Need> {
    if ONE_PER_REVISION.contains(&resource) {
        return Some(Need::PerRevision);
    }
    if matches!(resource, "pods" | "count/pods") {
        return Some(Need::PerPod(Amount::whole(1)));
    }
    let further = pod.init_containers.iter().flatten();
    let (sidecars, before): (Vec<_>, Vec<_>) =
        further.partition(|it| it.restart_policy.as_deref() == Some("Always"));
    let main = pod.containers.iter().chain(sidecars.iter().copied());
    // The init containers run one after another, beside the sidecars.
    let running = before
        .into_iter()
        .map(|it| total(resource, [it].into_iter().chain(sidecars.iter().copied())));
    let most = running.fold(total(resource, main), |a, b| Some(a?.max(b?)))?;
    Some(Need::PerPod(most))
}

/// Sum of the amounts of containers that run at the same time. `None` if one is unknown.
fn total<'a>(resource: &str, containers: impl Iterator<Item = &'a Container>) -> Option<Amount> {
    let amounts = containers.map(|it| amount(resource, it));
    amounts.reduce(|a, b| a?.checked_add(b?))?
}

/// Amount in the container's spec. Without a request, its limit counts as the request.
fn amount(resource: &str, container: &Container) -> Option<Amount> {
    let resources = container.resources.as_ref()?;
    let limit = |name: &str| resources.limits.as_ref()?.get(name);
    let request = |name: &str| resources.requests.as_ref()?.get(name);
    let amount = if let Some(name) = resource.strip_prefix("limits.") {
        limit(name)
    } else {
        let name = resource.strip_prefix("requests.").unwrap_or(resource);
        request(name).or_else(|| limit(name))
    };
    Amount::parse(&amount?.0)
}

#[cfg(test)]
mod tests;
