//! Finds a standby that will never follow the primary again, and has Patroni copy the data anew.
//!
//! Patroni waits for an administrator in these cases. A new copy deletes the data of the node, so it is only
//! made while a primary answers, and after the node has made no progress for some time.

use std::{fs, path::Path, time::Duration};

use anyhow::Result;
use orlop_agent::files;
use orlop_contract::{
    backup::Space,
    postgres::{Patroni, Role},
};
use tokio::time::Instant;

use super::{Node, patroni};
use crate::{
    copies,
    volume::Control,
    wal::{Position, Segment},
};

/// Pause between two checks, each of which may start a program and ask the primary.
const CHECK_INTERVAL: Duration = Duration::from_secs(3);
/// Time for which a failed replay counts. The next start must get to the same place within it.
const FAILURE_COUNTS_FOR: Duration = Duration::from_mins(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Trouble {
    /// It runs, but gets no changes. The primary has removed the log that it needs.
    Detached,
    /// Files are missing. An interrupted copy lacks the control file, and an interrupted removal can leave
    /// that file without the rest.
    MissingFiles,
    /// It does not start, and has not replayed the log that makes its copy consistent. `pg_rewind` can leave
    /// such data, if the primary reuses a file of that log meanwhile.
    UnfinishedCopy,
    /// Its copy was complete, but the replay fails at each start, for example because a file is damaged.
    FailingReplay,
}

impl Trouble {
    /// Time without progress after which the data is given up.
    const fn patience(self) -> Duration {
        match self {
            Self::Detached | Self::MissingFiles => Duration::from_secs(30),
            // Before its replay, PostgreSQL writes the whole copy to the disk.
            Self::UnfinishedCopy | Self::FailingReplay => Duration::from_mins(3),
        }
    }
}

/// A trouble, the furthest position in the log during it, and when the node got there.
#[derive(Clone, Copy, Debug)]
struct Stall {
    trouble: Trouble,
    position: Position,
    since: Instant,
    /// Whether the log has a refusal of Patroni. It refuses for as long as a copy takes.
    was_refused: bool,
}

#[derive(Default)]
pub(super) struct Repair {
    checked_at: Option<Instant>,
    stall: Option<Stall>,
}

impl Repair {
    /// `left_behind`: up to where a standby has applied the log, if it gets no changes although a primary answers.
    pub(super) async fn check(
        &mut self,
        node: &Node,
        cluster: &Patroni,
        role: Role,
        left_behind: Option<Position>,
    ) -> Result<()> {
        if matches!(role, Role::Primary | Role::Standby) {
            // A working node needs no check, and the first one comes an interval after it has stopped working.
            (self.stall, self.checked_at) = (None, Some(Instant::now()));
        }
        if self
            .checked_at
            .is_some_and(|at| at.elapsed() < CHECK_INTERVAL)
        {
            return Ok(());
        }
        self.checked_at = Some(Instant::now());
        let found = if role == Role::Detached {
            left_behind.map(|position| (Trouble::Detached, position))
        } else {
            match trouble_of_data(node).await? {
                Some(trouble) if copies::primary_answers(cluster).await => Some(trouble),
                _ => None,
            }
        };
        if self.record(found, Instant::now()) {
            self.copy_again().await;
        }
        Ok(())
    }

    async fn copy_again(&mut self) {
        let Err(error) = patroni::copy_again().await else {
            tracing::warn!("the standby cannot follow the primary, and is copied again");
            self.stall = None;
            return;
        };
        if let Some(stall) = self.stall.as_mut().filter(|stall| !stall.was_refused) {
            stall.was_refused = true;
            let error = format!("{error:#}");
            tracing::info!(error, "Patroni makes no new copy now; asking again");
        }
    }

    /// Returns whether the node has stood still for too long. A server that fails and starts again replays
    /// the same files, so only a further position counts as progress.
    fn record(&mut self, found: Option<(Trouble, Position)>, now: Instant) -> bool {
        self.stall = found.map(|(trouble, position)| match self.stall {
            Some(stall) if stall.trouble == trouble && position <= stall.position => stall,
            _ => Stall {
                trouble,
                position,
                since: now,
                was_refused: false,
            },
        });
        self.stall
            .is_some_and(|stall| now - stall.since > stall.trouble.patience())
    }
}

/// Why a server that accepts no connections may never start. `None` for one with consistent data that
/// does not fail: it refuses connections while it replays its log, which can take long.
async fn trouble_of_data(node: &Node) -> Result<Option<(Trouble, Position)>> {
    let (volume, data) = (&node.volume, node.volume.data());
    if !(data.join("global/pg_control").exists() && volume.has_data()) {
        return Ok(Some((Trouble::MissingFiles, Position::default())));
    }
    // At its first start, PostgreSQL moves the content of the label into the control file.
    let is_unfinished = data.join("backup_label").exists()
        || Control::read(&data).await?.field("Backup start location")? != "0/0";
    let failed_at = *node.replay_failed_at.borrow();
    let has_failed = failed_at.is_some_and(|time| time.elapsed() < FAILURE_COUNTS_FOR);
    let trouble = if is_unfinished {
        Trouble::UnfinishedCopy
    } else if has_failed && volume.usage()?.space() != Space::Full {
        // On a full volume the data is intact, and the status asks for more room.
        Trouble::FailingReplay
    } else {
        return Ok(None);
    };
    Ok(Some((trouble, replay_position()?)))
}

/// The start of the file that PostgreSQL replays or waits for. Until it accepts connections, only the title of
/// its startup process shows that.
fn replay_position() -> Result<Position> {
    let processes = Path::new("/proc");
    // Some entries are no processes, and a process can end at any time.
    let title = |name: &String| fs::read_to_string(processes.join(name).join("cmdline")).ok();
    let names = files::list(processes)?;
    let mut titles = names.iter().filter_map(title);
    let file = titles.find_map(|title| file_in_title(&title));
    Ok(file.map_or_default(Segment::start))
}

fn file_in_title(title: &str) -> Option<Segment> {
    let (_, activity) = title.strip_prefix("postgres: ")?.split_once("startup ")?;
    activity.split([' ', '\0']).find_map(Segment::parse)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_startup_process_names_the_replayed_file() {
        let file = "000000020000000000000031";
        for (title, is_found) in [
            (format!("postgres: db: startup recovering {file}\0\0"), true),
            (format!("postgres: db: startup waiting for {file}  "), true),
            (format!("postgres: db: archiver last was {file}"), false),
            ("postgres: db: startup \0".to_owned(), false),
        ] {
            let expected = Segment::parse(file).filter(|_| is_found);
            assert_eq!(file_in_title(&title), expected, "{title}");
        }
    }

    #[test]
    fn data_is_given_up_only_after_a_whole_time_without_progress_in_one_trouble() {
        let (mut repair, began) = (Repair::default(), Instant::now());
        for (seconds, found, is_due) in [
            (0, Some((Trouble::MissingFiles, 0)), false),
            (31, Some((Trouble::MissingFiles, 0)), true),
            // The copy has arrived, and its replay begins.
            (40, Some((Trouble::UnfinishedCopy, 0)), false),
            (200, Some((Trouble::UnfinishedCopy, 7)), false),
            // The server fails, and replays the same files again.
            (300, Some((Trouble::UnfinishedCopy, 0)), false),
            (381, Some((Trouble::UnfinishedCopy, 7)), true),
            (390, None, false),
            (400, Some((Trouble::UnfinishedCopy, 7)), false),
        ] {
            let found = found.map(|(trouble, position)| (trouble, Position(position)));
            let now = began + Duration::from_secs(seconds);
            assert_eq!(repair.record(found, now), is_due, "after {seconds} s");
        }
    }
}
