//! Claims for one writer.
//!
//! `ReadWriteOnce` only keeps a volume on one node. Any number of pods on that node can write to it,
//! which destroys a database file. Three rules keep a second writer away:
//!
//! - A release stops the old revision before it starts the new one.
//! - No pod starts while a pod of another workload can write to the claim, whoever runs it.
//! - The pods have an anti-affinity, so the scheduler keeps two of them off one node. This covers what
//!   the operator does not decide: two workloads that start in the same moment, and the replacement
//!   of a pod that is still terminating.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::{
    api::core::v1::{Affinity, Pod, PodAffinityTerm, PodAntiAffinity, PodSpec, PodTemplateSpec},
    apimachinery::pkg::apis::meta::v1::LabelSelector,
};
use orlop_crds::{
    Reason,
    pod::Volume,
    release::{ReleasePhase, ReleaseRecord},
};
use serde_json::Value;

use super::shared::{self, OneNode};
use crate::{
    Invalid, Kind, Object, ObjectName, Observed,
    diagnosis::{self, Cause},
    kube::{
        labels,
        metadata::label,
        pod_status::{has_ended, is_ready},
    },
    program::{
        configuration,
        revision::{self, Revision},
    },
};

/// A service or a worker pool that may mount claims.
#[derive(Clone, Copy)]
pub(crate) struct Mounter<'a> {
    pub(crate) kind: Kind,
    pub(crate) name: &'a str,
    pub(crate) volumes: &'a [Volume],
    pub(crate) record: &'a ReleaseRecord,
}

impl Mounter<'_> {
    /// Claims to read for the plan: the declared ones, and those of the revisions in use.
    pub(crate) fn claim_names(&self, observed: &Observed) -> Vec<ObjectName> {
        let others = self
            .claims_in_use(observed)
            .chain(shared::claims(self.volumes));
        let others = others.map(|name| ObjectName::new(Kind::PersistentVolumeClaim, name));
        let declared = super::claim_names(self.volumes, self.name);
        declared.chain(others).collect()
    }

    fn claims_in_use<'a>(&self, observed: &'a Observed) -> impl Iterator<Item = &'a str> {
        let record = self.record;
        let release = record.release.iter().flat_map(|it| [&it.from, &it.to]);
        let revisions = release.chain(&record.active_revision);
        let templates = revisions.filter_map(|revision| stored_pod(self.name, revision, observed));
        let instead = self.claims_instead(observed).into_iter().flatten();
        templates.flat_map(stored_claims).chain(instead)
    }

    /// Claims of the revision that a hold returns to. `None` without a hold.
    fn claims_instead<'a>(&self, observed: &'a Observed) -> Option<impl Iterator<Item = &'a str>> {
        let first = self.record.hold.as_ref()?.first_instead();
        Some(stored_claims(stored_pod(self.name, first, observed)?))
    }

    /// Whether the plan may start a pod with a claim for one writer, and so needs the pods of others.
    pub(crate) fn may_acquire(&self, observed: &Observed) -> bool {
        let phase = self.record.release.as_ref().map(|release| release.phase);
        let is_running = |pod: &Pod| is_ready(pod) && pod.metadata.deletion_timestamp.is_none();
        let is_starting =
            phase == Some(ReleasePhase::Starting) || !observed.pods.iter().any(is_running);
        is_starting && !ExclusiveClaims::new(self, observed).wanted.is_empty()
    }

    /// A claim that the new revision adds, if its pod then finds no node that reaches all its volumes.
    ///
    /// Only the scheduler can tell this: the operator may not read PersistentVolumes, and the node for which one was
    /// created says nothing about storage that every zone reaches.
    pub(crate) fn claim_out_of_reach(&self, observed: &Observed) -> Option<String> {
        let release = self.record.release.as_ref()?;
        revision::pods_of(observed, &Revision::parse(&release.to)?)
            .find(|pod| diagnosis::has_volume_elsewhere(pod))?;
        let claims = |revision| {
            let volumes = stored_pod(self.name, revision, observed)?["volumes"].as_array();
            Some(volumes.into_iter().flatten().filter_map(stored_claim))
        };
        let old: BTreeSet<_> = claims(&release.from)?.collect();
        let added = claims(&release.to)?.find(|claim| !old.contains(claim));
        added.map(str::to_owned)
    }

    /// Why the declared settings cannot work with a claim for one writer. `spec` is the revision of
    /// the spec without the values, if it is known.
    ///
    /// Earlier versions of Orlop accepted such settings. A spec that one of them has released keeps
    /// running, and is refused with its next change.
    pub(crate) fn refusal(
        &self,
        spec: Option<&Revision>,
        conflict: Option<Conflict>,
        observed: &Observed,
    ) -> Option<Invalid> {
        let (field, why) = conflict?.explained();
        let claims = ExclusiveClaims::new(self, observed);
        let volume = claims.volume()?;
        let was_accepted = observed.controller_revisions().any(|stored| {
            let data = stored.data.as_ref();
            let labels = data.and_then(|data| data.0["template"]["metadata"]["labels"].as_object());
            let mut names = labels.into_iter().flat_map(|labels| labels.keys());
            spec.is_none_or(|spec| configuration::is_of_spec(stored, self.name, spec))
                && !names.any(|name| name.starts_with(labels::WRITER_OF))
        });
        let message = format!("{why}, because volume '{volume}' has no access mode ReadWriteMany");
        (!was_accepted).then(|| Invalid::new(field, message))
    }
}

