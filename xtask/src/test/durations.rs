//! Remembers how long each test took, so that the longest ones start first. Otherwise a long test that
//! starts last would run alone at the end.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use super::pool::{Job, Outcome};
use crate::workspace;

/// Beginnings of the names of long jobs that use one core at most. They start first in the first run on
/// a machine.
const EXPECTED_LONG: [&str; 8] = [
    "operator/schema/",
    "stories::application_jobs::",
    "stories::database_recovery::",
    "stories::broker_cluster::",
    "stories::cache_changes::",
    "stories::cache_replicated::a_cache_without",
    "stories::shop::",
    "stories::workers::",
];

/// Seconds by the name of the job.
pub(super) struct Durations {
    file: Option<PathBuf>,
    seconds: BTreeMap<String, f64>,
}

impl Durations {
    /// Reads the durations of the last run on this machine. Without a readable file there are none.
    pub(super) fn read() -> Self {
        let file = workspace::user_cache().map(|cache| cache.join("test-durations.json"));
        let text = file.as_ref().and_then(|file| fs::read(file).ok());
        Self {
            seconds: serde_json::from_slice(&text.unwrap_or_default()).unwrap_or_default(),
            file,
        }
    }

    /// Sorts the longest jobs first. Jobs without a known duration come before all others.
    pub(super) fn sort(&self, jobs: &mut [Job]) {
        jobs.sort_by_key(|job| !EXPECTED_LONG.iter().any(|it| job.name().starts_with(it)));
        jobs.sort_by(|one, other| {
            let seconds = |job: &Job| self.seconds.get(&job.name()).copied().unwrap_or(f64::MAX);
            seconds(other).total_cmp(&seconds(one))
        });
    }

    /// Writes the durations of a complete run.
    pub(super) fn write(mut self, outcomes: &[Outcome]) -> anyhow::Result<()> {
        let Some(file) = self.file else {
            return Ok(());
        };
        let seconds = outcomes
            .iter()
            .map(|job| (job.name.clone(), job.took.as_secs_f64()));
        self.seconds = seconds.collect();
        if let Some(folder) = file.parent() {
            fs::create_dir_all(folder)?;
        }
        // Another run may read the file at the same time.
        let new = file.with_extension(format!("{}.new", std::process::id()));
        fs::write(&new, serde_json::to_vec_pretty(&self.seconds)?)?;
        Ok(fs::rename(new, file)?)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn unknown_and_long_jobs_come_first() {
        let job = |name: &str| Job {
            program: name.to_owned(),
            test: None,
            executable: "/t".into(),
            arguments: Vec::new(),
            folder: "/".into(),
            variables: Vec::new(),
            limit: Duration::ZERO,
            is_live: false,
        };
        let durations = Durations {
            file: None,
            seconds: BTreeMap::from([("short".to_owned(), 1.0), ("long".to_owned(), 60.0)]),
        };
        let mut jobs = ["short", "new", "long", "stories::shop::a"].map(job);
        durations.sort(&mut jobs);
        assert_eq!(
            jobs.map(|job| job.name()),
            ["stories::shop::a", "new", "long", "short"]
        );
    }
}
