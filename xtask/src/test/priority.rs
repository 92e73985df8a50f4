//! The share of the processors that a test gets.
//!
//! sched(7): the kernel divides processor time among sessions first (autogroups), and the nice value of a
//! process only counts within its session. Each component of the cluster has a session or a cgroup of its
//! own, so a test needs one too if its share is to differ from that of the other tests.

use std::path::Path;
use std::process::Command;

/// Ctrl-C does not reach another session. So this script runs the test, and kills its own process group
/// when it gets the signal for the end of its parent. A shell ignores two signals for a background
/// command, which `env` reverts.
const SUPERVISE: &str = r#"trap 'kill -KILL 0' TERM; env --default-signal=INT,QUIT "$@" & wait $!"#;
/// A kernel without autogroups has no such file.
const LOWER_SESSION: &str = "[ ! -e /proc/self/autogroup ] || echo 19 > /proc/self/autogroup";
const RAISE_SESSION: &str = "[ ! -e /proc/self/autogroup ] || echo -10 > /proc/self/autogroup";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Priority {
    /// The test waits until the machine has capacity, and has one share together with all such tests.
    Shared,
    /// The test starts at once and has a share of its own. For tests with timers on a busy machine.
    Reserved,
    /// The test starts at once and has nine shares. For a load generator, whose own waits for a core
    /// would count as those of the server.
    Highest,
    /// The test starts at once and gets the time that no other process wants.
    Lowest,
}

impl Priority {
    /// The command that runs the program with this priority.
    pub(super) fn command(self, program: &Path) -> Command {
        match self {
            Self::Shared => Command::new(program),
            Self::Reserved => in_own_session(SUPERVISE, &[], program),
            Self::Highest => in_own_session(&format!("{RAISE_SESSION}; {SUPERVISE}"), &[], program),
            // With the policy `idle` the test is interrupted at once. With a nice value its time is
            // listed separately in `/proc/stat`.
            Self::Lowest => in_own_session(
                &format!("{LOWER_SESSION}; {SUPERVISE}"),
                &["nice", "-n", "19", "chrt", "--idle", "0"],
                program,
            ),
        }
    }
}

fn in_own_session(script: &str, wrappers: &[&str], program: &Path) -> Command {
    let mut command = Command::new("setsid");
    command
        .args(["setpriv", "--pdeathsig", "TERM", "sh", "-c", script, "sh"])
        .args(wrappers)
        .arg(program);
    command
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::{BufRead as _, BufReader};
    use std::process::Stdio;
    use std::time::Duration;

    use super::*;
    use crate::command::{output, wait_until};

    const LIMIT: Duration = Duration::from_mins(1);

    /// proc(5): session, nice value and policy are the fields 6, 19 and 41.
    fn scheduling(priority: Priority) -> [String; 3] {
        let mut cat = priority.command(Path::new("cat"));
        let stat = output(cat.arg("/proc/self/stat"), LIMIT).unwrap();
        [6, 19, 41].map(|field| stat.split(' ').nth(field - 1).unwrap().to_owned())
    }

    #[test]
    fn other_priorities_have_their_own_session_and_the_lowest_one_is_idle() {
        let [shared, reserved, lowest] =
            [Priority::Shared, Priority::Reserved, Priority::Lowest].map(scheduling);
        assert_ne!(reserved[0], shared[0]);
        assert_eq!(reserved[1..], shared[1..]);
        assert_ne!(lowest[0], shared[0]);
        // linux/sched.h: SCHED_IDLE is 5.
        assert_eq!(lowest[1..], ["19", "5"]);
    }

    #[test]
    fn the_exit_code_of_a_test_is_kept() {
        let mut shell = Priority::Reserved.command(Path::new("sh"));
        let status = shell.args(["-c", "exit 3"]).status().unwrap();
        assert_eq!(status.code(), Some(3));
    }

    #[test]
    fn the_processes_of_a_test_end_with_the_thread_that_has_started_it() {
        let begin = || {
            let mut shell = Priority::Reserved.command(Path::new("sh"));
            shell.args(["-c", "sleep 600 & echo $!; wait"]);
            let mut child = shell.stdout(Stdio::piped()).spawn().unwrap();
            let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
            (child, lines.next().unwrap().unwrap())
        };
        let (mut child, sleep) = std::thread::spawn(begin).join().unwrap();
        wait_until("the end of the test's child", LIMIT, || {
            let stat = fs::read_to_string(format!("/proc/{sleep}/stat"));
            Ok(stat.map_or(true, |stat| stat.contains(") Z ")))
        })
        .unwrap();
        assert!(!child.wait().unwrap().success());
    }
}
