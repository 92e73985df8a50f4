//! `SELECT`.
//!
//! Each link stays in one database, and a client uses the links of its own. A `SELECT` reaches the
//! server only within a transaction that ends by selecting the database of its link again. So the
//! server decides which numbers exist, and other clients of the link notice nothing.

use bytes::{Bytes, BytesMut};
use orlop_contract::cache::Conflict;

use super::{Client, dispatch::Step};
use crate::{
    backend::{Backend, Call},
    resp::{self, Request, Value},
};

/// Error for each command after a refused `SELECT`. Some libraries only log the refusal, and would
/// then change the keys of another database.
pub(super) const NO_DATABASE: &str = "ERR proxy: the last SELECT was refused, so this connection has no database; \
     select one that exists, which with shards is only database 0";

/// The `SELECT`s in a transaction.
#[derive(Debug, Default)]
pub(super) struct Selects {
    /// Position among the commands of the client, and database.
    pub(super) asked: Vec<(usize, u32)>,
    /// Whether the proxy has put one before the commands of the client.
    pub(super) has_leading: bool,
    /// Whether the client has sent one `SELECT` and no transaction.
    is_single: bool,
}

impl Client {
    pub(super) fn select(&mut self, request: &Request, backend: &mut Backend) -> Step {
        let wanted = resp::number::<u32>(request.argument(1));
        if wanted != Some(self.queue.session.database) && !self.queue.is_empty() {
            return Step::Wait;
        }
        if let Some(database) = wanted.filter(|it| *it < backend.databases) {
            (self.queue.session.database, self.queue.has_no_database) = (database, false);
            self.note_session(backend);
            return self.answer(&resp::OK);
        }
        if backend.product.is_none() {
            let step = self.await_discovery(backend);
            self.queue.has_no_database |= step == Step::Taken;
            return step;
        }
        if !backend.topology.is_standalone {
            return self.refuse_database(backend);
        }
        let back = select(self.queue.session.database);
        let frames = [
            &resp::strings(&["MULTI"])[..],
            &request.frame,
            &back,
            &resp::strings(&["EXEC"]),
        ];
        let call = Call {
            frame: frames.concat().into(),
            preceding: 3,
            ..Call::default()
        };
        self.queue.has_no_database = true;
        self.queue.selects = Some(Selects {
            asked: Vec::from_iter(wanted.map(|database| (0, database))),
            has_leading: false,
            is_single: true,
        });
        self.send_alone(call, backend)
    }

    pub(super) fn refuse_database(&mut self, backend: &mut Backend) -> Step {
        backend
            .metrics
            .note_conflict(Conflict::Database, backend.now);
        self.queue.has_no_database = true;
        self.reject("ERR DB index is out of range: a cache with shards has only database 0")
    }

    /// Records the protocol and the database after a change.
    pub(super) fn note_session(&self, backend: &mut Backend) {
        let session = self.queue.session;
        backend.databases = backend.databases.max(session.database.saturating_add(1));
        backend.directory.change(self.id, |it| it.session = session);
    }
}

pub(super) fn select(database: u32) -> Bytes {
    resp::strings(&["SELECT", &database.to_string()])
}

impl Selects {
    /// Takes the reply to `EXEC`. Returns the reply for the client, and the last database that the
    /// server has accepted.
    pub(super) fn finish(&self, reply: &Bytes) -> (Bytes, Option<u32>) {
        let items = Value::parse(reply).map_or_default(|it| it.items);
        // A transaction that was not executed has no items.
        let Some(own) = items.get(usize::from(self.has_leading)..items.len().wrapping_sub(1))
        else {
            return (reply.clone(), None);
        };
        let is_accepted =
            |(at, _): &&(usize, u32)| own.get(*at).is_some_and(|it| it.frame == resp::OK);
        let database = self.asked.iter().rfind(is_accepted).map(|(_, it)| *it);
        let mut shortened = BytesMut::new();
        if !self.is_single {
            resp::put_header(&mut shortened, b'*', own.len());
        }
        shortened.extend(own.iter().map(|item| item.frame.clone()));
        (shortened.freeze(), database)
    }
}