/// A setting that needs two pods at the same time.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Conflict {
    Replicas,
    Scale,
    Preview,
    KeepOld,
    KeepAssets,
    Overlap,
}

impl Conflict {
    pub(crate) const fn explained(self) -> (&'static str, &'static str) {
        match self {
            Self::Replicas => ("spec.replicas", "must be at most 1"),
            Self::Scale => ("spec.scale.max", "must be 1"),
            Self::Preview => (
                "spec.release.preview",
                "must not be set: a new revision cannot run beside the old one",
            ),
            Self::KeepOld => (
                "spec.release.keepOld",
                "must be 0s: the old revision cannot run beside the new one",
            ),
            Self::KeepAssets => (
                "spec.keepAssets",
                "must not be set: the old revision cannot run beside the new one",
            ),
            Self::Overlap => (
                "spec.release.mode",
                "must be Handover: two revisions cannot take jobs at the same time",
            ),
        }
    }
}

/// Claims of a service or a worker pool that only one pod at a time may mount.
#[derive(Clone, Debug, Default)]
pub(crate) struct ExclusiveClaims {
    /// Names of the declared claims, by the name of their volume.
    declared: BTreeMap<String, String>,
    /// Names of the declared claims and of those in revisions that are in use.
    all: BTreeSet<String>,
    /// Names of the claims of the revision that must serve: the declared one, unless it is held back.
    wanted: BTreeSet<String>,
    /// Kind and name of the owner, as in the labels of its pods.
    owner: (&'static str, String),
    /// The claim for one node that is not exclusive, because it is declared as shared.
    pub(crate) one_node: OneNode,
}

impl ExclusiveClaims {
    pub(crate) fn new(mounter: &Mounter<'_>, observed: &Observed) -> Self {
        let declared = mounter.volumes.iter().filter_map(|volume| {
            let claim = volume.claim_name(mounter.name)?;
            let is_exclusive = match &volume.claim {
                Some(own) => own.is_exclusive(),
                None => is_exclusive(&claim, observed),
            };
            is_exclusive.then(|| (volume.name.clone(), claim))
        });
        let declared: BTreeMap<_, _> = declared.collect();
        let is_exclusive = |claim: &&str| is_exclusive(claim, observed);
        let wanted: BTreeSet<_> = match mounter.claims_instead(observed) {
            Some(claims) => claims.filter(is_exclusive).map(str::to_owned).collect(),
            None => declared.values().cloned().collect(),
        };
        let earlier = mounter.claims_in_use(observed).filter(is_exclusive);
        let all = declared.values().cloned().chain(earlier.map(str::to_owned));
        Self {
            all: all.collect(),
            one_node: OneNode::new(mounter.volumes, observed),
            wanted,
            declared,
            owner: (mounter.kind.as_str(), mounter.name.to_owned()),
        }
    }

    /// Name of one of the declared volumes.
    pub(crate) fn volume(&self) -> Option<&str> {
        self.declared.keys().next().map(String::as_str)
    }

    pub(crate) fn are_in(&self, template: &PodTemplateSpec) -> bool {
        written_claims(template.spec.as_ref()).any(|claim| self.all.contains(claim))
    }

