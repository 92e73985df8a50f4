//! Clients that send a pipeline, wait for its replies and send the next one.

use std::{
    io::{ErrorKind, Read as _, Write as _},
    net::SocketAddr,
    time::{Duration, Instant},
};

use mio::{Events, Interest, Poll, Token, net::TcpStream};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};

use crate::support::{
    DEADLINE,
    connection::{Connection, encode},
};

const KEYS: u32 = 10_000;
const VALUE_BYTES: usize = 256;
const ZIPF_EXPONENT: f64 = 0.99;
/// Length of the sequence of requests that is prepared and then repeated.
const SEQUENCE: usize = 1 << 17;

#[derive(Clone, Copy)]
pub(crate) struct Load {
    /// Share of `SET` in percent. The other requests are `GET`.
    pub(crate) writes: u32,
    pub(crate) is_zipf: bool,
    pub(crate) connections: usize,
    pub(crate) pipeline: usize,
}

/// Requests with their expected replies.
pub(crate) struct Sequence {
    load: Load,
    exchanges: Vec<(String, String)>,
}

/// Open connections.
pub(crate) struct Clients {
    poll: Poll,
    clients: Vec<Client>,
}

struct Client {
    stream: TcpStream,
    expected: Vec<u8>,
    received: usize,
}

fn set(key: impl std::fmt::Display) -> String {
    format!("SET near{key} {}", "x".repeat(VALUE_BYTES))
}

pub(crate) fn store_keys(address: SocketAddr) {
    let mut connection = Connection::open(address);
    for key in 0..KEYS {
        connection.expect(&set(key), "+OK");
    }
}

/// Reads each key once, so that a near cache has all of them.
pub(crate) fn read_keys(address: SocketAddr) {
    let mut connection = Connection::open(address);
    let reads: Vec<_> = (0..KEYS).map(|key| format!("GET near{key}")).collect();
    for pipeline in reads.chunks(100) {
        let values = vec!["x".repeat(VALUE_BYTES); pipeline.len()];
        connection.expect(&pipeline.join(";"), &values.join(";"));
    }
}

impl Sequence {
    pub(crate) fn new(load: Load) -> Self {
        let exponent = if load.is_zipf { ZIPF_EXPONENT } else { 0.0 };
        let mut total = 0.0;
        let sums = (1..=KEYS).map(|rank| {
            total += f64::from(rank).powf(-exponent);
            total
        });
        let sums: Vec<_> = sums.collect();
        let value = format!("${VALUE_BYTES}\r\n{}\r\n", "x".repeat(VALUE_BYTES));
        let mut random = StdRng::seed_from_u64(0);
        let exchanges = (0..SEQUENCE).map(|_| {
            let drawn = random.random_range(0.0..total);
            let key = sums.partition_point(|sum| *sum < drawn);
            if random.random_ratio(load.writes, 100) {
                (encode(&set(key)), "+OK\r\n".to_owned())
            } else {
                (encode(&format!("GET near{key}")), value.clone())
            }
        });
        let exchanges = exchanges.collect();
        Self { load, exchanges }
    }

    pub(crate) fn connect(&self, address: SocketAddr) -> Clients {
        let poll = Poll::new().unwrap();
        let clients = (0..self.load.connections).map(|index| Client::new(address, &poll, index));
        let clients = clients.collect();
        Clients { poll, clients }
    }

    /// Returns the number of replies. Each one is compared with the expected reply.
    pub(crate) fn run(&self, Clients { poll, clients }: &mut Clients, duration: Duration) -> u32 {
        let start = rand::random_range(0..SEQUENCE);
        let mut exchanges = self.exchanges.iter().cycle().skip(start);
        let (mut count, mut request) = (0, Vec::new());
        let mut send = |client: &mut Client| {
            request.clear();
            for (one, reply) in exchanges.by_ref().take(self.load.pipeline) {
                request.extend_from_slice(one.as_bytes());
                client.expected.extend_from_slice(reply.as_bytes());
                count += 1;
            }
            client.stream.write_all(&request).unwrap();
        };
        clients.iter_mut().for_each(&mut send);
        let (end, mut active) = (Instant::now() + duration, clients.len());
        let (mut events, mut buffer) = (Events::with_capacity(256), vec![0; 1 << 16]);
        while active > 0 {
            poll.poll(&mut events, Some(DEADLINE)).unwrap();
            let now = Instant::now();
            assert!(now < end + DEADLINE, "no reply");
            for event in &events {
                let client = &mut clients[event.token().0];
                match client.receive(&mut buffer) {
                    true if now < end => send(client),
                    true => active -= 1,
                    false => (),
                }
            }
        }
        count
    }
}

impl Client {
    fn new(address: SocketAddr, poll: &Poll, index: usize) -> Self {
        let stream = Connection::open(address).stream().try_clone().unwrap();
        stream.set_nonblocking(true).unwrap();
        let mut stream = TcpStream::from_std(stream);
        poll.registry()
            .register(&mut stream, Token(index), Interest::READABLE)
            .unwrap();
        Self {
            stream,
            expected: Vec::new(),
            received: 0,
        }
    }

    /// Returns whether the last reply of the pipeline has arrived.
    fn receive(&mut self, buffer: &mut [u8]) -> bool {
        let length = match self.stream.read(buffer) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => return false,
            result => result.unwrap(),
        };
        let is_expected =
            length > 0 && self.expected[self.received..].starts_with(&buffer[..length]);
        assert!(
            is_expected,
            "{}",
            String::from_utf8_lossy(&buffer[..length])
        );
        self.received += length;
        let is_complete = self.received == self.expected.len();
        if is_complete {
            self.received = 0;
            self.expected.clear();
        }
        is_complete
    }
}
