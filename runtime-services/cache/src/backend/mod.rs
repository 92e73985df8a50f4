//! The side of the servers: links, topology and near cache.
//!
//! A client passes a [`Call`] with a [`Ticket`], and later gets one [`Delivery`] for the ticket.

mod connect;
mod fill;
mod link;
mod monitor;
mod receive;
mod refusal;
mod scripts;

use std::{
    mem,
    net::SocketAddr,
    rc::Rc,
    time::{Duration, Instant},
};

use bytes::Bytes;
pub(crate) use fill::NearRead;
use link::{Link, LinkError, Purpose, Role, Sent};
use mio::Registry;
pub(crate) use refusal::Refusal;
pub(crate) use scripts::Script;
use scripts::{SCRIPTS_MAX, Scripts};

use crate::{
    commands::Commands,
    directory::Directory,
    hot::HotKeys,
    id::{Id, IdMap, Ids},
    metrics::Metrics,
    near::{NearCache, Written},
    resp::Session,
    settings::Settings,
    socket::READ_BYTES,
    topology::Topology,
};

/// Follows each command on a subscription link. The number of confirmations varies, and the reply
/// to this request marks their end.
const END_MARK: &[u8] = b"*2\r\n$4\r\nPING\r\n$5\r\norlop\r\n";
const ASKING: &[u8] = b"*1\r\n$6\r\nASKING\r\n";
const UNWATCH: &[u8] = b"*1\r\n$7\r\nUNWATCH\r\n";

/// Position of a reply among the replies of a client.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ticket {
    pub(crate) client: Id,
    pub(crate) number: usize,
}

/// One request, or all requests of a transaction.
#[derive(Debug, Default)]
pub(crate) struct Call {
    pub(crate) frame: Bytes,
    /// `None`: any primary.
    pub(crate) slot: Option<u16>,
    pub(crate) channel: Channel,
    /// Number of replies before the one that the client gets.
    pub(crate) preceding: usize,
    pub(crate) is_write: bool,
    pub(crate) written: Written,
    /// Scripts that the requests name by their hash.
    pub(crate) scripts: Vec<Rc<Script>>,
}

/// Link of a call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Channel {
    #[default]
    Shared,
    /// For a command that must not wait behind those of other clients.
    Urgent,
    Blocking,
    Watch,
    /// The link on which `WATCH` was sent, and no other.
    Watched(Id),
    Subscription,
}

#[derive(Debug)]
pub(crate) enum Delivery {
    Outcome(Ticket, Outcome),
    /// A message or a confirmation for a subscriber.
    Message(Id, Bytes),
    /// Whether the client has subscriptions after its last command.
    Subscribed(Id, bool),
    /// The subscriber may have missed messages.
    SubscriptionLost(Id),
}

#[derive(Clone, Debug)]
pub(crate) enum Outcome {
    Reply(Bytes),
    /// The error for a write whose result is unknown.
    Unknown(Bytes),
    Refused(Refusal),
}

/// The program of a server, as its reply to `HELLO` names it.
#[derive(Clone, Debug)]
pub(crate) struct Product {
    /// `valkey` or `redis`.
    pub(crate) name: String,
    pub(crate) version: String,
}

pub(crate) struct Backend {
    pub(crate) settings: Settings,
    pub(crate) metrics: Metrics,
    pub(crate) commands: Commands,
    pub(crate) topology: Topology,
    pub(crate) near: NearCache,
    pub(crate) scripts: Scripts,
    pub(crate) hot: HotKeys,
    pub(crate) deliveries: Vec<Delivery>,
    pub(crate) directory: Directory,
    /// `None` until the commands are known.
    pub(crate) product: Option<Product>,
    /// Number of databases that the server is known to have.
    pub(crate) databases: u32,
    /// Updated after each read from a socket, so it is never earlier than a request.
    pub(crate) now: Instant,
    pub(crate) started: Instant,
    pub(crate) scratch: Box<[u8]>,
    /// Numbers of clients, links and fills.
    pub(crate) ids: Ids,
    pub(crate) registry: Registry,
    /// Links with unread input.
    pub(crate) readable: Vec<Id>,
    /// Number of requests since the last [flush](Self::flush).
    pub(crate) unflushed_requests: usize,
    links: IdMap<Link>,
    /// Links of each client that has any.
    private: IdMap<Vec<Id>>,
    /// Links with new output.
    unflushed: Vec<Id>,
    fills: IdMap<fill::Fill>,
    /// From the last reply to `HELLO`.
    greeted_product: Option<Product>,
    /// Last time at which Sentinels or replicas have confirmed a primary.
    witnessed: Instant,
    max_age: Duration,
}

impl Backend {
    pub(crate) fn new(settings: Settings, metrics: Metrics, registry: Registry) -> Self {
        let near = settings.near_cache.as_ref();
        Self {
            near: near.map_or_default(NearCache::new),
            max_age: near.map_or(Duration::MAX, |near| near.max_age_millis.into()),
            topology: Topology::new(!settings.sentinels.is_empty()),
            settings,
            metrics,
            commands: Commands::local(),
            scripts: Scripts::default(),
            hot: HotKeys::new(Instant::now()),
            deliveries: Vec::new(),
            directory: Directory::default(),
            product: None,
            databases: 1,
            now: Instant::now(),
            started: Instant::now(),
            scratch: vec![0; READ_BYTES].into(),
            ids: Ids::default(),
            registry,
            readable: Vec::new(),
            unflushed_requests: 0,
            links: IdMap::default(),
            private: IdMap::default(),
            unflushed: Vec::new(),
            fills: IdMap::default(),
            greeted_product: None,
            witnessed: Instant::now(),
        }
    }

