//! Pollers read the state of data services in the background, so that no pass waits for a data
//! service.
//!
//! A pass names its sources and gets their last snapshots. Objects with equal sources share one
//! poller, which ends with its last reader. A snapshot can be lost, since the next poll replaces
//! it.

use std::{
    collections::{BTreeSet, HashMap, hash_map::Entry},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use jiff::Timestamp;
use orlop_plan::{Answer, ReadFailure, Snapshot, Source};
use tokio::{
    sync::Notify,
    task::AbortHandle,
    time::{sleep, timeout},
};

use crate::{informers::Queues, key::Reader};

/// Up to this number of pollers of one type, each keeps its interval. Beyond it, the [calm](Poll::is_calm) ones
/// pause longer in proportion to their number, up to [`CALM_INTERVALS_MAX`].
const POLLERS_AT_FULL_RATE: u32 = 100;
/// The longest pause of a calm poller, in intervals. Plans distrust an answer that is ten seconds old.
const CALM_INTERVALS_MAX: u32 = 5;

/// When a poll that has [lost an answer](Poll::has_gone_silent) is repeated before a plan sees it. An operator
/// that gets no processor time for a second misses its deadlines, and would report a healthy server as silent.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Repeat {
    Never,
    /// Only in the first poll for a reader. After its restart, the operator has the least processor time and no
    /// earlier answer. Later polls report a lost server without a delay.
    OnceAtStart,
    /// In every poll, for a source whose deadlines are short.
    Twice,
}

impl Repeat {
    fn times(self, is_start: bool) -> u8 {
        match self {
            Self::Never => 0,
            Self::OnceAtStart => is_start.into(),
            Self::Twice => 2,
        }
    }
}

/// Returns a copy of the reading of the last successful poll. It is a function because most sources need no copy.
pub(crate) trait Last<Reading>: FnOnce() -> Option<Reading> + Send {}

impl<Reading, F: FnOnce() -> Option<Reading> + Send> Last<Reading> for F {}

/// How a source is polled.
pub(crate) trait Poll: Source {
    /// What one poll leaves to the next one beside its reading, such as a connection.
    type Kept: Default + Send;

    /// Pause between two polls.
    const INTERVAL: Duration;
    const TIMEOUT: Duration;
    /// Whether a reader that changes to another source keeps the snapshot of the old one.
    const KEEPS_SNAPSHOT: bool = false;
    const REPEAT: Repeat = Repeat::Never;

    /// Whether a node is silent in the `new` reading that was not in the `last`. Without a last reading, every
    /// silent node counts. A source that fails as a whole needs no such method.
    fn has_gone_silent(&self, _last: Option<&Self::Reading>, _new: &Self::Reading) -> bool {
        false
    }

    /// Whether the source is healthy by this reading, and survives a fault without the operator. Then only the
    /// status waits for the next poll.
    fn is_calm(_reading: &Self::Reading) -> bool {
        false
    }

    /// The pause after a poll of this source.
    fn interval(&self) -> Duration {
        Self::INTERVAL
    }

    /// Polls the source once.
    fn read(
        &self,
        kept: &mut Self::Kept,
        last: impl Last<Self::Reading>,
    ) -> impl Future<Output = Result<Self::Reading, ReadFailure>> + Send;
}

/// The pollers of one type of source.
#[derive(Debug)]
pub(crate) struct PollersOf<S: Poll>(Arc<Shared<S>>);

#[derive(Debug)]
struct Shared<S: Poll> {
    queues: Arc<Queues>,
    state: Mutex<State<S>>,
}

#[derive(Debug)]
struct State<S: Poll> {
    /// The source of each reader.
    sources: HashMap<Reader, S>,
    pollers: HashMap<S, Poller<S::Reading>>,
}

#[derive(Debug)]
struct Poller<T> {
    readers: BTreeSet<Reader>,
    snapshot: Option<Snapshot<T>>,
    /// Start of the last poll that has ended.
    polled: Option<Timestamp>,
    poll_now: Arc<Notify>,
    task: AbortHandle,
}

impl<T> Drop for Poller<T> {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl<S: Poll> PollersOf<S> {
    pub(crate) fn new(queues: &Arc<Queues>) -> Self {
        let state = State {
            sources: HashMap::new(),
            pollers: HashMap::new(),
        };
        Self(Arc::new(Shared {
            queues: Arc::clone(queues),
            state: Mutex::new(state),
        }))
    }

    pub(crate) fn snapshot(
        &self,
        reader: &Reader,
        source: Option<S>,
    ) -> Option<Snapshot<S::Reading>> {
        let mut state = self.0.state();
        let mut kept = None;
        let is_new_reader = !state.sources.contains_key(reader);
        if state.sources.get(reader) != source.as_ref() {
            let old = state.poller(reader).filter(|_| S::KEEPS_SNAPSHOT);
            kept = old.and_then(|poller| poller.snapshot.clone());
            state.remove(reader);
        }
        let source = source?;
        state.sources.insert(reader.clone(), source.clone());
        let poller = match state.pollers.entry(source) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let poller = self.start(entry.key().clone(), kept, is_new_reader);
                entry.insert(poller)
            }
        };
        poller.readers.insert(reader.clone());
        poller.snapshot.clone()
    }

    /// The snapshot of the source that the last pass of the reader has named.
    pub(crate) fn last(&self, reader: &Reader) -> Option<Snapshot<S::Reading>> {
        self.0.state().poller(reader)?.snapshot.clone()
    }

    /// The source that the last pass of the reader has named.
    pub(crate) fn source(&self, reader: &Reader) -> Option<S> {
        self.0.state().sources.get(reader).cloned()
    }

    fn start(
        &self,
        source: S,
        snapshot: Option<Snapshot<S::Reading>>,
        is_new_reader: bool,
    ) -> Poller<S::Reading> {
        let (shared, poll_now) = (Arc::clone(&self.0), Arc::new(Notify::new()));
        let task = tokio::spawn(run(shared, source, Arc::clone(&poll_now), is_new_reader));
        Poller {
            readers: BTreeSet::new(),
            snapshot,
            polled: None,
            poll_now,
            task: task.abort_handle(),
        }
    }

    pub(crate) fn poll_now(&self, reader: &Reader) {
        if let Some(poller) = self.0.state().poller(reader) {
            poller.poll_now.notify_one();
        }
    }

    pub(crate) fn has_polled_since(&self, reader: &Reader, time: Timestamp) -> bool {
        let state = self.0.state();
        let poller = state.poller(reader);
        poller.is_none_or(|poller| poller.polled.is_some_and(|polled| polled >= time))
    }
}

