//! What must be true after each step: the acknowledged writes are there, and the status is true.

use std::{mem::take, time::Duration};

use anyhow::{Context as _, Result, ensure};
use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;
use orlop_suites::{
    WAIT_MAX, eventually,
    lives::{Ledger, get},
    observe_for,
};

use crate::{cluster::shard_of, life::Life, settling::FIXES_MAX, witness::Content};

/// An engine may need this time after `Ready` to report its copies, and to restart with a lower limit.
const EFFECT_WITHIN: Duration = Duration::from_secs(90);
/// A killed worker repeats its last jobs. A run that is older than this must have been recorded as done.
const REPEAT_WINDOW: Duration = Duration::from_secs(10);
/// A node of Kafka that is killed this soon after its start forgets which dead letters were requeued.
const FIRST_CHECKPOINT: Duration = Duration::from_secs(30);

impl Life {
    pub(crate) async fn check(&mut self) -> Result<()> {
        self.finish_backup_or_restore().await?;
        for fixes in 0.. {
            ensure!(fixes <= FIXES_MAX, "the backups do not recover");
            self.settle().await?;
            self.witness.book().await.is_paused = false;
            if self.await_protection().await? {
                break;
            }
        }
        if take(&mut self.data.is_loss_unreported) && !self.reports_lost_volumes().await? {
            self.find("the only copy is lost, and no status has said so")
                .await;
        }
        self.check_writes().await?;
        if let Err(error) = eventually(EFFECT_WITHIN, "the spec is in effect", async || {
            self.check_effect().await
        })
        .await
        {
            self.find(&format!("{error:#}")).await;
        }
        self.check_jobs().await?;
        self.save_key().await?;
        self.try_restore().await?;
        let members = self.members().await?;
        self.data.copies = members
            .iter()
            .map(|pod| (pod.name_any(), shard_of(pod)))
            .collect();
        self.working = self.manifest.clone();
        (self.is_checked, self.checked_at) = (true, Timestamp::now());
        Ok(())
    }

    async fn reports_lost_volumes(&self) -> Result<bool> {
        let tier = self.tier().await?.unwrap_or_default();
        let lost_at = tier["status"]["volumes"]
            .get(0)
            .unwrap_or(&tier["status"]["volumes"])["lostAt"]
            .as_str();
        // The times of Kubernetes have whole seconds.
        let since = self.checked_at - SignedDuration::from_secs(1);
        Ok(lost_at.map(str::parse::<Timestamp>).transpose()? > Some(since))
    }

    async fn check_writes(&mut self) -> Result<()> {
        let witness = self.witness.clone();
        let mut book = witness.book().await;
        let content = witness.read(&self.manifest.tier()).await?;
        self.compare(&mut book.ledger, &content, "the data service")
            .await;
        let undone = take(&mut self.data.store.undone);
        if let Some(number) = content.numbers.range(undone).next() {
            self.find(&format!("the restore has left the later write {number}"))
                .await;
        }
        Ok(())
    }

    pub(crate) async fn compare(&mut self, ledger: &mut Ledger, content: &Content, place: &str) {
        let lost = ledger.take_lost(&content.numbers);
        if let Some((first, last)) = lost.first().zip(lost.last()) {
            let count = lost.len();
            self.find(&format!(
                "{place} lacks {count} acknowledged writes, from {first:?} to {last:?}"
            ))
            .await;
        }
    }

    /// `Ready` also promises that each member has a copy, and that the engine runs with the declared settings.
    async fn check_effect(&self) -> Result<()> {
        let Content {
            copies, settings, ..
        } = self.witness.read(&self.manifest.tier()).await?;
        let members = self.members().await?.len();
        ensure!(
            copies.is_none_or(|copies| copies == members),
            "{members} members have {copies:?} copies"
        );
        for (path, value) in &settings {
            let declared = get(&self.manifest.component, path);
            ensure!(
                declared.is_null() || declared == value,
                "`{path}` is {value} instead of {declared}"
            );
        }
        Ok(())
    }

    /// Each pool does each job, and none that had ended before the step.
    async fn check_jobs(&mut self) -> Result<()> {
        if !self.manifest.has_pools {
            return Ok(());
        }
        let ledger = self.witness.book().await.ledger.clone();
        let runs = eventually(WAIT_MAX, "each acknowledged job is done", async || {
            let runs = self.witness.runs(Duration::ZERO).await?;
            for pool in &self.engine.pools {
                let done = runs.get(pool).context("a pool has done no job")?;
                let missing = ledger.numbers().filter(|number| !done.contains_key(number));
                let missing: Vec<_> = missing.take(10).collect();
                ensure!(
                    missing.is_empty(),
                    "the pool '{pool}' has not done {missing:?}"
                );
            }
            Ok(runs)
        })
        .await?;
        let mut old = self.witness.runs(REPEAT_WINDOW).await?;
        for (pool, done) in runs {
            let mut ended = old.remove(&pool).unwrap_or_default();
            ended.retain(|number, count| done.get(number) == Some(count));
            let before = self.finished.insert(pool.clone(), ended);
            let repeated = before
                .iter()
                .flatten()
                .filter(|(number, count)| done.get(number) > Some(count));
            let count = repeated.count();
            if count > 0 {
                self.find(&format!(
                    "the pool '{pool}' has run {count} finished jobs again"
                ))
                .await;
            }
        }
        Ok(())
    }

    /// Each pool must have done these jobs exactly once in the end.
    pub(crate) async fn requeue(&mut self) -> Result<()> {
        if !self.manifest.has_pools {
            self.toggle("workers").await?;
            self.check().await?;
        }
        if self.engine.section == "kafka" {
            observe_for(FIRST_CHECKPOINT, "a new node begins to record deletions").await;
        }
        let numbers = self.witness.write(true).await?;
        eventually(WAIT_MAX, "the dead letters are done", async || {
            self.namespace.orlop_queue(&["requeue", "jobs"]).await?;
            let done = self
                .witness
                .runs(Duration::ZERO)
                .await?
                .remove("first")
                .unwrap_or_default();
            ensure!(
                numbers.clone().all(|number| done.contains_key(&number)),
                "not yet"
            );
            Ok(())
        })
        .await?;
        for pool in &self.engine.pools {
            let finished = self.finished.entry(pool.clone()).or_default();
            finished.extend(numbers.clone().map(|number| (number, 1)));
        }
        Ok(())
    }
}
