//! The record of the last run of a soak or a benchmark.
//!
//! A figure is only worth something together with the code that it was measured on. So each run
//! replaces one file in the tree, also if it fails, and `cargo xtask gen` writes the figures of the
//! manual from these files. The first line of a file is a [`Header`] as JSON. Each further line is
//! one figure, with the fields `party`, `case`, `metric`, `value` and `unit`.
//!
//! The code is identified by hashes of its content. A commit alone would not do: it gets another
//! name in a rebase, a shallow clone lacks it, and it does not show uncommitted changes.

use std::fs::{self, OpenOptions};
use std::io::{BufRead as _, BufReader, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};

use crate::cargo::Profile;
use crate::progress::print_result;
use crate::{command, workspace};

/// Variable with the path of the file to which a benchmark appends its figures.
pub(crate) const ROWS: &str = "ORLOP_BENCH_ROWS";
/// Everything but the manual, as patterns for git. A run changes the records and the pages itself.
const ALL_CODE: [&str; 3] = [".", ":!docs", ":!*.md"];
/// For `git` and `date`, which only read local files.
const LIMIT: Duration = Duration::from_mins(1);

pub(crate) struct Run<'a> {
    pub(crate) root: &'a Path,
    /// Path of the record below `root`.
    pub(crate) file: PathBuf,
    /// What follows `cargo xtask`.
    pub(crate) arguments: String,
    /// `None` if the run uses the images that are installed.
    pub(crate) profile: Option<Profile>,
    /// Its tests and what they are about, as patterns for git. Benchmarks have none.
    pub(crate) own_code: Vec<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Header {
    arguments: String,
    result: Outcome,
    day: String,
    commit: String,
    /// Whether the code differed from the commit.
    #[serde(default)]
    uncommitted: bool,
    profile: String,
    machine: String,
    own_code: Option<String>,
    all_code: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Outcome {
    Passed,
    Failed,
    /// The figures are older than the records. `commit` has published them.
    CarriedOver,
}

impl Run<'_> {
    /// Runs `work`, replaces the record, and returns the result of `work`.
    pub(crate) fn record(&self, work: impl FnOnce(&Rows) -> Result<()>) -> Result<()> {
        // The tree may be edited while the run takes hours.
        let mut header = self.header()?;
        let rows = Rows(self.root.join("target/rows").join(&self.file));
        write(&rows.0, "")?;
        let result = work(&rows);
        if result.is_ok() {
            header.result = Outcome::Passed;
        }
        let text = serde_json::to_string(&header)? + "\n" + &fs::read_to_string(&rows.0)?;
        write(&self.root.join(&self.file), &text)?;
        let file = self.file.display();
        print_result(&format!(
            "recorded in {file}; `cargo xtask gen` updates the manual from the records in docs"
        ));
        result
    }

    /// One line about the recorded run, which says whether it has seen the present code.
    pub(crate) fn status(&self) -> Result<String> {
        let file = self.file.display();
        let text = match fs::read_to_string(self.root.join(&self.file)) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Ok("never recorded".to_owned());
            }
            text => text.with_context(|| format!("failed to read {file}"))?,
        };
        let last: Header = serde_json::from_str(text.lines().next().unwrap_or_default())
            .with_context(|| format!("failed to read the first line of {file}"))?;
        let Header { day, commit, .. } = &last;
        let result = match last.result {
            Outcome::Passed => "passed",
            Outcome::Failed => "FAILED",
            Outcome::CarriedOver => {
                return Ok(format!(
                    "never recorded; figures carried over from {commit}"
                ));
            }
        };
        let code = if last.own_code != self.hash(&self.own_code)? {
            "ITS CODE HAS CHANGED"
        } else if last.all_code != self.hash(&ALL_CODE)? {
            "only other code has changed"
        } else {
            "nothing has changed"
        };
        let changes = if last.uncommitted {
            " with uncommitted changes"
        } else {
            ""
        };
        Ok(format!("{result} on {day} at {commit}{changes}; {code}"))
    }

    /// The header of a run that begins now, and has not passed yet.
    fn header(&self) -> Result<Header> {
        let day = command::output(Command::new("date").args(["-u", "+%F"]), LIMIT)?;
        let commit = self.git("rev-parse --short", &["HEAD"])?;
        let status = "status --porcelain --untracked-files=all --";
        let mut changes = self.git(status, &ALL_CODE)?;
        if !self.own_code.is_empty() {
            changes += &self.git(status, &self.own_code)?;
        }
        Ok(Header {
            arguments: self.arguments.clone(),
            result: Outcome::Failed,
            day: day.trim().to_owned(),
            commit: commit.trim().to_owned(),
            uncommitted: !changes.is_empty(),
            profile: match self.profile {
                Some(Profile::Dev) => "dev".to_owned(),
                Some(Profile::ReleaseOf(program)) => format!("dev, but release for {program}"),
                Some(Profile::Release) => "release".to_owned(),
                None => "as installed".to_owned(),
            },
            machine: machine(),
            own_code: self.hash(&self.own_code)?,
            all_code: self.hash(&ALL_CODE)?,
        })
    }

    /// Hash of the names and contents of the files, committed or not. `None` without patterns.
    ///
    /// # Errors
    /// A pattern matches no file, so the code has moved and its changes would go unseen.
    pub(crate) fn hash(&self, patterns: &[impl AsRef<str>]) -> Result<Option<String>> {
        if patterns.is_empty() {
            return Ok(None);
        }
        let mut digest = Sha256::new();
        for name in workspace::files(self.root, patterns)? {
            let content = fs::read(self.root.join(&name));
            digest.update(&name);
            digest.update(Sha256::digest(
                content.with_context(|| format!("failed to read {name}"))?,
            ));
        }
        Ok(Some(hex::encode(&digest.finalize()[..8])))
    }

    fn git(&self, words: &str, further: &[impl AsRef<str>]) -> Result<String> {
        let mut git = Command::new("git");
        git.args(words.split(' ').chain(further.iter().map(AsRef::as_ref)));
        command::output(git.current_dir(self.root), LIMIT)
    }
}

