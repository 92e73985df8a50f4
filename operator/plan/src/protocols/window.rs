//! Recent statistics of a queue: a sliding window of samples.
//!
//! The window is in the operator's memory only. After a restart, the number of workers does not
//! decrease until the window is long enough again.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use jiff::{SignedDuration, Timestamp};

use super::rabbitmq::reading::QueueStatistics;

/// Age at which statistics are outdated. Several polls have failed then, which are one to two
/// seconds apart.
pub const STALE_AFTER: SignedDuration = SignedDuration::from_secs(10);
/// Longest interval between two successful polls.
const POLL_INTERVAL_MAX: SignedDuration = SignedDuration::from_secs(3);
/// Length of the window: `STABLE_FOR` of the scaler, and the interval before it over which its first
/// sample measures arrivals.
const WINDOW_LENGTH: SignedDuration = SignedDuration::from_secs(90);
/// Enough for two polls each second. More frequent polls make the window shorter.
const SAMPLES_MAX: usize = 180;
/// Far above the number of queues that a BrokerTier may declare.
const QUEUES_MAX: usize = 1024;
/// Time in which the counters must explain why messages disappeared. RabbitMQ refreshes depths and
/// counters at different times. Later, the messages count as removed, for example by a purge.
const EXPLAINED_WITHIN: SignedDuration = SignedDuration::from_secs(30);
/// Smaller differences between depth and counters are caused by their different refresh times.
const UNEXPLAINED_MIN: u64 = 10;

/// State of a queue at one time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sample {
    pub at: Timestamp,
    pub ready: u64,
    pub unacknowledged: u64,
    /// Estimated number of messages that arrived since the start of the window.
    arrived: u64,
}

impl Sample {
    /// Number of messages in the queue, including those that workers have taken.
    #[must_use]
    pub fn depth(&self) -> u64 {
        self.ready.saturating_add(self.unacknowledged)
    }
}

/// Recent samples of one queue, the oldest first.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Window {
    samples: VecDeque<Sample>,
    /// Acknowledged, expired and dead-lettered messages from the start of the broker until the newest
    /// sample. `None` if the broker has counted none or does not report it.
    left: Option<u64>,
    /// Start of the samples without a gap, a reset or a contradiction.
    unbroken_since: Option<Timestamp>,
    /// Number of messages that disappeared for an unknown reason, and since when.
    unexplained: Option<(Timestamp, u64)>,
    /// Whether a required number is missing in the newest statistics.
    incomplete: bool,
    /// Whether the broker has ever reported the number of acknowledged messages.
    has_counted: bool,
}

/// The newest sample, if it is usable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NewestSample<'a> {
    /// There are no statistics yet.
    NotRead,
    /// The broker does not report the number of messages.
    Missing,
    /// The last statistics are too old.
    Stale,
    Current(&'a Sample),
}

impl Window {
    /// Adds statistics. Statistics that are older than the newest sample are ignored.
    pub fn push(&mut self, at: Timestamp, statistics: &QueueStatistics) {
        if let Some(last) = self.samples.back() {
            if at + STALE_AFTER < last.at {
                // The clock was set back, so old samples cannot be compared with new ones.
                *self = Self::default();
            } else if at <= last.at {
                return;
            }
        }
        self.incomplete = false;
        let (Some(ready), Some(unacknowledged)) = (statistics.ready, statistics.unacknowledged)
        else {
            self.incomplete = true;
            return;
        };
        let mut sample = Sample {
            at,
            ready,
            unacknowledged,
            arrived: 0,
        };
        let left = left(statistics);
        if let Some(last) = self.samples.back().copied() {
            sample.arrived = last.arrived + self.arrived_between(&last, &sample, left);
        } else {
            self.unbroken_since = Some(at);
            self.has_counted = left.is_some();
        }
        self.left = left;
        // Each poll adds to a clone, which has no spare room. A plain push would double its size.
        self.samples.reserve_exact(1);
        self.samples.push_back(sample);
        let oldest = at.checked_sub(WINDOW_LENGTH).unwrap_or(Timestamp::MIN);
        while self.samples.len() > SAMPLES_MAX
            || self.samples.front().is_some_and(|first| first.at < oldest)
        {
            self.samples.pop_front();
        }
    }

