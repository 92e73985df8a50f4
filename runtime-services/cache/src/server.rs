//! The thread that serves all clients and links.
//!
//! Each round reads the sockets that have input, and then writes once to each link. So the requests
//! of many clients share one system call and one packet. Nothing needs a lock.

use std::{
    cmp::Reverse,
    collections::VecDeque,
    io::{self, ErrorKind, Write as _},
    mem,
    net::SocketAddr,
    time::{Duration, Instant},
};

use mio::{Events, Interest, Poll, Token, net::TcpListener};
use orlop_telemetry::Health;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::{
    backend::{Backend, Delivery},
    client::{Client, Drain, Turn},
    id::{Id, IdMap},
    metrics::{self, Metrics},
    settings::Settings,
    socket::{Security, Socket},
    topology::SLOTS,
    warming::Warmer,
};

/// No client or link has this number.
const LISTENER: Token = Token(0);
/// Resolution of all time limits, retries and heartbeats.
const TICK: Duration = Duration::from_millis(20);
/// Largest number of events, and of new clients, in one round.
const EVENTS_MAX: usize = 1024;
/// No further client gets a turn in a round that has this many requests for the servers. Otherwise a server
/// would wait while the proxy parses the pipelines of all clients, and then the proxy would wait for it.
const ROUND_REQUESTS_MAX: usize = 64;
/// A round takes milliseconds. After this time the process counts as hung.
const ROUND_TIME_MAX: Duration = Duration::from_secs(30);
/// Longest time for which missing primaries and the warming delay the readiness.
const START_TIME_MAX: Duration = Duration::from_secs(10);

/// Connection to the main thread.
pub(crate) struct Control {
    pub(crate) health: Health,
    pub(crate) stop: CancellationToken,
    /// Addresses of the nodes in the binding. The proxy ends when the sender is dropped.
    pub(crate) seeds: watch::Receiver<Vec<SocketAddr>>,
}

struct Proxy {
    /// `None` after the pause of the drain.
    listener: Option<TcpListener>,
    /// Whether connections may wait to be accepted.
    is_acceptable: bool,
    has_accept_failed: bool,
    clients: IdMap<Client>,
    /// Clients that wait for a turn.
    scheduled: VecDeque<Id>,
    backend: Backend,
    warmer: Warmer,
    control: Control,
    stopped: Option<Instant>,
}

/// Serves until the drain is complete.
pub(crate) fn run(
    mut listener: TcpListener,
    settings: Settings,
    metrics: Metrics,
    control: Control,
) -> io::Result<()> {
    let mut poll = Poll::new()?;
    let registry = poll.registry().try_clone()?;
    registry.register(&mut listener, LISTENER, Interest::READABLE)?;
    let heartbeat = control.health.heartbeat("proxy", ROUND_TIME_MAX);
    let mut proxy = Proxy {
        listener: Some(listener),
        is_acceptable: false,
        has_accept_failed: false,
        clients: IdMap::default(),
        scheduled: VecDeque::new(),
        warmer: Warmer::load(&settings),
        backend: Backend::new(settings, metrics, registry),
        control,
        stopped: None,
    };
    let (mut events, mut next_tick) = (Events::with_capacity(EVENTS_MAX), Instant::now());
    loop {
        let wait = next_tick.saturating_duration_since(proxy.backend.now);
        let wait = if proxy.has_work() {
            Duration::ZERO
        } else {
            wait
        };
        match poll.poll(&mut events, Some(wait)) {
            Err(error) if error.kind() != ErrorKind::Interrupted => return Err(error),
            _ => proxy.backend.now = Instant::now(),
        }
        proxy.note(&events);
        proxy.backend.receive();
        if proxy.backend.now >= next_tick {
            next_tick = proxy.backend.now + TICK;
            heartbeat.beat();
            if proxy.tick() {
                proxy.warmer.save(&proxy.backend);
                return Ok(());
            }
        }
        proxy.accept();
        proxy.serve();
        proxy.backend.flush();
    }
}

