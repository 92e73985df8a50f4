//! The files of a volume, and their exchange for those of a backup.
//!
//! An exchange only renames, so it deletes nothing, also not what a program writes meanwhile. Its state is in the
//! directory `.orlop`, and the next agent with the lock finishes one that was interrupted:
//!
//! | directory | content |
//! |---|---|
//! | `partial/RESTORE` | a backup that is being unpacked; it can be deleted |
//! | `coming/RESTORE` | the complete new files; the exchange has begun |
//! | `leaving/RESTORE` | the present files, while they move aside |
//! | `old/RESTORE` | the replaced files, until the Restore is confirmed |
//! | `history` | an empty file for each Restore and each store that the files have had; it is part of each backup |
//!
//! The directories at the top of the volume stay, and only their content moves. A pod that has mounted one of them
//! as its `folder` would otherwise keep the old files.

use std::{
    fs::{self, File, TryLockError},
    io,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, Result};
use orlop_agent::files;
use rustix::fs::{Access, access};

use crate::owners::{self, entries, unless_gone};

const OWN: &str = ".orlop";
/// Only root can read this directory of ext4.
const OF_FILE_SYSTEM: &str = "lost+found";
pub(crate) const PARTIAL: &str = "partial";
const COMING: &str = "coming";
const LEAVING: &str = "leaving";
pub(crate) const OLD: &str = "old";
pub(crate) const HISTORY: &str = "history";
/// In replaced files: the stores to which the volume may write only since the restore. An undo takes them away.
const GAINED: &str = "foreign";
/// Start of the name of a store in the history.
pub(crate) const STORE_EVENT: &str = "store-";
const LOCK: &str = "lock";

#[derive(Clone)]
pub(crate) struct Volume(pub(crate) PathBuf);

impl Volume {
    pub(crate) fn own(&self, name: &str) -> PathBuf {
        self.0.join(OWN).join(name)
    }

    /// What the programs have at the top of the volume.
    pub(crate) fn content(&self) -> Result<Vec<PathBuf>> {
        let mut paths = entries(&self.0).with_context(|| files::failed("list", &self.0))?;
        paths.retain(|path| !path.ends_with(OWN) && !path.ends_with(OF_FILE_SYSTEM));
        Ok(paths)
    }

    /// What no backup contains.
    pub(crate) fn excluded(&self) -> impl Iterator<Item = PathBuf> {
        [PARTIAL, COMING, LEAVING, OLD, LOCK]
            .map(|name| self.own(name))
            .into_iter()
            .chain([self.0.join(OF_FILE_SYSTEM)])
    }

    /// The lock ends with the returned file. `None` while another agent has it.
    pub(crate) fn try_lock(&self) -> Result<Option<File>> {
        for directory in [PARTIAL, COMING, LEAVING, OLD, HISTORY].map(|name| self.own(name)) {
            fs::create_dir_all(&directory).with_context(|| files::failed("create", &directory))?;
        }
        let lock = File::create(self.own(LOCK)).context("failed to open the lock of the volume")?;
        match lock.try_lock() {
            Err(TryLockError::WouldBlock) => return Ok(None),
            locked => locked.context("failed to lock the volume")?,
        }
        Ok(Some(lock))
    }

    pub(crate) fn remember(&self, event: &str) -> Result<()> {
        self.note(HISTORY, event)
    }

    fn note(&self, list: &str, event: &str) -> Result<()> {
        let path = self.own(list).join(event);
        fs::create_dir_all(self.own(list))
            .and_then(|()| File::create(&path))
            .and_then(|file| file.sync_all())
            .with_context(|| files::failed("create", &path))
    }

    pub(crate) fn has_run(&self, restore: &str) -> bool {
        self.own(HISTORY).join(event_of(restore)).exists()
    }

    /// Whether a restore runs or was interrupted.
    pub(crate) fn is_changing(&self) -> Result<bool> {
        Ok(!files::list(&self.own(PARTIAL))?.is_empty()
            || !files::list(&self.own(COMING))?.is_empty())
    }