    #[must_use]
    pub fn newest(&self, now: Timestamp) -> NewestSample<'_> {
        match self.samples.back() {
            _ if self.incomplete => NewestSample::Missing,
            None => NewestSample::NotRead,
            Some(last) if now.duration_since(last.at) > STALE_AFTER => NewestSample::Stale,
            Some(last) => NewestSample::Current(last),
        }
    }

    /// Samples that are newer than `moment`, the oldest first.
    pub fn since(&self, moment: Timestamp) -> impl DoubleEndedIterator<Item = &Sample> {
        let known = self.samples.partition_point(|sample| sample.at <= moment);
        self.samples.range(known..)
    }

    /// Arrival rate over the interval before a sample, in tenths of a message each second. Time
    /// before the start of the window counts as time without arrivals.
    #[must_use]
    pub fn arrivals(&self, until: &Sample, during: SignedDuration) -> u64 {
        let from = until.at.checked_sub(during).unwrap_or(Timestamp::MIN);
        let later = self.samples.partition_point(|sample| sample.at <= from);
        let before = later
            .checked_sub(1)
            .and_then(|index| self.samples.get(index))
            .filter(|before| from.duration_since(before.at) <= POLL_INTERVAL_MAX);
        let Some(base) = before.or_else(|| self.samples.get(later)) else {
            return 0;
        };
        let span = until.at.duration_since(base.at).max(during);
        let millis = u64::try_from(span.as_millis()).unwrap_or(0).max(1);
        until
            .arrived
            .saturating_sub(base.arrived)
            .saturating_mul(10_000)
            / millis
    }

    /// Highest number of unacknowledged messages in the interval before a sample.
    #[must_use]
    pub fn most_unacknowledged(&self, until: &Sample, during: SignedDuration) -> u64 {
        let from = until.at.checked_sub(during).unwrap_or(Timestamp::MIN);
        let most = self.since(from).map(|sample| sample.unacknowledged).max();
        most.unwrap_or(until.unacknowledged)
    }

    /// Whether the samples of an interval have no gap, no reset and no contradiction.
    #[must_use]
    pub fn is_unbroken_for(&self, during: SignedDuration) -> bool {
        let newest = self.samples.back().map(|sample| sample.at);
        newest
            .zip(self.unbroken_since)
            .is_some_and(|(newest, since)| newest.duration_since(since) >= during)
    }

    /// Whether the newest statistics lack messages that no worker acknowledged.
    #[must_use]
    pub fn contradicts_itself(&self) -> bool {
        let newest = self.samples.back().map(|sample| sample.at);
        newest.is_some() && newest == self.unbroken_since && self.unexplained.is_some()
    }

    /// Number of messages that arrived between two samples: `change of (ready + unacknowledged) +
    /// acknowledged`. Messages that disappeared without a reason are subtracted from the next
    /// arrivals, because RabbitMQ may report a wrong depth for a moment.
    fn arrived_between(&mut self, last: &Sample, sample: &Sample, left: Option<u64>) -> u64 {
        if sample.at.duration_since(last.at) > STALE_AFTER {
            self.unbroken_since = Some(sample.at);
            self.unexplained = None;
            return 0;
        }
        let settled = match (self.left, left) {
            (Some(before), Some(now)) if before <= now => now - before,
            (None, None) => 0,
            // RabbitMQ reports a total once it is above zero, and starts again with its process.
            (None, Some(now)) if !self.has_counted => now,
            (_, now) => {
                self.unbroken_since = Some(sample.at);
                now.filter(|_| self.left.is_some()).unwrap_or(0)
            }
        };
        self.has_counted |= left.is_some();
        if let Some((since, _)) = self.unexplained
            && sample.at.duration_since(since) > EXPLAINED_WITHIN
        {
            self.unexplained = None;
        }
        let known = sample.depth().saturating_add(settled);
        if known >= last.depth() {
            self.subtract_unexplained(known - last.depth())
        } else {
            self.note_unexplained(last, sample.at, last.depth() - known);
            0
        }
    }

    fn subtract_unexplained(&mut self, arrived_between: u64) -> u64 {
        let Some((since, unexplained)) = self.unexplained else {
            return arrived_between;
        };
        let rest = unexplained.saturating_sub(arrived_between);
        self.unexplained = (rest > 0).then_some((since, rest));
        arrived_between.saturating_sub(unexplained)
    }

    fn note_unexplained(&mut self, last: &Sample, at: Timestamp, gone: u64) {
        let (since, before) = self.unexplained.unwrap_or((at, 0));
        let unexplained = before.saturating_add(gone);
        self.unexplained = Some((since, unexplained));
        if unexplained > UNEXPLAINED_MIN.max(last.depth() / 10) {
            self.unbroken_since = Some(at);
        }
    }
}

