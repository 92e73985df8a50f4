//! Opens and closes links.

use std::{io, net::SocketAddr, time::Duration};

use mio::{Token, net::TcpStream};

use super::{
    Backend, Delivery, Outcome, Refusal,
    link::{Link, LinkError, Purpose, Role},
};
use crate::{
    id::Id,
    resp::{self, Session},
    socket::{Security, Socket},
};

/// Pause after a failed connection to a node.
const RECONNECT_PAUSE: Duration = Duration::from_millis(100);

impl Backend {
    pub(super) fn shared_link(&mut self, node: Id, session: Session) -> Result<Id, Refusal> {
        let mut shared = self
            .topology
            .nodes
            .get(&node)
            .into_iter()
            .flat_map(|it| &it.shared);
        if let Some((_, id)) = shared.find(|(other, _)| *other == session) {
            return Ok(*id);
        }
        let id = self.connect(node, Role::Shared, session)?;
        if let Some(node) = self.topology.nodes.get_mut(&node) {
            node.shared.push((session, id));
        }
        Ok(id)
    }

    pub(super) fn private_link(
        &mut self,
        node: Id,
        role: Role,
        session: Session,
    ) -> Result<Id, Refusal> {
        let (Role::Private(client) | Role::Subscription(client)) = role else {
            return self.shared_link(node, session);
        };
        // All subscriptions of a client are on one node, whichever it is.
        let fits = |link: &Link| {
            let is_same = link.node == node && link.session == session;
            link.role == role && (is_same || role == Role::Subscription(client))
        };
        let mut own = self.private.get(&client).into_iter().flatten();
        if let Some(id) = own.find(|id| self.links.get(id).is_some_and(fits)) {
            return Ok(*id);
        }
        let id = self.connect(node, role, session)?;
        self.private.entry(client).or_default().push(id);
        Ok(id)
    }

    pub(super) fn connect(
        &mut self,
        node: Id,
        role: Role,
        session: Session,
    ) -> Result<Id, Refusal> {
        let Some(state) = self.topology.nodes.get(&node) else {
            return Err(Refusal::Moved);
        };
        if self.now < state.next_connect {
            return Err(Refusal::Unavailable(
                state.failure.clone().unwrap_or_default(),
            ));
        }
        let (id, address) = (self.ids.next(), state.address);
        match self.open(id, address, role, session) {
            Ok(socket) => {
                let link = Link::new(node, role, session, socket, self.now);
                self.links.insert(id, link);
                Ok(id)
            }
            Err(error) => {
                self.note_failure(node, &error.into());
                Err(Refusal::Unavailable("failed to connect".to_owned()))
            }
        }
    }

    fn open(
        &self,
        id: Id,
        address: SocketAddr,
        role: Role,
        session: Session,
    ) -> io::Result<Socket> {
        let servers = &self.settings.servers;
        let security = match &servers.tls {
            Some(connector) => Security::Tls(Box::new(connector.connect()?)),
            None => Security::Plain,
        };
        let stream = TcpStream::connect(address)?;
        let mut socket = Socket::new(stream, security, &self.registry, Token(id))?;
        let mut hello = vec!["HELLO", session.protocol.version()];
        if let Some(credentials) = &servers.credentials {
            hello.extend(["AUTH", &credentials.username, &credentials.password]);
        }
        let name = self.directory.link_name(match role {
            Role::Private(client) | Role::Subscription(client) => Some(client),
            Role::Monitor | Role::Shared => None,
        });
        hello.extend(["SETNAME", &name]);
        socket.output.extend_from_slice(&resp::strings(&hello));
        if session.database != 0 {
            let select = resp::strings(&["SELECT", &session.database.to_string()]);
            socket.output.extend_from_slice(&select);
        }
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
    pub(super) fn close(&mut self, id: Id, error: &LinkError) {
        let Some(mut link) = self.links.remove(&id) else {
            return;
        };
        if !matches!(error, LinkError::Unused | LinkError::Replaced) {
            self.note_failure(link.node, error);
        }
        match link.role {
            Role::Monitor => self.monitor_closed(link.node),
            Role::Shared => {
                if let Some(node) = self.topology.nodes.get_mut(&link.node) {
                    node.shared.retain(|(_, other)| *other != id);
                }
            }
            Role::Private(client) | Role::Subscription(client) => {
                // A client that has released its links has no entry.
                if let Some(own) = self.private.get_mut(&client) {
                    own.retain(|other| *other != id);
                    if link.subscriptions != [0; 2] {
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
                    self.finish(&sent, Outcome::Unknown(resp::error(&text)));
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
}
