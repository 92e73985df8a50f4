//! Moves the files on the volume of a member, so that a restore can be taken back.
//!
//! MongoDB has its files at the top of the volume, and ignores directories that it does not know. The data that
//! a Restore has replaced is in `orlop-old/UID`. The file `orlop-complete` there says that all files have
//! arrived, so a task that was interrupted knows to which data the files at the top belong.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
};

use anyhow::{Context as _, Result, bail, ensure};
use orlop_agent::files::{self, failed};
use orlop_contract::mongodb::VolumeTask;

const OLD: &str = "orlop-old";
const COMPLETE: &str = "orlop-complete";
/// Names that do not belong to the data. The file system needs the last one.
const OTHERS: [&str; 3] = [OLD, COMPLETE, "lost+found"];

pub(crate) fn run(root: &Path, task: &VolumeTask) -> Result<String> {
    let old = |restore: &str| old_data(root, restore);
    if !matches!(task, VolumeTask::Discard(_)) {
        check_stopped(root)?;
    }
    match task {
        VolumeTask::Find(restore) => ensure!(
            old(restore)?.join(COMPLETE).exists(),
            "the volume does not have the old data"
        ),
        VolumeTask::SetAside {
            restore,
            bring_back,
        } => {
            set_aside(root, &old(restore)?)?;
            if let Some(earlier) = bring_back {
                bring(&old(earlier)?, root)?;
            }
        }
        VolumeTask::Return(restore) => bring(&old(restore)?, root)?,
        VolumeTask::Clear => clear(root)?,
        VolumeTask::Discard(restore) => files::remove(&old(restore)?)?,
    }
    sync(root).map(|()| "the files are in their place".to_owned())
}

fn old_data(root: &Path, restore: &str) -> Result<PathBuf> {
    let is_uid = !restore.is_empty()
        && restore
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || it == '-');
    ensure!(is_uid, "the old data is not named by a UID");
    Ok(root.join(OLD).join(restore))
}

/// The process of a pod that was deleted by force may still run. It has a lock on this file.
fn check_stopped(root: &Path) -> Result<()> {
    let path = root.join("mongod.lock");
    if path.exists()
        && File::open(&path)
            .with_context(|| failed("open", &path))?
            .try_lock()
            .is_err()
    {
        bail!("failed to lock the volume: MongoDB still uses it");
    }
    Ok(())
}

fn set_aside(root: &Path, old: &Path) -> Result<()> {
    if !old.join(COMPLETE).exists() {
        fs::create_dir_all(old).with_context(|| failed("create", old))?;
        move_data(root, old)?;
        files::write(old.join(COMPLETE), "")?;
    }
    sync(root)
}

/// Replaces the data at the top by old data, if the volume has that.
fn bring(old: &Path, root: &Path) -> Result<()> {
    if old.join(COMPLETE).exists() {
        clear(root)?;
        sync(root)?;
        files::remove(&old.join(COMPLETE))?;
        sync(root)?;
    }
    move_data(old, root)?;
    files::remove(old)
}

fn clear(root: &Path) -> Result<()> {
    data(root)?
        .iter()
        .try_for_each(|name| files::remove(&root.join(name)))
}

fn move_data(from: &Path, to: &Path) -> Result<()> {
    for name in data(from)? {
        let path = from.join(&name);
        fs::rename(&path, to.join(&name)).with_context(|| failed("move", &path))?;
    }
    sync(to)
}

fn data(directory: &Path) -> Result<Vec<String>> {
    let mut names = files::list(directory)?;
    names.retain(|name| !OTHERS.contains(&name.as_str()));
    Ok(names)
}

/// Makes the changes of one directory durable, and on usual file systems all renames before them.
fn sync(directory: &Path) -> Result<()> {
    File::open(directory)
        .and_then(|it| it.sync_all())
        .with_context(|| failed("write", directory))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a task twice on a volume with these files, and returns the files that it has afterwards.
    fn after(test: &str, paths: &[&str], task: &VolumeTask) -> Vec<String> {
        let root = std::env::temp_dir().join(format!("orlop-volume-{test}-{}", std::process::id()));
        for path in paths.iter().map(|it| root.join(it)) {
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "").unwrap();
        }
        run(&root, task).unwrap();
        run(&root, task).unwrap();
        let mut found = data(&root).unwrap();
        for restore in files::list(&root.join(OLD)).unwrap() {
            let names = data(&root.join(OLD).join(&restore)).unwrap();
            found.push(format!("{restore}: {}", names.join(" ")));
        }
        files::remove(&root).unwrap();
        found
    }

    #[test]
    fn an_interrupted_exchange_with_old_data_is_finished() {
        let task = VolumeTask::SetAside {
            restore: "new".to_owned(),
            bring_back: Some("old".to_owned()),
        };
        let aside = [
            "orlop-old/new/a",
            "orlop-old/new/b",
            "orlop-old/new/orlop-complete",
        ];
        let old = [
            "orlop-old/old/x",
            "orlop-old/old/y",
            "orlop-old/old/orlop-complete",
        ];
        for paths in [
            [&["a", "b"], old.as_slice()].concat(),
            [&["orlop-old/new/a", "b"], old.as_slice()].concat(),
            [aside, old].concat(),
            [&["x", "orlop-old/old/y"], aside.as_slice()].concat(),
        ] {
            assert_eq!(
                after("exchange", &paths, &task),
                ["x", "y", "new: a b"],
                "{paths:?}"
            );
        }
    }

    #[test]
    fn the_data_returns_whole_wherever_the_restore_has_stopped() {
        for paths in [
            ["a", "b"].as_slice(),
            &["orlop-old/uid/a", "b"],
            &[
                "orlop-old/uid/a",
                "orlop-old/uid/b",
                "orlop-old/uid/orlop-complete",
                "a",
                "half",
            ],
        ] {
            assert_eq!(
                after("return", paths, &VolumeTask::Return("uid".to_owned())),
                ["a", "b"],
                "{paths:?}"
            );
        }
    }

    #[test]
    fn only_old_data_that_is_complete_is_found() {
        let find = VolumeTask::Find("uid".to_owned());
        let paths = ["a", "orlop-old/uid/b", "orlop-old/uid/orlop-complete"];
        assert_eq!(after("find", &paths, &find), ["a", "uid: b"]);
        assert!(run(Path::new("/nonexistent"), &find).is_err());
    }

    #[test]
    fn only_the_named_data_is_deleted() {
        let paths = ["a", "orlop-old/one/b", "orlop-old/two/c"];
        assert_eq!(
            after("discard", &paths, &VolumeTask::Discard("one".to_owned())),
            ["a", "two: c"]
        );
        assert_eq!(
            after("clear", &paths, &VolumeTask::Clear),
            ["one: b", "two: c"]
        );
        for name in ["", ".."] {
            assert!(
                run(
                    Path::new("/nonexistent"),
                    &VolumeTask::Discard(name.to_owned())
                )
                .is_err()
            );
        }
    }
}
