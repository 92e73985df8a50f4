//! `orlop status`: shows objects and whether they are ready.

use std::time::Duration;

use jiff::Timestamp;
use orlop_crds::Reason;
use serde_json::Value;

use crate::{
    Failure,
    args::{Connection, Format, Status, StatusFormat},
    cluster::{Cluster, Scope},
    object::StoredObject,
    output,
    report::{Component, Report},
    terminal::{Cell, Level, Style, printable},
};

/// Pause between two reads of a watched status.
const REFRESH: Duration = Duration::from_secs(1);
/// Each read lists all objects, so the pause is longer for many. A thousand add two seconds.
const REFRESH_OF_ONE: Duration = Duration::from_millis(2);

pub(crate) async fn run(args: &Status, connection: &Connection) -> Result<(), Failure> {
    let cluster = Cluster::connect(connection).await?;
    match args.output {
        Some(StatusFormat::Json) => print_stored(&find(args, &cluster).await?, Format::Json)?,
        Some(StatusFormat::Yaml) => print_stored(&find(args, &cluster).await?, Format::Yaml)?,
        _ if args.watch => watch(args, &cluster).await?,
        _ => output::print(&table(
            args,
            &reports(args, &cluster).await?,
            Timestamp::now(),
        ))?,
    }
    Ok(())
}

async fn find(args: &Status, cluster: &Cluster) -> anyhow::Result<Vec<StoredObject>> {
    match &args.name {
        Some(name) => Ok(vec![cluster.named(name).await?]),
        None if args.all_namespaces => cluster.find(Scope::All).await,
        None => cluster.find(Scope::Namespace).await,
    }
}

async fn reports(args: &Status, cluster: &Cluster) -> anyhow::Result<Vec<Report>> {
    let objects = find(args, cluster).await?;
    Ok(objects.iter().map(StoredObject::report).collect())
}

/// Prints the table again after each change, until the user ends it. A new age is no change.
async fn watch(args: &Status, cluster: &Cluster) -> anyhow::Result<()> {
    let mut shown = None;
    loop {
        let reports = reports(args, cluster).await?;
        let pause = REFRESH + REFRESH_OF_ONE * u32::try_from(reports.len())?;
        if shown.as_ref() != Some(&reports) {
            output::print(&table(args, &reports, Timestamp::now()))?;
            shown = Some(reports);
        }
        tokio::time::sleep(pause).await;
    }
}

fn print_stored(objects: &[StoredObject], format: Format) -> anyhow::Result<()> {
    let values: Vec<&Value> = objects.iter().map(|object| &object.value).collect();
    output::print_objects(&values, format)
}

fn table(args: &Status, reports: &[Report], now: Timestamp) -> String {
    let style = Style::of(&std::io::stdout());
    let columns = Columns {
        namespaces: args.all_namespaces,
        wide: args.output == Some(StatusFormat::Wide),
    };
    match (&args.name, reports) {
        (Some(_), [report]) => details(report, style),
        _ => overview(reports, columns, style, now),
    }
}

#[derive(Clone, Copy)]
struct Columns {
    namespaces: bool,
    wide: bool,
}

/// Shows one object per line. Components of applications are shown only in the wide table.
fn overview(reports: &[Report], columns: Columns, style: Style, now: Timestamp) -> String {
    let mut head = vec!["KIND", "NAME", "READY", "REASON", "SUMMARY", "AGE"];
    if columns.namespaces {
        head.insert(0, "NAMESPACE");
    }
    if columns.wide {
        head.extend(["ENDPOINT", "MESSAGE"]);
    }
    let shown = reports
        .iter()
        .filter(|report| columns.wide || report.application.is_none());
    let rows: Vec<_> = shown.map(|report| row(report, columns, now)).collect();
    if rows.is_empty() {
        return "there are no objects here; `orlop init` writes a first manifest\n".to_owned();
    }
    style.table(&head, &rows)
}

fn row(report: &Report, columns: Columns, now: Timestamp) -> Vec<Cell> {
    let level = Level::of(report.ready, report.stalled);
    let age = report.created.map(|created| age(created, now));
    let mut row = vec![
        Cell::plain(report.kind),
        Cell::plain(&report.name),
        Cell::new(yes_no(report.ready), level),
        Cell::new(&report.reason, level),
        Cell::plain(&report.summary),
        Cell::plain(age.unwrap_or_default()),
    ];
    if columns.namespaces {
        row.insert(0, Cell::plain(&report.namespace));
    }
    if columns.wide {
        row.extend([Cell::plain(&report.endpoint), Cell::plain(&report.message)]);
    }
    row
}

