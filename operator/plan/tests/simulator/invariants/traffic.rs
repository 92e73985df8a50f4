//! Rules that keep a service available: its Service selects a ready revision, and a revision keeps
//! its pods until it no longer receives requests.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::apps::v1::Deployment;
use orlop_crds::PruneRecord;
use orlop_plan::{Kind, Object, ObjectName, labels};

use super::{
    AppliedWrite, DEPLOYMENTS, RuleResult, SERVICES, declared_replicas, observed_pruning,
    observed_ready, pruning, release, replicas,
};
use crate::{
    api_server::{ApiServer, Resource},
    cluster::is_ready,
    operator::Pass,
};

/// A stopping pod still serves for this number of milliseconds, so it may be stopped this much
/// before the end of a drain.
const STOP_TIME: i64 = 10_000;

/// What the operators have done with the traffic of each service.
#[derive(Clone, Debug, Default)]
pub(super) struct Traffic {
    /// By UID of the AppService.
    services: BTreeMap<String, Selection>,
    /// UIDs of Deployments that may be deleted at once. When their deletion was recorded, the pass
    /// had observed no ready pod of them, or had not observed that the Service selects them.
    unused: BTreeSet<String>,
}

/// Revisions that a Service selects and has selected.
#[derive(Clone, Debug, Default)]
struct Selection {
    current: Option<String>,
    /// Time of the switch away from a revision, and the version of the Service after it.
    left: BTreeMap<String, (i64, u64)>,
}

impl Traffic {
    /// The Service selects exactly one revision. It never switches to a revision without a ready
    /// pod while another revision is ready.
    pub(super) fn selects_a_ready_revision(
        &mut self,
        write: &AppliedWrite<'_>,
        applied: &Object,
    ) -> RuleResult {
        let ObjectName { kind, name } = &write.pass.name;
        if *kind != Kind::AppService || applied.name().name != *name {
            return Ok(());
        }
        let after = write
            .api
            .get(SERVICES, name)
            .ok_or("the applied Service does not exist")?;
        let selector = after.body.selector().cloned().unwrap_or_default();
        let revision = selector.get(labels::REVISION).cloned().unwrap_or_default();
        let expected = BTreeMap::from([
            (labels::OWNER_KIND.to_owned(), "AppService".to_owned()),
            (labels::OWNER_NAME.to_owned(), name.clone()),
            (labels::REVISION.to_owned(), revision.clone()),
        ]);
        if selector != expected || revision.is_empty() {
            return Err(format!(
                "Service/{name} selects {selector:?}, which is not exactly one revision"
            ));
        }
        let before = write
            .before
            .as_ref()
            .and_then(|stored| stored.body.selector());
        let is_switch = before != Some(&selector);
        let switch = (write.now, after.body.version());
        let switch = before.filter(|_| is_switch).map(|_| switch);
        self.record_selection(write, &revision, switch);
        if !is_switch {
            return Ok(());
        }
        let Some(other) = other_ready_revision(write.api, name, &revision) else {
            return Ok(());
        };
        if declared_replicas(write).is_none_or(|replicas| replicas == 0) {
            return Ok(());
        }
        // The deletion of the other revision was already decided and recorded.
        let is_pruned = |record: &PruneRecord| record.name == format!("{name}-{other}");
        if observed_pruning(write).iter().any(is_pruned) {
            return Ok(());
        }
        // The pass could not know: it had not observed the other revision as ready, or had observed
        // this one as ready.
        let was_ready = |revision: &str| observed_ready(write.pass, name, revision);
        let is_ready = ready_pods(write.api, name, &revision) > 0;
        if is_ready || !was_ready(&other) || was_ready(&revision) {
            return Ok(());
        }
        Err(format!(
            "Service/{name} selects {revision}, which has no ready pod, while {other} is ready"
        ))
    }

