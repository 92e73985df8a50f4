//! `orlop env`: shows environments with their applications and the use of their quotas.

use anyhow::{Context as _, anyhow};
use kube::{Api, ResourceExt as _, api::ListParams};
use orlop_crds::{
    CommonStatus, ConditionType, Environment, EnvironmentNamespace, Reason,
    environment::{ApplicationState, Usage},
};
use orlop_plan::labels;

use crate::{
    Failure,
    args::{Connection, Format},
    cluster::{Cluster, list_all},
    output,
    terminal::{Cell, Level, Style, printable},
};

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Name of an Environment; default: all, or that of the namespace if you may read only that
    name: Option<String>,
    /// Print the objects instead of tables
    #[arg(short, long, value_enum)]
    output: Option<Format>,
}

pub(crate) async fn run(args: &Args, connection: &Connection) -> Result<(), Failure> {
    let cluster = Cluster::connect(connection).await?;
    let style = Style::of(&std::io::stdout());
    let api = Api::<Environment>::all(cluster.client());
    let found = match (&args.name, &connection.namespace) {
        (Some(name), _) => {
            Some(vec![api.get(name).await.with_context(|| {
                format!("failed to read Environment/{name}")
            })?])
        }
        (None, Some(_)) => None,
        (None, None) => match list_all(&api, &ListParams::default()).await {
            Err(kube::Error::Api(status)) if status.is_forbidden() => None,
            listed => Some(listed.context("failed to list the Environments")?),
        },
    };
    match (found, args.output) {
        (Some(all), Some(format)) => output::print_objects(&all, format),
        (Some(all), None) if all.is_empty() => output::print("There is no Environment.\n"),
        (Some(all), None) => {
            let texts: Vec<_> = all.iter().map(|it| of_environment(it, style)).collect();
            output::print(&texts.join("\n"))
        }
        (None, Some(format)) => output::print_objects(&[own(&cluster).await?], format),
        (None, None) => output::print(&of_namespace(&own(&cluster).await?, style)),
    }?;
    Ok(())
}

/// The part of its environment that a developer may read.
async fn own(cluster: &Cluster) -> anyhow::Result<EnvironmentNamespace> {
    let name = cluster.namespace();
    let found = Api::namespaced(cluster.client(), name).get_opt(name).await;
    let found =
        found.with_context(|| format!("failed to read the environment of the namespace {name}"))?;
    found.ok_or_else(|| anyhow!("the namespace {name} belongs to no Environment"))
}

fn of_environment(environment: &Environment, style: Style) -> String {
    let status = environment.status.clone().unwrap_or_default();
    let namespaces = status
        .namespaces
        .iter()
        .map(|it| (it.name.as_str(), &it.usage));
    text(
        &environment.name_any(),
        environment.metadata.generation,
        &status,
        &namespaces.collect::<Vec<_>>(),
        style,
    )
}

fn of_namespace(namespace: &EnvironmentNamespace, style: Style) -> String {
    let (name, status) = (
        namespace.name_any(),
        namespace.status.clone().unwrap_or_default(),
    );
    let environment = namespace.labels().get(labels::OWNER_NAME).unwrap_or(&name);
    let (generation, usage) = (namespace.metadata.generation, [(&*name, &status.usage)]);
    text(environment, generation, &status, &usage, style)
}

/// `generation` is that of the object. A status that has observed another one is shown as outdated.
fn text(
    name: &str,
    generation: Option<i64>,
    status: &impl CommonStatus,
    namespaces: &[(&str, &Usage)],
    style: Style,
) -> String {
    let message = |kind| status.condition(kind).map(|it| it.message.as_str());
    let ready = match message(ConditionType::Ready) {
        None => "no operator has processed it; one with `watchNamespaces` ignores Environments",
        Some(_) if status.observed_generation() != generation => {
            "no operator has processed its last change, so the following is outdated; if that stays so, run `orlop doctor`"
        }
        Some(message) => message,
    };
    let network = message(ConditionType::Isolated).unwrap_or("not isolated");
    let head = [
        format!("Environment/{name}: {ready}"),
        format!("Network: {network}"),
    ];
    let mut parts = vec![head.map(|line| printable(&line) + "\n").concat()];
    let (mut applications, mut quotas) = (Vec::new(), Vec::new());
    for (namespace, usage) in namespaces {
        applications.extend(
            usage
                .applications
                .iter()
                .map(|it| application(namespace, it)),
        );
        quotas.extend(usage.quotas.iter().map(|it| {
            Vec::from([*namespace, &it.quota, &it.resource, &it.used, &it.hard].map(Cell::plain))
        }));
    }
    for (head, rows) in [
        (
            [
                "NAMESPACE",
                "APPLICATION",
                "STATE",
                "BROKEN RULES",
                "NEXT RELEASE",
            ],
            applications,
        ),
        (["NAMESPACE", "QUOTA", "RESOURCE", "USED", "HARD"], quotas),
    ] {
        parts.extend((!rows.is_empty()).then(|| style.table(&head, &rows)));
    }
    parts.join("\n")
}

fn application(namespace: &str, state: &ApplicationState) -> Vec<Cell> {
    let level = Level::of(
        state.reason == Reason::Available,
        !state.reason.is_transient(),
    );
    vec![
        Cell::plain(namespace),
        Cell::plain(format!("{}/{}", state.kind, state.name)),
        Cell::new(state.reason.as_str(), level),
        Cell::plain(state.broken_rules.to_string()),
        match &state.shortage {
            Some(shortage) => Cell::new(format!("does not fit: {shortage}"), Level::Bad),
            None => Cell::plain("fits"),
        },
    ]
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn the_status_of_an_earlier_spec_is_shown_as_outdated() {
        let shown = |generation: i64| {
            let ready = json!({
                "type": "Ready", "status": "True", "reason": "Available", "message": "1 of 1 namespaces",
                "lastTransitionTime": "2027-01-01T00:00:00Z",
            });
            let environment = json!({
                "metadata": {"name": "live", "generation": generation},
                "spec": {"namespaces": ["shop"]},
                "status": {"observedGeneration": 1, "conditions": [ready]},
            });
            of_environment(&from_value(environment).unwrap(), Style::PLAIN)
        };
        assert!(shown(1).starts_with("Environment/live: 1 of 1 namespaces\n"));
        assert!(shown(2).contains("outdated") && !shown(2).contains("1 of 1"));
    }
}
