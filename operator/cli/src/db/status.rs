//! `orlop db status`.

use std::collections::BTreeMap;

use anyhow::Context as _;
use http::Request;
use orlop_contract::{
    HEALTH_PORT,
    backup::STATUS_PATH,
    postgres::{NodeStatus, Role},
};
use orlop_crds::{
    CommonStatus as _, ConditionType,
    database_tier::{BackupsStatus, OldData, RestoreRecord, RestoreStep, ShardingStatus},
};
use serde::Serialize;
use tokio::task::JoinSet;

use super::{
    Database, Named,
    nodes::{self, Node},
    old_data,
};
use crate::{
    Failure,
    args::Format,
    cluster::Cluster,
    forward, output,
    terminal::{Cell, Level, Style, printable},
};

#[derive(clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    named: Named,
    /// Format; default: text
    #[arg(short, long, value_enum)]
    output: Option<Format>,
}

/// A database as JSON or YAML.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Summary<'a> {
    name: &'a str,
    application: Option<&'a str>,
    ready: bool,
    reason: &'a str,
    message: &'a str,
    endpoint: &'a str,
    nodes: Vec<MeasuredNode>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sharding: Option<&'a ShardingStatus>,
    backup: Option<&'a BackupsStatus>,
    data_protected: Option<Protection<'a>>,
    /// The running restore.
    restore: Option<&'a RestoreRecord>,
    old_data: &'a [OldData],
}

/// The figures are `None` without an answer of the agent.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct MeasuredNode {
    #[serde(flatten)]
    node: Node,
    /// Log that a connected standby has not applied yet.
    lag_bytes: Option<u64>,
    volume_bytes: Option<u64>,
    volume_free_bytes: Option<u64>,
}

#[derive(Serialize)]
struct Protection<'a> {
    status: bool,
    reason: &'a str,
    message: &'a str,
}

/// Answers of the agents, by pod.
type Answers = BTreeMap<String, NodeStatus>;

pub(super) async fn run(args: &Args, cluster: &Cluster) -> Result<(), Failure> {
    let database = Database::find(args.named.database.as_deref(), cluster).await?;
    let nodes = nodes::read(&database, cluster).await?;
    let answers = ask_all(&nodes, cluster).await;
    let summary = Summary::new(&database, nodes, &answers);
    Ok(match args.output {
        Some(format) => output::print_value(&summary, format),
        None => output::print(&text(&database, &summary, Style::of(&std::io::stdout()))),
    }?)
}

/// Asks all agents at once. A failure is only a warning, because the rest of the status matters most
/// when a node is down.
async fn ask_all(nodes: &[Node], cluster: &Cluster) -> Answers {
    let asked = nodes.iter().filter(|node| node.has_agent);
    let asked = asked.map(|node| ask(node.pod.clone(), cluster.clone()));
    let mut answers = Answers::new();
    for answer in asked.collect::<JoinSet<_>>().join_all().await {
        match answer {
            Ok(answer) => answers.extend([answer]),
            Err(error) => Failure::warn(&error.context("lag and free space are incomplete")),
        }
    }
    answers
}

async fn ask(pod: String, cluster: Cluster) -> anyhow::Result<(String, NodeStatus)> {
    let stream = forward::connect(&pod, HEALTH_PORT, &cluster).await?;
    let what = format!("read the status of the pod {pod}");
    let body = forward::http(&what, Request::get(STATUS_PATH), stream).await?;
    let status = serde_json::from_slice(&body).with_context(|| format!("failed to {what}"))?;
    Ok((pod, status))
}