    /// `switch` is `None` if a user had changed the selector or deleted the Service before: then
    /// the old revision has received no requests for longer.
    fn record_selection(
        &mut self,
        write: &AppliedWrite<'_>,
        revision: &str,
        switch: Option<(i64, u64)>,
    ) {
        let uid = write.pass.main.body.uid().to_owned();
        let selection = self.services.entry(uid).or_default();
        if selection.current.as_deref() != Some(revision) {
            if let Some(before) = selection.current.replace(revision.to_owned()) {
                selection.left.extend(switch.map(|switch| (before, switch)));
            }
            selection.left.remove(revision);
        }
    }

    /// A ready revision is not scaled below the declared replicas before another ready revision is
    /// selected and `drain` is over.
    pub(super) fn keeps_serving_replicas(
        &self,
        write: &AppliedWrite<'_>,
        applied: &Object,
    ) -> RuleResult {
        let before = write.before.as_ref();
        let Some(before) = before.and_then(|stored| stored.body.deployment()) else {
            return Ok(());
        };
        let Some(after) = write.api.get(DEPLOYMENTS, &applied.name().name) else {
            return Ok(());
        };
        let (from, to) = (
            replicas(before),
            after.body.deployment().map_or(0, replicas),
        );
        if to >= from || declared_replicas(write).is_none_or(|declared| to >= declared) {
            return Ok(());
        }
        self.may_lose_pods(write, &format!("is scaled from {from} to {to}"))
    }

    pub(super) fn deletes_no_serving_revision(&self, write: &AppliedWrite<'_>) -> RuleResult {
        let before = write.before.as_ref();
        if before.is_some_and(|stored| stored.body.deployment().is_some()) {
            return self.may_lose_pods(write, "is deleted");
        }
        Ok(())
    }

    /// Records Deployments whose deletion this status records for the first time and that may be
    /// deleted at once.
    pub(super) fn record_pruning(&mut self, write: &AppliedWrite<'_>, reported: &Object) {
        if write.pass.name.kind != Kind::AppService {
            return;
        }
        let name = &write.pass.name.name;
        let service = write.api.get(SERVICES, name);
        let is_outdated =
            service.is_some_and(|live| observed_version(write.pass, name) < live.body.version());
        for record in pruning(reported) {
            let revision = record.name.strip_prefix(&format!("{name}-"));
            let is_new = !observed_pruning(write).contains(record);
            let is_unused =
                |revision: &str| is_outdated || !observed_ready(write.pass, name, revision);
            if is_new && revision.is_some_and(is_unused) {
                self.unused.insert(record.uid.clone());
            }
        }
    }

    /// Whether the Deployment that was written may lose pods.
    fn may_lose_pods(&self, write: &AppliedWrite<'_>, change: &str) -> RuleResult {
        let before = write.before.as_ref();
        let Some(target) = before.filter(|_| write.pass.name.kind == Kind::AppService) else {
            return Ok(());
        };
        let name = &write.pass.name.name;
        let revision = target.body.label(labels::REVISION).unwrap_or_default();
        let Some(selection) = self.services.get(write.pass.main.body.uid()) else {
            return Ok(());
        };
        let is_ready = ready_pods(write.api, name, revision) > 0;
        if !is_ready || !observed_ready(write.pass, name, revision) {
            return Ok(());
        }
        // A revision whose volume allows one writer stops before the next one starts, and so does the
        // predecessor of a single instance.
        let has_one_writer = target.body.deployment().is_some_and(has_one_writer);
        if release::is_replaced(write, revision)
            && (has_one_writer || release::leads_to_single_instance(write))
        {
            return Ok(());
        }
        let deployment = target.body.name();
        let is_selected = selection.current.as_deref() == Some(revision);
        if is_selected && declared_replicas(write) != Some(0) {
            return Err(format!(
                "Deployment/{deployment} serves and is ready, but {change}"
            ));
        }
        if self.unused.contains(target.body.uid()) {
            return Ok(());
        }
        let drain = release::strategy(write).drain();
        let drain = i64::try_from(drain.as_millis()).unwrap() - STOP_TIME;
        match selection.left.get(revision) {
            // The pass could not know of the switch: its Service was outdated.
            Some((_, version)) if observed_version(write.pass, name) < *version => Ok(()),
            Some((left, _)) if write.now < left + drain => Err(format!(
                "Deployment/{deployment} {change} {} ms after the switch, within the drain of \
                 {drain} ms",
                write.now - left,
            )),
            _ => Ok(()),
        }
    }
}

