//! The way of each request.

use std::{rc::Rc, time::Duration};

use orlop_contract::cache::Conflict;

use super::{Client, database::NO_DATABASE, split};
use crate::{
    backend::{Backend, Call, Channel, NearRead},
    commands::{Combine, Command, Kind, Local},
    near::Written,
    resp::{self, Request},
};

/// Longest wait of a command for the first replies of all nodes after the start.
const DISCOVERY_TIME_MAX: Duration = Duration::from_secs(15);

const PARTIAL_SCRIPT: &str = "ERR proxy: this script has no keys, so it would search one shard only; \
     send KEYS, SCAN and the like as commands, or use a cache without shards";

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    Taken,
    /// The request is offered again after the next reply or tick.
    Wait,
}

impl Client {
    pub(super) fn dispatch(&mut self, request: &Request, backend: &mut Backend) -> Step {
        let command = backend.commands.find(request).map(Rc::clone);
        let kind = command.as_ref().map(|command| command.kind);
        if let Some(error) = self.forbidden(request, kind) {
            return self.reject(&error);
        }
        let Some(command) = command else {
            return self.unknown(request, backend);
        };
        if !command.accepts_length(request) {
            return self.wrong_length(request);
        }
        if is_partial_script(request, &command, backend) {
            backend
                .metrics
                .note_conflict(Conflict::KeylessScript, backend.now);
            return self.reject(PARTIAL_SCRIPT);
        }
        if self.transaction.is_some() {
            return self.in_transaction(request, &command, backend);
        }
        match command.kind {
            Kind::Local(local) => self.local(local, request, backend),
            Kind::Keyed | Kind::AnyNode(_) => self.send(call(request, &command, backend), backend),
            Kind::Cacheable => self.read(request, backend),
            Kind::StreamRead if !(1..request.len()).any(|index| request.is(index, "block")) => {
                self.send(call(request, &command, backend), backend)
            }
            Kind::Blocking | Kind::StreamRead => {
                let mut call = call(request, &command, backend);
                call.channel = Channel::Blocking;
                self.send_alone(call, backend)
            }
            Kind::Subscription => self.subscription(request, backend),
            Kind::Split(combine) => self.split(request, &command, combine, backend),
            Kind::AllPrimaries(combine) => self.on_all(request, &command, combine, backend),
            Kind::Flush => self.on_all(request, &command, Combine::First, backend),
            Kind::Kill => self.on_all(request, &command, Combine::AnySuccess, backend),
            Kind::Scan => self.on_shards(backend, |shards| split::scan(request, shards)),
            Kind::Unsupported => self.unsupported(request),
        }
    }

    pub(super) fn answer(&mut self, reply: &[u8]) -> Step {
        self.queue.answer(reply, &mut self.socket.output);
        Step::Taken
    }

    /// Answers with an error, after which a transaction is discarded.
    pub(super) fn reject(&mut self, error: &str) -> Step {
        if let Some(transaction) = &mut self.transaction {
            transaction.fail();
        }
        self.answer(&resp::error(error))
    }

    fn wrong_length(&mut self, request: &Request) -> Step {
        let name = request.shown(0);
        self.reject(&format!(
            "ERR wrong number of arguments for '{name}' command"
        ))
    }

    pub(super) fn unsupported(&mut self, request: &Request) -> Step {
        let name = request.shown(0);
        self.reject(&format!("ERR proxy: this use of '{name}' is not supported"))
    }

    pub(super) fn send(&mut self, call: Call, backend: &mut Backend) -> Step {
        if !self.may_send(call.slot, backend) {
            return Step::Wait;
        }
        self.queue.send(call, None, backend);
        Step::Taken
    }

    /// Sends a call after all earlier replies. Later commands wait for its reply.
    pub(super) fn send_alone(&mut self, call: Call, backend: &mut Backend) -> Step {
        if !self.queue.is_empty() {
            return Step::Wait;
        }
        self.is_alone = true;
        self.send(call, backend)
    }

    /// Whether a command for the slot cannot overtake one that is on its way. That could happen if
    /// slots have new owners, or if the keys of this slot are on two nodes.
    pub(super) fn may_send(&mut self, slot: Option<u16>, backend: &Backend) -> bool {
        let topology = &backend.topology;
        if self.queue.in_flight == 0 {
            self.topology_version = topology.version;
            return true;
        }
        let is_settled = slot.is_none_or(|slot| topology.slot(slot).is_settled);
        is_settled && self.topology_version == topology.version
    }

    /// Error for a command that the state of the connection does not allow.
    fn forbidden(&self, request: &Request, kind: Option<Kind>) -> Option<String> {
        use Local::{Auth, Hello, Ping, Quit, Reset};
        match kind {
            Some(Kind::Local(Quit | Reset)) => None,
            Some(Kind::Local(Auth | Hello)) if !self.is_authenticated => None,
            _ if !self.is_authenticated => Some("NOAUTH Authentication required.".to_owned()),
            Some(Kind::Local(Ping) | Kind::Subscription) => None,
            _ if self.is_subscribed => Some(format!(
                "ERR Can't execute '{}': a subscriber with RESP2 can only change its \
                 subscriptions, or send PING, QUIT and RESET",
                request.shown(0)
            )),
            Some(Kind::Local(_)) => None,
            _ if self.queue.has_no_database => Some(NO_DATABASE.to_owned()),
            _ => None,
        }
    }

