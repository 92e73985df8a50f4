//! Commands of the proxy itself, with the same redirects and retries as those of clients.

use bytes::{Bytes, BytesMut};

use super::queue::Queue;
use crate::{
    backend::{Backend, Call, Outcome, Ticket},
    resp,
};

/// One command and its reply.
#[derive(Debug)]
pub(crate) struct InternalCall(Queue);

impl InternalCall {
    /// The second word is the key.
    pub(crate) fn send(words: &[&[u8]], is_write: bool, backend: &mut Backend) -> Self {
        let mut queue = Queue::new(backend.ids.next(), backend.now);
        let call = Call {
            frame: resp::strings(words),
            slot: words.get(1).map(|key| backend.topology.slot_of(key)),
            is_write,
            ..Call::default()
        };
        queue.send(call, None, backend);
        Self(queue)
    }

    /// Ignores the outcomes of other calls.
    pub(crate) fn deliver(&mut self, ticket: Ticket, outcome: Outcome, backend: &Backend) {
        if ticket.client == self.0.ticket().client {
            self.0.deliver(ticket, outcome, backend);
        }
    }

    /// Repeats a refused command. Returns the reply once.
    pub(crate) fn poll(&mut self, backend: &mut Backend) -> Option<Bytes> {
        let mut reply = BytesMut::new();
        self.0.retry(backend);
        self.0.emit(&mut reply, false);
        (!reply.is_empty()).then(|| reply.freeze())
    }
}
