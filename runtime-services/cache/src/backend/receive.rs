//! Replies of nodes.

use std::{mem, time::Instant};

use bytes::Bytes;
use mio::event::Event;
use orlop_contract::cache::Conflict;

use super::{
    Backend, Delivery, Outcome, Refusal,
    link::{LinkError, Pending, Purpose, Role},
    refusal::{self, Refused, is_busy},
};
use crate::{
    id::Id,
    resp::{self, Frame, Value},
};

/// Replies to `END_MARK`. RESP2 has the second form while there are subscriptions.
const END_REPLY: &[u8] = b"$5\r\norlop\r\n";
const SUBSCRIBED_END_REPLY: &[u8] = b"*2\r\n$4\r\npong\r\n$5\r\norlop\r\n";

impl Backend {
    pub(crate) fn note(&mut self, id: Id, event: &Event) {
        let Some(link) = self.links.get_mut(&id) else {
            return;
        };
        let was_readable = link.socket.is_readable;
        link.socket.note(event);
        if link.socket.is_readable && !was_readable {
            self.readable.push(id);
        }
        if link.socket.has_output() {
            self.unflushed.push(id);
        }
    }

    /// Reads once from each link that has input.
    pub(crate) fn receive(&mut self) {
        let mut readable = mem::take(&mut self.readable);
        readable.retain(|id| {
            self.read(*id).unwrap_or_else(|error| {
                self.close(*id, &error);
                false
            })
        });
        self.readable = readable;
    }

    /// Returns whether there is more input.
    fn read(&mut self, id: Id) -> Result<bool, LinkError> {
        let Some(link) = self.links.get_mut(&id) else {
            return Ok(false);
        };
        link.socket.read(&mut self.scratch)?;
        self.now = Instant::now();
        link.heard = self.now;
        // The input may have advanced the handshake of TLS.
        if link.socket.has_output() {
            self.unflushed.push(id);
        }
        while let Some(link) = self.links.get_mut(&id) {
            let bytes_max = self.settings.limits.client_bytes;
            let Some(frame) = link.scanner.next(&mut link.socket.input, bytes_max)? else {
                return Ok(link.socket.is_readable);
            };
            let (node, role) = (link.node, link.role);
            let reply = match (frame, role) {
                (Frame::Whole(reply), _) => reply,
                // The frame can be an invalidation or a message, whose loss must be noticed.
                (Frame::TooLarge, Role::Monitor | Role::Subscription(_)) => {
                    return Err(LinkError::Unexpected);
                }
                (Frame::TooLarge, Role::Shared | Role::Private(_)) => {
                    self.metrics.failures.reply_too_large.inc();
                    resp::error("ERR proxy: the reply is larger than limits.clientBytes")
                }
            };
            if !link.is_greeted() {
                self.greeting(id, &reply)?;
            } else if let Role::Subscription(client) = role {
                self.relay(id, client, reply)?;
            } else if role == Role::Monitor && reply.starts_with(b">") {
                self.invalidation(node, &reply)?;
            } else {
                let first = link.pending.front_mut().ok_or(LinkError::Unexpected)?;
                if first.preceding > 0 {
                    first.preceding -= 1;
                    if matches!(first.purpose, Purpose::Fill(_)) || resp::is_error(&reply) {
                        first.noted.get_or_insert(reply);
                    }
                } else if let Some(pending) = link.pending.pop_front() {
                    if let Purpose::Load(script) = pending.purpose
                        && resp::is_error(&reply)
                    {
                        // The client gets `NOSCRIPT`, and the next use tries again.
                        link.scripts.remove(&script);
                    }
                    self.complete(node, pending, reply)?;
                }
            }
        }
        Ok(false)
    }

    fn greeting(&mut self, id: Id, reply: &Bytes) -> Result<(), LinkError> {
        if let Some(text) = resp::error_text(reply) {
            // The error for an unknown command repeats its arguments, with the password.
            if text.starts_with("ERR unknown command") {
                return Err(LinkError::OldServer);
            }
            return Err(LinkError::Refused(text.to_owned()));
        }
        let Some(link) = self.links.get_mut(&id) else {
            return Ok(());
        };
        link.greeted();
        self.unflushed.push(id);
        if link.role == Role::Monitor {
            let node = link.node;
            self.monitor_greeted(node, id, reply)?;
        }
        Ok(())
    }