/// If the pass observed ready revisions, at least one of them is not recorded for deletion.
pub(super) fn prunes_not_all_ready_revisions(
    write: &AppliedWrite<'_>,
    reported: &Object,
) -> RuleResult {
    if write.pass.name.kind != Kind::AppService {
        return Ok(());
    }
    let name = &write.pass.name.name;
    let children = write.pass.observed.children.iter();
    let ready = children.filter_map(|object| match object {
        Object::Deployment(deployment) => {
            let suffix = deployment.metadata.name.as_ref()?.strip_prefix(name)?;
            let revision = suffix.strip_prefix('-')?;
            let uid = deployment.metadata.uid.as_deref().unwrap_or_default();
            // A revision that is held back must free its volume before the old one can be ready.
            let must_stop = has_one_writer(deployment) && release::is_inactive(reported, revision);
            (observed_ready(write.pass, name, revision) && !must_stop).then_some((uid, revision))
        }
        _ => None,
    });
    let is_recorded = |list: &[PruneRecord], uid: &str| list.iter().any(|record| record.uid == uid);
    let before = observed_pruning(write);
    let (pruned, kept): (Vec<_>, Vec<_>) =
        ready.partition(|(uid, _)| is_recorded(pruning(reported), uid));
    let new = pruned.iter().find(|(uid, _)| !is_recorded(before, uid));
    match new {
        Some((_, revision)) if kept.is_empty() && declared_replicas(write) != Some(0) => Err(
            format!("{name}: {revision} is recorded for deletion, but no other revision is ready"),
        ),
        _ => Ok(()),
    }
}

/// Only a Deployment with `singleInstance` or a volume for one writer has this strategy.
fn has_one_writer(deployment: &Deployment) -> bool {
    let strategy = deployment.spec.as_ref().and_then(|it| it.strategy.as_ref());
    strategy.is_some_and(|strategy| strategy.type_.as_deref() == Some("Recreate"))
}

/// Number of pods of the revision that are ready now.
fn ready_pods(api: &ApiServer, service: &str, revision: &str) -> usize {
    let pods = api.list(Resource::Pod).filter(|pod| {
        pod.body.label(labels::OWNER_KIND) == Some("AppService")
            && pod.body.label(labels::OWNER_NAME) == Some(service)
            && pod.body.label(labels::REVISION) == Some(revision)
    });
    pods.filter(|pod| is_ready(&pod.body)).count()
}

/// Another revision that has a ready pod now and is neither deleted nor scaled to zero.
fn other_ready_revision(api: &ApiServer, service: &str, revision: &str) -> Option<String> {
    let deployments = api.list(DEPLOYMENTS).filter(|stored| {
        let deployment = stored.body.deployment();
        stored.body.label(labels::OWNER_KIND) == Some("AppService")
            && stored.body.label(labels::OWNER_NAME) == Some(service)
            && !stored.body.is_terminating()
            && deployment.is_some_and(|deployment| replicas(deployment) > 0)
    });
    deployments
        .filter_map(|stored| stored.body.label(labels::REVISION))
        .filter(|other| *other != revision)
        .find(|other| ready_pods(api, service, other) > 0)
        .map(str::to_owned)
}

/// Version of the Service that the pass observed. 0 if it observed none.
fn observed_version(pass: &Pass, service: &str) -> u64 {
    let mut objects = pass.observed.children.iter().filter(|object| {
        object.kind() == Kind::Service && object.metadata().name.as_deref() == Some(service)
    });
    let version = objects
        .next()
        .and_then(|object| object.metadata().resource_version.as_deref());
    version.map_or(0, |version| version.parse().unwrap())
}