/// Number of messages that left the queue. Expired messages are among the dead letters if the queue
/// has a dead-letter queue.
fn left(statistics: &QueueStatistics) -> Option<u64> {
    let expired = statistics.expired_total.unwrap_or(0);
    let lost = statistics.dead_lettered_total.unwrap_or(0).max(expired);
    Some(statistics.acknowledged_total?.saturating_add(lost))
}

/// The windows of all queues of a broker. The poller keeps them, and a clone is cheap. Two
/// histories are always equal, because a longer history alone must not start a reconcile pass.
#[derive(Clone, Debug, Default)]
pub struct History {
    by_queue: Arc<BTreeMap<String, Window>>,
}

impl PartialEq for History {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for History {}

impl History {
    /// Adds the statistics of all queues. The window of a deleted queue is removed.
    pub fn push(&mut self, at: Timestamp, queues: &BTreeMap<&str, QueueStatistics>) {
        let by_queue = Arc::make_mut(&mut self.by_queue);
        by_queue.retain(|name, _| queues.contains_key(name.as_str()));
        for (name, statistics) in queues.iter().take(QUEUES_MAX) {
            if let Some(window) = by_queue.get_mut(*name) {
                window.push(at, statistics);
            } else {
                let mut window = Window::default();
                window.push(at, statistics);
                by_queue.insert((*name).to_owned(), window);
            }
        }
    }

    #[must_use]
    pub fn of(&self, queue: &str) -> Option<&Window> {
        self.by_queue.get(queue)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(1_800_000_000 + second).unwrap()
    }

    fn counts(ready: u64, unacknowledged: u64, acknowledged: u64) -> QueueStatistics {
        QueueStatistics {
            ready: Some(ready),
            unacknowledged: Some(unacknowledged),
            acknowledged_total: Some(acknowledged),
            ..QueueStatistics::default()
        }
    }

    fn window(samples: &[(i64, u64, u64, u64)]) -> Window {
        let mut window = Window::default();
        for (second, ready, unacknowledged, acknowledged) in samples {
            window.push(at(*second), &counts(*ready, *unacknowledged, *acknowledged));
        }
        window
    }

    fn arrived(window: &Window) -> u64 {
        window.samples.back().unwrap().arrived
    }

    const MINUTE: SignedDuration = SignedDuration::from_mins(1);

    #[test]
    fn arrivals_are_the_change_of_depth_and_the_acknowledged_messages() {
        let window = window(&[(0, 10, 0, 100), (1, 5, 5, 100), (2, 20, 5, 130)]);
        assert_eq!(arrived(&window), 45);
    }

    #[test]
    fn the_arrival_rate_is_measured_over_the_whole_interval() {
        let ten = SignedDuration::from_secs(10);
        let per_second = |samples: &[(i64, u64, u64, u64)]| {
            let window = window(samples);
            window.arrivals(window.samples.back().unwrap(), ten)
        };
        assert_eq!(per_second(&[(0, 0, 0, 0)]), 0);
        assert_eq!(per_second(&[(0, 0, 0, 0), (1, 50, 0, 0)]), 50);
        assert_eq!(
            per_second(&[(0, 0, 0, 0), (2, 9, 0, 0), (10, 9, 0, 41)]),
            50
        );
        let uneven = [(0, 0, 0, 0), (5, 60, 0, 0), (12, 120, 0, 0)];
        assert_eq!(per_second(&uneven), 100);
        assert_eq!(
            per_second(&[(0, 0, 0, 0), (30, 900, 0, 0), (31, 910, 0, 0)]),
            10
        );
    }

    #[test]
    fn expired_and_dead_lettered_messages_explain_a_lower_depth() {
        let mut window = window(&[(0, 10, 0, 100)]);
        let lost = QueueStatistics {
            expired_total: Some(0),
            dead_lettered_total: Some(0),
            ..counts(10, 0, 100)
        };
        window.push(at(1), &lost);
        window.push(
            at(2),
            &QueueStatistics {
                expired_total: Some(4),
                dead_lettered_total: Some(6),
                ..counts(4, 0, 100)
            },
        );
        assert_eq!(arrived(&window), 0);
        assert!(!window.contradicts_itself());
    }

