//! `orlop release status`: shows the revision in use, the phase of the release, what it waits for,
//! and the next step.

use jiff::Timestamp;
use orlop_crds::release::{
    CommandOutcome, CommandStatus, Hold, Promotion, ReleasePhase, ReleaseRecord, ReleaseStatus,
};
use serde::Serialize;

use super::target::{self, ReleaseTarget};
use crate::{
    Failure, args,
    cluster::{Cluster, read_again},
    output,
    status::age,
    terminal::{Level, Style, printable},
};

pub(super) async fn run(args: &args::ReleaseStatus, cluster: &Cluster) -> Result<(), Failure> {
    let target = target::find(&args.target.name, cluster).await?;
    if let Some(format) = args.output {
        return Ok(output::print_value(&Stored::new(&target), format)?);
    }
    if args.watch {
        return watch(target, cluster).await;
    }
    let style = Style::of(&std::io::stdout());
    Ok(output::print(&joined(&lines(
        &target,
        style,
        Timestamp::now(),
    )))?)
}

/// The release as JSON or YAML.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Stored<'a> {
    kind: &'a str,
    namespace: Option<&'a str>,
    name: &'a str,
    /// Whether the operator has processed the present spec.
    observed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    declared_revision: Option<&'a str>,
    #[serde(flatten)]
    record: &'a ReleaseRecord,
}

impl<'a> Stored<'a> {
    fn new(target: &'a ReleaseTarget) -> Self {
        Self {
            kind: target.kind,
            namespace: target.metadata.namespace.as_deref(),
            name: target.name(),
            observed: target.is_observed,
            declared_revision: target.declared_revision(),
            record: &target.record,
        }
    }
}

/// Prints new lines until the release has ended.
async fn watch(mut target: ReleaseTarget, cluster: &Cluster) -> Result<(), Failure> {
    let style = Style::of(&std::io::stdout());
    let mut shown: Option<(ReleaseTarget, Vec<String>)> = None;
    loop {
        let before = shown.as_ref().map(|(target, _)| watched(target));
        if before != Some(watched(&target)) {
            let lines = lines(&target, style, Timestamp::now());
            let known = shown.as_ref().map_or(&[][..], |(_, lines)| lines);
            let new: Vec<_> = lines.iter().filter(|line| !known.contains(line)).collect();
            output::print(&joined(&new))?;
            shown = Some((target.clone(), lines));
        }
        if let Some(result) = result(&target) {
            return result;
        }
        target = read_again(async || target.refreshed(cluster).await).await?;
    }
}

/// Returns the parts whose change is printed. Ages change all the time.
fn watched(target: &ReleaseTarget) -> (&ReleaseRecord, bool, &str) {
    (&target.record, target.is_observed, &target.summary)
}

/// Returns the result of the release. `None` until it has ended.
fn result(target: &ReleaseTarget) -> Option<Result<(), Failure>> {
    let record = &target.record;
    if !target.is_observed || record.release.is_some() {
        return None;
    }
    match (&record.hold, &record.active_revision) {
        (Some(hold), _) => Some(Err(Failure::NotReady(format!(
            "{}: revision {} is held back, {} is served: {}",
            target.title(),
            hold.revision,
            hold.instead,
            printable(&hold.message)
        )))),
        (None, Some(_)) => Some(Ok(())),
        (None, None) => None,
    }
}

fn joined<T: AsRef<str>>(lines: &[T]) -> String {
    let lines = lines.iter();
    lines.flat_map(|line| [line.as_ref(), "\n"]).collect()
}

/// Lines of a label and a text.
struct Lines(Vec<String>);

impl Lines {
    fn add(&mut self, label: &str, text: &str) {
        self.0.push(format!("  {label:<10}{text}"));
    }
}

fn lines(target: &ReleaseTarget, style: Style, now: Timestamp) -> Vec<String> {
    let ReleaseRecord {
        active_revision,
        previous_revision,
        release,
        hold,
        unverified_revision: _,
        shortage,
        command,
    } = &target.record;
    let is_first = release.as_ref().is_some_and(ReleaseStatus::is_first);
    let served = match active_revision {
        Some(revision) if !is_first => {
            let has_none_ready = target.summary.starts_with("0/");
            let state = if has_none_ready { "active" } else { "served" };
            format!("revision {revision} is {state}, {} ready", target.summary)
        }
        _ => "no revision is served yet".to_owned(),
    };
    let mut lines = Lines(vec![format!("{}: {served}", target.title())]);
    if !target.is_observed {
        lines.add("spec", "the operator has not processed it yet");
    }
    match release {
        Some(release) => add_release(&mut lines, release, &target.phases, style, now),
        None => lines.add("release", "none is under way"),
    }
    if let (None, Some(shortage)) = (release, shortage) {
        let shortage = printable(&shortage.to_string());
        lines.add("quota", &style.paint(&shortage, Level::Bad));
    }
    if let Some(warning) = orlop_plan::unverified(&target.record) {
        lines.add(
            "warning",
            &style.paint(&printable(&warning), Level::Waiting),
        );
    }
    if let Some(hold) = hold {
        add_hold(&mut lines, hold, target, style, now);
    } else if let (None, Some(previous)) = (release, previous_revision) {
        let undo = target.command_line("undo");
        lines.add(
            "before",
            &format!("revision {previous}; back to it: {undo}"),
        );
    }
    if let Some(answer) = command {
        add_answer(&mut lines, answer, style, now);
    }
    let answered = command.as_ref().map(|answer| answer.command.as_str());
    let last = target.last_command();
    if let Some(open) = last.filter(|last| Some(*last) != answered) {
        lines.add("command", &format!("{}: not answered yet", printable(open)));
    }
    lines.0
}

