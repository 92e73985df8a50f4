//! Status of a database with nodes: its state, its root cause and its address.

use jiff::Timestamp;
use k8s_openapi::{api::core::v1::Pod, apimachinery::pkg::apis::meta::v1::Condition};
use orlop_contract::{
    backup::Space,
    postgres::{Content, DATABASE, NodeState, PORT, Role, SCOPE_LABEL},
};
use orlop_crds::{
    BindingReference, CommonStatus as _, ConditionType, DatabaseTierStatus, Fix, Reason, RootCause,
    database_tier::{EffectiveDatabase, OldData, Primary, RestoreRecord, RestoreStep},
};

use super::{
    binding,
    first_node::{self, FirstNode},
    nodes::{Layout, Turn},
    pass::Pass,
    patroni::State,
    restoring, runner, shared_parameters,
    stage::Stage,
};
use crate::{
    Kind, ObjectName, Readiness,
    diagnosis::{self, Cause},
    kinds::database::backup::{protection::Protection, restores},
    program::job,
    protocols::agents::AgentsReading,
    tier::restarts,
};

/// State of a database in one pass.
pub(super) struct View<'a> {
    pub(super) pass: Pass<'a>,
    pub(super) state: &'a State,
    pub(super) first: &'a FirstNode<'a>,
    pub(super) layout: &'a Layout,
    pub(super) stage: Stage<'a>,
    pub(super) reading: Option<&'a AgentsReading>,
    pub(super) now: Timestamp,
}

