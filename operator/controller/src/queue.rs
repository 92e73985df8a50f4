//! The work queue of a controller.
//!
//! - A key is in the queue at most once, and at most one pass works on it. A key that is added
//!   during its pass gets another pass.
//! - [`waiting`] determines the order. A failed key comes back after its own delay, so it does not
//!   slow down the others.
//! - The queue has at most one entry for each existing object.
//!
//! The scheduler of kube-runtime does not report its depth, delays and retries.

mod waiting;

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use prometheus_client::metrics::{counter::Counter, histogram::Histogram};
use tokio::{
    sync::Notify,
    time::{Instant, sleep_until},
};

pub(crate) use self::waiting::Urgency;
use self::waiting::Waiting;
use crate::{
    key::ObjectKey,
    metrics::{Metrics, QueueLabels},
};

/// Delay before the first retry. Most first failures come from a stale read, which the next event
/// corrects after about this time.
const SHORTEST_RETRY: Duration = Duration::from_millis(50);
/// Longest delay between retries. A cause that is not watched may be corrected at any time, and a
/// permanent failure costs two passes in a minute.
const LONGEST_RETRY: Duration = Duration::from_secs(30);
/// Failures in a row after which the retries are routine. The cause is no stale read then.
const PROMPT_RETRIES: u32 = 5;

#[derive(Debug)]
pub(crate) struct Queue {
    /// Name of the controller.
    pub(crate) name: &'static str,
    state: Mutex<State>,
    changed: Notify,
    metrics: QueueMetrics,
}

#[derive(Debug, Default)]
struct State {
    waiting: Waiting,
    running: HashMap<ObjectKey, Running>,
    timers: BTreeSet<(Instant, ObjectKey)>,
    /// Times in `timers`.
    timer_of: HashMap<ObjectKey, (Instant, Urgency)>,
    failures: HashMap<ObjectKey, u32>,
    closed: bool,
}

#[derive(Debug)]
struct Running {
    since: Instant,
    /// Set if the key was added during the pass.
    added: Option<Urgency>,
}

#[derive(Debug)]
struct QueueMetrics {
    adds: Counter,
    retries: Counter,
    wait: Histogram,
    work: Histogram,
}

/// State of a queue for metrics.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Snapshot {
    /// Number of waiting keys.
    pub(crate) depth: usize,
    /// Total age of all running passes.
    pub(crate) unfinished: Duration,
    /// Age of the oldest running pass.
    pub(crate) longest: Duration,
}

impl Queue {
    pub(crate) fn new(name: &'static str, metrics: &Metrics) -> Self {
        let labels = QueueLabels::new(name);
        Self {
            name,
            state: Mutex::default(),
            changed: Notify::new(),
            metrics: QueueMetrics {
                adds: metrics.queue_adds.get_or_create_owned(&labels),
                retries: metrics.queue_retries.get_or_create_owned(&labels),
                wait: metrics.queue_wait.get_or_create_owned(&labels),
                work: metrics.queue_work.get_or_create_owned(&labels),
            },
        }
    }

    /// Requests a pass now, even if a later one was requested.
    pub(crate) fn add(&self, key: ObjectKey) {
        if self.lock().add(key, Urgency::Prompt, Instant::now()) {
            self.metrics.adds.inc();
        }
        self.changed.notify_one();
    }

    /// Requests a pass at a time. The earliest of several times counts.
    pub(crate) fn add_at(&self, key: ObjectKey, at: Instant, urgency: Urgency) {
        self.lock().set_timer(key, at, urgency);
        self.changed.notify_one();
    }

    /// Makes the passes routine for which these objects wait. A later [`Self::add`] undoes it.
    pub(crate) fn postpone(&self, is_routine: impl Fn(&ObjectKey) -> bool) {
        let waiting = &mut self.lock().waiting;
        for key in waiting.keys().into_iter().filter(is_routine) {
            waiting.set_urgency(&key, Urgency::Routine);
        }
    }

    /// Requests a pass after a delay that doubles with every call since [`Self::reset_retries`].
    pub(crate) fn retry(&self, key: ObjectKey) {
        self.metrics.retries.inc();
        let failures = self.lock().fail(key.clone());
        let urgency = if failures <= PROMPT_RETRIES {
            Urgency::Prompt
        } else {
            Urgency::Routine
        };
        self.add_at(
            key,
            Instant::now() + delay(failures, rand::random()),
            urgency,
        );
    }

    /// Resets the delay of the next retry after a success.
    pub(crate) fn reset_retries(&self, key: &ObjectKey) {
        self.lock().failures.remove(key);
    }

