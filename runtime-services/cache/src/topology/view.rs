//! The reply to `CLUSTER NODES`.

use std::{
    net::{IpAddr, SocketAddr},
    ops::RangeInclusive,
};

use super::SLOTS;

/// What a node reports. Only its statement about its own slots is used, because gossip is late.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct View {
    pub(super) epoch: u64,
    pub(super) slots: Vec<RangeInclusive<u16>>,
    /// Slots whose keys move one by one.
    pub(super) open_slots: Vec<u16>,
    /// All nodes, with their announced host names.
    pub(super) members: Vec<(SocketAddr, String)>,
}

impl View {
    /// View of a primary that is no part of a cluster.
    pub(crate) fn standalone() -> Self {
        Self {
            slots: vec![0..=SLOTS - 1],
            ..Self::default()
        }
    }

    pub(crate) fn has_slots(&self) -> bool {
        !self.slots.is_empty()
    }

    /// Parses the reply that came from `source`.
    pub(crate) fn parse(text: &str, source: SocketAddr) -> Option<Self> {
        let mut view = Self::default();
        for line in text.lines().filter(|line| !line.is_empty()) {
            let fields: Vec<_> = line.split(' ').collect();
            let [_, endpoint, flags, _, _, _, epoch, _, slots @ ..] = &fields[..] else {
                return None;
            };
            let has = |flag| flags.split(',').any(|other| other == flag);
            let mut names = endpoint.split(',');
            let address = address(names.next()?.split('@').next()?);
            if let Some(address) = address.filter(|_| !has("noaddr") && !has("handshake")) {
                let name = names.next().unwrap_or_default();
                view.members.push((address, name.to_owned()));
            }
            // Another address can be a Service, whose next connection leads to another node.
            if has("myself") && has("master") && address.is_none_or(|own| own == source) {
                view.epoch = epoch.parse().ok()?;
                slots.iter().try_for_each(|slots| view.add(slots))?;
            }
        }
        view.members.sort();
        Some(view)
    }

    /// Adds `5`, `5-9`, `[5->-node]` or `[5-<-node]`.
    fn add(&mut self, text: &str) -> Option<()> {
        let slot = |text: &str| text.parse().ok().filter(|slot| *slot < SLOTS);
        if let Some(open) = text.strip_prefix('[') {
            self.open_slots.push(slot(open.split('-').next()?)?);
        } else {
            let (first, last) = text.split_once('-').unwrap_or((text, text));
            self.slots.push(slot(first)?..=slot(last)?);
        }
        Some(())
    }
}

/// Parses `ip:port`. Servers write IPv6 addresses without brackets.
pub(super) fn address(text: &str) -> Option<SocketAddr> {
    let (ip, port) = text.rsplit_once(':')?;
    let ip: IpAddr = ip.trim_matches(['[', ']']).parse().ok()?;
    Some(SocketAddr::new(ip, port.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODES: &str = "\
a 127.0.0.1:7000@17000,first myself,master - 0 0 4 connected 0-9 12 [12->-b]
b ::1:7001@17001 master - 0 0 5 connected 10-11
c :0@0 slave,noaddr a 0 0 4 disconnected
";

    #[test]
    fn a_node_claims_only_its_own_slots() {
        let view = View::parse(NODES, "127.0.0.1:7000".parse().unwrap()).unwrap();
        assert_eq!((view.epoch, &view.slots[..]), (4, &[0..=9, 12..=12][..]));
        assert_eq!(view.open_slots, [12]);
        let members = [("127.0.0.1:7000", "first"), ("[::1]:7001", "")];
        let members = members.map(|(address, name)| (address.parse().unwrap(), name.to_owned()));
        assert_eq!(view.members, members);
    }

    #[test]
    fn a_node_behind_another_address_only_names_the_members() {
        let view = View::parse(NODES, "127.0.0.2:6379".parse().unwrap()).unwrap();
        assert_eq!((view.slots.len(), view.members.len()), (0, 2));
    }
}
