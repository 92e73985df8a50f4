//! The side of the servers: links, topology and near cache.
//!
//! A client passes a [`Call`] with a [`Ticket`], and later gets one [`Delivery`] for the ticket.

mod fill;
mod link;
mod monitor;
mod receive;
mod refusal;
mod scripts;

use std::{
    io, mem,
    net::SocketAddr,
    rc::Rc,
    time::{Duration, Instant},
};

use bytes::Bytes;
pub(crate) use fill::NearRead;
use link::{Link, LinkError, Purpose, Role, Sent};
use mio::{Registry, Token, net::TcpStream};
pub(crate) use refusal::Refusal;
pub(crate) use scripts::Script;
use scripts::{SCRIPTS_MAX, Scripts};

use crate::{
    commands::Commands,
    hot::HotKeys,
    id::{Id, IdMap, Ids},
    metrics::Metrics,
    near::{NearCache, Written},
    resp::{self, Protocol},
    settings::Settings,
    socket::{READ_BYTES, Socket},
    topology::Topology,
};

/// Pause after a failed connection to a node.
const RECONNECT_PAUSE: Duration = Duration::from_millis(100);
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
    /// The reply, or the error for a write whose result is unknown.
    Reply(Bytes),
    Refused(Refusal),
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
    /// Version of a server. `None` until the commands are known.
    pub(crate) version: Option<String>,
    /// Updated after each read from a socket, so it is never earlier than a request.
    pub(crate) now: Instant,
    pub(crate) started: Instant,
    pub(crate) scratch: Box<[u8]>,
    /// Numbers of clients, links and fills.
    pub(crate) ids: Ids,
    pub(crate) registry: Registry,
    /// Links with unread input.
    pub(crate) readable: Vec<Id>,
    links: IdMap<Link>,
    /// Links of each client that has any.
    private: IdMap<Vec<Id>>,
    /// Links with new output.
    unflushed: Vec<Id>,
    fills: IdMap<fill::Fill>,
    /// Version in the last reply to `HELLO`.
    greeted_version: String,
    max_age: Duration,
}

impl Backend {
    pub(crate) fn new(settings: Settings, metrics: Metrics, registry: Registry) -> Self {
        let near = settings.near_cache.as_ref();
        Self {
            near: near.map(NearCache::new).unwrap_or_default(),
            max_age: near.map_or(Duration::MAX, |near| near.max_age_millis.into()),
            settings,
            metrics,
            commands: Commands::local(),
            topology: Topology::new(),
            scripts: Scripts::default(),
            hot: HotKeys::new(Instant::now()),
            deliveries: Vec::new(),
            version: None,
            now: Instant::now(),
            started: Instant::now(),
            scratch: vec![0; READ_BYTES].into(),
            ids: Ids::default(),
            registry,
            readable: Vec::new(),
            links: IdMap::default(),
            private: IdMap::default(),
            unflushed: Vec::new(),
            fills: IdMap::default(),
            greeted_version: String::new(),
        }
    }

