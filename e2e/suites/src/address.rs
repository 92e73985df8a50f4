//! Addresses for the servers that tests start on this machine.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};

use anyhow::Result;

/// A free port on the loopback interface.
pub fn free_address() -> Result<SocketAddr> {
    free_address_at(Ipv4Addr::LOCALHOST.into())
}

/// A free port at an address of this machine.
pub fn free_address_at(address: IpAddr) -> Result<SocketAddr> {
    Ok(TcpListener::bind((address, 0))?.local_addr()?)
}