/// The file that collects the figures during a run.
pub(crate) struct Rows(PathBuf);

impl Rows {
    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    /// Adds each line `figure: NAME VALUE UNIT` that tests have printed. A soak that repeats its
    /// tests for several cases gets a column for each `case`; for other soaks it is empty.
    pub(crate) fn add<'a>(&self, case: &str, lines: impl Iterator<Item = &'a str>) -> Result<()> {
        let party = if case.is_empty() { "value" } else { case };
        let mut file = OpenOptions::new().append(true).open(&self.0)?;
        for (_, figure) in lines.filter_map(|line| line.split_once("figure: ")) {
            let mut words = figure.trim().splitn(3, ' ');
            let [metric, value, unit] = [(); 3].map(|()| words.next().unwrap_or_default());
            let row = json!({"party": party, "case": "figure", "metric": metric, "value": value, "unit": unit});
            writeln!(file, "{row}")?;
        }
        Ok(())
    }

    /// As [`command::run_visibly`], and adds the figures that the program prints.
    pub(crate) fn add_output(&self, program: &mut Command, limit: Duration) -> Result<()> {
        self.add_output_and_show(program, limit, print_result)
    }

    fn add_output_and_show(
        &self,
        program: &mut Command,
        limit: Duration,
        show: fn(&str),
    ) -> Result<()> {
        /// A process that the program has left behind can keep the pipe open.
        const LAST_LINES_WITHIN: Duration = Duration::from_secs(5);
        let (reader, writer) = std::io::pipe()?;
        let (sender, receiver) = mpsc::channel();
        std::thread::spawn(move || {
            let mut lines = BufReader::new(reader).split(b'\n').map_while(Result::ok);
            lines.try_for_each(|line| {
                let line = String::from_utf8_lossy(&line).into_owned();
                show(&line);
                sender.send(line)
            })
        });
        let result = command::run_visibly(program.stdout(writer), limit);
        // This closes the end of the pipe that the command still holds.
        program.stdout(Stdio::null());
        let deadline = Instant::now() + LAST_LINES_WITHIN;
        let left = || deadline.saturating_duration_since(Instant::now());
        let lines: Vec<_> = std::iter::from_fn(|| receiver.recv_timeout(left()).ok()).collect();
        self.add("", lines.iter().map(String::as_str))?;
        result
    }
}

fn write(path: &Path, text: &str) -> Result<()> {
    let created = path.parent().map_or(Ok(()), fs::create_dir_all);
    let written = created.and_then(|()| fs::write(path, text));
    written.with_context(|| format!("failed to write {}", path.display()))
}

