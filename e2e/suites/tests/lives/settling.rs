//! Waits until the application works again, and does what its status asks for meanwhile.
//!
//! The life acts as a user who knows nothing but the status. It runs the first command of a remedy, and takes a
//! field back if the remedy names one that has changed. Any other state must end by itself in time.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use kube::ResourceExt as _;
use orlop_crds::{Reason, Remedy, RemedyType, RootCause};
use orlop_suites::{Operator, database::is_ready, lives::get, readiness, soak_value};
use serde_json::Value;
use tokio::{process::Command, time::sleep};

use crate::life::Life;

/// Seconds after which a state counts as a dead end. The default is the time that `Wait` promises.
const PATIENCE: &str = "ORLOP_PATIENCE_SECS";
/// A status is some seconds older than the fault, so `Ready` counts only when it stays.
const STEADY: Duration = Duration::from_secs(3);
/// Time for which a status may say `Ready` although a new client cannot write.
const STALE_MAX: Duration = Duration::from_mins(1);
/// Time for which a remedy must stay before it is executed. No user acts on one that flashes by.
pub(crate) const REACTION: Duration = Duration::from_secs(12);
/// More fixes for one step go round in circles.
pub(crate) const FIXES_MAX: usize = 5;
const POLL: Duration = Duration::from_millis(500);

enum State {
    Works,
    /// The status says `Ready`, and a client gets this error.
    Refuses(String),
    /// Something is on its way that the status need not show.
    Changes(String),
    NotReady(Box<RootCause>),
}

pub(crate) fn patience() -> Result<Duration> {
    let usual = Duration::from_millis(Remedy::USUAL_WAIT.as_millis());
    soak_value(PATIENCE, usual.as_secs()).map(Duration::from_secs)
}

impl Life {
    /// # Errors
    /// A dead end, or a status that says `Ready` although no client can write.
    pub(crate) async fn settle(&mut self) -> Result<()> {
        self.let_member_return().await?;
        Operator::of(&self.namespace.cluster).leads().await?;
        let (mut acted_at, mut fixes) = (Instant::now(), 0);
        let (mut last, mut since) = (String::new(), Instant::now());
        loop {
            let state = self.observe().await?;
            let (summary, detail) = match &state {
                State::Works => ("it works".to_owned(), String::new()),
                State::Refuses(error) => (
                    "it is ready, but a new client cannot write".to_owned(),
                    error.clone(),
                ),
                State::Changes(what) => ("it changes".to_owned(), what.clone()),
                State::NotReady(cause) => (
                    format!("{:?}: {}", cause.reason, cause.fix),
                    cause.detail.clone(),
                ),
            };
            if summary != last {
                println!("  {summary} ({detail})");
                (last, since) = (summary, Instant::now());
            }
            match state {
                State::Works if since.elapsed() >= STEADY => return Ok(()),
                State::Refuses(_) if since.elapsed() > STALE_MAX => bail!("{last}: {detail}"),
                State::NotReady(cause) => {
                    if matches!(cause.reason, Reason::DataConflict | Reason::ShardLost) {
                        self.data.is_loss_unreported = false;
                    }
                    if since.elapsed() >= REACTION && self.execute(&cause).await? {
                        (acted_at, since, fixes) = (Instant::now(), Instant::now(), fixes + 1);
                    }
                }
                _ => (),
            }
            ensure!(
                fixes <= FIXES_MAX,
                "the fixes do not help: {last} ({detail})"
            );
            ensure!(
                acted_at.elapsed() < patience()?,
                "a dead end: {last} ({detail})"
            );
            sleep(POLL).await;
        }
    }

    async fn observe(&self) -> Result<State> {
        let application = self.object("AppPlatform", "app").await?;
        // The application repeats the status of its components, but a moment later.
        for object in [self.tier().await?, application] {
            let object = object.unwrap_or_default();
            match readiness(&object) {
                Ok(readiness) if readiness.ready => (),
                Ok(readiness) => {
                    let cause = serde_json::from_value(object["status"]["cause"].clone());
                    let cause = cause.with_context(|| format!("no cause for {readiness}"))?;
                    return Ok(State::NotReady(cause));
                }
                Err(_) if object.is_null() => (),
                Err(error) => return Ok(State::Changes(error.to_string())),
            }
        }
        if let Some(pod) = self.members().await?.iter().find(|pod| !is_ready(pod)) {
            return Ok(State::Changes(format!("{} is not ready", pod.name_any())));
        }
        Ok(match self.witness.write(false).await {
            Ok(_) => State::Works,
            Err(error) => State::Refuses(format!("{error:#}")),
        })
    }

    /// Returns whether the remedy is one that a program can execute.
    pub(crate) async fn execute(&mut self, cause: &RootCause) -> Result<bool> {
        if cause.object == "Secret/app.key" {
            return self.restore_key().await.map(|()| true);
        }
        let remedy = cause.remedy.as_ref().context("the cause has no remedy")?;
        match (remedy.kind, remedy.commands.first(), &remedy.field) {
            (RemedyType::Command, Some(command), _) => {
                // Programs keep running while their files are restored, so the writes pause as for any other restore.
                let was_paused = self.witness.book().await.is_paused;
                self.witness.book().await.is_paused |= command.starts_with("orlop volume restore");
                let result = self.run(command).await;
                self.witness.book().await.is_paused = was_paused;
                result?;
                Ok(true)
            }
            (RemedyType::Change | RemedyType::Outside, _, Some(field)) => {
                // A value that has worked can become wrong when another field changes.
                let (working, first) = (
                    self.working.component.clone(),
                    self.engine.component.clone(),
                );
                Ok(self.take_back(field, working).await? || self.take_back(field, first).await?)
            }
            _ => Ok(false),
        }
    }

    /// Gives the fields at this path the values of an earlier component. Returns whether any has changed since.
    async fn take_back(&mut self, field: &str, earlier: Value) -> Result<bool> {
        // A tier says `spec.postgres.storage`, and an application `spec.databases[data].postgres.storage`.
        let field = field.trim_start_matches("spec.");
        let of_component = field
            .strip_prefix(&*self.engine.list)
            .and_then(|rest| rest.split_once("]."));
        let field = of_component.map_or(field, |(_, rest)| rest);
        let is_named = |path: &&String| path.starts_with(field) || field.starts_with(*path);
        let is_changed =
            |path: &&String| get(&self.manifest.component, path) != get(&earlier, path);
        let paths = self.engine.paths().filter(is_changed).filter(is_named);
        let paths: Vec<_> = paths.cloned().collect();
        if !paths.is_empty() {
            println!("  fix: taking {paths:?} back");
            let corrected = self.manifest.with_fields_of(&earlier, &paths)?;
            self.correct(corrected).await?;
        }
        Ok(!paths.is_empty())
    }

    async fn run(&self, line: &str) -> Result<()> {
        println!("  fix: {line}");
        let (cluster, mut shell) = (&self.namespace.cluster, Command::new("bash"));
        let in_namespace =
            r#"kubectl() { $KUBECTL "$@" -n "$0"; }; orlop() { command orlop "$@" -n "$0"; }"#;
        shell.envs(cluster.command_lines()?);
        shell.args([
            "-c",
            &format!("{in_namespace}; {line}"),
            self.namespace.name(),
        ]);
        cluster.run(shell, line, patience()?).await.map(drop)
    }
}
