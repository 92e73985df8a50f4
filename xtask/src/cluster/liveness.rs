//! Finds components that end while the cluster starts, for example because their port is in use.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use anyhow::{Context as _, Result};

use super::layout::Layout;
use super::{evidence, record};
use crate::parallel::both;

/// Each check reads a few files for each component.
const INTERVAL: Duration = Duration::from_millis(500);

/// Removes the records of components that have ended before this start.
pub(super) fn forget_ended(layout: &Layout) -> Result<()> {
    let remove = |name: &String| record::remove(&layout.run(), name);
    ended(layout)?.iter().try_for_each(remove)
}

/// Runs `wait`, and interrupts it if a component ends.
///
/// # Errors
/// The wait fails, or a component has ended. The error then contains the end of its log.
pub(super) fn while_all_run(
    layout: &Layout,
    wait: impl FnOnce(&Layout) -> Result<()> + Send,
) -> Result<()> {
    let (finished, is_waiting) = mpsc::channel::<()>();
    let wait = || {
        let result = wait(layout);
        drop(finished);
        result.with_context(|| format!("a component is not ready; see {}", layout.logs().display()))
    };
    let watch = move || loop {
        let is_last = is_waiting.recv_timeout(INTERVAL) != Err(RecvTimeoutError::Timeout);
        let ended = ended(layout)?;
        if !ended.is_empty() {
            return Err(evidence::of_ended(layout, &ended));
        }
        if is_last {
            return Ok(());
        }
    };
    both(wait, watch).map(drop)
}

fn ended(layout: &Layout) -> Result<Vec<String>> {
    let records = record::all(&layout.run())?.into_iter();
    let ended = records.filter(|record| !record.is_alive());
    Ok(ended.map(|record| record.name).collect())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::cluster::record::Record;
    use crate::command::wait_until;

    #[test]
    fn a_component_that_has_ended_interrupts_the_wait_with_its_log() {
        let id = std::process::id();
        let state = std::env::temp_dir().join(format!("orlop-liveness-{id}"));
        let layout = Layout::at(&state);
        fs::create_dir_all(layout.run()).unwrap();
        fs::create_dir_all(layout.logs()).unwrap();
        fs::write(layout.logs().join("etcd.log"), "address already in use").unwrap();
        let running = |name| Record::of(id.try_into().unwrap(), name, "").unwrap();
        for record in [running("scheduler"), running("etcd").of_another_process()] {
            record.write(&layout.run()).unwrap();
        }

        let never = |_: &Layout| wait_until("the start", Duration::from_mins(1), || Ok(false));
        let error = while_all_run(&layout, never).unwrap_err().to_string();
        assert!(error.starts_with("etcd ended"), "{error}");
        assert!(error.ends_with("address already in use"), "{error}");

        forget_ended(&layout).unwrap();
        while_all_run(&layout, |_| Ok(())).unwrap();
        assert_eq!(record::all(&layout.run()).unwrap().len(), 1);
        fs::remove_dir_all(state).unwrap();
    }
}
