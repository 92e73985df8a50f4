//! The near cache: replies to reads, bounded by bytes.
//!
//! A *fill* is the read that fetches a reply. Its number is stored before it is sent, and an
//! invalidation removes the number. So a reply that an invalidation has overtaken is not stored.

#[cfg(test)]
mod tests;

use std::{
    cmp::Reverse,
    collections::HashMap,
    time::{Duration, Instant},
};

use bytes::Bytes;
use indexmap::IndexMap;
use orlop_contract::cache;

use crate::{id::Id, resp::Protocol};

/// Estimates of the memory beside the contents, with the spare room of the table.
const KEY_OVERHEAD_BYTES: usize = 224;
const ANSWER_OVERHEAD_BYTES: usize = size_of::<Answer>() + 96;
/// Largest number of different reads of one key. They are searched one by one.
const ANSWERS_MAX: usize = 32;
/// One request or reply may take this part of the cache.
const LARGEST_SHARE: usize = 16;
/// Number of times that a frequently read key is passed over by the eviction.
const CREDIT_MAX: u8 = 3;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Class {
    ttl: Duration,
    stale: Duration,
}

/// A read of one key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Read<'a> {
    pub(crate) key: &'a [u8],
    pub(crate) request: &'a [u8],
    pub(crate) protocol: Protocol,
    /// Generation of the slot of the key.
    pub(crate) generation: u32,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Lookup<'a> {
    Hit(&'a [u8]),
    /// An outdated reply that the class allows.
    Stale {
        reply: &'a [u8],
        is_filling: bool,
    },
    /// The reply of this fill is valid for the read.
    Filling(Id),
    Miss,
    /// A write is on its way, so the read must follow it to the server.
    Bypass,
}

/// Cached keys that a command may change.
#[derive(Clone, Debug, Default)]
pub(crate) enum Written {
    #[default]
    Nothing,
    Keys(Vec<Bytes>),
    All,
}

/// Reply of a fill.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Filled<'a> {
    pub(crate) reply: &'a [u8],
    pub(crate) sent: Instant,
    /// Remaining life of the key on the server, if it expires.
    pub(crate) life: Option<Duration>,
}

#[derive(Debug, Default)]
pub(crate) struct NearCache {
    /// Longest prefix first.
    classes: Vec<(String, Class)>,
    bytes_max: usize,
    items: IndexMap<Box<[u8]>, Item>,
    pub(crate) bytes: usize,
    /// Position of the eviction, which goes round the items.
    hand: usize,
    /// Number of keys that were evicted since the metrics were updated.
    pub(crate) evictions: u64,
    /// Number of unanswered writes of each key.
    writes: HashMap<Bytes, usize>,
    /// Number of unanswered writes of all keys.
    flushes: usize,
}

#[derive(Debug)]
struct Item {
    generation: u32,
    class: Class,
    credit: u8,
    answers: Vec<Answer>,
}

#[derive(Debug)]
struct Answer {
    protocol: Protocol,
    request: Box<[u8]>,
    stored: Option<Stored>,
    fill: Option<Id>,
    hits: u32,
}

#[derive(Debug)]
struct Stored {
    reply: Box<[u8]>,
    fresh_until: Instant,
    usable_until: Instant,
}

impl NearCache {
    pub(crate) fn new(config: &cache::NearCache) -> Self {
        let classes = config.classes.iter().map(|class| {
            let ttl = class.ttl_millis.into();
            let stale = class.stale_millis.map_or_default(Duration::from);
            (class.prefix.clone(), Class { ttl, stale })
        });
        let mut classes: Vec<_> = classes.collect();
        classes.sort_by_key(|(prefix, _)| Reverse(prefix.len()));
        Self {
            classes,
            bytes_max: config.max_bytes,
            ..Self::default()
        }
    }

    pub(crate) fn keys(&self) -> usize {
        self.items.len()
    }

    /// Class of a key, or `None` if it is not cached.
    pub(crate) fn class(&self, key: &[u8]) -> Option<Class> {
        let mut classes = self.classes.iter();
        let (_, class) = classes.find(|(prefix, _)| key.starts_with(prefix.as_bytes()))?;
        (!class.ttl.is_zero()).then_some(*class)
    }

    /// Prefixes that cover all cached keys. None starts with another, because servers refuse that.
    pub(crate) fn prefixes(&self) -> Vec<&str> {
        let mut prefixes: Vec<&str> = Vec::new();
        for (prefix, class) in self.classes.iter().rev() {
            if !class.ttl.is_zero() && !prefixes.iter().any(|other| prefix.starts_with(other)) {
                prefixes.push(prefix);
            }
        }
        prefixes
    }

