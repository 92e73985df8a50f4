//! The connection of a client.

mod database;
mod dispatch;
mod identity;
mod info;
mod internal;
mod local;
mod queue;
mod split;
mod transaction;

use std::{
    io::{self, ErrorKind},
    time::{Duration, Instant},
};

use dispatch::Step;
pub(crate) use internal::InternalCall;
use queue::Queue;
use transaction::{Transaction, Watch};

use crate::{
    backend::{Backend, Delivery},
    id::Id,
    resp::{self, Parser, Protocol, Request},
    socket::{READ_BYTES, Socket},
};

/// Largest request before authentication.
const ANONYMOUS_BYTES_MAX: usize = 16 << 10;
/// No command is taken while the requests on their way and the unread replies are larger.
const BACKLOG_BYTES_MAX: usize = 256 << 10;
/// Longest wait for a client to close its side. Closing a socket with unread input would discard
/// the last replies.
const LINGER: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Serving,
    /// The client has closed its side. The commands that it has sent are still executed.
    InputEnded,
    /// No further command is taken, and the remaining replies are written.
    Finishing,
    /// All replies were written before this time.
    Lingering(Instant),
}

/// Result of a turn of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Turn {
    /// It waits for an event, a delivery or a tick.
    Waiting,
    /// It needs another turn.
    Again,
    Closed,
}

/// Progress of the shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Drain {
    No,
    /// Clients are closed when they are idle.
    Idle,
    /// Busy clients get the replies of the commands that were taken.
    All,
}

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the states are independent")]
pub(crate) struct Client {
    id: Id,
    pub(crate) socket: Socket,
    /// Whether the client is in the list for the next turns.
    pub(crate) is_scheduled: bool,
    phase: Phase,
    parser: Parser,
    /// The input contains no complete request.
    is_starved: bool,
    /// Request that waits for earlier ones.
    held: Option<Request>,
    queue: Queue,
    /// The last command must be answered before the next one is taken.
    is_alone: bool,
    /// Version of the topology when the commands on their way were sent.
    topology_version: u64,
    is_authenticated: bool,
    transaction: Option<Transaction>,
    watch: Option<Watch>,
    is_watch_pending: bool,
    /// Has subscriptions with RESP2, which allows few commands.
    is_subscribed: bool,
    /// Has subscriptions with either protocol.
    is_listening: bool,
    connected: Instant,
    /// Last time at which the output was empty or has become shorter.
    progressed: Instant,
}

impl Client {
    pub(crate) fn new(id: Id, socket: Socket, backend: &Backend) -> Self {
        Self {
            id,
            socket,
            is_scheduled: false,
            phase: Phase::Serving,
            parser: Parser::default(),
            is_starved: true,
            held: None,
            queue: Queue::new(id, backend.now),
            is_alone: false,
            topology_version: 0,
            is_authenticated: backend.settings.credentials.is_none(),
            transaction: None,
            watch: None,
            is_watch_pending: false,
            is_subscribed: false,
            is_listening: false,
            connected: backend.now,
            progressed: backend.now,
        }
    }

    /// Size of all requests and replies that the proxy holds for the client.
    pub(crate) fn bytes(&self) -> usize {
        let transaction = self.transaction.as_ref().map_or(0, Transaction::bytes);
        let held = self.held.as_ref().map_or(0, |request| request.frame.len());
        self.socket.input.len() + transaction + held + self.backlog_bytes()
    }

