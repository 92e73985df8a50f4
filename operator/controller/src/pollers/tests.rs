use std::{
    hash::Hash,
    sync::atomic::{AtomicU32, Ordering},
};

use orlop_crds::AppService;
use orlop_plan::Kind;

use super::*;
use crate::{key::ObjectKey, metrics::Metrics};

/// A source that counts its polls. Its state changes with every second poll. Poll number 5 hangs.
#[derive(Clone, Debug)]
struct Counter {
    name: &'static str,
    polls: Arc<AtomicU32>,
}

impl Counter {
    fn new(name: &'static str) -> Self {
        Self {
            name,
            polls: Arc::default(),
        }
    }

    fn polls(&self) -> u32 {
        self.polls.load(Ordering::Relaxed)
    }
}

impl PartialEq for Counter {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for Counter {}

impl Hash for Counter {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        self.name.hash(state);
    }
}

impl Source for Counter {
    type Reading = u32;
}

impl Poll for Counter {
    type Kept = ();

    const INTERVAL: Duration = Duration::from_secs(1);
    const TIMEOUT: Duration = Duration::from_secs(3);

    async fn read(&self, (): &mut (), _last: impl Last<u32>) -> Result<u32, ReadFailure> {
        let polls = self.polls.fetch_add(1, Ordering::Relaxed);
        if polls == 5 {
            std::future::pending::<()>().await;
        }
        Ok(polls / 2)
    }
}

fn reader(name: &str) -> Reader {
    (Kind::AppService, ObjectKey::new("test", name))
}

struct Setup<S: Poll> {
    pollers: PollersOf<S>,
    queues: Arc<Queues>,
}

impl<S: Poll> Setup<S> {
    fn new() -> Self {
        let queues = Arc::new(Queues::new(&Metrics::new()));
        Self {
            pollers: PollersOf::new(&queues),
            queues,
        }
    }

    /// Waits for the next object that is woken.
    async fn woken(&self) -> String {
        let queue = self.queues.of::<AppService>();
        let key = queue.next().await.unwrap();
        queue.done(&key);
        key.name
    }
}

#[tokio::test(start_paused = true)]
async fn readers_of_equal_sources_share_one_poller_and_are_woken_by_changes() {
    let setup = Setup::new();
    let source = Counter::new("shared");
    for name in ["a", "b"] {
        let snapshot = setup.pollers.snapshot(&reader(name), Some(source.clone()));
        assert_eq!(snapshot, None);
    }
    let mut woken = [setup.woken().await, setup.woken().await];
    woken.sort();
    assert_eq!(woken, ["a", "b"]);
    assert_eq!(source.polls(), 1);
    setup.pollers.snapshot(&reader("b"), None);
    assert_eq!(setup.woken().await, "a");
    // The second answer was equal to the first.
    assert_eq!(source.polls(), 3);
}

#[tokio::test(start_paused = true)]
async fn a_failed_poll_keeps_the_last_answer() {
    let setup = Setup::new();
    let source = Counter::new("hanging");
    let read = || setup.pollers.snapshot(&reader("a"), Some(source.clone()));
    read();
    let failed = loop {
        setup.woken().await;
        let snapshot = read().unwrap();
        if snapshot.failure.is_some() {
            break snapshot;
        }
    };
    assert_eq!(failed.answer.unwrap().value, 2);
    setup.woken().await;
    let recovered = read().unwrap();
    assert_eq!(
        (recovered.answer.unwrap().value, recovered.failure),
        (3, None)
    );
}

#[tokio::test(start_paused = true)]
async fn a_poller_ends_with_its_last_reader() {
    let setup = Setup::new();
    let (first, second) = (Counter::new("first"), Counter::new("second"));
    setup.pollers.snapshot(&reader("a"), Some(first.clone()));
    setup.woken().await;
    setup.pollers.snapshot(&reader("a"), Some(second.clone()));
    setup.woken().await;
    let polls = first.polls();
    setup.woken().await;
    assert_eq!(first.polls(), polls);
    setup.pollers.snapshot(&reader("a"), None);
    assert!(setup.pollers.0.state().pollers.is_empty());
}

#[tokio::test(start_paused = true)]
async fn poll_now_starts_a_poll_immediately() {
    let setup = Setup::new();
    let source = Counter::new("polled-now");
    setup.pollers.snapshot(&reader("a"), Some(source.clone()));
    setup.woken().await;
    let time = Timestamp::now();
    assert!(!setup.pollers.has_polled_since(&reader("a"), time));
    let start = tokio::time::Instant::now();
    setup.pollers.poll_now(&reader("a"));
    while !setup.pollers.has_polled_since(&reader("a"), time) {
        tokio::task::yield_now().await;
    }
    assert_eq!(start.elapsed(), Duration::ZERO);
}