impl<'a> Summary<'a> {
    fn new(database: &'a Database, nodes: Vec<Node>, answers: &Answers) -> Self {
        let (report, status) = (&database.report, &database.status);
        let primary = answers.values().find(|it| it.state.role == Role::Primary);
        let measured = |node: Node| {
            let figures = answers.get(&node.pod).map(|it| &it.figures);
            let figures = figures.filter(|it| it.volume_bytes > 0);
            MeasuredNode {
                lag_bytes: primary.and_then(|it| it.figures.lag_bytes.get(&node.pod).copied()),
                volume_bytes: figures.map(|it| it.volume_bytes),
                volume_free_bytes: figures.map(|it| it.volume_free_bytes),
                node,
            }
        };
        let protected = status.condition(ConditionType::DataProtected);
        let restore = status.restore.as_ref();
        Self {
            name: database.name(),
            application: report.application.as_deref(),
            ready: report.ready,
            reason: &report.reason,
            message: &report.message,
            endpoint: &report.endpoint,
            nodes: nodes.into_iter().map(measured).collect(),
            sharding: status.sharding.as_ref(),
            backup: status.backup.as_ref(),
            data_protected: protected.map(|condition| Protection {
                status: condition.status == "True",
                reason: &condition.reason,
                message: &condition.message,
            }),
            restore: restore.filter(|it| it.step != RestoreStep::Ended),
            old_data: &status.old_data,
        }
    }
}

fn text(database: &Database, summary: &Summary<'_>, style: Style) -> String {
    let report = &database.report;
    let reason = style.paint(&report.reason, Level::of(report.ready, report.stalled));
    let head = format!("{}  {reason}  {}", report.title(), report.summary);
    let mut parts = vec![format!("{head}\n{}\n", printable(&report.message))];
    if database.spec.external.is_none() {
        let rows: Vec<_> = summary.nodes.iter().map(row).collect();
        parts.push(style.table(&["POD", "ROLE", "ZONE", "READY", "LAG", "FREE"], &rows));
        let line = |(label, text): (_, String)| format!("{label:<12} {}\n", printable(&text));
        parts.push(facts(database, summary).into_iter().map(line).collect());
    }
    parts.join("\n")
}

fn row(measured: &MeasuredNode) -> Vec<Cell> {
    let node = &measured.node;
    let space = measured.volume_free_bytes.zip(measured.volume_bytes);
    vec![
        Cell::plain(&node.pod),
        Cell::optional(node.role.as_ref()),
        Cell::optional(node.zone.as_ref()),
        Cell::readiness(node.ready, false),
        Cell::optional(measured.lag_bytes.map(size)),
        Cell::optional(space.map(|(free, all)| format!("{} of {}", size(free), size(all)))),
    ]
}

/// Backups and restores, each line with its label.
fn facts(database: &Database, summary: &Summary<'_>) -> Vec<(&'static str, String)> {
    let mut facts = Vec::new();
    if let Some(sharding) = summary.sharding {
        let leaving = sharding
            .remaining
            .map(|it| format!(", of which the last has {it} parts left to move"));
        facts.push((
            "shards",
            format!("{}{}", sharding.shards, leaving.unwrap_or_default()),
        ));
    }
    if let Some(backup) = summary.backup {
        let (last, from) = (&backup.last, backup.reachable_from.0);
        let until = backup.reachable_until.as_ref();
        let until = until.map_or_else(|| "now".to_owned(), |time| time.0.to_string());
        facts.push(("last backup", format!("{} ({last})", backup.last_at.0)));
        facts.push(("reachable", format!("from {from} to {until}")));
    }
    let protected = match &summary.data_protected {
        Some(it) if it.status => format!("True: {}", it.message),
        Some(it) => format!("False, {}: {}", it.reason, it.message),
        None if database.spec.backup.is_some() => "the operator has not reported yet".to_owned(),
        None => "False: the database has no `backup`".to_owned(),
    };
    facts.push(("protected", protected));
    if let Some(RestoreRecord { name, step, .. }) = summary.restore {
        facts.push(("restore", format!("Restore/{name} runs, in step {step:?}")));
    }
    for data in summary.old_data {
        let name = &data.restore;
        let state = if data.is_set_aside() {
            format!("{name} was on a node, and the primary may lack a part of it")
        } else if old_data::removed_claim(database, data).is_some() {
            format!("from before Restore/{name} is on the volume of a removed standby")
        } else {
            format!("from before Restore/{name} waits for confirmation")
        };
        facts.push(("old data", state));
        facts.extend(old_data::choices(database, data).map(|choice| ("", choice)));
    }
    facts
}

