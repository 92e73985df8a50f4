//! Real applications move from a Compose file to Orlop, work, are released under load, and are restored.
//!
//! Each has a folder in `e2e/apps` with its Compose file, the lines that a user changes in the imported manifest,
//! and a client for its own API. A job counts only if both of its traces exist: the application's database says that
//! it has succeeded, and its worker has added one line to a file on the shared volume.

use std::{cell::Cell, fs, path::PathBuf, time::Duration};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use orlop_suites::{
    TestNamespace, WAIT_MAX, eventually, eventually_intact, figure, figure_seconds, in_namespace,
    observe_for, repository,
};
use tokio::time::Instant;

use crate::{
    job_queues::workers,
    tools::{Scratch, prepared},
};

/// The first migration of NetBox takes ten minutes of one slow core.
const START_MAX: Duration = Duration::from_mins(40);
/// Several programs of Python or Node start at once.
const STEP_MAX: Duration = Duration::from_mins(10);
const LINES_BY_HAND_MAX: usize = 10;
const BURST: u32 = 6;
/// Jobs take five seconds, so the workers are busy during nearly all of a release.
const BETWEEN_JOBS: Duration = Duration::from_secs(4);

macro_rules! applications {
    ($($name:ident: $folders:expr,)*) => {$(
        #[tokio::test]
        #[ignore = "builds a large image: cargo xtask soak apps"]
        async fn $name() -> Result<()> {
            let name = stringify!($name);
            in_namespace(name, async |namespace| {
                Application::new(namespace, name, $folders)?.story().await
            })
            .await
        }
    )*};
}

applications! {
    airflow: &["/opt/airflow/results", "/opt/airflow/dags"],
    n8n: &["/home/node/.n8n-files"],
    netbox: &["/opt/netbox/netbox/media", "/opt/netbox/netbox/scripts"],
}

struct Application<'a> {
    namespace: &'a TestNamespace,
    name: &'static str,
    /// Shared folders without which no job works. The first one gets the results.
    folders: &'static [&'static str],
    /// Has the manifests.
    files: Scratch,
    edge: String,
    token: String,
    /// The jobs that the application has accepted. They have the numbers from 1 to this one.
    jobs: Cell<u32>,
}

