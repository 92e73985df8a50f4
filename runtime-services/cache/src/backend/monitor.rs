//! The monitor link of each node: commands, heartbeats and invalidations.
//!
//! A heartbeat asks a node for its role. The reply confirms the slots of the node, and it follows the
//! invalidations of all writes that were acknowledged before the heartbeat was sent.

use std::{
    net::SocketAddr,
    time::{Duration, Instant},
};

use bytes::Bytes;

use super::{
    Backend, Product,
    link::{Link, LinkError, Purpose, Role},
    refusal::is_busy,
};
use crate::{
    id::Id,
    resp::{self, Protocol, Value},
    topology::{Node, Tracking, View},
};

/// Longest interval of heartbeats. It is also the delay in which a failover is noticed.
const HEARTBEAT_INTERVAL_MAX: Duration = Duration::from_millis(250);
/// Number of heartbeats within the maximum age, so that a late reply does not pause the near cache.
const HEARTBEATS_PER_MAX_AGE: u32 = 4;
/// The links to a silent node without slots are closed after this part of the timeout of replies.
/// Its replica has taken over, and clients need not wait longer.
const REPLACED_SHARE: u32 = 5;

/// The question that a heartbeat asks.
enum Heartbeat {
    Cluster,
    /// A single server need not permit `ROLE`.
    Greeting,
    Role,
    Sentinel,
}

impl Backend {
    /// Follows the members of the cluster, sends heartbeats and enforces time limits.
    pub(crate) fn tick(&mut self, seeds: &[SocketAddr]) {
        let mut wanted = self.topology.members();
        wanted.extend(seeds);
        for address in &wanted {
            self.topology.node_at(*address, self.now);
        }
        self.note_silence();
        // A primary that has only lost its witnesses may still answer the commands that it has.
        let has_primary = self.topology.served_slots > 0;
        let may_be_replaced = has_primary || !self.topology.has_sentinels;
        if has_primary && self.topology.has_sentinels {
            self.witnessed = self.now;
        }
        let nodes = self.topology.nodes.iter();
        let nodes = nodes.map(|(id, node)| (*id, node.address, node.is_silent));
        for (id, address, is_silent) in nodes.collect::<Vec<_>>() {
            if is_silent && may_be_replaced && !self.topology.owns_slots(id) {
                let is_wanted = wanted.contains(&address);
                self.close_where(&LinkError::Silent, |link| {
                    link.node == id && (link.role != Role::Monitor || !is_wanted)
                });
                if !is_wanted {
                    self.topology.nodes.remove(&id);
                }
            }
            self.monitor(id);
        }
        let (now, limit) = (self.now, self.settings.reply_timeout);
        self.close_where(&LinkError::Silent, |link| {
            link.owes_reply() && now > link.heard + limit && !link.socket.is_readable
        });
        self.move_subscribers();
        for link in self.links.values_mut() {
            link.socket.shrink();
        }
    }

    fn note_silence(&mut self) {
        let nodes = self.topology.nodes.iter();
        let changed = nodes.filter(|(_, node)| node.is_silent != self.is_silent(node));
        let changed: Vec<_> = changed.map(|(id, _)| *id).collect();
        for (id, node) in &mut self.topology.nodes {
            node.is_silent ^= changed.contains(id);
        }
        if !changed.is_empty() && self.topology.has_sentinels {
            self.topology.update();
        }
    }

    /// `PUBLISH` counts only the subscribers of its own node, and each node reports only its own
    /// keyspace events. So subscribers of a former primary are disconnected, and subscribe again.
    fn move_subscribers(&mut self) {
        let Some(primary) = self.topology.slot(0).owner else {
            return;
        };
        if self.topology.default_slot == 0 && self.topology.served_slots > 0 {
            self.close_where(&LinkError::Replaced, |link| {
                matches!(link.role, Role::Subscription(_)) && link.node != primary
            });
        }
    }