    /// Waits for the next key. Its pass lasts until [`Self::done`]. `None` once the queue is
    /// closed. There may be only one caller at a time.
    pub(crate) async fn next(&self) -> Option<ObjectKey> {
        loop {
            let timer = {
                let now = Instant::now();
                let mut state = self.lock();
                if state.closed {
                    return None;
                }
                for _ in 0..state.add_due(now) {
                    self.metrics.adds.inc();
                }
                if let Some((key, since)) = state.take(now) {
                    self.metrics.wait.observe((now - since).as_secs_f64());
                    return Some(key);
                }
                state.timers.first().map(|(at, _)| *at)
            };
            let changed = self.changed.notified();
            match timer {
                Some(at) => tokio::select! { () = changed => (), () = sleep_until(at) => () },
                None => changed.await,
            }
        }
    }

    /// Ends the pass over the key.
    pub(crate) fn done(&self, key: &ObjectKey) {
        let now = Instant::now();
        let took = self.lock().finish(key, now);
        if let Some(took) = took {
            self.metrics.work.observe(took.as_secs_f64());
        }
        self.changed.notify_one();
    }

    /// Ends the queue: [`Self::next`] returns no further key.
    pub(crate) fn close(&self) {
        self.lock().closed = true;
        self.changed.notify_one();
    }

    pub(crate) fn snapshot(&self) -> Snapshot {
        let now = Instant::now();
        let state = self.lock();
        let ages = || state.running.values().map(|running| now - running.since);
        Snapshot {
            depth: state.waiting.len(),
            unfinished: ages().sum(),
            longest: ages().max().unwrap_or_default(),
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        // A panic cannot leave a partial change, so a poisoned lock is safe.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Returns whether the key is new in the queue.
    fn add(&mut self, key: ObjectKey, urgency: Urgency, now: Instant) -> bool {
        let Some(Running { added, .. }) = self.running.get_mut(&key) else {
            return self.waiting.add(key, urgency, now);
        };
        std::mem::replace(added, Some(urgency).max(*added)).is_none()
    }

    fn set_timer(&mut self, key: ObjectKey, at: Instant, urgency: Urgency) {
        let earlier = self.remove_timer(&key).unwrap_or((at, urgency));
        let (at, urgency) = (at.min(earlier.0), urgency.max(earlier.1));
        self.timers.insert((at, key.clone()));
        self.timer_of.insert(key, (at, urgency));
    }

    fn remove_timer(&mut self, key: &ObjectKey) -> Option<(Instant, Urgency)> {
        let (at, urgency) = self.timer_of.remove(key)?;
        self.timers.remove(&(at, key.clone()));
        Some((at, urgency))
    }

    /// Adds the keys whose time has come. Returns how many of them are new in the queue.
    fn add_due(&mut self, now: Instant) -> usize {
        let mut added = 0;
        while self.timers.first().is_some_and(|(at, _)| *at <= now) {
            if let Some((_, key)) = self.timers.pop_first()
                && let Some((_, urgency)) = self.timer_of.remove(&key)
            {
                added += usize::from(self.add(key, urgency, now));
            }
        }
        added
    }

    /// Starts the pass over the next key and returns the key with the start of its wait. Removes
    /// the timer of the key, since the pass sets a new one.
    fn take(&mut self, now: Instant) -> Option<(ObjectKey, Instant)> {
        let (key, since) = self.waiting.take()?;
        self.remove_timer(&key);
        self.running.insert(
            key.clone(),
            Running {
                since: now,
                added: None,
            },
        );
        Some((key, since))
    }

    fn finish(&mut self, key: &ObjectKey, now: Instant) -> Option<Duration> {
        let running = self.running.remove(key)?;
        if let Some(urgency) = running.added {
            self.add(key.clone(), urgency, now);
        }
        Some(now - running.since)
    }

    fn fail(&mut self, key: ObjectKey) -> u32 {
        let failures = self.failures.entry(key).or_default();
        *failures = failures.saturating_add(1);
        *failures
    }
}

/// Delay before a retry. It doubles with each failure. `random`, from 0 to 1, shortens it by up to
/// a fifth, so that objects that failed together are not retried together.
fn delay(failures: u32, random: f64) -> Duration {
    let doubled = SHORTEST_RETRY.saturating_mul(2_u32.saturating_pow(failures.saturating_sub(1)));
    doubled.min(LONGEST_RETRY).mul_f64(1.0 - random / 5.0)
}

#[cfg(test)]
mod tests;
