//! The service or worker pool whose release is shown or controlled.

use anyhow::anyhow;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use orlop_crds::release::{COMMAND, HandoverMode, ReleasePhase, ReleaseRecord};
use orlop_plan::labels;

use crate::{
    Failure,
    cluster::Cluster,
    object::{AnyObject, StoredObject},
};

/// A service or worker pool, as the operator reported it last.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ReleaseTarget {
    pub(super) kind: &'static str,
    pub(super) metadata: ObjectMeta,
    /// Whether the operator has processed the present spec.
    pub(super) is_observed: bool,
    pub(super) record: ReleaseRecord,
    /// Ready of all replicas: `2/3`.
    pub(super) summary: String,
    /// Phases of its releases, in order.
    pub(super) phases: Vec<ReleasePhase>,
}

/// Finds an object by its name, by its component if only one application has it, by `KIND/NAME` or by
/// `APPLICATION/COMPONENT`.
pub(super) async fn find(name: &str, cluster: &Cluster) -> Result<ReleaseTarget, Failure> {
    let mut found = if let Some((prefix, name)) = name.split_once('/') {
        match kind_of(prefix) {
            Some(kind) => with_name(&[kind], name, cluster).await?,
            None => with_component(name, Some(prefix), cluster).await?,
        }
    } else {
        let named = with_name(&AnyObject::RELEASED, name, cluster).await?;
        if named.is_empty() {
            with_component(name, None, cluster).await?
        } else {
            named
        }
    };
    match found.len() {
        0 => Err(not_found(name, cluster).await?),
        1 => Ok(found.remove(0)),
        _ => {
            let titles: Vec<_> = found.iter().map(ReleaseTarget::title).collect();
            let message = format!("'{name}' is ambiguous: there are {}", titles.join(", "));
            Err(Failure::Unfit(message))
        }
    }
}

/// Returns the kind with this singular or plural name, which is not case-sensitive.
fn kind_of(word: &str) -> Option<&'static str> {
    let word = word.to_lowercase();
    AnyObject::RELEASED.into_iter().find(|kind| {
        kind.to_lowercase() == word || AnyObject::plural(kind).is_some_and(|plural| plural == word)
    })
}