    pub(crate) fn lookup(&mut self, read: Read<'_>, now: Instant) -> Lookup<'_> {
        let is_large = read.request.len() > self.bytes_max / LARGEST_SHARE;
        if is_large || self.flushes > 0 || self.writes.contains_key(read.key) {
            return Lookup::Bypass;
        }
        let item = self.items.get_mut(read.key);
        let Some(item) = item.filter(|item| item.generation == read.generation) else {
            return Lookup::Miss;
        };
        item.credit = CREDIT_MAX.min(item.credit + 1);
        let Some(answer) = item.answers.iter_mut().find(|answer| answer.is_for(read)) else {
            return Lookup::Miss;
        };
        answer.hits = answer.hits.saturating_add(1);
        match (&answer.stored, answer.fill) {
            (Some(stored), _) if now < stored.fresh_until => Lookup::Hit(&stored.reply),
            (Some(stored), fill) if now < stored.usable_until => Lookup::Stale {
                reply: &stored.reply,
                is_filling: fill.is_some(),
            },
            (_, Some(fill)) => Lookup::Filling(fill),
            (_, None) => Lookup::Miss,
        }
    }

    /// Notes a fill after a lookup without one.
    pub(crate) fn begin_fill(&mut self, read: Read<'_>, class: Class, fill: Id) {
        let item = self.items.get(read.key);
        if item.is_none_or(|item| item.generation != read.generation) {
            self.remove(read.key);
            let item = Item {
                generation: read.generation,
                class,
                credit: 0,
                answers: Vec::new(),
            };
            self.bytes += item.bytes(read.key);
            self.items.insert(read.key.into(), item);
        }
        self.change(read.key, |item| {
            if let Some(answer) = item.answers.iter_mut().find(|answer| answer.is_for(read)) {
                answer.fill = Some(fill);
                return;
            }
            if item.answers.len() == ANSWERS_MAX {
                item.answers.remove(0);
            }
            item.answers.reserve_exact(1);
            item.answers.push(Answer {
                protocol: read.protocol,
                request: read.request.into(),
                stored: None,
                fill: Some(fill),
                hits: 0,
            });
        });
    }

    /// Stores the reply, unless the key has changed since the fill began.
    pub(crate) fn end_fill(&mut self, key: &[u8], fill: Id, filled: Option<Filled<'_>>) {
        let filled = filled.filter(|filled| filled.reply.len() <= self.bytes_max / LARGEST_SHARE);
        self.change(key, |item| {
            let Class { ttl, stale } = item.class;
            let mut answers = item.answers.iter_mut();
            let Some(answer) = answers.find(|answer| answer.fill == Some(fill)) else {
                return;
            };
            answer.fill = None;
            answer.stored = filled.map(|Filled { reply, sent, life }| {
                let life = life.unwrap_or(Duration::MAX);
                Stored {
                    reply: reply.into(),
                    fresh_until: sent + ttl.min(life),
                    usable_until: sent + (ttl + stale).min(life),
                }
            });
        });
    }

    /// Handles a change that a server has reported. Stale answers count from `since`.
    pub(crate) fn invalidate(&mut self, key: &[u8], since: Instant) {
        let Some(item) = self.items.get_mut(key) else {
            return;
        };
        if item.class.stale.is_zero() {
            return self.remove(key);
        }
        for answer in &mut item.answers {
            answer.fill = None;
            if let Some(stored) = &mut answer.stored {
                stored.fresh_until = stored.fresh_until.min(since);
                stored.usable_until = stored.usable_until.min(since + item.class.stale);
            }
        }
    }

    pub(crate) fn clear(&mut self) {
        self.items.clear();
        self.bytes = 0;
    }

    /// Removes the keys. They are not cached again before [`Self::end_write`].
    pub(crate) fn begin_write(&mut self, written: &Written) {
        match written {
            Written::Nothing => (),
            Written::Keys(keys) => {
                for key in keys {
                    self.remove(key);
                    *self.writes.entry(key.clone()).or_default() += 1;
                }
            }
            Written::All => {
                self.clear();
                self.flushes += 1;
            }
        }
    }

    pub(crate) fn end_write(&mut self, written: &Written) {
        match written {
            Written::Nothing => (),
            Written::Keys(keys) => {
                for key in keys {
                    if let Some(count @ 2..) = self.writes.remove(key) {
                        self.writes.insert(key.clone(), count - 1);
                    }
                }
            }
            Written::All => self.flushes -= 1,
        }
    }

    /// The most frequent reads, in descending order.
    pub(crate) fn hottest(&self, count: usize) -> Vec<(Protocol, &[u8])> {
        let answers = self.items.values().flat_map(|item| &item.answers);
        let mut answers: Vec<_> = answers.collect();
        if count < answers.len() {
            answers.select_nth_unstable_by_key(count, |answer| Reverse(answer.hits));
            answers.truncate(count);
        }
        answers.sort_by_key(|answer| Reverse(answer.hits));
        answers.iter().map(|a| (a.protocol, &*a.request)).collect()
    }

    /// Changes an item, and then evicts items until the cache fits.
    fn change(&mut self, key: &[u8], change: impl FnOnce(&mut Item)) {
        if let Some(item) = self.items.get_mut(key) {
            self.bytes -= item.bytes(key);
            change(item);
            self.bytes += item.bytes(key);
        }
        while self.bytes > self.bytes_max && !self.items.is_empty() {
            self.hand = (self.hand + 1) % self.items.len();
            let item = &mut self.items[self.hand];
            if item.credit > 0 {
                item.credit -= 1;
            } else if let Some((key, item)) = self.items.swap_remove_index(self.hand) {
                self.bytes -= item.bytes(&key);
                self.evictions += 1;
            }
        }
    }

    fn remove(&mut self, key: &[u8]) {
        if let Some(item) = self.items.swap_remove(key) {
            self.bytes -= item.bytes(key);
        }
    }
}

impl Written {
    pub(crate) fn add(&mut self, key: Bytes) {
        match self {
            Self::Nothing => *self = Self::Keys(vec![key]),
            Self::Keys(keys) => keys.push(key),
            Self::All => (),
        }
    }
}

impl Item {
    fn bytes(&self, key: &[u8]) -> usize {
        let answers = self.answers.iter().map(|answer| {
            let reply = answer.stored.as_ref().map_or(0, |s| s.reply.len());
            ANSWER_OVERHEAD_BYTES + answer.request.len() + reply
        });
        KEY_OVERHEAD_BYTES + key.len() + answers.sum::<usize>()
    }
}

impl Answer {
    fn is_for(&self, read: Read<'_>) -> bool {
        self.protocol == read.protocol && *self.request == *read.request
    }
}