    /// Whether two revisions need the same claim: among those that run, the declared one, and the one
    /// that a hold returns to.
    pub(crate) fn are_shared(
        &self,
        declared: &Revision,
        record: &ReleaseRecord,
        observed: &Observed,
    ) -> bool {
        let owner = &self.owner.1;
        let mut users: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
        let mut add = |claim, revision: String| users.entry(claim).or_default().insert(revision);
        for claim in self.declared.values() {
            add(claim.as_str(), declared.to_string());
        }
        for deployment in observed.deployments() {
            let revision = revision::revision_of(owner, &deployment.metadata);
            let pod = deployment
                .spec
                .as_ref()
                .and_then(|it| it.template.spec.as_ref());
            for claim in written_claims(pod) {
                add(claim, revision.iter().map(Revision::as_str).collect());
            }
        }
        if let Some(hold) = &record.hold {
            for claim in &self.wanted {
                add(claim, hold.instead.clone());
            }
        }
        let mut users = users.into_iter();
        users.any(|(claim, revisions)| revisions.len() > 1 && self.all.contains(claim))
    }

    /// Adds a label for each claim to the template of the declared revision, and an anti-affinity for
    /// those with one writer. With a `conflict`, an earlier version of Orlop has accepted the spec, and
    /// it runs as it did then.
    pub(crate) fn guard(&self, template: &mut PodTemplateSpec, conflict: Option<Conflict>) {
        let (Some(metadata), Some(pod)) = (&mut template.metadata, &mut template.spec) else {
            return;
        };
        if conflict.is_some() && !self.declared.is_empty() {
            return;
        }
        let mut terms = Vec::new();
        for claim in written_claims(Some(pod)) {
            let label = BTreeMap::from([(labels::writer_of(claim), "true".to_owned())]);
            metadata
                .labels
                .get_or_insert_default()
                .extend(label.clone());
            let is_exclusive = self.all.contains(claim) && self.one_node.claim() != Some(claim);
            terms.extend(is_exclusive.then(|| PodAffinityTerm {
                label_selector: Some(LabelSelector {
                    match_labels: Some(label),
                    ..LabelSelector::default()
                }),
                topology_key: "kubernetes.io/hostname".to_owned(),
                ..PodAffinityTerm::default()
            }));
        }
        pod.affinity = (!terms.is_empty()).then(|| Affinity {
            pod_anti_affinity: Some(PodAntiAffinity {
                required_during_scheduling_ignored_during_execution: Some(terms),
                ..PodAntiAffinity::default()
            }),
            ..Affinity::default()
        });
        self.one_node.keep_together(template);
    }

    /// Keeps a revision at zero replicas while another pod may write to its claims. `stops_old_first`:
    /// whether the revisions share a claim.
    pub(crate) fn start_after_others(
        &self,
        run: &mut BTreeMap<Revision, i32>,
        stops_old_first: bool,
        observed: &Observed,
    ) {
        let current = |revision: &Revision| {
            let deployment = observed.deployment(&format!("{}-{revision}", self.owner.1));
            deployment
                .and_then(|it| it.spec.as_ref()?.replicas)
                .unwrap_or(0)
        };
        let mut starting = run
            .iter()
            .filter(|(it, wanted)| **wanted > 0 && current(it) == 0);
        let Some(starting) = starting.next().map(|(revision, _)| revision.clone()) else {
            return;
        };
        if self.other_writer(observed).is_some() {
            // The old revision is not stopped for one that cannot start.
            for (revision, replicas) in run.iter_mut().filter(|(_, it)| **it == 0) {
                *replicas = current(revision);
            }
            run.insert(starting, 0);
            return;
        }
        // The watch does not show the volumes of pods, but it knows all pods of the revisions.
        let watched = observed
            .pods
            .iter()
            .filter(|it| stops_old_first && !has_ended(it));
        let mut own = watched.chain(self.writers(observed).map(|(pod, _)| pod));
        if own.any(|pod| {
            label(&pod.metadata, labels::REVISION).is_some_and(|it| it != starting.as_str())
        }) {
            run.insert(starting, 0);
        }
    }

    /// The cause, unless it is only that a new pod waits for the end of the one that it replaces.
    pub(crate) fn unless_replacing(&self, cause: Cause, observed: &Observed) -> Cause {
        let mut pods = observed.pods.iter();
        let is_replacing = cause.reason == Reason::Unschedulable
            && !self.wanted.is_empty()
            && pods.any(|pod| pod.metadata.deletion_timestamp.is_some());
        if !is_replacing {
            return cause;
        }
        Cause::new(
            Reason::Starting,
            "its new pod waits until the old one has freed their volume".to_owned(),
        )
    }

    /// The other workload that keeps the pods from starting, if there is one.
    pub(crate) fn in_use(&self, observed: &Observed) -> Option<Cause> {
        let (pod, claim) = self.other_writer(observed)?;
        Some(Cause::new(
            Reason::VolumeInUse,
            format!(
                "PersistentVolumeClaim '{claim}' allows one writer, and {} uses it",
                workload(pod)
            ),
        ))
    }