impl Proxy {
    fn has_work(&self) -> bool {
        let backend = &self.backend;
        let has_replies = !backend.readable.is_empty() || !backend.deliveries.is_empty();
        has_replies || self.is_acceptable || !self.scheduled.is_empty()
    }

    fn note(&mut self, events: &Events) {
        for event in events {
            let Token(id) = event.token();
            if event.token() == LISTENER {
                self.is_acceptable = true;
            } else if let Some(client) = self.clients.get_mut(&id) {
                client.socket.note(event);
                schedule(&mut self.scheduled, id, client);
            } else {
                self.backend.note(id, event);
            }
        }
    }

    fn accept(&mut self) {
        for _ in 0..EVENTS_MAX {
            let Some(listener) = self.listener.as_ref().filter(|_| self.is_acceptable) else {
                self.is_acceptable = false;
                return;
            };
            match listener
                .accept()
                .map(|(stream, peer)| self.admit(stream, peer))
            {
                Ok(Ok(())) => self.has_accept_failed = false,
                Ok(Err(error)) => tracing::debug!(%error, "failed to admit a client"),
                Err(error) => {
                    self.is_acceptable = false;
                    let is_failure = error.kind() != ErrorKind::WouldBlock;
                    if !mem::replace(&mut self.has_accept_failed, is_failure) && is_failure {
                        tracing::warn!(%error, "failed to accept a client");
                    }
                }
            }
        }
    }

    fn admit(&mut self, mut stream: mio::net::TcpStream, peer: SocketAddr) -> io::Result<()> {
        if self.clients.len() >= self.backend.settings.limits.clients {
            self.backend.metrics.disconnects.too_many.inc();
            return stream.write_all(b"-ERR max number of clients reached\r\n");
        }
        let id = self.backend.ids.next();
        let own = stream.local_addr()?;
        let security = self.backend.settings.tls.clone().map(|mut acceptor| {
            // `kubectl port-forward` has its own encryption, and connects within the pod.
            acceptor.allows_plaintext |= peer.ip() == own.ip() && own.ip().is_loopback();
            Security::Undecided(acceptor)
        });
        let security = security.unwrap_or(Security::Plain);
        let socket = Socket::new(stream, security, &self.backend.registry, Token(id))?;
        self.backend
            .directory
            .add(id, [peer, own], self.backend.now);
        self.clients
            .insert(id, Client::new(id, socket, &self.backend));
        Ok(())
    }

    /// Passes all deliveries before any turn. So no client takes a command while the refusal of an
    /// earlier one is on its way to it.
    fn serve(&mut self) {
        let mut deliveries = mem::take(&mut self.backend.deliveries);
        for delivery in deliveries.drain(..) {
            let id = match &delivery {
                Delivery::Outcome(ticket, _) => ticket.client,
                Delivery::Message(id, _)
                | Delivery::Subscribed(id, _)
                | Delivery::SubscriptionLost(id) => *id,
            };
            if let Some(client) = self.clients.get_mut(&id) {
                client.deliver(delivery, &mut self.backend);
                schedule(&mut self.scheduled, id, client);
            } else if let Delivery::Outcome(ticket, outcome) = delivery {
                self.warmer.deliver(ticket, outcome, &self.backend);
            }
        }
        self.backend.deliveries = deliveries;
        for _ in 0..self.scheduled.len() {
            let has_room = self.backend.unflushed_requests < ROUND_REQUESTS_MAX;
            let Some(id) = self.scheduled.pop_front_if(|_| has_room) else {
                return;
            };
            let Some(client) = self.clients.get_mut(&id) else {
                continue;
            };
            client.is_scheduled = false;
            match client.turn(&mut self.backend) {
                Turn::Waiting => (),
                Turn::Again => schedule(&mut self.scheduled, id, client),
                Turn::Closed => self.close(id),
            }
        }
    }

    fn close(&mut self, id: Id) {
        self.clients.remove(&id);
        self.backend.directory.remove(id);
        self.backend.release(id);
    }

