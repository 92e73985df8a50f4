//! Waits until applied objects are ready, and shows the progress.

use std::{
    io::IsTerminal as _,
    time::{Duration, Instant},
};

use anyhow::Context as _;
use orlop_crds::Reason;

use super::Applied;
use crate::{
    Failure,
    cluster::Cluster,
    manifest::Source,
    object::StoredObject,
    output,
    report::{Report, STALL_LIMIT, known_reason},
    terminal::{Level, Style},
    why,
};

/// Pause between two reads of the status.
const REFRESH: Duration = Duration::from_millis(500);

/// # Errors
/// The explanation of `orlop why`, if waiting longer does not help or the time is over.
pub(super) async fn run(
    cluster: &Cluster,
    applied: &[Applied<'_>],
    sources: &[Source],
    timeout: Duration,
) -> Result<(), Failure> {
    let (objects, end) = match wait(cluster, applied, timeout).await? {
        Outcome::Ready => return Ok(()),
        Outcome::Stalled(objects) => (objects, String::new()),
        Outcome::NeedsDecision(objects) => (
            objects,
            "\nwaiting does not help: a release waits for your decision".to_owned(),
        ),
        Outcome::TimedOut(objects) => {
            let end = format!("\nnot ready within {} s", timeout.as_secs());
            (objects, end)
        }
    };
    let style = Style::of(&std::io::stderr());
    let explained = why::explain_all(cluster, &objects, sources, style).await?;
    Err(Failure::NotReady(explained + &end))
}

enum Outcome {
    Ready,
    /// An object stays stalled, or has failed for good.
    Stalled(Vec<StoredObject>),
    /// Only releases are not ready. A user must promote or continue them.
    NeedsDecision(Vec<StoredObject>),
    TimedOut(Vec<StoredObject>),
}

async fn wait(
    cluster: &Cluster,
    applied: &[Applied<'_>],
    timeout: Duration,
) -> anyhow::Result<Outcome> {
    let deadline = Instant::now() + timeout;
    let mut progress = Progress::new();
    let mut stalled_since: Option<Instant> = None;
    loop {
        let mut objects = Vec::new();
        for object in applied {
            let stored = object.read(cluster).await?;
            let stored = stored.with_context(|| {
                format!("{} was deleted in {}", object.title(), object.namespace)
            })?;
            objects.push(stored);
        }
        let reports: Vec<_> = objects.iter().map(StoredObject::report).collect();
        progress.show(&reports)?;
        if reports.iter().all(|report| report.ready) {
            return Ok(Outcome::Ready);
        }
        if reports.iter().any(Report::has_failed) {
            return Ok(Outcome::Stalled(objects));
        }
        if needs_decision(&reports) && !promotes_itself(cluster, &reports).await? {
            return Ok(Outcome::NeedsDecision(objects));
        }
        if reports.iter().any(|report| report.stalled) {
            stalled_since.get_or_insert_with(Instant::now);
        } else {
            stalled_since = None;
        }
        if stalled_since.is_some_and(|since| since.elapsed() >= STALL_LIMIT) {
            return Ok(Outcome::Stalled(objects));
        }
        if Instant::now() >= deadline {
            return Ok(Outcome::TimedOut(objects));
        }
        tokio::time::sleep(REFRESH).await;
    }
}

/// Whether everything that is not ready is a release that waits for promotion, is held back or is
/// paused.
fn needs_decision(reports: &[Report]) -> bool {
    let is_release = |reason: Option<Reason>| {
        matches!(
            reason,
            Some(Reason::AwaitingPromotion | Reason::ReleaseHeld)
        )
    };
    let mut waiting = reports.iter().filter(|report| !report.ready);
    waiting.all(|report| {
        let mut components = report.components.iter().filter(|it| !it.ready);
        let are_releases = is_release(report.known_reason())
            && components.all(|component| is_release(known_reason(&component.reason)));
        are_releases || report.serving.is_paused()
    })
}

/// Whether a waiting revision is promoted after a time, without a user.
async fn promotes_itself(cluster: &Cluster, reports: &[Report]) -> anyhow::Result<bool> {
    for report in reports.iter().filter(|report| !report.ready) {
        let is_part = |part: &Report| {
            part.name == report.name && part.kind == report.kind
                || part.application.as_ref() == Some(&report.name) && report.kind == "AppPlatform"
        };
        let waits = |part: &Report| {
            part.known_reason() == Some(Reason::AwaitingPromotion)
                && !part.serving.is_promoted_manually
                && !part.serving.is_paused()
        };
        let parts = cluster.released(&report.namespace).await?;
        if parts.iter().any(|part| is_part(part) && waits(part)) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Shows one line per component. On a terminal, new lines replace the old ones. Elsewhere, only changed
/// lines are printed.
struct Progress {
    style: Style,
    is_terminal: bool,
    shown: Vec<String>,
}

impl Progress {
    fn new() -> Self {
        let out = std::io::stdout();
        Self {
            style: Style::of(&out),
            is_terminal: out.is_terminal(),
            shown: Vec::new(),
        }
    }

    fn show(&mut self, reports: &[Report]) -> anyhow::Result<()> {
        let lines: Vec<_> = reports
            .iter()
            .flat_map(|report| lines(report, self.style))
            .collect();
        if lines == self.shown {
            return Ok(());
        }
        let text = if self.is_terminal {
            redraw(self.shown.len(), &lines)
        } else {
            let changed = lines.iter().filter(|line| !self.shown.contains(line));
            changed.flat_map(|line| [line, "\n"]).collect()
        };
        self.shown = lines;
        output::print(&text)
    }
}

/// Returns the control sequences that replace `before` lines with new ones.
fn redraw(before: usize, lines: &[String]) -> String {
    let up = match before {
        0 => String::new(),
        lines => format!("\x1b[{lines}A"),
    };
    let cleared: String = lines
        .iter()
        .flat_map(|line| ["\x1b[2K", line, "\n"])
        .collect();
    format!("{up}{cleared}\x1b[J")
}

/// Returns a line for each component and one for the object.
fn lines(report: &Report, style: Style) -> Vec<String> {
    let line = |name: &str, level: Level, reason: &str, count: &str| {
        format!("{name}: {} {count}", style.paint(reason, level))
            .trim_end()
            .to_owned()
    };
    let mut lines: Vec<_> = report
        .components
        .iter()
        .map(|component| {
            let name = format!("  {}/{}", report.name, component.name);
            let level = Level::of(component.ready, component.is_stalled());
            let count = component.replicas.as_deref().unwrap_or_default();
            line(&name, level, &component.reason, count)
        })
        .collect();
    let level = Level::of(report.ready, report.stalled);
    lines.push(line(
        &report.title(),
        level,
        &report.reason,
        &report.summary,
    ));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_lines_replace_the_old_ones_on_a_terminal() {
        let lines = ["a: Starting".to_owned(), "b: Available 1/1".to_owned()];
        assert_eq!(
            redraw(2, &lines),
            "\x1b[2A\x1b[2Ka: Starting\n\x1b[2Kb: Available 1/1\n\x1b[J"
        );
        assert!(redraw(0, &lines).starts_with("\x1b[2Ka"));
    }
}
