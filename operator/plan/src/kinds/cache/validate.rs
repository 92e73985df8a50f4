//! Validation of a CacheTier.

use orlop_crds::{
    CacheTier, CacheTierStatus,
    cache_tier::{
        CacheFormation, CacheMode, EffectiveCache, EvictionPolicy, FormationPhase, Valkey,
        ZoneMajority,
    },
    pod::{PodOptions, Resources},
};

use super::{
    FAILOVER_ANNOTATION, Restarts,
    external::ExternalCache,
    kept_volumes,
    proxy::{self, Proxy},
    sizes,
};
use crate::{
    Invalid, Settings,
    engine::validation::{bounded, image, object_name},
    protocols::valkey::shape::{Formation, Promotion, Shape, Size, ZoneRule},
    tier::{Rendering, Tier, Volumes, older_default},
};

/// A validated CacheTier.
#[derive(Clone, Debug)]
pub enum Hosting {
    Own(Box<ValidatedCache>),
    External(Box<ExternalCache>),
}

/// A cache whose nodes Orlop runs.
#[derive(Clone, Debug)]
pub struct ValidatedCache {
    pub(super) tier: Tier,
    pub(super) shape: Shape,
    /// The nodes that the status records.
    pub(super) formation: Option<Formation>,
    /// Whether the slots are to be distributed over another number of shards.
    pub(super) is_resharding: bool,
    /// Whether the status has a replica without all data.
    pub(super) lacks_copies: bool,
    pub(super) proxy: Option<Proxy>,
    pub(super) volumes: Volumes,
    /// The wanted values. The status has them once they are reached.
    pub(super) effective: EffectiveCache,
    /// Image of the existing pods, if it is an older default.
    pub(super) existing_image: Option<String>,
    pub(super) rendering: Rendering,
    /// Bytes of keys and values that a node holds at most.
    pub(super) memory: u64,
    pub(super) declared_zone_majority: Option<ZoneMajority>,
    pub(super) keyspace_events: Option<String>,
    pub(super) resources: Option<Resources>,
    pub(super) pods: PodOptions,
    pub(super) cluster_domain: String,
}

impl ValidatedCache {
    pub(super) fn is_replicated(&self) -> bool {
        self.effective.mode == Some(CacheMode::Replicated)
    }
}

/// A StatefulSet's name may have 52 characters, since it becomes part of a label. The suffix
/// `-15-3` needs 5 of them.
pub(crate) const NAME_CHARS_MAX: usize = 47;

/// Repeats the checks of the schema whose violation would do harm. An object may have been stored
/// under another version of the definition.
pub(super) fn validate(object: &CacheTier, settings: &Settings) -> Result<Hosting, Invalid> {
    object_name(&object.metadata, NAME_CHARS_MAX)?;
    let tier = Tier::new("CacheTier", &object.metadata, object.spec.deletion())?;
    let recorded = object.status.as_ref().and_then(|it| it.effective.as_ref());
    let mode = object.spec.valkey.as_ref().map(Valkey::mode);
    if recorded.is_some_and(|it| Some(it.mode.unwrap_or_default()) != mode) {
        return Err(Invalid::new("spec", CacheMode::CHANGE_REFUSED));
    }
    let proxy = proxy::validate(object, &tier, settings)?;
    match (&object.spec.valkey, &object.spec.external) {
        (Some(_), None) if mode == Some(CacheMode::Replicated) && proxy.is_none() => {
            let message =
                "must have an image and pods with `mode: Replicated`, because it finds the primary";
            Err(Invalid::new("spec.proxy", message))
        }
        (Some(valkey), None) => {
            let mut cache = own(object, valkey, tier, proxy, settings)?;
            if cache.formation.is_none() {
                let further = kept_volumes::further_claims(&cache);
                cache.volumes = cache.volumes.with_removed(further);
            }
            Ok(Hosting::Own(Box::new(cache)))
        }
        (None, Some(external)) => Ok(Hosting::External(Box::new(ExternalCache {
            tier,
            secret: external.secret_name.clone(),
            proxy,
        }))),
        _ => Err(Invalid::new(
            "spec",
            "must have exactly one of `valkey` and `external`",
        )),
    }
}

