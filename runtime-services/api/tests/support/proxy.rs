//! Proxy between the API and a server. It causes network failures that a server cannot cause
//! itself.

use std::{
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{
        TcpListener, TcpStream,
        tcp::{OwnedReadHalf, OwnedWriteHalf},
    },
    sync::watch,
};

/// Proxy on a port of its own.
#[derive(Clone, Debug)]
pub(crate) struct Proxy {
    pub(crate) address: SocketAddr,
    connections: Arc<AtomicU64>,
    state: watch::Sender<State>,
    server: watch::Sender<String>,
}

#[derive(Clone, Copy, Debug, Default)]
struct State {
    /// Connections are closed, also new ones.
    is_closed: bool,
    /// Number of connections that no longer transfer data. They are the oldest ones.
    frozen: u64,
    /// Requests wait in the proxy. Responses are still transferred.
    holds_requests: bool,
    /// Time that a new connection waits before it reaches the server.
    login_delay: Duration,
    /// Time that each request waits before it reaches the server.
    request_delay: Duration,
    /// Bytes that each client gets when they change.
    notice: &'static [u8],
}

impl Proxy {
    /// Opens a proxy to `host:port`.
    pub(crate) async fn open(server: String) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let proxy = Self {
            address: listener.local_addr().unwrap(),
            connections: Arc::default(),
            state: watch::Sender::new(State::default()),
            server: watch::Sender::new(server),
        };
        let server = proxy.server.subscribe();
        let (connections, state) = (Arc::clone(&proxy.connections), proxy.state.clone());
        tokio::spawn(async move {
            loop {
                let (client, _) = listener.accept().await.unwrap();
                let number = connections.fetch_add(1, Ordering::SeqCst);
                let server = server.borrow().clone();
                tokio::spawn(connect(client, server, number, state.subscribe()));
            }
        });
        proxy
    }

    /// Sends new connections to another `host:port`, as a Service does. The others stay.
    pub(crate) fn lead_to(&self, server: String) {
        self.server.send_replace(server);
    }

    /// Closes all connections and rejects new ones, or accepts new ones again.
    pub(crate) fn set_open(&self, is_open: bool) {
        self.state.send_modify(|state| state.is_closed = !is_open);
    }

    /// Stops the current connections without closing them. New connections work.
    pub(crate) fn freeze(&self) {
        let connections = self.connections.load(Ordering::SeqCst);
        self.state.send_modify(|state| state.frozen = connections);
    }

    /// Makes new connections slow, as on a server that is overloaded.
    pub(crate) fn delay_logins(&self, delay: Duration) {
        self.state.send_modify(|state| state.login_delay = delay);
    }

    /// Makes all requests slow, as on a server that is overloaded.
    pub(crate) fn delay_requests(&self, delay: Duration) {
        self.state.send_modify(|state| state.request_delay = delay);
    }

    /// Holds back requests or releases them, and sends a new `notice` to each client.
    pub(crate) fn hold_requests(&self, holds: bool, notice: &'static [u8]) {
        self.state.send_modify(|state| {
            state.holds_requests = holds;
            state.notice = notice;
        });
    }
}

async fn connect(client: TcpStream, server: String, number: u64, state: watch::Receiver<State>) {
    let at_start = *state.borrow();
    if at_start.is_closed {
        return;
    }
    if !at_start.login_delay.is_zero() {
        tokio::time::sleep(at_start.login_delay).await;
    }
    // The client sees a closed connection if the server is not available.
    let Ok(server) = TcpStream::connect(server).await else {
        return;
    };
    let (client_read, client_write) = client.into_split();
    let (server_read, server_write) = server.into_split();
    let mut closed = state.clone();
    tokio::select! {
        () = send(client_read, server_write, number, state.clone()) => {}
        () = receive(server_read, client_write, number, state) => {}
        _ = closed.wait_for(|state| state.is_closed) => {}
    }
}

async fn send(
    mut client: OwnedReadHalf,
    mut server: OwnedWriteHalf,
    number: u64,
    mut state: watch::Receiver<State>,
) {
    let mut buffer = vec![0; 64 * 1024];
    while let Ok(length @ 1..) = client.read(&mut buffer).await {
        let delay = state.borrow().request_delay;
        if !delay.is_zero() {
            tokio::time::sleep(delay).await;
        }
        let is_passable = |state: &State| !state.holds_requests && state.frozen <= number;
        let is_open = state.wait_for(is_passable).await.is_ok();
        if !is_open || server.write_all(&buffer[..length]).await.is_err() {
            return;
        }
    }
}

async fn receive(
    mut server: OwnedReadHalf,
    mut client: OwnedWriteHalf,
    number: u64,
    mut state: watch::Receiver<State>,
) {
    let mut buffer = vec![0; 64 * 1024];
    let mut notice = state.borrow().notice;
    loop {
        let length = tokio::select! {
            read = server.read(&mut buffer) => match read {
                Ok(length @ 1..) => length,
                Ok(0) | Err(_) => return,
            },
            changed = state.changed() => {
                if changed.is_err() {
                    return;
                }
                0
            }
        };
        let is_open = state.wait_for(|state| state.frozen <= number).await.is_ok();
        if !is_open {
            return;
        }
        let current = state.borrow().notice;
        let news: &[u8] = if current == notice { &[] } else { current };
        notice = current;
        let sent = client.write_all(&buffer[..length]).await;
        if sent.is_err() || client.write_all(news).await.is_err() {
            return;
        }
    }
}