fn add_hold(lines: &mut Lines, hold: &Hold, target: &ReleaseTarget, style: Style, now: Timestamp) {
    let revision = format!("revision {} is held back", hold.revision);
    lines.add("hold", &style.paint(&revision, Level::Bad));
    lines.add("because", &printable(&hold.message));
    lines.add("since", &since(hold.since.0, now));
    if let Some(failed) = hold.origin.as_ref().and_then(|it| it.failed.as_ref()) {
        let failed = format!("revision {failed} has the changed values, but its release failed");
        lines.add("values", &style.paint(&failed, Level::Bad));
    }
    let promote = target.command_line("promote");
    lines.add("to end it", &format!("{promote}, or declare another"));
}

fn add_answer(lines: &mut Lines, answer: &CommandStatus, style: Style, now: Timestamp) {
    let outcome = match answer.outcome {
        CommandOutcome::Done => style.paint("done", Level::Good),
        CommandOutcome::Refused => style.paint("refused", Level::Bad),
    };
    let (command, message) = (printable(&answer.command), printable(&answer.message));
    let ago = age(answer.at.0, now);
    lines.add(
        "command",
        &format!("{command}, {ago} ago: {outcome}: {message}"),
    );
}

fn add_release(
    lines: &mut Lines,
    release: &ReleaseStatus,
    phases: &[ReleasePhase],
    style: Style,
    now: Timestamp,
) {
    let ReleaseStatus {
        phase,
        from,
        to,
        from_replicas: _,
        since: phase_since,
        begun,
        decided: _,
        switched: _,
        promoted,
        paused_since,
        deaths,
        passed,
        waits_for,
        next,
    } = release;
    let begun = begun.as_ref().map_or(phase_since.0, |begun| begun.0);
    let ago = age(begun, now);
    if release.is_first() {
        lines.add("release", &format!("{to}, the first, begun {ago} ago"));
    } else {
        lines.add("release", &format!("{from} -> {to}, begun {ago} ago"));
    }
    lines.add("phase", &phase_line(*phase, phases, style));
    lines.add("since", &since(phase_since.0, now));
    if let Some(paused) = paused_since {
        let paused = format!("since {}", since(paused.0, now));
        lines.add("paused", &style.paint(&paused, Level::Waiting));
    }
    match promoted {
        Some(Promotion::Gate) => lines.add("promoted", "by a user"),
        Some(Promotion::Full) => lines.add("promoted", "by a user, without checks"),
        None => {}
    }
    if let Some(deaths @ 1..) = *deaths {
        let times = if deaths == 1 { "once" } else { "again" };
        let lost = format!("all replicas of {to} were lost {times} after the switch");
        lines.add("deaths", &style.paint(&lost, Level::Bad));
    }
    if !passed.is_empty() {
        lines.add("passed", &passed.join(", "));
    }
    if let Some(waits_for) = waits_for {
        lines.add("waits for", &printable(waits_for));
    }
    if let Some(next) = next {
        lines.add("next", &printable(next));
    }
}

/// Returns all phases in a row, the present one in brackets.
fn phase_line(phase: ReleasePhase, phases: &[ReleasePhase], style: Style) -> String {
    let Some(present) = phases.iter().position(|it| *it == phase) else {
        return style.paint(&format!("[{}]", phase.as_str()), Level::Waiting);
    };
    let names: Vec<_> = phases
        .iter()
        .enumerate()
        .map(|(position, phase)| match position.cmp(&present) {
            std::cmp::Ordering::Less => style.paint(phase.as_str(), Level::Good),
            std::cmp::Ordering::Equal => {
                style.paint(&format!("[{}]", phase.as_str()), Level::Waiting)
            }
            std::cmp::Ordering::Greater => phase.as_str().to_owned(),
        })
        .collect();
    names.join(" > ")
}

fn since(then: Timestamp, now: Timestamp) -> String {
    format!("{then} ({})", age(then, now))
}
