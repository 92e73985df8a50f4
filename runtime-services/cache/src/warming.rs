//! Repetition of the most frequent reads of the previous run.
//!
//! The file has one request for each read, whose arguments are the protocol and the read.

use std::{
    collections::VecDeque,
    fs,
    io::{self, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    time::{Duration, Instant},
};

use orlop_contract::cache::Warming;

use crate::{
    backend::Backend,
    commands::Kind,
    resp::{self, Protocol, Request},
    settings::Settings,
};

/// Reads that were missed for longer are not made up for, which would be a burst.
const CATCH_UP_MAX: Duration = Duration::from_millis(100);

#[derive(Debug, Default)]
pub(crate) struct Warmer {
    config: Option<Warming>,
    reads: VecDeque<(Protocol, Request)>,
    next_read: Option<Instant>,
}

impl Warmer {
    /// Without a usable file the proxy starts cold.
    pub(crate) fn load(settings: &Settings) -> Self {
        let near = settings.near_cache.as_ref();
        let Some(config) = near.and_then(|near| near.warming.clone()) else {
            return Self::default();
        };
        let content = fs::read(&config.path).unwrap_or_else(|error| {
            tracing::info!(path = config.path, %error, "the near cache starts cold");
            Vec::new()
        });
        let reads = Request::all(&content).filter_map(|record| {
            let protocol = if record.is(0, "3") {
                Protocol::Resp3
            } else {
                Protocol::Resp2
            };
            Some((protocol, Request::all(record.argument(1)).next()?))
        });
        Self {
            reads: reads.take(config.reads).collect(),
            config: Some(config),
            next_read: None,
        }
    }

    pub(crate) fn is_done(&self) -> bool {
        self.reads.is_empty()
    }

    /// Sends the reads that are due.
    pub(crate) fn advance(&mut self, backend: &mut Backend) {
        let Some(config) = &self.config else { return };
        let next = self.next_read.get_or_insert(backend.now);
        *next = (*next).max(backend.now.checked_sub(CATCH_UP_MAX).unwrap_or(*next));
        while *next <= backend.now
            && let Some((protocol, request)) = self.reads.pop_front()
        {
            // A changed file must not make the proxy write.
            let command = backend.commands.find(&request);
            if command.is_some_and(|c| c.kind == Kind::Cacheable && c.accepts_length(&request)) {
                let slot = backend.topology.slot_of(request.argument(1));
                backend.read_near(None, protocol, &request, slot, |_| ());
                *next += Duration::from_secs(1) / config.reads_per_second;
            }
        }
    }

    /// Replaces the file, unless this run has not finished the reads of the previous one.
    pub(crate) fn save(&self, backend: &Backend) {
        let Some(config) = self.config.as_ref().filter(|_| self.is_done()) else {
            return;
        };
        let reads = backend.near.hottest(config.reads).into_iter();
        let records =
            reads.map(|(protocol, read)| resp::strings(&[protocol.version().as_bytes(), read]));
        if let Err(error) = replace(&config.path, &records.collect::<Vec<_>>().concat()) {
            tracing::warn!(path = config.path, %error, "failed to write the frequent reads");
        }
    }
}

/// Only the owner can read the file, because a key can be secret, such as the id of a session.
fn replace(path: &str, content: &[u8]) -> io::Result<()> {
    let temporary = format!("{path}.new");
    let mut options = fs::OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    options.open(&temporary)?.write_all(content)?;
    fs::rename(temporary, path)
}
