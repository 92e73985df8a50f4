//! Status of a cache: its state, its root cause and its nodes.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use orlop_contract::cache::Conflict;
use orlop_crds::{
    BindingReference, CacheTierStatus, CommonStatus as _, ConditionType, Fix, Reason, RootCause,
    cache_tier::{CacheFormation, CacheNode, EffectiveCache, FormationPhase},
};

use super::{
    CacheCause, build,
    config::PORT,
    conflicts, kept_volumes,
    progress::{NodeState, Progress},
    proxy, sentinels, sizes,
    tls::Certificate,
    validate::ValidatedCache,
    zones,
};
use crate::{
    Observed, Readiness, diagnosis,
    kube::pod_status,
    protocols::valkey::shape::{Formation, Size},
};

/// Time in which the node in a new pod usually answers.
const START_TIME: SignedDuration = SignedDuration::from_mins(1);

/// State of a cache in one pass.
pub(super) struct View<'a> {
    pub(super) cache: &'a ValidatedCache,
    pub(super) observed: &'a Observed,
    /// Whether this pass writes anything.
    pub(super) is_pending: bool,
    /// Whether pods wait for their restart.
    pub(super) has_outdated_pods: bool,
    pub(super) progress: Option<&'a Progress>,
    pub(super) certificate: &'a Certificate,
    pub(super) conflicts: Vec<Conflict>,
    pub(super) now: Timestamp,
}

fn record(formation: &Formation) -> CacheFormation {
    CacheFormation {
        phase: if formation.formed {
            FormationPhase::Formed
        } else {
            FormationPhase::Forming
        },
        primaries: formation
            .primaries
            .iter()
            .map(|index| i32::from(*index))
            .collect(),
        replicas_per_shard: Some(formation.replicas_per_shard.into()),
    }
}

