//! Ends a process together with all processes that it has started.

use std::collections::BTreeMap;
use std::fs;
use std::os::fd::OwnedFd;
use std::process::Child;

use rustix::process::{Pid, Signal};

use crate::linux::{PidfdFlags, pidfd_open, pidfd_send_signal};

/// Kills a child of this process with its descendants, and waits for its end. Descendants are only found
/// on Linux.
///
/// # Errors
/// The child cannot be killed.
pub(crate) fn kill(child: &mut Child) -> std::io::Result<()> {
    // Descendants must be found before their parents end, because the kernel then gives them another
    // parent. Descriptors keep naming the same processes, also if ids are used again.
    let descendants = descendants(child.id());
    child.kill()?;
    for process in descendants {
        // It may have ended already.
        pidfd_send_signal(process, Signal::KILL).ok();
    }
    child.wait()?;
    Ok(())
}

fn descendants(root: u32) -> Vec<OwnedFd> {
    let parents = parents();
    let mut found = Vec::new();
    let mut unvisited = vec![root];
    while let Some(parent) = unvisited.pop() {
        for (pid, _) in parents
            .iter()
            .filter(|(_, its_parent)| **its_parent == parent)
        {
            let process = i32::try_from(*pid).ok().and_then(Pid::from_raw);
            let process = process.and_then(|pid| pidfd_open(pid, PidfdFlags::empty()).ok());
            // Another process may have got the id before it was opened.
            if let Some(process) = process
                && parent_of(*pid) == Some(parent)
            {
                found.push(process);
                unvisited.push(*pid);
            }
        }
    }
    found
}

/// The parent of each process.
fn parents() -> BTreeMap<u32, u32> {
    let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
    processes
        .filter_map(|entry| {
            let pid = entry.file_name().to_str()?.parse().ok()?;
            Some((pid, parent_of(pid)?))
        })
        .collect()
}

/// proc(5): the name, in parentheses, may contain anything. The state follows, then the parent.
fn parent_of(pid: u32) -> Option<u32> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let (_, fields) = stat.rsplit_once(')')?;
    fields.split_whitespace().nth(1)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use std::process::{Command, Stdio};
    use std::time::Duration;

    use super::*;
    use crate::command::wait_until;

    #[test]
    fn a_process_ends_with_its_descendants() {
        let mut shell = Command::new("sh")
            .args(["-c", "sh -c 'sleep 60; true' & sleep 60; true"])
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        let limit = Duration::from_secs(20);
        wait_until("the start of all processes", limit, || {
            Ok(descendants(shell.id()).len() == 3)
        })
        .unwrap();
        let descendants: Vec<_> = parents()
            .into_keys()
            .filter(|pid| is_below(*pid, shell.id()))
            .collect();
        assert_eq!(descendants.len(), 3);

        kill(&mut shell).unwrap();

        wait_until("the end of all processes", limit, || {
            // The exit code of a process that has ended may not have been read yet.
            Ok(descendants.iter().all(|pid| has_ended(*pid)))
        })
        .unwrap();
    }

    fn is_below(pid: u32, root: u32) -> bool {
        let mut parent = parent_of(pid);
        while let Some(pid) = parent.filter(|pid| *pid != 0) {
            if pid == root {
                return true;
            }
            parent = parent_of(pid);
        }
        false
    }

    fn has_ended(pid: u32) -> bool {
        fs::read_to_string(format!("/proc/{pid}/stat")).map_or(true, |stat| stat.contains(") Z "))
    }
}