impl<'a> Application<'a> {
    fn new(
        namespace: &'a TestNamespace,
        name: &'static str,
        folders: &'static [&'static str],
    ) -> Result<Self> {
        Ok(Self {
            namespace,
            name,
            folders,
            files: Scratch::new(namespace.name())?,
            edge: String::new(),
            token: String::new(),
            jobs: Cell::new(0),
        })
    }

    async fn story(&mut self) -> Result<()> {
        self.import().await?;
        self.apply().await?;
        self.edge = self.namespace.edge_address(self.name).await?.to_string();
        self.token = self.client("set-up").await?;
        self.works_from_zero().await?;
        self.is_released_under_load().await?;
        self.is_restored().await
    }

    async fn import(&self) -> Result<()> {
        self.shell(
            r#"orlop import -f "$APP/compose.yaml" --values values.yaml > app.yaml
            patch --fuzz=0 app.yaml "$APP/by-hand.diff""#,
        )
        .await?;
        let changes = fs::read_to_string(self.folder().join("by-hand.diff"))?;
        // Each changed line has an old form, a new form or both.
        let lines = changes.split("\n@@").skip(1).map(|hunk| {
            let count = |sign| hunk.lines().filter(|line| line.starts_with(sign)).count();
            count('+').max(count('-'))
        });
        let lines: usize = lines.sum();
        ensure!(lines <= LINES_BY_HAND_MAX, "{lines} lines are changed");
        figure(&self.metric("changed-by-hand"), lines, "lines");
        Ok(())
    }

    async fn apply(&self) -> Result<()> {
        let apply = "orlop apply -f values.yaml -f app.yaml --wait --timeout 39m";
        self.shell(apply).await.map(drop)
    }

    async fn works_from_zero(&self) -> Result<()> {
        self.workers_end().await?;
        let began = Instant::now();
        self.submit_first().await?;
        self.have_succeeded().await?;
        figure_seconds(&self.metric("first-job-from-zero"), began.elapsed());
        for _ in 0..BURST {
            self.submit().await?;
        }
        self.have_run_once().await
    }

    /// Each request for a job must succeed, from before the migration until the last old pod has ended.
    async fn is_released_under_load(&self) -> Result<()> {
        let (began, before) = (Instant::now(), self.jobs.get());
        let is_released = Cell::new(false);
        let load = async {
            while !is_released.get() {
                self.submit().await?;
                observe_for(BETWEEN_JOBS, "a release under load").await;
            }
            anyhow::Ok(())
        };
        let release = async {
            self.shell(&format!("sed -i 's/-{0}:1/-{0}:2/' app.yaml", self.name))
                .await?;
            self.apply().await?;
            eventually(STEP_MAX, "the old pods have ended", async || {
                let old = self.old_pods().await?;
                ensure!(old == 0, "{old} are left");
                Ok(())
            })
            .await?;
            is_released.set(true);
            anyhow::Ok(())
        };
        tokio::try_join!(load, release)?;
        figure_seconds(&self.metric("release"), began.elapsed());
        let jobs = self.jobs.get() - before;
        figure(&self.metric("jobs-during-release"), jobs, "jobs");
        self.have_run_once().await
    }

    /// After the backups, the database gets one more job, and the volume loses its files.
    async fn is_restored(&self) -> Result<()> {
        let saved = self.jobs.get();
        self.shell("orlop volume backup --name files; orlop db backup --name rows")
            .await?;
        self.submit().await?;
        self.have_run_once().await?;
        let folders = self.folders.join("/* ");
        self.in_pod(&format!("rm -r {folders}/*")).await?;
        self.shell(
            "orlop volume restore --backup files --yes; orlop db restore --backup rows --yes",
        )
        .await?;
        self.jobs.set(saved);
        self.apply().await?;
        self.have_run_once().await?;
        self.workers_end().await?;
        self.submit_first().await?;
        self.have_run_once().await
    }

    /// Airflow needs a moment to find a DAG.
    async fn submit_first(&self) -> Result<()> {
        eventually(WAIT_MAX, "a job is accepted", async || self.submit().await).await
    }

    async fn submit(&self) -> Result<()> {
        let number = self.jobs.get() + 1;
        self.client(&format!("submit {number}")).await?;
        self.jobs.set(number);
        Ok(())
    }

    async fn have_succeeded(&self) -> Result<()> {
        let jobs = self.jobs.get();
        eventually_intact(
            STEP_MAX,
            format!("{jobs} jobs have succeeded"),
            async || {
                // Each question starts a program, which would take time from the workers.
                observe_for(Duration::from_secs(2), "the jobs").await;
                let count: u32 = self.client("count").await?.parse()?;
                ensure!(count == jobs, "{count} have");
                Ok(())
            },
        )
        .await
    }

    async fn have_run_once(&self) -> Result<()> {
        self.have_succeeded().await?;
        let results = self.folders.first().context("no folder")?;
        let lines = self
            .in_pod(&format!("cat {results}/job-* | sort -n"))
            .await?;
        let expected = (1..=self.jobs.get()).map(|number| number.to_string());
        ensure!(lines.lines().eq(expected), "the files have {lines:?}");
        Ok(())
    }

    async fn workers_end(&self) -> Result<()> {
        eventually(STEP_MAX, "no worker runs", async || {
            let running = workers(self.namespace).await?;
            ensure!(running.is_empty(), "{running:?} do");
            Ok(())
        })
        .await
    }

    /// The number of pods of the first version that have not ended.
    async fn old_pods(&self) -> Result<usize> {
        let running = ListParams::default()
            .labels("orlop.dev/revision")
            .fields("status.phase!=Succeeded");
        let pods = self.namespace.api::<Pod>().list(&running).await?;
        let containers = pods
            .into_iter()
            .filter_map(|pod| pod.spec)
            .flat_map(|spec| spec.containers);
        let images = containers.filter_map(|container| container.image);
        Ok(images.filter(|name| name.ends_with(":1")).count())
    }

    async fn in_pod(&self, script: &str) -> Result<String> {
        self.shell(&format!("orlop run {}/web -- sh -ec '{script}'", self.name))
            .await
    }

    async fn client(&self, arguments: &str) -> Result<String> {
        self.shell(&format!(r#""$NODE" "$APP/client.js" {arguments}"#))
            .await
    }

    async fn shell(&self, script: &str) -> Result<String> {
        let mut bash = self.files.shell(self.namespace, script)?;
        bash.envs([("EDGE", &self.edge), ("TOKEN", &self.token)])
            .env("NODE", prepared("ORLOP_NODE")?)
            .env("APP", self.folder());
        let output = self.namespace.cluster.run(bash, script, START_MAX).await?;
        Ok(output.trim().to_owned())
    }

    fn folder(&self) -> PathBuf {
        repository("e2e/apps").join(self.name)
    }

    fn metric(&self, name: &str) -> String {
        format!("apps.{}.{name}", self.name)
    }
}
