//! The address of the client behind proxies.

use std::{
    fmt,
    net::{IpAddr, Ipv6Addr, SocketAddr},
};

use axum::http::HeaderMap;
use orlop_contract::address::{PRIVATE_RANGES, Range};

/// An IPv4 address, or the first 64 bits of an IPv6 address: a client can choose the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Client(IpAddr);

impl fmt::Display for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The proxies whose entries in `X-Forwarded-For` are believed.
#[derive(Debug)]
pub(crate) struct Proxies(Vec<Range>);

impl Proxies {
    /// Without declared ranges, all private addresses are proxies.
    pub(crate) fn new(declared: &[String]) -> Self {
        let declared = declared.iter().map(String::as_str);
        let defaults = PRIVATE_RANGES.into_iter().filter(|_| declared.len() == 0);
        Self(
            defaults
                .chain(declared.clone())
                .filter_map(Range::parse)
                .collect(),
        )
    }

    /// Each proxy appends the address from which it got the request. So the last entry that is not
    /// a proxy is the client, and the client has only written entries before that one.
    ///
    /// The peer itself is always believed: only pods of the cluster reach the API.
    pub(crate) fn client(&self, peer: IpAddr, headers: &HeaderMap) -> Client {
        let lines = headers.get_all("x-forwarded-for").iter().rev();
        let entries = lines.flat_map(|line| line.as_bytes().rsplit(|byte| *byte == b','));
        let mut client = peer.to_canonical();
        for address in entries.map_while(address) {
            client = address;
            if !self.0.iter().any(|range| range.contains(address)) {
                break;
            }
        }
        Client(match client {
            IpAddr::V6(it) => Ipv6Addr::from(it.to_bits() >> 64 << 64).into(),
            other @ IpAddr::V4(_) => other,
        })
    }
}

/// Some load balancers add the port.
fn address(entry: &[u8]) -> Option<IpAddr> {
    let text = str::from_utf8(entry).ok()?.trim();
    let with_port = || text.parse::<SocketAddr>().ok().map(|it| it.ip());
    Some(text.parse().ok().or_else(with_port)?.to_canonical())
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    fn client(declared: &[&str], lines: &[&[u8]]) -> String {
        let mut headers = HeaderMap::new();
        for line in lines {
            headers.append("x-forwarded-for", HeaderValue::from_bytes(line).unwrap());
        }
        let declared: Vec<_> = declared.iter().map(|it| (*it).to_owned()).collect();
        let peer = IpAddr::from([127, 0, 0, 1]);
        Proxies::new(&declared).client(peer, &headers).to_string()
    }

    #[test]
    fn entries_that_the_client_has_written_do_not_count() {
        for lines in [
            &[&b"192.0.2.1"[..]][..],
            &[b"198.51.100.9, 192.0.2.1, 10.0.0.1"],
            &[b"198.51.100.9", b"192.0.2.1:4711,10.0.0.1"],
            &[b"\xff unknown, ::ffff:192.0.2.1"],
        ] {
            assert_eq!(client(&[], lines), "192.0.2.1", "{lines:?}");
        }
        assert_eq!(client(&[], &[]), "127.0.0.1");
        assert_eq!(client(&[], &[b"192.0.2.1, unknown, 10.0.0.1"]), "10.0.0.1");
    }

    #[test]
    fn declared_proxies_replace_the_private_addresses() {
        let line = b"192.0.2.1, 10.0.0.1, 198.51.100.9";
        assert_eq!(client(&["198.51.100.0/24"], &[line]), "10.0.0.1");
    }

    #[test]
    fn all_addresses_of_an_ipv6_network_are_one_client() {
        assert_eq!(client(&[], &[b"2001:db8:1:2:3:4:5:6"]), "2001:db8:1:2::");
    }
}