/// Number of cores, memory and kernel version. Figures of different machines cannot be compared.
fn machine() -> String {
    let cores = std::thread::available_parallelism().map_or(0, std::num::NonZero::get);
    let memory = fs::read_to_string("/proc/meminfo").unwrap_or_default();
    let kib = memory
        .lines()
        .find_map(|line| line.strip_prefix("MemTotal:"))
        .and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok());
    let gib = kib.unwrap_or_default().div_ceil(1024 * 1024);
    let kernel = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    let kernel: Vec<&str> = kernel.trim().split('.').take(2).collect();
    let kernel = kernel.join(".");
    format!("{cores} cores, {gib} GiB, Linux {kernel}")
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    /// A repository with one commit, which has the code of a soak and other code.
    struct Repository(PathBuf);

    impl Repository {
        fn new(name: &str) -> Self {
            let folder = format!("orlop-record-{name}-{}", std::process::id());
            let repository = Self(std::env::temp_dir().join(folder));
            repository.write(".gitignore", "/target");
            repository.write("own/test.rs", "first");
            repository.write("other/lib.rs", "first");
            repository.soak().git("init", &["."]).unwrap();
            repository.commit();
            repository
        }

        fn write(&self, path: &str, text: &str) {
            write(&self.0.join(path), text).unwrap();
        }

        fn commit(&self) {
            let author = "-c user.name=a -c user.email=a@example.com -c commit.gpgSign=false";
            self.soak().git("add", &["."]).unwrap();
            self.soak().git(author, &["commit", "-ma"]).unwrap();
        }

        fn soak(&self) -> Run<'_> {
            Run {
                root: &self.0,
                file: "docs/soaks/a.jsonl".into(),
                arguments: "soak a".to_owned(),
                profile: Some(Profile::Release),
                own_code: vec!["own".to_owned()],
            }
        }

        #[track_caller]
        fn has_status(&self, start: &str, end: &str) {
            let status = self.soak().status().unwrap();
            assert!(status.starts_with(start), "{status}");
            assert!(status.ends_with(end), "{status}");
        }

        fn record(&self) -> Vec<Value> {
            let text = fs::read_to_string(self.0.join(self.soak().file)).unwrap();
            let parse = |line| serde_json::from_str(line).unwrap();
            text.lines().map(parse).collect()
        }
    }

    impl Drop for Repository {
        fn drop(&mut self) {
            fs::remove_dir_all(&self.0).unwrap();
        }
    }

    #[test]
    fn a_failed_run_replaces_the_record_and_keeps_the_figures_that_it_has_printed() {
        let repository = Repository::new("failed");
        let soak = repository.soak();
        soak.record(|rows| rows.add("old", ["figure: a.ready 3 s"].into_iter()))
            .unwrap();
        assert_eq!(repository.record()[1]["party"], "old");

        let script = "echo 'test a ... figure: a.lost 2 of 9 requests'; echo other; exit 1";
        let mut program = Command::new("sh");
        program.args(["-c", script]);
        // The runner of this test would report a figure that is shown.
        let failed = soak.record(|rows| rows.add_output_and_show(&mut program, LIMIT, |_| ()));

        assert!(failed.is_err());
        let [header, figure] = repository.record().try_into().unwrap();
        let commit = soak.git("rev-parse --short", &["HEAD"]).unwrap();
        assert_eq!(header["commit"], commit.trim());
        assert_eq!(header["profile"], "release");
        let expected = json!({"party": "value", "case": "figure", "metric": "a.lost", "value": "2", "unit": "of 9 requests"});
        assert_eq!(figure, expected);
        repository.has_status("FAILED", &format!("{}; nothing has changed", commit.trim()));
    }

    #[test]
    fn the_status_follows_the_content_of_the_code_and_not_its_commits() {
        let repository = Repository::new("status");
        repository.has_status("never recorded", "recorded");
        repository.write("own/new.rs", "not committed");
        repository.soak().record(|_| Ok(())).unwrap();
        repository.has_status("passed", "with uncommitted changes; nothing has changed");

        repository.write("README.md", "a new figure");
        repository.commit();
        repository.has_status("passed", "nothing has changed");
        repository.write("other/lib.rs", "second");
        repository.has_status("passed", "only other code has changed");
        fs::remove_file(repository.0.join("own/test.rs")).unwrap();
        repository.has_status("passed", "ITS CODE HAS CHANGED");
    }

    #[test]
    fn an_edit_during_the_run_counts_as_a_later_change() {
        let repository = Repository::new("edit");
        let edit = |_: &Rows| write(&repository.0.join("own/test.rs"), "second");
        repository.soak().record(edit).unwrap();
        assert_eq!(repository.record()[0]["uncommitted"], false);
        repository.has_status("passed", "ITS CODE HAS CHANGED");
    }

    #[test]
    fn figures_that_were_carried_over_do_not_count_as_a_run() {
        let repository = Repository::new("carried");
        let header = json!({
            "arguments": "soak a", "result": "carried-over", "day": "2001-02-03",
            "commit": "abc1234", "profile": "dev", "machine": "2 cores",
        });
        repository.write("docs/soaks/a.jsonl", &header.to_string());
        repository.has_status("never recorded", "carried over from abc1234");
    }

    #[test]
    fn a_pattern_without_a_file_is_an_error() {
        let error = Repository::new("moved").soak().hash(&["own", "moved"]);
        assert!(error.unwrap_err().to_string().contains("'moved'"));
    }
}
