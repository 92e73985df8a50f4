//! Size and storage class of the volumes of a data service.
//!
//! The claim template of a StatefulSet cannot be changed. So it keeps its values, and the operator
//! changes the claims: a bound claim gets a larger size, and a claim that waits without a class gets
//! the declared one. Kubernetes expands a volume if its storage class allows it.

use k8s_openapi::{
    api::core::v1::{PersistentVolumeClaim, PersistentVolumeClaimSpec, VolumeResourceRequirements},
    apimachinery::pkg::{api::resource, apis::meta::v1::ObjectMeta},
};
use orlop_crds::{Fix, Quantity, Reason, Remedy, RootCause, tier::VolumeHistory};

use super::{Tier, lost_volumes};
use crate::{
    Kind, Object, ObjectName, Observed, Write,
    kube::{labels, metadata, pod_status},
};

/// Name of the claim template. The claim of the pod `db-0` is `data-db-0`.
pub(super) const TEMPLATE: &str = "data";
const STORAGE: &str = "storage";

/// What a claim asks for.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Storage {
    pub(crate) size: Quantity,
    /// `None` for the default class of the cluster.
    pub(crate) class: Option<String>,
}

impl Storage {
    pub(crate) fn new(size: &Quantity, class: Option<&String>) -> Self {
        Self {
            size: size.clone(),
            class: class.cloned(),
        }
    }

    fn of(claim: &PersistentVolumeClaim) -> Option<Self> {
        let spec = claim.spec.as_ref()?;
        let size = spec.resources.as_ref()?.requests.as_ref()?.get(STORAGE)?;
        Some(Self {
            size: Quantity::new(&size.0),
            class: spec.storage_class_name.clone(),
        })
    }

    /// A claim or a claim template. Templates are immutable, so it has neither UIDs nor versions.
    pub(crate) fn claim(&self, tier: &Tier, name: &str) -> PersistentVolumeClaim {
        let mut labels = tier.selector();
        labels.insert(labels::MANAGED_BY.to_owned(), labels::ORLOP.to_owned());
        PersistentVolumeClaim {
            metadata: ObjectMeta {
                name: Some(name.to_owned()),
                labels: Some(labels),
                ..ObjectMeta::default()
            },
            spec: Some(PersistentVolumeClaimSpec {
                access_modes: Some(vec!["ReadWriteOnce".to_owned()]),
                ..self.spec()
            }),
            ..PersistentVolumeClaim::default()
        }
    }

    /// What an existing claim can be changed to: a larger size once it is bound, and before that a
    /// class if it has none.
    pub(crate) fn possible_for(&self, claim: &PersistentVolumeClaim) -> Option<Self> {
        let mut changed = Self::of(claim)?;
        if is_waiting(claim) {
            changed.class = changed.class.or_else(|| self.class.clone());
        } else if changed.size.units() < self.size.units() {
            changed.size = self.size.clone();
        }
        Some(changed)
    }

    /// The fields of a claim's spec that have these values.
    fn spec(&self) -> PersistentVolumeClaimSpec {
        let size = resource::Quantity(self.size.to_string());
        PersistentVolumeClaimSpec {
            storage_class_name: self.class.clone(),
            resources: Some(VolumeResourceRequirements {
                requests: Some([(STORAGE.to_owned(), size)].into()),
                limits: None,
            }),
            ..PersistentVolumeClaimSpec::default()
        }
    }
}

/// The volumes of all nodes of one data service.
#[derive(Clone, Debug)]
pub(crate) struct Volumes {
    wanted: Storage,
    /// What the status reports as reached. `None` before the first pass.
    recorded: Option<Storage>,
    /// The size of the spec, if it is smaller than that of the volumes.
    smaller: Option<Quantity>,
    /// Claims of removed nodes. They are read, but neither changed nor compared with the spec.
    removed: Vec<ObjectName>,
    history: Option<VolumeHistory>,
}

impl Volumes {
    /// `size` and `class` are those of the spec. `default` is the size of a new data service without
    /// one.
    ///
    /// Volumes cannot shrink. A smaller size is no error, because a rollback of the spec must not stop
    /// the repairs of the data service.
    pub(crate) fn new(
        size: Option<&Quantity>,
        default: &Quantity,
        class: Option<&String>,
        recorded: Option<Storage>,
    ) -> Self {
        let wanted = match (size, &recorded) {
            (Some(size), Some(recorded)) if size.units() > recorded.size.units() => size,
            (_, Some(recorded)) => &recorded.size,
            (size, None) => size.unwrap_or(default),
        };
        Self {
            smaller: size.filter(|size| size.units() < wanted.units()).cloned(),
            wanted: Storage::new(wanted, class),
            recorded,
            removed: Vec::new(),
            history: None,
        }
    }

