//! `MULTI` and `WATCH`.
//!
//! The proxy collects a transaction and sends it as a whole at `EXEC`. Only a transaction after
//! `WATCH` needs a connection of its own.

use std::{mem, rc::Rc};

use bytes::BytesMut;
use orlop_contract::cache::Conflict;

use super::{
    Client,
    database::{self, Selects},
    dispatch::{Step, note_written},
};
use crate::{
    backend::{Backend, Call, Channel, Script},
    commands::{Command, Kind, Local},
    id::Id,
    near::Written,
    resp::{self, Request},
};

const MULTI: &[u8] = b"*1\r\n$5\r\nMULTI\r\n";
const EXEC: &[u8] = b"*1\r\n$4\r\nEXEC\r\n";
const CROSS_SLOT: &str = "CROSSSLOT Keys in request don't hash to the same slot";

#[derive(Debug)]
pub(super) struct Transaction {
    frames: BytesMut,
    commands: usize,
    slot: Option<u16>,
    written: Written,
    scripts: Vec<Rc<Script>>,
    /// `None` if it has no `SELECT`.
    selects: Option<Selects>,
    has_failed: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Watch {
    slot: u16,
    /// Database of the link.
    database: u32,
    /// Link that has confirmed the first `WATCH`.
    link: Option<Id>,
    /// Some key is not watched on that link, so the transaction is aborted.
    is_broken: bool,
}

impl Transaction {
    pub(super) fn bytes(&self) -> usize {
        self.frames.len()
    }

    pub(super) fn fail(&mut self) {
        self.has_failed = true;
        (self.frames, self.written) = (BytesMut::new(), Written::Nothing);
    }
}

impl Client {
    pub(super) fn multi(&mut self) -> Step {
        let mut transaction = Transaction {
            frames: MULTI.into(),
            commands: 0,
            slot: self.watch.map(|watch| watch.slot),
            written: Written::Nothing,
            scripts: Vec::new(),
            selects: None,
            has_failed: false,
        };
        let own = self.queue.session.database;
        if self.watch.is_some_and(|watch| watch.database != own) {
            transaction.frames.extend_from_slice(&database::select(own));
            transaction.selects.get_or_insert_default().has_leading = true;
        }
        self.transaction = Some(transaction);
        self.answer(&resp::OK)
    }

    pub(super) fn in_transaction(
        &mut self,
        request: &Request,
        command: &Command,
        backend: &mut Backend,
    ) -> Step {
        let is_standalone = backend.topology.is_standalone;
        match command.kind {
            _ if command.ends_transaction => {
                let name = request.shown(0);
                self.reject(&format!(
                    "ERR Command '{name}' not allowed inside a transaction"
                ))
            }
            Kind::Local(Local::Exec) => self.exec(backend),
            Kind::Local(Local::Discard) => {
                self.transaction = None;
                self.unwatch(backend);
                self.answer(&resp::OK)
            }
            Kind::Local(Local::Multi) => self.answer(b"-ERR MULTI calls can not be nested\r\n"),
            Kind::Local(Local::Watch) => self.answer(b"-ERR WATCH inside MULTI is not allowed\r\n"),
            Kind::Local(local @ (Local::Quit | Local::Reset)) => {
                self.local(local, request, backend)
            }
            Kind::Local(Local::Select) if !is_standalone && !request.is(1, "0") => {
                self.refuse_database(backend)
            }
            Kind::Local(Local::Info) | Kind::Flush if !is_standalone => self.unsupported(request),
            Kind::Local(
                Local::Ping | Local::Echo | Local::Unwatch | Local::Select | Local::Info,
            )
            | Kind::Keyed
            | Kind::Cacheable
            | Kind::Blocking
            | Kind::StreamRead
            | Kind::Split(_)
            | Kind::Flush
            | Kind::AnyNode(_) => match self.enqueue(request, command, backend) {
                Ok(()) => self.answer(b"+QUEUED\r\n"),
                Err(error) => self.reject(error),
            },
            Kind::Local(_)
            | Kind::AllPrimaries(_)
            | Kind::Kill
            | Kind::Scan
            | Kind::Subscription
            | Kind::Unsupported => self.unsupported(request),
        }
    }

