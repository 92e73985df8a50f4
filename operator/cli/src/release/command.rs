//! `orlop release promote`, `abort`, `undo`, `pause` and `resume`: choose the revision, write the
//! command, and wait for the answer of the operator.

use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow};
use kube::api::{Patch, PatchParams};
use orlop_crds::release::{
    COMMAND, Command, CommandOutcome, CommandStatus, ReleasePhase, ReleaseRecord, Verb,
};
use serde_json::json;

use super::{
    history::{self, KeptRevision},
    target::{self, ReleaseTarget},
};
use crate::{Failure, apply::FIELD_MANAGER, args, cluster::Cluster, output, terminal::printable};

/// Longest wait for the answer. A running operator answers within a second.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(15);
/// Pause between two reads of the answer.
const REFRESH: Duration = Duration::from_millis(250);
/// Time after which a message says that the command still waits.
const MESSAGE_AFTER: Duration = Duration::from_secs(2);
/// Most repetitions of a write because the object has changed since it was read. The status changes a
/// few times per second at most.
const CONFLICTS_MAX: u32 = 10;

/// What the user asks for, before its revision is known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Request {
    Promote { full: bool },
    Abort,
    Undo { to: Option<String> },
    Pause,
    Resume,
}

pub(super) async fn run(
    request: &Request,
    args: &args::ReleaseTarget,
    cluster: &Cluster,
) -> Result<(), Failure> {
    let target = target::find(&args.name, cluster).await?;
    let title = target.title();
    let command = write(request, target.clone(), cluster).await?;
    let answer = wait_for_answer(&command, &target, cluster).await?;
    let message = printable(&answer.message);
    match answer.outcome {
        CommandOutcome::Done => Ok(output::print(&format!("{title}: {message}\n"))?),
        CommandOutcome::Refused => Err(Failure::Error(anyhow!(
            "{title}: '{command}' is refused: {message}"
        ))),
    }
}

/// Writes the command only if the object is still as it was when the revision was chosen. Returns the
/// text of the command.
async fn write(
    request: &Request,
    mut target: ReleaseTarget,
    cluster: &Cluster,
) -> Result<String, Failure> {
    let api = cluster.api(target.kind, cluster.namespace());
    let params = PatchParams {
        field_manager: Some(FIELD_MANAGER.to_owned()),
        ..PatchParams::default()
    };
    let kept = match request {
        Request::Undo { to: Some(_) } => history::kept(&target, cluster).await?,
        _ => Vec::new(),
    };
    let mut conflicts = 0;
    loop {
        let command = with_new_text(choose(request, &target, &kept)?, &target).to_string();
        let patch = json!({"metadata": {
            "resourceVersion": target.metadata.resource_version,
            "annotations": {COMMAND: command},
        }});
        match api
            .patch(target.name(), &params, &Patch::Merge(&patch))
            .await
        {
            Ok(_) => return Ok(command),
            Err(kube::Error::Api(status)) if status.is_conflict() && conflicts < CONFLICTS_MAX => {
                conflicts += 1;
                target = target.refreshed(cluster).await?;
            }
            Err(error) => {
                let failed = format!("failed to write '{command}' to {}", target.title());
                return Err(anyhow::Error::new(error).context(failed).into());
            }
        }
    }
}

/// Chooses the revision of the command. If there is none, the error says what the state is.
fn choose(
    request: &Request,
    target: &ReleaseTarget,
    kept: &[KeptRevision],
) -> Result<Command, Failure> {
    let ReleaseRecord {
        previous_revision,
        release,
        hold,
        ..
    } = &target.record;
    let next = release.as_ref().map(|release| &release.to);
    let held = hold.as_ref().map(|hold| &hold.revision);
    let (verb, revision) = match request {
        Request::Promote { full } => {
            let gated = release
                .as_ref()
                .filter(|release| release.phase == ReleasePhase::Gated)
                .map(|release| &release.to);
            let verb = if *full {
                Verb::PromoteFull
            } else {
                Verb::Promote
            };
            // A revision that is held back comes before the one that replaces it.
            (verb, gated.or(held).or(next).cloned())
        }
        Request::Abort => (Verb::Abort, next.cloned()),
        Request::Undo { to: Some(text) } => (Verb::Undo, Some(history::find(text, target, kept)?)),
        Request::Undo { to: None } => {
            let release = release.as_ref().filter(|release| !release.is_first());
            let from = release.map(|release| &release.from);
            // After an undo or a failed check, the previous revision is the unwanted one.
            let previous = from.or(previous_revision.as_ref());
            (Verb::Undo, previous.filter(|it| Some(*it) != held).cloned())
        }
        Request::Pause => (Verb::Pause, next.cloned()),
        Request::Resume => (Verb::Resume, next.cloned()),
    };
    match revision {
        Some(revision) => Ok(Command {
            verb,
            revision,
            nonce: None,
        }),
        None => Err(Failure::Unfit(format!(
            "there is nothing to {}: {}",
            verb.as_str().trim_end_matches("-full"),
            describe(target)
        ))),
    }
}