impl View<'_> {
    pub(super) fn status(&self, recorded: Option<&CacheTierStatus>) -> CacheTierStatus {
        let cache = self.cache;
        let nodes = self.nodes(recorded);
        let ready = nodes.iter().filter(|node| node.ready).count();
        CacheTierStatus {
            summary: Some(format!("{ready}/{}", nodes.len())),
            nodes,
            formation: match self.progress {
                Some(progress) => progress.step.formation.as_ref().map(record),
                None => recorded.and_then(|status| status.formation.clone()),
            },
            endpoint: Some(format!(
                "{}://{}:{PORT}",
                self.certificate.scheme(),
                build::host(cache)
            )),
            conflicts: self.conflicts.clone(),
            binding: Some(BindingReference::of(&cache.tier.name)),
            effective: Some(self.effective(recorded)),
            ..CacheTierStatus::default()
        }
    }

    /// The wanted values, except for sizes that are not reached yet.
    fn effective(&self, recorded: Option<&CacheTierStatus>) -> EffectiveCache {
        let reached = self.cache.volumes.reached(self.observed);
        let mut effective = EffectiveCache {
            storage: reached.size,
            storage_class_name: reached.class,
            ..self.cache.effective.clone()
        };
        let Some(recorded) = recorded.and_then(|status| status.effective.as_ref()) else {
            return effective;
        };
        let is_complete = self.progress.is_some_and(|it| it.step.cause.is_none());
        if self.cache.formation.is_some() && !is_complete {
            effective.shards = recorded.shards;
            effective.replicas_per_shard = recorded.replicas_per_shard;
        }
        effective
    }

    /// `None` after a restart of the operator or of a pod, until the nodes were polled.
    pub(super) fn readiness(&self, recorded: Option<&CacheTierStatus>) -> Option<Readiness> {
        let step = self.progress.map(|it| &it.step);
        if step.is_some_and(|step| step.cause.is_none()) {
            return Some(
                self.unfinished()
                    .unwrap_or_else(|| self.available(recorded)),
            );
        }
        let pods = self.node_pods();
        let of_nodes = diagnosis::diagnose(None, &pods, self.observed, self.now);
        let of_pods = of_nodes
            .map(|cause| {
                zones::explain(
                    self.cache.tier.blamed(cause),
                    self.cache,
                    &pods,
                    self.observed,
                )
            })
            .or_else(|| {
                let of_sentinels = sentinels::cause(self.cache, self.observed, self.now);
                let is_theirs =
                    step.is_some_and(|it| it.cause == Some(CacheCause::SentinelsMissing));
                of_sentinels.filter(|it| is_theirs && it.reason != Reason::Progressing)
            });
        if let Some(cause) = of_pods {
            return Some(self.cache.volumes.explain(cause, self.observed).into());
        }
        if let Some((step, cause)) = step.and_then(|step| Some((step, step.cause.as_ref()?))) {
            if self.primary_may_be_starting(cause) {
                let detail = "a shard waits for nodes that are starting";
                return Some(self.cache.tier.cause(Reason::Starting, detail).into());
            }
            let formation = step.formation.as_ref();
            let formed = formation.is_some_and(|formation| formation.formed);
            let reason = match cause.reason(formed) {
                Reason::Degraded if self.waits_for_new_nodes(recorded) => Reason::Progressing,
                reason => reason,
            };
            let tier = &self.cache.tier;
            let fix = cause.fix(&tier.name).unwrap_or_else(|| reason.into());
            return Some(tier.cause(reason, cause.to_string()).with_fix(fix).into());
        }
        // The recorded readiness belongs to the earlier spec.
        if self.has_changes(recorded) {
            let message = "the nodes are being read before a change";
            return Some(self.cache.tier.cause(Reason::Progressing, message).into());
        }
        let is_new = recorded.is_none_or(|status| status.conditions.is_empty());
        (is_new || !self.all_ready()).then(|| {
            let cause = self
                .cache
                .tier
                .cause(Reason::Starting, "the nodes are starting");
            cause.into()
        })
    }

    /// Whether the primary of a shard may be among the nodes that are just starting. A replica often starts some
    /// seconds earlier, and nobody should be told to give up writes then.
    fn primary_may_be_starting(&self, cause: &CacheCause) -> bool {
        let is_concerned = |shard_of_pod: u16| match cause {
            CacheCause::PromotionNeeded { shard, .. }
            | CacheCause::OnlyOldKeys { shard, .. }
            | CacheCause::ShardDown { shard, .. } => *shard == shard_of_pod,
            CacheCause::NoMajority { .. } | CacheCause::OwnersMissing => true,
            _ => false,
        };
        let is_starting = |pod: &Pod| {
            let role = || self.progress?.nodes.get(pod.metadata.name.as_ref()?)?.role;
            let created = pod.metadata.creation_timestamp.as_ref();
            role().is_none()
                && created.is_some_and(|time| self.now.duration_since(time.0) < START_TIME)
        };
        self.size()
            .positions()
            .filter(|(shard, _)| is_concerned(*shard))
            .filter_map(|(shard, index)| self.observed.pod(&self.cache.shape.pod(shard, index)))
            .any(is_starting)
    }

    fn size(&self) -> Size {
        kept_volumes::running_size(self.cache, self.observed)
    }

    /// Whether a ready cache has got another size or other pods in its spec.
    fn has_changes(&self, recorded: Option<&CacheTierStatus>) -> bool {
        let size = |it: &EffectiveCache| (it.shards, it.replicas_per_shard);
        let ready = recorded.filter(|status| {
            let ready = status.condition(ConditionType::Ready);
            ready.is_some_and(|ready| ready.status == "True")
        });
        let effective = ready.and_then(|status| status.effective.as_ref());
        effective
            .is_some_and(|it| self.has_outdated_pods || size(it) != size(&self.cache.effective))
    }

    /// Whether the cache grows, and all its earlier nodes are ready.
    fn waits_for_new_nodes(&self, recorded: Option<&CacheTierStatus>) -> bool {
        let Some(earlier) = recorded.and_then(|status| status.effective.as_ref()) else {
            return false;
        };
        let is_new = |(shard, index): (u16, u16)| {
            i32::from(shard) >= earlier.shards || i32::from(index) > earlier.replicas_per_shard
        };
        let mut nodes = self.size().positions().zip(self.nodes(recorded));
        self.size().positions().any(is_new)
            && nodes.all(|(position, node)| node.ready || is_new(position))
    }

    /// Pods of the nodes that must run.
    fn node_pods(&self) -> Vec<&Pod> {
        let name = |(shard, index)| self.cache.shape.pod(shard, index);
        let names = self.size().positions().map(name);
        names.filter_map(|name| self.observed.pod(&name)).collect()
    }

    fn all_ready(&self) -> bool {
        let ready = self
            .node_pods()
            .into_iter()
            .filter(|pod| pod_status::is_ready(pod));
        ready.count() == self.size().positions().count()
    }

    /// What is left to do beside the complete cluster.
    fn unfinished(&self) -> Option<Readiness> {
        let pending = self.is_pending.then(|| {
            let detail = "the objects of the cache are being updated";
            self.cache.tier.cause(Reason::Progressing, detail)
        });
        let Self {
            cache,
            observed,
            now,
            ..
        } = *self;
        let cause = (self.certificate.problem.clone())
            .map(|problem| cache.tier.blamed(problem))
            .or_else(|| proxy::cause(cache.proxy.as_ref()?, observed, now))
            .or_else(|| sentinels::cause(cache, observed, now))
            .or(pending)
            .or_else(|| self.lack_of_memory())?;
        Some(cause.into())
    }

    /// Only the status reports this. As a cause of the cluster, it would hold up the restarts that bring more memory.
    fn lack_of_memory(&self) -> Option<RootCause> {
        self.progress?.nodes.values().find(|node| node.is_full)?;
        let detail =
            "the keys fill the memory of a primary, which can evict none and so refuses new ones";
        let fix = "raise `memory`, delete keys, or set an `evictionPolicy` that may remove them";
        let cause = self.cache.tier.cause(Reason::MemoryFull, detail);
        Some(cause.with_fix(Fix::change("memory", fix)))
    }

    fn available(&self, recorded: Option<&CacheTierStatus>) -> Readiness {
        let shape = &self.cache.shape;
        let warning = sizes::volume_warning(&self.cache.effective, self.cache.memory);
        let warning = warning.map(|warning| format!("; {warning}"));
        let Size {
            shards,
            replicas_per_shard,
        } = shape.size;
        let state = if self.cache.is_replicated() {
            format!("a primary with {replicas_per_shard} replicas holds all keys")
        } else {
            format!("{shards} shards with {replicas_per_shard} replicas each hold all slots")
        };
        Readiness::available(format!(
            "{state}{}{}{}{}",
            zones::remark(
                self.cache,
                &self.nodes(recorded),
                &self.node_pods(),
                self.observed
            ),
            warning.unwrap_or_default(),
            self.cache.volumes.remarks(self.observed),
            conflicts::remark(&self.conflicts)
        ))
    }

    /// State of each node by its own answer. A node without an answer keeps its recorded state.
    fn nodes(&self, recorded: Option<&CacheTierStatus>) -> Vec<CacheNode> {
        let shape = &self.cache.shape;
        // Claims are read as long as a node is not ready, so the removal of a mark is repeated if it fails.
        let outdated = kept_volumes::outdated(self.observed);
        let node = |(shard, index)| {
            let name = shape.stateful_set(shard, index);
            let last =
                recorded.and_then(|status| status.nodes.iter().find(|node| node.name == name));
            let read = self
                .progress
                .and_then(|it| it.nodes.get(&shape.pod(shard, index)));
            if let (None, Some(last)) = (read, last) {
                return last.clone();
            }
            let NodeState {
                role,
                zone,
                slots,
                epoch,
                ready,
                is_full: _,
            } = read.cloned().unwrap_or_default();
            CacheNode {
                shard: i32::from(shard),
                role,
                zone: zone.or_else(|| last?.zone.clone()),
                slots,
                epoch,
                ready: ready && !outdated.contains(&shape.pod(shard, index)),
                name,
            }
        };
        self.size().positions().map(node).collect()
    }
}