impl View<'_> {
    /// The node that accepts writes, or did so last.
    pub(super) fn last_primary(&self) -> u8 {
        let last = self.layout.primary.or(self.state.writer);
        last.or(self.first.chosen()).unwrap_or(0)
    }

    /// The fields that do not depend on backups and restores.
    pub(super) fn status(&self, image: &str) -> DatabaseTierStatus {
        let (pass, postgres) = (self.pass, self.pass.postgres);
        let reached = postgres.volumes.reached(pass.observed);
        let running = self.layout.nodes.iter().filter(|it| self.is_running(**it));
        let primary = self.layout.primary.filter(|node| self.is_running(*node));
        let primary = primary.map(|node| Primary {
            pod: pass.names().pod(node),
            since: self.state.since.clone().filter(|_| self.layout.has_patroni),
        });
        let host = pass.host(&pass.tier.name);
        DatabaseTierStatus {
            summary: Some(format!("{}/{}", running.count(), postgres.standbys + 1)),
            endpoint: Some(binding::endpoint(&host, &PORT.to_string(), DATABASE)),
            binding: Some(BindingReference::of(&pass.tier.name)),
            effective: Some(EffectiveDatabase {
                image: image.to_owned(),
                version: Some(postgres.version),
                storage: reached.size,
                storage_class_name: reached.class,
                deletion: pass.tier.deletion,
            }),
            primary: primary.or_else(|| postgres.recorded.primary.clone()),
            ..DatabaseTierStatus::default()
        }
    }

    /// `None` while the answer of the primary is missing. `is_changing`: whether a node still has to
    /// restart.
    pub(super) fn readiness(
        &self,
        turn: Option<Turn>,
        is_changing: bool,
        old_data: &[OldData],
    ) -> Option<Readiness> {
        let (pass, postgres) = (self.pass, self.pass.postgres);
        let cause = match self.stage {
            Stage::Serving => self
                .full_volume()
                .or_else(|| self.lost_volumes())
                .or_else(|| self.undecided_volumes())
                .or_else(|| self.missing_node()),
            Stage::Held(restore) => Some(restores::held(pass.tier, restore)),
            Stage::Alone(record) | Stage::Stopped(record) => Some(self.restoring(record)),
        };
        if let Some(cause) = cause.or_else(|| self.change(turn, is_changing)) {
            return Some(postgres.volumes.explain(cause, pass.observed).into());
        }
        if let Some(cause) = self.rejected_setting() {
            return Some(cause.into());
        }
        let may_reject = postgres.locale.is_some()
            || !postgres.parameters.is_empty()
            || !postgres.extensions.is_empty();
        if may_reject && self.states().all(|node| node.role != Role::Primary) {
            let ready = postgres.recorded.condition(ConditionType::Ready);
            let is_known = ready.is_some_and(|it| it.observed_generation == postgres.generation);
            let detail =
                "the primary has not reported on `locale`, `parameters` and `extensions` yet";
            return (!is_known).then(|| pass.tier.cause(Reason::Starting, detail).into());
        }
        if let Some(ready) = self.ready_before_poll() {
            match Reason::parse(&ready.reason) {
                Some(Reason::Available) => return Some(Readiness::available(&ready.message)),
                Some(Reason::DiskFull) => return None,
                _ => (),
            }
        }
        let nodes = self.layout.nodes.iter();
        let pods = nodes.filter_map(|node| pass.observed.pod(&pass.names().pod(*node)));
        let pods: Vec<_> = pods.collect();
        let stops = |lost: &[&Pod]| pods.len() > 1 && lost.len() == pods.len();
        let mut remarks = pass.observed.cluster.weak_point(&pods, stops);
        remarks += &postgres.volumes.remarks(pass.observed);
        if self.states().any(|node| node.space == Space::NearlyFull) {
            remarks += "; a volume is nearly full, so raise `postgres.storage`";
        }
        if old_data.iter().any(OldData::is_set_aside) {
            remarks +=
                "; a node has set data aside that the primary may lack, see `orlop db status`";
        }
        let message = format!("the primary accepts connections{remarks}");
        Some(Readiness::available(message))
    }

    /// The recorded `Ready` while the agents have not been polled, as after a restart of the operator. Only
    /// they report how full the volumes are.
    fn ready_before_poll(&self) -> Option<&Condition> {
        let (pass, postgres) = (self.pass, self.pass.postgres);
        let is_unpolled = self.reading.is_none() && runner::agent_image(pass).is_some();
        let ready = postgres.recorded.condition(ConditionType::Ready)?;
        (is_unpolled && ready.observed_generation == postgres.generation).then_some(ready)
    }

    fn rejected_setting(&self) -> Option<RootCause> {
        let of_patroni = shared_parameters::rejected(&self.pass.postgres.parameters);
        let of_patroni = of_patroni.filter(|_| self.layout.has_patroni);
        let (sentence, field) = match &of_patroni {
            Some(sentence) => (sentence, Some("parameters")),
            None => self
                .states()
                .find_map(|node| Some((node.rejected.first()?, node.rejected_field.as_deref())))?,
        };
        let detail = format!("PostgreSQL runs without {}", diagnosis::quoted(sentence));
        let cause = self.pass.tier.cause(Reason::InvalidSpec, detail);
        let field = match field {
            Some(field) => format!("spec.postgres.{field}"),
            None => "spec.postgres".to_owned(),
        };
        Some(cause.with_fix(Fix::change(field, Reason::InvalidSpec.fix())))
    }

    /// How far the copy for a standby has come, while one runs. The primary reports it.
    pub(super) fn copy_percent(&self) -> Option<u8> {
        self.states().find_map(|node| node.copy_percent)
    }

    fn states(&self) -> impl Iterator<Item = &NodeState> {
        self.reading.iter().flat_map(|it| it.nodes.values())
    }

    /// Whether the pod with the present template is ready.
    fn is_running(&self, node: u8) -> bool {
        let set = self.pass.stateful_set(node);
        set.is_some_and(|set| !restarts::is_replacing(set))
    }

    fn at_node(&self, node: u8, cause: Cause) -> RootCause {
        let set = ObjectName::new(Kind::StatefulSet, &self.pass.names().node(node));
        cause.at(&self.pass.tier.component, &set)
    }

    fn full_volume(&self) -> Option<RootCause> {
        let mut nodes = self.reading?.nodes.iter();
        let (node, state) = nodes.find(|(_, state)| state.space == Space::Full)?;
        let message = if state.is_archive_late {
            "its volume is full, with log that does not reach the store of the backups"
        } else {
            "its volume is full"
        };
        let (reason, message) = (Reason::DiskFull, message.to_owned());
        Some(
            self.at_node(*node, Cause::new(reason, message))
                .with_fix(Fix::change("storage", "raise `postgres.storage`")),
        )
    }

    /// Patroni waits for ever for the data that its ConfigMaps describe: that of the last primary, or that of
    /// all its voters, of which any one may have confirmed the last commit.
    fn lost_volumes(&self) -> Option<RootCause> {
        let (reading, state) = (
            self.reading.filter(|_| self.layout.has_patroni)?,
            self.state,
        );
        let is_empty = |node: &u8| reading.nodes.get(node).is_some_and(|it| it.is_empty);
        // A new database holds the lock, and its answer may be from before its first start.
        let has_run = state.writer.is_some() || state.has_database && state.leader.is_none();
        let has_lost_writer = state.writer.is_some_and(|writer| {
            is_empty(&writer) && state.leader.is_none_or(|leader| leader == writer)
        });
        let lacks_voter = state.voters.is_empty() || state.voters.iter().any(is_empty);
        let scope = self.pass.names().scope();
        let command = format!("kubectl delete configmap,pod -l {SCOPE_LABEL}={scope}");
        let (detail, sentence) = if has_run && self.layout.nodes.iter().all(is_empty) {
            (
                "the database has run before, but all its volumes are empty",
                format!("create a Restore, or start without data by `{command}`"),
            )
        } else if has_lost_writer && lacks_voter {
            (
                "the volume of the primary is empty, and no other node is known to have all confirmed writes",
                format!(
                    "bring that volume back, or create a Restore; to give up the writes that the standbys lack, \
                     run `{command}`, after which the volumes are compared"
                ),
            )
        } else {
            return None;
        };
        let cause = self.pass.tier.cause(Reason::DataConflict, detail);
        Some(cause.with_fix(Fix::run([command], sentence)))
    }

    /// No node starts until it is known which volume has the newest data.
    fn undecided_volumes(&self) -> Option<RootCause> {
        let (FirstNode::Undecided(volumes), pass) = (self.first, self.pass) else {
            return None;
        };
        // A person can still choose an empty volume, but no program should find that among the commands.
        let known = volumes
            .iter()
            .filter(|(_, content)| matches!(content, Some(Content::Data { .. })));
        let choice = first_node::fix(pass, known.map(|(node, _)| *node));
        if let Some((node, _)) = volumes.iter().find(|(_, content)| content.is_none()) {
            let message =
                "the last primary is unknown, so this volume must be compared with the others";
            let reason = Reason::Starting;
            // A wait that concerns a field is no routine, so the condition shows its fix.
            let starting = Cause::new(reason, message.to_owned())
                .with_fix(Fix::from(reason).with_field("storage"));
            let cause = self.failure(*node).filter(|cause| cause.reason != reason);
            let cause = cause.unwrap_or_else(|| self.at_node(*node, starting));
            // The remedy stays that of the node. Only a person may decide to go on without its data.
            let fix = format!(
                "{}; to start without this node, {}",
                cause.fix, choice.sentence
            );
            return Some(RootCause { fix, ..cause });
        }
        let reports = volumes.iter().filter_map(|(node, content)| {
            Some(format!("{} {}", pass.names().pod(*node), (*content)?))
        });
        let detail = format!(
            "the last primary is unknown, and no volume of a primary has all the data ({})",
            reports.collect::<Vec<_>>().join("; ")
        );
        Some(
            pass.tier
                .cause(Reason::DataConflict, detail)
                .with_fix(choice),
        )
    }

    /// Why a node does not run, unless it is only starting.
    pub(super) fn failure(&self, node: u8) -> Option<RootCause> {
        let set = ObjectName::new(Kind::StatefulSet, &self.pass.names().node(node));
        let pods: Vec<_> = self.pass.pod(node).into_iter().collect();
        let events = self.pass.observed.events_of(&set);
        let cause = diagnosis::diagnose(None, &pods, &events, self.now)?;
        (!is_recovering(&cause)).then(|| self.at_node(node, cause))
    }

    fn missing_node(&self) -> Option<RootCause> {
        let primary = self.layout.primary.filter(|node| self.is_running(*node));
        // A standby can take over only when Patroni has recorded it as a voter.
        let counts = |node: u8| Some(node) == primary || self.state.voters.contains(&node);
        let mut missing = self
            .pass
            .wanted()
            .filter(|node| !self.is_running(*node) || !counts(*node));
        let node = primary.map_or(Some(self.last_primary()), |_| missing.next())?;
        let failures = [node].into_iter().chain(missing);
        let failure = failures.filter_map(|node| self.failure(node));
        if let Some(failure) = failure.min_by_key(|it| it.reason)
            && failure.reason != Reason::Starting
        {
            return Some(failure);
        }
        let (reason, message) = match primary {
            Some(_) => (
                Reason::Degraded,
                "a standby is starting, or copies the data",
            ),
            None if self.state.writer.is_some() && self.layout.primary.is_none() => (
                Reason::Starting,
                "the next primary is elected among the nodes that have all confirmed writes",
            ),
            None => (Reason::Starting, "the primary is starting"),
        };
        let message = self.copy_percent().map_or_else(
            || message.to_owned(),
            |percent| format!("a standby has copied {percent} % of the data"),
        );
        Some(self.at_node(node, Cause::new(reason, message)))
    }

    fn change(&self, turn: Option<Turn>, is_changing: bool) -> Option<RootCause> {
        let standbys = self.pass.postgres.standbys;
        let has_more = self.pass.existing().any(|node| node > standbys);
        let detail = match turn {
            Some(Turn::Switchover) => "the primary hands over to a standby",
            _ if is_changing => "the nodes restart, one at a time",
            _ if has_more || (standbys == 0 && self.layout.has_patroni) => "standbys are removed",
            _ => return None,
        };
        Some(self.pass.tier.cause(Reason::Progressing, detail))
    }

    fn restoring(&self, record: &RestoreRecord) -> RootCause {
        let (pass, observed) = (self.pass, self.pass.observed);
        let job = observed.job(&pass.names().restore(&record.uid));
        let (step, failure) = match record.step {
            RestoreStep::Stopping | RestoreStep::Replacing
                if job.is_none() && restoring::awaits_own_store(self, record) =>
            {
                (
                    "the database's own store is read",
                    self.unread_store(record),
                )
            }
            RestoreStep::Stopping => ("the standbys stop", None),
            RestoreStep::Moving | RestoreStep::Replacing | RestoreStep::Returning => {
                let failure = job.and_then(|job| {
                    let cause = job::blocking_cause(job, observed, self.now)?;
                    Some(cause.at(&pass.tier.component, &job::name(job)))
                });
                ("the data is replaced", failure)
            }
            RestoreStep::Starting | RestoreStep::Ended => {
                ("the primary starts", self.failure(record.node))
            }
        };
        let failure = failure.filter(|cause| !cause.reason.is_transient());
        let detail = format!("the Restore '{}' runs: {step}", record.name);
        failure.unwrap_or_else(|| pass.tier.cause(Reason::Restoring, detail))
    }

    fn unread_store(&self, record: &RestoreRecord) -> Option<RootCause> {
        let cause = Protection::new(self.pass.backups()?, self.reading, self.now).cause()?;
        Some(RootCause {
            detail: format!(
                "the Restore '{}' waits for the database's own store: {}",
                record.name, cause.detail
            ),
            fix: format!("{}; or give the database another store", cause.fix),
            ..cause
        })
    }
}

/// Whether the probe gets an answer that says "not yet": `pg_isready` ends with 1, or the agent
/// answers 503. The server is starting, replays its log after a crash, or copies the primary.
fn is_recovering(cause: &Cause) -> bool {
    let mut answers = ["rejecting connections", "503"].iter();
    cause.reason == Reason::ProbeFailing && answers.any(|it| cause.message.contains(it))
}
