//! Pollers read the state of data services in the background, so that no pass waits for a data
//! service.
//!
//! A pass names its sources and gets their last snapshots. Objects with equal sources share one
//! poller, which ends with its last reader. A snapshot can be lost, since the next poll replaces
//! it.

use std::{
    collections::{BTreeSet, HashMap, hash_map::Entry},
    fmt::Debug,
    hash::Hash,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use jiff::Timestamp;
use orlop_plan::{
    Answer, ChecksSource, RabbitMqSource, ReadFailure, Snapshot, Snapshots, Sources, ValkeySource,
    WorkersSource, broker, cache, check::CheckResults, worker,
};
use tokio::{
    sync::Notify,
    task::AbortHandle,
    time::{sleep, timeout},
};

use crate::{checks, informers::Queues, key::Reader, rabbitmq, valkey, workers};

/// A source that is polled.
pub(crate) trait Poll: Clone + Debug + Eq + Hash + Send + Sync + 'static {
    type State: Clone + Debug + PartialEq + Send + Sync + 'static;

    /// Pause between two polls.
    const INTERVAL: Duration;
    const TIMEOUT: Duration;
    /// Whether a reader that changes to another source keeps the snapshot of the old one.
    const KEEPS_SNAPSHOT: bool = false;

    /// `last`: state of the last successful poll.
    fn read(
        &self,
        last: Option<Self::State>,
    ) -> impl Future<Output = Result<Self::State, ReadFailure>> + Send;
}

/// The pollers of all types of sources.
#[derive(Debug)]
pub(crate) struct Pollers {
    rabbitmq: PollersOf<RabbitMqSource>,
    valkey: PollersOf<ValkeySource>,
    workers: PollersOf<WorkersSource>,
    checks: PollersOf<ChecksSource>,
}

impl Pollers {
    pub(crate) fn new(queues: &Arc<Queues>) -> Self {
        Self {
            rabbitmq: PollersOf::new(queues),
            valkey: PollersOf::new(queues),
            workers: PollersOf::new(queues),
            checks: PollersOf::new(queues),
        }
    }

    /// Polls these sources for the reader from now on. Returns their last snapshots.
    pub(crate) fn snapshots(&self, reader: &Reader, sources: Sources) -> Snapshots {
        let Sources {
            rabbitmq,
            valkey,
            workers,
            checks,
        } = sources;
        Snapshots {
            rabbitmq: self.rabbitmq.snapshot(reader, rabbitmq),
            valkey: self.valkey.snapshot(reader, valkey),
            workers: self.workers.snapshot(reader, workers),
            checks: self.checks.snapshot(reader, checks),
        }
    }

    /// The nodes and the credentials that the last pass of a cache has named.
    pub(crate) fn valkey_source(&self, reader: &Reader) -> Option<ValkeySource> {
        self.valkey.0.state().sources.get(reader).cloned()
    }

    /// Removes a reader that is deleted.
    pub(crate) fn forget(&self, reader: &Reader) {
        self.snapshots(reader, Sources::default());
    }

    /// Polls the sources of the reader immediately.
    pub(crate) fn poll_now(&self, reader: &Reader) {
        self.rabbitmq.poll_now(reader);
        self.valkey.poll_now(reader);
        self.workers.poll_now(reader);
        self.checks.poll_now(reader);
    }

    /// Whether a poll of each source of the reader has started after this time and ended.
    pub(crate) fn have_polled_since(&self, reader: &Reader, time: Timestamp) -> bool {
        self.rabbitmq.has_polled_since(reader, time)
            && self.valkey.has_polled_since(reader, time)
            && self.workers.has_polled_since(reader, time)
            && self.checks.has_polled_since(reader, time)
    }
}

impl Poll for RabbitMqSource {
    type State = broker::BrokerReading;

    /// The scaler and the statistics of the broker have the same interval.
    const INTERVAL: Duration = Duration::from_secs(1);
    const TIMEOUT: Duration = Duration::from_secs(3);

    async fn read(&self, last: Option<Self::State>) -> Result<Self::State, ReadFailure> {
        let mut reading = rabbitmq::read(self).await?;
        if let Some(last) = last {
            reading.history = last.history;
        }
        reading.history.push(Timestamp::now(), &reading.queues);
        Ok(reading)
    }
}

impl Poll for ValkeySource {
    type State = cache::CacheReading;

    /// A Valkey cluster needs longer to detect a lost node.
    const INTERVAL: Duration = Duration::from_secs(1);
    const TIMEOUT: Duration = Duration::from_secs(3);

