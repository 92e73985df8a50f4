//! The backup server of a volume.
//!
//! A volume that has replaced a lost one is empty. Its backups would become the newest state, and the real ones would
//! expire. So the server writes to a store with backups only if the history of the volume has their [`LINEAGE`].

use anyhow::{Context as _, Result, bail};
use jiff::Timestamp;
use orlop_agent::{
    files,
    server::{Content, Due, Engine, Server},
};
use orlop_contract::{
    backup::{Answer, Recovery, Search, StoreConfig, StoreProblem},
    volume::FILES_DIR,
};
use tokio::{sync::watch, task::spawn_blocking};

use crate::{
    owners::{self, Owners},
    restic::Restic,
    snapshot::{self, EVENTS, LINEAGE, OWNER, REQUEST, Snapshot, USER},
    volume::{self, HISTORY, OLD, PARTIAL, STORE_EVENT, Volume},
};

/// Parts of the messages of restic and of S3 about a wrong passphrase or key, in lowercase.
const REFUSALS: [&str; 4] = ["wrong password", "access denied", "access key", "signature"];

struct Backups {
    restic: Restic,
    volume: Volume,
    /// The result of the last reading. `None` for a store that was never written.
    snapshots: watch::Sender<Option<Vec<Snapshot>>>,
}

pub(crate) async fn run(config: StoreConfig) -> Result<()> {
    let backups = Backups {
        restic: Restic(config.clone()),
        volume: Volume(FILES_DIR.into()),
        snapshots: watch::Sender::default(),
    };
    Server::new(backups, config).run().await
}

impl Engine for Backups {
    const PROGRAM: &'static str = crate::PROGRAM;

    async fn read(&self) -> Result<Content> {
        self.snapshots.send_replace(self.restic.snapshots().await?);
        let newest = self.newest();
        Ok(Content {
            backups: self
                .snapshots
                .borrow()
                .iter()
                .flatten()
                .map(Snapshot::info)
                .collect(),
            until: newest.as_ref().map(|newest| newest.info().ended_at),
            owner: newest.and_then(|newest| newest.tag(OWNER).map(str::to_owned)),
            ..Content::default()
        })
    }

    fn problem(message: &str) -> StoreProblem {
        if REFUSALS
            .iter()
            .any(|part| message.to_lowercase().contains(part))
        {
            StoreProblem::Refused(message.to_owned())
        } else {
            StoreProblem::Unreadable(message.to_owned())
        }
    }

    async fn back_up(server: &Server<Self>, due: Due<'_>) -> Result<bool> {
        let (volume, newest) = (&server.engine.volume, server.engine.newest());
        let tag = |name| newest.as_ref()?.tag(name).map(str::to_owned);
        let (history, old_data) = (
            files::list(&volume.own(HISTORY))?,
            files::list(&volume.own(OLD))?,
        );
        let is_restored = tag(EVENTS) != Some(history.len().to_string());
        server.status.send_modify(|status| {
            (status.old_data, status.awaits_backup) = (old_data, is_restored);
        });
        let may_write =
            server.may_write(tag(LINEAGE).is_some_and(|lineage| !history.contains(&lineage)));
        let next = newest
            .as_ref()
            .and_then(|newest| due.schedule.next_after(newest.time));
        // A failed attempt may have stored its backup. It is repeated nevertheless, because only repeated failures
        // are reported.
        let is_due = may_write
            && (is_restored
                || due.has_failed
                || due.request.is_some()
                || next.is_some_and(|next| next <= Timestamp::now()));
        if !is_due && !volume.is_changing()? {
            return Ok(false);
        }
        let Some(_lock) = volume.try_lock()? else {
            return Ok(false);
        };
        let content = volume.content()?;
        let owners = spawn_blocking(|| Owners::of(content)).await??;
        server.status.send_modify(|status| {
            status.user = owners
                .user_with_access()
                .filter(|user| *user != owners::me());
        });
        volume.finish_exchange()?;
        if is_due {
            server.engine.make(due, tag(LINEAGE), &owners).await?;
            tracing::info!("made a backup");
        }
        let partial = volume.own(PARTIAL);
        spawn_blocking(move || volume::remove(&partial))
            .await?
            .context("the remains of a restore stay, and may need `backup.runAsUser: 0`")?;
        if let Some(refusal) = volume.refusal()? {
            bail!("it is stored, but cannot be restored in place: {refusal}");
        }
        Ok(is_due)
    }

    async fn search(server: &Server<Self>, search: &Search) -> Result<Answer> {
        let all = server.engine.restic.snapshots().await?.unwrap_or_default();
        let found = |snapshot: &Snapshot| {
            Answer::Found(Recovery {
                backup: snapshot.info().label,
                ..Recovery::default()
            })
        };
        Ok(snapshot::find(&all, &search.target).map_or_else(Answer::Unreachable, found))
    }
}

impl Backups {
    fn newest(&self) -> Option<Snapshot> {
        self.snapshots.borrow().as_ref()?.last().cloned()
    }

    async fn make(&self, due: Due<'_>, lineage: Option<String>, owners: &Owners) -> Result<()> {
        if let Some(refusal) = &owners.refusal {
            bail!("{refusal}");
        }
        let (now, stored) = (Timestamp::now(), self.snapshots.borrow().clone());
        if stored.is_none() {
            self.restic.create_store().await?;
        }
        // Expiry makes room for the backup, but its failure must not prevent it.
        let expiry = self
            .restic
            .remove(snapshot::expired(
                &stored.unwrap_or_default(),
                due.protected.keep_days,
                now,
            ))
            .await;
        let lineage = lineage.unwrap_or_else(|| format!("{STORE_EVENT}{}", now.as_microsecond()));
        self.volume.remember(&lineage)?;
        let tags = [
            (OWNER, Some(due.protected.database.clone())),
            (LINEAGE, Some(lineage)),
            (
                EVENTS,
                Some(files::list(&self.volume.own(HISTORY))?.len().to_string()),
            ),
            (REQUEST, due.request.cloned()),
            (USER, owners.only().map(|user| user.to_string())),
        ];
        let tags: Vec<_> = tags
            .into_iter()
            .filter_map(|(name, value)| Some(format!("{name}={}", value?)))
            .collect();
        self.restic
            .back_up(&tags, self.volume.excluded())
            .await
            .and(expiry)
    }
}
