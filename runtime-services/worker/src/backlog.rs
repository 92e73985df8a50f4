//! Jobs that a worker has taken from its queue and has not started.

use std::collections::{BTreeMap, VecDeque};

use crate::message::Message;

/// Number of jobs in a row that may overtake the oldest one. Other workers cannot take a job that
/// waits here, so it must not wait for ever while urgent jobs keep arriving.
const OVERTAKES_MAX: u8 = 4;

/// Jobs by priority, each in the order of its delivery. Never more than the prefetch count.
#[derive(Debug, Default)]
pub(crate) struct Backlog {
    /// No list is empty.
    by_priority: BTreeMap<u8, VecDeque<Message>>,
    overtakes: u8,
}

impl Backlog {
    pub(crate) fn is_empty(&self) -> bool {
        self.by_priority.is_empty()
    }

    pub(crate) fn push(&mut self, message: Message) {
        let list = self.by_priority.entry(message.priority()).or_default();
        list.push_back(message);
    }

    /// The job to start next.
    pub(crate) fn pop(&mut self) -> Option<Message> {
        let highest = *self.by_priority.last_key_value()?.0;
        let lists = self.by_priority.iter();
        let (&oldest, _) = lists.min_by_key(|(_, list)| list.front().map(|it| it.tag))?;
        let overtakes = highest != oldest && self.overtakes < OVERTAKES_MAX;
        self.overtakes = if overtakes { self.overtakes + 1 } else { 0 };
        let priority = if overtakes { highest } else { oldest };
        let list = self.by_priority.get_mut(&priority)?;
        let message = list.pop_front();
        if list.is_empty() {
            self.by_priority.remove(&priority);
        }
        message
    }

    /// Removes all jobs and returns their delivery tags.
    pub(crate) fn take_tags(&mut self) -> impl Iterator<Item = u64> {
        let lists = std::mem::take(&mut self.by_priority).into_values();
        lists.flatten().map(|message| message.tag)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::tests::with_priority;

    fn order(priorities: &[Option<u8>]) -> Vec<u64> {
        let mut backlog = Backlog::default();
        for (priority, tag) in priorities.iter().zip(1..) {
            backlog.push(with_priority(tag, *priority));
        }
        std::iter::from_fn(|| Some(backlog.pop()?.tag)).collect()
    }

    #[test]
    fn higher_priorities_start_first_and_equal_ones_in_their_order() {
        let priorities = [Some(0), None, Some(4), Some(31), Some(200)];
        assert_eq!(order(&priorities), [4, 5, 2, 3, 1]);
    }

    #[test]
    fn the_oldest_job_starts_after_four_have_overtaken_it() {
        let priorities = [&[None, None][..], &[Some(9); 6]].concat();
        assert_eq!(order(&priorities), [3, 4, 5, 6, 1, 7, 8, 2]);
    }
}
