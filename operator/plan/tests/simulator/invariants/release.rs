//! Rules about releases.

use orlop_crds::{
    AppService,
    release::{
        CheckTime, Hold, PromoteMode, Promotion, Release, ReleasePhase, ReleaseRecord,
        ReleaseStatus, ReleaseStrategy,
    },
};
use orlop_plan::{Kind, Object, ObjectName, labels};

use super::{AppliedWrite, RuleResult, declared_replicas, observed_ready, replicas};
use crate::api_server::Resource;

/// A release returns from a phase after the switch to one before it only if the pass observed no
/// ready pod of the new revision.
pub(super) fn returns_only_from_an_unready_revision(
    write: &AppliedWrite<'_>,
    reported: &Object,
) -> RuleResult {
    let before = record(write).and_then(|record| record.release.as_ref());
    let (Some(before), Some(after)) = (before, reported_release(reported)) else {
        return Ok(());
    };
    let returns = !before.phase.is_before_switch()
        && after.phase.is_before_switch()
        && (&before.from, &before.to) == (&after.from, &after.to);
    let name = &write.pass.name.name;
    if returns && observed_ready(write.pass, name, &before.to) {
        return Err(format!(
            "{name}: requests return from {}, which has ready pods",
            before.to
        ));
    }
    Ok(())
}

/// A release enters `Switching` only after the promotion and the checks that the spec requires,
/// unless the pass observed no ready pod of the old revision.
pub(super) fn switches_only_after_promotion_and_checks(
    write: &AppliedWrite<'_>,
    reported: &Object,
) -> RuleResult {
    let Some(after) = reported_release(reported) else {
        return Ok(());
    };
    let before = record(write).and_then(|record| record.release.as_ref());
    let is_same = |before: &&ReleaseStatus| before.to == after.to;
    let before = before.filter(is_same).map(|before| before.phase);
    let begins_switch =
        after.phase == ReleasePhase::Switching && before.is_none_or(ReleasePhase::is_before_switch);
    let name = &write.pass.name.name;
    let is_old_ready = observed_ready(write.pass, name, &after.from);
    if !begins_switch || !is_old_ready || declared_replicas(write) == Some(0) {
        return Ok(());
    }
    let promote = strategy(write).promote.unwrap_or_default();
    let is_manual = promote.mode == Some(PromoteMode::Manual);
    if is_manual && after.promoted.is_none() {
        return Err(format!("{name}: {} was not promoted", after.to));
    }
    let mut checks = release(write).checks.into_iter();
    let needs_checks = checks.any(|check| check.when() == CheckTime::BeforeSwitch);
    let was_checked = matches!(
        before,
        Some(ReleasePhase::Checking | ReleasePhase::Gated | ReleasePhase::Scaling)
    );
    if needs_checks && !was_checked && after.promoted != Some(Promotion::Full) {
        return Err(format!("{name}: {} was not checked", after.to));
    }
    Ok(())
}

/// The Service selects the active revision in the status that the pass observed. This is neither a
/// revision that is held back nor one before its switch.
pub(super) fn selects_the_recorded_revision(
    write: &AppliedWrite<'_>,
    applied: &Object,
) -> RuleResult {
    let ObjectName { kind, name } = &write.pass.name;
    let Object::Service(service) = applied else {
        return Ok(());
    };
    if *kind != Kind::AppService || applied.name().name != *name {
        return Ok(());
    }
    let selector = service
        .spec
        .as_ref()
        .and_then(|spec| spec.selector.as_ref());
    let selected = selector.and_then(|selector| selector.get(labels::REVISION));
    let record = record(write).ok_or("a Service is written without a recorded release")?;
    if selected != record.active_revision.as_ref() {
        return Err(format!(
            "Service/{name} selects {selected:?}, but {:?} is recorded",
            record.active_revision
        ));
    }
    let release = record.release.as_ref();
    // The first revision is selected while its migration runs, since no other one exists.
    let is_before_switch =
        |release: &&ReleaseStatus| release.phase.is_before_switch() && !release.is_first();
    let unswitched = release.filter(is_before_switch);
    if unswitched.is_some_and(|release| Some(&release.to) == selected) {
        return Err(format!(
            "Service/{name} selects a revision before its switch"
        ));
    }
    let is_selected = |hold: &Hold| Some(&hold.revision) == selected;
    if release.is_none() && record.hold.as_ref().is_some_and(is_selected) {
        return Err(format!(
            "Service/{name} selects a revision that is held back"
        ));
    }
    Ok(())
}