fn own(
    object: &CacheTier,
    valkey: &Valkey,
    tier: Tier,
    proxy: Option<Proxy>,
    settings: &Settings,
) -> Result<ValidatedCache, Invalid> {
    let default_image = &settings.images.valkey;
    let image = image("spec.valkey.image", valkey.image.as_ref(), default_image)?;
    let shards = bounded("spec.valkey.shards", valkey.shards(), 1..=16)?;
    let replicas = valkey.replicas_per_shard();
    let replicas_per_shard = bounded("spec.valkey.replicasPerShard", replicas, 0..=3)?;
    let memory = valkey.memory().units().filter(|bytes| *bytes > 0);
    let memory = memory
        .ok_or_else(|| Invalid::new("spec.valkey.memory", "must be a positive amount of bytes"))?;
    let recorded = object.status.as_ref().and_then(|it| it.effective.as_ref());
    let history = object
        .status
        .as_ref()
        .and_then(|status| status.volumes.clone());
    let volumes = sizes::volumes(valkey, memory, recorded)?.with_history(history);
    let existing_image = recorded
        .filter(|_| valkey.image.is_none())
        .and_then(|recorded| older_default(&recorded.image, &image));
    let zone_majority = object.spec.zone_majority();
    let annotations = object.metadata.annotations.as_ref();
    let request = |annotation| Promotion::parse(annotations?.get(annotation)?);
    let proxy_replicas = proxy.as_ref().map_or(0, |proxy| proxy.replicas);
    Ok(ValidatedCache {
        shape: Shape {
            tier: tier.name.clone(),
            size: Size {
                shards,
                replicas_per_shard,
            },
            zones: match zone_majority {
                ZoneMajority::Refuse => ZoneRule::MajoritySurvives,
                ZoneMajority::Allow => ZoneRule::AnyMajority,
            },
            promotion: request(Promotion::ANNOTATION),
            failover: request(FAILOVER_ANNOTATION),
            restarts: Restarts::default(),
            stopping: [].into(),
            outdated_volumes: [].into(),
        },
        formation: object.status.as_ref().and_then(formation),
        is_resharding: recorded.is_some_and(|recorded| recorded.shards != valkey.shards()),
        lacks_copies: object
            .status
            .iter()
            .flat_map(|it| &it.nodes)
            .any(|it| !it.ready),
        proxy,
        effective: EffectiveCache {
            mode: valkey.mode.filter(|mode| *mode == CacheMode::Replicated),
            image,
            shards: valkey.shards(),
            replicas_per_shard: valkey.replicas_per_shard(),
            proxy_replicas: proxy::applies(object, settings).then_some(proxy_replicas),
            memory: valkey.memory(),
            storage: volumes.size().clone(),
            storage_class_name: valkey.storage_class_name.clone(),
            eviction_policy: valkey.eviction_policy(),
            zone_majority,
            deletion: tier.deletion,
        },
        volumes,
        existing_image,
        rendering: Rendering::NEWEST,
        tier,
        memory,
        declared_zone_majority: object.spec.zone_majority,
        keyspace_events: valkey.keyspace_events.clone(),
        resources: valkey.resources.clone(),
        pods: object.spec.pods.clone(),
        cluster_domain: settings.cluster_domain.clone(),
    })
}

/// The recorded formation. `None` if there is none, or if it is beyond the limits.
fn formation(status: &CacheTierStatus) -> Option<Formation> {
    let CacheFormation {
        phase,
        primaries,
        replicas_per_shard,
    } = status.formation.as_ref()?;
    let of_older_status = || Some(status.effective.as_ref()?.replicas_per_shard);
    let replicas_per_shard = u16::try_from(replicas_per_shard.or_else(of_older_status)?).ok()?;
    let index = |index: &i32| {
        u16::try_from(*index)
            .ok()
            .filter(|it| *it <= replicas_per_shard)
    };
    let formation = Formation {
        primaries: primaries.iter().map(index).collect::<Option<_>>()?,
        replicas_per_shard,
        formed: *phase == FormationPhase::Formed,
    };
    let last_shard = formation.size().shards.checked_sub(1)?;
    Size::MAX
        .contains(last_shard, replicas_per_shard)
        .then_some(formation)
}

/// Value of the directive `maxmemory-policy`.
pub(super) fn eviction(cache: &ValidatedCache) -> &'static str {
    EvictionPolicy::as_directive(cache.effective.eviction_policy)
}