    async fn read(&self, _last: Option<Self::State>) -> Result<Self::State, ReadFailure> {
        Ok(valkey::read(self).await)
    }
}

impl Poll for WorkersSource {
    type State = worker::WorkerReading;

    const INTERVAL: Duration = Duration::from_secs(2);
    const TIMEOUT: Duration = Duration::from_secs(3);
    /// The source changes with the pods, but the duration of jobs stays known.
    const KEEPS_SNAPSHOT: bool = true;

    async fn read(&self, last: Option<Self::State>) -> Result<Self::State, ReadFailure> {
        let turn = Timestamp::now().as_second() / Self::INTERVAL.as_secs().cast_signed();
        let reading = workers::read(self, turn.unsigned_abs()).await;
        Ok(reading.following(last.as_ref(), Timestamp::now(), |pod| self.has(pod)))
    }
}

impl Poll for ChecksSource {
    type State = CheckResults;

    /// A release waits for the first results.
    const INTERVAL: Duration = Duration::from_millis(250);
    /// Longer than the timeout of a single check.
    const TIMEOUT: Duration = Duration::from_secs(5);
    /// Results stay known when the release adds another check.
    const KEEPS_SNAPSHOT: bool = true;

    async fn read(&self, last: Option<Self::State>) -> Result<Self::State, ReadFailure> {
        let last = last.unwrap_or_default();
        let results = checks::run(self, &last).await;
        Ok(results.following(Some(&last)))
    }
}

/// The pollers of one type of source.
#[derive(Debug)]
struct PollersOf<S: Poll>(Arc<Shared<S>>);

#[derive(Debug)]
struct Shared<S: Poll> {
    queues: Arc<Queues>,
    state: Mutex<State<S>>,
}

#[derive(Debug)]
struct State<S: Poll> {
    /// The source of each reader.
    sources: HashMap<Reader, S>,
    pollers: HashMap<S, Poller<S::State>>,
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
    fn new(queues: &Arc<Queues>) -> Self {
        let state = State {
            sources: HashMap::new(),
            pollers: HashMap::new(),
        };
        Self(Arc::new(Shared {
            queues: Arc::clone(queues),
            state: Mutex::new(state),
        }))
    }

    fn snapshot(&self, reader: &Reader, source: Option<S>) -> Option<Snapshot<S::State>> {
        let mut state = self.0.state();
        let mut kept = None;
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
                let poller = self.start(entry.key().clone(), kept);
                entry.insert(poller)
            }
        };
        poller.readers.insert(reader.clone());
        poller.snapshot.clone()
    }

    fn start(&self, source: S, snapshot: Option<Snapshot<S::State>>) -> Poller<S::State> {
        let poll_now = Arc::new(Notify::new());
        let task = tokio::spawn(run(Arc::clone(&self.0), source, Arc::clone(&poll_now)));
        Poller {
            readers: BTreeSet::new(),
            snapshot,
            polled: None,
            poll_now,
            task: task.abort_handle(),
        }
    }

    fn poll_now(&self, reader: &Reader) {
        if let Some(poller) = self.0.state().poller(reader) {
            poller.poll_now.notify_one();
        }
    }

    fn has_polled_since(&self, reader: &Reader, time: Timestamp) -> bool {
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

    fn last(&self, source: &S) -> Option<S::State> {
        let state = self.state();
        let snapshot = state.pollers.get(source)?.snapshot.as_ref()?;
        Some(snapshot.answer.as_ref()?.value.clone())
    }

    /// Stores the result of a poll. A change wakes the readers.
    fn store(&self, source: &S, started: Timestamp, result: Result<S::State, ReadFailure>) {
        let mut state = self.state();
        // The last reader may be gone.
        let Some(poller) = state.pollers.get_mut(source) else {
            return;
        };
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
    }
}

impl<S: Poll> State<S> {
    fn poller(&self, reader: &Reader) -> Option<&Poller<S::State>> {
        self.pollers.get(self.sources.get(reader)?)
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

/// Polls until the task is aborted.
async fn run<S: Poll>(pollers: Arc<Shared<S>>, source: S, poll_now: Arc<Notify>) {
    loop {
        let started = Timestamp::now();
        let poll = source.read(pollers.last(&source));
        let result = timeout(S::TIMEOUT, poll).await.unwrap_or_else(|_| {
            let message = format!("no answer within {} s", S::TIMEOUT.as_secs());
            Err(ReadFailure::Unreachable(message))
        });
        pollers.store(&source, started, result);
        tokio::select! {
            () = sleep(S::INTERVAL) => (),
            () = poll_now.notified() => (),
        }
    }
}

#[cfg(test)]
mod tests;