/// Formats bytes in the units of Kubernetes, rounded down: `512B`, `1.5Gi`.
pub(crate) fn size(bytes: u64) -> String {
    let units = [("Ti", 40), ("Gi", 30), ("Mi", 20), ("Ki", 10)];
    let Some((unit, bits)) = units.into_iter().find(|(_, bits)| bytes >> bits > 0) else {
        return format!("{bytes}B");
    };
    let tenths = (u128::from(bytes) * 10) >> bits;
    format!("{}.{}{unit}", tenths / 10, tenths % 10)
}

#[cfg(test)]
mod tests {
    use orlop_crds::DatabaseTier;
    use serde_json::json;

    use super::*;
    use crate::{object::StoredObject, target::TargetKind as _};

    #[test]
    fn a_database_is_shown_with_lag_space_backups_and_old_data() {
        let condition = |kind: &str, message: &str| {
            json!({"type": kind, "status": "True", "reason": "Available", "message": message,
                "lastTransitionTime": "2026-01-01T00:00:00Z"})
        };
        let value = json!({
            "metadata": {"name": "shop-db", "namespace": "test"},
            "spec": {"postgres": {"standbys": 2}, "backup": {}},
            "status": {
                "summary": "3/3",
                "conditions": [condition("Ready", "it runs"), condition("DataProtected", "safe")],
                "backup": {"last": "1F", "lastAt": "2026-01-02T00:00:00Z",
                    "reachableFrom": "2026-01-01T00:00:00Z"},
                "restore": {"name": "back", "uid": "u", "step": "Ended", "node": 0},
                "oldData": [{"restore": "back", "node": 0}, {"restore": "older", "node": 3}],
            },
        });
        let stored = StoredObject::from_value("DatabaseTier", value).unwrap();
        let database = DatabaseTier::target(&stored).unwrap();
        let node = |pod: &str, role: Option<&str>| Node {
            pod: pod.to_owned(),
            role: role.map(str::to_owned),
            ready: role.is_some(),
            ..Node::default()
        };
        let nodes = vec![
            node("first", Some("primary")),
            node("second", Some("standby")),
            node("third", None),
        ];
        let answers = json!({"first": {"state": {"role": "Primary"}, "figures": {
            "volumeBytes": 3_u64 << 29, "volumeFreeBytes": 1 << 20, "lagBytes": {"second": 1023},
        }}});
        let summary = Summary::new(&database, nodes, &serde_json::from_value(answers).unwrap());
        assert_eq!(
            text(&database, &summary, Style::PLAIN),
            "\
DatabaseTier/shop-db  Available  3/3
it runs

POD     ROLE     ZONE  READY  LAG    FREE
first   primary  -     True   -      1.0Mi of 1.5Gi
second  standby  -     True   1023B  -
third   -        -     False  -      -

last backup  2026-01-02T00:00:00Z (1F)
reachable    from 2026-01-01T00:00:00Z to now
protected    True: safe
old data     from before Restore/back waits for confirmation
             to bring it back: orlop db restore shop-db -n test --undo back
             to delete it:     orlop db restore shop-db -n test --confirm back
old data     from before Restore/older is on the volume of a removed standby
             to bring it back: orlop db restore shop-db -n test --undo older
             to delete it:     kubectl delete pvc -n test data-shop-db-pg3-0
"
        );

        let mut led_by_it = database;
        led_by_it.status.primary = serde_json::from_value(json!({"pod": "shop-db-pg3-0"})).unwrap();
        let [_, deletion] = old_data::choices(&led_by_it, &led_by_it.status.old_data[1]);
        assert!(
            deletion.ends_with("is ready without shop-db-pg3-0"),
            "{deletion}"
        );
    }
}