/// A source whose first `hanging_polls` get no answer. All later ones answer with `is_calm`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Steady {
    counter: Counter,
    number: usize,
    hanging_polls: u32,
    is_calm: bool,
}

impl Steady {
    fn new(number: usize, hanging_polls: u32, is_calm: bool) -> Self {
        Self {
            counter: Counter::new("steady"),
            number,
            hanging_polls,
            is_calm,
        }
    }
}

impl Source for Steady {
    type Reading = bool;
}

impl Poll for Steady {
    type Kept = ();

    const INTERVAL: Duration = Duration::from_secs(1);
    const TIMEOUT: Duration = Duration::from_secs(3);
    const REPEAT: Repeat = Repeat::OnceAtStart;

    fn is_calm(reading: &bool) -> bool {
        *reading
    }

    async fn read(&self, (): &mut (), _last: impl Last<bool>) -> Result<bool, ReadFailure> {
        if self.counter.polls.fetch_add(1, Ordering::Relaxed) < self.hanging_polls {
            std::future::pending::<()>().await;
        }
        Ok(self.is_calm)
    }
}

#[tokio::test(start_paused = true)]
async fn only_the_first_source_of_a_reader_may_miss_one_deadline() {
    let setup = Setup::new();
    let first_poll_fails = async |name, source| {
        setup.pollers.snapshot(&reader(name), Some(source));
        assert_eq!(setup.woken().await, name);
        setup.pollers.last(&reader(name)).unwrap().failure.is_some()
    };
    assert!(!first_poll_fails("late", Steady::new(0, 1, false)).await);
    assert!(first_poll_fails("silent", Steady::new(1, u32::MAX, false)).await);
    // New pods make a new source, and a failover must not wait for a second poll.
    assert!(first_poll_fails("late", Steady::new(2, 1, false)).await);
}

/// A source whose node answers in its polls as the script says, and is silent afterwards.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Scripted(Counter, &'static [bool]);

impl Source for Scripted {
    type Reading = bool;
}

impl Poll for Scripted {
    type Kept = ();

    const INTERVAL: Duration = Duration::from_secs(1);
    const TIMEOUT: Duration = Duration::from_secs(3);
    const REPEAT: Repeat = Repeat::Twice;

    fn has_gone_silent(&self, last: Option<&bool>, new: &bool) -> bool {
        !new && last != Some(&false)
    }

    fn read(
        &self,
        (): &mut (),
        _last: impl Last<bool>,
    ) -> impl Future<Output = Result<bool, ReadFailure>> {
        let polls = self.0.polls.fetch_add(1, Ordering::Relaxed);
        let answers = self.1.get(usize::try_from(polls).unwrap()) == Some(&true);
        std::future::ready(Ok(answers))
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_is_reported_as_silent_after_three_polls_in_a_row() {
    let (setup, counter) = (Setup::new(), Counter::new("scripted"));
    let script = &[false, true, false, false, true];
    let source = Scripted(counter.clone(), script);
    setup.pollers.snapshot(&reader("cache"), Some(source));
    for (polls, answers) in [(2, true), (8, false)] {
        setup.woken().await;
        let answer = setup.pollers.last(&reader("cache")).unwrap().answer;
        assert_eq!((counter.polls(), answer.unwrap().value), (polls, answers));
    }
    sleep(Duration::from_millis(1_500)).await;
    assert_eq!(counter.polls(), 9);
}

#[tokio::test(start_paused = true)]
async fn many_calm_sources_are_polled_less_often_and_the_others_are_not() {
    for (sources, pause_secs) in [(100, 1), (300, 3), (1_000, 5)] {
        let setup = Setup::new();
        let all = (0..sources).map(|number| Steady::new(number, 0, number > 0));
        let all: Vec<_> = all.collect();
        for source in &all {
            let reader = reader(&source.number.to_string());
            setup.pollers.snapshot(&reader, Some(source.clone()));
        }
        sleep(Duration::from_millis(31_500)).await;
        assert_eq!(all[0].counter.polls(), 32);
        // The first reading is news, so the second poll follows after one interval.
        assert_eq!(all[1].counter.polls(), 2 + 30 / pause_secs);
    }
}