    /// Has these claims of removed nodes read in each pass, to learn whether they still exist.
    pub(crate) fn with_removed(self, removed: Vec<ObjectName>) -> Self {
        Self { removed, ..self }
    }

    /// Has the claims read whenever they [may be lost](lost_volumes). `history` is that of the status.
    pub(crate) fn with_history(self, history: Option<VolumeHistory>) -> Self {
        Self { history, ..self }
    }

    pub(super) const fn history(&self) -> Option<&VolumeHistory> {
        self.history.as_ref()
    }

    /// The size that all volumes must reach.
    pub(crate) fn size(&self) -> &Quantity {
        &self.wanted.size
    }

    /// The declared storage class.
    pub(crate) fn class(&self) -> Option<&String> {
        self.wanted.class.as_ref()
    }

    /// Values for the claim template of the StatefulSet `name`.
    pub(crate) fn template(&self, name: &str, observed: &Observed) -> Storage {
        let Some(set) = observed.stateful_set(name) else {
            return self.wanted.clone();
        };
        let templates = set.spec.iter().flat_map(|it| &it.volume_claim_templates);
        match templates.flatten().find_map(Storage::of) {
            // An equal size keeps its spelling, which is part of the fingerprint of the StatefulSet.
            Some(existing) if !self.is_wanted(&existing) => existing,
            _ => self.wanted.clone(),
        }
    }

    /// The claims to read, of these pods. The operator does not watch claims, so it reads them only
    /// if they may differ from the spec: after a change of it, and in the first pass, because a deleted
    /// data service may have left them. They are also read after a pod was replaced.
    pub(crate) fn claims(
        &self,
        pods: impl IntoIterator<Item = String>,
        observed: &Observed,
    ) -> Vec<ObjectName> {
        let is_reached = self.recorded.as_ref().is_some_and(|it| self.is_wanted(it));
        let has_wanted_templates = templates(observed).all(|template| self.is_wanted(&template));
        let may_differ = self.smaller_before_start(observed).is_some()
            || lost_volumes::needs_claims(self.history(), observed);
        if is_reached && has_wanted_templates && !may_differ {
            return self.removed.clone();
        }
        let claims = pods.into_iter().map(|pod| Self::claim_of(&pod));
        claims.chain(self.removed.clone()).collect()
    }

    /// The smaller size of the spec, while no node has started. The larger one may be the reason, for example
    /// because of a quota.
    fn smaller_before_start(&self, observed: &Observed) -> Option<&Quantity> {
        self.smaller
            .as_ref()
            .filter(|_| !observed.stateful_pods().any(pod_status::is_scheduled))
    }

    pub(crate) fn claim_of(pod: &str) -> ObjectName {
        ObjectName::new(Kind::PersistentVolumeClaim, &format!("{TEMPLATE}-{pod}"))
    }

    /// The opposite of [`Self::claim_of`].
    pub(crate) fn pod_of(claim: &str) -> &str {
        claim.split_once('-').map_or(claim, |(_, pod)| pod)
    }

    /// Writes that change claims. They must be the last ones of a pass, because the API server may
    /// refuse them for ever.
    pub(crate) fn writes(&self, tier: &Tier, observed: &Observed) -> Vec<Write> {
        let write = |claim: &PersistentVolumeClaim| {
            let changed = self.wanted.possible_for(claim)?;
            (changed != Storage::of(claim)?)
                .then(|| update(tier, claim, &changed, is_emptied(claim)))
        };
        self.of_nodes(observed).filter_map(write).collect()
    }

    /// The values for the status: the wanted ones, unless a volume is smaller or has another class.
    /// So a size that the storage class refuses can be taken back, and so can one that no volume ever had.
    pub(crate) fn reached(&self, observed: &Observed) -> Storage {
        let sizes = self.of_nodes(observed).filter_map(capacity);
        let smaller = sizes.filter(|size| size.units() < self.size().units());
        let claims = self.of_nodes(observed).filter_map(Storage::of);
        let mut classes = claims.map(|claim| claim.class);
        let mut wanted = self.wanted.clone();
        let unused = self.smaller_before_start(observed);
        if let Some(size) = unused.filter(|_| self.of_nodes(observed).all(is_waiting)) {
            wanted.size = size.clone();
        }
        let other = classes.find(|class| wanted.class.is_some() && *class != wanted.class);
        Storage {
            size: smaller.min_by_key(Quantity::units).unwrap_or(wanted.size),
            class: other.unwrap_or(wanted.class),
        }
    }