    fn relay(&mut self, id: Id, client: Id, frame: Bytes) -> Result<(), LinkError> {
        // A server in these states also refuses the mark.
        if is_busy(&frame) {
            return Err(LinkError::Refused(
                "it is busy or loads its data".to_owned(),
            ));
        }
        let Some(link) = self.links.get_mut(&id) else {
            return Ok(());
        };
        if frame != SUBSCRIBED_END_REPLY && frame != END_REPLY {
            if !link.pending.is_empty() {
                count_subscriptions(&frame, &mut link.subscriptions);
            }
            self.deliveries.push(Delivery::Message(client, frame));
            return Ok(());
        }
        let is_subscribed = link.subscriptions != [0; 2];
        if let Some(Purpose::Call(sent)) = link.pending.pop_front().map(|it| it.purpose) {
            self.deliveries
                .push(Delivery::Subscribed(client, is_subscribed));
            self.finish(&sent, Outcome::Reply(Bytes::new()));
        }
        Ok(())
    }

    fn complete(&mut self, node: Id, pending: Pending, reply: Bytes) -> Result<(), LinkError> {
        match pending.purpose {
            Purpose::Call(sent) => {
                // A transaction is discarded if one of its commands was not queued.
                let cause = pending.noted.filter(|_| reply.starts_with(b"-EXECABORT"));
                let may_be_on_replica = sent.is_transaction && self.topology.is_standalone;
                let cause =
                    cause.or_else(|| may_be_on_replica.then(|| refusal::of_replica(&reply))?);
                let outcome = match cause {
                    None => self.outcome(node, sent.slot, reply),
                    Some(cause) => match self.outcome(node, sent.slot, cause) {
                        Outcome::Reply(cause) => Outcome::Reply(resp::error(&format!(
                            "EXECABORT Transaction discarded because of: {}",
                            resp::error_text(&cause).unwrap_or_default()
                        ))),
                        other => other,
                    },
                };
                self.finish(&sent, outcome);
            }
            Purpose::Fill(fill) => {
                let slot = self.fills.get(&fill).map_or(0, |fill| fill.slot);
                let outcome = self.outcome(node, slot, reply);
                let life = pending.noted.and_then(|noted| resp::integer_of(&noted));
                self.finish_fill(fill, life, &outcome);
            }
            Purpose::Commands => self.commands_listed(&reply)?,
            Purpose::Tracking => self.tracking_answered(node, &reply),
            Purpose::Heartbeat(sent) => self.heartbeat_answered(node, sent, &reply)?,
            // Without `UNWATCH`, the next transaction on the link would depend on old keys.
            Purpose::Unwatch if resp::is_error(&reply) => return Err(LinkError::Unexpected),
            Purpose::Unwatch | Purpose::Load(_) => (),
        }
        Ok(())
    }

    fn outcome(&mut self, node: Id, slot: u16, reply: Bytes) -> Outcome {
        let Some(refused) = refusal::parse(&reply, slot) else {
            if refusal::is_cross_slot(&reply) {
                self.metrics.note_conflict(Conflict::CrossSlot, self.now);
            }
            return Outcome::Reply(reply);
        };
        let target = match refused {
            Refused::Moved(target) | Refused::Ask(target) => self.topology.endpoint(target, node),
            Refused::Temporarily(_) => None,
        };
        let mut owner = None;
        let refusal = match (refused, target) {
            (Refused::Moved(_), Some(address)) => {
                owner = Some(self.topology.node_at(address, self.now));
                Refusal::Moved
            }
            (Refused::Ask(_), Some(address)) => Refusal::Ask(address),
            (Refused::Temporarily(why), _) => Refusal::Unavailable(why.to_owned()),
            (_, None) => Refusal::Unavailable("the slot is on an unknown node".to_owned()),
        };
        self.topology.unsettle(slot, owner, self.now);
        Outcome::Refused(refusal)
    }
}

/// Takes the numbers of subscriptions from a confirmation. Other frames change nothing.
fn count_subscriptions(frame: &Bytes, [ordinary, of_shard]: &mut [usize; 2]) {
    let Some([kind, _, count]) =
        Value::parse(frame).and_then(|it| <[Value; 3]>::try_from(it.items).ok())
    else {
        return;
    };
    let counter = match &*kind.text {
        b"subscribe" | b"unsubscribe" | b"psubscribe" | b"punsubscribe" => ordinary,
        b"ssubscribe" | b"sunsubscribe" => of_shard,
        _ => return,
    };
    *counter = count.number().unwrap_or(*counter);
}
