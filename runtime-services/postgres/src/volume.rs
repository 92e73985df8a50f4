//! The directories on the volume of a node.
//!
//! | directory | content |
//! |---|---|
//! | `pgdata` | the database |
//! | `pgdata.new` | a database that is being created or restored; it is deleted at the next start |
//! | `pgdata.restored.NAME` | the complete result of a Restore, which is about to replace `pgdata` |
//! | `pgdata.before.NAME` | what that Restore has replaced, until somebody confirms it |
//! | `pgdata.before.set-aside-TIME` | data that the primary may lack; only a person deletes it |
//!
//! A directory changes its meaning only by a rename, so a crash leaves no partial database.

use std::{
    fs::{self, File, Permissions, TryLockError},
    os::unix::fs::PermissionsExt as _,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context as _, Result, bail};
use jiff::Timestamp;
use orlop_agent::files::{Usage, failed, list, remove, write};
use orlop_contract::postgres::{SET_ASIDE, VOLUME_DIR};
use tokio::time::{Instant, sleep};

use crate::programs;

const DATA: &str = "pgdata";
const RESTORED: &str = "pgdata.restored.";
const BEFORE: &str = "pgdata.before.";
/// Where Orlop 0.2.0 has set data aside.
const OTHER: &str = "pgdata.other";
/// File with the identifier of the database and the timeline on which this node was last the primary.
const WRITER: &str = "primary.timeline";

/// The processes of a pod that was deleted by force end within this time.
const LOCK_WAIT: Duration = Duration::from_mins(1);
const LOCK_PAUSE: Duration = Duration::from_millis(100);

/// A volume that only this process uses.
#[derive(Debug)]
pub(crate) struct Volume {
    root: PathBuf,
    _lock: File,
}

impl Volume {
    pub(crate) async fn of_pod() -> Result<Self> {
        Self::open(Path::new(VOLUME_DIR)).await
    }

    /// Locks the volume, and finishes or removes what an interrupted process has left.
    async fn open(root: &Path) -> Result<Self> {
        // The start script of the image locks the same file.
        let path = root.join("pgdata.lock");
        let lock = File::create(&path).with_context(|| failed("open", &path))?;
        let deadline = Instant::now() + LOCK_WAIT;
        loop {
            match lock.try_lock() {
                Ok(()) => break,
                Err(TryLockError::WouldBlock) if Instant::now() < deadline => {
                    sleep(LOCK_PAUSE).await;
                }
                Err(error) => bail!("failed to lock the volume: another server uses it ({error})"),
            }
        }
        let volume = Self {
            root: root.to_owned(),
            _lock: lock,
        };
        remove(&volume.unfinished())?;
        for name in volume.names(RESTORED)? {
            volume.swap(&name)?;
        }
        if root.join(OTHER).exists() {
            volume.rename(
                &root.join(OTHER),
                &volume.old(&format!("{SET_ASIDE}earlier")),
            )?;
        }
        Ok(volume)
    }

    pub(crate) fn data(&self) -> PathBuf {
        self.root.join(DATA)
    }

    pub(crate) fn unfinished(&self) -> PathBuf {
        self.root.join("pgdata.new")
    }

    /// A file beside the directories.
    pub(crate) fn file(&self, name: &str) -> PathBuf {
        self.root.join(name)
    }

    pub(crate) fn has_data(&self) -> bool {
        self.data().join("PG_VERSION").exists()
    }

    /// Records that this node is the primary on a timeline. The data does not show that for long: Patroni
    /// turns a primary into a standby as soon as it loses its lock, also if no other node takes over.
    pub(crate) fn record_writer(&self, system_id: u64, timeline: u32) -> Result<()> {
        write(self.file(WRITER), &format!("{system_id} {timeline}"))
    }

    /// Whether [`Self::record_writer`] has recorded this timeline.
    pub(crate) fn was_writer(&self, system_id: u64, timeline: u32) -> bool {
        // Without a record, the data counts as that of a standby, which never leads by itself.
        let record = fs::read_to_string(self.file(WRITER));
        record.is_ok_and(|text| text == format!("{system_id} {timeline}"))
    }

    /// Makes the complete database in `directory` the result of the Restore `name`.
    pub(crate) fn replace_data(&self, directory: &Path, name: &str) -> Result<()> {
        self.rename(directory, &self.root.join(format!("{RESTORED}{name}")))?;
        self.swap(name)
    }

    fn swap(&self, name: &str) -> Result<()> {
        if self.has_data() {
            self.rename(&self.data(), &self.old(name))?;
        }
        self.rename(&self.root.join(format!("{RESTORED}{name}")), &self.data())
    }