/// The declared revision is not scaled up while the observed status records a shortage of quota.
pub(super) fn starts_no_pods_without_quota(
    write: &AppliedWrite<'_>,
    applied: &Object,
) -> RuleResult {
    let Some(record) = record(write) else {
        return Ok(());
    };
    let (Some(shortage), Object::Deployment(after)) = (&record.shortage, applied) else {
        return Ok(());
    };
    // Another revision may have the same image.
    let release = record.release.as_ref().map(|release| &release.to);
    let declared = release.or(record.active_revision.as_ref());
    let labels = after.metadata.labels.as_ref();
    let revision = labels.and_then(|labels| labels.get(labels::REVISION));
    let before = write.before.as_ref().and_then(|it| it.body.deployment());
    let (from, to) = (before.map_or(0, replicas), replicas(after));
    if revision == declared && to > from {
        let name = applied.name();
        return Err(format!(
            "{name} is scaled from {from} to {to}, but {shortage}"
        ));
    }
    Ok(())
}

/// The old revision is not scaled down from the switch to the end of its drain.
pub(super) fn keeps_replicas_while_draining(
    write: &AppliedWrite<'_>,
    applied: &Object,
) -> RuleResult {
    let before = write.before.as_ref();
    let before = before.and_then(|stored| stored.body.deployment());
    let release = record(write).and_then(|record| record.release.as_ref());
    let (Some(before), Some(release), Object::Deployment(after)) = (before, release, applied)
    else {
        return Ok(());
    };
    let phases = [
        ReleasePhase::Switching,
        ReleasePhase::Verifying,
        ReleasePhase::Draining,
    ];
    let name = format!("{}-{}", write.pass.name.name, release.from);
    let is_old = after.metadata.name.as_ref() == Some(&name);
    if !is_old || !phases.contains(&release.phase) || release.from_replicas == 0 {
        return Ok(());
    }
    let (from, to) = (replicas(before), replicas(after));
    if to < from {
        return Err(format!(
            "Deployment/{name} drains and is scaled from {from} to {to}"
        ));
    }
    Ok(())
}

/// Whether the observed status records that another revision starts in place of this one.
pub(super) fn is_replaced(write: &AppliedWrite<'_>, revision: &str) -> bool {
    let release = record(write).and_then(|record| record.release.as_ref());
    release.is_some_and(|it| it.from == revision && it.phase == ReleasePhase::Starting)
}

/// Whether the new revision of the release has the anti-affinity of `singleInstance`.
pub(super) fn leads_to_single_instance(write: &AppliedWrite<'_>) -> bool {
    let release = record(write).and_then(|record| record.release.as_ref());
    let name = release.map(|release| format!("{}-{}", write.pass.name.name, release.to));
    let stored = name.and_then(|name| {
        write
            .api
            .get(Resource::Of(Kind::ControllerRevision), &name)?
            .body
            .object()
    });
    stored.is_some_and(|stored| {
        stored
            .to_value()
            .unwrap()
            .to_string()
            .contains(r#""topologyKey":"kubernetes.io/os""#)
    })
}

/// Whether a new status of an AppService has another active revision.
pub(super) fn is_inactive(reported: &Object, revision: &str) -> bool {
    let Object::AppService(service) = reported else {
        return false;
    };
    let status = service.status.as_ref();
    status.is_some_and(|status| status.record.active_revision.as_deref() != Some(revision))
}

fn service<'a>(write: &'a AppliedWrite<'_>) -> Option<&'a AppService> {
    write.pass.main.body.app_service()
}

/// The release in a new status of an AppService.
fn reported_release(reported: &Object) -> Option<&ReleaseStatus> {
    match reported {
        Object::AppService(service) => service.status.as_ref()?.record.release.as_ref(),
        _ => None,
    }
}

/// The release record of an AppService that the pass observed.
fn record<'a>(write: &'a AppliedWrite<'_>) -> Option<&'a ReleaseRecord> {
    Some(&service(write)?.status.as_ref()?.record)
}

fn release(write: &AppliedWrite<'_>) -> Release {
    let release = service(write).and_then(|service| service.spec.template.release.clone());
    release.unwrap_or_default()
}

pub(super) fn strategy(write: &AppliedWrite<'_>) -> ReleaseStrategy {
    let mut strategy = release(write).strategy;
    // Without a port there are no requests to drain.
    if service(write).is_some_and(|service| !service.spec.has_port()) {
        let none = Some(orlop_crds::Duration::from_secs(0));
        (strategy.drain, strategy.keep_old) = (none, none);
    }
    strategy
}
