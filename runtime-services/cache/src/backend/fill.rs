//! Reads through the near cache.

use std::time::{Duration, Instant};

use bytes::{Bytes, BytesMut};

use super::{Backend, Delivery, Outcome, Ticket, link::Purpose};
use crate::{
    id::Id,
    near::{Class, Filled, Lookup, Read},
    resp::{self, Protocol, Request},
};

/// A read on its way to a server, and the clients that wait for its reply.
#[derive(Debug)]
pub(super) struct Fill {
    key: Bytes,
    pub(super) slot: u16,
    sent: Instant,
    waiters: Vec<Ticket>,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum NearRead {
    Answered,
    /// The ticket gets a delivery.
    Pending,
    /// The caller sends the request like any other.
    Uncached,
}

impl Backend {
    /// Passes a cached reply to `answer`, or arranges a fill. Warming has no ticket.
    pub(crate) fn read_near(
        &mut self,
        ticket: Option<Ticket>,
        protocol: Protocol,
        request: &Request,
        slot: u16,
        answer: impl FnOnce(&[u8]),
    ) -> NearRead {
        let key = request.argument(1);
        let Some(class) = self.near.class(key) else {
            return NearRead::Uncached;
        };
        let read = Read {
            key,
            request: &request.frame,
            protocol,
            generation: self.topology.slot(slot).generation,
        };
        let lookup = if self.is_leased(slot) {
            self.near.lookup(read, self.now)
        } else {
            Lookup::Bypass
        };
        let reads = &self.metrics.reads;
        let fill = match lookup {
            Lookup::Hit(reply) => {
                reads.hit.inc();
                answer(reply);
                return NearRead::Answered;
            }
            Lookup::Stale { reply, is_filling } => {
                reads.stale.inc();
                answer(reply);
                if !is_filling {
                    self.begin_fill(read, request, class, slot);
                }
                return NearRead::Answered;
            }
            Lookup::Filling(fill) => {
                reads.collapsed.inc();
                Some(fill)
            }
            Lookup::Miss => {
                reads.miss.inc();
                self.begin_fill(read, request, class, slot)
            }
            Lookup::Bypass => {
                reads.bypass.inc();
                None
            }
        };
        let Some(fill) = fill.and_then(|fill| self.fills.get_mut(&fill)) else {
            return NearRead::Uncached;
        };
        fill.waiters.extend(ticket);
        NearRead::Pending
    }

    /// Whether all changes in the slot that are older than the maximum age have been reported.
    fn is_leased(&self, slot: u16) -> bool {
        let slot = self.topology.slot(slot);
        let owner = slot.owner.and_then(|id| self.topology.nodes.get(&id));
        slot.is_tracked && owner.is_some_and(|node| self.now < node.confirmed + self.max_age)
    }

    /// Returns `None` if the primary is unreachable.
    fn begin_fill(
        &mut self,
        read: Read<'_>,
        request: &Request,
        class: Class,
        slot: u16,
    ) -> Option<Id> {
        let node = self.topology.slot(slot).owner?;
        let link = self.shared_link(node, read.protocol.session()).ok()?;
        // A server reports an expired key only when it deletes the key, which can be much later.
        let mut life = BytesMut::with_capacity(read.key.len() + 32);
        life.extend_from_slice(b"*2\r\n$4\r\nPTTL\r\n");
        resp::put_string(&mut life, read.key);
        let id = self.ids.next();
        self.push(link, &[&life, read.request], 1, Purpose::Fill(id))
            .then_some(())?;
        self.near.begin_fill(read, class, id);
        let fill = Fill {
            key: request.shared(1),
            slot,
            sent: self.now,
            waiters: Vec::new(),
        };
        self.fills.insert(id, fill);
        Some(id)
    }

    /// `life_millis` is the reply to `PTTL`, which is negative for a key that does not expire.
    pub(super) fn finish_fill(&mut self, id: Id, life_millis: Option<i64>, outcome: &Outcome) {
        let Some(fill) = self.fills.remove(&id) else {
            return;
        };
        let filled = match (outcome, life_millis) {
            (Outcome::Reply(reply), Some(millis)) if !resp::is_error(reply) => Some(Filled {
                reply,
                sent: fill.sent,
                life: u64::try_from(millis).ok().map(Duration::from_millis),
            }),
            _ => None,
        };
        self.near.end_fill(&fill.key, id, filled);
        let waiters = fill.waiters.into_iter();
        let deliveries = waiters.map(|ticket| Delivery::Outcome(ticket, outcome.clone()));
        self.deliveries.extend(deliveries);
    }
}