async fn with_name(
    kinds: &[&'static str],
    name: &str,
    cluster: &Cluster,
) -> anyhow::Result<Vec<ReleaseTarget>> {
    let mut found = Vec::new();
    for kind in kinds {
        let object = cluster.get(kind, name, cluster.namespace()).await?;
        found.extend(object.as_ref().and_then(ReleaseTarget::new));
    }
    Ok(found)
}

async fn with_component(
    component: &str,
    application: Option<&str>,
    cluster: &Cluster,
) -> anyhow::Result<Vec<ReleaseTarget>> {
    let component = [(labels::NAME, component)].into_iter();
    let application = application.map(|name| (labels::OWNER_NAME, name));
    with_labels(component.chain(application), cluster).await
}

/// Finds components of applications with these labels.
async fn with_labels(
    wanted: impl Iterator<Item = (&str, &str)>,
    cluster: &Cluster,
) -> anyhow::Result<Vec<ReleaseTarget>> {
    let owner = [(labels::OWNER_KIND, "AppPlatform")].into_iter();
    let terms: Vec<_> = owner
        .chain(wanted)
        .map(|(label, value)| format!("{label}={value}"))
        .collect();
    let selector = terms.join(",");
    let mut found = Vec::new();
    for kind in AnyObject::RELEASED {
        let objects = cluster.labelled(kind, &selector).await?;
        found.extend(objects.iter().filter_map(ReleaseTarget::new));
    }
    Ok(found)
}

/// Explains why no object has the name. For an application, lists its components.
async fn not_found(name: &str, cluster: &Cluster) -> anyhow::Result<Failure> {
    let application = name.split('/').next().unwrap_or(name);
    let labels = [(labels::OWNER_NAME, application)];
    let components = with_labels(labels.into_iter(), cluster).await?;
    if components.is_empty() {
        return Ok(Failure::Error(anyhow!(
            "there is no {} '{name}' in the namespace {}",
            AnyObject::RELEASED.join(" or "),
            cluster.namespace()
        )));
    }
    let names: Vec<_> = components
        .iter()
        .filter_map(|component| component.metadata.labels.as_ref()?.get(labels::NAME))
        .map(|component| format!("{application}/{component}"))
        .collect();
    let names = names.join(", ");
    Ok(Failure::Unfit(match name.split_once('/') {
        Some((_, component)) => format!(
            "the application '{application}' runs no '{component}', but {names}; if it is new, \
             `orlop why {application}` says what it waits for"
        ),
        None => {
            format!("the application '{application}' is released component by component: {names}")
        }
    }))
}

impl ReleaseTarget {
    /// `None` for a kind without revisions.
    fn new(object: &StoredObject) -> Option<Self> {
        let (metadata, observed, record, summary, phases) = match &object.object {
            AnyObject::AppService(service) => {
                let status = service.status.clone().unwrap_or_default();
                let release = service.spec.template.release.as_ref();
                let migrates = release.is_some_and(|release| release.migrate.is_some());
                let phases = ReleasePhase::ALL.into_iter();
                let phases = phases.filter(|it| migrates || *it != ReleasePhase::Migrating);
                let mut phases: Vec<_> = phases.collect();
                if !service.spec.has_port()
                    || service.spec.container.single_instance
                    || status
                        .effective
                        .is_some_and(|it| it.exclusive_volume.is_some())
                {
                    // The old revision serves until the promotion, so the new one starts after it.
                    phases.sort_by_key(|it| {
                        !matches!(it, ReleasePhase::Migrating | ReleasePhase::Gated)
                    });
                }
                (
                    &service.metadata,
                    status.observed_generation,
                    status.record,
                    status.summary,
                    phases,
                )
            }
            AnyObject::WorkerPool(pool) => {
                let status = pool.status.clone().unwrap_or_default();
                let release = pool.spec.release.as_ref();
                (
                    &pool.metadata,
                    status.observed_generation,
                    status.record,
                    status.summary,
                    worker_phases(release.and_then(|release| release.mode)),
                )
            }
            _ => return None,
        };
        Some(Self {
            kind: object.object.kind(),
            metadata: metadata.clone(),
            is_observed: observed >= metadata.generation,
            record,
            summary: summary.unwrap_or_default(),
            phases,
        })
    }

    /// Reads the object again.
    pub(super) async fn refreshed(&self, cluster: &Cluster) -> anyhow::Result<Self> {
        let object = cluster
            .get(self.kind, self.name(), cluster.namespace())
            .await?;
        let object = object.as_ref().and_then(Self::new);
        object
            .filter(|it| it.metadata.uid == self.metadata.uid)
            .ok_or_else(|| anyhow!("{} was deleted", self.title()))
    }

    pub(super) fn name(&self) -> &str {
        self.metadata.name.as_deref().unwrap_or_default()
    }

    pub(super) fn title(&self) -> String {
        format!("{}/{}", self.kind, self.name())
    }

    /// Returns the last command, answered or not.
    pub(super) fn last_command(&self) -> Option<&str> {
        let annotations = self.metadata.annotations.as_ref()?;
        annotations.get(COMMAND).map(String::as_str)
    }

    /// Returns the revision of the present spec. `None` until the operator has processed the spec.
    pub(super) fn declared_revision(&self) -> Option<&str> {
        let ReleaseRecord {
            active_revision,
            release,
            hold,
            ..
        } = &self.record;
        let held = hold.as_ref().map(|hold| &hold.revision);
        let next = release.as_ref().map(|release| &release.to);
        let declared = held.or(next).or(active_revision.as_ref());
        declared.filter(|_| self.is_observed).map(String::as_str)
    }

    /// Returns the command line that applies a verb of `orlop release` to this object.
    pub(super) fn command_line(&self, verb: &str) -> String {
        let namespace = self.metadata.namespace.as_deref().unwrap_or_default();
        format!("`orlop release {verb} {} -n {namespace}`", self.name())
    }
}

/// New workers take jobs as soon as they start. With `Handover` they start after the promotion.
fn worker_phases(mode: Option<HandoverMode>) -> Vec<ReleasePhase> {
    use ReleasePhase::{Draining, Gated, Starting, Switching};
    match mode.unwrap_or(HandoverMode::Handover) {
        HandoverMode::Handover => vec![Gated, Starting, Switching, Draining],
        HandoverMode::Overlap => vec![Starting, Gated, Switching, Draining],
    }
}