    /// Queues a call for the primary of its slot, or for the target of `ASK`. Returns its link.
    pub(crate) fn send(
        &mut self,
        ticket: Ticket,
        protocol: Protocol,
        call: &Call,
        ask: Option<SocketAddr>,
    ) -> Result<Id, Refusal> {
        let slot = call.slot.unwrap_or(self.topology.default_slot);
        let node = match ask {
            Some(address) => self.topology.node_at(address, self.now),
            None => self.owner(slot)?,
        };
        let id = match call.channel {
            Channel::Shared => self.shared_link(node, protocol)?,
            Channel::Blocking | Channel::Watch => {
                self.private_link(node, Role::Private(ticket.client), protocol)?
            }
            Channel::Subscription => {
                self.private_link(node, Role::Subscription(ticket.client), protocol)?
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
            None => self.started,
        };
        self.now > since + self.settings.retry_time
    }

    /// Writes the requests of all clients, with one call for each link.
    pub(crate) fn flush(&mut self) {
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
        true
    }

    fn owner(&self, slot: u16) -> Result<Id, Refusal> {
        let owner = self.topology.slot(slot).owner;
        owner.ok_or_else(|| Refusal::Unavailable(format!("slot {slot} has no reachable primary")))
    }

    fn shared_link(&mut self, node: Id, protocol: Protocol) -> Result<Id, Refusal> {
        let index = protocol as usize;
        if let Some(id) = self.topology.nodes.get(&node).and_then(|n| n.shared[index]) {
            return Ok(id);
        }
        let id = self.connect(node, Role::Shared, protocol)?;
        if let Some(node) = self.topology.nodes.get_mut(&node) {
            node.shared[index] = Some(id);
        }
        Ok(id)
    }

    fn private_link(&mut self, node: Id, role: Role, protocol: Protocol) -> Result<Id, Refusal> {
        let (Role::Private(client) | Role::Subscription(client)) = role else {
            return self.shared_link(node, protocol);
        };
        // All subscriptions of a client are on one node, whichever it is.
        let fits = |link: &Link| {
            link.role == role && (link.node == node || role == Role::Subscription(client))
        };
        let mut own = self.private.get(&client).into_iter().flatten();
        if let Some(id) = own.find(|id| self.links.get(id).is_some_and(fits)) {
            return Ok(*id);
        }
        let id = self.connect(node, role, protocol)?;
        self.private.entry(client).or_default().push(id);
        Ok(id)
    }

    fn connect(&mut self, node: Id, role: Role, protocol: Protocol) -> Result<Id, Refusal> {
        let Some(state) = self.topology.nodes.get(&node) else {
            return Err(Refusal::Moved);
        };
        if self.now < state.next_connect {
            return Err(Refusal::Unavailable(
                state.failure.clone().unwrap_or_default(),
            ));
        }
        let (id, address) = (self.ids.next(), state.address);
        match self.open(id, address, protocol) {
            Ok(socket) => {
                let link = Link::new(node, role, protocol, socket, self.now);
                self.links.insert(id, link);
                Ok(id)
            }
            Err(error) => {
                self.note_failure(node, &error.into());
                Err(Refusal::Unavailable("failed to connect".to_owned()))
            }
        }
    }

    fn open(&self, id: Id, address: SocketAddr, protocol: Protocol) -> io::Result<Socket> {
        let mut socket = Socket::new(TcpStream::connect(address)?, &self.registry, Token(id))?;
        let mut hello = vec!["HELLO", protocol.version()];
        if let Some(credentials) = &self.settings.credentials {
            hello.extend(["AUTH", &credentials.username, &credentials.password]);
        }
        hello.extend(["SETNAME", "orlop-cache"]);
        socket.output.extend_from_slice(&resp::strings(&hello));
        Ok(socket)
    }

    /// Logs each failure once until the node answers again.
    fn note_failure(&mut self, node: Id, error: &LinkError) {
        let Some(node) = self.topology.nodes.get_mut(&node) else {
            return;
        };
        node.next_connect = self.now + RECONNECT_PAUSE;
        let error = error.to_string();
        if node.failure.as_ref() != Some(&error) {
            tracing::warn!(node = %node.address, error, "the connection to a node has failed");
            node.failure = Some(error);
        }
    }

    /// Closes a link, and gives each of its calls an outcome.
    fn close(&mut self, id: Id, error: &LinkError) {
        let Some(mut link) = self.links.remove(&id) else {
            return;
        };
        if !matches!(error, LinkError::Unused) {
            self.note_failure(link.node, error);
        }
        match link.role {
            Role::Monitor => self.monitor_closed(link.node),
            Role::Shared => {
                if let Some(node) = self.topology.nodes.get_mut(&link.node) {
                    node.shared[link.protocol as usize] = None;
                }
            }
            Role::Private(client) | Role::Subscription(client) => {
                // A client that has released its links has no entry.
                if let Some(own) = self.private.get_mut(&client) {
                    own.retain(|other| *other != id);
                    if link.role == Role::Subscription(client) && link.is_greeted() {
                        self.deliveries.push(Delivery::SubscriptionLost(client));
                    }
                }
            }
        }
        let refused = Outcome::Refused(Refusal::Unavailable(error.to_string()));
        for (purpose, was_sent) in link.abandon() {
            match purpose {
                Purpose::Call(sent) if sent.is_write && was_sent => {
                    if !matches!(error, LinkError::Unused) {
                        self.metrics.failures.unknown_result.inc();
                    }
                    let text = format!("ERR proxy: the command may have been executed: {error}");
                    self.finish(&sent, Outcome::Reply(resp::error(&text)));
                }
                Purpose::Call(sent) => self.finish(&sent, refused.clone()),
                Purpose::Fill(fill) => self.finish_fill(fill, None, &refused),
                Purpose::Commands
                | Purpose::Load(_)
                | Purpose::Tracking
                | Purpose::Heartbeat(_)
                | Purpose::Unwatch => (),
            }
        }
    }

    fn finish(&mut self, sent: &Sent, outcome: Outcome) {
        self.near.end_write(&sent.written);
        self.deliveries
            .push(Delivery::Outcome(sent.ticket, outcome));
    }

    pub(crate) fn update_metrics(&mut self) {
        use crate::metrics::set;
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