    pub(crate) fn deliver(&mut self, delivery: Delivery, backend: &mut Backend) {
        match delivery {
            Delivery::Outcome(ticket, outcome) => self.queue.deliver(ticket, outcome, backend),
            Delivery::Message(_, frame) if matches!(self.phase, Phase::Lingering(_)) => drop(frame),
            // A message that a command causes follows its reply, as on a plain server.
            Delivery::Message(_, frame) if self.queue.is_blocked() => {
                self.socket.output.extend_from_slice(&frame);
            }
            Delivery::Message(_, frame) => self.queue.answer(&frame, &mut self.socket.output),
            Delivery::Subscribed(_, has_any) => {
                self.is_listening = has_any;
                self.is_subscribed = has_any && self.queue.session.protocol == Protocol::Resp2;
                backend
                    .directory
                    .change(self.id, |it| it.is_subscriber = has_any);
            }
            // A closed connection makes libraries subscribe again and report the gap.
            Delivery::SubscriptionLost(_) => {
                backend.metrics.disconnects.subscription_lost.inc();
                self.finish();
            }
        }
    }

    /// Reads once, takes commands, and writes replies.
    pub(crate) fn turn(&mut self, backend: &mut Backend) -> Turn {
        self.try_turn(backend).unwrap_or_else(|error| {
            tracing::debug!(client = self.id, %error, "the connection of a client has failed");
            Turn::Closed
        })
    }

    /// Enforces time limits. Returns `Again` if the client waits for time to pass.
    pub(crate) fn tick(&mut self, drain: Drain, backend: &Backend) -> Turn {
        self.socket.shrink();
        if self.socket.output.is_empty() {
            self.progressed = backend.now;
        }
        let is_late = |since| backend.now > since + backend.settings.slow_client_time;
        if is_late(self.progressed) || (!self.is_authenticated && is_late(self.connected)) {
            tracing::warn!(client = self.id, "a client is too slow and is disconnected");
            backend.metrics.disconnects.slow.inc();
            return Turn::Closed;
        }
        if drain == Drain::All || (drain == Drain::Idle && self.is_idle()) {
            self.finish();
        }
        let is_waiting = self.held.is_some() || self.queue.has_refusals();
        let may_write = self.socket.is_writable && !self.socket.output.is_empty();
        if self.phase != Phase::Serving || is_waiting || may_write {
            return Turn::Again;
        }
        Turn::Waiting
    }

    fn try_turn(&mut self, backend: &mut Backend) -> io::Result<Turn> {
        if self.wants_input(backend) {
            match self.socket.read(&mut backend.scratch) {
                Err(error) if error.kind() == ErrorKind::UnexpectedEof => match self.phase {
                    Phase::Lingering(_) => return Ok(Turn::Closed),
                    Phase::Serving => self.phase = Phase::InputEnded,
                    Phase::InputEnded | Phase::Finishing => self.socket.is_readable = false,
                },
                result => result?,
            }
            backend.now = Instant::now();
        }
        let was_answered = self.queue.is_empty() && !self.socket.has_output();
        self.is_starved = self.advance(backend);
        let was_backlogged = self.backlog_bytes() > BACKLOG_BYTES_MAX;
        // If a pipeline begins with hits of the near cache, they wait for the next turn, which has further
        // replies. That saves a system call here and one in the client. The next tick ends the wait.
        let may_wait =
            was_answered && self.queue.in_flight > 0 && !self.is_alone && !was_backlogged;
        let has_written = !may_wait && self.socket.write()?;
        if has_written {
            self.progressed = backend.now;
        }
        // The limit is for replies, but the queue also has the requests.
        if self.backlog_bytes() > 2 * backend.settings.limits.client_bytes + BACKLOG_BYTES_MAX {
            tracing::warn!(
                client = self.id,
                "a client has too many unread replies and is disconnected"
            );
            backend.metrics.disconnects.memory.inc();
            return Ok(Turn::Closed);
        }
        // A blocked command would take an element that nobody receives.
        if self.socket.is_closed_by_peer && self.queue.is_blocked() {
            return Ok(Turn::Closed);
        }
        let is_flushed = self.queue.is_empty() && !self.socket.has_output();
        match self.phase {
            Phase::InputEnded if self.is_starved && is_flushed => return Ok(Turn::Closed),
            Phase::Finishing if is_flushed => {
                backend.release(self.id);
                self.socket.end_output()?;
                self.phase = Phase::Lingering(backend.now);
            }
            Phase::Lingering(since) if backend.now > since + LINGER => return Ok(Turn::Closed),
            _ => (),
        }
        let is_again = self.wants_input(backend) || (was_backlogged && has_written);
        Ok(if is_again { Turn::Again } else { Turn::Waiting })
    }

