//! `orlop run`: a command in a new pod, such as the console of a framework.
//!
//! `kubectl exec` needs a running pod, which an idle pool lacks. The command would also share the memory limit of a
//! server, and end with the next release. This verb copies the pod of the active revision instead, so that the
//! command has the same image, variables, files and network policies, but gets no requests.

mod pod;
mod streams;

use std::{
    io::IsTerminal as _,
    process::ExitCode,
    time::{Duration, Instant},
};

use anyhow::{Context as _, anyhow, bail};
use k8s_openapi::{
    api::{
        apps::v1::{ControllerRevision, Deployment},
        core::v1::{ContainerState, ContainerStateTerminated, Pod, PodStatus, PodTemplateSpec},
    },
    apimachinery::pkg::apis::meta::v1::OwnerReference,
};
use kube::{
    Api, ResourceExt as _,
    api::{DeleteParams, PostParams},
};

use crate::{
    Failure,
    args::{self, Connection},
    cluster::{Cluster, read_again},
    forward::{step, step_within},
    output, release, signals,
    terminal::printable,
};

pub(crate) const HELP: &str = "\
The command replaces the entry point of the image, and its exit code is that of `orlop run`. It gets a
terminal if input and output are one. What it prints is also in the logs of the cluster.

It needs the permissions to create, get and delete pods, to get pods/log, and to get and create pods/attach.";

/// Enough for a new node and a large image.
const START_MAX: Duration = Duration::from_mins(10);
/// The kubelet reports the end of a container within seconds.
const END_MAX: Duration = Duration::from_secs(30);
/// Some causes of a slow start are only in the events of the pod, for example a missing Secret.
const HINT_AFTER: Duration = Duration::from_secs(20);

#[derive(clap::Args)]
pub(crate) struct Args {
    /// APPLICATION/COMPONENT, or the name of a service or a worker pool
    name: String,
    /// Keep the entry point of the image, and give it the words as arguments
    #[arg(long)]
    keep_entrypoint: bool,
    /// Time after which Kubernetes stops the pod, also if this program was killed
    #[arg(long, default_value = "12h", value_parser = args::duration)]
    timeout: Duration,
    /// Program and its arguments
    #[arg(last = true, required = true)]
    command: Vec<String>,
}

/// The pod of one command.
struct Console {
    pods: Api<Pod>,
    name: String,
    container: String,
    has_terminal: bool,
    timeout: Duration,
}

/// Context of an error after which the command may still run. A lost connection must not stop a script halfway.
#[derive(Debug)]
struct Disconnected;

impl std::fmt::Display for Disconnected {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("failed to follow the command")
    }
}

pub(crate) async fn run(args: &Args, connection: &Connection) -> Result<ExitCode, Failure> {
    let cluster = Cluster::connect(connection).await?;
    let (template, owners) = pod_to_copy(&args.name, &cluster).await?;
    let has_terminal = std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
    let (pod, container) =
        pod::like(template, owners, args, has_terminal).context("the revision has no container")?;

    let sessions = Cluster::connect_for_sessions(connection).await?;
    let pods = Api::<Pod>::namespaced(sessions.client(), cluster.namespace());
    let interrupted = signals::interruption()?;
    let name = step("create a pod", pods.create(&PostParams::default(), &pod))
        .await?
        .name_any();
    let console = Console {
        pods,
        name,
        container,
        has_terminal,
        timeout: args.timeout,
    };
    let result = tokio::select! {
        ended = Box::pin(console.attend()) => ended,
        () = interrupted => Err(anyhow!("the command was interrupted")),
    };
    let may_go_on = result
        .as_ref()
        .is_err_and(|error| error.is::<Disconnected>() && !output::is_closed(error));
    let name = &console.name;
    if may_go_on {
        eprintln!(
            "the command may still run: `kubectl logs --follow {name}` shows it, and `kubectl delete pod {name}` ends it"
        );
    } else if let Err(error) = step(
        &format!("delete the pod {name}"),
        console.pods.delete(name, &DeleteParams::default()),
    )
    .await
    {
        Failure::warn(&error);
    }
    Ok(result?)
}

