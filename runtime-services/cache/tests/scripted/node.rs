//! Nodes whose replies a test chooses, so that each race has a fixed order.

use std::{
    fmt::Write as _,
    io::Write as _,
    net::{SocketAddr, TcpListener, TcpStream},
    sync::{
        Arc, Mutex,
        mpsc::{Receiver, Sender, channel},
    },
    thread,
};

use crate::support::{
    DEADLINE,
    connection::{Connection, encode},
};

/// Names, flags and positions of the last key.
const COMMANDS: [(&str, &str, i8); 6] = [
    ("blpop", "blocking", -2),
    ("get", "readonly", 0),
    ("mget", "readonly", -1),
    ("incr", "write", 0),
    ("del", "write", -1),
    ("rename", "write", 1),
];

pub(crate) struct Node {
    pub(crate) address: SocketAddr,
    state: Arc<Mutex<State>>,
    requests: Receiver<(String, TcpStream)>,
}

#[derive(Default)]
struct State {
    /// Reply to `CLUSTER NODES`. `None`: heartbeats get no reply.
    view: Option<String>,
    tracking: Option<TcpStream>,
}

/// A request that has arrived, and its connection.
pub(crate) struct Received(TcpStream);

/// Two nodes. The first one has all slots.
pub(crate) fn pair() -> (Node, Node) {
    let (first, second) = (Node::start(), Node::start());
    first.claim(1, "0-16383", &second);
    second.claim(0, "", &first);
    (first, second)
}

impl Node {
    fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, (sender, requests)) = (listener.local_addr().unwrap(), channel());
        let state = Arc::new(Mutex::new(State::default()));
        let shared = Arc::clone(&state);
        thread::spawn(move || {
            for stream in listener.incoming() {
                let (state, sender) = (Arc::clone(&shared), sender.clone());
                thread::spawn(move || serve(stream.unwrap(), &state, &sender));
            }
        });
        Self {
            address,
            state,
            requests,
        }
    }

    pub(crate) fn claim(&self, epoch: u64, slots: &str, other: &Self) {
        let own = format!(
            "a {}@1 myself,master - 0 0 {epoch} connected {slots}",
            self.address
        );
        let view = format!(
            "{}\nb {}@1 master - 0 0 0 connected\n",
            own.trim_end(),
            other.address
        );
        self.state.lock().unwrap().view = Some(view);
    }

    pub(crate) fn ignore_heartbeats(&self) {
        self.state.lock().unwrap().view = None;
    }

    pub(crate) fn invalidate(&self, key: &str) {
        let state = self.state.lock().unwrap();
        let push = format!(">2\r\n$10\r\ninvalidate\r\n{}", encode(key));
        state
            .tracking
            .as_ref()
            .unwrap()
            .write_all(push.as_bytes())
            .unwrap();
    }

    pub(crate) fn end_tracking(&self) {
        Received(self.state.lock().unwrap().tracking.take().unwrap()).close();
    }

    pub(crate) fn is_tracking(&self) -> bool {
        self.state.lock().unwrap().tracking.is_some()
    }

    /// Answers the next read, and returns whether it was for the near cache.
    pub(crate) fn answer_read(&self, reply: &str) -> bool {
        let (request, stream) = self.requests.recv_timeout(DEADLINE).unwrap();
        let Some(key) = request.strip_prefix("PTTL ") else {
            Received(stream).reply(reply);
            return false;
        };
        self.receive(&format!("GET {key}"))
            .reply(&format!(":-1;{reply}"));
        true
    }

    /// Waits for the next requests, which are separated by `;`.
    #[track_caller]
    pub(crate) fn receive(&self, expected: &str) -> Received {
        let next = |_| self.requests.recv_timeout(DEADLINE).unwrap();
        let (requests, mut streams): (Vec<_>, Vec<_>) = expected.split(';').map(next).unzip();
        assert_eq!(requests.join(";"), expected);
        Received(streams.pop().unwrap())
    }
}

impl Received {
    /// Sends lines, which are separated by `;`.
    pub(crate) fn reply(&self, lines: &str) {
        let lines = lines.replace(';', "\r\n") + "\r\n";
        (&self.0).write_all(lines.as_bytes()).unwrap();
    }

    pub(crate) fn close(&self) {
        self.0.shutdown(std::net::Shutdown::Both).unwrap();
    }
}

fn serve(stream: TcpStream, state: &Mutex<State>, requests: &Sender<(String, TcpStream)>) {
    let mut connection = Connection::new(stream);
    connection.stream().set_read_timeout(None).unwrap();
    while let Some(request) = connection.next() {
        let request = &request[2..request.len() - 1];
        let stream = connection.stream().try_clone().unwrap();
        // The lock keeps an invalidation from preceding the reply to `CLIENT TRACKING`.
        let mut state = state.lock().unwrap();
        let reply = match request.split(' ').next().unwrap() {
            "HELLO" => encode("server redis version 7.0.0 mode cluster"),
            "COMMAND" => commands(),
            "CLUSTER" => match &state.view {
                Some(view) => format!("${}\r\n{view}\r\n", view.len()),
                None => continue,
            },
            "CLIENT" => {
                state.tracking = Some(stream);
                "+OK\r\n".to_owned()
            }
            _ if requests.send((request.to_owned(), stream)).is_ok() => continue,
            _ => return,
        };
        if connection.stream().write_all(reply.as_bytes()).is_err() {
            return;
        }
    }
}

fn commands() -> String {
    let mut text = format!("*{};", COMMANDS.len());
    for (name, flag, last) in COMMANDS {
        write!(
            text,
            "*10;+{name};:-2;~1;+{flag};:0;:0;:0;~0;~0;~1;%2;+begin_search;%1;+spec;%1;+index;:1;\
             +find_keys;%1;+spec;%3;+lastkey;:{last};+keystep;:1;+limit;:0;~0;"
        )
        .unwrap();
    }
    text.replace(';', "\r\n")
}