    fn wants_input(&self, backend: &Backend) -> bool {
        // Some libraries write a whole pipeline before they read, so input is also accepted while
        // the output is stuck.
        let is_stuck = !self.socket.is_writable && self.is_authenticated;
        let bytes_max = if is_stuck || self.is_starved {
            backend.settings.limits.client_bytes + READ_BYTES
        } else {
            READ_BYTES
        };
        let has_room = self.socket.input.len() < bytes_max;
        self.socket.is_readable && self.phase != Phase::InputEnded && has_room
    }

    /// Takes commands while their order and the limits allow it. Returns whether it needs input.
    fn advance(&mut self, backend: &mut Backend) -> bool {
        self.queue.retry(backend);
        let mut commands = 0;
        let is_starved = loop {
            self.emit(backend);
            if self.is_alone && self.queue.is_empty() {
                self.is_alone = false;
                self.note_session(backend);
                if std::mem::take(&mut self.is_watch_pending) {
                    self.settle_watch(backend);
                }
            }
            if !matches!(self.phase, Phase::Serving | Phase::InputEnded) {
                self.socket.input.clear();
                break false;
            }
            if !self.has_room() {
                break false;
            }
            let Some(request) = self.held.take().or_else(|| self.parse(backend)) else {
                break true;
            };
            if self.dispatch(&request, backend) == Step::Wait {
                self.held = Some(request);
                break false;
            }
            if self.is_authenticated && backend.hot.is_sample() {
                count_keys(&request, backend);
            }
            self.parser.recycle(request);
            commands += 1;
        };
        if commands > 0 {
            backend.metrics.commands.inc_by(commands);
        }
        is_starved
    }

    /// A client that loses its only server is disconnected, as it would be without the proxy.
    /// Libraries then connect again, whereas an error reply ends some workers, such as Celery's.
    fn emit(&mut self, backend: &Backend) {
        let is_only_server = backend.topology.is_standalone;
        self.queue.emit(&mut self.socket.output, is_only_server);
        if is_only_server && self.queue.has_lost_server() {
            backend.metrics.disconnects.server_lost.inc();
            self.queue.clear();
            self.finish();
        }
    }

    fn parse(&mut self, backend: &Backend) -> Option<Request> {
        let bytes_max = if self.is_authenticated {
            backend.settings.limits.client_bytes
        } else {
            ANONYMOUS_BYTES_MAX
        };
        let parsed = self.parser.next(&mut self.socket.input, bytes_max);
        parsed.unwrap_or_else(|error| {
            backend.metrics.disconnects.protocol.inc();
            self.answer(&resp::error(&format!("ERR Protocol error: {error}")));
            self.finish();
            None
        })
    }

    fn has_room(&self) -> bool {
        !self.is_alone && self.queue.has_room() && self.backlog_bytes() <= BACKLOG_BYTES_MAX
    }

    fn backlog_bytes(&self) -> usize {
        self.queue.bytes + self.socket.output.len()
    }

    fn is_idle(&self) -> bool {
        let has_input = !self.socket.input.is_empty() || self.socket.is_readable;
        let is_in_transaction = self.transaction.is_some() || self.watch.is_some();
        self.queue.is_empty() && self.held.is_none() && !has_input && !is_in_transaction
    }

    fn finish(&mut self) {
        if matches!(self.phase, Phase::Serving | Phase::InputEnded) {
            self.phase = Phase::Finishing;
        }
    }
}

fn count_keys(request: &Request, backend: &mut Backend) {
    if let Some(command) = backend.commands.find(request) {
        let keys = command.keys(request).map(|index| request.argument(index));
        backend.hot.count(keys);
    }
}
