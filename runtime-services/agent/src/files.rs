//! Files and directories, with errors that name their path.

use std::{
    fs,
    io::{self, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::Path,
};

use anyhow::{Context as _, Result, ensure};
use orlop_contract::backup::Space;

/// One key of a mounted Secret. Line ends around it are removed, because `echo` and editors add them.
pub fn secret(directory: &str, key: &str) -> Result<String> {
    let text = read(Path::new(directory).join(key))?;
    let text = text.trim_start_matches('\u{feff}').trim();
    ensure!(
        !text.is_empty() && !text.contains(char::is_control),
        "the key {key} of the Secret must be one line of text"
    );
    Ok(text.to_owned())
}

pub fn read(path: impl AsRef<Path>) -> Result<String> {
    let path = path.as_ref();
    fs::read_to_string(path).with_context(|| format!("failed to read {}", path.display()))
}

/// Writes a file that only this user can read.
pub fn write(path: impl AsRef<Path>, text: &str) -> Result<()> {
    let path = path.as_ref();
    let mut options = fs::OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    let file = options.open(path);
    let written = file.and_then(|mut file| file.write_all(text.as_bytes()));
    written.with_context(|| format!("failed to write {}", path.display()))
}

/// Removes a file or a directory if it exists.
pub fn remove(path: &Path) -> Result<()> {
    let removed = if path.is_dir() {
        fs::remove_dir_all(path)
    } else {
        fs::remove_file(path)
    };
    match removed {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(error).with_context(|| failed("remove", path))
        }
        _ => Ok(()),
    }
}

/// Sorted names in a directory. One that does not exist is empty.
pub fn list(directory: &Path) -> Result<Vec<String>> {
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.with_context(|| failed("list", directory))?,
    };
    let names = entries.map(|entry| Ok(entry?.file_name().display().to_string()));
    let names: io::Result<Vec<_>> = names.collect();
    let mut names = names.with_context(|| failed("list", directory))?;
    names.sort();
    Ok(names)
}

/// Size of all files below a directory.
pub fn size(directory: &Path) -> io::Result<u64> {
    let of_entry = |entry: io::Result<fs::DirEntry>| {
        let entry = entry?;
        let metadata = entry.metadata()?;
        if metadata.is_dir() {
            size(&entry.path())
        } else {
            Ok(metadata.len())
        }
    };
    fs::read_dir(directory)?.map(of_entry).sum()
}

/// The context of an error: `failed to open /data`.
pub fn failed(verb: &str, path: &Path) -> String {
    format!("failed to {verb} {}", path.display())
}

/// Bytes of a file system.
#[derive(Clone, Copy, Debug)]
pub struct Usage {
    pub size: u64,
    pub free: u64,
}

impl Usage {
    pub fn of(path: impl AsRef<Path>) -> Result<Self> {
        let path = path.as_ref();
        let found = rustix::fs::statvfs(path).with_context(|| failed("measure", path))?;
        Ok(Self {
            size: found.f_blocks.saturating_mul(found.f_frsize),
            free: found.f_bavail.saturating_mul(found.f_frsize),
        })
    }

    pub const fn space(self) -> Space {
        Space::of(self.size, self.free)
    }
}
