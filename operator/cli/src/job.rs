//! `orlop job`: asks the operator for a run of a job, and lists the runs that its status records.

use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use kube::api::{Patch, PatchParams};
use orlop_crds::app_platform::{JobRun, RunPhase};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    Failure,
    apply::FIELD_MANAGER,
    args::{self, Connection, Format},
    cluster::{self, Cluster},
    output,
    terminal::{Cell, Level, Style, printable},
};

const KIND: &str = "AppPlatform";
/// Longest wait for the operator to create the Job. It covers a change of the leader.
const ANSWER_TIMEOUT: Duration = Duration::from_mins(1);
/// Longest wait for the status of a Job that the operator may have created already. It makes a pass
/// each second.
const LATE_ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

const RUN_HELP: &str = "\
The run follows `concurrencyPolicy`: by default it waits for the end of the previous one. A suspended
job can be started too.

With --wait, the exit code is 0 if the run has succeeded. It is 4 if the run has failed, was
cancelled, or has not ended within --timeout. The run continues after the timeout and after Ctrl-C.";

#[derive(clap::Subcommand)]
pub(crate) enum Verb {
    /// Start a run of a job now
    #[command(after_help = RUN_HELP)]
    Run(Run),
    /// List the last runs, the newest of each job first
    List(List),
}

#[derive(clap::Args)]
pub(crate) struct Run {
    /// Name of the application
    app: String,
    /// Name of the job in `jobs`
    job: String,
    /// Wait for the result
    #[arg(long)]
    wait: bool,
    /// Longest wait for the result, such as 90s or 5m
    #[arg(long, default_value = "1h", value_parser = args::duration, requires = "wait")]
    timeout: Duration,
}

#[derive(clap::Args)]
pub(crate) struct List {
    /// Name of the application
    app: String,
    /// Name of a job in `jobs`; default: all
    job: Option<String>,
    /// Format; default: a table
    #[arg(short, long, value_enum)]
    output: Option<Format>,
}

pub(crate) async fn run(verb: &Verb, connection: &Connection) -> Result<(), Failure> {
    let cluster = Cluster::connect(connection).await?;
    match verb {
        Verb::Run(args) => start(args, &cluster).await,
        Verb::List(args) => list(args, &cluster).await,
    }
}

async fn start(args: &Run, cluster: &Cluster) -> Result<(), Failure> {
    let application = Application::read(&args.app, cluster).await?;
    application.check_job(&args.job)?;
    let request = JobRun::request_prefix(&application.metadata) + &Timestamp::now().to_string();
    let annotation = JobRun::request_annotation(&args.job);
    let metadata = json!({"annotations": {annotation: request}});
    patch(&args.app, metadata, cluster).await?;
    let run = accepted(args, &request, cluster).await?;
    if args.wait {
        return wait(args, &request, cluster).await;
    }
    Ok(output::print(&format!("{}\n", describe(&run)))?)
}

/// Waits until the status has the run of the request.
async fn accepted(args: &Run, request: &str, cluster: &Cluster) -> Result<JobRun, Failure> {
    let Run { app, job, .. } = args;
    let annotation = JobRun::request_annotation(job);
    let deadline = Instant::now() + ANSWER_TIMEOUT;
    // The operator may have read the request just before it was replaced.
    let mut outdated_since = None;
    loop {
        let application = Application::next(app, cluster).await?;
        if let Some(run) = application.run(job, request) {
            return Ok(run.clone());
        }
        let metadata = &application.metadata;
        let stored = metadata.annotations.as_ref();
        let is_stored =
            stored.is_some_and(|all| all.get(&annotation).is_some_and(|it| it == request));
        if !is_stored || !request.starts_with(&JobRun::request_prefix(metadata)) {
            if outdated_since.get_or_insert_with(Instant::now).elapsed() > LATE_ANSWER_TIMEOUT {
                return Err(Failure::Unfit(format!(
                    "a change of {KIND}/{app} or another request has replaced this one: \
                     `orlop job list {app} {job}` shows the runs"
                )));
            }
        } else if Instant::now() >= deadline {
            // Nobody expects the run any more.
            let version = &metadata.resource_version;
            let withdrawn = json!({"resourceVersion": version, "annotations": {annotation: null}});
            patch(app, withdrawn, cluster).await?;
            return Err(Failure::NotReady(format!(
                "the operator has not created the run in time, and the request is withdrawn: \
                 `orlop why {app}` shows the state of the application"
            )));
        }
    }
}

/// Shows each state of the run until it has ended.
async fn wait(args: &Run, request: &str, cluster: &Cluster) -> Result<(), Failure> {
    let Run { app, job, .. } = args;
    let deadline = Instant::now() + args.timeout;
    let mut shown = String::new();
    let mut seen = Instant::now();
    loop {
        let application = Application::next(app, cluster).await?;
        // A run is missing for a moment while another Job takes the place of its first one.
        let Some(run) = application.run(job, request) else {
            if seen.elapsed() > LATE_ANSWER_TIMEOUT {
                return Err(Failure::NotReady(format!(
                    "the status of {KIND}/{app} no longer has the run, so its result is unknown"
                )));
            }
            continue;
        };
        seen = Instant::now();
        let state = describe(run);
        match run.phase {
            RunPhase::Succeeded => return Ok(output::print(&format!("{state}\n"))?),
            RunPhase::Failed | RunPhase::Cancelled => return Err(Failure::NotReady(state)),
            RunPhase::Waiting | RunPhase::Running if seen >= deadline => {
                let message = format!("{state}\nthe run has not ended in time, and continues");
                return Err(Failure::NotReady(message));
            }
            RunPhase::Waiting | RunPhase::Running if state != shown => {
                eprintln!("{state}");
                shown = state;
            }
            RunPhase::Waiting | RunPhase::Running => (),
        }
    }
}