    /// How the volumes differ from the spec, for the message of a ready data service. Each remark
    /// starts with a semicolon.
    pub(crate) fn remarks(&self, observed: &Observed) -> String {
        let (reached, size) = (self.reached(observed), self.size());
        let grows = (reached.size != *size).then(|| {
            format!(
                "; volumes are growing from {} to {size}, which some storage drivers finish only when \
                 the pod restarts",
                reached.size
            )
        });
        let larger = (self.smaller.is_some())
            .then(|| format!("; volumes cannot shrink, so they keep {size}"));
        let class = (reached.class != self.wanted.class).then(|| {
            let kept = reached.class.as_deref().unwrap_or_default();
            format!("; the storage class of a volume cannot change, so existing ones keep '{kept}'")
        });
        [grows, larger, class].into_iter().flatten().collect()
    }

    /// Gives a cause about a missing volume the fix that applies to a data service.
    pub(crate) fn explain(&self, cause: RootCause, observed: &Observed) -> RootCause {
        if cause.reason == Reason::QuotaExceeded
            && let Some(set) = self.with_old_size(observed)
        {
            // Without its dependants, the command can delete no volume.
            let command = format!("kubectl delete statefulset/{set} --cascade=orphan --wait=false");
            let sentence = format!(
                "the StatefulSet still asks for the earlier size: run `{command}`, and it is created again"
            );
            return cause.with_fix(Fix::run([command], sentence));
        }
        if !is_unbound(&cause) {
            return cause;
        }
        let fix = match (self.with_old_values(observed), &self.wanted.class) {
            (Some((set, claim)), _) => {
                // kubectl could wait for the end of the successors, which have the same names.
                let command = format!("kubectl delete statefulset/{set} pvc/{claim} --wait=false");
                let sentence = format!(
                    "the claim has no data yet, and its size and storage class cannot change: run \
                     `{command}`, and both are created again"
                );
                Fix::run([command], sentence)
            }
            (None, None) => Fix::change(
                "storageClassName",
                format!(
                    "set `storageClassName` if the cluster has no default class, or {}",
                    cause.fix
                ),
            ),
            (None, Some(_)) => return cause,
        };
        cause.with_fix(fix)
    }

    /// Name of a StatefulSet that has no claim yet, and whose template is larger than declared.
    fn with_old_size<'a>(&self, observed: &'a Observed) -> Option<&'a str> {
        let mut sets = observed
            .stateful_sets()
            .filter_map(|set| set.metadata.name.as_deref());
        sets.find(|set| {
            let claim = Self::claim_of(&format!("{set}-0")).name;
            self.is_too_large(&self.template(set, observed)) && observed.claim(&claim).is_none()
        })
    }

    fn is_too_large(&self, storage: &Storage) -> bool {
        storage.size.units() > self.size().units()
    }

    /// Names of a StatefulSet and of its claim, which waits with a class or a size that is no longer declared.
    fn with_old_values<'a>(&self, observed: &'a Observed) -> Option<(&'a str, &'a str)> {
        let mut waiting = self.of_nodes(observed).filter(|claim| is_waiting(claim));
        waiting.find_map(|claim| {
            let name = claim.metadata.name.as_deref()?;
            let (set, _ordinal) = name.split_once('-')?.1.rsplit_once('-')?;
            let storage = Storage::of(claim)?;
            // The size of such a claim is that of its source.
            if self.is_too_large(&storage) && !has_source(claim) {
                return Some((set, name));
            }
            let class = Some(storage.class?);
            // Without a class in the template, the API server has set the default one.
            let was_declared =
                self.wanted.class.is_some() || self.template(set, observed).class == class;
            (was_declared && class != self.wanted.class).then_some((set, name))
        })
    }

    /// The claim of a backup server has another size.
    pub(super) fn of_nodes<'a>(
        &self,
        observed: &'a Observed,
    ) -> impl Iterator<Item = &'a PersistentVolumeClaim> {
        observed.claims.iter().filter(|claim| {
            let mut removed = self.removed.iter();
            is_of_node(claim)
                && !removed.any(|name| claim.metadata.name.as_ref() == Some(&name.name))
        })
    }

    fn is_wanted(&self, storage: &Storage) -> bool {
        storage.size.units() == self.size().units() && storage.class == self.wanted.class
    }
}