/// The pod to copy and its owners. A first revision whose migration has failed is only stored, and a console is
/// the way to look at its database.
async fn pod_to_copy(
    name: &str,
    cluster: &Cluster,
) -> Result<(PodTemplateSpec, Vec<OwnerReference>), Failure> {
    let revision = release::active_revision(name, cluster).await?;
    let (client, namespace) = (cluster.client(), cluster.namespace());
    let read = format!("read the revision {revision}");
    let deployments = Api::<Deployment>::namespaced(client.clone(), namespace);
    let found = if let Some(deployment) = step(&read, deployments.get_opt(&revision)).await? {
        deployment
            .spec
            .map(|spec| (spec.template, deployment.metadata))
    } else {
        let revisions = Api::<ControllerRevision>::namespaced(client, namespace);
        let stored = step(&read, revisions.get_opt(&revision)).await?;
        stored.and_then(|stored| Some((orlop_plan::pod_of_revision(&stored)?, stored.metadata)))
    };
    let (template, metadata) = found.ok_or_else(|| release::not_started(name))?;
    Ok((template, metadata.owner_references.unwrap_or_default()))
}

impl Console {
    async fn attend(&self) -> anyhow::Result<ExitCode> {
        let has_started =
            |state: ContainerState, _: &PodStatus| state.waiting.is_none().then_some(());
        self.wait_for("start", START_MAX, has_started).await?;
        let output = streams::connect(self).await.context(Disconnected)?;
        let has_ended = |state: ContainerState, pod: &PodStatus| {
            state.terminated.map(|end| (self.was_late(&end, pod), end))
        };
        let (was_late, end) = self
            .wait_for("end", END_MAX, has_ended)
            .await
            .context(Disconnected)?;
        if was_late {
            bail!(
                "the command was stopped after {} s: raise `--timeout`",
                self.timeout.as_secs()
            );
        }
        if output == streams::Output::Damaged {
            bail!(
                "the output is binary, and the log of a container changes such data: let the command encode it with `base64`, or use `kubectl exec`"
            );
        }
        if let Some(reason) = end
            .reason
            .filter(|reason| !["Completed", "Error"].contains(&reason.as_str()))
        {
            eprintln!(
                "{}",
                printable(&format!("{reason} {}", end.message.unwrap_or_default()))
            );
        }
        Ok(u8::try_from(end.exit_code).map_or(ExitCode::FAILURE, ExitCode::from))
    }

    /// Whether Kubernetes has stopped the command. Its exit code does not tell: many programs answer SIGTERM with 0.
    fn was_late(&self, end: &ContainerStateTerminated, pod: &PodStatus) -> bool {
        let times = pod.start_time.as_ref().zip(end.finished_at.as_ref());
        times.is_some_and(|(start, end)| {
            Duration::try_from(end.0.duration_since(start.0)).is_ok_and(|time| time >= self.timeout)
        })
    }

    /// Waits until `reached` returns something for the state of the container, and shows what is in its way.
    async fn wait_for<T>(
        &self,
        event: &str,
        limit: Duration,
        reached: impl Fn(ContainerState, &PodStatus) -> Option<T>,
    ) -> anyhow::Result<T> {
        let wait = async {
            let (mut shown, start) = (None, Instant::now());
            loop {
                let pod =
                    read_again(async || step("read the pod", self.pods.get(&self.name)).await)
                        .await?;
                let status = pod.status.unwrap_or_default();
                let main = status
                    .container_statuses
                    .iter()
                    .flatten()
                    .find(|container| container.name == self.container);
                if let Some(result) = main.and_then(|main| reached(main.state.clone()?, &status)) {
                    return Ok(result);
                }
                let obstacle = pod::obstacle(&status).map(|text| printable(&text));
                let obstacle = obstacle.or_else(|| {
                    (start.elapsed() > HINT_AFTER)
                        .then(|| format!("`kubectl describe pod {}` shows the cause", self.name))
                });
                if status.phase.as_deref() == Some("Failed") {
                    bail!("the pod has failed: {}", obstacle.unwrap_or_default());
                }
                if let Some(text) = obstacle.as_ref().filter(|_| obstacle != shown) {
                    eprintln!("the pod {} waits: {text}", self.name);
                }
                shown = obstacle;
            }
        };
        step_within(limit, &format!("see the {event} of the command"), wait).await
    }
}