    /// Why this process cannot move the content. An exchange must not begin then.
    pub(crate) fn refusal(&self) -> Result<Option<String>> {
        let mut refusal = None;
        owners::walk(self.content()?, |path, metadata| {
            let needed = Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK;
            if metadata.is_dir()
                && metadata.uid() != owners::me()
                && access(path, needed) == Err(rustix::io::Errno::ACCESS)
            {
                refusal = Some(owners::refusal("move", path, metadata));
            }
            Ok(refusal.is_none() && path.parent() == Some(&self.0))
        })?;
        Ok(refusal)
    }

    /// Replaces the content by that of `new`, and keeps it under the name of the Restore.
    pub(crate) fn exchange(&self, new: &Path, restore: &str) -> Result<()> {
        self.sync()?;
        fs::rename(new, self.own(COMING).join(restore))
            .with_context(|| files::failed("move", new))?;
        self.finish_exchange()
    }

    pub(crate) fn finish_exchange(&self) -> Result<()> {
        self.move_files().context(
            "the volume is half restored, and the next backup or Restore continues the exchange of its files",
        )
    }

    fn move_files(&self) -> Result<()> {
        for restore in files::list(&self.own(COMING))? {
            let [coming, leaving, old] =
                [COMING, LEAVING, OLD].map(|name| self.own(name).join(&restore));
            let coming = Self(coming);
            if !old.exists() {
                fs::create_dir_all(&leaving)?;
                self.note_stores(&Self(leaving.clone()), &coming)?;
                for path in self.content()? {
                    if is_directory(&path) {
                        fs::create_dir_all(leaving.join(path.strip_prefix(&self.0)?))?;
                    }
                    move_into(&path, &leaving).with_context(|| files::failed("move", &path))?;
                }
                fs::rename(&leaving, &old)?;
            }
            for path in coming.content()? {
                move_into(&path, &self.0).with_context(|| files::failed("move", &path))?;
            }
            for event in files::list(&coming.own(HISTORY))?
                .into_iter()
                .chain([event_of(&restore)])
            {
                self.remember(&event)?;
            }
            for store in files::list(&coming.own(GAINED))? {
                files::remove(&self.own(HISTORY).join(store))?;
            }
            remove(&coming.0)?;
            self.sync()?;
        }
        Ok(())
    }

    /// The empty volume from after a loss must not get the right to the store by a restore and its undo.
    fn note_stores(&self, leaving: &Self, coming: &Self) -> Result<()> {
        let (present, new) = (
            files::list(&self.own(HISTORY))?,
            files::list(&coming.own(HISTORY))?,
        );
        let mut stores = present
            .iter()
            .chain(&new)
            .filter(|event| event.starts_with(STORE_EVENT));
        stores.try_for_each(|store| {
            leaving.note(
                if present.contains(store) {
                    HISTORY
                } else {
                    GAINED
                },
                store,
            )
        })
    }

    fn sync(&self) -> Result<()> {
        rustix::fs::syncfs(File::open(&self.0)?).context("failed to write the files to the disk")
    }
}

fn event_of(restore: &str) -> String {
    format!("restore-{restore}")
}

fn is_directory(path: &Path) -> bool {
    path.symlink_metadata()
        .is_ok_and(|metadata| metadata.is_dir())
}

/// Moves `path` into `directory`, and replaces nothing there. Two directories are merged, which leaves `path`
/// empty. Anything else of that name, which a program has just created, gets the ending `.conflict`.
fn move_into(path: &Path, directory: &Path) -> io::Result<()> {
    let target = directory.join(path.file_name().unwrap_or_default());
    let moved = path.symlink_metadata().and_then(|metadata| {
        owners::make_writable(path, &metadata)?;
        if metadata.is_dir() && is_directory(&target) {
            owners::make_writable(&target, &target.metadata()?)?;
            return entries(path)?
                .iter()
                .try_for_each(|entry| move_into(entry, &target));
        }
        let mut free = target.clone();
        while free.symlink_metadata().is_ok() {
            free.as_mut_os_string().push(".conflict");
        }
        if free != target {
            unless_gone(fs::rename(&target, free))?;
        }
        fs::rename(path, &target)?;
        if target.symlink_metadata()?.mode() == metadata.mode() {
            return Ok(());
        }
        fs::set_permissions(&target, metadata.permissions())
    });
    // A missing target would be an error: the file would stay behind.
    if path.symlink_metadata().is_ok() {
        moved
    } else {
        unless_gone(moved)
    }
}