/// Whether the claim is not that of a backup server. That of a node may have a role too, such as its replica set.
pub(crate) fn is_of_node(claim: &PersistentVolumeClaim) -> bool {
    metadata::label(&claim.metadata, labels::ROLE) != Some(labels::BACKUP_ROLE)
}

/// Whether the claim is that of a node that has left its cluster.
pub(crate) fn is_emptied(claim: &PersistentVolumeClaim) -> bool {
    emptied_mark(claim).is_some_and(|value| value == "true")
}

fn emptied_mark(claim: &PersistentVolumeClaim) -> Option<&String> {
    claim.metadata.annotations.as_ref()?.get(labels::EMPTIED)
}

/// The write after which [`is_emptied`] has this value.
pub(crate) fn set_emptied(
    tier: &Tier,
    claim: &PersistentVolumeClaim,
    is_emptied: bool,
) -> Option<Write> {
    Some(update(tier, claim, &Storage::of(claim)?, is_emptied))
}

/// All values are always written, since an omitted one would be removed.
fn update(
    tier: &Tier,
    claim: &PersistentVolumeClaim,
    storage: &Storage,
    is_emptied: bool,
) -> Write {
    // Leaving the mark out would not remove it from a claim that a backup tool has created again, because that
    // tool then owns it. So it becomes "false".
    let has_mark = is_emptied || emptied_mark(claim).is_some();
    let mark = || [(labels::EMPTIED.to_owned(), is_emptied.to_string())].into();
    Write::Update {
        resource_version: claim.metadata.resource_version.clone().unwrap_or_default(),
        object: Object::from(PersistentVolumeClaim {
            metadata: ObjectMeta {
                name: claim.metadata.name.clone(),
                namespace: claim.metadata.namespace.clone(),
                labels: Some(tier.selector()),
                annotations: has_mark.then(mark),
                ..ObjectMeta::default()
            },
            spec: Some(storage.spec()),
            status: None,
        }),
    }
}

/// Whether a pod waits for a claim that has no volume. A storage class cannot help one whose volume is out of
/// reach.
fn is_unbound(cause: &RootCause) -> bool {
    let names_class = |remedy: &Remedy| remedy.field.is_some();
    cause.reason == Reason::VolumePending && cause.remedy.as_deref().is_some_and(names_class)
}

fn templates(observed: &Observed) -> impl Iterator<Item = Storage> {
    let specs = observed.stateful_sets().filter_map(|set| set.spec.as_ref());
    let templates = specs.flat_map(|spec| spec.volume_claim_templates.iter().flatten());
    templates.filter_map(Storage::of)
}

/// Whether a user has made the claim from a snapshot, or for an existing volume.
pub(crate) fn has_source(claim: &PersistentVolumeClaim) -> bool {
    let mut annotations = claim.metadata.annotations.iter().flatten();
    let is_assigned = annotations.any(|(name, _)| name == "pv.kubernetes.io/bound-by-controller");
    let spec = claim.spec.as_ref();
    spec.is_some_and(|spec| {
        spec.data_source_ref.is_some() || (spec.volume_name.is_some() && !is_assigned)
    })
}

/// Whether the claim never had a volume.
pub(crate) fn is_waiting(claim: &PersistentVolumeClaim) -> bool {
    let phase = claim.status.as_ref().and_then(|it| it.phase.as_deref());
    phase.is_none_or(|phase| phase == "Pending")
}

/// Whether a node could find data on the claim. One that is made from a snapshot may wait for its first pod.
pub(crate) fn may_have_data(claim: &PersistentVolumeClaim) -> bool {
    (!is_waiting(claim) || has_source(claim)) && claim.metadata.deletion_timestamp.is_none()
}

/// Size of the claim's volume, or the requested one while it has none.
fn capacity(claim: &PersistentVolumeClaim) -> Option<Quantity> {
    let of_volume = || claim.status.as_ref()?.capacity.as_ref()?.get(STORAGE);
    let of_volume = of_volume().map(|size| Quantity::new(&size.0));
    of_volume.or_else(|| Some(Storage::of(claim)?.size))
}