/// `Job/shop-report-0a1b2c3d4e has succeeded`.
fn describe(run: &JobRun) -> String {
    let state = run.message.as_deref().unwrap_or(match run.phase {
        RunPhase::Waiting => "starts",
        RunPhase::Running => "is running",
        RunPhase::Succeeded => "has succeeded",
        RunPhase::Failed => "has failed",
        RunPhase::Cancelled => "was cancelled",
    });
    printable(&format!("Job/{} {state}", run.name))
}

async fn patch(application: &str, metadata: Value, cluster: &Cluster) -> anyhow::Result<()> {
    let params = PatchParams {
        field_manager: Some(FIELD_MANAGER.to_owned()),
        ..PatchParams::default()
    };
    let patch = Patch::Merge(json!({"metadata": metadata}));
    let api = cluster.api(KIND, cluster.namespace());
    let patched = api.patch(application, &params, &patch).await;
    patched.with_context(|| format!("failed to change the request in {KIND}/{application}"))?;
    Ok(())
}

#[derive(Serialize)]
struct ListedRun<'a> {
    job: &'a str,
    #[serde(flatten)]
    run: &'a JobRun,
}

async fn list(args: &List, cluster: &Cluster) -> Result<(), Failure> {
    let application = Application::read(&args.app, cluster).await?;
    if let Some(job) = &args.job {
        application.check_job(job)?;
    }
    let mut items = Vec::new();
    for Named { name: job, runs } in &application.status.components {
        if args.job.as_ref().is_none_or(|wanted| wanted == job) {
            items.extend(runs.iter().map(|run| ListedRun { job, run }));
        }
    }
    if let Some(format) = args.output {
        return Ok(output::print_value(&json!({"items": items}), format)?);
    }
    let head = ["JOB", "RUN", "PHASE", "BY", "CREATED", "ENDED", "MESSAGE"];
    let rows: Vec<_> = items.iter().map(row).collect();
    let table = Style::of(&std::io::stdout()).table(&head, &rows);
    Ok(output::print(&table)?)
}

fn row(ListedRun { job, run }: &ListedRun<'_>) -> Vec<Cell> {
    let level = match run.phase {
        RunPhase::Succeeded => Level::Good,
        RunPhase::Waiting | RunPhase::Running => Level::Waiting,
        RunPhase::Failed => Level::Bad,
        RunPhase::Cancelled => Level::Plain,
    };
    let time = |time: &Time| Cell::plain(time.0.to_string());
    vec![
        Cell::plain(job),
        Cell::plain(&run.name),
        Cell::new(format!("{:?}", run.phase), level),
        Cell::plain(run.request.as_ref().map_or("spec", |_| "hand")),
        time(&run.created_at),
        run.ended_at.as_ref().map_or_else(|| Cell::plain("-"), time),
        Cell::plain(run.message.as_deref().unwrap_or_default()),
    ]
}

/// The fields of an application that concern its jobs.
#[derive(Deserialize)]
struct Application {
    metadata: ObjectMeta,
    spec: Spec,
    #[serde(default)]
    status: Status,
}

#[derive(Deserialize)]
struct Spec {
    #[serde(default)]
    jobs: Vec<Named>,
}

#[derive(Default, Deserialize)]
struct Status {
    #[serde(default)]
    components: Vec<Named>,
}

/// A job of the spec, or a component of the status.
#[derive(Deserialize)]
struct Named {
    name: String,
    #[serde(default)]
    runs: Vec<JobRun>,
}

impl Application {
    async fn read(name: &str, cluster: &Cluster) -> anyhow::Result<Self> {
        let namespace = cluster.namespace();
        let stored = cluster.get(KIND, name, namespace).await?;
        let stored = stored
            .ok_or_else(|| anyhow!("there is no {KIND} '{name}' in the namespace {namespace}"))?;
        serde_json::from_value(stored.value)
            .with_context(|| format!("failed to read the jobs of {KIND}/{name}"))
    }

    /// Reads the application again after a pause. A restart of the API server does not end a wait.
    async fn next(name: &str, cluster: &Cluster) -> anyhow::Result<Self> {
        cluster::read_again(async || Self::read(name, cluster).await).await
    }

    fn check_job(&self, job: &str) -> Result<(), Failure> {
        let jobs: Vec<_> = self.spec.jobs.iter().map(|it| it.name.as_str()).collect();
        if jobs.contains(&job) {
            return Ok(());
        }
        let name = self.metadata.name.as_deref().unwrap_or_default();
        let others = if jobs.is_empty() {
            "it has no jobs".to_owned()
        } else {
            format!("its jobs are: {}", jobs.join(", "))
        };
        let message = format!("{KIND}/{name} has no job '{job}'; {others}");
        Err(Failure::Unfit(printable(&message)))
    }

    fn run(&self, job: &str, request: &str) -> Option<&JobRun> {
        let mut components = self.status.components.iter();
        let mut runs = components.find(|it| it.name == job)?.runs.iter();
        runs.find(|run| run.request.as_deref() == Some(request))
    }
}
