//! The commands of a client whose replies have not been written, in their order.
//!
//! After a refusal the client takes no further command. When all others are answered, the refused
//! ones are sent again, one for each slot at a time. So the commands for one key keep their order.

use std::{
    collections::{HashMap, HashSet, VecDeque},
    time::{Duration, Instant},
};

use bytes::{Bytes, BytesMut};

use super::{database::Selects, split::Merge};
use crate::{
    backend::{Backend, Call, Channel, Outcome, Refusal, Ticket},
    id::Id,
    resp::{self, Request, Session},
};

/// Largest and first number of commands of one client on their way.
const WINDOW_MAX: usize = 1024;
const WINDOW_START: usize = 16;
/// The replies to a whole window should take at most this part of the buffer of a client.
const WINDOW_SHARE: usize = 16;
/// Number of redirects that are followed without a pause. More occur while nodes disagree.
const PROMPT_REDIRECTS: u32 = 3;
/// A blocking command that is refused later than this had been accepted. Its retries start anew.
const BLOCKED_TIME_MIN: Duration = Duration::from_secs(1);
const RETRY_PAUSE: Duration = Duration::from_millis(20);

#[derive(Debug)]
pub(super) struct Queue {
    client: Id,
    pub(super) session: Session,
    /// Whether the last `SELECT` was refused.
    pub(super) has_no_database: bool,
    /// Belongs to the first entry, which no other command follows.
    pub(super) selects: Option<Selects>,
    entries: VecDeque<Entry>,
    /// Number of the first entry.
    first: usize,
    pub(super) in_flight: usize,
    refused: usize,
    /// Size of the requests and replies in the entries.
    pub(super) bytes: usize,
    window: usize,
    next_retry: Option<Instant>,
    /// Time at which the last call was sent.
    transmitted: Instant,
    /// Whether commands may have been executed before earlier ones that were refused.
    is_pipelined: bool,
    /// Link and success of the last `WATCH`, until the client takes them.
    pub(super) watched: Option<(Id, bool)>,
}

#[derive(Debug)]
struct Entry {
    call: Call,
    state: State,
    /// Present in the first part of a command with several parts.
    merge: Option<Box<Merge>>,
    refusals: u32,
    /// End of the retries. It is set at the first refusal.
    deadline: Option<Instant>,
}

#[derive(Debug)]
enum State {
    Sent,
    Refused(Refusal),
    Answered(Bytes),
    /// The connection to the server was lost after the write was sent.
    Unknown(Bytes),
    /// No server has taken the command in time.
    Unavailable(Bytes),
    /// The proxy has given up, and no server has executed the command.
    Failed(Bytes),
}

