//! Workers follow the jobs that real libraries keep in a cache or in a database.

use std::{collections::BTreeSet, ops::Range, time::Duration};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use orlop_crds::WorkerPool;
use orlop_suites::{
    JobLedger, TestNamespace, WAIT_MAX, eventually, figure, figure_seconds, in_namespace,
    wait_for_reason, with,
};
use serde_json::{Value, json};
use tokio::time::Instant;

/// Workers are stopped one to one and a half minutes after the last job.
const IDLE_WITHIN: Duration = Duration::from_mins(5);
/// Longer than that, together with the time for which a worker that stops can finish its jobs.
const LONG_JOB_MILLIS: u32 = 150_000;
const WORKERS_MAX: usize = 3;
const POSTGRES: &str = "PostgreSQL";
const QUERY: &str = "select count(*) filter (where not taken), count(*) filter (where taken) from mails where due <= now();";
const QUERY_FIELD: &str = "/spec/workers/0/source/postgres/query";

#[tokio::test]
async fn a_wrong_queue_is_reported_and_the_right_one_is_listed_and_gets_workers() -> Result<()> {
    in_namespace("bullmq-short", async |namespace| {
        let pool = Pool::start(namespace, "BullMQ").await?;
        namespace
            .start(&with(
                pool.app.clone(),
                "/spec/workers/0/source/redis/queues",
                json!(["mail"]),
            )?)
            .await?;
        eventually(WAIT_MAX, "the application names both queues", async || {
            let status = namespace
                .kubectl("get appplatform app -o jsonpath={.status.conditions}")
                .await?;
            ensure!(
                status.contains(
                    "no queue 'mail' has appeared in cache 'app-store', which has 'mails'"
                ),
                "{status}"
            );
            Ok(())
        })
        .await?;
        pool.lists_and_runs_waiting_jobs().await?;
        let binary = [
            "run",
            "app/mails",
            "-n",
            namespace.name(),
            "--",
            "node",
            "-p",
            r"'a\0b'",
        ];
        let refusal = namespace.cluster.orlop_succeeds(&binary).await;
        ensure!(
            format!("{refusal:?}").contains("the output is binary"),
            "{refusal:?}"
        );
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a_query_can_neither_write_nor_run_for_long_and_a_right_one_gets_workers() -> Result<()> {
    in_namespace("table-short", async |namespace| {
        let pool = Pool::start(namespace, POSTGRES).await?;
        for (query, message) in [
            ("select id from mails for update", "read-only transaction"),
            ("select 1 from pg_sleep(60)", "statement timeout"),
        ] {
            let wrong = with(pool.app.clone(), QUERY_FIELD, json!(query))?;
            namespace.apply(&wrong).await?;
            wait_for_reason(
                namespace,
                &wrong,
                "StatisticsMissing",
                &[message, "source.postgres.query"],
                WAIT_MAX,
            )
            .await?;
        }
        pool.lists_and_runs_waiting_jobs().await
    })
    .await
}

/// In a release, it depends on chance whether a new worker starts while an old one has the lock.
#[tokio::test]
#[ignore = "waits for the end of a lock: cargo xtask soak queues"]
async fn a_worker_of_rq_that_has_found_the_scheduler_taken_is_replaced() -> Result<()> {
    in_namespace("rq-lock", async |namespace| {
        let pool = Pool::start(namespace, "RQ").await?;
        pool.resize(0).await?;
        pool.add(0..1, 0, 1).await?;
        pool.console(&["lock"]).await?;
        pool.resize(1).await?;
        let first = workers(namespace).await?;
        pool.have_run_once(1).await?;
        let now = workers(namespace).await?;
        ensure!(
            now.len() == 1 && now != first,
            "{first:?} have become {now:?}"
        );
        Ok(())
    })
    .await
}

macro_rules! libraries {
    ($($name:ident: $library:expr,)*) => {$(
        #[tokio::test]
        #[ignore = "waits for idle workers: cargo xtask soak queues"]
        async fn $name() -> Result<()> {
            in_namespace(&$library.to_lowercase(), async |namespace| {
                Pool::start(namespace, $library).await?.runs_a_thousand_jobs().await
            })
            .await
        }
    )*};
}

libraries! {
    a_thousand_jobs_of_bullmq_run_once: "BullMQ",
    a_thousand_jobs_of_bull_run_once: "Bull",
    a_thousand_jobs_of_sidekiq_run_once: "Sidekiq",
    a_thousand_jobs_of_celery_all_run: "Celery",
    a_thousand_jobs_of_rq_run_once: "RQ",
    a_thousand_jobs_of_a_table_run_once: POSTGRES,
}

/// The pool `app-mails`, whose jobs report to a ledger.
struct Pool<'a> {
    namespace: &'a TestNamespace,
    library: &'static str,
    /// The command of a worker. With further arguments it adds jobs.
    command: [&'static str; 3],
    app: Value,
    ledger: JobLedger,
}

impl<'a> Pool<'a> {
    async fn start(namespace: &'a TestNamespace, library: &'static str) -> Result<Self> {
        let (image, command, queues) = match library {
            "Sidekiq" => (
                "queues",
                ["/usr/bin/ruby", "/app/mails.rb", library],
                json!(["mails", "urgent"]),
            ),
            "Celery" | "RQ" => (
                "queues",
                ["/usr/bin/python3", "/app/mails.py", library],
                json!(["mails"]),
            ),
            _ => (
                "jobs",
                ["/usr/bin/node", "/app/queues.js", library],
                json!(["mails"]),
            ),
        };
        let (list, store, source) = if library == POSTGRES {
            (
                "databases",
                json!({"name": "store", "postgres": {}}),
                json!({"postgres": {"database": "store", "query": QUERY}}),
            )
        } else {
            let valkey = json!({"mode": "Replicated", "replicasPerShard": 0, "memory": "32Mi"});
            let cache = json!({"name": "store", "valkey": valkey, "proxy": {"replicas": 1}});
            (
                "caches",
                cache,
                json!({"redis": {"cache": "store", "library": library, "queues": queues}}),
            )
        };
        // A pod without requests gets almost no time on a busy machine.
        let resources = json!({"requests": {"cpu": "50m"}});
        let app = json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "AppPlatform", "metadata": {"name": "app"},
            "spec": {
                list: [store],
                "services": [{
                    "name": "ledger", "image": "orlop.dev/fixture-jobs:1", "args": ["/app/ledger.js"],
                    "port": 3000, "replicas": 1, "resources": resources,
                }],
                "workers": [{
                    "name": "mails", "source": source, "image": format!("orlop.dev/fixture-{image}:1"),
                    "command": command, "uses": [{"name": "ledger"}], "resources": resources,
                    "scale": {"max": WORKERS_MAX, "drainWithin": "10s"},
                }],
            },
        });
        namespace.start(&app).await?;
        let ledger = JobLedger::of(namespace).await?;
        Ok(Self {
            namespace,
            library,
            command,
            app,
            ledger,
        })
    }

    async fn resize(&self, replicas: usize) -> Result<()> {
        let mut fixed = self.app.clone();
        fixed["spec"]["workers"][0]
            .as_object_mut()
            .context("no pool")?
            .remove("scale");
        self.namespace
            .start(&with(fixed, "/spec/workers/0/replicas", json!(replicas))?)
            .await?;
        self.has_workers(replicas).await
    }

    async fn lists_and_runs_waiting_jobs(&self) -> Result<()> {
        self.resize(0).await?;
        self.add(0..40, 0, 0).await?;
        self.add(40..50, 0, 3600).await?;
        let listed = self.namespace.orlop_queue(&["list"]).await?;
        ensure!(listed["items"][0]["ready"] == 40, "{listed}");
        self.namespace.apply(&self.app).await?;
        self.has_workers(WORKERS_MAX).await?;
        self.have_run_once(40).await
    }

    async fn runs_a_thousand_jobs(&self) -> Result<()> {
        // The first worker runs until it has left a trace of its queue.
        eventually(IDLE_WITHIN, "the queue has appeared", async || {
            let status = self
                .namespace
                .api::<WorkerPool>()
                .get("app-mails")
                .await?
                .status;
            ensure!(
                status
                    .as_ref()
                    .is_some_and(|status| status.warning.is_none()),
                "{status:?}"
            );
            Ok(())
        })
        .await?;
        self.has_workers(0).await?;
        let added = Instant::now();
        self.add(0..1, 0, 60).await?;
        self.has_workers(1).await?;
        // Celery keeps delayed tasks in the memory of a worker.
        ensure!(
            self.library == "Celery" || added.elapsed() > Duration::from_secs(29),
            "a worker has started early"
        );
        self.have_run_once(1).await?;

        let millis = if self.library == "Sidekiq" { 1000 } else { 200 };
        self.add(1..700, millis, 0).await?;
        self.has_workers(WORKERS_MAX).await?;
        self.add(700..880, millis, 30).await?;
        let old = workers(self.namespace).await?;
        ensure!(
            self.ledger.report().await?.done < 880,
            "the release has no load"
        );
        let variable = json!([{"name": "REVISION", "value": "2"}]);
        self.namespace
            .start(&with(self.app.clone(), "/spec/workers/0/env", variable)?)
            .await?;
        eventually(WAIT_MAX, "the old workers have ended", async || {
            let now = workers(self.namespace).await?;
            ensure!(now.is_disjoint(&old), "there are {now:?}");
            Ok(())
        })
        .await?;
        // A worker of Celery that stops right after it has begun a task can put that task back, and still finish it.
        // It does so on a plain Redis too, and the guide names this limit.
        let may_repeat = self.library == "Celery";
        let repeated_max = if may_repeat { old.len() as u64 } else { 0 };
        // These become due after the old workers have ended, so the new ones must move them into the queue.
        self.add(880..900, millis, 5).await?;
        if self.library == "RQ" {
            // Orlop may replace one further worker, to get a scheduler for these jobs.
            self.requeue_stranded_jobs(900, old.len() + 1).await?;
        }
        let repeated = self.have_run(900, repeated_max).await?;
        if may_repeat {
            figure("job-queues.celery.repeated-in-release", repeated, "jobs");
        }

        self.add(900..901, LONG_JOB_MILLIS, 0).await?;
        self.add(901..1000, millis, 0).await?;
        self.has_workers(WORKERS_MAX).await?;
        let before = workers(self.namespace).await?;
        let during = eventually(
            IDLE_WITHIN,
            "the long job has ended, or a worker",
            async || {
                let now = workers(self.namespace).await?;
                let is_done = self.ledger.report().await?.done == 1000;
                ensure!(is_done || !before.is_subset(&now), "the job runs");
                Ok((!is_done).then_some(now))
            },
        );
        let during = during.await?;
        ensure!(
            during.is_none(),
            "{before:?} have become {during:?} during a long job"
        );
        let ended = Instant::now();
        self.has_workers(0).await?;
        figure_seconds(
            &format!(
                "job-queues.{}.last-job-to-zero",
                self.library.to_lowercase()
            ),
            ended.elapsed(),
        );
        self.have_run(1000, repeated).await.map(drop)
    }

    /// Adds jobs with these numbers, as a user does from a console.
    async fn add(&self, jobs: Range<u32>, millis: u32, delay_secs: u32) -> Result<()> {
        let numbers = [jobs.start, jobs.end - jobs.start, millis, delay_secs]
            .map(|number| number.to_string());
        self.console(&numbers.each_ref().map(String::as_str))
            .await
            .map(drop)
    }

    /// A worker of RQ that is stopped right after it has taken a job leaves that job in RQ's list of taken ones, under
    /// any orchestrator. The guide names this limit. A job that is missing in another way still fails the test.
    async fn requeue_stranded_jobs(&self, jobs: u64, stopped_workers: usize) -> Result<()> {
        eventually(IDLE_WITHIN, "only stranded jobs are left", async || {
            let report = self.ledger.report().await?;
            ensure!(report.done + stopped_workers as u64 >= jobs, "{report:?}");
            Ok(())
        })
        .await?;
        let stranded = self.console(&["stranded"]).await?.lines().count();
        figure("job-queues.rq.stranded-in-release", stranded, "jobs");
        ensure!(stranded <= stopped_workers, "{stranded} jobs were left");
        Ok(())
    }

    /// Runs the program of the workers with further arguments, and returns its output.
    async fn console(&self, further: &[&str]) -> Result<String> {
        let run = ["run", "app/mails", "-n", self.namespace.name(), "--"];
        let arguments = [&run[..], &self.command, further].concat();
        self.namespace.cluster.orlop_succeeds(&arguments).await
    }

    async fn have_run_once(&self, jobs: u64) -> Result<()> {
        self.have_run(jobs, 0).await.map(drop)
    }

    /// Returns how often a job has run again.
    async fn have_run(&self, jobs: u64, repeated_max: u64) -> Result<u64> {
        let report = eventually(IDLE_WITHIN, format!("{jobs} jobs are done"), async || {
            let report = self.ledger.report().await?;
            ensure!(report.done == jobs, "{report:?}");
            Ok(report)
        });
        let report = report.await?;
        ensure!(report.repeated <= repeated_max, "{report:?}");
        Ok(report.repeated)
    }

    async fn has_workers(&self, count: usize) -> Result<()> {
        eventually(IDLE_WITHIN, format!("{count} workers exist"), async || {
            let now = workers(self.namespace).await?;
            ensure!(now.len() == count, "there are {now:?}");
            Ok(())
        })
        .await
    }
}

/// The names of the pods of all worker pools.
pub(crate) async fn workers(namespace: &TestNamespace) -> Result<BTreeSet<String>> {
    let of_pool =
        ListParams::default().labels("orlop.dev/owner-kind=WorkerPool,orlop.dev/revision");
    let pods = namespace.api::<Pod>().list(&of_pool).await?.into_iter();
    Ok(pods.filter_map(|pod| pod.metadata.name).collect())
}