    fn enqueue(
        &mut self,
        request: &Request,
        command: &Command,
        backend: &mut Backend,
    ) -> Result<(), &'static str> {
        let Some(transaction) = self.transaction.as_mut().filter(|t| !t.has_failed) else {
            return Ok(());
        };
        for index in command.keys(request) {
            let slot = backend.topology.slot_of(request.argument(index));
            if *transaction.slot.get_or_insert(slot) != slot {
                backend
                    .metrics
                    .note_conflict(Conflict::CrossSlot, backend.now);
                return Err(CROSS_SLOT);
            }
        }
        if transaction.bytes() + request.frame.len() > backend.settings.limits.client_bytes {
            return Err("ERR proxy: the transaction is larger than limits.clientBytes");
        }
        if command.kind == Kind::Local(Local::Select) {
            let asked = resp::number(request.argument(1)).map(|it| (transaction.commands, it));
            transaction
                .selects
                .get_or_insert_default()
                .asked
                .extend(asked);
        }
        transaction.frames.extend_from_slice(&request.frame);
        transaction.commands += 1;
        transaction
            .scripts
            .extend(backend.scripts.note(request, command));
        note_written(&mut transaction.written, request, command, backend);
        Ok(())
    }

    fn exec(&mut self, backend: &mut Backend) -> Step {
        let slot = self.transaction.as_ref().and_then(|t| t.slot);
        let has_selects = self
            .transaction
            .as_ref()
            .is_some_and(|t| t.selects.is_some());
        let must_be_alone = has_selects || self.watch.is_some();
        if !self.may_send(slot, backend) || (must_be_alone && !self.queue.is_empty()) {
            return Step::Wait;
        }
        let Some(mut transaction) = self.transaction.take().filter(|t| !t.has_failed) else {
            self.unwatch(backend);
            return self.reject("EXECABORT Transaction discarded because of previous errors.");
        };
        if let Some(selects) = &transaction.selects {
            let of_link = self
                .watch
                .map_or(self.queue.session.database, |it| it.database);
            transaction
                .frames
                .extend_from_slice(&database::select(of_link));
            transaction.commands += 1 + usize::from(selects.has_leading);
        }
        transaction.frames.extend_from_slice(EXEC);
        let mut call = Call {
            frame: mem::take(&mut transaction.frames).freeze(),
            slot,
            channel: Channel::Shared,
            preceding: 1 + transaction.commands,
            is_write: true,
            written: transaction.written,
            scripts: transaction.scripts,
        };
        if !must_be_alone {
            return self.send(call, backend);
        }
        if let Some(watch) = self.watch {
            let Some(link) = watch.link.filter(|_| !watch.is_broken) else {
                self.unwatch(backend);
                return self.answer(&self.queue.session.protocol.null_array());
            };
            call.channel = Channel::Watched(link);
        }
        (self.watch, self.queue.selects) = (None, transaction.selects);
        self.send_alone(call, backend)
    }

    pub(super) fn watch(&mut self, request: &Request, backend: &mut Backend) -> Step {
        if backend.product.is_none() {
            return self.await_discovery(backend);
        }
        let slot_of = |index| backend.topology.slot_of(request.argument(index));
        let slot = self.watch.map_or_else(|| slot_of(1), |watch| watch.slot);
        if (1..request.len()).any(|index| slot_of(index) != slot) {
            // A client that ignores the error must not commit without this key.
            self.watch
                .get_or_insert(Watch::new(slot, self.queue.session.database))
                .is_broken = true;
            backend
                .metrics
                .note_conflict(Conflict::CrossSlot, backend.now);
            return self.reject(CROSS_SLOT);
        }
        let call = Call {
            frame: request.frame.clone(),
            slot: Some(slot),
            channel: Channel::Watch,
            ..Call::default()
        };
        let step = self.send_alone(call, backend);
        if step == Step::Taken {
            self.watch
                .get_or_insert(Watch::new(slot, self.queue.session.database));
            self.is_watch_pending = true;
        }
        step
    }

    /// Takes the result of `WATCH` after its reply.
    pub(super) fn settle_watch(&mut self, backend: &mut Backend) {
        let result = self.queue.watched.take();
        let Some(watch) = self.watch.as_mut() else {
            return;
        };
        match result {
            Some((link, true)) if *watch.link.get_or_insert(link) == link => (),
            Some((other, true)) => {
                watch.is_broken = true;
                backend.unwatch(other);
            }
            Some((_, false)) | None => watch.is_broken = true,
        }
    }

    pub(super) fn unwatch(&mut self, backend: &mut Backend) {
        if let Some(link) = self.watch.take().and_then(|watch| watch.link) {
            backend.unwatch(link);
        }
    }
}

impl Watch {
    fn new(slot: u16, database: u32) -> Self {
        Self {
            slot,
            database,
            link: None,
            is_broken: false,
        }
    }
}