    /// A pause of the proxy itself, in which it has sent no heartbeat, does not count.
    fn is_silent(&self, node: &Node) -> bool {
        let is_late = |since| self.now > since + self.settings.reply_timeout / REPLACED_SHARE;
        let monitor = node.monitor.and_then(|id| self.links.get(&id));
        match monitor.filter(|link| link.is_greeted()) {
            Some(link) => link.owes_reply() && is_late(link.heard),
            None => is_late(node.confirmed),
        }
    }

    fn close_where(&mut self, error: &LinkError, condition: impl Fn(&Link) -> bool) {
        let links = self.links.iter().filter(|(_, link)| condition(link));
        for id in links.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.close(id, error);
        }
    }

    /// Connects, or sends a heartbeat if it is due.
    fn monitor(&mut self, id: Id) {
        let Some(node) = self.topology.nodes.get_mut(&id) else {
            return;
        };
        let Some(monitor) = node.monitor else {
            // `connect` logs a failure, and the next tick tries again.
            let monitor = self
                .connect(id, Role::Monitor, Protocol::Resp3.session())
                .ok();
            if let Some(node) = self.topology.nodes.get_mut(&id) {
                node.monitor = monitor;
            }
            return;
        };
        let link = self.links.get(&monitor);
        let is_idle = link.is_some_and(|link| link.is_greeted() && link.pending.is_empty());
        if is_idle && self.now >= node.next_heartbeat {
            let interval = HEARTBEAT_INTERVAL_MAX.min(self.max_age / HEARTBEATS_PER_MAX_AGE);
            node.next_heartbeat = self.now + interval;
            self.send_heartbeat(id, monitor);
        }
    }

    fn send_heartbeat(&mut self, node: Id, link: Id) {
        let request = resp::strings(match self.heartbeat_of(node) {
            Heartbeat::Cluster => &["CLUSTER", "NODES"][..],
            Heartbeat::Greeting => &["HELLO", "3"],
            Heartbeat::Role => &["ROLE"],
            Heartbeat::Sentinel => &["SENTINEL", "MASTERS"],
        });
        self.push(link, &[&request], 0, Purpose::Heartbeat(self.now));
    }

    fn heartbeat_of(&self, node: Id) -> Heartbeat {
        match self.topology.nodes.get(&node) {
            Some(node) if node.is_sentinel => Heartbeat::Sentinel,
            _ if self.topology.has_sentinels => Heartbeat::Role,
            _ if self.topology.is_standalone => Heartbeat::Greeting,
            _ => Heartbeat::Cluster,
        }
    }

    pub(super) fn monitor_greeted(
        &mut self,
        id: Id,
        link: Id,
        reply: &Bytes,
    ) -> Result<(), LinkError> {
        let hello = Value::parse(reply).ok_or(LinkError::Unexpected)?;
        let field = |name| {
            let value = hello.get(name).ok_or(LinkError::Unexpected)?;
            Ok::<_, LinkError>(String::from_utf8_lossy(&value.text).into_owned())
        };
        let mode = field("mode")?;
        if let Some(node) = self.topology.nodes.get_mut(&id) {
            node.is_sentinel = mode == "sentinel";
        }
        if mode != "sentinel" {
            let is_standalone = mode != "cluster";
            // Requests on their way depend on the slots of their keys.
            let is_known = self.product.is_some() || self.topology.has_sentinels;
            if is_known && is_standalone != self.topology.is_standalone {
                let text = "its setting cluster-enabled differs from that of the first server";
                return Err(LinkError::Refused(text.to_owned()));
            }
            self.topology.is_standalone = is_standalone;
            let (name, version) = (field("server")?, field("version")?);
            self.greeted_product = Some(Product { name, version });
            self.push(link, &[&resp::strings(&["COMMAND"])], 0, Purpose::Commands);
        }
        self.send_heartbeat(id, link);
        Ok(())
    }

    pub(super) fn commands_listed(&mut self, reply: &Bytes) -> Result<(), LinkError> {
        refuse_error(reply)?;
        let descriptions = Value::parse(reply).ok_or(LinkError::Unexpected)?;
        self.commands
            .learn(&descriptions, self.topology.is_standalone)
            .ok_or(LinkError::OldServer)?;
        self.product.clone_from(&self.greeted_product);
        Ok(())
    }

    pub(super) fn heartbeat_answered(
        &mut self,
        id: Id,
        sent: Instant,
        reply: &Bytes,
    ) -> Result<(), LinkError> {
        // The near cache pauses until the server answers heartbeats again.
        if is_busy(reply) {
            return Ok(());
        }
        refuse_error(reply)?;
        let heartbeat = self.heartbeat_of(id);
        let Some(node) = self.topology.nodes.get_mut(&id) else {
            return Ok(());
        };
        let value = Value::parse(reply).ok_or(LinkError::Unexpected)?;
        let view = match heartbeat {
            Heartbeat::Cluster => {
                View::of_cluster(&String::from_utf8_lossy(&value.text), node.address)
            }
            Heartbeat::Greeting => View::of_greeting(&value),
            Heartbeat::Role => View::of_role(&value),
            Heartbeat::Sentinel => View::of_sentinel(&value),
        };
        let view = view.ok_or(LinkError::Unexpected)?;
        node.confirmed = sent;
        if node.failure.take().is_some() {
            tracing::info!(node = %node.address, "a node answers again");
        }
        let needs_tracking = view.has_slots() && node.tracking == Tracking::Off;
        let monitor = node.monitor.filter(|_| needs_tracking);
        if monitor.is_some() {
            node.tracking = Tracking::Requested;
        }
        if node.view.as_ref() != Some(&view) || self.topology.is_outdated {
            node.view = Some(view);
            self.topology.update();
        }
        if let Some(monitor) = monitor {
            self.request_tracking(monitor);
        }
        Ok(())
    }

    /// Broadcasts need no table on the server, and they also report keys that were read on other links.
    fn request_tracking(&mut self, link: Id) {
        let prefixes = self.near.prefixes();
        if prefixes.is_empty() {
            return;
        }
        let mut words = vec!["CLIENT", "TRACKING", "ON", "BCAST"];
        let prefixes = prefixes.into_iter().filter(|prefix| !prefix.is_empty());
        words.extend(prefixes.flat_map(|prefix| ["PREFIX", prefix]));
        let request = resp::strings(&words);
        self.push(link, &[&request], 0, Purpose::Tracking);
    }

    pub(super) fn tracking_answered(&mut self, id: Id, reply: &Bytes) {
        let Some(node) = self.topology.nodes.get_mut(&id) else {
            return;
        };
        match resp::error_text(reply) {
            Some(_) if is_busy(reply) => {
                node.tracking = Tracking::Off;
            }
            Some(error) => {
                tracing::warn!(node = %node.address, error, "the keys of a node are not cached");
            }
            None => {
                node.tracking = Tracking::On;
                self.topology.update();
            }
        }
    }

    pub(super) fn invalidation(&mut self, id: Id, push: &Bytes) -> Result<(), LinkError> {
        let push = Value::parse(push).ok_or(LinkError::Unexpected)?;
        let ([kind, keys], Some(node)) = (&push.items[..], self.topology.nodes.get(&id)) else {
            return Ok(());
        };
        if kind.text != "invalidate" {
            return Ok(());
        }
        // A message without keys follows `FLUSHALL` and a full copy from a new primary.
        if keys.items.is_empty() {
            self.near.clear();
        }
        // A message that was delayed must not extend the time of stale answers.
        let lease_end = node.confirmed.checked_add(self.max_age);
        let since = lease_end.map_or(self.now, |end| end.min(self.now));
        for key in &keys.items {
            self.near.invalidate(&key.text, since);
        }
        self.metrics.invalidations.inc_by(keys.items.len() as u64);
        Ok(())
    }

    /// Invalidations may be lost, so the slots of the node start a new generation.
    pub(super) fn monitor_closed(&mut self, id: Id) {
        if let Some(node) = self.topology.nodes.get_mut(&id) {
            (node.monitor, node.tracking) = (None, Tracking::Off);
            if node.view.take().is_some() {
                self.topology.update();
            }
        }
    }
}

fn refuse_error(reply: &[u8]) -> Result<(), LinkError> {
    resp::error_text(reply).map_or(Ok(()), |text| Err(LinkError::Refused(text.to_owned())))
}
