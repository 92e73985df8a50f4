//! The clients as `CLIENT LIST` shows them.
//!
//! Job queues find their workers in this list by their names, and a worker can use another proxy. So a
//! link that belongs to a named client has that name on the server, where every proxy can read it.

use std::{
    collections::HashSet,
    fmt::Write as _,
    hash::{BuildHasher as _, RandomState},
    net::SocketAddr,
    time::Instant,
};

use crate::{
    id::{Id, IdMap},
    resp::Session,
};

/// Name of a link. That of a named client goes on with `:<proxy>:<client>:<name>`.
const LINK_NAME: &str = "orlop-cache";

#[derive(Debug)]
pub(crate) struct Entry {
    /// Address of the client, and the one to which it has connected.
    addresses: [SocketAddr; 2],
    connected: Instant,
    pub(crate) name: String,
    pub(crate) library: String,
    pub(crate) library_version: String,
    pub(crate) session: Session,
    pub(crate) is_subscriber: bool,
}

#[derive(Debug)]
pub(crate) struct Directory {
    entries: IdMap<Entry>,
    /// Distinguishes the links of this process from those of other proxies.
    pub(crate) token: String,
}

impl Default for Directory {
    fn default() -> Self {
        Self {
            entries: IdMap::default(),
            token: format!("{:016x}", RandomState::new().hash_one(())),
        }
    }
}

impl Directory {
    pub(crate) fn add(&mut self, client: Id, addresses: [SocketAddr; 2], now: Instant) {
        let entry = Entry {
            addresses,
            connected: now,
            name: String::new(),
            library: String::new(),
            library_version: String::new(),
            session: Session::default(),
            is_subscriber: false,
        };
        self.entries.insert(client, entry);
    }

    pub(crate) fn remove(&mut self, client: Id) {
        self.entries.remove(&client);
    }

    pub(crate) fn change(&mut self, client: Id, change: impl FnOnce(&mut Entry)) {
        if let Some(entry) = self.entries.get_mut(&client) {
            change(entry);
        }
    }

    pub(crate) fn name(&self, client: Id) -> &str {
        self.entries.get(&client).map_or("", |entry| &entry.name)
    }

    /// Name of a link on its server. `client` is its owner.
    pub(crate) fn link_name(&self, client: Option<Id>) -> String {
        match client.map(|client| (client, self.name(client))) {
            None | Some((_, "")) => LINK_NAME.to_owned(),
            Some((client, name)) => format!("{LINK_NAME}:{}:{client}:{name}", self.token),
        }
    }

    /// One line for each wanted client, the oldest first.
    pub(crate) fn list(
        &self,
        user: &str,
        now: Instant,
        is_wanted: impl Fn(Id, &Entry) -> bool,
    ) -> String {
        let entries = self.entries.iter();
        let mut entries: Vec<_> = entries.filter(|(id, it)| is_wanted(**id, it)).collect();
        entries.sort_by_key(|(id, _)| **id);
        let mut text = String::new();
        for (id, entry) in entries {
            let Entry {
                addresses: [peer, own],
                name,
                library,
                library_version,
                session,
                ..
            } = entry;
            let age = now.saturating_duration_since(entry.connected).as_secs();
            let flags = if entry.is_subscriber { "P" } else { "N" };
            let (database, protocol) = (session.database, session.protocol.version());
            // Writing to a String cannot fail.
            writeln!(
                text,
                "id={id} addr={peer} laddr={own} name={name} age={age} flags={flags} db={database} \
                 user={user} resp={protocol} lib-name={library} lib-ver={library_version}"
            )
            .unwrap_or_default();
        }
        text
    }
}

/// Those lines of the servers' lists that stand for clients which the proxy with this token does not
/// have: clients of the servers themselves, and named clients of other proxies.
pub(crate) fn others<'a>(lines: impl Iterator<Item = &'a str>, token: &str) -> String {
    let (mut text, mut seen) = (String::new(), HashSet::new());
    for line in lines {
        let name = line.split(' ').find_map(|it| it.strip_prefix("name="));
        let name = name.unwrap_or_default();
        match name.splitn(4, ':').collect::<Vec<_>>()[..] {
            [LINK_NAME, proxy, _, own] if proxy != token && seen.insert(name) => {
                text += &line.replacen(name, own, 1);
            }
            [LINK_NAME, ..] => continue,
            _ => text += line,
        }
        text.push('\n');
    }
    text
}