/// Shows one object with its components.
fn details(report: &Report, style: Style) -> String {
    let reason = style.paint(&report.reason, Level::of(report.ready, report.stalled));
    let mut lines = vec![format!("{}  {reason}  {}", report.title(), report.summary)];
    if !report.endpoint.is_empty() {
        lines.push(report.endpoint.clone());
    }
    if !report.ready {
        lines.push(printable(&report.message));
    }
    lines.extend(report.warnings().map(printable));
    if let Some(revision) = &report.serving.revision {
        lines.push(format!("revision {revision} is active"));
    }
    lines.extend(release(report));
    lines.push(String::new());
    if !report.components.is_empty() {
        let rows: Vec<_> = report.components.iter().map(component).collect();
        let head = [
            "COMPONENT",
            "READY",
            "REASON",
            "REVISION",
            "REPLICAS",
            "ENDPOINT",
        ];
        lines.push(style.table(&head, &rows));
    }
    lines.join("\n")
}

/// Describes the release and the revision that is held back. `orlop release status` shows more.
fn release(report: &Report) -> impl Iterator<Item = String> {
    let release = report.serving.release.as_ref().map(|release| {
        let paused = match release.paused_since {
            Some(_) => ", paused",
            None => "",
        };
        let phase = release.phase.as_str();
        if release.is_first() {
            return format!("first revision {}: {phase}{paused}", release.to);
        }
        format!(
            "release {} -> {}: {phase}{paused}",
            release.from, release.to
        )
    });
    // If the hold is the reason, the message describes it already.
    let hold = report.serving.hold.as_ref();
    let hold = hold
        .filter(|_| report.known_reason() != Some(Reason::ReleaseHeld))
        .map(|hold| {
            let message = printable(&hold.message);
            format!("revision {} is held back: {message}", hold.revision)
        });
    release.into_iter().chain(hold)
}

fn component(component: &Component) -> Vec<Cell> {
    let level = Level::of(component.ready, component.is_stalled());
    let text = |value: &Option<String>| Cell::plain(value.as_deref().unwrap_or_default());
    vec![
        Cell::plain(&component.name),
        Cell::new(yes_no(component.ready), level),
        Cell::new(&component.reason, level),
        text(&component.revision),
        text(&component.replicas),
        text(&component.endpoint),
    ]
}

fn yes_no(is_true: bool) -> &'static str {
    if is_true { "True" } else { "False" }
}