    /// Replaces an empty directory, and fails at any other. So it never deletes a file.
    pub(crate) fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        let renamed = fs::rename(from, to).and_then(|()| File::open(&self.root)?.sync_all());
        renamed.with_context(|| failed("create", to))
    }

    /// The data that the Restore `name` has replaced.
    pub(crate) fn old(&self, name: &str) -> PathBuf {
        self.root.join(format!("{BEFORE}{name}"))
    }

    /// Names of the Restores whose replaced data is here.
    pub(crate) fn old_data(&self) -> Result<Vec<String>> {
        self.names(BEFORE)
    }

    /// Deletes what a confirmed Restore has replaced.
    pub(crate) fn discard(&self, name: &str) -> Result<()> {
        if self.old_data()?.iter().any(|kept| kept == name) {
            // A part of a database must not look like a whole one.
            self.rename(&self.old(name), &self.unfinished())?;
        }
        remove(&self.unfinished())
    }

    /// Deletes the database. The caller knows that the primary has all of it.
    pub(crate) fn remove_data(&self) -> Result<()> {
        self.rename(&self.data(), &self.unfinished())?;
        remove(&self.unfinished())
    }

    /// Moves the database to where a Restore can bring it back from, and returns its name there.
    pub(crate) fn set_aside(&self) -> Result<String> {
        let name = format!("{SET_ASIDE}{}", Timestamp::now().strftime("%Y%m%d-%H%M%S"));
        self.rename(&self.data(), &self.old(&name))?;
        Ok(name)
    }

    /// Whether PostgreSQL says that it accepts connections. It logs each one that it refuses.
    pub(crate) fn is_served(&self) -> bool {
        // The file exists only while a server runs.
        let file = fs::read_to_string(self.data().join("postmaster.pid"));
        file.is_ok_and(|text| text.lines().any(|line| line.trim_end() == "ready"))
    }

    pub(crate) fn usage(&self) -> Result<Usage> {
        Usage::of(&self.root)
    }

    fn names(&self, prefix: &str) -> Result<Vec<String>> {
        let names = list(&self.root)?.into_iter();
        Ok(names
            .filter_map(|name| Some(name.strip_prefix(prefix)?.to_owned()))
            .collect())
    }
}

/// What `pg_controldata` says about the directory of a database. It is empty without complete data.
pub(crate) struct Control(String);

impl Control {
    pub(crate) async fn read(data: &Path) -> Result<Self> {
        let output = programs::output(programs::command("pg_controldata").arg(data)).await?;
        Ok(Self(String::from_utf8_lossy(&output.stdout).into_owned()))
    }

    /// For example `Latest checkpoint location`.
    pub(crate) fn field(&self, name: &str) -> Result<&str> {
        let mut lines = self.0.lines();
        let value = lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
        value
            .map(str::trim)
            .with_context(|| format!("the control file has no '{name}'"))
    }
}

/// Makes a directory of a database fit for a start. The caller has the lock of its volume.
pub(crate) fn prepare(data: &Path) -> Result<()> {
    // Kubernetes gives the volume's group access to the directory. PostgreSQL refuses to start then.
    fs::set_permissions(data, Permissions::from_mode(0o700))
        .with_context(|| failed("protect", data))?;
    // In a new container, another process can have the number in this file.
    remove(&data.join("postmaster.pid"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Opens a volume with these databases, and returns the databases that it has afterwards.
    async fn opened(test: &str, databases: &[(&str, &str)]) -> Vec<String> {
        let root = std::env::temp_dir().join(format!("orlop-{test}-{}", std::process::id()));
        for (directory, content) in databases {
            fs::create_dir_all(root.join(directory)).unwrap();
            fs::write(root.join(directory).join("PG_VERSION"), content).unwrap();
        }
        let volume = Volume::open(&root).await.unwrap();
        volume.discard("confirmed").unwrap();
        volume.discard("../pgdata").unwrap();
        let found = list(&root).unwrap().into_iter().filter_map(|name| {
            let content = fs::read_to_string(root.join(&name).join("PG_VERSION")).ok()?;
            Some(format!("{name}: {content}"))
        });
        let found = found.collect();
        remove(&root).unwrap();
        found
    }

    #[tokio::test]
    async fn a_restore_that_was_interrupted_between_its_renames_is_finished() {
        for old in ["pgdata", "pgdata.before.noon"] {
            let found = opened("swap", &[(old, "old"), ("pgdata.restored.noon", "new")]).await;
            assert_eq!(found, ["pgdata: new", "pgdata.before.noon: old"]);
        }
    }

    #[tokio::test]
    async fn only_unfinished_and_confirmed_data_is_deleted() {
        let databases = [
            ("pgdata", "present"),
            ("pgdata.new", "half"),
            ("pgdata.before.confirmed", "older"),
            ("pgdata.before.open", "old"),
            ("pgdata.other", "foreign"),
        ];
        let found = opened("discard", &databases).await;
        assert_eq!(
            found,
            [
                "pgdata: present",
                "pgdata.before.open: old",
                "pgdata.before.set-aside-earlier: foreign"
            ]
        );
    }
}