    fn other_writer<'a>(&'a self, observed: &'a Observed) -> Option<(&'a Pod, &'a str)> {
        self.writers(observed).find(|(pod, _)| !self.is_own(pod))
    }

    /// Pods that can write to one of the wanted claims, with the claim.
    fn writers<'a>(&'a self, observed: &'a Observed) -> impl Iterator<Item = (&'a Pod, &'a str)> {
        let pods = observed.pods_with_claims.iter();
        pods.filter(|pod| !has_ended(pod)).filter_map(|pod| {
            let mut claims = written_claims(pod.spec.as_ref());
            Some((pod, claims.find(|claim| self.wanted.contains(*claim))?))
        })
    }

    fn is_own(&self, pod: &Pod) -> bool {
        let (kind, name) = &self.owner;
        label(&pod.metadata, labels::OWNER_KIND) == Some(kind)
            && label(&pod.metadata, labels::OWNER_NAME) == Some(name)
    }
}

/// Whether an existing claim can be written by one node only.
fn is_exclusive(claim: &str, observed: &Observed) -> bool {
    let mut claims = observed.claims.iter();
    let claim = claims.find(|it| it.metadata.name.as_deref() == Some(claim));
    let modes = claim.and_then(|claim| claim.spec.as_ref()?.access_modes.as_ref());
    modes.is_some_and(|modes| has_one_writer(modes))
}

/// Whether a claim with these access modes can be written, but by one node only.
#[must_use]
pub fn has_one_writer(modes: &[String]) -> bool {
    modes.iter().all(|mode| mode != "ReadWriteMany")
        && modes.iter().any(|mode| mode != "ReadOnlyMany")
}

/// Claims that a container of the pod mounts for writing.
fn written_claims(pod: Option<&PodSpec>) -> impl Iterator<Item = &str> {
    pod.into_iter().flat_map(|pod| {
        pod.volumes.iter().flatten().filter_map(|volume| {
            let claim = volume.persistent_volume_claim.as_ref()?;
            let containers = pod
                .containers
                .iter()
                .chain(pod.init_containers.iter().flatten());
            let mut mounts = containers.flat_map(|it| it.volume_mounts.iter().flatten());
            let is_written = claim.read_only != Some(true)
                && mounts.any(|it| it.name == volume.name && it.read_only != Some(true));
            is_written.then_some(claim.claim_name.as_str())
        })
    })
}

/// Pod spec in a ControllerRevision. It is not parsed, because most passes only need its claims.
fn stored_pod<'a>(owner: &str, revision: &str, observed: &'a Observed) -> Option<&'a Value> {
    match observed.get(Kind::ControllerRevision, &format!("{owner}-{revision}"))? {
        Object::ControllerRevision(stored) => Some(&stored.data.as_ref()?.0["template"]["spec"]),
        _ => None,
    }
}

fn stored_claims(pod: &Value) -> impl Iterator<Item = &str> {
    let volumes = pod["volumes"].as_array().into_iter().flatten();
    let own = volumes.filter(|volume| {
        volume["name"]
            .as_str()
            .is_none_or(|name| !name.starts_with(shared::PREFIX))
    });
    own.filter_map(stored_claim)
}

fn stored_claim(volume: &Value) -> Option<&str> {
    volume["persistentVolumeClaim"]["claimName"].as_str()
}

/// Kind and name of what runs the pod. Unlike the name of a pod, it does not change.
fn workload(pod: &Pod) -> String {
    let of_orlop =
        label(&pod.metadata, labels::OWNER_KIND).zip(label(&pod.metadata, labels::OWNER_NAME));
    let mut owners = pod.metadata.owner_references.iter().flatten();
    let controller = owners.next().map(|it| (it.kind.as_str(), it.name.as_str()));
    let (kind, name) = match (of_orlop, controller) {
        (Some(owner), Some(("ReplicaSet", _)) | None) => owner,
        (None, Some(("ReplicaSet", set))) => {
            let deployment = label(&pod.metadata, "pod-template-hash")
                .and_then(|hash| set.strip_suffix(hash)?.strip_suffix('-'));
            deployment.map_or(("ReplicaSet", set), |name| ("Deployment", name))
        }
        (_, Some(controller)) => controller,
        (None, None) => ("Pod", pod.metadata.name.as_deref().unwrap_or_default()),
    };
    format!("{kind} '{name}'")
}