impl<S: Poll> Shared<S> {
    fn state(&self) -> MutexGuard<'_, State<S>> {
        // A panic cannot leave a partial change, so a poisoned lock is safe.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn last(&self, source: &S) -> Option<S::Reading> {
        self.state().last(source).cloned()
    }

    fn has_gone_silent(&self, source: &S, result: &Result<S::Reading, ReadFailure>) -> bool {
        match result {
            Ok(reading) => source.has_gone_silent(self.state().last(source), reading),
            Err(failure) => matches!(failure, ReadFailure::Unreachable(_)),
        }
    }

    /// Stores the result of a poll, and returns the pause before the next one. A change wakes the readers.
    fn store(
        &self,
        source: &S,
        started: Timestamp,
        result: Result<S::Reading, ReadFailure>,
    ) -> Duration {
        let mut state = self.state();
        let pollers = state.pollers.len();
        // The last reader may be gone.
        let Some(poller) = state.pollers.get_mut(source) else {
            return source.interval();
        };
        let is_calm = result.as_ref().is_ok_and(S::is_calm);
        let before = poller.snapshot.take();
        let snapshot = match result {
            Ok(value) => Snapshot {
                answer: Some(Answer {
                    at: Timestamp::now(),
                    value,
                }),
                failure: None,
            },
            Err(failure) => Snapshot {
                answer: before.as_ref().and_then(|before| before.answer.clone()),
                failure: Some(failure),
            },
        };
        let is_new = before.is_none_or(|before| differs(&before, &snapshot));
        poller.snapshot = Some(snapshot);
        poller.polled = Some(started);
        if is_new {
            for reader in &poller.readers {
                self.queues.add(reader.clone());
            }
        }
        if is_calm && !is_new {
            calm_pause(source.interval(), pollers)
        } else {
            source.interval()
        }
    }
}

impl<S: Poll> State<S> {
    fn poller(&self, reader: &Reader) -> Option<&Poller<S::Reading>> {
        self.pollers.get(self.sources.get(reader)?)
    }

    /// The reading of the last successful poll.
    fn last(&self, source: &S) -> Option<&S::Reading> {
        let snapshot = self.pollers.get(source)?.snapshot.as_ref()?;
        Some(&snapshot.answer.as_ref()?.value)
    }

    fn remove(&mut self, reader: &Reader) {
        let Some(source) = self.sources.remove(reader) else {
            return;
        };
        if let Entry::Occupied(mut entry) = self.pollers.entry(source) {
            entry.get_mut().readers.remove(reader);
            if entry.get().readers.is_empty() {
                entry.remove();
            }
        }
    }
}

/// Whether the snapshots differ in more than the time of the answer.
fn differs<T: PartialEq>(before: &Snapshot<T>, after: &Snapshot<T>) -> bool {
    let (old, new) = (before.answer.as_ref(), after.answer.as_ref());
    before.failure != after.failure || old.map(|it| &it.value) != new.map(|it| &it.value)
}

/// The pause of a calm poller, which grows with the number of `pollers` of its type. With 300 of them, it is
/// three intervals.
fn calm_pause(interval: Duration, pollers: usize) -> Duration {
    let most = POLLERS_AT_FULL_RATE * CALM_INTERVALS_MAX;
    let pollers = u32::try_from(pollers).unwrap_or(most);
    interval * pollers.clamp(POLLERS_AT_FULL_RATE, most) / POLLERS_AT_FULL_RATE
}

/// Polls until the task is aborted. `is_new_reader`: whether this is the first source of its reader.
async fn run<S: Poll>(
    pollers: Arc<Shared<S>>,
    source: S,
    poll_now: Arc<Notify>,
    is_new_reader: bool,
) {
    let mut kept = S::Kept::default();
    let mut repeats = S::REPEAT.times(is_new_reader);
    loop {
        let started = Timestamp::now();
        // Without the box, the task would reserve room for a poll between the polls too.
        let poll = Box::pin(source.read(&mut kept, || pollers.last(&source)));
        let result = timeout(S::TIMEOUT, poll).await.unwrap_or_else(|_| {
            let message = format!("no answer within {} s", S::TIMEOUT.as_secs());
            Err(ReadFailure::Unreachable(message))
        });
        if repeats > 0 && pollers.has_gone_silent(&source, &result) {
            repeats -= 1;
            continue;
        }
        repeats = S::REPEAT.times(false);
        let pause = pollers.store(&source, started, result);
        tokio::select! {
            () = sleep(pause) => (),
            () = poll_now.notified() => (),
        }
    }
}

#[cfg(test)]
mod tests;
