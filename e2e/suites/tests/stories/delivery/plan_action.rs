//! The action that comments a plan, with a stand-in for the comments of GitHub.

use std::{
    fs,
    net::Ipv4Addr,
    sync::{Arc, Mutex},
};

use anyhow::{Context as _, Result, bail, ensure};
use axum::{Router, extract::State};
use http::{HeaderMap, Method, StatusCode, Uri, header::AUTHORIZATION};
use orlop_suites::{
    Cluster, DEVELOPER, TestNamespace, WAIT_MAX, built, document, fixture, in_namespace, with,
};
use serde_json::{Value, json};
use tokio::{net::TcpListener, process::Command};

use super::{Scratch, repository, volume_claims};

const ACTION: &str = ".github/actions/plan";
const MANIFEST: &str = "my app.json";
const TOKEN: &str = "token-of-the-job";
const BOT: &str = "github-actions[bot]";
/// GitHub's limit of a comment.
const CHARACTERS_MAX: usize = 65_536;

#[tokio::test]
async fn the_action_keeps_one_comment_current_and_fails_on_data_loss() -> Result<()> {
    in_namespace("plan-action", async |namespace| {
        let job = Job::new().await?;
        let without = fixture("idle-application")?;
        let databases = json!([
            {"name": "db", "deletion": "Delete", "postgres": {"storage": "256Mi"}}
        ]);
        let with_data = with(without.clone(), "/spec/databases", databases)?;
        let outputs = job.plan(namespace, &with_data, &[]).await?;
        ensure!(
            outputs == "has-changes=true\ndestroys-data=false\n",
            "{outputs}"
        );
        job.has_comment("DatabaseTier/idle-db")?;

        namespace.start(&with_data).await?;
        let claims = volume_claims(namespace).await?;
        ensure!(claims.len() == 1, "the claims are {claims:?}");
        // The database belongs to a tool that uses server-side apply, so the plan keeps it.
        let failure = job.failure(namespace, &without, &[]).await?;
        ensure!(failure.contains("::error::the manifests omit"), "{failure}");
        job.has_comment(&format!("`--field-manager {DEVELOPER}`"))?;
        let as_owner = [("field-manager", DEVELOPER)];
        let failure = job.failure(namespace, &without, &as_owner).await?;
        ensure!(failure.contains("::error::the plan destroys"), "{failure}");
        let outputs = job.plan(namespace, &with_data, &[]).await?;
        ensure!(outputs.contains("has-changes=false"), "{outputs}");

        let file = job.scratch.path(MANIFEST).display().to_string();
        let apply = ["apply", "-f", &file, "-n", namespace.name()];
        namespace.cluster.orlop_succeeds(&apply).await?;
        namespace.apply(&without).await?;
        let failure = job.failure(namespace, &without, &[]).await?;
        ensure!(failure.contains("::error::the plan destroys"), "{failure}");
        job.has_comment("DESTROYED  PersistentVolumeClaim/")?;
        let allowed = [("allow-data-loss", "true")];
        let outputs = job.plan(namespace, &without, &allowed).await?;
        ensure!(outputs.contains("destroys-data=true"), "{outputs}");
        let misspelt = [("allow-data-loss", "no")];
        let failure = job.failure(namespace, &without, &misspelt).await?;
        ensure!(failure.contains("must be true or false"), "{failure}");

        let invalid = with(without, "/spec/servces", json!([]))?;
        let failure = job.failure(namespace, &invalid, &[]).await?;
        ensure!(failure.contains("servces"), "{failure}");
        job.has_comment("The plan has failed")?;
        let other_token = [("token", "of-a-fork")];
        let failure = job.failure(namespace, &with_data, &other_token).await?;
        ensure!(failure.contains("pull-requests: write"), "{failure}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a_long_plan_is_cut_and_replaces_only_the_actions_own_comment() -> Result<()> {
    let (cluster, job) = (Cluster::connect().await?, Job::new().await?);
    let foreign = json!({"user": {"login": "reviewer"}, "body": "<!-- orlop-plan key -->"});
    // The own comment is on the second page.
    job.comments.with(|all| all.resize(150, foreign.clone()));
    let line = "  field      spec.größe[name=\"$(a)\\\"]\n";
    for lines in [1, 10_000] {
        let plan = format!("### Orlop plan\n\n```text\n{}```\n", line.repeat(lines));
        fs::write(job.scratch.path("plan.md"), plan)?;
        let mut comment = job.command("comment.sh");
        comment.args(["key", "plan.md"]).envs([
            ("TOKEN", TOKEN),
            ("AUTHOR", BOT),
            ("PULL_REQUEST", "7"),
        ]);
        cluster.run(comment, "comment.sh", WAIT_MAX).await?;
        job.has_comment(&format!("{line}```\n"))?;
    }
    job.has_comment("too long for a comment")?;
    let unchanged = |all: &mut Vec<Value>| all.iter().filter(|it| **it == foreign).count();
    ensure!(
        job.comments.with(unchanged) == 150,
        "a foreign comment was changed"
    );
    Ok(())
}

/// A job of pull request 7 in the repository `team/shop`.
struct Job {
    scratch: Scratch,
    comments: Comments,
    api: String,
}

impl Job {
    async fn new() -> Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let address = listener.local_addr()?;
        let comments = Comments::default();
        let router = Router::new().fallback(answer).with_state(comments.clone());
        // The task ends with the test.
        tokio::spawn(axum::serve(listener, router).into_future());
        Ok(Self {
            scratch: Scratch::new(&format!("action-{}", address.port()))?,
            comments,
            api: format!("http://{address}"),
        })
    }

    /// Runs the step of `action.yml` with these inputs, and returns its outputs. An error has its log.
    async fn plan(
        &self,
        namespace: &TestNamespace,
        manifest: &Value,
        inputs: &[(&str, &str)],
    ) -> Result<String> {
        fs::write(self.scratch.path(MANIFEST), manifest.to_string())?;
        fs::write(self.scratch.path("outputs"), "")?;
        let action = document(&format!("{ACTION}/action.yml"))?;
        let (orlop, files) = (
            built("orlop")?.display().to_string(),
            format!("{MANIFEST}\n"),
        );
        let usual = [
            ("files", files.as_str()),
            ("namespace", namespace.name()),
            ("orlop", &orlop),
            ("token", TOKEN),
        ];
        let mut step = self.command("plan.sh");
        let variables = action["runs"]["steps"][0]["env"].as_object();
        for (name, expression) in variables.context("the step has no variables")? {
            let path = expression.as_str().and_then(|it| it.split(' ').nth(1));
            let value = match path.and_then(|it| it.split_once('.')) {
                Some(("github", "event.pull_request.number")) => Some("7"),
                Some(("inputs", input)) => {
                    let set = inputs.iter().chain(&usual).find(|(it, _)| *it == input);
                    let default = action["inputs"][input]["default"].as_str();
                    set.map(|(_, value)| *value).or(default)
                }
                _ => None,
            };
            step.env(
                name,
                value.with_context(|| format!("{expression} has no value"))?,
            );
        }
        let output = namespace.cluster.output(step, "plan.sh", WAIT_MAX).await?;
        let log = [output.stdout, output.stderr].concat();
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&log));
        Ok(fs::read_to_string(self.scratch.path("outputs"))?)
    }

    /// The log of a step that must fail.
    async fn failure(
        &self,
        namespace: &TestNamespace,
        manifest: &Value,
        inputs: &[(&str, &str)],
    ) -> Result<String> {
        match self.plan(namespace, manifest, inputs).await {
            Ok(outputs) => bail!("the step has succeeded with {outputs}"),
            Err(log) => Ok(format!("{log:#}")),
        }
    }

    fn command(&self, script: &str) -> Command {
        let mut command = self.scratch.command(repository(ACTION).join(script));
        command.envs([
            ("GITHUB_API_URL", self.api.as_str()),
            ("GITHUB_REPOSITORY", "team/shop"),
            ("GITHUB_WORKFLOW", "Review"),
            ("GITHUB_JOB", "plan"),
            ("GITHUB_OUTPUT", "outputs"),
            ("GITHUB_STEP_SUMMARY", "summary"),
        ]);
        command
    }

    /// Checks that the action has exactly one comment, and that it contains the text.
    fn has_comment(&self, text: &str) -> Result<()> {
        let mut own = self.comments.with(|all| all.clone());
        own.retain(|comment| comment["user"]["login"] == BOT);
        let [comment] = &own[..] else {
            bail!("the action has {} comments", own.len());
        };
        let body = comment["body"].as_str().unwrap_or_default();
        ensure!(body.contains(text), "'{text}' is not in {body}");
        Ok(())
    }
}