/// Describes the state of the release.
fn describe(target: &ReleaseTarget) -> String {
    let title = target.title();
    let record = &target.record;
    let served = match (&record.release, &record.active_revision) {
        (Some(release), _) if release.is_first() => {
            format!("{title} has no revision before {}", release.to)
        }
        (Some(release), _) => format!(
            "{title} goes from revision {} to {}",
            release.from, release.to
        ),
        (None, Some(active)) => format!("{title} serves revision {active} and releases no other"),
        (None, None) => format!("{title} serves no revision yet"),
    };
    let held = record.hold.as_ref();
    let held = held.map(|hold| format!("revision {} is held back", hold.revision));
    let unobserved = "the operator has not processed the present spec yet";
    let unobserved = (!target.is_observed).then(|| unobserved.to_owned());
    let parts: Vec<_> = [Some(served), held, unobserved]
        .into_iter()
        .flatten()
        .collect();
    parts.join("; ")
}

/// Changes the text of the command if the same text was written before: the operator executes each text
/// once.
fn with_new_text(command: Command, target: &ReleaseTarget) -> Command {
    let answered = target.record.command.as_ref();
    let times = target
        .last_command()
        .into_iter()
        .chain(answered.map(|answer| answer.command.as_str()))
        .filter_map(|text| text.parse::<Command>().ok())
        .filter(|before| before.verb == command.verb && before.revision == command.revision)
        .map(|before| {
            before
                .nonce
                .and_then(|nonce| nonce.parse().ok())
                .unwrap_or(1)
        })
        .max();
    Command {
        nonce: times.map(|times: u32| times.saturating_add(1).to_string()),
        ..command
    }
}

async fn wait_for_answer(
    command: &str,
    target: &ReleaseTarget,
    cluster: &Cluster,
) -> anyhow::Result<CommandStatus> {
    let start = Instant::now();
    let mut has_message = false;
    loop {
        let is_over = start.elapsed() >= ANSWER_TIMEOUT;
        match target.refreshed(cluster).await {
            Ok(now) => {
                if let Some(answer) = answer(command, &now)? {
                    return Ok(answer);
                }
                if is_over {
                    return Err(unanswered(command, &now));
                }
            }
            Err(error) if is_over => {
                return Err(error).with_context(|| {
                    format!("'{command}' is written, but the answer cannot be read")
                });
            }
            // The API server may restart and give the answer afterwards.
            Err(_) => {}
        }
        if !has_message && start.elapsed() >= MESSAGE_AFTER {
            has_message = true;
            eprintln!("'{command}' is written; waiting for the operator to answer");
        }
        tokio::time::sleep(REFRESH).await;
    }
}

/// Returns the answer, if there is one. An error if the command was replaced or removed.
fn answer(command: &str, now: &ReleaseTarget) -> anyhow::Result<Option<CommandStatus>> {
    let answer = now.record.command.as_ref();
    if let Some(answer) = answer.filter(|answer| answer.command == command) {
        return Ok(Some(answer.clone()));
    }
    match now.last_command() {
        Some(last) if last == command => Ok(None),
        Some(other) => Err(anyhow!(
            "the command '{other}' was written to {} before '{command}' was answered",
            now.title()
        )),
        None => Err(anyhow!(
            "the command '{command}' was removed from {} before it was answered",
            now.title()
        )),
    }
}

fn unanswered(command: &str, now: &ReleaseTarget) -> anyhow::Error {
    let namespace = now.metadata.namespace.as_deref().unwrap_or_default();
    anyhow!(
        "the operator did not answer within {} s. '{command}' is in the annotation {COMMAND} of {}, and the operator will execute it when it runs. Check the operator: `kubectl get pods -A -l app.kubernetes.io/name=orlop-operator`. Cancel the command: `kubectl annotate {} {} -n {namespace} {COMMAND}-`",
        ANSWER_TIMEOUT.as_secs(),
        now.title(),
        now.kind.to_lowercase(),
        now.name(),
    )
}
