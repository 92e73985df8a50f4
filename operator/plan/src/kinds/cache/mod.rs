//! CacheTier: a Valkey Cluster of `shards x (1 + replicasPerShard)` nodes. Each node is a
//! StatefulSet with one pod. A proxy presents the cluster as one server.

pub mod action;
mod build;
pub mod cause;
mod cluster_view;
mod config;
mod eviction;
mod failover;
mod formation;
pub mod machine;
pub mod moves;
pub mod placement;
pub(crate) mod protocol;
mod proxy;
pub mod reading;
mod resizing;
pub mod shape;
mod sizes;
pub mod slots;
mod status;
mod validate;
mod verification;
mod workloads;

use jiff::Timestamp;
use orlop_crds::{CacheTier, CacheTierStatus, Reason};

pub use action::Action;
pub use cause::CacheCause;
pub use machine::{Step, is_still_due, step};
pub use proxy::proxy_selector;
pub use reading::CacheReading;
pub use shape::{Formation, Promotion, Shape, Size, ZoneRule};

pub use crate::kinds::tier::restarts::Restarts;

use self::{
    build::CacheCredentials,
    config::{ADMIN_USER, PORT},
    status::View,
    validate::ValidatedCache,
};
pub(crate) use self::{eviction::set_eviction_defaults, validate::NAME_CHARS_MAX};
use crate::{
    Invalid, Kind, ObjectName, Observed, Password, Reconcile, Report, Settings, Sources,
    ValkeyNode, ValkeySource, ValkeyTask, Writes,
    engine::{present_reason, soon},
    kinds::tier::{self, restarts},
    kube::diagnosis,
};

/// Label that the API server copies from a node to its pods (KEP-4742).
const ZONE_LABEL: &str = "topology.kubernetes.io/zone";

/// Annotation on a CacheTier that asks for one failover. Its value is `<pod>@<epoch>`: the pod of a
/// replica, and the epoch of its primary.
pub const FAILOVER_ANNOTATION: &str = "orlop.dev/failover";

impl Reconcile for CacheTier {
    type Valid = ValidatedCache;

    const FIELD_MANAGER: &'static str = "orlop-cachetier";
    const CHILDREN: &'static [Kind] = &[
        Kind::ConfigMap,
        Kind::Deployment,
        Kind::PodDisruptionBudget,
        Kind::Secret,
        Kind::Service,
        Kind::StatefulSet,
    ];

    fn validate(&self, settings: &Settings) -> Result<ValidatedCache, Invalid> {
        validate::validate(self, settings)
    }

    fn secrets(cache: &ValidatedCache) -> Vec<String> {
        build::secrets(&cache.tier.name)
    }

    fn configuration(cache: &ValidatedCache, observed: &Observed) -> Vec<ObjectName> {
        cache
            .volumes
            .claims(workloads::pods(cache, observed), observed)
    }

    fn sources(cache: &ValidatedCache, observed: &Observed) -> Sources {
        Sources {
            valkey: source(cache, observed),
            ..Sources::default()
        }
    }

    fn plan(
        cache: &ValidatedCache,
        recorded: Option<&CacheTierStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<CacheTierStatus> {
        let formation = cache.formation.as_ref();
        let credentials = CacheCredentials::of(cache, observed);
        let nodes = workloads::to_create(&cache.shape, formation, recorded, observed);
        let cache = &build::keep_rendering(cache, &credentials, &nodes, observed);
        let objects = build::objects(cache, &credentials, &nodes, observed);
        let writes = |may_remove| {
            let keep = workloads::to_keep(cache, may_remove, observed);
            Writes::new(objects.clone(), keep, recorded, observed)
        };
        let without_removals = writes(false);
        let shape = Shape {
            restarts: restarts::of(&without_removals, observed),
            ..cache.shape.clone()
        };

        let snapshot = observed.snapshots.valkey.as_ref();
        let reading = snapshot.and_then(|snapshot| snapshot.recent(now));
        let step = reading.map(|reading| step(&shape, reading, formation));
        let step = step.as_ref();
        let has_more_nodes = observed.stateful_sets().count() > nodes.len();
        let may_remove = has_more_nodes && step.is_some_and(|step| step.may_remove);
        let mut writes = if may_remove {
            writes(true)
        } else {
            without_removals
        };
        let restart = step.and_then(|step| step.restart.as_deref());
        restarts::delay(&mut writes, restart, observed);
        // A refused write stops the commands of its pass, and an expansion may be refused for ever.
        if step.is_none_or(|step| step.actions.is_empty()) {
            writes
                .list
                .extend(cache.volumes.writes(&cache.tier, observed));
        }

        let view = View {
            cache,
            observed,
            is_pending: !writes.list.is_empty() || has_more_nodes,
            has_outdated_pods: !shape.restarts.outdated.is_empty(),
            step: reading.zip(step),
            now,
        };
        let readiness = view.readiness(recorded);
        let reason = present_reason(readiness.as_ref(), recorded);
        Report {
            actions: actions(cache, &shape, observed, step),
            wake_at: reason
                .filter(|reason| *reason != Reason::Available)
                .map(|_| soon(now)),
            ..Report::new(view.status(recorded), readiness, writes)
        }
    }
}

fn actions(
    cache: &ValidatedCache,
    shape: &Shape,
    observed: &Observed,
    step: Option<&Step>,
) -> Vec<crate::Action> {
    let (Some(step), Some(source)) = (step, source(cache, observed)) else {
        return Vec::new();
    };
    let task = |action: &Action| {
        crate::Action::Valkey(Box::new(ValkeyTask {
            source: source.clone(),
            shape: shape.clone(),
            formation: step.formation.clone(),
            action: action.clone(),
        }))
    };
    step.actions.iter().map(task).collect()
}

/// `None` until the credentials are stored: before that, each pass generates others.
fn source(cache: &ValidatedCache, observed: &Observed) -> Option<ValkeySource> {
    observed.get(Kind::Secret, &cache.tier.object_name("auth"))?;
    let credentials = CacheCredentials::of(cache, observed);
    let nodes = workloads::pods(cache, observed).into_iter().map(|name| {
        let pod = observed.pod(&name);
        ValkeyNode {
            address: pod.and_then(diagnosis::address),
            zone: pod.and_then(|pod| pod.metadata.labels.as_ref()?.get(ZONE_LABEL).cloned()),
            name,
        }
    });
    Some(ValkeySource {
        nodes: nodes.collect(),
        port: PORT,
        has_move_log: tier::Rendering::of_tier(observed) != Some(tier::Rendering::V1),
        user: ADMIN_USER.to_owned(),
        password: Password::new(credentials.admin_password().to_owned()),
    })
}