    fn unknown(&mut self, request: &Request, backend: &mut Backend) -> Step {
        if backend.product.is_none() {
            return self.await_discovery(backend);
        }
        // A server can take a name with a zero byte for the name before that byte.
        let has_zero = (0..2).any(|index| request.argument(index).contains(&0));
        if self.transaction.is_some() || has_zero {
            return self.reject(&format!("ERR unknown command '{}'", request.shown(0)));
        }
        // The server has the right error. It may also have loaded a module since it was asked.
        let call = Call {
            frame: request.frame.clone(),
            is_write: true,
            ..Call::default()
        };
        self.send(call, backend)
    }

    pub(super) fn await_discovery(&mut self, backend: &Backend) -> Step {
        if backend.now < backend.started + backend.settings.retry_time.min(DISCOVERY_TIME_MAX) {
            return Step::Wait;
        }
        backend.metrics.failures.not_executed.inc();
        self.reject("ERR proxy: the command was not executed: a primary has never been reached")
    }

    fn read(&mut self, request: &Request, backend: &mut Backend) -> Step {
        let slot = backend.topology.slot_of(request.argument(1));
        if !self.may_send(Some(slot), backend) {
            return Step::Wait;
        }
        // A value that was read after `WATCH` decides about a write, so it must be current. An
        // invalidation does not name the database, so only database 0 is cached.
        let read = if self.watch.is_some() || self.queue.session.database != 0 {
            NearRead::Uncached
        } else {
            let (ticket, protocol) = (self.queue.ticket(), self.queue.session.protocol);
            backend.read_near(Some(ticket), protocol, request, slot, |reply| {
                self.queue.answer(reply, &mut self.socket.output);
            })
        };
        let call = || Call {
            frame: request.frame.clone(),
            slot: Some(slot),
            ..Call::default()
        };
        match read {
            NearRead::Answered => (),
            NearRead::Pending => self.queue.expect(call()),
            NearRead::Uncached => self.queue.send(call(), None, backend),
        }
        Step::Taken
    }

    fn subscription(&mut self, request: &Request, backend: &mut Backend) -> Step {
        let call = Call {
            frame: request.frame.clone(),
            channel: Channel::Subscription,
            ..Call::default()
        };
        self.send_alone(call, backend)
    }

    fn split(
        &mut self,
        request: &Request,
        command: &Command,
        combine: Combine,
        backend: &mut Backend,
    ) -> Step {
        if !(request.len() - 1).is_multiple_of(split::arguments_per_key(combine)) {
            return self.wrong_length(request);
        }
        let Some(parts) = split::by_slot(request, command, combine, backend) else {
            return self.send(call(request, command, backend), backend);
        };
        if !parts.0.iter().all(|call| self.may_send(call.slot, backend)) {
            return Step::Wait;
        }
        self.send_parts(parts, backend)
    }

    fn on_all(
        &mut self,
        request: &Request,
        command: &Command,
        combine: Combine,
        backend: &mut Backend,
    ) -> Step {
        let scripts = backend.scripts.note(request, command);
        self.on_shards(backend, |shards| {
            Ok(split::to_all(request, command, combine, &scripts, shards))
        })
    }

    fn on_shards(
        &mut self,
        backend: &mut Backend,
        divide: impl FnOnce(&[u16]) -> Result<split::Parts, &'static str>,
    ) -> Step {
        if !self.queue.is_empty() {
            return Step::Wait;
        }
        match backend.topology.shards().map(|shards| divide(&shards)) {
            None => self.await_discovery(backend),
            Some(Err(error)) => self.reject(error),
            Some(Ok(parts)) => {
                self.is_alone = true;
                self.send_parts(parts, backend)
            }
        }
    }

    pub(super) fn send_parts(
        &mut self,
        (calls, merge): split::Parts,
        backend: &mut Backend,
    ) -> Step {
        let mut merge = Some(merge);
        for call in calls {
            self.queue.send(call, merge.take(), backend);
        }
        Step::Taken
    }
}

/// Whether the request runs a script that is meant for all keys, but would reach one of several shards.
fn is_partial_script(request: &Request, command: &Command, backend: &Backend) -> bool {
    command.script_use.is_some()
        && backend.topology.has_several_shards()
        && command.keys(request).next().is_none()
        && backend.scripts.is_global(request, command)
}

/// The call for the primary of the first key. The server refuses keys of other slots.
fn call(request: &Request, command: &Command, backend: &mut Backend) -> Call {
    let key = command.keys(request).next();
    let mut written = Written::Nothing;
    note_written(&mut written, request, command, backend);
    Call {
        frame: request.frame.clone(),
        slot: key.map(|index| backend.topology.slot_of(request.argument(index))),
        is_write: command.is_write,
        written,
        scripts: backend.scripts.note(request, command),
        ..Call::default()
    }
}

pub(super) fn note_written(
    written: &mut Written,
    request: &Request,
    command: &Command,
    backend: &Backend,
) {
    if command.kind == Kind::Flush {
        *written = Written::All;
    } else if command.is_write {
        for index in command.possible_keys(request) {
            if backend.near.class(request.argument(index)).is_some() {
                written.add(request.shared(index));
            }
        }
    }
}
