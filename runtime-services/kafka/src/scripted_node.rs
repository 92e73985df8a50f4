//! A node for tests that only answers questions for metadata. A real Kafka lists no nodes only for a moment of
//! its shutdown, and this one does so on request.

use std::{
    io::{self, Read as _, Write as _},
    net::{TcpListener, TcpStream},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

use bytes::BufMut as _;
use clap::Parser as _;
use rdkafka::{
    consumer::{BaseConsumer, Consumer as _},
    error::{KafkaError, RDKafkaErrorCode},
};

use crate::client::{Cluster, LastError};

/// librdkafka sizes its buffer by the length of an answer, and cannot read a very short one.
pub(crate) const TOPIC: &str =
    "jobs-in-a-topic-whose-long-name-makes-up-for-its-missing-partitions";
const HOST: &str = "127.0.0.1";
/// Keys of the two requests.
const METADATA: u8 = 3;
const API_VERSIONS: u8 = 18;

pub(crate) struct ScriptedNode {
    pub(crate) cluster: Cluster,
    is_listed: Arc<AtomicBool>,
    is_open: Arc<AtomicBool>,
}

#[derive(clap::Parser)]
struct Args {
    #[command(flatten)]
    cluster: Cluster,
}

pub(crate) fn cluster_at(address: &str) -> Cluster {
    Args::parse_from([
        "test",
        "--brokers",
        address,
        "--security-protocol=PLAINTEXT",
    ])
    .cluster
}

impl ScriptedNode {
    pub(crate) fn start() -> Self {
        let listener = TcpListener::bind((HOST, 0)).unwrap();
        let [is_listed, is_open] = [true; 2].map(AtomicBool::new).map(Arc::new);
        let node = Self {
            cluster: cluster_at(&listener.local_addr().unwrap().to_string()),
            is_listed: Arc::clone(&is_listed),
            is_open: Arc::clone(&is_open),
        };
        thread::spawn(move || {
            for stream in listener
                .incoming()
                .filter(|_| is_open.load(Ordering::SeqCst))
            {
                let is_listed = Arc::clone(&is_listed);
                thread::spawn(move || serve(stream?, &is_listed));
            }
        });
        node
    }

    /// Its open connections still get answers.
    pub(crate) fn refuse_new_connections(&self) {
        self.is_open.store(false, Ordering::SeqCst);
    }

    /// Gives the client answers without nodes until it no longer connects, although the node lists itself again.
    /// One such answer is not always enough, because the timing of the library's threads decides.
    pub(crate) fn be_forgotten_by(&self, client: &BaseConsumer<LastError>) {
        let no_connection = KafkaError::MetadataFetch(RDKafkaErrorCode::BrokerTransportFailure);
        let mut is_listed = false;
        eventually(|| {
            is_listed = !is_listed;
            self.is_listed.store(is_listed, Ordering::SeqCst);
            let answer = client.fetch_metadata(Some(TOPIC), Duration::from_secs(5));
            is_listed && answer.is_err_and(|error| error == no_connection)
        });
    }
}

/// Repeats a call to the node until it has the expected result.
#[track_caller]
pub(crate) fn eventually(mut is_as_expected: impl FnMut() -> bool) {
    let began = Instant::now();
    while !is_as_expected() {
        assert!(
            began.elapsed() < Duration::from_mins(1),
            "the call has not had the expected result for a minute"
        );
    }
}

/// Ends with an error when the client closes the connection.
fn serve(mut stream: TcpStream, is_listed: &AtomicBool) -> io::Result<()> {
    let port = stream.local_addr()?.port();
    loop {
        let mut size = [0; 4];
        stream.read_exact(&mut size)?;
        let mut request = vec![0; u32::from_be_bytes(size) as usize];
        stream.read_exact(&mut request)?;
        let (key, correlation_id) = (request[1], &request[4..8]);
        let body = match key {
            // Version 3: no error, and one entry, which offers version 0 of the metadata.
            API_VERSIONS => vec![0, 0, 2, 0, METADATA, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0],
            METADATA => metadata(is_listed.load(Ordering::SeqCst).then_some(port)),
            other => panic!("a request has the key {other}"),
        };
        let size = u32::try_from(correlation_id.len() + body.len()).map_err(io::Error::other)?;
        stream.write_all(&[&size.to_be_bytes(), correlation_id, &body].concat())?;
    }
}

/// Version 0, with node 0 at this port or without a node.
fn metadata(port: Option<u16>) -> Vec<u8> {
    let put_text = |body: &mut Vec<u8>, text: &str| {
        body.put_u16(text.len().try_into().unwrap());
        body.put_slice(text.as_bytes());
    };
    let mut body = Vec::new();
    body.put_u32(port.is_some().into());
    if let Some(port) = port {
        body.put_u32(0);
        put_text(&mut body, HOST);
        body.put_u32(port.into());
    }
    // One topic, without an error and without partitions.
    body.put_u32(1);
    body.put_u16(0);
    put_text(&mut body, TOPIC);
    body.put_u32(0);
    body
}