    #[test]
    fn a_counter_reset_adds_no_arrivals_and_interrupts_the_window() {
        let window = window(&[(0, 5, 0, 1_000_000), (5, 5, 0, 0), (6, 5, 0, 2)]);
        assert_eq!(arrived(&window), 2);
        assert!(window.is_unbroken_for(SignedDuration::from_secs(1)));
        assert!(!window.is_unbroken_for(SignedDuration::from_secs(2)));
    }

    #[test]
    fn a_depth_that_is_wrong_for_a_moment_adds_no_arrivals() {
        let window = window(&[
            (0, 1000, 0, 7),
            (1, 0, 0, 7),
            (2, 1000, 0, 7),
            (3, 1001, 0, 7),
        ]);
        assert_eq!(arrived(&window), 1);
        assert!(!window.is_unbroken_for(SignedDuration::from_secs(3)));
    }

    #[test]
    fn a_counter_may_be_refreshed_later_than_the_depth() {
        let window = window(&[
            (0, 1000, 0, 0),
            (1, 0, 0, 500),
            (2, 0, 0, 1000),
            (3, 5, 0, 1000),
        ]);
        assert_eq!(arrived(&window), 5);
    }

    #[test]
    fn a_purge_is_a_contradiction_at_first_and_accepted_later() {
        let mut window = window(&[(0, 1000, 0, 7), (1, 0, 0, 7)]);
        assert!(window.contradicts_itself());
        for second in 2..100 {
            window.push(at(second), &counts(0, 0, 7));
        }
        assert!(window.is_unbroken_for(MINUTE));
        window.push(at(100), &counts(50, 0, 7));
        assert_eq!(arrived(&window), 50);
    }

    #[test]
    fn a_gap_adds_no_arrivals_and_interrupts_the_window() {
        let window = window(&[(0, 5, 0, 7), (11, 900, 0, 800), (12, 901, 0, 800)]);
        assert_eq!(arrived(&window), 1);
        assert!(window.is_unbroken_for(SignedDuration::from_secs(1)));
        assert!(!window.is_unbroken_for(SignedDuration::from_secs(2)));
    }

    #[test]
    fn missing_numbers_are_not_zero() {
        let mut window = window(&[(0, 5, 0, 7)]);
        window.push(at(1), &QueueStatistics::default());
        assert_eq!(window.newest(at(1)), NewestSample::Missing);
        window.push(at(2), &counts(5, 0, 7));
        assert!(matches!(window.newest(at(2)), NewestSample::Current(_)));
        assert_eq!(window.newest(at(13)), NewestSample::Stale);
        assert_eq!(Window::default().newest(at(0)), NewestSample::NotRead);
    }

    #[test]
    fn the_first_acknowledgement_counts_and_a_missing_counter_interrupts_the_window() {
        let without_total = |ready| QueueStatistics {
            acknowledged_total: None,
            ..counts(ready, 0, 0)
        };
        let mut window = Window::default();
        window.push(at(0), &without_total(10));
        window.push(at(1), &without_total(10));
        window.push(at(2), &counts(5, 0, 8));
        assert_eq!(arrived(&window), 3);
        assert!(window.is_unbroken_for(SignedDuration::from_secs(2)));
        window.push(at(3), &without_total(5));
        window.push(at(4), &counts(5, 0, 1_000_000));
        assert_eq!(arrived(&window), 3);
        assert!(!window.is_unbroken_for(SignedDuration::from_secs(1)));
    }

    #[test]
    fn late_statistics_are_ignored_and_a_clock_set_back_starts_a_new_window() {
        let mut window = window(&[(0, 5, 0, 7), (4, 6, 0, 7), (2, 900, 0, 7)]);
        assert_eq!(arrived(&window), 1);
        window.push(at(-3600), &counts(3, 0, 7));
        assert_eq!(window.samples.len(), 1);
    }

    #[test]
    fn the_length_of_a_window_is_bounded() {
        let mut window = Window::default();
        for step in 0..10_000 {
            window.push(at(0) + SignedDuration::from_millis(step), &counts(1, 0, 0));
        }
        assert_eq!(window.samples.len(), SAMPLES_MAX);
    }
}
