//! Ranges of IP addresses, for trusted proxies and for NetworkPolicies.

use std::{
    fmt,
    net::{IpAddr, Ipv4Addr},
};

/// Addresses of Ingress controllers and load balancers in the cluster's network, which are trusted
/// unless the manifest names proxies.
pub const PRIVATE_RANGES: [&str; 5] = [
    "10.0.0.0/8",
    "100.64.0.0/10",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "fc00::/7",
];

/// One address, or a range in CIDR notation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Range {
    first: IpAddr,
    /// Number of bits in which its addresses differ.
    free: u8,
}

impl Range {
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (address, bits) = match text.split_once('/') {
            Some((address, bits)) => (address, Some(bits.parse::<u8>().ok()?)),
            None => (text, None),
        };
        let address: IpAddr = address.parse().ok()?;
        let free = width(address).checked_sub(bits.unwrap_or(width(address)))?;
        let first = masked(address, free);
        Some(Self { first, free })
    }

    #[must_use]
    pub fn contains(self, address: IpAddr) -> bool {
        masked(address, self.free) == self.first
    }

    /// The form with the number of bits, also for one address: `192.0.2.1/32`.
    #[must_use]
    pub fn cidr(self) -> String {
        format!("{}/{}", self.first, width(self.first) - self.free)
    }
}

/// The shortest form. nginx refuses some others, such as `1:2:3:4:5:6:7::` and `255.255.255.255/32`.
impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.free {
            0 => write!(f, "{}", self.first),
            _ => f.write_str(&self.cidr()),
        }
    }
}

fn width(address: IpAddr) -> u8 {
    if address.is_ipv4() { 32 } else { 128 }
}

fn masked(address: IpAddr, free: u8) -> IpAddr {
    match address {
        IpAddr::V4(it) => {
            Ipv4Addr::from(it.to_bits() & u32::MAX.checked_shl(free.into()).unwrap_or(0)).into()
        }
        IpAddr::V6(it) => {
            IpAddr::V6((it.to_bits() & u128::MAX.checked_shl(free.into()).unwrap_or(0)).into())
        }
    }
}
