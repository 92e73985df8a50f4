//! Addresses of the local cluster. Those of IPv6 are unique local addresses (RFC 4193).

use super::layout::Node;

pub(super) const API_PORT: u16 = 6443;
/// Port of metrics-server, to which the API server forwards requests for the metrics API.
pub(super) const METRICS_PORT: u16 = 6444;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Family {
    V4,
    V6,
}

impl Family {
    pub(super) const ALL: [Self; 2] = [Self::V4, Self::V6];

    /// The name in the API of Kubernetes.
    pub(super) fn name(self) -> &'static str {
        self.choose("IPv4", "IPv6")
    }

    /// All addresses of the cluster: the network of the nodes, then pods, then cluster IPs of Services.
    pub(super) fn range(self) -> &'static str {
        self.choose("10.231.0.0/16", "fd6f:726c:6f70::/48")
    }

    /// The text with which each address of [`Self::range`] starts.
    pub(super) fn range_start(self) -> &'static str {
        self.choose("10.231.", "fd6f:726c:6f70:")
    }

    /// Prefix length of the network that connects the host with the nodes.
    pub(super) fn nodes_prefix(self) -> u8 {
        self.choose(24, 64)
    }

    /// The host's address in the network of the nodes. The control plane listens there.
    pub(super) fn host(self) -> &'static str {
        self.choose("10.231.0.1", "fd6f:726c:6f70::1")
    }

    /// A port of [`Self::host`], as in a URL.
    pub(super) fn host_with_port(self, port: u16) -> String {
        let host = self.host();
        self.choose(format!("{host}:{port}"), format!("[{host}]:{port}"))
    }

    pub(super) fn node(self, node: Node) -> String {
        let network = self.choose("10.231.0.", "fd6f:726c:6f70::");
        format!("{network}{}", 10 + node.number())
    }

    /// The pods of all nodes.
    pub(super) fn pods(self) -> &'static str {
        self.choose("10.231.16.0/20", "fd6f:726c:6f70:10::/60")
    }

    pub(super) fn pods_of(self, node: Node) -> String {
        let subnet = 16 + node.number();
        self.choose(
            format!("10.231.{subnet}.0/24"),
            format!("fd6f:726c:6f70:{subnet:x}::/64"),
        )
    }

    /// The cluster IPs of Services.
    pub(super) fn services(self) -> &'static str {
        self.choose("10.231.128.0/20", "fd6f:726c:6f70:80::/112")
    }

    /// The Service `kubernetes`, which always gets the first cluster IP.
    pub(super) fn api_service(self) -> &'static str {
        self.choose("10.231.128.1", "fd6f:726c:6f70:80::1")
    }

    /// The Service of the DNS servers.
    pub(super) fn dns_service(self) -> &'static str {
        self.choose("10.231.128.10", "fd6f:726c:6f70:80::a")
    }

    /// The destination of a default route.
    pub(super) fn everywhere(self) -> &'static str {
        self.choose("0.0.0.0/0", "::/0")
    }

    pub(super) fn choose<T>(self, v4: T, v6: T) -> T {
        match self {
            Self::V4 => v4,
            Self::V6 => v6,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::{IpAddr, SocketAddr};

    use super::*;

    fn contains(range: &str, address: &str) -> bool {
        let bits = |text: &str| match text.split('/').next().unwrap().parse().unwrap() {
            IpAddr::V4(address) => u128::from(address.to_bits()) << 96,
            IpAddr::V6(address) => address.to_bits(),
        };
        let length: u32 = range.split_once('/').unwrap().1.parse().unwrap();
        (bits(range) ^ bits(address)).leading_zeros() >= length
    }

    #[test]
    fn each_address_is_in_its_range() {
        for family in Family::ALL {
            let nodes = format!("{}/{}", family.host(), family.nodes_prefix());
            for range in [&nodes, family.pods(), family.services()] {
                assert!(contains(family.range(), range), "{range}");
                assert!(range.starts_with(family.range_start()), "{range}");
            }
            for node in Node::all() {
                assert!(contains(&nodes, &family.node(node)));
                assert!(contains(family.pods(), &family.pods_of(node)));
            }
            assert!(contains(family.services(), family.api_service()));
            assert!(contains(family.services(), family.dns_service()));
            assert!(!contains(family.pods(), family.services()));
            family.host_with_port(1).parse::<SocketAddr>().unwrap();
        }
    }
}