    /// Does everything that depends on time. Returns whether the proxy has ended.
    fn tick(&mut self) -> bool {
        let seeds = self.control.seeds.borrow().clone();
        self.backend.tick(&seeds);
        // A lack of file descriptors ends without an event.
        self.is_acceptable |= self.has_accept_failed;
        let (drain, is_over) = self.drain();
        let (mut closed, mut bytes) = (Vec::new(), 0);
        for (id, client) in &mut self.clients {
            match client.tick(drain, &self.backend) {
                Turn::Waiting => (),
                Turn::Again => schedule(&mut self.scheduled, *id, client),
                Turn::Closed => closed.push(*id),
            }
            bytes += client.bytes();
        }
        for id in closed {
            self.close(id);
        }
        if bytes > self.backend.settings.limits.total_bytes {
            self.shed();
        }
        let is_stored = if let Some(stopped) = self.stopped {
            self.warmer.drain(stopped, &mut self.backend)
        } else {
            self.start();
            true
        };
        self.backend.hot.tick(self.backend.now);
        self.backend.update_metrics();
        metrics::set(&self.backend.metrics.levels.clients, self.clients.len());
        metrics::set(&self.backend.metrics.levels.buffer_bytes, bytes);
        (is_over && is_stored) || self.control.seeds.has_changed().is_err()
    }

    /// Warms the near cache and reports the readiness. A proxy stays ready without its servers,
    /// because all proxies lose them at once, and clients get a clear error.
    fn start(&mut self) {
        let backend = &mut self.backend;
        let is_late = backend.now > backend.started + START_TIME_MAX;
        let slots = backend.topology.served_slots;
        let is_served = slots == usize::from(SLOTS) || (is_late && slots > 0);
        let is_tracked = backend.topology.tracked_slots == slots || is_late;
        if is_served && is_tracked {
            self.warmer.advance(backend);
        }
        if is_served && (self.warmer.is_done() || is_late) && !self.control.health.is_ready() {
            tracing::info!(slots, "ready");
            self.control.health.set_ready();
        }
    }

    /// Disconnects the largest clients until the others fit the limit.
    fn shed(&mut self) {
        let mut sizes: Vec<_> = self
            .clients
            .iter()
            .map(|(id, c)| (c.bytes(), *id))
            .collect();
        sizes.sort_by_key(|(bytes, _)| Reverse(*bytes));
        let mut total: usize = sizes.iter().map(|(bytes, _)| bytes).sum();
        for (bytes, client) in sizes {
            if total <= self.backend.settings.limits.total_bytes {
                return;
            }
            tracing::warn!(
                client,
                bytes,
                "limits.totalBytes is exceeded, and a client is disconnected"
            );
            self.backend.metrics.disconnects.memory.inc();
            self.close(client);
            total -= bytes;
        }
    }

    /// Returns the progress of the shutdown, and whether it is complete.
    fn drain(&mut self) -> (Drain, bool) {
        if !self.control.stop.is_cancelled() {
            return (Drain::No, false);
        }
        self.control.health.set_unready();
        let (now, settings) = (self.backend.now, &self.backend.settings);
        let start = *self.stopped.get_or_insert(now) + settings.drain_pause;
        if now < start {
            return (Drain::No, false);
        }
        self.listener = None;
        let is_overdue = now >= start + settings.drain_time;
        if is_overdue && !self.clients.is_empty() {
            tracing::warn!(
                clients = self.clients.len(),
                "the drain ends with connected clients"
            );
        }
        let is_late = now >= start + settings.drain_time / 2;
        let drain = if is_late { Drain::All } else { Drain::Idle };
        (drain, is_overdue || self.clients.is_empty())
    }
}

fn schedule(scheduled: &mut VecDeque<Id>, id: Id, client: &mut Client) {
    if !mem::replace(&mut client.is_scheduled, true) {
        scheduled.push_back(id);
    }
}
