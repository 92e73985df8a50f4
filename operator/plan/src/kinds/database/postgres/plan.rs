//! The plan for a PostgreSQL that Orlop runs.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::PodTemplateSpec;
use orlop_contract::postgres::DrillConfig;
use orlop_crds::{
    DatabaseTierStatus, Reason,
    database_tier::{RestoreDrill, RestoreRecord, RestoreStep},
};
use serde_json::json;

use super::{
    build::Builder,
    first_node::FirstNode,
    flows,
    nodes::{Layout, Turn},
    pass::Pass,
    patroni::{self, State},
    restoring,
    runner::Runner,
    stage::Stage,
    status::View,
};
use crate::{
    Object, Report, Writes,
    engine::{present_reason, soon},
    kinds::database::{
        agent,
        backup::{DRILL, protection::Protection},
    },
    program::job,
    tier::restarts,
};

pub(crate) fn plan(pass: Pass<'_>, now: Timestamp) -> Report<DatabaseTierStatus> {
    let (observed, recorded) = (pass.observed, &pass.postgres.recorded);
    let snapshot = observed.snapshots.agents.as_ref();
    let reading = snapshot.and_then(|snapshot| snapshot.recent(now));
    let (election, stage) = (State::of(pass), Stage::of(pass));
    let first = FirstNode::of(pass, &election, stage, reading);
    let layout = Layout::of(pass, &election, &first, stage, reading);
    let view = View {
        pass,
        state: &election,
        first: &first,
        layout: &layout,
        stage,
        reading,
        now,
    };
    let is_restoring = !matches!(stage, Stage::Serving);
    let builder = Builder::new(pass, &layout);
    let runner = Runner::choose(pass, is_restoring, |runner| builder.stateful_sets(runner));
    let sets = builder.stateful_sets(&runner).into_iter().map(Object::from);
    let of_sets = Writes::new(sets.collect(), [], None::<&DatabaseTierStatus>, observed);
    let restarts = restarts::of(&of_sets, observed);
    let turn = layout.turn(pass, &election, &restarts);
    let turn = turn.filter(|_| !is_restoring);

    let mut writes = writes(&view, &builder, &runner, turn);
    let allowed = match turn {
        Some(Turn::Restart(node)) => Some(pass.names().pod(node)),
        Some(Turn::Switchover) | None => None,
    };
    if !is_restoring {
        restarts::delay(&mut writes, allowed.as_deref(), observed);
    }
    let claims = pass.postgres.volumes.writes(pass.tier, observed);
    writes.list.extend(claims);

    let (restore, catch_up) = restoring::advance(&view);
    let mut status = DatabaseTierStatus {
        old_data: restoring::old_data(pass, restore.as_ref(), reading),
        restore,
        catch_up,
        flows: flows::of(pass),
        ..view.status(&runner.image)
    };
    let readiness = view.readiness(turn, !restarts.outdated.is_empty(), &status.old_data);
    let condition = pass
        .backups()
        .and_then(|backups| Protection::new(backups, reading, now).report(&mut status));
    // Failed probes and the Secrets of a store are not watched.
    let is_settled = present_reason(readiness.as_ref(), Some(recorded)) == Some(Reason::Available)
        && condition.as_ref().is_none_or(|condition| condition.status);
    let discards = reading.filter(|_| !is_restoring);
    Report {
        conditions: condition.into_iter().collect(),
        actions: discards.map_or_else(Vec::new, |reading| restoring::discards(pass, reading)),
        wake_at: (!is_settled).then(|| soon(now)),
        ..Report::new(status, readiness, writes)
    }
}

fn writes(view: &View<'_>, builder: &Builder<'_>, runner: &Runner, turn: Option<Turn>) -> Writes {
    let (pass, backups) = (view.pass, view.pass.backups());
    let mut objects = Vec::new();
    if view.layout.has_patroni || patroni::runs(pass) {
        let is_starting = |record: &&RestoreRecord| record.step == RestoreStep::Starting;
        let restore = view.stage.record().filter(is_starting).map(|it| &*it.uid);
        // The ConfigMaps of the replaced data are deleted first.
        if restore.is_none_or(|uid| !patroni::is_older_than(pass, uid)) {
            let switchover = turn == Some(Turn::Switchover);
            objects.extend(patroni::config_maps(
                pass,
                view.state,
                view.first.chosen(),
                switchover,
                restore,
            ));
        }
        objects.extend(patroni::beside_nodes(pass));
    } else {
        objects.extend(patroni::leftover_account(pass));
    }
    objects.extend(builder.before_nodes(runner.start));
    objects.extend(builder.stateful_sets(runner).into_iter().map(Object::from));
    objects.extend(builder.for_clients(runner.start));
    objects.extend(restoring::objects(view, &runner.image));
    let mut keep = Vec::from_iter(restoring::kept_job(pass));
    if let Some(backups) = backups {
        let primary = pass.host(&pass.tier.name);
        let means = backups.means(&runner.image, &builder.keys, primary, Vec::new());
        objects.extend(backups.server().objects(means, pass.observed));
        let drill = backups.drill(|query| drill_pod(pass, &runner.image, query));
        objects.extend(drill.map(Object::from));
        // Last, because the API server may refuse a larger size for ever.
        objects.extend(backups.claim().map(Object::from));
        keep.extend(backups.drills().map(job::name));
    }
    Writes::new(objects, keep, Some(&pass.postgres.recorded), pass.observed)
}

fn drill_pod(pass: Pass<'_>, image: &str, query: Option<&str>) -> PodTemplateSpec {
    let config = DrillConfig {
        backup_host: pass.host(&pass.names().backup()),
        query: query.unwrap_or(RestoreDrill::DEFAULT_QUERY).to_owned(),
    };
    let pod = agent::base(image, &pass.postgres.pods, pass.postgres.resources.as_ref());
    let pod = agent::run(pod, DRILL, &json!(config), &pass.names().keys());
    pod.pod(pass.tier, agent::volume(None))
}
