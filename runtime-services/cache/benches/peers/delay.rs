//! A relay that delays requests, in place of a network.

use std::{
    io::{Read as _, Write as _},
    net::{Shutdown, SocketAddr, TcpListener, TcpStream},
    sync::mpsc::sync_channel,
    thread,
    time::{Duration, Instant},
};

/// Number of delayed reads of one connection.
const CHUNKS_MAX: usize = 4096;

/// Returns the address of the relay. Its threads end with the process.
pub(crate) fn start(target: SocketAddr, delay: Duration) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    thread::spawn(move || {
        for client in listener.incoming() {
            let client = client.unwrap();
            let server = TcpStream::connect_timeout(&target, crate::support::DEADLINE).unwrap();
            copy(
                client.try_clone().unwrap(),
                server.try_clone().unwrap(),
                delay,
            );
            copy(server, client, Duration::ZERO);
        }
    });
    address
}

fn copy(mut from: TcpStream, mut to: TcpStream, delay: Duration) {
    to.set_nodelay(true).unwrap();
    let (sender, chunks) = sync_channel::<(Instant, Vec<u8>)>(CHUNKS_MAX);
    thread::spawn(move || {
        let mut buffer = vec![0; 1 << 16];
        while let Ok(length @ 1..) = from.read(&mut buffer)
            && sender
                .send((Instant::now() + delay, buffer[..length].to_vec()))
                .is_ok()
        {}
    });
    thread::spawn(move || {
        for (due, chunk) in chunks {
            thread::sleep(due.saturating_duration_since(Instant::now()));
            if to.write_all(&chunk).is_err() {
                break;
            }
        }
        // The other side may be closed already.
        drop(to.shutdown(Shutdown::Both));
    });
}