pub(crate) fn remove(directory: &Path) -> Result<()> {
    owners::walk(vec![directory.to_owned()], |path, metadata| {
        owners::make_writable(path, metadata).map(|()| true)
    })?;
    files::remove(directory)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A volume with these files, each written as `PATH=TEXT`.
    fn volume(name: &str, files: &str) -> Volume {
        let volume = Volume(
            std::env::temp_dir().join(format!("orlop-volume-{}-{name}", std::process::id())),
        );
        volume.try_lock().unwrap();
        for (path, text) in files
            .split_whitespace()
            .map(|file| file.split_once('=').unwrap())
        {
            fs::create_dir_all(volume.0.join(path).parent().unwrap()).unwrap();
            fs::write(volume.0.join(path), text).unwrap();
        }
        volume
    }

    fn files_of(volume: &Volume) -> String {
        let mut all = Vec::new();
        let list =
            |path: &Path, _: &_| {
                all.extend(fs::read_to_string(path).map(|text| {
                    format!("{}={text}", path.strip_prefix(&volume.0).unwrap().display())
                }));
                Ok(true)
            };
        owners::walk(volume.content().unwrap(), list).unwrap();
        all.sort();
        all.join(" ")
    }

    #[test]
    fn an_exchange_has_the_same_end_wherever_it_was_interrupted_and_keeps_mounted_folders() {
        for state in [
            "a=1 dir/b=1 .orlop/coming/r/a=2 .orlop/coming/r/dir/c=2",
            ".orlop/leaving/r/a=1 dir/b=1 .orlop/coming/r/a=2 .orlop/coming/r/dir/c=2",
            ".orlop/old/r/a=1 .orlop/old/r/dir/b=1 .orlop/coming/r/a=2 dir/c=2",
        ] {
            let volume = volume(
                "interrupted",
                &format!("{state} .orlop/coming/r/.orlop/history/restore-earlier="),
            );
            let inode = || volume.0.join("dir").metadata().unwrap().ino();
            let mounted = inode();
            volume.finish_exchange().unwrap();
            assert_eq!(files_of(&volume), "a=2 dir/c=2");
            assert!(
                volume.has_run("r") && volume.has_run("earlier") && !volume.is_changing().unwrap()
            );
            volume.exchange(&volume.own("old/r"), "undo").unwrap();
            assert_eq!(files_of(&volume), "a=1 dir/b=1");
            assert_eq!(files_of(&Volume(volume.own("old/undo"))), "a=2 dir/c=2");
            assert_eq!(inode(), mounted);
            remove(&volume.0).unwrap();
        }
    }

    #[test]
    fn the_right_to_a_store_comes_and_goes_with_the_files() {
        let volume = volume("stores", ".orlop/partial/a/.orlop/history/store-1=");
        for (new, restore, has_store) in [
            ("partial/a", "a", true),
            ("old/a", "b", false),
            ("old/b", "c", true),
        ] {
            volume.exchange(&volume.own(new), restore).unwrap();
            assert_eq!(
                volume.own("history/store-1").exists(),
                has_store,
                "{restore}"
            );
        }
        remove(&volume.0).unwrap();
    }

    #[test]
    fn what_a_program_writes_while_a_backup_is_unpacked_is_among_the_replaced_files() {
        let volume = volume("meanwhile", "dir/a=1 .orlop/partial/r/dir/a=0");
        fs::write(volume.0.join("dir/b"), "2").unwrap();
        volume.exchange(&volume.own("partial/r"), "r").unwrap();
        assert_eq!(files_of(&volume), "dir/a=0");
        assert_eq!(files_of(&Volume(volume.own("old/r"))), "dir/a=1 dir/b=2");
        remove(&volume.0).unwrap();
    }

    #[test]
    fn a_file_that_a_program_creates_during_an_exchange_is_kept() {
        let volume = volume("conflict", ".orlop/old/r/a=1 .orlop/coming/r/a=2 a=3");
        volume.finish_exchange().unwrap();
        assert_eq!(files_of(&volume), "a.conflict=3 a=2");
        remove(&volume.0).unwrap();
    }
}