    /// Queues a call for the primary of its slot, or for the target of `ASK`. Returns its link.
    pub(crate) fn send(
        &mut self,
        ticket: Ticket,
        session: Session,
        call: &Call,
        ask: Option<SocketAddr>,
    ) -> Result<Id, Refusal> {
        let slot = call.slot.unwrap_or(self.topology.default_slot);
        let node = match ask {
            Some(address) => self.topology.node_at(address, self.now),
            None => self.owner(slot)?,
        };
        let id = match call.channel {
            Channel::Shared => self.shared_link(node, session)?,
            Channel::Urgent => {
                let session = session.protocol.session();
                self.private_link(node, Role::Private(ticket.client), session)?
            }
            Channel::Blocking | Channel::Watch => {
                self.private_link(node, Role::Private(ticket.client), session)?
            }
            Channel::Subscription => {
                self.private_link(node, Role::Subscription(ticket.client), session)?
            }
            Channel::Watched(id) => id,
        };
        for script in &call.scripts {
            self.load(id, script);
        }
        let purpose = Purpose::Call(Sent {
            ticket,
            slot,
            is_write: call.is_write,
            may_block: call.channel == Channel::Blocking,
            is_transaction: call.preceding > 0,
            written: call.written.clone(),
        });
        let (parts, preceding): ([&[u8]; 2], _) = match (call.channel, ask) {
            (Channel::Subscription, _) => ([&call.frame, END_MARK], 0),
            (_, Some(_)) => ([ASKING, &call.frame], call.preceding + 1),
            (_, None) => ([&call.frame, &[]], call.preceding),
        };
        if !self.push(id, &parts, preceding, purpose) {
            return Err(Refusal::Unavailable("the connection was lost".to_owned()));
        }
        self.near.begin_write(&call.written);
        Ok(id)
    }

    /// Ends `WATCH` on a link. A link that is gone watches nothing.
    pub(crate) fn unwatch(&mut self, link: Id) {
        self.push(link, &[UNWATCH], 0, Purpose::Unwatch);
    }

    /// Closes the links of a client.
    pub(crate) fn release(&mut self, client: Id) {
        for link in self.private.remove(&client).unwrap_or_default() {
            self.close(link, &LinkError::Unused);
        }
    }

    /// Whether the primary of the slot has been unreachable for longer than the time for retries.
    pub(crate) fn is_abandoned(&self, slot: Option<u16>) -> bool {
        let slot = self
            .topology
            .slot(slot.unwrap_or(self.topology.default_slot));
        let since = match slot.owner.and_then(|id| self.topology.nodes.get(&id)) {
            Some(node) if node.view.is_some() => return false,
            Some(node) => node.confirmed,
            None => self.witnessed,
        };
        self.now > since + self.settings.retry_time
    }

    /// Writes the requests of all clients, with one call for each link.
    pub(crate) fn flush(&mut self) {
        self.unflushed_requests = 0;
        while let Some(id) = self.unflushed.pop() {
            let written = self.links.get_mut(&id).map(|link| link.socket.write());
            if let Some(Err(error)) = written {
                self.close(id, &error.into());
            }
        }
    }

    /// Loads a script once on each link. A server that has restarted has new links.
    fn load(&mut self, id: Id, script: &Script) {
        let Some(link) = self.links.get_mut(&id) else {
            return;
        };
        if link.scripts.len() > 2 * SCRIPTS_MAX {
            link.scripts.clear();
        }
        if link.scripts.insert(script.id) {
            self.push(id, &[&script.load], 0, Purpose::Load(script.id));
        }
    }

    /// Returns whether the link exists.
    fn push(&mut self, id: Id, parts: &[&[u8]], preceding: usize, purpose: Purpose) -> bool {
        let Some(link) = self.links.get_mut(&id) else {
            return false;
        };
        // Earlier output is either listed already or waits for an event.
        if link.socket.output.is_empty() {
            self.unflushed.push(id);
        }
        link.push(parts, preceding, purpose, self.now);
        self.unflushed_requests += 1;
        true
    }

    fn owner(&self, slot: u16) -> Result<Id, Refusal> {
        let owner = self.topology.slot(slot).owner;
        owner.ok_or_else(|| {
            Refusal::Unavailable(if self.topology.has_sentinels {
                "neither the Sentinels nor a replica confirm a primary".to_owned()
            } else {
                format!("slot {slot} has no reachable primary")
            })
        })
    }

    fn finish(&mut self, sent: &Sent, outcome: Outcome) {
        self.near.end_write(&sent.written);
        self.deliveries
            .push(Delivery::Outcome(sent.ticket, outcome));
    }

    pub(crate) fn update_metrics(&mut self) {
        use crate::metrics::set;
        self.metrics.update_conflicts(self.now);
        let levels = &self.metrics.levels;
        set(&levels.links, self.links.len());
        set(&levels.served_slots, self.topology.served_slots);
        set(&levels.tracked_slots, self.topology.tracked_slots);
        set(&levels.near_bytes, self.near.bytes);
        set(&levels.near_keys, self.near.keys());
        let evictions = mem::take(&mut self.near.evictions);
        self.metrics.evictions.inc_by(evictions);
    }
}
