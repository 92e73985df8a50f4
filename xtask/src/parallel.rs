//! Several pieces of work at the same time.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Result, anyhow};

thread_local! {
    /// One flag for each call of [`both`] that this thread works for. It is set when one of the two
    /// pieces of work has failed.
    static FAILED: RefCell<Vec<Arc<AtomicBool>>> = const { RefCell::new(Vec::new()) };
}

/// Does both and returns both results.
///
/// # Errors
/// The first failure. The programs that the other piece of work runs are ended then.
pub(crate) fn both<A, B: Send>(
    one: impl FnOnce() -> Result<A>,
    other: impl FnOnce() -> Result<B> + Send,
) -> Result<(A, B)> {
    let failed = Arc::new(AtomicBool::new(false));
    let mut flags = FAILED.with_borrow(Clone::clone);
    flags.push(Arc::clone(&failed));
    let (one, other) = std::thread::scope(|scope| {
        let other = scope.spawn({
            let (flags, failed) = (flags.clone(), Arc::clone(&failed));
            move || {
                FAILED.set(flags);
                watched(other, &failed)
            }
        });
        let before = FAILED.replace(flags);
        let one = watched(one, &failed);
        FAILED.set(before);
        let panicked = |_| Err((anyhow!("a thread has panicked"), true));
        (one, other.join().unwrap_or_else(panicked))
    });
    match (one, other) {
        (Ok(one), Ok(other)) => Ok((one, other)),
        (Err((one, is_first)), Err((other, _))) => Err(if is_first { one } else { other }),
        (Err((error, _)), Ok(_)) | (Ok(_), Err((error, _))) => Err(error),
    }
}

/// As [`both`], with one piece of work for each item.
pub(crate) fn each<T: Sync>(items: &[T], work: &(impl Fn(&T) -> Result<()> + Sync)) -> Result<()> {
    let Some((first, others)) = items.split_first() else {
        return Ok(());
    };
    both(|| work(first), || each(others, work)).map(drop)
}

/// Whether work that runs at the same time as this thread's has failed.
pub(crate) fn has_failed() -> bool {
    FAILED.with_borrow(|flags| flags.iter().any(|flag| flag.load(Ordering::Relaxed)))
}

/// Does work whose programs must not be ended, also if other work fails.
pub(crate) fn uninterrupted<T>(work: impl FnOnce() -> T) -> T {
    let before = FAILED.take();
    let result = work();
    FAILED.set(before);
    result
}

/// Adds to an error whether it was the first one.
fn watched<T>(
    work: impl FnOnce() -> Result<T>,
    failed: &AtomicBool,
) -> Result<T, (anyhow::Error, bool)> {
    work().map_err(|error| (error, !failed.swap(true, Ordering::Relaxed)))
}

#[cfg(test)]
mod tests {
    use std::process::Command;
    use std::time::{Duration, Instant};

    use anyhow::bail;

    use super::*;
    use crate::command;

    #[test]
    fn both_results_are_returned() {
        assert_eq!(both(|| Ok(1), || Ok("two")).unwrap(), (1, "two"));
    }

    #[test]
    fn a_failure_ends_the_programs_of_the_other_work_and_is_reported() {
        let started = Instant::now();
        let limit = Duration::from_mins(1);
        let sleep = || command::run(Command::new("sleep").arg("60"), limit);
        let error = both(
            || both(sleep, || Ok(())),
            || -> Result<()> { bail!("there is no compiler") },
        )
        .unwrap_err();
        assert_eq!(error.to_string(), "there is no compiler");
        assert!(started.elapsed() < limit / 2);
    }
}
