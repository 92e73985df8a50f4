//! Commands that the proxy answers itself, as a plain server would, and the commands with which
//! clients find a cluster.

use bytes::{Bytes, BytesMut};
use orlop_contract::cache::{HOT_KEYS_COMMAND, HOT_KEYS_MAX};

use super::{Client, Phase, dispatch::Step};
use crate::{
    backend::{Backend, Call},
    commands::Local,
    resp::{self, Protocol, Request},
    settings::Credentials,
};

const WRONG_PASSWORD: &str = "WRONGPASS invalid username-password pair or user is disabled.";
/// Longest name of a client.
const NAME_BYTES_MAX: usize = 1024;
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
            Local::Client => self.client(request),
            Local::Cluster => return self.cluster(request, backend),
            Local::Echo => Ok(resp::string(request.argument(1))),
            Local::Info => Ok(info(backend)),
            Local::Orlop => hot_keys(request, backend),
            Local::Ping => self.ping(request),
            Local::Quit => {
                self.phase = Phase::Finishing;
                Ok(resp::OK)
            }
            Local::Role => Ok(Bytes::from_static(b"*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n")),
            Local::Select if request.is(1, "0") => Ok(resp::OK),
            Local::Select => Err("ERR DB index is out of range".to_owned()),
        };
        match reply {
            Ok(reply) => self.answer(&reply),
            Err(error) => self.reject(&error),
        }
    }

    /// A client for clusters can use the proxy to find the nodes. It then connects to them.
    fn cluster(&mut self, request: &Request, backend: &mut Backend) -> Step {
        if backend.version.is_none() {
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
            _ if request.len() == 1 => self.queue.protocol,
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
            self.set_name(name)?;
        }
        if protocol != self.queue.protocol {
            if self.is_listening {
                return Err("ERR proxy: a subscriber cannot change its protocol".to_owned());
            }
            backend.release(self.id);
            self.queue.protocol = protocol;
        }
        Ok(self.greeting(backend))
    }

    fn greeting(&self, backend: &Backend) -> Bytes {
        let text = |text: &str| resp::string(text.as_bytes());
        let fields = [
            ("server", text("redis")),
            ("version", text(version(backend))),
            ("proto", resp::integer(self.queue.protocol.version())),
            ("id", resp::integer(self.id)),
            ("mode", text("standalone")),
            ("role", text("master")),
            ("modules", resp::array(&[])),
        ];
        let mut reply = BytesMut::new();
        match self.queue.protocol {
            Protocol::Resp2 => resp::put_header(&mut reply, b'*', 2 * fields.len()),
            Protocol::Resp3 => resp::put_header(&mut reply, b'%', fields.len()),
        }
        for (name, value) in fields {
            resp::put_string(&mut reply, name.as_bytes());
            reply.extend_from_slice(&value);
        }
        reply.freeze()
    }

    fn client(&mut self, request: &Request) -> Result<Bytes, String> {
        match (request.shown(1).as_str(), request.len()) {
            ("id", 2) => Ok(resp::integer(self.id)),
            ("getname", 2) if self.name.is_empty() => Ok(self.queue.protocol.null()),
            ("getname", 2) => Ok(resp::string(&self.name)),
            ("setname", 3) => self.set_name(request.argument(2)).map(|()| resp::OK),
            // Only `CLIENT LIST` and `CLIENT INFO` would show the name of the library.
            ("setinfo", 4) => Ok(resp::OK),
            // Libraries recognise this text when they try optional features.
            (other, _) => Err(format!(
                "ERR unknown subcommand '{other}' of CLIENT in the proxy"
            )),
        }
    }

    fn set_name(&mut self, name: &[u8]) -> Result<(), String> {
        if name.len() > NAME_BYTES_MAX || !name.iter().all(u8::is_ascii_graphic) {
            let rule = format!("at most {NAME_BYTES_MAX} visible ASCII characters");
            return Err(format!("ERR the name of a client has {rule}"));
        }
        self.name = name.into();
        Ok(())
    }

    fn reset(&mut self, backend: &mut Backend) -> Bytes {
        backend.release(self.id);
        (self.transaction, self.watch) = (None, None);
        (self.is_subscribed, self.is_listening) = (false, false);
        self.is_authenticated = backend.settings.credentials.is_none();
        self.connected = backend.now;
        self.queue.protocol = Protocol::Resp2;
        self.name = Box::default();
        Bytes::from_static(b"+RESET\r\n")
    }
}

fn version(backend: &Backend) -> &str {
    backend.version.as_deref().unwrap_or(OLDEST_VERSION)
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

/// The fields that libraries read when they connect.
///
/// The cluster client of redis-py 5.0.1 and older refuses `cluster_enabled:0`, and programs
/// for plain servers look for `cluster_enabled:1`. The value `no` is neither.
fn info(backend: &Backend) -> Bytes {
    let text = format!(
        "# Server\r\nredis_version:{}\r\nredis_mode:standalone\r\norlop_cache_version:{}\r\n\
         uptime_in_seconds:{}\r\n\r\n# Persistence\r\nloading:0\r\n\r\n\
         # Replication\r\nrole:master\r\n\r\n# Cluster\r\ncluster_enabled:{}\r\n",
        version(backend),
        env!("CARGO_PKG_VERSION"),
        (backend.now - backend.started).as_secs(),
        if backend.topology.is_standalone {
            "0"
        } else {
            "no"
        },
    );
    resp::string(text.as_bytes())
}
