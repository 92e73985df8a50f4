//! A real worker pool and a real database, whose work must not wait behind the fleet.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use kube::ResourceExt as _;
use orlop_crds::WorkerPool;
use orlop_suites::{
    JobQueue, TestNamespace, WAIT_MAX,
    database::{Database, Ledger, small},
    documents, eventually, eventually_intact, figure_seconds,
};
use tokio::time::Instant;

const POOL: &str = "workers";
const JOBS: usize = 20;
const JOB_MILLIS: usize = 200;
/// Workers are stopped one to one and a half minutes after the last job.
const IDLE_WITHIN: Duration = Duration::from_mins(5);

pub(super) struct Urgent<'a> {
    namespace: &'a TestNamespace,
    queue: JobQueue,
    database: Database,
    ledger: Ledger,
}

impl<'a> Urgent<'a> {
    pub(super) async fn start(namespace: &'a TestNamespace) -> Result<Self> {
        let pool = documents("e2e/suites/fixtures/worker-pool.yaml")?;
        try_join_all(pool.iter().map(|manifest| namespace.start(manifest))).await?;
        let database = small::manifest("database", 2, None)?;
        let (database, ledger) = small::start(namespace, &database).await?;
        Ok(Self {
            namespace,
            queue: JobQueue::of(namespace).await?,
            database,
            ledger,
        })
    }

    /// Wakes the pool and kills the primary at the same time. `case` names the figures.
    pub(super) async fn is_done_during(&self, case: &str) -> Result<()> {
        tokio::try_join!(
            self.the_pool_scales(case),
            self.the_database_fails_over(case)
        )?;
        Ok(())
    }

    async fn the_pool_scales(&self, case: &str) -> Result<()> {
        eventually(IDLE_WITHIN, "the pool has no worker", async || {
            ensure!(self.desired_workers().await? == 0, "it has some");
            Ok(())
        })
        .await?;
        let began = Instant::now();
        self.queue.publish([JOB_MILLIS; JOBS]).await?;
        eventually(WAIT_MAX, "the operator decides for workers", async || {
            ensure!(self.desired_workers().await? > 0, "it has decided for none");
            Ok(())
        })
        .await?;
        figure_seconds(&format!("fleet.{case}.jobs-to-decision"), began.elapsed());
        eventually_intact(WAIT_MAX, "all jobs are done", async || {
            let ready = self.queue.count("messages_ready").await?;
            let running = self.queue.count("messages_unacked").await?;
            ensure!(ready + running == 0, "{ready} wait and {running} run");
            ensure!(self.queue.count("messages_acked_total").await? >= JOBS);
            Ok(())
        })
        .await
    }

    async fn desired_workers(&self) -> Result<i32> {
        let status = self.namespace.api::<WorkerPool>().get(POOL).await?.status;
        let scaling = status.and_then(|status| status.scaling);
        Ok(scaling.context("the pool has no decision")?.desired)
    }

    async fn the_database_fails_over(&self, case: &str) -> Result<()> {
        let Self {
            database, ledger, ..
        } = self;
        let access = database.access("uri").await?;
        let _writer = ledger.writer(access.clone());
        database.has_quorum(2).await?;
        let before = database.primary().await?.name_any();
        let pause = database.kill_primary(ledger).await?;
        figure_seconds(&format!("fleet.{case}.failover"), pause);
        database.has_nodes(3).await?;
        let after = database.primary().await?.name_any();
        ensure!(after != before, "{before} is still the primary");
        ledger.verify(&access).await.map(drop)
    }
}
