//! `orlop logs`: the logs of all pods of an application or a component, as one text.
//!
//! `kubectl logs --follow` ends with the pods that it has found at its start, so it shows nothing of a release.
//! This verb lists the pods again and again, and keeps one request open for each container. It notes the time
//! of each container's last line, so that a request after a restart or a lost connection continues there.

mod container;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, ensure};
use futures::{StreamExt as _, stream};
use k8s_openapi::api::core::v1::Pod;
use kube::{ResourceExt as _, api::LogParams};
use orlop_crds::app_platform::{SharedVolume, VolumeRemoval};
use orlop_plan::labels;
use tokio::task::JoinSet;

use self::container::ContainerLog;
use crate::{
    Failure,
    args::Connection,
    cluster::{Cluster, read_again},
    forward,
    object::AnyObject,
    output,
};

/// Each followed container needs a connection, and macOS allows a program 256 open files by default.
const FOLLOWED_MAX: usize = 200;
/// Earlier lines are sorted in memory.
const TAIL_MAX: i64 = 10_000;
const READS_AT_ONCE: usize = 8;

#[derive(clap::Args)]
pub(crate) struct Args {
    /// APPLICATION, APPLICATION/COMPONENT, or the name of another object of Orlop
    name: String,
    /// Continue until Ctrl-C, also with the pods of later releases
    #[arg(short, long)]
    follow: bool,
    /// Number of earlier lines of each container, up to 10000
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = 0..=TAIL_MAX)]
    tail: i64,
    /// Show the time of each line
    #[arg(long)]
    timestamps: bool,
}

/// The pods whose logs are shown.
struct Pods {
    selector: String,
    /// Names of a component and of its object. The pods of a migration have only the second as a label.
    component: Option<(String, String)>,
}

pub(crate) async fn run(args: &Args, connection: &Connection) -> Result<(), Failure> {
    let cluster = Cluster::connect(connection).await?;
    let pods = Pods::named(&args.name, &cluster).await?;
    let shown = async {
        let mut logs = pods.logs(&cluster).await?;
        if logs.is_empty() {
            eprintln!("no container of '{}' has started", args.name);
        }
        let failures = show_earlier(&mut logs, args, &cluster).await?;
        if args.follow {
            return follow(
                &pods,
                logs,
                args.timestamps,
                &Cluster::connect_for_sessions(connection).await?,
            )
            .await;
        }
        ensure!(
            failures == 0,
            "failed to read {failures} of {} logs",
            logs.len()
        );
        Ok(())
    };
    match shown.await {
        Err(error) if output::is_closed(&error) => Ok(()),
        result => Ok(result?),
    }
}

/// Prints the last lines in the order of their times. Returns the number of logs that could not be read, such as
/// those on a dead machine.
async fn show_earlier(
    logs: &mut [ContainerLog],
    args: &Args,
    cluster: &Cluster,
) -> anyhow::Result<usize> {
    // One line is needed in any case, to know where new ones begin.
    let parameters = &LogParams {
        tail_lines: Some(args.tail.max(1)),
        ..LogParams::default()
    };
    let reads = stream::iter(logs).map(|log| async move {
        let mut lines = Vec::new();
        let collect = |line| {
            lines.push(line);
            Ok(())
        };
        log.read(parameters.clone(), cluster, collect)
            .await
            .map(|()| lines)
    });
    let (mut lines, mut failures) = (Vec::new(), 0);
    for result in reads.buffered(READS_AT_ONCE).collect::<Vec<_>>().await {
        match result {
            Ok(read) => lines.extend(read),
            Err(error) => {
                Failure::warn(&error);
                failures += 1;
            }
        }
    }
    if args.tail > 0 {
        lines.sort_by_key(|line| line.time);
        lines
            .iter()
            .try_for_each(|line| output::print(&line.text(args.timestamps)))?;
    }
    Ok(failures)
}

async fn follow(
    pods: &Pods,
    earlier: Vec<ContainerLog>,
    timestamps: bool,
    cluster: &Cluster,
) -> anyhow::Result<()> {
    let mut idle: BTreeMap<_, _> = earlier.into_iter().map(|log| (log.key(), log)).collect();
    let (mut open, mut requests) = (
        BTreeSet::new(),
        JoinSet::<anyhow::Result<ContainerLog>>::new(),
    );
    loop {
        let listed = read_again(async || pods.logs(cluster).await).await?;
        while let Some(ended) = requests.try_join_next() {
            let log = ended.context("failed to follow a log")??;
            open.remove(&log.key());
            idle.insert(log.key(), log);
        }
        let mut known = std::mem::take(&mut idle);
        for mut log in listed {
            log.continue_after(known.remove(&log.key()));
            if log.is_complete() {
                idle.insert(log.key(), log);
            } else if open.insert(log.key()) {
                ensure!(
                    open.len() <= FOLLOWED_MAX,
                    "failed to follow more than {FOLLOWED_MAX} containers: name one component"
                );
                requests.spawn(log.follow(cluster.clone(), timestamps));
            }
        }
    }
}

impl Pods {
    async fn named(text: &str, cluster: &Cluster) -> Result<Self, Failure> {
        let (name, component) = text
            .split_once('/')
            .map_or((text, None), |(name, component)| (name, Some(component)));
        let stored = cluster.named(name).await?;
        let mut known: Vec<_> = stored
            .report()
            .components
            .into_iter()
            .map(|known| known.name)
            .collect();
        let label = match &stored.object {
            AnyObject::AppPlatform(application) => {
                let protected = application
                    .spec
                    .volumes
                    .iter()
                    .filter(|volume| volume.backup.is_some());
                known.extend(protected.map(SharedVolume::backup_component));
                // These have left the spec, and still have pods.
                if let Some(status) = &application.status {
                    let retiring = status.retiring.iter();
                    known.extend(retiring.map(|component| component.name.clone()));
                    let removed = status.volumes.iter().filter(|volume| {
                        let removal = volume.removal.as_ref();
                        removal.is_some_and(VolumeRemoval::has_server)
                    });
                    let servers = removed.filter_map(|volume| volume.server.as_ref());
                    known.extend(servers.map(|server| server.volume.backup_component()));
                }
                labels::PART_OF
            }
            _ => labels::OWNER_NAME,
        };
        if let Some(unknown) =
            component.filter(|component| known.iter().all(|name| name != component))
        {
            let known = if known.is_empty() {
                "none".to_owned()
            } else {
                known.join(", ")
            };
            return Err(Failure::Unfit(format!(
                "'{name}' has no component '{unknown}'; it has {known}"
            )));
        }
        Ok(Self {
            selector: format!("{}={},{label}={name}", labels::MANAGED_BY, labels::ORLOP),
            component: component
                .map(|component| (component.to_owned(), format!("{name}-{component}"))),
        })
    }

    async fn logs(&self, cluster: &Cluster) -> anyhow::Result<Vec<ContainerLog>> {
        let is_wanted = |pod: &&Pod| {
            self.component.as_ref().is_none_or(|(component, object)| {
                pod.labels().get(labels::NAME) == Some(component)
                    || pod.labels().get(labels::OWNER_NAME) == Some(object)
            })
        };
        let pods = forward::pods(&self.selector, cluster).await?;
        Ok(pods
            .iter()
            .filter(is_wanted)
            .flat_map(ContainerLog::of_pod)
            .collect())
    }
}
