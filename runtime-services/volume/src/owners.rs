//! To whom the files belong.
//!
//! Only root can read the private files of all users and give files to them, and most namespaces forbid root. So the
//! agent runs as the user of the files. No manifest needs to name it: the agent finds it here, and the operator
//! starts the agent again as that user.

use std::{
    collections::BTreeSet,
    fs::{self, Metadata, Permissions},
    io,
    os::unix::fs::{MetadataExt as _, PermissionsExt as _},
    path::{Path, PathBuf},
};

use anyhow::{Context as _, Result};
use orlop_agent::files;
use rustix::fs::{Access, access};

pub(crate) const ROOT: u32 = 0;

#[derive(Default)]
pub(crate) struct Owners {
    /// Without root, to which the folders belong that the kubelet has created.
    all: BTreeSet<u32>,
    /// Owners of a file that its group cannot read, or of a directory that its group cannot change.
    private: BTreeSet<u32>,
    /// Why this process cannot read all files.
    pub(crate) refusal: Option<String>,
}

pub(crate) fn me() -> u32 {
    rustix::process::geteuid().as_raw()
}

impl Owners {
    pub(crate) fn of(paths: Vec<PathBuf>) -> Result<Self> {
        let mut owners = Self::default();
        walk(paths, |path, metadata| {
            let (of_group, needed) = if metadata.is_dir() {
                (0o070, Access::READ_OK | Access::EXEC_OK)
            } else {
                (0o040, Access::READ_OK)
            };
            owners
                .all
                .extend(Some(metadata.uid()).filter(|user| *user != ROOT));
            if metadata.mode() & of_group != of_group {
                owners.private.insert(metadata.uid());
            }
            let is_readable = access(path, needed) != Err(rustix::io::Errno::ACCESS);
            if !is_readable {
                owners
                    .refusal
                    .get_or_insert_with(|| refusal("read", path, metadata));
            }
            Ok(is_readable)
        })?;
        Ok(owners)
    }

    /// The user of all files, if they have one.
    pub(crate) fn only(&self) -> Option<u32> {
        self.all.first().copied().filter(|_| self.all.len() == 1)
    }

    /// A user that can read and move all files, if there is one beside root.
    pub(crate) fn user_with_access(&self) -> Option<u32> {
        let private: Vec<_> = self
            .private
            .iter()
            .copied()
            .filter(|user| *user != ROOT)
            .collect();
        match private[..] {
            [user] => Some(user),
            _ => self.only(),
        }
    }
}

pub(crate) fn refusal(verb: &str, path: &Path, metadata: &Metadata) -> String {
    format!(
        "set `backup.runAsUser: 0` or give the files to one user, because user {} cannot {verb} {} of user {}",
        me(),
        path.display(),
        metadata.uid()
    )
}

/// Gives the group the rights of the owner. All programs of a volume are in that group.
pub(crate) fn share_with_group(directory: &Path) -> Result<()> {
    walk(vec![directory.to_owned()], |path, metadata| {
        add_rights(path, metadata, (metadata.mode() & 0o700) >> 3).map(|()| true)
    })
}

/// Not even its owner can empty a read-only directory, or move it to another parent.
pub(crate) fn make_writable(path: &Path, metadata: &Metadata) -> io::Result<()> {
    add_rights(path, metadata, if metadata.is_dir() { 0o700 } else { 0 })
}

fn add_rights(path: &Path, metadata: &Metadata, rights: u32) -> io::Result<()> {
    if metadata.mode() & rights == rights {
        return Ok(());
    }
    fs::set_permissions(path, Permissions::from_mode(metadata.mode() | rights))
}

/// Visits files and directories, but no links. `visit` returns whether it also wants what is in a directory.
pub(crate) fn walk(
    mut paths: Vec<PathBuf>,
    mut visit: impl FnMut(&Path, &Metadata) -> io::Result<bool>,
) -> Result<()> {
    while let Some(path) = paths.pop() {
        let visited = path.symlink_metadata().and_then(|metadata| {
            if (metadata.is_file() || metadata.is_dir())
                && visit(&path, &metadata)?
                && metadata.is_dir()
            {
                paths.extend(entries(&path)?);
            }
            Ok(())
        });
        unless_gone(visited).with_context(|| files::failed("examine", &path))?;
    }
    Ok(())
}

/// A name may be any bytes, so it does not become text.
pub(crate) fn entries(directory: &Path) -> io::Result<Vec<PathBuf>> {
    directory
        .read_dir()?
        .map(|entry| Ok(entry?.path()))
        .collect()
}

/// The programs run, and may delete a file at any time.
pub(crate) fn unless_gone(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        other => other,
    }
}
