//! Repetition of the most frequent reads of the previous run.
//!
//! The list has one request for each read, whose arguments are the protocol and the read. It is in
//! a file or in a key of the cluster.

use std::{
    collections::VecDeque,
    fs,
    io::{self, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    time::{Duration, Instant},
};

use orlop_contract::cache::Warming;

use crate::{
    backend::{Backend, Outcome, Ticket},
    client::InternalCall,
    commands::Kind,
    resp::{self, Protocol, Request, Value},
    settings::Settings,
};

/// Reads that were missed for longer are not made up for, which would be a burst.
const CATCH_UP_MAX: Duration = Duration::from_millis(100);
/// Largest list in a key. It is below the smallest `limits.clientBytes`.
const KEY_BYTES_MAX: usize = 512 << 10;
/// Life of the key: one day.
const KEY_TTL_SECS: &[u8] = b"86400";
/// Interval in which the key is written. In a rolling update a proxy starts before another drains.
const STORE_INTERVAL: Duration = Duration::from_mins(1);
/// Longest time after SIGTERM for which the write of the key delays the end of the proxy.
const LAST_STORE_TIME_MAX: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub(crate) struct Warmer {
    config: Option<Warming>,
    reads: VecDeque<(Protocol, Request)>,
    next_read: Option<Instant>,
    /// The list is in a key that has not been read yet.
    is_list_missing: bool,
    /// Read or write of the key.
    call: Option<InternalCall>,
    next_store: Option<Instant>,
    has_stored_in_drain: bool,
}

impl Warmer {
    /// Without a usable list the proxy starts cold.
    pub(crate) fn load(settings: &Settings) -> Self {
        let near = settings.near_cache.as_ref();
        let Some(config) = near.and_then(|near| near.warming.clone()) else {
            return Self::default();
        };
        let content = config.path.as_ref().map(|path| {
            fs::read(path).unwrap_or_else(|error| {
                tracing::info!(path, %error, "the near cache starts cold");
                Vec::new()
            })
        });
        Self {
            reads: parse(&content.unwrap_or_default(), config.reads),
            is_list_missing: config.key.is_some(),
            config: Some(config),
            ..Self::default()
        }
    }

    pub(crate) fn is_done(&self) -> bool {
        self.reads.is_empty() && !self.is_list_missing
    }

    pub(crate) fn deliver(&mut self, ticket: Ticket, outcome: Outcome, backend: &Backend) {
        if let Some(call) = &mut self.call {
            call.deliver(ticket, outcome, backend);
        }
    }

    /// Sends the reads that are due, and reads or writes the key.
    pub(crate) fn advance(&mut self, backend: &mut Backend) {
        self.poll(backend);
        if self.is_done()
            && backend.now >= *self.next_store.get_or_insert(backend.now + STORE_INTERVAL)
        {
            self.next_store = None;
            self.store(backend);
        }
        let Some(config) = &self.config else { return };
        if let Some(key) = &config.key
            && self.is_list_missing
            && self.call.is_none()
        {
            let words = [b"GET", key.as_bytes()];
            self.call = Some(InternalCall::send(&words, false, backend));
        }
        let next = self.next_read.get_or_insert(backend.now);
        *next = (*next).max(backend.now.checked_sub(CATCH_UP_MAX).unwrap_or(*next));
        while *next <= backend.now
            && let Some((protocol, request)) = self.reads.pop_front()
        {
            // A changed list must not make the proxy write.
            let command = backend.commands.find(&request);
            if command.is_some_and(|c| c.kind == Kind::Cacheable && c.accepts_length(&request)) {
                let slot = backend.topology.slot_of(request.argument(1));
                backend.read_near(None, protocol, &request, slot, |_| ());
                *next += Duration::from_secs(1) / config.reads_per_second;
            }
        }
    }

    /// Writes the key once after SIGTERM at `stopped`. Returns whether the proxy may end.
    pub(crate) fn drain(&mut self, stopped: Instant, backend: &mut Backend) -> bool {
        self.poll(backend);
        if !self.has_stored_in_drain {
            self.has_stored_in_drain = true;
            self.store(backend);
        }
        if self.call.is_some() && backend.now > stopped + LAST_STORE_TIME_MAX {
            tracing::warn!("failed to store the frequent reads in time");
            self.call = None;
        }
        self.call.is_none()
    }

    /// Replaces the file, unless this run has not finished the reads of the previous one.
    pub(crate) fn save(&self, backend: &Backend) {
        if let Some(config) = self.config.as_ref().filter(|_| self.is_done())
            && let Some(path) = &config.path
            && let Err(error) = replace(path, &list(backend, config.reads, usize::MAX))
        {
            tracing::warn!(path, %error, "failed to write the frequent reads");
        }
    }

    /// Replaces the key under the same condition. An idle proxy keeps the list of the others.
    fn store(&mut self, backend: &mut Backend) {
        if let Some(config) = self.config.as_ref().filter(|_| self.is_done())
            && let Some(key) = &config.key
        {
            let list = list(backend, config.reads, KEY_BYTES_MAX);
            if !list.is_empty() {
                let words = [b"SET", key.as_bytes(), &list, b"EX", KEY_TTL_SECS];
                self.call = Some(InternalCall::send(&words, true, backend));
            }
        }
    }

    /// Takes the reply to the read or the write of the key.
    fn poll(&mut self, backend: &mut Backend) {
        let Some(reply) = self.call.as_mut().and_then(|call| call.poll(backend)) else {
            return;
        };
        self.call = None;
        let is_read = std::mem::take(&mut self.is_list_missing);
        match (resp::error_text(&reply), &self.config) {
            (Some(error), _) if is_read => tracing::warn!(error, "the near cache starts cold"),
            (Some(error), _) => tracing::warn!(error, "failed to store the frequent reads"),
            (None, Some(config)) if is_read => {
                let content = Value::parse(&reply).map(|value| value.text);
                self.reads = parse(&content.unwrap_or_default(), config.reads);
            }
            (None, _) => (),
        }
    }
}

fn parse(list: &[u8], reads_max: usize) -> VecDeque<(Protocol, Request)> {
    let reads = Request::all(list).take(reads_max).filter_map(|record| {
        let protocol = if record.is(0, "3") {
            Protocol::Resp3
        } else {
            Protocol::Resp2
        };
        Some((protocol, Request::all(record.argument(1)).next()?))
    });
    reads.collect()
}

fn list(backend: &Backend, reads_max: usize, bytes_max: usize) -> Vec<u8> {
    let mut list = Vec::new();
    for (protocol, read) in backend.near.hottest(reads_max) {
        let record = resp::strings(&[protocol.version().as_bytes(), read]);
        if record.len() <= bytes_max - list.len() {
            list.extend_from_slice(&record);
        }
    }
    list
}

/// Only the owner can read the file, because a key can be secret, such as the id of a session.
fn replace(path: &str, content: &[u8]) -> io::Result<()> {
    let temporary = format!("{path}.new");
    let mut options = fs::OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    options.open(&temporary)?.write_all(content)?;
    fs::rename(temporary, path)
}
