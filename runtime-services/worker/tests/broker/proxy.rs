//! TCP proxy between a worker and the broker. It can cut the connections, simulate an alarm, and
//! deliver a property that lapin cannot publish.

use std::{io, net::SocketAddr, time::Duration};

use lapin::uri::AMQPUri;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{
        TcpListener, TcpStream,
        tcp::{OwnedReadHalf, OwnedWriteHalf},
    },
    sync::{mpsc, watch},
    time::timeout,
};

/// Frames that wait for the worker to read them.
const BUFFERED_FRAMES: usize = 64;

/// Type octet of a frame that announces the content of a published message.
const CONTENT_HEADER: u8 = 2;

/// In the properties of a delivery, the proxy replaces this text with bytes that are not UTF-8.
pub(crate) const NOT_UTF8: &str = "not-utf-8";

const HEARTBEAT: [u8; 8] = [8, 0, 0, 0, 0, 0, 0, 0xCE];

/// Interval of heartbeats to the broker during a simulated alarm, of which the broker knows
/// nothing.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(3);

pub(crate) struct Proxy {
    broker: AMQPUri,
    address: SocketAddr,
    state: watch::Sender<State>,
}

#[derive(Clone, Copy, Debug, Default)]
struct State {
    /// Number of times that the connections were cut.
    cuts: u32,
    is_closed: bool,
    has_alarm: bool,
}

impl Proxy {
    pub(crate) async fn start(broker: AMQPUri) -> Self {
        let listener = TcpListener::bind(("127.0.0.1", 0)).await.unwrap();
        let address = listener.local_addr().unwrap();
        let target = (broker.authority.host.clone(), broker.authority.port);
        let state = watch::Sender::new(State::default());
        let accepted_state = state.clone();
        tokio::spawn(async move {
            loop {
                let (worker, _) = listener.accept().await.unwrap();
                let state = accepted_state.subscribe();
                if !state.borrow().is_closed {
                    tokio::spawn(forward(worker, target.clone(), state));
                }
            }
        });
        Self {
            broker,
            address,
            state,
        }
    }

    /// URL of the broker through this proxy.
    pub(crate) fn url(&self) -> String {
        let mut proxied = self.broker.clone();
        proxied.authority.host = self.address.ip().to_string();
        proxied.authority.port = self.address.port();
        proxied.to_string()
    }

    /// Closes all connections, and new ones until [`Self::reopen`].
    pub(crate) fn cut(&self) {
        self.state.send_modify(|state| {
            state.is_closed = true;
            state.cuts += 1;
        });
    }

    pub(crate) fn reopen(&self) {
        self.state.send_modify(|state| state.is_closed = false);
    }

    /// Starts or ends an alarm, in which RabbitMQ blocks each connection that publishes.
    pub(crate) fn set_alarm(&self, alarm: bool) {
        self.state.send_modify(|state| state.has_alarm = alarm);
    }
}

async fn forward(worker: TcpStream, target: (String, u16), state: watch::Receiver<State>) {
    // A broker that restarts accepts no connection. The worker then sees a closed one.
    let Ok(broker) = TcpStream::connect(target).await else {
        return;
    };
    let (from_worker, to_worker) = worker.into_split();
    let (from_broker, to_broker) = broker.into_split();
    let (frames, queued) = mpsc::channel(BUFFERED_FRAMES);
    let mut cut = state.clone();
    let cuts = cut.borrow().cuts;
    // The end of one direction closes the connection.
    tokio::select! {
        ended = forward_to_broker(from_worker, to_broker, frames.clone(), state) => drop(ended),
        ended = forward_to_worker(from_broker, frames) => drop(ended),
        ended = write_frames(queued, to_worker) => drop(ended),
        changed = cut.wait_for(|state| state.cuts != cuts) => drop(changed),
    }
}

/// Forwards frames. Like RabbitMQ, reads nothing from a connection that publishes during an alarm.
async fn forward_to_broker(
    mut worker: OwnedReadHalf,
    mut broker: OwnedWriteHalf,
    to_worker: mpsc::Sender<Vec<u8>>,
    mut state: watch::Receiver<State>,
) -> io::Result<()> {
    let mut protocol = [0; 8];
    worker.read_exact(&mut protocol).await?;
    broker.write_all(&protocol).await?;
    loop {
        let frame = read_frame(&mut worker).await?;
        let has_alarm = state.borrow().has_alarm;
        if frame[0] == CONTENT_HEADER && has_alarm {
            // connection.blocked with a reason
            let blocked = method_frame(&[0, 10, 0, 60, 6, b'm', b'e', b'm', b'o', b'r', b'y']);
            send(&to_worker, blocked).await?;
            while timeout(HEARTBEAT_INTERVAL, state.wait_for(|state| !state.has_alarm))
                .await
                .is_err()
            {
                broker.write_all(&HEARTBEAT).await?;
            }
            // connection.unblocked
            send(&to_worker, method_frame(&[0, 10, 0, 61])).await?;
        }
        broker.write_all(&frame).await?;
    }
}

async fn forward_to_worker(
    mut broker: OwnedReadHalf,
    to_worker: mpsc::Sender<Vec<u8>>,
) -> io::Result<()> {
    loop {
        let mut frame = read_frame(&mut broker).await?;
        if frame[0] == CONTENT_HEADER {
            let mut texts = frame.windows(NOT_UTF8.len());
            if let Some(start) = texts.position(|text| text == NOT_UTF8.as_bytes()) {
                frame[start..][..NOT_UTF8.len()].fill(0xFF);
            }
        }
        send(&to_worker, frame).await?;
    }
}

async fn write_frames(
    mut frames: mpsc::Receiver<Vec<u8>>,
    mut worker: OwnedWriteHalf,
) -> io::Result<()> {
    while let Some(frame) = frames.recv().await {
        worker.write_all(&frame).await?;
    }
    Ok(())
}

async fn send(frames: &mpsc::Sender<Vec<u8>>, frame: Vec<u8>) -> io::Result<()> {
    let sent = frames.send(frame).await;
    sent.map_err(|_| io::ErrorKind::BrokenPipe.into())
}

/// Reads one AMQP frame: type, channel, size, payload, end octet.
async fn read_frame(stream: &mut OwnedReadHalf) -> io::Result<Vec<u8>> {
    let mut frame = vec![0; 7];
    stream.read_exact(&mut frame).await?;
    let size = u32::from_be_bytes([frame[3], frame[4], frame[5], frame[6]]);
    let start = frame.len();
    frame.resize(start + usize::try_from(size).unwrap() + 1, 0);
    stream.read_exact(&mut frame[start..]).await?;
    Ok(frame)
}

/// Method frame on channel 0.
fn method_frame(payload: &[u8]) -> Vec<u8> {
    let size = u32::try_from(payload.len()).unwrap().to_be_bytes();
    [&[1, 0, 0], size.as_slice(), payload, &[0xCE]].concat()
}