impl Queue {
    pub(super) fn new(client: Id, now: Instant) -> Self {
        Self {
            client,
            session: Session::default(),
            has_no_database: false,
            selects: None,
            entries: VecDeque::new(),
            first: 0,
            in_flight: 0,
            refused: 0,
            bytes: 0,
            window: WINDOW_START,
            next_retry: None,
            transmitted: now,
            is_pipelined: false,
            watched: None,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(super) fn has_room(&self) -> bool {
        self.refused == 0 && self.in_flight < self.window && self.entries.len() < WINDOW_MAX
    }

    pub(super) fn has_refusals(&self) -> bool {
        self.refused > 0
    }

    pub(super) fn is_blocked(&self) -> bool {
        let last = self.entries.back();
        last.is_some_and(|entry| entry.call.channel == Channel::Blocking)
    }

    /// Ticket of the next entry.
    pub(super) fn ticket(&self) -> Ticket {
        self.ticket_at(self.entries.len())
    }

    /// Adds a reply that needs no server.
    pub(super) fn answer(&mut self, reply: &[u8], output: &mut BytesMut) {
        if self.entries.is_empty() {
            return output.extend_from_slice(reply);
        }
        self.bytes += reply.len();
        let state = State::Answered(Bytes::copy_from_slice(reply));
        self.push(Call::default(), state, None);
    }

    /// Adds a call whose ticket the backend has already.
    pub(super) fn expect(&mut self, call: Call) {
        self.is_pipelined |= self.in_flight > 0;
        self.in_flight += 1;
        self.push(call, State::Sent, None);
    }

    pub(super) fn send(&mut self, call: Call, merge: Option<Box<Merge>>, backend: &mut Backend) {
        self.is_pipelined |= self.in_flight > 0;
        self.push(call, State::Sent, merge);
        self.transmit(self.entries.len() - 1, None, backend);
    }

    pub(super) fn deliver(&mut self, ticket: Ticket, outcome: Outcome, backend: &Backend) {
        let index = ticket.number.wrapping_sub(self.first);
        let Some(entry) = self.entries.get_mut(index) else {
            return;
        };
        self.in_flight -= 1;
        match outcome {
            Outcome::Reply(reply) => {
                if entry.call.channel == Channel::Watch {
                    self.watched = self.watched.map(|(link, _)| (link, reply == resp::OK));
                }
                let budget = backend.settings.limits.client_bytes / WINDOW_SHARE;
                let fitting = budget / reply.len().max(1);
                self.window = (self.window + 1).min(fitting).clamp(1, WINDOW_MAX);
                self.bytes += reply.len();
                entry.state = State::Answered(reply);
            }
            Outcome::Unknown(error) => {
                self.bytes += error.len();
                entry.state = State::Unknown(error);
            }
            Outcome::Refused(refusal) => self.refuse(index, refusal, backend),
        }
    }

    /// Whether the next reply would be an error about a lost server.
    pub(super) fn has_lost_server(&self) -> bool {
        let first = self.entries.front().map(|entry| &entry.state);
        matches!(first, Some(State::Unknown(_) | State::Unavailable(_)))
    }

    /// Forgets all commands. Their outcomes are ignored.
    pub(super) fn clear(&mut self) {
        self.first += self.entries.len();
        self.entries.clear();
        (self.in_flight, self.refused, self.bytes) = (0, 0, 0);
    }

    /// Moves the leading replies to the output. With `stops_at_loss`, those end before an error about
    /// a lost server.
    pub(super) fn emit(&mut self, output: &mut BytesMut, stops_at_loss: bool) {
        while let Some(entry) = self.entries.front() {
            if stops_at_loss && self.has_lost_server() {
                return;
            }
            let parts = entry.merge.as_ref().map_or(1, |merge| merge.parts);
            // The last part is usually answered last.
            let mut replies = self.entries.range(..parts).rev().map(Entry::reply);
            if replies.any(|reply| reply.is_none()) {
                return;
            }
            if let Some(merge) = &entry.merge {
                let replies = self.entries.range(..parts).filter_map(Entry::reply);
                output.extend_from_slice(&merge.reply(&replies.collect::<Vec<_>>()));
            } else if let Some((reply, selects)) = entry.reply().zip(self.selects.take()) {
                let (reply, database) = selects.finish(reply);
                output.extend_from_slice(&reply);
                if let Some(database) = database {
                    (self.session.database, self.has_no_database) = (database, false);
                }
            } else if let Some(reply) = entry.reply() {
                output.extend_from_slice(reply);
            }
            for _ in 0..parts {
                if let Some(entry) = self.entries.pop_front() {
                    self.bytes -= entry.call.frame.len() + entry.reply().map_or(0, Bytes::len);
                }
            }
            self.first += parts;
        }
    }

    /// Sends refused commands again, if it is time.
    pub(super) fn retry(&mut self, backend: &mut Backend) {
        if self.refused == 0 || self.in_flight > 0 {
            return;
        }
        if self.next_retry.is_some_and(|next| backend.now < next) {
            return;
        }
        self.next_retry = None;
        if std::mem::take(&mut self.is_pipelined) {
            self.fail_overtaken(backend);
        }
        let mut busy_slots = HashSet::new();
        for index in 0..self.entries.len() {
            let entry = &mut self.entries[index];
            let slot = entry.call.slot;
            let ask = match entry.state {
                State::Refused(_) if busy_slots.contains(&slot) => continue,
                State::Refused(Refusal::Ask(address)) => Some(address),
                State::Refused(Refusal::Moved | Refusal::Unavailable(_)) => None,
                _ => continue,
            };
            entry.state = State::Sent;
            self.refused -= 1;
            backend.metrics.retries.inc();
            self.transmit(index, ask, backend);
            if self.entries[index].reply().is_none() {
                busy_slots.insert(slot);
            }
        }
    }

    fn ticket_at(&self, index: usize) -> Ticket {
        Ticket {
            client: self.client,
            number: self.first + index,
        }
    }

    fn push(&mut self, call: Call, state: State, merge: Option<Box<Merge>>) {
        self.bytes += call.frame.len();
        self.entries.push_back(Entry {
            call,
            state,
            merge,
            refusals: 0,
            deadline: None,
        });
    }

    fn transmit(&mut self, index: usize, ask: Option<std::net::SocketAddr>, backend: &mut Backend) {
        self.transmitted = backend.now;
        let call = &self.entries[index].call;
        match backend.send(self.ticket_at(index), self.session, call, ask) {
            Ok(link) => {
                self.in_flight += 1;
                if call.channel == Channel::Watch {
                    self.watched = Some((link, false));
                }
            }
            Err(refusal) => self.refuse(index, refusal, backend),
        }
    }

    fn refuse(&mut self, index: usize, refusal: Refusal, backend: &Backend) {
        let (entry, now) = (&mut self.entries[index], backend.now);
        if let Channel::Watched(_) = entry.call.channel {
            // No other connection knows whether the keys have changed. Clients repeat an aborted
            // transaction from its `WATCH`.
            return self.settle(index, State::Failed, self.session.protocol.null_array());
        }
        if entry.call.channel == Channel::Blocking && now > self.transmitted + BLOCKED_TIME_MIN {
            (entry.refusals, entry.deadline) = (0, None);
        }
        entry.refusals += 1;
        let deadline = *entry
            .deadline
            .get_or_insert(now + backend.settings.retry_time);
        let cause = match &refusal {
            Refusal::Unavailable(cause) => Some(cause.as_str()),
            _ if entry.refusals > PROMPT_REDIRECTS => Some("the nodes disagree about the slot"),
            Refusal::Moved | Refusal::Ask(_) => None,
        };
        if let Some(cause) = cause {
            if now >= deadline || backend.is_abandoned(entry.call.slot) {
                return self.settle(index, State::Unavailable, not_executed(cause, backend));
            }
            self.next_retry = Some(now + RETRY_PAUSE);
        }

        entry.state = State::Refused(refusal);
        self.refused += 1;
    }

    fn settle(&mut self, index: usize, state: fn(Bytes) -> State, reply: Bytes) {
        self.bytes += reply.len();
        self.entries[index].state = state(reply);
    }

    /// Fails each refused command after which a conflicting one was executed. A repetition would
    /// overwrite a later write, or read its result.
    fn fail_overtaken(&mut self, backend: &Backend) {
        // Keys of later commands that were executed, and whether one of these was a write.
        let mut executed: HashMap<Bytes, bool> = HashMap::new();
        for index in (0..self.entries.len()).rev() {
            let Entry { call, state, .. } = &self.entries[index];
            match state {
                State::Answered(_) | State::Unknown(_) => {
                    for key in keys(call, backend) {
                        *executed.entry(key).or_default() |= call.is_write;
                    }
                }
                State::Refused(_) if !executed.is_empty() => {
                    let conflicts = |key| executed.get(key).is_some_and(|w| *w || call.is_write);
                    if keys(call, backend).iter().any(conflicts) {
                        self.refused -= 1;
                        let error = not_executed("a later command for its key came first", backend);
                        self.settle(index, State::Failed, error);
                    }
                }
                State::Refused(_) | State::Sent | State::Unavailable(_) | State::Failed(_) => (),
            }
        }
    }
}

impl Entry {
    fn reply(&self) -> Option<&Bytes> {
        match &self.state {
            State::Answered(reply)
            | State::Unknown(reply)
            | State::Unavailable(reply)
            | State::Failed(reply) => Some(reply),
            State::Sent | State::Refused(_) => None,
        }
    }
}

fn not_executed(cause: &str, backend: &Backend) -> Bytes {
    backend.metrics.failures.not_executed.inc();
    resp::error(&format!("ERR proxy: the command was not executed: {cause}"))
}

fn keys(call: &Call, backend: &Backend) -> Vec<Bytes> {
    let mut keys = Vec::new();
    for request in Request::all(&call.frame) {
        if let Some(command) = backend.commands.find(&request) {
            keys.extend(command.possible_keys(&request).map(|at| request.shared(at)));
        }
    }
    keys
}
