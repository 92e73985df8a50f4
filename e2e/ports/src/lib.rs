//! Ports for the servers that tests and benchmarks start.
//!
//! A test chooses a port before its server opens it, and the server may restart. The kernel can
//! assign the port of a closed socket again during this time. So these ports are outside of the
//! kernel's range, and each one is reserved until the process of the test ends.

use std::{
    io::{Error, ErrorKind, Result},
    net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener},
    ops::Range,
    os::{
        linux::net::SocketAddrExt as _,
        unix::net::{self, UnixDatagram},
    },
    process,
};

/// Linux assigns ports from 32768.
const PORTS: Range<u16> = 12_000..22_000;
/// A node of a Valkey cluster also opens the port that is higher by this number.
const CLUSTER_BUS_OFFSET: u16 = 10_000;

/// Reserves a port on the loopback interface.
///
/// # Errors
/// As [`free_address_at`].
pub fn free_address() -> Result<SocketAddr> {
    free_address_at(Ipv4Addr::LOCALHOST.into())
}

/// Reserves a port at an address of this machine.
///
/// # Errors
/// If this machine does not have the address, or all ports are in use.
pub fn free_address_at(address: IpAddr) -> Result<SocketAddr> {
    // Processes start at different ports, so that clients of an ended test do not reach the next one.
    let start = process::id() as usize * 37 % PORTS.len();
    first_free(address, PORTS.cycle().skip(start).take(PORTS.len()))
}

fn first_free(address: IpAddr, ports: impl IntoIterator<Item = u16>) -> Result<SocketAddr> {
    for port in ports {
        let address = SocketAddr::new(address, port);
        match reserve(address) {
            Err(error) if error.kind() == ErrorKind::AddrInUse => {}
            result => return result.map(|()| address),
        }
    }
    Err(Error::other("all ports for tests are in use"))
}

/// The reservation is an abstract socket. Its name is unique in the network namespace, and the
/// kernel removes it when the process ends.
fn reserve(address: SocketAddr) -> Result<()> {
    let name = net::SocketAddr::from_abstract_name(format!("orlop-port-{}", address.port()))?;
    let reservation = UnixDatagram::bind_addr(&name)?;
    TcpListener::bind(address)?;
    TcpListener::bind((address.ip(), address.port() + CLUSTER_BUS_OFFSET))?;
    std::mem::forget(reservation);
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn no_port_is_returned_twice_and_each_can_be_opened() {
        let addresses: BTreeSet<_> = (0..300).map(|_| free_address().unwrap()).collect();
        assert_eq!(addresses.len(), 300);
        for address in addresses {
            TcpListener::bind(address).unwrap();
        }
    }

    #[test]
    fn the_port_of_another_server_is_not_returned() {
        let server = TcpListener::bind("127.0.0.1:0").unwrap();
        let used = server.local_addr().unwrap();
        let error = first_free(used.ip(), [used.port()]).unwrap_err();
        assert_eq!(error.to_string(), "all ports for tests are in use");
    }
}
