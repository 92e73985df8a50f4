//! Backups and restores in a life. `DataProtected` promises that a restore works, so each check tries one.

use std::{
    ops::Range,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use jiff::{SignedDuration, Timestamp};
use orlop_crds::{CommonStatus as _, Reason, RootCause, restore::RestorePhase};
use orlop_suites::{database::Database, eventually, lives::Ledger, ready_object};
use serde_json::{Value, json};

use crate::{
    life::Life,
    settling::{REACTION, patience},
};

/// MongoDB restores whole seconds, so a write from just before the target may be missing.
const PRECISION: SignedDuration = SignedDuration::from_secs(2);
/// A backup server reads its store every minute.
const REPORT_WITHIN: Duration = Duration::from_secs(100);

/// What the store of the backups must be able to bring back.
#[derive(Default)]
pub(crate) struct Store {
    /// The writes that a Restore without a target must bring.
    pub(crate) newest: Ledger,
    /// Whether the volumes may have been destroyed since the last Restore.
    pub(crate) may_be_needed: bool,
    /// Numbers that the last Restore must have removed.
    pub(crate) undone: Range<u64>,
    /// Whether the last Restore has brought replaced data back. That may be the empty database from after a loss,
    /// which has no right to the store.
    has_old_data: bool,
    /// Oldest first.
    targets: Vec<Target>,
    /// The last Restore, with the data that it has replaced.
    replaced: Option<(String, Ledger)>,
    /// Name of the Backup or of the Restore that has not ended yet.
    backup: Option<String>,
    restore: Option<(String, Target)>,
}

#[derive(Clone)]
struct Target {
    /// The fields of a Restore that leads there.
    spec: Value,
    ledger: Ledger,
    /// The first number that was written after it, if that is known.
    later: Option<u64>,
}

impl Life {
    pub(crate) async fn back_up(&mut self) -> Result<()> {
        self.need_backups().await?;
        let name = format!("backup-{}", self.step);
        let ledger = self
            .witness
            .book()
            .await
            .ledger
            .before(Timestamp::now() - PRECISION);
        self.namespace.apply(&self.backup_named(&name)).await?;
        self.data.store.targets.push(Target {
            spec: json!({"to": {"backup": name}}),
            ledger,
            later: None,
        });
        self.data.store.backup = Some(name);
        Ok(())
    }

    pub(crate) async fn restore(&mut self, number: usize) -> Result<()> {
        self.need_backups().await?;
        let target = self.data.store.targets.iter().rev().cycle().nth(number);
        self.begin_restore(target.context("no target is known")?.clone())
            .await
    }

    /// Without replaced data, it makes a Restore first.
    pub(crate) async fn undo(&mut self) -> Result<()> {
        let (status, replaced) = (self.backup_status().await?, &self.data.store.replaced);
        let mut old_data = status["oldData"].as_array().into_iter().flatten();
        // A volume lists only the names.
        if !old_data.any(|data| {
            replaced
                .as_ref()
                .is_some_and(|(name, _)| data.get("restore").unwrap_or(data) == name)
        }) {
            self.restore(0).await?;
            self.check().await?;
        }
        // A Restore that has failed is a finding, and has replaced nothing.
        let Some((name, ledger)) = self.data.store.replaced.take() else {
            return Ok(());
        };
        let spec = json!({"from": {"oldData": name}});
        self.begin_restore(Target {
            spec,
            ledger,
            later: None,
        })
        .await
    }

    async fn need_backups(&mut self) -> Result<()> {
        if !self.manifest.has("backup") {
            self.toggle("backup").await?;
            self.check().await?;
        }
        Ok(())
    }

    async fn begin_restore(&mut self, target: Target) -> Result<()> {
        let name = {
            let mut book = self.witness.book().await;
            book.is_paused = true;
            format!("restore-{}-{}", self.step, book.next)
        };
        println!("  {name}: {}", target.spec);
        self.database()
            .request_restore(&name, target.spec.clone())
            .await?;
        self.data.store.restore = Some((name, target));
        Ok(())
    }

    pub(crate) async fn finish_backup_or_restore(&mut self) -> Result<()> {
        self.let_member_return().await?;
        if let Some(name) = self.data.store.backup.take() {
            ready_object(&self.namespace, &self.backup_named(&name), patience()?).await?;
        }
        let Some((name, target)) = self.data.store.restore.take() else {
            return Ok(());
        };
        if self.has_succeeded(&name).await? {
            let (mut book, store) = (self.witness.book().await, &mut self.data.store);
            store.has_old_data = !target.spec["from"].is_null();
            store.undone = target.later.unwrap_or(book.next)..book.next;
            store.replaced = Some((name, std::mem::replace(&mut book.ledger, target.ledger)));
            (store.newest, store.may_be_needed) = (Ledger::default(), false);
        }
        Ok(())
    }

    /// Waits until a Restore has ended. Any other end than a success is a finding.
    async fn has_succeeded(&mut self, name: &str) -> Result<bool> {
        let (phase, result) = eventually(patience()?, format!("{name} ends"), async || {
            let status = self
                .namespace
                .api::<orlop_crds::Restore>()
                .get(name)
                .await?
                .status
                .unwrap_or_default();
            let ended = status
                .phase
                .filter(|phase| *phase != RestorePhase::Accepted);
            Ok((
                ended.with_context(|| format!("{:?}", status.cause()))?,
                status.result,
            ))
        })
        .await?;
        if phase != RestorePhase::Succeeded {
            self.find(&format!(
                "{name} is {phase:?}: {}",
                result.unwrap_or_default()
            ))
            .await;
            // A new database would wait for it.
            self.namespace
                .kubectl(&format!("delete restore {name}"))
                .await?;
        }
        Ok(phase == RestorePhase::Succeeded)
    }

    /// Waits for `DataProtected`. Returns `false` after a fix, when the database must settle again.
    pub(crate) async fn await_protection(&mut self) -> Result<bool> {
        if !self.manifest.has("backup") {
            return Ok(true);
        }
        if self.data.store.may_be_needed && self.lacks_stored_writes().await? {
            let is_named = async || self.protection(|reason| reason == "DataConflict").await;
            if let Err(error) =
                eventually(REPORT_WITHIN, "DataProtected names the loss", is_named).await
            {
                self.find(&format!("{error:#}")).await;
            }
            self.data.is_loss_unreported = false;
            return self.restore_newest().await.map(|()| false);
        }
        let began = Instant::now();
        loop {
            let is_true = async || self.protection(|reason| reason == "Available").await;
            let Err(error) = eventually(REACTION, "DataProtected is true", is_true).await else {
                return Ok(true);
            };
            let cause = self.backup_status().await?["protectionCause"].take();
            if let Some(cause) = serde_json::from_value::<Option<RootCause>>(cause)? {
                // The command for a conflict is a Restore, whose effect on the ledger the life must know.
                let is_conflict = cause.reason == Reason::DataConflict;
                if is_conflict && self.data.store.has_old_data {
                    return self.restore_newest().await.map(|()| false);
                }
                if !is_conflict && self.execute(&cause).await? {
                    return Ok(false);
                }
            }
            ensure!(
                began.elapsed() < patience()?,
                "a dead end: {}",
                error.root_cause()
            );
        }
    }

    async fn restore_newest(&mut self) -> Result<()> {
        let target = Target {
            spec: json!({}),
            ledger: self.data.store.newest.clone(),
            later: None,
        };
        self.begin_restore(target).await?;
        self.finish_backup_or_restore().await
    }

    async fn lacks_stored_writes(&self) -> Result<bool> {
        let content = self.witness.read(&self.manifest.tier()).await?;
        let mut stored = self.data.store.newest.numbers();
        Ok(stored.any(|number| !content.numbers.contains(&number)))
    }

    async fn protection(&self, has_reason: impl Fn(&str) -> bool) -> Result<()> {
        let tier = self.tier().await?.unwrap_or_default();
        let mut conditions = tier["status"]["conditions"]
            .as_array()
            .into_iter()
            .flatten();
        let condition = conditions
            .find(|condition| condition["type"] == "DataProtected")
            .context("it is absent")?;
        ensure!(
            condition["reason"].as_str().is_some_and(has_reason),
            "{condition}"
        );
        Ok(())
    }

    /// Restores the newest state into a second database. The present time is a target for later steps then.
    pub(crate) async fn try_restore(&mut self) -> Result<()> {
        if !self.manifest.has("backup") {
            return Ok(());
        }
        if self.engine.is_volume() {
            return self.try_restore_of_files().await;
        }
        let (time, mut ledger, later) = {
            let (book, time) = (self.witness.book().await, Timestamp::now());
            (time, book.ledger.before(time - PRECISION), book.next)
        };
        let (name, section) = (format!("trial-{later}"), &self.engine.section);
        let from = json!({"from": {"database": self.manifest.tier()}});
        Database::of(&self.namespace, &name)
            .request_restore(&name, from)
            .await?;
        let trial = json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "DatabaseTier", "metadata": {"name": name},
            "spec": {section: self.engine.component[section], "deletion": "Delete"},
        });
        self.namespace.apply(&trial).await?;
        if self.has_succeeded(&name).await? {
            let content = self.witness.read(&name).await?;
            self.compare(&mut ledger, &content, "a restore of the newest state")
                .await;
            let (spec, later) = (json!({"to": {"time": time}}), Some(later));
            self.data.store.newest = ledger.clone();
            self.data.store.targets.push(Target {
                spec,
                ledger,
                later,
            });
        }
        let delete = format!("delete databasetier,restore {name} --ignore-not-found");
        self.namespace.kubectl(&delete).await.map(drop)
    }

    /// A volume has no archive, so this makes a backup. It restores that in place, while no client writes.
    async fn try_restore_of_files(&mut self) -> Result<()> {
        let witness = self.witness.clone();
        let mut book = witness.book().await;
        let name = format!("trial-{}", book.next);
        self.database().back_up(&name).await?;
        let spec = json!({"to": {"backup": name}});
        self.database()
            .request_restore(&name, json!({"confirmed": true}))
            .await?;
        if self.has_succeeded(&name).await? {
            let content = witness.read(&self.manifest.tier()).await?;
            self.compare(&mut book.ledger, &content, "a restore of the newest backup")
                .await;
            self.data.store.newest = book.ledger.clone();
            self.data.store.targets.push(Target {
                spec,
                ledger: book.ledger.clone(),
                later: Some(book.next),
            });
        }
        Ok(())
    }

    /// The part of the status with `oldData` and `protectionCause`.
    async fn backup_status(&self) -> Result<Value> {
        let mut status = self.tier().await?.unwrap_or_default()["status"].take();
        Ok(if self.engine.is_volume() {
            status["volumes"][0].take()
        } else {
            status
        })
    }

    fn database(&self) -> Database {
        Database::of(&self.namespace, &self.manifest.tier())
    }

    fn backup_named(&self, name: &str) -> Value {
        json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "Backup", "metadata": {"name": name},
            "spec": {self.database().field(): self.manifest.tier()},
        })
    }
}
