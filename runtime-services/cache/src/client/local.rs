//! Commands that the proxy answers itself, as a plain server would, and the commands with which
//! clients find a cluster.

use bytes::{Bytes, BytesMut};
use orlop_contract::cache::{HOT_KEYS_COMMAND, HOT_KEYS_MAX};

use super::{Client, Phase, dispatch::Step};
use crate::{
    backend::{Backend, Call},
    commands::Local,
    resp::{self, Protocol, Request, Session},
    settings::Credentials,
};

const WRONG_PASSWORD: &str = "WRONGPASS invalid username-password pair or user is disabled.";
/// Version that is reported before any server has answered. It is the oldest supported one.
const OLDEST_VERSION: &str = "7.0.0";
/// Subcommands of `CLUSTER` that change nothing, and that any primary can answer.
const CLUSTER_READS: [&str; 5] = ["slots", "shards", "nodes", "info", "keyslot"];

impl Client {
    pub(super) fn local(&mut self, local: Local, request: &Request, backend: &mut Backend) -> Step {
        let reply = match local {
            // Both change the protocol, in which earlier commands may still be sent again.
            Local::Hello | Local::Reset if !self.queue.is_empty() => return Step::Wait,
            Local::Hello => self.hello(request, backend),
            Local::Reset => Ok(self.reset(backend)),
            Local::Multi => return self.multi(),
            Local::Watch => return self.watch(request, backend),
            Local::Unwatch => {
                self.unwatch(backend);
                Ok(resp::OK)
            }
            Local::Exec => Err("ERR EXEC without MULTI".to_owned()),
            Local::Discard => Err("ERR DISCARD without MULTI".to_owned()),
            Local::Auth => self.auth(request, backend.settings.credentials.as_ref()),
            Local::Client => return self.client(request, backend),
            Local::Cluster => return self.cluster(request, backend),
            Local::Echo => Ok(resp::string(request.argument(1))),
            Local::Info => return self.info(request, backend),
            Local::Orlop => hot_keys(request, backend),
            Local::Ping => self.ping(request),
            Local::Quit => {
                self.phase = Phase::Finishing;
                Ok(resp::OK)
            }
            Local::Role => Ok(Bytes::from_static(b"*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n")),
            Local::Select => return self.select(request, backend),
        };
        self.conclude(reply)
    }

    pub(super) fn conclude(&mut self, reply: Result<Bytes, String>) -> Step {
        match reply {
            Ok(reply) => self.answer(&reply),
            Err(error) => self.reject(&error),
        }
    }

    /// A client for clusters can use the proxy to find the nodes. It then connects to them.
    fn cluster(&mut self, request: &Request, backend: &mut Backend) -> Step {
        if backend.product.is_none() {
            return self.await_discovery(backend);
        }
        if !backend.topology.is_standalone {
            if request.is(0, "readonly") || request.is(0, "readwrite") {
                return self.answer(&resp::OK);
            }
            if CLUSTER_READS.iter().any(|name| request.is(1, name)) {
                let call = Call {
                    frame: request.frame.clone(),
                    ..Call::default()
                };
                return self.send(call, backend);
            }
        }
        self.reject("ERR This instance has cluster support disabled")
    }

    fn ping(&self, request: &Request) -> Result<Bytes, String> {
        match request.len() {
            3.. => Err("ERR wrong number of arguments for 'ping' command".to_owned()),
            _ if self.is_subscribed => Ok(resp::strings(&[b"pong", request.argument(1)])),
            2 => Ok(resp::string(request.argument(1))),
            _ => Ok(Bytes::from_static(b"+PONG\r\n")),
        }
    }

    fn auth(&mut self, request: &Request, known: Option<&Credentials>) -> Result<Bytes, String> {
        match request.len() {
            2 if known.is_none() => {
                return Err("ERR AUTH <password> called without any password configured".to_owned());
            }
            2 => self.authenticate(b"default", request.argument(1), known)?,
            3 => self.authenticate(request.argument(1), request.argument(2), known)?,
            _ => return Err("ERR syntax error".to_owned()),
        }
        Ok(resp::OK)
    }

