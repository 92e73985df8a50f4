//! The Jobs of a Restore, and the drill. Each can be repeated.

use std::fs;

use anyhow::{Context as _, Error, Result};
use orlop_agent::{
    files::{self, Usage},
    progress,
};
use orlop_contract::{
    backup::{BackupInfo, StoreConfig, Target},
    volume::{FILES_DIR, Outcome, Task, Work},
};
use tokio::time::sleep;

use crate::{
    owners::{self, Owners, ROOT},
    restic::Restic,
    snapshot::{self, USER},
    volume::{self, OLD, PARTIAL, Volume},
};

pub(crate) async fn job(task: Task) -> Result<String> {
    let volume = Volume(FILES_DIR.into());
    let _lock = if matches!(task.work, Work::Search(..)) {
        None
    } else {
        Some(lock(&volume).await?)
    };
    let outcome = match &task.work {
        Work::Search(store, target) => {
            let all = Restic((**store).clone())
                .snapshots()
                .await?
                .unwrap_or_default();
            snapshot::find(&all, target)
                .map_or_else(Outcome::Refused, |found| Outcome::Done(found.info().label))
        }
        Work::Discard => discard(&task, &volume)?,
        _ if volume.has_run(&task.restore) => Outcome::HasRun {
            has_old_data: volume.own(OLD).join(&task.restore).exists(),
        },
        Work::Restore(store, target) => {
            restore(&task, &volume, &Restic((**store).clone()), target).await?
        }
        Work::Undo(earlier) => undo(&task, &volume, earlier)?,
    };
    Ok(serde_json::to_string(&outcome)?)
}

/// The wait ends with the work of the other agent, or with the deletion of the Restore.
async fn lock(volume: &Volume) -> Result<fs::File> {
    loop {
        if let Some(lock) = volume.try_lock()? {
            return volume.finish_exchange().map(|()| lock);
        }
        progress::log("waiting for a backup or another restore of the volume");
        sleep(progress::INTERVAL).await;
    }
}

async fn restore(
    task: &Task,
    volume: &Volume,
    restic: &Restic,
    target: &Target,
) -> Result<Outcome> {
    let all = restic.snapshots().await?.unwrap_or_default();
    let snapshot = match snapshot::find(&all, target) {
        Ok(snapshot) => snapshot,
        Err(cause) => return Ok(Outcome::Refused(cause)),
    };
    let user = snapshot
        .tag(USER)
        .map(str::parse)
        .transpose()
        .context("the backup names an invalid user")?;
    let needed_user = Owners::of(volume.content()?)?.user_with_access().or(user);
    if let Some(outcome) = other_user(task, needed_user).or(volume.refusal()?.map(Outcome::Refused))
    {
        return Ok(outcome);
    }
    let partial = volume.own(PARTIAL).join(&task.restore);
    volume::remove(&partial)?;
    // A full volume would harm the running programs.
    let (
        BackupInfo {
            label,
            ended_at,
            bytes,
            ..
        },
        free,
    ) = (snapshot.info(), Usage::of(&volume.0)?.free);
    if bytes > free {
        let (needed, free) = (bytes.div_ceil(1 << 20), free >> 20);
        return Ok(Outcome::Refused(format!(
            "the backup needs {needed}Mi beside the present files, but {free}Mi are free: raise `size`, or confirm earlier Restores"
        )));
    }
    fs::create_dir(&partial).with_context(|| files::failed("create", &partial))?;
    if let Err(error) = restic.unpack(snapshot, &partial).await {
        volume::remove(&partial).with_context(|| format!("{error:#}"))?;
        return Err(error);
    }
    let mut result = format!("the files are those of {ended_at} ({label})");
    if owners::me() != ROOT && user != Some(owners::me()) {
        owners::share_with_group(&partial)?;
        result = format!(
            "{result}; they now belong to user {} and the group of the volume",
            owners::me()
        );
    }
    volume.exchange(&partial, &task.restore)?;
    Ok(Outcome::Done(result))
}

fn undo(task: &Task, volume: &Volume, earlier: &str) -> Result<Outcome> {
    let old = Volume(volume.own(OLD).join(earlier));
    if !old.0.exists() {
        return Ok(Outcome::Refused(format!(
            "the volume has no files from before the Restore '{earlier}'"
        )));
    }
    let needed_user = Owners::of([volume.content()?, old.content()?].concat())?.user_with_access();
    if let Some(outcome) =
        other_user(task, needed_user).or(volume.refusal()?.or(old.refusal()?).map(Outcome::Refused))
    {
        return Ok(outcome);
    }
    volume.exchange(&old.0, &task.restore)?;
    Ok(Outcome::Done(format!(
        "the files are those from before the Restore '{earlier}'"
    )))
}

fn discard(task: &Task, volume: &Volume) -> Result<Outcome> {
    let [old, partial] = [OLD, PARTIAL].map(|name| volume.own(name).join(&task.restore));
    if let Some(outcome) = other_user(
        task,
        Owners::of(vec![old.clone(), partial.clone()])?.user_with_access(),
    ) {
        return Ok(outcome);
    }
    // After the rename, no undo can bring back files that are half deleted.
    volume::remove(&partial)?;
    owners::unless_gone(fs::rename(&old, &partial)).with_context(|| files::failed("move", &old))?;
    volume::remove(&partial)?;
    Ok(Outcome::Done("the replaced files are deleted".to_owned()))
}

fn other_user(task: &Task, needed_user: Option<u32>) -> Option<Outcome> {
    needed_user
        .filter(|user| task.may_change_user && *user != owners::me())
        .map(Outcome::NeedsUser)
}

pub(crate) async fn drill(store: StoreConfig) -> Result<String> {
    let restic = Restic(store);
    let all = restic.snapshots().await?.unwrap_or_default();
    let newest = snapshot::find(&all, &Target::Latest).map_err(Error::msg)?;
    restic.verify(newest).await?;
    Ok(format!(
        "all files of the backup {} can be read",
        newest.info().label
    ))
}
