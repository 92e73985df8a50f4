//! Commands of users to releases.

use orlop_crds::release::{COMMAND, ReleasePhase, ReleaseRecord, Verb};

use super::{APP_SERVICES, log};
use crate::{
    api_server::{ApiServer, Resource, Stored},
    kinds::Primary,
    simulation::Simulation,
};

/// A revision that does not exist.
const UNKNOWN: &str = "0123456789";

/// An object with revisions.
type Target = (Resource, String);

/// Promotes every revision that is held back or waits for a user. Returns whether there was one.
pub(crate) fn promote_all(simulation: &mut Simulation) -> bool {
    let waiting: Vec<_> = releases(&simulation.api)
        .into_iter()
        .filter_map(|(target, record)| {
            let held_back = record.hold.map(|hold| hold.revision);
            // A failed first migration creates no hold, but waits for a promotion.
            let phases = [ReleasePhase::Gated, ReleasePhase::Migrating];
            let waiting = record.release.filter(|release| {
                phases.contains(&release.phase) || release.paused_since.is_some()
            });
            let revision = held_back.or_else(|| waiting.map(|release| release.to))?;
            Some((target, revision))
        })
        .collect();
    for (target, revision) in &waiting {
        command(simulation, target, Verb::PromoteFull, revision);
    }
    !waiting.is_empty()
}

/// Sends a random command for a random revision: the new, the old, an earlier or an unknown one.
pub(super) fn send_random(simulation: &mut Simulation) {
    let releases = releases(&simulation.api);
    if releases.is_empty() {
        return;
    }
    let (target, record) = simulation.dice.pick(&releases);
    let release = record.release.as_ref();
    let mut revisions = vec![UNKNOWN.to_owned()];
    revisions.extend(record.active_revision.clone());
    revisions.extend(record.previous_revision.clone());
    revisions.extend(record.hold.as_ref().map(|hold| hold.revision.clone()));
    // The new revision is the most likely one.
    for _ in 0..3 {
        revisions.extend(release.map(|release| release.to.clone()));
    }
    revisions.extend(release.map(|release| release.from.clone()));
    let revision = simulation.dice.pick(&revisions).clone();
    let verb = *simulation.dice.pick(&Verb::ALL);
    command(simulation, target, verb, &revision);
}

/// Sends a command for the declared revision, if that is being released or held back.
pub(crate) fn command_declared(simulation: &mut Simulation, service: &str, verb: Verb) {
    let record = record(simulation.api.get(APP_SERVICES, service).unwrap());
    let record = record.unwrap_or_default();
    let held_back = record.hold.map(|hold| hold.revision);
    let declared = held_back.or(record.release.map(|release| release.to));
    if let Some(revision) = declared {
        command_to(simulation, service, verb, &revision);
    }
}

pub(crate) fn command_to(simulation: &mut Simulation, service: &str, verb: Verb, revision: &str) {
    let target = (APP_SERVICES, service.to_owned());
    command(simulation, &target, verb, revision);
}

fn releases(api: &ApiServer) -> Vec<(Target, ReleaseRecord)> {
    let releases = api.all().filter_map(|stored| {
        let target = (stored.body.resource(), stored.body.name().to_owned());
        Some((target, record(stored)?))
    });
    releases.collect()
}

fn record(stored: &Stored) -> Option<ReleaseRecord> {
    let record = stored.body.primary().and_then(Primary::release_record);
    record.cloned()
}

fn command(simulation: &mut Simulation, (resource, name): &Target, verb: Verb, revision: &str) {
    // The version distinguishes repeated commands.
    let version = simulation.api.version();
    let command = format!("{}@{revision}#{version}", verb.as_str());
    simulation.api.edit(*resource, name, |body| {
        let annotations = body.meta_mut().annotations.get_or_insert_default();
        annotations.insert(COMMAND.to_owned(), command.clone());
    });
    log(simulation, &format!("sends {command} to {name}"));
}