/// The id of a comment is its position.
#[derive(Clone, Default)]
struct Comments(Arc<Mutex<Vec<Value>>>);

impl Comments {
    fn with<T>(&self, work: impl FnOnce(&mut Vec<Value>) -> T) -> T {
        work(
            &mut self
                .0
                .lock()
                .unwrap_or_else(std::sync::PoisonError::into_inner),
        )
    }
}

async fn answer(
    State(comments): State<Comments>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> Result<String, StatusCode> {
    if headers
        .get(AUTHORIZATION)
        .is_none_or(|it| *it != format!("Bearer {TOKEN}"))
    {
        return Err(StatusCode::FORBIDDEN);
    }
    let path = uri.path().strip_prefix("/repos/team/shop/issues/");
    let written = || {
        let body: Value = serde_json::from_str(&body).map_err(|_| StatusCode::BAD_REQUEST)?;
        let text = body["body"]
            .as_str()
            .filter(|it| it.chars().count() <= CHARACTERS_MAX);
        let text = text.ok_or(StatusCode::UNPROCESSABLE_ENTITY)?;
        Ok::<_, StatusCode>(json!({"user": {"login": BOT}, "body": text}))
    };
    let parameter = |name: &str| {
        let mut pairs = uri.query()?.split('&');
        pairs.find_map(|pair| pair.strip_prefix(name)?.parse::<usize>().ok())
    };
    comments.with(|all| {
        match (method, path.and_then(|path| path.split_once('/'))) {
            (Method::GET, Some(("7", "comments"))) => {
                let size = parameter("per_page=").unwrap_or(30).min(100);
                let before = parameter("page=").unwrap_or(1).saturating_sub(1) * size;
                let page = all.iter().enumerate().skip(before).take(size);
                let page =
                    page.map(|(id, it)| json!({"id": id, "user": it["user"], "body": it["body"]}));
                return Ok(page.collect::<Value>().to_string());
            }
            (Method::POST, Some(("7", "comments"))) => all.push(written()?),
            (Method::PATCH, Some(("comments", id))) => {
                let comment = id.parse().ok().and_then(|id: usize| all.get_mut(id));
                *comment.ok_or(StatusCode::NOT_FOUND)? = written()?;
            }
            _ => return Err(StatusCode::NOT_FOUND),
        }
        Ok("{}".to_owned())
    })
}