/// Formats an age with one unit, as kubectl does: `45s`, `12m`, `7h`, `3d`.
pub(crate) fn age(then: Timestamp, now: Timestamp) -> String {
    let seconds = now.duration_since(then).as_secs().max(0);
    match seconds {
        0..120 => format!("{seconds}s"),
        120..7200 => format!("{}m", seconds / 60),
        7200..172_800 => format!("{}h", seconds / 3600),
        _ => format!("{}d", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn report(kind: &str, value: Value) -> Report {
        StoredObject::from_value(kind, value).unwrap().report()
    }

    fn platform() -> Report {
        report(
            "AppPlatform",
            json!({
                "metadata": {"name": "shop", "namespace": "test", "generation": 3, "creationTimestamp": "2026-01-01T00:00:00Z"},
                "spec": {},
                "status": {
                    "summary": "1/2",
                    "endpoint": "http://shop-edge.test.svc.cluster.local",
                    "conditions": [
                        {"type": "Ready", "status": "False", "reason": "ImagePullFailed", "observedGeneration": 3,
                         "message": "web/Pod/shop-web-1: the image cannot be fetched; correct `image`", "lastTransitionTime": "2026-01-01T00:01:00Z"},
                        {"type": "Stalled", "status": "True", "reason": "ImagePullFailed", "observedGeneration": 3,
                         "message": "", "lastTransitionTime": "2026-01-01T00:01:00Z"},
                    ],
                    "components": [
                        {"name": "web", "kind": "AppService", "ready": false, "reason": "ImagePullFailed", "replicas": "0/2"},
                        {"name": "edge", "kind": "Deployment", "ready": true, "reason": "Available", "replicas": "2/2"},
                    ],
                },
            }),
        )
    }

    fn service() -> Report {
        report(
            "AppService",
            json!({
                "metadata": {"name": "shop-web", "namespace": "test", "generation": 2,
                    "labels": {"orlop.dev/owner-kind": "AppPlatform", "orlop.dev/owner-name": "shop"}},
                "spec": {"image": "web", "port": 80},
                "status": {"conditions": [
                    {"type": "Ready", "status": "True", "reason": "Available", "observedGeneration": 1, "message": "", "lastTransitionTime": "2026-01-01T00:01:00Z"},
                ]},
            }),
        )
    }

    #[test]
    fn the_table_shows_applications_and_their_services_only_if_wide() {
        let now: Timestamp = "2026-01-01T00:10:00Z".parse().unwrap();
        let reports = [platform(), service()];
        let columns = |namespaces, wide| Columns { namespaces, wide };
        assert_eq!(
            overview(&reports, columns(false, false), Style::PLAIN, now),
            "\
KIND         NAME  READY  REASON           SUMMARY  AGE
AppPlatform  shop  False  ImagePullFailed  1/2      10m
"
        );
        let wide = overview(&reports, columns(true, true), Style::PLAIN, now);
        assert!(wide.starts_with("NAMESPACE  KIND"), "{wide}");
        assert!(wide.contains("AppService   shop-web"), "{wide}");
        assert!(wide.contains("the image cannot be fetched"), "{wide}");
    }

    #[test]
    fn an_application_is_shown_with_its_components() {
        assert_eq!(
            details(&platform(), Style::PLAIN),
            "\
AppPlatform/shop  ImagePullFailed  1/2
http://shop-edge.test.svc.cluster.local
web/Pod/shop-web-1: the image cannot be fetched; correct `image`

COMPONENT  READY  REASON           REVISION  REPLICAS  ENDPOINT
web        False  ImagePullFailed            0/2
edge       True   Available                  2/2
"
        );
    }

    #[test]
    fn a_component_with_a_reason_of_a_newer_operator_is_shown() {
        let report = report(
            "AppPlatform",
            json!({
                "metadata": {"name": "shop", "generation": 1},
                "spec": {},
                "status": {"components": [
                    {"name": "web", "kind": "NewKind", "ready": false, "reason": "NewReason"},
                ]},
            }),
        );
        let details = details(&report, Style::PLAIN);
        assert!(details.contains("web        False  NewReason"), "{details}");
    }

    #[test]
    fn a_service_is_shown_with_its_release_and_the_revision_held_back() {
        let report = report(
            "AppService",
            json!({
                "metadata": {"name": "shop-web", "namespace": "test", "generation": 2},
                "spec": {"image": "web", "port": 80},
                "status": {
                    "summary": "2/2",
                    "activeRevision": "0a0a0a0a0a",
                    "release": {"phase": "Starting", "from": "0a0a0a0a0a", "to": "0b0b0b0b0b",
                        "fromReplicas": 2, "begun": "2026-01-01T00:00:00.000000Z",
                        "since": "2026-01-01T00:00:00Z", "pausedSince": "2026-01-01T00:00:01Z"},
                    "hold": {"revision": "0c0c0c0c0c", "instead": "0b0b0b0b0b", "reason": "Undone",
                        "message": "a user returned to another revision", "since": "2026-01-01T00:00:00Z"},
                    "conditions": [
                        {"type": "Ready", "status": "False", "reason": "Starting", "observedGeneration": 2,
                         "message": "0 of 2 replicas are ready", "lastTransitionTime": "2026-01-01T00:01:00Z"},
                    ],
                },
            }),
        );
        assert_eq!(
            details(&report, Style::PLAIN),
            "\
AppService/shop-web  Starting  2/2
0 of 2 replicas are ready
revision 0a0a0a0a0a is active
release 0a0a0a0a0a -> 0b0b0b0b0b: Starting, paused
revision 0c0c0c0c0c is held back: a user returned to another revision
"
        );
    }

    #[test]
    fn a_condition_of_an_older_spec_does_not_count() {
        let service = service();
        assert!(!service.ready);
        assert_eq!(service.reason, "Progressing");
    }

    #[test]
    fn ages_have_one_unit() {
        let then = Timestamp::UNIX_EPOCH;
        for (seconds, text) in [(5, "5s"), (300, "5m"), (10_800, "3h"), (259_200, "3d")] {
            let now = Timestamp::from_second(seconds).unwrap();
            assert_eq!(age(then, now), text);
        }
    }
}
