//! The reply to `CLUSTER NODES`: <https://valkey.io/commands/cluster-nodes/>.
//!
//! Each line describes one node:
//! `<id> <ip:port@bus-port[,name]> <flags> <primary> <ping> <pong> <epoch> <link> <slots> ...`

use std::{
    net::{IpAddr, SocketAddr},
    ops::RangeInclusive,
};

/// Number of hash slots. The cluster protocol defines it.
pub const SLOTS: u16 = 16_384;

/// One node, as the node that has replied knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line<'a> {
    pub id: &'a str,
    /// `None` if it is unknown, or if a managed service shows a name in its place.
    pub address: Option<SocketAddr>,
    /// The announced host name. It is empty if the node has none.
    pub name: &'a str,
    flags: &'a str,
    /// Identity of the node that it replicates.
    pub primary: Option<&'a str>,
    pub epoch: u64,
    pub is_connected: bool,
    pub slots: Vec<RangeInclusive<u16>>,
    /// Slots whose keys move one by one, each with the identity of the node that gets them. Such a
    /// slot is among the `slots` of its source until the move ends.
    pub open_slots: Vec<(u16, &'a str)>,
}

/// Parses all lines.
///
/// # Errors
/// The first line that is not valid.
pub fn parse(text: &str) -> Result<Vec<Line<'_>>, &str> {
    let lines = text.lines().filter(|line| !line.is_empty());
    lines.map(|line| Line::parse(line).ok_or(line)).collect()
}

/// Parses `ip:port`. Servers write IPv6 addresses without brackets.
#[must_use]
pub fn address(text: &str) -> Option<SocketAddr> {
    let (ip, port) = text.rsplit_once(':')?;
    let ip: IpAddr = ip.trim_matches(['[', ']']).parse().ok()?;
    Some(SocketAddr::new(ip, port.parse().ok()?))
}

impl<'a> Line<'a> {
    /// Whether it has a flag, such as `myself`, `master` or `fail?`.
    #[must_use]
    pub fn has(&self, flag: &str) -> bool {
        self.flags.split(',').any(|other| other == flag)
    }

    fn parse(text: &'a str) -> Option<Self> {
        let words: Vec<_> = text.split_ascii_whitespace().collect();
        let [
            id,
            endpoint,
            flags,
            primary,
            _ping,
            _pong,
            epoch,
            state,
            ref slots @ ..,
        ] = words[..]
        else {
            return None;
        };
        let mut names = endpoint.split(',');
        let mut line = Self {
            id,
            address: address(names.next()?.split('@').next()?),
            name: names.next().unwrap_or_default(),
            flags,
            primary: (primary != "-").then_some(primary),
            epoch: epoch.parse().ok()?,
            is_connected: state == "connected",
            slots: Vec::new(),
            open_slots: Vec::new(),
        };
        line.address = line.address.filter(|_| !line.has("noaddr"));
        slots.iter().try_for_each(|slots| line.add(slots))?;
        Some(line)
    }

    /// Adds `5`, `5-9`, `[5->-target]` or `[5-<-source]`.
    fn add(&mut self, word: &'a str) -> Option<()> {
        let slot = |text: &str| text.parse().ok().filter(|slot| *slot < SLOTS);
        if let Some(open) = word.strip_prefix('[') {
            let open = open.strip_suffix(']')?;
            let incoming = || Some((open.split_once("-<-")?.0, self.id));
            let (number, target) = open.split_once("->-").or_else(incoming)?;
            self.open_slots.push((slot(number)?, target));
        } else {
            let (first, last) = word.split_once('-').unwrap_or((word, word));
            let range = slot(first)?..=slot(last)?;
            self.slots.push(Some(range).filter(|it| !it.is_empty())?);
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_roles_and_slots_are_read() {
        let text = "\
a 127.0.0.1:7000@17000,first myself,master - 0 0 4 connected 0-9 12 [12->-b] [13-<-b]
b ::1:7001@17001 master - 0 0 5 connected 10-11
c :0@0 slave,noaddr a 0 0 4 disconnected
d node.example:6379@1122 master - 0 0 6 connected
";
        let [a, b, c, d] = <[Line<'_>; 4]>::try_from(parse(text).unwrap()).unwrap();
        assert!(a.has("myself") && !b.has("myself") && !a.has("my"));
        assert_eq!(
            (a.name, a.epoch, a.slots),
            ("first", 4, vec![0..=9, 12..=12])
        );
        assert_eq!(a.open_slots, [(12, "b"), (13, "a")]);
        assert_eq!(b.address, Some("[::1]:7001".parse().unwrap()));
        assert_eq!(
            (c.address, c.primary, c.is_connected),
            (None, Some("a"), false)
        );
        assert_eq!(d.address, None);
    }

    #[test]
    fn the_first_invalid_line_is_returned() {
        for slots in ["0-16384", "9-0", "[5]", "x"] {
            let line = format!("a :0@0 master - 0 0 1 connected {slots}");
            assert_eq!(parse(&line), Err(line.as_str()));
        }
        assert_eq!(parse("a b"), Err("a b"));
    }
}