    fn authenticate(
        &mut self,
        username: &[u8],
        password: &[u8],
        known: Option<&Credentials>,
    ) -> Result<(), String> {
        if known.is_some_and(|known| !known.accepts(username, password)) {
            return Err(WRONG_PASSWORD.to_owned());
        }
        self.is_authenticated = true;
        Ok(())
    }

    fn hello(&mut self, request: &Request, backend: &mut Backend) -> Result<Bytes, String> {
        let protocol = match request.argument(1) {
            _ if request.len() == 1 => self.queue.session.protocol,
            b"2" => Protocol::Resp2,
            b"3" => Protocol::Resp3,
            _ => return Err("NOPROTO unsupported protocol version".to_owned()),
        };
        let (mut index, mut name) = (2, None);
        while index < request.len() {
            if request.is(index, "auth") && index + 2 < request.len() {
                let (username, password) =
                    (request.argument(index + 1), request.argument(index + 2));
                self.authenticate(username, password, backend.settings.credentials.as_ref())?;
                index += 3;
            } else if request.is(index, "setname") && index + 1 < request.len() {
                name = Some(request.argument(index + 1));
                index += 2;
            } else {
                return Err("ERR Syntax error in HELLO option".to_owned());
            }
        }
        if !self.is_authenticated {
            return Err(
                "NOAUTH HELLO needs the option AUTH, or the command AUTH before it".to_owned(),
            );
        }
        if let Some(name) = name {
            self.set_name(name, backend)?;
        }
        if protocol != self.queue.session.protocol {
            if self.is_listening {
                return Err("ERR proxy: a subscriber cannot change its protocol".to_owned());
            }
            backend.release(self.id);
            self.queue.session.protocol = protocol;
            self.note_session(backend);
        }
        Ok(self.greeting(backend))
    }

    fn greeting(&self, backend: &Backend) -> Bytes {
        let text = |text: &str| resp::string(text.as_bytes());
        let (name, version) = product(backend);
        let fields = [
            ("server", text(name)),
            ("version", text(version)),
            (
                "proto",
                resp::integer(self.queue.session.protocol.version()),
            ),
            ("id", resp::integer(self.id)),
            ("mode", text("standalone")),
            ("role", text("master")),
            ("modules", resp::array(&[])),
        ];
        let mut reply = BytesMut::new();
        match self.queue.session.protocol {
            Protocol::Resp2 => resp::put_header(&mut reply, b'*', 2 * fields.len()),
            Protocol::Resp3 => resp::put_header(&mut reply, b'%', fields.len()),
        }
        for (name, value) in fields {
            resp::put_string(&mut reply, name.as_bytes());
            reply.extend_from_slice(&value);
        }
        reply.freeze()
    }

    fn reset(&mut self, backend: &mut Backend) -> Bytes {
        backend.release(self.id);
        (self.transaction, self.watch) = (None, None);
        (self.is_subscribed, self.is_listening) = (false, false);
        self.is_authenticated = backend.settings.credentials.is_none();
        self.connected = backend.now;
        (self.queue.session, self.queue.has_no_database) = (Session::default(), false);
        backend.directory.change(self.id, |entry| {
            entry.name.clear();
            (entry.session, entry.is_subscriber) = (Session::default(), false);
        });
        Bytes::from_static(b"+RESET\r\n")
    }
}

/// Name and version of the servers' program.
pub(super) fn product(backend: &Backend) -> (&str, &str) {
    let product = backend.product.as_ref();
    product.map_or(("redis", OLDEST_VERSION), |it| (&it.name, &it.version))
}

fn hot_keys(request: &Request, backend: &Backend) -> Result<Bytes, String> {
    let count = match request.len() {
        2 => Some(HOT_KEYS_MAX),
        3 => resp::number(request.argument(2)).filter(|count| (1..=HOT_KEYS_MAX).contains(count)),
        _ => None,
    };
    let [command, subcommand] = HOT_KEYS_COMMAND;
    let count = count.filter(|_| request.is(1, subcommand)).ok_or_else(|| {
        format!("ERR syntax error; use {command} {subcommand} with 1 to {HOT_KEYS_MAX} keys")
    })?;
    let keys = backend.hot.hottest(count).into_iter();
    let pairs = keys.map(|(key, uses)| resp::array(&[resp::string(key), resp::integer(uses)]));
    Ok(resp::array(&pairs.collect::<Vec<_>>()))
}
